//! What happened to a saga, as one timeline of its row, steps, messages, findings and repairs.

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::text::{counted, first_line};
use crate::commands::stream::show::entry_status;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::diagnosis::{Circumstances, cause};
use crate::domain::finding::{Finding, FindingChange};
use crate::domain::replay::choice::unrecovered;
use crate::domain::saga::Saga;
use crate::domain::saga::repair::RecordedRepair;
use crate::domain::saga::steps::Step;
use crate::domain::tables::table_name;
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::{Command, command};
use crate::output::format::{Column, Field, short_error, short_type};
use crate::store::Decoded;
use crate::store::service::sagas::messages::{Event, SagaMessages};
use crate::store::service::streams::{self, EntryContent};

/// A past or planned event.
#[derive(Clone, Debug, Default)]
pub struct Entry {
    pub at: Option<Instant>,
    /// The kind of event, in a word or two.
    pub what: &'static str,
    pub detail: String,
    /// The id to give to `message show` and to commands that change the message.
    pub message_id: Option<Uuid>,
    pub dead_letter_id: Option<Uuid>,
    /// The command that helps, if this is a problem.
    pub command: Option<String>,
}

impl Entry {
    fn new(at: Option<Instant>, what: &'static str, detail: impl Into<String>) -> Self {
        Self {
            at,
            what,
            detail: detail.into(),
            ..Self::default()
        }
    }

    fn detail(&self) -> Option<&str> {
        Some(self.detail.as_str()).filter(|detail| !detail.is_empty())
    }
}

pub(super) const COLUMNS: &[Field<Entry>] = &[
    Column::new(
        "at",
        "when it happened, or a future time if it is scheduled",
    )
    .shows(|entry| entry.at.into()),
    Column::new(
        "what",
        "began, changed, deadline, step, outbox, inbox, perspective, dead letter, event, finding, \
         repair",
    )
    .shows(|entry| entry.what.into()),
    Column::new(
        "message_id",
        "the message (event_work_id of a perspective event, event_id of an event)",
    )
    .shows(|entry| entry.message_id.into()),
    Column::new("dead_letter_id", "the dead letter, if the entry is one")
        .wide()
        .shows(|entry| entry.dead_letter_id.into()),
    Column::new(
        "detail",
        "details such as a state, a type or the first line of an error",
    )
    .whole()
    .shows(|entry| entry.detail().into()),
];

pub(super) const PROBLEMS: &[Field<Entry>] = &[
    Column::new("at", "when it was stored or dead-lettered").shows(|entry| entry.at.into()),
    Column::new("what", "outbox, inbox, perspective or dead letter")
        .shows(|entry| entry.what.into()),
    Column::new("detail", "its type, state and error")
        .below()
        .shows(|entry| entry.detail.clone().into()),
    Column::new("command", "the command that helps")
        .whole()
        .shows(|entry| entry.command.clone().into()),
];

/// Sorts oldest first. Entries without a time come last.
pub fn sorted(mut entries: Vec<Entry>) -> Vec<Entry> {
    entries.sort_by_key(|entry| (entry.at.is_none(), entry.at));
    entries
}

pub fn of_row(saga: &Saga) -> Vec<Entry> {
    let state = saga.state.as_deref().unwrap_or_default();
    [
        Entry::new(saga.started_at, "began", ""),
        Entry::new(saga.updated_at, "changed", state),
        Entry::new(saga.deadline, "deadline", ""),
    ]
    .into_iter()
    .filter(|entry| entry.at.is_some())
    .collect()
}

pub fn of_steps(steps: &[Step]) -> Vec<Entry> {
    steps.iter().map(step_entry).collect()
}

fn step_entry(step: &Step) -> Entry {
    let done = match step.done {
        Some(true) => "done",
        Some(false) => "not done",
        None => "completion unknown",
    };
    let detail = match &step.state {
        Some(state) => format!("{} {done} ({state})", step.name),
        None => format!("{} {done}", step.name),
    };
    Entry::new(step.at, "step", detail)
}

pub fn of_findings(findings: &[Finding], changes: Vec<FindingChange>) -> Vec<Entry> {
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
        if let Some(reason) = change.reason {
            detail.push_str(&format!(": {reason}"));
        }
        entries.push(Entry::new(Some(change.at), "finding", detail));
    }
    entries
}

