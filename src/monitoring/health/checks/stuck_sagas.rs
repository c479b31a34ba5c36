//! Checks for configured sagas that are stuck.

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, saga_reading};
use crate::base::sentences::list_in_prose;
use crate::domain::check::MeasuredValue;
use crate::error::Result;
use crate::monitoring::health::saga_counts::SagaCounts;
use crate::store::ReadTx;
use crate::store::service::sagas::library;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::StuckSagas,
    measures: &[MeasureDefinition::count(
        "stuck-sagas",
        "0",
        "100",
        "Configured sagas that are stuck.",
    )],
    prefetch: |_, _| Vec::new(),
    run: |tx, cache| Box::pin(run(tx, cache)),
};

/// How many of the sagas that keep changing fit in a post.
const MAX_NAMED_ENDLESS: usize = 5;

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let includes_library_sagas = cache.options.include_library_sagas;
    let sagas = cache.sagas(tx).await?;
    let stuck = MeasuredValue::of_search(sagas.stuck_count, sagas.read_errors.is_empty());
    let message = stuck.counted("saga is stuck", "sagas are stuck");

    // The library's sagas have their own check, so the list must leave them out to match this
    // count.
    let may_have_library_sagas = includes_library_sagas
        && sagas.stuck_count > 0
        && !library::list_read_models(tx).await?.is_empty();
    let command = if may_have_library_sagas {
        "saga stuck --source configured"
    } else {
        "saga stuck"
    };
    let mut reading = saga_reading(sagas, stuck.clone(), message.clone(), command.to_owned());

    if sagas.stuck_count == sagas.stuck_and_failed_count && sagas.read_errors.is_empty() {
        reading.covered_by = Some(CheckName::CompensationFailed);
    }

    // People see the failed compensations on a line of their own, and must not count them twice.
    let advice = match sagas.other_stuck_count() {
        0 => return Ok(reading),
        count if count == sagas.stuck_count => message.clone(),
        count => stuck
            .with_count(count)
            .counted("other saga is stuck", "other sagas are stuck"),
    };

    // No job reports a saga that keeps changing, so each is news, however many others are stuck.
    let names = Vec::from_iter(sagas.endless.keys().map(|(_, (_, id))| id.clone()));
    let alert_text = match list_endless(sagas) {
        Some(list) => format!(
            "{message}. No job repairs a saga while it keeps changing. That concerns {list}"
        ),
        None => message,
    };

    Ok(reading
        .with_advice(advice, None)
        .with_alert_text(alert_text)
        .with_names(names)
        .with_short_command("saga stuck"))
}

/// Lists the newest first, because those are the ones that haven't been posted yet.
fn list_endless(sagas: &SagaCounts) -> Option<String> {
    let newest = sagas.endless.iter().rev().take(MAX_NAMED_ENDLESS);
    let mut parts = Vec::from_iter(newest.map(|((_, (kind, id)), money)| match money {
        Some(money) => format!("{kind} {id} ({money})"),
        None => format!("{kind} {id}"),
    }));
    if sagas.endless.len() > MAX_NAMED_ENDLESS {
        parts.push("older ones".to_owned());
    }
    (!parts.is_empty()).then(|| list_in_prose(&parts))
}
