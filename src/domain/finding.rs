//! Findings: violations of invariants, from the first check that sees one to the first that no longer does. Knows no
//! database.

use serde_json::Value;
use uuid::Uuid;

use super::tools::instant::Instant;

/// How a finding stands: the last check that could tell saw it, did not see it, or a person has settled it, and its details are
/// the same still.
pub const STATES: [&str; 3] = ["open", "closed", "resolved"];

/// Something that violated an invariant.
#[derive(Clone, Debug)]
pub struct Finding {
    /// Its id.
    pub finding_id: Uuid,
    /// The service's schema.
    pub service: String,
    /// The invariant.
    pub invariant: String,
    /// What it is known by from one check to the next.
    pub key: String,
    /// Name of the saga.
    pub saga: Option<String>,
    /// Id of the saga.
    pub saga_id: Option<String>,
    /// How bad it is: see [`Severity`](super::invariant::Severity).
    pub severity: String,
    /// What is to be done about it: see [`RepairPolicy`](super::invariant::RepairPolicy).
    pub repair: String,
    /// What the query said of it last.
    pub details: Value,
    /// The same as long as the details are.
    pub digest: String,
    /// One of [`STATES`].
    pub state: String,
    /// How many checks saw it.
    pub occurrences: i64,
    /// How often it was opened again.
    pub reopened: i32,
    /// When a check saw it first.
    pub first_seen_at: Instant,
    /// When one saw it last.
    pub last_seen_at: Instant,
    /// When a check last judged whether it is there.
    pub checked_at: Instant,
    /// Since when it is in its state.
    pub changed_at: Instant,
    /// What a person settled it by.
    pub evidence: Option<String>,
    /// The operation by which a person settled it.
    pub operation_id: Option<Uuid>,
    /// Whether a second person has to approve that it is settled: money is at risk. Our schema says so, and sees to it.
    pub needs_approval: bool,
}

impl Finding {
    /// Whether it is open.
    pub fn is_open(&self) -> bool {
        self.state == STATES[0]
    }
}

/// What became of a finding at a time.
#[derive(Clone, Debug)]
pub struct FindingChange {
    /// Which.
    pub finding_id: Uuid,
    /// When: the snapshot of a check, or the operation of a person.
    pub at: Instant,
    /// `opened`, `reopened`, `closed` or `resolved`.
    pub change: String,
    /// What it said then.
    pub details: Value,
    /// The operation, where a person did it.
    pub operation_id: Option<Uuid>,
    /// Who did it.
    pub actor: Option<String>,
    /// Why.
    pub reason: Option<String>,
}
