//! Runs the effect of a repair: either a SQL statement that commits together with its record, or a
//! command that receives the repair's key.

use crate::domain::saga::call::{REPAIR_KEY, SagaCall, SagaCallee, VERSION, expand_arguments};
use crate::domain::saga::repair::RepairEffect;
use crate::error::{ExitStatus, Result};
use crate::sagas::process::{self, Termination};
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::repairs::{RepairAttempt, RepairRefusal};

/// Runs the effect. A refusal means that nothing was done. An error means that the database is
/// unreachable.
pub async fn apply(
    context: &mut Context<'_>,
    attempt: RepairAttempt<'_>,
    call: &SagaCall,
    spec: &OperationSpec,
) -> Result<Result<RepairEffect, RepairRefusal>> {
    let is_sql = matches!(call.callee, SagaCallee::Sql(_));
    match context.store.make_repair(spec, attempt, call).await {
        Ok(Ok(())) => {}
        Ok(Err(refusal)) => return Ok(Err(refusal)),
        Err(error) => {
            return match error.status() {
                ExitStatus::Unavailable => Err(error),
                // Only the statement's own failure is specific to this saga. Other errors would
                // block any repair.
                ExitStatus::Failed if is_sql => {
                    Ok(Ok(RepairEffect::Failed(error.message_with_causes())))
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

    let result = process::run(&command, call.timeout, &context.env).await;
    let failure = result.describe_failure().unwrap_or_default();

    Ok(match result.termination {
        Termination::NotStarted => Err(RepairRefusal::new("not-possible", failure)),
        Termination::Succeeded => Ok(RepairEffect::Made),
        Termination::Failed => Ok(RepairEffect::Failed(failure)),
        Termination::Killed => Ok(RepairEffect::Unknown(failure)),
    })
}
