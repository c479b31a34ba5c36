//! The lag of a standby. On a primary it is omitted, unless it was requested by name.

use super::{Measure, Probe, Reading};
use crate::domain::check::Value;
use crate::domain::standby::MAX_LAG_SECONDS;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::health::visibility;

pub(in crate::health) const PROBE: Probe = Probe {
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
        let primary = Reading::new(
            [0, 0].map(Value::count),
            "this server is a primary".to_owned(),
            "doctor",
        );
        return Ok(if named { primary } else { Reading::nothing() });
    };

    let values = [
        standby.lag_seconds.map_or(Value::Unknown, Value::count),
        Value::count(standby.paused.into()),
    ];
    Ok(Reading::new(values, standby.to_string(), "doctor").need(standby.to_string(), None))
}
