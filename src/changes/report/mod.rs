//! Prints a change, before and after it is made. Only this module knows the documented output
//! formats.

mod causes;
pub mod closing;
mod groups;
mod items;
mod kinds;
pub(super) mod order;
mod preview;
pub mod preview_screen;
pub mod recorded_items;
pub mod remarks;
mod result_screen;
pub mod summary;
pub mod taken_back;
pub mod totals;
pub mod wording;

use uuid::Uuid;

pub(super) use self::groups::{RunResults, report_run};
pub use self::groups::{
    draw_unchanged, report_recorded, report_recorded_with, report_with_returned,
};
pub(super) use self::items::ItemReport;
use self::kinds::ChangeItemRow;
pub use self::kinds::{CHANGE, PLAN, PREVIEW, RESULTS};
pub(super) use self::preview::PreviewReport;
use self::summary::{CountBasis, ItemSummary};
use super::engine::outcome::exit_status;
use super::engine::preview::Preview;
use crate::base::ids::IdSpace;
use crate::base::sentences::{Sentences, as_clause};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::domain::effect::{self};
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::format::{Layout, ReportKind};
use crate::output::terminal::Console;
use crate::session::context::Context;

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
    // These changes remove their rows, or are about something that no search for a short id finds.
    if matches!(
        action,
        ChangeAction::Purge
            | ChangeAction::Erase
            | ChangeAction::Import
            | ChangeAction::Restore
            | ChangeAction::Rebuild
            | ChangeAction::Redeliver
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

/// Builds the counts of a preview. `unknown` of its failures are ids that name no row.
fn preview_counts(tally: ItemTally, unknown: u64) -> PreviewCounts {
    PreviewCounts {
        skipped: (tally.skipped + tally.failed).saturating_sub(unknown),
        unknown,
        ..PreviewCounts::ready(tally.pending)
    }
}
