//! Reads work rows with their context.

use std::collections::BTreeSet;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use super::delays;
use crate::domain::attempt_limit::RetryEnd;
use crate::domain::diagnosis::{EventState, ProjectionCursorState, RowFacts, StreamOwner};
use crate::domain::postponement::PostponementKind;
use crate::domain::row_wait::RowWait;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::{DecodedRow, ReadTx, decode_ids, decode_keyed};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::work_rows::waits::WaitRecords;
use crate::store::service::work_rows::{RowKey, parks, retry_ends};

queries! {
    ROWS_OUTBOX = [include_str!("rows/rows_outbox.sql")];
    ROWS_INBOX = [include_str!("rows/rows_inbox.sql")];
    ROWS_PERSPECTIVE = [include_str!("rows/rows_perspective.sql")];

    // Which of these ids are in more than one work table: a command about such a row has to name
    // its table.
    IN_SEVERAL_TABLES = ["
        SELECT asked.id
        FROM unnest($ids::uuid[]) AS asked (id)
        WHERE num_nonnulls(
            (SELECT true FROM outbox_rows AS o WHERE o.message_id = asked.id),
            (SELECT true FROM inbox_rows AS i WHERE i.message_id = asked.id),
            (SELECT true FROM perspective_rows AS p WHERE p.event_work_id = asked.id)
        ) > 1"];

    ROWS_OF_ANY_TABLE = [
        "(", include_str!("rows/rows_outbox.sql"),
        ") UNION ALL (", include_str!("rows/rows_inbox.sql"),
        ") UNION ALL (", include_str!("rows/rows_perspective.sql"), ")"
    ];
}

/// Reads work rows with their owner, event, cursor and, if the audit log is readable, the operation
/// that scheduled them.
///
/// A row's key is returned even if the row cannot be decoded. Pass `table` if all rows are known to
/// be in it; otherwise all three are searched.
pub async fn fetch_rows_with_context(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
) -> Result<Vec<(RowKey, DecodedRow<RowFacts>)>> {
    const ERROR_CONTEXT: &str = "read the rows";

    if ids.is_empty() {
        return Ok(Vec::new());
    }

    let [rows, in_several_tables, changed, held, owners] = tx
        .batch(ERROR_CONTEXT, rows_with_context_queries(tx, ids, table))
        .await?;
    let mut rows: Vec<(RowKey, DecodedRow<RowFacts>)> =
        decode_keyed(ERROR_CONTEXT, "message_id", &rows)?;

    let readable = Vec::from_iter(rows.iter().filter_map(|(_, it)| Some(&it.as_read()?.row)));
    let records = WaitRecords::fetch(tx, &readable, !changed.is_empty()).await?;
    let retry_ends = retry_ends::fetch(tx, &readable).await?;

    let in_several_tables: Vec<Uuid> = decode_ids(ERROR_CONTEXT, &in_several_tables)?;
    for (_, row) in &mut rows {
        let DecodedRow::Read(facts) = row else {
            continue;
        };
        facts.is_in_several_tables = in_several_tables.contains(&facts.row.message_id);

        facts.retry_end = retry_ends.of(&facts.row);
        facts.wait = records.wait_of(&facts.row, tx.now());
        let mut is_park = facts.wait.postponed_as() == Some(PostponementKind::Parked);
        if let Some(change) = records.last_schedule(&facts.row) {
            if change.is_in_effect(&facts.row) {
                is_park = change.is_park() && !change.keeps_timer() && !facts.wait.is_paused();
                facts.parked_by = change.is_park().then(|| change.to_parked_by());
                facts.earlier_parks = records.earlier_parks(&facts.row, tx.now());
            } else if change.was_lost(Some(&facts.row), tx.now()) {
                facts.lost_park = Some(change.to_parked_by());
                facts.lost_park_end = change.until;
            }
        }
        let has_stream = facts.row.stream_id.is_some_and(|stream| !stream.is_nil());
        facts.has_weak_park = is_park && has_stream && facts.row.lets_followers_pass;
    }
    delays::add_to_rows(&mut rows, &held, &owners)?;

    Ok(rows)
}

/// The queries behind [`fetch_rows_with_context`], for batching.
pub(super) fn rows_with_context_queries(
    tx: &ReadTx<'_>,
    ids: &[Uuid],
    table: Option<WorkTable>,
) -> [Statement; 5] {
    let sql = match table {
        Some(WorkTable::Outbox) => ROWS_OUTBOX,
        Some(WorkTable::Inbox) => ROWS_INBOX,
        Some(WorkTable::Perspective) => ROWS_PERSPECTIVE,
        None => ROWS_OF_ANY_TABLE,
    };

    [
        statement(sql).param("ids", ids),
        statement(IN_SEVERAL_TABLES).param("ids", ids),
        parks::changed_query(tx, ids),
        delays::held_query(tx, ids),
        delays::owners_query(tx, ids),
    ]
}

/// Returns the work table that all of `tables` name, or `None` if they name several or none.
pub(super) fn only_table<'t>(tables: impl Iterator<Item = &'t str>) -> Option<WorkTable> {
    let tables: BTreeSet<&str> = tables.collect();
    if tables.len() != 1 {
        return None;
    }
    WorkTable::from_wh_name(tables.first()?)
}

impl FromRow<'_, PgRow> for RowFacts {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let work = WorkRow::from_row(row)?;

        let event_missing: bool = row.try_get("event_missing")?;
        let stamped: Option<bool> = row.try_get("stamped")?;
        let event = if event_missing {
            EventState::Missing
        } else if row.try_get("body_missing")? {
            EventState::BodyMissing
        } else {
            match stamped {
                Some(false) => EventState::Unstamped,
                Some(true) => EventState::Present,
                None => EventState::None,
            }
        };

        let owner = match row.try_get::<Option<Uuid>, _>("owner_id")? {
            Some(instance_id) => Some(StreamOwner {
                instance_id,
                lease_expiry: row.try_get("owner_lease_expiry")?,
                is_connected: row.try_get("owner_connected")?,
            }),
            None => None,
        };

        let cursor = ProjectionCursorState {
            lock_instance_id: row.try_get("lock_instance_id")?,
            lock_expiry: row.try_get("lock_expiry")?,
            lock_reason: row.try_get("lock_reason")?,
            is_rewinding: row
                .try_get::<Option<bool>, _>("rewinding")?
                .unwrap_or(false),
            rewind_flagged_at: row.try_get("rewind_flagged_at")?,
        };

        Ok(Self {
            row: work,
            is_in_several_tables: false,
            claimed_at: row.try_get("claimed_at")?,
            is_idle_work: row.try_get("is_idle")?,
            owner,
            partition: None,
            stamp_deadline: None,
            event,
            cursor: Some(cursor),
            position: row.try_get("position")?,
            is_passed: row.try_get("is_passed")?,
            occurrence: None,
            wait: RowWait::default(),
            retry_end: RetryEnd::default(),
            parked_by: None,
            earlier_parks: Vec::new(),
            lost_park: None,
            lost_park_end: None,
            has_weak_park: false,
        })
    }
}
