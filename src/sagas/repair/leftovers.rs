//! Cleans up after the sessions that repaired a saga before. The caller holds the saga's lock, so
//! they have all ended.

use super::attempt::RepairSession;
use super::history::{RepairHistory, RepairOperation};
use super::hold::{self, HeldSagaMessages};
use super::result::AttemptResult;
use super::task::RepairTask;
use crate::changes::engine::bulk::attribution;
use crate::domain::change::ItemOutcome;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::{NextRepairStep, RecordedRepair, SagaRepair};
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::repairs::{RepairEnding, RepairRefusal, RepairUpdate};

pub(super) const INTERRUPTED_REASON: &str = "it was interrupted before it took effect";

impl RepairSession<'_> {
    /// Ends the saga's other operations that have nothing left to do, and releases the messages
    /// that they hold. Returns whether there were any.
    pub(super) async fn close_leftovers(
        &self,
        context: &mut Context<'_>,
        history: &RepairHistory,
    ) -> Result<bool> {
        let own = self.operation.id;
        let mut found_any = false;

        // An interrupted try of this same repair keeps its holds, because this one takes them over.
        for repair in &history.repairs {
            if repair.key != self.key.id() && repair.was_interrupted_before_any_effect() {
                self.abandon_interrupted(context, repair).await?;
                found_any = true;
            }
        }

        for other in history
            .open_operations
            .iter()
            .filter(|other| other.id != own)
        {
            let repair = history.repair_of(other.id);
            let result = match repair.map(RecordedRepair::next_step) {
                Some(NextRepairStep::Probe) => continue,
                Some(NextRepairStep::Nothing | NextRepairStep::Human) => {
                    AttemptResult::judged(repair.and_then(RecordedRepair::final_result))
                }
                // An approval is somebody's work, so only a person discards it.
                _ if other.has_approver => continue,
                _ => AttemptResult::refused(superseded_refusal()),
            };
            self.end_other(context, other, &result).await?;
            found_any = true;
        }
        Ok(found_any)
    }

    /// Ends the operation of an unconfirmed try that this session is about to repeat. Its effect
    /// can then no longer be told from that of the new try, so its item stays pending.
    pub(super) async fn close_repeated(
        &self,
        context: &mut Context<'_>,
        history: &RepairHistory,
        previous: &RecordedRepair,
    ) -> Result<()> {
        match history.operation(previous.operation_id) {
            Some(other)
                if other.id != self.operation.id
                    && previous.next_step() == NextRepairStep::Probe =>
            {
                let result = AttemptResult::judged(Some(previous.result()));
                self.end_other(context, other, &result).await
            }
            _ => Ok(()),
        }
    }

    async fn abandon_interrupted(
        &self,
        context: &mut Context<'_>,
        repair: &RecordedRepair,
    ) -> Result<()> {
        let held = take_over_held(context, self.task, repair).await?;
        held.release(context, self.spec).await;

        let ending = RepairEnding {
            update: Some(RepairUpdate::Interrupted {
                repair,
                why: INTERRUPTED_REASON,
            }),
            outcome: None,
            awaits_confirmation: false,
        };
        self.record(context, ending).await
    }

    async fn end_other(
        &self,
        context: &mut Context<'_>,
        other: &RepairOperation,
        result: &AttemptResult,
    ) -> Result<()> {
        let outcome = self.outcome_of_other(other, result);
        let ending = RepairEnding {
            update: None,
            outcome: Some(&outcome),
            awaits_confirmation: false,
        };

        let spec = OperationSpec {
            operation_id: other.id,
            ..self.spec.clone()
        };
        context
            .store
            .end_repair_attempt(&spec, &attribution(&spec), ending)
            .await
    }

    fn outcome_of_other(&self, other: &RepairOperation, result: &AttemptResult) -> ItemOutcome {
        let task = RepairTask {
            invariant: &other.options.invariant,
            repair: SagaRepair::from_name(&other.options.repair).unwrap_or(self.task.repair),
            ..*self.task
        };
        let key = task.key(self.key.service.clone());
        result.to_report(&task, &key, other.id).outcome
    }
}

/// Cancels a plan that can no longer run, so that it doesn't wait for an approver indefinitely.
pub(super) async fn cancel_obsolete_plan(
    context: &mut Context<'_>,
    plan: &RepairOperation,
    successor: &OperationSpec,
) {
    let spec = OperationSpec {
        operation_id: plan.id,
        action: plan.action,
        reason: format!("operation {} has taken its place", successor.operation_id),
        ..successor.clone()
    };

    // Ignore a failure. The plan has either just ended or stays open, which is harmless.
    let _ = context
        .store
        .cancel_operation(&spec, &attribution(&spec))
        .await;
}

/// The refusal for an operation that stopped, and whose repair a later one has tried or will try.
pub(super) fn superseded_refusal() -> RepairRefusal {
    let why = "it was interrupted, and a later operation has taken its place";
    RepairRefusal::new("interrupted", why)
}

/// Loads the held messages to take over from a repair that was interrupted before its effect.
///
/// If the saga is no longer running, none are taken over. They stay held, because their work is no
/// longer expected.
pub(super) async fn take_over_held(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    interrupted: &RecordedRepair,
) -> Result<HeldSagaMessages> {
    let held = hold::load_held(context, interrupted.operation_id).await?;
    let saga_status = task.definition.status(task.saga);
    if saga_status == SagaStatus::Running {
        return Ok(held);
    }

    for operation in held.operations() {
        context.console.note(&format!(
            "The messages of saga {} stay on hold, because its status is \"{}\". To release \
             them, run {}.",
            interrupted.saga_id,
            saga_status.label(),
            command!("undo {operation}")
        ));
    }
    Ok(HeldSagaMessages::default())
}
