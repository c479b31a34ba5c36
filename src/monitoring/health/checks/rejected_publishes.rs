//! Checks whether RabbitMQ rejects what the service publishes. The service doesn't wait for the
//! broker's confirmation, so it deletes a rejected message as sent (facts §18.9).

use super::recovery::{looks_for_damage, reading};
use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::base::sentences::Sentences;
use crate::domain::check::MeasuredValue;
use crate::domain::rejection::{BrokerFault, MESSAGES_WERE_LOST, park_rejected};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::monitoring::health::masking::quote_error;
use crate::store::ReadTx;
use crate::store::service::messages::rejections;
use crate::store::service::work_rows::overview;

pub(super) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::RejectedPublishes,
    measures: &[MeasureDefinition::count(
        "rejected-publishes",
        "",
        "0",
        "Outbox messages that aren't parked, and whose error shows that RabbitMQ has rejected \
         publishes because of a missing exchange or permission. Other messages are then lost.",
    )],
    prefetch: |tx, options| overview::count_queries(tx, options.poison_threshold).into(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

pub(super) const UNRESOLVED: HealthCheck = HealthCheck {
    name: CheckName::PastRejections,
    measures: &[MeasureDefinition::count(
        "past-rejections",
        "0",
        "",
        "1 if only parked messages, or dead letters of the last 30 minutes, show that RabbitMQ has \
         rejected publishes. Other messages may still be lost.",
    )],
    prefetch: |tx, options| {
        Vec::from_iter(looks_for_damage(options).then(|| rejections::query(tx)))
    },
    run: |tx, cache| Box::pin(find_unresolved(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let outbox = match cache.states(tx).await {
        // The `backlog` check already reports this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        counts => counts?[&WorkTable::Outbox],
    };

    let count = outbox.rejected;
    let values = [MeasuredValue::from_count(count)];
    if count == 0 {
        let message = "no queued message shows a rejected publish".to_owned();
        return Ok(CheckReading {
            is_omitted: !was_requested,
            ..CheckReading::new(values, message, "doctor")
        });
    }

    let error = rejections::fetch_unparked_error(tx).await?;
    let error = error.unwrap_or_default();
    let mut remedy = Sentences::from_iter([quote_error(&error, &cache.options)]);
    let loss = BrokerFault::from_error(&error).describe_ongoing_loss();
    remedy.extend(loss.iter());
    remedy.extend(describe_park(count));
    if outbox.count_in(WorkState::Parked) > 0 {
        let list = command!("stream blocked").for_service(tx.capabilities().service.as_str());
        remedy.push(format!(
            "Run {list} to see how to send the parked messages."
        ));
    }

    let messages = counted(count, "queued message", "queued messages");
    let message = format!("{MESSAGES_WERE_LOST} ({messages} with that error)");
    Ok(CheckReading::new(values, message, park_rejected())
        .with_advice(MESSAGES_WERE_LOST, None)
        .with_remedy(&remedy.to_string()))
}

/// Says what the suggested park does, and when it isn't needed.
fn describe_park(count: i64) -> [String; 2] {
    if count == 1 {
        return [
            "Parking protects only 1 message and its followers.".to_owned(),
            "If the broker is already fixed, this alarm ends once it has been sent.".to_owned(),
        ];
    }
    [
        format!("Parking protects only {count} messages and their followers."),
        "If the broker is already fixed, this alarm ends once they have been sent.".to_owned(),
    ]
}

async fn find_unresolved(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    if !looks_for_damage(&cache.options) {
        return Ok(CheckReading::omitted());
    }
    let has_alarm = match cache.states(tx).await {
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        counts => counts?[&WorkTable::Outbox].rejected > 0,
    };

    let rejection = match rejections::find_unresolved(tx).await {
        // The `dead-letters` check already reports this error.
        Err(error) if !was_requested && error.status() == ExitStatus::Forbidden => None,
        found => found?,
    };
    let Some(rejection) = rejection.filter(|_| !has_alarm) else {
        let message = "no rejected publish shows only in parked messages or dead letters";
        return Ok(reading(0, was_requested, message.to_owned(), "", ""));
    };

    let command = if rejection.is_dead_letter {
        format!("dlq show {}", rejection.message_id)
    } else {
        "stream blocked --table outbox".to_owned()
    };
    let message = "RabbitMQ has rejected publishes, and may still do so".to_owned();
    let remedy = rejection.fault.describe_possible_loss().to_string();
    Ok(reading(1, was_requested, message, &command, &remedy))
}
