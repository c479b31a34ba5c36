//! Records an attempt at a repair, and runs the repair if it is an SQL statement.
//!
//! A try is committed as started before it has any effect. An SQL effect commits together with its
//! `made` state. The effect of an external command can only be learned from the participants
//! afterwards.
//!
//! A saga's lock can be lost with its connection, so each write also checks that the repair is
//! still at the same try.

use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use super::{RepairRefusal, is_in_effect};
use crate::domain::audit_record::RepairRecord;
use crate::domain::change::{ItemOutcome, ItemResult, ItemTally};
use crate::domain::operation::OperationState;
use crate::domain::saga::call::{SagaCall, SagaCallee};
use crate::domain::saga::repair::{
    NextRepairStep, RecordedRepair, RepairFacts, RepairKey, RepairResult,
};
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{Error, ExitStatus, Result};
use crate::store::operator::bulk::{self, Attribution};
use crate::store::operator::operations;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::statement;
use crate::store::service::{configured, sagas};

queries! {
    START = [include_str!("start.sql")];

    // Adds to the messages of a repair. Those of an earlier try stay, because it may have paid.
    RECORD_MESSAGES = ["
        UPDATE whizbang_operator.repairs AS r
        SET message_ids = ARRAY(SELECT DISTINCT unnest(r.message_ids || $message_ids::uuid[]))
        WHERE r.repair_key = $key"];

    // Marks a repair's operation as running. Does nothing if it lacks its approval. A stored
    // operation may have no plan, and then can't get one.
    BEGIN_OPERATION = ["
        UPDATE whizbang_operator.operations AS o SET state = 'running'
        WHERE o.operation_id = $operation AND coalesce(
            whizbang_operator.is_approved(o),
            o.plan_digest IS NOT NULL
                OR NOT whizbang_operator.needs_approval(o.action, o.environment, 1))"];

    // Consumes an operation's approval, or fails if it is no longer valid. A stored operation may
    // have consumed it at the start of a try.
    USE_APPROVAL = ["
        SELECT whizbang_operator.use_approval(a.operation_id)
        FROM whizbang_operator.approvals AS a
        WHERE a.operation_id = $operation AND a.used_at IS NULL"];

    // Marks an SQL repair as made, in the transaction that makes it. A command is marked as about
    // to start, after which its progress is unknown.
    MARK_IN_EFFECT = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = CASE WHEN $is_command THEN 'started' ELSE 'made' END, outside = $is_command,
            changed_at = clock_timestamp()
        WHERE r.repair_key = $key AND r.tries = $try AND r.state = 'started'"];

    // Ends a try that had no effect.
    ABANDON = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = 'refused', why = $why, changed_at = clock_timestamp()
        WHERE r.repair_key = $key AND r.tries = $try AND r.state = 'started'
          AND ($is_own_try OR NOT r.outside)"];

    // Takes back a try that had no effect, because the effect of the one before may still exist.
    RESTORE = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = $state, why = $why, operation_id = $operation, started_at = $started_at,
            tries = r.tries - 1,
            changed_at = clock_timestamp()
        WHERE r.repair_key = $key AND r.tries = $try AND r.state = 'started'"];

    // Records what the participants say about a try.
    RECORD_RESULT = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = $state, undone = $undone, remains = $remains, why = $why,
            changed_at = clock_timestamp()
        WHERE r.repair_key = $key AND r.tries = $try AND r.state <> 'done'"];

    // Records the result of a repair's only item, and ends its operation unless that keeps running.
    RECORD_TOTALS = ["
        UPDATE whizbang_operator.operations AS o SET
            state = $state, settled_at = CASE
                WHEN $state::text <> 'running' THEN clock_timestamp() END,
            matched = 1, done = $done, skipped = $skipped, failed = $failed, pending = $pending
        WHERE o.operation_id = $operation"];
}

/// The inputs for one try of a repair.
#[derive(Clone, Copy, Debug)]
pub struct RepairAttempt<'b> {
    pub key: &'b RepairKey,
    /// The saga as it was when the repair was decided.
    pub saga: &'b Saga,
    pub definition: &'b SagaDefinition,
    /// The record of the previous try.
    pub previous: Option<&'b RecordedRepair>,
}

impl RepairAttempt<'_> {
    pub fn try_number(&self) -> i32 {
        self.previous.map_or(1, |previous| previous.tries + 1)
    }
}

/// How an attempt changes the record of its repair.
#[derive(Clone, Copy, Debug)]
pub enum RepairUpdate<'u> {
    /// The participants were asked about this try.
    Judged {
        key: Uuid,
        try_number: i32,
        result: &'u RepairResult,
    },
    /// This session's try had no effect.
    Idle {
        attempt: RepairAttempt<'u>,
        why: &'u str,
    },
    /// An earlier session was interrupted before its try had an effect.
    Interrupted {
        repair: &'u RecordedRepair,
        why: &'u str,
    },
}

/// What an attempt leaves behind.
#[derive(Clone, Copy, Debug)]
pub struct RepairEnding<'e> {
    pub update: Option<RepairUpdate<'e>>,
    /// The outcome of the operation's item, or `None` to leave the operation as it is.
    pub outcome: Option<&'e ItemOutcome>,
    /// Whether the operation stays open while its outcome is pending.
    pub awaits_confirmation: bool,
}

