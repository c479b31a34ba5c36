//! The flags that every change takes, including its `--reason` and `--ticket`.

use clap::Args;

use crate::base::text::contains_control;
use crate::error::{Error, Result};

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
    #[arg(long)]
    pub yes: bool,
    /// Do nothing unless exactly N items match
    #[arg(long, value_name = "N")]
    pub expect: Option<u64>,
    /// Skip the approval in an emergency (recorded permanently in the audit log)
    #[arg(long)]
    pub break_glass: bool,
    /// Continue even if the service's schema is unrecognized and the trial run failed
    #[arg(long)]
    pub allow_unknown_schema: bool,
}

/// A validated reason and ticket.
#[derive(Clone, Debug)]
pub struct ActionReason {
    /// One non-empty line.
    pub reason: String,
    pub ticket: Option<String>,
}

impl ChangeArgs {
    /// Takes the reason from the flag or the environment. Fails if it is missing or contains
    /// control characters.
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
                .hint("use `--reason TEXT` or set WHIZBANG_REASON"));
        }
        if reason.chars().all(|c| c == '.') {
            let message = format!("'{reason}' is a placeholder, not a reason");
            return Err(Error::usage(message).hint(
                "explain why you are making the change, such as `--reason 'the broker is back'`",
            ));
        }

        let ticket = self
            .ticket
            .as_deref()
            .or(fallback_ticket.as_deref())
            .map(str::trim)
            .filter(|ticket| !ticket.is_empty());

        for (name, text) in [("reason", Some(reason)), ("ticket", ticket)] {
            if text.is_some_and(contains_control) {
                return Err(
                    Error::usage(format!("the {name} contains control characters"))
                        .hint(format!("write the {name} as one line of plain text")),
                );
            }
        }

        Ok(ActionReason {
            reason: reason.to_owned(),
            ticket: ticket.map(str::to_owned),
        })
    }
}
