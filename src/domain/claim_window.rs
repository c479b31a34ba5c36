//! The window of the service's claims, which blocked rows can fill (facts §16.6).
//!
//! A row that is scheduled ahead takes no place in the window. So a change that would crowd it
//! *sets aside* the followers of a postponed row: they get that row's schedule, and a mark. They
//! return when the time comes, or when a change releases that row.
//!
//! The mark is in the row itself, so that every operator can tell such a row from a parked one, and
//! the service removes it with its next lease.

use crate::base::instant::Instant;

/// The number of places in the window after a start of the service.
pub const SMALLEST_WINDOW: i64 = 200;
/// The number of places to which the window can grow. No table shows its current size.
pub const LARGEST_WINDOW: i64 = 8_000;

/// The number of blocked rows in a queue from which a change sets followers aside. The other half
/// of the window is left for new messages, and for the followers of the service's own retries.
pub const CROWDED_FROM: i64 = SMALLEST_WINDOW / 2;

/// The `lease_expiry` that marks a row without an instance as set aside. The service ignores it.
pub const SET_ASIDE_MARK: Instant = Instant::from_unix_micros(0);

/// What a preview says if followers will be set aside. A result has their number instead.
pub const ANNOUNCEMENT: &str =
    "The messages behind it are set aside, so that other streams keep running.";

/// How many followers a change has set aside in a stream, and how many it has brought back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MovedFollowers {
    pub set_aside: u64,
    pub returned: u64,
}

impl MovedFollowers {
    /// The sentences for the result of an item in that stream.
    pub fn describe(self) -> impl Iterator<Item = String> {
        let set_aside = match self.set_aside {
            0 => None,
            1 => Some("1 blocked message is set aside, so that other streams keep running.".into()),
            count => Some(format!(
                "{count} blocked messages are set aside, so that other streams keep running."
            )),
        };
        let returned = match self.returned {
            0 => None,
            1 => Some("The message that was set aside is back in line.".into()),
            count => Some(format!(
                "The {count} messages that were set aside are back in line."
            )),
        };
        set_aside.into_iter().chain(returned)
    }
}
