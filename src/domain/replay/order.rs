//! Determines whether later messages of the stream ran while a message was dead-lettered. The
//! answer is only yes or no if the evidence proves it.
//!
//! A sent command leaves no trace, so it counts as in order only if `migrate run --stand-alone`
//! created the tables, and no instance has run on them. Followers that still wait prove nothing,
//! because others may have overtaken it before (facts §18.1).
//!
//! A message that was never claimed from the inbox may be an event or a command, which is inferred
//! from other messages of its type. If there are none, and its stream has newer events, its order
//! is unknown.

use super::arrival::ArrivalGap;
use crate::domain::tables::WorkTable;

/// Whether later messages of the stream have run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LaterRan {
    Yes,
    /// A live instance holds one, and may run it at any moment.
    Leased,
    No,
    Unknown,
    /// There is no order to break: no stream, or an inbox message that is a command or already
    /// stored (facts §4).
    Unordered,
}

impl LaterRan {
    pub fn breaks_order(self) -> bool {
        matches!(self, Self::Yes | Self::Leased)
    }

    pub fn from_recorded(name: &str) -> Option<Self> {
        let all = [Self::Yes, Self::No, Self::Unknown, Self::Unordered];
        all.into_iter().find(|it| it.name() == name)
    }

    /// The name used in the audit log.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Yes | Self::Leased => "yes",
            Self::No => "no",
            Self::Unknown => "unknown",
            Self::Unordered => "no-order",
        }
    }
}

/// The evidence about the messages that follow a dead letter in its stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LaterMessages {
    /// A live instance is working on a later row.
    pub has_live_lease: bool,
    /// A later row is leased by an instance that may be dead.
    pub has_doubtful_lease: bool,
    /// The stream has a waiting row that is not an event, and was never a dead letter. Such rows
    /// leave no trace after they run.
    pub has_non_events: bool,
    /// A later row waits.
    pub has_waiting_row: bool,
    /// The version of this message's own event in the event store.
    pub own_version: Option<i32>,
    /// The event store has a later version that is neither waiting nor dead-lettered.
    pub later_version_ran: bool,
    /// A message that waited behind this one when whizbang promoted it is now neither waiting nor
    /// dead-lettered.
    pub follower_ran: bool,
    /// An earlier replay of the promoted message accepted that newer ones may have run.
    pub was_replayed_late: bool,
    /// whizbang created the service's tables, and no instance has run on them.
    pub service_never_ran: bool,
    pub cursor: CursorPosition,
    /// Set for a received event that is not stored yet.
    pub events: Option<LaterEvents>,
    /// A later event is stored, and nothing shows whether this received message is an event.
    pub may_be_overtaken: bool,
}

const SERVICE_NEVER_RAN: &str = "whizbang created the tables, and no instance has run on them";

impl LaterMessages {
    /// Whether a later message waits in the same work table.
    pub fn is_any_waiting(&self) -> bool {
        self.has_waiting_row || self.is_event_waiting()
    }

    /// Whether this is a received event that is not stored yet, and a later one waits in the inbox.
    pub fn is_event_waiting(&self) -> bool {
        let gap = self.events.and_then(|events| events.gap);
        gap.is_some_and(ArrivalGap::has_followers)
    }
}

/// The events that follow a received event which has yet to be stored, and so has no version in its
/// stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LaterEvents {
    /// A later event is in the event store.
    pub is_stored: bool,
    /// One has been stored since this event was dead-lettered.
    pub is_stored_since: bool,
    /// The event's place among those that wait in the inbox. `None` if that is unknown.
    pub gap: Option<ArrivalGap>,
    /// An earlier event was requeued, and its new arrival time is later than this one's original
    /// time.
    pub follows_requeued: bool,
}

/// The position of a projection's cursor relative to the event (facts §1.5).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CursorPosition {
    #[default]
    Missing,
    Before,
    On,
    Past,
}

/// Decides whether later messages ran, and describes the evidence.
pub fn assess_later_messages(
    table: WorkTable,
    has_stream: bool,
    later: &LaterMessages,
) -> (LaterRan, String) {
    let (ran, evidence) = match table {
        WorkTable::Inbox => assess_inbox(later),
        _ if !has_stream => (LaterRan::Unordered, "it has no stream"),
        WorkTable::Perspective => assess_projection(later),
        WorkTable::Outbox => assess_outbox(later),
    };
    if later.has_live_lease
        && table != WorkTable::Inbox
        && matches!(ran, LaterRan::No | LaterRan::Unknown)
    {
        let evidence = "a live instance is working on a newer row in the stream";
        return (LaterRan::Leased, evidence.to_owned());
    }

    (ran, evidence.to_owned())
}

fn assess_inbox(later: &LaterMessages) -> (LaterRan, &'static str) {
    match later.events {
        Some(events) if events.is_stored || later.follower_ran => (
            LaterRan::Yes,
            "a newer event of the stream is in the event store, and this one would be stored after \
             it",
        ),
        Some(events) if events.gap.is_none() => (
            LaterRan::Unknown,
            "its place among the events that wait in its stream is unknown",
        ),
        Some(_) => (
            LaterRan::No,
            "no newer event of the stream is in the event store",
        ),
        None if later.may_be_overtaken => (
            LaterRan::Unknown,
            "a newer event of the stream is stored, and this message may be an event too",
        ),
        None => (
            LaterRan::Unordered,
            "the inbox doesn't wait for missing rows",
        ),
    }
}

