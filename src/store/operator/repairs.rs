//! Records saga repairs, and runs those that are SQL statements.
//!
//! A repair is committed as started before it has any effect. An SQL effect commits together with
//! its `made` state. The effect of an external command can only be learned from the participants
//! afterwards.

use sqlx::FromRow;
use uuid::Uuid;

use super::bulk::{self, Attribution};
use super::operations;
use crate::base::instant::Instant;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::saga::call::{SagaCall, SagaCallee};
use crate::domain::saga::repair::{self, RecordedRepair, RepairKey, RepairState};
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::session::{Store, TxAccess};
use crate::store::postgres::statement::statement;
use crate::store::service::{configured, sagas};

queries! {
    LIST_FOR_SAGAS = [include_str!("repairs/of_sagas.sql")];
    LIST_HOLDS = [include_str!("repairs/held.sql")];

    // Marks an SQL repair as made, in the transaction that makes it. A command is marked as about
    // to start, after which its progress is unknown. Does nothing if another session has taken over
    // the repair.
    // $1 key  $2 operation that began it  $3 whether a command makes it
    MARK_IN_EFFECT = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = CASE WHEN $3 THEN 'started' ELSE 'made' END, outside = $3,
            changed_at = clock_timestamp()
        WHERE r.repair_key = $1 AND r.operation_id = $2 AND r.state = 'started'"];

    // Ends an attempt that had no effect, because it was interrupted early or this operation
    // abandoned it.
    // $1 key  $2 operation  $3 the state to leave the repair in  $4 reason
    ABANDON = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = $3, why = $4, changed_at = clock_timestamp()
        WHERE r.repair_key = $1 AND r.state = 'started'
          AND (NOT r.outside OR r.operation_id = $2)"];

    // Records the result of an attempt, unless another session has taken over the repair.
    // $1 key  $2 operation  $3 state  $4 undone  $5 remains  $6 why
    // $7 the operation that tried it before
    RECORD_RESULT = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = $3, undone = $4, remains = $5, why = $6, changed_at = clock_timestamp(),
            operation_id = $2
        WHERE r.repair_key = $1 AND r.operation_id = $7"];

    START = [include_str!("repairs/start.sql")];

    // The repair that an operation has made, or may have.
    // $1 operation
    IN_EFFECT = ["
        SELECT r.repair_key AS id FROM whizbang_operator.repairs AS r
        WHERE r.operation_id = $1
          AND (r.state IN ('made', 'unknown') OR r.state = 'started' AND r.outside)"];
}

struct RepairRow {
    repair_key: Uuid,
    saga_id: String,
    invariant: String,
    action: String,
    state: String,
    outside: bool,
    undone: Vec<String>,
    remains: Vec<String>,
    why: Option<String>,
    tries: i32,
    started_at: Instant,
    changed_at: Instant,
    operation_id: Uuid,
    actor: String,
}

columns!(RepairRow {
    repair_key,
    saga_id,
    invariant,
    action,
    state,
    outside,
    undone,
    remains,
    why,
    tries,
    started_at,
    changed_at,
    operation_id,
    actor,
});

impl RepairRow {
    fn parse(self) -> Result<RecordedRepair> {
        let unknown_error = |name: &str| Error::schema(format!("unknown repair '{name}'"));
        Ok(RecordedRepair {
            repair: repair::SagaRepair::from_name(&self.action)
                .ok_or_else(|| unknown_error(&self.action))?,
            state: RepairState::ALL
                .into_iter()
                .find(|state| state.name() == self.state)
                .ok_or_else(|| unknown_error(&self.state))?,
            key: self.repair_key,
            saga_id: self.saga_id,
            invariant: self.invariant,
            may_have_effect: self.outside,
            confirmed_probes: self.undone,
            remaining: self.remains,
            why: self.why,
            tries: self.tries,
            started_at: self.started_at,
            changed_at: self.changed_at,
            operation_id: self.operation_id,
            actor: self.actor,
        })
    }
}

/// Fetches the repairs of one kind of saga, oldest first. If `ids` is given, these are the repairs
/// of those sagas, and otherwise all open repairs.
///
/// The list is empty if our schema has no repairs table. Fails with schema (exit code 7) on a
/// repair from a newer version of whizbang.
pub async fn fetch_for_sagas(
    tx: &mut ReadTx<'_>,
    saga: &str,
    ids: Option<&[String]>,
) -> Result<Vec<RecordedRepair>> {
    if !tx.capabilities().has_repairs {
        return Ok(Vec::new());
    }

    let service = tx.capabilities().service.clone();
    let query = statement(LIST_FOR_SAGAS)
        .bind(service)
        .bind(saga.to_owned())
        .bind(ids.map(<[String]>::to_vec));
    let rows: Vec<RepairRow> = tx.fetch_all("look up the repairs", query).await?;
    rows.into_iter().map(RepairRow::parse).collect()
}

/// An operation that holds messages for a repair.
#[derive(Clone, Debug, FromRow)]
pub struct RepairHold {
    pub operation_id: Uuid,
    /// `promote`, `park` or `hold`.
    pub action: String,
    /// The ids that the operation was given.
    pub ids: Vec<Uuid>,
}

/// Lists the holds of a repair attempt that are still in place, newest first.
pub async fn list_holds(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<RepairHold>> {
    let query = statement(LIST_HOLDS).bind(operation);
    tx.fetch_all("look up the repair's holds", query).await
}

/// The inputs for one attempt at a repair.
#[derive(Clone, Copy, Debug)]
pub struct RepairAttempt<'b> {
    pub key: &'b RepairKey,
    /// The saga as it was when the repair was decided.
    pub saga: &'b Saga,
    pub definition: &'b SagaDefinition,
    /// The record of an earlier attempt.
    pub previous: Option<&'b RecordedRepair>,
    /// Who runs the repair, if it was planned and approved. `None` if its operation has already
    /// begun.
    pub planned_attribution: Option<&'b Attribution>,
}

/// Why a repair was not started. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairRefusal {
    /// A stable, kebab-case name for the reason.
    pub code: &'static str,
    /// The reason, as a sentence fragment.
    pub reason: String,
}

