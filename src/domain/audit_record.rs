//! What the audit log records about an item after its change, as `items.after`.
//!
//! Undo, the outcomes and the checks read these fields in SQL, also from the records of earlier
//! versions. So a field can be added, but never renamed. `tests/properties/architecture.rs` checks
//! that SQL reads no other key, except `changed_at`, which the macro `dated_record` adds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use uuid::Uuid;

use super::failure_reason::FailureReason;
use super::postponement::Postponement;
use super::saga::repair::StepFacts;
use crate::base::instant::Instant;

/// A dead letter whose message was requeued, or handed to the service.
#[derive(Serialize)]
pub struct ReplayRecord<'a> {
    pub handed_over: bool,
    /// The dead letter's recovery status.
    pub status: String,
    pub table: Option<&'static str>,
    pub message_id: Uuid,
    pub placed: &'static str,
    pub placed_at: Instant,
    /// The application's time, until which the message waits again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept_schedule: Option<Instant>,
    /// When it was requeued, if its stream is sent in waves.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_waves_since: Option<Instant>,
    pub restored_from: &'a str,
    pub inferred: &'a [&'static str],
    /// The kind of an inbox message, if it was inferred from a real row or event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_event: Option<bool>,
    pub lost: &'a [&'static str],
    /// Whether the operator accepted that an instance would skip the message's receptors.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skips_receptors: bool,
    pub owner: &'static str,
    pub owner_evidence: &'a str,
    pub later_ran: &'static str,
    pub later_ran_evidence: &'a str,
    /// The message's other dead letters, which were closed.
    pub superseded: Vec<&'a Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observations: Option<ObservationCounts>,
    /// The state of a dead letter that is left open. An undo compares it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left: Option<Value>,
}

/// How often the service had seen an inbox message.
#[derive(Clone, Copy, Serialize)]
pub struct ObservationCounts {
    pub before: i32,
    pub after: i32,
}

/// A dead letter of whose message an edited copy was sent.
#[derive(Serialize)]
pub struct EditRecord<'a> {
    #[serde(flatten)]
    pub copy: ReplayRecord<'a>,
    pub supersedes_message_id: Uuid,
    /// The paths of the values that were changed.
    pub changed: &'a [String],
    pub event_data: Value,
}

/// A stream that the service was asked to rebuild.
#[derive(Serialize)]
pub struct RebuildRecord<'a> {
    /// The service's run for each projection.
    pub runs: BTreeMap<&'a str, Uuid>,
}

/// A work row that was moved to the dead letters.
#[derive(Serialize)]
pub struct PromoteRecord<'a> {
    pub dead_letter_id: Option<Uuid>,
    pub failure_reason: FailureReason,
    pub generation: String,
    pub at_most_once: bool,
    /// The state of the new dead letter. An undo compares it.
    pub left: Option<&'a Value>,
    /// The message's rows in other tables, which went with it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub others: Vec<&'a Value>,
    /// The first of the messages that waited behind it, and stayed in the queue.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub followers: Vec<Uuid>,
}

/// The postponement that a hold has covered, or that an unhold has restored.
#[derive(Serialize)]
pub struct RecordedPostponement<'a> {
    pub kind: &'static str,
    pub until: Instant,
    pub actor: Option<&'a str>,
    pub role: Option<&'a str>,
    pub reason: Option<&'a str>,
    pub decided_at: Option<Instant>,
}

impl<'a> From<&'a Postponement> for RecordedPostponement<'a> {
    fn from(postponement: &'a Postponement) -> Self {
        Self {
            kind: postponement.kind.name(),
            until: postponement.until,
            actor: postponement.actor.as_deref(),
            role: postponement.role.as_deref(),
            reason: postponement.reason.as_deref(),
            decided_at: postponement.decided_at,
        }
    }
}

/// The columns of a work row that were assigned to park, unpark or retry it.
#[derive(Serialize)]
pub struct ScheduleColumns {
    pub scheduled_for: Option<Instant>,
    pub instance_id: (),
    pub lease_expiry: (),
    #[serde(flatten)]
    pub reset: Option<ResetCounts>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub received_at: Option<Instant>,
}

#[derive(Serialize)]
pub struct ResetCounts {
    pub attempts: i32,
    pub failures: Option<i32>,
}

/// A work row that was parked, unparked or retried.
#[derive(Serialize)]
pub struct ScheduleRecord {
    #[serde(flatten)]
    pub columns: ScheduleColumns,
    pub scheduled_for_before: Option<Instant>,
    pub at_cap_before: bool,
    pub at_most_once: bool,
    /// The end of a park, if someone else's lasts longer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parked_until: Option<Instant>,
    /// The parks that the change has ended, if someone else's keeps the row waiting.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ended_parks: Vec<Uuid>,
}

/// Another dead letter of an item's message, in the columns that a decision changes.
#[derive(Serialize)]
pub struct OlderLetter {
    pub dead_letter_id: Uuid,
    pub before: Value,
    /// An undo compares this.
    pub left: Value,
}

/// A step of a runbook that has run.
#[derive(Serialize)]
pub struct RunbookStepRecord<'a> {
    pub exit_code: u8,
    pub rows: Option<i64>,
    pub summary: &'a Map<String, Value>,
}

/// An item whose change was undone.
#[derive(Serialize)]
pub struct UndoRecord {
    /// The action that was undone.
    pub undoes: &'static str,
    pub table: &'static str,
    #[serde(flatten)]
    pub row: Option<RestoredRow>,
    /// Whether the dead letter was restored or made anew.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dead_letter: Option<&'static str>,
}

#[derive(Serialize)]
pub struct RestoredRow {
    pub scheduled_for: Option<Instant>,
    pub attempts: i32,
    pub placed_at: Option<Instant>,
}

/// An attempt to repair a saga.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub struct RepairRecord {
    pub saga: String,
    pub saga_id: String,
    pub invariant: String,
    pub repair_key: Uuid,
    pub state: Option<String>,
    /// The saga's version afterwards.
    pub version: Option<String>,
    /// The sum that the probes reported before the effect.
    pub captured: Option<String>,
    /// Each probe's answer.
    pub probes: AroundEffect<BTreeMap<String, String>>,
    /// The answers with their details.
    pub steps: AroundEffect<Vec<StepFacts>>,
    pub undone: Option<Vec<String>>,
    pub remains: Option<Vec<String>>,
    /// The operations that hold the saga's messages.
    pub held_by: Vec<Uuid>,
}

/// What was read before the effect of a repair, and after it.
#[derive(Default, Deserialize, Serialize)]
pub struct AroundEffect<T> {
    pub before: T,
    pub after: T,
}

/// The fields that the record of any change can have.
#[derive(Default, Serialize)]
pub struct SharedFields<'a> {
    /// The other tables that the database wrote to during the change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub side_effects: Option<&'a Value>,
    /// The progress rows of a collective event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<&'a [Value]>,
    /// How many messages of the item's stream were set aside.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub followers_set_aside: Option<u64>,
    /// How many messages of the item's stream returned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub followers_returned: Option<u64>,
    /// The postponements that remain below a dead letter's last one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub covered: Vec<RecordedPostponement<'a>>,
    /// The message's older dead letters, to which the decision applied too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub older: Vec<OlderLetter>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored: Option<RecordedPostponement<'a>>,
}

impl SharedFields<'_> {
    pub fn add_to(&self, record: &mut Value) {
        if let Value::Object(fields) = serde_json::json!(self) {
            for (name, value) in fields {
                record[name] = value;
            }
        }
    }
}
