//! Runs changes in transactions that cannot commit without their audit record.

use serde_json::Value;
use uuid::Uuid;

use super::bulk::{self, SavedPlan};
use super::lock_holders::LockWaiter;
use super::lost_commit::CommitScope;
use super::operations;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::operation::OperationState;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::failure::{convert_error, needs_approver};
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::service::read::require_service;
use crate::store::service::schema::privileges;
use crate::store::service::writes::stream_holds::{self, PostponedRows};
use crate::store::service::writes::wakeups;

/// The outcomes of a finished operation.
#[derive(Clone, Debug)]
pub struct OperationResult {
    pub operation_id: Uuid,
    pub outcomes: Vec<ItemOutcome>,
}

impl OperationResult {
    pub fn tally(&self) -> ItemTally {
        ItemTally::from_outcomes(&self.outcomes)
    }
}

/// How to continue an operation after the work of its first transaction.
#[derive(Clone, Debug)]
pub enum TxDecision<T> {
    /// Save the operation's members as a plan, for [`Store::process_chunk`].
    SavePlan(T),
    /// All items were handled in this transaction. Holds their ordinals and outcomes.
    Done(Vec<i32>, Vec<ItemOutcome>),
    /// Roll back, and record nothing.
    RollBack(T),
}

/// The result of an operation's first transaction.
#[derive(Debug)]
pub enum TxResult<T> {
    Planned(SavedPlan, T),
    Done(OperationResult),
    /// No operation was recorded. Holds the value of [`TxDecision::RollBack`].
    RolledBack(T),
    /// The policy requires an approver for a change of this size, so it was rolled back. Holds the
    /// refusal.
    NeedsApprover(Error),
}

impl TxResult<()> {
    /// The result of work that always performs the whole operation.
    pub fn into_done(self) -> Result<OperationResult> {
        match self {
            Self::Done(result) => Ok(result),
            Self::NeedsApprover(refusal) => Err(refusal),
            Self::Planned(..) | Self::RolledBack(()) => {
                Err(Error::bug("an operation did not complete"))
            }
        }
    }
}

impl Store {
    /// Starts an operation. `work` either performs all of it, or chooses members that are saved as
    /// a plan.
    ///
    /// The changes, outcomes and audit record commit together. A dry run does the same and rolls
    /// back, and an operation without items leaves no trace. If `work` fails, everything is rolled
    /// back, and the failure is recorded for items that were named explicitly.
    ///
    /// Fails with schema (exit code 7) without our schema, and with audit (11) if the record cannot
    /// be written. If the connection is lost, the error (exit code 8) says whether the change was
    /// committed.
    pub async fn start_operation<T>(
        &mut self,
        spec: &OperationSpec,
        mode: CommitMode,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<TxDecision<T>>,
    ) -> Result<TxResult<T>> {
        let attempt = async |tx: &mut AuditedTx<'_>| {
            operations::start(tx, spec).await?;
            let decision = work(tx).await?;
            record_decision(tx, decision, mode).await
        };

