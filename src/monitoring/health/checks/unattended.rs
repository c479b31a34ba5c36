//! Checks for dead letters that look as if the service had dealt with them, although their messages
//! may never run (facts §22.2).

use super::recovery::{fetch_totals, prefetch_totals, reading};
use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::dead_letter::RECOVERY_IS_BEHIND;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::ReadTx;

pub(super) const OVERDUE: HealthCheck = HealthCheck {
    name: CheckName::OverdueRetries,
    measures: &[MeasureDefinition::count(
        "overdue-retries",
        "0",
        "",
        "Dead letters whose retry has been due for more than two hours.",
    )],
    prefetch: |tx, options| prefetch_totals(tx, options, true),
    run: |tx, cache| Box::pin(count_overdue(tx, cache)),
};

pub(super) const GIVEN_UP: HealthCheck = HealthCheck {
    name: CheckName::GivenUpByService,
    measures: &[MeasureDefinition::count(
        "given-up-by-service",
        "0",
        "100",
        "Dead letters of the last day that were given up without a disposition.",
    )],
    prefetch: |tx, options| prefetch_totals(tx, options, true),
    run: |tx, cache| Box::pin(count_given_up(tx, cache)),
};

async fn count_overdue(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let Some(totals) = fetch_totals(tx, cache, |_| true).await? else {
        return Ok(CheckReading::omitted());
    };

    let count = totals.overdue_count();
    let letters = counted(count, "dead letter has", "dead letters have");
    let message = format!("{letters} been due for over two hours");
    let remedy = format!(
        "Don't wait for the service, but run {}.",
        command!("replay --status will-be-retried --older-than 2h")
    );
    let command = "dlq groups --status will-be-retried --older-than 2h";
    let reading = reading(count, was_requested, message, command, &remedy);
    Ok(reading.with_cause(RECOVERY_IS_BEHIND.to_owned()))
}

async fn count_given_up(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let Some(totals) = fetch_totals(tx, cache, |_| true).await? else {
        return Ok(CheckReading::omitted());
    };

    let count = totals.unexplained_give_up_count();
    let message = counted(
        count,
        "new dead letter was given up in the service",
        "new dead letters were given up in the service",
    );
    let remedy = "Its recovery policy does that, and so does its HTTP route. The messages won't \
                  run unless you replay them.";
    let command = "dlq list --status given-up --newer-than 1d";
    Ok(reading(count, was_requested, message, command, remedy))
}
