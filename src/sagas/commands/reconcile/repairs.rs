//! Makes the proposed repairs, and follows up on unfinished ones.

use super::cases::{Reconciliation, SagaCase};
use super::preview::RepairPreview;
use super::{ReconcileLimits, news};
use crate::changes::consent::approver::APPROVAL_REQUIREMENT;
use crate::domain::runbook::StepNews;
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::repair::RepairProposal;
use crate::error::{ExitStatus, Result};
use crate::flags::reason::ActionReason;
use crate::jobs::report_news;
use crate::sagas::probe::Prober;
use crate::sagas::quiet::find_working_since;
use crate::sagas::repair::{
    self, CallOutcome, JobFindings, RepairHistory, RepairInitiator, RepairReport, RepairTask,
};
use crate::session::context::Context;
use crate::store::postgres::named_lock::NamedLock;

/// The other system is probably down after this many failed calls in a row. Each further call would
/// leave a repair that only a person can retry.
const MAX_FAILED_CALLS: u32 = 2;

/// Whether to work on a case: on every unfinished repair, and on new ones up to the limit.
fn is_due(case: &SagaCase, new_repair_count: u64, limits: ReconcileLimits) -> bool {
    if case.has_proposed_repair() {
        new_repair_count < limits.max_repairs
    } else {
        case.resumable_repair().is_some()
    }
}

/// Finds the cases that [`apply`] would work on, and counts those that exceed the limit.
pub(super) async fn preview<'c>(
    context: &mut Context<'_>,
    definition: &'c SagaDefinition,
    reconciliation: &'c Reconciliation,
    limits: ReconcileLimits,
) -> Result<RepairPreview<'c>> {
    let mut preview = RepairPreview {
        kind: &definition.name,
        due: Vec::new(),
        deferred_count: reconciliation
            .proposed_count()
            .saturating_sub(limits.max_repairs),
        max_repairs: limits.max_repairs,
        warnings: Vec::new(),
    };

    let mut new_repair_count = 0;
    for case in &reconciliation.cases {
        if !is_due(case, new_repair_count, limits) {
            continue;
        }
        new_repair_count += u64::from(case.has_proposed_repair());
        let Some(task) = build_task(definition, case, limits) else {
            continue;
        };

        preview.due.push(case);
        if let Some(RepairProposal::Make(_)) = case.proposal {
            let history = RepairHistory::fetch(context, definition, &case.saga_id).await?;
            for warning in repair::find_warnings(&task, &history, &case.activity, &case.answers) {
                preview
                    .warnings
                    .push(format!("Saga {}: {warning}", case.saga_id));
            }
        }
    }

    // This is about the configuration, so it is said once, and not if some saga has a bound sum.
    let unbound: Option<Vec<&str>> = preview
        .due
        .iter()
        .filter(|case| case.is_compensation_proposed())
        .filter_map(|case| case.facts().filter(|facts| facts.has_step_done()))
        .map(|facts| facts.warn_about_unbound_sum())
        .collect();
    let unbound = unbound.into_iter().flatten().next();
    preview.warnings.extend(unbound.map(str::to_owned));
    Ok(preview)
}

/// Says in a run without `--apply` that the proposed repairs would wait for an approver.
pub(super) async fn note_approval(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    reconciliation: &Reconciliation,
    limits: ReconcileLimits,
) {
    let proposed = reconciliation
        .cases
        .iter()
        .filter(|it| it.has_proposed_repair());
    // If a rule covers any repair, it covers the compensations.
    let case = proposed.min_by_key(|case| !case.is_compensation_proposed());
    // A reader may not ask the policy.
    if let Some(task) = case.and_then(|case| build_task(definition, case, limits))
        && task.needs_approval(context, 0).await.unwrap_or_default()
    {
        let repair = task.repair.noun();
        let note = format!("Each {repair} needs {APPROVAL_REQUIREMENT}.");
        context.console.note(&note);
    }
}

