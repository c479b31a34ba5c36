//! `whizbang check --ack` and `--unack`: silence one problem until a given time, and end that early.
//!
//! An acknowledgement exists only as its audit record, so nothing can be silenced without leaving
//! one.

use std::time::Duration;

use clap::{ArgGroup, Args};
use serde_json::{Value, json};

use super::run::check_name_parser;
use crate::base::instant::Instant;
use crate::changes::{OneStepChange, PromptPolicy};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::check::{AcknowledgedCheck, AcknowledgedProblem, CheckState};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::time::FutureTime;
use crate::invocation::suggest::command;
use crate::monitoring::health::acknowledgements;
use crate::monitoring::health::evaluate::CheckResult;
use crate::session::context::{ChangeRoute, Context};
use crate::store::ReadTx;
use crate::store::operator::checks;
use crate::store::service::causes::{self, CauseDetail};

const LONGEST_REQUESTED_SILENCE: Duration = Duration::from_secs(7 * 24 * 3600);

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Acknowledge", group = ArgGroup::new("acknowledgement"))]
pub(super) struct AckArgs {
    /// Silence this check until its problem clears, gets worse or has a new cause
    #[arg(
        long,
        value_name = "NAME",
        value_parser = check_name_parser(),
        group = "acknowledgement",
        requires = "until",
        hide_possible_values = true
    )]
    ack: Option<String>,
    /// When the silence ends: an RFC 3339 time, or an offset such as +2h
    #[arg(long, value_name = "TIME", requires = "ack", conflicts_with = "unack")]
    until: Option<String>,
    /// End the silence of this check now
    #[arg(
        long,
        value_name = "NAME",
        value_parser = check_name_parser(),
        group = "acknowledgement",
        hide_possible_values = true
    )]
    unack: Option<String>,
    /// Reason to record in the audit log [env: WHIZBANG_REASON]
    #[arg(
        long = "reason",
        id = "ack_reason",
        value_name = "TEXT",
        requires = "acknowledgement"
    )]
    reason: Option<String>,
    /// Incident ticket to record in the audit log [env: WHIZBANG_TICKET]
    #[arg(long, value_name = "TEXT", requires = "acknowledgement")]
    ticket: Option<String>,
    /// Preview the change without making it
    #[arg(long, requires = "acknowledgement")]
    dry_run: bool,
    /// Skip the confirmation prompt
    #[arg(long, short_alias = 'y', requires = "acknowledgement")]
    yes: bool,
}

impl AckArgs {
    pub fn check_name(&self) -> Option<&str> {
        self.ack.as_deref().or(self.unack.as_deref())
    }

    /// The flag that names the check.
    pub fn flag(&self) -> &'static str {
        if self.unack.is_some() {
            "--unack"
        } else {
            "--ack"
        }
    }

    /// Validates the flags and converts them to a request, or returns `None` without
    /// `--ack` and `--unack`.
    pub fn to_request(&self, context: &Context<'_>) -> Result<Option<AckRequest>> {
        if self.check_name().is_none() {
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

        if self.unack.is_some() {
            return Ok(Some(AckRequest::End(change)));
        }

        let until = FutureTime::new(
            "--until",
            self.until.clone(),
            "use a time in the future, such as +4h",
        )?;
        Ok(Some(AckRequest::Start(change, until)))
    }
}

pub(super) enum AckRequest {
    Start(OneStepChange, FutureTime),
    End(OneStepChange),
}

impl AckRequest {
    pub async fn run(self, context: &mut Context<'_>, result: &CheckResult) -> Result<Conclusion> {
        let now = context.store.server_now().unwrap_or_else(|| context.now());
        match self {
            Self::Start(change, until) => {
                let until = until
                    .resolve(now)?
                    .ok_or_else(|| Error::bug("the acknowledgement has no end time"))?;
                require_allowed_end(context, now, until)?;
                acknowledge(context, change, result, now, until).await
            }
            Self::End(change) => end_early(context, change, result, now).await,
        }
    }
}

/// Keeps a requester from silencing a check indefinitely, because no approval rule covers that.
fn require_allowed_end(context: &Context<'_>, now: Instant, until: Instant) -> Result<()> {
    let has_direct_access = matches!(context.route, ChangeRoute::Direct);
    if has_direct_access || until <= now.saturating_add(LONGEST_REQUESTED_SILENCE) {
        return Ok(());
    }

    let message = "a requester can silence a check for at most 7 days";
    Err(Error::new(ExitStatus::Forbidden, message)
        .hint("use `--until +7d` or less, or a role with direct access"))
}

async fn acknowledge(
    context: &mut Context<'_>,
    change: OneStepChange,
    result: &CheckResult,
    now: Instant,
    until: Instant,
) -> Result<Conclusion> {
    let name = result.name.into_str();
    if result.state == CheckState::Ok {
        return Err(Error::conflict(format!(
            "{name} is OK, so there is nothing to acknowledge"
        )));
    }

    let causes = match (result.failed_messages, result.error_status) {
        (Some(messages), None) => {
            let find =
                async |tx: &mut ReadTx<'_>| causes::find(tx, messages, CauseDetail::Counts).await;
            Some(context.store.read_service(&result.service, find).await?)
        }
        _ => None,
    };
    let measurements = &result.measurements;
    let problem = AcknowledgedProblem::new(result.subject.clone(), measurements, causes.as_deref())
        .with_names(result.names());
    let terms = AcknowledgedCheck::new(result.state, measurements, problem, now..until);

    let state = result.state.name();
    let message = format!(
        "{state}, silenced until {until} unless it clears or gets worse: {}",
        result.message
    );
    let conclusion = record(context, change, name, terms.to_parameters(name), message).await?;

    if conclusion.operation_id.is_some() {
        let end_early = command!("check --unack {name}");
        context
            .console
            .note(&format!("to end the silence early: {end_early}"));
    }
    Ok(conclusion)
}

/// Replaces the check's acknowledgement with one that has already expired.
async fn end_early(
    context: &mut Context<'_>,
    change: OneStepChange,
    result: &CheckResult,
    now: Instant,
) -> Result<Conclusion> {
    let name = result.name.into_str();
    let fetch = async |tx: &mut ReadTx<'_>| checks::fetch_acknowledgements(tx).await;
    let records = context.store.read_service(&result.service, fetch).await?;
    let Some((current, terms)) = acknowledgements::find_current(&records, name, now) else {
        return Err(Error::conflict(format!("{name} is not acknowledged")));
    };

    let message = format!(
        "no longer silenced (acknowledged by {}: {})",
        current.actor, current.reason
    );
    let expired = AcknowledgedCheck {
        expires_at: now,
        ..terms
    };
    let mut parameters = expired.to_parameters(name);
    parameters["ends"] = json!(current.operation_id);
    record(context, change, name, parameters, message).await
}

async fn record(
    context: &mut Context<'_>,
    change: OneStepChange,
    check: &str,
    parameters: Value,
    message: String,
) -> Result<Conclusion> {
    let item = ItemOutcome {
        after: parameters.clone(),
        ..ItemOutcome::new(check, ItemResult::Pending, message)
    };

    // The audit record is the only write.
    change
        .items(vec![item])
        .selection(json!({"check": check}))
        .parameters(parameters)
        .write(context, async |_| Ok(()))
        .await
}
