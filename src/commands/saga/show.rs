//! `whizbang saga show`: a saga with its steps and a timeline of its history.

use clap::Args;

use super::list::{self, SagaRow};
use super::sources::{self, SagaFlags, SagaIds, SagaWithDefinition};
use super::timeline;
use crate::context::Context;
use crate::domain::printed::{Command, command, quote};
use crate::domain::saga::Standing;
use crate::domain::saga::steps::{Completion, Step};
use crate::domain::saga::stuck::Judgement;
use crate::error::{ExitStatus, Result};
use crate::flags::ids::status_of_shown;
use crate::store::record::{findings, repairs};
use crate::store::service::{sagas, streams};
use crate::view::{Column, Field, Kind, Rows, Shape, Summary};

#[derive(Args, Clone, Debug)]
pub struct Show {
    #[command(flatten)]
    ids: SagaIds,
    #[command(flatten)]
    sagas: SagaFlags,
}

impl Show {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.definitions(context)?;
        let (found, unknown, mut status) = sources::find(context, &definitions, &self.ids).await?;
        let (mut rows, mut notes) = (Vec::new(), Vec::new());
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
        Ok(if status == ExitStatus::Ok { shown } else { status })
    }
}

/// Suggests a command for an unfinished saga: retry a failed compensation, or ask the participants.
fn next_step(
    SagaWithDefinition { definition, saga }: &SagaWithDefinition,
) -> Option<(&'static str, Command)> {
    let id = quote(&saga.saga_id);
    match definition.standing(saga) {
        Standing::CompensationFailed if definition.compensate.is_some() => {
            Some(("retry the compensation", command!("saga compensate {id} --again")))
        }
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
    let steps = context.store.read(async |tx| sagas::steps(tx, &definition, &saga.saga_id).await).await;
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
    let (found, changes) =
        context.store.read(async |tx| findings::of_saga(tx, &definition.name, &saga.saga_id).await).await?;
    entries.extend(timeline::of_findings(&found, changes));
    let ids = [saga.saga_id.clone()];
    let repaired =
        context.store.read(async |tx| repairs::of_sagas(tx, &definition.name, Some(&ids)).await).await?;
    entries.extend(timeline::of_repairs(&repaired));
    match &definition.messages {
        Some(messages) => {
            let (found, circumstances) = context
                .store
                .read(async |tx| {
                    let circumstances = streams::circumstances(tx).await?;
                    Ok((sagas::messages::of(tx, messages, &saga).await?, circumstances))
                })
                .await?;
            entries.extend(timeline::of_messages(&found, &circumstances));
            let left_out = found.left_out.iter();
            notes.extend(left_out.map(|what| format!("{} is shown without {what}", saga.saga_id)));
        }
        None => notes.push(format!(
            "the saga's messages are not shown because [saga.{}] doesn't say how to find them; set messages = \"stream\", or a path such as \"metadata.sagaId\"",
            definition.name
        )),
    }
    let standing = definition.standing(&saga);
    let judgement = definition.judge(&saga, context.now()).unwrap_or_default();
    let mut saga = saga;
    saga.odd.extend(steps.iter().flatten().flat_map(|step| step.odd.clone()));
    let completion = steps.as_ref().map(|steps| Completion::of(&definition.expected_steps, steps));
    let details = Details { judgement, completion, steps, timeline: timeline::sorted(entries) };
    Ok((SagaRow { kind: definition.name, saga, standing, details }, complete))
}

/// Explains why the saga is stuck, and which tests could not be run.
fn why(judgement: &Judgement) -> Vec<String> {
    let stuck = judgement.reasons.iter().map(|reason| format!("{}: {}", reason.test.name(), reason.why));
    let slow = judgement.slow.then(|| "past its SLA but still making progress, so not stuck".to_owned());
    let unknown = judgement.unknown.iter().map(|test| format!("{}: could not be tested", test.name()));
    stuck.chain(slow).chain(unknown).collect()
}

pub struct Details {
    judgement: Judgement,
    completion: Option<Completion>,
    steps: Option<Vec<Step>>,
    timeline: Vec<timeline::Entry>,
}

const STEPS: &[Field<Step>] = &[
    Column::new("step", "the name of the step").shows(|step| step.name.clone().into()),
    Column::new("done", "whether it is done; null if unknown").shows(|step| step.done.into()),
    Column::new("state", "its state, as named by the service").shows(|step| step.state.clone().into()),
    Column::new("at", "when it reached this state").shows(|step| step.at.into()),
];

const fn columns() -> [Field<SagaRow<Details>>; 16] {
    let common = list::columns::<Details>();
    let mut columns = [common[0]; 16];
    let mut at = 0;
    while at < common.len() {
        columns[at] = common[at];
        at += 1;
    }
    columns[at] =
        Column::new("stuck", "why it is stuck, and which tests could not run; empty if it has ended")
            .lead()
            .shows(|row| why(&row.details.judgement).into());
    columns[at + 1] = Column::new("completion", "which steps are done, and which are missing")
        .shows(|row| row.details.completion.as_ref().and_then(Completion::sentence).into());
    columns[at + 2] = Column::nested("steps", "its steps, as the configured query returns them", &STEPS)
        .shows(|row| row.details.steps.as_ref().map(|steps| Rows::of(STEPS, steps)).into());
    columns[at + 3] = Column::nested(
        "timeline",
        "its history, oldest first: its row, steps, messages, findings and repairs",
        &timeline::COLUMNS,
    )
    .shows(|row| Rows::of(timeline::COLUMNS, &row.details.timeline).into());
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
