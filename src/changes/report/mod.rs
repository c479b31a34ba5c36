//! Prints a change, before and after it is made. Only this module knows the documented output
//! formats.

mod causes;
pub mod closing;
mod kinds;
pub(super) mod order;
mod preview;
pub mod preview_screen;
pub mod recorded_items;
pub mod remarks;
mod result_screen;
pub mod summary;
pub mod totals;
pub mod wording;

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use self::closing::{Subtotals, format_totals, print_follow_up};
pub use self::kinds::{CHANGE, PLAN, PREVIEW, RESULTS};
use self::kinds::{ChangeItemRow, ResultRow};
pub(super) use self::preview::PreviewReport;
use self::preview_screen::PreviewScreen;
use self::remarks::RunRemarks;
use self::summary::{CountBasis, ItemSummary};
use self::wording::ActionWording;
use super::engine::outcome::{HANDED_OVER, exit_status, mark_handed_over_as_pending};
use super::engine::preview::Preview;
use crate::base::ids::IdSpace;
use crate::base::sentences::{Sentences, as_clause};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::effect::{self, Effect, EffectKind};
use crate::domain::objection::ObjectionCode;
use crate::domain::objection::{Warning, WarningKind};
use crate::domain::recorded::Recorded;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::format::{Format, Layout, NextStep, ReportKind, Screen, Summary};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::operator::bulk::{self, ResultGroup};
use crate::store::{OperationResult, ReadTx};

/// Human-readable output lists up to this many results individually, whether ids or a filter
/// selected them.
pub(super) const MAX_LISTED_ITEMS: usize = 10;
/// The limit for a preview without `--wide`, because each of its items takes several lines.
const MAX_PREVIEWED_ITEMS: usize = 2;

/// Whether a human-readable preview describes each item individually.
fn should_list_items(preview: &Preview, wide: bool) -> bool {
    let count = preview.items.len();
    let max_items = if wide {
        MAX_LISTED_ITEMS
    } else {
        MAX_PREVIEWED_ITEMS
    };
    count as u64 == preview.member_count && count <= max_items
}

/// Whether to list the items of a result one by one.
///
/// Machine-readable formats and `--columns` have the documented reports, which differ between
/// a selection by ids and one by a filter.
fn should_list_results(layout: &Layout, selected_by_ids: bool, item_count: usize) -> bool {
    if layout.is_default_for_people() {
        item_count <= MAX_LISTED_ITEMS
    } else {
        selected_by_ids
    }
}

/// Whether to repeat the totals on standard error. Only a screen on a terminal makes that
/// redundant, because a script may keep the two streams apart.
fn needs_totals_line(layout: &Layout) -> bool {
    !layout.shows_screen() || layout.width.is_none()
}

/// Rejects output options that the report cannot satisfy, before anything is changed.
pub(super) fn check_layout(
    layout: &Layout,
    selected_by_ids: bool,
    stage: ReportStage,
) -> Result<()> {
    match stage {
        _ if selected_by_ids => layout.select_columns(stage.kind())?,
        ReportStage::Preview => layout.select_columns(&PLAN)?,
        ReportStage::Result => layout.select_columns(&RESULTS)?,
    };
    Ok(())
}

/// Lets a terminal abbreviate the ids of the items that are rows of the service.
fn abbreviate_ids(console: &mut Console, action: ChangeAction, outcomes: &[ItemOutcome]) {
    // These changes remove their rows, or are about rows that don't exist yet.
    if matches!(
        action,
        ChangeAction::Purge | ChangeAction::Erase | ChangeAction::Import | ChangeAction::Restore
    ) {
        return;
    }

    for target in outcomes
        .iter()
        .filter_map(|outcome| outcome.target.as_ref())
    {
        match (action, target.dead_letter_id) {
            (ChangeAction::Resolve, _) => {
                console.abbreviate(IdSpace::Findings, [target.message_id]);
            }
            (_, Some(id)) => console.abbreviate(IdSpace::DeadLetters, [id, target.message_id]),
            (_, None) => console.abbreviate(IdSpace::Messages, [target.message_id]),
        }
    }
}

