//! Causes of delay outside a message's stream: events without a commit sequence, partitions without
//! an owner, instances that claim nothing (facts §4), and a broker that is down. Each query is
//! empty, and so free, if the schema lacks the feature.

use std::collections::BTreeMap;

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::diagnosis::{
    HeldBackMessages, IdleInstance, OperatingMode, OwnedPartitions, PartitionOwner, RowFacts,
    ServiceCircumstances, UnsentMessages,
};
use crate::error::Result;
use crate::store::postgres::read::{DecodedRow, ReadTx, columns, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::health::instances;
use crate::store::service::work_rows::RowKey;

queries! {
    // Counts outbox messages held back too long for their event's commit sequence (facts §4), and
    // returns the earliest. The only symptom in the rows is a rising attempt count. An index covers
    // the few events without a sequence.
    UNSTAMPED = ["
        SELECT count(*) AS count,
               (array_agg(w.message_id ORDER BY outbox_order_columns(w)))[1] AS first
        FROM wh_event_store AS e
        JOIN outbox_rows AS w ON w.message_id = e.event_id
        WHERE e.commit_sequence IS NULL AND w.processed_at IS NULL AND w.sequence_hold_until > now()
          AND w.created_at < now() - interval '60 seconds'"],
        needs: ["wh_outbox.sequence_hold_until", "wh_event_store.commit_sequence"];

    UNSENT = [include_str!("delays/unsent.sql")];

    OPERATING_MODE = [include_str!("delays/operating_mode.sql")];

    PARTITIONS = [include_str!("delays/partitions.sql")],
        needs: ["wh_partition_ownership", "wh_settings"];

    // Lists the instances that the service gives no work, whether or not they are alive
    // (facts §1.7).
    IDLE = ["
        SELECT i.instance_id, i.lifecycle_phase::text AS phase, i.startup_stage::int AS stage
        FROM wh_service_instances AS i
        WHERE NOT wh_instance_may_claim(i)"],
        needs: ["function wh_instance_may_claim"];

    // Whether the partition map allows claims. It only matters in map mode (facts §1.19).
    STREAMS_MAP_IS_VALID = ["
        SELECT CASE WHEN uses_partition_map() THEN wh_partition_map_is_valid()
            ELSE true END AS valid"],
        needs: ["wh_settings", "function wh_partition_map_is_valid"];

    // Reads the hold deadline of outbox messages whose events have no commit sequence yet
    // (facts §4).
    HELD = ["
        SELECT w.message_id AS id, w.sequence_hold_until AS until
        FROM outbox_rows AS w
        JOIN wh_event_store AS e ON e.event_id = w.message_id
        WHERE w.message_id = ANY ($ids) AND w.sequence_hold_until > now()
          AND e.commit_sequence IS NULL"],
        needs: ["wh_outbox.sequence_hold_until", "wh_event_store.commit_sequence"];

    PARTITION_OWNERS = [include_str!("delays/partition_owners.sql")],
        needs: ["wh_partition_ownership", "wh_settings", "wh_inbox_state"];
}

pub(super) const ERROR_CONTEXT: &str = "check why messages are waiting";

pub(in crate::store) const MAY_CLAIM_FUNCTION: &str = "wh_instance_may_claim";
pub(in crate::store) const MAP_IS_VALID_FUNCTION: &str = "wh_partition_map_is_valid";

columns!(IdleInstance {
    instance_id,
    phase,
    stage
});
columns!(HeldBackMessages { count, first });
columns!(OperatingMode {
    name,
    actor,
    reason
});
columns!(UnsentMessages {
    instance_id,
    message_count,
    is_sample,
    stream_count,
    reclaimed_stream_count,
    oldest_id,
    oldest_due_at,
    has_unclaimed_rows
});
columns!(OwnedPartitions {
    instance_id,
    count,
    first,
    overdue
});

fn has_partition_owners(tx: &ReadTx<'_>) -> bool {
    let capabilities = tx.capabilities();
    capabilities.can_read("wh_partition_ownership")
        && capabilities.has_table("wh_settings")
        && capabilities.has_split_inbox()
}

/// Whether any message of the service waits for its commit sequence, or the schema has a map of
/// partition owners.
pub async fn are_possible(tx: &mut ReadTx<'_>) -> Result<bool> {
    if has_partition_owners(tx) {
        return Ok(true);
    }
    if !tx.capabilities().holds_messages_for_sequence() {
        return Ok(false);
    }

    let [unstamped] = tx.batch(ERROR_CONTEXT, [unstamped_query(tx)]).await?;
    Ok(read::<HeldBackMessages>(ERROR_CONTEXT, &unstamped)?
        .iter()
        .any(|held| held.first.is_some()))
}

/// The query for the outbox messages that wait for their events' commit sequence, as a
/// [`HeldBackMessages`].
pub(super) fn unstamped_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.capabilities().holds_messages_for_sequence(), UNSTAMPED)
}

/// The queries behind [`look_for_outage`], for prefetching.
pub fn outage_queries(tx: &ReadTx<'_>) -> [Statement; 2] {
    const SAMPLE_ROWS: i32 = 1_000;
    [
        statement(UNSENT).param("max_rows", SAMPLE_ROWS),
        unstamped_query(tx),
    ]
}

/// Adds to the circumstances whether the broker seems to be down. They are read without this, so
/// that the instances are known even if the outbox is locked.
pub async fn look_for_outage(
    tx: &mut ReadTx<'_>,
    circumstances: &mut ServiceCircumstances,
) -> Result<()> {
    const OUTAGE_CONTEXT: &str = "check whether the outbox is being sent";

    tx.prefetch(OUTAGE_CONTEXT, outage_queries(tx).into()).await;
    let [unsent, unstamped] = tx.batch(OUTAGE_CONTEXT, outage_queries(tx)).await?;
    circumstances.unstamped = read(ERROR_CONTEXT, &unstamped)?.pop().unwrap_or_default();

    let unsent: Vec<UnsentMessages> = read(ERROR_CONTEXT, &unsent)?;
    if !unsent.is_empty() {
        let mode = fetch_operating_mode(tx, circumstances).await?;
        circumstances.diagnose_unsent(unsent, mode);
    }
    Ok(())
}

/// Returns `None` if the mode is the normal one, or if the role can't read it.
pub(super) async fn fetch_operating_mode(
    tx: &mut ReadTx<'_>,
    circumstances: &ServiceCircumstances,
) -> Result<Option<OperatingMode>> {
    if !tx.can_check("wh_operating_state") {
        return Ok(None);
    }
    let query =
        statement(OPERATING_MODE).param("live_instances", circumstances.live_instance_ids());
    tx.fetch_optional("read the operating mode", query).await
}

/// Like [`look_for_outage`], for a report that is still useful if the search times out.
pub async fn try_to_look_for_outage(
    tx: &mut ReadTx<'_>,
    circumstances: &mut ServiceCircumstances,
) -> Result<()> {
    tx.skip_on_timeout(async |tx| look_for_outage(tx, circumstances).await)
        .await
}

/// The query for the owners of the partitions, as [`OwnedPartitions`].
pub(super) fn partitions_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(has_partition_owners(tx), PARTITIONS)
}

/// The queries for conditions that keep live instances from claiming work. See
/// [`add_claim_results`].
pub(super) fn claim_queries(tx: &ReadTx<'_>) -> [Statement; 2] {
    let has_map = tx.can_call(MAP_IS_VALID_FUNCTION)
        && tx.can_check("wh_published_partition_assignment")
        && tx.can_check("wh_settings");
    [
        statement_if(tx.can_call(MAY_CLAIM_FUNCTION), IDLE),
        statement_if(has_map, STREAMS_MAP_IS_VALID),
    ]
}

/// Whether any instance is alive and may claim work.
pub async fn may_any_instance_claim(tx: &mut ReadTx<'_>) -> Result<bool> {
    Ok(fetch_working_since(tx).await?.is_some())
}

/// When the oldest instance that is alive and may claim work has started, if there is one.
pub async fn fetch_working_since(tx: &mut ReadTx<'_>) -> Result<Option<Instant>> {
    let mut claimers = instances::list(tx).await?;
    let idle = statement_if(tx.can_call(MAY_CLAIM_FUNCTION), IDLE);
    let idle: Vec<IdleInstance> = tx.fetch_all(ERROR_CONTEXT, idle).await?;
    claimers.retain(|it| it.live && idle.iter().all(|idle| idle.instance_id != it.instance_id));
    Ok(claimers.iter().map(|instance| instance.started_at).min())
}

#[derive(FromRow)]
struct MapRow {
    valid: bool,
}

/// Adds the results of [`claim_queries`] to the circumstances.
pub(super) fn add_claim_results(
    circumstances: &mut ServiceCircumstances,
    idle: &[PgRow],
    map: &[PgRow],
) -> Result<()> {
    circumstances.idle_instances = read(ERROR_CONTEXT, idle)?;
    circumstances.partition_map_valid = read::<MapRow>(ERROR_CONTEXT, map)?
        .pop()
        .map(|map| map.valid);
    Ok(())
}

/// The query for how long outbox messages wait for their events' commit sequence. See
/// [`add_to_rows`].
pub(super) fn held_query(tx: &ReadTx<'_>, ids: &[Uuid]) -> Statement {
    statement_if(tx.capabilities().holds_messages_for_sequence(), HELD).param("ids", ids)
}

/// The query for the owners of these rows' partitions. See [`add_to_rows`].
pub(super) fn owners_query(tx: &ReadTx<'_>, ids: &[Uuid]) -> Statement {
    statement_if(has_partition_owners(tx), PARTITION_OWNERS).param("ids", ids)
}

#[derive(FromRow)]
struct HoldRow {
    id: Uuid,
    until: Instant,
}

#[derive(FromRow)]
struct PartitionOwnerRow {
    id: Uuid,
    instance_id: Option<Uuid>,
    handover_deadline: Option<Instant>,
}

/// Adds the results of [`held_query`] and [`owners_query`] to the rows.
pub(super) fn add_to_rows(
    rows: &mut [(RowKey, DecodedRow<RowFacts>)],
    held: &[PgRow],
    owners: &[PgRow],
) -> Result<()> {
    let held: BTreeMap<Uuid, Instant> = read::<HoldRow>(ERROR_CONTEXT, held)?
        .into_iter()
        .map(|held| (held.id, held.until))
        .collect();

    let mut owner_by_message = BTreeMap::new();
    for row in read::<PartitionOwnerRow>(ERROR_CONTEXT, owners)? {
        let owner = PartitionOwner {
            instance_id: row.instance_id,
            handover_deadline: row.handover_deadline,
        };
        owner_by_message.insert(row.id, owner);
    }

    for (key, row) in rows {
        if let DecodedRow::Read(facts) = row {
            facts.stamp_deadline = held.get(&key.message_id).copied();
            facts.partition = owner_by_message.get(&key.message_id).copied();
        }
    }

    Ok(())
}
