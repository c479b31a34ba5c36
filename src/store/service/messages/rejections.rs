//! Looks for signs that RabbitMQ rejects the service's publishes (facts §18.9).

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::domain::rejection::{ParkedRejection, Rejection};
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    FIND = [include_str!("rejections/find.sql")], needs: ["wh_dead_letters"];
    PARKED = [include_str!("rejections/parked.sql")], needs: ["wh_dead_letters"];
    STREAMS_WITH_LETTERS = ["
        SELECT DISTINCT d.stream_id AS id FROM wh_dead_letters AS d
        WHERE d.stream_id = ANY ($streams) AND d.source_table = 'wh_outbox'
          AND is_open(d) AND stands_for_message(d) AND NOT is_back_in_queue(d)"],
        needs: ["wh_dead_letters"];
}

columns!(Rejection {
    message_id,
    is_dead_letter,
    is_old_park
});
columns!(ParkedRejection {
    message_id,
    stream_id,
    protected_by,
    dead_letter_ids,
    withheld_letter_id
});

/// Finds a message whose error shows a rejection that may not have been fixed yet.
pub async fn find_unresolved(tx: &mut ReadTx<'_>) -> Result<Option<Rejection>> {
    let key = (FIND, Vec::new());
    let rows = tx.fetch_remembered("look for rejected publishes", key, query(tx));
    Ok(rows.await?.pop())
}

/// The query behind [`find_unresolved`], for prefetching.
pub fn query(tx: &ReadTx<'_>) -> Statement {
    let is_needed = tx.capabilities().has_dead_letters() && !tx.remembers(FIND, &[]);
    statement(if is_needed { FIND } else { NOTHING })
}

/// Lists the parked rows that have such an error, oldest first.
pub async fn fetch_parked(tx: &mut ReadTx<'_>) -> Result<Vec<ParkedRejection>> {
    let capabilities = tx.capabilities();

    let query = statement_if(capabilities.has_dead_letters(), PARKED)
        .param("service", capabilities.service.clone());
    tx.fetch_all("read the parked messages", query).await
}

/// Finds which of these streams have an outbox dead letter that has yet to be sent.
pub async fn find_streams_with_letters(
    tx: &mut ReadTx<'_>,
    streams: Vec<Uuid>,
) -> Result<BTreeSet<Uuid>> {
    if streams.is_empty() || !tx.capabilities().has_dead_letters() {
        return Ok(BTreeSet::new());
    }
    let query = statement(STREAMS_WITH_LETTERS).param("streams", streams);
    tx.fetch_ids("look for dead letters in the streams", query)
        .await
}
