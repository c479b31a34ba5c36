//! Repairs one saga: probe, record the start, run the effect, probe again, record the result.
//! Before the effect, a compensation also holds the saga's messages and repeats the probes.
//!
//! Only one session at a time repairs a saga, and it resumes whatever an earlier attempt left. A
//! command's effect is never repeated unless a person asks for it, and only the participants can
//! confirm that it is done.

mod effect;
pub mod hold;
mod record;
mod task;

use uuid::Uuid;

use self::hold::{HeldSagaMessages, PendingSagaMessages};
pub use self::record::{RepairOptions, no_unique_saga, status};
use self::record::{outcome, request};
pub use self::task::{RepairInitiator, RepairTask};
use super::probe::Prober;
use crate::base::instant::Instant;
use crate::changes;
use crate::domain::change::ItemOutcome;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::{
    NextRepairStep, ParticipantAnswer, RecordedRepair, RepairEffect, RepairKey, RepairProposal,
    RepairResult as Judged, RepairState, SagaRepair, is_late, judge,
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

const LOCKED: &str = "another session is repairing it";
const INTERRUPTED: &str = "it was interrupted before it took effect";

pub struct RepairReport {
    pub operation_id: Uuid,
    /// `None` if the repair was not started.
    pub state: Option<RepairState>,
    pub outcome: ItemOutcome,
}

/// What is known at the end of an attempt.
#[derive(Default)]
struct AttemptResult {
    judged: Option<Judged>,
    refusal: Option<RepairRefusal>,
    /// The operation of the latest attempt, if any.
    tried: Option<Uuid>,
    before: Vec<ParticipantAnswer>,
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

    /// `None` if the repair was not started.
    fn state(&self) -> Option<RepairState> {
        if let Some(judged) = &self.judged {
            Some(judged.state)
        } else if self.refusal.is_some() && self.tried.is_some() {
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
    why: &ActionReason,
    prober: &mut Prober,
) -> Result<RepairReport> {
    let key = key(context, task).await?;
    let request = request(context, task, &key, why)?;
    let lock = lock(context, &key).await?;
    context.store.begin_operation(&request).await?;

    let this = AttemptContext {
        key: &key,
        request: &request,
        planned: None,
        revision: None,
    };
    let attempted = match &lock {
        LockAttempt::Held(_) => match attempt(context, task, this, prober).await {
            Ok(attempted) => attempted,
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            Err(error) => AttemptResult::refused(RepairRefusal::new("failed", error.with_causes())),
        },
        LockAttempt::Taken(_) => AttemptResult::refused(RepairRefusal::new("locked", LOCKED)),
    };

    record_result(context, task, this, &attempted).await
}

/// Carries out a repair that an approver has approved for this `revision` of the saga.
///
/// A refusal before the repair has started is a conflict (6): nothing has changed, and the approval
/// stays valid. Without an approval it fails with declined (5).
pub async fn run_planned(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    request: &OperationSpec,
    revision: Option<&str>,
    prober: &mut Prober,
) -> Result<RepairReport> {
    let key = key(context, task).await?;
    let lock = lock(context, &key).await?;

    let attribution = changes::engine::bulk::attribution(request);
    let this = AttemptContext {
        key: &key,
        request,
        planned: Some(&attribution),
        revision,
    };
    let attempted = match &lock {
        LockAttempt::Held(_) => attempt(context, task, this, prober).await?,
        LockAttempt::Taken(_) => AttemptResult::refused(RepairRefusal::new("locked", LOCKED)),
    };

    if let Some(refusal) = &attempted.refusal
        && attempted.tried.is_none()
    {
        return Err(Error::conflict(format!(
            "nothing was changed: {}",
            refusal.why
        )));
    }
    record_result(context, task, this, &attempted).await
}

async fn key(context: &mut Context<'_>, task: &RepairTask<'_>) -> Result<RepairKey> {
    let service = context
        .store
        .read(async |tx| {
            tx.capabilities().require_repairs()?;
            Ok(tx.capabilities().service.clone())
        })
        .await?;
    Ok(task.key(service))
}

/// Locks the saga for the whole repair. This keeps other sessions out, and tells whoever gets the
/// lock next that this attempt has ended.
async fn lock(context: &mut Context<'_>, key: &RepairKey) -> Result<LockAttempt> {
    let name = format!("repair {} {} {}", key.service, key.saga, key.saga_id);
    context.store.try_lock(&[name]).await
}

async fn record_result(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    this: AttemptContext<'_>,
    attempted: &AttemptResult,
) -> Result<RepairReport> {
    let AttemptContext { key, request, .. } = this;
    let outcome = outcome(task, key, attempted);
    let result = attempted.judged.as_ref().zip(attempted.tried);
    let attribution = changes::engine::bulk::attribution(request);
    let was_planned = this.planned.is_some();

    context
        .store
        .end_repair(
            request,
            key.id(),
            result,
            &outcome,
            &attribution,
            was_planned,
        )
        .await?;
    context.store.progress().set_unfinished(None);

    Ok(RepairReport {
        operation_id: request.operation_id,
        state: attempted.state(),
        outcome,
    })
}

#[derive(Clone, Copy)]
struct AttemptContext<'t> {
    key: &'t RepairKey,
    request: &'t OperationSpec,
    /// Who applies the repair, if it was planned.
    planned: Option<&'t bulk::Attribution>,
    /// The only revision of the saga that the repair may start from.
    revision: Option<&'t str>,
}

async fn attempt(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    this: AttemptContext<'_>,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    context
        .store
        .progress()
        .set_unfinished(Some(UnfinishedWork::Repair));
    let AttemptContext { key, request, .. } = this;

    let ids = [key.saga_id.clone()];
    let (mut recorded, needs_approval) = context
        .store
        .read(async |tx| {
            let environment = request.actor.environment.as_deref();
            let needs_approval = approvals::needed(tx, request.action, environment).await?;
            let recorded = repairs::for_sagas(tx, &key.saga, Some(&ids)).await?;
            Ok((recorded, needs_approval))
        })
        .await?;

    // Check this first. Otherwise the `whizbang_operator` schema would refuse to record an effect
    // that has already happened.
    if needs_approval && this.planned.is_none() {
        let why = format!("the policy requires approval for {}", request.action.name());
        return Ok(AttemptResult::refused(RepairRefusal::new(
            "awaiting-approval",
            why,
        )));
    }

    let taken_over = take_over_interrupted(context, task, this, &mut recorded).await?;
    let was_interrupted = taken_over.is_some();
    let mut held = taken_over.unwrap_or_default();

    let mut attempted = match task.check_earlier_repairs(&recorded, key.id()) {
        Err(refusal) => AttemptResult::refused(refusal),
        Ok(Some(earlier)) if earlier.next() != NextRepairStep::Make && !task.again() => {
            return confirm(context, task, earlier, prober).await;
        }
        Ok(earlier) => carry_out(context, task, this, earlier, &mut held, prober).await?,
    };

    match &mut attempted.refusal {
        Some(refusal) if attempted.tried.is_some() || was_interrupted => {
            if attempted.tried.is_none() {
                refusal.why = format!("{INTERRUPTED}, and can't run now: {}", refusal.why);
            }
            let earlier = recorded.iter().find(|repair| repair.key == key.id());
            let state = earlier.map_or(RepairState::Refused, RecordedRepair::state_after_idle_try);
            abandon(context, request, key.id(), state, &refusal.why, held).await?;
        }
        _ => attempted.held = held,
    }
    Ok(attempted)
}

/// Deals with an interrupted repair of the saga. We hold the lock, so its session is gone.
///
/// If it is the same repair, returns the messages that it held. Any other is abandoned and removed
/// from `recorded`.
async fn take_over_interrupted(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    this: AttemptContext<'_>,
    recorded: &mut Vec<RecordedRepair>,
) -> Result<Option<HeldSagaMessages>> {
    let Some(index) = recorded
        .iter()
        .position(RecordedRepair::was_interrupted_before_any_effect)
    else {
        return Ok(None);
    };

    let held = take_over_held(context, task, &recorded[index]).await?;
    if recorded[index].key == this.key.id() {
        return Ok(Some(held));
    }

    let other = recorded.remove(index).key;
    abandon(
        context,
        this.request,
        other,
        RepairState::Refused,
        INTERRUPTED,
        held,
    )
    .await?;
    Ok(None)
}

/// The held messages to take over from a repair that was interrupted before its effect.
///
/// If the saga is no longer running they stay held, because they would do work that nobody expects
/// any more.
async fn take_over_held(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    interrupted: &RecordedRepair,
) -> Result<HeldSagaMessages> {
    let held = hold::held_by(context, interrupted.operation_id).await?;
    let standing = task.definition.status(task.saga);
    if standing == SagaStatus::Running {
        return Ok(held);
    }

    for operation in held.operations() {
        context.console.note(&format!(
            "messages for {} are still held because it is {standing}; run {} to release them",
            interrupted.saga_id,
            command!("undo {operation}")
        ));
    }
    Ok(HeldSagaMessages::default())
}

/// Abandons an attempt that had no effect: releases its messages, then resets the repair to
/// `state`.
async fn abandon(
    context: &mut Context<'_>,
    request: &OperationSpec,
    key: Uuid,
    state: RepairState,
    why: &str,
    held: HeldSagaMessages,
) -> Result<()> {
    held.release(context, request).await;
    context.store.abandon_repair(request, key, state, why).await
}

/// Checks whether an earlier attempt succeeded, without repeating it.
async fn confirm(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    earlier: &RecordedRepair,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    let why = || {
        earlier
            .why
            .clone()
            .unwrap_or_else(|| "can't tell how far the last attempt got".to_owned())
    };

    let effect = match earlier.state {
        RepairState::Made => RepairEffect::Made,
        RepairState::CompensationFailed | RepairState::Failed => RepairEffect::Failed(why()),
        _ => RepairEffect::Unknown(why()),
    };
    let attempted = judge_effect(context, task, &effect, earlier.started_at, prober).await?;

    Ok(AttemptResult {
        tried: Some(earlier.operation_id),
        ..attempted
    })
}

/// Probes, records the start, and runs the effect. A compensation first holds the pending messages
/// and probes again. After a refusal the caller must release what is held.
async fn carry_out(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    this: AttemptContext<'_>,
    earlier: Option<&RecordedRepair>,
    held: &mut HeldSagaMessages,
    prober: &mut Prober,
) -> Result<AttemptResult> {
    let AttemptContext { key, request, .. } = this;
    if this
        .revision
        .is_some_and(|approved| approved != task.saga.revision())
    {
        let why = "the saga has changed since the repair was planned";
        return Ok(AttemptResult::refused(RepairRefusal::new("moved", why)));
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
        before: earlier,
        planned: this.planned,
    };
    if task.proposal(&attempted.before) == Some(RepairProposal::NotUndone) {
        return record_not_undone(context, task, repair, request, attempted.before).await;
    }
    if let Some(refusal) = task.objection(&attempted.before) {
        return Ok(attempted.with_refusal(refusal));
    }
    let pending = match messages_to_hold(context, task).await? {
        Ok(pending) => pending,
        Err(refusal) => return Ok(attempted.with_refusal(refusal)),
    };

    // Record the start before holding anything, so that the next attempt finds what a crash leaves
    // behind.
    if let Some(refusal) = record_start(context, request, repair).await? {
        return Ok(attempted.with_refusal(refusal));
    }
    attempted.tried = Some(request.operation_id);
    let started_at = context.store.server_now().unwrap_or_else(|| context.now());

    if task.repair == SagaRepair::Compensate {
        if let Some(refusal) = hold::hold(context, &pending, held, request).await? {
            return Ok(attempted.with_refusal(refusal));
        }

        // Messages that were in flight during the first probe have arrived by now, or are held.
        attempted.before = prober
            .probe_all(context, task.definition, &key.saga_id)
            .await?;
        if let Some(refusal) = task.objection(&attempted.before) {
            return Ok(attempted.with_refusal(refusal));
        }
    }

    let effect = match effect::apply(context, repair, call, request).await? {
        Ok(effect) => effect,
        Err(refusal) => return Ok(attempted.with_refusal(refusal)),
    };
    let judged = judge_effect(context, task, &effect, started_at, prober).await?;
    Ok(AttemptResult {
        tried: attempted.tried,
        before: attempted.before,
        ..judged
    })
}

/// Finds the messages that must be held first. Only a compensation has any.
async fn messages_to_hold(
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
    request: &OperationSpec,
    repair: RepairAttempt<'_>,
) -> Result<Option<RepairRefusal>> {
    match context.store.start_repair(request, repair).await {
        Ok(refusal) => Ok(refusal),
        Err(error) => match error.status() {
            ExitStatus::Unavailable | ExitStatus::Declined => Err(error),
            _ => Ok(Some(RepairRefusal::new(
                "not-possible",
                error.with_causes(),
            ))),
        },
    }
}

/// Records that the service's own compensation did not finish. We run no second one, because it
/// could undo things twice.
async fn record_not_undone(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    repair: RepairAttempt<'_>,
    request: &OperationSpec,
    before: Vec<ParticipantAnswer>,
) -> Result<AttemptResult> {
    if let Some(refusal) = context.store.start_repair(request, repair).await? {
        return Ok(AttemptResult {
            refusal: Some(refusal),
            before,
            ..AttemptResult::default()
        });
    }

    let why = "the service's own compensation did not finish in time".to_owned();
    let effect = RepairEffect::Failed(why);
    let standing = task.definition.status(task.saga);
    let late = true;
    let judged = judge(task.repair, &effect, Some(standing), &before, late);

    Ok(AttemptResult {
        judged: Some(judged),
        tried: Some(request.operation_id),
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
    let replies = prober
        .probe_all(context, task.definition, &task.saga.saga_id)
        .await?;

    let ids = [task.saga.saga_id.clone()];
    let found = context
        .store
        .read(async |tx| sagas::find(tx, task.definition, &ids).await)
        .await;
    let now = context.store.server_now().unwrap_or_else(|| context.now());
    let found = match found {
        Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
        found => found.ok(),
    };

    let (standing, version) = match found.as_deref() {
        Some([saga, ..]) => (Some(task.definition.status(saga)), saga.version.clone()),
        // A saga that no longer exists has ended.
        Some([]) => (Some(SagaStatus::Ended), None),
        None => (None, None),
    };

    let late = is_late(started_at, task.definition.settle, now);
    let judged = judge(task.repair, effect, standing, &replies, late);
    Ok(AttemptResult {
        judged: Some(judged),
        after: replies,
        version,
        ..AttemptResult::default()
    })
}
