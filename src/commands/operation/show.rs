//! `whizbang operation show`: how far an operation is, and what became of its items.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::outcomes;
use crate::changes::bulk::pace::lets_run;
use crate::changes::{self, report, second_person};
use crate::context::Context;
use crate::domain::change::Action;
use crate::domain::printed::command;
use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::{ActionReason, ChangeFlags};
use crate::store::Request;
use crate::store::record::bulk::{Operation, operation};
use crate::store::record::outcomes::of_operation;
use crate::store::record::retention;

#[derive(Args, Clone, Debug)]
pub struct Show {
    /// The operation
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// What became of the messages since: whether they ran, wait, or died again
    #[arg(long)]
    outcomes: bool,
    /// With --outcomes: one line a message rather than a group; `-o ids` does so by itself
    #[arg(long, requires = "outcomes")]
    each: bool,
}

impl Show {
    /// Shows the operation.
    ///
    /// # Errors
    /// Conflict (6) when there is none; schema (7) without our own schema.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let found = find(context, self.id).await?;
        let Operation { action, state, actor, reason, started_at, .. } = &found;
        let since = started_at.ago(context.now());
        context.console.note(&format!("{action}, {state}; planned {since} by {actor}: {reason}"));
        if let Some(told) = second_person::told(&found, context.now()) {
            context.console.note(&told);
        }
        let id = self.id;
        let pruned = context.store.read_bare(async |tx| retention::pruned(tx, id).await).await?;
        if let Some(pruned) = pruned {
            let known = if self.outcomes {
                "; of these it is not known which types they were, nor how often they had been tried"
            } else {
                ""
            };
            let images = pruned.images;
            context
                .console
                .note(&format!("the rows of {images} items before and after were {pruned}{known}"));
        }
        if self.outcomes {
            outcomes::report(context, &found, self.id, self.each).await?;
        } else {
            report::report_recorded(context, self.id, action, found.tally()).await?;
            tell_outcomes(context, self.id, &found).await;
        }
        Ok(ExitStatus::Ok)
    }
}

/// Of more messages nobody is kept waiting for what became of each.
const LOOKED_AT: u64 = 2_000;

/// Says what became since of the messages that the operation let run, and which of them failed again.
async fn tell_outcomes(context: &mut Context<'_>, id: Uuid, operation: &Operation) {
    let done = operation.tally().done;
    if done == 0 || !operation.action().is_some_and(lets_run) {
        return;
    }
    if done > LOOKED_AT {
        let all = command!("operation show {id} --outcomes");
        context.console.note(&format!("what became of the messages since: {}", all.line()));
        return;
    }
    let became = context.store.read_of(&operation.service, async |tx| of_operation(tx, id, None).await).await;
    match became {
        Ok(became) if became.is_empty() => context.console.note("since then: taken back"),
        Ok(became) => {
            context.console.note(&format!("since then: {}", outcomes::sentence(&became)));
            let refailed: Vec<_> = became.iter().filter(|one| one.fate.refailed()).collect();
            outcomes::tell_refailed(context.console, id, &refailed);
        }
        // What was asked for is on the screen already.
        Err(error) => {
            context.console.note(&format!("what became of the messages since is not known: {error}"))
        }
    }
}

/// The operation of that id, of which something is left to do.
///
/// # Errors
/// Conflict (6) when there is none, or it has ended; schema (7) without our own schema.
pub(in crate::commands) async fn find_open(context: &mut Context<'_>, id: Uuid) -> Result<Operation> {
    let found = find(context, id).await?;
    if found.is_open() {
        return Ok(found);
    }
    if found.action() == Some(Action::Runbook) && found.state == "running" {
        return Err(Error::conflict(
            "a runbook goes on by being run again; this one runs still, or was stopped",
        )
        .hint(format!("run {} again: it refuses while the other runs", command!("runbook FILE")))
        .hint(format!("see what its steps did with {}", command!("operation show {id}"))));
    }
    let state = &found.state;
    Err(Error::new(ExitStatus::Conflict, format!("the operation has ended: it is {state}"))
        .hint(format!("{} tells what became of its items", command!("operation show {id}"))))
}

/// Why somebody goes on with an operation, or ends it: for its own reason, where neither flag nor environment has one. To go on
/// without the approval that it needs takes a reason of its own.
///
/// # Errors
/// Usage for a text that cannot be recorded.
pub(super) fn reason(
    context: &Context<'_>,
    flags: &mut ChangeFlags,
    operation: &Operation,
) -> Result<ActionReason> {
    if context.settings.reason.is_none() && !flags.break_glass {
        flags.reason.get_or_insert_with(|| operation.reason.clone());
    }
    changes::reason(context, flags)
}

/// What somebody does about an operation that is there: who, why and by which command. The store is aimed at its service.
///
/// # Errors
/// Usage for an actor that cannot be recorded.
pub(super) fn about(
    context: &mut Context<'_>,
    (id, action, operation): (Uuid, Action, &Operation),
    why: ActionReason,
) -> Result<Request> {
    context.store.aim_at(&operation.service)?;
    Ok(Request {
        operation_id: id,
        action,
        actor: context.actor()?,
        reason: why.reason,
        ticket: why.ticket,
        selection: json!({}),
        parameters: operation.parameters.clone(),
        argv: context.argv.clone(),
        named: Vec::new(),
    })
}

/// Refuses an operation of another number of items than expected.
///
/// # Errors
/// Conflict (6) when it has another.
pub(super) fn expect(operation: &Operation, expected: Option<u64>) -> Result<()> {
    let count = operation.matched.unsigned_abs();
    match expected.filter(|&expected| expected != count) {
        None => Ok(()),
        Some(expected) => Err(Error::new(
            ExitStatus::Conflict,
            format!("the operation has {count} items, not the {expected} of --expect"),
        )),
    }
}

/// The operation of that id.
///
/// # Errors
/// Conflict (6) when there is none; schema (7) without our own schema.
pub(in crate::commands) async fn find(context: &mut Context<'_>, id: Uuid) -> Result<Operation> {
    let found = context.store.read_bare(async |tx| operation(tx, id).await).await?;
    context.adopt_server_clock();
    found.ok_or_else(|| {
        Error::new(ExitStatus::Conflict, format!("no operation has the id {id}")).hint(format!(
            "{} shows what is planned, {} all there was",
            command!("operation list"),
            command!("audit list")
        ))
    })
}
