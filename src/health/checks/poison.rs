//! Checks the number of poison candidates in the three work tables.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::check::MeasuredValue;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::overview;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Poison,
    measures: &[MeasureDefinition::count(
        "poison",
        "0",
        "100",
        "Queued messages with at least `--min-attempts` attempts, apart from those that only wait \
         for a broker that is down.",
    )],
    prefetch: |tx, options| overview::count_queries(tx, options.min_attempts).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let min_attempts = cache.options.min_attempts;
    let outage = cache.broker_outage(tx).await;
    let states = cache.states(tx).await?;

    // While the broker is down, each lease that runs out counts as an attempt (facts §18.2).
    let unsent = match (outage, states.get(&WorkTable::Outbox)) {
        (Some(_), Some(outbox)) => outbox.silent_poison,
        _ => 0,
    };
    let count = states.values().map(|counts| counts.poison).sum::<i64>() - unsent;

    let advice = counted(count, "message keeps failing", "messages keep failing");
    let mut message = format!("{advice} ({min_attempts} or more attempts)");
    if unsent > 0 {
        message.push_str(&format!(
            ", not counting {unsent} that the broker has delayed"
        ));
    }
    let command = match min_attempts {
        DEFAULT_MAX_ATTEMPTS => "poison list".to_owned(),
        other => format!("poison list --min-attempts {other}"),
    };

    Ok(
        CheckReading::new([MeasuredValue::from_count(count)], message, command)
            .with_advice(advice, None),
    )
}
