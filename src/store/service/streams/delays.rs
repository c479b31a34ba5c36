//! Causes of delay outside a message's stream: events without a commit sequence, partitions without
//! an owner, and instances that claim nothing (facts §4). Each query is empty, and so free, if the
//! schema lacks the feature.

use std::collections::BTreeMap;

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::diagnosis::{
    Circumstances, HeldBack, IdleInstance, PartitionOwner, Partitions, RowFacts,
};
use crate::error::Result;
use crate::store::postgres::query::NOTHING;
use crate::store::postgres::read::{Decoded, ReadTx, columns, read};
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::work_rows::RowKey;

queries! {
    // Counts outbox messages held back too long for their event's commit sequence (facts §4), and
    // returns the earliest. The only symptom in the rows is a rising attempt count. An index covers
    // the few events without a sequence.
    UNSTAMPED = ["
        SELECT count(*) AS count, (array_agg(w.message_id ORDER BY w.created_at, w.message_id))[1] AS first
        FROM wh_event_store AS e
        JOIN outbox_rows AS w ON w.message_id = e.event_id
        WHERE e.commit_sequence IS NULL AND w.processed_at IS NULL AND w.sequence_hold_until > now()
          AND w.created_at < now() - interval '60 seconds'"],
        needs: ["wh_outbox.sequence_hold_until", "wh_event_store.commit_sequence"];

    PARTITIONS = [include_str!("delays/partitions.sql")], needs: ["wh_partition_ownership", "wh_settings"];

    // Lists the instances that the service gives no work, whether or not they are alive
    // (facts §1.7).
    IDLE = ["
        SELECT i.instance_id, i.lifecycle_phase::text AS phase, i.startup_stage::int AS stage
        FROM wh_service_instances AS i
        WHERE NOT wh_instance_may_claim(i)"],
        needs: ["function wh_instance_may_claim"];

    // Whether the partition map allows claims. It only matters in map mode (facts §1.19).
    STREAMS_MAP_IS_VALID = ["
        SELECT CASE WHEN EXISTS (
                   SELECT FROM wh_settings AS s WHERE s.setting_key = 'partition_ownership_mode' AND s.setting_value = 'map'
               ) THEN wh_partition_map_is_valid() ELSE true END AS valid"],
        needs: ["wh_settings", "function wh_partition_map_is_valid"];

    // Reads the hold deadline of outbox messages whose events have no commit sequence yet
    // (facts §4). $1 ids
    HELD = ["
        SELECT w.message_id AS id, w.sequence_hold_until AS until
        FROM outbox_rows AS w
        JOIN wh_event_store AS e ON e.event_id = w.message_id
        WHERE w.message_id = ANY ($1) AND w.sequence_hold_until > now() AND e.commit_sequence IS NULL"],
        needs: ["wh_outbox.sequence_hold_until", "wh_event_store.commit_sequence"];

    PARTITION_OWNERS = [include_str!("delays/partition_owners.sql")],
        needs: ["wh_partition_ownership", "wh_settings", "wh_inbox_state"];
}

pub(super) const DOING: &str = "check why messages are waiting";

pub(in crate::store) const MAY_CLAIM: &str = "wh_instance_may_claim";
pub(in crate::store) const MAP_IS_VALID: &str = "wh_partition_map_is_valid";

columns!(IdleInstance {
    instance_id,
    phase,
    stage
});
columns!(HeldBack { count, first });
columns!(Partitions {
    instance_id,
    count,
    first,
    overdue
});

fn stamps(tx: &ReadTx<'_>) -> bool {
    let has = tx.capabilities();
    has.column("wh_outbox", "sequence_hold_until")
        && has.column("wh_event_store", "commit_sequence")
}

fn maps(tx: &ReadTx<'_>) -> bool {
    let has = tx.capabilities();
    has.reads("wh_partition_ownership") && has.table("wh_settings") && has.split_inbox()
}

/// Whether any message of the service waits for its commit sequence, or the schema has a map of
/// partition owners.
pub async fn are_possible(tx: &mut ReadTx<'_>) -> Result<bool> {
    if maps(tx) || !stamps(tx) {
        return Ok(maps(tx));
    }
    let [unstamped] = tx.batch(DOING, [unstamped(tx)]).await?;
    Ok(read::<HeldBack>(DOING, &unstamped)?
        .iter()
        .any(|held| held.first.is_some()))
}

/// Asks for the outbox messages of the service that wait until their events are stamped: a
/// [`HeldBack`].
pub(super) fn unstamped(tx: &ReadTx<'_>) -> Statement {
    statement(if stamps(tx) { UNSTAMPED } else { NOTHING })
}

/// Asks who owns the partitions: [`Partitions`].
pub(super) fn partitions(tx: &ReadTx<'_>) -> Statement {
    statement(if maps(tx) { PARTITIONS } else { NOTHING })
}

/// Asks what keeps live instances from claiming work; see [`add_claims`].
pub(super) fn claims(tx: &ReadTx<'_>) -> [Statement; 2] {
    let has_map = tx.can_call(MAP_IS_VALID)
        && tx.can_check("wh_published_partition_assignment")
        && tx.can_check("wh_settings");
    [
        statement(if tx.can_call(MAY_CLAIM) {
            IDLE
        } else {
            NOTHING
        }),
        statement(if has_map {
            STREAMS_MAP_IS_VALID
        } else {
            NOTHING
        }),
    ]
}

#[derive(FromRow)]
struct MapRow {
    valid: bool,
}

/// Adds the results of [`claims`] to the circumstances.
pub(super) fn add_claims(around: &mut Circumstances, idle: &[PgRow], map: &[PgRow]) -> Result<()> {
    around.idle_instances = read(DOING, idle)?;
    around.partition_map_valid = read::<MapRow>(DOING, map)?.pop().map(|map| map.valid);
    Ok(())
}

/// Asks until when outbox messages wait for their events to be stamped; see [`add`].
pub(super) fn held(tx: &ReadTx<'_>, ids: &[Uuid]) -> Statement {
    statement(if stamps(tx) { HELD } else { NOTHING }).bind(ids)
}

/// Asks who owns the partitions of rows; see [`add`].
pub(super) fn owners(tx: &ReadTx<'_>, ids: &[Uuid]) -> Statement {
    statement(if maps(tx) { PARTITION_OWNERS } else { NOTHING }).bind(ids)
}

#[derive(FromRow)]
struct HoldRow {
    id: Uuid,
    until: Instant,
}

#[derive(FromRow)]
struct OwnerRow {
    id: Uuid,
    instance_id: Option<Uuid>,
    handover_deadline: Option<Instant>,
}

/// Adds the results of [`held`] and [`owners`] to the rows.
pub(super) fn add(
    rows: &mut [(RowKey, Decoded<RowFacts>)],
    held: &[PgRow],
    owners: &[PgRow],
) -> Result<()> {
    let held: BTreeMap<Uuid, Instant> = read::<HoldRow>(DOING, held)?
        .into_iter()
        .map(|held| (held.id, held.until))
        .collect();

    let owner = |owned: OwnerRow| {
        let OwnerRow {
            id,
            instance_id,
            handover_deadline,
        } = owned;

        (
            id,
            PartitionOwner {
                instance_id,
                handover_deadline,
            },
        )
    };

    let owners: BTreeMap<Uuid, PartitionOwner> =
        read(DOING, owners)?.into_iter().map(owner).collect();
    for (key, row) in rows {
        if let Decoded::Read(facts) = row {
            facts.held_until = held.get(&key.message_id).copied();
            facts.partition = owners.get(&key.message_id).copied();
        }
    }

    Ok(())
}
