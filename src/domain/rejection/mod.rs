//! What it means that RabbitMQ has rejected publishes, and what to fix (facts §18.9).

mod way_back;

use uuid::Uuid;

pub use self::way_back::{ParkedLane, ParkedRejection, RejectedMessages, TrialMessage};
use super::error_text::LASTING_REJECTION;
use crate::base::sentences::Sentences;
use crate::domain::rerun::ASSUME_BROKER_FIXED;
use crate::invocation::suggest::command;

/// The alarm.
pub const MESSAGES_WERE_LOST: &str = "RabbitMQ has rejected publishes, so messages have been lost";

/// Unlike with other errors that need a fix, an early retry can do worse than fail.
pub const RETRY_ADVICE: &str = "Until the broker is fixed, a retry can lose messages.";

/// What [`park_rejected`] is for.
pub const PARK_PURPOSE: &str = "protect these messages, unless the broker has been fixed";

/// The key that marks `unpark --trial` in its parameters, and its steps in their selections.
pub const TRIAL: &str = "trial";

/// The arguments that park the messages with such an error.
pub fn park_rejected() -> String {
    format!("park --table outbox --error-matches '{LASTING_REJECTION}'")
}

/// Why RabbitMQ rejects publishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerFault {
    MissingExchange,
    MissingPermission,
}

impl BrokerFault {
    /// Reads an error that matches [`LASTING_REJECTION`].
    pub fn from_error(error: &str) -> Self {
        if error.contains("code=403,") {
            Self::MissingPermission
        } else {
            Self::MissingExchange
        }
    }

    fn what_to_restore(self) -> &'static str {
        match self {
            Self::MissingExchange => "the exchange and its bindings",
            Self::MissingPermission => "the permission",
        }
    }

    fn with_advice(self, risk: String) -> Sentences {
        let advice = match self {
            Self::MissingExchange => Some("Restarting the receivers restores both."),
            Self::MissingPermission => None,
        };
        [risk.as_str()].into_iter().chain(advice).collect()
    }

    /// What the error means while its message isn't parked.
    pub fn describe_ongoing_loss(self) -> Sentences {
        self.with_advice(format!(
            "More will be lost until you stop the service, or restore {}.",
            self.what_to_restore()
        ))
    }

    /// What the error means once its message is parked or dead-lettered.
    pub fn describe_possible_loss(self) -> Sentences {
        self.with_advice(format!(
            "Other messages may still be lost until you restore {}.",
            self.what_to_restore()
        ))
    }

    /// The alarm, for a list that may not show the error.
    pub fn describe_alarm(self) -> String {
        format!("{MESSAGES_WERE_LOST}. {}", self.describe_ongoing_loss())
    }

    /// The warning of a change that leads to a publish.
    pub fn publish_warning(self) -> &'static str {
        match self {
            Self::MissingExchange => {
                "Unless the exchange and its bindings are back, the service can delete messages \
                 without delivering them."
            }
            Self::MissingPermission => {
                "Unless the permission is back, the service can delete messages without \
                 delivering them."
            }
        }
    }
}

/// A message whose error shows a rejection that may not have been fixed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rejection {
    pub message_id: Uuid,
    pub fault: BrokerFault,
    pub is_dead_letter: bool,
    /// Whether it is parked and more than a day old, so that it may be from an earlier incident.
    pub is_old_park: bool,
}

impl Rejection {
    /// Waiting for this message to be sent is no way out, because it may have to follow the refused
    /// one, or be that one.
    pub fn explain_refusal(self) -> String {
        let id = self.message_id;
        let missing = self.fault.what_to_restore();
        let refusal = format!(
            "The error of message {id} shows that RabbitMQ has rejected publishes, so the service \
             could delete messages as sent. Once you have restored {missing}, repeat the command \
             with `{ASSUME_BROKER_FIXED}`."
        );
        if !self.is_old_park {
            return refusal;
        }

        let give_up = command!("promote {id} --give-up");
        format!(
            "{refusal} That message is parked, and more than a day old. If it must never be sent, \
             run {give_up}, and it will no longer cause this refusal."
        )
    }
}