impl Store {
    /// Commits a try as started, unless the saga has changed since the decision or another session
    /// was first. From then on, no change makes the saga's `message_ids` runnable.
    ///
    /// Fails with declined (exit code 5) if the operation lacks its approval.
    pub async fn start_repair(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
        attempt: RepairAttempt<'_>,
        message_ids: &[Uuid],
    ) -> Result<Option<RepairRefusal>> {
        let start = async |tx: &mut AuditedTx<'_>| {
            if let Some(refusal) = start(tx, attempt).await? {
                tx.make_dry_run();
                return Ok(Some(refusal));
            }

            if !message_ids.is_empty() {
                let record = statement(RECORD_MESSAGES)
                    .param("key", attempt.key.id())
                    .param("message_ids", message_ids);
                tx.execute("record the saga's messages", record).await?;
            }
            bulk::append_audit(tx, &attribution.with_field("begun", json!(true))).await?;
            Ok(None)
        };
        Ok(self.transact(spec, CommitMode::Apply, start).await?)
    }

    /// Runs an SQL repair and records it in the same transaction. For a command, only records that
    /// it is about to start. Either way, this consumes the operation's approval.
    ///
    /// The saga is rechecked in the effect's snapshot, so concurrent changes are never overwritten:
    /// they cause a conflict (exit code 6). A failure changes nothing.
    pub async fn make_repair(
        &mut self,
        spec: &OperationSpec,
        attempt: RepairAttempt<'_>,
        call: &SagaCall,
    ) -> Result<Result<(), RepairRefusal>> {
        let key = attempt.key.id();
        let make = async |tx: &mut AuditedTx<'_>| {
            if let Some(refusal) = refuse_if_outdated(tx, attempt).await? {
                return Ok(Err(refusal));
            }

            let mark = statement(MARK_IN_EFFECT)
                .param("key", key)
                .param("try", attempt.try_number())
                .param("is_command", matches!(call.callee, SagaCallee::Command(_)));
            if tx.execute("record the repair", mark).await? == 0 {
                return Ok(Err(RepairRefusal::locked()));
            }

            let consume = statement(USE_APPROVAL).param("operation", tx.operation_id());
            tx.execute("use the approval", consume).await?;

            if let SagaCallee::Sql(sql) = &call.callee {
                let version = attempt.saga.version.as_deref().unwrap_or_default();
                let parameters = [attempt.key.saga_id.as_str(), &key.to_string(), version];
                configured::run_repair(tx, sql, &parameters, call.timeout).await?;
            }
            Ok(Ok(()))
        };

        Ok(self
            .transact_with(TxAccess::Fenced, spec, CommitMode::Apply, make)
            .await?)
    }

    /// Updates a repair and its operation together. An operation that has already ended, as by a
    /// cancellation, stays as it is.
    ///
    /// The participants' answers go into the audit record itself, which is never pruned.
    pub async fn end_repair_attempt(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
        ending: RepairEnding<'_>,
    ) -> Result<()> {
        let end = async |tx: &mut AuditedTx<'_>| {
            let is_open = bulk::try_lock_operation(tx).await?;
            if let Some(update) = ending.update {
                update_repair(tx, update).await?;
            }

            match ending.outcome {
                Some(outcome) if is_open => {
                    record_outcome(tx, outcome, ending.awaits_confirmation).await?;
                    let record = RepairRecord::deserialize(&outcome.after).unwrap_or_default();
                    let attribution = attribution
                        .with_field("probes", json!(record.probes))
                        .with_field("steps", json!(record.steps));
                    bulk::append_audit(tx, &attribution).await
                }
                _ => Ok(()),
            }
        };
        Ok(self.transact(spec, CommitMode::Apply, end).await?)
    }
}

async fn start(
    tx: &mut AuditedTx<'_>,
    attempt: RepairAttempt<'_>,
) -> Result<Option<RepairRefusal>> {
    if let Some(refusal) = refuse_if_outdated(tx, attempt).await? {
        return Ok(Some(refusal));
    }

    let begin = statement(BEGIN_OPERATION).param("operation", tx.operation_id());
    if tx.execute("start the repair", begin).await? == 0 {
        let message = "the repair's approval is missing or has expired";
        return Err(Error::new(ExitStatus::Declined, message));
    }

    let RepairAttempt { key, previous, .. } = attempt;
    let start = statement(START)
        .param("key", key.id())
        .param("service", key.service.clone())
        .param("saga", key.saga.clone())
        .param("saga_id", key.saga_id.clone())
        .param("invariant", key.invariant.clone())
        .param("action", key.repair.name())
        .param("saga_version", attempt.saga.version.clone())
        .param("operation", tx.operation_id())
        .param("seen_state", previous.map(|previous| previous.state.name()))
        .param("seen_tries", previous.map(|previous| previous.tries))
        .param(
            "seen_outside",
            previous.map(|previous| previous.may_have_effect),
        );
    let started: Vec<Uuid> = tx.fetch_ids("record the repair", start).await?;

    Ok(started.is_empty().then(RepairRefusal::locked))
}

