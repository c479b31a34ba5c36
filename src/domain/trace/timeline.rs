//! Arranges the trace of a message as a timeline, oldest first.

use uuid::Uuid;

use super::{
    MessageTrace, OperationItem, ReceptorRun, ScheduleRun, StoredEvent, TracedCursor,
    TracedSchedule,
};
use crate::base::instant::Instant;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::error_text::headline;
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::tables::{WorkTable, short_table_name};
use crate::domain::work_row::WorkRow;

/// The `status` of a paused schedule (facts §1.13).
const SCHEDULE_PAUSED: i32 = 1;

/// A past or planned step in a message's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimelineEntry {
    /// The time of the step: in the future if it is planned, and infinity for an endless wait.
    pub time: Option<Instant>,
    /// A label of one or two words.
    pub label: &'static str,
    pub detail: String,
    /// The id of the dead letter, operation, instance or other object involved.
    pub id: Option<Uuid>,
}

impl TimelineEntry {
    fn new(
        time: impl Into<Option<Instant>>,
        label: &'static str,
        detail: impl Into<String>,
    ) -> Self {
        Self {
            time: time.into(),
            label,
            detail: detail.into(),
            id: None,
        }
    }

    fn with_id(self, id: impl Into<Option<Uuid>>) -> Self {
        Self {
            id: id.into(),
            ..self
        }
    }
}

impl MessageTrace {
    /// Past and planned entries, oldest first. Entries without a time come first.
    pub fn timeline(&self) -> Vec<TimelineEntry> {
        let mut entries = Vec::new();
        if let Some(receipt) = &self.deduplication {
            let detail = match receipt.observation_count {
                Some(1) => "by deduplication, once".to_owned(),
                Some(count) => format!("by deduplication, {count} times so far"),
                None => "by deduplication".to_owned(),
            };
            entries.push(TimelineEntry::new(
                receipt.first_seen_at,
                "first seen",
                detail,
            ));
        }
        entries.extend(self.event.as_ref().map(event_entry));
        for row in &self.work_rows {
            add_work_row(row, &mut entries);
        }
        for row in &self.dead_letters {
            self.add_dead_letter(row, &mut entries);
        }
        entries.extend(self.schedule_runs.iter().map(schedule_run_entry));
        entries.extend(self.schedule.as_ref().map(schedule_entry));
        for receptor in &self.receptors {
            add_receptor(receptor, &mut entries);
        }
        for cursor in &self.cursors {
            entries.push(cursor_entry(cursor, self.event_id()));
        }
        entries.extend(self.operations.iter().map(operation_entry));

        // The sort is stable, so entries with the same time keep the order above.
        entries.sort_by_key(|entry| entry.time);
        entries
    }

    fn add_dead_letter(&self, row: &Incarnation, entries: &mut Vec<TimelineEntry>) {
        let letter = &row.letter;
        let id = letter.dead_letter_id;
        entries.push(dead_lettered_entry(letter));

        if let Some(time) = row.last_recovery_at
            && row.last_recovery_at != letter.recovered_at
        {
            let detail = format!("attempt {}", letter.recovery_attempts);
            entries.push(TimelineEntry::new(time, "recovery began", detail).with_id(id));
        }

        if let Some(time) = letter.recovered_at {
            let detail = if row.never_ran() {
                NEVER_RAN.to_owned()
            } else {
                format!("requeued by recovery attempt {}", letter.recovery_attempts)
            };
            entries.push(TimelineEntry::new(time, "recovered", detail).with_id(id));
        }

        let next = letter.next_recovery(self.recovery_rules);
        if let NextRecovery::Service(at) = next {
            let time = at.unwrap_or(letter.dead_lettered_at);
            entries.push(
                TimelineEntry::new(time, "due", letter.describe_outlook(next, None)).with_id(id),
            );
        }
    }
}

fn event_entry(event: &StoredEvent) -> TimelineEntry {
    let position = match event.version {
        Some(version) => format!("version {version} of its stream, "),
        None => String::new(),
    };
    let stamp = match event.commit_sequence {
        Some(sequence) => format!("commit {sequence}"),
        None => "no commit sequence, so projections can't see it".to_owned(),
    };
    let body = if event.has_body {
        "body stored"
    } else if event.is_ephemeral() {
        "body deleted, which is normal for an ephemeral event"
    } else {
        "BODY MISSING"
    };

    let detail = format!("{position}{stamp}, {body}");
    TimelineEntry::new(event.created_at, "event stored", detail).with_id(event.event_id)
}

