//! How each release of the library behaves (facts §0).
//!
//! The catalog says only what exists. A rule often changes without a trace there, so a marker
//! chooses a row of [`RELEASES`], and the row has the rules.

pub mod hold;
pub mod trial;
pub mod version;

use self::hold::HoldRule;
use self::version::Version;
use super::recorded::Recorded;
use super::tables::{SourceTable, WorkTable};

/// Each release that changed a rule, oldest first, with an object that it was the first to have.
const RELEASES: &[Release] = &[
    Release::new(958, Marker::Table("wh_dead_letters"), V0_958),
    Release::new(1024, Marker::Column("wh_outbox", "coalesce_group"), V0_1024),
    Release::new(2350, Marker::Table("wh_inbox_state"), V0_2350),
    Release::new(2603, Marker::ClaimInRuns, V0_2603),
    Release::new(
        2616,
        Marker::Column("wh_event_store", "insert_order"),
        V0_2616,
    ),
    Release::new(
        2624,
        Marker::Column("wh_outbox", "recovered_from_dead_letter_id"),
        V0_2624,
    ),
    Release::new(4457, Marker::Function("wh_instance_is_live"), V0_4457),
    Release {
        first_version: None,
        marker: Marker::Column("wh_outbox", "emission_position"),
        rules: STAND_ALONE,
    },
    Release::new(
        8901,
        Marker::Column("wh_dead_letters", "held_by_operator"),
        V0_8901,
    ),
];

/// The newest release that is known to follow the last row of [`RELEASES`].
const NEWEST_KNOWN: Version = Version::new(0, 8901, 0);

const V0_958: Rules = Rules {
    can_dead_letter: true,
    sweep_keeps_held: false,
    follows_message: false,
    holds_stream: HoldRule::AnyFutureTime,
    is_hold_certain: true,
    lends_failed_bit: false,
    claims_by_position: false,
    grouped_rows_block: false,
    stops_stream_at_failure: false,
    sorts_by_id: true,
    orders_by_version: false,
    has_outbox_window: false,
    has_projection_window: false,
    skips_streamless_rows: false,
    ignores_lapsed_owners: false,
    has_inbox_chain: false,
    counts_failures: false,
    clears_finished_rewinds: false,
    sweeps_exhausted_inbox_rows: false,
    stalls_sagas: false,
    marks_holds: false,
    gives_up_other_ids: false,
};

const V0_1024: Rules = Rules {
    grouped_rows_block: true,
    ..V0_958
};

const V0_2350: Rules = Rules {
    sweep_keeps_held: true,
    grouped_rows_block: false,
    has_projection_window: true,
    skips_streamless_rows: true,
    counts_failures: true,
    ..V0_1024
};

const V0_2603: Rules = Rules {
    stops_stream_at_failure: true,
    ..V0_2350
};

const V0_2616: Rules = Rules {
    has_outbox_window: true,
    ..V0_2603
};

const V0_2624: Rules = Rules {
    follows_message: true,
    has_inbox_chain: true,
    ..V0_2616
};

const V0_4457: Rules = Rules {
    lends_failed_bit: true,
    ignores_lapsed_owners: true,
    sweeps_exhausted_inbox_rows: true,
    ..V0_2624
};

/// What `migrate run --stand-alone` creates. The alphas between 0.4521.0 and 0.8901.0 are like it.
const STAND_ALONE: Rules = Rules {
    lends_failed_bit: false,
    sorts_by_id: false,
    orders_by_version: true,
    clears_finished_rewinds: true,
    ..V0_4457
};

const V0_8901: Rules = Rules {
    holds_stream: HoldRule::FailedAndFinite,
    lends_failed_bit: true,
    claims_by_position: true,
    stalls_sagas: true,
    marks_holds: true,
    gives_up_other_ids: true,
    ..STAND_ALONE
};

/// Says why a service whose [`Rules::can_dead_letter`] is false can't, as a clause.
pub const CANNOT_DEAD_LETTER: &str = "the service can't dead-letter any message, because its \
     version's EF Core driver installs a broken move_to_dead_letters outside the schema public";
/// The remedy for [`CANNOT_DEAD_LETTER`].
pub const UPGRADE_TO_DEAD_LETTER: &str = "upgrade the service to Whizbang 0.2624.0 or later";

