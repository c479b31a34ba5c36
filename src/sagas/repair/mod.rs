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

use self::hold::{Held, Pending};
pub use self::record::{RepairOptions, not_one, status};
use self::record::{outcome, request};
pub use self::task::{By, Task};
use super::probe::Questions;
use crate::base::instant::Instant;
use crate::changes;
use crate::domain::change::Outcome;
use crate::domain::saga::Standing;
use crate::domain::saga::repair::{
    Effect, Key, Next, ParticipantAnswer, Proposal, RecordedRepair, Repair, Result as Judged,
    State, is_late, judge,
};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::repairs::{self, Refusal, RepairAttempt};
use crate::store::operator::{approvals, bulk};
use crate::store::postgres::named_lock::Attempt;
use crate::store::service::sagas;
use crate::store::{Request, Unfinished};

/// The invariant of a saga that is past its deadline.
pub const PAST_DEADLINE: &str = "past-deadline";

pub struct Repaired {
    pub operation_id: Uuid,
    /// `None` if the repair was not started.
    pub state: Option<State>,
    pub outcome: Outcome,
}

/// What is known at the end of an attempt.
#[derive(Default)]
struct AttemptResult {
    judged: Option<Judged>,
    refusal: Option<Refusal>,
    /// The operation of the latest attempt, if any.
    tried: Option<Uuid>,
    before: Vec<ParticipantAnswer>,
    after: Vec<ParticipantAnswer>,
    /// The saga's version afterwards. A command may be slow, and others may write to the saga in
    /// the meantime.
    version: Option<String>,
    held: Held,
}

impl AttemptResult {
    fn refused(refusal: Refusal) -> Self {
        Self {
            refusal: Some(refusal),
            ..Self::default()
        }
    }

    /// `None` if the repair was not started.
    fn state(&self) -> Option<State> {
        let refused = self
            .refusal
            .as_ref()
            .and(self.tried)
            .map(|_| State::Refused);
        self.judged.as_ref().map(|judged| judged.state).or(refused)
    }
}

/// Repairs a saga and records the result. If the connection is lost, the next attempt resumes the
/// repair.
pub async fn run(
    context: &mut Context<'_>,
    task: &Task<'_>,
    why: &ActionReason,
    questions: &mut Questions,
) -> Result<Repaired> {
    let key = key(context, task).await?;
    let request = request(context, task, &key, why)?;
    let lock = lock(context, &key).await?;
    context.store.begin_operation(&request).await?;

    let attempted = match &lock {
        Attempt::Held(_) => {
            match attempt(
                context,
                task,
                AttemptContext {
                    key: &key,
                    request: &request,
                    planned: None,
                    revision: None,
                },
                questions,
            )
            .await
            {
                Err(error) if error.status() != ExitStatus::Unavailable => {
                    AttemptResult::refused(Refusal::new("failed", error.with_causes()))
                }
                attempted => attempted?,
            }
        }
        Attempt::Taken(_) => AttemptResult::refused(Refusal::new("locked", LOCKED)),
    };

    end(context, task, &key, &request, false, &attempted).await
}

/// Carries out a repair that an approver has approved for this `revision` of the saga.
///
/// A refusal before the repair has started is a conflict (6): nothing has changed, and the approval
/// stays valid. Without an approval it fails with declined (5).
pub async fn run_planned(
    context: &mut Context<'_>,
    task: &Task<'_>,
    request: &Request,
    revision: Option<&str>,
    questions: &mut Questions,
) -> Result<Repaired> {
    let key = key(context, task).await?;
    let lock = lock(context, &key).await?;
    let by = changes::engine::bulk::by(request);
    let attempted = match &lock {
        Attempt::Held(_) => {
            attempt(
                context,
                task,
                AttemptContext {
                    key: &key,
                    request,
                    planned: Some(&by),
                    revision,
                },
                questions,
            )
            .await?
        }
        Attempt::Taken(_) => AttemptResult::refused(Refusal::new("locked", LOCKED)),
    };

    match &attempted.refusal {
        Some(refusal) if attempted.tried.is_none() => Err(Error::conflict(format!(
            "nothing was changed: {}",
            refusal.why
        ))),
        _ => end(context, task, &key, request, true, &attempted).await,
    }
}

const LOCKED: &str = "another session is repairing it";

async fn key(context: &mut Context<'_>, task: &Task<'_>) -> Result<Key> {
    let service = context.store.read(async |tx| {
        tx.capabilities().require_repairs()?;
        Ok(tx.capabilities().service.clone())
    });
    Ok(task.key(service.await?))
}

/// Locks the saga for the whole repair. This keeps other sessions out, and tells whoever gets the
/// lock next that this attempt has ended.
async fn lock(context: &mut Context<'_>, key: &Key) -> Result<Attempt> {
    let name = format!("repair {} {} {}", key.service, key.saga, key.saga_id);
    context.store.try_lock(&[name]).await
}

