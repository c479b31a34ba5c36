//! Rebuilds the verb of a stored plan.

use std::cell::Cell;

use super::work_rows::set_aside::SetAsideVerb;
use serde_json::Value;

use super::dead_letters::give_up::{GiveUpVerb, excludes_handed_over};
use super::dead_letters::hold::HoldVerb;
use super::dead_letters::note::{NoteOptions, NoteVerb};
use super::dead_letters::purge::PurgeVerb;
use super::dead_letters::restore::RestoreVerb;
use super::dead_letters::sweep::SweepVerb;
use super::dead_letters::unhold::UnholdVerb;
use super::dead_letters::{NoteAuthor, release_cohort, retry_by_service};
use super::erase_stream::EraseStreamVerb;
use super::rebuild::RebuildVerb;
use super::redeliver::RedeliverVerb;
use super::resolve_finding::ResolveFindingVerb;
use super::work_rows::park::{ParkOptions, ParkVerb, ResetFlag};
use super::work_rows::promote::PromoteVerb;
use super::work_rows::release_lease;
use super::work_rows::retry::{RetryOptions, RetryVerb};
use super::work_rows::unpark::UnparkVerb;
use super::{import, replay, undo};
use crate::changes::ConfiguredGuards;
use crate::changes::engine::any_verb::AnyVerb;
use crate::changes::verbs::guards::flags::{
    DispositionGuard, HandoverGuard, OwnerGuard, RerunGuard,
};
use crate::changes::verbs::work_rows::WorkRowGuardArgs;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::trial::Trial;
use crate::domain::change::ChangeAction;
use crate::domain::postponement::Operator;
use crate::domain::rejection::TRIAL;
use crate::domain::stop::{INCLUDES_OTHERS, Releaser};
use crate::error::{Error, Result};
use crate::flags::recorded::parse_options;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::OperationProgress;

/// Rebuilds a verb from the parameters of its operation. Fails with a schema error (exit code 7) if
/// an option is missing or cannot be read.
pub async fn from_plan(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    operation: &OperationProgress,
) -> Result<Box<dyn AnyVerb>> {
    let parameters = &spec.parameters;
    let selection = &operation.selection;
    let releaser = Releaser {
        operator: find_planner(context, operation)?,
        includes_others: selection[INCLUDES_OTHERS] == true,
    };
    // The notes on the dead letters name the current actor and reason, not the planner's.
    let author = NoteAuthor::with_reason(context)?;

    Ok(match spec.action {
        ChangeAction::Replay => Box::new(replay::from_plan(parameters, &context.settings)?),
        ChangeAction::Redeliver => Box::new(RedeliverVerb {
            guard: RerunGuard::from_recorded(parameters),
        }),
        ChangeAction::Rebuild => Box::new(parse_options::<RebuildVerb>(parameters)?),
        ChangeAction::SetAside => Box::new(SetAsideVerb::new()),
        ChangeAction::Erase => Box::new(EraseStreamVerb),
        ChangeAction::Import => Box::new(import::from_plan(parameters, author, context).await?),
        ChangeAction::Resolve => Box::new(parse_options::<ResolveFindingVerb>(parameters)?),
        ChangeAction::GiveUp => Box::new(GiveUpVerb {
            guard: OwnerGuard::from_recorded(parameters),
            author,
            skips_handed_over: excludes_handed_over(selection),
        }),
        ChangeAction::Undo => Box::new(undo::from_plan(parameters, context)?),
        ChangeAction::Promote
        | ChangeAction::Park
        | ChangeAction::Unpark
        | ChangeAction::Retry
        | ChangeAction::Release => {
            work_row_verb(context, spec.action, parameters, author, releaser)?
        }
        action => dead_letter_verb(context, action, parameters, author, releaser)?,
    })
}

/// The guards of a stored plan. Its planner's stops are its own, whoever applies it.
pub fn guards_of_plan(
    context: &Context<'_>,
    action: ChangeAction,
    operation: &OperationProgress,
) -> Result<ConfiguredGuards> {
    let planner = find_planner(context, operation)?;
    let mut guards =
        ConfiguredGuards::for_selection(&context.settings, planner, action, &operation.selection);
    guards.stops.planned_at = Some(operation.started_at);
    Ok(guards)
}

