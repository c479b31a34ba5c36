//! The checks of the service's own health. A check that finds nothing is left out, unless it was
//! requested by name.

use super::{CheckOptions, Measure, Probe, Reading, ServiceCache};
use crate::domain::check::Value;
use crate::domain::diagnosis::Topic;
use crate::error::Result;
use crate::store::service::health::{self, Extent};
use crate::store::service::streams;
use crate::store::{ReadTx, Statement};

/// A macro, because the functions of a [`Probe`] can't capture the topic.
macro_rules! topic_check {
    ($topic:expr, warning: $warning:literal, critical: $critical:literal) => {
        Probe {
            name: $topic.name(),
            measures: &[Measure::count($topic.name(), $warning, $critical)],
            prefetch: |tx, options| prefetch(tx, options, $topic),
            run: |tx, cache| Box::pin(run(tx, cache, $topic)),
        }
    };
}

pub(super) const PARTITION_MAP: Probe =
    topic_check!(Topic::PartitionMap, warning: "", critical: "0");
pub(super) const ROLES: Probe = topic_check!(Topic::Roles, warning: "0", critical: "");
pub(super) const SCHEDULES: Probe = topic_check!(Topic::Schedules, warning: "0", critical: "");
pub(super) const EVENT_BODIES: Probe = topic_check!(Topic::EventBodies, warning: "0", critical: "");
pub(super) const REWINDS: Probe = topic_check!(Topic::Rewinds, warning: "0", critical: "");
pub(super) const MAINTENANCE: Probe = topic_check!(Topic::Maintenance, warning: "0", critical: "");

fn extent(options: &CheckOptions) -> Extent {
    if options.named {
        Extent::Whole
    } else {
        Extent::Quick
    }
}

fn prefetch(tx: &ReadTx<'_>, options: &CheckOptions, topic: Topic) -> Vec<Statement> {
    let mut queries = Vec::from(streams::ask_circumstances(tx));
    queries.extend(health::ask(tx, topic, extent(options)));
    queries
}

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache, topic: Topic) -> Result<Reading> {
    let named = cache.options.named;
    let extent = extent(&cache.options);
    let circumstances = match cache.circumstances(tx).await {
        // The `instances` check already reports this error.
        Err(_) if !named => return Ok(Reading::nothing()),
        circumstances => circumstances?,
    };

    let Some(symptoms) = health::symptoms(tx, topic, extent, circumstances).await? else {
        if !named {
            return Ok(Reading::nothing());
        }
        let message = "not checked, because the schema lacks this feature or the role lacks grants";
        return Ok(Reading::new([Value::Unknown], message.to_owned(), "doctor"));
    };

    Ok(match topic.diagnose(&symptoms, circumstances) {
        Some(problem) => Reading::of_problem([Value::count(problem.count)], problem),
        None if symptoms.partial => {
            let all_clear = topic.all_clear();
            let name = topic.name();
            let message = format!("{all_clear} in the rows searched (`check {name}` searches all)");
            Reading::new([Value::count(0)], message, format!("check {name}"))
        }
        None if named => Reading::new([Value::count(0)], topic.all_clear().to_owned(), "doctor"),
        None => Reading::nothing(),
    })
}
