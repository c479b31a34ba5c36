//! Parses `key=value` pairs, separated by white space (libpq) or by `;` (.NET).

use super::drivers::{self, DriverParameter};
use super::stray_password::{is_password, may_be_password};
use super::{ConnectionString, ConnectionStringBuilder, ParameterOverrides, SEPARATOR_HINT};
use crate::error::Result;
use crate::settings::parameters;

/// Parameters whose values may contain spaces in the .NET form.
const FREE_TEXT_PARAMETERS: [&str; 7] = [
    "password",
    "options",
    "application_name",
    "passfile",
    "sslrootcert",
    "sslcert",
    "sslkey",
];

/// Parameters whose values may contain spaces but no `=`, which would suggest that more libpq
/// parameters follow.
const IDENTIFIER_PARAMETERS: [&str; 3] = ["dbname", "user", "search_path"];

const MISSING_EQUALS: &str = "a part without `=`";
const UNMATCHED_QUOTE: &str = "a missing or misplaced quote";

type Pairs = Vec<(String, String)>;

struct PairsError {
    /// Completes the sentence "the connection string has ..".
    problem: String,
    /// The hint, if the cause isn't a missing quote.
    hint: Option<&'static str>,
}

impl PairsError {
    /// Locates a problem by the known parameter that precedes it.
    fn after(problem: &str, previous: Option<&str>) -> Self {
        let problem = match previous {
            Some(name) => format!("{problem} after `{name}`"),
            None => format!("{problem} at its start"),
        };
        Self {
            problem,
            hint: None,
        }
    }

    /// Reports a problem in the value of a known parameter.
    fn in_value(problem: &str, name: &str) -> Self {
        Self {
            problem: format!("{problem} in the value of `{name}`"),
            hint: None,
        }
    }

    /// Reports an unknown parameter, where `after_name` follows its `=`.
    fn unknown(name: &str, previous: Option<&str>, after_name: &str) -> Self {
        const PROBLEM: &str = "an unknown parameter";

        let problem = if may_be_password(name, previous, after_name) {
            Self::after(PROBLEM, previous).problem
        } else {
            format!("{PROBLEM} `{name}`")
        };
        let hint = if previous.is_some_and(is_password) {
            "check its spelling, or put the password in quotes if this is part of it"
        } else {
            "remove it, or check its spelling"
        };

        Self {
            problem,
            hint: Some(hint),
        }
    }

    fn missing_separator(name: &str) -> Self {
        Self {
            problem: format!("no separator before `{name}`"),
            hint: Some(SEPARATOR_HINT),
        }
    }

    fn unsupported(name: &str, hint: &'static str) -> Self {
        Self {
            problem: format!("an unsupported parameter `{name}`"),
            hint: Some(hint),
        }
    }
}

/// Fails if an unquoted value runs on into the next parameter, as in `Host=db,Password=..`. The
/// password would otherwise be printed and sent as part of a name.
fn require_separator(parameter: &str, value: &str) -> Result<(), PairsError> {
    if FREE_TEXT_PARAMETERS.contains(&parameter) {
        return Ok(());
    }

    let mut names = value.char_indices().filter_map(|(index, _)| {
        let (name, _) = value[index..].split_once('=')?;
        Some(name.trim())
    });
    match names.find(|name| drivers::translate(name, "").is_some()) {
        Some(name) => Err(PairsError::missing_separator(name)),
        None => Ok(()),
    }
}

