//! Reads the records of saga repairs.
//!
//! A repair's row says what is known about its effect, and keeps the effect from being made twice.
//! Its progress and result belong to the operation that began its last try.

mod attempt;

use std::collections::BTreeSet;

use serde_json::Value;
use sqlx::FromRow;
use uuid::Uuid;

pub use self::attempt::{RepairAttempt, RepairEnding, RepairUpdate};
use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::operation::Contributor;
use crate::domain::recorded::Recorded;
use crate::domain::saga::aftermath::ConfirmedCompensation;
use crate::domain::saga::closed::{MessageIdentity, RecordedCompensation};
use crate::domain::saga::repair::{
    self, RecordedRepair, RepairRejection, RepairState, SagaPosition,
};
use crate::error::{Error, Result};
use crate::store::postgres::other_session::OtherSession;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    LIST_FOR_SAGAS = [include_str!("of_sagas.sql")];
    FIND_COMPENSATIONS = [include_str!("covering.sql")];
    LIST_CONFIRMED = [include_str!("confirmed.sql")];
    LIST_REJECTIONS = [include_str!("rejections.sql")];
    LIST_HOLDS = [include_str!("held.sql")];
    LIST_OPEN_OPERATIONS = [include_str!("open_operations.sql")];

    // The repair that an operation has made, or may have. Our schema asks the same with
    // `has_repair_in_effect`, which operators have no grant for.
    IN_EFFECT = ["
        SELECT r.repair_key AS id FROM whizbang_operator.repairs AS r
        WHERE r.operation_id = $operation AND may_have_effect(r)"];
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
    if !tx.capabilities().has_audit_log() {
        return Ok(Vec::new());
    }

    let service = tx.capabilities().service.clone();
    let query = statement(LIST_FOR_SAGAS)
        .param("service", service)
        .param("saga", saga.to_owned())
        .param("saga_ids", ids.map(<[String]>::to_vec));
    let rows: Vec<RepairRow> = tx.fetch_all("look up the repairs", query).await?;
    rows.into_iter().map(RepairRow::parse).collect()
}

columns!(RecordedCompensation {
    saga,
    saga_id,
    message_ids,
    is_confirmed,
    may_have_effect,
    started_at,
    actor,
});

