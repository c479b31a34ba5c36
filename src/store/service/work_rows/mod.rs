//! Finds and locks work rows: the rows of wh_outbox, wh_inbox and wh_perspective_events.

pub mod backlog;
pub mod claim_window;
pub mod crash_loop;
pub mod failing_streams;
pub mod failing_types;
pub mod followers;
pub mod lost_parks;
pub mod overview;
pub mod parks;
pub mod pauses;
pub mod poison;
pub mod retry_ends;
pub mod troubled;
pub mod waits;

use std::collections::BTreeSet;

use serde_json::Value;
use sqlx::postgres::PgRow;
use sqlx::{Decode, FromRow, Postgres, Row, Type};
use uuid::Uuid;

use super::writes::{claimable, rows, stream_holds};
use crate::domain::change::ItemRow;
use crate::domain::failure_reason::FailureReason;
use crate::domain::message;
use crate::domain::status::MessageStatus;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::lenient::LossyText;
use crate::store::postgres::read::{DecodedRow, ReadTx};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    BY_ID = [include_str!("by_id.sql")];
}

/// Reads work rows by id from all three tables. An id may be in two of them (facts §6.24).
///
/// Unreadable rows become placeholders, so that one bad row does not prevent changes to the others.
pub async fn fetch_by_id(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<Vec<(RowKey, DecodedRow<WorkRow>)>> {
    note_hidden_lock_waiters(tx);
    tx.fetch_keyed(FIND_CONTEXT, "message_id", by_id_query(ids))
        .await
}

/// Makes the command warn if the role can't see the messages that wait for a lock.
pub(in crate::store) fn note_hidden_lock_waiters(tx: &ReadTx<'_>) {
    tx.can_check("wh_lock_waiters");
}

/// Identifies a work row. The id alone is not enough, because it may be in two tables
/// (facts §6.24).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RowKey {
    pub table: WorkTable,
    pub message_id: Uuid,
}

impl FromRow<'_, PgRow> for RowKey {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            table: decode_table(row)?,
            message_id: row.try_get("message_id")?,
        })
    }
}

/// The error context of [`by_id_query`].
pub(super) const FIND_CONTEXT: &str = "find the work rows";

/// The query behind [`fetch_by_id`], for batching.
pub fn by_id_query(ids: &[Uuid]) -> Statement {
    statement(BY_ID).param("ids", ids)
}

/// Locks rows of one table in stream order and returns the locked ids. With `wait`, it waits up to
/// the lock timeout; otherwise it skips locked rows.
///
/// Rows that could be claimed are locked with their streams.
pub async fn lock(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ids: &[Uuid],
    wait: bool,
) -> Result<BTreeSet<Uuid>> {
    claimable::stop_trial_at_rows(tx, table, ids).await?;
    stream_holds::hold_streams_of(tx, table, ids).await?;
    rows::lock(tx, "lock the rows", table.wh_name(), ids, wait).await
}

/// Like [`lock`], for rows that are known to be alone in their streams, which saves a round trip.
pub async fn lock_lone_rows(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    ids: &[Uuid],
    wait: bool,
) -> Result<BTreeSet<Uuid>> {
    claimable::stop_trial_at_rows(tx, table, ids).await?;
    rows::lock(tx, "lock the rows", table.wh_name(), ids, wait).await
}

/// The table that has the schedules of a queue that keeps an order. Such an inbox is always split.
pub(in crate::store) fn table_with_schedules(table: WorkTable) -> &'static str {
    match table {
        WorkTable::Inbox => "wh_inbox_state",
        table => table.wh_name(),
    }
}

/// A row's `source_table` and `message_id`.
struct WorkItemRow(ItemRow);

impl FromRow<'_, PgRow> for WorkItemRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self(ItemRow {
            table: Some(decode_table(row)?),
            id: row.try_get("message_id")?,
        }))
    }
}

/// Decodes the `source_table` column.
pub(in crate::store) fn decode_table(row: &PgRow) -> Result<WorkTable, sqlx::Error> {
    let table: String = row.try_get("source_table")?;
    WorkTable::from_wh_name(&table).ok_or_else(|| sqlx::Error::ColumnDecode {
        index: "source_table".into(),
        source: "unknown work table".into(),
    })
}

impl FromRow<'_, PgRow> for WorkRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let decoded = Self {
            table: decode_table(row)?,
            message_id: row.try_get("message_id")?,
            stream_id: row.try_get("stream_id")?,
            message_type: row.try_get("message_type")?,
            destination: row.try_get("destination")?,
            handler_name: row.try_get("handler_name")?,
            perspective_name: row.try_get("perspective_name")?,
            event_id: row.try_get("event_id")?,
            status: MessageStatus::from_bits(row.try_get("status")?),
            attempts: row.try_get("attempts")?,
            failures: row.try_get("failures")?,
            error: row.try_get::<LossyText, _>("error")?.into(),
            failure_reason: row
                .try_get::<Option<i32>, _>("failure_reason")?
                .map(FailureReason::from_i32),
            instance_id: row.try_get("instance_id")?,
            lease_expiry: row.try_get("lease_expiry")?,
            scheduled_for: row.try_get("scheduled_for")?,
            created_at: row.try_get("created_at")?,
            processed_at: row.try_get("processed_at")?,
            partition_number: row.try_get("partition_number")?,
            coalesce_group: row.try_get("coalesce_group")?,
            at_most_once_schedule: row
                .try_get::<Option<Value>, _>("schedule")?
                .as_ref()
                .and_then(message::at_most_once_schedule),
            is_state_missing: row.try_get("state_missing")?,
            has_false_error: false,
            is_unstored: get_if_selected(row, "is_unstored")?,
            line: get_if_selected::<Option<String>>(row, "line")?
                .and_then(|name| name.parse().ok()),
            awaited_lock: get_if_selected(row, "awaited_lock")?,
            lets_followers_pass: get_if_selected(row, "lets_pass")?,
        };
        Ok(decoded.without_false_error())
    }
}

/// Reads a column that only the queries by id select.
fn get_if_selected<T>(row: &PgRow, column: &str) -> Result<T, sqlx::Error>
where
    T: Default + for<'r> Decode<'r, Postgres> + Type<Postgres>,
{
    match row.try_get(column) {
        Err(sqlx::Error::ColumnNotFound(_)) => Ok(T::default()),
        result => result,
    }
}
