//! Operations that are too large for one transaction. Their members are frozen in a plan and
//! changed in chunks.
//!
//! `operation apply` rebuilds the verb from the recorded `parameters()` and `overrides()`, so these
//! must describe the verb completely.
//!
//! To avoid deadlocks, every chunk locks in the same order: the operation (shared), its members,
//! the rows of the service, the row of the operation, the end of the audit chain.

mod chunks;
pub mod flags;
pub mod pace;
mod pacer;
mod second_connection;

use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use self::chunks::with_resume_hints;
pub use self::chunks::{RunReporting, apply};
pub use self::flags::{BulkArgs, DEFAULT_CHUNK_SIZE};
use crate::base::text::counted;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::Attribution;

/// The options that every plan records, besides its pace and the options of its verb.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub struct PlanOptions {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reserve: bool,
    /// The warnings at planning time, which are shown again when the plan is approved or applied.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// What the command does with a plan once its dead letters are reserved.
#[derive(Clone, Copy)]
pub enum AfterReserving {
    Apply,
    Wait,
}

/// Holds the dead letters of a planned operation until their chunk is applied.
pub async fn reserve(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    next: AfterReserving,
) -> Result<()> {
    let operation = spec.operation_id;
    let reserved = context.store.reserve(spec, &attribution(spec)).await;
    let held_count = reserved.map_err(|error| match next {
        AfterReserving::Apply => with_resume_hints(error, operation),
        AfterReserving::Wait => explain_incomplete_reservation(error, operation),
    })?;

    context.console.note(&format!(
        "{} held for this operation, even across deploys.",
        counted(held_count, "dead letter is", "dead letters are")
    ));
    Ok(())
}

/// Doesn't suggest resuming, which would apply a plan that was only meant to be stored.
fn explain_incomplete_reservation(mut error: Error, operation: Uuid) -> Error {
    if error.status() == ExitStatus::Unavailable {
        error = Error::new(error.status(), "the connection was lost").because(error.root_cause());
    }
    error.hint(format!(
        "the plan may not hold all of its dead letters; cancel it with {}, and plan again",
        command!("operation cancel {operation}")
    ))
}

/// The current actor, to be recorded with each chunk.
pub fn attribution(spec: &OperationSpec) -> Attribution {
    let actor = &spec.actor;
    Attribution {
        record: json!({
            "actor": actor.name,
            "os_user": actor.os_user,
            "host": actor.host,
            "reason": spec.reason,
            "ticket": spec.ticket,
        }),
    }
}
