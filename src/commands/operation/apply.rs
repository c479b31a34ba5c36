//! `whizbang operation apply` and `resume`: run the remaining items of a planned operation.
//!
//! Several processes may do so at the same time.

use clap::Args;
use uuid::Uuid;

use super::show::{about, expect, find_open, reason};
use crate::changes::bulk::pace::{Pace, PaceFlags};
use crate::changes::verbs::disposition::Author;
use crate::changes::verbs::erase::Erasing;
use crate::changes::verbs::give_up::giving_up;
use crate::changes::verbs::hold::holding;
use crate::changes::verbs::import::importing;
use crate::changes::verbs::note::noting;
use crate::changes::verbs::park::parking;
use crate::changes::verbs::promote::promoting;
use crate::changes::verbs::purge::purging;
use crate::changes::verbs::release::releasing;
use crate::changes::verbs::release_cohort;
use crate::changes::verbs::replay::replaying;
use crate::changes::verbs::resolve::resolving;
use crate::changes::verbs::restore::restoring;
use crate::changes::verbs::retry;
use crate::changes::verbs::retry_by_service;
use crate::changes::verbs::sweep::sweeping;
use crate::changes::verbs::undo::undoing;
use crate::changes::verbs::unhold::unholding;
use crate::changes::verbs::unpark::unparking;
use crate::changes::{self, bulk, report, second_person};
use crate::commands::saga;
use crate::context::{Context, Previewed};
use crate::domain::change::Action;
use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::store::Request;
use crate::store::record::bulk::Operation;

#[derive(Args, Clone, Debug)]
pub struct Apply {
    /// The operation
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Items of one transaction [default: 500; a replay takes 2000 where the outbox has no index by stream]
    #[arg(long, help_heading = "Many items", value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    chunk: Option<u32>,
    #[command(flatten)]
    pace: PaceFlags,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Apply {
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().shown(&report::RESULTS)?;
        let operation = find_open(context, self.id).await?;
        reason(context, &mut self.change, &operation)?;
        let (count, left) = (operation.matched, operation.pending);
        expect(&operation, self.change.expect)?;
        let action = operation.action().ok_or_else(|| {
            Error::new(ExitStatus::Schema, format!("this program cannot apply '{}'", operation.action))
                .hint("use the version of the program that planned it")
        })?;
        if self.change.dry_run {
            // With no item left, the real run would still end the operation. A count of zero would make a fleet skip
            // it.
            context.previewed = (left > 0).then_some(Previewed::ready(left.unsigned_abs()));
            report::report_recorded(context, self.id, action.name(), operation.tally()).await?;
            let needs = match (operation.awaits && !self.change.break_glass, context.console.interactive()) {
                (true, _) => "; the real run would need: the approval of a second person",
                (false, true) => "",
                (false, false) => "; the real run would need: --yes",
            };
            context.console.note(&format!("{left} of {count} items are left to do"));
            context.console.note(&format!("Dry run: nothing was changed{needs}"));
            return Ok(ExitStatus::Ok);
        }
        let pace = self.pace.pace(action, &operation.parameters)?;
        if context.settings.is_production() {
            self.pace.require_canary_choice(action, &pace, left.unsigned_abs())?;
        }
        let request = confirm_and_request(context, (self.id, action, &operation), &self.change).await?;
        // The dead letters could not be reserved until a second person had approved the plan.
        if operation.parameters["reserve"] == true && operation.decision.is_some() {
            bulk::reserve(context, &request).await?;
        }
        self.run_remaining(context, &request, pace).await
    }

    /// Rebuilds the verb from the record and runs the remaining items.
    async fn run_remaining(
        &self,
        context: &mut Context<'_>,
        request: &Request,
        pace: Pace,
    ) -> Result<ExitStatus> {
        let (parameters, by) = (&request.parameters, bulk::by(request));
        // The notes on the dead letters name the current actor and reason.
        let author = Author::of(context, request.action, &self.change)?;
        let chunk = (self.chunk, pace);
        match request.action {
            Action::Replay => {
                let replay = replaying(parameters, &context.settings)?;
                bulk::apply(context, &replay, request, &by, chunk).await
            }
            Action::Hold => {
                bulk::apply(context, &holding(parameters, author, &context.settings), request, &by, chunk)
                    .await
            }
            Action::Unhold => {
                bulk::apply(context, &unholding(parameters, author, &context.settings), request, &by, chunk)
                    .await
            }
            Action::GiveUp => bulk::apply(context, &giving_up(author), request, &by, chunk).await,
            Action::RetryByService => {
                let retry = retry_by_service::retrying(parameters, author, &context.settings)?;
                bulk::apply(context, &retry, request, &by, chunk).await
            }
            Action::Sweep => {
                bulk::apply(context, &sweeping(parameters, author, &context.settings), request, &by, chunk)
                    .await
            }
            Action::ReleaseCohort => {
                let release = release_cohort::releasing(parameters, author, &context.settings);
                bulk::apply(context, &release, request, &by, chunk).await
            }
            Action::Purge => bulk::apply(context, &purging(parameters), request, &by, chunk).await,
            Action::Erase => bulk::apply(context, &Erasing, request, &by, chunk).await,
            Action::Restore => bulk::apply(context, &restoring(parameters)?, request, &by, chunk).await,
            Action::Note => bulk::apply(context, &noting(parameters, context)?, request, &by, chunk).await,
            Action::Promote => {
                bulk::apply(context, &promoting(parameters, author), request, &by, chunk).await
            }
            Action::Park => bulk::apply(context, &parking(parameters)?, request, &by, chunk).await,
            Action::Unpark => bulk::apply(context, &unparking(parameters)?, request, &by, chunk).await,
            Action::Retry => bulk::apply(context, &retry::retrying(parameters)?, request, &by, chunk).await,
            Action::Release => bulk::apply(context, &releasing(parameters), request, &by, chunk).await,
            Action::Resolve => bulk::apply(context, &resolving(parameters), request, &by, chunk).await,
            Action::Compensate | Action::Complete => saga::by_hand::apply(context, request).await,
            Action::Import => {
                let import = importing(parameters, author, context).await?;
                bulk::apply(context, &import, request, &by, chunk).await
            }
            Action::Undo => bulk::apply(context, &undoing(parameters)?, request, &by, chunk).await,
            action => Err(Error::bug(format!("nothing plans '{}'", action.name()))),
        }
    }
}

/// Gets the actor's confirmation to continue an operation, and checks the second person's approval if one is required.
///
/// Declines (exit code 5) if either is missing.
pub async fn confirm_and_request(
    context: &mut Context<'_>,
    (id, action, operation): (Uuid, Action, &Operation),
    flags: &ChangeFlags,
) -> Result<Request> {
    let why = changes::reason(context, flags)?;
    if operation.awaits && !flags.break_glass {
        return Err(second_person::missing(id, action.name()));
    }
    let tally = operation.tally();
    let left = usize::try_from(tally.pending).unwrap_or(usize::MAX);
    let all = usize::try_from(tally.matched()).unwrap_or(usize::MAX);
    changes::agree(context, action, &operation.service, flags.yes, (left, all), |_| {})?;
    let request = about(context, (id, action, operation), why)?;
    if operation.awaits {
        context.store.break_glass(&request, &bulk::by(&request)).await?;
    }
    Ok(request)
}
