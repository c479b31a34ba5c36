//! Parses `key=value` pairs, separated by white space (libpq) or by `;` (.NET).

use super::drivers::{self, DriverParameter};
use super::{ConnectionString, ConnectionStringBuilder, ParameterOverrides};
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

type Pairs = Vec<(String, String)>;

struct PairsError {
    /// Completes the sentence "the connection string has ..".
    problem: String,
    /// The known parameter that precedes the error.
    previous: Option<String>,
    /// The hint, if the cause isn't a missing quote.
    hint: Option<&'static str>,
}

impl PairsError {
    fn syntax(problem: &str, previous: Option<&str>) -> Self {
        Self {
            problem: problem.to_owned(),
            previous: previous.map(str::to_owned),
            hint: None,
        }
    }

    /// Reports an unknown parameter. Its name is omitted if it could be part of an unquoted
    /// password.
    fn unknown(name: &str, previous: Option<&str>) -> Self {
        let is_plain = name
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || c == ' ' || c == '_');
        if !is_plain || previous.is_some_and(is_password) {
            return Self::syntax("an unknown parameter", previous);
        }

        Self {
            problem: format!("an unknown parameter `{name}`"),
            previous: None,
            hint: Some("remove it, or check its spelling"),
        }
    }

    fn missing_separator(name: &str) -> Self {
        Self {
            problem: format!("no separator before `{name}`"),
            previous: None,
            hint: Some("write it as `Host=db;Username=ann` or as `host=db user=ann`"),
        }
    }

    fn unsupported(name: &str, hint: &'static str) -> Self {
        Self {
            problem: format!("an unsupported parameter `{name}`"),
            previous: None,
            hint: Some(hint),
        }
    }
}

fn is_password(name: &str) -> bool {
    matches!(
        drivers::translate(name, ""),
        Some(DriverParameter::Parameter("password" | "sslpassword", _))
    )
}

/// Fails if an unquoted value runs on into the next parameter, as in `Host=db,Password=..`. The
/// password would otherwise be printed and sent as part of a name.
fn require_separator(parameter: &str, value: &str) -> Result<(), PairsError> {
    if FREE_TEXT_PARAMETERS.contains(&parameter) {
        return Ok(());
    }

    // A name may contain spaces, so any separator before an `=` may be the start of one.
    let mut names = value
        .match_indices([',', ' ', '&'])
        .filter_map(|(index, _)| {
            let (name, _) = value[index + 1..].split_once('=')?;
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
        "use double quotes around a value that contains `;`, as in Password=\"..\"";
    const LIBPQ_QUOTING_HINT: &str =
        "use single quotes around a value that contains spaces, as in password='..'";

    let has_semicolon = text.contains(';');
    // The names of libpq's parameters are in lower case.
    let looks_like_dotnet = has_semicolon || text.starts_with(char::is_uppercase);
    let (error, quoting_hint) = match (parse_dotnet(text, builder.overrides), parse_libpq(text)) {
        (Ok(pairs), _) => {
            builder.is_driver_syntax = has_semicolon;
            return build(pairs, builder, ";");
        }
        (_, Ok(pairs)) => return build(pairs, builder, " "),
        (Err(error), _) if looks_like_dotnet => (error, DOTNET_QUOTING_HINT),
        (_, Err(error)) => (error, LIBPQ_QUOTING_HINT),
    };

    let position = match &error.previous {
        Some(name) => format!(" after `{name}`"),
        None => String::new(),
    };
    Err(builder
        .error(&format!("has {}{position}", error.problem))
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

        let syntax_error = move |problem| PairsError::syntax(problem, previous);
        let (name, after_name) = rest
            .split_once('=')
            .filter(|(name, _)| !name.contains(';'))
            .ok_or_else(|| syntax_error("a part without `=`"))?;
        let name = name.trim();
        let value =
            DotnetValue::parse(after_name).ok_or_else(|| syntax_error("an unclosed quote"))?;

        match drivers::translate(name, &value.text) {
            Some(DriverParameter::Parameter(parameter, translated)) => {
                if !value.is_quoted {
                    require_separator(parameter, &value.text)?;
                }

                let may_have_spaces = value.is_quoted
                    || (text.contains(';') && allows_unquoted_spaces(parameter, &translated));
                if !may_have_spaces && translated.contains(char::is_whitespace) {
                    return Err(syntax_error("a value with a space"));
                }
                pairs.retain(|(earlier, _)| earlier != parameter);
                pairs.push((parameter.to_owned(), translated));
            }
            Some(DriverParameter::Ignored) => {}
            _ if overrides.covers(name) && text.contains(';') => {}
            Some(DriverParameter::Unsupported(hint)) => {
                return Err(PairsError::unsupported(name, hint));
            }
            None => return Err(PairsError::unknown(name, previous)),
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
        let syntax_error = move |problem| PairsError::syntax(problem, previous);
        let (name, after_name) = rest
            .split_once('=')
            .ok_or_else(|| syntax_error("a part without `=`"))?;
        let name = name.trim_end();
        if name.contains(char::is_whitespace) {
            return Err(syntax_error("a part without `=`"));
        }
        if parameters::find(name).is_none() {
            return Err(PairsError::unknown(name, previous));
        }

        let after_name = after_name.trim_start();
        let (value, after_value) =
            parse_libpq_value(after_name).ok_or_else(|| syntax_error("an unclosed quote"))?;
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
