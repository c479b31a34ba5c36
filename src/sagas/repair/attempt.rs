//! One attempt at the repair of a stored operation, under the saga's lock.

use std::time::Duration;

use uuid::Uuid;

use super::RepairReport;
use super::effect;
use super::history::{RepairHistory, RepairOperation};
use super::hold::{self, HeldSagaMessages};
use super::leftovers::{INTERRUPTED_REASON, superseded_refusal, take_over_held};
use super::task::RepairTask;
use crate::base::instant::Instant;
use crate::changes::engine::bulk::attribution;
use crate::domain::change::ItemResult;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::{
    NextRepairStep, ParticipantAnswer, RecordedRepair, RepairEffect, RepairKey, RepairProposal,
    RepairResult, RepairState, SagaRepair, is_late, judge, steps_done, steps_duplicated,
};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::sagas::probe::Prober;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::repairs::{RepairAttempt, RepairEnding, RepairRefusal, RepairUpdate};
use crate::store::service::sagas;

/// How long after its settle time an unconfirmed repair keeps its operation open. A participant
/// may be gone for good, and the operation must still reach an end.
const CONFIRMATION_LIMIT: Duration = Duration::from_secs(24 * 3600);

/// A session that holds a saga's lock, and the operation that it works on.
pub(super) struct RepairSession<'s> {
    pub task: &'s RepairTask<'s>,
    pub key: &'s RepairKey,
    /// The operation, with the actor and reason of this session.
    pub spec: &'s OperationSpec,
    pub operation: &'s RepairOperation,
}

/// The state at the end of an attempt.
#[derive(Default)]
pub(super) struct AttemptResult {
    pub judgement: Option<RepairResult>,
    pub refusal: Option<RepairRefusal>,
    /// Whether this attempt began a try.
    pub has_started: bool,
    /// The actor and operation that made the repair, if this operation only asked about it.
    pub made_by: Option<(String, Uuid)>,
    /// Whether the participants have been inconclusive for so long that the operation ends anyway.
    pub is_out_of_time: bool,
    /// The participants' answers before the effect.
    pub before: Vec<ParticipantAnswer>,
    /// The participants' answers after the effect.
    pub after: Vec<ParticipantAnswer>,
    /// The saga's version afterwards. A command may be slow, and others may write to the saga in
    /// the meantime.
    pub version: Option<String>,
    pub held: HeldSagaMessages,
    /// The messages that were parked before the effect, and so were not held.
    pub parked_ids: Vec<Uuid>,
}

impl AttemptResult {
    pub fn refused(refusal: RepairRefusal) -> Self {
        Self {
            refusal: Some(refusal),
            ..Self::default()
        }
    }

    pub fn judged(judgement: Option<RepairResult>) -> Self {
        Self {
            judgement,
            ..Self::default()
        }
    }

    /// Returns the state of the repair, or `None` if it was not started.
    pub fn state(&self) -> Option<RepairState> {
        match &self.judgement {
            Some(judged) => Some(judged.state),
            None => self.has_started.then_some(RepairState::Refused),
        }
    }
}

/// How far a try got that was not refused.
enum CarriedOut {
    /// The effect was run by a try that began at this time, and has yet to be judged.
    Effect(RepairEffect, Instant),
    /// There was nothing to run.
    Verdict(RepairResult),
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

