//! The report of `stream blocked ID`, with one record for each lane of the stream.

use std::borrow::Borrow;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::domain::diagnosis::{
    LaneDiagnosis, LaneRemedy, RowFacts, ScheduleOccurrence, WaitCause,
};
use crate::domain::judgement::Judgement;
use crate::domain::work_row::WorkRow;
use crate::output::format::{
    Cell, ColumnLookup, Field, InService, NestedRows, ReportKind, ReportShape, fields,
};
use crate::reporting::error_cells::first_line_cell;
use crate::reporting::verdicts::{ERROR_CAUSE, cause_cell, rule_cell, verdict_cell};

/// Formats a line for the remedy, followed by its command if it has one.
fn remedy_lines(remedy: &LaneRemedy) -> Vec<String> {
    let mut lines = vec![format!("{}: {}", remedy.kind.name(), remedy.effect)];
    lines.extend(remedy.command.clone());
    lines
}

/// One lane of the stream. Most columns describe its subject, the row that the diagnosis is about.
pub struct LaneReport {
    pub(super) stream: Option<Uuid>,
    pub(super) diagnosis: LaneDiagnosis,
    pub(super) judgement: Option<Judgement>,
}

impl LaneReport {
    fn facts(&self) -> Option<&RowFacts> {
        self.diagnosis.subject.as_ref().map(|(facts, _)| facts)
    }

    fn cause(&self) -> Option<&WaitCause> {
        self.diagnosis.subject.as_ref().map(|(_, cause)| cause)
    }

    fn subject(&self) -> Option<&WorkRow> {
        self.diagnosis.subject_row()
    }

    fn occurrence(&self) -> Option<&ScheduleOccurrence> {
        self.facts()?.occurrence.as_ref()
    }

    fn error(&self) -> Option<&str> {
        self.subject()?
            .error
            .as_deref()
            .filter(|error| !error.trim().is_empty())
    }

    /// The number of rows behind a blocking head, and whether that number is exact.
    fn followers(&self) -> Option<(i64, bool)> {
        self.diagnosis
            .is_blocked
            .then(|| self.diagnosis.follower_count())
    }

    fn blocker_count(&self) -> Option<i64> {
        self.diagnosis
            .is_blocked
            .then_some(self.diagnosis.counts.blockers)
    }

    fn message_type(&self) -> Option<String> {
        self.subject()?.message_type.clone()
    }

    fn destination(&self) -> Option<&str> {
        let row = self.subject()?;
        row.destination.as_deref().or(row.handler_name.as_deref())
    }

    fn failure_reason(&self) -> Option<String> {
        Some(self.subject()?.failure_reason?.to_string())
    }

    fn owner(&self) -> Option<Uuid> {
        Some(self.facts()?.owner.as_ref()?.instance_id)
    }

    fn parked_by(&self) -> Option<Uuid> {
        Some(self.facts()?.parked_by.as_ref()?.operation_id)
    }

    fn at_most_once(&self) -> Option<&str> {
        self.subject()?.at_most_once_schedule.as_deref()
    }

    fn schedule_key(&self) -> Option<&str> {
        self.occurrence()?.schedule_key.as_deref()
    }

    fn run_error(&self) -> Option<&str> {
        self.occurrence()?.run_error.as_deref()
    }

    fn later_occurrences(&self) -> Option<i64> {
        self.occurrence()?.later_occurrences
    }

    fn notes(&self) -> Option<Vec<String>> {
        Some(self.diagnosis.notes.clone()).filter(|notes| !notes.is_empty())
    }

    fn choice_lines(&self) -> impl Iterator<Item = String> {
        self.diagnosis
            .advice
            .effective_remedies()
            .flat_map(remedy_lines)
    }

    fn commands(&self) -> impl Iterator<Item = &String> {
        self.diagnosis
            .advice
            .effective_remedies()
            .filter_map(|remedy| remedy.command.as_ref())
    }

    /// The raw columns of a subject that no rule explains.
    fn unexplained_columns(&self) -> Option<Value> {
        if !matches!(self.cause()?, WaitCause::Unknown) {
            return None;
        }

        self.subject().map(raw_columns)
    }
}

