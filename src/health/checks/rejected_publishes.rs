//! Checks whether RabbitMQ rejects what the service publishes. The service doesn't wait for the
//! broker's confirmation, so it deletes a rejected message as sent (facts §18.9).

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::error_text::{ONGOING_LOSS, park_rejected};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::overview;

pub(super) const CHECK: HealthCheck = HealthCheck {
    name: "rejected-publishes",
    measures: &[MeasureDefinition::count(
        "rejected-publishes",
        "",
        "0",
        "Outbox messages that aren't parked, and whose error shows that RabbitMQ rejects \
         publishes because of a missing exchange or permission. Other messages are then lost.",
    )],
    prefetch: |tx, options| overview::count_queries(tx, options.min_attempts).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let count = match cache.states(tx).await {
        // The `backlog` check already reports this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        counts => counts?[&WorkTable::Outbox].rejected,
    };

    let values = [MeasuredValue::from_count(count)];
    if count == 0 {
        let message = "no queued message shows a rejected publish".to_owned();
        return Ok(CheckReading {
            is_omitted: !was_requested,
            ..CheckReading::new(values, message, "doctor")
        });
    }

    let messages = counted(count, "queued message", "queued messages");
    let headline = "RabbitMQ has rejected publishes, so messages have been lost";
    let message = format!("{headline} ({messages} with that error)");
    let remedy = format!(
        "{ONGOING_LOSS} Parking protects only the {messages} with that error, and any followers."
    );
    Ok(CheckReading::new(values, message, park_rejected())
        .with_advice(headline, None)
        .with_remedy(&remedy))
}