async fn end(
    context: &mut Context<'_>,
    task: &Task<'_>,
    key: &Key,
    request: &Request,
    planned: bool,
    attempted: &AttemptResult,
) -> Result<Repaired> {
    let outcome = outcome(task, key, attempted);
    let result = attempted.judged.as_ref().zip(attempted.tried);
    let by = changes::engine::bulk::by(request);
    context
        .store
        .end_repair(request, key.id(), result, &outcome, &by, planned)
        .await?;
    context.store.progress().under_way(None);

    Ok(Repaired {
        operation_id: request.operation_id,
        state: attempted.state(),
        outcome,
    })
}

#[derive(Clone, Copy)]
struct AttemptContext<'t> {
    key: &'t Key,
    request: &'t Request,
    /// Who applies the repair, if it was planned.
    planned: Option<&'t bulk::Attribution>,
    /// The only revision of the saga that the repair may start from.
    revision: Option<&'t str>,
}

async fn attempt(
    context: &mut Context<'_>,
    task: &Task<'_>,
    this: AttemptContext<'_>,
    questions: &mut Questions,
) -> Result<AttemptResult> {
    context.store.progress().under_way(Some(Unfinished::Repair));
    let AttemptContext {
        key,
        request,
        planned,
        ..
    } = this;
    let ids = [key.saga_id.clone()];
    let (mut known, needs_approval) = context
        .store
        .read(async |tx| {
            let environment = request.actor.environment.as_deref();
            let needs_approval = approvals::needed(tx, request.action, environment).await?;
            Ok((
                repairs::of_sagas(tx, &key.saga, Some(&ids)).await?,
                needs_approval,
            ))
        })
        .await?;

    // Check this first. Otherwise our schema would refuse to record an effect that has already
    // happened.
    if needs_approval && planned.is_none() {
        let why = format!("the policy requires approval for {}", request.action.name());
        return Ok(AttemptResult::refused(Refusal::new(
            "awaiting-approval",
            why,
        )));
    }

    let mut held = Held::default();
    // We got the lock, so the session that began an interrupted repair is gone. Take over the
    // messages that it held.
    let mut cut_off = false;
    if let Some(at) = known.iter().position(RecordedRepair::is_cut_off) {
        held = take_over_held(context, task, &known[at]).await?;
        if known[at].key == key.id() {
            cut_off = true;
        } else {
            let other = known.remove(at).key;
            abandon(
                context,
                request,
                other,
                State::Refused,
                CUT_OFF,
                std::mem::take(&mut held),
            )
            .await?;
        }
    }

    let mut attempted = match task.before(&known, key.id()) {
        Err(refusal) => AttemptResult::refused(refusal),
        Ok(Some(begun)) if begun.next() != Next::Make && !task.again() => {
            return confirm(context, task, begun, questions).await;
        }
        Ok(begun) => make(context, task, this, begun, &mut held, questions).await?,
    };

    match &mut attempted.refusal {
        Some(refusal) if attempted.tried.is_some() || cut_off => {
            if attempted.tried.is_none() {
                refusal.why = format!("{CUT_OFF}, and can't run now: {}", refusal.why);
            }
            let before = known.iter().find(|one| one.key == key.id());
            let left = before.map_or(State::Refused, RecordedRepair::left);
            abandon(context, request, key.id(), left, &refusal.why, held).await?;
        }
        _ => attempted.held = held,
    }

    Ok(attempted)
}

const CUT_OFF: &str = "it was interrupted before it took effect";

/// The held messages to take over from a repair that was interrupted before its effect.
///
/// If the saga is no longer running they stay held, because they would do work that nobody expects
/// any more.
async fn take_over_held(
    context: &mut Context<'_>,
    task: &Task<'_>,
    cut_off: &RecordedRepair,
) -> Result<Held> {
    let held = hold::held_by(context, cut_off.operation_id).await?;
    let standing = task.definition.standing(task.saga);
    if standing == Standing::Running {
        return Ok(held);
    }

    for operation in held.operations() {
        context.console.note(&format!(
            "messages for {} are still held because it is {standing}; run {} to release them",
            cut_off.saga_id,
            command!("undo {operation}")
        ));
    }
    Ok(Held::default())
}

/// Abandons an attempt that had no effect: releases its messages, then resets the repair to the
/// state `left`.
async fn abandon(
    context: &mut Context<'_>,
    request: &Request,
    key: Uuid,
    left: State,
    why: &str,
    held: Held,
) -> Result<()> {
    held.release(context, request).await;
    context
        .store
        .let_go_of_repair(request, key, left, why)
        .await
}

