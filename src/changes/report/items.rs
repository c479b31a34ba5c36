//! Prints a change or its preview item by item.

use std::collections::BTreeMap;

use serde_json::json;
use uuid::Uuid;

use super::closing::{Subtotals, format_totals, print_follow_up};
use super::kinds::ChangeItemRow;
use super::preview_screen::PreviewScreen;
use super::remarks::RunRemarks;
use super::wording::ActionWording;
use crate::changes::engine::outcome::{HANDED_OVER, mark_handed_over_as_pending};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::effect::{Effect, EffectKind};
use crate::domain::objection::{Warning, WarningKind};
use crate::error::{ExitStatus, Result};
use crate::output::format::{Format, Layout, Screen, Summary};
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::OperationResult;

use super::groups::{RunResults, group_outcomes, report_run};
use super::{
    ReportStage, abbreviate_ids, add_change_state, is_changed, needs_totals_line, preview_counts,
    print_item_warnings, prints_warnings, result_screen, should_list_results, to_conclusion,
};

/// A report that lists the items of a change or a preview, with totals.
pub(in crate::changes) struct ItemReport<'a> {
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

pub(super) fn to_item_rows(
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

pub(super) fn item_summary(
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