/// The columns that decide whether the service claims a row.
pub(super) fn raw_columns(row: &WorkRow) -> Value {
    json!({
        "status": row.status.bits(),
        "instance_id": row.instance_id,
        "lease_expiry": row.lease_expiry,
        "scheduled_for": row.scheduled_for,
        "processed_at": row.processed_at,
        "partition_number": row.partition_number,
        "attempts": row.attempts,
    })
}

/// Builds a cell of nested rows, or null if there are none.
fn rows_or_null<R>(fields: &[Field<R>], rows: impl IntoIterator<Item = impl Borrow<R>>) -> Cell {
    let mut rows = rows.into_iter().peekable();
    if rows.peek().is_some() {
        NestedRows::new(fields, rows).into()
    } else {
        Cell::None
    }
}

const FURTHER_BLOCKER_COLUMNS: &[Field<(RowFacts, WaitCause)>] = &fields!(|(facts, cause)| {
    /// another blocking row behind the head
    message_id: facts.row.message_id,
    /// why it isn't running
    cause: cause.name(),
    /// when it was created
    since: facts.row.created_at,
    /// when the next automatic action is due; infinity means never
    [future_time] next_at: cause.next_change_at(),
    /// number of times it has been claimed
    attempts: facts.row.attempts,
    /// first line of its last error
    error: first_line_cell(facts.row.error.as_deref()),
});

const REMEDY_COLUMNS: &[Field<LaneRemedy>] = &fields!(|remedy| {
    /// wait, retry, release, park or promote
    remedy: remedy.kind.name(),
    /// number of rows in the stream that become claimable; null if unknown
    claimable: remedy.claimable_count,
    /// number of rows that still block the stream
    still_blocked_by: remedy.remaining_blocker_count,
    /// effect on the message and the messages behind it
    [no_truncate] effect,
    /// command to run; null if none is needed or none would help
    [wide_only, no_truncate] command,
});

const CHOICE_COLUMNS: &[Field<String>] = &fields!(|line| {
    /// a remedy and its effect, or its command
    [no_truncate] choice: line.as_str(),
});

const COMMAND_COLUMNS: &[Field<String>] = &fields!(|command| {
    /// commands that apply the remedies
    [no_truncate] command: command.as_str(),
});