    /// Asks the participants whether an earlier try took effect, without repeating it.
    async fn verify(
        &self,
        context: &mut Context<'_>,
        earlier: &RecordedRepair,
        prober: &mut Prober,
    ) -> Result<RepairReport> {
        let why = earlier.why.as_deref();
        let why = why.unwrap_or("can't tell how far the last attempt got");
        let effect = match earlier.state {
            RepairState::Done => {
                let result = AttemptResult::judged(earlier.final_result());
                return self.finish(context, &result, None).await;
            }
            RepairState::Made => RepairEffect::Made,
            RepairState::CompensationFailed | RepairState::Failed => {
                RepairEffect::Failed(why.to_owned())
            }
            _ => RepairEffect::Unknown(why.to_owned()),
        };

        let mut result = AttemptResult::default();
        if earlier.operation_id == self.operation.id {
            result.held = hold::load_held(context, earlier.operation_id).await?;
        } else {
            result.made_by = Some((earlier.actor.clone(), earlier.operation_id));
        }
        self.judge_effect(context, &effect, earlier.started_at, &mut result, prober)
            .await?;

        let update = result
            .judgement
            .as_ref()
            .map(|judged| RepairUpdate::Judged {
                key: earlier.key,
                try_number: earlier.tries,
                result: judged,
            });
        self.finish(context, &result, update).await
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

        let mut result = AttemptResult::default();
        let interrupted = attempt
            .previous
            .filter(|previous| previous.was_interrupted_before_any_effect());
        if let Some(interrupted) = interrupted {
            result.held = take_over_held(context, self.task, interrupted).await?;
        }

        let carried_out = self
            .carry_out(context, history, attempt, &mut result, prober)
            .await
            .or_else(|error| match error.status() {
                ExitStatus::Unavailable | ExitStatus::Declined => Err(error),
                _ => Ok(Err(RepairRefusal::new(
                    "failed",
                    error.message_with_causes(),
                ))),
            })?;
        match carried_out {
            Ok(CarriedOut::Effect(effect, started_at)) => {
                self.judge_effect(context, &effect, started_at, &mut result, prober)
                    .await?;
            }
            Ok(CarriedOut::Verdict(verdict)) => result.judgement = Some(verdict),
            Err(refusal) => {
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
    /// messages and probes again. Returns a refusal if nothing took effect.
    async fn carry_out(
        &self,
        context: &mut Context<'_>,
        history: &RepairHistory,
        attempt: RepairAttempt<'_>,
        result: &mut AttemptResult,
        prober: &mut Prober,
    ) -> Result<Result<CarriedOut, RepairRefusal>> {
        let task = self.task;
        let call = match self.check_records(history).and_then(|()| task.call()) {
            Ok(call) => call,
            Err(refusal) => return Ok(Err(refusal)),
        };

        result.before = self.probe(context, prober).await?;
        if task.proposal(&result.before) == Some(RepairProposal::NotUndone) {
            return self.record_not_undone(context, attempt, result).await;
        }
        if let Some(refusal) = self.check_answers(&result.before) {
            return Ok(Err(refusal));
        }
        let pending = match hold::find_pending(context, task).await? {
            Ok(pending) => pending,
            Err(refusal) => return Ok(Err(refusal)),
        };

        // Record the start before holding anything, so that the next attempt finds what a crash
        // leaves behind.
        if let Some(previous) = attempt.previous {
            self.close_repeated(context, history, previous).await?;
        }
        if let Some(refusal) = self.start(context, attempt, result).await? {
            return Ok(Err(refusal));
        }
        let started_at = context.store.server_now().unwrap_or_else(|| context.now());

        if task.repair == SagaRepair::Compensate {
            let held = &mut result.held;
            if let Some(refusal) = hold::hold_pending(context, &pending, held, self.spec).await? {
                return Ok(Err(refusal));
            }

            // Messages that were in flight during the first probe have arrived by now, or are held.
            result.before = self.probe(context, prober).await?;
            if let Some(refusal) = self.check_answers(&result.before) {
                return Ok(Err(refusal));
            }
        }

        let effect = effect::apply(context, attempt, call, self.spec).await?;
        if effect.is_ok() {
            result.parked_ids = pending.parked_ids;
        }
        Ok(effect.map(|effect| CarriedOut::Effect(effect, started_at)))
    }

    /// Checks the participants' answers against the rules of the repair, and against its plan. A
    /// step can take effect without changing the saga, and nobody has agreed to undo it then.
    fn check_answers(&self, answers: &[ParticipantAnswer]) -> Option<RepairRefusal> {
        if let Some(refusal) = self.task.check_answers(answers) {
            return Some(refusal);
        }

        let options = &self.operation.options;
        let late = find_unplanned(steps_done(answers), options.undoes.as_ref()?)
            .or_else(|| find_unplanned(steps_duplicated(answers), &options.duplicates))?;
        let why = format!("the step {late} has taken effect since the repair was planned");
        Some(RepairRefusal::new("moved", why))
    }

    /// Checks the plan and the saga's other repairs for a reason to refuse.
    fn check_records(&self, history: &RepairHistory) -> Result<(), RepairRefusal> {
        history.check_effect(self.task)?;

        if let Some(earlier) = history.repair_to_verify(self.task) {
            let resume = command!("operation resume {}", earlier.operation_id);
            let why = format!("another operation has made this repair, and {resume} confirms it");
            return Err(RepairRefusal::new("other-repair", why));
        }

        let planned = self.operation.options.revision.as_ref();
        if planned.is_some_and(|planned| *planned != self.task.saga.revision()) {
            let why = "the saga has changed since the repair was planned";
            return Err(RepairRefusal::new("moved", why));
        }

        // `--again` repeats the attempts that its planner saw, and not one that came later.
        if let Some(known) = &self.operation.options.follows
            && let Some(newer) = history
                .attempts()
                .find(|attempt| !known.contains(&attempt.operation_id))
        {
            let why = format!(
                "{} has made another attempt since this one was planned (operation {})",
                newer.actor, newer.operation_id
            );
            return Err(RepairRefusal::new("moved", why));
        }
        Ok(())
    }

    async fn start(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        result: &mut AttemptResult,
    ) -> Result<Option<RepairRefusal>> {
        let by = attribution(self.spec);
        let refusal = match context.store.start_repair(self.spec, &by, attempt).await {
            Ok(refusal) => refusal,
            Err(error) => match error.status() {
                ExitStatus::Unavailable | ExitStatus::Declined => return Err(error),
                _ => Some(RepairRefusal::new(
                    "not-possible",
                    error.message_with_causes(),
                )),
            },
        };

        result.has_started = refusal.is_none();
        Ok(refusal)
    }

    /// Records that the service's own compensation did not finish. No second compensation is run,
    /// because it could undo steps twice.
    async fn record_not_undone(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        result: &mut AttemptResult,
    ) -> Result<Result<CarriedOut, RepairRefusal>> {
        if let Some(refusal) = self.start(context, attempt, result).await? {
            return Ok(Err(refusal));
        }

        let task = self.task;
        let why = "the service's own compensation did not finish in time".to_owned();
        let status = Some(task.definition.status(task.saga));
        let is_overdue = true;
        let effect = RepairEffect::Failed(why);
        let verdict = judge(task.repair, &effect, status, &result.before, is_overdue);
        Ok(Ok(CarriedOut::Verdict(verdict)))
    }

    /// Judges a repair by the participants' answers and the saga's current state.
    async fn judge_effect(
        &self,
        context: &mut Context<'_>,
        effect: &RepairEffect,
        started_at: Instant,
        result: &mut AttemptResult,
        prober: &mut Prober,
    ) -> Result<()> {
        let definition = self.task.definition;
        result.after = self.probe(context, prober).await?;

        let ids = [self.key.saga_id.clone()];
        let lookup = context
            .store
            .read(async |tx| sagas::find(tx, definition, &ids).await)
            .await;
        let now = context.store.server_now().unwrap_or_else(|| context.now());
        let lookup = match lookup {
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            lookup => lookup.ok(),
        };

        let status = match lookup.as_deref() {
            Some([saga, ..]) => {
                result.version.clone_from(&saga.version);
                Some(definition.status(saga))
            }
            // A saga that no longer exists has ended.
            Some([]) => Some(SagaStatus::Ended),
            None => None,
        };

        // Nobody saw the command end, so it is given its whole timeout before the wait begins.
        let run_time = match effect {
            RepairEffect::Unknown(_) => self.task.command_timeout(),
            RepairEffect::Made | RepairEffect::Failed(_) => Duration::ZERO,
        };
        let allowed_time = run_time.saturating_add(definition.settle_time);
        let is_overdue = is_late(started_at, allowed_time, now);
        let patience = allowed_time.saturating_add(CONFIRMATION_LIMIT);
        result.is_out_of_time = is_late(started_at, patience, now);
        let repair = self.task.repair;
        result.judgement = Some(judge(repair, effect, status, &result.after, is_overdue));
        Ok(())
    }

    async fn probe(
        &self,
        context: &mut Context<'_>,
        prober: &mut Prober,
    ) -> Result<Vec<ParticipantAnswer>> {
        prober
            .probe_all(context, self.task.definition, &self.key.saga_id)
            .await
    }

    /// Ends an attempt that had no effect, and releases the messages that it holds.
    async fn give_up(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        interrupted: Option<&RecordedRepair>,
        mut result: AttemptResult,
        mut refusal: RepairRefusal,
    ) -> Result<RepairReport> {
        let held = std::mem::take(&mut result.held);
        if refusal.is_locked() {
            // The other session may be working on this very operation, with these messages.
            result.refusal = Some(refusal);
            return Ok(self.report_left_open(&result));
        }
        held.release(context, self.spec).await;

        if interrupted.is_some() && !result.has_started {
            refusal.reason = format!(
                "{INTERRUPTED_REASON}, and can't run now: {}",
                refusal.reason
            );
        }
        // The approval stays valid, because the obstacle may go away.
        let stays_open =
            self.operation.has_approver && !result.has_started && !refusal.is_cancelled();
        let why = refusal.reason.clone();
        result.refusal = Some(refusal);

        let why = why.as_str();
        let update = if result.has_started {
            Some(RepairUpdate::Idle { attempt, why })
        } else {
            interrupted.map(|repair| RepairUpdate::Interrupted { repair, why })
        };

        if stays_open {
            let ending = RepairEnding {
                update,
                outcome: None,
                awaits_confirmation: false,
            };
            self.record(context, ending).await?;
            return Ok(self.report_left_open(&result));
        }
        self.finish(context, &result, update).await
    }

    /// Records the outcome. The operation ends, unless its own effect is still unconfirmed.
    async fn finish(
        &self,
        context: &mut Context<'_>,
        result: &AttemptResult,
        update: Option<RepairUpdate<'_>>,
    ) -> Result<RepairReport> {
        let mut report = result.to_report(self.task, self.key, self.operation.id);
        report.is_open = report.outcome.result == ItemResult::Pending
            && result.made_by.is_none()
            && !result.is_out_of_time;

        let ending = RepairEnding {
            update,
            outcome: Some(&report.outcome),
            awaits_confirmation: report.is_open,
        };
        self.record(context, ending).await?;
        Ok(report)
    }

    pub async fn record(&self, context: &mut Context<'_>, ending: RepairEnding<'_>) -> Result<()> {
        context
            .store
            .end_repair_attempt(self.spec, &attribution(self.spec), ending)
            .await
    }

    fn report_left_open(&self, result: &AttemptResult) -> RepairReport {
        RepairReport {
            is_open: true,
            ..result.to_report(self.task, self.key, self.operation.id)
        }
    }
}

fn find_unplanned<'s>(steps: Vec<&'s str>, planned: &[String]) -> Option<&'s str> {
    steps
        .into_iter()
        .find(|step| planned.iter().all(|planned| planned != step))
}
