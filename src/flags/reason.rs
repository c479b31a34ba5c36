//! Why a change is made: `--reason`, `--ticket`, and the flags that every change takes.

use clap::Args;

use crate::domain::tools::text::contains_control;
use crate::error::{Error, Result};

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Change")]
pub struct ChangeFlags {
    /// Why, for the record [env: WHIZBANG_REASON]
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Ticket of the incident, for the record [env: WHIZBANG_TICKET]
    #[arg(long, value_name = "TEXT")]
    pub ticket: Option<String>,
    /// Show what would be done, and change nothing
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask
    #[arg(long)]
    pub yes: bool,
    /// Do nothing unless exactly N items match
    #[arg(long, value_name = "N")]
    pub expect: Option<u64>,
    /// Emergency: skip the approval of a second person. This is recorded permanently
    #[arg(long)]
    pub break_glass: bool,
    /// Go on although this version does not know the service's schema, and a trial failed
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

impl ChangeFlags {
    /// Takes the reason from the flag or the environment. Fails if it is missing or contains control characters.
    pub fn action_reason(
        &self,
        fallback_reason: Option<String>,
        fallback_ticket: Option<String>,
    ) -> Result<ActionReason> {
        let given = self.reason.as_deref().or(fallback_reason.as_deref()).map(str::trim);
        // A dry run needs no reason.
        let reason = given.unwrap_or(if self.dry_run { "dry run" } else { "" });
        if !reason.is_empty() && reason.chars().all(|letter| letter == '.') {
            return Err(Error::usage(format!("'{reason}' stands for a reason"))
                .hint("say why the change is made, such as `--reason 'the broker is back'`"));
        }
        if reason.is_empty() {
            return Err(Error::usage("a change needs a reason")
                .hint("give it with `--reason TEXT` or WHIZBANG_REASON"));
        }
        let ticket = self
            .ticket
            .as_deref()
            .or(fallback_ticket.as_deref())
            .map(str::trim)
            .filter(|ticket| !ticket.is_empty());
        for (name, text) in [("reason", Some(reason)), ("ticket", ticket)] {
            if text.is_some_and(contains_control) {
                return Err(Error::usage(format!("the {name} has control characters"))
                    .hint(format!("write the {name} as one line of plain text")));
            }
        }
        Ok(ActionReason { reason: reason.to_owned(), ticket: ticket.map(str::to_owned) })
    }
}