        match self.transact(spec, mode, attempt).await {
            Ok(result) => Ok(result),
            Err(TxFailure::Work(error)) if needs_approver(&error) => {
                Ok(TxResult::NeedsApprover(error))
            }
            Err(TxFailure::Work(error))
                if mode == CommitMode::Apply
                    && !spec.requested_ids.is_empty()
                    && should_record_failure(&error) =>
            {
                if self.record_failure(spec, &error).await.is_err() {
                    let _ = self.rollback().await;
                    return Err(error.hint("this failure could not be recorded in the audit log"));
                }
                Err(error)
            }
            Err(TxFailure::Work(error) | TxFailure::Commit(error)) => Err(error),
        }
    }

    /// Like [`start_operation`](Self::start_operation), for `work` that always performs the whole
    /// operation.
    pub async fn run_operation(
        &mut self,
        spec: &OperationSpec,
        mode: CommitMode,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<Vec<ItemOutcome>>,
    ) -> Result<OperationResult> {
        let perform = async |tx: &mut AuditedTx<'_>| {
            let outcomes = work(tx).await?;
            Ok(TxDecision::<()>::Done(
                operations::ordinals(&outcomes),
                outcomes,
            ))
        };

        self.start_operation(spec, mode, perform).await?.into_done()
    }

    /// Runs `work` and commits, or rolls back in a dry run. This writes no audit record, so `work`
    /// must write any that is needed.
    pub(super) async fn transact<T>(
        &mut self,
        spec: &OperationSpec,
        mode: CommitMode,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<T>,
    ) -> Result<T, TxFailure> {
        self.transact_with(TxAccess::Write, spec, mode, work).await
    }

    /// Like [`transact`](Self::transact), with a choice of isolation.
    pub(super) async fn transact_with<T>(
        &mut self,
        access: TxAccess,
        spec: &OperationSpec,
        mode: CommitMode,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<T>,
    ) -> Result<T, TxFailure> {
        match self.try_transact(access, spec, mode, work).await {
            Ok(TxEnd::Finished(value)) => Ok(value),
            Ok(TxEnd::InDoubt {
                error,
                scope,
                has_audit_record: true,
            }) => {
                let error = self.explain_lost_commit(spec, scope, &error).await;
                Err(TxFailure::Commit(error))
            }
            Ok(TxEnd::InDoubt { error, .. }) => Err(TxFailure::Work(error)),
            Err(error) => {
                // The rollback may fail too, if the connection is gone. The first error is the one
                // to report.
                let _ = self.rollback().await;
                let error = self.with_missing_grants(spec.action, error).await;
                let waiter = LockWaiter::Operation(spec.operation_id);
                Err(TxFailure::Work(self.with_lock_holders(waiter, error).await))
            }
        }
    }

    /// Adds the missing grants to a permission error, as hints. A new release of the service's
    /// functions may need more than before.
    async fn with_missing_grants(&mut self, action: ChangeAction, mut error: Error) -> Error {
        if error.status() != ExitStatus::Forbidden {
            return error;
        }

        let missing_grants = self
            .read(async |tx| privileges::fetch_missing_grants(tx, action.name()).await)
            .await
            .unwrap_or_default();
        if !missing_grants.is_empty() && self.is_requester().await.unwrap_or_default() {
            return error.hint(
                "this command can't be sent to a runner, so it needs a role with direct access",
            );
        }

        for grant in missing_grants {
            error = error.hint(format!("ask the schema owner to run `{grant}`"));
        }
        error
    }

    /// Runs `work` in a transaction and ends it. After an error, the caller must roll back.
    async fn try_transact<T>(
        &mut self,
        access: TxAccess,
        spec: &OperationSpec,
        mode: CommitMode,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<T>,
    ) -> Result<TxEnd<T>> {
        self.require_full_view()?;
        let schema = self.scope().single_schema()?.map(str::to_owned);
        let progress = self.progress();
        let trial_memory = self.trial_memory();
        let timeouts = self.timeouts();

        let read = self.begin(schema.as_deref(), access).await?;
        progress.mark_changing(spec.operation_id);

        let mut tx = AuditedTx::new(read, spec, mode);
        tx.trial_memory = trial_memory;
        require_service(tx.capabilities(), schema.as_deref())?;
        tx.capabilities().require_audit_log_for(spec.action)?;

        let value = work(&mut tx).await?;
        tx.flush("finish the change").await?;

        if tx.mode == CommitMode::DryRun {
            tx.read
                .channel
                .execute("SET CONSTRAINTS ALL IMMEDIATE")
                .await
                .map_err(|error| convert_error("check the constraints", error))?;
            self.rollback().await?;
            return Ok(TxEnd::Finished(value));
        }

        let postponed = stream_holds::postpone(&mut tx).await?;

        progress.mark_committing();
        tx.read.wait.set_task("commit the change");
        let committed = tx.read.channel.execute("COMMIT").await;
        let has_audit_record = tx.has_audit_record;
        if let Err(error) = committed {
            let CommitFailure { error, in_doubt } = CommitFailure::new(error);
            let scope = match progress.unfinished() {
                Some(_) => CommitScope::Step,
                None if tx.saves_plan => CommitScope::Plan,
                None => CommitScope::Change,
            };
            return if in_doubt {
                Ok(TxEnd::InDoubt {
                    error,
                    scope,
                    has_audit_record,
                })
            } else {
                Err(error)
            };
        }

        if spec.action.changes_the_service() {
            wakeups::send_queued(&mut tx, timeouts).await;
        }

        // The change is committed, and the rows become due by themselves if this fails.
        if !postponed.is_empty() && self.resume_streams(spec, &postponed).await.is_err() {
            let _ = self.rollback().await;
        }
        progress.mark_closed();
        Ok(TxEnd::Finished(value))
    }

    /// Releases the streams that a committed transaction held. This needs no audit record, because
    /// it leaves their rows as they were before that transaction.
    async fn resume_streams(
        &mut self,
        spec: &OperationSpec,
        postponed: &PostponedRows,
    ) -> Result<()> {
        let schema = self.scope().single_schema()?.map(str::to_owned);
        let read = self.begin(schema.as_deref(), TxAccess::Write).await?;
        let mut tx = AuditedTx::new(read, spec, CommitMode::Apply);
        stream_holds::resume(&mut tx, postponed).await?;

        tx.read
            .channel
            .execute("COMMIT")
            .await
            .map_err(|error| convert_error("release the streams", error))
    }

    /// Records a failed change in a separate transaction.
    async fn record_failure(&mut self, spec: &OperationSpec, error: &Error) -> Result<()> {
        let schema = self.scope().single_schema()?.map(str::to_owned);
        let read = self.begin(schema.as_deref(), TxAccess::Write).await?;
        let mut tx = AuditedTx::new(read, spec, CommitMode::Apply);
        operations::start(&mut tx, spec).await?;

        let failed_outcome = |requested_id: &String| ItemOutcome {
            code: Some("operation-failed".to_owned()),
            ..ItemOutcome::new(requested_id, ItemResult::Failed, error.to_string())
        };
        let outcomes: Vec<ItemOutcome> = spec.requested_ids.iter().map(failed_outcome).collect();
        operations::settle(
            &mut tx,
            &outcomes,
            &OperationState::Failed,
            Some(&error.to_string()),
        )
        .await?;
        operations::append_audit(&mut tx).await?;

        let committed = tx.read.channel.execute("COMMIT").await;
        self.progress().mark_closed();

        committed.map_err(|error| convert_error("record the failure", error))
    }
}

