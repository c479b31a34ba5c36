//! Everything that is known about one message, across all tables.

mod location;
mod outlook;
mod timeline;

use std::collections::BTreeMap;

use uuid::Uuid;

use super::attempt_limit::RetryEnds;
use super::change::{ChangeAction, ItemResult};
use super::incarnation::Incarnation;
use super::row_wait::RowWait;
use super::tables::WorkTable;
use super::work_row::WorkRow;
use crate::base::instant::Instant;
use crate::domain::diagnosis::InstanceFacts;
use crate::domain::recorded::Recorded;
use crate::domain::release::Rules;

pub use outlook::QueueOutlook;
pub use timeline::{TimelineEntry, TimelineRemark};

/// The bit of the library's `EventFlags` that marks an ephemeral event.
const EPHEMERAL_FLAG: i32 = 8;

/// An event of the event store (facts §1.8).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredEvent {
    /// Also the id of the message that carried the event.
    pub event_id: Uuid,
    pub stream_id: Uuid,
    pub event_type: String,
    /// The event's position in its stream.
    pub version: Option<i32>,
    pub created_at: Instant,
    /// The event's position among all events. Projections can't see the event until this is set.
    pub commit_sequence: Option<i64>,
    /// The library's `EventFlags`.
    pub flags: Option<i32>,
    pub has_body: bool,
}

impl StoredEvent {
    /// Whether the event's body is deleted after a while, so that a missing body is normal.
    pub fn is_ephemeral(&self) -> bool {
        self.flags.is_some_and(|flags| flags & EPHEMERAL_FLAG != 0)
    }
}

/// The service's record of the message's arrival (facts §1.12).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeduplicationRecord {
    pub first_seen_at: Instant,
    /// How often the message arrived, if the schema counts that.
    pub observation_count: Option<i32>,
}

/// A run of a schedule; the message is its occurrence (facts §1.13).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduleRun {
    pub run_id: i64,
    pub schedule_id: Uuid,
    pub fired_at: Instant,
    /// 0 success, 1 failed, 2 skipped, 3 triggered early.
    pub status: i32,
    pub error: Option<String>,
}

/// A schedule (facts §1.13).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TracedSchedule {
    pub schedule_id: Uuid,
    pub schedule_key: Option<String>,
    pub next_fire_at: Instant,
    /// 0 at least once, 1 at most once.
    pub delivery_guarantee: i32,
    /// 0 active, 1 paused.
    pub status: i32,
}

/// The work of one receptor on an event (facts §1.14).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceptorRun {
    pub receptor_name: String,
    /// The raw status bits.
    pub status: i32,
    pub attempts: i32,
    pub error: Option<String>,
    pub started_at: Option<Instant>,
    pub completed_at: Option<Instant>,
}

/// A projection's progress on the message's stream (facts §1.5).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TracedCursor {
    pub perspective_name: String,
    /// The last event that the projection applied.
    pub last_event_id: Option<Uuid>,
    pub processed_at: Instant,
    /// The projection's last error.
    pub error: Option<String>,
    /// The projection is flagged to rewind and apply the stream again.
    pub rewinding: bool,
    /// Whether the last event comes after the traced one. `None` if either is missing.
    pub is_past_event: Option<bool>,
}

/// The effect of a whizbang operation on the message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationItem {
    pub operation_id: Uuid,
    pub ordinal: i64,
    pub action: Recorded<ChangeAction>,
    pub result: Recorded<ItemResult>,
    /// A description of the change, or of why it was not made.
    pub message: Option<String>,
    pub actor: String,
    pub reason: String,
    pub ticket: Option<String>,
    pub started_at: Instant,
    /// The dead letter that the operation changed or created.
    pub dead_letter_id: Option<Uuid>,
    /// The operation was given this id, but found no row or failed as a whole. This does not prove
    /// that the message exists.
    pub was_only_requested: bool,
}

