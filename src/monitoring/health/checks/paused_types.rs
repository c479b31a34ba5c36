//! Checks for types that a circuit breaker has paused.

use super::{
    CheckAdvice, CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted,
};
use crate::base::sentences::{Sentences, list_in_prose};
use crate::domain::check::MeasuredValue;
use crate::domain::circuit_breaker::{PausedType, describe_way_to_end};
use crate::error::Result;
use crate::monitoring::health::pauses::{describe_cause, describe_pause, short_name};
use crate::store::ReadTx;
use crate::store::service::work_rows::pauses;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::PausedTypes,
    measures: &[
        MeasureDefinition::count(
            "paused-types",
            "0",
            "",
            "Types that a circuit breaker has paused.",
        ),
        MeasureDefinition::count(
            PAUSED_ATTEMPTS,
            "",
            "7",
            "The most attempts that a paused message has used. The default is three below \
             the profile's `max_attempts`.",
        ),
    ],
    prefetch: |tx, _| vec![pauses::any_pause_query(tx)],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

const COMMAND: &str = "stream blocked";
pub(in crate::monitoring::health) const PAUSED_ATTEMPTS: &str = "paused-attempts";

/// The most attempts that aren't critical. One more leaves two trials in which to act.
pub(in crate::monitoring::health) fn max_harmless_attempts(limit: i32) -> i32 {
    (limit - 3).max(0)
}

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let options = &cache.options;
    if options.requested_by_name {
        tx.capabilities().forbid_hidden_audit_log()?;
    }

    let types = pauses::list_types(tx).await?;
    let closing_note = if options.is_posted {
        describe_lost_order(tx, &types).await?
    } else {
        None
    };
    let attempts = types.first().map_or(0, |worst| worst.max_attempts);
    let values = [types.len() as i64, attempts.into()].map(MeasuredValue::from_count);
    let Some((worst, others)) = types.split_first() else {
        return Ok(CheckReading {
            is_omitted: !options.requested_by_name && closing_note.is_none(),
            advice: closing_note.map(|_| CheckAdvice {
                closing_note,
                ..CheckAdvice::default()
            }),
            ..CheckReading::new(values, "no type is paused".to_owned(), COMMAND)
        });
    };

    let pause = describe_pause(worst, tx.now());
    let cause = describe_cause(worst, &options.redactor);
    let paused = counted(worst.parked_count, "message is", "messages are");

    let mut remedy = Sentences::default();
    remedy.push(format!("{paused} paused."));
    if !others.is_empty() {
        let names = list_in_prose(&Vec::from_iter(others.iter().map(short_name)));
        let verb = if others.len() == 1 { "is" } else { "are" };
        remedy.push(format!("{names} {verb} paused too."));
    }
    if let Some(limit) = options.attempt_limits.lowest()
        && attempts > max_harmless_attempts(limit)
    {
        remedy.push(format!(
            "Some have used {attempts} attempts, and the service is expected to give up after \
             {limit}. If the order of their streams matters, park them until the problem is fixed."
        ));
    } else {
        remedy.push("They run again by themselves when the pause ends.");
    }
    remedy.push(describe_way_to_end(
        &worst.name,
        Some(&tx.capabilities().service),
    ));

    let pauses = Vec::from_iter(types.iter().map(|paused| describe_pause(paused, tx.now())));
    Ok(CheckReading::new(values, pauses.join("; "), COMMAND)
        .with_advice(&pause, None)
        .with_alert_text(format!("{pause}. {cause}"))
        .with_cause(cause)
        .with_remedy(&remedy.to_string())
        .with_closing_note(closing_note)
        .with_names(types.iter().flat_map(names_of)))
}

/// Says why the order of a stream may not have survived a pause (facts §18.1, §18.3).
async fn describe_lost_order(
    tx: &mut ReadTx<'_>,
    types: &[PausedType],
) -> Result<Option<&'static str>> {
    let outbox_keeps_order = tx.rules().stops_stream_at_failure;
    if types
        .iter()
        .any(|paused| paused.is_in_inbox || !outbox_keeps_order)
    {
        return Ok(Some(
            "Order may have been lost, because this service lets later messages of a stream \
             overtake the ones that were paused.",
        ));
    }

    let risks = pauses::find_order_risks(tx).await?;
    Ok(if risks.has_dead_letter {
        Some("Order may have been lost, because paused messages became dead letters.")
    } else {
        risks.has_tie.then_some(
            "Order may have been lost, because messages that were stored at the same moment can \
             overtake each other.",
        )
    })
}

/// Names what is paused, so that another type or tenant is news. Many tenants are only counted in
/// steps, so that an outage isn't posted again for each of them.
fn names_of(paused: &PausedType) -> Vec<String> {
    const STEPS: [usize; 2] = [3, 10];

    let name = short_name(paused);
    let reached = STEPS.iter().filter(|step| paused.tenants.len() >= **step);
    let mut scopes = Vec::from_iter(reached.map(|step| format!("{step} tenants")));
    if scopes.is_empty() {
        scopes.extend(paused.tenants.iter().flatten().cloned());
    }

    let scoped = scopes.iter().map(|scope| format!("{name} for {scope}"));
    scoped.chain([name.clone()]).collect()
}
