//! Repairs one saga: probe, record the start, run the effect, probe again, record the result.
//! Before the effect, a compensation also holds the saga's messages and repeats the probes.
//!
//! Only one session at a time repairs a saga, and it resumes any earlier attempt. A command's
//! effect is never repeated unless an operator asks for it, and only the participants can confirm
//! that it is done.

mod effect;
pub mod hold;
mod record;
mod task;

use uuid::Uuid;

use self::hold::{HeldSagaMessages, PendingSagaMessages};
pub use self::record::{RepairOptions, exit_status, no_unique_saga_error};
use self::record::{build_operation_spec, build_outcome};
pub use self::task::{RepairInitiator, RepairTask};
use super::probe::Prober;
use crate::base::instant::Instant;
use crate::changes;
use crate::domain::change::ItemOutcome;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::{
    NextRepairStep, ParticipantAnswer, RecordedRepair, RepairEffect, RepairKey, RepairProposal,
    RepairResult, RepairState, SagaRepair, is_late, judge,
};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::repairs::{self, RepairAttempt, RepairRefusal};
use crate::store::operator::{approvals, bulk};
use crate::store::postgres::named_lock::LockAttempt;
use crate::store::service::sagas;
use crate::store::{OperationSpec, UnfinishedWork};

/// The invariant of a saga that is past its deadline.
pub const PAST_DEADLINE: &str = "past-deadline";

const LOCKED_REASON: &str = "another session is repairing it";
const INTERRUPTED_REASON: &str = "it was interrupted before it took effect";

pub struct RepairReport {
    pub operation_id: Uuid,
    /// `None` if the repair was not started.
    pub state: Option<RepairState>,
    pub outcome: ItemOutcome,
}

/// The state at the end of an attempt.
#[derive(Default)]
struct AttemptResult {
    judgement: Option<RepairResult>,
    refusal: Option<RepairRefusal>,
    /// The operation of the latest attempt, if any.
    operation_id: Option<Uuid>,
    /// The participants' answers before the effect.
    before: Vec<ParticipantAnswer>,
    /// The participants' answers after the effect.
    after: Vec<ParticipantAnswer>,
    /// The saga's version afterwards. A command may be slow, and others may write to the saga in
    /// the meantime.
    version: Option<String>,
    held: HeldSagaMessages,
}

impl AttemptResult {
    fn refused(refusal: RepairRefusal) -> Self {
        Self {
            refusal: Some(refusal),
            ..Self::default()
        }
    }

    fn with_refusal(self, refusal: RepairRefusal) -> Self {
        Self {
            refusal: Some(refusal),
            ..self
        }
    }

    /// Returns the state of the repair, or `None` if it was not started.
    fn state(&self) -> Option<RepairState> {
        if let Some(judged) = &self.judgement {
            Some(judged.state)
        } else if self.refusal.is_some() && self.operation_id.is_some() {
            Some(RepairState::Refused)
        } else {
            None
        }
    }
}

/// Repairs a saga and records the result. If the connection is lost, the next attempt resumes the
/// repair.
pub async fn run(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    action_reason: &ActionReason,
    prober: &mut Prober,
) -> Result<RepairReport> {
    let key = fetch_repair_key(context, task).await?;
    let spec = build_operation_spec(context, task, &key, action_reason)?;
    let lock = lock_saga(context, &key).await?;
    context.store.begin_parent_operation(&spec).await?;

    let attempt_context = AttemptContext {
        key: &key,
        spec: &spec,
        planned: None,
        revision: None,
    };
    let attempted = match &lock {
        LockAttempt::Held(_) => {
            match attempt_repair(context, task, attempt_context, prober).await {
                Ok(attempted) => attempted,
                Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
                Err(error) => AttemptResult::refused(RepairRefusal::new(
                    "failed",
                    error.message_with_causes(),
                )),
            }
        }
        LockAttempt::Taken(_) => {
            AttemptResult::refused(RepairRefusal::new("locked", LOCKED_REASON))
        }
    };

    record_result(context, task, attempt_context, &attempted).await
}

