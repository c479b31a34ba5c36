//! Runs the effect of a repair: either a SQL statement that commits together with its record, or a
//! command that receives the repair's key.

use std::pin::pin;
use std::time::Duration;

use super::stop::RepairStop;
use crate::domain::saga::call::{REPAIR_KEY, SagaCall, SagaCallee, VERSION, expand_arguments};
use crate::domain::saga::repair::RepairEffect;
use crate::error::{Error, ExitStatus};
use crate::sagas::process::{self, CommandResult, Termination};
use crate::session::context::Context;
use crate::store::operator::repairs::RepairAttempt;
use crate::store::{OperationSpec, UnfinishedWork, sqlstate_of};

/// Runs the effect. A refusal means that nothing was done. An error means that the database is
/// unreachable.
///
/// If the call fails, this also returns how, without anything that the call has printed.
pub(super) async fn apply(
    context: &mut Context<'_>,
    attempt: RepairAttempt<'_>,
    call: &SagaCall,
    spec: &OperationSpec,
) -> Result<(RepairEffect, Option<String>), RepairStop> {
    let progress = context.store.progress();
    let in_effect = Some(UnfinishedWork::RepairInEffect(spec.operation_id));

    match &call.callee {
        // A statement can be rolled back until it commits.
        SagaCallee::Sql(_) => match context.store.make_repair(spec, attempt, call).await {
            Ok(made) => {
                made?;
                progress.set_unfinished(in_effect);
                Ok((RepairEffect::Made, None))
            }
            // Only the statement's own failure is specific to this saga. Other errors would block
            // any repair.
            Err(error) if error.status() == ExitStatus::Failed => {
                let redactor = context.settings.redactor();
                let why = redactor.redact_text(&error.message_with_causes());
                let code =
                    sqlstate_of(&error).map(|code| format!("it failed with SQLSTATE {code}"));
                Ok((RepairEffect::Failed(why), code))
            }
            Err(error) => Err(stop_before_effect(error)),
        },

        // A command must run once it is recorded.
        SagaCallee::Command(command) => {
            let command = fill_in_command(command, attempt)?;
            progress.set_unfinished(in_effect);
            let recorded = context.store.make_repair(spec, attempt, call).await;
            recorded.map_err(stop_before_effect)??;

            let result = run_command(context, &command, call.timeout).await;
            Ok((judge_command(context, &result)?, result.output.err()))
        }
    }
}

fn stop_before_effect(error: Error) -> RepairStop {
    match error.status() {
        ExitStatus::Unavailable => error.into(),
        ExitStatus::Conflict => RepairStop::refused("moved", error.message_with_causes()),
        _ => RepairStop::refused("not-possible", error.message_with_causes()),
    }
}

fn fill_in_command(
    command: &[String],
    attempt: RepairAttempt<'_>,
) -> Result<Vec<String>, RepairStop> {
    let key = attempt.key.id().to_string();
    let version = attempt.saga.version.as_deref().unwrap_or_default();
    let placeholders = [(REPAIR_KEY, key.as_str()), (VERSION, version)];

    expand_arguments(command, &attempt.key.saga_id, &placeholders)
        .map_err(|error| RepairStop::refused("not-possible", error.to_string()))
}

/// Runs the command to its end, and tells an operator who interrupts it why it goes on.
async fn run_command(
    context: &mut Context<'_>,
    command: &[String],
    timeout: Duration,
) -> CommandResult {
    let progress = context.store.progress();
    let mut running = pin!(process::run(command, timeout, &context.env));

    tokio::select! {
        result = &mut running => return result,
        () = progress.wait_for_postponed_stop() => (),
    }

    // The step of a runbook has no terminal of its own, but shares that of the runbook.
    if context.console.is_interactive() || context.is_runbook_step() {
        context
            .console
            .warn("waiting for the repair's command to finish (press Ctrl-C again to kill it)");
    }
    running.await
}

fn judge_command(
    context: &Context<'_>,
    result: &CommandResult,
) -> Result<RepairEffect, RepairStop> {
    // The failure is recorded, and read by people who may not have the command's keys.
    let failure = result.describe_failure().unwrap_or_default();
    let failure = context.settings.redactor().redact_text(&failure);

    match result.termination {
        Termination::NotStarted => Err(RepairStop::refused("not-possible", failure)),
        Termination::Succeeded => Ok(RepairEffect::Made),
        Termination::Failed => Ok(RepairEffect::Failed(failure)),
        Termination::Killed => Ok(RepairEffect::Unknown(failure)),
    }
}
