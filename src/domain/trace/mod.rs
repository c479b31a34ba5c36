//! Everything that is known about one message, across all tables.

mod location;
mod timeline;

use std::collections::BTreeSet;

use uuid::Uuid;

use super::dead_letter::RecoveryRules;
use super::incarnation::Incarnation;
use super::work_row::WorkRow;
use crate::base::instant::Instant;

pub use timeline::TimelineEntry;

/// An event of the event store (facts §1.8).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredEvent {
    /// Also the id of the message that carried the event.
    pub event_id: Uuid,
    pub stream_id: Uuid,
    pub event_type: String,
    /// Its place in the stream.
    pub version: Option<i32>,
    pub created_at: Instant,
    /// Its place among all events; without one, projections cannot see it.
    pub commit_sequence: Option<i64>,
    /// EventFlags: 8 is ephemeral.
    pub flags: Option<i32>,
    pub has_body: bool,
}

impl StoredEvent {
    /// Whether its body is thrown away after a while, so that a missing one is normal.
    pub fn ephemeral(&self) -> bool {
        self.flags.is_some_and(|flags| flags & 8 != 0)
    }
}

/// The service's record of the message's arrival (facts §1.12).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeduplicationRecord {
    pub first_seen_at: Instant,
    /// `None` if the schema does not count arrivals.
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
    pub schedule_key: String,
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
    /// The last event it applied.
    pub last_event_id: Option<Uuid>,
    pub processed_at: Instant,
    /// Its last error.
    pub error: Option<String>,
    /// The projection is flagged to rewind and apply the stream again.
    pub rewinding: bool,
}

/// What a whizbang operation did to the message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationItem {
    pub operation_id: Uuid,
    pub ordinal: i64,
    /// `park`, `promote`, ..
    pub action: String,
    /// `done`, `skipped`, `failed`, `pending`.
    pub result: String,
    /// Why it was not done, or what was done.
    pub message: Option<String>,
    pub actor: String,
    pub reason: String,
    pub ticket: Option<String>,
    pub started_at: Instant,
    /// The dead letter that the operation changed or created.
    pub dead_letter_id: Option<Uuid>,
    /// The operation was given this id, but found no row or failed as a whole. This does not prove
    /// that the message exists.
    pub only_named: bool,
}

/// Everything that one service knows about a message.
#[derive(Clone, Debug)]
pub struct MessageTrace {
    /// The message (event_work_id of a perspective event).
    pub message_id: Uuid,
    /// Its work rows, including those of projections if it is an event.
    pub work: Vec<WorkRow>,
    /// Its dead letters, newest first, including those of projections if it is an event.
    pub dead: Vec<Incarnation>,
    /// The message's own event, or the one that a perspective event refers to.
    pub event: Option<StoredEvent>,
    pub deduplication: Option<DeduplicationRecord>,
    /// The schedule runs that produced it.
    pub runs: Vec<ScheduleRun>,
    /// The schedule that it is an occurrence of.
    pub schedule: Option<TracedSchedule>,
    /// Receptors that worked on it.
    pub receptors: Vec<ReceptorRun>,
    /// Projections of its stream.
    pub cursors: Vec<TracedCursor>,
    /// whizbang's operations on it, oldest first.
    pub operations: Vec<OperationItem>,
    /// The live instances. They are only fetched if a work row is leased.
    pub live_instances: BTreeSet<Uuid>,
    pub recovery: RecoveryRules,
    /// Its work rows that could not be read, and why, as sentences.
    pub unread_work: Vec<String>,
    /// Its dead letters that could not be read, and why, as sentences.
    pub unread_dead: Vec<String>,
    /// What was not searched, and why.
    pub not_searched: Vec<String>,
}

impl MessageTrace {
    pub fn is_found(&self) -> bool {
        self.has_more_than_dead_letters() || !self.dead.is_empty() || !self.unread_dead.is_empty()
    }

    /// Whether there is any trace besides dead letters, which all services share in era B.
    pub fn has_more_than_dead_letters(&self) -> bool {
        !self.work.is_empty()
            || !self.unread_work.is_empty()
            || self.event.is_some()
            || self.deduplication.is_some()
            || !self.runs.is_empty()
            || !self.receptors.is_empty()
            || self.operations.iter().any(|item| !item.only_named)
    }

    /// What could not be read, as sentences.
    pub fn unread(&self) -> impl Iterator<Item = &String> {
        self.unread_work.iter().chain(&self.unread_dead)
    }

    /// Its type, from the first place that knows it.
    pub fn message_type(&self) -> Option<&str> {
        let work = self.work.iter().find_map(|row| row.message_type.as_deref());
        let event = self.event.as_ref().map(|event| event.event_type.as_str());
        let dead = self
            .dead
            .iter()
            .map(|row| row.letter.message_type.as_str())
            .find(|name| *name != "perspective_event");
        work.or(event).or(dead)
    }

    /// Its stream, from the first place that knows it.
    pub fn stream_id(&self) -> Option<Uuid> {
        let work = self.work.iter().find_map(|row| row.stream_id);
        let dead = self.dead.iter().find_map(|row| row.letter.stream_id);
        let event = self.event.as_ref().map(|event| event.stream_id);
        work.or(dead).or(event)
    }

    /// The id of the message's own event, or of the one that it refers to.
    pub fn event_id(&self) -> Option<Uuid> {
        let work = self.work.iter().find_map(|row| row.event_id);
        let dead = self.dead.iter().find_map(|row| row.event_id);
        let event = self.event.as_ref().map(|event| event.event_id);
        work.or(dead).or(event)
    }
}
