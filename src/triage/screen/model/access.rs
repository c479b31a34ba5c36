//! What the database role may do. This only decides which keys are offered, because each command
//! checks for itself.

use crate::domain::request::find_unrequestable;
use crate::invocation::{CommandId, Invocation};

#[derive(Clone, Debug, Default)]
pub struct RoleAccess {
    pub role: String,
    pub changes: ChangeAccess,
    pub can_approve: bool,
    /// Whether the settings say so, or the runner that makes this role's changes does.
    pub is_production: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ChangeAccess {
    #[default]
    Direct,
    ThroughRunner,
    /// No change can be made, for the reason in this sentence.
    Denied(String),
}

impl RoleAccess {
    /// Says why the role can't run a command, if it can't.
    pub fn refusal(&self, invocation: &Invocation) -> Option<String> {
        let role = &self.role;
        match (invocation.command, &self.changes) {
            _ if invocation.is_read_only() => None,
            (CommandId::OperationApprove | CommandId::OperationReject, _) => {
                (!self.can_approve).then(|| format!("The role {role} can't approve changes."))
            }
            (_, ChangeAccess::Direct) => None,
            (_, ChangeAccess::ThroughRunner) => find_unrequestable(invocation).map(|command| {
                format!(
                    "A runner doesn't accept `{command}`, so this needs a role with direct access."
                )
            }),
            (_, ChangeAccess::Denied(reason)) => Some(reason.clone()),
        }
    }
}
