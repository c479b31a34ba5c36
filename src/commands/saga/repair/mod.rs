//! The repair of one saga: held messages, proof, a record before the effect, the effect, proof again, the record of it all.
//!
//! One session at a time repairs a saga. What a former try left is gone on with by what is known of it: the effect of a command
//! is never repeated unless a person says so, and only the participants can say that it is done.

mod effect;
pub mod hold;
mod task;
mod told;

use uuid::Uuid;

use self::hold::{Held, Pending};
pub use self::task::{By, Task};
use self::told::outcome;
pub use self::told::{not_one, request, status};
use super::ask::Questions;
use crate::changes;
use crate::context::Context;
use crate::domain::change::Outcome;
use crate::domain::printed::command;
use crate::domain::saga::Standing;
use crate::domain::saga::repair::{
    Effect, Key, Known, Next, Proposal, Repair, Result as Judged, State, Told, is_late, judge,
};
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::store::postgres::named_lock::Attempt;
use crate::store::record::repairs::{self, Begin, Refusal};
use crate::store::record::{approvals, bulk};
use crate::store::service::sagas;
use crate::store::{Request, Unfinished};

/// The invariant of a saga that is past its deadline.
pub const PAST_DEADLINE: &str = "past-deadline";

/// What became of a repair.
pub struct Repaired {
    /// The operation.
    pub operation_id: Uuid,
    /// How far it is; `None` where it was not begun.
    pub state: Option<State>,
    /// As it is recorded.
    pub outcome: Outcome,
}

/// What is known when a try is over.
#[derive(Default)]
struct Over {
    judged: Option<Judged>,
    refusal: Option<Refusal>,
    /// The operation that tried it last, where one did.
    tried: Option<Uuid>,
    before: Vec<Told>,
    after: Vec<Told>,
    /// The saga's version afterwards: a command may take long, and others write to the saga meanwhile.
    version: Option<String>,
    held: Vec<Uuid>,
}

impl Over {
    fn refused(refusal: Refusal) -> Self {
        Self { refusal: Some(refusal), ..Self::default() }
    }

    /// How far the repair is; `None` where it was not begun.
    fn state(&self) -> Option<State> {
        let refused = self.refusal.as_ref().and(self.tried).map(|_| State::Refused);
        self.judged.as_ref().map(|judged| judged.state).or(refused)
    }
}

/// Repairs a saga, and records what came of it.
///
/// # Errors
/// Schema (7) without the table of repairs; where the database cannot be reached any more. What was begun is gone on with by
/// the next try.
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
    let over = match &lock {
        Attempt::Held(_) => {
            match attempt(context, task, Try { key: &key, request: &request, planned: None }, questions).await
            {
                Err(error) if error.status() != ExitStatus::Unavailable => {
                    Over::refused(Refusal::new("failed", error.with_causes()))
                }
                over => over?,
            }
        }
        Attempt::Taken(_) => Over::refused(Refusal::new("locked", LOCKED)),
    };
    end(context, task, &key, &request, false, &over).await
}

/// Does a repair that was planned, and approved by a second person.
///
/// # Errors
/// Conflict (6) where something stands against it: nothing was changed, and the approval holds on; declined (5) without one;
/// as [`run`].
pub async fn run_planned(
    context: &mut Context<'_>,
    task: &Task<'_>,
    request: &Request,
    questions: &mut Questions,
) -> Result<Repaired> {
    let key = key(context, task).await?;
    let lock = lock(context, &key).await?;
    let by = changes::bulk::by(request);
    let over = match &lock {
        Attempt::Held(_) => {
            attempt(context, task, Try { key: &key, request, planned: Some(&by) }, questions).await?
        }
        Attempt::Taken(_) => Over::refused(Refusal::new("locked", LOCKED)),
    };
    match &over.refusal {
        Some(refusal) if over.tried.is_none() => {
            Err(Error::conflict(format!("nothing was changed: {}", refusal.why)))
        }
        _ => end(context, task, &key, request, true, &over).await,
    }
}

const LOCKED: &str = "another session repairs it right now";

async fn key(context: &mut Context<'_>, task: &Task<'_>) -> Result<Key> {
    let service = context.store.read(async |tx| {
        tx.capabilities().require_repairs()?;
        Ok(tx.capabilities().service.clone())
    });
    Ok(task.key(service.await?))
}

