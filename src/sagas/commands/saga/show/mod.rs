//! `whizbang saga show`: a saga with its steps and a timeline of its history.

mod advice;
pub mod screen;
mod timeline;

use clap::Args;

use self::advice::SagaAdvice;
use super::list::{self, SagaRow};
use super::sources::{self, SagaFlags, SagaIds, SagaWithDefinition};
use crate::base::ids::IdSpace;
use crate::domain::finding::InvariantFinding;
use crate::domain::saga::library::{self, SagaItemCounts};
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::steps::{SagaCompletion, SagaStep};
use crate::domain::saga::stuck::SagaJudgement;
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{ExitStatus, Result};
use crate::flags::ids::lookup_status;
use crate::invocation::suggest::command;
use crate::output::format::{
    Field, NestedRows, NextStep, ReportKind, ReportShape, Summary, fields,
};
use crate::sagas::commands::finding::recheck::Rechecker;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::{findings, repairs};
use crate::store::service::sagas::library::{LibrarySagaItem, SagaTables};
use crate::store::service::sagas::messages::SagaItemScope;
use crate::store::service::{sagas, streams};

const ITEMS_PER_STATE: i64 = 10;

#[derive(Args, Clone, Debug)]
pub struct SagaShowArgs {
    #[command(flatten)]
    ids: SagaIds,
    #[command(flatten)]
    sagas: SagaFlags,
}

impl SagaShowArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let definitions = self.sagas.load_definitions(context, None).await?;
        let matches = sources::find(context, &definitions, &self.ids).await?;
        let mut status = matches.status;
        let mut rows = Vec::new();
        let mut notes = Vec::new();
        let mut rechecker = Rechecker::default();
        for saga in matches.sagas {
            let loaded = load_saga(context, Some(&mut rechecker), saga, &mut notes).await?;
            rows.push(loaded.row);
            if !loaded.is_complete {
                status = ExitStatus::Partial;
            }
        }

        abbreviate_problem_ids(context, &rows);
        let emit_status = context.show_or_emit(&KIND, &rows, &Summary::new(), |layout| {
            screen::draw(&rows, layout)
        })?;
        for note in &notes {
            context.console.note(note);
        }

        let advice = match &rows[..] {
            [only] => only.details.advice.clone(),
            _ => SagaAdvice::default(),
        };
        context.console.suggest(advice.steps);
        // The advice has already decided what to do about a tick.
        let tick = advice.need.and_then(|need| need.dead_tick());
        let others = problems(&rows).filter(|it| tick.is_none() || it.dead_letter_id != tick);
        context.console.suggest(others.filter_map(investigation));
        context.console.suggest(advice.last_resort);
        sources::warn_unknown_ids(context, &matches.unknown_ids);

        if status != ExitStatus::Ok {
            return Ok(status);
        }
        let any_found = !rows.is_empty();
        let any_unknown = !matches.unknown_ids.is_empty();
        Ok(lookup_status(emit_status, any_found, any_unknown))
    }
}

fn problems(rows: &[SagaRow<SagaDetails>]) -> impl Iterator<Item = &timeline::SagaTimelineEntry> {
    rows.iter().flat_map(|row| row.details.problems())
}

/// A dead letter's own screen says whether a replay would help, which this one doesn't know.
fn investigation(problem: &timeline::SagaTimelineEntry) -> Option<NextStep> {
    match problem.dead_letter_id {
        Some(id) => Some(NextStep::new(
            &command!("dlq show {id}"),
            "look at the dead letter",
        )),
        None => problem.remedy.clone(),
    }
}

fn abbreviate_problem_ids(context: &mut Context<'_>, rows: &[SagaRow<SagaDetails>]) {
    for problem in problems(rows) {
        match problem.dead_letter_id {
            Some(id) => context.console.abbreviate(IdSpace::DeadLetters, [id]),
            None => context
                .console
                .abbreviate(IdSpace::Messages, problem.message_id),
        }
    }
}

