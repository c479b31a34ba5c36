//! Probes compensated sagas again, and records what has happened to them since as findings.

use super::findings::{self, BuiltInCheck, FindingScope};
use super::probe::{Prober, Silence};
use crate::domain::finding::OPEN;
use crate::domain::invariant::{RepairPolicy, Violation};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::aftermath::{AFTER_COMPENSATION, ConfirmedCompensation, WATCH_TIME};
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::findings::CheckCoverage;
use crate::store::operator::findings::{FindingFilter, fetch_last_checks, list};
use crate::store::operator::repairs;

/// What the probes say about the compensated sagas that were due.
#[derive(Default)]
pub struct Aftermath {
    /// The unresolved violations, each with the words that follow "it".
    pub problems: Vec<(Violation, String)>,
    pub unanswered_count: u64,
}

/// Probes the compensated sagas that are due, and those that have an open finding of this kind.
pub async fn check(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    probes_per_second: u32,
) -> Result<Aftermath> {
    let due = context
        .store
        .read(async |tx| list_due(tx, definition).await)
        .await?;
    if due.is_empty() {
        return Ok(Aftermath::default());
    }

    // With a prober of its own, a missing answer doesn't stop the repairs of other sagas.
    let mut prober = Prober::with_rate(probes_per_second);
    let progress = context
        .console
        .start_progress("probing compensated sagas", Some(due.len() as u64));

    let mut checked_keys = Vec::new();
    let mut problems = Vec::new();
    for compensation in &due {
        let saga_id = &compensation.saga_id;
        let replies = prober
            .probe_all(context, definition, saga_id, Silence::SuggestsOutage)
            .await?;
        for reply in replies {
            // Each step has its own findings, so that one silent probe hides nothing else.
            let key = format!("{saga_id}/{}", reply.probe);
            let blind_spot = compensation.find_blind_spot(&reply, context.now());
            let mut checked = vec![(format!("{key}/unanswered"), blind_spot)];
            if reply.answer.unknown_reason().is_none() {
                checked.push((key, compensation.find_late_effect(&reply)));
            }

            for (key, effect) in checked {
                checked_keys.push(key.clone());
                let Some(effect) = effect else { continue };
                let violation = Violation {
                    key,
                    saga_id: Some(saga_id.clone()),
                    details: effect.details,
                };
                problems.push((violation, effect.predicate));
            }
        }
        progress.advance(1);
    }
    drop(progress);

    let check = BuiltInCheck {
        name: AFTER_COMPENSATION,
        repair: RepairPolicy::Human,
        coverage: CheckCoverage::Due(&checked_keys),
    };
    let violations = problems.iter().map(|(violation, _)| violation.clone());
    let unresolved =
        findings::record(context, definition, scope, check, violations.collect()).await?;
    problems.retain(|(violation, _)| unresolved.iter().any(|open| open.key == violation.key));

    Ok(Aftermath {
        problems,
        unanswered_count: prober.unknown_count,
    })
}

async fn list_due(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
) -> Result<Vec<ConfirmedCompensation>> {
    let invariant = definition.built_in_invariant_name(AFTER_COMPENSATION);
    let mut last_checks = fetch_last_checks(tx).await?.into_iter();
    let last_check = last_checks.find(|check| check.invariant == invariant);
    let last_check_at = last_check.as_ref().map(|check| check.checked_at);

    let mut with_findings = Vec::new();
    if let Some(open_count) = last_check
        .map(|check| check.open)
        .filter(|count| *count > 0)
    {
        let filter = FindingFilter {
            services: vec![tx.capabilities().service.clone()],
            invariants: vec![invariant],
            states: vec![OPEN.to_owned()],
            ..FindingFilter::default()
        };
        let open = list(tx, &filter, TimeOrder::Newest, None, open_count).await?;
        with_findings.extend(open.into_iter().filter_map(|finding| finding.saga_id));
    }

    let now = tx.now();
    let since = last_check_at.unwrap_or(now).saturating_sub(WATCH_TIME);
    let mut confirmed =
        repairs::list_confirmed(tx, &definition.name, since, with_findings.clone()).await?;
    confirmed.retain(|compensation| {
        with_findings.contains(&compensation.saga_id) || compensation.is_due(last_check_at, now)
    });
    Ok(confirmed)
}
