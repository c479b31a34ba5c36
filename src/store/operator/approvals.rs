//! Stores the approval policy and the operations that wait for approval.
//!
//! Our schema (migration 0008) decides what needs approval and whether it was given, so bypassing
//! this program does not bypass the policy.

use serde_json::json;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::bulk::{self, Attribution, SavedPlan};
use super::operations;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTally};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::operator::bulk::STOP;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Lists the approval rules.
    LIST_RULES = ["
        SELECT p.action, p.environment, p.over_items
        FROM whizbang_operator.policy AS p
        ORDER BY p.action = 'any', p.action, p.environment"];

    // Whether the policy requires approval for one item.
    // $1 action  $2 the profile's environment
    NEEDS_APPROVAL = ["SELECT whizbang_operator.needs_approval($1, $2, 1) AS needed"];

    // Adds or replaces an approval rule.
    // $1 action  $2 environment  $3 how many items need no approval
    SET_RULE = ["
        INSERT INTO whizbang_operator.policy AS p (action, environment, over_items) VALUES ($1, $2, $3)
        ON CONFLICT (action, environment) DO UPDATE SET over_items = excluded.over_items"];

    // Removes an approval rule.
    // $1 action  $2 environment
    DROP_RULE = ["
        DELETE FROM whizbang_operator.policy AS p WHERE p.action = $1 AND p.environment = $2"];

    // Lets an operation proceed without its required approval. Our schema marks it permanently.
    // $1 operation
    BREAK_GLASS = ["
        UPDATE whizbang_operator.operations AS o SET
            glass_broken_at = clock_timestamp(),
            state = CASE o.state WHEN 'awaiting-approval' THEN 'planned' ELSE o.state END
        WHERE o.operation_id = $1 AND o.glass_broken_at IS NULL"];

    // Records the items of an operation that is not about messages.
    // $1 operation  $2 names
    PROPOSE = ["
        INSERT INTO whizbang_operator.items (operation_id, ordinal, named)
        SELECT $1, item.place - 1, item.named
        FROM unnest($2::text[]) WITH ORDINALITY AS item (named, place)"];

    // Consumes an operation's approval.
    // $1 operation
    USE_APPROVAL = ["SELECT whizbang_operator.use_approval($1)"];

    // Approves or rejects a plan.
    // $1 operation  $2 digest of the reviewed plan  $3 `approved` or `rejected`
    // $4 who decides, and why
    DECIDE = ["SELECT whizbang_operator.decide_operation($1, $2, $3, $4) AS sequence"];
}

/// A rule that makes operations need approval. Only the policy's owner may change rules.
#[derive(Clone, Debug, FromRow, PartialEq, Eq)]
pub struct ApprovalRule {
    /// `any` matches every action on messages.
    pub action: String,
    /// The environment as named in the operator's profile, or `any`.
    pub environment: String,
    /// The rule applies above this number of items.
    pub over_items: i64,
}

pub async fn list_rules(tx: &mut ReadTx<'_>) -> Result<Vec<ApprovalRule>> {
    tx.capabilities().require_approvals()?;
    tx.fetch_all("read the policy", statement(LIST_RULES)).await
}

#[derive(FromRow)]
struct ApprovalNeeded {
    needed: bool,
}

/// Whether this action needs approval even for a single item. Call this before an effect that
/// cannot be rolled back, because our schema checks only once it knows the number of items.
pub async fn is_required(
    tx: &mut ReadTx<'_>,
    action: ChangeAction,
    environment: Option<&str>,
) -> Result<bool> {
    tx.capabilities().require_approvals()?;
    let query = statement(NEEDS_APPROVAL)
        .bind(action.name())
        .bind(environment.map(str::to_owned));
    let row: ApprovalNeeded = tx.fetch_one("read the policy", query).await?;
    Ok(row.needed)
}

/// Adds a rule, replacing any for the same action and environment.
pub async fn set_rule(tx: &mut AuditedTx<'_>, rule: &ApprovalRule) -> Result<()> {
    let upsert = statement(SET_RULE)
        .bind(rule.action.clone())
        .bind(rule.environment.clone())
        .bind(rule.over_items);
    tx.execute("set the rule", upsert).await.map(drop)
}

pub async fn drop_rule(tx: &mut AuditedTx<'_>, action: &str, environment: &str) -> Result<()> {
    let delete = statement(DROP_RULE)
        .bind(action.to_owned())
        .bind(environment.to_owned());
    tx.execute("remove the rule", delete).await.map(drop)
}

/// An approver's decision on a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum ApprovalDecision {
    /// The plan may run within a day.
    Approved,
    /// The operation ends.
    Rejected,
}

impl ApprovalDecision {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// Lets the transaction's operation proceed without its required approval, and marks it
/// permanently.
pub async fn break_glass(tx: &mut AuditedTx<'_>) -> Result<()> {
    let break_glass = statement(BREAK_GLASS).bind(tx.operation_id());
    tx.execute("continue without approval", break_glass)
        .await
        .map(drop)
}

impl Store {
    /// Plans an operation that is not about messages, for
    /// [`perform_proposed`](Self::perform_proposed). Its items are `spec.named`, and its parameters
    /// hold everything needed to run it.
    pub async fn propose(&mut self, spec: &OperationSpec) -> Result<SavedPlan> {
        let propose = async |tx: &mut AuditedTx<'_>| {
            operations::start(tx, spec).await?;
            let insert = statement(PROPOSE)
                .bind(spec.operation_id)
                .bind(spec.requested_ids.clone());
            tx.execute("record what needs approval", insert).await?;

            let plan = bulk::save_plan(tx).await?;
            operations::append_audit(tx).await?;
            Ok(plan)
        };

        Ok(self.transact(spec, CommitMode::Apply, propose).await?)
    }

    /// Runs a proposed operation and ends it, in one transaction. `work` returns one outcome per
    /// name, in order.
    ///
    /// Fails with declined (5) without a valid approval, and with conflict (exit code 6) if the
    /// operation has ended. A failure changes nothing.
    pub async fn perform_proposed(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<Vec<ItemOutcome>>,
    ) -> Result<ItemTally> {
        let perform = async |tx: &mut AuditedTx<'_>| {
            bulk::lock_operation(tx).await?;
            let outcomes = work(tx).await?;
            if outcomes.len() != spec.requested_ids.len() {
                return Err(Error::bug("a proposed operation lost an item"));
            }

            let ordinals = operations::ordinals(&outcomes);
            bulk::settle(tx, attribution, &ordinals, &outcomes).await
        };

        Ok(self.transact(spec, CommitMode::Apply, perform).await?)
    }

    /// Consumes a proposed operation's approval for an effect outside this database.
    ///
    /// `work` records that the effect is starting. The effect may start once this function returns.
    /// [`perform_proposed`](Self::perform_proposed) then records the result, even if the approval
    /// has expired by then. Fails with declined (exit code 5) without a valid, unused approval, and
    /// with conflict (exit code 6) if the operation has ended.
    pub async fn use_approval<T>(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let begin = async |tx: &mut AuditedTx<'_>| {
            let consume = statement(USE_APPROVAL).bind(tx.operation_id());
            tx.execute("use the approval", consume).await?;

            let value = work(tx).await?;
            bulk::append_audit(tx, &attribution.with_field("begun", json!(true))).await?;
            Ok(value)
        };

        Ok(self.transact(spec, CommitMode::Apply, begin).await?)
    }

    /// Lets a planned operation proceed without approval, and records who decided that and why.
    /// Fails with conflict (exit code 6) if it has ended.
    pub async fn break_glass(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
    ) -> Result<()> {
        let bypass = async |tx: &mut AuditedTx<'_>| {
            bulk::lock_operation(tx).await?;
            break_glass(tx).await?;
            bulk::append_audit(tx, &attribution.with_field("glass_broken", json!(true))).await
        };

        Ok(self.transact(spec, CommitMode::Apply, bypass).await?)
    }

    /// Approves or rejects the plan with this digest, as the session's role. An approved plan can
    /// still be rejected, once its running chunks finish.
    ///
    /// Fails with forbidden (9) for the role that planned it, and with conflict (exit code 6) if
    /// nothing awaits approval or the digest differs.
    pub async fn decide(
        &mut self,
        spec: &OperationSpec,
        attribution: &Attribution,
        digest: &str,
        decision: ApprovalDecision,
    ) -> Result<()> {
        let decide = async |tx: &mut AuditedTx<'_>| {
            tx.fetch_xid().await?;
            if decision == ApprovalDecision::Rejected {
                let stop = statement(STOP).bind(tx.operation_id());
                tx.execute("wait for chunks in progress", stop).await?;
            }

            let decide = statement(DECIDE)
                .bind(tx.operation_id())
                .bind(digest.to_owned())
                .bind(decision.name())
                .bind(Json(attribution.record.clone()));
            tx.execute("record the approval decision", decide)
                .await
                .map_err(|error| with_decision_hints(error, decision, spec.operation_id))?;
            Ok(())
        };

        Ok(self.transact(spec, CommitMode::Apply, decide).await?)
    }
}

fn with_decision_hints(error: Error, decision: ApprovalDecision, operation: Uuid) -> Error {
    if error.status() != ExitStatus::Forbidden {
        return error;
    }

    let grants = command!("migrate grants --role NAME --approver");
    let error = error.hint(format!("approvers need the privileges listed by {grants}"));
    match decision {
        ApprovalDecision::Approved => error,
        ApprovalDecision::Rejected => error.hint(format!(
            "the person who planned it can cancel it with {}",
            command!("operation cancel {operation}")
        )),
    }
}
