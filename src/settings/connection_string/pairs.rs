//! Parses `key=value` pairs, separated by white space (libpq) or by `;` (.NET).

use super::drivers::{self, DriverParameter};
use super::{ConnectionString, Parameters};
use crate::error::Result;
use crate::settings::parameters;

/// Parameters whose values may contain spaces in the .NET form.
const WITH_SPACES: [&str; 7] = [
    "password",
    "options",
    "application_name",
    "passfile",
    "sslrootcert",
    "sslcert",
    "sslkey",
];

/// Names that may contain spaces, unless they look like further libpq parameters.
const NAMES_WITH_SPACES: [&str; 3] = ["dbname", "user", "search_path"];

struct Fault {
    what: String,
    /// The known parameter that precedes the error.
    behind: Option<String>,
    /// The hint, if the cause isn't a missing quote.
    remedy: Option<&'static str>,
}

impl Fault {
    fn syntax(what: &str, behind: Option<String>) -> Self {
        Self {
            what: what.to_owned(),
            behind,
            remedy: None,
        }
    }

    /// Names the parameter, unless it may be the rest of a password that lacks its quotes.
    fn unknown(name: &str, behind: Option<String>) -> Self {
        let is_password = |name: &str| {
            matches!(
                drivers::meaning(name, ""),
                Some(DriverParameter::Parameter("password" | "sslpassword", _))
            )
        };

        let is_plain = name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || c == ' ' || c == '_');

        if is_plain && !behind.as_deref().is_some_and(is_password) {
            Self {
                what: format!("an unknown parameter `{name}`"),
                behind: None,
                remedy: Some("remove it, or check its spelling"),
            }
        } else {
            Self::syntax("an unknown parameter", behind)
        }
    }
}

pub(super) fn read(text: &str, found: Parameters<'_>) -> Result<ConnectionString> {
    let (fault, quoting) = match (parse_dotnet(text), parse_libpq(text)) {
        (Ok(pairs), _) => {
            return collect(
                pairs,
                Parameters {
                    of_driver: text.contains(';'),
                    ..found
                },
                ";",
            );
        }
        (_, Ok(pairs)) => return collect(pairs, found, " "),
        (Err(fault), Err(_)) if text.contains(';') => (
            fault,
            "use double quotes around a value that contains `;`, as in Password=\"..\"",
        ),
        (_, Err(fault)) => (
            fault,
            "use single quotes around a value that contains spaces, as in password='..'",
        ),
    };

    let Fault {
        what,
        behind,
        remedy,
    } = fault;
    let place = behind
        .map(|name| format!(" after `{name}`"))
        .unwrap_or_default();

    Err(found
        .invalid(&format!("has {what}{place}"))
        .hint(remedy.unwrap_or(quoting)))
}

fn collect(
    pairs: Vec<(String, String)>,
    mut found: Parameters<'_>,
    separator: &'static str,
) -> Result<ConnectionString> {
    for (name, value) in pairs {
        found.add(&name, value)?;
    }
    Ok(found.done("require", separator))
}

/// `Host=db;Username=ann;Password="a;b"`. A quote within quotes is doubled.
fn parse_dotnet(text: &str) -> Result<Vec<(String, String)>, Fault> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    let mut behind = None;
    let mut rest = text;
    let between = |character: char| character == ';' || character.is_whitespace();
    loop {
        rest = rest.trim_start_matches(between);
        if rest.is_empty() {
            break;
        }

        let fault = |what| Fault::syntax(what, behind.clone());
        let named = rest.split_once('=').filter(|(name, _)| !name.contains(';'));
        let (name, after) = named.ok_or_else(|| fault("a part without `=`"))?;
        let name = name.trim();
        let (value, quoted, after) =
            dotnet_value(after).ok_or_else(|| fault("an unclosed quote"))?;
        match drivers::meaning(name, &value) {
            Some(DriverParameter::Parameter(parameter, value)) => {
                let is_name = NAMES_WITH_SPACES.contains(&parameter) && !value.contains('=');
                let is_list =
                    parameter == "host" && value.split(',').all(|host| !host.trim().contains(' '));
                let is_text = WITH_SPACES.contains(&parameter);
                let may_have_spaces =
                    quoted || (text.contains(';') && (is_name || is_list || is_text));
                if !may_have_spaces && value.contains(char::is_whitespace) {
                    return Err(fault("a value with a space"));
                }

                pairs.push((parameter.to_owned(), value));
            }
            Some(DriverParameter::Nothing) => {}
            Some(DriverParameter::Unsupported(remedy)) => {
                let what = format!("an unsupported parameter `{name}`");
                return Err(Fault {
                    what,
                    behind: None,
                    remedy: Some(remedy),
                });
            }
            None => return Err(Fault::unknown(name, behind)),
        }

        behind = Some(name.to_owned());
        rest = after;
    }

    split_ports(&mut pairs);
    Ok(pairs)
}

