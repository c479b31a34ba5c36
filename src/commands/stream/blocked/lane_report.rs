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
    Cell, Column, ColumnLookup, Field, InService, NestedRows, ReportKind, ReportShape,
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

const FURTHER_BLOCKER_COLUMNS: &[Field<(RowFacts, WaitCause)>] = &[
    Column::new("message_id", "another blocking row behind the head")
        .with_cell(|(facts, _)| facts.row.message_id.into()),
    Column::new("cause", "why it isn't running").with_cell(|(_, cause)| cause.name().into()),
    Column::new("since", "when it was created").with_cell(|(facts, _)| facts.row.created_at.into()),
    Column::new(
        "next_at",
        "when the next automatic action is due; infinity means never",
    )
    .future_time()
    .with_cell(|(_, cause)| cause.next_change_at().into()),
    Column::new("attempts", "number of times it has been claimed")
        .align_right()
        .with_cell(|(facts, _)| facts.row.attempts.into()),
    Column::new("error", "first line of its last error")
        .with_cell(|(facts, _)| first_line_cell(facts.row.error.as_deref())),
];

const REMEDY_COLUMNS: &[Field<LaneRemedy>] = &[
    Column::new("remedy", "wait, retry, release, park or promote")
        .with_cell(|remedy| remedy.kind.name().into()),
    Column::new(
        "claimable",
        "number of rows in the stream that become claimable; null if unknown",
    )
    .align_right()
    .with_cell(|remedy| remedy.claimable_count.into()),
    Column::new(
        "still_blocked_by",
        "number of rows that still block the stream",
    )
    .align_right()
    .with_cell(|remedy| remedy.remaining_blocker_count.into()),
    Column::new("effect", "effect on the message and the messages behind it")
        .no_truncate()
        .with_cell(|remedy| remedy.effect.clone().into()),
    Column::new(
        "command",
        "command to run; null if none is needed or none would help",
    )
    .wide_only()
    .no_truncate()
    .with_cell(|remedy| remedy.command.clone().into()),
];

const CHOICE_COLUMNS: &[Field<String>] =
    &[
        Column::new("choice", "a remedy and its effect, or its command")
            .no_truncate()
            .with_cell(|line| line.as_str().into()),
    ];

const COMMAND_COLUMNS: &[Field<String>] =
    &[Column::new("command", "commands that apply the remedies")
        .no_truncate()
        .with_cell(|command| command.as_str().into())];

