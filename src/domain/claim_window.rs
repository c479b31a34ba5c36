//! The window of the service's claims, which blocked rows can fill (facts §16.6).
//!
//! A row that is scheduled ahead takes no place in the window. So a change that would crowd it
//! *sets aside* the followers of a postponed row: they get that row's schedule, and a mark. They
//! return when the time comes, or when a change releases that row.
//!
//! The mark is in the row itself, so that every operator can tell such a row from a parked one, and
//! the service removes it with its next lease. The schedule stays, so it ends in
//! [`SET_ASIDE_MICROS`], which shows that it never was the row's own.
//!
//! Before 0.8901.0, the outbox rows of one store call don't wait for each other. From then on they
//! do, and 25 of them can stop the queue. So those behind a row that an operator has stopped are
//! always set aside, and get exactly its schedule.
//!
//! Newer events overtake projection items that are set aside, so that is done only from 200, when
//! their queue would otherwise stop. Before 0.8901.0, the events behind a parked inbox event stay
//! leased, and can't be set aside. If there are about 100, the instance looks at only 8 messages in
//! each other queue. From then on they aren't leased, and fill a window of the inbox instead.

use uuid::Uuid;

use super::effect::{Effect, EffectKind};
use super::tables::WorkTable;
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The number of places in the window while an instance has leased all the inbox rows that it may
/// (facts §18.3).
pub const SMALLEST_WINDOW: i64 = 8;
/// The number of places in the window after a start of the service.
pub const USUAL_WINDOW: i64 = 200;
/// The same for the inbox, which has a window from 0.8901.0 on.
const USUAL_INBOX_WINDOW: i64 = 800;
/// The number of places to which the window can grow. No table shows its current size.
pub const LARGEST_WINDOW: i64 = 8_000;

pub const fn usual_window(table: WorkTable) -> i64 {
    match table {
        WorkTable::Inbox => USUAL_INBOX_WINDOW,
        WorkTable::Outbox | WorkTable::Perspective => USUAL_WINDOW,
    }
}

/// The microseconds of the schedule of a row that was set aside. The number is arbitrary.
pub const SET_ASIDE_MICROS: i64 = 731_417;

/// Whether a row got this schedule by being set aside. One in a million other schedules looks the
/// same, so this only affects how long a row is said to have waited.
pub fn is_aside_schedule(time: Instant) -> bool {
    time.to_pg_micros().rem_euclid(1_000_000) == SET_ASIDE_MICROS
}

/// The number of blocked rows in a queue from which a change sets followers aside.
///
/// In the outbox and the inbox, half of the window is left for new messages, and for the followers
/// of the service's own retries. Newer events overtake the projection items that are set aside
/// (facts §18.4), so that is done only if their queue would otherwise stop.
pub const fn crowded_from(table: WorkTable) -> i64 {
    match table {
        WorkTable::Perspective => USUAL_WINDOW,
        WorkTable::Outbox | WorkTable::Inbox => usual_window(table) / 2,
    }
}

/// The number of received events behind a postponed one from which a change warns. An instance
/// leases only twice as many, and more events may arrive.
pub const MANY_WAITING_EVENTS: u64 = 50;

/// The `lease_expiry` that marks a row without an instance as set aside. The service ignores it.
pub const SET_ASIDE_MARK: Instant = Instant::from_unix_micros(0);

const MANY_SET_ASIDE: &str =
    "The messages behind them are set aside, so that other streams keep running.";

/// What a preview says if followers will be set aside. A result has their number instead.
pub fn set_aside_forecast() -> Effect {
    let one = "The messages behind it are set aside, so that other streams keep running.";
    Effect {
        kind: EffectKind::Forecast,
        ..Effect::new(one, MANY_SET_ASIDE)
    }
}

/// How many followers a change has set aside in a stream, and how many it has brought back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MovedFollowers {
    pub set_aside: u64,
    /// Those that were set aside already, and have a new time.
    pub kept_aside: u64,
    pub returned: u64,
    /// Those that should have been set aside, but were locked or refused.
    pub left_due: u64,
    /// Those that were set aside because they share their store call with a stopped row.
    pub held: u64,
    /// Those of such a call that a worker was just claiming.
    pub not_held: u64,
}

impl MovedFollowers {
    /// The effects for the result of an item in that stream.
    pub fn effects(self) -> impl Iterator<Item = Effect> {
        let set_aside = match self.set_aside {
            0 => None,
            1 => Some("1 blocked message is set aside, so that other streams keep running.".into()),
            count => Some(format!(
                "{count} blocked messages are set aside, so that other streams keep running."
            )),
        };
        let kept_aside = match self.kept_aside {
            0 => None,
            1 => Some("1 message stays set aside until its stream continues.".into()),
            count => Some(format!(
                "{count} messages stay set aside until their stream continues."
            )),
        };
        let returned = match self.returned {
            0 => None,
            1 => Some("The message that was set aside has returned.".into()),
            count => Some(format!(
                "The {count} messages that were set aside have returned, in their order."
            )),
        };
        [
            (set_aside, MANY_SET_ASIDE),
            (
                kept_aside,
                "The messages behind them stay set aside until their streams continue.",
            ),
            (
                returned,
                "The messages that were set aside have returned, in their order.",
            ),
        ]
        .into_iter()
        .filter_map(|(one, many)| Some(Effect::new(one?, many)))
    }
}

