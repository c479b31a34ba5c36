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
use crate::domain::change::ChangeAction;
use crate::domain::operation::ApprovalDecision;
use crate::domain::recorded::{Recorded, StoredName};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::column;
use crate::store::operator::bulk::STOP;
use crate::store::postgres::change::{AuditedTx, CommitMode, OperationSpec};
use crate::store::postgres::failure::lacks_privilege;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::statement::statement;

queries! {
    // Lists the approval rules.
    LIST_RULES = ["
        SELECT p.action, p.environment, p.over_items
        FROM whizbang_operator.policy AS p
        ORDER BY p.action = 'any', p.action, p.environment"];

    // Whether any of a change's effects needs approval, as `plan_needs_approval` in our schema
    // decides it.
    NEEDS_APPROVAL = ["
        SELECT bool_or(whizbang_operator.needs_approval(effect.action, environment, effect.items))
        FROM unnest($actions::text[], $item_counts::bigint[]) AS effect (action, items),
             unnest($environments::text[] || '{any}') AS environment"];

    // Adds or replaces an approval rule.
    SET_RULE = ["
        INSERT INTO whizbang_operator.policy
            AS p (action, environment, over_items) VALUES ($action, $environment, $over_items)
        ON CONFLICT (action, environment) DO UPDATE SET over_items = excluded.over_items"];

    // Removes an approval rule.
    DROP_RULE = ["
        DELETE FROM whizbang_operator.policy AS p
        WHERE p.action = $action AND p.environment = $environment"];

    // Lets an operation proceed without its required approval. Our schema marks it permanently.
    BREAK_GLASS = ["
        UPDATE whizbang_operator.operations AS o SET
            glass_broken_at = clock_timestamp(),
            state = CASE o.state WHEN 'awaiting-approval' THEN 'planned' ELSE o.state END
        WHERE o.operation_id = $operation AND o.glass_broken_at IS NULL"];

    // Records the items of an operation that is not about messages.
    PROPOSE = ["
        INSERT INTO whizbang_operator.items (operation_id, ordinal, named)
        SELECT $operation, item.place - 1, item.named
        FROM unnest($item_names::text[]) WITH ORDINALITY AS item (named, place)"];

    // Approves or rejects a plan.
    DECIDE = ["
        SELECT whizbang_operator.decide_operation($operation, $plan_digest, $decision, $attribution)
            AS sequence"];
}

/// The operations to which a rule applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RuleAction {
    /// Every action on messages.
    Any,
    Only(ChangeAction),
}

impl From<ChangeAction> for RuleAction {
    fn from(action: ChangeAction) -> Self {
        Self::Only(action)
    }
}

impl StoredName for RuleAction {
    fn stored_name(self) -> &'static str {
        match self {
            Self::Any => "any",
            Self::Only(action) => action.name(),
        }
    }

    fn from_stored_name(name: &str) -> Option<Self> {
        match name {
            "any" => Some(Self::Any),
            _ => name.parse().ok().map(Self::Only),
        }
    }
}

/// A rule that makes operations need approval. Only the policy's owner may change rules.
#[derive(Clone, Debug, FromRow, PartialEq, Eq)]
pub struct ApprovalRule {
    pub action: Recorded<RuleAction>,
    /// The environment as named in the operator's profile, or `any`.
    pub environment: String,
    /// The rule applies above this number of items.
    pub over_items: i64,
}

pub async fn list_rules(tx: &mut ReadTx<'_>) -> Result<Vec<ApprovalRule>> {
    tx.capabilities().require_audit_log()?;
    tx.fetch_all("read the policy", statement(LIST_RULES)).await
}

/// Finds how many messages an action may change without approval, if a rule limits that.
pub async fn find_limit(
    tx: &mut ReadTx<'_>,
    action: ChangeAction,
    environments: &[String],
) -> Result<Option<i64>> {
    if !tx.capabilities().has_audit_log() {
        return Ok(None);
    }

    let applies = |rule: &ApprovalRule| {
        (rule.action.is(action) || rule.action.is(RuleAction::Any))
            && (rule.environment == "any" || environments.contains(&rule.environment))
    };
    let rules = list_rules(tx).await?.into_iter().filter(applies);
    Ok(rules.map(|rule| rule.over_items).min())
}

/// Predicts whether a plan of `item_count` items would need approval.
pub async fn is_required(
    tx: &mut ReadTx<'_>,
    spec: &OperationSpec,
    item_count: u64,
) -> Result<bool> {
    let mut effects = vec![(spec.action, item_count)];
    if spec.action == ChangeAction::Import && spec.parameters["as_they_were"] == true {
        effects.push((ChangeAction::Replay, item_count));
    }
    covers_any(tx, &effects, &spec.actor.environments).await
}

/// Predicts whether the plan of a repair that holds `hold_count` messages would need approval.
/// `actions` are that of its operation and that of its effect.
pub async fn is_required_for_repair(
    tx: &mut ReadTx<'_>,
    actions: [ChangeAction; 2],
    environments: &[String],
    hold_count: usize,
) -> Result<bool> {
    let mut effects = Vec::from(actions.map(|action| (action, 1)));
    let holds = [
        ChangeAction::Promote,
        ChangeAction::Park,
        ChangeAction::Hold,
    ];
    effects.extend(holds.map(|hold| (hold, hold_count as u64)));
    covers_any(tx, &effects, environments).await
}

/// Whether a rule covers one of these actions with its number of items.
async fn covers_any(
    tx: &mut ReadTx<'_>,
    effects: &[(ChangeAction, u64)],
    environments: &[String],
) -> Result<bool> {
    tx.capabilities().require_audit_log()?;
    let query = statement(NEEDS_APPROVAL)
        .param("actions", column(effects, |(action, _)| action.name()))
        .param(
            "item_counts",
            column(effects, |(_, count)| count.cast_signed()),
        )
        .param("environments", environments.to_vec());
    let (is_covered,) = tx.fetch_one("read the policy", query).await?;
    Ok(is_covered)
}

/// Adds a rule, replacing any for the same action and environment.
pub async fn set_rule(tx: &mut AuditedTx<'_>, rule: &ApprovalRule) -> Result<()> {
    let upsert = statement(SET_RULE)
        .param("action", rule.action.to_string())
        .param("environment", rule.environment.clone())
        .param("over_items", rule.over_items);
    tx.execute("set the rule", upsert).await.map(drop)
}

pub async fn drop_rule(
    tx: &mut AuditedTx<'_>,
    action: RuleAction,
    environment: &str,
) -> Result<()> {
    let delete = statement(DROP_RULE)
        .param("action", action.stored_name())
        .param("environment", environment.to_owned());
    tx.execute("remove the rule", delete).await.map(drop)
}

/// Lets the transaction's operation proceed without its required approval, and marks it
/// permanently.
pub async fn break_glass(tx: &mut AuditedTx<'_>) -> Result<()> {
    let break_glass = statement(BREAK_GLASS).param("operation", tx.operation_id());
    tx.execute("continue without approval", break_glass)
        .await
        .map(drop)
}

impl Store {
    /// Plans an operation that is not about messages. Its items are `spec.requested_ids`, and its
    /// parameters hold everything needed to run it.
    pub async fn propose(&mut self, spec: &OperationSpec) -> Result<SavedPlan> {
        let propose = async |tx: &mut AuditedTx<'_>| {
            operations::start(tx, spec).await?;
            let insert = statement(PROPOSE)
                .param("operation", spec.operation_id)
                .param("item_names", spec.requested_ids.clone());
            tx.execute("record the plan", insert).await?;

            let plan = bulk::save_plan(tx).await?;
            operations::append_audit(tx).await?;
            Ok(plan)
        };

        Ok(self.transact(spec, CommitMode::Apply, propose).await?)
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
            tx.has_audit_record = true;
            if decision == ApprovalDecision::Rejected {
                let stop = statement(STOP).param("operation", tx.operation_id());
                tx.execute("wait for chunks in progress", stop).await?;
            }

            let decide = statement(DECIDE)
                .param("operation", tx.operation_id())
                .param("plan_digest", digest.to_owned())
                .param("decision", decision.name())
                .param("attribution", Json(attribution.record.clone()));
            tx.execute("record the approval decision", decide).await?;
            Ok(())
        };

        let result = self.transact(spec, CommitMode::Apply, decide).await;
        result.map_err(|failure| with_decision_hints(failure.into(), decision, spec.operation_id))
    }
}

/// Replaces the hints about the grants for the change itself, which an approver must not get.
fn with_decision_hints(error: Error, decision: ApprovalDecision, operation: Uuid) -> Error {
    if error.status() != ExitStatus::Forbidden {
        return error;
    }

    let grants = command!("migrate grants --role NAME --approver");
    let error = if lacks_privilege(&error) {
        let hint = format!("approvers need the privileges listed by {grants}");
        error.without_hints().hint(hint)
    } else {
        error
    };
    match decision {
        ApprovalDecision::Approved => error,
        ApprovalDecision::Rejected => error.hint(format!(
            "the person who planned it can cancel it with {}",
            command!("operation cancel {operation}")
        )),
    }
}