/// Everything that one service knows about a message.
#[derive(Clone, Debug)]
pub struct MessageTrace {
    /// The message id, or `event_work_id` for a projection item.
    pub message_id: Uuid,
    /// The message's work rows, including its projection items if it is an event.
    pub work_rows: Vec<WorkRow>,
    /// The wait of each work row, by its table and id.
    pub waits: BTreeMap<(WorkTable, Uuid), RowWait>,
    pub retry_ends: RetryEnds,
    /// The message's dead letters, newest first, including those of its projection items if it is
    /// an event.
    pub dead_letters: Vec<Incarnation>,
    /// The message's own event, or the one that a projection item refers to.
    pub event: Option<StoredEvent>,
    pub deduplication: Option<DeduplicationRecord>,
    /// The schedule runs that produced the message.
    pub schedule_runs: Vec<ScheduleRun>,
    /// The schedule that the message is an occurrence of.
    pub schedule: Option<TracedSchedule>,
    /// The receptors that handled the message.
    pub receptors: Vec<ReceptorRun>,
    /// The cursors of the projections on the message's stream.
    pub cursors: Vec<TracedCursor>,
    /// whizbang's operations on the message, oldest first.
    pub operations: Vec<OperationItem>,
    /// They are only fetched if a work row is leased.
    pub instances: Vec<InstanceFacts>,
    pub rules: Rules,
    /// A sentence for each work row that could not be read.
    pub work_row_errors: Vec<String>,
    /// A sentence for each dead letter that could not be read.
    pub dead_letter_errors: Vec<String>,
    /// A sentence for each place that was not searched, with the reason.
    pub not_searched: Vec<String>,
}

impl MessageTrace {
    /// A trace to which nothing has been added yet.
    pub fn new(message_id: Uuid, rules: Rules) -> Self {
        Self {
            message_id,
            work_rows: Vec::new(),
            waits: BTreeMap::new(),
            retry_ends: RetryEnds::default(),
            dead_letters: Vec::new(),
            event: None,
            deduplication: None,
            schedule_runs: Vec::new(),
            schedule: None,
            receptors: Vec::new(),
            cursors: Vec::new(),
            operations: Vec::new(),
            instances: Vec::new(),
            rules,
            work_row_errors: Vec::new(),
            dead_letter_errors: Vec::new(),
            not_searched: Vec::new(),
        }
    }

    pub fn is_found(&self) -> bool {
        self.has_more_than_dead_letters()
            || !self.dead_letters.is_empty()
            || !self.dead_letter_errors.is_empty()
    }

    /// The last change to the message, if that was a `dlq purge`.
    pub fn final_purge(&self) -> Option<&OperationItem> {
        self.operations
            .iter()
            .rfind(|item| item.result.is(ItemResult::Done))
            .filter(|item| item.action.is(ChangeAction::Purge))
    }

    /// Whether there is any trace besides dead letters, which all services share on 0.962.0.
    pub fn has_more_than_dead_letters(&self) -> bool {
        !self.work_rows.is_empty()
            || !self.work_row_errors.is_empty()
            || self.event.is_some()
            || self.deduplication.is_some()
            || !self.schedule_runs.is_empty()
            || !self.receptors.is_empty()
            || self.operations.iter().any(|item| !item.was_only_requested)
    }

    /// Describes the work rows and dead letters that could not be read.
    pub fn read_errors(&self) -> impl Iterator<Item = &String> {
        self.work_row_errors.iter().chain(&self.dead_letter_errors)
    }

    /// The message's type, from the first source that has it.
    pub fn message_type(&self) -> Option<&str> {
        let from_work_row = self
            .work_rows
            .iter()
            .find_map(|row| row.message_type.as_deref());
        let from_event = self.event.as_ref().map(|event| event.event_type.as_str());
        let from_dead_letter = self
            .dead_letters
            .iter()
            .map(|row| row.letter.message_type.as_str())
            .find(|name| *name != "perspective_event");
        from_work_row.or(from_event).or(from_dead_letter)
    }

    /// The message's stream, from the first source that has it.
    pub fn stream_id(&self) -> Option<Uuid> {
        let from_work_row = self.work_rows.iter().find_map(|row| row.stream_id);
        let from_dead_letter = self
            .dead_letters
            .iter()
            .find_map(|row| row.letter.stream_id);
        let from_event = self.event.as_ref().map(|event| event.stream_id);
        from_work_row.or(from_dead_letter).or(from_event)
    }

    /// The id of the message's own event, or of the one that it refers to.
    pub fn event_id(&self) -> Option<Uuid> {
        let from_work_row = self.work_rows.iter().find_map(|row| row.event_id);
        let from_dead_letter = self.dead_letters.iter().find_map(|row| row.event_id);
        let from_event = self.event.as_ref().map(|event| event.event_id);
        from_work_row.or(from_dead_letter).or(from_event)
    }
}