/// Returns the value, whether it was quoted, and the remaining text.
fn dotnet_value(text: &str) -> Option<(String, bool, &str)> {
    let text = text.trim_start_matches(' ');
    let Some(quote) = text
        .chars()
        .next()
        .filter(|first| ['"', '\''].contains(first))
    else {
        let (value, after) = text.split_once(';').unwrap_or((text, ""));
        return Some((value.trim_end().to_owned(), false, after));
    };

    let mut value = String::new();
    let mut rest = &text[1..];
    loop {
        let (before, after) = rest.split_once(quote)?;
        value.push_str(before);
        match after.strip_prefix(quote) {
            Some(after) => {
                value.push(quote);
                rest = after;
            }
            None => {
                let after = after.trim_start();
                return (after.is_empty() || after.starts_with(';'))
                    .then_some((value, true, after));
            }
        }
    }
}

/// Npgsql allows ports in the host list (`Host=a:5432,b:5433`). They override `Port`.
fn split_ports(pairs: &mut Vec<(String, String)>) {
    let given = pairs
        .iter()
        .find(|(name, _)| name == "port")
        .map(|(_, port)| port.clone())
        .unwrap_or_default();

    let Some((_, hosts)) = pairs.iter_mut().find(|(name, _)| name == "host") else {
        return;
    };

    let split = |host: &str| {
        let (name, port) = match host.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            Some((address, rest)) => (address, rest.strip_prefix(':').unwrap_or(rest)),
            None => host
                .split_once(':')
                .filter(|(_, port)| !port.contains(':'))
                .unwrap_or((host, "")),
        };

        (
            name.to_owned(),
            if port.is_empty() {
                given.clone()
            } else {
                port.to_owned()
            },
        )
    };
    let (names, ports): (Vec<_>, Vec<_>) = hosts.split(',').map(|host| split(host.trim())).unzip();
    *hosts = names.join(",");

    if ports.iter().any(|port| !port.is_empty()) {
        pairs.retain(|(name, _)| name != "port");
        pairs.push(("port".to_owned(), ports.join(",")));
    }
}

/// `host=db user=ann password='a b'`. A backslash takes the next character literally.
fn parse_libpq(text: &str) -> Result<Vec<(String, String)>, Fault> {
    let mut pairs: Vec<(String, String)> = Vec::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let behind = pairs.last().map(|(name, _)| name.clone());
        let fault = |what| Fault::syntax(what, behind.clone());
        let (name, after) = rest
            .split_once('=')
            .ok_or_else(|| fault("a part without `=`"))?;
        let name = name.trim_end();
        if name.contains(char::is_whitespace) {
            return Err(fault("a part without `=`"));
        }
        if parameters::find(name).is_none() {
            return Err(Fault::unknown(name, behind));
        }

        let (value, after) =
            value_of_libpq(after.trim_start()).ok_or_else(|| fault("an unclosed quote"))?;
        pairs.push((name.to_owned(), value));
        rest = after.trim_start();
    }

    Ok(pairs)
}

fn value_of_libpq(text: &str) -> Option<(String, &str)> {
    let (text, quoted) = text
        .strip_prefix('\'')
        .map_or((text, false), |text| (text, true));
    let mut value = String::new();
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => value.extend(characters.next().map(|(_, next)| next)),
            '\'' if quoted => return Some((value, &text[at + 1..])),
            space if !quoted && space.is_whitespace() => return Some((value, &text[at..])),
            other => value.push(other),
        }
    }

    (!quoted).then_some((value, ""))
}