fn find_planner(context: &Context<'_>, operation: &OperationProgress) -> Result<Operator> {
    Ok(context
        .operator()?
        .for_plan_of(&operation.actor, &operation.database_role))
}

fn work_row_verb(
    context: &Context<'_>,
    action: ChangeAction,
    parameters: &Value,
    author: NoteAuthor,
    releaser: Releaser,
) -> Result<Box<dyn AnyVerb>> {
    let retention = RetentionFlag::from_recorded(parameters);

    Ok(match action {
        ChangeAction::Promote => Box::new(PromoteVerb::new(
            author,
            parse_options(parameters)?,
            WorkRowGuardArgs::from_recorded(parameters)?,
        )),
        ChangeAction::Park => {
            let until = parse_options::<ParkOptions>(parameters)?.into_future_time()?;
            let reset = ResetFlag::from_recorded(parameters);
            let guards = WorkRowGuardArgs::from_recorded(parameters)?;
            Box::new(ParkVerb::new(releaser, until, retention, reset, guards))
        }
        ChangeAction::Unpark => {
            let attempt_limit = parse_options(parameters)?;
            let guards = WorkRowGuardArgs::from_recorded(parameters)?;
            let verb = UnparkVerb::new(releaser, attempt_limit, retention, guards);
            if parameters[TRIAL] == true {
                Box::new(verb.with_trial(Trial::new(context)?))
            } else {
                Box::new(verb)
            }
        }
        ChangeAction::Retry => {
            let at = parse_options::<RetryOptions>(parameters)?.into_future_time()?;
            let attempt_limit = parse_options(parameters)?;
            let guards = WorkRowGuardArgs::from_recorded(parameters)?;
            Box::new(RetryVerb::new(at, attempt_limit, retention, guards))
        }
        ChangeAction::Release => {
            let guards = WorkRowGuardArgs::from_recorded(parameters)?;
            Box::new(release_lease::ReleaseLeaseVerb::new(retention, guards))
        }
        action => return Err(unplannable_action_error(action)),
    })
}

fn dead_letter_verb(
    context: &Context<'_>,
    action: ChangeAction,
    parameters: &Value,
    author: NoteAuthor,
    releaser: Releaser,
) -> Result<Box<dyn AnyVerb>> {
    let guard = DispositionGuard::from_recorded(parameters);
    let handover = HandoverGuard::from_recorded(parameters);

    Ok(match action {
        ChangeAction::Hold => Box::new(HoldVerb {
            guard,
            ..HoldVerb::new(author)
        }),
        ChangeAction::Unhold => Box::new(UnholdVerb {
            releaser,
            guard,
            handover,
            author,
        }),
        ChangeAction::RetryByService => Box::new(retry_by_service::RetryByServiceVerb {
            will_retry_any: Cell::default(),
            at: parse_options::<RetryOptions>(parameters)?.into_future_time()?,
            guard,
            handover,
            author,
        }),
        ChangeAction::Note => {
            let options: NoteOptions = parse_options(parameters)?;
            Box::new(NoteVerb {
                author: NoteAuthor::with_remark(context, &options.text)?,
                options,
            })
        }
        ChangeAction::Sweep => Box::new(SweepVerb {
            options: parse_options(parameters)?,
            handover,
            author,
        }),
        ChangeAction::ReleaseCohort => Box::new(release_cohort::ReleaseCohortVerb {
            options: parse_options(parameters)?,
            handover,
            author,
        }),
        ChangeAction::Purge => Box::new(PurgeVerb {
            options: parse_options(parameters)?,
            guard: OwnerGuard::from_recorded(parameters),
        }),
        ChangeAction::Restore => Box::new(parse_options::<RestoreVerb>(parameters)?),
        action => return Err(unplannable_action_error(action)),
    })
}

fn unplannable_action_error(action: ChangeAction) -> Error {
    Error::bug(format!("nothing plans '{}'", action.name()))
}
