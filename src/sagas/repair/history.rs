//! What is on record about the repairs of one saga.

use uuid::Uuid;

use super::record::RepairOptions;
use super::task::{RepairInitiator, RepairTask};
use crate::base::instant::Instant;
use crate::domain::change::ChangeAction;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::repair::{
    NextRepairStep, RecordedRepair, RepairFacts, RepairRejection, RepairState, is_late,
};
use crate::error::Result;
use crate::flags::recorded;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::repairs::{self, RepairRefusal};

pub struct RepairHistory {
    pub service: String,
    pub repairs: Vec<RecordedRepair>,
    pub(super) open_operations: Vec<RepairOperation>,
    rejections: Vec<RepairRejection>,
    pub(super) read_at: Instant,
}

/// An open operation that repairs the saga.
#[derive(Clone)]
pub struct RepairOperation {
    pub id: Uuid,
    pub action: ChangeAction,
    planned_at: Instant,
    pub(super) options: RepairOptions,
    /// Whether it belongs to the role that is asking.
    is_own: bool,
    /// Whether it has begun a try of its repair.
    pub(super) has_begun: bool,
    /// Whether an approver is involved, or was bypassed.
    pub(super) has_approver: bool,
    /// Whether that approval is missing or has expired.
    pub(super) awaits: bool,
}

impl RepairOperation {
    /// Whether this is a job's plan that takes the place of an older one with other facts.
    pub(super) fn replaces(&self, plan: &Self) -> bool {
        let facts = self.options.facts.as_ref();
        let has_other_facts = plan.options.revision != self.options.revision
            || facts.is_some_and(|facts| plan.options.describe_change(facts).is_some());

        [self, plan]
            .iter()
            .all(|operation| operation.action == ChangeAction::Reconcile)
            && plan.is_own
            && plan.id < self.id
            && has_other_facts
    }
}