/// Describes the risk of postponing an inbox event that has [`MANY_WAITING_EVENTS`] behind it.
pub fn describe_narrowed_window() -> String {
    format!(
        "The blocked events stay leased, so the service claims fewer other messages. As few as \
         {SMALLEST_WINDOW} blocked messages can then stop the outbox or the projections, until you \
         use `unpark` or `promote`."
    )
}

/// Describes the risk of a park whose stream keeps getting messages. No change can set those aside
/// before they exist.
pub fn describe_later_followers(table: WorkTable) -> String {
    format!(
        "If about {} more messages arrive behind a park, they stop all streams of the queue. On a \
         busy stream, run {} every minute.",
        usual_window(table),
        command!("stream set-aside")
    )
}

/// A postponed inbox event that isn't stored yet.
///
/// The events behind it keep their leases, which narrows the window. They are never set aside,
/// because maintenance deletes inbox rows without a lease (facts §18.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BlockingEvent {
    pub message_id: Uuid,
    pub follower_count: i64,
}

impl BlockingEvent {
    /// The events behind it, as a noun phrase.
    pub fn describe_followers(self) -> String {
        let events = counted(self.follower_count, "event", "events");
        format!("{events} behind parked inbox event {}", self.message_id)
    }

    pub fn unpark_command(self) -> SuggestedCommand {
        command!("unpark {} --table inbox", self.message_id)
    }

    pub fn promote_command(self) -> SuggestedCommand {
        command!("promote {} --table inbox", self.message_id)
    }

    /// Names the two ways to let its followers run, in a sentence.
    pub fn describe_ways_out(self, service: &str) -> String {
        format!(
            "Ask whoever parked it, and then use {} to let it run, or {} to dead-letter it.",
            self.unpark_command().for_service(service),
            self.promote_command().for_service(service)
        )
    }
}

/// The blocked messages that keep the service from ever being idle (facts §16.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BusyCause {
    /// Messages of the last table that has any.
    BlockedIn(WorkTable),
    Behind(BlockingEvent),
}

/// A queue in which enough rows are blocked to fill the window.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CrowdedQueue {
    pub table: WorkTable,
    /// Whether there is evidence that they do fill it.
    pub has_stopped: bool,
    pub blocked_count: i64,
    /// Whether there are more rows than any window holds, which were not read.
    pub is_lower_bound: bool,
    pub stream_count: i64,
    /// The stream that has the most blocked rows, and their number.
    pub largest_stream: Uuid,
    pub largest_count: i64,
    /// The likely reason why so few rows fill the window, if they do.
    pub narrowed_by: Option<BlockingEvent>,
}

impl CrowdedQueue {
    /// The state of the queue, as a clause.
    pub fn headline(&self) -> &'static str {
        match (self.table, self.has_stopped) {
            (WorkTable::Perspective, true) => "the projections have stopped",
            (WorkTable::Perspective, false) => "the projections are at risk of stopping",
            (WorkTable::Inbox, true) => "the inbox has stopped",
            (WorkTable::Inbox, false) => "the inbox is at risk of stopping",
            (WorkTable::Outbox, true) => "the outbox has stopped",
            (WorkTable::Outbox, false) => "the outbox is at risk of stopping",
        }
    }

    /// The reason for that state, as a clause that can follow "because".
    pub fn cause(&self) -> String {
        let at_least = if self.is_lower_bound { "at least " } else { "" };
        let count = self.blocked_count;
        if self.has_stopped {
            format!("{at_least}{count} blocked messages fill the service's view of the queue")
        } else {
            format!(
                "{at_least}{count} messages are blocked, and the service may look at only the \
                 oldest {}",
                usual_window(self.table)
            )
        }
    }

    /// Says where the blocked messages are, and why so few are enough, in whole sentences.
    pub fn explain(&self) -> String {
        let streams = self.describe_streams();
        match self.narrowed_by {
            Some(event) => format!(
                "{streams} The service probably takes so few at a time because it holds {}.",
                event.describe_followers()
            ),
            None => streams,
        }
    }

    fn describe_streams(&self) -> String {
        let stream = self.largest_stream;
        match self.stream_count {
            1 => format!("They are in stream {stream}."),
            count => format!(
                "They are in {count} streams, and stream {stream} has the most ({}).",
                self.largest_count
            ),
        }
    }

    /// The state, its cause and the streams, in whole sentences.
    pub fn describe(&self) -> String {
        let state = as_sentence(&format!("{}, because {}", self.headline(), self.cause()));
        format!("{state} {}", self.explain())
    }
}
