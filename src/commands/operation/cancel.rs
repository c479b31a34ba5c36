//! `whizbang operation cancel`: ends an operation; what is not done stays undone.

use clap::Args;
use uuid::Uuid;

use super::show::{about, expect, find_open, reason};
use crate::changes::{bulk, follow_up, report};
use crate::context::Context;
use crate::domain::change::Action;
use crate::domain::tools::ids::parse_uuid;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ChangeFlags;

/// How many lock timeouts to wait for running chunks.
const TRIES: u32 = 30;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct Cancel {
    /// The operation
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Cancel {
    /// Cancels the operation once any running chunk has committed. There is no prompt, because this only stops work.
    pub async fn run(mut self, context: &mut Context<'_>) -> Result<ExitStatus> {
        context.console.layout().shown(&report::RESULTS)?;
        let operation = find_open(context, self.id).await?;
        let why = reason(context, &mut self.change, &operation)?;
        let left = operation.pending;
        expect(&operation, self.change.expect)?;
        if self.change.dry_run {
            report::report_recorded(context, self.id, &operation.action, operation.tally()).await?;
            context
                .console
                .note(&format!("Dry run: nothing was changed; {left} items would stay as they are"));
            return Ok(ExitStatus::Ok);
        }
        let action = operation.action().unwrap_or(Action::Replay);
        let request = about(context, (self.id, action, &operation), why)?;
        let by = bulk::by(&request);
        let mut tries = 0;
        let tally = loop {
            match context.store.cancel_operation(&request, &by).await {
                // A running chunk can outlast the lock timeout.
                Err(error) if error.status() == ExitStatus::Conflict && tries < TRIES => tries += 1,
                ended => break ended?,
            }
            find_open(context, self.id).await?;
        };
        let reported = report::report_recorded(context, self.id, &operation.action, tally).await;
        follow_up(context.console, action, self.id, tally);
        reported?;
        Ok(ExitStatus::Ok)
    }
}
