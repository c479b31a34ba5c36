//! Works out what one saga needs, and which commands to suggest for it.

use serde_json::Value;

use crate::base::ids::IdSpace;
use crate::commands::finding::recheck::{Recheck, Rechecker, closing_step};
use crate::domain::finding::InvariantFinding;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::need::{NeedKind, SagaNeed};
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::sagas::needs;
use crate::session::context::Context;

const MESSAGE_WAITS: &str = "One of its messages has yet to run. Look at that before you fix \
                             anything by hand, or the fix may happen twice.";

const MESSAGE_WAS_RELEASED: &str = "One of its messages was released recently. Wait for the \
                                    receiver before you fix anything by hand, or the fix may \
                                    happen twice.";

#[derive(Clone, Default)]
pub(super) struct SagaAdvice {
    /// What it needs, if it is stuck or violates an invariant.
    pub need: Option<SagaNeed>,
    /// What to do about that.
    pub remark: Option<String>,
    /// The invariants that it violates right now, each with its details.
    pub violations: Vec<(String, Value)>,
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
    findings: &[InvariantFinding],
) -> Result<SagaAdvice> {
    let has_ended = definition.status(saga).is_terminal() == Some(true);
    let probe = probe_step(definition, saga, "ask which steps took effect");

    // The findings of a stuck saga don't affect the advice, so their queries aren't run.
    let mut open = Vec::new();
    for finding in findings.iter().filter(|it| it.is_open() && !is_stuck) {
        let recheck = rechecker.recheck(context, finding, Some((definition, saga)));
        open.push((finding, recheck.await));
    }
    let (corrected, open): (Vec<_>, Vec<_>) = open
        .into_iter()
        .partition(|(_, recheck)| *recheck == Recheck::Corrected);

    if !is_stuck && open.is_empty() {
        let corrected = Vec::from_iter(corrected.into_iter().map(|(finding, _)| finding));
        let closing = corrected.iter().filter_map(|finding| closing_step(finding));
        return Ok(SagaAdvice {
            remark: describe_corrected(&corrected),
            steps: closing.chain(probe.filter(|_| !has_ended)).collect(),
            ..SagaAdvice::default()
        });
    }

    let violations = Vec::from_iter(open.iter().filter_map(|(finding, recheck)| match recheck {
        Recheck::Violated(details) => Some((finding.invariant.clone(), details.clone())),
        Recheck::Corrected | Recheck::Unknown => None,
    }));
    let mut need = needs::find(context, definition, &[saga])
        .await?
        .swap_remove(0);
    let mut policy = definition.repair;
    if !is_stuck && need.status != SagaStatus::CompensationFailed {
        if let Some((finding, recheck)) = open.iter().find(|(it, _)| it.is_repaired_by_hand()) {
            let ids = [finding.finding_id];
            context.console.abbreviate(IdSpace::Findings, ids);
            return Ok(SagaAdvice {
                violations,
                ..advise_fix_by_hand(finding, recheck, &need, probe)
            });
        }

        let (finding, _) = open[0];
        if need.message.is_none() && need.operation_id.is_none() {
            need = SagaNeed::for_violation(need.status, finding);
        }
        policy = finding.repair.parse::<RepairPolicy>().ok();
    }

    let mut steps = Vec::new();
    // A refund also counts as failed if it is merely slow.
    if need.status == SagaStatus::CompensationFailed {
        steps.extend(probe_step(
            definition,
            saga,
            "see whether a refund is still owed",
        ));
    }
    steps.extend(needs::suggest_step(definition, saga, &need, policy));
    steps.extend(needs::suggest_decisions(&need));
    steps.extend(probe.filter(|_| !has_ended));

    Ok(SagaAdvice {
        remark: need.advice().map(str::to_owned),
        need: Some(need),
        violations,
        steps,
        last_resort: None,
    })
}

fn probe_step(definition: &SagaDefinition, saga: &Saga, purpose: &str) -> Option<NextStep> {
    let probe = command!("saga probe {}", quote(&saga.saga_id));
    (!definition.probes.is_empty()).then(|| NextStep::new(&probe, purpose))
}

fn describe_corrected(findings: &[&InvariantFinding]) -> Option<String> {
    let (first, others) = findings.split_first()?;
    Some(match others.len() {
        0 => format!(
            "It no longer violates {}, but that finding stays open until the next check.",
            first.invariant
        ),
        _ => format!(
            "Its {} findings no longer apply, but stay open until the next check.",
            findings.len()
        ),
    })
}

/// Nothing says which message would correct what only a person may repair, so any of them might.
fn advise_fix_by_hand(
    finding: &InvariantFinding,
    recheck: &Recheck,
    need: &SagaNeed,
    probe: Option<NextStep>,
) -> SagaAdvice {
    let mut steps = Vec::new();
    let remark = if let Some((command, purpose)) = needs::command_for_message(need) {
        steps.push(NextStep::new(&command, purpose));
        Some(MESSAGE_WAITS)
    } else if need.kind == NeedKind::Time {
        Some(MESSAGE_WAS_RELEASED)
    } else {
        recheck.advice_for_fix_by_hand()
    };
    if *recheck == Recheck::Unknown {
        steps.extend(closing_step(finding));
    }
    steps.extend(probe);

    let resolve = command!("finding resolve {} --evidence '..'", finding.finding_id);
    SagaAdvice {
        need: Some(SagaNeed::for_violation(need.status, finding)),
        remark: remark.map(str::to_owned),
        violations: Vec::new(),
        steps,
        last_resort: Some(NextStep::new(
            &resolve,
            "resolve it after fixing it by hand",
        )),
    }
}
