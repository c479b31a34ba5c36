//! Deals with what the earlier runs of a runbook have left open.
//!
//! The current run has the runbook's lock, so they have ended.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::changes::engine::bulk::attribution;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::runbook::{Runbook, RunbookStep};
use crate::error::Result;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::runbooks::{self, ApprovalRequest, RunbookLeftover};

/// The plans that wait for an approver, by the name of the step that would only ask again.
pub(super) type WaitingSteps = BTreeMap<String, Uuid>;

/// Cancels the unfinished operations and the outdated requests for approval. The steps of this run
/// select their messages again.
pub(super) async fn settle(
    context: &mut Context<'_>,
    runbook: &Runbook,
    spec: &OperationSpec,
) -> Result<WaitingSteps> {
    let name = &runbook.name;
    let (mut outdated, requests) = context
        .store
        .read(async |tx| {
            let leftovers = runbooks::list_leftovers(tx, name, None).await?;
            let requests = runbooks::list_approval_requests(tx, name).await?;
            Ok((leftovers, requests))
        })
        .await?;

    let redactor = context.settings.redactor();
    let is_from = |request: &ApprovalRequest, step: &RunbookStep| {
        let args = redact_argv(&step.args, &redactor);
        // The request may have been recorded under other rules.
        let recorded = redact_argv(&request.argv, &redactor);
        recorded.windows(args.len()).any(|words| words == args)
    };

    let mut waiting = WaitingSteps::new();
    for request in requests {
        // If two steps match, the arguments of one are only the beginning of the other's.
        let steps = runbook.steps.iter().filter(|step| is_from(&request, step));
        let Some(step) = steps.max_by_key(|step| step.args.len()) else {
            continue;
        };

        let is_current = request.needs_approval && !request.has_lapsed;
        if is_current && !waiting.contains_key(&step.name) {
            waiting.insert(step.name.clone(), request.plan.operation_id);
        } else if !request.is_approved || request.has_lapsed {
            outdated.push(request.plan);
        }
    }

    cancel(context, outdated, name, spec).await;
    Ok(waiting)
}

async fn cancel(
    context: &mut Context<'_>,
    leftovers: Vec<RunbookLeftover>,
    runbook: &str,
    spec: &OperationSpec,
) {
    let by = attribution(&OperationSpec {
        reason: format!("a new run of the runbook {runbook} has taken its place"),
        ..spec.clone()
    });
    for leftover in leftovers {
        let id = leftover.operation_id;
        match context.store.cancel_leftover(&leftover, spec, &by).await {
            Ok(()) => context.console.note(&format!(
                "Cancelled operation {id}, which an earlier run left unfinished."
            )),
            Err(error) => context.console.warn(&format!(
                "could not cancel operation {id} of an earlier run: {}",
                error.message_with_causes()
            )),
        }
    }
}
