//! Checks the service's internals, with one check for each [`HealthTopic`]. A check that finds
//! nothing is omitted, unless it was requested by name.

use super::{CheckName, CheckOptions, CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::domain::check::MeasuredValue;
use crate::domain::diagnosis::HealthTopic;
use crate::error::Result;
use crate::store::service::health::{self, CheckupExtent};
use crate::store::service::streams;
use crate::store::{ReadTx, Statement};

/// Defines the check for a topic. This is a macro because the function pointers in a
/// [`HealthCheck`] can't capture the topic.
macro_rules! topic_check {
    ($topic:ident, warning: $warning:literal, critical: $critical:literal, $meaning:literal) => {
        HealthCheck {
            name: CheckName::$topic,
            measures: &[MeasureDefinition::count(
                CheckName::$topic.into_str(),
                $warning,
                $critical,
                $meaning,
            )],
            prefetch: |tx, options| prefetch(tx, options, HealthTopic::$topic),
            run: |tx, cache| Box::pin(run(tx, cache, HealthTopic::$topic)),
        }
    };
}

pub(super) const PARTITION_MAP: HealthCheck = topic_check!(
    PartitionMap, warning: "", critical: "0",
    "1 if the service needs a partition map and has no valid one, so that nothing is claimed."
);
pub(super) const ROLES: HealthCheck = topic_check!(
    Roles, warning: "0", critical: "",
    "Required roles of instances, such as `maintainer`, that have been vacant for 5 minutes."
);
pub(super) const SCHEDULES: HealthCheck = topic_check!(
    Schedules, warning: "0", critical: "",
    "Active schedules that are more than a minute late."
);
pub(super) const EVENT_BODIES: HealthCheck = topic_check!(
    EventBodies, warning: "0", critical: "",
    "Projection items whose event has no body. Unless you name it, it examines at most 20,000 \
     retried items."
);
pub(super) const REWINDS: HealthCheck = topic_check!(
    Rewinds, warning: "0", critical: "",
    "Projection rewinds that have been pending for an hour. It reads at most 20,000 rows unless \
     you name it."
);
pub(super) const MAINTENANCE: HealthCheck = topic_check!(
    Maintenance, warning: "0", critical: "",
    "1 if the service's cleanup is more than a day overdue."
);

fn extent(options: &CheckOptions) -> CheckupExtent {
    if options.requested_by_name {
        CheckupExtent::Whole
    } else {
        CheckupExtent::Quick
    }
}

fn prefetch(tx: &ReadTx<'_>, options: &CheckOptions, topic: HealthTopic) -> Vec<Statement> {
    let mut queries = Vec::from(streams::circumstances_queries(tx));
    queries.extend(health::symptoms_query(tx, topic, extent(options)));
    queries
}

async fn run(
    tx: &mut ReadTx<'_>,
    cache: &mut ServiceCache,
    topic: HealthTopic,
) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let extent = extent(&cache.options);
    let circumstances = match cache.circumstances(tx).await {
        // The `instances` check already reports this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        circumstances => circumstances?,
    };

    let Some(symptoms) = health::fetch_symptoms(tx, topic, extent, circumstances).await? else {
        let reason = match health::find_unreadable_table(tx, topic) {
            Some(table) => format!("this role can't read {table}"),
            None if was_requested => {
                "the schema lacks this feature or the role lacks grants".to_owned()
            }
            None => return Ok(CheckReading::omitted()),
        };
        let message = format!("not checked, because {reason}");
        return Ok(CheckReading::new(
            [MeasuredValue::Unknown],
            message,
            "doctor",
        ));
    };

    Ok(match topic.diagnose(&symptoms, circumstances) {
        Some(problem) => {
            CheckReading::from_problem([MeasuredValue::from_count(problem.count)], problem)
                .usual_in_restart(topic == HealthTopic::PartitionMap)
        }
        None if symptoms.partial => {
            cache.partly_checked.push(topic);
            let all_clear = topic.all_clear_message();
            let name = topic.name();
            let message = format!("{all_clear} in the rows searched (`check {name}` searches all)");
            CheckReading::new(
                [MeasuredValue::from_count(0)],
                message,
                format!("check {name}"),
            )
        }
        None if was_requested => CheckReading::new(
            [MeasuredValue::from_count(0)],
            topic.all_clear_message().to_owned(),
            "doctor",
        ),
        None => CheckReading::nothing_found(),
    })
}