/// The behaviour of a service, as far as it differs between releases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rules {
    /// Whether `move_to_dead_letters` works. Up to 0.2623.1, one of the drivers breaks it.
    pub can_dead_letter: bool,
    /// Whether the sweep for a new generation skips held dead letters (facts §3.1). Otherwise it
    /// skips only disposition 2 and status 4.
    pub sweep_keeps_held: bool,
    /// Whether a dead letter tracks its requeued message (facts §3.1): the message keeps the dead
    /// letter's id, and the dead letter stays at status 1 until the message has been handled.
    pub follows_message: bool,
    pub holds_stream: HoldRule,
    /// False if that rule is only assumed and no trial has confirmed it, or if one has disproved it.
    pub is_hold_certain: bool,
    /// Whether our parks may give the failed bit to a row that hasn't failed.
    pub lends_failed_bit: bool,
    /// Whether the claims order outbox rows by their positions, projection items by their stream
    /// versions, and unstored events also by their senders' versions (facts §4).
    pub claims_by_position: bool,
    /// Whether an outbox row that waits to be grouped blocks its followers (facts §6.16).
    pub grouped_rows_block: bool,
    /// Whether the outbox's worker stops a stream when one of its messages fails (facts §18.1).
    pub stops_stream_at_failure: bool,
    /// Whether the workers send, store and run the rows that they have leased together in the order
    /// of their ids (facts §19.2, §20.3).
    pub sorts_by_id: bool,
    /// Whether a projection item is late by its event's version rather than its id (facts §1.5).
    pub orders_by_version: bool,
    /// Whether the outbox's claim examines only a window of the oldest due rows (facts §16.6).
    has_outbox_window: bool,
    /// The same for projections.
    has_projection_window: bool,
    /// Whether an inbox row without a stream may never run (facts §4).
    pub skips_streamless_rows: bool,
    /// Whether a stream's owner counts only while it is live, and in the outbox and the inbox only
    /// while it has the stream's lease (facts §17.2).
    pub ignores_lapsed_owners: bool,
    /// Whether a received event that is not stored yet holds back the later events of its stream
    /// (facts §4).
    pub has_inbox_chain: bool,
    /// Whether a projection item is dead-lettered by its failures rather than its attempts
    /// (facts §1.4).
    pub counts_failures: bool,
    /// Whether a finished rewind leaves no times in its cursor (facts §20.4).
    pub clears_finished_rewinds: bool,
    /// Whether maintenance dead-letters an inbox row that is past the limit of attempts, even while
    /// it is parked (facts §6.35).
    pub sweeps_exhausted_inbox_rows: bool,
    /// Whether a saga that its watchdog gives up on is stalled, and an abandoned one has ended
    /// (facts §1.15).
    pub stalls_sagas: bool,
    /// Whether a dead letter has `held_by_operator`, which a hold needs to outlast the restore of an
    /// archive (facts §3.1).
    pub marks_holds: bool,
    /// Whether the recovery gives up an outbox message whose id isn't a UUIDv7 (facts §3.4).
    pub gives_up_other_ids: bool,
}

/// The rules of the oldest release.
impl Default for Rules {
    fn default() -> Self {
        V0_958
    }
}

impl Rules {
    /// Whether the recovery sends the messages of this source table without their tenant, and with
    /// an envelope type that receivers can't read (facts §3.6).
    pub fn damages(self, source_table: &Recorded<SourceTable>) -> bool {
        !self.follows_message && source_table.is(WorkTable::Outbox)
    }

    /// Whether blocked rows can fill the window of this table's claim (facts §16.6).
    pub fn has_claim_window(self, table: WorkTable) -> bool {
        match table {
            WorkTable::Outbox => self.has_outbox_window,
            WorkTable::Inbox => self.only_failures_hold(),
            WorkTable::Perspective => self.has_projection_window,
        }
    }

    /// Whether a change may set rows of this table aside: to keep them out of the claim's window,
    /// or to hold them behind a stopped outbox row of their store call.
    pub fn sets_aside(self, table: WorkTable) -> bool {
        table == WorkTable::Outbox || self.has_claim_window(table)
    }
}

/// An object in the service's schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Marker {
    Table(&'static str),
    Column(&'static str, &'static str),
    Function(&'static str),
    /// The argument `p_run_length` of `claim_orphaned_outbox`.
    ClaimInRuns,
}

/// A row of the table of releases. It also stands for the releases up to the next row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Release {
    /// `None` for the stand-alone schema, which no release has.
    first_version: Option<Version>,
    marker: Marker,
    pub rules: Rules,
}

/// The oldest release.
impl Default for Release {
    fn default() -> Self {
        RELEASES[0]
    }
}

impl Release {
    const fn new(minor: u32, marker: Marker, rules: Rules) -> Self {
        Self {
            first_version: Some(Version::new(0, minor, 0)),
            marker,
            rules,
        }
    }

    /// The newest release whose marker a schema has. A newer release may drop an older marker.
    pub fn detect(has_marker: impl Fn(Marker) -> bool) -> Self {
        let newest = RELEASES.iter().rfind(|release| has_marker(release.marker));
        newest.copied().unwrap_or_default()
    }

    /// The release that a version belongs to, unless it is older than all.
    fn of_version(version: Version) -> Option<Self> {
        let has_begun = |release: &&Self| release.first_version.is_some_and(|it| it <= version);
        RELEASES.iter().rfind(has_begun).copied()
    }

    /// The name in the audit log.
    pub fn name(self) -> String {
        match self.first_version {
            Some(version) => version.to_string(),
            None => "stand-alone".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_are_in_order_and_each_changes_a_rule() {
        let versions = RELEASES.iter().filter_map(|release| release.first_version);
        assert!(versions.chain([NEWEST_KNOWN]).is_sorted());
        assert!(RELEASES.windows(2).all(|it| it[0].rules != it[1].rules));
    }

    #[test]
    fn the_newest_marker_decides_even_if_older_ones_are_gone() {
        for release in RELEASES {
            let markers = [RELEASES[0].marker, release.marker];
            assert_eq!(Release::detect(|it| markers.contains(&it)), *release);
        }
    }
}
