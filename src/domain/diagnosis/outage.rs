//! Recognizes a service that can't reach its broker, or one instance that doesn't send.
//!
//! A worker gives its transport nothing while that isn't ready. It keeps claiming and renewing, and
//! records no error (facts §18.2). No table shows the state of the transport, so this is inferred
//! from the outbox.

use uuid::Uuid;

use super::circumstances::ServiceCircumstances;
use crate::base::instant::Instant;

/// The conclusion, as a clause.
pub const BROKER_IS_UNREACHABLE: &str = "the service probably can't reach its broker";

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

/// Evidence that the service can't send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerOutage {
    /// One of the oldest messages that the service holds.
    pub message_id: Uuid,
    can_dead_letter: bool,
}

impl BrokerOutage {
    /// What the end of the outage will bring, in whole sentences.
    pub fn forecast(self) -> &'static str {
        if self.can_dead_letter {
            "When the broker returns, the service may dead-letter some messages without sending \
             them. You can then replay those."
        } else {
            "The service sends the messages when the broker returns."
        }
    }

    /// The evidence and the forecast, in sentences that follow one about the messages.
    pub fn explain(self) -> String {
        format!(
            "They are leased and have no error. If this backlog isn't shrinking, \
             {BROKER_IS_UNREACHABLE}. {}",
            self.forecast()
        )
    }
}

impl ServiceCircumstances {
    /// Sets [`broker_outage`](Self::broker_outage) or [`stuck_instance`](Self::stuck_instance) if
    /// these messages show either.
    pub fn diagnose_unsent(&mut self, mut unsent: Vec<UnsentMessages>) {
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
        if is_catching_up || self.unstamped.first.is_some() {
            return;
        }

        if unsent.len() == 1 && self.claimer_count() > 1 {
            self.stuck_instance = Some(oldest);
        } else if streams >= MIN_STREAMS {
            self.broker_outage = Some(BrokerOutage {
                message_id: oldest.oldest_id,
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
