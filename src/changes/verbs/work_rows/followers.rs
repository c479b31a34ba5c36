//! How changing a row affects its stream: which followers it freezes or frees (facts §4).

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::rows;
use crate::base::instant::Instant;
use crate::domain::change::PlannedItem;
use crate::domain::followers::{self, QueuedRow, RemainingRows, RowsBehind};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::followers as store;

/// The queue of each affected stream, read once before any lock is taken.
#[derive(Debug, Default)]
pub struct StreamQueues {
    /// A table has no entry if its queues are too long to read.
    queues: RefCell<Option<BTreeMap<WorkTable, Vec<QueuedRow>>>>,
    /// Rows whose own schedule lets them be claimed after the change.
    due: RefCell<BTreeSet<Uuid>>,
    /// Whether a row that waits to be grouped blocks what is behind it.
    grouped_rows_block: Cell<bool>,
}

impl StreamQueues {
    /// Reads the queues of the planned rows, unless they are cached.
    pub async fn load(&self, tx: &mut ReadTx<'_>, planned: &[PlannedItem<WorkRow>]) -> Result<()> {
        if self.queues.borrow().is_some() {
            return Ok(());
        }

        self.grouped_rows_block
            .set(tx.capabilities().grouped_rows_block());
        let mut queues = BTreeMap::new();
        for table in WorkTable::ALL {
            let streams: BTreeSet<Uuid> = rows(planned.iter())
                .filter(|row| row.table == table && row.can_have_followers())
                .filter_map(|row| row.stream_id)
                .collect();
            if let Some(queue) = store::queued_rows(tx, table, &Vec::from_iter(streams)).await? {
                queues.insert(table, queue);
            }
        }

        *self.queues.borrow_mut() = Some(queues);
        Ok(())
    }

    /// Clears the cache for the next batch.
    pub fn clear(&self) {
        self.queues.take();
        self.due.take();
    }

