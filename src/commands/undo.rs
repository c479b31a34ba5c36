//! `whizbang undo` and `whizbang operation undo`: reverse an operation.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::operation::describe::OperationFacts;
use super::operation::show::fetch_operation;
use crate::base::ids::IdSpace;
use crate::base::ids::parse_uuid;
use crate::changes::ConfiguredGuards;
use crate::changes::engine::bulk::{BulkArgs, DEFAULT_CHUNK_SIZE};
use crate::changes::engine::declined::HOLD_KEY;
use crate::changes::engine::preview::Preview;
use crate::changes::selection::PostponedArgs;
use crate::changes::verbs::guards::flags::{AtMostOnceGuard, RerunGuard};
use crate::changes::verbs::undo::{UndoPurpose, UndoSettings, UndoVerb, check_undoable};
use crate::changes::{self, SelectedItems};
use crate::domain::change::ItemOutcome;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::at_least::at_least;
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, MemberSelection, OperationProgress};
use crate::store::operator::undo::{fetch_all_done_items, find_last_change};

// Shared with `operation undo`, where the id is required.
#[derive(Args, Clone, Debug)]
pub struct UndoArgs {
    /// Operation to undo [default: your latest change that hasn't been undone]
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Option<Uuid>,
    /// Reset the attempt count to zero
    #[arg(long, help_heading = "Guards")]
    reset_attempts: bool,
    /// The service's maximum number of attempts; used to warn about messages that have none left
    /// [default: the profile's `max_attempts`, or 10]
    #[arg(
        long,
        help_heading = "Guards",
        value_name = "N",
        value_parser = at_least(1_i32)
    )]
    max_attempts: Option<i32>,
    #[command(flatten)]
    at_most_once: AtMostOnceGuard,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    postponed: PostponedArgs,
    #[command(flatten)]
    bulk: BulkArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Copy)]
struct UndoTarget {
    id: Uuid,
    /// Whether the actor has made a later change, which this doesn't undo.
    is_older: bool,
}

impl UndoArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let (target, operation) = match self.id {
            Some(id) => {
                let is_older = false;
                (
                    UndoTarget { id, is_older },
                    fetch_operation(context, id).await?,
                )
            }
            None => find_own_last_change(context).await?,
        };
        let id = target.id;

        let (verb, items) =
            self.prepare(context, id, &operation)
                .map_err(|error| match self.id {
                    Some(_) => error,
                    None => error.hint(format!(
                        "to undo an earlier change, pass its id from {}",
                        command!("audit list")
                    )),
                })?;
        self.announce(context, target, &operation)?;

        context.store.narrow_to_service(&operation.service)?;
        let mut conclusion = changes::run(context, &verb, &items, &self.change, &self.bulk).await?;
        if let Some(previewed) = &mut conclusion.preview_counts {
            previewed.last_change = self.id.is_none().then_some(id);
        }

        if !self.change.dry_run
            && matches!(
                conclusion.status,
                ExitStatus::Partial | ExitStatus::Conflict
            )
        {
            let affected = command!("audit show {id}");
            let step = NextStep::new(&affected, "see what became of the messages");
            context.console.suggest_first(step);
        }

        // Releasing these would take the risk that the operator has declined.
        let hold = operation.selection[HOLD_KEY].as_str();
        if let Some(hold) = hold.and_then(|id| id.parse::<Uuid>().ok()) {
            context.console.abbreviate(IdSpace::Operations, [hold]);
            context.console.note(&format!(
                "The dead letters that were skipped and held stay on hold. To release them, run {}.",
                command!("undo {hold}")
            ));
        }
        Ok(conclusion)
    }

    /// Fails if the operation can't be undone.
    fn prepare(
        &self,
        context: &Context<'_>,
        id: Uuid,
        operation: &OperationProgress,
    ) -> Result<(UndoVerb, SelectedItems)> {
        let (method, action) = check_undoable(id, operation)?;
        let verb = UndoVerb::new(
            UndoSettings {
                operation: id,
                action,
                method,
                reset_attempts: self.reset_attempts,
                max_attempts: self.max_attempts,
                at_most_once: self.at_most_once,
                rerun: self.rerun,
                purpose: UndoPurpose::Requested,
            },
            context,
        )?;
        let members = MemberSelection::DoneBy {
            operation: id,
            by_message: method.is_keyed_by_message(),
        };
        let mut items = SelectedItems::new(members, json!({"operation": id}));
        self.postponed.apply_to(context, &mut items)?;
        Ok((verb, items))
    }

    /// Prints which change is about to be undone.
    ///
    /// Fails under `--yes` if the default target is an older change, because rerunning a script
    /// would otherwise undo one more change each time.
    fn announce(
        &self,
        context: &mut Context<'_>,
        target: UndoTarget,
        operation: &OperationProgress,
    ) -> Result<()> {
        let UndoTarget { id, is_older } = target;
        let description = describe(operation, context);
        context.console.abbreviate(IdSpace::Operations, [id]);

        if is_older && self.change.yes {
            let message =
                "your last change was already undone or is unfinished; nothing was changed";
            return Err(Error::new(ExitStatus::Declined, message).hint(format!(
                "run {} to undo the previous one, {description}",
                command!("undo {id}")
            )));
        }

        if is_older {
            context.console.warn(&format!(
                "your last change was already undone or is unfinished, so this undoes operation \
                 {id}, {description}"
            ));
        } else {
            context
                .console
                .note(&format!("This undoes operation {id}, {description}."));
        }
        Ok(())
    }
}

