//! `whizbang saga show`: a saga with its steps and a timeline of its history.

use clap::Args;

use super::list::{self, SagaRow};
use super::sources::{self, SagaFlags, SagaIds, SagaWithDefinition};
use super::timeline;
use crate::domain::saga::library::{self, Progress};
use crate::domain::saga::steps::{Completion, Step};
use crate::domain::saga::stuck::Judgement;
use crate::domain::saga::{Saga, Standing};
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
        let (found, unknown, mut status) = sources::find(context, &definitions, &self.ids).await?;
        let mut rows = Vec::new();
        let mut notes = Vec::new();
        let next = match found.as_slice() {
            [one] => next_step(one),
            _ => None,
        };

        for saga in found {
            let (row, complete) = load(context, saga, &mut notes).await?;
            rows.push(row);
            if !complete {
                status = ExitStatus::Partial;
            }
        }

        let any_known = !rows.is_empty();
        let shown = context.emit(&KIND, &rows, &Summary::new())?;
        notes.iter().for_each(|note| context.console.note(note));
        if let Some((what, next)) = next {
            context.next_step(what, &next);
        }

        sources::warn_unknown(context, &unknown);
        let shown = status_of_shown(shown, any_known, !unknown.is_empty());
        Ok(if status == ExitStatus::Ok {
            shown
        } else {
            status
        })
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
    SagaWithDefinition { definition, saga }: SagaWithDefinition,
    notes: &mut Vec<String>,
) -> Result<(SagaRow<Details>, bool)> {
    let mut complete = true;
    let steps = context
        .store
        .read(async |tx| sagas::steps(tx, &definition, &saga.saga_id).await)
        .await;
    let steps = match steps {
        Ok(steps) => steps,
        Err(error) if sources::is_query_error(&error) => {
            complete = false;
            context.console.warn(&error.with_causes());
            None
        }
        Err(error) => return Err(error),
    };

    let mut entries = timeline::of_row(&saga);
    entries.extend(timeline::of_steps(steps.as_deref().unwrap_or_default()));
    let (found, changes) = context
        .store
        .read(async |tx| findings::of_saga(tx, &definition.name, &saga.saga_id).await)
        .await?;
    entries.extend(timeline::of_findings(&found, changes));

    let ids = [saga.saga_id.clone()];
    let repaired = context
        .store
        .read(async |tx| repairs::of_sagas(tx, &definition.name, Some(&ids)).await)
        .await?;
    entries.extend(timeline::of_repairs(&repaired));

    match &definition.messages {
        Some(messages) => {
            let (found, circumstances) = context
                .store
                .read(async |tx| {
                    let circumstances = streams::circumstances(tx).await?;
                    Ok((
                        sagas::messages::of(tx, messages, &saga, Items::FirstInTrouble).await?,
                        circumstances,
                    ))
                })
                .await?;

            let is_running = definition.standing(&saga) == Standing::Running;
            entries.extend(timeline::of_messages(&found, &circumstances, is_running));
            let left_out = found.left_out.iter();
            notes.extend(left_out.map(|what| format!("{} is shown without {what}", saga.saga_id)));
        }
        None => notes.push(format!(
            "can't find the saga's messages because [saga.{}] has no `messages` setting; set \
             messages = \"stream\", or a path such as \"metadata.sagaId\"",
            definition.name
        )),
    }

    let standing = definition.standing(&saga);
    let judgement = definition.judge(&saga, context.now()).unwrap_or_default();
    let mut saga = saga;
    let mut items = None;
    if definition.is_of_library() {
        let read = async |tx: &mut ReadTx<'_>| {
            Tables::required(tx)
                .await?
                .items(tx, &saga.saga_id, ITEMS_PER_STATE)
                .await
        };
        let mut found = context.store.read(read).await?;
        saga.progress = Some(progress(&saga, &found).sentence(Some(context.now())));
        found.retain(|item| !["completed", "skipped"].contains(&item.state.as_str()));

        if found.iter().any(|item| item.in_state > ITEMS_PER_STATE) {
            notes.push(format!(
                "only the first {ITEMS_PER_STATE} items in each state are shown"
            ));
        }

        let redactor = context.settings.redactor();
        found
            .iter_mut()
            .filter_map(|item| item.error.as_mut())
            .for_each(|error| *error = redactor.redact_text(error));

        items = Some(found);
    }

    let next = (definition.is_of_library() && !judgement.reasons.is_empty())
        .then(|| library::next_step(&saga));
    saga.odd
        .extend(steps.iter().flatten().flat_map(|step| step.odd.clone()));

    let completion = steps
        .as_ref()
        .map(|steps| Completion::of(&definition.expected_steps, steps));
    let details = Details {
        judgement,
        next,
        completion,
        steps,
        items,
        timeline: timeline::sorted(entries),
    };

    Ok((
        SagaRow {
            kind: definition.name,
            saga,
            standing,
            details,
        },
        complete,
    ))
}

