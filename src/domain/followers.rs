//! The followers of a work row (facts §4): how many rows a park would freeze, and a promote or
//! retry would free.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;

/// A row in its stream's queue. Projections have one queue per stream and perspective.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueuedRow {
    /// The message id; event_work_id for a perspective event.
    pub message_id: Uuid,
    pub stream_id: Uuid,
    /// Rows of different perspectives do not wait for each other.
    pub perspective_name: Option<String>,
    /// Its place in the queue. Rows that share one do not wait for each other.
    pub place: i64,
    /// The row is not finished.
    pub waiting: bool,
    /// The row keeps later rows from being claimed.
    pub blocks: bool,
    /// When the row stops blocking, going by its schedule and lease.
    pub until: Option<Instant>,
    /// Its own schedule and lease would let it be claimed.
    pub due: bool,
}

impl QueuedRow {
    fn shares_queue_with(&self, other: &Self) -> bool {
        self.stream_id == other.stream_id && self.perspective_name == other.perspective_name
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RowsBehind {
    /// Unfinished rows behind it.
    pub rows: u64,
    /// Rows that can be claimed as soon as it no longer blocks.
    pub freed: u64,
    /// Whether it keeps them waiting now.
    pub blocks: bool,
    /// Earlier rows that block this one.
    pub blockers: u64,
    /// What keeps the other rows waiting, if anything does.
    pub rest: Option<RemainingRows>,
}

/// The rows that still block the queue, or wait for their own schedule, once another row has left
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RemainingRows {
    pub rows: u64,
    pub first: Uuid,
    /// When the wait of `first` ends.
    pub until: Option<Instant>,
}

/// The waiting rows behind row `id`, nearest first, without those in `removed`.
pub fn next_waiting(queue: &[QueuedRow], id: Uuid, removed: &BTreeSet<Uuid>) -> Vec<Uuid> {
    let Some(own) = queue.iter().find(|row| row.message_id == id) else {
        return Vec::new();
    };

    // Rows that share a place are claimed in the order of their ids.
    let order = |row: &QueuedRow| (row.place, row.message_id);
    let mut rows: Vec<_> = queue
        .iter()
        .filter(|row| row.shares_queue_with(own) && row.waiting && order(row) > order(own))
        .filter(|row| !removed.contains(&row.message_id))
        .map(order)
        .collect();
    rows.sort_unstable();

    rows.into_iter().map(|(_, id)| id).collect()
}

/// Counts the followers of row `id`, or returns `None` if it is missing.
///
/// `queue` holds every row of the stream. `removed` holds the rows that the same change removes.
pub fn count_behind(queue: &[QueuedRow], id: Uuid, removed: &BTreeSet<Uuid>) -> Option<RowsBehind> {
    let own = queue.iter().find(|row| row.message_id == id)?;
    let others: Vec<&QueuedRow> = queue
        .iter()
        .filter(|row| row.message_id != id && !removed.contains(&row.message_id))
        .filter(|row| row.shares_queue_with(own))
        .collect();
    let followers: Vec<&QueuedRow> = others
        .iter()
        .copied()
        .filter(|row| row.waiting && row.place > own.place)
        .collect();
    let earlier_blockers = others
        .iter()
        .filter(|row| row.blocks && row.place < own.place)
        .count();

    // Another blocker only matters if it delays a follower, which may be the blocker itself.
    let last_follower = followers.iter().map(|row| row.place).max();
    let other_blockers: Vec<&QueuedRow> = others
        .iter()
        .copied()
        .filter(|row| row.blocks)
        .filter(|row| {
            last_follower.is_some_and(|last| row.place < last || (row.waiting && row.place == last))
        })
        .collect();

    // Whatever is behind the first other blocker keeps waiting for that one.
    let next_blocker = other_blockers
        .iter()
        .min_by_key(|row| (row.place, row.message_id));
    let freed = followers
        .iter()
        .filter(|row| row.due && !row.blocks)
        .filter(|row| next_blocker.is_none_or(|blocker| row.place <= blocker.place))
        .count();

    Some(RowsBehind {
        rows: followers.len() as u64,
        freed: if own.blocks { freed as u64 } else { 0 },
        blocks: own.blocks,
        blockers: earlier_blockers as u64,
        rest: next_blocker.map(|blocker| RemainingRows {
            rows: other_blockers.len() as u64,
            first: blocker.message_id,
            until: blocker.until,
        }),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(number: u128, blocks: bool) -> QueuedRow {
        QueuedRow {
            message_id: Uuid::from_u128(number),
            stream_id: Uuid::nil(),
            perspective_name: None,
            place: number as i64,
            waiting: true,
            blocks,
            until: blocks.then_some(Instant::Infinity),
            due: !blocks,
        }
    }

    fn rest(rows: u64, first: u128) -> Option<RemainingRows> {
        Some(RemainingRows {
            rows,
            first: Uuid::from_u128(first),
            until: Some(Instant::Infinity),
        })
    }

    fn rows_behind(queue: &[QueuedRow], number: u128) -> RowsBehind {
        count_behind(queue, Uuid::from_u128(number), &BTreeSet::new()).unwrap()
    }

    #[test]
    fn the_only_blocker_frees_all_that_wait() {
        let queue = [row(1, true), row(2, false), row(3, false)];
        assert_eq!(
            rows_behind(&queue, 1),
            RowsBehind {
                rows: 2,
                freed: 2,
                blocks: true,
                ..RowsBehind::default()
            }
        );
        assert_eq!(
            rows_behind(&queue, 3),
            RowsBehind {
                blockers: 1,
                ..RowsBehind::default()
            }
        );
    }

    #[test]
    fn rows_behind_another_blocker_stay_blocked() {
        let queue = [row(1, true), row(2, false), row(3, true), row(4, false)];
        let first = RowsBehind {
            rows: 3,
            freed: 1,
            blocks: true,
            blockers: 0,
            rest: rest(1, 3),
        };
        assert_eq!(rows_behind(&queue, 1), first);
        assert_eq!(
            rows_behind(&queue, 3),
            RowsBehind {
                rows: 1,
                freed: 0,
                blocks: true,
                blockers: 1,
                rest: rest(1, 1)
            }
        );

        let queue = [row(1, true), row(2, true), row(3, true)];
        assert_eq!(
            rows_behind(&queue, 1).rest,
            rest(2, 2),
            "the last one waits for its own time"
        );
    }

    #[test]
    fn rows_removed_by_the_same_change_do_not_block() {
        let queue = [row(1, true), row(2, true), row(3, false)];
        let removed = [1, 2].map(Uuid::from_u128).into();
        let free = RowsBehind {
            rows: 1,
            freed: 1,
            blocks: true,
            ..RowsBehind::default()
        };
        assert_eq!(
            [1, 2].map(|id| count_behind(&queue, Uuid::from_u128(id), &removed)),
            [Some(free); 2]
        );
    }

    #[test]
    fn a_row_that_blocks_nothing_frees_nothing() {
        assert_eq!(
            rows_behind(&[row(1, false), row(2, false)], 1),
            RowsBehind {
                rows: 1,
                ..RowsBehind::default()
            }
        );
    }

    #[test]
    fn rows_at_the_same_position_or_in_other_queues_do_not_wait() {
        let twin = QueuedRow {
            place: 1,
            ..row(2, false)
        };
        let elsewhere = QueuedRow {
            perspective_name: Some("Other".to_owned()),
            ..row(3, false)
        };
        let finished = QueuedRow {
            waiting: false,
            ..row(4, false)
        };
        assert_eq!(
            rows_behind(&[row(1, true), twin, elsewhere, finished], 1).rows,
            0
        );
        assert_eq!(count_behind(&[], Uuid::nil(), &BTreeSet::new()), None);
    }
}
