//! `whizbang saga show`: a saga with its steps and a timeline of its history.

use clap::Args;

use super::list::{self, SagaRow};
use super::sources::{self, SagaFlags, SagaIds, SagaWithDefinition};
use super::timeline;
use crate::domain::saga::library::{self, Progress};
use crate::domain::saga::steps::{Completion, Step};
use crate::domain::saga::stuck::Judgement;
use crate::domain::saga::{Definition, Saga, Standing};
use crate::error::{ExitStatus, Result};
use crate::flags::ids::status_of_shown;
use crate::invocation::suggest::{Command, command, quote};
use crate::output::format::{Column, Field, Kind, Rows, Shape, Summary};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::{findings, repairs};
use crate::store::service::sagas::library::{Item, Tables};
use crate::store::service::sagas::messages::Items;
use crate::store::service::{sagas, streams};

const ITEMS_PER_STATE: i64 = 10;

#[derive(Args, Clone, Debug)]
pub struct Show {
    #[command(flatten)]
    ids: SagaIds,
    #[command(flatten)]
    sagas: SagaFlags,
}

impl Show {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.definitions(context, None).await?;
        let matches = sources::find(context, &definitions, &self.ids).await?;
        let next = match matches.sagas.as_slice() {
            [only] => next_step(only),
            _ => None,
        };

        let mut status = matches.status;
        let mut rows = Vec::new();
        let mut notes = Vec::new();
        for saga in matches.sagas {
            let (row, is_complete) = load(context, saga, &mut notes).await?;
            rows.push(row);
            if !is_complete {
                status = ExitStatus::Partial;
            }
        }

        let shown = context.emit(&KIND, &rows, &Summary::new())?;
        for note in &notes {
            context.console.note(note);
        }
        if let Some((purpose, command)) = next {
            context.next_step(purpose, &command);
        }
        sources::warn_unknown(context, &matches.unknown_ids);

        if status != ExitStatus::Ok {
            return Ok(status);
        }
        let any_found = !rows.is_empty();
        let any_unknown = !matches.unknown_ids.is_empty();
        Ok(status_of_shown(shown, any_found, any_unknown))
    }
}

/// Suggests a command for an unfinished saga: retry a failed compensation, or ask the participants.
fn next_step(
    SagaWithDefinition { definition, saga }: &SagaWithDefinition,
) -> Option<(&'static str, Command)> {
    let id = quote(&saga.saga_id);
    match definition.standing(saga) {
        Standing::CompensationFailed if definition.compensate.is_some() => Some((
            "retry the compensation",
            command!("saga compensate {id} --again"),
        )),
        standing if standing.terminal() != Some(true) && !definition.probes.is_empty() => {
            Some(("check with the participants", command!("saga probe {id}")))
        }
        _ => None,
    }
}

/// Loads the details of one saga. The flag is false if the query for its steps failed.
async fn load(
    context: &mut Context<'_>,
    SagaWithDefinition {
        definition,
        mut saga,
    }: SagaWithDefinition,
    notes: &mut Vec<String>,
) -> Result<(SagaRow<Details>, bool)> {
    let mut is_complete = true;
    let steps = context
        .store
        .read(async |tx| sagas::steps(tx, &definition, &saga.saga_id).await)
        .await;
    let steps = match steps {
        Ok(steps) => steps,
        Err(error) if sources::is_query_error(&error) => {
            is_complete = false;
            context.console.warn(&error.with_causes());
            None
        }
        Err(error) => return Err(error),
    };

    let mut entries = timeline::of_row(&saga);
    entries.extend(timeline::of_steps(steps.as_deref().unwrap_or_default()));
    entries.extend(recorded_entries(context, &definition, &saga).await?);
    entries.extend(message_entries(context, &definition, &saga, notes).await?);

    let standing = definition.standing(&saga);
    let judgement = definition.judge(&saga, context.now()).unwrap_or_default();
    let mut items = None;
    let mut next = None;
    if definition.is_of_library() {
        items = Some(load_items(context, &mut saga, notes).await?);
        if !judgement.reasons.is_empty() {
            next = Some(library::next_step(&saga));
        }
    }

    for step in steps.iter().flatten() {
        saga.odd.extend(step.odd.clone());
    }
    let details = Details {
        judgement,
        next,
        completion: steps
            .as_ref()
            .map(|steps| Completion::of(&definition.expected_steps, steps)),
        steps,
        items,
        timeline: timeline::sorted(entries),
    };
    let row = SagaRow {
        kind: definition.name,
        saga,
        standing,
        details,
    };
    Ok((row, is_complete))
}

