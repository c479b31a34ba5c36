//! Lists the dead letters that the service will recover automatically.

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::filter::DeadLetterFilter;
use crate::domain::status_filter::StatusFilter;
use crate::error::Result;
use crate::store::postgres::read::{DecodedRow, ReadTx, columns};
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::filters::{self, FilterContext};
use crate::store::service::fragments::FILTERED_DEAD_LETTERS;
use crate::store::service::partial_reads;

queries! {
    DUE = [FILTERED_DEAD_LETTERS, include_str!("due/due.sql")], needs: ["wh_dead_letters"];
}

/// The sort key of a due dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DuePosition {
    pub due_at: Instant,
    pub dead_letter_id: Uuid,
}

columns!(DuePosition {
    due_at,
    dead_letter_id
});

/// Lists the matching dead letters that the service will recover automatically (facts §3.1),
/// soonest first. The filter's signatures and verdicts are not applied.
///
/// `after` is the position at which the previous page ended, and whether a row at that position is
/// included.
pub async fn list(
    tx: &mut ReadTx<'_>,
    filter: &DeadLetterFilter,
    after: Option<(DuePosition, bool)>,
    limit: i64,
) -> Result<Vec<(DuePosition, DecodedRow<DeadLetter>)>> {
    // `DUE` checks what is due, so this filter is used only to choose which part of a very large
    // table to read.
    let mut open_filter = filter.clone();
    if open_filter.statuses.is_empty() {
        open_filter.statuses = vec![StatusFilter::WILL_BE_RETRIED];
    }
    let is_partial = partial_reads::narrow_dead_letters(tx, &open_filter).await?;
    if is_partial {
        partial_reads::note_omission(tx, "older dead letters that may be due sooner, or overdue,");
    }

    let list = filters::bind_dead_letter_filter(
        DUE,
        filter,
        &AdmittedRows::ANY,
        FilterContext::from_tx(tx),
    )
    .param("after_time", after.map(|(position, _)| position.due_at))
    .param(
        "after_id",
        after.map(|(position, _)| position.dead_letter_id),
    )
    .param("inclusive", after.is_some_and(|(_, inclusive)| inclusive))
    .param("limit", limit);

    tx.fetch_keyed("list the dead letters that are due", "dead_letter_id", list)
        .await
}