pub static KIND: ReportKind<InService<LaneReport>> = ReportKind {
    name: "stream-diagnosis",
    version: 1,
    doc: "One queue of a stream: its outbox, its inbox, or its items for one perspective",
    columns: &[
        InService::SERVICE,
        Column::new("verdict", "status, in words")
            .headline()
            .with_cell(|lane| lane.diagnosis.summary.clone().into()),
        Column::new("why", "why the row isn't running, in words")
            .with_cell(|lane| lane.diagnosis.explanation().into()),
        Column::new(
            "asked",
            "status of the message you asked about, if the verdict is about a different message",
        )
        .with_label("Your message")
        .with_cell(|lane| lane.diagnosis.requested_row_state.clone().into()),
        Column::new("stream_id", "stream id").with_cell(|lane| lane.stream.into()),
        Column::new("table", "outbox, inbox or perspective")
            .with_cell(|lane| lane.diagnosis.lane.table.name().into()),
        Column::new("perspective_name", "perspective name, for projections")
            .with_cell(|lane| lane.diagnosis.lane.perspective.clone().into()),
        Column::new(
            "state",
            "blocked, stalled (stuck until someone intervenes), waiting, moving or unknown",
        )
        .ids_only_for(&["blocked", "stalled"])
        .with_cell(|lane| lane.diagnosis.status.name().into()),
        Column::new(
            "cause",
            "retry-scheduled, retried-past-limit, parked, at-most-once, live-lease, \
             dead-lease-instance-gone, \
             dead-lease-not-reclaimed, dead-lease-instance-alive, unclaimed-no-instance, \
             unclaimed-owned-by-another, unclaimed, instance-stopped, instance-not-claiming, \
             partition-map-invalid, never-event-body-missing, partition-without-owner, \
             partition-handover-overdue, awaits-commit-sequence, coalescing, never-no-stream, \
             never-state-missing, never-no-partition, never-event-missing, never-event-unstamped, \
             never-lease-without-end, cursor-locked, cursor-rewinding, finished-but-scheduled, \
             set-aside, in-wave, queue-stopped, broker-down, \
             idle-work, not-blocked or unknown",
        )
        .with_cell(|lane| lane.cause().map(WaitCause::name).into()),
        Column::new(
            "stalled",
            "whether the row is stuck until someone intervenes",
        )
        .with_cell(|lane| lane.cause().map(WaitCause::is_stalled).into()),
        Column::new(
            "message_id",
            "the head (the earliest blocking row) or, if none is blocking, the row that the state \
             describes",
        )
        .with_cell(|lane| lane.subject().map(|row| row.message_id).into()),
        Column::new("message_type", "message type").with_cell(|lane| lane.message_type().into()),
        Column::new(
            "destination",
            "destination of an outbox row, or handler of an inbox row",
        )
        .with_cell(|lane| lane.destination().into()),
        Column::new("since", "when it was created")
            .with_cell(|lane| lane.subject().map(|row| row.created_at).into()),
        Column::new(
            "next_at",
            "when the next automatic action is due; infinity means never",
        )
        .future_time()
        .with_cell(|lane| lane.cause().and_then(WaitCause::next_change_at).into()),
        Column::new("attempts", "number of times it has been claimed")
            .with_cell(|lane| lane.subject().map(|row| row.attempts).into()),
        Column::new(
            "failures",
            "number of reported failures, for projections that count them",
        )
        .with_cell(|lane| lane.subject().and_then(|row| row.failures).into()),
        Column::new("failure_reason", "reason for the last failure")
            .with_cell(|lane| lane.failure_reason().into()),
        Column::new("error", "first line of its last error")
            .with_cell(|lane| first_line_cell(lane.error())),
        Column::new("instance_id", "instance that holds the lease")
            .with_cell(|lane| lane.subject().and_then(|row| row.instance_id).into()),
        Column::new("leased_at", "when it was claimed, for projections")
            .with_cell(|lane| lane.facts().and_then(|facts| facts.claimed_at).into()),
        Column::new("lease_expiry", "when the lease expires")
            .future_time()
            .with_cell(|lane| lane.subject().and_then(|row| row.lease_expiry).into()),
        Column::new(
            "scheduled_for",
            "earliest time it can run; infinity if parked",
        )
        .future_time()
        .with_cell(|lane| lane.subject().and_then(|row| row.scheduled_for).into()),
        Column::new("owner_instance_id", "instance that owns the stream")
            .with_cell(|lane| lane.owner().into()),
        Column::new("event_id", "event id, for projections")
            .with_cell(|lane| lane.subject().and_then(|row| row.event_id).into()),
        Column::new("operation_id", "whizbang operation that parked it")
            .with_cell(|lane| lane.parked_by().into()),
        Column::new(
            "at_most_once",
            "schedule id, if the message is an at-most-once occurrence",
        )
        .with_cell(|lane| lane.at_most_once().into()),
        Column::new("schedule_key", "schedule key").with_cell(|lane| lane.schedule_key().into()),
        Column::new("fired_at", "when the occurrence fired")
            .with_cell(|lane| lane.occurrence().and_then(|run| run.fired_at).into()),
        Column::new("next_fire_at", "when the schedule fires next")
            .future_time()
            .with_cell(|lane| lane.occurrence().and_then(|run| run.next_fire_at).into()),
        Column::new("run_error", "error from the failed run")
            .with_cell(|lane| first_line_cell(lane.run_error())),
        Column::new(
            "later_occurrences",
            "number of later occurrences of the schedule waiting in the stream",
        )
        .with_cell(|lane| lane.later_occurrences().into()),
        Column::new("columns", "raw columns of the row, if the cause is unknown")
            .with_cell(|lane| lane.unexplained_columns().into()),
        Column::new("waiting", "number of unprocessed rows; null if not counted")
            .with_cell(|lane| lane.diagnosis.counts.waiting.into()),
        Column::new("blockers", "number of blocking rows, including the head")
            .with_cell(|lane| lane.blocker_count().into()),
        Column::new("followers", "number of rows behind the head")
            .with_cell(|lane| lane.followers().map(|(count, _)| count).into()),
        Column::new(
            "followers_exact",
            "whether that number is exact rather than a lower bound",
        )
        .with_cell(|lane| lane.followers().map(|(_, exact)| exact).into()),
        Column::new(
            "oldest_follower_at",
            "when the oldest row behind the head was created",
        )
        .with_cell(|lane| lane.diagnosis.counts.oldest_follower_at.into()),
        Column::new("notes", "additional notes").with_cell(|lane| lane.notes().into()),
        Column::nested(
            "further_blockers",
            "the first 20 other blocking rows behind the head",
            &FURTHER_BLOCKER_COLUMNS,
        )
        .with_cell(|lane| rows_or_null(FURTHER_BLOCKER_COLUMNS, &lane.diagnosis.later_blockers)),
        // The remedies need the verdict, because it decides which of them comes first.
        Column::nested(
            "remedies",
            "effect of each remedy on this stream, best first",
            &REMEDY_COLUMNS,
        )
        .requires_lookup(ColumnLookup::Verdict)
        .with_cell(|lane| rows_or_null(REMEDY_COLUMNS, &lane.diagnosis.advice.remedies)),
        Column::nested(
            "what_you_can_do",
            "remedies that would have an effect",
            &CHOICE_COLUMNS,
        )
        .table_only()
        .requires_lookup(ColumnLookup::Verdict)
        .with_cell(|lane| rows_or_null(CHOICE_COLUMNS, lane.choice_lines())),
        Column::nested(
            "commands",
            "commands that apply the remedies",
            &COMMAND_COLUMNS,
        )
        .table_only()
        .wide_only()
        .requires_lookup(ColumnLookup::Verdict)
        .with_cell(|lane| rows_or_null(COMMAND_COLUMNS, lane.commands())),
        Column::new(
            "error_verdict",
            "recommended action for its error (see `classify`): retry, compensate, quarantine, \
             probe or page; null if nothing has failed",
        )
        .requires_lookup(ColumnLookup::Verdict)
        .with_cell(|lane| verdict_cell(lane.judgement.as_ref())),
        Column::new("error_rule", "rule that decided error_verdict")
            .requires_lookup(ColumnLookup::Verdict)
            .with_cell(|lane| rule_cell(lane.judgement.as_ref())),
        ERROR_CAUSE.with_cell(|lane| cause_cell(lane.judgement.as_ref())),
    ],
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
