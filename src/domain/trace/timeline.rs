//! Arranges the trace of a message as a timeline, oldest first.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::{
    MessageTrace, OperationItem, ReceptorRun, ScheduleRun, StoredEvent, TracedCursor,
    TracedSchedule,
};
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::change::ItemResult;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::diagnosis::describe_queue;
use crate::domain::error_text::headline;
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::recorded::Recorded;
use crate::domain::tables::WorkTable;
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
    /// The step in a few words for people, or `None` if it tells them nothing new.
    pub caption: Option<String>,
    /// What the service or an operator said about the step.
    pub remark: Option<TimelineRemark>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TimelineRemark {
    /// The headline of an error.
    Error(String),
    /// An operator's reason for a change.
    Reason(String),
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
            caption: None,
            remark: None,
        }
    }

    fn captioned(self, caption: impl Into<Option<String>>) -> Self {
        Self {
            caption: caption.into(),
            ..self
        }
    }

    fn with_error(self, error: Option<&str>) -> Self {
        Self {
            remark: error.map(|error| TimelineRemark::Error(headline(error))),
            ..self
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
            let caption = match receipt.observation_count {
                Some(count) if count > 1 => format!("First delivered ({count} deliveries so far)"),
                _ => "First delivered".to_owned(),
            };
            entries.push(
                TimelineEntry::new(receipt.first_seen_at, "first seen", detail).captioned(caption),
            );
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
        entries.extend(operation_entries(&self.operations));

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
            let caption = format!("Recovery attempt {} began", letter.recovery_attempts);
            let entry = TimelineEntry::new(time, "recovery began", detail);
            entries.push(entry.with_id(id).captioned(caption));
        }

        if let Some(time) = letter.recovered_at {
            let detail = if row.never_ran() {
                NEVER_RAN.to_owned()
            } else {
                format!("requeued by recovery attempt {}", letter.recovery_attempts)
            };
            let caption = if row.never_ran() {
                "Discarded by the service"
            } else {
                "Requeued from the dead letters"
            };
            let entry = TimelineEntry::new(time, "recovered", detail);
            entries.push(entry.with_id(id).captioned(caption.to_owned()));
        }

        let next = letter.next_recovery;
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
        Some(sequence) => format!("commit {sequence}, "),
        None => "no commit sequence, so projections can't see it, ".to_owned(),
    };
    let body = if event.has_body {
        "body stored"
    } else if event.is_ephemeral() {
        "body deleted, which is normal for an ephemeral event"
    } else {
        "BODY MISSING"
    };

    let detail = format!("{position}{stamp}{body}");
    TimelineEntry::new(event.created_at, "event stored", detail)
        .with_id(event.event_id)
        .captioned(caption_event(event))
}

fn caption_event(event: &StoredEvent) -> String {
    let mut caption = match event.version {
        Some(version) => format!("Stored as event {version} of its stream"),
        None => "Stored as an event".to_owned(),
    };

    if event.commit_sequence.is_none() {
        caption += ". Projections can't see it, because it has no commit sequence";
    }
    if !event.has_body && !event.is_ephemeral() {
        caption += ". Its body is missing";
    }
    caption
}

