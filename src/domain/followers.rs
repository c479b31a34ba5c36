//! Counts the followers of a work row (facts §4): the rows that parking it would block, and that
//! run without it if it is promoted.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;

/// A row in its stream's queue. Projection items have one queue per stream and projection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueuedRow {
    /// The message id, or `event_work_id` for a projection item.
    pub message_id: Uuid,
    pub stream_id: Uuid,
    /// The projection, or the name of an inbox row's line. Only rows that share it wait for each
    /// other.
    pub line: Option<String>,
    /// The row's place in the queue. Before 0.8901.0, outbox rows of one store call share theirs.
    pub place: i64,
    /// What orders the outbox rows at the same place, if the schema stores it.
    pub position: Option<i64>,
    /// The row is neither finished nor a timer.
    pub waiting: bool,
    /// The row keeps later rows from being claimed.
    pub blocks: bool,
    /// When the row stops blocking, going by its schedule and lease.
    pub until: Option<Instant>,
    /// The row's own schedule and lease would let it be claimed.
    pub due: bool,
}

impl QueuedRow {
    /// The key by which the service sorts the rows of a queue.
    pub fn sort_key(&self) -> (i64, i64, Uuid) {
        let position = self.position.unwrap_or(i64::MAX);
        (self.place, position, self.message_id)
    }

    fn shares_queue_with(&self, other: &Self) -> bool {
        self.stream_id == other.stream_id && self.line == other.line
    }
}

/// How one row, the target, blocks and is blocked by the other rows in its queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BlockingImpact {
    /// Unfinished rows behind the target.
    pub follower_count: u64,
    /// Followers that an instance holds already.
    pub leased_count: u64,
    /// Earlier rows that block the target.
    pub earlier_blocker_count: u64,
    /// The first other row that keeps some followers waiting, if there is one.
    pub next_blocker: Option<NextBlocker>,
}

/// A row that still blocks the queue, or waits for its own schedule, once the target has left it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NextBlocker {
    pub message_id: Uuid,
    pub blocks_until: Option<Instant>,
}

/// Returns the ids of the waiting rows behind row `id`, nearest first.
pub fn follower_ids(queue: &[QueuedRow], id: Uuid) -> Vec<Uuid> {
    let Some(target) = queue.iter().find(|row| row.message_id == id) else {
        return Vec::new();
    };

    let mut rows: Vec<&QueuedRow> = queue
        .iter()
        .filter(|row| row.shares_queue_with(target) && row.waiting)
        .filter(|row| row.sort_key() > target.sort_key())
        .collect();
    rows.sort_by_key(|row| row.sort_key());

    rows.into_iter().map(|row| row.message_id).collect()
}

