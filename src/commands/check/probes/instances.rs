//! Instances of the service that are alive.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams;

pub(in crate::commands::check) const PROBE: Probe = Probe {
    name: "instances",
    measures: &[Measure::count("instances", "", "1:"), Measure::count("instances-gone", "", "")],
    prefetch: |tx, _| streams::ask_circumstances(tx).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let circumstances = cache.circumstances(tx).await?;
    let count = |live: bool| circumstances.instances.iter().filter(|instance| instance.live == live).count();
    let count = |live: bool| i64::try_from(count(live)).unwrap_or(i64::MAX);
    let (live, gone) = (count(true), count(false));
    let alive = counted(live, "instance is alive", "instances are alive");
    let mut message = format!("{alive}, {gone} gone");
    for stopped in circumstances.stopped() {
        message = format!("{message}; {stopped}");
    }
    Ok(Reading::new([Value::count(live), Value::count(gone)], message, "doctor")
        .need("no instance is alive, so no message runs", None))
}
