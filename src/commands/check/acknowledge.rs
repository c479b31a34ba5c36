//! `whizbang check --ack`: silences one check until a given time, unless it gets worse.
//!
//! An acknowledgement exists only as its audit record, so nothing can be silenced without leaving
//! one.

use clap::Args;
use serde_json::json;

use super::run::check_name_parser;
use crate::changes::{OneStepChange, PromptPolicy};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::check::{CheckState, numbers_by_label};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::health::evaluate::CheckResult;
use crate::invocation::suggest::command;
use crate::session::context::Context;

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Acknowledge")]
pub(super) struct AckArgs {
    /// Silence this check unless it gets worse
    #[arg(
        long,
        value_name = "NAME",
        value_parser = check_name_parser(),
        requires = "until",
        hide_possible_values = true
    )]
    ack: Option<String>,
    /// When the silence ends: an RFC 3339 time, or an offset such as +2h
    #[arg(long, value_name = "TIME", requires = "ack")]
    until: Option<String>,
    /// Reason to record in the audit log [env: WHIZBANG_REASON]
    #[arg(
        long = "reason",
        id = "ack_reason",
        value_name = "TEXT",
        requires = "ack"
    )]
    reason: Option<String>,
    /// Incident ticket to record in the audit log [env: WHIZBANG_TICKET]
    #[arg(long, value_name = "TEXT", requires = "ack")]
    ticket: Option<String>,
    /// Show what would be silenced without changing anything
    #[arg(long, requires = "ack")]
    dry_run: bool,
    /// Skip the confirmation prompt
    #[arg(long, requires = "ack")]
    yes: bool,
}

impl AckArgs {
    pub fn check_name(&self) -> Option<&str> {
        self.ack.as_deref()
    }

    /// Validates the flags and converts them to a request, or returns `None` without `--ack`.
    pub fn to_request(&self, context: &Context<'_>) -> Result<Option<AckRequest>> {
        if self.ack.is_none() {
            return Ok(None);
        }

        let flags = ChangeArgs {
            reason: self.reason.clone(),
            ticket: self.ticket.clone(),
            dry_run: self.dry_run,
            yes: self.yes,
            ..ChangeArgs::default()
        };
        let change = OneStepChange::new(context, ChangeAction::Acknowledge, &flags)?
            .prompt(PromptPolicy::OnTerminal);
        // An acknowledgement applies to one service, so reject any wider scope.
        context.store.scope().single_schema()?;

        let until = FutureTime::new(
            "--until",
            self.until.clone(),
            "use a time in the future, such as +4h",
        )?;
        Ok(Some(AckRequest { until, change }))
    }
}

pub(super) struct AckRequest {
    until: FutureTime,
    change: OneStepChange,
}

impl AckRequest {
    pub async fn run(self, context: &mut Context<'_>, result: &CheckResult) -> Result<Conclusion> {
        let now = context.store.server_now().unwrap_or_else(|| context.now());
        let until = self
            .until
            .resolve(now)?
            .ok_or_else(|| Error::bug("the acknowledgement has no end time"))?;

        let name = result.name;
        if result.state == CheckState::Ok {
            return Err(Error::conflict(format!(
                "{name} is OK, so there is nothing to acknowledge"
            )));
        }

        let parameters = json!({
            "check": name,
            "until": until,
            "at": now,
            "state": result.state.json_name(),
            "numbers": numbers_by_label(&result.measurements),
        });

        let state = result.state.name();
        let message = format!(
            "{state}, silenced until {until} unless it gets worse: {}",
            result.message
        );
        let item = ItemOutcome {
            after: parameters.clone(),
            ..ItemOutcome::new(name, ItemResult::Pending, message)
        };
        let change = self
            .change
            .items(vec![item])
            .selection(json!({"check": name}))
            .parameters(parameters);
        // The audit record is the only write.
        let conclusion = change.write(context, async |_| Ok(())).await?;

        if conclusion.operation_id.is_some() {
            let end_early = command!("check --ack {name} --until +1s");
            context
                .console
                .note(&format!("to end the silence early: {end_early}"));
        }

        Ok(conclusion)
    }
}
