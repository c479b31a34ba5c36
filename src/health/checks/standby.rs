//! The lag of a standby. On a primary it is omitted, unless it was requested by name.

use super::{Measure, Probe, Reading};
use crate::domain::check::Value;
use crate::domain::standby::MAX_LAG_SECONDS;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::visibility;

pub(in crate::health) const CHECK: Probe = Probe {
    name: "standby",
    measures: &[
        Measure::age("standby", MAX_LAG_SECONDS, ""),
        Measure::count("standby-paused", "0", ""),
    ],
    prefetch: |tx, _| visibility::ask_standby(tx),
    run: |tx, cache| Box::pin(run(tx, cache.options.named)),
};

async fn run(tx: &mut ReadTx<'_>, named: bool) -> Result<Reading> {
    let Some(standby) = visibility::standby(tx).await? else {
        if !named {
            return Ok(Reading::nothing());
        }
        let message = "this server is a primary".to_owned();
        return Ok(Reading::new([0, 0].map(Value::count), message, "doctor"));
    };

    let values = [
        standby.lag_seconds.map_or(Value::Unknown, Value::count),
        Value::count(standby.paused.into()),
    ];
    Ok(Reading::new(values, standby.to_string(), "doctor").with_advice(standby.to_string(), None))
}
