//! Places a replayed inbox event ahead of the newer events that wait in its stream.
//!
//! The service stores received events in the order of their `received_at`, and that order is final.
//! The sender's commit sequence sorts only the events of one claim (facts §17.2), and every
//! release sorts those by id instead (facts §20.3).

use std::time::Duration;

use uuid::Uuid;

use super::origin::Origin;
use super::placement::{StreamPlacement, TailReason};
use crate::base::instant::Instant;

/// How far ahead of the next event a message is placed. That leaves room for the messages between
/// the two, which a later chunk or another replay may bring.
const HEADROOM: Duration = Duration::from_millis(100);

/// The evidence for the place of a received event that is not stored yet.
#[derive(Clone, Debug)]
pub struct ReceivedEvent {
    pub message_id: Uuid,
    /// When the event was sent, by its sender's clock if possible.
    pub sent_at: Option<Instant>,
    /// When the event first arrived. That is unknown once it has been requeued, or if the service
    /// dead-lettered it.
    pub first_arrival: Option<Instant>,
    pub origin: Option<Origin>,
}

impl ReceivedEvent {
    /// Whether this event belongs after `other`, by the best evidence that both have.
    fn follows(&self, other: &Self) -> Option<bool> {
        let origins = self.origin.as_ref().zip(other.origin.as_ref());
        if let Some(follows) = origins.and_then(|(origin, other)| origin.follows(other)) {
            return Some(follows);
        }
        if let (Some(at), Some(other_at)) = (self.first_arrival, other.first_arrival) {
            return Some((at, self.message_id) > (other_at, other.message_id));
        }

        Some((self.sent_at?, self.message_id) > (other.sent_at?, other.message_id))
    }
}

/// An event in the inbox.
#[derive(Clone, Debug)]
pub struct WaitingEvent {
    pub event: ReceivedEvent,
    pub received_at: Instant,
}

/// The key by which the service claims the rows of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ClaimKey {
    received_at: Instant,
    message_id: Uuid,
}

/// The space between the waiting events that precede a message and those that follow it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ArrivalGap {
    message_id: Uuid,
    first_arrival: Option<Instant>,
    /// The last of the earlier events.
    after: Option<ClaimKey>,
    /// The first of the later events.
    before: Option<ClaimKey>,
    /// Whether the id of a waiting event sorts on the wrong side of the message's.
    pub has_id_out_of_order: bool,
}

impl ArrivalGap {
    /// Finds the gap of `message` among the `waiting` events of its stream. Returns `None` if its
    /// order relative to one of them is unknown.
    pub fn find(message: &ReceivedEvent, waiting: &[WaitingEvent]) -> Option<Self> {
        let mut gap = Self {
            message_id: message.message_id,
            first_arrival: message.first_arrival,
            after: None,
            before: None,
            has_id_out_of_order: false,
        };

        for WaitingEvent { event, received_at } in waiting {
            if event.message_id == message.message_id {
                continue;
            }
            let key = ClaimKey {
                received_at: *received_at,
                message_id: event.message_id,
            };
            let is_later = event.follows(message)?;
            gap.has_id_out_of_order |= is_later != (event.message_id > message.message_id);
            if is_later {
                gap.before = Some(gap.before.map_or(key, |before| before.min(key)));
            } else {
                gap.after = gap.after.max(Some(key));
            }
        }
        Some(gap)
    }

    pub fn has_followers(self) -> bool {
        self.before.is_some()
    }

    /// Whether the message would precede an earlier event if it got its first arrival time back.
    pub fn would_overtake_in_place(self) -> bool {
        let after = self.after.map(|after| after.received_at);
        self.first_arrival.is_some() && self.first_arrival < after
    }

    fn key_at(self, received_at: Instant) -> ClaimKey {
        ClaimKey {
            received_at,
            message_id: self.message_id,
        }
    }

    fn place(self, limits: ArrivalLimits) -> StreamPlacement {
        let ArrivalLimits { now, too_old_at } = limits;
        let earliest = self
            .after
            .map_or(Instant::NegInfinity, |after| after.received_at);
        let just_after = earliest.saturating_add(Duration::from_micros(1));
        let Some(before) = self.before else {
            return StreamPlacement::Alone(now.max(just_after));
        };

        // Events that arrived together share a time, which is as good now as it was then.
        let latest = before.received_at;
        let former = self
            .first_arrival
            .filter(|at| *at > too_old_at && (earliest..=latest).contains(at));
        let fits = |at: &Instant| self.after < Some(self.key_at(*at)) && self.key_at(*at) < before;
        let candidates = [latest.saturating_sub(HEADROOM).max(just_after), earliest];

        match former.or_else(|| candidates.into_iter().find(fits)) {
            None => StreamPlacement::Tail(now.max(just_after), TailReason::NoGap),
            Some(at) if at <= too_old_at => StreamPlacement::Tail(now, TailReason::TooOld),
            Some(at) => StreamPlacement::Between(at),
        }
    }
}

/// The times that an inbox row can get.
#[derive(Clone, Copy, Debug)]
pub struct ArrivalLimits {
    pub now: Instant,
    /// Maintenance deletes inbox rows by their age, so no row may be dated to this time or earlier.
    pub too_old_at: Instant,
}

