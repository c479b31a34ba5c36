//! Reads the progress and results of bulk operations.

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally, ItemTarget};
use crate::domain::operation::{ApprovalDecision, Contributor, OperationState, OperationWait};
use crate::domain::recorded::Recorded;
use crate::domain::tables::ItemTable;
use crate::error::Result;
use crate::store::operator::operations::OperationTotals;
use crate::store::operator::repairs;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Each part is cut by itself, so that both use their keys.
    OUTCOMES = ["
        (SELECT i.ordinal, i.named, i.source_table, i.message_id, i.dead_letter_id, i.stream_id,
                i.result, i.code, i.message, i.after
         FROM whizbang_operator.items AS i
         WHERE i.operation_id = $operation AND i.ordinal >= $from::int
         ORDER BY i.ordinal LIMIT $limit)
        UNION ALL
        (SELECT m.ordinal, m.id::text, NULL, NULL, NULL, NULL, 'pending', NULL,
                'The operation has not reached it yet.', NULL
         FROM whizbang_operator.members AS m
         WHERE m.operation_id = $operation AND m.ordinal >= $from
         ORDER BY m.ordinal LIMIT $limit)
        ORDER BY ordinal LIMIT $limit"];

    MIDDLE_ORDINAL = ["
        SELECT ((min(m.ordinal)::bigint + max(m.ordinal) + 2) / 2)::int
        FROM whizbang_operator.members AS m WHERE m.operation_id = $operation"];

    // The state and totals of an operation.
    STANDING = ["
        SELECT o.state, w.wait, o.done, o.skipped, o.failed, o.pending
        FROM whizbang_operator.operations AS o
        LEFT JOIN operation_waits AS w ON w.operation_id = o.operation_id
        WHERE o.operation_id = $operation"];

    // Records or clears what an open operation is waiting for.
    SET_WAIT = ["
        UPDATE whizbang_operator.operations AS o SET waits_for = $wait, waiting_seen_at = now()
        WHERE o.operation_id = $operation AND o.settled_at IS NULL
        RETURNING o.operation_id"];

    // The paces with which a plan was applied, where they differ from its own.
    CHANGED_PACES = ["
        SELECT DISTINCT a.body::jsonb #> '{by,pace}' AS pace
        FROM whizbang_operator.audit AS a
        JOIN whizbang_operator.operations AS o ON o.operation_id = a.operation_id
        WHERE a.operation_id = $operation
          AND a.body::jsonb #> '{by,pace}' <> o.parameters -> 'pace'"];

    RESULTS = [include_str!("progress/results.sql")];
    OPERATION = [include_str!("progress/operation.sql")];
}

/// How far an operation has got. This is cheap enough to poll.
#[derive(Clone, Debug, FromRow)]
pub struct OperationStanding {
    pub state: OperationState,
    pub wait: Option<OperationWait>,
    #[sqlx(flatten)]
    totals: OperationTotals,
}

impl OperationStanding {
    pub fn tally(&self) -> ItemTally {
        self.totals.tally()
    }
}

pub async fn fetch_standing(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
) -> Result<Option<OperationStanding>> {
    let query = statement(STANDING).param("operation", operation);
    tx.fetch_optional("read the operation", query).await
}

pub async fn fetch_totals(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Option<ItemTally>> {
    let standing = fetch_standing(tx, operation).await?;
    Ok(standing.map(|standing| standing.tally()))
}

/// The ordinal at which the second half of the pending items begins, if there are any.
pub async fn fetch_middle_ordinal(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Option<i32>> {
    let query = statement(MIDDLE_ORDINAL).param("operation", operation);
    let rows: Vec<(Option<i32>,)> = tx.fetch_all("read the pending items", query).await?;
    Ok(rows.into_iter().find_map(|(ordinal,)| ordinal))
}

/// The paces with which flags overrode that of the plan.
pub async fn fetch_changed_paces(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<Value>> {
    let query = statement(CHANGED_PACES).param("operation", operation);
    let rows: Vec<(Json<Value>,)> = tx.fetch_all("read the operation's pace", query).await?;
    Ok(rows.into_iter().map(|(pace,)| pace.0).collect())
}

impl Store {
    /// Lets other terminals see what an operation is waiting for. They believe it for 30 seconds.
    pub async fn publish_wait(
        &mut self,
        operation: Uuid,
        wait: Option<OperationWait>,
    ) -> Result<()> {
        let set = statement(SET_WAIT)
            .param("operation", operation)
            .param("wait", wait.map(|wait| wait.name().to_owned()));
        self.write_unaudited::<(Uuid,)>("record the pause", set)
            .await
            .map(drop)
    }
}

/// The items of an operation that share a result and code.
#[derive(Clone, Debug, FromRow)]
pub struct ResultGroup {
    pub result: Recorded<ItemResult>,
    /// The code of the reason why the items were not done.
    pub code: Option<String>,
    pub count: i64,
    /// The message of the first item.
    pub message: Option<String>,
    /// Whether all items are known to have that message.
    pub is_shared: bool,
}

/// Counts an operation's items by result.
pub async fn fetch_results(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Vec<ResultGroup>> {
    let results = statement(RESULTS).param("operation", operation);
    tx.fetch_all("read the items", results).await
}

#[derive(FromRow)]
struct OutcomeRow {
    ordinal: i32,
    named: String,
    source_table: Option<Recorded<ItemTable>>,
    message_id: Option<Uuid>,
    dead_letter_id: Option<Uuid>,
    stream_id: Option<Uuid>,
    result: Recorded<ItemResult>,
    code: Option<String>,
    message: Option<String>,
    after: Option<Json<Value>>,
}

/// Reads the items of an operation from the ordinal `from` on, each with its ordinal.
pub async fn fetch_outcomes_from(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    from: i32,
    limit: i64,
) -> Result<Vec<(i32, ItemOutcome)>> {
    let query = statement(OUTCOMES)
        .param("operation", operation)
        .param("from", from)
        .param("limit", limit);
    tx.allow_slow_transfer();
    let rows: Vec<OutcomeRow> = tx.fetch_all("read the items", query).await?;

    let to_outcome = |row: OutcomeRow| {
        let target = row.source_table.zip(row.message_id);
        let result = row.result.known().unwrap_or(ItemResult::Failed);
        let outcome = ItemOutcome {
            target: target.map(|(source_table, message_id)| ItemTarget {
                source_table,
                message_id,
                dead_letter_id: row.dead_letter_id,
                stream_id: row.stream_id,
            }),
            code: row.code,
            after: row.after.map_or(Value::Null, |after| after.0),
            ..ItemOutcome::new(row.named, result, row.message.unwrap_or_default())
        };
        (row.ordinal, outcome)
    };
    Ok(rows.into_iter().map(to_outcome).collect())
}

/// An operation with its progress and approval state.
#[derive(Clone, Debug, FromRow)]
pub struct OperationProgress {
    pub action: Recorded<ChangeAction>,
    /// The service's schema.
    pub service: String,
    pub state: OperationState,
    pub wait: Option<OperationWait>,
    /// Whether it is an open repair or runbook that a session is working on.
    pub is_busy: bool,
    /// Whether it is an open repair that has taken effect, or may have.
    #[sqlx(skip)]
    pub is_in_effect: bool,
    /// Whether its items are hidden, because this role can't read its service.
    #[sqlx(skip)]
    pub has_hidden_items: bool,
    /// The actor who planned the operation.
    pub actor: String,
    /// The planner's database role.
    pub database_role: String,
    pub reason: String,
    #[sqlx(json)]
    pub selection: Value,
    /// The options of the verb.
    #[sqlx(json)]
    pub parameters: Value,
    /// When the operation was planned.
    pub started_at: Instant,
    /// When and by whom the operation was first applied or, until then, planned.
    pub ran_at: Instant,
    pub ran_by: String,
    /// Who else has applied a part of it.
    #[sqlx(json)]
    pub resumers: Vec<Contributor>,
    /// How many items the plan judged, and how many of these it found ready.
    judged: Option<i64>,
    ready: Option<i64>,
    pub matched: i64,
    done: i64,
    skipped: i64,
    failed: i64,
    pub pending: i64,
    /// A hash of the action, parameters and members.
    pub plan_digest: Option<String>,
    /// When the required approval was bypassed.
    pub glass_broken_at: Option<Instant>,
    /// Whether the operation needs an approval, possibly a renewed one, before it may continue.
    pub awaits: bool,
    pub decision: Option<ApprovalDecision>,
    decided_by: Option<String>,
    decided_by_role: Option<String>,
    pub decided_why: Option<String>,
    pub decided_at: Option<Instant>,
    /// Who cancelled the operation and why, unless an approver's rejection did.
    cancelled_by: Option<String>,
    cancelled_by_role: Option<String>,
    pub cancelled_why: Option<String>,
}

impl OperationProgress {
    /// Whether work remains.
    pub fn is_open(&self) -> bool {
        // A stored repair may lack its item until it ends.
        self.state.is_open() && (self.pending > 0 || self.is_repair())
    }

    pub fn is_repair(&self) -> bool {
        self.action.is_and(ChangeAction::is_repair)
    }

    /// Who has approved or rejected it.
    pub fn approver(&self) -> Option<Contributor> {
        let role = self.decided_by_role.as_deref()?;
        Some(Contributor::new(
            self.decided_by.as_deref().unwrap_or(role),
            role,
        ))
    }

    pub fn canceller(&self) -> Option<Contributor> {
        let role = self.cancelled_by_role.as_deref()?;
        Some(Contributor::new(
            self.cancelled_by.as_deref().unwrap_or(role),
            role,
        ))
    }

    pub fn is_runbook(&self) -> bool {
        self.action.is(ChangeAction::Runbook)
    }

    /// Whether it is the run of a runbook whose process is gone, and that has no result.
    pub fn is_stopped_runbook(&self) -> bool {
        self.is_runbook() && self.state.is_open() && !self.is_busy
    }

    /// Whether a runner started it for a requester.
    pub fn is_requested(&self) -> bool {
        self.selection.get("runner").is_some()
    }

    /// The expected number of refused items, extrapolated from those that the plan judged.
    pub fn expected_refusals(&self) -> f64 {
        match (self.judged, self.ready) {
            (Some(judged), Some(ready)) if judged > 0 => {
                self.matched as f64 * (judged - ready) as f64 / judged as f64
            }
            _ => 0.0,
        }
    }

    pub fn tally(&self) -> ItemTally {
        let totals = OperationTotals {
            done: self.done,
            skipped: self.skipped,
            failed: self.failed,
            pending: self.pending,
        };
        totals.tally()
    }
}

pub async fn fetch_operation(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<OperationProgress>> {
    tx.capabilities().require_audit_log()?;
    let query = statement(OPERATION).param("operation", id);
    let mut found: Option<OperationProgress> =
        tx.fetch_optional("read the operation", query).await?;

    if let Some(operation) = &mut found {
        operation.has_hidden_items = tx.capabilities().hides_items_of(&operation.service);
        if operation.is_repair() && operation.is_open() {
            operation.is_in_effect = repairs::is_in_effect(tx, id).await?;
        }
    }
    Ok(found)
}
