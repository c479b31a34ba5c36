//! Counts the rows that match a filter but are left out of a change, because it would do nothing to
//! them.

use super::MemberSelection;
use crate::domain::no_op::NoOpCounts;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, MATCHING, on_work_rows};

queries! {
    DEAD_LETTERS = [FILTERED_DEAD_LETTERS, MATCHING, "
        SELECT d.no_op, count(*) FROM matching AS d WHERE d.no_op IS NOT NULL GROUP BY d.no_op"],
        needs: ["wh_dead_letters"];

    WORK_ROWS = on_work_rows(concat!("
        SELECT p.no_op, count(*)
        FROM (SELECT ", include_str!("work_row_no_op.sql"), " AS no_op FROM passing AS p) AS p
        WHERE p.no_op IS NOT NULL
        GROUP BY p.no_op"));
}

pub async fn count_no_ops(
    tx: &mut ReadTx<'_>,
    members: &MemberSelection,
    admitted: &AdmittedRows,
) -> Result<NoOpCounts> {
    let query = match members {
        MemberSelection::DeadLetters(matching) => matching.bind(tx, DEAD_LETTERS, admitted),
        MemberSelection::WorkRows(rows) => rows.bind(tx, WORK_ROWS, admitted),
        _ => return Ok(NoOpCounts::default()),
    };
    let counts: Vec<(String, i64)> = tx
        .fetch_all("count the matches that need no change", query)
        .await?;

    // The query returns separate counts for each work table, so they have to be added up.
    let mut totals = Vec::new();
    for &state in members.no_ops() {
        let total: u64 = counts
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
