//! Prints the results of an operation as counts of items with the same result.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use super::closing::{Subtotals, format_totals, print_follow_up};
use super::kinds::ResultRow;
use super::remarks::RunRemarks;
use super::summary::{CountBasis, ItemSummary};
use super::wording::ActionWording;
use crate::base::ids::IdSpace;
use crate::base::sentences::as_clause;
use crate::changes::engine::outcome::HANDED_OVER;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::objection::ObjectionCode;
use crate::domain::recorded::Recorded;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{Format, NextStep, Screen, Summary};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, ResultGroup};

use super::{
    RESULTS, ReportStage, add_change_state, needs_totals_line, prints_warnings, result_screen,
    to_conclusion,
};

/// The results of a run of an operation, which may have stopped early.
pub(in crate::changes) struct RunResults {
    pub action: ChangeAction,
    /// `None` if nothing was selected.
    pub operation: Option<Uuid>,
    pub groups: Vec<ResultGroup>,
    pub tally: ItemTally,
}

/// Prints the results of an operation, and the warnings about the items that this run changed.
///
/// The notes go to standard error even if standard output fails.
pub(in crate::changes) fn report_run(
    context: &mut Context<'_>,
    run: RunResults,
    remarks: &RunRemarks,
) -> Result<Conclusion> {
    let write_result = print_groups(
        context,
        run.operation,
        &run.action.into(),
        run.groups.clone(),
        run.tally,
        Some(remarks),
        Summary::new(),
    );
    close_run(context, &run, remarks, write_result)
}

/// Prints what follows the results of a run: its warnings and the next steps.
pub(super) fn close_run(
    context: &mut Context<'_>,
    run: &RunResults,
    remarks: &RunRemarks,
    write_result: Result<()>,
) -> Result<Conclusion> {
    let (action, operation, stored_tally) = (run.action, run.operation, run.tally);
    let returned = run
        .groups
        .iter()
        .filter(|it| it.code.as_deref() == Some(ObjectionCode::Returned.name()));
    let returned_count: u64 = returned.map(|group| group.count.unsigned_abs()).sum();

    // A step of a runbook doesn't record its skips, and what has returned is recorded as undone.
    let has_recorded_refusals = stored_tally.failed > 0
        || stored_tally.skipped > returned_count && !context.is_runbook_step();

    let prints_warnings = prints_warnings(context);
    let console = &mut *context.console;
    if prints_warnings {
        let is_known = |key: &str, count| console.has_shown(key, count);
        let news = remarks.summary.clone().without(is_known);
        for line in news.warning_lines(CountBasis::Total(stored_tally.done)) {
            console.warn(&as_clause(&line));
        }
    }

    let Some(operation) = operation else {
        return write_result.map(|()| ExitStatus::Ok.into());
    };

    print_follow_up(console, action, operation, stored_tally);
    if has_recorded_refusals {
        let details = command!("audit show {operation} --result skipped,failed");
        console.suggest_in_any_format(NextStep::new(&details, "list the unchanged ones"));
    }

    write_result.map_err(|error| add_change_state(error, operation, stored_tally))?;
    Ok(to_conclusion(operation, stored_tally))
}

/// Prints the results of a replay from the audit log, with the items that its waves didn't send.
pub async fn report_with_returned(
    context: &mut Context<'_>,
    operation: Uuid,
    tally: ItemTally,
    returned: &[ItemOutcome],
) -> Result<Conclusion> {
    let read = async |tx: &mut ReadTx<'_>| bulk::fetch_results(tx, operation).await;
    let mut run = RunResults {
        action: ChangeAction::Replay,
        operation: Some(operation),
        groups: context.store.read_without_service(read).await?,
        tally,
    };
    run.take_back(returned);
    let remarks = RunRemarks {
        done_count: run.tally.done,
        ..RunRemarks::default()
    };
    report_run(context, run, &remarks)
}

/// Prints the results of an operation from the audit log.
pub async fn report_recorded(
    context: &mut Context<'_>,
    operation: Uuid,
    action: &Recorded<ChangeAction>,
    tally: ItemTally,
) -> Result<()> {
    report_recorded_with(context, operation, action, tally, Summary::new()).await
}

/// Like [`report_recorded`], with more fields in the summary.
pub async fn report_recorded_with(
    context: &mut Context<'_>,
    operation: Uuid,
    action: &Recorded<ChangeAction>,
    tally: ItemTally,
    more_fields: Summary,
) -> Result<()> {
    let groups = context
        .store
        .read_without_service(async |tx| bulk::fetch_results(tx, operation).await)
        .await?;
    print_groups(
        context,
        Some(operation),
        action,
        groups,
        tally,
        None,
        more_fields,
    )
}

/// Counts the items of a recorded operation that were not changed, with the reasons.
pub fn draw_unchanged(action: &Recorded<ChangeAction>, groups: &[ResultGroup]) -> Screen {
    let mut groups = groups.to_vec();
    groups.retain(|group| !group.result.is(ItemResult::Done));
    if groups.is_empty() {
        return Screen::default();
    }
    let wording = ActionWording::of_recorded(action);
    result_screen::draw_groups(wording, &groups, None, &ItemSummary::default())
}

