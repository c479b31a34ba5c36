//! Works out what one saga needs, and which commands to suggest for it.

use crate::base::ids::IdSpace;
use crate::commands::finding::recheck::{Recheck, Rechecker, closing_step};
use crate::domain::finding::InvariantFinding;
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

    let need = needs::find(context, definition, &[saga])
        .await?
        .swap_remove(0);
    // The advice is about a finding that may still apply, and first about one that needs a person.
    let first = open
        .iter()
        .min_by_key(|(finding, recheck)| {
            (*recheck == Recheck::Gone, !finding.is_repaired_by_hand())
        })
        .filter(|_| !is_stuck && need.status != SagaStatus::CompensationFailed);

    let mut advice = match first {
        None => advise_repair(definition, saga, need, definition.repair),
        Some((finding, Recheck::Gone)) => advise_closing(finding, &need),
        Some((finding, recheck)) if finding.is_repaired_by_hand() => {
            let ids = [finding.finding_id];
            context.console.abbreviate(IdSpace::Findings, ids);
            advise_fix_by_hand(finding, *recheck, &need)
        }
        Some((finding, _)) => {
            let is_waiting = need.message.is_some() || need.operation_id.is_some();
            let need = if is_waiting {
                need
            } else {
                SagaNeed::for_violation(need.status, finding)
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

fn message_step(need: &SagaNeed) -> Option<NextStep> {
    let (command, purpose) = needs::command_for_message(need)?;
    Some(NextStep::new(&command, purpose))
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

/// Advises on a saga none of whose open findings applies any more.
fn advise_closing(finding: &InvariantFinding, need: &SagaNeed) -> SagaAdvice {
    let mut advice = SagaAdvice::default();
    advice.remarks.push(format!(
        "It no longer violates {}, but that finding stays open until the next check.",
        finding.invariant
    ));
    if finding.is_repaired_by_hand() {
        let warning = Recheck::Gone.advise_fix_by_hand(Some(need));
        advice.remarks.extend(warning);
        advice.steps.extend(message_step(need));
    }
    advice.steps.extend(closing_step(finding));
    advice
}

fn advise_fix_by_hand(finding: &InvariantFinding, recheck: Recheck, need: &SagaNeed) -> SagaAdvice {
    let doubt = recheck.doubt().map(str::to_owned);
    let warning = recheck.advise_fix_by_hand(Some(need));
    let check = closing_step(finding).filter(|_| recheck == Recheck::Unknown);
    let resolve = command!("finding resolve {} --evidence '..'", finding.finding_id);

    SagaAdvice {
        need: Some(SagaNeed::for_violation(need.status, finding)),
        remarks: doubt.into_iter().chain(warning).collect(),
        violations: Vec::new(),
        steps: message_step(need).into_iter().chain(check).collect(),
        last_resort: Some(NextStep::new(
            &resolve,
            "resolve it after fixing it by hand",
        )),
    }
}