pub static KIND: ReportKind<InService<LaneReport>> = ReportKind {
    name: "stream-diagnosis",
    version: 1,
    doc: "One queue of a stream: its outbox, its inbox, or its items for one perspective",
    columns: &fields!(|lane| {
        InService::SERVICE,
        /// status, in words
        [headline] verdict: lane.diagnosis.summary,
        /// why the row isn't running, in words
        why: lane.diagnosis.explanation(),
        /// status of the message you asked about, if the verdict is about a different message
        [with_label("Your message")] asked: lane.diagnosis.requested_row_state,
        /// stream id
        stream_id: lane.stream,
        /// outbox, inbox or perspective
        table: lane.diagnosis.lane.table.name(),
        /// perspective name, for projections
        perspective_name: lane.diagnosis.lane.perspective,
        /// blocked, stalled (stuck until someone intervenes), waiting, moving or unknown
        [ids_only_for(&["blocked", "stalled"])] state: lane.diagnosis.status.name(),
        /// retry-scheduled, retried-past-limit, parked, at-most-once, live-lease,
        /// dead-lease-instance-gone, dead-lease-not-reclaimed, dead-lease-instance-alive,
        /// unclaimed-no-instance, unclaimed-owned-by-another, unclaimed, instance-stopped,
        /// instance-not-claiming, partition-map-invalid, never-event-body-missing,
        /// partition-without-owner, partition-handover-overdue, awaits-commit-sequence, coalescing,
        /// never-no-stream, never-state-missing, never-no-partition, never-event-missing,
        /// never-event-unstamped, never-lease-without-end, cursor-locked, cursor-rewinding,
        /// finished-but-scheduled, set-aside, in-wave, queue-stopped, broker-down, idle-work,
        /// operating-mode, awaits-lock, awaits-stream-head, not-blocked or unknown
        cause: lane.cause().map(WaitCause::name),
        /// whether the row is stuck until someone intervenes
        stalled: lane.cause().map(WaitCause::is_stalled),
        /// the head (the earliest blocking row) or, if none is blocking, the row that the state
        /// describes
        message_id: lane.subject().map(|row| row.message_id),
        /// message type
        message_type: lane.message_type(),
        /// destination of an outbox row, or handler of an inbox row
        destination: lane.destination(),
        /// when it was created
        since: lane.subject().map(|row| row.created_at),
        /// when the next automatic action is due; infinity means never
        [future_time] next_at: lane.cause().and_then(WaitCause::next_change_at),
        /// number of times it has been claimed
        attempts: lane.subject().map(|row| row.attempts),
        /// number of reported failures, for projections that count them
        failures: lane.subject().and_then(|row| row.failures),
        /// reason for the last failure
        failure_reason: lane.failure_reason(),
        /// first line of its last error
        error: first_line_cell(lane.error()),
        /// instance that holds the lease
        instance_id: lane.subject().and_then(|row| row.instance_id),
        /// when it was claimed, for projections
        leased_at: lane.facts().and_then(|facts| facts.claimed_at),
        /// when the lease expires
        [future_time] lease_expiry: lane.subject().and_then(|row| row.lease_expiry),
        /// earliest time it can run; infinity if parked
        [future_time] scheduled_for: lane.subject().and_then(|row| row.scheduled_for),
        /// instance that owns the stream
        owner_instance_id: lane.owner(),
        /// event id, for projections
        event_id: lane.subject().and_then(|row| row.event_id),
        /// whizbang operation that parked it
        operation_id: lane.parked_by(),
        /// schedule id, if the message is an at-most-once occurrence
        at_most_once: lane.at_most_once(),
        /// schedule key
        schedule_key: lane.schedule_key(),
        /// when the occurrence fired
        fired_at: lane.occurrence().and_then(|run| run.fired_at),
        /// when the schedule fires next
        [future_time] next_fire_at: lane.occurrence().and_then(|run| run.next_fire_at),
        /// error from the failed run
        run_error: first_line_cell(lane.run_error()),
        /// number of later occurrences of the schedule waiting in the stream
        later_occurrences: lane.later_occurrences(),
        /// raw columns of the row, if the cause is unknown
        columns: lane.unexplained_columns(),
        /// number of unprocessed rows; null if not counted
        waiting: lane.diagnosis.counts.waiting,
        /// number of blocking rows, including the head
        blockers: lane.blocker_count(),
        /// number of rows behind the head
        followers: lane.followers().map(|(count, _)| count),
        /// whether that number is exact rather than a lower bound
        followers_exact: lane.followers().map(|(_, exact)| exact),
        /// when the oldest row behind the head was created
        oldest_follower_at: lane.diagnosis.counts.oldest_follower_at,
        /// additional notes
        notes: lane.notes(),
        /// the first 20 other blocking rows behind the head
        [rows_of(&FURTHER_BLOCKER_COLUMNS)]
        further_blockers: rows_or_null(FURTHER_BLOCKER_COLUMNS, &lane.diagnosis.later_blockers),
        // The remedies need the verdict, because it decides which of them comes first.
        /// effect of each remedy on this stream, best first
        [rows_of(&REMEDY_COLUMNS), requires_lookup(ColumnLookup::Verdict)]
        remedies: rows_or_null(REMEDY_COLUMNS, &lane.diagnosis.advice.remedies),
        /// remedies that would have an effect
        [rows_of(&CHOICE_COLUMNS), table_only, requires_lookup(ColumnLookup::Verdict)]
        what_you_can_do: rows_or_null(CHOICE_COLUMNS, lane.choice_lines()),
        /// commands that apply the remedies
        [rows_of(&COMMAND_COLUMNS), table_only, wide_only, requires_lookup(ColumnLookup::Verdict)]
        commands: rows_or_null(COMMAND_COLUMNS, lane.commands()),
        /// recommended action for its error (see `classify`): retry, compensate, quarantine, probe
        /// or page; null if nothing has failed
        [requires_lookup(ColumnLookup::Verdict)]
        error_verdict: verdict_cell(lane.judgement.as_ref()),
        /// rule that decided error_verdict
        [requires_lookup(ColumnLookup::Verdict)] error_rule: rule_cell(lane.judgement.as_ref()),
        ERROR_CAUSE: cause_cell(lane.judgement.as_ref()),
    }),
    id: "message_id",
    shape: ReportShape::Record,
    summary: &[
        (
            "dead_letters",
            "number of unrecovered dead letters in the stream",
        ),
        (
            "not_searched",
            "searches that didn't finish before the timeout",
        ),
    ],
};
