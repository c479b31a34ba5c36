//! Message bodies as stored. They are fetched only on request, as the text of the jsonb, and never parsed here.

use sqlx::FromRow;
use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

#[derive(Clone, Debug, Default, FromRow)]
pub struct StoredBody {
    /// The message, the event or the dead letter.
    pub id: Uuid,
    /// event_data, or the envelope of a dead letter.
    pub body: Option<String>,
    pub metadata: Option<String>,
    /// The tenant and user.
    pub scope: Option<String>,
}

pub async fn of_work_rows(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Vec<StoredBody>> {
    let find = statement(sql!("service/messages/work_bodies.sql")).bind(id);
    tx.rows("read the body", find).await
}

/// Reads the body of a stored event. The text is missing if the body was reaped (facts §1.8).
pub async fn of_event(tx: &mut ReadTx<'_>, id: Uuid) -> Result<Option<StoredBody>> {
    tx.optional("read the body of the event", statement(sql!("service/messages/event_body.sql")).bind(id))
        .await
}
