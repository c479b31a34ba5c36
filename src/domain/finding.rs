//! Findings: violations of invariants, tracked from the first check that sees one to the first that
//! no longer does.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use super::invariant::{BuiltInInvariant, InvariantSeverity, RepairPolicy};
use super::saga::SagaKey;
use super::saga::stuck::PAST_DEADLINE;
use crate::base::instant::Instant;

/// The states of a finding. It is open if the last conclusive check saw it, and closed if not. It
/// is resolved if an operator settled it and its details have not changed since.
pub const STATES: [&str; 3] = [OPEN, "closed", RESOLVED];
pub const OPEN: &str = "open";
const RESOLVED: &str = "resolved";

#[derive(Clone, Debug)]
pub struct InvariantFinding {
    pub finding_id: Uuid,
    /// The service's schema.
    pub service: String,
    pub invariant: String,
    /// Identifies the finding across checks.
    pub key: String,
    pub saga: Option<String>,
    pub saga_id: Option<String>,
    /// The name of an [`InvariantSeverity`].
    pub severity: String,
    /// The name of a [`RepairPolicy`].
    pub repair: String,
    /// The details from the latest query.
    pub details: Value,
    /// A hash of the details.
    pub digest: String,
    /// One of [`STATES`].
    pub state: String,
    /// How many checks saw the violation.
    pub occurrences: i64,
    /// How often the finding was reopened.
    pub reopened: i32,
    pub first_seen_at: Instant,
    pub last_seen_at: Instant,
    /// The time of the last conclusive check.
    pub checked_at: Instant,
    /// When the state last changed.
    pub changed_at: Instant,
    /// The evidence given when the finding was resolved.
    pub evidence: Option<String>,
    /// The operation that resolved the finding.
    pub operation_id: Option<Uuid>,
    /// Whether resolving it needs approval because money is at risk. The `whizbang_operator` schema
    /// decides and enforces this.
    pub needs_approval: bool,
}

impl InvariantFinding {
    /// The kind of saga and the name of the check, if it comes from one of a saga's built-in checks.
    pub fn saga_check(&self) -> Option<(&str, &str)> {
        self.invariant.split_once(':')
    }

    /// Whether it only says that a saga is overdue, for which that saga counts as stuck.
    pub fn is_past_deadline(&self) -> bool {
        matches!(self.saga_check(), Some((_, PAST_DEADLINE)))
    }

    /// Whether the last conclusive check saw the violation and it has not been resolved.
    pub fn is_open(&self) -> bool {
        self.state == OPEN
    }

    /// Whether an operator settled it.
    pub fn is_resolved(&self) -> bool {
        self.state == RESOLVED
    }

    pub fn is_critical(&self) -> bool {
        self.severity == InvariantSeverity::Critical.name()
    }

    /// Whether no command deals with its cause.
    pub fn is_repaired_by_hand(&self) -> bool {
        self.repair == RepairPolicy::Human.name() && self.built_in_invariant().is_none()
    }

    /// Whether it would only say again that a stuck saga is unfinished. A repair would close it,
    /// but only by cancelling the saga.
    pub fn is_symptom_of_stuck_saga(&self) -> bool {
        !self.is_repaired_by_hand() || self.is_past_deadline()
    }

    /// Whether it is a symptom of one of these stuck sagas.
    pub fn follows_from(&self, sagas: &BTreeSet<SagaKey>) -> bool {
        let saga = self.saga.clone().zip(self.saga_id.clone());
        self.is_symptom_of_stuck_saga() && saga.is_some_and(|saga| sagas.contains(&saga))
    }

    /// The invariant, unless it comes from the configuration or from a saga.
    pub fn built_in_invariant(&self) -> Option<BuiltInInvariant> {
        BuiltInInvariant::ALL
            .into_iter()
            .find(|built_in| built_in.name() == self.invariant)
    }
}

/// What a check of a finding would find now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recheck {
    Violated,
    Gone,
    /// The finding isn't open, its query is unknown or has failed, or it needs probes or a ledger.
    Unknown,
}

impl Recheck {
    pub fn still_applies(self) -> Option<bool> {
        match self {
            Self::Violated => Some(true),
            Self::Gone => Some(false),
            Self::Unknown => None,
        }
    }
}

/// An entry in a finding's history.
#[derive(Clone, Debug)]
pub struct FindingChange {
    pub finding_id: Uuid,
    /// The time of the check's snapshot, or of the operation.
    pub at: Instant,
    /// `opened`, `reopened`, `closed` or `resolved`.
    pub change: String,
    pub details: Value,
    /// Set if a person made the change.
    pub operation_id: Option<Uuid>,
    pub actor: Option<String>,
    pub reason: Option<String>,
}