/// Loads what the screen of one saga shows, except for the advice on its findings, whose queries
/// would be too costly for someone who scrolls through a list.
pub async fn fetch_details(
    context: &mut Context<'_>,
    saga: SagaWithDefinition,
) -> Result<SagaRow<SagaDetails>> {
    let row = load_saga(context, None, saga, &mut Vec::new()).await?.row;
    abbreviate_problem_ids(context, std::slice::from_ref(&row));
    Ok(row)
}

struct LoadedSaga {
    row: SagaRow<SagaDetails>,
    /// Whether the query for the saga's steps succeeded.
    is_complete: bool,
}

/// Loads a saga's steps, items and timeline. Adds to `notes` whatever had to be left out.
async fn load_saga(
    context: &mut Context<'_>,
    rechecker: Option<&mut Rechecker>,
    SagaWithDefinition {
        definition,
        mut saga,
    }: SagaWithDefinition,
    notes: &mut Vec<String>,
) -> Result<LoadedSaga> {
    let mut is_complete = true;
    let steps = context
        .store
        .read(async |tx| sagas::fetch_steps(tx, &definition, &saga.saga_id).await)
        .await;
    let steps = match steps {
        Ok(steps) => steps,
        Err(error) if sources::is_query_error(&error) => {
            is_complete = false;
            context.console.warn(&error.message_with_causes());
            None
        }
        Err(error) => return Err(error),
    };

    let mut entries = timeline::row_entries(&saga);
    entries.extend(timeline::step_entries(steps.as_deref().unwrap_or_default()));
    let (records, findings) = load_records(context, &definition, &saga, notes).await?;
    entries.extend(records);
    entries.extend(load_message_entries(context, &definition, &saga, notes).await?);

    let status = definition.status(&saga);
    let judgement = definition.judge(&saga, context.now()).unwrap_or_default();
    let is_stuck = !judgement.reasons.is_empty();
    let mut rechecked = Vec::new();
    if let Some(rechecker) = rechecker {
        for mut finding in findings {
            let subject = Some((&definition, &saga));
            let recheck = rechecker.recheck(context, &mut finding, subject).await;
            rechecked.push((finding, recheck));
        }
    }
    let advice = advice::find(context, &definition, &saga, is_stuck, &rechecked).await?;

    let mut items = None;
    let mut next = None;
    if definition.is_library_saga() {
        items = Some(load_items(context, &mut saga, notes).await?);
        if is_stuck {
            let dead_tick = advice.need.as_ref().and_then(SagaNeed::dead_tick);
            next = Some(library::stuck_advice(&saga, dead_tick.is_some()));
        }
    }

    for step in steps.iter().flatten() {
        saga.problems.extend(step.problems.clone());
    }
    let details = SagaDetails {
        judgement,
        advice,
        next_step: next,
        completion: steps
            .as_ref()
            .map(|steps| SagaCompletion::from_steps(&definition.expected_steps, steps)),
        steps,
        items,
        timeline: timeline::sorted(entries),
    };
    let row = SagaRow {
        kind: definition.name,
        saga,
        status,
        details,
    };
    Ok(LoadedSaga { row, is_complete })
}

/// Loads the timeline entries of the saga's findings and repairs, and returns them with the
/// findings.
async fn load_records(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
    notes: &mut Vec<String>,
) -> Result<(Vec<timeline::SagaTimelineEntry>, Vec<InvariantFinding>)> {
    let is_hidden = async |tx: &mut ReadTx<'_>| Ok(tx.capabilities().is_audit_log_hidden());
    if context.store.read(is_hidden).await? {
        notes.push(format!(
            "Saga {} is shown without its repairs and findings, because your role can't read the \
             audit log.",
            saga.saga_id
        ));
        return Ok((Vec::new(), Vec::new()));
    }

    let (findings, changes) = context
        .store
        .read(async |tx| findings::fetch_for_saga(tx, &definition.name, &saga.saga_id).await)
        .await?;
    let ids = [saga.saga_id.clone()];
    let repairs = context
        .store
        .read(async |tx| repairs::fetch_for_sagas(tx, &definition.name, Some(&ids)).await)
        .await?;

    let mut entries = timeline::finding_entries(&findings, changes);
    entries.extend(timeline::repair_entries(&repairs));
    Ok((entries, findings))
}

