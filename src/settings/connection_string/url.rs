//! Parses libpq and JDBC URLs.
//!
//! An unencoded `@` is read as part of the password if that is unambiguous, and rejected otherwise.

use super::drivers::{self, DriverParameter};
use super::{ConnectionString, Parameters};
use crate::error::Result;

const ENCODE: &str =
    "encode special characters in the password: @ as %40, / as %2F, ? as %3F, : as %3A, % as %25";

/// Reads what follows `postgres://`.
pub(super) fn read(text: &str, mut found: Parameters<'_>) -> Result<ConnectionString> {
    for (name, value) in pairs(text, &found)? {
        found.add(&name, value)?;
    }
    // libpq accepts JDBC's `ssl=true` as `require`, although JDBC itself is stricter.
    Ok(found.done("require", "&"))
}

/// Reads what follows `jdbc:postgresql://`. Its parameters have names of their own, and a `+` in
/// them is a space.
pub(super) fn read_jdbc(text: &str, mut found: Parameters<'_>) -> Result<ConnectionString> {
    let (place, query) = text.split_once('?').unwrap_or((text, ""));
    found.of_driver = true;
    for (name, value) in pairs(&format!("{place}?{}", query.replace('+', "%20")), &found)? {
        match drivers::meaning(&name, &value) {
            Some(DriverParameter::Parameter(name, value)) => found.add(name, value)?,
            Some(DriverParameter::Nothing) => {}
            Some(DriverParameter::Unsupported(_)) | None => found.add(&name, value)?,
        }
    }

    Ok(found.done("verify-full", "&"))
}

/// Returns the URL's non-empty parameters, decoded.
fn pairs(text: &str, found: &Parameters<'_>) -> Result<Vec<(String, String)>> {
    if text
        .chars()
        .any(|character| character.is_whitespace() || character.is_control())
    {
        return Err(found
            .invalid("has spaces or control characters")
            .hint("encode spaces as %20"));
    }

    let (location, query) = text.split_once('?').unwrap_or((text, ""));
    let (authority, database) = location.split_once('/').unwrap_or((location, ""));

    // libpq allows this, but it is more likely the end of an unencoded password.
    if database.contains('@') || query.contains('@') {
        return Err(found.invalid("has an unexpected `@`").hint(ENCODE));
    }

    // Hosts cannot contain `@`, so everything before the last one is the login.
    let (login, addresses) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let addresses: Vec<_> = addresses
        .split(',')
        .map(|address| split_address(address, found))
        .collect::<Result<_>>()?;
    let list = |part: fn(&(&str, &str)) -> String| {
        addresses.iter().map(part).collect::<Vec<_>>().join(",")
    };
    let hosts = list(|(host, _)| (*host).to_owned());
    let ports = list(|(_, port)| (*port).to_owned());

    // If there are only commas, no address specified a port.
    let ports = if ports.trim_matches(',').is_empty() {
        String::new()
    } else {
        ports
    };
    let mut pairs = Vec::new();
    for (name, encoded) in [
        ("user", user),
        ("password", password),
        ("host", &hosts),
        ("port", &ports),
        ("dbname", database),
    ] {
        pairs.push((name.to_owned(), decode(encoded, found)?));
    }

    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let Some((name, value)) = pair.split_once('=') else {
            return Err(found
                .invalid("has a parameter without a value")
                .hint(ENCODE));
        };

        let name = decode(name, found)?;
        if !name
            .chars()
            .all(|character| character.is_ascii_alphanumeric() || "_-".contains(character))
        {
            return Err(found.invalid("has an invalid parameter name").hint(ENCODE));
        }

        pairs.push((name, decode(value, found)?));
    }

    pairs.retain(|(_, value)| !value.is_empty());
    Ok(pairs)
}

fn split_address<'t>(address: &'t str, found: &Parameters<'_>) -> Result<(&'t str, &'t str)> {
    if let Some(bracketed) = address.strip_prefix('[') {
        let Some((host, after)) = bracketed.split_once(']') else {
            return Err(found
                .invalid("has an IPv6 address without its closing bracket")
                .hint("write it as in [::1]:5432"));
        };

        return match (after, after.strip_prefix(':')) {
            ("", _) => Ok((host, "")),
            (_, Some(port)) => Ok((host, port)),
            _ => Err(found
                .invalid("has text between the IPv6 address and the port")
                .hint("remove it")),
        };
    }

    match address.split_once(':') {
        Some((_, port)) if port.contains(':') => Err(found
            .invalid("has more than one `:` after the host")
            .hint("write an IPv6 address in brackets, as in [::1]")
            .hint(ENCODE)),
        Some((host, port)) => Ok((host, port)),
        None => Ok((address, "")),
    }
}

fn decode(text: &str, found: &Parameters<'_>) -> Result<String> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        if byte != b'%' {
            bytes.push(byte);
            continue;
        }

        let digit = |byte: Option<u8>| byte.and_then(|byte| char::from(byte).to_digit(16));
        match (digit(rest.next()), digit(rest.next())) {
            (Some(high), Some(low)) if high + low > 0 => bytes.push((high * 16 + low) as u8),
            (Some(_), Some(_)) => {
                return Err(found
                    .invalid("contains %00, which is not allowed")
                    .hint("remove it"));
            }
            _ => {
                return Err(found
                    .invalid("has a `%` that is not followed by two hexadecimal digits")
                    .hint("encode a literal `%` as %25"));
            }
        }
    }

    String::from_utf8(bytes).map_err(|_| {
        found
            .invalid("has percent-encoded bytes that are not valid UTF-8")
            .hint("encode the password as UTF-8")
    })
}
