//! A dead letter with all its details, and what the service will do with it. An incarnation is one
//! failure of a message, which may be dead-lettered several times.

use uuid::Uuid;

use super::dead_letter::{DeadLetter, NextRecovery};
use super::postponement::Postponement;
use super::recovery_policy::{SCAN_INTERVAL, next_step};
use super::release::Rules;
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::base::sentences::as_clause;
use crate::invocation::suggest::command;

/// A dead letter with all its details except the body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incarnation {
    pub letter: DeadLetter,
    /// The untruncated error text, if requested.
    pub full_error: Option<String>,
    /// When the last recovery began.
    pub last_recovery_at: Option<Instant>,
    /// The builds of the service under which the message was retried.
    pub retried_on_generations: Vec<String>,
    pub operator_notes: Option<String>,
    pub postponement: Option<Postponement>,
    /// The operator who acted last.
    pub operator_actor: Option<String>,
    /// The event that a projection's dead letter is about.
    pub event_id: Option<Uuid>,
    /// The schedule's id, if this is a scheduled message that must run only once (facts §1.13).
    pub at_most_once_schedule: Option<String>,
    /// The size of the envelope on disk.
    pub body_bytes: i64,
    /// The id of the error's stack trace, if the schema stores them (facts §1.11).
    pub stack_id: Option<String>,
}

/// The explanation for a dead letter for which [`Incarnation::never_ran`] is true.
pub const NEVER_RAN: &str = "the message never ran, because the service discarded its dead letter";

impl Incarnation {
    /// Whether the service marked the dead letter as recovered without running the message, as in
    /// the SQL macro `was_closed_without_running`.
    pub fn never_ran(&self) -> bool {
        let notes = self.operator_notes.as_deref().unwrap_or_default();
        let mut notes = notes.lines().filter(|note| !note.contains(": note: "));
        let is_noted_as_discarded = notes.any(|note| {
            note.starts_with("auto-settled by maintenance")
                || note.contains("auto-discarded")
                || note.starts_with("discarded:")
        });
        self.letter.recovered_at.is_some()
            && (self.last_recovery_at.is_none() || is_noted_as_discarded)
    }
}

impl DeadLetter {
    /// Describes what the service will do with this dead letter.
    ///
    /// `next` comes from [`DeadLetter::next_recovery`]. Suggested commands name `service`, which is
    /// set if several services were read.
    pub fn describe_outlook(&self, next: NextRecovery, service: Option<&str>) -> String {
        if let Some(successor) = self.replaced_by {
            return format!("nothing; dead letter {successor} replaced it");
        }

        match next {
            _ if self.is_detached => format!(
                "its message was requeued, but a canary could run it again; close it with {}",
                command!("dlq give-up {}", self.dead_letter_id).for_service(service)
            ),
            NextRecovery::Done => "nothing; it was recovered".to_owned(),
            NextRecovery::GivenUp => "nothing; it was given up".to_owned(),
            NextRecovery::Held => {
                "nothing; it is held until an operator acts, even after a deploy".to_owned()
            }
            NextRecovery::HeldUntilDeploy => format!(
                "held until a new generation makes it due again; then {}",
                self.describe_policy()
            ),
            NextRecovery::HeldUntilCampaign => {
                "held until an operator or a canary campaign acts, even after a deploy".to_owned()
            }
            NextRecovery::Interrupted => format!(
                "nothing; its recovery never finished, and the service only requeues pending dead \
                 letters (run {} to make it pending again)",
                command!("dlq retry-by-service {}", self.dead_letter_id).for_service(service)
            ),
            NextRecovery::InQueue => {
                "nothing; the message was requeued, and this dead letter will be settled once the \
                 service has handled it"
                    .to_owned()
            }
            NextRecovery::Service(_) => self.describe_policy(),
            NextRecovery::Unknown if self.source_table.known().is_none() => {
                format!(
                    "unknown: whizbang doesn't recognize the source table '{}'; if the service \
                     doesn't either, the dead letter stays in the recovering state",
                    self.source_table
                )
            }
            NextRecovery::Unknown => {
                format!("unknown: whizbang has no rule for {}", self.recovery_status)
            }
        }
    }

    fn describe_policy(&self) -> String {
        let step = next_step(self.failure_reason, self.recovery_attempts);
        as_clause(&step.describe(self.failure_reason))
    }
}

/// A note on the service's automatic recovery, for a list of dead letters (facts §2, §6.1).
pub fn recovery_scan_note(rules: Rules) -> String {
    let interval = format_exact(SCAN_INTERVAL);
    let (loses, except) = if rules.follows_message {
        ("its position in the stream", ", except in the inbox")
    } else {
        ("its scope, priority and position in the stream", "")
    };

    format!(
        "The service checks for due dead letters every {interval}, but only about once an hour \
         while it is busy. A message that it retries loses {loses}. `replay` avoids this \
         loss{except}."
    )
}