/// Counts the followers of row `id`, or returns `None` if it is missing.
///
/// `queue` holds every row of the stream. `removed` holds the rows that the same change removes.
pub fn blocking_impact(
    queue: &[QueuedRow],
    id: Uuid,
    removed: &BTreeSet<Uuid>,
) -> Option<BlockingImpact> {
    let target = queue.iter().find(|row| row.message_id == id)?;
    let others: Vec<&QueuedRow> = queue
        .iter()
        .filter(|row| row.message_id != id && !removed.contains(&row.message_id))
        .filter(|row| row.shares_queue_with(target))
        .collect();
    let followers: Vec<&QueuedRow> = others
        .iter()
        .copied()
        .filter(|row| row.waiting && row.sort_key() > target.sort_key())
        .collect();
    let earlier_blockers = others
        .iter()
        .filter(|row| row.blocks && row.sort_key() < target.sort_key())
        .count();

    // The last follower counts too if it waits for its own schedule.
    let last_follower_position = followers.iter().map(|row| row.sort_key()).max();
    let delays_a_follower =
        |row: &QueuedRow| last_follower_position.is_some_and(|last| row.sort_key() <= last);
    let next_blocker = others
        .iter()
        .filter(|row| row.blocks && delays_a_follower(row))
        .min_by_key(|row| row.sort_key());

    Some(BlockingImpact {
        follower_count: followers.len() as u64,
        leased_count: followers
            .iter()
            .filter(|row| !row.due && !row.blocks)
            .count() as u64,
        earlier_blocker_count: earlier_blockers as u64,
        next_blocker: next_blocker.map(|blocker| NextBlocker {
            message_id: blocker.message_id,
            blocks_until: blocker.until,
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
            line: None,
            place: number as i64,
            position: None,
            waiting: true,
            blocks,
            until: blocks.then_some(Instant::Infinity),
            due: !blocks,
        }
    }

    fn blocker(number: u128) -> QueuedRow {
        row(number, true)
    }

    fn due_row(number: u128) -> QueuedRow {
        row(number, false)
    }

    fn blocked_by(number: u128) -> Option<NextBlocker> {
        Some(NextBlocker {
            message_id: Uuid::from_u128(number),
            blocks_until: Some(Instant::Infinity),
        })
    }

    fn impact_of(queue: &[QueuedRow], number: u128) -> BlockingImpact {
        blocking_impact(queue, Uuid::from_u128(number), &BTreeSet::new()).unwrap()
    }

    #[test]
    fn the_rows_behind_a_blocker_are_its_followers() {
        let queue = [blocker(1), due_row(2), due_row(3)];
        assert_eq!(
            impact_of(&queue, 1),
            BlockingImpact {
                follower_count: 2,
                ..BlockingImpact::default()
            }
        );
        assert_eq!(
            impact_of(&queue, 3),
            BlockingImpact {
                earlier_blocker_count: 1,
                ..BlockingImpact::default()
            }
        );
    }

    #[test]
    fn rows_behind_another_blocker_stay_blocked() {
        let queue = [blocker(1), due_row(2), blocker(3), due_row(4)];
        let first = BlockingImpact {
            follower_count: 3,
            leased_count: 0,
            earlier_blocker_count: 0,
            next_blocker: blocked_by(3),
        };
        assert_eq!(impact_of(&queue, 1), first);
        assert_eq!(
            impact_of(&queue, 3),
            BlockingImpact {
                follower_count: 1,
                leased_count: 0,
                earlier_blocker_count: 1,
                next_blocker: blocked_by(1)
            }
        );

        let queue = [blocker(1), blocker(2), blocker(3)];
        assert_eq!(
            impact_of(&queue, 1).next_blocker,
            blocked_by(2),
            "the last one waits for its own time"
        );
    }

    #[test]
    fn rows_removed_by_the_same_change_do_not_block() {
        let queue = [blocker(1), blocker(2), due_row(3)];
        let removed = [1, 2].map(Uuid::from_u128).into();
        let free = BlockingImpact {
            follower_count: 1,
            ..BlockingImpact::default()
        };
        assert_eq!(
            [1, 2].map(|id| blocking_impact(&queue, Uuid::from_u128(id), &removed)),
            [Some(free); 2]
        );
    }

    #[test]
    fn a_row_that_is_due_has_followers_too() {
        assert_eq!(
            impact_of(&[due_row(1), due_row(2)], 1),
            BlockingImpact {
                follower_count: 1,
                ..BlockingImpact::default()
            }
        );
    }

    #[test]
    fn only_the_later_rows_of_a_store_call_follow() {
        let queue = [1, 2, 3].map(|number| QueuedRow {
            place: 1,
            position: Some(9 - number as i64),
            ..due_row(number)
        });

        assert_eq!(impact_of(&queue, 3).follower_count, 2);
        assert_eq!(impact_of(&queue, 1).follower_count, 0);
    }

    #[test]
    fn finished_rows_and_those_in_other_queues_do_not_wait() {
        let other_projection = QueuedRow {
            line: Some("Other".to_owned()),
            ..due_row(3)
        };
        let finished = QueuedRow {
            waiting: false,
            ..due_row(4)
        };
        assert_eq!(
            impact_of(&[blocker(1), other_projection, finished], 1).follower_count,
            0
        );
        assert_eq!(blocking_impact(&[], Uuid::nil(), &BTreeSet::new()), None);
    }
}
