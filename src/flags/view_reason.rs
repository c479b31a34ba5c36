//! The reason for viewing the contents of messages.

use clap::Args;

use super::reason::ActionReason;
use crate::base::text::escape_terminal;
use crate::domain::redact::redact_credentials;
use crate::error::Result;
use crate::settings::Settings;

// These flags have their own argument ids, which keep them apart from the `--reason` that a change
// requires.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Body")]
pub struct ViewReasonArgs {
    /// Reason for viewing, for the audit log. Views are logged in production and as listed by
    /// `whizbang policy show` [env: WHIZBANG_REASON]
    #[arg(long = "reason", id = "look_reason", value_name = "TEXT")]
    pub reason: Option<String>,
    /// Incident ticket to record in the audit log [env: WHIZBANG_TICKET]
    #[arg(long = "ticket", id = "look_ticket", value_name = "TEXT")]
    pub ticket: Option<String>,
}

impl ViewReasonArgs {
    /// Returns the reason and the ticket to record, from the flags or else from the settings.
    pub fn action_reason(&self, settings: &Settings) -> Result<ActionReason> {
        let ticket = self
            .ticket
            .as_ref()
            .or(settings.ticket.as_ref().map(|setting| &setting.value));
        let reason = self
            .reason
            .as_ref()
            .or(settings.reason.as_ref().map(|setting| &setting.value));

        let action_reason = ActionReason {
            reason: reason
                .and_then(|text| to_single_line(text))
                .unwrap_or_else(|| "not given".to_owned()),
            ticket: ticket.and_then(|text| to_single_line(text)),
        };
        action_reason.check_length()?;
        Ok(action_reason)
    }
}

/// Escapes the text to one plain line. Returns `None` if it is empty or only dots, like the `..` in
/// a pasted command.
fn to_single_line(text: &str) -> Option<String> {
    let text = text.trim();
    if text.chars().all(|c| c == '.') {
        return None;
    }
    Some(redact_credentials(&escape_terminal(text)))
}
