//! Rebuilds the verb of a stored plan.

use serde_json::Value;

use super::dead_letters::give_up::giving_up;
use super::dead_letters::hold::Holding;
use super::dead_letters::note::{NoteOptions, Noting};
use super::dead_letters::purge::{OwnerGuard, Purging};
use super::dead_letters::restore::Restoring;
use super::dead_letters::sweep::Sweeping;
use super::dead_letters::unhold::Unholding;
use super::dead_letters::{Author, DispositionGuard, release_cohort, retry_by_service};
use super::erase_stream::Erasing;
use super::guards::handover::Handover;
use super::guards::rerun::RerunGuard;
use super::resolve_finding::Resolving;
use super::work_rows::park::{ParkOptions, Parking, ResetFlag};
use super::work_rows::promote::Promoting;
use super::work_rows::release_lease;
use super::work_rows::retry::{RetryOptions, Retrying};
use super::work_rows::unpark::Unparking;
use super::{import, replay, undo};
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::verbs::work_rows::Guards;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::domain::change::Action;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeFlags;
use crate::flags::recorded::options;
use crate::session::context::Context;
use crate::store::Request;

/// Fails with schema (7) if an option is missing or cannot be read.
pub async fn from_plan(
    context: &mut Context<'_>,
    request: &Request,
    flags: &ChangeFlags,
) -> Result<Box<dyn AnyVerb>> {
    let plan = &request.parameters;
    // The notes on the dead letters name the current actor and reason, not the planner's.
    let author = Author::of(context, request.action, flags)?;

    Ok(match request.action {
        Action::Replay => Box::new(replay::replaying(plan, &context.settings)?),
        Action::Erase => Box::new(Erasing),
        Action::Import => Box::new(import::importing(plan, author, context).await?),
        Action::Resolve => Box::new(options::<Resolving>(plan)?),
        Action::Undo => Box::new(undo::undoing(plan)?),
        Action::Promote | Action::Park | Action::Unpark | Action::Retry | Action::Release => {
            work_row_verb(request.action, plan, author)?
        }
        action => dead_letter_verb(context, action, plan, author)?,
    })
}

fn work_row_verb(action: Action, plan: &Value, author: Author) -> Result<Box<dyn AnyVerb>> {
    let retention = RetentionFlag::recorded(plan);
    let rerun = RerunGuard::recorded(plan);

    Ok(match action {
        Action::Promote => Box::new(Promoting::new(
            author,
            options(plan)?,
            Guards::recorded(plan)?,
        )),
        Action::Park => {
            let until = options::<ParkOptions>(plan)?.moment()?;
            let reset = ResetFlag::recorded(plan);
            let guards = Guards::recorded(plan)?;
            Box::new(Parking::new(until, retention, reset, guards))
        }
        Action::Unpark => {
            let cap = options(plan)?;
            let guards = Guards::recorded(plan)?;
            Box::new(Unparking::new(cap, retention, guards, rerun))
        }
        Action::Retry => {
            let at = options::<RetryOptions>(plan)?.moment()?;
            let cap = options(plan)?;
            let guards = Guards::recorded(plan)?;
            Box::new(Retrying::new(at, cap, retention, guards, rerun))
        }
        Action::Release => {
            let guards = Guards::recorded(plan)?;
            Box::new(release_lease::Releasing::new(retention, guards))
        }
        action => return Err(never_planned(action)),
    })
}

fn dead_letter_verb(
    context: &Context<'_>,
    action: Action,
    plan: &Value,
    author: Author,
) -> Result<Box<dyn AnyVerb>> {
    let guard = DispositionGuard::recorded(plan);
    let handover = Handover::recorded(plan, &context.settings);

    Ok(match action {
        Action::Hold => Box::new(Holding {
            options: options(plan)?,
            guard,
            handover,
            author,
        }),
        Action::Unhold => Box::new(Unholding {
            guard,
            handover,
            author,
        }),
        Action::GiveUp => Box::new(giving_up(author)),
        Action::RetryByService => Box::new(retry_by_service::Retrying {
            at: options::<RetryOptions>(plan)?.moment()?,
            guard,
            handover,
            author,
        }),
        Action::Note => {
            let options: NoteOptions = options(plan)?;
            Box::new(Noting {
                author: Author::with_text(context, options.text.clone())?,
                options,
            })
        }
        Action::Sweep => Box::new(Sweeping {
            options: options(plan)?,
            handover,
            author,
        }),
        Action::ReleaseCohort => Box::new(release_cohort::Releasing {
            options: options(plan)?,
            handover,
            author,
        }),
        Action::Purge => Box::new(Purging {
            options: options(plan)?,
            guard: OwnerGuard::recorded(plan),
        }),
        Action::Restore => Box::new(options::<Restoring>(plan)?),
        action => return Err(never_planned(action)),
    })
}

fn never_planned(action: Action) -> Error {
    Error::bug(format!("nothing plans '{}'", action.name()))
}
