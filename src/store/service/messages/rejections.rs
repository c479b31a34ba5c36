//! Looks for signs that RabbitMQ rejects the service's publishes (facts §18.9).

use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    FIND = [UNRESOLVED], needs: ["wh_dead_letters"];
}

/// Selects at most one message id, so that it can be a subquery.
pub(super) const UNRESOLVED: &str = include_str!("rejections/find.sql");

/// Finds a message whose error shows a rejection that may not have been fixed yet.
pub async fn find_unresolved(tx: &mut ReadTx<'_>) -> Result<Option<Uuid>> {
    let row = tx.fetch_optional("look for rejected publishes", query(tx));
    Ok(row.await?.map(|(id,)| id))
}

/// The query behind [`find_unresolved`], for prefetching.
pub fn query(tx: &ReadTx<'_>) -> Statement {
    let has_dead_letters = tx.capabilities().has_dead_letters();
    statement(if has_dead_letters { FIND } else { NOTHING })
}
