//! The lifecycle of an operation.
//!
//! An operation that fits into one transaction begins and ends in it. Any other is stored as a plan,
//! which may have to wait for approval, and is running from its first chunk or the start of its
//! repair until it ends. An open operation can always be continued by `operation apply`.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use std::fmt;

/// A plan that has waited this long may have been forgotten.
pub const OLD_PLAN_AGE: Duration = Duration::from_secs(7 * 86_400);

#[derive(Clone, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum OperationState {
    AwaitingApproval,
    Planned,
    Running,
    /// It has ended after doing all that it could.
    Settled,
    /// It has ended without changing anything.
    Refused,
    Failed,
    /// It was cancelled or rejected.
    Cancelled,
    /// Written by a newer version.
    #[strum(default)]
    Unknown(String),
}

impl OperationState {
    pub const OPEN: [Self; 3] = [Self::AwaitingApproval, Self::Planned, Self::Running];

    /// The name in records and JSON.
    pub fn name(&self) -> &str {
        match self {
            Self::Unknown(name) => name,
            known => known.into(),
        }
    }

    pub fn is_open(&self) -> bool {
        Self::OPEN.contains(self)
    }
}

impl fmt::Display for OperationState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Why an operation that is being applied has paused between two chunks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum OperationWait {
    /// More messages are waiting than `--max-waiting` allows.
    Backlog,
    /// The service has not processed the canary yet.
    Canary,
}

impl OperationWait {
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The word for a list or a progress bar.
    pub fn label(self) -> &'static str {
        match self {
            Self::Backlog => "paused",
            Self::Canary => "canary",
        }
    }

    pub fn describe(self) -> &'static str {
        match self {
            Self::Backlog => "It is paused until the service has fewer messages waiting.",
            Self::Canary => "It is waiting for the service to process its canary.",
        }
    }
}

/// An approver's decision on a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum ApprovalDecision {
    /// The plan may run within a day.
    Approved,
    /// The operation ends.
    Rejected,
}

impl ApprovalDecision {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// Somebody who has had a part in an operation.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Contributor {
    /// The name that they gave, which nothing verifies.
    pub actor: String,
    /// The role that they logged in with.
    pub role: String,
}

impl Contributor {
    pub fn new(actor: &str, role: &str) -> Self {
        Self {
            actor: actor.to_owned(),
            role: role.to_owned(),
        }
    }

    /// Whether the name is that of the role, perhaps with a host.
    pub fn is_named_after_role(&self) -> bool {
        let rest = self.actor.strip_prefix(&self.role);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('@'))
    }
}

impl std::fmt::Display for Contributor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_named_after_role() {
            f.write_str(&self.actor)
        } else {
            write!(f, "{} (role {})", self.actor, self.role)
        }
    }
}