impl RepairHistory {
    pub async fn fetch(
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        saga_id: &str,
    ) -> Result<Self> {
        let requester = context.requester_role().map(str::to_owned);
        let read = async |tx: &mut ReadTx<'_>| {
            tx.capabilities().require_audit_log()?;
            let ids = [saga_id.to_owned()];

            let rows = repairs::list_open_operations(
                tx,
                &definition.name,
                Some(saga_id),
                requester.as_deref(),
            )
            .await?;

            let mut open_operations = Vec::new();
            for row in rows {
                open_operations.push(RepairOperation {
                    id: row.operation_id,
                    action: row.action.known().unwrap_or(ChangeAction::Reconcile),
                    options: recorded::parse_options(&row.parameters)?,
                    planned_at: row.started_at,
                    has_begun: row.has_begun,
                    has_approver: row.has_approver,
                    is_own: row.is_own,
                    awaits: row.awaits,
                });
            }

            Ok(Self {
                service: tx.capabilities().service.clone(),
                repairs: repairs::fetch_for_sagas(tx, &definition.name, Some(&ids)).await?,
                open_operations,
                rejections: repairs::list_rejections(tx, &definition.name, Some(saga_id)).await?,
                read_at: tx.now(),
            })
        };
        context.store.read(read).await
    }

    /// Leaves out the role's own plans that wait for approval although no rule asks for it any more,
    /// as after a freeze. The task then gets a new plan, whose success cancels them.
    pub async fn ignore_outdated_requests(
        &mut self,
        context: &mut Context<'_>,
        task: &RepairTask<'_>,
    ) -> Result<()> {
        let mut current = Vec::new();
        for plan in std::mem::take(&mut self.open_operations) {
            let is_request =
                plan.is_own && plan.awaits && !plan.has_begun && plan.action == task.action();
            if !is_request
                || task
                    .needs_approval(context, plan.options.holds.len())
                    .await?
            {
                current.push(plan);
            }
        }
        self.open_operations = current;
        Ok(())
    }

    pub(super) fn operation(&self, id: Uuid) -> Option<&RepairOperation> {
        let mut operations = self.open_operations.iter();
        operations.find(|operation| operation.id == id)
    }

    /// The repair whose last try this operation began.
    pub(super) fn repair_of(&self, operation: Uuid) -> Option<&RecordedRepair> {
        let mut repairs = self.repairs.iter();
        repairs.find(|repair| repair.operation_id == operation)
    }

    /// The saga's repairs that have had an effect, or may have.
    pub(super) fn attempts(&self) -> impl Iterator<Item = &RecordedRepair> {
        let repairs = self.repairs.iter();
        repairs.filter(|repair| repair.next_step() != NextRepairStep::Retry)
    }

    /// The record of the task's repair, if it was tried before.
    pub(super) fn earlier_try(&self, task: &RepairTask<'_>) -> Option<&RecordedRepair> {
        let key = task.key(self.service.clone()).id();
        self.repairs.iter().find(|repair| repair.key == key)
    }

    /// The latest rejection of the task's repair that still holds.
    fn rejection(&self, task: &RepairTask<'_>) -> Option<&RepairRejection> {
        let mut rejections = self.rejections.iter();
        rejections.find(|rejection| rejection.applies_to(task.saga, task.repair))
    }

    pub(super) fn describe_rejection(&self, task: &RepairTask<'_>) -> Option<String> {
        Some(self.rejection(task)?.describe(task.repair))
    }

    /// Says why a job has to leave the saga alone, if someone else has a plan for it that needs an
    /// approver or has one.
    pub fn describe_pending_decision(&self) -> Option<String> {
        let plan = self.open_operations.iter().find(|plan| {
            let is_own_job = plan.is_own && plan.action == ChangeAction::Reconcile;
            plan.has_approver && !plan.has_begun && !is_own_job
        })?;

        let (id, repair) = (plan.id, &plan.options.repair);
        Some(if plan.awaits {
            format!("a plan to {repair} it is waiting for approval (operation {id})")
        } else {
            format!("a plan to {repair} it was approved, but not applied yet (operation {id})")
        })
    }

    /// Checks what people have decided, or are about to decide, in the saga's other plans.
    pub(super) fn check_other_plans(
        &self,
        task: &RepairTask<'_>,
        plan: &RepairOperation,
    ) -> Result<(), RepairRefusal> {
        if plan.action == ChangeAction::Reconcile
            && !plan.has_approver
            && let Some(why) = self.describe_pending_decision()
        {
            return Err(RepairRefusal::new("other-repair", why));
        }
        self.check_not_rejected_since(task, plan)
    }

    /// Refuses a plan that is older than a rejection, because nobody who agreed to it knew of that.
    fn check_not_rejected_since(
        &self,
        task: &RepairTask<'_>,
        plan: &RepairOperation,
    ) -> Result<(), RepairRefusal> {
        match self.rejection(task) {
            Some(rejection) if rejection.rejected_at > plan.planned_at => {
                let why = format!(
                    "{} after this plan was made",
                    rejection.describe(task.repair)
                );
                Err(RepairRefusal::new("rejected", why))
            }
            _ => Ok(()),
        }
    }

    /// Checks the saga's repairs for a reason not to run the task's effect.
    pub(super) fn check_effect(&self, task: &RepairTask<'_>) -> Result<(), RepairRefusal> {
        if let RepairInitiator::Job { .. } = task.initiator
            && let Some(rejection) = self.describe_rejection(task)
        {
            return Err(RepairRefusal::new("rejected", rejection));
        }

        let key = task.key(self.service.clone()).id();
        let Some(earlier) = task.check_earlier_repairs(&self.repairs, key)? else {
            return Ok(());
        };

        // A command outlives a whizbang that was killed, and no probe can see it until it is done.
        let timeout = task.command_timeout();
        let is_interrupted = earlier.may_have_effect
            && matches!(earlier.state, RepairState::Started | RepairState::Unknown);
        if task.is_repeat() && is_interrupted && !is_late(earlier.started_at, timeout, self.read_at)
        {
            let why = format!(
                "the command that {} started {} may still be running, because its timeout is {}",
                earlier.actor,
                earlier.started_at.ago(self.read_at),
                humantime::format_duration(timeout)
            );
            return Err(RepairRefusal::new("still-running", why));
        }
        Ok(())
    }

    /// The earlier try of this repair, if the task would only ask the participants about it.
    pub(super) fn repair_to_verify(&self, task: &RepairTask<'_>) -> Option<&RecordedRepair> {
        let key = task.key(self.service.clone()).id();
        let earlier = task.check_earlier_repairs(&self.repairs, key).ok()??;
        let needs_no_effect = earlier.next_step() != NextRepairStep::Retry && !task.is_repeat();
        needs_no_effect.then_some(earlier)
    }

    /// Builds a warning for each repair of the saga that someone has planned and not yet begun.
    /// Such a plan is valid only for the saga as it is now.
    pub(super) fn warn_about_other_plans(
        &self,
        task: &RepairTask<'_>,
        facts: &RepairFacts,
    ) -> Vec<String> {
        let continued = self
            .operation_to_continue(task, Some(facts))
            .map(|own| own.id);
        let plans = self.open_operations.iter();
        let plans = plans.filter(|plan| !plan.has_begun && Some(plan.id) != continued);

        let warning = |plan: &RepairOperation| {
            let (id, repair) = (plan.id, &plan.options.repair);
            match plan.options.describe_change(facts) {
                Some(change) => {
                    format!("Operation {id} can no longer {repair} this saga, because {change}.")
                }
                None => format!(
                    "Operation {id} is already planned to {repair} this saga. Only one of the two \
                     can run."
                ),
            }
        };
        plans.map(warning).collect()
    }

    /// The other plans for the same repair that have not begun.
    pub(super) fn rivals_of(&self, own: &RepairOperation) -> Vec<RepairOperation> {
        let is_rival = |plan: &&RepairOperation| {
            plan.id != own.id
                && plan.options.repair == own.options.repair
                && !plan.has_begun
                && self.repair_of(plan.id).is_none()
        };
        self.open_operations
            .iter()
            .filter(is_rival)
            .cloned()
            .collect()
    }

    /// The open operation that the task continues instead of starting one of its own.
    ///
    /// Anybody may ask the participants about an effect. Only the operation's own role may go on
    /// to make it, because it would be recorded under that role, and only on the same `facts`.
    pub fn operation_to_continue(
        &self,
        task: &RepairTask<'_>,
        facts: Option<&RepairFacts>,
    ) -> Option<&RepairOperation> {
        if let Some(earlier) = self.repair_to_verify(task) {
            return self.operation(earlier.operation_id);
        }

        let key = task.key(self.service.clone()).id();
        self.open_operations.iter().find(|operation| {
            let options = &operation.options;
            let is_same_decision = options.repair_key == Some(key)
                && operation.action == task.action()
                && options.again == task.is_repeat()
                && options.revision == Some(task.saga.revision())
                && facts.is_none_or(|facts| options.describe_change(facts).is_none());

            let can_go_on = match self.repair_of(operation.id) {
                Some(repair) if repair.state != RepairState::Refused => {
                    repair.was_interrupted_before_any_effect() && !operation.awaits
                }
                // A job runs every night, and must not ask for the same approval each time.
                _ => {
                    matches!(task.initiator, RepairInitiator::Job { .. }) && operation.has_approver
                }
            };
            operation.is_own && is_same_decision && can_go_on
        })
    }
}
