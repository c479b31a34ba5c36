//! The flags that every change takes, including its `--reason` and `--ticket`.

use clap::Args;

use crate::domain::redact::redact_credentials;
use crate::error::{Error, Result};
use crate::input::audit_text::AuditText;

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Change")]
pub struct ChangeArgs {
    /// Reason for the change, saved in the audit log; prompted for on a terminal [env:
    /// WHIZBANG_REASON]
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Incident ticket, saved in the audit log [env: WHIZBANG_TICKET]
    #[arg(long, value_name = "TEXT")]
    pub ticket: Option<String>,
    /// Preview the change without making it
    #[arg(long)]
    pub dry_run: bool,
    /// Skip the confirmation prompt
    #[arg(long, short_alias = 'y')]
    pub yes: bool,
    /// Do nothing unless N items match, as a dry run counts them
    #[arg(long, value_name = "N")]
    pub expect: Option<u64>,
    /// Skip the approval in an emergency (recorded permanently in the audit log)
    #[arg(long)]
    pub break_glass: bool,
    /// Continue even if a trial shows that the service doesn't behave as expected
    #[arg(long)]
    pub allow_unknown_schema: bool,
}

/// A validated reason and ticket.
#[derive(Clone, Debug, Default)]
pub struct ActionReason {
    /// One non-empty line.
    pub reason: String,
    pub ticket: Option<String>,
}

impl ActionReason {
    /// Fails with a usage error if the reason or the ticket is too long.
    pub fn check_length(&self) -> Result<()> {
        AuditText::Reason.check_length(&self.reason)?;
        AuditText::Ticket.check_length(self.ticket.as_deref().unwrap_or_default())
    }
}

impl ChangeArgs {
    /// Takes the reason from the flag or the environment. Fails if it is missing, too long or not
    /// plain text.
    pub fn action_reason(
        &self,
        fallback_reason: Option<String>,
        fallback_ticket: Option<String>,
    ) -> Result<ActionReason> {
        let input = self
            .reason
            .as_deref()
            .or(fallback_reason.as_deref())
            .map(str::trim);

        // A dry run needs no reason.
        let default = if self.dry_run { "dry run" } else { "" };
        let reason = input.unwrap_or(default);
        if reason.is_empty() {
            return Err(Error::usage("a change needs a reason")
                .hint("use `--reason TEXT` or set WHIZBANG_REASON")
                .with_missing_flag());
        }

        let reason = redact_credentials(reason);
        validate_reason(&reason)?;

        Ok(ActionReason {
            reason,
            ticket: self.valid_ticket(fallback_ticket.as_deref())?,
        })
    }

    /// The ticket from the flag, or else the fallback. An invalid one is a usage error.
    pub fn valid_ticket(&self, fallback_ticket: Option<&str>) -> Result<Option<String>> {
        let ticket = self
            .ticket
            .as_deref()
            .or(fallback_ticket)
            .map(str::trim)
            .filter(|ticket| !ticket.is_empty())
            .map(redact_credentials);
        if let Some(ticket) = &ticket {
            AuditText::Ticket.validate(ticket)?;
        }

        Ok(ticket)
    }
}

/// Refuses a reason that can't be recorded, or that is only the placeholder of a suggested command.
pub fn validate_reason(reason: &str) -> Result<()> {
    let reason = AuditText::Reason.validate(reason)?;
    if reason.chars().all(|c| c == '.') {
        let message = format!("'{reason}' is a placeholder, not a reason");
        return Err(Error::usage(message).hint(
            "explain why you are making the change, such as `--reason 'the broker is back'`",
        ));
    }
    Ok(())
}
