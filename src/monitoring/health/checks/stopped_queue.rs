//! Checks whether blocked messages have stopped a whole queue, or can stop it.

use super::{CheckName, CheckOptions, CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::base::sentences::as_clause;
use crate::domain::check::MeasuredValue;
use crate::domain::claim_window::{BusyCause, CrowdedQueue};
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::streams;
use crate::store::service::work_rows::claim_window::{self, Crowding};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::StoppedQueue,
    measures: &[
        MeasureDefinition::count(
            "stopped-queue",
            "",
            "0",
            "Queues in which blocked messages keep a live instance from claiming any others.",
        ),
        MeasureDefinition::count(
            "crowding-messages",
            "0",
            "",
            "Blocked messages in queues that have 200 or more (800 in the inbox), or that have stopped.",
        ),
    ],
    prefetch: |tx, options| {
        let mut queries = Vec::from(streams::circumstances_queries(tx));
        queries.extend(claim_window::crowding_queries(tx));
        if needs_busy_cause(options) {
            queries.push(claim_window::blocking_event_query(tx));
        }
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "stream blocked";
const WAY_OUT: &str = "stream set-aside";

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let circumstances = cache.circumstances(tx).await?;
    let Crowding { queues, busy_table } = claim_window::find_crowded(tx, circumstances).await?;
    if needs_busy_cause(&cache.options) {
        let event = claim_window::find_blocking_event(tx).await?;
        cache.busy_cause = event
            .map(BusyCause::Behind)
            .or(busy_table.map(BusyCause::BlockedIn));
    }

    let blocked_count = queues.iter().map(|queue| queue.blocked_count).sum();
    let stopped_count = queues
        .iter()
        .map(|queue| i64::from(queue.has_stopped))
        .sum();
    let values = [stopped_count, blocked_count].map(MeasuredValue::from_count);

    let Some(worst) = queues.iter().min_by_key(|queue| !queue.has_stopped) else {
        let message = "nothing shows that blocked messages have stopped a queue".to_owned();
        return Ok(CheckReading {
            is_omitted: !cache.options.requested_by_name,
            ..CheckReading::new(values, message, COMMAND)
        });
    };

    let service = tx.capabilities().service.as_str();
    let set_aside = command!("{WAY_OUT}").for_service(service);
    let mut remedy = format!(
        "{} Run {set_aside} to let the other streams run.",
        worst.explain()
    );
    if let Some(event) = worst.narrowed_by {
        remedy += &format!(
            " The inbox stays blocked until the event is released. {}",
            event.describe_ways_out(service)
        );
    }
    let descriptions = Vec::from_iter(queues.iter().map(CrowdedQueue::describe));
    let message = as_clause(descriptions.join(" ").trim_end_matches('.'));

    Ok(CheckReading::new(values, message, WAY_OUT)
        .with_advice(worst.headline(), Some(COMMAND))
        .with_cause(worst.cause())
        .with_remedy(&remedy))
}

/// Whether to find out what keeps the service busy, which only screens mention. The demo's service
/// scans its dead letters whenever it is told to work.
fn needs_busy_cause(options: &CheckOptions) -> bool {
    options.is_human_readable && !options.is_demo
}