impl RepairRefusal {
    pub fn new(code: &'static str, why: impl Into<String>) -> Self {
        Self {
            code,
            reason: why.into(),
        }
    }
}

impl Store {
    /// Commits a repair as started, unless the saga has changed since the decision or another
    /// session has started the repair first.
    pub async fn start_repair(
        &mut self,
        spec: &OperationSpec,
        attempt: RepairAttempt<'_>,
    ) -> Result<Option<RepairRefusal>> {
        let Some(attribution) = attempt.planned_attribution else {
            let start = async |tx: &mut AuditedTx<'_>| start(tx, attempt).await;
            return Ok(self.transact(spec, CommitMode::Apply, start).await?);
        };

        // Roll back on a refusal, so that the approval is not consumed.
        let start = async |tx: &mut AuditedTx<'_>| match start(tx, attempt).await? {
            Some(refusal) => Err(Error::conflict(refusal.reason)),
            None => Ok(None),
        };
        self.use_approval(spec, attribution, start).await
    }

    /// Runs an SQL repair and records it in the same transaction. For a command, only records that
    /// it is about to start.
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
        let is_external = matches!(call.callee, SagaCallee::Command(_));
        let make = async |tx: &mut AuditedTx<'_>| {
            if attempt.planned_attribution.is_some() {
                // A cancellation either comes first and stops the repair, or waits and finds its
                // effect.
                bulk::lock_operation(tx).await?;
            }

            if let Some(refusal) = refuse_if_changed(tx, attempt).await? {
                return Ok(Err(refusal));
            }

            let go_ahead = statement(MARK_IN_EFFECT)
                .bind(key)
                .bind(tx.operation_id())
                .bind(is_external);
            if tx.execute("record the repair", go_ahead).await? == 0 {
                return Ok(Err(RepairRefusal::new(
                    "locked",
                    "another session has taken over the repair",
                )));
            }

            let SagaCallee::Sql(sql) = &call.callee else {
                return Ok(Ok(()));
            };

            let version = attempt.saga.version.as_deref().unwrap_or_default();
            let key_text = key.to_string();
            let parameters = [attempt.key.saga_id.as_str(), &key_text, version];
            configured::run_repair(tx, sql, &parameters, call.timeout).await?;
            Ok(Ok(()))
        };

        Ok(self
            .transact_with(TxAccess::Fenced, spec, CommitMode::Apply, make)
            .await?)
    }

    /// Ends a repair attempt that had no effect, leaving the repair in `state`.
    pub async fn abandon_repair(
        &mut self,
        spec: &OperationSpec,
        key: Uuid,
        state: RepairState,
        why: &str,
    ) -> Result<()> {
        let abandon = async |tx: &mut AuditedTx<'_>| {
            let end = statement(ABANDON)
                .bind(key)
                .bind(tx.operation_id())
                .bind(state.name())
                .bind(why.to_owned());
            tx.execute("record that the repair was not applied", end)
                .await
        };

        self.transact(spec, CommitMode::Apply, abandon).await?;
        Ok(())
    }

    /// Records a repair's result and ends its operation with an audit record.
    ///
    /// `result` includes the operation that last attempted the repair, and is `None` if none
    /// started. A planned operation stays open until the repair is confirmed. The participants'
    /// answers go into the audit record itself, which is never pruned.
    pub async fn end_repair(
        &mut self,
        spec: &OperationSpec,
        key: Uuid,
        result: Option<(&repair::RepairResult, Uuid)>,
        outcome: &ItemOutcome,
        attribution: &Attribution,
        is_planned: bool,
    ) -> Result<()> {
        let attribution = &attribution.with_field("probes", outcome.after["probes"].clone());

        if is_planned {
            let perform = async |tx: &mut AuditedTx<'_>| {
                record_result(tx, key, result).await?;
                Ok(vec![outcome.clone()])
            };
            return self
                .perform_proposed(spec, attribution, perform)
                .await
                .map(drop);
        }

        let state = if outcome.result == ItemResult::Failed {
            "failed"
        } else {
            "settled"
        };
        let end = async |tx: &mut AuditedTx<'_>| {
            record_result(tx, key, result).await?;
            operations::settle(tx, std::slice::from_ref(outcome), state, None).await?;
            bulk::append_audit(tx, attribution).await
        };
        Ok(self.transact(spec, CommitMode::Apply, end).await?)
    }
}

