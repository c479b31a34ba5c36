//! Checks for harm that the service's own recovery has done, or is about to do (facts §16).
//!
//! `metrics` leaves all of these out, and a plain `check` leaves out `detached-letters`.

use super::{
    CheckName, CheckOptions, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted,
};
use crate::domain::check::MeasuredValue;
use crate::domain::damage::{PROMOTE_DAMAGED, REPAIR_PAGE, REPLAY_DAMAGED};
use crate::domain::error_text::RECEPTOR_FAILURE;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::service::dead_letters::damage;
use crate::store::service::dead_letters::totals::{self, DeadLetterVitals};
use crate::store::service::health::instances;
use crate::store::service::messages::rejections;
use crate::store::service::work_rows::overview;
use crate::store::{ReadTx, Statement};

const HOLD_OUTBOX_RETRIES: &str = "dlq hold --table outbox --status will-be-retried";

pub(super) const AT_RISK: HealthCheck = HealthCheck {
    name: CheckName::LossyRecovery,
    measures: &[MeasureDefinition::count(
        "lossy-recovery",
        "0",
        "100",
        "Outbox dead letters that a service before Whizbang 0.2624 will damage by retrying them.",
    )],
    prefetch: |tx, options| prefetch_totals(tx, options, looks_for_damage(options)),
    run: |tx, cache| Box::pin(count_at_risk(tx, cache)),
};

pub(super) const RECEPTORS: HealthCheck = HealthCheck {
    name: CheckName::SkippedReceptors,
    measures: &[MeasureDefinition::count(
        "skipped-receptors",
        "0",
        "100",
        "Inbox dead letters that the service will retry without running their receptors, unless \
         it is restarted first.",
    )],
    prefetch: |tx, options| prefetch_totals(tx, options, looks_for_damage(options)),
    run: |tx, cache| Box::pin(count_skipped_receptors(tx, cache)),
};

pub(super) const REJECTED: HealthCheck = HealthCheck {
    name: CheckName::RejectedRetries,
    measures: &[MeasureDefinition::count(
        "rejected-retries",
        "0",
        "100",
        "Outbox dead letters that the service will retry, although RabbitMQ has rejected \
         publishes and may still do so.",
    )],
    prefetch: |tx, options| {
        let mut queries = prefetch_totals(tx, options, looks_for_damage(options));
        queries.extend(looks_for_damage(options).then(|| rejections::query(tx)));
        queries
    },
    run: |tx, cache| Box::pin(count_rejected_retries(tx, cache)),
};

pub(super) const DAMAGED: HealthCheck = HealthCheck {
    name: CheckName::DamagedMessages,
    measures: &[MeasureDefinition::count(
        "damaged-messages",
        "",
        "0",
        "Outbox rows that such a retry has damaged, and that haven't been sent yet.",
    )],
    prefetch: |tx, options| {
        if looks_for_damage(options) {
            overview::count_queries(tx, options.poison_threshold).into()
        } else {
            Vec::new()
        }
    },
    run: |tx, cache| Box::pin(count_damaged(tx, cache)),
};

pub(super) const SENT: HealthCheck = HealthCheck {
    name: CheckName::DamagedDeliveries,
    measures: &[MeasureDefinition::count(
        "damaged-deliveries",
        "0",
        "100",
        "Damaged messages that were sent in the last 7 days, while their dead letters exist.",
    )],
    prefetch: |tx, options| {
        if looks_for_damage(options) {
            Vec::from_iter(damage::count_sent_query(tx))
        } else {
            Vec::new()
        }
    },
    run: |tx, cache| Box::pin(count_sent(tx, cache)),
};

pub(super) const DETACHED: HealthCheck = HealthCheck {
    name: CheckName::DetachedLetters,
    measures: &[MeasureDefinition::count(
        "detached-letters",
        "0",
        "",
        "Dead letters that the service has requeued, but will never close. It runs only if \
             you name it.",
    )],
    prefetch: |tx, options| prefetch_totals(tx, options, includes_optional_checks(options)),
    run: |tx, cache| Box::pin(count_detached(tx, cache)),
};

pub(super) fn prefetch_totals(
    tx: &ReadTx<'_>,
    options: &CheckOptions,
    is_enabled: bool,
) -> Vec<Statement> {
    let query = || totals::count_query(tx, options.new_within, options.dead_letters_by_hour);
    Vec::from_iter(is_enabled.then(query))
}

pub(super) fn looks_for_damage(options: &CheckOptions) -> bool {
    options.is_check_command || includes_optional_checks(options)
}

fn includes_optional_checks(options: &CheckOptions) -> bool {
    options.requested_by_name || options.is_human_readable
}

/// Returns `None` if the check that needs the totals is left out.
pub(super) async fn fetch_totals<'c>(
    tx: &mut ReadTx<'_>,
    cache: &'c mut ServiceCache,
    is_enabled: fn(&CheckOptions) -> bool,
) -> Result<Option<&'c DeadLetterVitals>> {
    let was_requested = cache.options.requested_by_name;
    if !is_enabled(&cache.options) {
        return Ok(None);
    }

    match cache.dead_letters(tx).await {
        // The `dead-letters` check already reports this error.
        Err(_) if !was_requested => Ok(None),
        totals => totals.map(Some),
    }
}

