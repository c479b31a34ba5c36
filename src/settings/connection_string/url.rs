//! Parses libpq and JDBC URLs.
//!
//! An unencoded `@` is read as part of the password if that is unambiguous, and rejected otherwise.

use super::drivers::{self, DriverParameter};
use super::stray_password::may_be_password;
use super::{ConnectionString, ConnectionStringBuilder};
use crate::error::Result;
use crate::settings::parameters;

const QUERY_HINT: &str = "write the parameters as `?name=value&name=value`";
const ENCODING_HINT: &str =
    "encode special characters in the password: @ as %40, / as %2F, ? as %3F, & as %26, % as %25";

/// The parameters whose values may contain an unencoded `@`.
const PARAMETERS_WITH_AT: [&str; 4] = ["user", "password", "application_name", "ApplicationName"];

/// Parses the text after `postgres://`.
pub(super) fn parse(
    text: &str,
    mut builder: ConnectionStringBuilder<'_>,
) -> Result<ConnectionString> {
    for (name, value) in parse_pairs(text, &builder)? {
        builder.add(&name, value)?;
    }
    // libpq accepts JDBC's `ssl=true` as `require`, although JDBC itself is stricter.
    Ok(builder.build("require", "&"))
}

/// Parses the text after `jdbc:postgresql://`. JDBC has its own parameter names, and the
/// database and the query may have spaces, which can also be written as `+`.
pub(super) fn parse_jdbc(
    text: &str,
    mut builder: ConnectionStringBuilder<'_>,
) -> Result<ConnectionString> {
    builder.is_driver_syntax = true;

    let (authority, rest) = text.split_at(text.find(['/', '?']).unwrap_or(text.len()));
    let url = format!("{authority}{}", rest.replace(['+', ' '], "%20"));
    for (name, value) in parse_pairs(&url, &builder)? {
        match drivers::translate(&name, &value) {
            Some(DriverParameter::Parameter(name, value)) => builder.add(name, value)?,
            Some(DriverParameter::Ignored) => builder.require_no_password(&name, &value)?,
            Some(DriverParameter::Unsupported(_)) | None => builder.add(&name, value)?,
        }
    }

    Ok(builder.build("verify-full", "&"))
}

/// Returns the URL's non-empty parameters, decoded.
fn parse_pairs(text: &str, builder: &ConnectionStringBuilder<'_>) -> Result<Vec<(String, String)>> {
    if text.chars().any(|c| c.is_whitespace() || c.is_control()) {
        return Err(builder
            .error("has spaces or control characters")
            .hint("encode spaces as %20"));
    }

    let (location, query) = text.split_once('?').unwrap_or((text, ""));
    let (authority, database) = location.split_once('/').unwrap_or((location, ""));

    // libpq allows this, but it is more likely the end of an unencoded password.
    if database.contains('@') || query.split('&').any(has_unexpected_at) {
        return Err(builder
            .error("has an unexpected `@`")
            .hint(ENCODING_HINT)
            .hint("give a user name that contains `@` as `?user=NAME`"));
    }

    // Hosts cannot contain `@`, so everything before the last one is the login.
    let (login, addresses) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    if user.contains(';') {
        return Err(builder
            .error("has a `;` in the user name")
            .hint("write `:` before the password, or encode the `;` as %3B"));
    }
    let (hosts, ports) = split_addresses(addresses, builder)?;

    let mut pairs = Vec::new();
    for (name, encoded) in [
        ("user", user),
        ("password", password),
        ("host", &hosts),
        ("port", &ports),
        ("dbname", database),
    ] {
        pairs.push((name.to_owned(), percent_decode(encoded, builder)?));
    }

    let mut previous = None;
    for parameter in query.split('&').filter(|parameter| !parameter.is_empty()) {
        let (name, value) = parse_query_parameter(parameter, builder)?;

        // Other unknown parameters are reported later, by their names.
        if !value.is_empty()
            && !is_known(&name, builder)
            && may_be_password(&name, previous.as_deref(), &value)
        {
            return Err(builder
                .error("has an unknown parameter, which may be part of the password")
                .hint(QUERY_HINT)
                .hint(ENCODING_HINT));
        }

        previous = Some(name.clone());
        pairs.push((name, value));
    }

    pairs.retain(|(_, value)| !value.is_empty());
    Ok(pairs)
}

