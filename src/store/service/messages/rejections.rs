//! Looks for signs that RabbitMQ rejects the service's publishes (facts §18.9).

use crate::domain::rejection::{ParkedRejection, Rejection};
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{ReadTx, columns};
use crate::store::postgres::statement::{Statement, statement, statement_if};

queries! {
    FIND = [include_str!("rejections/find.sql")], needs: ["wh_dead_letters"];
    PARKED = [include_str!("rejections/parked.sql")], needs: ["wh_dead_letters"];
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
    has_withheld_letter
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