/// Carries out a repair that an approver has approved for this `revision` of the saga.
///
/// A refusal before the repair has started is a conflict (exit code 6): nothing has changed, and
/// the approval stays valid. Without an approval it fails with declined (exit code 5).
pub async fn run_planned(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    spec: &OperationSpec,
    revision: Option<&str>,
    prober: &mut Prober,
) -> Result<RepairReport> {
    let key = fetch_repair_key(context, task).await?;
    let lock = lock_saga(context, &key).await?;

    let attribution = changes::engine::bulk::attribution(spec);
    let attempt_context = AttemptContext {
        key: &key,
        spec,
        planned: Some(&attribution),
        revision,
    };
    let attempted = match &lock {
        LockAttempt::Held(_) => attempt_repair(context, task, attempt_context, prober).await?,
        LockAttempt::Taken(_) => {
            AttemptResult::refused(RepairRefusal::new("locked", LOCKED_REASON))
        }
    };

    if let Some(refusal) = &attempted.refusal
        && attempted.operation_id.is_none()
    {
        return Err(Error::conflict(format!(
            "nothing was changed: {}",
            refusal.reason
        )));
    }
    record_result(context, task, attempt_context, &attempted).await
}

async fn fetch_repair_key(context: &mut Context<'_>, task: &RepairTask<'_>) -> Result<RepairKey> {
    let service = context
        .store
        .read(async |tx| {
            tx.capabilities().require_repairs()?;
            Ok(tx.capabilities().service.clone())
        })
        .await?;
    Ok(task.key(service))
}

/// Locks the saga for the whole repair. This keeps other sessions out, and proves to the next
/// holder of the lock that this attempt has ended.
async fn lock_saga(context: &mut Context<'_>, key: &RepairKey) -> Result<LockAttempt> {
    let name = format!("repair {} {} {}", key.service, key.saga, key.saga_id);
    context.store.try_lock(&[name]).await
}

async fn record_result(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    attempt_context: AttemptContext<'_>,
    attempted: &AttemptResult,
) -> Result<RepairReport> {
    let AttemptContext { key, spec, .. } = attempt_context;
    let outcome = build_outcome(task, key, attempted);
    let result = attempted.judgement.as_ref().zip(attempted.operation_id);
    let attribution = changes::engine::bulk::attribution(spec);
    let was_planned = attempt_context.planned.is_some();

    context
        .store
        .end_repair(spec, key.id(), result, &outcome, &attribution, was_planned)
        .await?;
    context.store.progress().set_unfinished(None);

    Ok(RepairReport {
        operation_id: spec.operation_id,
        state: attempted.state(),
        outcome,
    })
}

#[derive(Clone, Copy)]
struct AttemptContext<'t> {
    key: &'t RepairKey,
    spec: &'t OperationSpec,
    /// The actor who applies the repair, if it was planned.
    planned: Option<&'t bulk::Attribution>,
    /// The only revision of the saga that the repair may start from.
    revision: Option<&'t str>,
}

async fn attempt_repair(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    attempt_context: AttemptContext<'_>,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    context
        .store
        .progress()
        .set_unfinished(Some(UnfinishedWork::Repair));
    let AttemptContext { key, spec, .. } = attempt_context;

    let ids = [key.saga_id.clone()];
    let (mut recorded, needs_approval) = context
        .store
        .read(async |tx| {
            let environment = spec.actor.environment.as_deref();
            let needs_approval = approvals::is_required(tx, spec.action, environment).await?;
            let recorded = repairs::fetch_for_sagas(tx, &key.saga, Some(&ids)).await?;
            Ok((recorded, needs_approval))
        })
        .await?;

    // Check this first. Otherwise the `whizbang_operator` schema would refuse to record an effect
    // that has already happened.
    if needs_approval && attempt_context.planned.is_none() {
        let reason = format!("the policy requires approval for {}", spec.action.name());
        return Ok(AttemptResult::refused(RepairRefusal::new(
            "awaiting-approval",
            reason,
        )));
    }

    let taken_over = take_over_interrupted(context, task, attempt_context, &mut recorded).await?;
    let was_interrupted = taken_over.is_some();
    let mut held = taken_over.unwrap_or_default();

    let mut attempted = match task.check_earlier_repairs(&recorded, key.id()) {
        Err(refusal) => AttemptResult::refused(refusal),
        Ok(Some(earlier)) if earlier.next_step() != NextRepairStep::Retry && !task.is_repeat() => {
            return verify_earlier_attempt(context, task, earlier, prober).await;
        }
        Ok(earlier) => {
            carry_out(context, task, attempt_context, earlier, &mut held, prober).await?
        }
    };

    match &mut attempted.refusal {
        Some(refusal) if attempted.operation_id.is_some() || was_interrupted => {
            if attempted.operation_id.is_none() {
                refusal.reason = format!(
                    "{INTERRUPTED_REASON}, and can't run now: {}",
                    refusal.reason
                );
            }
            let earlier = recorded.iter().find(|repair| repair.key == key.id());
            let state = earlier.map_or(RepairState::Refused, RecordedRepair::state_after_idle_try);
            abandon(context, spec, key.id(), state, &refusal.reason, held).await?;
        }
        _ => attempted.held = held,
    }
    Ok(attempted)
}

