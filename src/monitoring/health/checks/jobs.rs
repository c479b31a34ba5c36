//! Checks that the runbooks that declare `expect_every` still run, and can do their work.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::store::ReadTx;
use crate::store::operator::{checks, jobs};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Jobs,
    measures: &[MeasureDefinition::count(
        "jobs",
        "0",
        "",
        "Runbooks with `expect_every` that have stopped or keep failing.",
    )],
    prefetch: |tx, _| vec![jobs::watched_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "audit list --action runbook";

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    if cache.options.requested_by_name {
        checks::require_readable_audit_log(tx)?;
    }
    let watched = jobs::list_watched(tx).await?;
    if watched.is_empty() && !cache.options.requested_by_name {
        return Ok(CheckReading::omitted());
    }

    let (names, problems): (Vec<&String>, Vec<String>) = watched
        .iter()
        .filter_map(|job| Some((&job.name, job.find_problem(tx.now())?)))
        .unzip();
    let values = [MeasuredValue::from_count(problems.len() as i64)];
    if names.is_empty() {
        let message = counted(watched.len() as i64, "job is watched", "jobs are watched");
        return Ok(CheckReading::new(values, message, COMMAND));
    }

    let message = problems.join("; ");
    let reading = CheckReading::new(values, message.clone(), COMMAND)
        .with_advice(message, None)
        .with_names(names.into_iter().cloned());
    let Some(stopped) = watched.iter().find(|job| job.has_stopped(tx.now())) else {
        return Ok(reading);
    };

    let retire = command!("runbook --retire {}", quote(&stopped.name));
    Ok(reading.with_remedy(&format!(
        "Check that it is still scheduled, and run it by hand with --dry-run to see whether it can \
         connect. If it is no longer needed, run {retire}."
    )))
}
