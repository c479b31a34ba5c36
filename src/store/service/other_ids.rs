//! Identifies ids that are not of the kind a command expects.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::instances;
use crate::domain::diagnosis::InstanceFacts;
use crate::domain::other_id::OtherId;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::{ReadTx, read};

#[derive(FromRow)]
struct IdRow {
    id: Uuid,
    related: Option<Uuid>,
    name: Option<String>,
}

/// Looks ids up as work rows, events, streams, operations, schedules, instances and entries in our record. Ids that no
/// index finds are omitted.
pub async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeMap<Uuid, OtherId>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }
    let there = tx.capabilities();
    let among = |there: bool, sql| if there { Inline::new(sql).ids(ids) } else { Inline::new("") };
    let doing = "look for what the ids are";
    let questions = [
        among(true, sql!("service/other_ids/messages.sql")),
        among(true, sql!("service/other_ids/events.sql")),
        among(true, sql!("service/other_ids/streams.sql")),
        among(there.dead_letters(), sql!("service/other_ids/dead_letter_streams.sql")),
        among(there.operations_readable, sql!("service/other_ids/operations.sql")),
        among(there.table("wh_schedules"), sql!("service/other_ids/schedules.sql")),
        instances::ask(tx),
        among(there.operations_readable, sql!("service/other_ids/recorded.sql")).name(&there.service),
    ];
    let [messages, events, streams, dead_letter_streams, operations, schedules, instances, recorded] =
        tx.batch(doing, questions).await?;
    // If an id has several meanings, the first wins.
    let mut found = BTreeMap::new();
    for row in read::<IdRow>(doing, &messages)? {
        let other = found.entry(row.id).or_insert(OtherId::Message { tables: Vec::new() });
        if let OtherId::Message { tables } = other {
            tables.extend(row.name.as_deref().and_then(WorkTable::from_wh_name));
        }
    }
    for row in read::<IdRow>(doing, &events)? {
        let other = found.entry(row.id).or_insert(OtherId::Event { items: Vec::new() });
        if let OtherId::Event { items } = other {
            items.extend(row.name.zip(row.related));
        }
    }
    for rows in [streams, dead_letter_streams] {
        for row in read::<IdRow>(doing, &rows)? {
            found.entry(row.id).or_insert(OtherId::Stream);
        }
    }
    for row in read::<IdRow>(doing, &operations)? {
        found.entry(row.id).or_insert(OtherId::Operation);
    }
    for row in read::<IdRow>(doing, &schedules)? {
        found.entry(row.id).or_insert(OtherId::Schedule { stream: row.related });
    }
    for row in read::<InstanceFacts>(doing, &instances)? {
        if ids.contains(&row.instance_id) {
            let InstanceFacts { instance_id, host_name, last_heartbeat_at, live, .. } = row;
            found.entry(instance_id).or_insert(OtherId::Instance { host_name, last_heartbeat_at, live });
        }
    }
    for row in read::<IdRow>(doing, &recorded)? {
        let message = row.related.unwrap_or(row.id);
        found.entry(row.id).or_insert(OtherId::Recorded { message });
    }
    Ok(found)
}
