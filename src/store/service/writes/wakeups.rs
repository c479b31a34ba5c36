//! Wakes the service's instances so that a change takes effect before their next poll (facts §5).
//!
//! Our own notifications are part of the transaction, so they are delivered only if it commits. The
//! service's functions and triggers may only queue theirs, which we send after the commit.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{decode_ids, read};
use crate::store::postgres::session::StoreTimeouts;
use crate::store::postgres::statement::{statement, statement_if};
use crate::store::service::health::instances;

queries! {
    // Notifies the owner of each stream when the transaction commits, and returns the owners.
    OWNERS = ["
        SELECT a.assigned_instance_id, pg_notify('wh_work_i_' || a.assigned_instance_id, $payload)
        FROM wh_active_streams AS a
        WHERE a.stream_id = ANY ($streams::uuid[]) AND a.assigned_instance_id IS NOT NULL"];

    // Returns a row if the service assigns work by its partition map.
    BY_MAP = ["
        SELECT true WHERE uses_partition_map()"],
        needs: ["wh_settings"];

    // Sends all queued notifications, whoever queued them. One call is enough, because others send
    // those queued later.
    QUEUED = ["SELECT ring_doorbells(10000)"], needs: ["function ring_doorbells"];

    // Notifies these instances when the transaction commits.
    INSTANCES = ["
        SELECT pg_notify('wh_work_i_' || instance_id, $payload)
        FROM unnest($instances::uuid[]) AS instance (instance_id)"];
}

/// The notification payload that makes instances look for due dead letters.
pub const DEAD_LETTER_PAYLOAD: &str = "deadletter";

/// Wakes the owners of these streams. Wakes every live instance if a row has no stream (`None`), a
/// stream has no live owner, or the service assigns partitions instead of streams.
pub async fn wake_for_work(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    streams: &[Option<Uuid>],
) -> Result<()> {
    let stream_ids: BTreeSet<Uuid> = streams.iter().copied().flatten().collect();
    let stream_ids: Vec<Uuid> = stream_ids.into_iter().collect();
    let error_context = "notify the stream owners";
    let owners = statement(OWNERS)
        .param("payload", table.name())
        .param("streams", &stream_ids);

    // With a partition map, a stream only records who claimed it last (facts §1.6).
    let may_have_map = tx.capabilities().has_table("wh_partition_ownership");
    let by_map = statement_if(may_have_map, BY_MAP);
    let instances = instances::list_query(tx).with_error_context(instances::ERROR_CONTEXT);
    let [instances, owners, by_map] = tx.batch(error_context, [instances, owners, by_map]).await?;

    let live: Vec<Uuid> =
        instances::live_ids(read(instances::ERROR_CONTEXT, &instances)?).collect();
    if live.is_empty() {
        return Ok(());
    }

    let owners: Vec<Uuid> = decode_ids(error_context, &owners)?;
    let all_owned =
        owners.len() == stream_ids.len() && owners.iter().all(|owner| live.contains(owner));
    if streams.iter().all(Option::is_some) && all_owned && by_map.is_empty() {
        return Ok(());
    }

    notify(tx, table.name(), &live).await
}

/// Wakes every live instance.
pub async fn wake_all(tx: &mut AuditedTx<'_>, payload: &'static str) -> Result<()> {
    let live: Vec<Uuid> = instances::fetch_live_ids(tx).await?.into_iter().collect();
    notify(tx, payload, &live).await
}

/// Sends the notifications that the service's functions queued in a committed transaction. Errors
/// are ignored, because the change succeeded and the next call by any instance sends them.
pub(in crate::store) async fn send_queued(committed: &mut AuditedTx<'_>, timeouts: StoreTimeouts) {
    if committed.capabilities().has_function("ring_doorbells") {
        committed.requeue_settings(timeouts);
        let _ = committed
            .batch("send the queued notifications", [statement(QUEUED)])
            .await;
    }
}

async fn notify(tx: &mut AuditedTx<'_>, payload: &'static str, instances: &[Uuid]) -> Result<()> {
    let notify = statement(INSTANCES)
        .param("payload", payload)
        .param("instances", instances.to_vec());
    tx.enqueue("notify the instances", notify).await
}