async fn count_at_risk(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let Some(totals) = fetch_totals(tx, cache, looks_for_damage).await? else {
        return Ok(CheckReading::omitted());
    };

    let count = totals.damaged_by_retry();
    let message = counted(
        count,
        "dead letter will be damaged by the service's retry",
        "dead letters will be damaged by the service's retry",
    );
    let remedy = "This version sends outbox messages in a form that receivers can't read. Hold \
                  them, and replay them when the cause is gone. Check that the replay's preview \
                  includes no other held messages.";
    Ok(reading(
        count,
        was_requested,
        message,
        HOLD_OUTBOX_RETRIES,
        remedy,
    ))
}

async fn count_skipped_receptors(
    tx: &mut ReadTx<'_>,
    cache: &mut ServiceCache,
) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let Some(totals) = fetch_totals(tx, cache, looks_for_damage).await? else {
        return Ok(CheckReading::omitted());
    };

    let may_have_any = totals.retries_begun_receptors();
    let mut count = 0;
    let mut command = String::new();
    if may_have_any && let Some(since) = instances::fetch_running_since(tx).await? {
        count = damage::count_skipped_receptors(tx, since).await?;
        command = format!(
            "dlq hold --table inbox --status will-be-retried --since {} \
             --error-matches '{RECEPTOR_FAILURE}'",
            since.rfc3339_seconds()
        );
    }

    let message = counted(
        count,
        "dead letter may be retried without its receptors",
        "dead letters may be retried without their receptors",
    );
    let remedy = "An instance skips the receptors that it has tried before. Hold the dead letters, \
                  restart the service, and then replay them.";
    Ok(reading(count, was_requested, message, &command, remedy))
}

async fn count_rejected_retries(
    tx: &mut ReadTx<'_>,
    cache: &mut ServiceCache,
) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let Some(totals) = fetch_totals(tx, cache, looks_for_damage).await? else {
        return Ok(CheckReading::omitted());
    };

    let mut count = totals.outbox_retry_count();
    if count > 0 && rejections::find_unresolved(tx).await?.is_none() {
        count = 0;
    }

    let message = counted(
        count,
        "dead letter could be lost in the service's retry",
        "dead letters could be lost in the service's retry",
    );
    let remedy = "RabbitMQ has rejected publishes. Unless that has been fixed, hold the dead \
                  letters, and replay them after the fix.";
    Ok(reading(
        count,
        was_requested,
        message,
        HOLD_OUTBOX_RETRIES,
        remedy,
    ))
}

async fn count_damaged(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    if !looks_for_damage(&cache.options) {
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
    let replay = command!("{REPLAY_DAMAGED}").for_service(tx.capabilities().service.as_str());
    let remedy = format!(
        "Receivers can't read them, so promote them before they are sent. Right after the \
         `promote`, run {replay}, even if the broker is still down. The manual's page \
         {REPAIR_PAGE} has all the steps."
    );
    Ok(reading(
        count,
        was_requested,
        message,
        PROMOTE_DAMAGED,
        &remedy,
    ))
}

async fn count_sent(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    if !looks_for_damage(&cache.options) {
        return Ok(CheckReading::omitted());
    }

    let count = match damage::count_sent(tx).await {
        Ok(Some(count)) => count,
        // Other checks already report a table that can't be read.
        _ if !was_requested => return Ok(CheckReading::omitted()),
        Ok(None) => {
            let message = "not checked, because the dead letters or the audit log can't be read";
            let unknown = [MeasuredValue::Unknown];
            return Ok(CheckReading::new(unknown, message.to_owned(), "doctor"));
        }
        Err(error) => return Err(error),
    };
    let message = counted(
        count,
        "message was sent damaged by the service's retry",
        "messages were sent damaged by the service's retry",
    );
    let remedy = "Receivers drop or dead-letter such messages. Send them again before their \
                  dead letters are deleted. Name them and the open dead letters of their streams in \
                  one `replay ID.. --resend`. If they were recovered in another way, run \
                  `check --ack damaged-deliveries --until +7d --reason '..'`. \
                  Those that were sent over a week ago are listed, but not counted.";

    let command = "dlq list --status sent-damaged";
    Ok(reading(count, was_requested, message, command, remedy))
}

async fn count_detached(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let was_requested = cache.options.requested_by_name;
    let Some(totals) = fetch_totals(tx, cache, includes_optional_checks).await? else {
        return Ok(CheckReading::omitted());
    };

    let count = totals.detached_count();
    let message = counted(
        count,
        "requeued message could run a second time",
        "requeued messages could run a second time",
    );
    let remedy = "The service won't close their dead letters, and may retry them. Giving \
                  those up doesn't stop a message that is still in its queue.";

    let command = "dlq give-up --status detached";
    Ok(reading(count, was_requested, message, command, remedy))
}

pub(super) fn reading(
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
