//! Converts sqlx errors. Each SQLSTATE that an operator may see gets an exit code and a hint.

use sqlx::postgres::PgDatabaseError;

use super::silence::ServerSilent;
use crate::base::sentences::as_clause;
use crate::base::text::first_line;
use crate::domain::redact::redact_error;
use crate::error::{Error, ExitStatus};
use crate::invocation::suggest::command;

/// The service's function that tells whether an instance is alive (facts §1.7).
pub const LIVENESS_FUNCTION: &str = "wh_instance_is_live";

/// The SQLSTATE that our schema raises for a change that has not been approved.
const NEEDS_APPROVER: &str = "WB001";

/// The SQLSTATE of a lock timeout.
const LOCK_NOT_AVAILABLE: &str = "55P03";

/// Converts a driver error into a user-facing one, whose message is "could not `error_context`".
pub fn convert_error(error_context: &str, error: sqlx::Error) -> Error {
    let Some(db_error) = error
        .as_database_error()
        .and_then(|error| error.try_downcast_ref::<PgDatabaseError>())
    else {
        return convert_driver_error(error_context, error);
    };

    // The liveness function is called inside other queries, whose error contexts would hide that
    // the liveness check failed.
    let failed_in_liveness_check = db_error.message().contains(LIVENESS_FUNCTION)
        || db_error
            .r#where()
            .is_some_and(|context| context.contains(LIVENESS_FUNCTION));
    let error_context = if failed_in_liveness_check {
        "call the service's wh_instance_is_live function to find live instances"
    } else {
        error_context
    };

    let (status, hint) = classify(db_error.code());
    let mut failure = Error::new(status, format!("could not {error_context}"));
    if let Some(hint) = hint {
        failure = failure.hint(hint);
    }
    failure = with_privilege_hints(failure, db_error);
    if status == ExitStatus::Schema {
        let doctor = command!("doctor");
        failure = failure.hint(format!(
            "the schema is not what this command expects; run {doctor}"
        ));
    }
    if let Some(hint) = db_error.hint() {
        failure = failure.hint(format!("PostgreSQL suggests: {hint}"));
    }

    failure.because(ServerError {
        code: db_error.code().to_owned(),
        message: db_error.message().to_owned(),
        explanation: find_explanation(db_error),
    })
}

/// The server's detail, unless its class of errors uses that for a row's values or for the
/// statements of other sessions.
fn find_explanation(db_error: &PgDatabaseError) -> Option<String> {
    const DATA_INTEGRITY_AND_ROLLBACK_CLASSES: [&str; 3] = ["22", "23", "40"];

    let class = db_error.code().get(..2)?;
    let detail = db_error
        .detail()
        .filter(|_| !DATA_INTEGRITY_AND_ROLLBACK_CLASSES.contains(&class))?;
    Some(as_clause(&redact_error(first_line(detail))))
}

fn with_privilege_hints(failure: Error, db_error: &PgDatabaseError) -> Error {
    // The routine identifies this error in every language of the server.
    if db_error.routine() == Some("check_enable_rls") {
        return failure
            .hint(
                "row-level security would hide rows; use a role with BYPASSRLS, or the table's \
                 owner",
            )
            .hint(
                "if this role is meant to see only some rows, use `--partial-view` or \
                 `partial_view = true`",
            );
    }

    if db_error
        .r#where()
        .is_some_and(|context| context.contains("require_full_view"))
    {
        let grants = command!("migrate grants --role NAME --requester");
        return failure
            .hint(format!(
                "a requester needs the privileges listed by {grants}"
            ))
            .hint("if the tables have row-level security, it also needs BYPASSRLS");
    }

    if db_error.code() == "42501" {
        let grants = command!("migrate grants --role NAME");
        return failure.hint(format!("request the privileges listed by {grants}"));
    }

    failure
}

/// The server's error, without the source location that the driver adds.
#[derive(Debug, thiserror::Error)]
#[error("{message}{}", explanation.as_ref().map(|it| format!(": {it}")).unwrap_or_default())]
pub struct ServerError {
    /// SQLSTATE.
    pub code: String,
    message: String,
    explanation: Option<String>,
}

/// Says why a statement failed, without anything that could be a row's value. Only the server's
/// messages about syntax, names and privileges are quoted.
pub fn describe_without_values(error: &Error) -> String {
    const SYNTAX_OR_ACCESS_CLASS: &str = "42";

    let source = std::error::Error::source(error);
    match source.and_then(|cause| cause.downcast_ref::<ServerError>()) {
        Some(cause) if cause.code.starts_with(SYNTAX_OR_ACCESS_CLASS) => cause.message.clone(),
        Some(cause) => format!("its query failed with SQLSTATE {}", cause.code),
        None => error.to_string(),
    }
}

pub fn sqlstate_of(error: &Error) -> Option<&str> {
    let cause = std::error::Error::source(error)?.downcast_ref::<ServerError>()?;
    Some(&cause.code)
}