/// Makes as many repairs as the limits allow, and stops early if the participants stop answering,
/// their calls keep failing, or a signal has arrived.
///
/// Fails with `ExitStatus::Unavailable` if the connection or the lock is lost. The next run resumes
/// any repair that was interrupted.
pub(super) async fn apply(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    reconciliation: &mut Reconciliation,
    reason: &ActionReason,
    prober: &mut Prober,
    limits: ReconcileLimits,
    lock: &mut NamedLock,
) -> Result<()> {
    let mut new_repair_count = 0;
    let mut failed_call_count = 0;
    for position in 0..reconciliation.cases.len() {
        let case = &mut reconciliation.cases[position];
        if !is_due(case, new_repair_count, limits) {
            continue;
        }
        if case.has_proposed_repair() && failed_call_count >= MAX_FAILED_CALLS {
            reconciliation.has_stopped = true;
            continue;
        }
        new_repair_count += u64::from(case.has_proposed_repair());

        let is_stopping = context.store.progress().is_stop_postponed();
        if is_stopping || limits.too_many_unanswered(*prober, 0) {
            return Ok(());
        }

        lock.ensure_held().await?;
        if case.has_proposed_repair() && find_working_since(context).await?.is_none() {
            case.wait_for_service();
            reconciliation.awaits_service = true;
            continue;
        }

        // This process may be killed during the call, or stopped before or after it.
        case.is_in_progress = true;
        report_payments(context, definition, reconciliation);
        let case = &mut reconciliation.cases[position];
        let attempted = attempt(context, definition, case, reason, prober, limits).await;
        case.is_in_progress =
            matches!(&attempted, Err(it) if it.status() == ExitStatus::Unavailable);
        let Some(repaired) = attempted? else {
            continue;
        };

        // Otherwise the same refusals would use up the limit every night. A person has confirmed
        // only the sagas in the preview.
        let was_refused = repaired.state.is_none() && !repaired.is_open;
        if was_refused && case.has_proposed_repair() && !limits.is_attended {
            new_repair_count -= 1;
        }
        match repaired.call {
            Some(CallOutcome::Succeeded) => failed_call_count = 0,
            Some(CallOutcome::Failed(_)) => failed_call_count += 1,
            None => {}
        }
        case.repair_report = Some(Box::new(repaired));
        report_payments(context, definition, reconciliation);
    }
    Ok(())
}

async fn attempt(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    case: &SagaCase,
    reason: &ActionReason,
    prober: &mut Prober,
    limits: ReconcileLimits,
) -> Result<Option<RepairReport>> {
    let Some(task) = build_task(definition, case, limits) else {
        return Ok(None);
    };

    let found = JobFindings {
        answers: &case.answers,
        probed_at: case.probed_at,
        messages: case
            .is_compensation_proposed()
            .then(|| case.activity.digest()),
    };
    let spec = repair::plan_for_job(context, &task, found, reason, prober).await?;
    repair::run(context, &task, &spec, prober).await.map(Some)
}

fn report_payments(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    reconciliation: &Reconciliation,
) {
    let paid_so_far = StepNews {
        receipt: news::describe_payments(&definition.name, &reconciliation.cases),
        ..StepNews::default()
    };
    report_news(context, &paid_so_far);
}

/// Builds the task for a case. A resumed repair keeps the invariant that it was started under.
fn build_task<'c>(
    definition: &'c SagaDefinition,
    case: &'c SagaCase,
    limits: ReconcileLimits,
) -> Option<RepairTask<'c>> {
    let deciding_problem = case.deciding_problem();
    let initiator = RepairInitiator::Job {
        policy: case.policy(),
        overdue: case.overdue_since.is_some(),
        is_attended: limits.is_attended,
    };
    let proposed = match case.proposal {
        Some(RepairProposal::Make(repair)) => Some(repair),
        _ => None,
    };
    let (invariant, repair) = match (case.resumable_repair(), proposed) {
        (Some(open_repair), proposed)
            if proposed.is_none_or(|repair| repair == open_repair.repair) =>
        {
            (open_repair.invariant.as_str(), open_repair.repair)
        }
        (_, repair) => (deciding_problem?.invariant.as_str(), repair?),
    };

    Some(RepairTask {
        definition,
        saga: case.saga.as_ref()?,
        invariant,
        repair,
        initiator,
    })
}