/// The timeline entries of the saga's findings and repairs.
async fn recorded_entries(
    context: &mut Context<'_>,
    definition: &Definition,
    saga: &Saga,
) -> Result<Vec<timeline::Entry>> {
    let (findings, changes) = context
        .store
        .read(async |tx| findings::of_saga(tx, &definition.name, &saga.saga_id).await)
        .await?;
    let ids = [saga.saga_id.clone()];
    let repairs = context
        .store
        .read(async |tx| repairs::of_sagas(tx, &definition.name, Some(&ids)).await)
        .await?;

    let mut entries = timeline::of_findings(&findings, changes);
    entries.extend(timeline::of_repairs(&repairs));
    Ok(entries)
}

/// The timeline entries of the saga's messages. `notes` gets what could not be found.
async fn message_entries(
    context: &mut Context<'_>,
    definition: &Definition,
    saga: &Saga,
    notes: &mut Vec<String>,
) -> Result<Vec<timeline::Entry>> {
    let Some(location) = &definition.messages else {
        notes.push(format!(
            "can't find the saga's messages because [saga.{}] has no `messages` setting; \
             set messages = \"stream\", or a path such as \"metadata.sagaId\"",
            definition.name
        ));
        return Ok(Vec::new());
    };

    let read = async |tx: &mut ReadTx<'_>| {
        let circumstances = streams::circumstances(tx).await?;
        let messages = sagas::messages::of(tx, location, saga, Items::FirstInTrouble).await?;
        Ok((messages, circumstances))
    };
    let (messages, circumstances) = context.store.read(read).await?;
    for what in &messages.left_out {
        notes.push(format!("{} is shown without {what}", saga.saga_id));
    }

    let is_running = definition.standing(saga) == Standing::Running;
    Ok(timeline::of_messages(&messages, &circumstances, is_running))
}

/// Returns a library saga's first unfinished and failed items, and updates its progress.
async fn load_items(
    context: &mut Context<'_>,
    saga: &mut Saga,
    notes: &mut Vec<String>,
) -> Result<Vec<Item>> {
    let read = async |tx: &mut ReadTx<'_>| {
        let tables = Tables::required(tx).await?;
        tables.items(tx, &saga.saga_id, ITEMS_PER_STATE).await
    };
    let mut items = context.store.read(read).await?;
    saga.progress = Some(progress(saga, &items).sentence(Some(context.now())));

    items.retain(|item| !matches!(item.state.as_str(), "completed" | "skipped"));
    if items.iter().any(|item| item.in_state > ITEMS_PER_STATE) {
        notes.push(format!(
            "only the first {ITEMS_PER_STATE} items in each state are shown"
        ));
    }

    let redactor = context.settings.redactor();
    for item in &mut items {
        if let Some(error) = &mut item.error {
            *error = redactor.redact_text(error);
        }
    }
    Ok(items)
}

/// Counts the item rows, because the counts in the saga's document may lag. Not every service keeps
/// such rows.
fn progress(saga: &Saga, items: &[Item]) -> Progress {
    let documented = Progress::of(&saga.more);
    if items.is_empty() {
        return documented;
    }

    let first = |state: &str| items.iter().find(|item| item.state == state);
    let count = |state| first(state).map_or(0, |item| item.in_state);
    Progress {
        total: documented.total,
        done: count("completed"),
        failed: count("failed"),
        skipped: count("skipped"),
        running: count("running"),
        running_since: first("running").map(|item| item.since),
    }
}

