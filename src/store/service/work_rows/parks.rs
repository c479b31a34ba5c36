//! Reads from the audit log who parked a row and what its schedule was before.

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::backoff::MAX_DELAY;
use crate::domain::diagnosis::ParkedBy;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement_if};

queries! {
    LATEST = [include_str!("parks/latest.sql")];

    // Returns a row if any of our operations involved one of these messages.
    CHANGED = ["
        SELECT true FROM whizbang_operator.items AS i WHERE i.message_id = ANY ($messages)
        LIMIT 1"];
}

/// A park that, according to the audit log, was the last change to the row's schedule.
#[derive(Clone, Debug, FromRow)]
pub struct RecordedPark {
    pub message_id: Uuid,
    /// The table, by its short name.
    pub source_table: String,
    pub operation_id: Uuid,
    pub actor: String,
    pub reason: String,
    pub started_at: Instant,
    /// Whether a circuit breaker made it.
    pub is_pause: bool,
    pub scheduled_before: Option<Instant>,
    pub attempts_before: Option<i32>,
    /// The schedule that the park set.
    pub parked_for: Option<Instant>,
}

impl RecordedPark {
    /// Whether `row` is still as this park left it.
    ///
    /// A different schedule means that someone else changed it. So does a different attempt count,
    /// even with the same schedule, because parked rows are never claimed.
    pub fn is_in_effect(&self, row: &WorkRow) -> bool {
        self.is_about(row)
            && self.parked_for == row.scheduled_for
            && self.attempts_before == Some(row.attempts)
    }

    pub fn is_about(&self, row: &WorkRow) -> bool {
        self.message_id == row.message_id && self.source_table == row.table.name()
    }

    /// Whether the park should still last, but its row is due, is backing off, or is gone
    /// (facts §18.5).
    pub fn was_lost(&self, row: Option<&WorkRow>, now: Instant) -> bool {
        let waiting = row.filter(|row| row.processed_at.is_none());
        let runs_at = waiting
            .and_then(WorkRow::own_schedule)
            .unwrap_or(now)
            .max(now);
        self.parked_for > Some(runs_at) && runs_at <= now.saturating_add(MAX_DELAY)
    }

    pub fn to_parked_by(&self) -> ParkedBy {
        ParkedBy {
            operation_id: self.operation_id,
            actor: self.actor.clone(),
            reason: self.reason.clone(),
            at: self.started_at,
            is_pause: self.is_pause,
        }
    }
}

/// Finds the parks of these messages that no later operation ended. Empty if the audit log is not
/// readable.
pub async fn fetch_latest(tx: &mut ReadTx<'_>, message_ids: &[Uuid]) -> Result<Vec<RecordedPark>> {
    if message_ids.is_empty() {
        return Ok(Vec::new());
    }
    let [parks] = tx
        .batch(ERROR_CONTEXT, [latest_query(tx, message_ids)])
        .await?;
    read(ERROR_CONTEXT, &parks)
}

const ERROR_CONTEXT: &str = "look up who parked the rows";

/// The query behind [`fetch_latest`], for batching.
pub(super) fn latest_query(tx: &ReadTx<'_>, message_ids: &[Uuid]) -> Statement {
    statement_if(tx.capabilities().operations_readable, LATEST)
        .param("messages", message_ids)
        .param("service", tx.service())
}

/// A cheap check before [`fetch_latest`], for batching. It returns a row if we ever changed one of
/// these messages.
pub(in crate::store) fn changed_query(tx: &ReadTx<'_>, message_ids: &[Uuid]) -> Statement {
    statement_if(tx.capabilities().operations_readable, CHANGED).param("messages", message_ids)
}
