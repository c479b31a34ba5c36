//! Message bodies as stored. They are fetched only on request, as the text of the jsonb, and never
//! parsed here.

use sqlx::FromRow;
use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    // Reads the stored body of a waiting message.
    WORK_BODIES = ["
        SELECT w.message_id AS id, w.event_data::text AS body, w.metadata::text AS metadata,
               nullif(w.scope, 'null')::text AS scope
        FROM outbox_rows AS w WHERE w.message_id = $message
        UNION ALL
        SELECT w.message_id, w.event_data::text, w.metadata::text, nullif(w.scope, 'null')::text
        FROM inbox_rows AS w WHERE w.message_id = $message"],
        needs: ["wh_outbox.event_data", "wh_inbox.event_data"];

    // The body of a stored event.
    EVENT_BODY = ["
        SELECT e.event_id AS id, e.event_data::text AS body, e.metadata::text AS metadata,
               nullif(e.scope, 'null')::text AS scope
        FROM events AS e
        WHERE e.event_id = $event"];
}

#[derive(Clone, Debug, Default, FromRow)]
pub struct StoredBody {
    /// The message, the event or the dead letter.
    pub id: Uuid,
    /// The message's event_data, or the envelope of a dead letter.
    pub body: Option<String>,
    pub metadata: Option<String>,
    /// The tenant and user.
    pub scope: Option<String>,
}

/// Reads a message's body from the outbox and the inbox. The message may be in both.
pub async fn fetch_from_work_rows(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Vec<StoredBody>> {
    let find = statement(WORK_BODIES).param("message", id);
    tx.fetch_all("read the body", find).await
}

/// Reads the body of a stored event. The text is missing if the body was reaped (facts §1.8).
pub async fn fetch_from_event(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<StoredBody>> {
    tx.fetch_optional(
        "read the event body",
        statement(EVENT_BODY).param("event", id),
    )
    .await
}
