//! Rebuilds the verb of a stored plan.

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
use super::import::importing;
use super::replay::replaying;
use super::resolve_finding::Resolving;
use super::undo::undoing;
use super::work_rows::park::{ParkOptions, Parking, ResetFlag};
use super::work_rows::promote::Promoting;
use super::work_rows::release_lease;
use super::work_rows::retry::{RetryOptions, Retrying};
use super::work_rows::unpark::Unparking;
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
    let guard = DispositionGuard::recorded(plan);
    let handover = Handover::recorded(plan, &context.settings);
    let retention = RetentionFlag::recorded(plan);
    let rerun = RerunGuard::recorded(plan);

    Ok(match request.action {
        Action::Promote => Box::new(Promoting::new(
            author,
            options(plan)?,
            Guards::recorded(plan)?,
        )),
        Action::Park => {
            let until = options::<ParkOptions>(plan)?.moment()?;
            Box::new(Parking::new(
                until,
                retention,
                ResetFlag::recorded(plan),
                Guards::recorded(plan)?,
            ))
        }
        Action::Unpark => Box::new(Unparking::new(
            options(plan)?,
            retention,
            Guards::recorded(plan)?,
            rerun,
        )),
        Action::Retry => {
            let at = options::<RetryOptions>(plan)?.moment()?;
            Box::new(Retrying::new(
                at,
                options(plan)?,
                retention,
                Guards::recorded(plan)?,
                rerun,
            ))
        }
        Action::Release => Box::new(release_lease::Releasing::new(
            retention,
            Guards::recorded(plan)?,
        )),
        Action::Replay => Box::new(replaying(plan, &context.settings)?),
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
        Action::RetryByService => {
            let at = options::<RetryOptions>(plan)?.moment()?;
            Box::new(retry_by_service::Retrying {
                at,
                guard,
                handover,
                author,
            })
        }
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
        Action::Erase => Box::new(Erasing),
        Action::Restore => Box::new(options::<Restoring>(plan)?),
        Action::Import => Box::new(importing(plan, author, context).await?),
        Action::Resolve => Box::new(options::<Resolving>(plan)?),
        Action::Undo => Box::new(undoing(plan)?),
        action => return Err(Error::bug(format!("nothing plans '{}'", action.name()))),
    })
}
