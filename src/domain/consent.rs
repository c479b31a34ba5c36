//! A confirmation that was given somewhere other than at this command's prompt.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::saga::repair::RepairFacts;
use super::tables::WorkTable;

/// The operator has already agreed to the change, so the engine must not ask again.
#[derive(Clone, Debug, Default)]
pub struct PriorConsent {
    /// What they saw, or `None` if they passed `--yes`.
    pub preview: Option<ConfirmedPreview>,
    /// Whether an interrupted attempt has run since. Nobody has seen its failures, so they count
    /// towards the conditions that stop the operation.
    pub is_continuation: bool,
}

/// A position in the audit log. Records get their positions in the order of their commits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct AuditPosition(pub i64);

/// The preview that an operator confirmed. It can only narrow the change.
///
/// Requesters and runners of different versions exchange this, so new fields must be optional.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct ConfirmedPreview {
    /// Each id with its work table, if a filter selected it there. An id can be in two tables.
    pub shown: Vec<(Option<WorkTable>, Uuid)>,
    /// The ids in `shown` that would not have been changed.
    pub refused: Vec<Uuid>,
    /// The revision of the saga to repair.
    pub revision: Option<String>,
    /// What the preview of a repair showed.
    #[serde(default)]
    pub facts: Option<RepairFacts>,
    /// The end of the audit log when the preview began. Items that later operations changed are
    /// skipped.
    #[serde(default)]
    pub previewed_at: Option<AuditPosition>,
    /// The override flags that the operator granted at the prompt. This only says where they came
    /// from. A flag has no effect unless the command has it too.
    #[serde(default)]
    pub granted_at_prompt: Vec<String>,
}
