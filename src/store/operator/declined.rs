//! Finds out whether a person has already left dead letters out of a replay because of their order.

use uuid::Uuid;

use crate::domain::objection::ObjectionCode;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // A runbook's step has a parent. It doesn't count, because nobody decides anything by running a
    // job.
    ALL_DECLINED = ["
        SELECT count(DISTINCT i.dead_letter_id) = cardinality($ids::uuid[])
               AND coalesce(bool_or(i.code = $code), false)
        FROM whizbang_operator.items AS i
        JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
        WHERE i.dead_letter_id = ANY ($ids) AND i.result = 'skipped' AND o.parent_id IS NULL"];
}

/// Whether a person's change has skipped each of these, and some because their order is unknown.
/// The others usually wait behind those.
pub async fn were_all_declined(tx: &mut ReadTx<'_>, dead_letter_ids: Vec<Uuid>) -> Result<bool> {
    let query = statement(ALL_DECLINED)
        .param("ids", dead_letter_ids)
        .param("code", ObjectionCode::OrderUnknown.name());
    let (was_declined,) = tx.fetch_one("look up earlier replays", query).await?;
    Ok(was_declined)
}