/// Parses the pairs in .NET syntax or, if that fails, in libpq syntax.
pub(super) fn parse(
    text: &str,
    mut builder: ConnectionStringBuilder<'_>,
) -> Result<ConnectionString> {
    const DOTNET_QUOTING_HINT: &str =
        "write it as `Name=value;Name=value`, with double quotes around a value that contains `;`";
    const LIBPQ_QUOTING_HINT: &str = "write it as `name=value name=value`, \
         with single quotes around a value that contains spaces";

    let has_semicolon = text.contains(';');
    // The names of libpq's parameters are in lower case, and a `;` after several of them is a typo.
    let has_one_pair = |(first, _): (&str, &str)| first.matches('=').count() <= 1;
    let looks_like_dotnet =
        text.starts_with(char::is_uppercase) || text.split_once(';').is_some_and(has_one_pair);
    let (error, quoting_hint) = match (parse_dotnet(text, builder.overrides), parse_libpq(text)) {
        (Ok(pairs), _) => {
            builder.is_driver_syntax = has_semicolon;
            return build(pairs, builder, ";");
        }
        (_, Ok(pairs)) => return build(pairs, builder, " "),
        (Err(error), _) if looks_like_dotnet => (error, DOTNET_QUOTING_HINT),
        (_, Err(error)) => (error, LIBPQ_QUOTING_HINT),
    };

    Err(builder
        .error(&format!("has {}", error.problem))
        .hint(error.hint.unwrap_or(quoting_hint)))
}

fn build(
    pairs: Pairs,
    mut builder: ConnectionStringBuilder<'_>,
    separator: &'static str,
) -> Result<ConnectionString> {
    for (name, value) in pairs {
        builder.add(&name, value)?;
    }
    Ok(builder.build("require", separator))
}

/// Parses .NET syntax: `Host=db;Username=ann;Password="a;b"`. A quote within quotes is doubled, and
/// the last value of a repeated parameter wins.
fn parse_dotnet(text: &str, overrides: &ParameterOverrides) -> Result<Pairs, PairsError> {
    let mut pairs = Pairs::new();
    let mut previous = None;
    let mut rest = text;
    loop {
        rest = rest.trim_start_matches(|c: char| c == ';' || c.is_whitespace());
        if rest.is_empty() {
            break;
        }

        let (name, after_name) = rest
            .split_once('=')
            .filter(|(name, _)| !name.contains(';'))
            .ok_or_else(|| PairsError::after(MISSING_EQUALS, previous))?;
        let name = name.trim();
        let value =
            DotnetValue::parse(after_name).ok_or_else(|| match drivers::translate(name, "") {
                Some(_) => PairsError::in_value(UNMATCHED_QUOTE, name),
                None => PairsError::after(UNMATCHED_QUOTE, previous),
            })?;

        match drivers::translate(name, &value.text) {
            Some(DriverParameter::Parameter(parameter, translated)) => {
                if !value.is_quoted {
                    require_separator(parameter, &value.text)?;
                }

                let may_have_spaces = value.is_quoted
                    || (text.contains(';') && allows_unquoted_spaces(parameter, &translated));
                if !may_have_spaces && translated.contains(char::is_whitespace) {
                    return Err(PairsError::in_value("a space", name));
                }
                pairs.retain(|(earlier, _)| earlier != parameter);
                pairs.push((parameter.to_owned(), translated));
            }
            Some(DriverParameter::Ignored) => require_separator(name, &value.text)?,
            _ if overrides.covers(name) && text.contains(';') => {}
            Some(DriverParameter::Unsupported(hint)) => {
                return Err(PairsError::unsupported(name, hint));
            }
            None => return Err(PairsError::unknown(name, previous, after_name)),
        }

        previous = Some(name);
        rest = value.rest;
    }

    extract_ports_from_hosts(&mut pairs);
    Ok(pairs)
}

fn allows_unquoted_spaces(parameter: &str, value: &str) -> bool {
    if parameter == "host" {
        // Spaces are allowed only around the commas of a list.
        value.split(',').all(|host| !host.trim().contains(' '))
    } else if IDENTIFIER_PARAMETERS.contains(&parameter) {
        !value.contains('=')
    } else {
        FREE_TEXT_PARAMETERS.contains(&parameter)
    }
}

struct DotnetValue<'t> {
    text: String,
    is_quoted: bool,
    /// The input after the value.
    rest: &'t str,
}

