//! Checks for operations that await approval, and for those that recently bypassed it.

use uuid::Uuid;

use super::{CheckName, CheckReading, HealthCheck, MeasureDefinition, ServiceCache, counted};
use crate::domain::check::MeasuredValue;
use crate::domain::saga::SagaDefinition;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::checks::{self, ApprovalCounts};
use crate::store::operator::repairs;
use crate::store::service::sagas;

pub(in crate::monitoring::health) const CHECK: HealthCheck = HealthCheck {
    name: CheckName::PendingApprovals,
    measures: &[
        MeasureDefinition::count(
            "pending-approvals",
            "0",
            "",
            "Operations that wait for approval, and a job's approved request that nobody has \
             applied.",
        ),
        MeasureDefinition::count(
            "broken-glass",
            "0",
            "",
            "Operations that skipped approval in the last day.",
        ),
    ],
    prefetch: |tx, _| vec![checks::approvals_query(tx, Vec::new())],
    run: |tx, cache| Box::pin(run(tx, cache)),
};

async fn run(tx: &mut ReadTx<'_>, cache: &mut ServiceCache) -> Result<CheckReading> {
    let now = tx.now();
    let approvals = count_approvals(tx, cache).await?;
    if let Some(pause) = approvals.requested_pause {
        return Ok(report_pause(&approvals, pause));
    }
    if approvals.waiting == 0
        && let Some(plan) = approvals.approved_for_job
    {
        let text = "a job's change is approved, but not applied";
        let values = [1, approvals.broken].map(MeasuredValue::from_count);
        let reading = CheckReading::new(values, text.to_owned(), format!("operation apply {plan}"));
        return Ok(reading.with_advice(text, None));
    }

    let mut message = counted(
        approvals.waiting,
        "operation is waiting for approval",
        "operations are waiting for approval",
    );
    if let Some(since) = approvals.since {
        message = format!("{message}, the oldest planned {}", since.relative_to(now));
    }
    if let Some(actor) = &approvals.broken_by {
        let bypassed = counted(
            approvals.broken,
            "operation skipped approval",
            "operations skipped approval",
        );
        message = format!("{message}, and {bypassed} in the last day, most recently by {actor}");
    }

    let command = match (approvals.first_waiting, approvals.last_broken) {
        (Some(_), _) if approvals.waiting > 1 => "audit list --state awaiting-approval".to_owned(),
        (Some(waiting), _) => format!("operation show {waiting}"),
        (None, Some(bypassed)) => format!("audit show {bypassed}"),
        (None, None) => "operation list".to_owned(),
    };

    let advice = match (approvals.waiting, approvals.broken) {
        (0, bypassed) => counted(
            bypassed,
            "change skipped approval",
            "changes skipped approval",
        ),
        (waiting, _) => counted(
            waiting,
            "change is waiting for approval",
            "changes are waiting for approval",
        ),
    };

    let values = [approvals.waiting, approvals.broken].map(MeasuredValue::from_count);
    Ok(CheckReading::new(values, message, command).with_advice(advice, None))
}

/// Reads the sagas only if something waits, which is rare.
async fn count_approvals(tx: &mut ReadTx<'_>, cache: &ServiceCache) -> Result<ApprovalCounts> {
    let approvals = checks::count_approvals(tx, Vec::new()).await?;
    if approvals.waiting == 0 {
        return Ok(approvals);
    }

    let mut outdated = Vec::new();
    for definition in cache.options.saga_definitions.get().into_iter().flatten() {
        outdated.extend(find_outdated_plans(tx, definition).await?);
    }
    if outdated.is_empty() {
        return Ok(approvals);
    }
    checks::count_approvals(tx, outdated).await
}

/// Finds the plans of repairs whose sagas have changed since, so that applying them is refused.
async fn find_outdated_plans(
    tx: &mut ReadTx<'_>,
    definition: &SagaDefinition,
) -> Result<Vec<Uuid>> {
    let mut plans = repairs::list_open_operations(tx, &definition.name, None, None).await?;
    plans.retain(|plan| plan.awaits && !plan.has_begun);
    if plans.is_empty() {
        return Ok(Vec::new());
    }

    // If its saga can't be read, a plan may still be able to run.
    let ids = Vec::from_iter(plans.iter().map(|plan| plan.saga_id.clone()));
    let sagas = sagas::find_in_savepoint(tx, definition, &ids).await?;
    let sagas = sagas.unwrap_or_default();
    plans.retain(|plan| {
        let planned = plan.parameters["revision"].as_str();
        let saga = sagas.iter().find(|saga| saga.saga_id == plan.saga_id);
        saga.zip(planned)
            .is_some_and(|(saga, planned)| saga.revision() != planned)
    });
    Ok(plans.iter().map(|plan| plan.operation_id).collect())
}

/// Reports a circuit breaker's request before any others, because it can't wait.
fn report_pause(approvals: &ApprovalCounts, pause: Uuid) -> CheckReading {
    let (text, verb) = if approvals.is_pause_approved {
        (
            "a circuit breaker's pause is approved, but not applied",
            "apply",
        )
    } else {
        (
            "a circuit breaker's pause is waiting for approval",
            "approve",
        )
    };
    let open_count = approvals.waiting + i64::from(approvals.is_pause_approved);
    let message = match open_count - 1 {
        0 => text.to_owned(),
        others => {
            let others = counted(others, "other operation needs", "other operations need");
            format!("{text}, and {others} approval")
        }
    };

    let values = [open_count, approvals.broken].map(MeasuredValue::from_count);
    // The request lapses when the pause would have ended, and a post may be read later than that.
    CheckReading::new(values, message.clone(), format!("operation {verb} {pause}"))
        .with_advice(message, Some("operation list"))
        .with_names([text.to_owned()])
}
