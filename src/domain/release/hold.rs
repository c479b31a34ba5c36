//! What makes a postponed row hold the later rows of its stream (facts §4), and how a park is
//! stored so that it does.
//!
//! A park may *lend* the failed bit to a row, and write a distant time for infinity. The SQL macros
//! in `holds.sql` take both back when they read the row, so no other code sees them.

use super::Rules;
use crate::base::instant::Instant;
use crate::domain::tables::WorkTable;

/// The start of the year 9999, which .NET can still read.
pub const DISTANT_TIME: Instant = Instant::from_unix_micros(253_370_764_800_000_000);

/// Which outbox and inbox rows with a time ahead hold their stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HoldRule {
    /// Any outbox row, and in the inbox only an event that isn't stored yet.
    AnyFutureTime,
    /// Only a row that has the failed bit, and whose time isn't `infinity`. An inbox row then holds
    /// those of its kind, and a timer holds nothing.
    FailedAndFinite,
}

impl Rules {
    pub fn only_failures_hold(self) -> bool {
        self.holds_stream == HoldRule::FailedAndFinite
    }

    /// The time to write for a row that waits until `time`.
    pub fn stored_time(self, time: Instant) -> Instant {
        if time == Instant::Infinity && self.only_failures_hold() {
            DISTANT_TIME
        } else {
            time
        }
    }

    /// Whether a postponed row of this table holds its stream only with the failed bit.
    pub fn needs_failed_bit(self, table: WorkTable) -> bool {
        self.only_failures_hold() && table != WorkTable::Perspective
    }

    /// Whether a row gets the failed bit when it is parked until this time. On the last release
    /// that doesn't need the bit, a timed park gets it so that it still holds after an upgrade.
    pub fn parks_with_failed_bit(self, table: WorkTable, until: Instant) -> bool {
        self.lends_failed_bit
            && table != WorkTable::Perspective
            && self.stored_time(until) != Instant::Infinity
    }
}

#[cfg(test)]
mod tests {
    use super::super::{STAND_ALONE, V0_2624, V0_4457, V0_8901};
    use super::*;

    #[test]
    fn a_park_is_stored_in_the_form_that_its_release_needs() {
        let noon = Instant::from_unix_micros(43_200_000_000);
        let stored = |rules: Rules, until| {
            let has_bit = rules.parks_with_failed_bit(WorkTable::Outbox, until);
            (rules.stored_time(until), has_bit)
        };

        assert_eq!(DISTANT_TIME.rfc3339_seconds(), "9999-01-01T00:00:00Z");
        assert_eq!(stored(V0_8901, Instant::Infinity), (DISTANT_TIME, true));
        for rules in [V0_2624, V0_4457, STAND_ALONE] {
            assert_eq!(stored(rules, Instant::Infinity), (Instant::Infinity, false));
            assert_eq!(stored(rules, noon), (noon, rules == V0_4457));
        }
        assert_eq!(stored(V0_8901, noon), (noon, true));
        assert!(!V0_8901.parks_with_failed_bit(WorkTable::Perspective, noon));
    }
}