/// Held to the end: who else comes meanwhile leaves the saga alone, and who comes later knows that this one is gone.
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
    over: &Over,
) -> Result<Repaired> {
    let outcome = outcome(task, key, over);
    let result = over.judged.as_ref().zip(over.tried);
    let by = changes::bulk::by(request);
    context.store.end_repair(request, key.id(), result, &outcome, (&by, planned)).await?;
    context.store.progress().under_way(None);
    Ok(Repaired { operation_id: request.operation_id, state: over.state(), outcome })
}

/// By what a repair is tried.
#[derive(Clone, Copy)]
struct Try<'t> {
    key: &'t Key,
    request: &'t Request,
    /// Who does it, where it was planned.
    planned: Option<&'t bulk::By>,
}

async fn attempt(
    context: &mut Context<'_>,
    task: &Task<'_>,
    this: Try<'_>,
    questions: &mut Questions,
) -> Result<Over> {
    context.store.progress().under_way(Some(Unfinished::Repair));
    let Try { key, request, planned } = this;
    let ids = [key.saga_id.clone()];
    let (mut known, takes_two) = context
        .store
        .read(async |tx| {
            let environment = request.actor.environment.as_deref();
            let takes_two = approvals::needed(tx, request.action, environment).await?;
            Ok((repairs::of_sagas(tx, &key.saga, Some(&ids)).await?, takes_two))
        })
        .await?;
    // Before anything is done: our schema would refuse the record of an effect that is there already.
    if takes_two && planned.is_none() {
        let why = format!("the policy wants a second person for {}", request.action.name());
        return Ok(Over::refused(Refusal::new("awaiting-approval", why)));
    }
    let mut held = Held::default();
    // Whoever began it is gone, for the lock is free; what it holds is taken over.
    let mut cut_off = false;
    if let Some(at) = known.iter().position(Known::is_cut_off) {
        held = still_held(context, task, &known[at]).await?;
        if known[at].key == key.id() {
            cut_off = true;
        } else {
            let cut_off = (known.remove(at).key, State::Refused);
            let_go(context, request, cut_off, CUT_OFF, std::mem::take(&mut held)).await?;
        }
    }
    let mut over = match task.before(&known, key.id()) {
        Err(refusal) => Over::refused(refusal),
        Ok(Some(begun)) if begun.next() != Next::Make && !task.again() => {
            return confirm(context, task, begun, questions).await;
        }
        Ok(begun) => make(context, task, this, begun, &mut held, questions).await?,
    };
    match &mut over.refusal {
        Some(refusal) if over.tried.is_some() || cut_off => {
            if over.tried.is_none() {
                refusal.why = format!("{CUT_OFF}, and is not made now: {}", refusal.why);
            }
            let before = known.iter().find(|one| one.key == key.id());
            let left = before.map_or(State::Refused, Known::left);
            let_go(context, request, (key.id(), left), &refusal.why, held).await?;
        }
        _ => over.held = held.operations(),
    }
    Ok(over)
}

const CUT_OFF: &str = "it was cut off before its effect";

/// What a repair holds that was cut off before its effect. Of a saga that is closed by now it stays held: put back, it would do
/// what nobody waits for any more.
async fn still_held(context: &mut Context<'_>, task: &Task<'_>, cut_off: &Known) -> Result<Held> {
    let held = hold::held_by(context, cut_off.operation_id).await?;
    let standing = task.definition.standing(task.saga);
    if standing == Standing::Running {
        return Ok(held);
    }
    for operation in held.operations() {
        context.console.note(&format!(
            "messages of {} stay held, for it is {standing}; {} puts them back",
            cut_off.saga_id,
            command!("undo {operation}")
        ));
    }
    Ok(Held::default())
}

/// Ends a try that did nothing, once what it held is back. `left`: how far the repair is without it.
async fn let_go(
    context: &mut Context<'_>,
    request: &Request,
    (key, left): (Uuid, State),
    why: &str,
    held: Held,
) -> Result<()> {
    held.release(context, request).await;
    context.store.let_go_of_repair(request, key, left, why).await
}

/// Asks whether a repair that was begun before is done. It is not repeated.
async fn confirm(
    context: &mut Context<'_>,
    task: &Task<'_>,
    begun: &Known,
    questions: &mut Questions,
) -> Result<Over> {
    let why = || begun.why.clone().unwrap_or_else(|| "nobody knows how far its last try came".to_owned());
    let effect = match begun.state {
        State::Made => Effect::Made,
        State::CompensationFailed | State::Failed => Effect::Failed(why()),
        _ => Effect::Unknown(why()),
    };
    let over = look(context, task, &effect, begun.started_at, questions).await?;
    Ok(Over { tried: Some(begun.operation_id), ..over })
}

