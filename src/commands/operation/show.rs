//! `whizbang operation show`: shows an operation's progress and results.

use clap::Args;
use uuid::Uuid;

use super::describe::{
    OperationFacts, describe_approval, describe_changed_pace, describe_hidden_items,
    describe_pruning,
};
use super::{outcomes, remaining, screen};
use crate::base::ids::{IdSpace, parse_uuid};
use crate::base::sentences::as_clause;
use crate::changes::engine::bulk::PlanOptions;
use crate::changes::report;
use crate::commands::audit::affected;
use crate::domain::change::ChangeAction;
use crate::domain::operation::OperationState;
use crate::domain::scope::ServiceScope;
use crate::domain::sort_order::TimeOrder;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::audit::{self, OperationFilter};
use crate::store::operator::bulk::{self, OperationProgress};
use crate::store::operator::outcomes::fetch_outcomes;
use crate::store::operator::{requests, retention};

#[derive(Args, Clone, Debug)]
pub struct OperationShowArgs {
    /// Operation id
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Show whether the messages have since run, are still waiting, or failed again
    #[arg(long)]
    outcomes: bool,
    /// With --outcomes, list each message instead of grouping them (implied by `-o ids`)
    #[arg(long, requires = "outcomes")]
    each: bool,
}

impl OperationShowArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let id = self.id;
        let operation = fetch_operation(context, id).await?;
        print_heading(context, id, &operation)?;

        if let Some(message) = describe_hidden_items(id, &operation) {
            return Err(Error::new(ExitStatus::Forbidden, as_clause(&message)));
        }

        let is_rebuild = operation.action.is(ChangeAction::Rebuild);
        if self.outcomes && is_rebuild {
            super::rebuilds::report(context, id, &operation).await?;
        } else if self.outcomes {
            outcomes::report(context, &operation, id, self.each).await?;
        } else if operation.is_runbook() {
            show_runbook(context, id, &operation).await?;
        } else {
            report::report_recorded(context, id, &operation.action, operation.tally()).await?;
            context.console.suggest(steps_if_open(id, &operation));
            if !context.console.layout().shows_screen() {
                note_outcomes(context, id, &operation).await;
            } else if is_rebuild && operation.tally().done > 0 {
                super::rebuilds::report(context, id, &operation).await?;
            } else {
                affected::show_summary(context, id, &operation).await?;
            }
        }

        super::waves::warn_about_unsent(context, id, &operation).await;
        note_changed_paces(context, id, &operation).await?;
        self.note_pruning(context).await?;
        Ok(ExitStatus::Ok)
    }

    async fn note_pruning(&self, context: &mut Context<'_>) -> Result<()> {
        let pruned = context
            .store
            .read_without_service(async |tx| retention::fetch_prune_summary(tx, self.id).await)
            .await?;

        if let Some(pruned) = pruned {
            let mut note = describe_pruning(self.id, pruned, context.console.layout());
            if self.outcomes {
                note.push_str(" Their message types and attempt counts are unknown.");
            }
            context.console.note(&note);
        }
        Ok(())
    }
}

/// The commands that finish an operation, unless it has ended.
fn steps_if_open(id: Uuid, operation: &OperationProgress) -> Vec<NextStep> {
    if !operation.is_open() {
        return Vec::new();
    }

    let is_active = operation.wait.is_some() || operation.is_busy;
    let (command, purpose) = match OperationFacts::from(operation).state {
        _ if is_active => (command!("operation watch {id}"), "follow it"),
        OperationState::Running => (command!("operation resume {id}"), "resume it"),
        OperationState::Planned => (command!("operation apply {id}"), "apply it"),
        _ => (command!("operation approve {id}"), "approve it"),
    };

    let mut steps = vec![NextStep::new(&command, purpose)];
    if !operation.is_in_effect {
        let cancel = command!("operation cancel {id}");
        steps.push(NextStep::new(&cancel, "cancel it"));
    }
    steps
}

/// Shows the results of a runbook's steps, and their changes. A run that was killed has recorded
/// only the changes.
async fn show_runbook(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<()> {
    let shows_screen = context.console.layout().shows_screen();
    if !shows_screen {
        report::report_recorded(context, id, &operation.action, operation.tally()).await?;
    }

    let filter = OperationFilter {
        parent: Some(id),
        ..OperationFilter::default()
    };
    let read = async |tx: &mut ReadTx<'_>| {
        let include_bodies = false;
        let steps = audit::fetch_items(tx, id, i64::MAX, include_bodies, &[]).await?;
        let changes = audit::list(tx, &filter, TimeOrder::Oldest, None, i64::MAX).await?;
        Ok((steps, changes))
    };
    let (steps, changes) = context.store.read_without_service(read).await?;

    let ids = changes.iter().map(|change| change.operation_id);
    context.console.abbreviate(IdSpace::Operations, ids);
    let screen = screen::draw_changes_of_steps(&changes, context.console.layout());
    if shows_screen {
        context.console.show(&screen::draw_steps(&steps))?;
        context.console.show(&screen)?;
    } else {
        context.console.show_before_prompt(&screen);
    }

    if operation.is_stopped_runbook() {
        context.suggest(&command!("operation cancel {id}"), "end it");
    }
    Ok(())
}

async fn note_changed_paces(
    context: &mut Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
) -> Result<()> {
    let paces = context
        .store
        .read_without_service(async |tx| bulk::fetch_changed_paces(tx, id).await)
        .await?;

    for pace in paces {
        let note = describe_changed_pace(id, &operation.parameters, &pace);
        context.console.note(&note);
    }
    Ok(())
}