/// Takes over an interrupted repair of the saga. This session holds the lock, so the earlier one
/// has ended.
///
/// If it is the same repair, returns the messages that it held. Any other repair is abandoned and
/// removed from `recorded`.
async fn take_over_interrupted(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    attempt_context: AttemptContext<'_>,
    recorded: &mut Vec<RecordedRepair>,
) -> Result<Option<HeldSagaMessages>> {
    let Some(index) = recorded
        .iter()
        .position(RecordedRepair::was_interrupted_before_any_effect)
    else {
        return Ok(None);
    };

    let held = take_over_held(context, task, &recorded[index]).await?;
    if recorded[index].key == attempt_context.key.id() {
        return Ok(Some(held));
    }

    let other = recorded.remove(index).key;
    abandon(
        context,
        attempt_context.spec,
        other,
        RepairState::Refused,
        INTERRUPTED_REASON,
        held,
    )
    .await?;
    Ok(None)
}

/// Loads the held messages to take over from a repair that was interrupted before its effect.
///
/// If the saga is no longer running, none are taken over. They stay held, because their work is no
/// longer expected.
async fn take_over_held(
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

/// Abandons an attempt that had no effect: releases its messages, then resets the repair to
/// `state`.
async fn abandon(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    key: Uuid,
    state: RepairState,
    reason: &str,
    held: HeldSagaMessages,
) -> Result<()> {
    held.release(context, spec).await;
    context.store.abandon_repair(spec, key, state, reason).await
}

/// Checks whether an earlier attempt succeeded, without repeating it.
async fn verify_earlier_attempt(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    earlier: &RecordedRepair,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    let reason = || {
        earlier
            .why
            .clone()
            .unwrap_or_else(|| "can't tell how far the last attempt got".to_owned())
    };

    let effect = match earlier.state {
        RepairState::Made => RepairEffect::Made,
        RepairState::CompensationFailed | RepairState::Failed => RepairEffect::Failed(reason()),
        _ => RepairEffect::Unknown(reason()),
    };
    let attempted = judge_effect(context, task, &effect, earlier.started_at, prober).await?;

    Ok(AttemptResult {
        operation_id: Some(earlier.operation_id),
        ..attempted
    })
}

/// Probes, records the start, and runs the effect. A compensation first holds the pending messages
/// and probes again. After a refusal the caller must release what is held.
async fn carry_out(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    attempt_context: AttemptContext<'_>,
    earlier: Option<&RecordedRepair>,
    held: &mut HeldSagaMessages,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    let AttemptContext { key, spec, .. } = attempt_context;
    if attempt_context
        .revision
        .is_some_and(|approved| approved != task.saga.revision())
    {
        let reason = "the saga has changed since the repair was planned";
        return Ok(AttemptResult::refused(RepairRefusal::new("moved", reason)));
    }
    let call = match task.call() {
        Ok(call) => call,
        Err(refusal) => return Ok(AttemptResult::refused(refusal)),
    };

    let mut attempted = AttemptResult {
        before: prober
            .probe_all(context, task.definition, &key.saga_id)
            .await?,
        ..AttemptResult::default()
    };
    let repair = RepairAttempt {
        key,
        saga: task.saga,
        definition: task.definition,
        previous: earlier,
        planned_attribution: attempt_context.planned,
    };
    if task.proposal(&attempted.before) == Some(RepairProposal::NotUndone) {
        return record_not_undone(context, task, repair, spec, attempted.before).await;
    }
    if let Some(refusal) = task.check_answers(&attempted.before) {
        return Ok(attempted.with_refusal(refusal));
    }
    let pending = match find_messages_to_hold(context, task).await? {
        Ok(pending) => pending,
        Err(refusal) => return Ok(attempted.with_refusal(refusal)),
    };

    // Record the start before holding anything, so that the next attempt finds what a crash leaves
    // behind.
    if let Some(refusal) = record_start(context, spec, repair).await? {
        return Ok(attempted.with_refusal(refusal));
    }
    attempted.operation_id = Some(spec.operation_id);
    let started_at = context.store.server_now().unwrap_or_else(|| context.now());

    if task.repair == SagaRepair::Compensate {
        if let Some(refusal) = hold::hold_pending(context, &pending, held, spec).await? {
            return Ok(attempted.with_refusal(refusal));
        }

        // Messages that were in flight during the first probe have arrived by now, or are held.
        attempted.before = prober
            .probe_all(context, task.definition, &key.saga_id)
            .await?;
        if let Some(refusal) = task.check_answers(&attempted.before) {
            return Ok(attempted.with_refusal(refusal));
        }
    }

    let effect = match effect::apply(context, repair, call, spec).await? {
        Ok(effect) => effect,
        Err(refusal) => return Ok(attempted.with_refusal(refusal)),
    };
    let judged = judge_effect(context, task, &effect, started_at, prober).await?;
    Ok(AttemptResult {
        operation_id: attempted.operation_id,
        before: attempted.before,
        ..judged
    })
}

/// Finds the messages that must be held first. Only a compensation has any.
async fn find_messages_to_hold(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
) -> Result<Result<PendingSagaMessages, RepairRefusal>> {
    if task.repair != SagaRepair::Compensate {
        return Ok(Ok(PendingSagaMessages::default()));
    }
    context
        .store
        .read(async |tx| hold::find_pending(tx, task.definition, task.saga).await)
        .await
}

/// Records that the repair has started. Fails only if the database is unreachable or an approval is
/// missing; other errors become a refusal.
async fn record_start(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    repair: RepairAttempt<'_>,
) -> Result<Option<RepairRefusal>> {
    match context.store.start_repair(spec, repair).await {
        Ok(refusal) => Ok(refusal),
        Err(error) => match error.status() {
            ExitStatus::Unavailable | ExitStatus::Declined => Err(error),
            _ => Ok(Some(RepairRefusal::new(
                "not-possible",
                error.message_with_causes(),
            ))),
        },
    }
}

/// Records that the service's own compensation did not finish. No second compensation is run,
/// because it could undo steps twice.
async fn record_not_undone(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    repair: RepairAttempt<'_>,
    spec: &OperationSpec,
    before: Vec<ParticipantAnswer>,
) -> Result<AttemptResult> {
    if let Some(refusal) = context.store.start_repair(spec, repair).await? {
        return Ok(AttemptResult {
            refusal: Some(refusal),
            before,
            ..AttemptResult::default()
        });
    }

    let reason = "the service's own compensation did not finish in time".to_owned();
    let effect = RepairEffect::Failed(reason);
    let saga_status = task.definition.status(task.saga);
    let is_overdue = true;
    let judged = judge(task.repair, &effect, Some(saga_status), &before, is_overdue);

    Ok(AttemptResult {
        judgement: Some(judged),
        operation_id: Some(spec.operation_id),
        before,
        ..AttemptResult::default()
    })
}

/// Judges a repair by the participants' answers and the saga's current state.
async fn judge_effect(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    effect: &RepairEffect,
    started_at: Instant,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    let answers = prober
        .probe_all(context, task.definition, &task.saga.saga_id)
        .await?;

    let ids = [task.saga.saga_id.clone()];
    let lookup = context
        .store
        .read(async |tx| sagas::find(tx, task.definition, &ids).await)
        .await;
    let now = context.store.server_now().unwrap_or_else(|| context.now());
    let lookup = match lookup {
        Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
        lookup => lookup.ok(),
    };

    let (saga_status, version) = match lookup.as_deref() {
        Some([saga, ..]) => (Some(task.definition.status(saga)), saga.version.clone()),
        // A saga that no longer exists has ended.
        Some([]) => (Some(SagaStatus::Ended), None),
        None => (None, None),
    };

    let is_overdue = is_late(started_at, task.definition.settle_time, now);
    let judged = judge(task.repair, effect, saga_status, &answers, is_overdue);
    Ok(AttemptResult {
        judgement: Some(judged),
        after: answers,
        version,
        ..AttemptResult::default()
    })
}
