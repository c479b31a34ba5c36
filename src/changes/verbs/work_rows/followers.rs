//! Works out which followers are blocked or unblocked by a change to a row (facts §4).

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::rule::PlannedRow;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::change::PlannedItem;
use crate::domain::claim_window::{
    MANY_WAITING_EVENTS, crowded_from, describe_later_followers, describe_narrowed_window,
    set_aside_forecast,
};
use crate::domain::effect::Effect;
use crate::domain::followers::{self, BlockingImpact, NextBlocker, QueuedRow};
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::overtaking;
use crate::domain::release::Rules;
use crate::domain::rerun::ALLOW_OUT_OF_ORDER;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::{InboxLine, WorkRow};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::followers as store;

const BLOCKING_MANY: &str = "They block the messages behind them until they run.";

/// The queue of each affected stream, read once before any lock is taken.
#[derive(Debug)]
pub struct StreamQueues {
    /// A table has no entry if its queues are too long to read.
    by_table: BTreeMap<WorkTable, BTreeMap<Uuid, Vec<QueuedRow>>>,
    /// What each of the changed rows does to its queue. Several warnings ask for that.
    impacts: BTreeMap<(WorkTable, Uuid), BlockingImpact>,
    rules: Rules,
}

impl StreamQueues {
    /// Reads the queues of the rows that were found.
    pub async fn fetch(tx: &mut ReadTx<'_>, found: &[PlannedItem<WorkRow>]) -> Result<Self> {
        let rows = found.iter().filter_map(|item| item.facts.as_ref());
        Self::fetch_for(tx, &Vec::from_iter(rows)).await
    }

    pub async fn fetch_for(tx: &mut ReadTx<'_>, rows: &[&WorkRow]) -> Result<Self> {
        let mut by_table = BTreeMap::new();
        for table in WorkTable::ALL {
            let streams: BTreeSet<Uuid> = rows
                .iter()
                .filter(|row| row.table == table && row.can_have_followers())
                .filter_map(|row| row.stream_id)
                .collect();
            if let Some(queue) =
                store::fetch_queued_rows(tx, table, &Vec::from_iter(streams)).await?
            {
                let by_stream: &mut BTreeMap<_, Vec<_>> = by_table.entry(table).or_default();
                for row in queue {
                    by_stream.entry(row.stream_id).or_default().push(row);
                }
            }
        }

        let mut queues = Self {
            by_table,
            impacts: BTreeMap::new(),
            rules: tx.rules(),
        };
        for row in rows {
            if let Some(impact) = queues.rows_behind(row, &BTreeSet::new()) {
                queues.impacts.insert((row.table, row.message_id), impact);
            }
        }
        Ok(queues)
    }

    fn queue_of(&self, row: &WorkRow) -> Option<&[QueuedRow]> {
        Some(self.by_table.get(&row.table)?.get(&row.stream_id?)?)
    }

    fn impact_of(&self, row: &WorkRow) -> Option<BlockingImpact> {
        self.impacts.get(&(row.table, row.message_id)).copied()
    }

    /// Whether no row of this table shares its stream with another.
    pub fn are_rows_alone(&self, table: WorkTable) -> bool {
        self.by_table
            .get(&table)
            .is_some_and(|queues| queues.values().map(Vec::len).sum::<usize>() <= 1)
    }

    /// Whether messages wait behind a row, or they could not be counted.
    pub fn may_have_followers(&self, row: &WorkRow) -> bool {
        self.follower_count(row).is_none_or(|count| count > 0)
    }

    /// Whether messages may wait behind an inbox row without a lease, so that maintenance deletes
    /// them too.
    pub fn leaves_followers_unleased(&self, row: &WorkRow) -> bool {
        self.rules.only_failures_hold() && row.can_have_followers() && self.may_have_followers(row)
    }

    /// The earlier rows of an outbox row's store call that are postponed. The service doesn't make it
    /// wait for those.
    fn postponed_in_same_call(&self, row: &WorkRow) -> Vec<&QueuedRow> {
        let queue = self.queue_of(row).unwrap_or_default();
        let Some(own) = queue.iter().find(|it| it.message_id == row.message_id) else {
            return Vec::new();
        };
        let ahead = queue
            .iter()
            .filter(|it| it.place == own.place && it.sort_key() < own.sort_key());
        ahead
            .filter(|it| it.blocks && row.table == WorkTable::Outbox)
            .collect()
    }