/// The query behind [`find_compensations`], for prefetching. It finds none if the audit log is
/// hidden, because such a role can only preview a change.
pub fn compensations_query(
    tx: &ReadTx<'_>,
    messages: &[MessageIdentity<'_>],
    saga_ids: Vec<String>,
) -> Statement {
    if !tx.capabilities().operations_readable {
        return statement(NOTHING);
    }

    let message_ids: Vec<Uuid> = messages.iter().map(|message| message.message_id).collect();
    let streams = messages.iter().filter_map(|message| message.stream_id);
    statement(FIND_COMPENSATIONS)
        .param("service", tx.service())
        .param("message_ids", message_ids)
        .param("streams", streams.collect::<Vec<Uuid>>())
        .param("saga_ids", (!saga_ids.is_empty()).then_some(saga_ids))
}

/// Finds the compensations that may cover these messages, and those of the sagas with these ids.
pub async fn find_compensations(
    tx: &mut ReadTx<'_>,
    messages: &[MessageIdentity<'_>],
    saga_ids: Vec<String>,
) -> Result<Vec<RecordedCompensation>> {
    let query = compensations_query(tx, messages, saga_ids);
    tx.fetch_all("look for compensated sagas", query).await
}

/// Finds the sagas whose compensation by an operator has failed, whatever their own state says. It
/// finds none if the audit log is hidden, so that such a role still sees the states.
pub async fn find_failed_compensations(
    tx: &mut ReadTx<'_>,
    saga: &str,
) -> Result<BTreeSet<String>> {
    if tx.capabilities().is_audit_log_hidden() {
        return Ok(BTreeSet::new());
    }

    let repairs = fetch_for_sagas(tx, saga, None).await?.into_iter();
    let failed = repairs.filter(|repair| repair.state == RepairState::CompensationFailed);
    Ok(failed.map(|repair| repair.saga_id).collect())
}

columns!(ConfirmedCompensation {
    saga_id,
    confirmed_at,
    amount,
    currency,
    steps_done_before,
});

/// Lists the compensations that were confirmed since a time, and those of the sagas with these ids.
pub async fn list_confirmed(
    tx: &mut ReadTx<'_>,
    saga: &str,
    since: Instant,
    saga_ids: Vec<String>,
) -> Result<Vec<ConfirmedCompensation>> {
    if !tx.capabilities().has_audit_log() {
        return Ok(Vec::new());
    }

    let query = statement(LIST_CONFIRMED)
        .param("service", tx.service())
        .param("saga", saga.to_owned())
        .param("since", since)
        .param("saga_ids", saga_ids);
    tx.fetch_all("look up the compensations", query).await
}

#[derive(FromRow)]
struct RejectionRow {
    saga_id: String,
    repair: String,
    state: Option<String>,
    version: Option<String>,
    amount: Option<String>,
    #[sqlx(json(nullable))]
    when_rejected: Option<Value>,
    decided_at: Instant,
    actor: String,
    database_role: String,
    reason: String,
}

impl From<RejectionRow> for RepairRejection {
    fn from(row: RejectionRow) -> Self {
        Self {
            saga_id: row.saga_id,
            repair: row.repair,
            when_planned: SagaPosition {
                state: row.state,
                version: row.version,
                amount: row.amount,
            },
            // An approver can record anything here.
            when_rejected: row
                .when_rejected
                .and_then(|position| serde_json::from_value(position).ok()),
            rejected_at: row.decided_at,
            approver: Contributor::new(&row.actor, &row.database_role),
            reason: row.reason,
        }
    }
}

/// Lists the rejected repairs of one saga, or of all sagas of its kind.
pub async fn list_rejections(
    tx: &mut ReadTx<'_>,
    saga: &str,
    saga_id: Option<&str>,
) -> Result<Vec<RepairRejection>> {
    if !tx.capabilities().has_audit_log() {
        return Ok(Vec::new());
    }

    let query = statement(LIST_REJECTIONS)
        .param("service", tx.service())
        .param("saga", saga.to_owned())
        .param("saga_id", saga_id.map(str::to_owned));
    let rows: Vec<RejectionRow> = tx.fetch_all("look up the rejected repairs", query).await?;
    Ok(rows.into_iter().map(RepairRejection::from).collect())
}

/// An operation that holds messages for a repair.
#[derive(Clone, Debug, FromRow)]
pub struct RepairHold {
    pub operation_id: Uuid,
    /// The repair's operation, of which this one is a step.
    pub parent_id: Uuid,
    /// `promote`, `park` or `hold`.
    pub action: Recorded<ChangeAction>,
    /// The ids that the operation was given.
    pub ids: Vec<Uuid>,
}

/// Lists the holds that a repair's operation has made or taken over, newest first.
pub async fn list_holds(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<RepairHold>> {
    let query = statement(LIST_HOLDS).param("operation", operation);
    tx.fetch_all("look up the repair's holds", query).await
}

/// An operation that repairs a saga, and has not ended.
#[derive(Clone, Debug, FromRow)]
pub struct OpenRepairOperation {
    pub operation_id: Uuid,
    pub action: Recorded<ChangeAction>,
    pub saga_id: String,
    pub started_at: Instant,
    /// Whether it belongs to the role that is asking.
    pub is_own: bool,
    #[sqlx(json)]
    pub parameters: Value,
    /// Whether it has begun a try of its repair.
    pub has_begun: bool,
    /// Whether an approver is involved, or was bypassed.
    pub has_approver: bool,
    /// Whether that approval is missing or has expired.
    pub awaits: bool,
}

/// Lists the open operations of one saga, or of all sagas of its kind. `requester`
/// is the role that the session acts for, if any.
pub async fn list_open_operations(
    tx: &mut ReadTx<'_>,
    saga: &str,
    saga_id: Option<&str>,
    requester: Option<&str>,
) -> Result<Vec<OpenRepairOperation>> {
    let query = statement(LIST_OPEN_OPERATIONS)
        .param("service", tx.service())
        .param("saga", saga.to_owned())
        .param("saga_id", saga_id.map(str::to_owned))
        .param("requester", requester.map(str::to_owned));
    tx.fetch_all("look up the saga's operations", query).await
}

/// Whether the operation has made its repair, or may have.
pub async fn is_in_effect(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<bool> {
    let query = statement(IN_EFFECT).param("operation", operation);
    let repairs: Vec<Uuid> = tx.fetch_ids("read the repair", query).await?;
    Ok(!repairs.is_empty())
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
    const LOCKED: &str = "locked";
    const CANCELLED: &str = "cancelled";

    pub fn new(code: &'static str, why: impl Into<String>) -> Self {
        Self {
            code,
            reason: why.into(),
        }
    }

    pub fn locked() -> Self {
        Self::new(Self::LOCKED, "another session is repairing it")
    }

    pub fn locked_by(holder: Option<OtherSession>) -> Self {
        holder.map_or_else(Self::locked, |session| {
            Self::new(
                Self::LOCKED,
                format!("another session is repairing it: {session}"),
            )
        })
    }

    pub fn cancelled() -> Self {
        Self::new(Self::CANCELLED, "its operation was cancelled or rejected")
    }

    pub fn is_cancelled(&self) -> bool {
        self.code == Self::CANCELLED
    }

    pub fn is_locked(&self) -> bool {
        self.code == Self::LOCKED
    }
}
