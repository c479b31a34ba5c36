//! Looks up the type, the tenant and the payload of messages that are still stored.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    OF_WORK_ROWS = [include_str!("contents/work_rows.sql")];
    OF_EVENTS = ["
        SELECT e.event_id AS id, NULL::text AS queue,
               NULL::text AS message_type, e.scope ->> 't' AS tenant,
               NULL::uuid AS event_id, NULL::text AS event_type,
               CASE WHEN $with_payloads THEN e.event_data::text END AS payload
        FROM events AS e
        WHERE e.event_id = ANY ($ids)"];
    OF_DEAD_LETTERS = [include_str!("contents/dead_letters.sql")], needs: ["wh_dead_letters"];
}

#[derive(Clone, Debug, Default, FromRow)]
pub struct MessageContents {
    /// The id of the dead letter, the queued message or the stored event.
    pub id: Uuid,
    /// The name of its work table, if it is queued.
    pub queue: Option<String>,
    /// The message type, or the name of the projection.
    pub message_type: Option<String>,
    pub tenant: Option<String>,
    /// The event of a projection item.
    pub event_id: Option<Uuid>,
    pub event_type: Option<String>,
    /// The unredacted JSON, if it was requested and is still stored.
    pub payload: Option<String>,
}

/// Finds the dead letters, queued messages and stored events that have these ids.
pub async fn fetch(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    with_payloads: bool,
) -> Result<Vec<MessageContents>> {
    let mut found = Vec::new();
    for query in [OF_DEAD_LETTERS, OF_WORK_ROWS, OF_EVENTS] {
        let find = statement(query)
            .param("ids", ids)
            .param("with_payloads", with_payloads);
        found.append(&mut tx.fetch_all("look up the messages", find).await?);
    }
    Ok(found)
}

/// Like [`fetch`] without payloads, for ids whose kind is known.
pub async fn fetch_by_id(
    tx: &mut ReadTx<'_>,
    dead_letters: &[Uuid],
    work_rows: &[Uuid],
) -> Result<BTreeMap<Uuid, MessageContents>> {
    let mut found: Vec<MessageContents> = Vec::new();
    for (query, ids) in [(OF_DEAD_LETTERS, dead_letters), (OF_WORK_ROWS, work_rows)] {
        if !ids.is_empty() {
            let find = statement(query).param("ids", ids);
            let find = find.param("with_payloads", false);
            found.append(&mut tx.fetch_all("look up the messages", find).await?);
        }
    }
    Ok(found.into_iter().map(|it| (it.id, it)).collect())
}
