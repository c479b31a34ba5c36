//! The first members of an operation, which are done before all others; and how much waits for the workers.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::{ReadTx, statement};
use crate::store::postgres::session::Store;
use crate::store::service::dead_letters::ERROR_TEXT;
use crate::store::service::filters::on_inbox;

#[derive(FromRow)]
struct Candidate {
    ordinal: i32,
    text: Option<String>,
}

/// How far the canary of an operation is.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct Canary {
    /// Its members that are left to do.
    pub left_to_do: i64,
    /// The messages that were let run.
    pub done: i64,
    /// Whether anything behind it was begun: then it has passed.
    pub passed: bool,
    /// The ordinal below which another canary comes.
    pub first: i32,
}

/// Puts `count` members of the operation of the transaction before all others: each the first of its stream, over as many
/// signatures as there are. Gives how many there are.
///
/// # Errors
/// What the database runs into.
pub async fn choose_canary(tx: &mut AuditedTx<'_>, count: u32) -> Result<usize> {
    let count = count as usize;
    let mut by_signature: BTreeMap<Option<ErrorSignature>, Vec<i32>> = BTreeMap::new();
    let find = statement(sql!("record/bulk/canary_candidates.sql")).bind(tx.operation_id()).bind(ERROR_TEXT);
    tx.each("look for a canary", find, |row: Candidate| {
        let found = by_signature.entry(row.text.as_deref().and_then(signature)).or_default();
        if found.len() < count {
            found.push(row.ordinal);
        }
    })
    .await?;
    let mut chosen: Vec<i32> = Vec::new();
    let most = by_signature.values().map(Vec::len).max().unwrap_or(0);
    for nth in 0..most {
        chosen.extend(by_signature.values().filter_map(|ordinals| ordinals.get(nth).copied()));
    }
    chosen.truncate(count);
    chosen.sort_unstable();
    let found = chosen.len();
    let move_them = statement(sql!("record/bulk/to_front.sql")).bind(tx.operation_id()).bind(chosen);
    tx.execute("put the canary in front", move_them).await?;
    Ok(found)
}

/// How far the canary of an operation is that is below an ordinal: 0, or the first of one that was there before.
///
/// # Errors
/// What the database runs into.
pub async fn canary(tx: &mut ReadTx<'_>, operation: Uuid, below: i32) -> Result<Canary> {
    tx.row("look at the canary", statement(sql!("record/bulk/canary.sql")).bind(operation).bind(below)).await
}

impl Store {
    /// Chooses a canary for an operation that was planned without; see [`choose_canary`].
    ///
    /// # Errors
    /// What the database runs into.
    pub async fn choose_canary(&mut self, request: &Request, count: u32) -> Result<usize> {
        let chosen = self.transact(request, Mode::Apply, async |tx| choose_canary(tx, count).await).await;
        chosen.map_err(Into::into)
    }
}

#[derive(FromRow)]
struct Waiting {
    waiting: i64,
}

/// The number of rows that wait for a worker now in the work table that has most of them; not counted beyond `limit`.
///
/// # Errors
/// What the database runs into.
pub async fn waiting(tx: &mut ReadTx<'_>, limit: i64) -> Result<i64> {
    let split = tx.capabilities().split_inbox();
    let count = statement(on_inbox!(split, sql!("record/bulk/waiting.sql"))).bind(limit);
    let counted: Waiting = tx.row("count what waits", count).await?;
    Ok(counted.waiting)
}

/// Keeps how many members a plan found ready, of those that it looked at.
///
/// # Errors
/// What the database runs into.
pub async fn keep_judgement(tx: &mut AuditedTx<'_>, judged: i64, ready: i64) -> Result<()> {
    let keep = statement(sql!("record/bulk/judged.sql")).bind(tx.operation_id()).bind(judged).bind(ready);
    tx.execute("keep the judgement", keep).await.map(drop)
}