fn dead_lettered_entry(letter: &DeadLetter) -> TimelineEntry {
    let table = short_table_name(&letter.source_table);
    let source = match &letter.perspective_name {
        Some(perspective) => format!("{table} of {perspective}"),
        None => table,
    };
    let by_instance = match letter.dead_lettered_by {
        Some(instance) => format!(" by instance {instance}"),
        None => String::new(),
    };
    let error = letter
        .error_text
        .as_deref()
        .map_or_else(|| "no error text".to_owned(), headline);

    let detail = format!(
        "from {source}, {} (attempts: {}){by_instance}, generation {}: {error}",
        letter.failure_reason, letter.attempts, letter.generation
    );
    TimelineEntry::new(letter.dead_lettered_at, "dead-lettered", detail)
        .with_id(letter.dead_letter_id)
}

fn schedule_run_entry(run: &ScheduleRun) -> TimelineEntry {
    let status = match run.status {
        0 => "succeeded".to_owned(),
        1 => "failed".to_owned(),
        2 => "was skipped".to_owned(),
        3 => "was triggered early".to_owned(),
        other => format!("has status {other}"),
    };
    let error = error_suffix(run.error.as_deref());

    let detail = format!("run {} of the schedule {status}{error}", run.run_id);
    TimelineEntry::new(run.fired_at, "schedule fired", detail).with_id(run.schedule_id)
}

fn schedule_entry(schedule: &TracedSchedule) -> TimelineEntry {
    let paused = if schedule.status == SCHEDULE_PAUSED {
        ", but it is paused"
    } else {
        ""
    };

    let detail = format!("schedule '{}'{paused}", schedule.schedule_key);
    TimelineEntry::new(schedule.next_fire_at, "schedule fires", detail)
        .with_id(schedule.schedule_id)
}

fn add_receptor(receptor: &ReceptorRun, entries: &mut Vec<TimelineEntry>) {
    let name = &receptor.receptor_name;
    let error = error_suffix(receptor.error.as_deref());
    let detail = format!(
        "{name}, status {}, attempt {}{error}",
        receptor.status, receptor.attempts
    );
    entries.push(TimelineEntry::new(
        receptor.started_at,
        "receptor started",
        detail,
    ));

    if let Some(time) = receptor.completed_at {
        entries.push(TimelineEntry::new(time, "receptor done", name));
    }
}

fn cursor_entry(cursor: &TracedCursor, event_id: Option<Uuid>) -> TimelineEntry {
    let position = match (cursor.last_event_id, event_id) {
        (None, _) => "hasn't applied any events from the stream",
        (Some(last), Some(event)) if last == event => "is at this event",
        (Some(last), Some(event)) if last > event => "is past this event",
        (Some(_), Some(_)) => "hasn't reached this event",
        (Some(_), None) => "is at an unknown position relative to this event",
    };
    let rewinding = if cursor.rewinding {
        ", flagged for rewind"
    } else {
        ""
    };
    let error = error_suffix(cursor.error.as_deref());

    let detail = format!("{} {position}{rewinding}{error}", cursor.perspective_name);
    TimelineEntry::new(cursor.processed_at, "projection moved", detail)
        .with_id(cursor.last_event_id)
}

fn operation_entry(item: &OperationItem) -> TimelineEntry {
    let mut detail = format!(
        "{} {} by {}: {}",
        item.action, item.result, item.actor, item.reason
    );
    if let Some(ticket) = &item.ticket {
        detail.push_str(&format!(" [{ticket}]"));
    }
    if let Some(message) = &item.message {
        detail.push_str(&format!(" ({message})"));
    }

    TimelineEntry::new(item.started_at, "operator", detail).with_id(item.operation_id)
}

/// Formats a colon and the headline of the error, or an empty string if there is no error.
fn error_suffix(error: Option<&str>) -> String {
    match error {
        Some(error) => format!(": {}", headline(error)),
        None => String::new(),
    }
}

fn add_work_row(row: &WorkRow, entries: &mut Vec<TimelineEntry>) {
    let queue = match (&row.destination, &row.handler_name, &row.perspective_name) {
        (Some(destination), _, _) => format!("outbox, to {destination}"),
        (None, Some(handler), _) => format!("inbox, for {handler}"),
        (None, None, Some(perspective)) => format!("projection {perspective}"),
        (None, None, None) => row.table.to_string(),
    };

    let label = if row.table == WorkTable::Inbox {
        "received"
    } else {
        "queued"
    };
    entries.push(TimelineEntry::new(row.created_at, label, queue.clone()).with_id(row.message_id));

    if let Some(time) = row.lease_expiry {
        entries
            .push(TimelineEntry::new(time, "lease ends", queue.clone()).with_id(row.instance_id));
    }

    if let Some(time) = row.scheduled_for {
        let label = if time == Instant::Infinity {
            "parked"
        } else {
            "not before"
        };
        entries.push(TimelineEntry::new(time, label, queue.clone()).with_id(row.message_id));
    }

    if let Some(time) = row.processed_at {
        let label = if row.was_refused() {
            "refused"
        } else {
            "processed"
        };
        entries.push(TimelineEntry::new(time, label, queue).with_id(row.message_id));
    }
}
