//! Rejects required `channel_binding`, which managed services ask for but sqlx does not support.
//!
//! The hint offers settings that verify the server instead, in the syntax that the user wrote.

use super::lookup::ParameterLookup;
use crate::error::{Error, Result};
use crate::invocation::shell::{format_export, format_unset};

pub(super) fn reject_if_required(lookup: &ParameterLookup<'_>) -> Result<()> {
    let Some(setting) = lookup.value("channel_binding") else {
        return Ok(());
    };
    if matches!(setting.value.as_str(), "disable" | "prefer") {
        return Ok(());
    }

    let mut error = Error::config(format!(
        "channel_binding from {} has an unsupported value; allowed values: disable, prefer",
        setting.origin
    ));
    let is_from_variable = lookup.connection_string_with("channel_binding").is_none();
    if is_from_variable {
        error = error.hint(format!("run `{}`", format_unset("PGCHANNELBINDING")));
    }

    let has_root_certificates = lookup.value("sslrootcert").is_some();
    let verifies_fully = lookup
        .value("sslmode")
        .is_some_and(|mode| mode.value == "verify-full");
    if !has_root_certificates {
        error = error.hint(replacement_hint(
            lookup,
            &["sslmode=verify-full", "sslrootcert=system"],
        ));
    } else if !verifies_fully {
        error = error.hint(replacement_hint(lookup, &["sslmode=verify-full"]));
    } else if !is_from_variable {
        error = error.hint("remove it; sslmode=verify-full already verifies the server");
    }
    Err(error)
}

/// Suggests `replacements`, as parameters of the connection string or else as variables.
fn replacement_hint(lookup: &ParameterLookup<'_>, replacements: &[&str]) -> String {
    let Some(connection_string) = lookup
        .connection_string_with("channel_binding")
        .or_else(|| lookup.connection_string_with("sslmode"))
    else {
        let to_variable = |parameter: &&str| {
            parameter
                .replace("sslmode", "PGSSLMODE")
                .replace("sslrootcert", "PGSSLROOTCERT")
        };
        let variables: Vec<String> = replacements.iter().map(to_variable).collect();
        return format!(
            "run `{}` to verify the server instead",
            format_export(&variables)
        );
    };

    let current_parameters: Vec<String> = ["sslmode", "channel_binding"]
        .iter()
        .filter_map(|name| Some(format!("`{name}={}`", connection_string.get(name)?)))
        .collect();
    format!(
        "use `{}` in place of {} to verify the server instead",
        connection_string.join_parameters(replacements),
        current_parameters.join(" and ")
    )
}
