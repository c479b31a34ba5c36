//! Writes operation records and the audit chain.

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::domain::change::{ItemResult, Outcome, Tally, Target};
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::{AuditedTx, Request};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

impl AuditedTx<'_> {
    /// Fetches the transaction id, in case the commit is lost. Call this before locking the audit chain.
    pub(super) async fn learn_xid(&mut self) -> Result<()> {
        self.xid = Some(transaction_id(self).await?);
        Ok(())
    }
}

pub(in crate::store) async fn start(tx: &mut AuditedTx<'_>, request: &Request) -> Result<()> {
    let service = tx.capabilities().service.clone();
    // A migration may find no service.
    let era = if service.is_empty() { "" } else { tx.capabilities().era() };
    let start = statement(sql!("record/operations/start.sql"))
        .bind(request.operation_id)
        .bind(request.actor.within)
        .bind(request.action.name())
        .bind(service)
        .bind(request.actor.name.clone())
        .bind(request.actor.os_user.clone())
        .bind(request.actor.host.clone())
        .bind(request.reason.clone())
        .bind(request.ticket.clone())
        .bind(Json(request.selection.clone()))
        .bind(Json(request.parameters.clone()))
        .bind(request.argv.clone())
        .bind(env!("CARGO_PKG_VERSION"))
        .bind(era)
        .bind(request.actor.environment.clone());
    tx.execute("begin the record of the change", start)
        .await
        .map(drop)
        .map_err(|error| audit_failure(tx, error))
}

/// Records the outcomes, totals and audit link of an operation that ran entirely in this transaction.
pub(super) async fn conclude(tx: &mut AuditedTx<'_>, ordinals: &[i32], outcomes: &[Outcome]) -> Result<()> {
    let tally = Tally::of(outcomes);
    let state = if tally.done + tally.pending == 0 { "refused" } else { "settled" };
    settle_items(tx, ordinals, outcomes).await?;
    settle_totals(tx, tally, state, None).await?;
    if !tx.is_dry_run() {
        append_audit(tx).await?;
    }
    Ok(())
}

/// Writes the outcomes of all items, the totals and the resolved options.
pub(in crate::store) async fn settle(
    tx: &mut AuditedTx<'_>,
    outcomes: &[Outcome],
    state: &str,
    error: Option<&str>,
) -> Result<()> {
    settle_items(tx, &places(outcomes), outcomes).await?;
    settle_totals(tx, Tally::of(outcomes), state, error).await
}

/// The ordinals of items that were named explicitly.
pub(super) fn places(outcomes: &[Outcome]) -> Vec<i32> {
    (0..).take(outcomes.len()).collect()
}

async fn settle_totals(tx: &mut AuditedTx<'_>, tally: Tally, state: &str, error: Option<&str>) -> Result<()> {
    let count = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
    let settle = statement(sql!("record/operations/settle.sql"))
        .bind(tx.operation_id())
        .bind(state.to_owned())
        .bind(error.map(str::to_owned))
        .bind(Json(tx.parameters().clone()))
        .bind(count(tally.matched()))
        .bind(count(tally.done))
        .bind(count(tally.skipped))
        .bind(count(tally.failed))
        .bind(count(tally.pending));
    tx.execute("record the totals", settle).await.map(drop).map_err(|error| audit_failure(tx, error))
}

#[derive(Clone, Copy, Debug, Default, FromRow)]
pub(super) struct Totals {
    pub done: i64,
    pub skipped: i64,
    pub failed: i64,
    pub pending: i64,
}

impl Totals {
    pub(super) fn tally(&self) -> Tally {
        let count = |count: i64| u64::try_from(count).unwrap_or_default();
        Tally {
            done: count(self.done),
            skipped: count(self.skipped),
            failed: count(self.failed),
            pending: count(self.pending),
        }
    }
}

/// Writes the outcomes of items, skipping those that are already fully recorded.
pub(super) async fn settle_items(
    tx: &mut AuditedTx<'_>,
    ordinals: &[i32],
    outcomes: &[Outcome],
) -> Result<()> {
    let all = ordinals.iter().copied().zip(outcomes);
    let items: Vec<(i32, &Outcome)> = all.filter(|(ordinal, _)| !tx.is_recorded(*ordinal)).collect();
    if items.is_empty() {
        return Ok(());
    }
    let target = |pick: fn(&Target) -> Option<Uuid>| -> Vec<Option<Uuid>> {
        items.iter().map(|(_, outcome)| outcome.target.as_ref().and_then(pick)).collect()
    };
    let table =
        |(_, outcome): &(i32, &Outcome)| outcome.target.as_ref().map(|target| target.source_table.clone());
    let settle = statement(sql!("record/operations/settle_items.sql"))
        .bind(tx.operation_id())
        .bind(items.iter().map(|(ordinal, _)| *ordinal).collect::<Vec<_>>())
        .bind(items.iter().map(|(_, outcome)| outcome.named.clone()).collect::<Vec<_>>())
        .bind(items.iter().map(table).collect::<Vec<_>>())
        .bind(target(|target| Some(target.message_id)))
        .bind(target(|target| target.dead_letter_id))
        .bind(target(|target| target.stream_id))
        .bind(items.iter().map(|(_, outcome)| outcome.result.name().to_owned()).collect::<Vec<_>>())
        .bind(items.iter().map(|(_, outcome)| outcome.code.clone()).collect::<Vec<_>>())
        .bind(items.iter().map(|(_, outcome)| outcome.message.clone()).collect::<Vec<_>>())
        .bind(items.iter().map(|&(_, outcome)| Json(&outcome.after)).collect::<Vec<Json<&Value>>>())
        .bind(tx.chunk());
    tx.execute("record the results", settle).await.map(drop).map_err(|error| audit_failure(tx, error))
}

