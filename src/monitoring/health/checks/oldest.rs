//! Checks for how long the oldest message has been due or has kept failing, and recognizes outages.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::duration::{format_coarse, format_exact};
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::base::sentences::Sentences;
use crate::domain::check::MeasuredValue;
use crate::domain::diagnosis::cause::USUAL_WAIT;
use crate::domain::diagnosis::{BrokerOutage, FailingStreams, UnsentMessages};
use crate::domain::error_text::describe_earlier_loss;
use crate::domain::row_wait::is_late;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::Result;
use crate::monitoring::health::CheckOptions;
use crate::monitoring::health::masking::quote_error;
use crate::store::ReadTx;
use crate::store::service::streams::delays;
use crate::store::service::work_rows::failing_streams;
use crate::store::service::work_rows::overview::{self, WorkCounts};

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::Oldest,
    measures: &[DUE, FAILING],
    prefetch: |tx, options| {
        let mut queries = Vec::from(overview::count_queries(tx, options.poison_threshold));
        queries.extend(delays::outage_queries(tx));
        queries
    },
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const DUE: MeasureDefinition = MeasureDefinition::age(
    "oldest",
    "300",
    "1800",
    "Seconds for which the oldest message has been due, even if it is leased or waits behind \
     another. Idle work counts only after four hours.",
);
const FAILING: MeasureDefinition = MeasureDefinition {
    label: "oldest-failing",
    meaning: "Seconds for which messages of at least two streams have kept failing, apart from \
              those that are parked, paused or counted as poison. It uses the ranges of `oldest` \
              unless you give it its own.",
    inherits_from: Some(DUE.label),
    ..DUE
};

const MAX_NAMED_ERRORS: usize = 3;
/// Messages also leave the measure if the outage goes on.
const END_OF_FAILURES: &str = "This doesn't show that the error is over. The failing messages \
                               may have been paused, parked or dead-lettered instead.";
const COMMAND: &str = "overview";
const EXPLAIN_OLDEST: &str = "stream blocked --oldest";

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let now = tx.now();
    let threshold = cache.options.poison_threshold;
    let mut reading = read_longest_wait(tx, cache).await?;
    let states = cache.states(tx).await?;
    let failing = failing_streams::find(tx, states, threshold).await?;
    // Messages that were just unparked still have their old errors.
    let Some(failing) = failing.filter(|it| it.since.saturating_add(USUAL_WAIT) < now) else {
        reading.values.push(MeasuredValue::Known(0.0));
        return Ok(reading);
    };

    // The failures explain the wait of their followers, but not a wait that began before them.
    let mut waits = states.values().filter_map(WorkCounts::oldest_due);
    let has_earlier_wait = waits.any(|since| since.saturating_add(USUAL_WAIT) < failing.since);

    let age = now.since(failing.since).unwrap_or_default();
    let (failures, error) = describe_failures(&failing, &cache.options, now);
    reading
        .values
        .push(MeasuredValue::Known(age.as_secs_f64().floor()));
    reading.message = match reading.advice {
        Some(_) => format!("{}; {failures}", reading.message),
        None => failures.clone(),
    };
    reading.message += &format!(". {}", error.trim_end_matches('.'));

    // Another error is another outage, which an acknowledgement must not cover.
    let errors = failing.shared_errors.iter().map(|(it, _)| it.to_string());
    let names = errors.chain([FAILING.label.to_owned()]);
    let has_other_outage = reading.advice.as_ref().is_some_and(|it| it.is_explained);
    if !has_earlier_wait && !has_other_outage {
        let explain = format!("stream blocked {}", failing.message_id);
        let reading = reading
            .with_advice(failures, Some(&explain))
            .with_closing_note(Some(END_OF_FAILURES));
        return Ok(reading.with_remedy(&error).into_outage(names));
    }
    if is_late(failing.since, now)
        && let Some(advice) = &mut reading.advice
    {
        let sentences = advice.remedy.take().into_iter().chain([failures, error]);
        advice.remedy = Some(Sentences::from_iter(sentences).to_string());
        advice.names.extend(names);
    }
    Ok(reading)
}

