//! Instances of the service that are alive, and whether any of them may claim work.

use super::{Measure, Probe, Reading, ServiceCache, counted};
use crate::domain::check::Value;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams;

pub(in crate::health) const CHECK: Probe = Probe {
    name: "instances",
    measures: &[
        Measure::count("instances", "", "1:"),
        Measure::count("instances-gone", "", ""),
        Measure::count("instances-all-idle", "", "0"),
    ],
    prefetch: |tx, _| streams::ask_circumstances(tx).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<Reading> {
    let circumstances = cache.circumstances(tx).await?;
    let instances = &circumstances.instances;
    let live = instances.iter().filter(|instance| instance.live).count() as i64;
    let gone = instances.len() as i64 - live;

    // Sessions and advisory locks aren't replicated, so a standby only knows the instances with a
    // recent heartbeat.
    if tx.capabilities().standby && gone > 0 {
        let values = [Value::at_least(live), Value::Unknown, Value::count(0)];
        let message = format!("{live} alive, {gone} unknown because this server is a standby");
        return Ok(Reading::new(values, message, "doctor"));
    }

    if let Some(problem) = circumstances.all_instances_idle() {
        let values = [live, gone, problem.count].map(Value::count);
        return Ok(Reading::of_problem(values, problem));
    }

    let alive = counted(live, "instance is running", "instances are running");
    let mut message = format!("{alive}, {gone} gone");
    for stopped in circumstances.stopped() {
        message = format!("{message}; {stopped}");
    }

    let reading = Reading::new([live, gone, 0].map(Value::count), message, "doctor");
    Ok(reading.with_advice("no instance is running, so no messages are processed", None))
}