/// Counts the item rows, because the counts in the saga's document may lag. Not every service keeps
/// such rows.
fn progress(saga: &Saga, items: &[Item]) -> Progress {
    let documented = Progress::of(&saga.more);
    let first = |state: &str| items.iter().find(|item| item.state == state);
    let count = |state| first(state).map_or(0, |item| item.in_state);
    match items {
        [] => documented,
        _ => Progress {
            total: documented.total,
            done: count("completed"),
            failed: count("failed"),
            skipped: count("skipped"),
            running: count("running"),
            running_since: first("running").map(|item| item.since),
        },
    }
}

/// Explains why the saga is stuck, and which tests could not be run.
fn why(judgement: &Judgement) -> Vec<String> {
    let stuck = judgement
        .reasons
        .iter()
        .map(|reason| format!("{}: {}", reason.test.name(), reason.why));
    let slow = judgement
        .slow
        .then(|| "past its SLA but still making progress, so not stuck".to_owned());
    let unknown = judgement
        .unknown
        .iter()
        .map(|test| format!("{}: could not be tested", test.name()));

    stuck.chain(slow).chain(unknown).collect()
}

pub struct Details {
    judgement: Judgement,
    next: Option<&'static str>,
    completion: Option<Completion>,
    steps: Option<Vec<Step>>,
    items: Option<Vec<Item>>,
    timeline: Vec<timeline::Entry>,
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
    .shows(|row| why(&row.details.judgement).into()),
    Column::new("next", "recommended action (stuck library sagas only)")
        .lead()
        .labelled("What to do")
        .shows(|row| row.details.next.into()),
    Column::new("completion", "which steps are done, and which are missing").shows(|row| {
        row.details
            .completion
            .as_ref()
            .and_then(Completion::sentence)
            .into()
    }),
    Column::nested(
        "problems",
        "its unrecovered dead letters and blocking messages, including those of its items",
        &timeline::PROBLEMS,
    )
    .shows(|row| {
        let problems: Vec<_> = row
            .details
            .timeline
            .iter()
            .filter(|entry| entry.command.is_some())
            .collect();

        (!problems.is_empty())
            .then(|| Rows::of(timeline::PROBLEMS, problems))
            .into()
    }),
    Column::nested(
        "items",
        "its first unfinished and failed items (library sagas only)",
        &ITEMS,
    )
    .shows(|row| {
        row.details
            .items
            .as_ref()
            .map(|items| Rows::of(ITEMS, items))
            .into()
    }),
    Column::nested(
        "steps",
        "its steps, as returned by the configured query",
        &STEPS,
    )
    .shows(|row| {
        row.details
            .steps
            .as_ref()
            .map(|steps| Rows::of(STEPS, steps))
            .into()
    }),
    Column::nested(
        "timeline",
        "its history, oldest first: its row, steps, messages, findings and repairs",
        &timeline::COLUMNS,
    )
    .shows(|row| Rows::of(timeline::COLUMNS, &row.details.timeline).into()),
];

const fn columns() -> [Field<SagaRow<Details>>; 19] {
    let common = list::columns::<Details>();
    let mut columns = [common[0]; 19];
    let mut at = 0;
    while at < columns.len() {
        columns[at] = if at < common.len() {
            common[at]
        } else {
            DETAILS[at - common.len()]
        };
        at += 1;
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
