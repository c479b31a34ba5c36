//! `whizbang operation cancel`: ends an operation, leaving its remaining items unchanged.

use clap::Args;
use uuid::Uuid;

use super::show::{fetch_open_operation, fetch_operation, inherit_reason, require_open};
use super::waves;
use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::changes::engine::bulk;
use crate::changes::verbs::replay::waves::find_waiting;
use crate::changes::{OneStepChange, PromptPolicy, print_follow_up, report};
use crate::domain::change::{ChangeAction, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::format::Screen;
use crate::sagas::repair::hold;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::{OperationProgress, require_no_effect};
use crate::store::operator::runbooks;

/// The number of times to retry after a lock timeout, while waiting for running chunks to commit.
const MAX_RETRIES: u32 = 30;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct OperationCancelArgs {
    /// Operation id
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    change: ChangeArgs,
}

impl OperationCancelArgs {
    /// Cancels the operation once any running chunk has committed. There is no prompt, because this
    /// only stops work.
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        // Validate `--columns` before changing anything.
        context.console.layout().select_columns(&report::RESULTS)?;
        let may_be_request = !self.change.dry_run && context.store.is_requester().await?;
        if may_be_request && context.store.cancel_request(self.id).await? {
            context
                .console
                .note("Cancelled the request before it changed anything.");
            return Ok(ExitStatus::Ok.into());
        }

        let mut operation = fetch_operation(context, self.id).await?;
        let ends_waves = !context.store.is_requester().await?;
        let has_only_waves = waves::are_left(context, self.id, &operation).await?;
        if has_only_waves && !ends_waves {
            let message = "only waves are left of this replay, and a requester can't cancel those";
            let undo = command!("undo {}", self.id);
            return Err(Error::conflict(message)
                .hint(format!("request {undo} to return the unsent messages")));
        }
        if !operation.is_stopped_runbook() && !has_only_waves {
            operation = require_open(self.id, operation)?;
        }
        inherit_reason(context, &mut self.change, &operation);
        let mut change = OneStepChange::for_operation(context, self.id, &operation, &self.change)?;
        if self.change.dry_run {
            change = change.screen(draw_preview(context, self.id, &operation).await?);
        }

        change
            .prompt(PromptPolicy::Never)
            .run(
                context,
                async |context, spec| match operation.selection["runbook"].as_str() {
                    Some(name) if operation.is_runbook() => {
                        cancel_runbook(context, spec, name).await
                    }
                    _ => {
                        let tally = if has_only_waves {
                            operation.tally()
                        } else {
                            cancel(context, spec).await?
                        };
                        if ends_waves {
                            let result = waves::cancel(context, spec).await?;
                            if !result.letters.is_empty() {
                                let reported =
                                    waves::report(context, self.id, tally, &result).await;
                                return reported.map(|_| ExitStatus::Ok.into());
                            }
                        }
                        report_cancelled(context, spec, tally).await
                    }
                },
            )
            .await
    }
}

async fn draw_preview(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<Screen> {
    let mut screen = Screen::with_headline(match operation.pending {
        0 => "This would cancel the operation.".to_owned(),
        count => {
            let items = counted(count, "item", "items");
            format!("This would cancel the operation, and leave {items} unchanged.")
        }
    });
    if operation.action.is(ChangeAction::Replay) && !find_waiting(context, id).await?.is_empty() {
        screen.line(
            "The messages that wait for their waves would return to the dead letters, and newer \
             ones could overtake them.",
        );
    }
    Ok(screen)
}

/// Ends a run whose process is gone, together with the operations that its steps left unfinished.
async fn cancel_runbook(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    name: &str,
) -> Result<Conclusion> {
    let id = spec.operation_id;
    let leftovers = context
        .store
        .read(async |tx| runbooks::list_leftovers(tx, name, Some(id)).await)
        .await?;

    for leftover in leftovers {
        let by = bulk::attribution(spec);
        context.store.cancel_leftover(&leftover, spec, &by).await?;
        context
            .console
            .note(&format!("Cancelled operation {}.", leftover.operation_id));
    }

    if !context.console.layout().shows_screen() {
        report::report_recorded(context, id, &spec.action.into(), ItemTally::default()).await?;
    }
    context.suggest(
        &command!("operation show {id}"),
        "see what its steps changed",
    );
    Ok(ExitStatus::Ok.into())
}

async fn cancel(context: &mut Context<'_>, spec: &OperationSpec) -> Result<ItemTally> {
    let id = spec.operation_id;
    let actor = bulk::attribution(spec);
    let mut retries = 0;
    loop {
        match context.store.cancel_operation(spec, &actor).await {
            // A running chunk can outlast the lock timeout.
            Err(error) if error.status() == ExitStatus::Conflict && retries < MAX_RETRIES => {
                retries += 1;
            }
            result => return result,
        }

        // Stop retrying if the operation has ended or can no longer be cancelled.
        fetch_open_operation(context, id).await?;
        context
            .store
            .read_without_service(async |tx| require_no_effect(tx, spec).await)
            .await?;
    }
}

async fn report_cancelled(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    tally: ItemTally,
) -> Result<Conclusion> {
    let id = spec.operation_id;
    let reported = report::report_recorded(context, id, &spec.action.into(), tally).await;
    print_follow_up(context.console, spec.action, id, tally);
    if spec.action.is_repair() {
        hold::warn_about_holds(context, id).await?;
    }
    reported.map(|()| ExitStatus::Ok.into())
}
