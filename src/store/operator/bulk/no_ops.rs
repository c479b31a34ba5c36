//! Counts the matches of a filter that a change leaves out, because it has nothing to do for them.

use super::MemberSelection;
use crate::domain::no_op::NoOpCounts;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::fragments::{MATCHING, PASSING, on_work_rows};

queries! {
    DEAD_LETTERS = [PASSING, MATCHING, "
        SELECT d.no_op, count(*) FROM matching AS d WHERE d.no_op IS NOT NULL GROUP BY d.no_op"],
        needs: ["wh_dead_letters"];

    WORK_ROWS = on_work_rows(concat!("
        SELECT p.no_op, count(*)
        FROM (SELECT ", include_str!("work_row_no_op.sql"), " AS no_op FROM passing AS p) AS p
        WHERE p.no_op IS NOT NULL
        GROUP BY p.no_op"));
}

pub async fn count_no_ops(tx: &mut ReadTx<'_>, members: &MemberSelection) -> Result<NoOpCounts> {
    let count = match members {
        MemberSelection::DeadLetters(letters) => letters.bind(tx, DEAD_LETTERS).await?,
        MemberSelection::WorkRows(rows) => rows.bind(tx, WORK_ROWS).await?,
        _ => return Ok(NoOpCounts::default()),
    };
    let found: Vec<(String, i64)> = tx
        .rows("count the matches that need no change", count)
        .await?;

    // Each work table has rows of its own in the result.
    let mut totals = Vec::new();
    for &state in members.no_ops() {
        let total: u64 = found
            .iter()
            .filter(|(name, _)| name == state.name())
            .map(|(_, count)| count.unsigned_abs())
            .sum();
        if total > 0 {
            totals.push((state, total));
        }
    }
    Ok(NoOpCounts(totals))
}
