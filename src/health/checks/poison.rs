//! Checks the number of poison candidates in the three work tables.

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::overview;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "poison",
    measures: &[MeasureDefinition::count(
        "poison",
        "0",
        "100",
        "Queued messages with at least `--min-attempts` attempts.",
    )],
    prefetch: |tx, options| overview::count_queries(tx, options.min_attempts).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let min_attempts = cache.options.min_attempts;
    let states = cache.states(tx).await?;
    let count = states.values().map(|counts| counts.poison).sum();

    let advice = counted(count, "message keeps failing", "messages keep failing");
    let message = format!("{advice} ({min_attempts} or more attempts)");
    let command = match min_attempts {
        DEFAULT_MAX_ATTEMPTS => "poison list".to_owned(),
        other => format!("poison list --min-attempts {other}"),
    };

    Ok(
        CheckReading::new([MeasuredValue::from_count(count)], message, command)
            .with_advice(advice, None),
    )
}
