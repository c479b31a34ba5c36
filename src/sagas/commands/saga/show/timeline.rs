//! Builds a saga's timeline from its row, steps, messages, findings and repairs.

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::{as_sentence, list_in_prose};
use crate::base::text::counted;
use crate::commands::stream::show::entry_status;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::diagnosis::{ServiceCircumstances, diagnose_row};
use crate::domain::finding::{FindingChange, InvariantFinding};
use crate::domain::replay::choice::is_unrecovered;
use crate::domain::saga::Saga;
use crate::domain::saga::repair::RecordedRepair;
use crate::domain::saga::steps::SagaStep;
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::command;
use crate::output::format::{Field, NextStep, fields, short_type};
use crate::reporting::error_cells::short_headline;
use crate::store::DecodedRow;
use crate::store::service::sagas::messages::{SagaEvent, SagaMessages};
use crate::store::service::streams::{self, EntryContent};

/// A past or planned event.
#[derive(Clone, Debug, Default)]
pub struct SagaTimelineEntry {
    pub at: Option<Instant>,
    /// The kind of event, in a word or two.
    pub kind: &'static str,
    /// The field `detail` of the report.
    pub detail: String,
    /// What happened, for people.
    pub description: String,
    /// The headline of a message's error, or the reason that an operator gave.
    pub remark: Option<String>,
    /// The id to give to `message show` and to commands that change the message.
    pub message_id: Option<Uuid>,
    pub dead_letter_id: Option<Uuid>,
    /// The suggested command, if the entry is a problem.
    pub remedy: Option<NextStep>,
}

impl SagaTimelineEntry {
    fn new(at: Option<Instant>, kind: &'static str, detail: impl Into<String>) -> Self {
        Self {
            at,
            kind,
            detail: detail.into(),
            ..Self::default()
        }
    }

    fn described(self, description: impl Into<String>) -> Self {
        Self {
            description: description.into(),
            ..self
        }
    }

    fn with_remark(self, remark: Option<String>) -> Self {
        Self { remark, ..self }
    }

    fn detail(&self) -> Option<&str> {
        Some(self.detail.as_str()).filter(|detail| !detail.is_empty())
    }
}

pub(super) const COLUMNS: &[Field<SagaTimelineEntry>] = &fields!(|entry| {
    /// when it happened, or a future time if it is scheduled
    at,
    /// began, changed, deadline, step, outbox, inbox, perspective, dead letter, event, finding,
    /// repair
    what: entry.kind,
    /// the message (event_work_id of a perspective event, event_id of an event)
    message_id,
    /// the dead letter, if the entry is one
    [wide_only] dead_letter_id,
    /// details such as a state, a type or the first line of an error
    [no_truncate] detail: entry.detail(),
});

pub(super) const PROBLEM_COLUMNS: &[Field<SagaTimelineEntry>] = &fields!(|entry| {
    /// when it was stored or dead-lettered
    at,
    /// outbox, inbox, perspective or dead letter
    what: entry.kind,
    /// its type, state and error
    detail,
    /// the command that helps
    [no_truncate] command: entry.remedy.clone().map(|step| step.line),
});

/// Sorts oldest first. Entries without a time come last.
pub fn sorted(mut entries: Vec<SagaTimelineEntry>) -> Vec<SagaTimelineEntry> {
    entries.sort_by_key(|entry| (entry.at.is_none(), entry.at));
    entries
}

pub fn row_entries(saga: &Saga) -> Vec<SagaTimelineEntry> {
    let state = saga.state.as_deref().unwrap_or_default();
    let last_change = match &saga.state {
        Some(state) => format!("The saga was last updated, and is {state}"),
        None => "The saga was last updated".to_owned(),
    };
    [
        SagaTimelineEntry::new(saga.started_at, "began", "").described("The saga started"),
        SagaTimelineEntry::new(saga.updated_at, "changed", state).described(last_change),
        SagaTimelineEntry::new(saga.deadline, "deadline", "").described("The saga's deadline"),
    ]
    .into_iter()
    .filter(|entry| entry.at.is_some())
    .collect()
}

pub fn step_entries(steps: &[SagaStep]) -> Vec<SagaTimelineEntry> {
    steps.iter().map(step_entry).collect()
}

fn step_entry(step: &SagaStep) -> SagaTimelineEntry {
    let completion = match step.done {
        Some(true) => "done",
        Some(false) => "not done",
        None => "completion unknown",
    };
    let detail = match &step.state {
        Some(state) => format!("{} {completion} ({state})", step.name),
        None => format!("{} {completion}", step.name),
    };
    SagaTimelineEntry::new(step.at, "step", &detail).described(format!("Step {detail}"))
}

pub fn finding_entries(
    findings: &[InvariantFinding],
    changes: Vec<FindingChange>,
) -> Vec<SagaTimelineEntry> {
    let mut entries = Vec::new();
    for change in changes {
        let Some(finding) = findings
            .iter()
            .find(|finding| finding.finding_id == change.finding_id)
        else {
            continue;
        };

        let mut detail = format!("{} {}", finding.invariant, change.change);
        if let Some(actor) = change.actor {
            detail.push_str(&format!(" by {actor}"));
        }
        let description = format!("Finding {detail}");
        if let Some(reason) = &change.reason {
            detail.push_str(&format!(": {reason}"));
        }

        let entry = SagaTimelineEntry::new(Some(change.at), "finding", detail);
        entries.push(entry.described(description).with_remark(change.reason));
    }
    entries
}