    fn rows_behind(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> Option<RowsBehind> {
        let queues = self.queues.borrow();
        let queue = queues.as_ref()?.get(&row.table)?;
        followers::count_behind(queue, row.message_id, removed)
    }

    /// The first few messages that wait behind this one. A promote records them, because rows leave
    /// no trace of their order after they run.
    pub fn next_waiting(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> Vec<Uuid> {
        const MAX_RECORDED: usize = 5;

        if row.table == WorkTable::Perspective || !self.can_block(row) {
            return Vec::new();
        }
        let queues = self.queues.borrow();
        let Some(queue) = queues.as_ref().and_then(|queues| queues.get(&row.table)) else {
            return Vec::new();
        };

        let mut next = followers::next_waiting(queue, row.message_id, removed);
        next.truncate(MAX_RECORDED);
        next
    }

    /// The warning before a row is scheduled for later: what it freezes, or that it freezes
    /// nothing.
    pub fn blocking_warning(&self, row: &WorkRow) -> Option<String> {
        row.stream_id?;
        if row.coalesce_group.is_some() {
            return None;
        }

        let stream = match row.table {
            WorkTable::Inbox if row.is_unstored => "the later events of its stream",
            WorkTable::Inbox => {
                return Some(
                    "it doesn't block its stream, so later messages can run before it".to_owned(),
                );
            }
            WorkTable::Outbox => "its stream",
            WorkTable::Perspective => "its stream in this projection",
        };

        match self.rows_behind(row, &BTreeSet::new()) {
            Some(RowsBehind { rows: 0, .. }) => None,
            Some(RowsBehind { rows, .. }) => Some(format!(
                "blocks {stream}: {} behind it until it runs",
                waiting(rows)
            )),
            None => Some(format!(
                "blocks {stream}: any rows behind it wait until it runs (rows were not counted)"
            )),
        }
    }

    /// Describes what happens to the followers once this row and those in `removed` are gone.
    pub fn describe_unblocked(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> String {
        if !self.can_block(row) {
            return "nothing is waiting behind it".to_owned();
        }

        let Some(behind) = self.rows_behind(row, removed) else {
            return "unblocks any rows that only it was blocking (not counted)".to_owned();
        };
        let RowsBehind {
            rows, freed, rest, ..
        } = behind;

        if rows == 0 {
            "nothing is waiting behind it".to_owned()
        } else if !behind.blocks {
            "it isn't blocking the rows behind it".to_owned()
        } else if freed == rows {
            format!("unblocks the {} behind it", row_count(freed))
        } else if freed == 0 {
            format!(
                "the {} behind it {}",
                row_count(rows),
                not_freed(rows, rest)
            )
        } else {
            let left = rows - freed;
            let others = if left == 1 {
                "the other one"
            } else {
                "the others"
            };
            format!(
                "unblocks {freed} of the {} behind it; {others} {}",
                row_count(rows),
                not_freed(left, rest)
            )
        }
    }

    /// Whether rows behind this one may run once it is out of the way, as [`describe_unblocked`](Self::describe_unblocked)
    /// says it.
    pub fn unblocks_any(&self, row: &WorkRow, removed: &BTreeSet<Uuid>) -> bool {
        let freed = |behind: RowsBehind| behind.blocks && behind.freed > 0;
        self.can_block(row) && self.rows_behind(row, removed).is_none_or(freed)
    }

    /// Notes whether the row is due after the change. A row that is due blocks no other.
    pub fn set_due(&self, row: &WorkRow, due: bool) {
        let mut due_rows = self.due.borrow_mut();
        if due {
            due_rows.insert(row.message_id);
        } else {
            due_rows.remove(&row.message_id);
        }
    }

    /// Warns about rows that stay blocked even after all ready items are changed.
    pub fn warn_of_blockers(
        &self,
        planned: &mut [PlannedItem<WorkRow>],
        overrides: &[&'static str],
    ) {
        let due = self.due.borrow();
        let claimable: BTreeSet<Uuid> = ready(planned, overrides)
            .map(|row| row.message_id)
            .filter(|id| due.contains(id))
            .collect();

        for item in planned {
            if let Some(row) = &item.facts {
                item.warnings.extend(self.still_blocked(row, &claimable));
            }
        }
    }

    /// Whether the row can block its stream.
    ///
    /// In most eras, a row that waits to be grouped cannot (facts §6.16).
    fn can_block(&self, row: &WorkRow) -> bool {
        let is_queued = row.coalesce_group.is_none() || self.grouped_rows_block.get();
        row.can_have_followers() && is_queued
    }

    /// Describes the earlier rows that still block this one, ignoring those that the same change
    /// makes `claimable`.
    fn still_blocked(&self, row: &WorkRow, claimable: &BTreeSet<Uuid>) -> Option<String> {
        // A row that waits to be grouped is never blocked by another.
        if !self.can_block(row) || row.coalesce_group.is_some() {
            return None;
        }

        match self.rows_behind(row, claimable) {
            None => Some(
                "it may still be blocked by earlier rows in its stream (not checked)".to_owned(),
            ),
            Some(RowsBehind { blockers: 0, .. }) => None,
            Some(RowsBehind { blockers, .. }) => Some(format!(
                "still blocked by {} ahead of it in its stream",
                row_count(blockers)
            )),
        }
    }
}

/// The rows that will change under the given override flags.
pub fn ready<'a>(
    planned: &'a [PlannedItem<WorkRow>],
    overrides: &'a [&'static str],
) -> impl Iterator<Item = &'a WorkRow> {
    rows(planned.iter().filter(move |item| item.is_ready(overrides)))
}

/// Describes what the `left` remaining rows wait for. If nothing blocks them, they are leased.
fn not_freed(left: u64, rest: Option<RemainingRows>) -> String {
    let Some(RemainingRows { rows, first, until }) = rest else {
        let state = if left == 1 { "is leased" } else { "are leased" };
        return state.to_owned();
    };

    let wait = if left == 1 {
        "still waits for"
    } else {
        "still wait for"
    };
    let until = match until {
        Some(Instant::Infinity) => ", which is parked".to_owned(),
        Some(time) => format!(" until {}", time.rfc3339()),
        None => String::new(),
    };
    let several = if rows == 1 {
        String::new()
    } else {
        format!("{rows} rows, starting with ")
    };

    format!("{wait} {several}{first}{until}")
}

fn row_count(rows: u64) -> String {
    if rows == 1 {
        "1 row".to_owned()
    } else {
        format!("{rows} rows")
    }
}

fn waiting(rows: u64) -> String {
    if rows == 1 {
        "1 row waits".to_owned()
    } else {
        format!("{rows} rows wait")
    }
}
