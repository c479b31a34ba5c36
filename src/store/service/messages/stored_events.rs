//! Reads stored events in bulk.

use sqlx::FromRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::trace::StoredEvent;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    DELIVERIES = [include_str!("stored_events/deliveries.sql")],
        needs: ["wh_dead_letters", "wh_message_deduplication"];
}

/// What the service's tables say about the deliveries of a message.
#[derive(Clone, Debug, FromRow)]
pub struct EventDelivery {
    pub id: Uuid,
    /// `None` unless it is a stored event.
    pub stream_id: Option<Uuid>,
    pub has_body: bool,
    pub was_received: bool,
    /// Whether it waits in the inbox, or for a lock.
    pub is_queued: bool,
    /// Its newest dead letter from the inbox or the broker that hasn't been recovered.
    pub dead_letter_id: Option<Uuid>,
    pub redelivered_at: Option<Instant>,
    /// The last time at which it is known to have been on its way to its receptors.
    pub delivered_at: Option<Instant>,
}

/// Returns an entry for each id, in order.
pub async fn fetch_deliveries(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<EventDelivery>> {
    let service = tx.capabilities().service.clone();
    let query = statement(DELIVERIES)
        .param("ids", ids)
        .param("service", service);
    tx.fetch_all("read the events", query).await
}

/// Reads the events that have these ids.
pub async fn fetch(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<StoredEvent>> {
    let query = statement(super::other_tables::EVENTS).param("events", ids);
    tx.fetch_all("read the events", query).await
}