pub fn repair_entries(repairs: &[RecordedRepair]) -> Vec<SagaTimelineEntry> {
    let mut entries = Vec::new();
    for recorded in repairs {
        let repair = recorded.repair;
        let start = format!("{repair} for {}, by {}", recorded.invariant, recorded.actor);
        entries.push(
            SagaTimelineEntry::new(Some(recorded.started_at), "repair", start).described(format!(
                "{} began a {} for {}",
                recorded.actor,
                repair.noun(),
                recorded.invariant
            )),
        );

        let mut status = format!("{repair} is {}", recorded.state.name());
        let mut description = format!("The {} {}", repair.noun(), recorded.state.predicate());
        if !recorded.remaining.is_empty() {
            let remaining = list_in_prose(&recorded.remaining);
            description += &format!(". What remains unresolved is {remaining}");
            status.push_str(&format!("; remaining: {}", recorded.remaining.join(", ")));
        }
        entries.push(
            SagaTimelineEntry::new(Some(recorded.changed_at), "repair", status)
                .described(description)
                .with_remark(recorded.why.as_deref().map(as_sentence)),
        );
    }
    entries
}

pub fn message_entries(
    messages: &SagaMessages,
    events: &[SagaEvent],
    circumstances: &ServiceCircumstances,
) -> Vec<SagaTimelineEntry> {
    let entries = messages.entries.iter().map(|entry| SagaTimelineEntry {
        remedy: suggest_remedy(entry, circumstances),
        ..message_entry(entry, circumstances)
    });
    entries.chain(events.iter().map(event_entry)).collect()
}

/// Suggests a command for a message that holds the saga up.
fn suggest_remedy(
    entry: &streams::StreamTimelineEntry,
    circumstances: &ServiceCircumstances,
) -> Option<NextStep> {
    match entry.content.as_ref()?.as_read()? {
        // A requeued message may have run, although the service has yet to record that.
        EntryContent::DeadLetter(dead_letter)
            if !is_unrecovered(dead_letter) || dead_letter.status == DeadLetterStatus::Requeued =>
        {
            None
        }
        EntryContent::DeadLetter(dead_letter) => {
            let show = command!("dlq show {}", dead_letter.dead_letter_id);
            Some(NextStep::new(&show, "see what to do about the dead letter"))
        }
        EntryContent::Row(facts) => {
            let cause = diagnose_row(facts, circumstances);
            let is_problem =
                cause.is_stalled() || (cause.needs_attention() && facts.row.status.is_failed());
            if !is_problem {
                return None;
            }
            let table = facts.row.table.queue_name();
            let explain = command!("stream blocked {} --table {table}", entry.message_id);
            Some(NextStep::new(&explain, "see why it is stuck"))
        }
    }
}

fn event_entry(event: &SagaEvent) -> SagaTimelineEntry {
    let version = event
        .version
        .map_or_else(String::new, |version| format!(", version {version}"));
    let name = short_type(&event.event_type);
    let detail = format!("{name}{version}");

    SagaTimelineEntry {
        message_id: Some(event.event_id),
        ..SagaTimelineEntry::new(Some(event.created_at), "event", detail)
            .described(format!("{name} was stored"))
    }
}

fn message_entry(
    entry: &streams::StreamTimelineEntry,
    circumstances: &ServiceCircumstances,
) -> SagaTimelineEntry {
    let state = entry_status(entry, circumstances).state;
    let described = match &entry.content {
        Some(DecodedRow::Read(EntryContent::Row(facts))) => work_row_entry(&facts.row, &state),
        Some(DecodedRow::Read(EntryContent::DeadLetter(dead_letter))) => {
            dead_letter_entry(dead_letter)
        }
        Some(DecodedRow::Unreadable(unreadable)) => {
            SagaTimelineEntry::new(Some(entry.key.at), "unreadable", unreadable.to_string())
                .described("A message could not be read")
                .with_remark(Some(unreadable.to_string()))
        }
        None => SagaTimelineEntry::new(
            Some(entry.key.at),
            "gone",
            "processed or deleted while this command was running",
        )
        .described("A message was processed or deleted while this command was running"),
    };

    SagaTimelineEntry {
        message_id: Some(entry.message_id),
        dead_letter_id: Some(entry.key.dead_letter_id).filter(|id| !id.is_nil()),
        ..described
    }
}

fn work_row_entry(row: &WorkRow, state: &str) -> SagaTimelineEntry {
    let name = row.subject_name().unwrap_or_default();
    let state = if row.is_untried_watchdog_tick() && state == "retry-scheduled" {
        "waiting normally"
    } else {
        state
    };
    let detail = format!(
        "{}, {state}, {}{}",
        short_type(name),
        counted(row.attempts, "attempt", "attempts"),
        error_suffix(row.error.as_deref())
    );
    let description = format!(
        "{} entered the {} queue ({}, {})",
        short_type(name),
        row.table.queue_name(),
        state.replace('-', " "),
        counted(row.attempts, "attempt", "attempts"),
    );
    SagaTimelineEntry::new(Some(row.created_at), row.table.name(), detail)
        .described(description)
        .with_remark(row.error.as_deref().map(short_headline))
}

fn dead_letter_entry(dead_letter: &DeadLetter) -> SagaTimelineEntry {
    let name = dead_letter
        .perspective_name
        .as_deref()
        .unwrap_or(&dead_letter.message_type);
    let detail = format!(
        "{} from the {}, {}{}",
        short_type(name),
        dead_letter.source_table.short_name(),
        dead_letter.status.name(),
        error_suffix(dead_letter.error_text.as_deref())
    );
    let status = dead_letter.status.in_prose();
    SagaTimelineEntry::new(Some(dead_letter.dead_lettered_at), "dead letter", detail)
        .described(format!("{} was dead-lettered ({status})", short_type(name)))
        .with_remark(dead_letter.error_text.as_deref().map(short_headline))
}

fn error_suffix(error: Option<&str>) -> String {
    match error {
        Some(text) => format!(": {}", short_headline(text)),
        None => String::new(),
    }
}
