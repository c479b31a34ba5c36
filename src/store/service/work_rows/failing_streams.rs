//! Finds the streams whose messages keep failing.

use uuid::Uuid;

use super::overview::{WorkCountsByTable, for_table};
use super::waits::WaitRecords;
use super::{by_id_query, parks};
use crate::domain::attempt_limit::PoisonThreshold;
use crate::domain::diagnosis::FailingStreams;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::postgres::read::{DecodedRow, ReadTx, decode_each};
use crate::store::service::fragments::{
    UNPROCESSED_INBOX, UNPROCESSED_OUTBOX, UNPROCESSED_PERSPECTIVE,
};

queries! {
    IN_OUTBOX = [UNPROCESSED_OUTBOX, WORST_ROWS];
    IN_INBOX = [UNPROCESSED_INBOX, WORST_ROWS];
    IN_PERSPECTIVE = [UNPROCESSED_PERSPECTIVE, WORST_ROWS];
}

const WORST_ROWS: &str = include_str!("failing_streams/worst_rows.sql");
const ERROR_CONTEXT: &str = "look for messages that keep failing";
/// How many streams of each table are examined.
const MAX_STREAMS: u16 = 100;

/// Leaves out the poison candidates. It sends no statement unless the counts show repeated failures.
pub async fn find(
    tx: &mut ReadTx<'_>,
    counts: &WorkCountsByTable,
    threshold: PoisonThreshold,
) -> Result<Option<FailingStreams>> {
    let mut ids = Vec::new();
    let mut is_sample = false;
    for (&table, _) in counts.iter().filter(|(_, counts)| counts.failing > 0) {
        let query = for_table(tx, table, [IN_OUTBOX, IN_INBOX, IN_PERSPECTIVE])
            .param("poison_tries", threshold.of(table))
            .param("max_streams", i32::from(MAX_STREAMS));
        let found: Vec<Uuid> = tx.fetch_ids(ERROR_CONTEXT, query).await?;
        is_sample |= found.len() == usize::from(MAX_STREAMS);
        ids.extend(found);
    }
    if ids.is_empty() {
        return Ok(None);
    }

    let queries = [by_id_query(&ids), parks::changed_query(tx, &ids)];
    let [rows, changed] = tx.batch(ERROR_CONTEXT, queries).await?;
    let rows: Vec<DecodedRow<WorkRow>> = decode_each(ERROR_CONTEXT, "message_id", &rows)?;
    let rows = Vec::from_iter(rows.iter().filter_map(DecodedRow::as_read));
    let records = WaitRecords::fetch(tx, &rows, !changed.is_empty()).await?;

    let with_start = |row| Some((records.wait_of(row, tx.now()).failing_since?, row));
    let failing = rows.into_iter().filter_map(with_start).collect();
    Ok(FailingStreams::detect(failing, is_sample))
}
