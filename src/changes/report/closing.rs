//! The closing lines of a change: what happened, how to follow it, and how to undo it.

use uuid::Uuid;

use super::ReportStage;
use super::wording::ActionWording;
use crate::base::ids::IdSpace;
use crate::base::text::counted;
use crate::changes::engine::outcome::HANDED_OVER;
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::objection::ObjectionCode;
use crate::domain::recorded::Recorded;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::output::terminal::Console;

/// Parts of the totals that are reported separately.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Subtotals {
    /// Failed items whose id matches no row. They do not count as matches.
    pub not_found: u64,
    /// Pending items that the service will finish.
    pub handed_over: u64,
}

impl Subtotals {
    /// Adds up pairs of item code and count.
    pub fn from_codes<'c>(codes: impl Iterator<Item = (Option<&'c str>, u64)>) -> Self {
        let mut subtotals = Self::default();
        for (code, count) in codes {
            subtotals.add(code, count);
        }
        subtotals
    }

    pub fn add(&mut self, code: Option<&str>, count: u64) {
        match code {
            Some(code) if code == ObjectionCode::NotFound.name() => self.not_found += count,
            Some(HANDED_OVER) => self.handed_over += count,
            _ => {}
        }
    }
}

/// Formats the totals as a sentence. Counts of zero are left out, except for the done items of a
/// real run.
pub(super) fn format_totals(
    action: &Recorded<ChangeAction>,
    tally: ItemTally,
    subtotals: Subtotals,
    stage: ReportStage,
) -> String {
    let is_preview = stage == ReportStage::Preview;
    let participle = ActionWording::of_recorded(action).participle;
    let ItemTally {
        done,
        skipped,
        failed,
        pending,
    } = tally;

    // The two sets of counts can disagree, because the operation may advance between the reads.
    let handed_over = if is_preview {
        0
    } else {
        subtotals.handed_over.min(pending)
    };
    let not_found = subtotals.not_found.min(failed);
    let pending_label = if is_preview {
        format!("would be {participle}")
    } else {
        "left to do".to_owned()
    };
    let counts = [
        (handed_over, "handed to the service"),
        (pending - handed_over, pending_label.as_str()),
        (skipped, "skipped"),
        (failed - not_found, "failed"),
        (not_found, "not found"),
    ];

    let mut text = format!("{action}: {}", format_matched(tally.matched(), not_found));
    if done > 0 || !is_preview {
        text += &format!(", {done} {participle}");
    }
    for (count, label) in counts {
        if count > 0 {
            text += &format!(", {count} {label}");
        }
    }
    text
}

/// Formats the number that `--expect` takes. It includes unknown ids, which can't be said to match.
pub(super) fn format_matched(count: u64, not_found: u64) -> String {
    match not_found {
        0 => format!("{count} matched"),
        _ => counted(count, "id", "ids"),
    }
}

/// Suggests commands to check the change and to undo it. An operation with pending items cannot be
/// undone.
pub fn print_follow_up(
    console: &mut Console,
    action: ChangeAction,
    operation: Uuid,
    tally: ItemTally,
) {
    if tally.done == 0 {
        return;
    }

    console.abbreviate(IdSpace::Operations, [operation]);
    let them = if tally.done == 1 { "it" } else { "them" };
    let (check, purpose) = match action {
        action if action.runs_messages() || action == ChangeAction::Rebuild => (
            command!("operation watch {operation}"),
            format!("see what happens to {them}"),
        ),
        ChangeAction::Hold => (
            command!("dlq list --status on-hold"),
            "list all holds".to_owned(),
        ),
        // An unhold may have restored another hold, so nothing need be due.
        ChangeAction::Unhold => (
            command!("audit show {operation}"),
            format!("see what happens to {them}"),
        ),
        ChangeAction::RetryByService | ChangeAction::Sweep | ChangeAction::ReleaseCohort => (
            command!("dlq due"),
            format!("see when the service retries {them}"),
        ),
        _ => (
            command!("audit show {operation}"),
            "see the audit record".to_owned(),
        ),
    };
    console.suggest_in_any_format(NextStep::new(&check, purpose));

    let undo = match action {
        ChangeAction::Purge => command!("dlq restore {operation}"),
        action if action.can_be_undone() => command!("undo {operation}"),
        _ => return,
    };
    if tally.pending == 0 {
        console.suggest_in_any_format(NextStep::new(&undo, "undo this change"));
    }
}