/// Returns a clause about the streams, and sentences about their error.
fn describe_failures(
    failing: &FailingStreams,
    options: &CheckOptions,
    now: Instant,
) -> (String, String) {
    let at_least = if failing.is_sample { "at least " } else { "" };
    let failures = format!(
        "messages of {at_least}{} streams have kept failing, some for {}",
        failing.count,
        describe_wait(failing.since, now)
    );
    let quote = |error: &str| quote_error(error, options);
    let mut error = match failing.error.as_deref().map(quote) {
        None => "The service has recorded no error text.".to_owned(),
        Some(error) if failing.has_other_errors => format!("The most common error is {error}."),
        Some(error) => format!("They fail with {error}."),
    };
    // A less common error may be the reason for a post. The overview has no room for it.
    if !options.is_human_readable {
        for (_, other) in failing.shared_errors.iter().take(MAX_NAMED_ERRORS).skip(1) {
            error += &format!(" Others fail with {}.", quote(other));
        }
    }
    match failing.error.as_deref().and_then(describe_earlier_loss) {
        Some(loss) => (failures, format!("{error} {loss}")),
        None => (failures, error),
    }
}

async fn read_longest_wait(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let now = tx.now();
    let outage = cache.broker_outage(tx).await;
    let circumstances = cache.circumstances.get().ok();
    let stuck_instance =
        circumstances.and_then(|it| it.stuck_instance.zip(it.describe_stuck_instance()));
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
        let reading = CheckReading::new(
            [value],
            format!("{message}, and {}", outage.cause()),
            COMMAND,
        );
        return Ok(advise_on_outage(reading, &outage, outbox, table, now));
    }

    if let Some((held, explanation)) = stuck_instance {
        let message = format!("{message}. {}", explanation.trim_end_matches('.'));
        let reading = CheckReading::new([value], message, COMMAND);
        return Ok(advise_on_instance(reading, held, &explanation, now));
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
    let diagnose_command = format!("{EXPLAIN_OLDEST} --table {}", table.queue_name());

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
    let options = cache.options.clone();
    let lanes = &cache.streams(tx).await.ok()?.lanes;
    let mut heads = lanes.iter().filter_map(|lane| lane.head.as_read());
    let row = &heads.find(|head| head.row.table == table)?.row;

    let error = quote_error(row.error.as_deref()?, &options);
    let name = MessageType::new(row.message_type.as_deref()?).short();
    Some(format!(
        "The longest blocked stream waits for {name}, which fails with {error}"
    ))
}

/// Replaces the advice about the oldest message, which is in `oldest_table` and may be late for
/// another reason.
fn advise_on_outage(
    reading: CheckReading,
    outage: &BrokerOutage,
    outbox: &WorkCounts,
    oldest_table: WorkTable,
    now: Instant,
) -> CheckReading {
    let waited = describe_wait(outbox.oldest_leased.unwrap_or(now), now);
    let text = format!(
        "{} outbox messages have waited up to {waited}",
        outbox.count_in(WorkState::Leased)
    );
    let name = outage.mode.as_ref().map_or("broker", |mode| &mode.name);
    let mut remedy = outage.explain();
    if outage.mode.is_some() && oldest_table == WorkTable::Inbox {
        // A mode also makes inbox messages wait for the capabilities that it withholds.
        remedy += " Inbox messages have waited even longer.";
    }
    let reading = reading
        .with_advice(text, Some(&format!("stream blocked {}", outage.message_id)))
        .with_remedy(&remedy)
        .into_outage([name.to_owned()]);

    if oldest_table == WorkTable::Outbox && outbox.oldest_due() == outbox.oldest_leased {
        reading.with_short_command(EXPLAIN_OLDEST)
    } else {
        reading
    }
}

fn advise_on_instance(
    reading: CheckReading,
    held: UnsentMessages,
    explanation: &str,
    now: Instant,
) -> CheckReading {
    let at_least = if held.is_sample { "at least " } else { "" };
    let messages = counted(
        held.message_count,
        "outbox message has waited",
        "outbox messages have waited up to",
    );
    let text = format!(
        "{at_least}{messages} {}",
        describe_wait(held.oldest_due_at, now)
    );
    reading
        .with_advice(text, Some(&format!("stream blocked {}", held.oldest_id)))
        .with_remedy(explanation)
        .into_outage(["instance".to_owned()])
}

fn describe_wait(since: Instant, now: Instant) -> String {
    now.since(since)
        .map_or_else(|| "for an unknown time".to_owned(), format_coarse)
}