/// Describes an operation in a clause that follows its name.
fn describe(operation: &OperationProgress, context: &Context<'_>) -> String {
    let headline = OperationFacts::from(operation).headline(context.console.layout());
    let event = headline.trim_end_matches('.');
    format!("in which {event} (\"{}\")", operation.reason)
}

/// Whether another undo of the operation would change anything, with the right flags.
async fn could_undo_more(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<bool> {
    let Some(settings) = operation
        .action
        .known()
        .and_then(|action| UndoSettings::new(id, action))
    else {
        return Ok(false);
    };
    let verb = UndoVerb::new(settings, context)?;
    let guards = ConfiguredGuards::new(&context.settings, context.operator()?);

    let read = async |tx: &mut ReadTx<'_>| {
        let mut items = fetch_all_done_items(tx, id).await?;
        items.retain(|item| !item.is_undone);
        let ids = Vec::from_iter(items.iter().filter_map(|item| settings.method.id_of(item)));
        for ids in ids.chunks(DEFAULT_CHUNK_SIZE as usize) {
            let preview = Preview::for_prompt(tx, &verb, ids, &guards).await?;
            let has_flags = |item: &ItemOutcome| item.objections.iter().all(|it| it.flag.is_some());
            if preview.items.iter().any(has_flags) {
                return Ok(true);
            }
        }
        Ok(false)
    };
    context.store.read(read).await
}

/// Finds the current actor's last change. Fails if a job made it, because then the person probably
/// has another in mind.
async fn find_own_last_change(
    context: &mut Context<'_>,
) -> Result<(UndoTarget, OperationProgress)> {
    let actor = context.actor()?;
    let find = async |context: &mut Context<'_>, includes_jobs| {
        let read = async |tx: &mut ReadTx<'_>| {
            let last = find_last_change(tx, &actor, includes_jobs).await?;
            let operation = match last.id {
                Some(id) => bulk::fetch_operation(tx, id).await?,
                None => None,
            };
            let change = last.id.zip(operation);
            Ok((last, change))
        };
        context.store.read(read).await
    };
    let (last, change) = find(context, true).await?;
    context.update_layout();

    if let Some(id) = last.partly_undone {
        let operation = fetch_operation(context, id).await?;
        if could_undo_more(context, id, &operation).await? {
            let is_older = false;
            return Ok((UndoTarget { id, is_older }, operation));
        }
    }

    if let (Some(job), Some((step, operation))) = (&last.job, &change) {
        let (_, own) = find(context, false).await?;
        let message = format!("the last change was made by the job `{job}`; nothing was changed");
        let mut error = Error::new(ExitStatus::Declined, message);
        if let Some((id, own)) = own {
            let (undo, own) = (command!("undo {id}"), describe(&own, context));
            error = error.hint(format!("run {undo} to undo your own last change, {own}"));
        }
        let (undo, step) = (command!("undo {step}"), describe(operation, context));
        return Err(error.hint(format!("run {undo} to undo the job's change, {step}")));
    }

    // Operation ids sort by time. If the unfinished operation is itself the last change, `check`
    // reports that instead.
    if let Some(unfinished) = last.unfinished.filter(|&id| last.id < Some(id)) {
        context.console.warn(&format!(
            "you have a more recent unfinished operation; resume it with {}",
            command!("operation resume {unfinished}")
        ));
    }

    let (id, operation) = change.ok_or_else(|| {
        Error::not_found(format!("{} has no changes to undo here", actor.name)).hint(format!(
            "find an operation with {}, then run {}",
            command!("audit list"),
            command!("undo OPERATION_ID")
        ))
    })?;
    let is_older = last.is_older == Some(true);
    Ok((UndoTarget { id, is_older }, operation))
}
