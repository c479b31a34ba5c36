//! Validation of single values: durations and names.

use std::time::Duration;

use super::origin::{Origin, Sourced};
use crate::base::text::escape_terminal;
use crate::error::{Error, Result};

/// The server keeps limits as milliseconds in an `int4`.
const LONGEST: Duration = Duration::from_millis(i32::MAX as u64);

/// Reads a duration as humantime does (`30s`, `1m 30s`, `500ms`).
pub(super) fn duration(variable: &str, text: &str) -> Result<Duration> {
    humantime::parse_duration(text).map_err(|cause| {
        Error::config(format!("{variable} is not a duration"))
            .because(cause)
            .hint("use a number with a unit, such as 30s, 500ms or 2m")
    })
}

/// Refuses zero, which would mean no limit.
pub(super) fn refuse_zero(given: &Sourced<Duration>) -> Result<()> {
    if given.value.is_zero() {
        Err(invalid_value(
            &given.origin,
            format!("the duration from {} is zero", given.origin),
        )
        .hint("use a duration greater than zero; timeouts cannot be disabled"))
    } else {
        Ok(())
    }
}

/// Rejects durations that the server would reject or treat as unlimited.
pub(super) fn refuse_beyond_server(given: &Sourced<Duration>) -> Result<()> {
    if given.value.as_millis() > 0 && given.value <= LONGEST {
        Ok(())
    } else {
        Err(invalid_value(
            &given.origin,
            format!("the timeout from {} is out of range", given.origin),
        )
        .hint("use a duration from 1ms to 24days"))
    }
}

pub(super) fn refuse_bad_name(what: &str, given: &str, origin: &Origin) -> Result<()> {
    if given.trim().is_empty() {
        return Err(invalid_value(
            origin,
            format!("the {what} from {origin} is empty"),
        ));
    }

    if escape_terminal(given) != given {
        return Err(invalid_value(
            origin,
            format!("the {what} from {origin} contains control characters"),
        ));
    }
    Ok(())
}

fn invalid_value(origin: &Origin, message: String) -> Error {
    match origin {
        Origin::Flag(_) => Error::usage(message),
        _ => Error::config(message),
    }
}