/// Whether the item is, or would be, changed.
fn is_changed(outcome: &ItemOutcome) -> bool {
    matches!(outcome.result, ItemResult::Done | ItemResult::Pending)
}

/// Machine-readable formats have the warnings in the report. But nobody sees the report of a
/// runbook's step, so it prints them too, unless cron would mail them.
fn prints_warnings(context: &Context<'_>) -> bool {
    let is_watched_step = context.is_runbook_step() && !context.globals.output.quiet;
    context.console.layout().is_human_readable() || is_watched_step
}

/// Lists the warnings and risks of the items that are, or would be, changed.
fn list_item_warnings(outcomes: &[ItemOutcome]) -> Vec<String> {
    let changed = Vec::from_iter(outcomes.iter().filter(|outcome| is_changed(outcome)));

    // With a single item, there is no need to say which one is meant.
    if let [only] = changed[..]
        && outcomes.len() == 1
    {
        let warnings = only.warnings.iter().filter(|warning| warning.is_listed());
        let risks = only.effects.iter().filter(|effect| effect.is_risk());
        let warnings = warnings.map(|warning| warning.about_one.to_string());
        return warnings
            .chain(risks.map(|risk| risk.about_one.to_string()))
            .collect();
    }

    let basis = CountBasis::Total(changed.len() as u64);
    ItemSummary::of(changed).warning_lines(basis)
}

/// Lists the effects of several changed items, other than their risks.
fn list_item_news(items: &[&ItemOutcome]) -> Vec<String> {
    ItemSummary::of(items.iter().copied()).news_lines(CountBasis::Total(items.len() as u64))
}

/// Describes a single item. Its risks are left to the warnings.
fn describe_item(item: &ItemOutcome) -> Sentences {
    if item.effects.is_empty() {
        return item.explanation.as_str().into();
    }
    effect::describe_one(item.effects.iter().filter(|effect| !effect.is_risk()))
}

pub(super) fn print_item_warnings(console: &mut Console, outcomes: &[ItemOutcome]) {
    for line in list_item_warnings(outcomes) {
        console.warn(&as_clause(&line));
    }
}

/// Whether a report previews a change or describes one that was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReportStage {
    Preview,
    Result,
}

impl ReportStage {
    pub fn from_flags(flags: &ChangeArgs) -> Self {
        if flags.dry_run {
            Self::Preview
        } else {
            Self::Result
        }
    }

    pub fn kind(self) -> &'static ReportKind<ChangeItemRow> {
        match self {
            Self::Preview => &PREVIEW,
            Self::Result => &CHANGE,
        }
    }
}

/// A report that lists the items of a change or a preview, with totals.
pub(super) struct ItemReport<'a> {
    pub action: ChangeAction,
    pub stage: ReportStage,
    pub result: &'a OperationResult,
    pub overrides: &'a [&'static str],
    /// The outcomes that a prompt previewed, if there was one. It has also shown the warnings.
    pub previewed: Option<&'a Vec<ItemOutcome>>,
    /// What people see in place of the items.
    pub screen: Option<Screen>,
}

impl<'a> ItemReport<'a> {
    pub fn new(action: ChangeAction, stage: ReportStage, settled: &'a OperationResult) -> Self {
        Self {
            action,
            stage,
            result: settled,
            overrides: &[],
            previewed: None,
            screen: None,
        }
    }

