//! Checks for parks that the service has replaced, or that no longer hold their streams.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::{lost_parks, overview};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::LostParks,
    measures: &[MeasureDefinition::count(
        "lost-parks",
        "0",
        "",
        "Messages whose park a worker's late failure report has replaced within a day, and parked \
         messages that no longer hold their streams since an upgrade of the service.",
    )],
    prefetch: |tx, options| {
        let mut queries = Vec::from(overview::count_queries(tx, options.poison_threshold));
        queries.push(lost_parks::suspects_query(tx));
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

/// How many messages the remedy names.
const MAX_NAMED: usize = 10;

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let states = match cache.states(tx).await {
        // The `backlog` check already reports this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        states => states?,
    };
    let has_parked_rows = states.values().any(|it| it.count_in(WorkState::Parked) > 0);

    let rows = lost_parks::find(tx, has_parked_rows).await?;
    let value = MeasuredValue::from_count(i64::try_from(rows.len()).unwrap_or(i64::MAX));
    let Some(first) = rows.first() else {
        return Ok(CheckReading {
            is_omitted: !was_requested,
            ..CheckReading::new([value], "no park is known to be lost".to_owned(), "backlog")
        });
    };

    let text = counted(rows.len(), "park no longer holds", "parks no longer hold");
    let them = if rows.len() == 1 { "it" } else { "them" };
    let cause = match rows.iter().filter(|it| it.has_weak_park).count() {
        0 => format!("the service or a change with SQL has replaced {them}"),
        weak if weak == rows.len() => format!("later messages can overtake {them} on this release"),
        _ => "some were replaced, and later messages can overtake the rest".to_owned(),
    };

    // One command can repair only those that have the same end.
    let end = first.end_of_broken_park();
    let alike = rows.iter().filter(|it| it.end_of_broken_park() == end);
    let ids = Vec::from_iter(
        alike
            .take(MAX_NAMED)
            .map(|it| it.row.message_id.to_string()),
    );
    let until = end.map(|time| format!(" --until {}", time.rfc3339()));
    let repair = format!("park {}{}", ids.join(" "), until.unwrap_or_default());

    let explain = format!("stream blocked {}", first.row.message_id);
    Ok(
        CheckReading::new([value], format!("{text}, because {cause}"), repair)
            .with_advice(text, Some(&explain))
            .with_cause(cause),
    )
}