/// Loads the timeline entries of the saga's messages. Adds to `notes` whatever could not be found.
async fn load_message_entries(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
    notes: &mut Vec<String>,
) -> Result<Vec<timeline::SagaTimelineEntry>> {
    let Some(location) = &definition.messages else {
        notes.push(format!(
            "Can't find the saga's messages, because [saga.{}] has no `messages` setting. Set it \
             to \"stream\", or to a path such as \"payload.SagaId\".",
            definition.name
        ));
        return Ok(Vec::new());
    };

    let read = async |tx: &mut ReadTx<'_>| {
        let circumstances = streams::fetch_circumstances(tx).await?;
        let messages =
            sagas::messages::fetch_for_saga(tx, location, saga, SagaItemScope::FirstInTrouble)
                .await?;
        let events = sagas::messages::fetch_events(tx, location, saga, &messages).await?;
        Ok((messages, events, circumstances))
    };
    let (messages, events, circumstances) = context.store.read(read).await?;
    for omitted in messages.omissions.iter().chain(&events.omissions) {
        notes.push(format!("Saga {} is shown without {omitted}.", saga.saga_id));
    }

    Ok(timeline::message_entries(
        &messages,
        &events.events,
        &circumstances,
    ))
}

/// Returns a library saga's first unfinished and failed items, and updates its progress.
async fn load_items(
    context: &mut Context<'_>,
    saga: &mut Saga,
    notes: &mut Vec<String>,
) -> Result<Vec<LibrarySagaItem>> {
    let read = async |tx: &mut ReadTx<'_>| {
        let tables = SagaTables::require(tx).await?;
        tables.fetch_items(tx, &saga.saga_id, ITEMS_PER_STATE).await
    };
    let mut items = context.store.read(read).await?;
    saga.progress = Some(count_items(saga, &items).summary(Some(context.now())));

    items.retain(|item| !matches!(item.state.as_str(), "completed" | "skipped"));
    if items.iter().any(|item| item.in_state > ITEMS_PER_STATE) {
        notes.push(format!(
            "Only the first {ITEMS_PER_STATE} items in each state are shown."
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

/// Counts a saga's items from their rows, because the counts in its document may lag. Falls back to
/// the document if the service keeps no item rows.
fn count_items(saga: &Saga, items: &[LibrarySagaItem]) -> SagaItemCounts {
    let from_document = SagaItemCounts::from_row(&saga.other_columns);
    if items.iter().all(LibrarySagaItem::is_hook) {
        return from_document;
    }

    let first = |state: &str| items.iter().find(|item| item.state == state);
    let count = |state| first(state).map_or(0, |item| item.in_state);
    SagaItemCounts {
        total: from_document.total,
        done: count("completed"),
        failed: count("failed"),
        skipped: count("skipped"),
        running: count("running"),
        running_since: first("running").map(|item| item.since),
    }
}

/// Explains why the saga is stuck, and which tests could not be run.
fn explain_judgement(judgement: &SagaJudgement) -> Vec<String> {
    let mut lines = Vec::new();
    for reason in &judgement.reasons {
        lines.push(format!("{}: {}", reason.criterion.name(), reason.why));
    }
    if judgement.is_slow {
        lines.push("past its SLA but still making progress, so not stuck".to_owned());
    }
    for test in &judgement.unknown_criteria {
        lines.push(format!("{}: could not be tested", test.name()));
    }
    lines
}

/// The fields that `saga show` adds to those of `saga list`.
pub struct SagaDetails {
    judgement: SagaJudgement,
    advice: SagaAdvice,
    /// The recommended action for a stuck library saga.
    next_step: Option<&'static str>,
    pub completion: Option<SagaCompletion>,
    steps: Option<Vec<SagaStep>>,
    items: Option<Vec<LibrarySagaItem>>,
    timeline: Vec<timeline::SagaTimelineEntry>,
}

impl SagaDetails {
    fn completion_sentence(&self) -> Option<String> {
        self.completion.as_ref()?.summary()
    }

    /// The messages that hold the saga up.
    pub fn problems(&self) -> impl Iterator<Item = &timeline::SagaTimelineEntry> {
        self.timeline.iter().filter(|entry| entry.remedy.is_some())
    }

    fn problem_rows(&self) -> Option<NestedRows> {
        let problems: Vec<_> = self.problems().collect();
        if problems.is_empty() {
            return None;
        }
        Some(NestedRows::new(timeline::PROBLEM_COLUMNS, problems))
    }

    fn item_rows(&self) -> Option<NestedRows> {
        Some(NestedRows::new(ITEM_COLUMNS, self.items.as_ref()?))
    }

    fn step_rows(&self) -> Option<NestedRows> {
        Some(NestedRows::new(STEP_COLUMNS, self.steps.as_ref()?))
    }
}

const STEP_COLUMNS: &[Field<SagaStep>] = &fields!(|step| {
    /// step name
    step: step.name,
    /// whether it is done; null if unknown
    done,
    /// its state, as named by the service
    state,
    /// when it reached this state
    at,
});

const ITEM_COLUMNS: &[Field<LibrarySagaItem>] = &fields!(|item| {
    /// its identifier
    item: item.identifier,
    /// pending, running, failed or hook-failed
    state,
    /// when it last changed
    since,
    /// its stream
    [wide_only] stream_id,
    /// its error, redacted
    error,
});

/// The columns that follow those of `saga list`.
const DETAIL_COLUMNS: [Field<SagaRow<SagaDetails>>; 8] = fields!(|row| {
    /// why it is stuck, and which tests could not run; empty if it has ended
    [leading] stuck: explain_judgement(&row.details.judgement),
    /// recommended action (stuck library sagas only)
    [leading, with_label("What to do")] next: row.details.next_step,
    /// which steps are done, and which are missing
    completion: row.details.completion_sentence(),
    /// its unrecovered dead letters and blocking messages, including those of its items
    [rows_of(&timeline::PROBLEM_COLUMNS)] problems: row.details.problem_rows(),
    /// its first unfinished and failed items (library sagas only)
    [rows_of(&ITEM_COLUMNS)] items: row.details.item_rows(),
    /// its steps, as returned by the configured query
    [rows_of(&STEP_COLUMNS)] steps: row.details.step_rows(),
    /// its history, oldest first: its row, steps, messages, findings and repairs
    [rows_of(&timeline::COLUMNS)]
    timeline: NestedRows::new(timeline::COLUMNS, &row.details.timeline),
    /// what it needs if it is stuck or has an open finding, as in `saga stuck`
    needs: row.details.advice.need.as_ref().map(|need| need.kind.name()),
});

/// The number of common columns and [`DETAIL_COLUMNS`] together.
const COLUMN_COUNT: usize = 20;

/// Concatenates the two arrays of columns. Iterators aren't available in a `const fn`.
const fn columns() -> [Field<SagaRow<SagaDetails>>; COLUMN_COUNT] {
    let common = list::common_columns::<SagaDetails>();
    let mut columns = [common[0]; COLUMN_COUNT];
    let mut index = 0;
    while index < columns.len() {
        columns[index] = if index < common.len() {
            common[index]
        } else {
            DETAIL_COLUMNS[index - common.len()]
        };
        index += 1;
    }
    columns
}

pub static KIND: ReportKind<SagaRow<SagaDetails>> = ReportKind {
    name: "saga",
    version: 1,
    doc: "One saga with its steps and history",
    columns: &columns(),
    id: "saga_id",
    shape: ReportShape::Record,
    summary: &[],
};
