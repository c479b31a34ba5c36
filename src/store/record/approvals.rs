//! Dual control: operations that wait until a second person has approved them. What needs an approval, and whether it was
//! given, is decided by our schema (migration 0008), which refuses what goes past this program as well.

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;

use super::bulk::{self, By, Plan};
use super::operations;
use crate::domain::change::{Action, Outcome, Tally};
use crate::domain::printed::command;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::change::{AuditedTx, Mode, Request};
use crate::store::postgres::read::{ReadTx, statement};
use crate::store::postgres::session::Store;

/// Operations that need the approval of a second person.
#[derive(Clone, Debug, FromRow, PartialEq, Eq)]
pub struct Rule {
    /// What they do; `any`: whatever is done to messages.
    pub action: String,
    /// What the operator's profile calls the environment; `any`: wherever.
    pub environment: String,
    /// More items than this.
    pub over_items: i64,
}

/// The rules of the policy.
///
/// # Errors
/// Schema (7) without our own schema as this program has it.
pub async fn rules(tx: &mut ReadTx<'_>) -> Result<Vec<Rule>> {
    tx.capabilities().require_approvals()?;
    tx.rows("read the policy", statement(sql!("record/approvals/rules.sql"))).await
}

#[derive(FromRow)]
struct Needed {
    needed: bool,
}

/// Whether one person may not do this alone, be it only for one item. For an effect that our schema cannot take back once it
/// sees what an operation comes to.
///
/// # Errors
/// Schema (7) without our own schema as this program has it.
pub async fn needed(tx: &mut ReadTx<'_>, action: Action, environment: Option<&str>) -> Result<bool> {
    tx.capabilities().require_approvals()?;
    let ask = statement(sql!("record/approvals/needed.sql"))
        .bind(action.name())
        .bind(environment.map(str::to_owned));
    let answer: Needed = tx.row("read the policy", ask).await?;
    Ok(answer.needed)
}

/// Makes a rule hold, in the place of one about the same.
///
/// # Errors
/// Forbidden (9) for any role but the owner of the policy.
pub async fn set_rule(tx: &mut AuditedTx<'_>, rule: &Rule) -> Result<()> {
    let set = statement(sql!("record/approvals/set_rule.sql"))
        .bind(rule.action.clone())
        .bind(rule.environment.clone())
        .bind(rule.over_items);
    tx.execute("set the rule", set).await.map(drop)
}

/// Takes away the rule about an action in an environment.
///
/// # Errors
/// Forbidden (9) for any role but the owner of the policy.
pub async fn drop_rule(tx: &mut AuditedTx<'_>, action: &str, environment: &str) -> Result<()> {
    let take = statement(sql!("record/approvals/drop_rule.sql"))
        .bind(action.to_owned())
        .bind(environment.to_owned());
    tx.execute("take away the rule", take).await.map(drop)
}

/// What a second person says to a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// It may be done, within a day.
    Approved,
    /// It has ended.
    Rejected,
}

impl Decision {
    /// As it is recorded.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Approved => "approved",
            Self::Rejected => "rejected",
        }
    }
}

/// Lets the operation of the transaction go on without the approval that it needs. It is marked for ever.
///
/// # Errors
/// What the database runs into.
pub async fn break_glass(tx: &mut AuditedTx<'_>) -> Result<()> {
    let break_glass = statement(sql!("record/approvals/break_glass.sql")).bind(tx.operation_id());
    tx.execute("go on without an approval", break_glass).await.map(drop)
}

