//! Expands a short id to the full ids that begin or end with it.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::ids::{IdSpace, ShortId};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::Store;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    DEAD_LETTERS = [include_str!("short_ids/dead_letters.sql")];
    MESSAGES = [include_str!("short_ids/messages.sql")];

    OPERATIONS = ["
        SELECT o.operation_id AS id, 'operation: ' || o.action AS kind
        FROM whizbang_operator.operations AS o
        WHERE o.operation_id::text LIKE ANY ($patterns) ORDER BY 1 LIMIT $limit"];

    FINDINGS = ["
        SELECT f.finding_id AS id, 'finding: ' || f.invariant AS kind
        FROM whizbang_operator.findings AS f
        WHERE f.finding_id::text LIKE ANY ($patterns) ORDER BY 1 LIMIT $limit"];
}

/// The maximum number of candidates that one search returns.
pub const MAX_CANDIDATES: usize = 10;

/// A search reads every row, which takes about a fifth of a second for this many.
const MAX_ROWS_OF_QUICK_SEARCH: i64 = 200_000;

#[derive(Clone, Debug, FromRow)]
pub struct ShortIdCandidate {
    pub id: Uuid,
    pub kind: String,
}

/// Finds the ids that match `short`. No index supports this search, so it returns `None` if it
/// takes longer than `timeout`.
pub async fn find_candidates(
    tx: &mut ReadTx<'_>,
    space: IdSpace,
    short: &ShortId,
    timeout: Duration,
) -> Result<Option<Vec<ShortIdCandidate>>> {
    let query = match space {
        IdSpace::DeadLetters => DEAD_LETTERS,
        IdSpace::Messages => MESSAGES,
        IdSpace::Operations if tx.capabilities().operations_readable => OPERATIONS,
        IdSpace::Findings if tx.capabilities().has_audit_log() => FINDINGS,
        IdSpace::Operations | IdSpace::Findings | IdSpace::Sagas => return Ok(Some(Vec::new())),
    };

    let search = statement(query)
        .param("patterns", short.like_patterns().to_vec())
        .param("limit", MAX_CANDIDATES as i64);
    tx.fetch_with_timeout(Some(timeout), "search for the short id", search)
        .await
}

/// The spaces that are too large to search quickly, according to the statistics of the services
/// that were read so far.
pub fn slow_spaces(store: &Store) -> impl Iterator<Item = IdSpace> {
    let dead_letters = store.estimated_rows("wh_dead_letters");
    let queued: i64 = WorkTable::ALL
        .iter()
        .map(|table| store.estimated_rows(table.wh_name()))
        .sum();

    [
        (IdSpace::DeadLetters, dead_letters),
        (IdSpace::Messages, dead_letters + queued),
    ]
    .into_iter()
    .filter(|(_, rows)| *rows > MAX_ROWS_OF_QUICK_SEARCH)
    .map(|(space, _)| space)
}
