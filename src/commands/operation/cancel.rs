//! `whizbang operation cancel`: ends an operation, leaving its remaining items unchanged.

use clap::Args;
use uuid::Uuid;

use super::show::{find_open, inherit_reason};
use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk;
use crate::changes::{OneStepChange, PromptPolicy, check_expected, follow_up, report};
use crate::domain::conclusion::Conclusion;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::repairs;

/// How many lock timeouts to wait for running chunks.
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
        context.console.layout().select_columns(&report::RESULTS)?;
        let withdraws = context.is_requester() && !self.change.dry_run;
        if withdraws && context.store.cancel_request(self.id).await? {
            context
                .console
                .note("cancelled the request before it changed anything");
            return Ok(ExitStatus::Ok.into());
        }

        let operation = find_open(context, self.id).await?;
        inherit_reason(context, &mut self.change, &operation);
        let step = OneStepChange::on_operation(context, self.id, &operation, &self.change)?;
        check_expected(operation.tally().matched(), self.change.expect)?;

        // This takes effect at once, whereas the cancellation itself needs a runner.
        let is_abandoned = withdraws && context.store.abandon_request(self.id).await?;
        step.prompt(PromptPolicy::Never)
            .run(context, cancel)
            .await
            .map_err(|error| match error.status() {
                ExitStatus::Unavailable if is_abandoned => {
                    error.hint("the operation stays open, but no other runner will continue it")
                }
                _ => error,
            })
    }
}

async fn cancel(context: &mut Context<'_>, request: &OperationSpec) -> Result<Conclusion> {
    let id = request.operation_id;
    let actor = bulk::attribution(request);
    let mut retries = 0;
    let tally = loop {
        match context.store.cancel_operation(request, &actor).await {
            // A running chunk can outlast the lock timeout.
            Err(error) if error.status() == ExitStatus::Conflict && retries < MAX_RETRIES => {
                retries += 1;
            }
            result => break result?,
        }

        find_open(context, id).await?;
        context
            .store
            .read_bare(async |tx| repairs::require_no_effect(tx, request).await)
            .await?;
    };

    let reported = report::report_recorded(context, id, request.action.name(), tally).await;
    follow_up(context.console, request.action, id, tally);
    reported.map(|()| ExitStatus::Ok.into())
}