/// Prints who made the change and why. Beside a report, which has no fields for that, it is a note.
fn print_heading(context: &mut Context<'_>, id: Uuid, operation: &OperationProgress) -> Result<()> {
    let console = &mut *context.console;
    let layout = console.layout();
    if layout.shows_screen() {
        let heading = screen::draw_operation(operation, layout);
        return console.show(&heading);
    }

    let facts = OperationFacts::from(operation);
    let notes = [
        Some(facts.headline(layout)),
        Some(format!("Reason: {}", operation.reason)),
        Some(format!("Role: {}", operation.database_role)),
        Some(format!("State: {}", facts.state)),
        operation.wait.map(|wait| wait.describe().to_owned()),
        describe_approval(&format!("Operation {id}"), operation, layout),
        facts.resumption(),
    ];
    for note in notes.iter().flatten() {
        console.note(note);
    }
    Ok(())
}

/// For more messages than this, looking up the outcomes takes too long to do by default.
pub const MAX_DEFAULT_OUTCOMES: u64 = 2_000;

/// Summarizes the outcomes of the messages that the operation made runnable.
async fn note_outcomes(context: &mut Context<'_>, id: Uuid, operation: &OperationProgress) {
    let done_count = operation.tally().done;
    if done_count == 0 || !operation.action.is_and(ChangeAction::runs_messages) {
        return;
    }

    if done_count > MAX_DEFAULT_OUTCOMES {
        let show_outcomes = command!("operation show {id} --outcomes");
        return context.suggest(&show_outcomes, "see what became of the messages");
    }

    let items = context
        .store
        .read_service(&operation.service, async |tx| {
            fetch_outcomes(tx, id, None).await
        })
        .await;

    match items {
        Ok(items) if items.is_empty() => context.console.note("It was undone later."),
        Ok(items) => outcomes::note_beside_report(context.console, id, &items),
        // The requested report is already printed, so this is not an error.
        Err(error) => context
            .console
            .warn(&format!("could not determine message outcomes: {error}")),
    }
}

/// Like [`fetch_operation`], but fails with a conflict if the operation is not open.
pub async fn fetch_open_operation(
    context: &mut Context<'_>,
    id: Uuid,
) -> Result<OperationProgress> {
    require_open(id, fetch_operation(context, id).await?)
}

pub(super) fn require_open(id: Uuid, operation: OperationProgress) -> Result<OperationProgress> {
    if operation.is_open() {
        return Ok(operation);
    }

    if operation.is_stopped_runbook() {
        return Err(
            Error::conflict("this runbook was stopped, and can't be resumed")
                .hint(format!("run it again with {}", command!("runbook FILE")))
                .hint(format!(
                    "or end it with {}",
                    command!("operation cancel {id}")
                )),
        );
    }
    if operation.is_runbook() && operation.state.is_open() {
        return Err(Error::conflict("this runbook is still running")
            .hint("to stop it, press Ctrl-C in its terminal or send SIGTERM to its process"));
    }

    let message = format!("the operation has already ended ({})", operation.state);
    Err(Error::conflict(message).hint(format!(
        "view its results with {}",
        command!("operation show {id}")
    )))
}

/// Defaults the reason for applying, resuming or cancelling to the operation's own. `--break-glass`
/// needs a new reason.
pub(super) fn inherit_reason(
    context: &Context<'_>,
    flags: &mut ChangeArgs,
    operation: &OperationProgress,
) {
    if context.settings.reason.is_none() && !flags.break_glass {
        let reason = AuditText::Reason.truncate(&operation.reason);
        flags.reason.get_or_insert_with(|| reason.to_owned());
    }
}

/// Repeats the warnings that the planner of an operation saw.
pub(super) fn repeat_warnings(
    context: &mut Context<'_>,
    operation: &OperationProgress,
    plan: &PlanOptions,
) {
    let facts = remaining::repair_to_make(operation).and_then(|repair| repair.facts);
    for warning in plan
        .warnings
        .iter()
        .chain(facts.iter().flat_map(|facts| &facts.warnings))
    {
        context.console.warn(&format!("when planned: {warning}"));
    }
}

/// Fetches an operation, or fails if the id is unknown.
pub async fn fetch_operation(context: &mut Context<'_>, id: Uuid) -> Result<OperationProgress> {
    let progress = context
        .store
        .read_without_service(async |tx| bulk::fetch_operation(tx, id).await)
        .await?;
    context.update_layout();

    // Services in one database share the audit log, so in a fleet each member must report only its
    // own operations.
    let progress = progress.filter(|progress| match context.store.scope() {
        ServiceScope::Named(services) if context.fleet_member().is_some() => {
            progress.service.is_empty() || services.contains(&progress.service)
        }
        _ => true,
    });
    if let Some(progress) = progress {
        context.console.abbreviate(IdSpace::Operations, [id]);
        return Ok(progress);
    }

    let request = context
        .store
        .read_without_service(async |tx| requests::fetch_status(tx, id).await)
        .await
        .ok()
        .flatten();

    Err(match request {
        Some(request) => Error::not_found(format!(
            "request {id} has no operation: {}",
            request.describe()
        )),
        None => Error::not_found(format!("operation {id} not found")).hint(format!(
            "run {} for open operations, or {} for the full history",
            command!("operation list"),
            command!("audit list")
        )),
    })
}
