//! Works out what one saga needs, and which commands to suggest for it.

use crate::base::ids::IdSpace;
use crate::commands::finding::recheck::{Rechecker, closing_step, describe_pending};
use crate::domain::finding::{InvariantFinding, Recheck};
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::sagas::needs;
use crate::session::context::Context;

#[derive(Clone, Default)]
pub(super) struct SagaAdvice {
    /// What it needs, if it is stuck or violates an invariant.
    pub need: Option<SagaNeed>,
    /// What to do about that.
    pub remarks: Vec<String>,
    /// The findings that are known to apply right now.
    pub violations: Vec<InvariantFinding>,
    pub steps: Vec<NextStep>,
    /// The step that follows any look at the saga's messages.
    pub last_resort: Option<NextStep>,
}

pub(super) async fn find(
    context: &mut Context<'_>,
    rechecker: &mut Rechecker,
    definition: &SagaDefinition,
    saga: &Saga,
    is_stuck: bool,
    findings: Vec<InvariantFinding>,
) -> Result<SagaAdvice> {
    let mut open = Vec::new();
    for mut finding in findings {
        if finding.is_open() && !(is_stuck && finding.is_symptom_of_stuck_saga()) {
            let recheck = rechecker.recheck(context, &mut finding, Some((definition, saga)));
            let recheck = recheck.await;
            open.push((finding, recheck));
        }
    }

    let has_ended = definition.status(saga).is_terminal() == Some(true);
    let probe = probe_step(definition, saga, "ask which steps took effect");
    if !is_stuck && open.is_empty() {
        return Ok(SagaAdvice {
            steps: Vec::from_iter(probe.filter(|_| !has_ended)),
            ..SagaAdvice::default()
        });
    }

    let (need, activity) = needs::find_one(context, definition, saga).await?;
    // The advice is about a finding that may still apply, and first about one that needs a person.
    let first = open
        .iter()
        .min_by_key(|(finding, recheck)| {
            (*recheck == Recheck::Gone, !finding.is_repaired_by_hand())
        })
        .filter(|_| !is_stuck && need.status != SagaStatus::CompensationFailed);

    let mut advice = match first {
        None => advise_repair(definition, saga, need, definition.repair),
        Some((finding, recheck)) if *recheck == Recheck::Gone || finding.is_repaired_by_hand() => {
            let ids = [finding.finding_id];
            context.console.abbreviate(IdSpace::Findings, ids);
            let pending = describe_pending(context, definition, &activity);

            let mut advice = advise_on_finding(finding, *recheck, need.status);
            advice.remarks.extend(recheck.warnings(true, &pending));
            if let Some(message) = activity.most_imminent().first() {
                let (command, purpose) = needs::command_to_inspect(message);
                advice.steps.insert(0, NextStep::new(&command, purpose));
            }
            advice
        }
        Some((finding, recheck)) => {
            let is_waiting = need.message.is_some() || need.operation_id.is_some();
            let need = if is_waiting {
                need
            } else {
                SagaNeed::for_violation(need.status, finding, *recheck)
            };
            advise_repair(definition, saga, need, finding.repair.parse().ok())
        }
    };

    // A query may stop returning a saga although its money hasn't moved, which the probes can show.
    advice.steps.extend(probe);
    let violated = open.into_iter().filter(|(_, it)| *it == Recheck::Violated);
    advice.violations = violated.map(|(finding, _)| finding).collect();
    Ok(advice)
}

fn probe_step(definition: &SagaDefinition, saga: &Saga, purpose: &str) -> Option<NextStep> {
    let probe = command!("saga probe {}", quote(&saga.saga_id));
    (!definition.probes.is_empty()).then(|| NextStep::new(&probe, purpose))
}

fn advise_repair(
    definition: &SagaDefinition,
    saga: &Saga,
    need: SagaNeed,
    policy: Option<RepairPolicy>,
) -> SagaAdvice {
    let mut steps = Vec::new();
    // A refund also counts as failed if it is merely slow.
    if need.status == SagaStatus::CompensationFailed {
        let purpose = "see whether a refund is still owed";
        steps.extend(probe_step(definition, saga, purpose));
    }
    steps.extend(needs::suggest_step(definition, saga, &need, policy));
    steps.extend(needs::suggest_decisions(&need));

    SagaAdvice {
        remarks: Vec::from_iter(need.advice().map(str::to_owned)),
        need: Some(need),
        steps,
        ..SagaAdvice::default()
    }
}

/// Advises on a finding that no command repairs, or that no longer applies.
fn advise_on_finding(
    finding: &InvariantFinding,
    recheck: Recheck,
    status: SagaStatus,
) -> SagaAdvice {
    let steps = Vec::from_iter(closing_step(finding).filter(|_| recheck != Recheck::Violated));
    if recheck == Recheck::Gone {
        let remark = format!(
            "It no longer violates {}, but that finding stays open until the next check.",
            finding.invariant
        );
        return SagaAdvice {
            remarks: vec![remark],
            steps,
            ..SagaAdvice::default()
        };
    }

    let resolve = command!("finding resolve {} --evidence '..'", finding.finding_id);
    SagaAdvice {
        need: Some(SagaNeed::for_violation(status, finding, recheck)),
        steps,
        last_resort: Some(NextStep::new(
            &resolve,
            "resolve it after fixing it by hand",
        )),
        ..SagaAdvice::default()
    }
}