fn assess_projection(later: &LaterMessages) -> (LaterRan, &'static str) {
    match later.cursor {
        CursorPosition::Past => (LaterRan::Yes, "the projection's cursor is past its event"),
        CursorPosition::On => (LaterRan::No, "the projection's cursor is at its event"),
        CursorPosition::Before => (LaterRan::No, "the projection's cursor is before its event"),
        CursorPosition::Missing if later.service_never_ran => (LaterRan::No, SERVICE_NEVER_RAN),
        CursorPosition::Missing => (
            LaterRan::Unknown,
            "the projection has no cursor on this stream",
        ),
    }
}

fn assess_outbox(later: &LaterMessages) -> (LaterRan, &'static str) {
    match later.own_version {
        Some(_) if later.later_version_ran => (
            LaterRan::Yes,
            "a newer event in the event store has already left the outbox",
        ),
        _ if later.follower_ran => (
            LaterRan::Yes,
            "a message that was queued behind it at promotion has since left the outbox",
        ),
        _ if later.has_doubtful_lease => (
            LaterRan::Unknown,
            "a newer row may have run, because it is leased by an instance that may no longer be \
             live",
        ),
        _ if later.service_never_ran && !later.was_replayed_late => {
            (LaterRan::No, SERVICE_NEVER_RAN)
        }
        Some(_) if later.has_non_events => (
            LaterRan::Unknown,
            "no newer version in the event store has run, but the stream also has non-event \
             messages, which leave no trace",
        ),
        Some(_) if later.has_waiting_row => (
            LaterRan::No,
            "every newer version in the event store is still waiting or dead-lettered, and the \
             stream shows no non-event messages",
        ),
        Some(_) => (
            LaterRan::No,
            "no newer version in the event store has run, and the stream shows no non-event \
             messages",
        ),
        None if later.has_waiting_row => (
            LaterRan::Unknown,
            "newer rows are waiting, but others may have run: processed rows are deleted, and its \
             event is not in the event store",
        ),
        None => (
            LaterRan::Unknown,
            "processed rows are deleted, and its event is not in the event store",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ran_with(table: WorkTable, change: impl FnOnce(&mut LaterMessages)) -> LaterRan {
        let mut later = LaterMessages::default();
        change(&mut later);
        let (ran, _) = assess_later_messages(table, true, &later);
        ran
    }

    #[test]
    fn the_event_store_decides_for_the_outbox() {
        let stored = |change: fn(&mut LaterMessages)| {
            ran_with(WorkTable::Outbox, |later| {
                later.own_version = Some(3);
                change(later);
            })
        };
        assert_eq!(stored(|_| {}), LaterRan::No);
        assert_eq!(
            stored(|later| later.later_version_ran = true),
            LaterRan::Yes
        );
        assert_eq!(
            stored(|later| later.has_live_lease = true),
            LaterRan::Leased
        );
        assert_eq!(
            stored(|later| later.has_doubtful_lease = true),
            LaterRan::Unknown
        );
        assert_eq!(
            stored(|later| later.has_non_events = true),
            LaterRan::Unknown
        );

        let mixed_with_a_version_gone = stored(|later| {
            later.has_non_events = true;
            later.later_version_ran = true;
        });
        assert_eq!(mixed_with_a_version_gone, LaterRan::Yes);

        assert_eq!(ran_with(WorkTable::Outbox, |_| {}), LaterRan::Unknown);
        assert_eq!(
            ran_with(WorkTable::Outbox, |later| later.has_waiting_row = true),
            LaterRan::Unknown
        );
    }

    #[test]
    fn the_cursor_decides_for_a_projection() {
        let at = |cursor| ran_with(WorkTable::Perspective, |later| later.cursor = cursor);
        assert_eq!(at(CursorPosition::Past), LaterRan::Yes);
        assert_eq!(at(CursorPosition::Before), LaterRan::No);
        assert_eq!(at(CursorPosition::Missing), LaterRan::Unknown);
    }

    #[test]
    fn a_received_event_needs_a_place_ahead_of_the_stored_events() {
        let inbox = |events| ran_with(WorkTable::Inbox, |later| later.events = Some(events));
        assert_eq!(inbox(LaterEvents::default()), LaterRan::Unknown);

        let stored = LaterEvents {
            is_stored: true,
            ..LaterEvents::default()
        };
        assert_eq!(inbox(stored), LaterRan::Yes);
    }

    #[test]
    fn other_inbox_rows_and_rows_without_a_stream_have_no_order() {
        let leased = LaterMessages {
            has_live_lease: true,
            ..LaterMessages::default()
        };
        assert_eq!(
            assess_later_messages(WorkTable::Inbox, true, &leased).0,
            LaterRan::Unordered
        );
        assert_eq!(
            assess_later_messages(WorkTable::Outbox, false, &leased).0,
            LaterRan::Unordered
        );
    }
}
