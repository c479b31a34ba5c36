//! Finds out what ends the retries of failing rows: the limit of attempts, or maintenance.

use super::overview::for_table;
use crate::domain::attempt_limit::{AttemptLimits, RetryEnds};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::Statement;
use crate::store::service::fragments::{
    UNPROCESSED_INBOX, UNPROCESSED_OUTBOX, UNPROCESSED_PERSPECTIVE,
};
use crate::store::service::service_settings;

queries! {
    PAST_LIMIT_OUTBOX = [UNPROCESSED_OUTBOX, PAST_LIMIT];
    PAST_LIMIT_INBOX = [UNPROCESSED_INBOX, PAST_LIMIT];
    PAST_LIMIT_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, PAST_LIMIT];
    WAS_PAST_LIMIT_OUTBOX = [UNPROCESSED_OUTBOX, WAS_PAST_LIMIT];
    WAS_PAST_LIMIT_INBOX = [UNPROCESSED_INBOX, WAS_PAST_LIMIT];
    WAS_PAST_LIMIT_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, WAS_PAST_LIMIT];
}

/// Tells whether a row that has failed more often than the limit allows disproves it. There is no
/// result unless such a row is in a back-off or in the audit log, because [`WAS_PAST_LIMIT`] can't
/// find another. Above five attempts, an index of the service covers this.
const PAST_LIMIT: &str = "
    SELECT EXISTS (SELECT FROM unprocessed AS w
                   WHERE is_retried_past_limit(w, w.message_id, w.tries, $last_try))
    WHERE EXISTS (
        SELECT FROM unprocessed AS w
        WHERE w.tries > $last_try::bigint AND CASE WHEN has_failed(w) THEN
            is_backing_off(w)
            OR EXISTS (SELECT FROM readable_items AS i WHERE i.message_id = w.message_id OFFSET 0)
        END
    )";

/// Finds a row that disproved the limit until a park or a retry replaced its back-off. This takes
/// much longer to plan.
const WAS_PAST_LIMIT: &str = "
    SELECT true FROM unprocessed AS w
    WHERE w.tries > $last_try::bigint AND CASE WHEN has_failed(w) THEN EXISTS (
        SELECT FROM schedule_changes AS change
        WHERE change.message_id = w.message_id
          AND change.service = current_setting('whizbang.service')
          AND change.tries_in_back_off > $last_try
        OFFSET 0
    ) END
    LIMIT 1";

/// Reads what ends the retries of these rows. It sends no statement unless one has been tried.
pub async fn fetch(tx: &mut ReadTx<'_>, rows: &[&WorkRow]) -> Result<RetryEnds> {
    let tried = rows.iter().filter(|row| row.tries() > 0);
    fetch_for_tables(tx, &Vec::from_iter(tried.map(|row| row.table))).await
}

pub async fn fetch_for_tables(tx: &mut ReadTx<'_>, tables: &[WorkTable]) -> Result<RetryEnds> {
    let limits = fetch_limits(tx, tables).await?;

    let schema = tx.capabilities();
    let is_readable = schema.can_read("wh_settings") || !schema.has_table("wh_settings");
    let has_no_end = limits.of(WorkTable::Inbox).max().is_none();
    let inbox_retention = if tables.contains(&WorkTable::Inbox) && has_no_end && is_readable {
        Some(service_settings::fetch_inbox_retention(tx).await?)
    } else {
        None
    };
    Ok(RetryEnds {
        limits,
        inbox_retention,
    })
}

/// Reads the limits that a change has to respect. It sends no statement unless a row has reached one.
pub async fn fetch_reached_limits(tx: &mut ReadTx<'_>, rows: &[&WorkRow]) -> Result<AttemptLimits> {
    let limits = tx.capabilities().attempt_limits();
    let at_limit = rows
        .iter()
        .filter(|row| limits.of(row.table).is_reached_by(row));
    fetch_limits(tx, &Vec::from_iter(at_limit.map(|row| row.table))).await
}

/// Tests the limits of `tables` against their rows. A search that isn't quick proves nothing.
pub async fn fetch_limits(tx: &mut ReadTx<'_>, tables: &[WorkTable]) -> Result<AttemptLimits> {
    let mut limits = tx.capabilities().attempt_limits();
    for table in WorkTable::ALL {
        let Some(query) = limit_query(tx, table).filter(|_| tables.contains(&table)) else {
            continue;
        };
        let is_disproved = match ask(tx, query).await? {
            Some(false) => ask(tx, history_query(tx, table)).await?,
            answer => answer,
        };
        if is_disproved == Some(true) {
            limits.set(table, limits.of(table).passed());
        }
    }
    Ok(limits)
}

/// The query that tests a table's limit, if it has one.
pub fn limit_query(tx: &ReadTx<'_>, table: WorkTable) -> Option<Statement> {
    let schema = tx.capabilities();
    schema.attempt_limits().of(table).max()?;
    let queries = [PAST_LIMIT_OUTBOX, PAST_LIMIT_INBOX, PAST_LIMIT_PERSPECTIVE];
    Some(for_table(tx, table, queries).param("last_try", schema.last_expected_try(table)))
}

fn history_query(tx: &ReadTx<'_>, table: WorkTable) -> Statement {
    let queries = [
        WAS_PAST_LIMIT_OUTBOX,
        WAS_PAST_LIMIT_INBOX,
        WAS_PAST_LIMIT_PERSPECTIVE,
    ];
    for_table(tx, table, queries).param("last_try", tx.capabilities().last_expected_try(table))
}

async fn ask(tx: &mut ReadTx<'_>, query: Statement) -> Result<Option<bool>> {
    let rows: Option<Vec<(bool,)>> = tx
        .fetch_if_quick("test the limit of attempts", query)
        .await?;
    Ok(rows.and_then(|rows| Some(rows.first()?.0)))
}