/// Fully records done items, with their dead letters as before-images. Call this before changing the dead letters. A
/// missing one is a bug (70).
pub async fn record_done(tx: &mut AuditedTx<'_>, items: &[(i32, Uuid, &Outcome)]) -> Result<()> {
    let table = |(.., outcome): &(i32, Uuid, &Outcome)| {
        outcome.target.as_ref().map(|target| target.source_table.clone())
    };
    let record = statement(sql!("record/operations/record_done.sql"))
        .bind(tx.operation_id())
        .bind(items.iter().map(|(ordinal, ..)| *ordinal).collect::<Vec<_>>())
        .bind(items.iter().map(|(_, id, _)| *id).collect::<Vec<_>>())
        .bind(items.iter().map(|(.., outcome)| outcome.named.clone()).collect::<Vec<_>>())
        .bind(items.iter().map(table).collect::<Vec<_>>())
        .bind(items.iter().map(|(.., outcome)| outcome.message.clone()).collect::<Vec<_>>())
        .bind(items.iter().map(|&(.., outcome)| Json(&outcome.after)).collect::<Vec<Json<&Value>>>())
        .bind(tx.chunk());
    let recorded =
        tx.execute("record the results", record).await.map_err(|error| audit_failure(tx, error))?;
    if recorded != items.len() as u64 {
        return Err(Error::bug("an item was done whose dead letter is gone"));
    }
    tx.mark_recorded(items.iter().map(|(ordinal, ..)| *ordinal));
    Ok(())
}

/// Ends an operation that was committed as running, with its audit record.
pub(in crate::store) async fn end(tx: &mut AuditedTx<'_>, outcomes: &[Outcome]) -> Result<()> {
    let failed = outcomes.iter().any(|outcome| outcome.result == ItemResult::Failed);
    settle(tx, outcomes, if failed { "failed" } else { "settled" }, None).await?;
    append_audit(tx).await.map(drop)
}

/// Appends to the audit chain. The chain's lock must be the last that the transaction takes.
pub(in crate::store) async fn append_audit(tx: &mut AuditedTx<'_>) -> Result<i64> {
    tx.learn_xid().await?;
    let append = statement(sql!("record/operations/append_audit.sql")).bind(tx.operation_id());
    let record: Sequence =
        tx.row("write the audit record", append).await.map_err(|error| audit_failure(tx, error))?;
    Ok(record.sequence)
}

#[derive(FromRow)]
struct Sequence {
    sequence: i64,
}

#[derive(FromRow)]
struct Transaction {
    xid: String,
}

/// The id to pass to [`transaction_status`].
pub(super) async fn transaction_id(tx: &mut AuditedTx<'_>) -> Result<String> {
    let current = statement(sql!("record/operations/transaction_id.sql"));
    let transaction: Transaction = tx.row("learn the transaction's id", current).await?;
    Ok(transaction.xid)
}

#[derive(FromRow)]
struct TransactionStatus {
    status: Option<String>,
}

/// Returns `committed`, `aborted` or `in progress`, or `None` if the server no longer knows the transaction.
pub(super) async fn transaction_status(tx: &mut ReadTx<'_>, xid: &str) -> Result<Option<String>> {
    let status = statement(sql!("record/operations/transaction_status.sql")).bind(xid.to_owned());
    let fate: TransactionStatus = tx.row("learn what became of the change", status).await?;
    Ok(fate.status)
}

/// Turns a generic failure into an audit failure. Errors with a specific exit code keep it.
pub(super) fn audit_failure(tx: &AuditedTx<'_>, error: Error) -> Error {
    match error.status() {
        ExitStatus::Failed | ExitStatus::Bug => {
            Error::new(ExitStatus::Audit, format!("the audit record could not be written; {}", tx.lost()))
                .because(error)
        }
        _ => error,
    }
}
