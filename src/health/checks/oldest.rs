//! Checks for how long the oldest message has been due, and recognizes a broker that is down.

use super::{CheckReading, HealthCheck, MeasureDefinition, ServiceCache};
use crate::base::duration::{format_coarse, format_exact};
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::domain::check::MeasuredValue;
use crate::domain::diagnosis::{BROKER_IS_DOWN, BrokerOutage};
use crate::domain::row_wait::is_late;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::health::masking::mask_error;
use crate::store::ReadTx;
use crate::store::service::streams::delays;
use crate::store::service::work_rows::overview::{self, WorkCounts};

pub(in crate::health) const CHECK: HealthCheck = HealthCheck {
    name: "oldest",
    measures: &[MeasureDefinition::age(
        "oldest",
        "300",
        "1800",
        "Seconds for which the oldest message has been due, even if it is leased or waits \
             behind another. Idle work counts only after four hours.",
    )],
    prefetch: |tx, options| {
        let mut queries = Vec::from(overview::count_queries(tx, options.min_attempts));
        queries.extend(delays::outage_queries(tx));
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "overview";
const EXPLAIN_OLDEST: &str = "stream blocked --oldest";

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let now = tx.now();
    let outage = cache.broker_outage(tx).await;
    let states = cache.states(tx).await?;
    let waiting = states
        .iter()
        .filter_map(|(table, counts)| Some((counts.oldest_due()?, *table)));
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

    if let Some(outage) = outage
        && let Some(outbox) = states.get(&WorkTable::Outbox)
    {
        let reading =
            CheckReading::new([value], format!("{message}, and {BROKER_IS_DOWN}"), COMMAND);
        return Ok(advise_on_outage(reading, outage, outbox, table, now));
    }

    let waited = describe_wait(waiting_since, now);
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
    let diagnose_command = format!("{EXPLAIN_OLDEST} --table {}", table.name());

    let reading = CheckReading::new([value], message, COMMAND)
        .with_advice(&advice, Some(&diagnose_command))
        .with_short_command(EXPLAIN_OLDEST);
    if is_late(waiting_since, now)
        && let Some(blocker) = describe_blocker(tx, cache, table).await
    {
        return Ok(reading.with_alert_text(format!("{advice}. {blocker}")));
    }
    Ok(reading)
}

/// Names the failing message that has blocked a stream of this table for longest. It has too few
/// attempts to be reported as a poison message.
async fn describe_blocker(
    tx: &mut ReadTx<'_>,
    cache: &mut ServiceCache,
    table: WorkTable,
) -> Option<String> {
    let redactor = cache.options.redactor.clone();
    let lanes = &cache.streams(tx).await.ok()?.lanes;
    let mut heads = lanes.iter().filter_map(|lane| lane.head.as_read());
    let row = &heads.find(|head| head.row.table == table)?.row;

    let error = mask_error(row.error.as_deref()?, &redactor);
    let name = MessageType::new(row.message_type.as_deref()?).short();
    Some(format!(
        "The longest blocked stream waits for {name}, which fails with {error}"
    ))
}

/// Replaces the advice about the oldest message, which is in `oldest_table` and may be late for
/// another reason.
fn advise_on_outage(
    reading: CheckReading,
    outage: BrokerOutage,
    outbox: &WorkCounts,
    oldest_table: WorkTable,
    now: Instant,
) -> CheckReading {
    let waited = describe_wait(outbox.oldest_leased.unwrap_or(now), now);
    let text = format!(
        "{} outbox messages have waited up to {waited}",
        outbox.count_in(WorkState::Leased)
    );
    let reading = reading
        .with_advice(text, Some(&format!("stream blocked {}", outage.message_id)))
        .with_remedy(&outage.explain())
        // An outage is news even if a wait was already posted or acknowledged.
        .with_names(["broker".to_owned()])
        .ranking_with("instances");

    if oldest_table == WorkTable::Outbox && outbox.oldest_due() == outbox.oldest_leased {
        reading.with_short_command(EXPLAIN_OLDEST)
    } else {
        reading
    }
}

fn describe_wait(since: Instant, now: Instant) -> String {
    now.since(since)
        .map_or_else(|| "for an unknown time".to_owned(), format_coarse)
}