impl<'t> DotnetValue<'t> {
    fn parse(input: &'t str) -> Option<Self> {
        let input = input.trim_start_matches(' ');
        if let Some(quote @ ('"' | '\'')) = input.chars().next() {
            return Self::parse_quoted(&input[1..], quote);
        }

        let (text, rest) = input.split_once(';').unwrap_or((input, ""));
        Some(Self {
            text: text.trim_end().to_owned(),
            is_quoted: false,
            rest,
        })
    }

    /// Parses a value after its opening quote.
    fn parse_quoted(mut rest: &'t str, quote: char) -> Option<Self> {
        let mut text = String::new();
        loop {
            let (before, after) = rest.split_once(quote)?;
            text.push_str(before);
            let Some(after_doubled_quote) = after.strip_prefix(quote) else {
                rest = after.trim_start();
                break;
            };
            text.push(quote);
            rest = after_doubled_quote;
        }

        if !rest.is_empty() && !rest.starts_with(';') {
            return None;
        }
        Some(Self {
            text,
            is_quoted: true,
            rest,
        })
    }
}

/// Moves the ports from Npgsql's host list (`Host=a:5432,b:5433`) to `port`, which they override.
fn extract_ports_from_hosts(pairs: &mut Pairs) {
    let default_port = pairs
        .iter()
        .find(|(name, _)| name == "port")
        .map(|(_, port)| port.clone())
        .unwrap_or_default();
    let Some((_, hosts)) = pairs.iter_mut().find(|(name, _)| name == "host") else {
        return;
    };

    let mut names = Vec::new();
    let mut ports = Vec::new();
    for host in hosts.split(',') {
        let (name, port) = split_host_and_port(host.trim());
        let port = if port.is_empty() { &default_port } else { port };
        names.push(name);
        ports.push(port.to_owned());
    }
    *hosts = names.join(",");

    if ports.iter().any(|port| !port.is_empty()) {
        pairs.retain(|(name, _)| name != "port");
        pairs.push(("port".to_owned(), ports.join(",")));
    }
}

/// Splits `host:port`. The port is empty if there is none. An IPv6 address needs brackets to have a
/// port.
fn split_host_and_port(host: &str) -> (&str, &str) {
    if let Some((address, rest)) = host.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        return (address, rest.strip_prefix(':').unwrap_or(rest));
    }
    match host.split_once(':') {
        Some((name, port)) if !port.contains(':') => (name, port),
        _ => (host, ""),
    }
}

/// Parses libpq syntax: `host=db user=ann password='a b'`. A backslash escapes the next character.
fn parse_libpq(text: &str) -> Result<Pairs, PairsError> {
    let mut pairs = Pairs::new();
    let mut previous = None;
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let (name, after_name) = rest
            .split_once('=')
            .map(|(name, after_name)| (name.trim_end(), after_name))
            .filter(|(name, _)| !name.contains(char::is_whitespace))
            .ok_or_else(|| PairsError::after(MISSING_EQUALS, previous))?;
        if parameters::find(name).is_none() {
            return Err(PairsError::unknown(name, previous, after_name));
        }

        let after_name = after_name.trim_start();
        let (value, after_value) = parse_libpq_value(after_name)
            .ok_or_else(|| PairsError::in_value(UNMATCHED_QUOTE, name))?;
        if !after_name.starts_with('\'') {
            require_separator(name, &value)?;
        }

        pairs.push((name.to_owned(), value));
        previous = Some(name);
        rest = after_value.trim_start();
    }
    Ok(pairs)
}

/// Returns the value and the remaining text, or `None` if a quote is not closed.
fn parse_libpq_value(text: &str) -> Option<(String, &str)> {
    let is_quoted = text.starts_with('\'');
    let text = text.strip_prefix('\'').unwrap_or(text);

    let mut value = String::new();
    let mut chars = text.char_indices();
    while let Some((index, c)) = chars.next() {
        match c {
            '\\' => value.extend(chars.next().map(|(_, escaped)| escaped)),
            '\'' if is_quoted => return Some((value, &text[index + 1..])),
            _ if !is_quoted && c.is_whitespace() => return Some((value, &text[index..])),
            _ => value.push(c),
        }
    }

    if is_quoted { None } else { Some((value, "")) }
}