/// Whether our schema refused a change because it needs an approver.
pub fn needs_approver(error: &Error) -> bool {
    has_sqlstate(error, NEEDS_APPROVER)
}

/// Whether a statement gave up waiting for a lock.
pub fn is_lock_timeout(error: &Error) -> bool {
    has_sqlstate(error, LOCK_NOT_AVAILABLE)
}

/// Whether the role lacks a privilege.
pub fn lacks_privilege(error: &Error) -> bool {
    has_sqlstate(error, "42501")
}

fn has_sqlstate(error: &Error, sqlstate: &str) -> bool {
    let server_error =
        std::error::Error::source(error).and_then(|cause| cause.downcast_ref::<ServerError>());
    server_error.is_some_and(|server_error| server_error.code == sqlstate)
}

pub const LOCK_TIMEOUT_HINT: &str =
    "another session holds a lock; try again or raise `--lock-timeout`";

/// Maps a SQLSTATE to an exit status and a hint.
fn classify(sqlstate: &str) -> (ExitStatus, Option<&'static str>) {
    match sqlstate {
        LOCK_NOT_AVAILABLE => (ExitStatus::Conflict, Some(LOCK_TIMEOUT_HINT)),
        "40001" | "40P01" => (
            ExitStatus::Conflict,
            Some("the change conflicted with another transaction and was rolled back; try again"),
        ),
        "57014" => (
            ExitStatus::Timeout,
            Some(
                "narrow the query or raise `--statement-timeout`. If a queue has just filled up, \
                 ask its owner to run ANALYZE on it",
            ),
        ),
        "25P03" => (
            ExitStatus::Timeout,
            Some(
                "the link may be too slow; select less at a time, or run whizbang nearer the server",
            ),
        ),
        "25P04" => (ExitStatus::Timeout, None),
        "2201B" => (
            ExitStatus::Usage,
            Some(
                "use PostgreSQL regular expression syntax; escape special characters with a \
                 backslash",
            ),
        ),
        // The WB codes are raised by our own schema (migration 0008).
        NEEDS_APPROVER => (ExitStatus::Declined, None),
        "WB002" => (ExitStatus::Conflict, None),
        "WB003" => (
            ExitStatus::Forbidden,
            Some("ask an approver who logs in with their own database role"),
        ),
        "42501" => (ExitStatus::Forbidden, None),
        "25006" => (
            ExitStatus::Forbidden,
            Some("this session is read-only; connect to the primary"),
        ),
        "42P01" | "42703" | "42883" | "3F000" | "42725" => (ExitStatus::Schema, None),
        "57P01" | "57P02" | "57P03" | "57P05" => (
            ExitStatus::Unavailable,
            Some("try again when the server is back"),
        ),
        "53300" | "53400" | "53100" | "53200" => (ExitStatus::Unavailable, None),
        code if code.starts_with("08") => (ExitStatus::Unavailable, None),
        _ => (ExitStatus::Failed, None),
    }
}

/// Whether the error may come from text that is not valid UTF-8, which a SQL_ASCII database
/// accepts.
pub(in crate::store) fn is_invalid_text(error: &Error) -> bool {
    const CHARACTER_NOT_IN_REPERTOIRE: &str = "22021";

    let mut causes =
        std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    causes.any(|cause| {
        let code = cause
            .downcast_ref::<ServerError>()
            .map(|server_error| server_error.code.as_str());
        code == Some(CHARACTER_NOT_IN_REPERTOIRE) || cause.is::<std::str::Utf8Error>()
    })
}

fn connection_lost(error_context: &str, cause: sqlx::Error) -> Error {
    let message = format!("could not {error_context}: the connection to the server was lost");
    let error = Error::new(ExitStatus::Unavailable, message).hint(format!(
        "try again when the server is back; {} shows whether a change was recorded",
        command!("audit list")
    ));

    match cause {
        sqlx::Error::Io(cause) if ServerSilent::is_cause_of(&cause) => error
            .hint("if the server is only slow, raise `--statement-timeout`")
            .because(cause),
        cause => error.because(cause),
    }
}

fn convert_driver_error(error_context: &str, error: sqlx::Error) -> Error {
    match error {
        sqlx::Error::Io(_)
        | sqlx::Error::Tls(_)
        | sqlx::Error::WorkerCrashed
        | sqlx::Error::PoolClosed => connection_lost(error_context, error),
        sqlx::Error::ColumnDecode { ref source, .. }
            if source.is::<std::str::Utf8Error>() || source.is::<serde_json::Error>() =>
        {
            Error::new(
                ExitStatus::Failed,
                format!(
                    "could not {error_context}: a value is not valid UTF-8 or nests too deeply"
                ),
            )
            .because(error)
        }
        error => Error::bug(format!("could not {error_context}")).because(error),
    }
}
