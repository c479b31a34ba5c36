//! Records saga repairs, and runs those that are SQL statements.
//!
//! A repair is committed as started before it has any effect. An SQL effect commits together with
//! its `made` state. The effect of an external command can only be learned from the participants
//! afterwards.

use sqlx::FromRow;
use uuid::Uuid;

use super::bulk::{self, Attribution};
use super::{approvals, operations};
use crate::base::instant::Instant;
use crate::domain::change::{ItemResult, Outcome};
use crate::domain::saga::call::{Call, Callee};
use crate::domain::saga::repair::{self, Key, RecordedRepair, State};
use crate::domain::saga::{Definition, Saga};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::session::{Access, Store};
use crate::store::postgres::statement::statement;
use crate::store::service::{configured, sagas};

queries! {
    OF_SAGAS = [include_str!("repairs/of_sagas.sql")];
    HELD = [include_str!("repairs/held.sql")];

    // Marks an SQL repair as made, in the transaction that makes it. A command is marked as about
    // to start, after which its progress is unknown. Does nothing if another session has taken over
    // the repair.
    // $1 key  $2 operation that began it  $3 whether a command makes it
    GO_AHEAD = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = CASE WHEN $3 THEN 'started' ELSE 'made' END, outside = $3, changed_at = clock_timestamp()
        WHERE r.repair_key = $1 AND r.operation_id = $2 AND r.state = 'started'"];

    // Ends an attempt that had no effect, because it was interrupted early or this operation
    // abandoned it. $1 key  $2 operation  $3 the state to leave the repair in  $4 reason
    LET_GO = ["
        UPDATE whizbang_operator.repairs AS r SET state = $3, why = $4, changed_at = clock_timestamp()
        WHERE r.repair_key = $1 AND r.state = 'started' AND (NOT r.outside OR r.operation_id = $2)"];

    // Records the result of an attempt, unless another session has taken over the repair. $1 key
    // $2 operation  $3 state  $4 undone  $5 remains  $6 why  $7 the operation that tried it before
    END = ["
        UPDATE whizbang_operator.repairs AS r SET
            state = $3, undone = $4, remains = $5, why = $6, changed_at = clock_timestamp(), operation_id = $2
        WHERE r.repair_key = $1 AND r.operation_id = $7"];

    START = [include_str!("repairs/start.sql")];

    // The repair that an operation has made, or may have.
    // $1 operation
    IN_EFFECT = ["
        SELECT r.repair_key AS id FROM whizbang_operator.repairs AS r
        WHERE r.operation_id = $1 AND (r.state IN ('made', 'unknown') OR r.state = 'started' AND r.outside)"];
}

struct Row {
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

columns!(Row {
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

impl Row {
    fn known(self) -> Result<RecordedRepair> {
        let unknown = |word: &str| Error::schema(format!("unknown repair '{word}'"));
        Ok(RecordedRepair {
            repair: repair::Repair::named(&self.action).ok_or_else(|| unknown(&self.action))?,
            state: State::ALL
                .into_iter()
                .find(|state| state.name() == self.state)
                .ok_or_else(|| unknown(&self.state))?,
            key: self.repair_key,
            saga_id: self.saga_id,
            invariant: self.invariant,
            outside: self.outside,
            undone: self.undone,
            remains: self.remains,
            why: self.why,
            tries: self.tries,
            started_at: self.started_at,
            changed_at: self.changed_at,
            operation_id: self.operation_id,
            actor: self.actor,
        })
    }
}

/// The repairs of one kind of saga, oldest first: those of the sagas `ids`, or else all open ones.
///
/// Empty if our schema has no repairs table. Fails with schema (7) on a repair from a newer
/// program.
pub async fn of_sagas(
    tx: &mut ReadTx<'_>,
    saga: &str,
    ids: Option<&[String]>,
) -> Result<Vec<RecordedRepair>> {
    if !tx.capabilities().repairs {
        return Ok(Vec::new());
    }

    let service = tx.capabilities().service.clone();
    let find = statement(OF_SAGAS)
        .bind(service)
        .bind(saga.to_owned())
        .bind(ids.map(<[String]>::to_vec));
    let rows: Vec<Row> = tx.rows("look up the repairs", find).await?;
    rows.into_iter().map(Row::known).collect()
}

/// An operation that holds messages for a repair.
#[derive(Clone, Debug, FromRow)]
pub struct Holding {
    pub operation_id: Uuid,
    /// `promote`, `park` or `hold`.
    pub action: String,
    /// The ids that it was given.
    pub ids: Vec<Uuid>,
}

/// The holds of a repair attempt that are still in place, newest first.
pub async fn held_by(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<Holding>> {
    tx.rows(
        "look up the repair's holds",
        statement(HELD).bind(operation),
    )
    .await
}

#[derive(Clone, Copy, Debug)]
pub struct RepairAttempt<'b> {
    pub key: &'b Key,
    /// The saga as it was when the repair was decided.
    pub saga: &'b Saga,
    pub definition: &'b Definition,
    /// The record of an earlier attempt.
    pub before: Option<&'b RecordedRepair>,
    /// Who runs the repair, if it was planned and approved. `None` if its operation has already
    /// begun.
    pub planned: Option<&'b Attribution>,
}

/// Why a repair was not started. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Stable, kebab-case.
    pub code: &'static str,
    /// The reason, as a sentence fragment.
    pub why: String,
}

impl Refusal {
    pub fn new(code: &'static str, why: impl Into<String>) -> Self {
        Self {
            code,
            why: why.into(),
        }
    }
}

impl Store {
    /// Commits a repair as started, unless the saga has changed since the decision or another
    /// session was first.
    pub async fn start_repair(
        &mut self,
        request: &Request,
        begin: RepairAttempt<'_>,
    ) -> Result<Option<Refusal>> {
        let Some(by) = begin.planned else {
            let start = async |tx: &mut AuditedTx<'_>| start(tx, begin).await;
            return Ok(self.transact(request, Mode::Apply, start).await?);
        };

        // Roll back on a refusal, so that the approval is not consumed.
        let start = async |tx: &mut AuditedTx<'_>| match start(tx, begin).await? {
            Some(refusal) => Err(Error::conflict(refusal.why)),
            None => Ok(None),
        };
        self.use_approval(request, by, start).await
    }

    /// Runs an SQL repair and records it in the same transaction. For a command, only records that
    /// it is about to start.
    ///
    /// The saga is rechecked in the effect's snapshot, so concurrent changes are never overwritten:
    /// they cause a conflict (6). A failure changes nothing.
    pub async fn make_repair(
        &mut self,
        request: &Request,
        begin: RepairAttempt<'_>,
        call: &Call,
    ) -> Result<Result<(), Refusal>> {
        let key = begin.key.id();
        let outside = matches!(call.what, Callee::Command(_));
        let make = async |tx: &mut AuditedTx<'_>| {
            if begin.planned.is_some() {
                // A cancellation either comes first and stops the repair, or waits and finds its
                // effect.
                bulk::lock_operation(tx).await?;
            }

            if let Some(moved) = moved(tx, begin).await? {
                return Ok(Err(moved));
            }

            let go_ahead = statement(GO_AHEAD)
                .bind(key)
                .bind(tx.operation_id())
                .bind(outside);

            if tx.execute("record the repair", go_ahead).await? == 0 {
                return Ok(Err(Refusal::new(
                    "locked",
                    "another session has taken over the repair",
                )));
            }

            let Callee::Sql(sql) = &call.what else {
                return Ok(Ok(()));
            };

            let version = begin.saga.version.as_deref().unwrap_or_default();
            let text = key.to_string();
            configured::effect(tx, sql, &[&begin.key.saga_id, &text, version], call.timeout)
                .await?;
            Ok(Ok(()))
        };

        Ok(self
            .transact_with(Access::Fenced, request, Mode::Apply, make)
            .await?)
    }

    /// Ends a repair attempt that had no effect, leaving the repair in state `left`.
    pub async fn let_go_of_repair(
        &mut self,
        request: &Request,
        key: Uuid,
        left: State,
        why: &str,
    ) -> Result<()> {
        let let_go = async |tx: &mut AuditedTx<'_>| {
            let end = statement(LET_GO)
                .bind(key)
                .bind(tx.operation_id())
                .bind(left.name())
                .bind(why.to_owned());
            tx.execute("record that the repair was not applied", end)
                .await
        };

        Ok(self
            .transact(request, Mode::Apply, let_go)
            .await
            .map(drop)?)
    }

    /// Records a repair's result and ends its operation with an audit record.
    ///
    /// `result` includes the operation that last attempted the repair, and is `None` if none
    /// started. A planned operation stays open until the repair is confirmed. The participants'
    /// answers go into the audit record itself, which is never pruned.
    pub async fn end_repair(
        &mut self,
        request: &Request,
        key: Uuid,
        result: Option<(&repair::Result, Uuid)>,
        outcome: &Outcome,
        by: &Attribution,
        planned: bool,
    ) -> Result<()> {
        let by = &approvals::with(by, "probes", outcome.after["probes"].clone());
        let note = async |tx: &mut AuditedTx<'_>| {
            if let Some((result, before)) = result {
                let end = statement(END)
                    .bind(key)
                    .bind(tx.operation_id())
                    .bind(result.state.name())
                    .bind(result.undone.clone())
                    .bind(result.remains.clone())
                    .bind(result.why.clone())
                    .bind(before);

                tx.execute("record the result of the repair", end).await?;
            }
            Ok::<(), Error>(())
        };

        if planned {
            let perform = async |tx: &mut AuditedTx<'_>| {
                note(tx).await?;
                Ok(vec![outcome.clone()])
            };
            return self.perform(request, by, perform).await.map(drop);
        }

        let end = async |tx: &mut AuditedTx<'_>| {
            note(tx).await?;
            let state = if outcome.result == ItemResult::Failed {
                "failed"
            } else {
                "settled"
            };
            operations::settle(tx, std::slice::from_ref(outcome), state, None).await?;

            bulk::append_audit(tx, by).await
        };

        Ok(self.transact(request, Mode::Apply, end).await?)
    }
}

