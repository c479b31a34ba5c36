//! Expands a short id to the full ids that begin or end with it.

use std::time::Duration;

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::ids::ShortId;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    MESSAGES = [include_str!("short_ids/messages.sql")];

    // $1 patterns (LIKE)  $2 limit
    OPERATIONS = ["
        SELECT o.operation_id AS id, 'operation: ' || o.action AS kind
        FROM whizbang_operator.operations AS o
        WHERE o.operation_id::text LIKE ANY ($1) ORDER BY 1 LIMIT $2"];

    // $1 patterns (LIKE)  $2 limit
    FINDINGS = ["
        SELECT f.finding_id AS id, 'finding: ' || f.invariant AS kind
        FROM whizbang_operator.findings AS f
        WHERE f.finding_id::text LIKE ANY ($1) ORDER BY 1 LIMIT $2"];
}

/// The maximum number of candidates that one search returns.
pub const MAX_CANDIDATES: usize = 10;

/// The things that an id can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdSpace {
    /// Dead letters, queued messages and their streams.
    Messages,
    Operations,
    Findings,
}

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
        IdSpace::Messages => MESSAGES,
        IdSpace::Operations if tx.capabilities().operations_readable => OPERATIONS,
        IdSpace::Findings if tx.capabilities().has_findings => FINDINGS,
        IdSpace::Operations | IdSpace::Findings => return Ok(Some(Vec::new())),
    };

    let search = statement(query)
        .bind(short.like_patterns().to_vec())
        .bind(MAX_CANDIDATES as i64);
    tx.fetch_with_timeout(Some(timeout), "search for the short id", search)
        .await
}