fn is_known(name: &str, builder: &ConnectionStringBuilder<'_>) -> bool {
    parameters::find(name).is_some()
        || drivers::translate(name, "").is_some()
        || builder.overrides.covers(name)
}

fn has_unexpected_at(parameter: &str) -> bool {
    let (name, _) = parameter.split_once('=').unwrap_or_default();
    parameter.contains('@') && !PARAMETERS_WITH_AT.contains(&name)
}

fn parse_query_parameter(
    parameter: &str,
    builder: &ConnectionStringBuilder<'_>,
) -> Result<(String, String)> {
    let Some((name, value)) = parameter.split_once('=') else {
        return Err(builder
            .error("has a parameter without a value")
            .hint(QUERY_HINT)
            .hint(ENCODING_HINT));
    };

    let name = percent_decode(name, builder)?;
    if !name
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "_-".contains(c))
    {
        return Err(builder
            .error("has an invalid parameter name")
            .hint(QUERY_HINT)
            .hint(ENCODING_HINT));
    }
    Ok((name, percent_decode(value, builder)?))
}

/// Turns `a:1,b:2` into the hosts `a,b` and the ports `1,2`.
fn split_addresses(
    addresses: &str,
    builder: &ConnectionStringBuilder<'_>,
) -> Result<(String, String)> {
    let mut hosts = Vec::new();
    let mut ports = Vec::new();
    for address in addresses.split(',') {
        let (host, port) = split_address(address, builder)?;
        hosts.push(host);
        ports.push(port);
    }

    if ports.iter().all(|port| port.is_empty()) {
        ports.clear();
    }
    Ok((hosts.join(","), ports.join(",")))
}

fn split_address<'t>(
    address: &'t str,
    builder: &ConnectionStringBuilder<'_>,
) -> Result<(&'t str, &'t str)> {
    if let Some(bracketed) = address.strip_prefix('[') {
        let Some((host, after)) = bracketed.split_once(']') else {
            return Err(builder
                .error("has an IPv6 address without its closing bracket")
                .hint("write it as in [::1]:5432"));
        };

        return match after.strip_prefix(':') {
            Some(port) => Ok((host, port)),
            None if after.is_empty() => Ok((host, "")),
            None => Err(builder
                .error("has text between the IPv6 address and the port")
                .hint("remove it")),
        };
    }

    match address.split_once(':') {
        Some((_, port)) if port.contains(':') => Err(builder
            .error("has more than one `:` after the host")
            .hint("write an IPv6 address in brackets, as in [::1]")
            .hint(ENCODING_HINT)),
        Some((host, port)) => Ok((host, port)),
        None => Ok((address, "")),
    }
}

fn percent_decode(text: &str, builder: &ConnectionStringBuilder<'_>) -> Result<String> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        if byte != b'%' {
            bytes.push(byte);
            continue;
        }

        let hex_digit = |byte: Option<u8>| byte.and_then(|byte| char::from(byte).to_digit(16));
        match (hex_digit(rest.next()), hex_digit(rest.next())) {
            (Some(0), Some(0)) => {
                return Err(builder
                    .error("contains %00, which is not allowed")
                    .hint("remove it"));
            }
            (Some(high), Some(low)) => bytes.push((high * 16 + low) as u8),
            _ => {
                return Err(builder
                    .error("has a `%` that is not followed by two hexadecimal digits")
                    .hint("encode a literal `%` as %25"));
            }
        }
    }

    String::from_utf8(bytes).map_err(|_| {
        builder
            .error("has percent-encoded bytes that are not valid UTF-8")
            .hint("encode the password as UTF-8")
    })
}
