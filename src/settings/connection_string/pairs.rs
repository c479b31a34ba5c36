//! Parses `key=value` pairs, separated by white space (libpq) or by `;` (.NET).

use super::drivers::{self, DriverParameter};
use super::{ConnectionString, Parameters};
use crate::error::Result;
use crate::settings::parameters;

/// Parameters whose values may contain spaces in the .NET form.
const WITH_SPACES: [&str; 7] =
    ["password", "options", "application_name", "passfile", "sslrootcert", "sslcert", "sslkey"];

struct Fault {
    what: &'static str,
    /// The known parameter that precedes the error.
    behind: Option<String>,
}

pub(super) fn read(text: &str, found: Parameters<'_>) -> Result<ConnectionString> {
    let (fault, remedy) = match (parse_dotnet(text), parse_libpq(text)) {
        (Ok(pairs), _) => return collect(pairs, found, ";"),
        (_, Ok(pairs)) => return collect(pairs, found, " "),
        (Err(fault), Err(_)) if text.contains(';') => {
            (fault, "use double quotes around a value that contains `;`, as in Password=\"..\"")
        }
        (_, Err(fault)) => {
            (fault, "use single quotes around a value that contains spaces, as in password='..'")
        }
    };
    let Fault { what, behind } = fault;
    let place = behind.map(|name| format!(" after `{name}`")).unwrap_or_default();
    Err(found.invalid(&format!("has {what}{place}")).hint(remedy))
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
        let fault = |what| Fault { what, behind: behind.clone() };
        let named = rest.split_once('=').filter(|(name, _)| !name.contains(';'));
        let (name, after) = named.ok_or_else(|| fault("a part without `=`"))?;
        let name = name.trim();
        let (value, quoted, after) = dotnet_value(after).ok_or_else(|| fault("an unclosed quote"))?;
        match drivers::meaning(name, &value) {
            Some(DriverParameter::Parameter(parameter, value)) => {
                let may_have_spaces = quoted || (text.contains(';') && WITH_SPACES.contains(&parameter));
                if !may_have_spaces && value.contains(char::is_whitespace) {
                    return Err(fault("a value with a space"));
                }
                pairs.push((parameter.to_owned(), value));
            }
            Some(DriverParameter::Nothing) => {}
            None => return Err(fault("an unknown parameter")),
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
    let Some(quote) = text.chars().next().filter(|first| ['"', '\''].contains(first)) else {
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
                return (after.is_empty() || after.starts_with(';')).then_some((value, true, after));
            }
        }
    }
}

/// Npgsql allows ports in the host list (`Host=a:5432,b:5433`). They override `Port`.
fn split_ports(pairs: &mut Vec<(String, String)>) {
    let given =
        pairs.iter().find(|(name, _)| name == "port").map(|(_, port)| port.clone()).unwrap_or_default();
    let Some((_, hosts)) = pairs.iter_mut().find(|(name, _)| name == "host") else { return };
    let split = |host: &str| match host.split_once(':') {
        Some((name, port)) if !port.contains(':') => (name.to_owned(), port.to_owned()),
        _ => (host.to_owned(), given.clone()),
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
        let fault = |what| Fault { what, behind: pairs.last().map(|(name, _)| name.clone()) };
        let (name, after) = rest.split_once('=').ok_or_else(|| fault("a part without `=`"))?;
        let name = name.trim_end();
        if name.contains(char::is_whitespace) {
            return Err(fault("a part without `=`"));
        }
        if parameters::find(name).is_none() {
            return Err(fault("an unknown parameter"));
        }
        let (value, after) = value_of_libpq(after.trim_start()).ok_or_else(|| fault("an unclosed quote"))?;
        pairs.push((name.to_owned(), value));
        rest = after.trim_start();
    }
    Ok(pairs)
}

fn value_of_libpq(text: &str) -> Option<(String, &str)> {
    let (text, quoted) = text.strip_prefix('\'').map_or((text, false), |text| (text, true));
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