/// Prints grouped results. Their totals also go to standard error, if that is needed.
fn print_groups(
    context: &mut Context<'_>,
    operation: Option<Uuid>,
    action: &Recorded<ChangeAction>,
    mut groups: Vec<ResultGroup>,
    stored_tally: ItemTally,
    remarks: Option<&RunRemarks>,
    more_fields: Summary,
) -> Result<()> {
    context.console.abbreviate(IdSpace::Operations, operation);
    let tally = count_handed_over_as_pending(&mut groups, stored_tally);
    let totals = format_totals(action, tally, sum_subtotals(&groups), ReportStage::Result);

    let shows_screen = context.console.layout().is_default_for_people();
    let write_result = if shows_screen {
        let is_known = |key: &str, count| context.console.has_shown(key, count);
        let news = remarks.map(|remarks| remarks.summary.clone().without(is_known));
        let wording = ActionWording::of_recorded(action);
        let screen =
            result_screen::draw_groups(wording, &groups, remarks, &news.unwrap_or_default());
        context.console.show(&screen)
    } else {
        let warnings = remarks.map(|remarks| &remarks.summary);
        emit_groups(
            context,
            operation,
            action,
            groups,
            tally,
            warnings,
            more_fields,
        )
    };

    if needs_totals_line(context.console.layout()) || write_result.is_err() {
        context.console.note(&totals);
    }
    write_result
}

/// Counts the items that were handed to the service as pending, because for the operator they are
/// not done yet.
fn count_handed_over_as_pending(groups: &mut [ResultGroup], tally: ItemTally) -> ItemTally {
    let mut handed_over = 0;
    for group in groups {
        if group.code.as_deref() == Some(HANDED_OVER) {
            group.result = ItemResult::Pending.into();
            handed_over += group.count.unsigned_abs();
        }
    }

    let handed_over = handed_over.min(tally.done);
    ItemTally {
        done: tally.done - handed_over,
        pending: tally.pending + handed_over,
        ..tally
    }
}

fn sum_subtotals(groups: &[ResultGroup]) -> Subtotals {
    let codes = groups
        .iter()
        .map(|group| (group.code.as_deref(), group.count.unsigned_abs()));
    Subtotals::from_codes(codes)
}

impl RunResults {
    /// Counts items as skipped that were done, and have been reversed since.
    pub fn take_back(&mut self, skips: &[ItemOutcome]) {
        self.tally.done = self.tally.done.saturating_sub(skips.len() as u64);
        let mut groups = self.groups.iter_mut();
        if let Some(done) = groups.find(|it| it.result.is(ItemResult::Done) && it.code.is_none()) {
            done.count -= i64::try_from(skips.len()).unwrap_or(done.count);
        }
        self.groups.retain(|group| group.count > 0);
        self.add_skips(skips);
    }

    /// Adds items that were left out of the operation.
    pub fn add_skips(&mut self, outcomes: &[ItemOutcome]) {
        self.tally.skipped += outcomes.len() as u64;
        for added in group_outcomes(outcomes) {
            let mut groups = self.groups.iter_mut();
            match groups.find(|it| (&it.result, &it.code) == (&added.result, &added.code)) {
                Some(group) => {
                    group.count += added.count;
                    group.is_shared &= added.is_shared && group.message == added.message;
                }
                None => self.groups.push(added),
            }
        }
    }
}

/// Groups outcomes by result and code, in the same order as the audit log.
pub(super) fn group_outcomes(outcomes: &[ItemOutcome]) -> Vec<ResultGroup> {
    let mut by_key = BTreeMap::new();
    for outcome in outcomes {
        let result = outcome.result.name();
        let message = outcome.message();
        let group = by_key.entry((result, &outcome.code));
        let group = group.or_insert_with(|| ResultGroup {
            result: outcome.result.into(),
            code: outcome.code.clone(),
            count: 0,
            message: Some(message.clone()),
            is_shared: true,
        });
        group.count += 1;
        group.is_shared &= group.message.as_ref() == Some(&message);
    }

    let mut groups = Vec::from_iter(by_key.into_values());
    groups.sort_by(|a, b| (a.result.as_str(), b.count).cmp(&(b.result.as_str(), a.count)));
    groups
}

fn emit_groups(
    context: &mut Context<'_>,
    operation: Option<Uuid>,
    action: &Recorded<ChangeAction>,
    mut groups: Vec<ResultGroup>,
    tally: ItemTally,
    warnings: Option<&ItemSummary>,
    more_fields: Summary,
) -> Result<()> {
    if context.console.layout().format == Format::Ids {
        // Print the operation id only once.
        groups.truncate(1);
    }

    let rows: Vec<ResultRow> = groups
        .into_iter()
        .map(|group| ResultRow { operation, group })
        .collect();

    let mut summary = Summary::new();
    summary.insert("operation_id".to_owned(), json!(operation));
    summary.insert("action".to_owned(), json!(action.as_str()));
    for (key, value) in tally.summary_fields() {
        summary.insert(key.to_owned(), value);
    }
    let warnings = warnings.map_or(Value::Null, ItemSummary::warnings_to_json);
    summary.insert("warnings".to_owned(), warnings);
    summary.extend(more_fields);

    context.console.emit(&RESULTS, &rows, None, &summary)
}