/// Begins the repair, holds what is pending, asks again, and makes it. What is refused is for the caller to let go.
async fn make(
    context: &mut Context<'_>,
    task: &Task<'_>,
    Try { key, request, planned }: Try<'_>,
    begun: Option<&Known>,
    held: &mut Held,
    questions: &mut Questions,
) -> Result<Over> {
    let call = match task.call() {
        Ok(call) => call,
        Err(refusal) => return Ok(Over::refused(refusal)),
    };
    let mut over =
        Over { before: questions.ask_all(context, task.definition, &key.saga_id).await?, ..Over::default() };
    let begin = Begin { key, saga: task.saga, definition: task.definition, before: begun, planned };
    if task.proposal(&over.before) == Some(Proposal::NotUndone) {
        return record_not_undone(context, task, begin, request, over.before).await;
    }
    let mut pending = Pending::default();
    over.refusal = task.objection(&over.before);
    if over.refusal.is_none() && task.repair == Repair::Compensate {
        match context.store.read(async |tx| hold::look(tx, task.definition, task.saga).await).await? {
            Ok(found) => pending = found,
            Err(refusal) => over.refusal = Some(refusal),
        }
    }
    if over.refusal.is_some() {
        return Ok(over);
    }
    // Before anything is held, so that the next try finds what a crash leaves.
    over.refusal = match context.store.start_repair(request, begin).await {
        Err(error) if !matches!(error.status(), ExitStatus::Unavailable | ExitStatus::Declined) => {
            Some(Refusal::new("not-possible", error.with_causes()))
        }
        started => started?,
    };
    if over.refusal.is_some() {
        return Ok(over);
    }
    over.tried = Some(request.operation_id);
    let started_at = context.store.server_now().unwrap_or_else(|| context.now());
    if task.repair == Repair::Compensate {
        over.refusal = hold::hold(context, &pending, held, request).await?;
        if over.refusal.is_none() {
            // What was on its way when it was asked first has arrived by now, or is held.
            over.before = questions.ask_all(context, task.definition, &key.saga_id).await?;
            over.refusal = task.objection(&over.before);
        }
        if over.refusal.is_some() {
            return Ok(over);
        }
    }
    match effect::make(context, begin, call, request).await? {
        Ok(effect) => {
            let after = look(context, task, &effect, started_at, questions).await?;
            Ok(Over { tried: over.tried, before: over.before, ..after })
        }
        Err(refusal) => Ok(Over { refusal: Some(refusal), ..over }),
    }
}

/// Records that the service's own compensation did not come to its end. No other is made, for it could undo twice.
async fn record_not_undone(
    context: &mut Context<'_>,
    task: &Task<'_>,
    begin: Begin<'_>,
    request: &Request,
    before: Vec<Told>,
) -> Result<Over> {
    if let Some(refusal) = context.store.start_repair(request, begin).await? {
        return Ok(Over { refusal: Some(refusal), before, ..Over::default() });
    }
    let why = "the service's own compensation did not come to its end in time".to_owned();
    let standing = task.definition.standing(task.saga);
    let judged = judge(task.repair, &Effect::Failed(why), Some(standing), &before, true);
    Ok(Over { judged: Some(judged), tried: Some(request.operation_id), before, ..Over::default() })
}

/// What the participants and the saga itself say of a repair.
async fn look(
    context: &mut Context<'_>,
    task: &Task<'_>,
    effect: &Effect,
    started_at: Instant,
    questions: &mut Questions,
) -> Result<Over> {
    let told = questions.ask_all(context, task.definition, &task.saga.saga_id).await?;
    let ids = [task.saga.saga_id.clone()];
    let found = context.store.read(async |tx| sagas::find(tx, task.definition, &ids).await).await;
    let now = context.store.server_now().unwrap_or_else(|| context.now());
    let found = match found {
        Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
        found => found.ok(),
    };
    let (standing, version) = match found.as_deref() {
        Some([saga, ..]) => (Some(task.definition.standing(saga)), saga.version.clone()),
        // One that is gone is at its end.
        Some([]) => (Some(Standing::Ended), None),
        None => (None, None),
    };
    let late = is_late(started_at, task.definition.settle, now);
    let judged = judge(task.repair, effect, standing, &told, late);
    Ok(Over { judged: Some(judged), after: told, version, ..Over::default() })
}