impl Store {
    /// Keeps an operation that is about no messages, for [`perform`](Self::perform): its items are what `request.named`
    /// names, and the parameters hold all that is needed to do it.
    ///
    /// # Errors
    /// What the database runs into.
    pub async fn propose(&mut self, request: &Request) -> Result<Plan> {
        let propose = async |tx: &mut AuditedTx<'_>| {
            operations::start(tx, request).await?;
            let name = statement(sql!("record/approvals/propose.sql"))
                .bind(request.operation_id)
                .bind(request.named.clone());
            tx.execute("note what it is about", name).await?;
            let plan = bulk::keep(tx).await?;
            operations::append_audit(tx).await?;
            Ok(plan)
        };
        Ok(self.transact(request, Mode::Apply, propose).await?)
    }

    /// Does a proposed operation: what `work` changes, its outcomes (one a name, in their order) and the end of the
    /// operation are one transaction.
    ///
    /// # Errors
    /// Declined (5) without an approval that holds, conflict (6) when the operation has ended, and what `work` returns:
    /// nothing is changed then.
    pub async fn perform(
        &mut self,
        request: &Request,
        by: &By,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<Vec<Outcome>>,
    ) -> Result<Tally> {
        let perform = async |tx: &mut AuditedTx<'_>| {
            bulk::lock_operation(tx).await?;
            let outcomes = work(tx).await?;
            if outcomes.len() != request.named.len() {
                return Err(Error::bug("a proposed operation lost an item"));
            }
            let ordinals: Vec<i32> = (0..).take(outcomes.len()).collect();
            bulk::settle(tx, by, &ordinals, &outcomes).await
        };
        Ok(self.transact(request, Mode::Apply, perform).await?)
    }

    /// Uses the approval of a proposed operation for an effect outside of this database, which may begin when this has
    /// returned: `work` notes that it does. Once only; [`perform`](Self::perform) then records what became of it, also where
    /// the approval has run out by then.
    ///
    /// # Errors
    /// Declined (5) without an approval that holds and is not used; conflict (6) when the operation has ended; what `work`
    /// returns.
    pub async fn use_approval<T>(
        &mut self,
        request: &Request,
        by: &By,
        work: impl AsyncFnOnce(&mut AuditedTx<'_>) -> Result<T>,
    ) -> Result<T> {
        let begin = async |tx: &mut AuditedTx<'_>| {
            let use_it = statement(sql!("record/approvals/use.sql")).bind(tx.operation_id());
            tx.execute("use the approval", use_it).await?;
            let begun = work(tx).await?;
            bulk::append_audit(tx, &with(by, "begun", json!(true))).await?;
            Ok(begun)
        };
        Ok(self.transact(request, Mode::Apply, begin).await?)
    }

    /// Lets a planned operation go on without the approval that it waits for, with a record of who decided so and why.
    ///
    /// # Errors
    /// Conflict (6) when it has ended; what the database runs into.
    pub async fn break_glass(&mut self, request: &Request, by: &By) -> Result<()> {
        let break_it = async |tx: &mut AuditedTx<'_>| {
            bulk::lock_operation(tx).await?;
            break_glass(tx).await?;
            bulk::append_audit(tx, &with(by, "glass_broken", json!(true))).await
        };
        Ok(self.transact(request, Mode::Apply, break_it).await?)
    }

    /// Approves or rejects the plan of that digest, as the role of this session. What was approved can be rejected as well, after
    /// the chunks that are on their way.
    ///
    /// # Errors
    /// Forbidden (9) for the role that planned it; conflict (6) where nothing waits for an approval, or the plan is another.
    pub async fn decide(
        &mut self,
        request: &Request,
        by: &By,
        digest: &str,
        decision: Decision,
    ) -> Result<()> {
        let decide = async |tx: &mut AuditedTx<'_>| {
            tx.learn_xid().await?;
            if decision == Decision::Rejected {
                let stop = statement(sql!("record/bulk/stop.sql")).bind(tx.operation_id());
                tx.execute("wait for the chunks that are on their way", stop).await?;
            }
            let decide = statement(sql!("record/approvals/decide.sql"))
                .bind(tx.operation_id())
                .bind(digest.to_owned())
                .bind(decision.name())
                .bind(Json(by.record.clone()));
            let decided = tx.execute("decide about the operation", decide).await;
            decided.map(drop).map_err(|error| match (error.status(), decision) {
                (ExitStatus::Forbidden, Decision::Approved) => error.hint(approver()),
                (ExitStatus::Forbidden, Decision::Rejected) => error.hint(approver()).hint(format!(
                    "who planned it ends it with {}",
                    command!("operation cancel {}", request.operation_id)
                )),
                _ => error,
            })
        };
        Ok(self.transact(request, Mode::Apply, decide).await?)
    }
}

fn approver() -> String {
    let grants = command!("migrate grants --role NAME --approver");
    format!("who approves or rejects needs what {grants} prints")
}

/// Who, with what was done besides items.
pub(in crate::store) fn with(by: &By, what: &str, value: Value) -> By {
    let mut by = by.clone();
    if let Some(fields) = by.record.as_object_mut() {
        fields.insert(what.to_owned(), value);
    }
    by
}