    /// How many messages wait behind a row, if they were counted.
    pub fn follower_count(&self, row: &WorkRow) -> Option<u64> {
        Some(self.impact_of(row)?.follower_count)
    }

    fn rows_behind(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> Option<BlockingImpact> {
        let queue = self.queue_of(row)?;
        followers::blocking_impact(queue, row.message_id, removed)
    }

    /// Lists the followers of a row that stay in the queue. A promote records them, because rows
    /// leave no trace of their order after they run.
    pub fn followers_to_record(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> Vec<Uuid> {
        /// The first ones are the likeliest to have run.
        const MAX_RECORDED: usize = 100;

        if row.table == WorkTable::Perspective || !self.can_block(row) {
            return Vec::new();
        }
        let Some(queue) = self.queue_of(row) else {
            return Vec::new();
        };

        let mut followers = followers::follower_ids(queue, row.message_id);
        followers.retain(|id| !removed.contains(id));
        followers.truncate(MAX_RECORDED);
        followers
    }

    /// Whether a postponed row fails to hold later ones, if it `has_failed_bit` or not.
    pub fn lets_pass(&self, row: &WorkRow, has_failed_bit: bool) -> bool {
        self.rules.needs_failed_bit(row.table) && !has_failed_bit && !row.is_unstored
    }

    /// Says what postponing a row does to other messages, if it then `has_failed_bit` or not.
    ///
    /// The effect announces that its followers are set aside, and is `None` if that depends on
    /// the rest of the queue.
    pub fn describe_postponing(
        &self,
        row: &WorkRow,
        has_failed_bit: bool,
    ) -> (Option<Effect>, Vec<Warning>) {
        if self.lets_pass(row, has_failed_bit) {
            let warning = row.stream_id.map(|_| not_blocking_warning());
            return (None, Vec::from_iter(warning));
        }

        let sets_aside = self.rules.has_claim_window(row.table)
            && self.follower_count(row) >= Some(crowded_from(row.table).unsigned_abs());
        let price =
            (sets_aside && row.table == WorkTable::Perspective).then(overtaking::set_aside_warning);

        let warnings = [
            self.blocking_warning(row),
            self.leased_followers_warning(row),
            self.narrowed_window_warning(row),
            price,
        ];
        (
            sets_aside.then(set_aside_forecast),
            warnings.into_iter().flatten().collect(),
        )
    }

    /// Builds the warning for scheduling a row for later: either the followers that it blocks, or
    /// that later messages can overtake it.
    fn blocking_warning(&self, row: &WorkRow) -> Option<Warning> {
        // A row without a stream has no followers.
        row.stream_id?;
        if row.coalesce_group.is_some() {
            return None;
        }

        let stream = match (row.table, row.inbox_line()) {
            (WorkTable::Perspective, _) => return Some(overtaking::projection_warning()),
            (WorkTable::Inbox, None) => return Some(not_blocking_warning()),
            (WorkTable::Inbox, _) if self.rules.sorts_by_id => {
                return Some(overtaking::unstored_event_warning());
            }
            _ if !self.rules.is_hold_certain && !row.is_unstored => {
                return Some(Warning::new(
                    "Later messages may run before it, because whizbang can't confirm what holds a \
                     stream on this release.",
                    "Later messages may run before them, because whizbang can't confirm what holds \
                     a stream on this release.",
                ));
            }
            (WorkTable::Inbox, Some(InboxLine::Commands)) => "the later commands of its stream",
            (WorkTable::Inbox, _) => "the later events of its stream",
            (WorkTable::Outbox, _) => "its stream",
        };

        let waiting_count = self
            .impact_of(row)
            .map(|impact| impact.follower_count - self.leased_follower_count(row));
        match waiting_count {
            Some(0) => None,
            Some(rows) => Some(Warning::new(
                format!(
                    "It blocks {stream}, so {} behind it until it runs.",
                    counted(rows, "message waits", "messages wait")
                ),
                BLOCKING_MANY,
            )),
            None => Some(Warning::new(
                format!(
                    "It blocks {stream}, so any messages behind it wait until it runs. They were \
                     not counted."
                ),
                BLOCKING_MANY,
            )),
        }
    }

    /// Counts the followers of an outbox row that a worker may send although the row is postponed.
    fn leased_follower_count(&self, row: &WorkRow) -> u64 {
        let blocks_outbox = row.table == WorkTable::Outbox && row.coalesce_group.is_none();
        match self.impact_of(row) {
            Some(impact) if blocks_outbox => impact.leased_count,
            _ => 0,
        }
    }

    fn leased_followers_warning(&self, row: &WorkRow) -> Option<Warning> {
        let count = self.leased_follower_count(row);
        (count > 0).then(|| overtaking::leased_followers_warning(count))
    }

    /// Warns if postponing a received event leaves so many leased that other queues can stop.
    fn narrowed_window_warning(&self, row: &WorkRow) -> Option<Warning> {
        let has_many = self
            .follower_count(row)
            .is_none_or(|count| count >= MANY_WAITING_EVENTS);
        (row.is_unstored && has_many && !self.rules.only_failures_hold())
            .then(|| Warning::general(describe_narrowed_window()))
    }

    /// Warns about parking a message whose stream seems to be active, because others wait behind it.
    pub fn later_followers_warning(&self, row: &WorkRow) -> Option<Warning> {
        let is_at_risk = row.table != WorkTable::Perspective
            && self.rules.has_claim_window(row.table)
            && self.follower_count(row) > Some(0);
        is_at_risk.then(|| Warning::general(describe_later_followers(row.table)))
    }

    /// Warns if the followers of a row may run before it once it is due.
    pub fn overtaking_warning(&self, row: &WorkRow, tx: &ReadTx<'_>) -> Option<Warning> {
        if row.is_unstored {
            return self.id_order_warning(row, &BTreeSet::new());
        }

        let stops_at_failure = tx.rules().stops_stream_at_failure;
        let is_at_risk = self.may_have_followers(row)
            && overtaking::can_be_overtaken(row, stops_at_failure, tx.now());
        is_at_risk.then(overtaking::outbox_warning)
    }

    /// Warns if an unstored event and its followers, apart from those in `removed`, will be
    /// reordered once it stops blocking them.
    pub fn id_order_warning(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> Option<Warning> {
        if !self.rules.sorts_by_id || !row.is_unstored {
            return None;
        }

        let followers = followers::follower_ids(self.queue_of(row)?, row.message_id);
        let ids = [row.message_id].into_iter().chain(followers);
        let is_in_order = ids.filter(|id| !removed.contains(id)).is_sorted();
        (!is_in_order).then(overtaking::stored_by_id_warning)
    }

    /// Describes the effect on the followers of removing this row and those in `removed`.
    pub fn describe_unblocked(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> Vec<Effect> {
        let no_followers = || vec![Effect::detail("Nothing is waiting behind it.")];
        if !self.can_block(row) {
            return no_followers();
        }
        let Some(behind) = self.rows_behind(row, removed) else {
            return vec![Effect::risk(
                "Any messages behind it will run without it. They were not counted.",
                "Any messages behind them will run without them. They were not counted.",
            )];
        };

        // Followers that are leased or wait for another row run without this one too, only at
        // another time.
        let overtaken = match behind.follower_count {
            0 => return no_followers(),
            1 => "The message behind it will run without it.".to_owned(),
            count => format!("The {count} messages behind it will run without it."),
        };
        let mut effects = vec![Effect::risk(
            overtaken,
            "The messages behind them will run without them.",
        )];
        effects.extend(behind.next_blocker.map(describe_next_blocker));
        effects
    }

    /// Whether the row can block its stream.
    ///
    /// A timer cannot, and on most releases neither can a row that waits to be grouped
    /// (facts §6.16).
    fn can_block(&self, row: &WorkRow) -> bool {
        let is_queued = row.coalesce_group.is_none() || self.rules.grouped_rows_block;
        row.can_have_followers() && is_queued && !row.is_timer()
    }

    /// Warns if a row's followers won't run with it, because some of them are parked too.
    fn parked_followers_warning(&self, row: &WorkRow) -> Option<Warning> {
        let impact = self.impact_of(row)?;
        let blocker = impact.next_blocker?;
        let is_parked_behind =
            impact.earlier_blocker_count == 0 && blocker.blocks_until == Some(Instant::Infinity);

        is_parked_behind.then(|| {
            Warning::general(format!(
                "Its stream stays blocked, because message {} behind it is parked too.",
                blocker.message_id
            ))
        })
    }

    /// Describes the earlier rows that still block this one, ignoring those that the same change
    /// makes `claimable`.
    fn still_blocked_warning(&self, row: &WorkRow, claimable: &BTreeSet<Uuid>) -> Option<Warning> {
        // A row that waits to be grouped is never blocked by another.
        if !self.can_block(row) || row.coalesce_group.is_some() {
            return None;
        }

        match self.rows_behind(row, claimable) {
            None => Some(Warning::new(
                "It may still be blocked by earlier messages in its stream, which were not \
                 checked.",
                "They may still be blocked by earlier messages in their streams, which were not \
                 checked.",
            )),
            Some(BlockingImpact {
                earlier_blocker_count: 0,
                ..
            }) => None,
            Some(BlockingImpact {
                earlier_blocker_count: blockers,
                ..
            }) => Some(Warning::new(
                format!(
                    "It is still blocked by {} ahead of it in its stream.",
                    format_message_count(blockers)
                ),
                "They are still blocked by messages ahead of them in their streams.",
            )),
        }
    }
}

fn not_blocking_warning() -> Warning {
    Warning::new(
        "It doesn't block its stream, so later messages can run before it.",
        "They don't block their streams, so later messages can run before them.",
    )
}

/// Warns about rows that stay blocked even after all ready items are changed.
pub fn warn_about_blockers(planned: &mut [PlannedItem<PlannedRow>], overrides: &[&'static str]) {
    // A row that is due blocks no other, and neither does one that becomes a timer again.
    let claimable: BTreeSet<Uuid> = ready_rows(planned, overrides)
        .filter(|facts| facts.will_be_due() || facts.will_let_followers_pass())
        .map(|facts| facts.row.message_id)
        .collect();

    // The followers of one of several items may be in a later chunk of the same change.
    let is_alone = planned.len() == 1;
    for item in planned {
        if let Some(PlannedRow { row, batch, .. }) = &item.facts {
            item.warnings
                .extend(batch.queues.still_blocked_warning(row, &claimable));
            if is_alone {
                item.warnings
                    .extend(batch.queues.parked_followers_warning(row));
            }
        }
    }
}

/// The rows that will change under the given override flags.
pub fn ready_rows<'a>(
    planned: &'a [PlannedItem<PlannedRow>],
    overrides: &'a [&'static str],
) -> impl Iterator<Item = &'a PlannedRow> {
    planned
        .iter()
        .filter(move |item| item.is_ready(overrides))
        .filter_map(|item| item.facts.as_ref())
}

/// Describes the row for which some followers of a removed row still wait.
fn describe_next_blocker(blocker: NextBlocker) -> Effect {
    let id = blocker.message_id;
    let one = match blocker.blocks_until {
        Some(Instant::Infinity) => format!("Its stream still waits for {id}, which is parked."),
        Some(time) => format!(
            "Its stream still waits for {id} until {}.",
            time.date_and_time()
        ),
        None => format!("Its stream still waits for {id}."),
    };
    Effect::new(one, "Their streams still wait for other messages.")
}

fn format_message_count(count: u64) -> String {
    counted(count, "message", "messages")
}

/// Objects to giving a row a time of its own at which it would overtake the stopped row of its store
/// call that it is set aside for.
pub fn object_to_early_times(planned: &mut [PlannedItem<PlannedRow>]) {
    let changed = planned.iter().filter(|item| item.objections.is_empty());
    let changed = changed.filter_map(|item| item.facts.as_ref());
    let new_times = BTreeMap::from_iter(changed.map(|it| (it.row.message_id, it.new_schedule)));

    for item in planned {
        // A row that becomes due is set aside again.
        let Some(facts) = item
            .facts
            .as_ref()
            .filter(|it| it.was_set_aside && !it.will_be_due())
        else {
            continue;
        };
        let ahead = facts.batch.queues.postponed_in_same_call(&facts.row);
        let is_later = |it: &&QueuedRow| {
            *new_times.get(&it.message_id).unwrap_or(&it.until) > facts.new_schedule
        };
        if let Some(overtaken) = ahead.into_iter().find(is_later) {
            let message = format!(
                "It already waits for message {}, and would overtake that one at this time.",
                overtaken.message_id
            );
            let many =
                "They already wait for earlier messages, and would overtake those at this time.";
            item.objections.push(
                Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
                    .with_plural(many),
            );
        }
    }
}
