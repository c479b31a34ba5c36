//! Identifies ids that are not of the kind a command expects.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use crate::domain::diagnosis::InstanceFacts;
use crate::domain::other_id::OtherId;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, read};
use crate::store::postgres::statement::{Statement, statement, statement_if};
use crate::store::service::health::instances;

queries! {
    // Finds which ids are work rows, and in which table.
    MESSAGES = ["
        SELECT o.message_id AS id, NULL::uuid AS related, 'wh_outbox' AS name
        FROM outbox_rows AS o WHERE o.message_id = ANY ($ids)
        UNION ALL
        SELECT i.message_id, NULL, 'wh_inbox' FROM inbox_rows AS i WHERE i.message_id = ANY ($ids)
        UNION ALL
        SELECT p.event_work_id, NULL, 'wh_perspective_events' FROM perspective_rows AS p
        WHERE p.event_work_id = ANY ($ids)"];

    // Finds which ids are events, with the projection work rows of each.
    EVENTS = ["
        SELECT e.event_id AS id, w.event_work_id AS related, w.perspective_name::text AS name
        FROM wh_event_store AS e
        LEFT JOIN perspective_rows AS w ON w.stream_id = e.stream_id AND w.event_id = e.event_id
        WHERE e.event_id = ANY ($ids)
        ORDER BY e.event_id, w.perspective_name, w.event_work_id"];

    STREAMS = [include_str!("other_ids/streams.sql")];

    // Finds which ids are streams with dead letters, using the stream index.
    DEAD_LETTER_STREAMS = ["
        SELECT named.id, NULL::uuid AS related, NULL::text AS name
        FROM unnest($ids::uuid[]) AS named (id)
        WHERE EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.stream_id = named.id)"],
        needs: ["wh_dead_letters"];

    // Finds which ids are operations.
    OPERATIONS = ["
        SELECT o.operation_id AS id, NULL::uuid AS related, NULL::text AS name
        FROM whizbang_operator.operations AS o
        WHERE o.operation_id = ANY ($ids)"];

    // Finds which ids are schedules, with the stream of their occurrences.
    SCHEDULES = ["
        SELECT s.schedule_id AS id, s.stream_id AS related, NULL::text AS name
        FROM wh_schedules AS s WHERE s.schedule_id = ANY ($ids)"],
        needs: ["wh_schedules"];

    RECORDED = [include_str!("other_ids/recorded.sql")];
}

#[derive(FromRow)]
struct OtherIdRow {
    id: Uuid,
    related: Option<Uuid>,
    name: Option<String>,
}

/// Looks ids up as work rows, events, streams, operations, schedules, instances and entries in the
/// audit log. Ids that no index finds are omitted.
pub async fn find(tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<BTreeMap<Uuid, OtherId>> {
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    let error_context = "identify the ids";
    let [
        messages,
        events,
        streams,
        dead_letter_streams,
        operations,
        schedules,
        instances,
        recorded,
    ] = tx.batch(error_context, lookup_queries(tx, ids)).await?;

    // If an id has several meanings, the first wins.
    let mut identified = BTreeMap::new();
    for row in read::<OtherIdRow>(error_context, &messages)? {
        let other = identified
            .entry(row.id)
            .or_insert(OtherId::Message { tables: Vec::new() });
        if let OtherId::Message { tables } = other {
            tables.extend(row.name.as_deref().and_then(WorkTable::from_wh_name));
        }
    }

    for row in read::<OtherIdRow>(error_context, &events)? {
        let other = identified
            .entry(row.id)
            .or_insert(OtherId::Event { items: Vec::new() });
        if let OtherId::Event { items } = other {
            items.extend(row.name.zip(row.related));
        }
    }

    for rows in [streams, dead_letter_streams] {
        for row in read::<OtherIdRow>(error_context, &rows)? {
            identified.entry(row.id).or_insert(OtherId::Stream);
        }
    }

    for row in read::<OtherIdRow>(error_context, &operations)? {
        identified.entry(row.id).or_insert(OtherId::Operation);
    }

    for row in read::<OtherIdRow>(error_context, &schedules)? {
        identified.entry(row.id).or_insert(OtherId::Schedule {
            stream: row.related,
        });
    }

    for row in read::<InstanceFacts>(error_context, &instances)? {
        if ids.contains(&row.instance_id) {
            identified
                .entry(row.instance_id)
                .or_insert(OtherId::Instance {
                    host_name: row.host_name,
                    last_heartbeat_at: row.last_heartbeat_at,
                    live: row.live,
                });
        }
    }

    for row in read::<OtherIdRow>(error_context, &recorded)? {
        let message = row.related.unwrap_or(row.id);
        identified
            .entry(row.id)
            .or_insert(OtherId::Recorded { message });
    }

    Ok(identified)
}

fn lookup_queries(tx: &ReadTx<'_>, ids: &[Uuid]) -> [Statement; 8] {
    let capabilities = tx.capabilities();
    let query_if = |is_available, sql| statement_if(is_available, sql).param("ids", ids);

    [
        statement(MESSAGES).param("ids", ids),
        statement(EVENTS).param("ids", ids),
        statement(STREAMS).param("ids", ids),
        statement(DEAD_LETTER_STREAMS).param("ids", ids),
        query_if(capabilities.operations_readable, OPERATIONS),
        query_if(capabilities.has_table("wh_schedules"), SCHEDULES),
        instances::list_query(tx),
        query_if(capabilities.operations_readable, RECORDED).param("service", tx.service()),
    ]
}
