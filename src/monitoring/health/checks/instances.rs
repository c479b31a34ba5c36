//! Checks that the service has live instances, and that one of them may claim work.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Instances,
    measures: &[
        MeasureDefinition::count(
            "instances",
            "",
            "1:",
            "Live instances, except those that are probably dead.",
        ),
        MeasureDefinition::count(
            "instances-gone",
            "",
            "",
            "Registered instances that are not alive.",
        ),
        MeasureDefinition::count(
            "instances-all-idle",
            "",
            "0",
            "The number of live instances if none of them may claim work, and otherwise 0.",
        ),
    ],
    prefetch: |tx, _| streams::circumstances_queries(tx).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let circumstances = cache.circumstances(tx).await?;
    let instances = &circumstances.instances;
    let live = instances.iter().filter(|instance| instance.live).count() as i64;
    let gone = instances.len() as i64 - live;

    // Sessions and advisory locks aren't replicated, so a standby only knows the instances with a
    // recent heartbeat.
    if tx.capabilities().is_standby && gone > 0 {
        let values = [
            MeasuredValue::at_least(live),
            MeasuredValue::Unknown,
            MeasuredValue::from_count(0),
        ];
        let message = format!("{live} alive, {gone} unknown because this server is a standby");
        return Ok(CheckReading::new(values, message, "doctor"));
    }

    if let Some(problem) = circumstances.diagnose_idle_instances() {
        let values = [live, gone, problem.count].map(MeasuredValue::from_count);
        return Ok(CheckReading::from_problem(values, problem).usual_in_restart(true));
    }

    let dead = circumstances.count_probably_dead() as i64;
    let running = live - dead;
    let summary = counted(running, "instance is running", "instances are running");
    let mut message = format!("{summary}, {gone} gone");
    let notes = circumstances.stopped_instance_notes().into_iter();
    for note in notes.chain(circumstances.doubtful_instance_notes()) {
        message = format!("{message} ({note})");
    }

    let reading = CheckReading::new(
        [running, gone + dead, 0].map(MeasuredValue::from_count),
        message,
        "doctor",
    );
    let problem = match dead {
        0 => "no instance is running, so no messages are processed",
        _ => "every instance is probably dead",
    };
    let have_all_stopped = instances.iter().all(|instance| instance.has_stopped);
    Ok(reading
        .with_advice(problem, None)
        .usual_in_restart(have_all_stopped || dead > 0))
}