/// Locks the operation, and refuses if it was cancelled or the saga has changed. A later
/// cancellation waits for this transaction, and then finds its effect.
async fn refuse_if_outdated(
    tx: &mut AuditedTx<'_>,
    attempt: RepairAttempt<'_>,
) -> Result<Option<RepairRefusal>> {
    if !bulk::try_lock_operation(tx).await? {
        return Ok(Some(RepairRefusal::cancelled()));
    }
    refuse_if_changed(tx, attempt).await
}

/// Refuses if the saga's version, state, update time or amount has changed since the repair was
/// decided.
async fn refuse_if_changed(
    tx: &mut AuditedTx<'_>,
    attempt: RepairAttempt<'_>,
) -> Result<Option<RepairRefusal>> {
    let ids = [attempt.saga.saga_id.clone()];
    let current_sagas = sagas::find_in_savepoint(tx, attempt.definition, &ids).await??;

    let why = match current_sagas.as_slice() {
        [] => "the saga no longer exists".to_owned(),
        [_, _, ..] => {
            let why = format!(
                "the saga.{} query returned more than one row for it",
                attempt.definition.name
            );
            return Ok(Some(RepairRefusal::new("ambiguous", why)));
        }
        [current] if current.revision() == attempt.saga.revision() => {
            let facts = |saga| RepairFacts::new(saga, &[]);
            match facts(attempt.saga).describe_change(&facts(current)) {
                Some(change) => change,
                None => return Ok(None),
            }
        }
        [current] => match (&attempt.saga.version, &current.version) {
            (Some(before), Some(current)) if before != current => {
                format!("the saga has changed: it is at version {current}, not {before}")
            }
            _ => "the saga has changed since it was checked".to_owned(),
        },
    };

    Ok(Some(RepairRefusal::new("moved", why)))
}

async fn update_repair(tx: &mut AuditedTx<'_>, update: RepairUpdate<'_>) -> Result<()> {
    let abandon = |key: Uuid, try_number: i32, why: &str, is_own: bool| {
        statement(ABANDON)
            .param("key", key)
            .param("try", try_number)
            .param("why", why.to_owned())
            .param("is_own_try", is_own)
    };

    let write = match update {
        RepairUpdate::Judged {
            key,
            try_number,
            result,
        } => statement(RECORD_RESULT)
            .param("key", key)
            .param("try", try_number)
            .param("state", result.state.name())
            .param("undone", result.confirmed_probes.clone())
            .param("remains", result.remaining.clone())
            .param("why", result.why.clone()),
        RepairUpdate::Idle { attempt, why } => match attempt.previous {
            Some(previous) if previous.next_step() != NextRepairStep::Retry => statement(RESTORE)
                .param("key", previous.key)
                .param("try", attempt.try_number())
                .param("state", previous.state_after_idle_try().name())
                .param("why", previous.why.clone())
                .param("operation", previous.operation_id)
                .param("started_at", previous.started_at),
            _ => abandon(attempt.key.id(), attempt.try_number(), why, true),
        },
        RepairUpdate::Interrupted { repair, why } => abandon(repair.key, repair.tries, why, false),
    };

    tx.execute("record the state of the repair", write)
        .await
        .map(drop)
}

async fn record_outcome(
    tx: &mut AuditedTx<'_>,
    outcome: &ItemOutcome,
    awaits_confirmation: bool,
) -> Result<()> {
    let operation = tx.operation_id();
    if outcome.result == ItemResult::Skipped && is_in_effect(tx, operation).await? {
        return Err(Error::conflict("another session has taken over the repair"));
    }

    let state = match outcome.result {
        ItemResult::Pending if awaits_confirmation => OperationState::Running,
        ItemResult::Failed => OperationState::Failed,
        ItemResult::Pending | ItemResult::Done | ItemResult::Skipped => OperationState::Settled,
    };
    let outcomes = std::slice::from_ref(outcome);
    operations::settle_items(tx, &[0], outcomes).await?;

    let tally = ItemTally::from_outcomes(outcomes);
    let totals = statement(RECORD_TOTALS)
        .param("operation", operation)
        .param("state", <&'static str>::from(state))
        .param("done", tally.done.cast_signed())
        .param("skipped", tally.skipped.cast_signed())
        .param("failed", tally.failed.cast_signed())
        .param("pending", tally.pending.cast_signed());
    tx.execute("record the totals", totals).await.map(drop)
}
