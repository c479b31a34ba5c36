//! Runs the effect of a repair: either a SQL statement that commits together with its record, or a
//! command that receives the repair's key.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use crate::domain::saga::call::{REPAIR_KEY, SagaCall, SagaCallee, VERSION, expand_arguments};
use crate::domain::saga::repair::RepairEffect;
use crate::error::{ExitStatus, Result};
use crate::sagas::process::{self, CommandResult, Termination};
use crate::session::context::Context;
use crate::store::operator::repairs::{RepairAttempt, RepairRefusal};
use crate::store::{OperationSpec, UnfinishedWork};

/// Runs the effect. A refusal means that nothing was done. An error means that the database is
/// unreachable.
pub async fn apply(
    context: &mut Context<'_>,
    attempt: RepairAttempt<'_>,
    call: &SagaCall,
    spec: &OperationSpec,
) -> Result<Result<RepairEffect, RepairRefusal>> {
    let is_sql = matches!(call.callee, SagaCallee::Sql(_));
    let progress = context.store.progress();
    let in_effect = Some(UnfinishedWork::RepairInEffect(spec.operation_id));

    // A statement can be rolled back until it commits, but a command must run once it is recorded.
    if !is_sql {
        progress.set_unfinished(in_effect);
    }
    match context.store.make_repair(spec, attempt, call).await {
        Ok(Ok(())) => progress.set_unfinished(in_effect),
        Ok(Err(refusal)) => return Ok(Err(refusal)),
        Err(error) => {
            return match error.status() {
                ExitStatus::Unavailable => Err(error),
                // Only the statement's own failure is specific to this saga. Other errors would
                // block any repair.
                ExitStatus::Failed if is_sql => {
                    let redactor = context.settings.redactor();
                    let why = redactor.redact_text(&error.message_with_causes());
                    Ok(Ok(RepairEffect::Failed(why)))
                }
                ExitStatus::Conflict => Ok(Err(RepairRefusal::new(
                    "moved",
                    error.message_with_causes(),
                ))),
                _ => Ok(Err(RepairRefusal::new(
                    "not-possible",
                    error.message_with_causes(),
                ))),
            };
        }
    }

    let SagaCallee::Command(command) = &call.callee else {
        return Ok(Ok(RepairEffect::Made));
    };

    let key = attempt.key.id().to_string();
    let version = attempt.saga.version.as_deref().unwrap_or_default();
    let placeholders = [(REPAIR_KEY, key.as_str()), (VERSION, version)];
    let command = match expand_arguments(command, &attempt.key.saga_id, &placeholders) {
        Ok(command) => command,
        Err(error) => return Ok(Err(RepairRefusal::new("not-possible", error.to_string()))),
    };

    let result = run_command(context, &command, call.timeout).await;
    // The failure is recorded, and read by people who may not have the command's keys.
    let failure = result.describe_failure().unwrap_or_default();
    let failure = context.settings.redactor().redact_text(&failure);

    Ok(match result.termination {
        Termination::NotStarted => Err(RepairRefusal::new("not-possible", failure)),
        Termination::Succeeded => Ok(RepairEffect::Made),
        Termination::Failed => Ok(RepairEffect::Failed(failure)),
        Termination::Killed => Ok(RepairEffect::Unknown(failure)),
    })
}

/// Runs the command to its end, and tells an operator who interrupts it why it goes on.
async fn run_command(
    context: &mut Context<'_>,
    command: &[String],
    timeout: Duration,
) -> CommandResult {
    let progress = context.store.progress();
    let mut running = pin!(process::run(command, timeout, &context.env));

    // This needs no waker, because the whole command is polled right after its stop is postponed.
    let stop_is_postponed = poll_fn(|_| {
        if progress.is_stop_postponed() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    });
    tokio::select! {
        result = &mut running => return result,
        () = stop_is_postponed => (),
    }

    if context.console.is_interactive() {
        context
            .console
            .warn("waiting for the repair's command to finish (press Ctrl-C again to kill it)");
    }
    running.await
}
