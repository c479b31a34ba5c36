//! Looks for signs that RabbitMQ rejects the service's publishes (facts §18.9).

use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    FIND = [include_str!("rejections/find.sql")], needs: ["wh_dead_letters"];
}

/// Finds a message whose error shows a rejection that may not have been fixed yet.
pub async fn find_unresolved(tx: &mut ReadTx<'_>) -> Result<Option<Uuid>> {
    let key = (FIND, Vec::new());
    let rows = tx.fetch_remembered("look for rejected publishes", key, query(tx));
    Ok(rows.await?.pop().map(|(id,)| id))
}

/// The query behind [`find_unresolved`], for prefetching.
pub fn query(tx: &ReadTx<'_>) -> Statement {
    let is_needed = tx.capabilities().has_dead_letters() && !tx.remembers(FIND, &[]);
    statement(if is_needed { FIND } else { NOTHING })
}
