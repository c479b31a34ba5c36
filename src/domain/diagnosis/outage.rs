//! Recognizes a service that can't reach its broker, or one instance that doesn't send.
//!
//! A worker gives its transport nothing while that isn't ready. It keeps claiming and renewing, and
//! records no error (facts §18.2). No table shows the state of the transport, so this is inferred
//! from the outbox. An operating mode that holds the outbox looks the same.

use uuid::Uuid;

use super::circumstances::ServiceCircumstances;
use crate::base::instant::Instant;

/// The conclusion, as a clause.
pub const BROKER_IS_UNREACHABLE: &str = "the service probably can't reach its broker";
pub const MODE_HOLDS_OUTBOX: &str = "the service's operating mode holds the outbox";

/// One stream that doesn't move may well have a poison message.
const MIN_STREAMS: i64 = 2;

/// The late outbox rows without an error that one instance holds.
#[derive(Clone, Copy, Debug)]
pub struct UnsentMessages {
    pub instance_id: Uuid,
    pub message_count: i64,
    /// Whether there may be more than `message_count`.
    pub is_sample: bool,
    pub stream_count: i64,
    /// The number of streams in which such a row was claimed more than once.
    pub reclaimed_stream_count: i64,
    pub oldest_id: Uuid,
    pub oldest_due_at: Instant,
    /// Whether other rows that could run have waited for a claim for longer than usual.
    pub has_unclaimed_rows: bool,
}

/// An operating mode other than the normal one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperatingMode {
    pub name: String,
    /// Who set it and why. The service records neither for a mode from its configuration.
    pub actor: Option<String>,
    pub reason: Option<String>,
}

impl OperatingMode {
    /// Whether it is sure to hold the outbox. Other modes do so only in some set-ups.
    fn always_holds_outbox(&self) -> bool {
        self.name.eq_ignore_ascii_case("ReadOnly")
    }

    /// Names the mode and its origin, in a sentence.
    pub fn describe(&self) -> String {
        let origin = match (&self.actor, &self.reason) {
            (Some(actor), Some(reason)) => format!(", set by {actor} (\"{reason}\")"),
            _ => String::new(),
        };
        format!("The service's operating mode is {}{origin}.", self.name)
    }
}

/// Evidence that the service can't send, or doesn't on purpose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerOutage {
    /// One of the oldest messages that the service holds.
    pub message_id: Uuid,
    /// Set if the mode explains it, and not the broker.
    pub mode: Option<OperatingMode>,
    can_dead_letter: bool,
}

impl BrokerOutage {
    /// The conclusion, as a clause.
    pub fn cause(&self) -> &'static str {
        match &self.mode {
            Some(mode) if mode.always_holds_outbox() => MODE_HOLDS_OUTBOX,
            Some(_) => "the service's operating mode is the likely cause",
            None => BROKER_IS_UNREACHABLE,
        }
    }

    /// What the end of the outage will bring, in whole sentences.
    pub fn forecast(&self) -> &'static str {
        if let Some(mode) = &self.mode {
            if mode.always_holds_outbox() {
                "Nothing is sent until the mode is changed in the service."
            } else {
                "If that mode holds the outbox, nothing is sent until it is changed in the service."
            }
        } else if self.can_dead_letter {
            "When the broker returns, the service may dead-letter some messages without sending \
             them. You can then replay those."
        } else {
            "The service sends the messages when the broker returns."
        }
    }

    /// The evidence and the forecast, in sentences that follow one about the messages.
    pub fn explain(&self) -> String {
        let evidence = match &self.mode {
            Some(mode) => mode.describe(),
            None => format!(
                "They are leased and have no error. If this backlog isn't shrinking, \
                 {BROKER_IS_UNREACHABLE}."
            ),
        };
        format!("{evidence} {}", self.forecast())
    }
}

impl ServiceCircumstances {
    /// Sets [`broker_outage`](Self::broker_outage) or [`stuck_instance`](Self::stuck_instance) if
    /// these messages show either.
    pub fn diagnose_unsent(
        &mut self,
        mut unsent: Vec<UnsentMessages>,
        mode: Option<OperatingMode>,
    ) {
        unsent.retain(|held| self.is_live(held.instance_id));
        let Some(&oldest) = unsent.iter().min_by_key(|held| held.oldest_due_at) else {
            return;
        };
        let streams: i64 = unsent.iter().map(|held| held.stream_count).sum();
        let reclaimed_streams: i64 = unsent.iter().map(|held| held.reclaimed_stream_count).sum();

        // A service that works off a backlog holds late rows too. But it finishes them within one
        // lease, and leaves the rest unclaimed meanwhile.
        let is_catching_up = oldest.has_unclaimed_rows && reclaimed_streams < MIN_STREAMS;
        // Rows that wait for their commit sequence look the same.
        let is_certain = mode
            .as_ref()
            .is_some_and(OperatingMode::always_holds_outbox);
        if !is_certain && (is_catching_up || self.unstamped.first.is_some()) {
            return;
        }

        if mode.is_none() && unsent.len() == 1 && self.claimer_count() > 1 {
            self.stuck_instance = Some(oldest);
        } else if mode.is_some() || streams >= MIN_STREAMS {
            self.broker_outage = Some(BrokerOutage {
                message_id: oldest.oldest_id,
                mode,
                can_dead_letter: self.rules.can_dead_letter,
            });
        }
    }

    /// Names the [`stuck_instance`](Self::stuck_instance), in whole sentences.
    pub fn describe_stuck_instance(&self) -> Option<String> {
        let host = &self.instance(self.stuck_instance?.instance_id)?.host_name;
        Some(format!(
            "Only the instance at {host} holds late outbox messages, and it reports no error. \
             Check its log, and restart it if it is hung."
        ))
    }
}