impl AuditedTx<'_> {
    /// Performs and records a step of this operation as an operation of its own. Both commit, or
    /// neither does.
    pub async fn run_step(
        &mut self,
        action: ChangeAction,
        selection: Value,
        parameters: Value,
        work: impl AsyncFnOnce(&mut Self) -> Result<Vec<ItemOutcome>>,
    ) -> Result<()> {
        let mut step = OperationSpec {
            operation_id: Uuid::now_v7(),
            action,
            selection,
            parameters,
            ..self.spec.clone()
        };
        step.actor.parent_operation = Some(self.operation_id());

        self.switch_to(&step, async |tx| {
            operations::start(tx, &step).await?;
            let outcomes = work(tx).await?;
            operations::conclude(tx, &operations::ordinals(&outcomes), &outcomes).await
        })
        .await
    }
}

/// Carries out and records the decision of an operation's first transaction.
async fn record_decision<T>(
    tx: &mut AuditedTx<'_>,
    decision: TxDecision<T>,
    mode: CommitMode,
) -> Result<TxResult<T>> {
    match decision {
        TxDecision::SavePlan(value) => {
            let plan = bulk::save_plan(tx).await?;
            if plan.members == 0 {
                tx.make_dry_run();
            } else if mode == CommitMode::Apply {
                operations::append_audit(tx).await?;
            }
            Ok(TxResult::Planned(plan, value))
        }
        TxDecision::Done(ordinals, outcomes) => {
            if outcomes.is_empty() {
                tx.make_dry_run();
            } else {
                operations::conclude(tx, &ordinals, &outcomes).await?;
            }
            Ok(TxResult::Done(OperationResult {
                operation_id: tx.operation_id(),
                outcomes,
            }))
        }
        TxDecision::RollBack(value) => {
            tx.make_dry_run();
            Ok(TxResult::RolledBack(value))
        }
    }
}

/// How a transaction ended after its work succeeded.
enum TxEnd<T> {
    /// It was committed, or rolled back as a dry run. Holds the value of the work.
    Finished(T),
    /// COMMIT may or may not have taken effect.
    InDoubt {
        error: Error,
        scope: CommitScope,
        has_audit_record: bool,
    },
}

/// The error of a COMMIT.
pub(super) struct CommitFailure {
    pub error: Error,
    /// Whether the transaction may have committed anyway. It hasn't if the server itself refused.
    pub in_doubt: bool,
}

impl CommitFailure {
    pub fn new(error: sqlx::Error) -> Self {
        let server_answered = matches!(error, sqlx::Error::Database(_));
        let task = if server_answered {
            "commit the change"
        } else {
            "confirm the commit"
        };
        let error = convert_error(task, error);
        let in_doubt = !server_answered || error.status() == ExitStatus::Unavailable;
        Self { error, in_doubt }
    }
}

/// How a transaction failed.
pub(in crate::store) enum TxFailure {
    /// The transaction failed before COMMIT, so nothing was changed.
    Work(Error),
    /// COMMIT got no response. The error reports whether the server committed the transaction.
    Commit(Error),
}

impl From<TxFailure> for Error {
    fn from(failure: TxFailure) -> Self {
        match failure {
            TxFailure::Work(error) | TxFailure::Commit(error) => error,
        }
    }
}

/// Whether this failure is recorded. Usage errors, configuration errors and a missing approval come
/// before the change. After a schema or audit error the record could not be written.
fn should_record_failure(error: &Error) -> bool {
    !matches!(
        error.status(),
        ExitStatus::Usage
            | ExitStatus::Declined
            | ExitStatus::Schema
            | ExitStatus::Config
            | ExitStatus::Audit
    )
}