fn dead_lettered_entry(letter: &DeadLetter) -> TimelineEntry {
    let table = letter.source_table.short_name();
    let source = match &letter.perspective_name {
        Some(perspective) => format!("{table} of {perspective}"),
        None => table.to_owned(),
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
    let queue = match letter.source_table.work_table() {
        Some(table) => describe_queue(table, letter.perspective_name.as_deref()),
        None => format!("the {source}"),
    };
    let attempts = counted(letter.attempts, "attempt", "attempts");

    TimelineEntry::new(letter.dead_lettered_at, "dead-lettered", detail)
        .with_id(letter.dead_letter_id)
        .captioned(format!("Dead-lettered from {queue} after {attempts}"))
        .with_error(letter.error_text.as_deref())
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
    TimelineEntry::new(run.fired_at, "schedule fired", detail)
        .with_id(run.schedule_id)
        .captioned(format!("Its schedule fired, and the run {status}"))
        .with_error(run.error.as_deref())
}

fn schedule_entry(schedule: &TracedSchedule) -> TimelineEntry {
    let paused = if schedule.status == SCHEDULE_PAUSED {
        ", but it is paused"
    } else {
        ""
    };

    let name = match &schedule.schedule_key {
        Some(key) => format!("'{key}'"),
        None => schedule.schedule_id.to_string(),
    };

    let detail = format!("schedule {name}{paused}");
    TimelineEntry::new(schedule.next_fire_at, "schedule fires", detail)
        .with_id(schedule.schedule_id)
        .captioned(format!("Schedule {name} is due again{paused}"))
}

fn add_receptor(receptor: &ReceptorRun, entries: &mut Vec<TimelineEntry>) {
    let name = &receptor.receptor_name;
    let error = error_suffix(receptor.error.as_deref());
    let detail = format!(
        "{name}, status {}, attempt {}{error}",
        receptor.status, receptor.attempts
    );
    entries.push(
        TimelineEntry::new(receptor.started_at, "receptor started", detail)
            .captioned(format!(
                "Receptor {name} started attempt {}",
                receptor.attempts
            ))
            .with_error(receptor.error.as_deref()),
    );

    if let Some(time) = receptor.completed_at {
        let entry = TimelineEntry::new(time, "receptor done", name);
        entries.push(entry.captioned(format!("Receptor {name} finished")));
    }
}

fn cursor_entry(cursor: &TracedCursor, event_id: Option<Uuid>) -> TimelineEntry {
    let is_on_event = event_id.is_some() && cursor.last_event_id == event_id;
    let position = match (cursor.last_event_id, cursor.is_past_event) {
        (None, _) => "hasn't applied any events from the stream",
        _ if is_on_event => "has reached this event",
        (Some(_), Some(true)) => "has moved past this event",
        (Some(_), Some(false)) => "hasn't reached this event",
        (Some(_), None) => "is at an unknown position relative to this event",
    };
    let rewinding = if cursor.rewinding {
        ", flagged for rewind"
    } else {
        ""
    };
    let error = error_suffix(cursor.error.as_deref());

    let detail = format!("{} {position}{rewinding}{error}", cursor.perspective_name);

    // Where a projection was before this event is only of interest if something is wrong with it.
    let has_reached_event = is_on_event || cursor.is_past_event == Some(true);
    let caption = (has_reached_event || cursor.rewinding || cursor.error.is_some())
        .then(|| format!("{} {position}{rewinding}", cursor.perspective_name));

    TimelineEntry::new(cursor.processed_at, "projection moved", detail)
        .with_id(cursor.last_event_id)
        .captioned(caption)
        .with_error(cursor.error.as_deref())
}

/// A job may skip a message for the same reason on many runs. Only the last of those has a caption.
fn operation_entries(items: &[OperationItem]) -> Vec<TimelineEntry> {
    let mut entries = Vec::from_iter(items.iter().map(operation_entry));
    let mut repeats: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (index, item) in items.iter().enumerate() {
        if item.result.is(ItemResult::Skipped) {
            let skip = (
                item.action.as_str(),
                &item.actor,
                &item.reason,
                &item.message,
            );
            repeats.entry(skip).or_default().push(index);
        }
    }

    for indexes in repeats.values() {
        if let [earlier @ .., last] = &indexes[..]
            && !earlier.is_empty()
        {
            for &index in earlier {
                entries[index].caption = None;
            }
            if let Some(caption) = &mut entries[*last].caption {
                let times = counted(earlier.len(), "time", "times");
                caption.push_str(&format!(" (and {times} before)"));
            }
        }
    }
    entries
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

    let ticket = match &item.ticket {
        Some(ticket) => format!(" for {ticket}"),
        None => String::new(),
    };
    let outcome = match (&item.result, &item.message) {
        (Recorded::Known(ItemResult::Done), _) => String::new(),
        (result, Some(message)) => format!(", {result} ({message})"),
        (result, None) => format!(", {result}"),
    };
    let caption = format!(
        "{} ran `{}`{ticket} (operation {}){outcome}",
        item.actor, item.action, item.operation_id
    );

    TimelineEntry {
        remark: (!item.reason.is_empty()).then(|| TimelineRemark::Reason(item.reason.clone())),
        ..TimelineEntry::new(item.started_at, "operator", detail)
            .with_id(item.operation_id)
            .captioned(caption)
    }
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
    let place = describe_queue(row.table, row.perspective_name.as_deref());
    let caption = match row.destination.as_ref().or(row.handler_name.as_ref()) {
        Some(recipient) => format!("Queued in {place}, for {recipient}"),
        None => format!("Queued in {place}"),
    };
    let entry = TimelineEntry::new(row.created_at, label, queue.clone());
    entries.push(entry.with_id(row.message_id).captioned(caption));

    if let Some(time) = row.lease_expiry.filter(|_| !row.has_aside_mark()) {
        entries
            .push(TimelineEntry::new(time, "lease ends", queue.clone()).with_id(row.instance_id));
    }

    if let Some(time) = row.own_schedule() {
        let label = if time == Instant::Infinity {
            "parked"
        } else {
            "not before"
        };
        entries.push(TimelineEntry::new(time, label, queue.clone()).with_id(row.message_id));
    }

    if let Some(time) = row.processed_at {
        let (label, caption) = if row.was_refused() {
            ("refused", "Refused by its stream".to_owned())
        } else {
            ("processed", format!("Processed in {place}"))
        };
        let entry = TimelineEntry::new(time, label, queue);
        entries.push(entry.with_id(row.message_id).captioned(caption));
    }
}
