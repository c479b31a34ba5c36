//! Checks the age of the oldest claimable row.

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::base::duration::{format_coarse, format_exact};
use crate::domain::check::MeasuredValue;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::work_rows::overview;

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "oldest",
    measures: &[MeasureDefinition::age(
        "oldest",
        "300",
        "1800",
        "Seconds for which the oldest message has been due, even if it waits behind \
             another. Idle work counts only after four hours.",
    )],
    prefetch: |tx, options| overview::count_queries(tx, options.min_attempts).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "overview";

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let now = tx.now();
    let states = cache.states(tx).await?;
    let waiting = states
        .iter()
        .filter_map(|(table, counts)| Some((counts.oldest_waiting?, *table)));
    let Some((waiting_since, table)) = waiting.clone().min() else {
        let message = if states.values().any(|counts| counts.idle > 0) {
            "only idle work is waiting, which the service postpones on purpose"
        } else {
            "no rows are waiting"
        };
        return Ok(CheckReading::new(
            [MeasuredValue::Known(0.0)],
            message.to_owned(),
            COMMAND,
        ));
    };

    let age = now.since(waiting_since);

    // A row dated in the future has not waited yet. One dated -infinity has no measurable age.
    let value = match age {
        Some(age) => MeasuredValue::Known(age.as_secs_f64().floor()),
        None if waiting_since < now => MeasuredValue::Unknown,
        None => MeasuredValue::Known(0.0),
    };
    let message = match age {
        Some(age) => format!(
            "the oldest waiting {table} row is {} old",
            format_exact(age)
        ),
        None => format!("the oldest waiting {table} row is dated {waiting_since}"),
    };

    let waited = age.map_or_else(|| "for an unknown time".to_owned(), format_coarse);
    let queue = if table == WorkTable::Perspective {
        "projection"
    } else {
        table.name()
    };

    // If queues are tied, `stream blocked --oldest` may pick a message of another one.
    let is_tied = waiting.filter(|(since, _)| *since == waiting_since).count() > 1;
    let advice = if is_tied {
        format!("messages have waited {waited}")
    } else {
        format!("{queue} messages have waited {waited}")
    };
    let diagnose_command = format!("stream blocked --oldest --table {}", table.name());

    Ok(CheckReading::new([value], message, COMMAND)
        .with_advice(advice, Some(&diagnose_command))
        .with_short_command("stream blocked --oldest"))
}
