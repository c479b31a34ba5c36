//! Reads the symptoms of problems in the service itself. A topic is skipped if the tables or
//! functions that it needs are missing, or if the role may not use them.

pub mod bloat;
pub mod bulk_runs;
pub mod doctor;
pub mod incident;
pub mod instances;
pub mod invariants;
pub mod table_locks;
pub mod throughput;
pub mod visibility;

use uuid::Uuid;

use super::streams::delays;
use crate::domain::diagnosis::{HealthSymptoms, HealthTopic, ServiceCircumstances};
use crate::error::Result;
use crate::store::postgres::read::{ReadTx, columns, read};
use crate::store::postgres::statement::{Statement, statement};

queries! {
    ROLES = [include_str!("roles.sql")], needs: ["wh_role_assignments", "function wh_role_is_held"];
    SCHEDULES = [include_str!("schedules.sql")], needs: ["wh_schedules"];
    EVENT_BODIES = [include_str!("event_bodies.sql")], needs: ["wh_event_body"];
    REWINDS = [include_str!("rewinds.sql")];
    MAINTENANCE = [include_str!("maintenance.sql")],
        needs: ["wh_settings", "wh_message_deduplication"];
}

pub(super) const ROLE_IS_HELD: &str = "wh_role_is_held";
/// The functions of the service that the diagnosis calls.
pub(super) const FUNCTIONS: [&str; 3] = [
    ROLE_IS_HELD,
    delays::MAY_CLAIM_FUNCTION,
    delays::MAP_IS_VALID_FUNCTION,
];

/// How many rows a quick search reads of a table that has no suitable index.
const QUICK_SEARCH_ROWS: i32 = 20_000;

columns!(HealthSymptoms {
    count,
    partial,
    name,
    since,
    stream_id,
    message_id,
    attempts
});

/// How much to search for schedules, rewinds and projection items. The other topics always concern
/// the whole service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckupExtent {
    Quick,
    Whole,
    Stream(Uuid),
}

/// The query behind [`fetch_symptoms`], for prefetching.
pub fn symptoms_query(
    tx: &ReadTx<'_>,
    topic: HealthTopic,
    extent: CheckupExtent,
) -> Option<Statement> {
    let (stream, limit) = match extent {
        CheckupExtent::Quick => (None, Some(QUICK_SEARCH_ROWS)),
        CheckupExtent::Whole => (None, None),
        CheckupExtent::Stream(stream) => (Some(stream), None),
    };
    let bind_extent = |query| {
        statement(query)
            .param("stream", stream)
            .param("max_rows", limit)
    };

    let query = match topic {
        // The partition map is read with the circumstances, because it also explains single rows.
        HealthTopic::PartitionMap => return None,
        HealthTopic::Roles if !tx.can_call(ROLE_IS_HELD) => return None,
        HealthTopic::Roles => statement(ROLES),
        HealthTopic::Schedules => statement(SCHEDULES).param("stream", stream),
        HealthTopic::EventBodies => bind_extent(EVENT_BODIES),
        HealthTopic::Rewinds => bind_extent(REWINDS),
        HealthTopic::Maintenance => statement(MAINTENANCE),
    };
    let can_check = tables_of(topic).iter().all(|table| tx.can_check(table));
    can_check.then_some(query)
}

fn tables_of(topic: HealthTopic) -> &'static [&'static str] {
    match topic {
        HealthTopic::PartitionMap => &["wh_published_partition_assignment", "wh_settings"],
        HealthTopic::Roles => &["wh_role_assignments", "wh_instance_evictions"],
        HealthTopic::Schedules => &["wh_schedules"],
        HealthTopic::EventBodies => &["wh_event_body", "wh_event_store", "wh_perspective_events"],
        HealthTopic::Rewinds => &["wh_perspective_cursors"],
        HealthTopic::Maintenance => &["wh_settings", "wh_message_deduplication"],
    }
}

/// Finds a table that this role may not read, if the service has all that the topic needs.
pub fn find_unreadable_table(tx: &ReadTx<'_>, topic: HealthTopic) -> Option<&'static str> {
    let schema = tx.capabilities();
    let mut tables = tables_of(topic).iter().copied();
    let is_supported = tables.clone().all(|table| schema.has_table(table));
    tables.find(|table| is_supported && !schema.can_read(table))
}

/// The queries behind [`run_checkup`], for prefetching.
pub fn checkup_queries(tx: &ReadTx<'_>, extent: CheckupExtent) -> Vec<Statement> {
    HealthTopic::ALL
        .into_iter()
        .filter_map(|topic| symptoms_query(tx, topic, extent))
        .collect()
}

/// Reads the symptoms of one topic. Returns `None` if the topic is skipped.
pub async fn fetch_symptoms(
    tx: &mut ReadTx<'_>,
    topic: HealthTopic,
    extent: CheckupExtent,
    circumstances: &ServiceCircumstances,
) -> Result<Option<HealthSymptoms>> {
    if topic == HealthTopic::PartitionMap {
        return Ok(circumstances
            .partition_map_valid
            .map(|valid| HealthSymptoms {
                count: if valid { 0 } else { 1 },
                ..HealthSymptoms::default()
            }));
    }

    let Some(query) = symptoms_query(tx, topic, extent) else {
        return Ok(None);
    };

    let error_context = format!("check {}", topic.name());
    let [rows] = tx.batch(&error_context, [query]).await?;
    Ok(Some(read(&error_context, &rows)?.pop().unwrap_or_default()))
}

/// Checks all topics. Prefetch [`checkup_queries`] first, which saves round trips and keeps a
/// failing topic from affecting the rest.
pub async fn run_checkup(
    tx: &mut ReadTx<'_>,
    extent: CheckupExtent,
    circumstances: &ServiceCircumstances,
) -> Result<ServiceCheckup> {
    let mut checkup = ServiceCheckup::default();
    if let Some(problem) = circumstances.diagnose_idle_instances() {
        checkup.notes.push(problem.to_string());
    }

    for topic in HealthTopic::ALL {
        match fetch_symptoms(tx, topic, extent, circumstances).await {
            Ok(None) => {}
            Ok(Some(symptoms)) => {
                if let Some(problem) = topic.diagnose(&symptoms, circumstances) {
                    checkup.notes.push(problem.to_string());
                    checkup.affected_topics.push(topic);
                }
            }
            Err(error) if tx.is_aborted() => return Err(error),
            Err(error) => checkup.notes.push(error.message_with_causes()),
        }
    }

    Ok(checkup)
}

#[derive(Clone, Debug, Default)]
pub struct ServiceCheckup {
    /// Each problem with its remedy, most urgent first, and the error of each topic that could not
    /// be checked.
    pub notes: Vec<String>,
    /// The topics that have a problem.
    pub affected_topics: Vec<HealthTopic>,
}
