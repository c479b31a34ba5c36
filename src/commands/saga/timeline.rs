//! What happened to a saga, as one timeline of its row, steps, messages, findings and repairs.

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::text::{counted, first_line};
use crate::commands::stream::show::explained;
use crate::domain::diagnosis::{Circumstances, cause};
use crate::domain::finding::{Finding, FindingChange};
use crate::domain::replay::choice::unrecovered;
use crate::domain::saga::Saga;
use crate::domain::saga::repair::RecordedRepair;
use crate::domain::saga::steps::Step;
use crate::domain::tables::table_name;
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
    .shows(|entry| {
        (!entry.detail.is_empty())
            .then_some(entry.detail.as_str())
            .into()
    }),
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
    let state = saga.state.clone().unwrap_or_default();
    let began = saga.started_at.map(|at| Entry::new(Some(at), "began", ""));
    let changed = saga
        .updated_at
        .map(|at| Entry::new(Some(at), "changed", state));
    let deadline = saga.deadline.map(|at| Entry::new(Some(at), "deadline", ""));
    began.into_iter().chain(changed).chain(deadline).collect()
}

pub fn of_steps(steps: &[Step]) -> Vec<Entry> {
    let entry = |step: &Step| {
        let done = match step.done {
            Some(true) => "done",
            Some(false) => "not done",
            None => "completion unknown",
        };
        let state = step
            .state
            .as_ref()
            .map_or_else(String::new, |state| format!(" ({state})"));

        Entry::new(step.at, "step", format!("{} {done}{state}", step.name))
    };

    steps.iter().map(entry).collect()
}

pub fn of_findings(findings: &[Finding], changes: Vec<FindingChange>) -> Vec<Entry> {
    let entry = |change: FindingChange| {
        let finding = findings
            .iter()
            .find(|finding| finding.finding_id == change.finding_id)?;
        let why = change
            .reason
            .map_or_else(String::new, |reason| format!(": {reason}"));
        let who = change
            .actor
            .map_or_else(String::new, |actor| format!(" by {actor}"));
        let detail = format!("{} {}{who}{why}", finding.invariant, change.change);

        Some(Entry::new(Some(change.at), "finding", detail))
    };

    changes.into_iter().filter_map(entry).collect()
}

pub fn of_repairs(repairs: &[RecordedRepair]) -> Vec<Entry> {
    let entries = |known: &RecordedRepair| {
        let repair = known.repair;
        let state = known.state.name();
        let begun = format!("{repair} for {}, by {}", known.invariant, known.actor);
        let remains = if known.remains.is_empty() {
            String::new()
        } else {
            format!("; remaining: {}", known.remains.join(", "))
        };

        [
            Entry::new(Some(known.started_at), "repair", begun),
            Entry::new(
                Some(known.changed_at),
                "repair",
                format!("{repair} is {state}{remains}"),
            ),
        ]
    };

    repairs.iter().flat_map(entries).collect()
}

pub fn of_messages(
    messages: &SagaMessages,
    circumstances: &Circumstances,
    is_running: bool,
) -> Vec<Entry> {
    let entries = messages.entries.iter().map(|entry| Entry {
        command: remedy(entry, circumstances, is_running).map(|command| command.line()),
        ..of_message(entry, circumstances)
    });
    entries
        .chain(messages.events.iter().map(of_event))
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
            let is_trouble =
                cause.stalls() || cause.needs_attention() && facts.row.status.is_failed();
            is_trouble.then(|| {
                command!(
                    "stream blocked {} --table {}",
                    entry.message_id,
                    facts.row.table.name()
                )
            })
        }
    }
}

fn of_event(event: &Event) -> Entry {
    let version = event
        .version
        .map_or_else(String::new, |version| format!(", version {version}"));
    let detail = format!("{}{version}", short_type(&event.event_type));

    Entry {
        message_id: Some(event.event_id),
        ..Entry::new(Some(event.created_at), "event", detail)
    }
}

fn of_message(entry: &streams::Entry, circumstances: &Circumstances) -> Entry {
    let (state, ..) = explained(entry, circumstances);
    let error = |text: Option<&str>| {
        text.map_or_else(String::new, |text| {
            format!(": {}", short_error(first_line(text)))
        })
    };
    let described = match &entry.what {
        Some(Decoded::Read(EntryContent::Row(facts))) => {
            let row = &facts.row;
            let name = row
                .message_type
                .as_deref()
                .or(row.perspective_name.as_deref())
                .unwrap_or_default();
            let state = if row.is_waiting_tick() && state == "retry-scheduled" {
                "waiting normally"
            } else {
                &state
            };
            let name = short_type(name);
            let error = error(row.error.as_deref());
            let detail = format!(
                "{name}, {state}, {}{error}",
                counted(row.attempts, "attempt", "attempts")
            );

            Entry::new(Some(row.created_at), row.table.name(), detail)
        }
        Some(Decoded::Read(EntryContent::DeadLetter(letter))) => {
            let name = letter
                .perspective_name
                .as_deref()
                .unwrap_or(&letter.message_type);
            let detail = format!(
                "{} from the {}, {state}{}",
                short_type(name),
                table_name(&letter.source_table),
                error(letter.error_text.as_deref())
            );

            Entry::new(Some(letter.dead_lettered_at), "dead letter", detail)
        }
        Some(Decoded::Unreadable(odd)) => {
            Entry::new(Some(entry.key.at), "unreadable", odd.to_string())
        }
        None => Entry::new(
            Some(entry.key.at),
            "gone",
            "processed or deleted while this command was running",
        ),
    };

    let dead_letter_id = (!entry.key.dead_letter_id.is_nil()).then_some(entry.key.dead_letter_id);
    Entry {
        message_id: Some(entry.message_id),
        dead_letter_id,
        ..described
    }
}
