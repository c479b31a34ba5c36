//! Checks that a runner is alive, provided that one has ever registered.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::requests;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Runner,
    // Waiting requests have no threshold, because they are normal for a runner that cron starts.
    measures: &[
        MeasureDefinition::count(
            "runner",
            "1:",
            "",
            "Runners that are alive and accept requests, once one has registered.",
        ),
        MeasureDefinition::count(
            "requests-waiting",
            "",
            "",
            "Requests that no runner has started within 5 seconds.",
        ),
    ],
    prefetch: |tx, _| vec![requests::runners_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let runners = requests::fetch_runner_summary(tx).await?;
    if runners.seen_at.is_none() && !cache.options.requested_by_name {
        return Ok(CheckReading::omitted());
    }

    let message = runners.describe(tx.now());
    let reading = CheckReading::new(
        [runners.alive, runners.waiting].map(MeasuredValue::from_count),
        message.clone(),
        "doctor",
    );

    Ok(if runners.alive == 0 {
        reading.with_advice(message, None)
    } else {
        reading
    })
}
