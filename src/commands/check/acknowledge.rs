//! `whizbang check --ack`: silences one check until a given time, unless it gets worse.
//!
//! An acknowledgement exists only as its audit record, so nothing can be silenced without leaving one.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::judge::Finding;
use super::run::names;
use crate::changes::report::{KIND, PREVIEW, report};
use crate::context::Context;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::domain::check::{State, numbers};
use crate::domain::printed::command;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::moment::Moment;
use crate::flags::reason::{ActionReason, ChangeFlags};
use crate::store::{Mode, Request};

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Acknowledge")]
pub(super) struct Flags {
    /// Silence this check, as long as it does not get worse
    #[arg(long, value_name = "NAME", value_parser = names(), requires = "until", hide_possible_values = true)]
    ack: Option<String>,
    /// Until this time: RFC 3339, or +2h
    #[arg(long, value_name = "TIME", requires = "ack")]
    until: Option<String>,
    /// Why, for the record [env: WHIZBANG_REASON]
    #[arg(long = "reason", id = "ack_reason", value_name = "TEXT", requires = "ack")]
    reason: Option<String>,
    /// Ticket of the incident, for the record [env: WHIZBANG_TICKET]
    #[arg(long, value_name = "TEXT", requires = "ack")]
    ticket: Option<String>,
    /// Show what would be silenced, and change nothing
    #[arg(long, requires = "ack")]
    dry_run: bool,
}

impl Flags {
    pub fn name(&self) -> Option<&str> {
        self.ack.as_deref()
    }

    /// Validates the flags. Returns `None` without `--ack`.
    pub fn ack_request(&self, context: &Context<'_>) -> Result<Option<AckRequest>> {
        if self.ack.is_none() {
            return Ok(None);
        }
        let flags = ChangeFlags {
            reason: self.reason.clone(),
            ticket: self.ticket.clone(),
            dry_run: self.dry_run,
            yes: true,
            expect: None,
            break_glass: false,
            allow_unknown_schema: false,
        };
        let why = crate::changes::reason(context, &flags)?;
        context.store.scope().single()?;
        let until = Moment::new("--until", self.until.clone(), "give a time to come, such as +4h")?;
        Ok(Some(AckRequest { until, why, dry_run: self.dry_run }))
    }
}

pub(super) struct AckRequest {
    until: Moment,
    why: ActionReason,
    dry_run: bool,
}

impl AckRequest {
    /// Records the acknowledgement. It needs no confirmation because it changes no service row and expires by itself.
    pub async fn run(self, context: &mut Context<'_>, finding: &Finding) -> Result<ExitStatus> {
        let now = context.store.server_now().unwrap_or_else(|| context.now());
        let until = self.until.fix(now)?.ok_or_else(|| Error::bug("an acknowledgement has no end"))?;
        let name = finding.name;
        if finding.state == State::Ok {
            return Err(Error::conflict(format!("{name} is OK: there is nothing to acknowledge")));
        }
        let parameters = json!({
            "check": name,
            "until": until,
            "at": now,
            "state": finding.state.word(),
            "numbers": numbers(&finding.measured),
        });
        let request = Request {
            operation_id: Uuid::now_v7(),
            action: Action::Acknowledge,
            actor: context.actor()?,
            reason: self.why.reason,
            ticket: self.why.ticket,
            selection: json!({"check": name}),
            parameters: parameters.clone(),
            argv: context.argv.clone(),
            named: vec![name.to_owned()],
        };
        let (mode, kind) = if self.dry_run { (Mode::DryRun, &PREVIEW) } else { (Mode::Apply, &KIND) };
        let outcome = Outcome {
            named: name.to_owned(),
            target: None,
            result: if self.dry_run { ItemResult::Pending } else { ItemResult::Done },
            code: None,
            message: format!(
                "{}, silenced until {until} while it does not get worse: {}",
                finding.state.name(),
                finding.message
            ),
            warnings: Vec::new(),
            after: parameters,
        };
        let settled = context.store.mutate(&request, mode, async |_| Ok(vec![outcome])).await?;
        report(context, kind, Action::Acknowledge, &settled, &[], false)?;
        if !self.dry_run {
            let sooner = command!("check --ack {name} --until +1s --reason '..'");
            context.console.note(&format!("to hear it again sooner: {sooner}"));
        }
        Ok(ExitStatus::Ok)
    }
}
