//! Validation of single values: durations and names.

use std::time::Duration;

use super::connection_string::looks_like_connection_string;
use super::origin::{Origin, Sourced};
use crate::base::text::escape_terminal;
use crate::domain::redact::passwords::find_passwords;
use crate::error::{Error, Result};

/// PostgreSQL stores timeouts as milliseconds in an `int4`.
const MAX_SERVER_TIMEOUT: Duration = Duration::from_millis(i32::MAX as u64);

/// Parses the value of `variable` as a humantime duration (`30s`, `1m 30s`, `500ms`).
pub(super) fn parse_duration_variable(variable: &str, text: &str) -> Result<Duration> {
    humantime::parse_duration(text).map_err(|cause| {
        Error::config(format!("{variable} is not a duration"))
            .because(cause)
            .hint("use a number with a unit, such as 30s, 500ms or 2m")
    })
}

/// Refuses zero, which would mean no limit.
pub(super) fn validate_nonzero(duration: &Sourced<Duration>) -> Result<()> {
    let Sourced { value, origin } = duration;
    if value.is_zero() {
        let message = format!("the duration from {origin} is zero");
        return Err(invalid_value_error(origin, message)
            .hint("use a duration greater than zero; timeouts cannot be disabled"));
    }
    Ok(())
}

/// Rejects durations that the server would reject or treat as unlimited.
pub(super) fn validate_server_timeout(timeout: &Sourced<Duration>) -> Result<()> {
    let Sourced { value, origin } = timeout;
    if value.as_millis() == 0 || *value > MAX_SERVER_TIMEOUT {
        let message = format!("the timeout from {origin} is out of range");
        return Err(invalid_value_error(origin, message).hint("use a duration from 1ms to 24days"));
    }
    Ok(())
}

/// Rejects a name that is blank or contains control characters. `setting` labels it in the error.
pub(super) fn validate_name(setting: &str, name: &str, origin: &Origin) -> Result<()> {
    if name.trim().is_empty() {
        let message = format!("the {setting} from {origin} is empty");
        return Err(invalid_value_error(origin, message));
    }
    if escape_terminal(name) != name {
        let message = format!("the {setting} from {origin} contains control characters");
        return Err(invalid_value_error(origin, message));
    }
    Ok(())
}

/// Like [`validate_name`], but also rejects a connection string. Screens repeat a schema's name,
/// and would show its password.
pub(super) fn validate_schema(name: &str, origin: &Origin) -> Result<()> {
    if looks_like_connection_string(name) || !find_passwords(name).is_empty() {
        let message = format!("the schema from {origin} must be a name, not a connection string");
        return Err(invalid_value_error(origin, message)
            .hint("put connection strings in --database-url or WHIZBANG_DATABASE_URL"));
    }
    validate_name("schema", name, origin)
}

fn invalid_value_error(origin: &Origin, message: String) -> Error {
    match origin {
        Origin::Flag(_) => Error::usage(message),
        _ => Error::config(message),
    }
}
