//! Writes operation records and the audit chain.

use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::domain::change::{ItemOutcome, ItemResult, ItemTally};
use crate::domain::operation::OperationState;
use crate::error::{Error, ExitStatus, Result};
use crate::store::column;
use crate::store::postgres::change::{AuditedTx, OperationSpec};
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    // Starts the record of an operation.
    START = ["
        INSERT INTO whizbang_operator.operations (
            operation_id, parent_id, action, service, actor, os_user, host, reason, ticket,
            selection, parameters, argv, tool_version, era, environment
        ) VALUES ($operation, $parent, $action, $service, $actor, $os_user, $host, $reason, $ticket,
        $selection, $parameters, $argv, $tool_version, $era, $environment)"];

    // Ends an operation that has no chunks. It is a separate statement because items cannot be
    // added afterwards.
    SETTLE = ["
        UPDATE whizbang_operator.operations AS o SET
            state = $state, settled_at = clock_timestamp(), error = $error,
            parameters = coalesce($new_parameters, o.parameters),
            matched = $matched, done = $done, skipped = $skipped, failed = $failed,
            pending = $pending
        WHERE o.operation_id = $operation"];

    SETTLE_ITEMS = [include_str!("operations/settle_items.sql")];
    RECORD_DONE = [include_str!("operations/record_done.sql")], needs: ["wh_dead_letters"];

    // Appends an operation's record to the audit chain.
    APPEND_AUDIT = ["SELECT whizbang_operator.append_audit($operation) AS sequence"];
}

// The contexts for error messages.
const RECORDING_TOTALS: &str = "record the totals";

/// Inserts the record of a new operation.
pub(in crate::store) async fn start(tx: &mut AuditedTx<'_>, spec: &OperationSpec) -> Result<()> {
    let service = tx.capabilities().service.clone();
    // A migration may find no service.
    let era = if service.is_empty() {
        String::new()
    } else {
        tx.capabilities().release.name()
    };

    let start = statement(START)
        .param("operation", spec.operation_id)
        .param("parent", spec.actor.parent_operation)
        .param("action", spec.action.name())
        .param("service", service)
        .param("actor", spec.actor.name.clone())
        .param("os_user", spec.actor.os_user.clone())
        .param("host", spec.actor.host.clone())
        .param("reason", spec.reason.clone())
        .param("ticket", spec.ticket.clone())
        .param(
            "selection",
            Json(spec.actor.add_second_environment(&spec.selection)),
        )
        .param("parameters", Json(spec.parameters.clone()))
        .param("argv", spec.argv.clone())
        .param("tool_version", env!("CARGO_PKG_VERSION"))
        .param("era", era)
        .param("environment", spec.actor.environment());

    tx.execute("start recording the change", start)
        .await
        .map_err(|error| to_audit_error(tx, error))?;
    tx.parameters_recorded = *tx.parameters() == spec.parameters;
    Ok(())
}

/// Records the outcomes, totals and audit link of an operation that ran entirely in this
/// transaction.
pub(super) async fn conclude(
    tx: &mut AuditedTx<'_>,
    ordinals: &[i32],
    outcomes: &[ItemOutcome],
) -> Result<()> {
    let tally = ItemTally::from_outcomes(outcomes);
    let state = if tally.done + tally.pending == 0 {
        &OperationState::Refused
    } else {
        &OperationState::Settled
    };
    settle_items(tx, ordinals, outcomes).await?;

    let totals = totals_statement(tx, tally, state, None);
    if tx.is_dry_run() {
        return write_totals(tx, totals).await;
    }

    append_audit_after(tx, totals.with_error_context(RECORDING_TOTALS)).await
}

/// Writes the outcomes of all items, the totals and the resolved options.
pub(in crate::store) async fn settle(
    tx: &mut AuditedTx<'_>,
    outcomes: &[ItemOutcome],
    state: &OperationState,
    error: Option<&str>,
) -> Result<()> {
    settle_items(tx, &ordinals(outcomes), outcomes).await?;
    let totals = totals_statement(tx, ItemTally::from_outcomes(outcomes), state, error);
    write_totals(tx, totals).await
}

/// Numbers items that were named explicitly, starting at 0.
pub(super) fn ordinals(outcomes: &[ItemOutcome]) -> Vec<i32> {
    (0..).take(outcomes.len()).collect()
}

fn totals_statement(
    tx: &AuditedTx<'_>,
    tally: ItemTally,
    state: &OperationState,
    error: Option<&str>,
) -> Statement {
    let count = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
    statement(SETTLE)
        .param("operation", tx.operation_id())
        // A constant is inlined, so the statement can share a round trip with the audit record.
        .param("state", <&'static str>::from(state))
        .param("error", error.map(str::to_owned))
        .param(
            "new_parameters",
            (!tx.parameters_recorded).then(|| Json(tx.parameters().clone())),
        )
        .param("matched", count(tally.matched()))
        .param("done", count(tally.done))
        .param("skipped", count(tally.skipped))
        .param("failed", count(tally.failed))
        .param("pending", count(tally.pending))
}

async fn write_totals(tx: &mut AuditedTx<'_>, totals: Statement) -> Result<()> {
    tx.execute(RECORDING_TOTALS, totals)
        .await
        .map(drop)
        .map_err(|error| to_audit_error(tx, error))
}

#[derive(Clone, Copy, Debug, Default, FromRow)]
pub(super) struct OperationTotals {
    pub done: i64,
    pub skipped: i64,
    pub failed: i64,
    pub pending: i64,
}

impl OperationTotals {
    pub(super) fn tally(&self) -> ItemTally {
        let count = |count: i64| u64::try_from(count).unwrap_or_default();
        ItemTally {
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
    outcomes: &[ItemOutcome],
) -> Result<()> {
    let (ordinals, outcomes): (Vec<i32>, Vec<&ItemOutcome>) = ordinals
        .iter()
        .copied()
        .zip(outcomes)
        .filter(|&(ordinal, _)| !tx.is_recorded(ordinal))
        .unzip();
    if ordinals.is_empty() {
        return Ok(());
    }
    write_items(tx, ordinals, outcomes).await
}

/// Fails if this role may not record results. Roll back afterwards.
pub async fn require_privileges(tx: &mut AuditedTx<'_>) -> Result<()> {
    write_items(tx, Vec::new(), Vec::new()).await?;
    let totals = totals_statement(tx, ItemTally::default(), &OperationState::Refused, None);
    write_totals(tx, totals).await
}

async fn write_items(
    tx: &mut AuditedTx<'_>,
    ordinals: Vec<i32>,
    outcomes: Vec<&ItemOutcome>,
) -> Result<()> {
    let targets = column(&outcomes, |outcome| outcome.target.as_ref());
    let settle = statement(SETTLE_ITEMS)
        .param("operation", tx.operation_id())
        .param("ordinals", ordinals)
        .param(
            "requested_ids",
            column(&outcomes, |outcome| outcome.requested_id.clone()),
        )
        .param(
            "source_tables",
            column(&outcomes, |outcome| source_table(outcome)),
        )
        .param(
            "messages",
            column(&targets, |&target| Some(target?.message_id)),
        )
        .param(
            "dead_letters",
            column(&targets, |&target| target?.dead_letter_id),
        )
        .param("streams", column(&targets, |&target| target?.stream_id))
        .param(
            "results",
            column(&outcomes, |outcome| outcome.result.name().to_owned()),
        )
        .param("codes", column(&outcomes, |outcome| outcome.code.clone()))
        .param(
            "result_messages",
            column(&outcomes, |outcome| outcome.recorded_message()),
        )
        .param(
            "after_images",
            column(&outcomes, |outcome| Json(&outcome.after)),
        )
        .param("chunk", tx.chunk());

    tx.execute("record the results", settle)
        .await
        .map_err(|error| to_audit_error(tx, error))?;
    Ok(())
}

fn source_table(outcome: &ItemOutcome) -> Option<String> {
    outcome
        .target
        .as_ref()
        .map(|target| target.source_table.to_string())
}

/// Fully records done items, with their dead letters as before-images. Call this before changing
/// the dead letters. A missing dead letter is a bug (70).
pub async fn record_done(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, Uuid, &ItemOutcome)],
) -> Result<()> {
    let outcomes = column(items, |&(.., outcome)| outcome);
    let record = statement(RECORD_DONE)
        .param("operation", tx.operation_id())
        .param("ordinals", column(items, |&(ordinal, ..)| ordinal))
        .param("dead_letters", column(items, |&(_, id, _)| id))
        .param(
            "requested_ids",
            column(&outcomes, |outcome| outcome.requested_id.clone()),
        )
        .param(
            "source_tables",
            column(&outcomes, |outcome| source_table(outcome)),
        )
        .param(
            "result_messages",
            column(&outcomes, |outcome| outcome.recorded_message()),
        )
        .param(
            "after_images",
            column(&outcomes, |outcome| Json(&outcome.after)),
        )
        .param("chunk", tx.chunk());

    let recorded_count = tx
        .execute("record the results", record)
        .await
        .map_err(|error| to_audit_error(tx, error))?;
    if recorded_count != items.len() as u64 {
        return Err(Error::bug(
            "a completed item's dead letter no longer exists",
        ));
    }

    tx.mark_recorded(items.iter().map(|(ordinal, ..)| *ordinal));
    Ok(())
}

/// Settles an operation, as failed if any of its items has.
pub(super) async fn settle_by_outcomes(
    tx: &mut AuditedTx<'_>,
    outcomes: &[ItemOutcome],
) -> Result<()> {
    let has_failure = outcomes
        .iter()
        .any(|outcome| outcome.result == ItemResult::Failed);
    let state = if has_failure {
        &OperationState::Failed
    } else {
        &OperationState::Settled
    };

    settle(tx, outcomes, state, None).await
}

/// Appends to the audit chain. The chain's lock must be the last that the transaction takes.
pub(in crate::store) async fn append_audit(tx: &mut AuditedTx<'_>) -> Result<()> {
    append_audit_after(tx, statement(NOTHING)).await
}

/// In one round trip, runs `last_write` and appends to the audit chain.
async fn append_audit_after(tx: &mut AuditedTx<'_>, last_write: Statement) -> Result<()> {
    let append = statement(APPEND_AUDIT).param("operation", tx.operation_id());
    tx.batch("write the audit record", [last_write, append])
        .await
        .map_err(|error| to_audit_error(tx, error))?;
    tx.has_audit_record = true;
    Ok(())
}

/// Turns a generic failure into an audit failure. Errors with a specific exit code keep it.
pub(super) fn to_audit_error(tx: &AuditedTx<'_>, error: Error) -> Error {
    match error.status() {
        ExitStatus::Failed | ExitStatus::Bug => Error::new(
            ExitStatus::Audit,
            format!(
                "the audit record could not be written; {}",
                tx.rollback_summary()
            ),
        )
        .because(error),
        _ => error,
    }
}
