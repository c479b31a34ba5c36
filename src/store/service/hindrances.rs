//! Causes of delay outside a message's stream: events without a commit sequence, partitions without an owner, and
//! instances that claim nothing (facts §4). Each query is empty, and so free, if the schema lacks the feature.

use std::collections::BTreeMap;

use sqlx::FromRow;
use sqlx::postgres::PgRow;
use uuid::Uuid;

use super::work_rows::RowKey;
use crate::domain::diagnosis::{Circumstances, HeldBack, IdleInstance, PartitionOwner, Partitions, RowFacts};
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{Decoded, ReadTx, columns, read};

pub(super) const DOING: &str = "look for what keeps messages waiting";

pub(super) const MAY_CLAIM: &str = "wh_instance_may_claim";
pub(super) const MAP_IS_VALID: &str = "wh_partition_map_is_valid";

columns!(IdleInstance { instance_id, phase, stage });
columns!(HeldBack { count, first });
columns!(Partitions { instance_id, count, first, overdue });

fn stamps(tx: &ReadTx<'_>) -> bool {
    let has = tx.capabilities();
    has.column("wh_outbox", "sequence_hold_until") && has.column("wh_event_store", "commit_sequence")
}

fn maps(tx: &ReadTx<'_>) -> bool {
    let has = tx.capabilities();
    has.reads("wh_partition_ownership") && has.table("wh_settings") && has.split_inbox()
}

/// Whether any message of the service waits for its commit sequence, or the schema has a map of partition owners.
pub async fn are_possible(tx: &mut ReadTx<'_>) -> Result<bool> {
    if maps(tx) || !stamps(tx) {
        return Ok(maps(tx));
    }
    let [unstamped] = tx.batch(DOING, [unstamped(tx)]).await?;
    Ok(read::<HeldBack>(DOING, &unstamped)?.iter().any(|held| held.first.is_some()))
}

/// Asks for the outbox messages of the service that wait until their events are stamped: a [`HeldBack`].
pub(super) fn unstamped(tx: &ReadTx<'_>) -> Inline {
    Inline::new(if stamps(tx) { sql!("service/streams/unstamped.sql") } else { "" })
}

/// Asks who owns the partitions: [`Partitions`].
pub(super) fn partitions(tx: &ReadTx<'_>) -> Inline {
    Inline::new(if maps(tx) { sql!("service/streams/partitions.sql") } else { "" })
}

/// Asks what keeps live instances from claiming work; see [`add_claims`].
pub(super) fn claims(tx: &ReadTx<'_>) -> [Inline; 2] {
    let has_map = tx.can_call(MAP_IS_VALID)
        && tx.can_check("wh_published_partition_assignment")
        && tx.can_check("wh_settings");
    [
        Inline::new(if tx.can_call(MAY_CLAIM) { sql!("service/instances/idle.sql") } else { "" }),
        Inline::new(if has_map { sql!("service/streams/map_is_valid.sql") } else { "" }),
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
pub(super) fn held(tx: &ReadTx<'_>, ids: &[Uuid]) -> Inline {
    Inline::new(if stamps(tx) { sql!("service/streams/held.sql") } else { "" }).ids(ids)
}

/// Asks who owns the partitions of rows; see [`add`].
pub(super) fn owners(tx: &ReadTx<'_>, ids: &[Uuid]) -> Inline {
    Inline::new(if maps(tx) { sql!("service/streams/partition_owners.sql") } else { "" }).ids(ids)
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
pub(super) fn add(rows: &mut [(RowKey, Decoded<RowFacts>)], held: &[PgRow], owners: &[PgRow]) -> Result<()> {
    let held: BTreeMap<Uuid, Instant> =
        read::<HoldRow>(DOING, held)?.into_iter().map(|held| (held.id, held.until)).collect();
    let owner = |owned: OwnerRow| {
        let OwnerRow { id, instance_id, handover_deadline } = owned;
        (id, PartitionOwner { instance_id, handover_deadline })
    };
    let owners: BTreeMap<Uuid, PartitionOwner> = read(DOING, owners)?.into_iter().map(owner).collect();
    for (key, row) in rows {
        if let Decoded::Read(facts) = row {
            facts.held_until = held.get(&key.message_id).copied();
            facts.partition = owners.get(&key.message_id).copied();
        }
    }
    Ok(())
}