/// Places the events of one stream, which must be in their order, into their gaps.
pub fn place_arrivals(gaps: &[ArrivalGap], limits: ArrivalLimits) -> Vec<StreamPlacement> {
    let mut last_placed = None;
    let place = |gap: &ArrivalGap| {
        let after = gap.after.max(last_placed);
        let placement = ArrivalGap { after, ..*gap }.place(limits);
        last_placed = last_placed.max(Some(gap.key_at(placement.created_at())));
        placement
    };
    gaps.iter().map(place).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: ArrivalLimits = ArrivalLimits {
        now: Instant::from_pg_micros(1_000_000_000),
        too_old_at: Instant::from_pg_micros(1_000_000),
    };

    fn micros(value: i64) -> Instant {
        Instant::from_pg_micros(value)
    }

    /// An event that was sent at the time `number`, and whose id sorts by it.
    fn event(number: u128, first_arrival: Option<i64>) -> ReceivedEvent {
        ReceivedEvent {
            message_id: Uuid::from_u128(0x0190_a000_0000_7000_8000_0000_0000_0000 + number),
            sent_at: Some(micros(number as i64)),
            first_arrival: first_arrival.map(micros),
            origin: None,
        }
    }

    /// Places `messages` among events that have waited since their first arrival.
    fn place(messages: &[ReceivedEvent], waiting: &[ReceivedEvent]) -> Vec<StreamPlacement> {
        let waiting = Vec::from_iter(waiting.iter().map(|event| WaitingEvent {
            event: event.clone(),
            received_at: event.first_arrival.unwrap(),
        }));
        let gaps = messages
            .iter()
            .filter_map(|own| ArrivalGap::find(own, &waiting));
        place_arrivals(&Vec::from_iter(gaps), LIMITS)
    }

    fn sent(number: u128, sequence: i64, first_arrival: Option<i64>) -> ReceivedEvent {
        ReceivedEvent {
            origin: Origin::new(Some("billing"), None, Some(sequence)),
            ..event(number, first_arrival)
        }
    }

    #[test]
    fn events_go_between_their_waiting_neighbours_in_order() {
        let waiting = [event(1, Some(5_000_000)), event(4, Some(6_000_000))];
        let messages = [event(2, None), event(3, None)];

        assert_eq!(
            place(&messages, &waiting),
            [
                StreamPlacement::Between(micros(5_900_000)),
                StreamPlacement::Between(micros(5_900_001)),
            ]
        );
    }

    #[test]
    fn events_without_followers_get_increasing_times() {
        assert_eq!(
            place(&[sent(2, 1, None), sent(1, 2, None)], &[]),
            [
                StreamPlacement::Alone(micros(1_000_000_000)),
                StreamPlacement::Alone(micros(1_000_000_001)),
            ]
        );
    }

    #[test]
    fn an_event_shares_the_time_of_its_neighbours_only_if_its_id_is_between_theirs() {
        let waiting = [sent(1, 1, Some(5_000_000)), sent(3, 3, Some(5_000_000))];

        assert_eq!(
            place(&[sent(2, 2, None)], &waiting),
            [StreamPlacement::Between(micros(5_000_000))]
        );
        assert_eq!(
            place(&[sent(4, 2, None)], &waiting),
            [StreamPlacement::Tail(LIMITS.now, TailReason::NoGap)]
        );
    }

    #[test]
    fn an_event_has_no_gap_if_nothing_orders_it() {
        let undated = ReceivedEvent {
            sent_at: None,
            ..event(0, None)
        };
        assert_eq!(place(&[undated], &[event(1, Some(5_000_000))]), []);
    }

    #[test]
    fn a_promoted_event_gets_its_own_time_back() {
        assert_eq!(
            place(&[event(1, Some(2_000_000))], &[event(2, Some(6_000_000))]),
            [StreamPlacement::Between(micros(2_000_000))]
        );
    }

    #[test]
    fn a_former_time_that_is_too_old_is_not_used() {
        assert_eq!(
            place(&[event(1, Some(500_000))], &[event(2, Some(6_000_000))]),
            [StreamPlacement::Between(micros(5_900_000))]
        );
    }

    #[test]
    fn the_time_of_sending_outranks_the_ids() {
        let earlier = ReceivedEvent {
            sent_at: Some(micros(0)),
            ..event(2, None)
        };
        assert_eq!(
            place(&[earlier], &[event(1, Some(6_000_000))]),
            [StreamPlacement::Between(micros(5_900_000))]
        );
    }

    #[test]
    fn the_sequence_of_one_sender_outranks_the_time_of_sending() {
        assert_eq!(
            place(&[sent(2, 7, None)], &[sent(1, 8, Some(6_000_000))]),
            [StreamPlacement::Between(micros(5_900_000))]
        );
    }

    #[test]
    fn an_event_goes_last_if_its_place_is_gone_or_too_old() {
        let reversed = [event(3, Some(5_000_000)), event(1, Some(6_000_000))];
        assert_eq!(
            place(&[event(2, None)], &reversed),
            [StreamPlacement::Tail(LIMITS.now, TailReason::NoGap)]
        );

        assert_eq!(
            place(&[event(1, None)], &[event(2, Some(1_000_000))]),
            [StreamPlacement::Tail(LIMITS.now, TailReason::TooOld)]
        );
    }
}
