//! The facts that are gathered about a dead letter before it is replayed.

use uuid::Uuid;

use super::choice::{DeadLetterChoice, is_unrecovered};
use super::order::{CursorPosition, LaterRan};
use super::placement::{FormerPlace, StreamPlacement};
use crate::base::instant::Instant;
use crate::domain::postponement::Postponement;
use crate::domain::rerun::RerunEvidence;
use crate::domain::tables::WorkTable;

#[derive(Clone, Debug)]
pub struct ReplayFacts {
    /// The chosen dead letter and the others of its message.
    pub choice: DeadLetterChoice,
    /// The target table, or `None` if the source table is unknown.
    pub table: Option<WorkTable>,
    /// The service does the replay, because only it can fully restore this inbox message
    /// (facts §3.6).
    pub is_delegated_to_service: bool,
    /// The dead letter is closed, and the operator wants its message to be sent again.
    pub is_resent: bool,
    /// The message failed on its way from the inbox to a handler. The service stores an event
    /// before that, so a message that isn't stored can run as a command (facts §4).
    pub was_dispatched: bool,
    /// The message's stream. The all-zero id of old producers becomes `None` (facts §6.17).
    pub stream_id: Option<Uuid>,
    pub details: ReplayDetails,
    pub evidence: RerunEvidence,
    /// The column values to fall back on when there is no before-image.
    pub typical_columns: TypicalColumns,
    /// Whether later messages ran, and by what evidence.
    pub later_ran: (LaterRan, String),
    /// The message's placement in its stream.
    pub placement: StreamPlacement,
    /// The position to store, if the schema has positions and the row does not go last.
    pub position: Option<i64>,
    /// The service sorts by id, which would reorder its outbox stream, or store this received event
    /// or an earlier one out of place.
    pub has_ids_out_of_order: bool,
    /// How often the message was dead-lettered with the same signature in the same generation.
    pub same_error_incarnations: usize,
    /// Those repeats exceed the limit, but the error is transient and only the service has retried
    /// the message.
    pub failed_in_outage: bool,
    /// Another item of this operation that is the same message.
    pub duplicate_item: Option<Uuid>,
}

impl ReplayFacts {
    /// Whether the replay may requeue the message from its dead letter.
    pub fn is_open(&self) -> bool {
        self.is_resent || is_unrecovered(&self.choice.chosen.letter)
    }
}

/// The stored body of a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterBody {
    /// Any JSON value but null.
    Whole,
    /// JSON null, as distinct from a missing body.
    Null,
    /// The body is in the event store rather than the envelope.
    InEventStore,
    Missing,
}

/// Facts from the dead letter's row and related tables.
#[derive(Clone, Debug)]
pub struct ReplayDetails {
    /// The state of the stored body. Projection items don't need one.
    pub body: DeadLetterBody,
    /// The schedule's id, if this is a scheduled message that must run only once (facts §6.10).
    pub at_most_once_schedule: Option<String>,
    /// The name of a column that is too short for its value.
    pub overlong_column: Option<String>,
    /// The event that a projection item is about.
    pub event_id: Option<Uuid>,
    /// What people have decided about it, the last decision first. Imports and reservations are
    /// only steps towards a replay, and are left out.
    pub postponements: Vec<Postponement>,
    /// The message that `dlq edit` sent in its place.
    pub edited_copy: Option<Uuid>,
    /// The message is in the work table already.
    pub is_in_work_table: bool,
    /// The row is present only because the service refused the event and has not deleted the row
    /// yet (facts §4).
    pub refused_row_remains: bool,
    /// The projection item that has the same stream, projection and event.
    pub conflicting_item: Option<Uuid>,
    /// The work row as it was when whizbang promoted it. `None` if there is no such copy, or if the
    /// service had made up the row's columns.
    pub before_image: Option<BeforeImage>,
    /// The time for which the application had scheduled the message, if that is still ahead.
    pub application_schedule: Option<Instant>,
    /// The service has closed the dead letter without requeuing its message.
    pub was_discarded: bool,
    /// The message's event in the event store.
    pub event: Option<EventFacts>,
    /// Set if the dead letter preserves `is_event` and the row's other columns (facts §1.9).
    pub saved_is_event: Option<bool>,
    /// The body includes the message's hops, which give its scope, source and priority
    /// (facts §3.6).
    pub has_hops: bool,
    /// It comes from the broker, and so lacks the metadata that the service derives from a payload.
    pub lacks_metadata: bool,
    /// It lacks its metadata, and its payload has protected members.
    pub lacks_data_subjects: bool,
    /// A recovery of this dead letter was started before, whether or not it finished.
    pub recovery_was_tried: bool,
    /// The number of redeliveries, if the schema counts them (facts §1.12).
    pub observation_count: Option<i32>,
    /// The position of the projection's cursor relative to the event.
    pub cursor: CursorPosition,
    /// A message that waited behind this one when whizbang promoted it has run since.
    pub follower_ran: bool,
    /// An earlier replay of the promoted message accepted that newer ones may have run.
    pub was_replayed_late: bool,
}

/// The audit log's copy of a row from before it was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BeforeImage {
    /// The operation that saved the copy.
    pub operation_id: Uuid,
    /// The number of the row's item in that operation.
    pub ordinal: i32,
    /// The row's `created_at` or `received_at`.
    pub created_at: Option<Instant>,
    /// The row's position in the outbox, if the schema stored positions.
    pub position: Option<i64>,
    /// The row had come from an earlier dead letter.
    pub was_requeued: bool,
}

impl BeforeImage {
    pub fn former_place(self) -> Option<FormerPlace> {
        Some(FormerPlace {
            at: self.created_at?,
            position: self.position,
        })
    }
}

/// The message's event in the event store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EventFacts {
    /// The event's version in its stream.
    pub version: i32,
    /// The event has a commit sequence, so projections can see it.
    pub is_stamped: bool,
    /// The scope is JSON null rather than missing.
    pub scope_is_json_null: bool,
    /// The event's flags are known. Older schemas do not store them.
    pub has_flags: bool,
    pub created_at: Instant,
}

/// The column values that live rows of a message type usually have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TypicalColumns {
    /// Whether the type is an event, or `None` if there is no row of the type.
    pub is_event: Option<bool>,
    /// The type's flags, or `None` if there is no row of the type or the rows differ.
    pub flags: Option<i32>,
}
