//! Messages about changes that need a second person's approval. Such a change is stored as a plan and stops.

use uuid::Uuid;

use crate::domain::change::{ItemResult, Outcome};
use crate::domain::printed::command;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus};
use crate::store::record::bulk::Operation;

pub(super) const NEEDED: &str = "the approval of a second person";
const EMERGENCY: &str =
    "only in an emergency: `--break-glass` skips the approval, which is recorded permanently";

/// The error for an operation that waits for approval, with the next steps.
pub(super) fn missing(operation: Uuid, action: &str) -> Error {
    Error::new(
        ExitStatus::Declined,
        format!("{action} needs the approval of a second person, and waits for it; nothing was changed"),
    )
    .hint(format!(
        "have it approved by somebody with another database role: {}",
        command!("operation approve {operation}")
    ))
    .hint(format!("do it then, within a day: {}", command!("operation apply {operation}")))
    .hint(EMERGENCY)
}

/// The outcome of an item whose plan waits for approval.
pub(super) fn waiting(id: &Uuid) -> Outcome {
    let outcome =
        Outcome::new(id.to_string(), ItemResult::Pending, "waits for the approval of a second person");
    Outcome { code: Some("awaiting-approval".to_owned()), ..outcome }
}

/// Describes the approval status of an operation, or returns `None` if it needs no approval.
pub fn approval_status(operation: &Operation, now: Instant) -> Option<String> {
    if let Some(broken) = operation.glass_broken_at {
        return Some(format!("it went on without the approval of a second person {}", broken.ago(now)));
    }
    let (Some(decision), Some(at)) = (&operation.decision, operation.decided_at) else {
        return operation.awaits.then(|| "it waits for the approval of a second person".to_owned());
    };
    let by = operation.decided_by.as_deref().unwrap_or("somebody");
    let why = operation.decided_why.as_deref().unwrap_or_default();
    let over = if operation.awaits { "; that holds no more" } else { "" };
    Some(format!("{decision} {} by {by}: {why}{over}", at.ago(now)))
}

/// The error for a change that needs approval but cannot be stored as a plan.
pub(super) fn cannot_wait(action: &str) -> Error {
    Error::new(
        ExitStatus::Declined,
        format!(
            "{action} needs the approval of a second person, and cannot wait for it: what it would do is not kept; nothing was changed"
        ),
    )
    .hint(format!(
        "see with {} what asks for it; the owner of schema whizbang_operator may change that",
        command!("policy show")
    ))
    .hint(EMERGENCY)
}
