//! Checks for outbox messages that the recovery of an older service will damage, or has damaged
//! (facts §3.6).
//!
//! `check` and `metrics` leave these out by default, because a monitoring job that exists must not
//! begin to alert after an upgrade of whizbang.

use super::{CheckOptions, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::dead_letters::totals;
use crate::store::service::work_rows::overview;

pub(super) const AT_RISK: HealthCheck = HealthCheck {
    name: "lossy-recovery",
    measures: &[MeasureDefinition::count("lossy-recovery", "0", "100")],
    prefetch: |tx, options| {
        let query = || totals::count_query(tx, options.new_within, options.dead_letters_by_hour);
        Vec::from_iter(is_enabled(options).then(query))
    },
    run: |tx, cache| Box::pin(count_at_risk(tx, cache)),
};

pub(super) const DAMAGED: HealthCheck = HealthCheck {
    name: "damaged-messages",
    measures: &[MeasureDefinition::count("damaged-messages", "", "0")],
    prefetch: |tx, options| {
        if is_enabled(options) {
            overview::count_queries(tx, options.min_attempts).into()
        } else {
            Vec::new()
        }
    },
    run: |tx, cache| Box::pin(count_damaged(tx, cache)),
};

fn is_enabled(options: &CheckOptions) -> bool {
    options.requested_by_name || options.is_human_readable
}

async fn count_at_risk(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    if !is_enabled(&cache.options) {
        return Ok(CheckReading::omitted());
    }

    let count = match cache.dead_letters(tx).await {
        // The `dead-letters` check already reports this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        totals => totals?.damaged_by_retry(),
    };
    let message = counted(
        count,
        "dead letter will be damaged by the service's retry",
        "dead letters will be damaged by the service's retry",
    );
    let remedy = "This version sends outbox messages in a form that receivers can't read. Hold \
                  them, and replay them when the cause is gone.";

    let command = "dlq hold --table outbox --status pending";
    Ok(reading(count, was_requested, message, command, remedy))
}

async fn count_damaged(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    if !is_enabled(&cache.options) {
        return Ok(CheckReading::omitted());
    }

    let count = match cache.states(tx).await {
        // The `backlog` check already reports this error.
        Err(_) if !was_requested => return Ok(CheckReading::omitted()),
        counts => counts?[&WorkTable::Outbox].damaged,
    };
    let message = counted(
        count,
        "waiting message was damaged by the service's retry",
        "waiting messages were damaged by the service's retry",
    );
    let remedy = "Receivers can't read them. Dead-letter them before they are sent, and then \
                  replay them, which repairs them.";

    let command = "promote --where envelope_type=recovered";
    Ok(reading(count, was_requested, message, command, remedy))
}

fn reading(
    count: i64,
    was_requested: bool,
    message: String,
    command: &str,
    remedy: &str,
) -> CheckReading {
    let values = [MeasuredValue::from_count(count)];
    match count {
        0 if was_requested => CheckReading::new(values, message, "doctor"),
        0 => CheckReading::omitted(),
        _ => CheckReading::new(values, message.clone(), command)
            .with_advice(message, None)
            .with_remedy(remedy),
    }
}
