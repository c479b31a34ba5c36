//! Messages about changes that need an approver. Such a change is stored as a plan, and the command
//! exits without applying it.

use uuid::Uuid;

use crate::domain::change::{ItemOutcome, ItemResult};
use crate::error::{Error, ExitStatus};
use crate::invocation::suggest::command;

/// Names the approval in the list of requirements that ends a dry run.
pub const APPROVAL_REQUIREMENT: &str = "approval from another database role";
pub const BREAK_GLASS_HINT: &str = "in an emergency, `--break-glass` skips the approval; this is \
                                    recorded permanently in the audit log";

/// Whether a change that is about to be confirmed will need an approver.
#[derive(Clone, Copy, Debug)]
pub enum ApprovalNeed {
    Certain,
    /// It does unless many of the items that were not checked are skipped.
    Likely,
    /// It is large enough only with the items that the prompt offers.
    IfRiskIsAccepted,
}

impl ApprovalNeed {
    pub fn describe(self) -> &'static str {
        match self {
            Self::Certain => "This change needs an approver, so it will wait for one.",
            Self::Likely => "A change of this size needs an approver, and will wait for one.",
            Self::IfRiskIsAccepted => {
                "Changing all of them needs an approver. Changing only those in order doesn't."
            }
        }
    }
}

/// The error for an operation that waits for approval, with the next steps.
pub fn awaiting_approval_error(operation: Uuid, action: &str) -> Error {
    Error::new(
        ExitStatus::Declined,
        format!("{action} is waiting for approval; nothing was changed"),
    )
    .hint(format!(
        "ask someone with a different database role to approve it: {}",
        command!("operation approve {operation}")
    ))
    .hint(format!(
        "then apply it: {}",
        command!("operation apply {operation}")
    ))
    .hint(BREAK_GLASS_HINT)
}

/// The outcome of an item whose plan waits for approval.
pub fn awaiting_approval_outcome(id: &Uuid) -> ItemOutcome {
    ItemOutcome {
        code: Some("awaiting-approval".to_owned()),
        ..ItemOutcome::new(id.to_string(), ItemResult::Pending, "waiting for approval")
    }
}

/// The error for a change that needs approval but cannot be stored as a plan.
pub fn cannot_be_planned_error(action: &str) -> Error {
    Error::new(
        ExitStatus::Declined,
        format!(
            "{action} needs approval, but can't be saved as a plan for an approver to review; \
             nothing was changed"
        ),
    )
    .hint(format!(
        "run {} to see which rule requires approval; the owner of the `whizbang_operator` schema \
         can change it",
        command!("policy show")
    ))
    .hint(BREAK_GLASS_HINT)
}