/// Fails with conflict (6) if the operation is a repair that may have taken effect.
pub async fn require_no_effect(tx: &mut ReadTx<'_>, request: &Request) -> Result<()> {
    let id = request.operation_id;
    if !request.action.is_repair() {
        return Ok(());
    }

    let in_effect: Vec<Uuid> = tx
        .ids("read the repair", statement(IN_EFFECT).bind(id))
        .await?;
    if in_effect.is_empty() {
        return Ok(());
    }

    Err(
        Error::conflict("the repair may already have taken effect, so it can't be cancelled").hint(
            format!(
                "if it isn't running, record its result with {}",
                command!("operation apply {id}")
            ),
        ),
    )
}

/// Records that a repair begins, or says why it does not.
async fn start(tx: &mut AuditedTx<'_>, begin: RepairAttempt<'_>) -> Result<Option<Refusal>> {
    tx.capabilities().require_repairs()?;
    if let Some(moved) = moved(tx, begin).await? {
        return Ok(Some(moved));
    }

    let Key {
        service,
        saga,
        saga_id,
        invariant,
        repair,
    } = begin.key;

    let start = statement(START)
        .bind(begin.key.id())
        .bind(service.clone())
        .bind(saga.clone())
        .bind(saga_id.clone())
        .bind(invariant.clone())
        .bind(repair.name())
        .bind(begin.saga.version.clone())
        .bind(tx.operation_id())
        .bind(begin.before.map(|before| before.state.name()));
    let started: Vec<Uuid> = tx.ids("record the repair", start).await?;

    Ok(started
        .is_empty()
        .then(|| Refusal::new("locked", "another session started repairing it first")))
}

/// Refuses if the saga's version, state or update time has changed since the repair was decided.
async fn moved(tx: &mut AuditedTx<'_>, begin: RepairAttempt<'_>) -> Result<Option<Refusal>> {
    let ids = [begin.saga.saga_id.clone()];
    let found = sagas::find_in_savepoint(tx, begin.definition, &ids).await??;
    let moved = match found.as_slice() {
        [] => "the saga no longer exists".to_owned(),
        [_, _, ..] => {
            let why = format!(
                "the saga.{} query returned more than one row for it",
                begin.definition.name
            );
            return Ok(Some(Refusal::new("ambiguous", why)));
        }
        [now] if now.revision() == begin.saga.revision() => return Ok(None),
        [now] => match (&begin.saga.version, &now.version) {
            (Some(before), Some(now)) if before != now => {
                format!("the saga has changed: it is at version {now}, not {before}")
            }
            _ => "the saga has changed since it was checked".to_owned(),
        },
    };

    Ok(Some(Refusal::new("moved", moved)))
}