/// Explains why the saga is stuck, and which tests could not be run.
fn why_stuck(judgement: &Judgement) -> Vec<String> {
    let mut lines = Vec::new();
    for reason in &judgement.reasons {
        lines.push(format!("{}: {}", reason.test.name(), reason.why));
    }
    if judgement.slow {
        lines.push("past its SLA but still making progress, so not stuck".to_owned());
    }
    for test in &judgement.unknown {
        lines.push(format!("{}: could not be tested", test.name()));
    }
    lines
}

pub struct Details {
    judgement: Judgement,
    next: Option<&'static str>,
    completion: Option<Completion>,
    steps: Option<Vec<Step>>,
    items: Option<Vec<Item>>,
    timeline: Vec<timeline::Entry>,
}

impl Details {
    fn completion_sentence(&self) -> Option<String> {
        self.completion.as_ref()?.sentence()
    }

    fn problem_rows(&self) -> Option<Rows> {
        let problems: Vec<_> = self
            .timeline
            .iter()
            .filter(|entry| entry.command.is_some())
            .collect();
        if problems.is_empty() {
            return None;
        }
        Some(Rows::of(timeline::PROBLEMS, problems))
    }

    fn item_rows(&self) -> Option<Rows> {
        Some(Rows::of(ITEMS, self.items.as_ref()?))
    }

    fn step_rows(&self) -> Option<Rows> {
        Some(Rows::of(STEPS, self.steps.as_ref()?))
    }
}

const STEPS: &[Field<Step>] = &[
    Column::new("step", "step name").shows(|step| step.name.clone().into()),
    Column::new("done", "whether it is done; null if unknown").shows(|step| step.done.into()),
    Column::new("state", "its state, as named by the service")
        .shows(|step| step.state.clone().into()),
    Column::new("at", "when it reached this state").shows(|step| step.at.into()),
];

const ITEMS: &[Field<Item>] = &[
    Column::new("item", "its identifier").shows(|item| item.identifier.clone().into()),
    Column::new("state", "pending, running or failed").shows(|item| item.state.clone().into()),
    Column::new("since", "when it last changed").shows(|item| item.since.into()),
    Column::new("stream_id", "its stream")
        .wide()
        .shows(|item| item.stream_id.into()),
    Column::new("error", "its error, redacted")
        .below()
        .shows(|item| item.error.clone().into()),
];

/// The columns that follow those of `saga list`.
const DETAILS: [Field<SagaRow<Details>>; 7] = [
    Column::new(
        "stuck",
        "why it is stuck, and which tests could not run; empty if it has ended",
    )
    .lead()
    .shows(|row| why_stuck(&row.details.judgement).into()),
    Column::new("next", "recommended action (stuck library sagas only)")
        .lead()
        .labelled("What to do")
        .shows(|row| row.details.next.into()),
    Column::new("completion", "which steps are done, and which are missing")
        .shows(|row| row.details.completion_sentence().into()),
    Column::nested(
        "problems",
        "its unrecovered dead letters and blocking messages, including those of its items",
        &timeline::PROBLEMS,
    )
    .shows(|row| row.details.problem_rows().into()),
    Column::nested(
        "items",
        "its first unfinished and failed items (library sagas only)",
        &ITEMS,
    )
    .shows(|row| row.details.item_rows().into()),
    Column::nested(
        "steps",
        "its steps, as returned by the configured query",
        &STEPS,
    )
    .shows(|row| row.details.step_rows().into()),
    Column::nested(
        "timeline",
        "its history, oldest first: its row, steps, messages, findings and repairs",
        &timeline::COLUMNS,
    )
    .shows(|row| Rows::of(timeline::COLUMNS, &row.details.timeline).into()),
];

/// Concatenates the two arrays of columns. Iterators aren't available in a `const fn`.
const fn columns() -> [Field<SagaRow<Details>>; 19] {
    let common = list::columns::<Details>();
    let mut columns = [common[0]; 19];
    let mut index = 0;
    while index < columns.len() {
        columns[index] = if index < common.len() {
            common[index]
        } else {
            DETAILS[index - common.len()]
        };
        index += 1;
    }
    columns
}

pub static KIND: Kind<SagaRow<Details>> = Kind {
    name: "saga",
    version: 1,
    doc: "One saga with its steps and history",
    columns: &columns(),
    id: "saga_id",
    shape: Shape::Record,
    summary: &[],
};
