//! Checks the lag of a standby. On a primary the check is omitted, unless it was requested by name.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition};
use crate::domain::check::MeasuredValue;
use crate::domain::standby::MAX_LAG_SECONDS;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::visibility;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Standby,
    measures: &[
        MeasureDefinition::age(
            "standby",
            MAX_LAG_SECONDS,
            "",
            "The lag in seconds, if the server is a standby.",
        ),
        MeasureDefinition::count("standby-paused", "0", "", "1 if WAL replay is paused."),
    ],
    prefetch: |tx, _| visibility::standby_queries(tx),
    run: |tx, cache| Box::pin(run(tx, cache.options.requested_by_name)),
};

async fn run(tx: &mut ReadTx<'_>, was_requested: bool) -> Result<CheckReading> {
    let Some(standby) = visibility::fetch_standby_lag(tx).await? else {
        if !was_requested {
            return Ok(CheckReading::omitted());
        }
        let message = "this server is a primary".to_owned();
        return Ok(CheckReading::new(
            [0, 0].map(MeasuredValue::from_count),
            message,
            "doctor",
        ));
    };

    let values = [
        standby
            .lag_seconds
            .map_or(MeasuredValue::Unknown, MeasuredValue::from_count),
        MeasuredValue::from_count(standby.paused.into()),
    ];
    Ok(CheckReading::new(values, standby.to_string(), "doctor")
        .with_advice(standby.to_string(), None))
}