/// Stores the result of a repair, if one was started. See [`Store::end_repair`].
async fn record_result(
    tx: &mut AuditedTx<'_>,
    key: Uuid,
    result: Option<(&repair::RepairResult, Uuid)>,
) -> Result<()> {
    let Some((result, attempted_by)) = result else {
        return Ok(());
    };

    let end = statement(RECORD_RESULT)
        .bind(key)
        .bind(tx.operation_id())
        .bind(result.state.name())
        .bind(result.confirmed_probes.clone())
        .bind(result.remaining.clone())
        .bind(result.why.clone())
        .bind(attempted_by);
    tx.execute("record the result of the repair", end).await?;
    Ok(())
}

/// Fails with conflict (exit code 6) if the operation is a repair that may have taken effect.
pub async fn require_no_effect(tx: &mut ReadTx<'_>, spec: &OperationSpec) -> Result<()> {
    let id = spec.operation_id;
    if !spec.action.is_repair() {
        return Ok(());
    }

    let in_effect: Vec<Uuid> = tx
        .fetch_ids("read the repair", statement(IN_EFFECT).bind(id))
        .await?;
    if in_effect.is_empty() {
        return Ok(());
    }

    let hint = format!(
        "if it isn't running, record its result with {}",
        command!("operation apply {id}")
    );
    Err(
        Error::conflict("the repair may already have taken effect, so it can't be cancelled")
            .hint(hint),
    )
}

/// Records that a repair begins. Returns a refusal if it may not.
async fn start(
    tx: &mut AuditedTx<'_>,
    attempt: RepairAttempt<'_>,
) -> Result<Option<RepairRefusal>> {
    tx.capabilities().require_repairs()?;
    if let Some(refusal) = refuse_if_changed(tx, attempt).await? {
        return Ok(Some(refusal));
    }

    let RepairKey {
        service,
        saga,
        saga_id,
        invariant,
        repair,
    } = attempt.key;

    let start = statement(START)
        .bind(attempt.key.id())
        .bind(service.clone())
        .bind(saga.clone())
        .bind(saga_id.clone())
        .bind(invariant.clone())
        .bind(repair.name())
        .bind(attempt.saga.version.clone())
        .bind(tx.operation_id())
        .bind(attempt.previous.map(|before| before.state.name()));
    let started: Vec<Uuid> = tx.fetch_ids("record the repair", start).await?;

    if started.is_empty() {
        return Ok(Some(RepairRefusal::new(
            "locked",
            "another session started repairing it first",
        )));
    }
    Ok(None)
}

/// Refuses if the saga's version, state or update time has changed since the repair was decided.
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
        [current] if current.revision() == attempt.saga.revision() => return Ok(None),
        [current] => match (&attempt.saga.version, &current.version) {
            (Some(before), Some(current)) if before != current => {
                format!("the saga has changed: it is at version {current}, not {before}")
            }
            _ => "the saga has changed since it was checked".to_owned(),
        },
    };

    Ok(Some(RepairRefusal::new("moved", why)))
}
