//! Puts stored events into the inbox again, through the service's store (facts §18.10).

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;

queries! {
    // The deduplication rows are about to be deleted. They may be missing, so they can't serve as
    // locks.
    LOCK = ["
        SELECT pg_advisory_xact_lock(hashtext('whizbang-cli redelivery'), hashtext($service))::text"];

    // The store skips a message that it has seen, or whose finished row still awaits maintenance.
    FORGET = ["
        WITH finished AS (
            DELETE FROM wh_inbox AS i
            WHERE i.message_id = ANY ($ids)
              AND (SELECT s.processed_at FROM wh_inbox_state AS s
                   WHERE s.message_id = i.message_id) IS NOT NULL
        )
        DELETE FROM wh_message_deduplication AS k WHERE k.message_id = ANY ($ids)"],
        needs: ["wh_inbox_state", "wh_message_deduplication"];

    STORE = [include_str!("redelivery/store.sql")],
        needs: ["wh_event_body", "function store_inbox_messages"];
}

/// Waits for any other redelivery in this service, so that two can't both deliver an event.
pub async fn lock(tx: &mut AuditedTx<'_>) -> Result<()> {
    let lock = statement(LOCK).param("service", tx.capabilities().service.clone());
    tx.execute("wait for other redeliveries", lock).await?;
    Ok(())
}

/// Returns the events that the service has put into its inbox.
pub async fn store(
    tx: &mut AuditedTx<'_>,
    ids: &[Uuid],
    partition_count: i32,
) -> Result<BTreeSet<Uuid>> {
    let forget = statement(FORGET).param("ids", ids);
    tx.execute("remove the records of the last delivery", forget)
        .await?;

    let store = statement(STORE)
        .param("ids", ids)
        .param("partition_count", partition_count);
    tx.fetch_ids("put the events into the inbox", store).await
}
