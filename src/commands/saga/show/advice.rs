//! Works out what one saga needs, and which commands to suggest for it.

use crate::commands::finding::list::recheck_step;
use crate::domain::finding::InvariantFinding;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::Result;
use crate::invocation::suggest::{command, quote};
use crate::output::format::NextStep;
use crate::sagas::needs;
use crate::session::context::Context;

const MAY_CORRECT_ITSELF: &str = "One of its messages has yet to run. Look at that before you fix \
                                  anything by hand, or the fix may happen twice.";

const MAY_BE_CORRECTED: &str = "The service may have corrected this since the last check. Run \
                                `invariant check` before you fix anything by hand.";

#[derive(Clone, Default)]
pub(super) struct SagaAdvice {
    /// What it needs, if it is stuck or has an open finding.
    pub need: Option<SagaNeed>,
    /// What to do about that.
    pub remark: Option<&'static str>,
    pub steps: Vec<NextStep>,
    /// The step that follows any look at the saga's messages.
    pub last_resort: Option<NextStep>,
}

pub(super) async fn find(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga: &Saga,
    is_stuck: bool,
    findings: &[InvariantFinding],
) -> Result<SagaAdvice> {
    let open = Vec::from_iter(findings.iter().filter(|finding| finding.is_open()));
    let has_ended = definition.status(saga).is_terminal() == Some(true);
    let probe = (!has_ended && !definition.probes.is_empty()).then(|| {
        let probe = command!("saga probe {}", quote(&saga.saga_id));
        NextStep::new(&probe, "ask which steps took effect")
    });
    if !is_stuck && open.is_empty() {
        return Ok(SagaAdvice {
            steps: Vec::from_iter(probe),
            ..SagaAdvice::default()
        });
    }

    let mut need = needs::find(context, definition, &[saga])
        .await?
        .swap_remove(0);
    let mut policy = definition.repair;
    let mut steps = Vec::new();
    if !is_stuck && need.status != SagaStatus::CompensationFailed {
        // Nothing says that a message would correct what only a person may repair.
        if let Some(finding) = open.iter().find(|finding| finding.is_repaired_by_hand()) {
            let resolve = command!("finding resolve {} --evidence '..'", finding.finding_id);
            let to_message = needs::command_for_message(&need);
            let remark = match to_message {
                Some(_) => MAY_CORRECT_ITSELF,
                None => MAY_BE_CORRECTED,
            };
            steps.extend(to_message.map(|(command, purpose)| NextStep::new(&command, purpose)));
            steps.extend(recheck_step(finding).into_iter().chain(probe));
            return Ok(SagaAdvice {
                need: Some(SagaNeed::for_violation(need.status, finding)),
                remark: Some(remark),
                steps,
                last_resort: Some(NextStep::new(
                    &resolve,
                    "resolve it after fixing it by hand",
                )),
            });
        }
        if need.message.is_none() && need.operation_id.is_none() {
            need = SagaNeed::for_violation(need.status, open[0]);
        }
        policy = open[0].repair.parse::<RepairPolicy>().ok();
    }

    // A refund also counts as failed if it is merely slow.
    if need.status == SagaStatus::CompensationFailed && !definition.probes.is_empty() {
        let probe = command!("saga probe {}", quote(&saga.saga_id));
        steps.push(NextStep::new(&probe, "see whether a refund is still owed"));
    }
    steps.extend(needs::suggest_step(definition, saga, &need, policy));
    steps.extend(needs::suggest_decisions(&need));
    steps.extend(probe);

    Ok(SagaAdvice {
        remark: need.advice(),
        need: Some(need),
        steps,
        last_resort: None,
    })
}
