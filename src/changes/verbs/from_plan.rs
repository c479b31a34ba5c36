//! Rebuilds the verb of a stored plan.

use serde_json::Value;

use super::dead_letters::give_up::give_up_verb;
use super::dead_letters::hold::HoldVerb;
use super::dead_letters::note::{NoteOptions, NoteVerb};
use super::dead_letters::purge::{OwnerGuard, PurgeVerb};
use super::dead_letters::restore::RestoreVerb;
use super::dead_letters::sweep::SweepVerb;
use super::dead_letters::unhold::UnholdVerb;
use super::dead_letters::{DispositionGuard, NoteAuthor, release_cohort, retry_by_service};
use super::erase_stream::EraseStreamVerb;
use super::guards::handover::HandoverChecks;
use super::guards::rerun::RerunGuard;
use super::resolve_finding::ResolveFindingVerb;
use super::work_rows::park::{ParkOptions, ParkVerb, ResetFlag};
use super::work_rows::promote::PromoteVerb;
use super::work_rows::release_lease;
use super::work_rows::retry::{RetryOptions, RetryVerb};
use super::work_rows::unpark::UnparkVerb;
use super::{import, replay, undo};
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::domain::change::ChangeAction;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded::options;
use crate::session::context::Context;
use crate::store::OperationSpec;

/// Fails with schema (7) if an option is missing or cannot be read.
pub async fn from_plan(
    context: &mut Context<'_>,
    request: &OperationSpec,
    flags: &ChangeArgs,
) -> Result<Box<dyn AnyVerb>> {
    let plan = &request.parameters;
    // The notes on the dead letters name the current actor and reason, not the planner's.
    let author = NoteAuthor::for_action(context, request.action, flags)?;

    Ok(match request.action {
        ChangeAction::Replay => Box::new(replay::from_plan(plan, &context.settings)?),
        ChangeAction::Erase => Box::new(EraseStreamVerb),
        ChangeAction::Import => Box::new(import::from_plan(plan, author, context).await?),
        ChangeAction::Resolve => Box::new(options::<ResolveFindingVerb>(plan)?),
        ChangeAction::Undo => Box::new(undo::from_plan(plan)?),
        ChangeAction::Promote
        | ChangeAction::Park
        | ChangeAction::Unpark
        | ChangeAction::Retry
        | ChangeAction::Release => work_row_verb(request.action, plan, author)?,
        action => dead_letter_verb(context, action, plan, author)?,
    })
}

fn work_row_verb(
    action: ChangeAction,
    plan: &Value,
    author: NoteAuthor,
) -> Result<Box<dyn AnyVerb>> {
    let retention = RetentionFlag::recorded(plan);
    let rerun = RerunGuard::recorded(plan);

    Ok(match action {
        ChangeAction::Promote => Box::new(PromoteVerb::new(
            author,
            options(plan)?,
            WorkRowGuardArgs::recorded(plan)?,
        )),
        ChangeAction::Park => {
            let until = options::<ParkOptions>(plan)?.moment()?;
            let reset = ResetFlag::recorded(plan);
            let guards = WorkRowGuardArgs::recorded(plan)?;
            Box::new(ParkVerb::new(until, retention, reset, guards))
        }
        ChangeAction::Unpark => {
            let cap = options(plan)?;
            let guards = WorkRowGuardArgs::recorded(plan)?;
            Box::new(UnparkVerb::new(cap, retention, guards, rerun))
        }
        ChangeAction::Retry => {
            let at = options::<RetryOptions>(plan)?.moment()?;
            let cap = options(plan)?;
            let guards = WorkRowGuardArgs::recorded(plan)?;
            Box::new(RetryVerb::new(at, cap, retention, guards, rerun))
        }
        ChangeAction::Release => {
            let guards = WorkRowGuardArgs::recorded(plan)?;
            Box::new(release_lease::ReleaseLeaseVerb::new(retention, guards))
        }
        action => return Err(never_planned(action)),
    })
}

fn dead_letter_verb(
    context: &Context<'_>,
    action: ChangeAction,
    plan: &Value,
    author: NoteAuthor,
) -> Result<Box<dyn AnyVerb>> {
    let guard = DispositionGuard::recorded(plan);
    let handover = HandoverChecks::recorded(plan, &context.settings);

    Ok(match action {
        ChangeAction::Hold => Box::new(HoldVerb {
            options: options(plan)?,
            guard,
            handover,
            author,
        }),
        ChangeAction::Unhold => Box::new(UnholdVerb {
            guard,
            handover,
            author,
        }),
        ChangeAction::GiveUp => Box::new(give_up_verb(author)),
        ChangeAction::RetryByService => Box::new(retry_by_service::RetryByServiceVerb {
            at: options::<RetryOptions>(plan)?.moment()?,
            guard,
            handover,
            author,
        }),
        ChangeAction::Note => {
            let options: NoteOptions = options(plan)?;
            Box::new(NoteVerb {
                author: NoteAuthor::with_text(context, options.text.clone())?,
                options,
            })
        }
        ChangeAction::Sweep => Box::new(SweepVerb {
            options: options(plan)?,
            handover,
            author,
        }),
        ChangeAction::ReleaseCohort => Box::new(release_cohort::ReleaseCohortVerb {
            options: options(plan)?,
            handover,
            author,
        }),
        ChangeAction::Purge => Box::new(PurgeVerb {
            options: options(plan)?,
            guard: OwnerGuard::recorded(plan),
        }),
        ChangeAction::Restore => Box::new(options::<RestoreVerb>(plan)?),
        action => return Err(never_planned(action)),
    })
}

fn never_planned(action: ChangeAction) -> Error {
    Error::bug(format!("nothing plans '{}'", action.name()))
}
