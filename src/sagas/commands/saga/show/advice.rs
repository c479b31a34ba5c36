//! Works out what one saga needs, and which commands to suggest for it.

use crate::base::ids::IdSpace;
use crate::domain::finding::{InvariantFinding, Recheck};
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::sagas::commands::finding::fix_by_hand::{FixByHand, MAY_BE_CORRECTED};
use crate::sagas::commands::finding::recheck::closing_step;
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
    definition: &SagaDefinition,
    saga: &Saga,
    is_stuck: bool,
    findings: &[(InvariantFinding, Recheck)],
) -> Result<SagaAdvice> {
    let has_ended = definition.status(saga).is_terminal() == Some(true);
    let probe = probe_step(definition, saga, "ask which steps took effect");
    if !is_stuck && !has_ended && findings.is_empty() {
        return Ok(SagaAdvice {
            steps: Vec::from_iter(probe),
            ..SagaAdvice::default()
        });
    }

    let (need, activity) = needs::find_one(context, definition, saga).await?;
    let open = findings.iter().filter(|(finding, _)| finding.is_open());
    let (gone, applying): (Vec<_>, Vec<_>) = open.partition(|(_, it)| *it == Recheck::Gone);
    let first = applying.iter().find(|(it, _)| it.is_repaired_by_hand());
    let first = first.or(applying.first());

    let has_failed_repair = first.is_some() && need.status == SagaStatus::CompensationFailed;
    let mut advice = match first {
        _ if is_stuck || has_failed_repair => {
            advise_repair(definition, saga, need, definition.repair)
        }
        Some((finding, recheck)) if finding.is_repaired_by_hand() => {
            let ids = [finding.finding_id];
            context.console.abbreviate(IdSpace::Findings, ids);
            advise_fix_by_hand(finding, *recheck, need.status)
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
        None => SagaAdvice::default(),
    };

    // It is no good news that a saga is no longer overdue if it still needs something.
    let has_need = advice.need.is_some();
    let is_news = |finding: &InvariantFinding| !(has_need && finding.is_past_deadline());
    for (finding, _) in gone.iter().filter(|(finding, _)| is_news(finding)) {
        let remark = format!("It no longer violates {}.", finding.invariant);
        advice.remarks.push(remark);
        advice.steps.extend(closing_step(finding));
    }
    for (finding, recheck) in &applying {
        if *recheck == Recheck::Violated && !(is_stuck && finding.is_symptom_of_stuck_saga()) {
            advice.violations.push(finding.clone());
        }
    }

    // An unfinished saga is expected to have messages, but one that has ended isn't.
    let fixes = findings
        .iter()
        .map(|(it, recheck)| FixByHand::of(it, *recheck));
    let fix = fixes.max().unwrap_or_default();
    if has_ended || fix != FixByHand::Unneeded {
        let pending = fix.describe_pending(context, definition, &activity);
        advice.remarks.extend(fix.warn(&pending));
        if let Some(message) = activity.most_imminent().first().filter(|_| !is_stuck) {
            let (command, purpose) = needs::command_to_inspect(message);
            advice.steps.insert(0, NextStep::new(&command, purpose));
        }
    }

    // A query may stop returning a saga although its money hasn't moved, which the probes can show.
    if !has_ended || first.is_some() || !gone.is_empty() {
        advice.steps.extend(probe);
    }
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

fn advise_fix_by_hand(
    finding: &InvariantFinding,
    recheck: Recheck,
    status: SagaStatus,
) -> SagaAdvice {
    let resolve = command!("finding resolve {} --evidence '..'", finding.finding_id);
    let mut advice = SagaAdvice {
        need: Some(SagaNeed::for_violation(status, finding, recheck)),
        last_resort: Some(NextStep::new(
            &resolve,
            "resolve it after fixing it by hand",
        )),
        ..SagaAdvice::default()
    };
    if recheck == Recheck::Unknown {
        advice.remarks.push(MAY_BE_CORRECTED.to_owned());
        advice.steps.extend(closing_step(finding));
    }
    advice
}