pub fn of_repairs(repairs: &[RecordedRepair]) -> Vec<Entry> {
    let mut entries = Vec::new();
    for recorded in repairs {
        let repair = recorded.repair;
        let start = format!("{repair} for {}, by {}", recorded.invariant, recorded.actor);
        entries.push(Entry::new(Some(recorded.started_at), "repair", start));

        let mut status = format!("{repair} is {}", recorded.state.name());
        if !recorded.remains.is_empty() {
            status.push_str(&format!("; remaining: {}", recorded.remains.join(", ")));
        }
        entries.push(Entry::new(Some(recorded.changed_at), "repair", status));
    }
    entries
}

pub fn of_messages(
    messages: &SagaMessages,
    circumstances: &Circumstances,
    is_running: bool,
) -> Vec<Entry> {
    let entries = messages.entries.iter().map(|entry| Entry {
        command: remedy(entry, circumstances, is_running).map(|command| command.line()),
        ..message_entry(entry, circumstances)
    });
    entries
        .chain(messages.events.iter().map(event_entry))
        .collect()
}

/// The command for a message that holds the saga up. A replay is suggested only while the saga
/// waits for it.
fn remedy(
    entry: &streams::Entry,
    circumstances: &Circumstances,
    is_running: bool,
) -> Option<Command> {
    match entry.what.as_ref()?.as_read()? {
        EntryContent::DeadLetter(letter) if !unrecovered(letter) => None,
        EntryContent::DeadLetter(letter) if is_running => {
            Some(command!("replay {}", letter.dead_letter_id))
        }
        EntryContent::DeadLetter(letter) => Some(command!("dlq show {}", letter.dead_letter_id)),
        EntryContent::Row(facts) => {
            let cause = cause(facts, circumstances);
            let is_problem =
                cause.stalls() || (cause.needs_attention() && facts.row.status.is_failed());
            if !is_problem {
                return None;
            }
            let table = facts.row.table.name();
            Some(command!(
                "stream blocked {} --table {table}",
                entry.message_id
            ))
        }
    }
}

fn event_entry(event: &Event) -> Entry {
    let version = event
        .version
        .map_or_else(String::new, |version| format!(", version {version}"));
    let detail = format!("{}{version}", short_type(&event.event_type));

    Entry {
        message_id: Some(event.event_id),
        ..Entry::new(Some(event.created_at), "event", detail)
    }
}

fn message_entry(entry: &streams::Entry, circumstances: &Circumstances) -> Entry {
    let state = entry_status(entry, circumstances).state;
    let described = match &entry.what {
        Some(Decoded::Read(EntryContent::Row(facts))) => work_row_entry(&facts.row, &state),
        Some(Decoded::Read(EntryContent::DeadLetter(letter))) => dead_letter_entry(letter, &state),
        Some(Decoded::Unreadable(unreadable)) => {
            Entry::new(Some(entry.key.at), "unreadable", unreadable.to_string())
        }
        None => Entry::new(
            Some(entry.key.at),
            "gone",
            "processed or deleted while this command was running",
        ),
    };

    Entry {
        message_id: Some(entry.message_id),
        dead_letter_id: Some(entry.key.dead_letter_id).filter(|id| !id.is_nil()),
        ..described
    }
}

fn work_row_entry(row: &WorkRow, state: &str) -> Entry {
    let name = row
        .message_type
        .as_deref()
        .or(row.perspective_name.as_deref())
        .unwrap_or_default();
    let state = if row.is_waiting_tick() && state == "retry-scheduled" {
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
    Entry::new(Some(row.created_at), row.table.name(), detail)
}

fn dead_letter_entry(letter: &DeadLetter, state: &str) -> Entry {
    let name = letter
        .perspective_name
        .as_deref()
        .unwrap_or(&letter.message_type);
    let detail = format!(
        "{} from the {}, {state}{}",
        short_type(name),
        table_name(&letter.source_table),
        error_suffix(letter.error_text.as_deref())
    );
    Entry::new(Some(letter.dead_lettered_at), "dead letter", detail)
}

fn error_suffix(error: Option<&str>) -> String {
    match error {
        Some(text) => format!(": {}", short_error(first_line(text))),
        None => String::new(),
    }
}