/// Checks whether an earlier attempt succeeded, without repeating it.
async fn confirm(
    context: &mut Context<'_>,
    task: &Task<'_>,
    begun: &RecordedRepair,
    questions: &mut Questions,
) -> Result<AttemptResult> {
    let why = || {
        begun
            .why
            .clone()
            .unwrap_or_else(|| "can't tell how far the last attempt got".to_owned())
    };

    let effect = match begun.state {
        State::Made => Effect::Made,
        State::CompensationFailed | State::Failed => Effect::Failed(why()),
        _ => Effect::Unknown(why()),
    };
    let attempted = judge_effect(context, task, &effect, begun.started_at, questions).await?;

    Ok(AttemptResult {
        tried: Some(begun.operation_id),
        ..attempted
    })
}

/// Probes, records the start, and runs the effect. A compensation first holds the pending messages
/// and probes again. After a refusal the caller must release what is held.
async fn make(
    context: &mut Context<'_>,
    task: &Task<'_>,
    AttemptContext {
        key,
        request,
        planned,
        revision,
    }: AttemptContext<'_>,
    begun: Option<&RecordedRepair>,
    held: &mut Held,
    questions: &mut Questions,
) -> Result<AttemptResult> {
    if revision.is_some_and(|approved| approved != task.saga.revision()) {
        return Ok(AttemptResult::refused(Refusal::new(
            "moved",
            "the saga has changed since the repair was planned",
        )));
    }

    let call = match task.call() {
        Ok(call) => call,
        Err(refusal) => return Ok(AttemptResult::refused(refusal)),
    };

    let mut attempted = AttemptResult {
        before: questions
            .ask_all(context, task.definition, &key.saga_id)
            .await?,
        ..AttemptResult::default()
    };

    let begin = RepairAttempt {
        key,
        saga: task.saga,
        definition: task.definition,
        before: begun,
        planned,
    };
    if task.proposal(&attempted.before) == Some(Proposal::NotUndone) {
        return record_not_undone(context, task, begin, request, attempted.before).await;
    }

    let mut pending = Pending::default();
    attempted.refusal = task.objection(&attempted.before);
    if attempted.refusal.is_none() && task.repair == Repair::Compensate {
        match context
            .store
            .read(async |tx| hold::look(tx, task.definition, task.saga).await)
            .await?
        {
            Ok(found) => pending = found,
            Err(refusal) => attempted.refusal = Some(refusal),
        }
    }

    if attempted.refusal.is_some() {
        return Ok(attempted);
    }

    // Record the start before holding anything, so that the next attempt finds what a crash leaves
    // behind.
    attempted.refusal = match context.store.start_repair(request, begin).await {
        Err(error)
            if !matches!(
                error.status(),
                ExitStatus::Unavailable | ExitStatus::Declined
            ) =>
        {
            Some(Refusal::new("not-possible", error.with_causes()))
        }
        started => started?,
    };

    if attempted.refusal.is_some() {
        return Ok(attempted);
    }

    attempted.tried = Some(request.operation_id);
    let started_at = context.store.server_now().unwrap_or_else(|| context.now());
    if task.repair == Repair::Compensate {
        attempted.refusal = hold::hold(context, &pending, held, request).await?;
        if attempted.refusal.is_none() {
            // Messages that were in flight during the first probe have arrived by now, or are held.
            attempted.before = questions
                .ask_all(context, task.definition, &key.saga_id)
                .await?;
            attempted.refusal = task.objection(&attempted.before);
        }

        if attempted.refusal.is_some() {
            return Ok(attempted);
        }
    }

    match effect::make(context, begin, call, request).await? {
        Ok(effect) => {
            let after = judge_effect(context, task, &effect, started_at, questions).await?;
            Ok(AttemptResult {
                tried: attempted.tried,
                before: attempted.before,
                ..after
            })
        }
        Err(refusal) => Ok(AttemptResult {
            refusal: Some(refusal),
            ..attempted
        }),
    }
}

/// Records that the service's own compensation did not finish. We run no second one, because it
/// could undo things twice.
async fn record_not_undone(
    context: &mut Context<'_>,
    task: &Task<'_>,
    begin: RepairAttempt<'_>,
    request: &Request,
    before: Vec<ParticipantAnswer>,
) -> Result<AttemptResult> {
    if let Some(refusal) = context.store.start_repair(request, begin).await? {
        return Ok(AttemptResult {
            refusal: Some(refusal),
            before,
            ..AttemptResult::default()
        });
    }

    let why = "the service's own compensation did not finish in time".to_owned();
    let standing = task.definition.standing(task.saga);
    let judged = judge(
        task.repair,
        &Effect::Failed(why),
        Some(standing),
        &before,
        true,
    );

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
    task: &Task<'_>,
    effect: &Effect,
    started_at: Instant,
    questions: &mut Questions,
) -> Result<AttemptResult> {
    let replies = questions
        .ask_all(context, task.definition, &task.saga.saga_id)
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
        Some([saga, ..]) => (Some(task.definition.standing(saga)), saga.version.clone()),
        // A saga that no longer exists has ended.
        Some([]) => (Some(Standing::Ended), None),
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
