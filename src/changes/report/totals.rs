//! Reports a change from its totals, if its items can't be read afterwards.

use uuid::Uuid;

use crate::changes::HANDED_OVER;
use crate::domain::change::{ItemResult, ItemTally};
use crate::error::Error;
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::store::operator::bulk::ResultGroup;

/// Makes a group without a reason for each result. `handed_over_count` of the changed items are
/// known to have been left to the service.
pub fn groups_from_totals(tally: ItemTally, handed_over_count: u64) -> Vec<ResultGroup> {
    let counts = [
        (
            ItemResult::Done,
            None,
            tally.done.saturating_sub(handed_over_count),
        ),
        (ItemResult::Done, Some(HANDED_OVER), handed_over_count),
        (ItemResult::Failed, None, tally.failed),
        (ItemResult::Pending, None, tally.pending),
        (ItemResult::Skipped, None, tally.skipped),
    ];

    let groups = counts.into_iter().filter(|(.., count)| *count > 0);
    groups
        .map(|(result, code, count)| ResultGroup {
            result: result.into(),
            code: code.map(str::to_owned),
            count: count.cast_signed(),
            message: None,
            is_shared: false,
        })
        .collect()
}

pub fn warn_about_missing_details(console: &mut Console, operation: Uuid, error: &Error) {
    console.warn(&format!(
        "only the totals are shown, and {} has the items: {}",
        command!("audit show {operation}"),
        error.message_with_causes()
    ));
}