    pub fn with_overrides(self, overrides: &'a [&'static str]) -> Self {
        Self { overrides, ..self }
    }

    /// A change without items is not recorded, so it has no operation id.
    fn recorded_operation(&self) -> Option<Uuid> {
        let id = self.result.operation_id;
        (!self.result.outcomes.is_empty() && !id.is_nil()).then_some(id)
    }

    /// Prints a result item by item, or in groups if there are many.
    pub fn print_or_summarize(
        &self,
        context: &mut Context<'_>,
        selected_by_ids: bool,
    ) -> Result<Conclusion> {
        let outcomes = &self.result.outcomes;
        let layout = context.console.layout();
        if should_list_results(layout, selected_by_ids, outcomes.len()) {
            return self.print(context);
        }

        let run = RunResults {
            action: self.action,
            operation: self.recorded_operation(),
            groups: group_outcomes(outcomes),
            tally: self.result.tally(),
        };
        report_run(context, run, &RunRemarks::from_outcomes(outcomes))
    }

    /// Prints the items, their warnings, the totals and the follow-up commands.
    ///
    /// If standard output fails, the notes still go to standard error, and the error (74) states
    /// whether the change was made.
    pub fn print(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let tally = self.result.tally();
        let reported = mark_handed_over_as_pending(self.result);
        let outcomes = &reported.outcomes;

        let prints_warnings = prints_warnings(context);
        let console = &mut *context.console;
        let shows_screen = console.layout().shows_screen();
        abbreviate_ids(console, self.action, outcomes);

        let news = self.without_previewed(outcomes);
        let write_result = if shows_screen {
            console.show(&self.draw(&news, console.layout()))
        } else {
            self.emit(console, &reported)
        };
        if prints_warnings {
            print_item_warnings(console, &news);
        }

        let codes = outcomes.iter().map(|outcome| (outcome.code.as_deref(), 1));
        let subtotals = Subtotals::from_codes(codes);
        let unknown_count = subtotals.not_found;
        if needs_totals_line(console.layout()) || write_result.is_err() {
            console.note(&format_totals(
                &self.action.into(),
                reported.tally(),
                subtotals,
                self.stage,
            ));
        }

        if self.stage == ReportStage::Preview {
            write_result?;
            return Ok(preview_counts(tally, unknown_count).into());
        }
        let Some(operation) = self.recorded_operation() else {
            return write_result.map(|()| ExitStatus::Ok.into());
        };

        print_follow_up(context.console, self.action, operation, tally);
        write_result.map_err(|error| add_change_state(error, operation, tally))?;
        Ok(to_conclusion(operation, tally))
    }

    /// Removes the warnings and effects that a prompt has shown. What happened while it was open
    /// remains, such as a colleague's hold.
    fn without_previewed(&self, outcomes: &[ItemOutcome]) -> Vec<ItemOutcome> {
        let mut outcomes = outcomes.to_vec();
        let Some(previewed) = self.previewed else {
            return outcomes;
        };

        // A runner doesn't know what its requester was shown, but that included all warnings.
        let was_shown_elsewhere = previewed.is_empty();
        let by_id = BTreeMap::from_iter(previewed.iter().map(|it| (&it.requested_id, it)));
        let is_single = outcomes.len() == 1;
        for outcome in &mut outcomes {
            let shown = by_id.get(&outcome.requested_id);
            let is_known_warning = |warning: &Warning| {
                let mut shown = shown.into_iter().flat_map(|item| &item.warnings);
                was_shown_elsewhere || shown.any(|it| it.about_many == warning.about_many)
            };
            let is_known_effect = |effect: &Effect| {
                let mut shown = shown.into_iter().flat_map(|item| &item.effects);
                let is_counted = !is_single && effect.kind != EffectKind::Detail;
                (was_shown_elsewhere && effect.is_risk())
                    || shown
                        .any(|it| it == effect || is_counted && it.about_many == effect.about_many)
            };

            let warnings = &mut outcome.warnings;
            warnings.retain(|it| it.kind == WarningKind::AcceptedLoss || !is_known_warning(it));
            outcome.effects.retain(|it| !is_known_effect(it));
        }
        outcomes
    }

    fn draw(&self, outcomes: &[ItemOutcome], layout: &Layout) -> Screen {
        if let Some(screen) = &self.screen {
            return screen.clone();
        }

        match self.stage {
            ReportStage::Preview => PreviewScreen::dry_run(self.action).draw_items(outcomes),
            ReportStage::Result => {
                result_screen::draw_items(ActionWording::of(self.action), outcomes, layout)
            }
        }
    }

    /// Writes the rows and the summary to standard output.
    fn emit(&self, console: &mut Console, reported: &OperationResult) -> Result<()> {
        let operation = self.recorded_operation();
        let summary = item_summary(
            self.stage,
            self.action,
            operation,
            self.overrides,
            reported.tally(),
        );
        let rows = to_item_rows(
            console.layout().format,
            self.stage,
            self.action,
            reported.outcomes.clone(),
        );
        console.emit(self.stage.kind(), &rows, None, &summary)
    }
}

