//! One attempt at the repair of a stored operation, under the saga's lock.

use uuid::Uuid;

use super::effect;
use super::history::{RepairHistory, RepairOperation};
use super::hold;
use super::leftovers::{superseded_refusal, take_over_held};
use super::result::AttemptResult;
use super::stop::RepairStop;
use super::task::RepairTask;
use super::unheld::UnheldMessages;
use super::{CallOutcome, RepairReport};
use crate::base::instant::Instant;
use crate::base::sentences::as_clause;
use crate::changes::engine::bulk::attribution;
use crate::domain::saga::repair::{
    NextRepairStep, RepairEffect, RepairKey, RepairState, SagaRepair,
};
use crate::error::Result;
use crate::sagas::probe::Prober;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::repairs::{RepairAttempt, RepairUpdate};

/// A session that holds a saga's lock, and the operation that it works on.
pub(super) struct RepairSession<'s> {
    pub task: &'s RepairTask<'s>,
    pub key: &'s RepairKey,
    /// The operation, with the actor and reason of this session.
    pub spec: &'s OperationSpec,
    pub operation: &'s RepairOperation,
}

impl RepairSession<'_> {
    pub async fn run(
        &self,
        context: &mut Context<'_>,
        mut history: RepairHistory,
        prober: &mut Prober,
    ) -> Result<RepairReport> {
        if self.close_leftovers(context, &history).await? {
            history =
                RepairHistory::fetch(context, self.task.definition, &self.key.saga_id).await?;
        }

        match history.repair_of(self.operation.id) {
            // Whatever its options say, an operation never runs its effect a second time.
            Some(own) if own.next_step() != NextRepairStep::Retry => {
                return self.verify(context, own, prober).await;
            }
            None if self.operation.has_begun => {
                let result = AttemptResult::refused(superseded_refusal());
                return self.finish(context, &result, None).await;
            }
            _ => {}
        }

        match history.repair_to_verify(self.task) {
            Some(earlier) if history.operation(earlier.operation_id).is_none() => {
                self.verify(context, earlier, prober).await
            }
            _ => self.try_repair(context, &history, prober).await,
        }
    }

    /// Begins a try of the repair, unless it is refused.
    async fn try_repair(
        &self,
        context: &mut Context<'_>,
        history: &RepairHistory,
        prober: &mut Prober,
    ) -> Result<RepairReport> {
        let attempt = RepairAttempt {
            key: self.key,
            saga: self.task.saga,
            definition: self.task.definition,
            previous: history.earlier_try(self.task),
        };

        if let Some(warning) = self.operation.options.warn_about_missing_facts() {
            context.console.warn(&as_clause(warning));
        }

        let mut result = AttemptResult::default();
        let interrupted = attempt
            .previous
            .filter(|previous| previous.was_interrupted_before_any_effect());
        if let Some(interrupted) = interrupted {
            result.held = take_over_held(context, self.task, interrupted).await?;
        }

        let carried_out = self.carry_out(context, history, attempt, &mut result, prober);
        match carried_out.await {
            Ok((effect, started_at)) => {
                self.judge_effect(context, &effect, started_at, &mut result, prober)
                    .await?;
                if result.state() == Some(RepairState::Done) {
                    result.call = Some(CallOutcome::Succeeded);
                }

                // The effect must be recorded, even if this search fails.
                let unheld = UnheldMessages::find(context, self.task, &[]).await;
                result.unheld_warning = unheld.unwrap_or_default().warning();
            }
            Err(stop) => {
                let refusal = stop.into_refusal("failed")?;
                return self
                    .give_up(context, attempt, interrupted, result, refusal)
                    .await;
            }
        }

        let update = result
            .judgement
            .as_ref()
            .map(|judged| RepairUpdate::Judged {
                key: self.key.id(),
                try_number: attempt.try_number(),
                result: judged,
            });
        self.finish(context, &result, update).await
    }

    /// Probes, records the start, and runs the effect. A compensation first holds the pending
    /// messages and probes again. If this stops with a refusal, nothing took effect.
    ///
    /// Returns the effect, which is not judged yet, and the time at which the try started.
    async fn carry_out(
        &self,
        context: &mut Context<'_>,
        history: &RepairHistory,
        attempt: RepairAttempt<'_>,
        result: &mut AttemptResult,
        prober: &mut Prober,
    ) -> Result<(RepairEffect, Instant), RepairStop> {
        let task = self.task;
        self.check_records(history)?;
        let call = task.call()?;

        result.before = task.probe(context, prober).await?;
        self.check_answers(&result.before)?;
        let activity = self.check_quiet(context, attempt, &result.before).await?;
        task.check_releases(&activity, history.read_at)?;
        let pending = hold::find_pending(context, task).await?;
        self.check_announced()?;

        // Record the start before holding anything, so that the next attempt finds what a crash
        // leaves behind.
        if let Some(previous) = attempt.previous {
            self.close_repeated(context, history, previous).await?;
        }
        self.start(context, attempt, &pending.all_message_ids, result)
            .await?;
        let started_at = context.store.server_now().unwrap_or_else(|| context.now());

        if task.repair == SagaRepair::Compensate {
            hold::hold_pending(context, &pending, &mut result.held, self.spec).await?;

            // Messages that were in flight during the first probe have arrived by now, or are held.
            result.before = task.probe(context, prober).await?;
            self.check_answers(&result.before)?;
            hold::check_nothing_escaped(context, task, &pending).await?;
            self.check_quiet(context, attempt, &result.before).await?;
        }

        // The probes and holds take time, in which an approver may have rejected another plan, or a
        // person may have made one.
        let latest = RepairHistory::fetch(context, task.definition, &self.key.saga_id).await?;
        latest.check_other_plans(task, self.operation)?;

        let (effect, failure) = effect::apply(context, attempt, call, self.spec).await?;
        result.call = Some(match effect {
            RepairEffect::Made => CallOutcome::Succeeded,
            _ => CallOutcome::Failed(failure),
        });
        result.parked_ids = pending.parked_ids;
        Ok((effect, started_at))
    }

    async fn start(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        message_ids: &[Uuid],
        result: &mut AttemptResult,
    ) -> Result<(), RepairStop> {
        let by = attribution(self.spec);
        let started = context
            .store
            .start_repair(self.spec, &by, attempt, message_ids);
        let refusal = match started.await {
            Ok(refusal) => refusal,
            Err(error) => Some(RepairStop::from(error).into_refusal("not-possible")?),
        };
        if let Some(refusal) = refusal {
            return Err(refusal.into());
        }

        result.has_started = true;
        Ok(())
    }
}
