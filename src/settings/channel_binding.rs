//! Rejects required `channel_binding`, which managed services ask for but sqlx does not support.
//!
//! The hint offers settings that verify the server instead, in the syntax that the user wrote.

use super::lookup::Lookup;
use crate::error::{Error, Result};

pub(super) fn refuse(lookup: &Lookup<'_>) -> Result<()> {
    let given = lookup.value("channel_binding");
    let Some(given) = given.filter(|given| !["disable", "prefer"].contains(&given.value.as_str()))
    else {
        return Ok(());
    };

    let mut error = Error::config(format!(
        "channel_binding from {} has an unsupported value; allowed values: disable, prefer",
        given.origin
    ));
    let in_variable = lookup.string_with("channel_binding").is_none();
    if in_variable {
        error = error.hint("run `unset PGCHANNELBINDING`");
    }

    let has_roots = lookup.value("sslrootcert").is_some();
    if has_roots
        && lookup
            .value("sslmode")
            .is_some_and(|mode| mode.value == "verify-full")
    {
        return Err(if in_variable {
            error
        } else {
            error.hint("remove it; sslmode=verify-full already verifies the server")
        });
    }

    let better = if has_roots {
        &["sslmode=verify-full"][..]
    } else {
        &["sslmode=verify-full", "sslrootcert=system"]
    };
    let Some(string) = lookup
        .string_with("channel_binding")
        .or_else(|| lookup.string_with("sslmode"))
    else {
        let variables = better
            .join(" ")
            .replace("sslmode", "PGSSLMODE")
            .replace("sslrootcert", "PGSSLROOTCERT");
        return Err(error.hint(format!(
            "run `export {variables}` to verify the server instead"
        )));
    };

    let old = |name: &&str| Some(format!("`{name}={}`", string.get(name)?));
    let old: Vec<String> = ["sslmode", "channel_binding"]
        .iter()
        .filter_map(old)
        .collect();

    Err(error.hint(format!(
        "use `{}` in place of {} to verify the server instead",
        string.written(better),
        old.join(" and ")
    )))
}