fn to_item_rows(
    format: Format,
    stage: ReportStage,
    action: ChangeAction,
    outcomes: Vec<ItemOutcome>,
) -> Vec<ChangeItemRow> {
    // The next command of a pipeline must not act on items that this one has skipped, or hasn't
    // reached.
    let is_passed_on = |it: &ItemOutcome| match stage {
        ReportStage::Preview => is_changed(it),
        ReportStage::Result => {
            it.result == ItemResult::Done || it.code.as_deref() == Some(HANDED_OVER)
        }
    };
    let outcomes = outcomes
        .into_iter()
        .filter(|it| format != Format::Ids || is_passed_on(it));
    outcomes
        .map(|outcome| ChangeItemRow { action, outcome })
        .collect()
}

fn item_summary(
    stage: ReportStage,
    action: ChangeAction,
    operation: Option<Uuid>,
    overrides: &[&str],
    tally: ItemTally,
) -> Summary {
    let mut summary = Summary::new();
    if stage == ReportStage::Result {
        summary.insert("operation_id".to_owned(), json!(operation));
    }
    summary.insert("action".to_owned(), json!(action.name()));
    summary.insert("overrides".to_owned(), json!(overrides));
    for (key, value) in tally.summary_fields() {
        summary.insert(key.to_owned(), value);
    }

    if stage == ReportStage::Preview {
        summary.insert("ready".to_owned(), json!(tally.pending));
        summary.insert("judged".to_owned(), json!(tally.matched()));
    }
    summary
}

fn to_conclusion(operation: Uuid, tally: ItemTally) -> Conclusion {
    Conclusion {
        operation_id: (tally.done > 0).then_some(operation),
        ..exit_status(tally).into()
    }
}

/// Rewords an output error to state whether the change was made.
fn add_change_state(error: Error, operation: Uuid, tally: ItemTally) -> Error {
    let state = if tally.done > 0 {
        "the change was made"
    } else {
        "nothing was changed"
    };

    error
        .with_message(format!("{state}, but the report could not be written"))
        .hint(format!(
            "run {} to see the result for each item",
            command!("audit show {operation}")
        ))
}

/// The results of a run of an operation, which may have stopped early.
pub(super) struct RunResults {
    pub action: ChangeAction,
    /// `None` if nothing was selected.
    pub operation: Option<Uuid>,
    pub groups: Vec<ResultGroup>,
    pub tally: ItemTally,
}

/// Prints the results of an operation, and the warnings about the items that this run changed.
///
/// The notes go to standard error even if standard output fails.
pub(super) fn report_run(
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
fn close_run(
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
fn group_outcomes(outcomes: &[ItemOutcome]) -> Vec<ResultGroup> {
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

/// Builds the counts of a preview. `unknown` of its failures are ids that name no row.
fn preview_counts(tally: ItemTally, unknown: u64) -> PreviewCounts {
    PreviewCounts {
        skipped: (tally.skipped + tally.failed).saturating_sub(unknown),
        unknown,
        ..PreviewCounts::ready(tally.pending)
    }
}
