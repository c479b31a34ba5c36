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
    /// Its place in the line; rows that share one do not wait for each other.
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
    fn shares_line(&self, other: &Self) -> bool {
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
    /// What keeps the other rows waiting; `None` where there are none.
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

/// The waiting rows behind row `id`, nearest first, without those in `away`.
pub fn next_waiting(line: &[QueuedRow], id: Uuid, away: &BTreeSet<Uuid>) -> Vec<Uuid> {
    let Some(own) = line.iter().find(|row| row.message_id == id) else {
        return Vec::new();
    };

    // Rows that share a place are claimed in the order of their ids.
    let order = |row: &QueuedRow| (row.place, row.message_id);
    let follows = |row: &&QueuedRow| row.shares_line(own) && row.waiting && order(row) > order(own);
    let mut rows: Vec<_> = line
        .iter()
        .filter(follows)
        .filter(|row| !away.contains(&row.message_id))
        .map(order)
        .collect();
    rows.sort_unstable();

    rows.into_iter().map(|(_, id)| id).collect()
}

/// Counts the followers of row `id`, or returns `None` if it is missing.
///
/// `line` holds every row of the stream. `away` holds the rows that the same change removes.
pub fn behind(line: &[QueuedRow], id: Uuid, away: &BTreeSet<Uuid>) -> Option<RowsBehind> {
    let own = line.iter().find(|row| row.message_id == id)?;
    let stays = |row: &&QueuedRow| row.message_id != id && !away.contains(&row.message_id);
    let others = || line.iter().filter(stays).filter(|row| row.shares_line(own));
    let followers = || others().filter(|row| row.waiting && row.place > own.place);
    let last = followers().map(|row| row.place).max();
    let keeps_any = |row: &&QueuedRow| {
        row.blocks && last.is_some_and(|last| row.place < last || row.waiting && row.place == last)
    };
    let rest = || others().filter(keeps_any);

    // Whatever is behind the first other blocker keeps waiting for that one.
    let first = rest().min_by_key(|row| (row.place, row.message_id));
    let next_blocker = first.map(|row| row.place);
    let freed = followers()
        .filter(|row| row.due && !row.blocks && next_blocker.is_none_or(|place| row.place <= place))
        .count();

    Some(RowsBehind {
        rows: followers().count() as u64,
        freed: if own.blocks { freed as u64 } else { 0 },
        blocks: own.blocks,
        blockers: others()
            .filter(|row| row.blocks && row.place < own.place)
            .count() as u64,
        rest: first.map(|row| RemainingRows {
            rows: rest().count() as u64,
            first: row.message_id,
            until: row.until,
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

    fn of(line: &[QueuedRow], number: u128) -> RowsBehind {
        behind(line, Uuid::from_u128(number), &BTreeSet::new()).unwrap()
    }

    #[test]
    fn the_only_blocker_frees_all_that_wait() {
        let line = [row(1, true), row(2, false), row(3, false)];
        assert_eq!(
            of(&line, 1),
            RowsBehind {
                rows: 2,
                freed: 2,
                blocks: true,
                ..RowsBehind::default()
            }
        );
        assert_eq!(
            of(&line, 3),
            RowsBehind {
                blockers: 1,
                ..RowsBehind::default()
            }
        );
    }

    #[test]
    fn rows_behind_another_blocker_stay_blocked() {
        let line = [row(1, true), row(2, false), row(3, true), row(4, false)];
        let first = RowsBehind {
            rows: 3,
            freed: 1,
            blocks: true,
            blockers: 0,
            rest: rest(1, 3),
        };
        assert_eq!(of(&line, 1), first);
        assert_eq!(
            of(&line, 3),
            RowsBehind {
                rows: 1,
                freed: 0,
                blocks: true,
                blockers: 1,
                rest: rest(1, 1)
            }
        );

        let line = [row(1, true), row(2, true), row(3, true)];
        assert_eq!(
            of(&line, 1).rest,
            rest(2, 2),
            "the last one waits for its own time"
        );
    }

    #[test]
    fn rows_removed_by_the_same_change_do_not_block() {
        let line = [row(1, true), row(2, true), row(3, false)];
        let away = [1, 2].map(Uuid::from_u128).into();
        let free = RowsBehind {
            rows: 1,
            freed: 1,
            blocks: true,
            ..RowsBehind::default()
        };
        assert_eq!(
            [1, 2].map(|id| behind(&line, Uuid::from_u128(id), &away)),
            [Some(free); 2]
        );
    }

    #[test]
    fn a_row_that_blocks_nothing_frees_nothing() {
        assert_eq!(
            of(&[row(1, false), row(2, false)], 1),
            RowsBehind {
                rows: 1,
                ..RowsBehind::default()
            }
        );
    }

    #[test]
    fn equal_places_and_other_lines_do_not_wait() {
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
        assert_eq!(of(&[row(1, true), twin, elsewhere, finished], 1).rows, 0);
        assert_eq!(behind(&[], Uuid::nil(), &BTreeSet::new()), None);
    }
}
