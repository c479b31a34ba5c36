//! Records problems with sagas as findings, so that operators see them in one list with those of
//! the invariants.

use serde_json::json;

use crate::domain::invariant::{
    Invariant, InvariantQuery, InvariantSeverity, InvariantVerdict, RepairPolicy, Violation,
    check_keys, merge_by_key,
};
use crate::domain::saga::SagaDefinition;
use crate::domain::saga::repair::RepairState;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::findings::{
    CheckCoverage, InvariantCheck, without_resolved, without_resolved_earlier,
};
use crate::store::operator::repairs;
use crate::store::{CommitMode, ReadTx};

/// The built-in invariant of a saga whose compensation by whizbang has failed.
pub const COMPENSATION_FAILED: &str = "compensation-failed";

/// The service whose findings a command works with, and whether it may change them.
#[derive(Clone, Copy)]
pub struct FindingScope<'s> {
    pub service: &'s str,
    pub mode: CommitMode,
}

impl<'s> FindingScope<'s> {
    pub const fn recording(service: &'s str) -> Self {
        Self {
            service,
            mode: CommitMode::Apply,
        }
    }
}

/// A check of one of a saga's built-in invariants.
#[derive(Clone, Copy)]
pub struct BuiltInCheck<'c> {
    /// The invariant, without the name of the saga.
    pub name: &'c str,
    pub repair: RepairPolicy,
    pub coverage: CheckCoverage<'c>,
}

impl<'c> BuiltInCheck<'c> {
    pub const fn of_all(name: &'c str, repair: RepairPolicy) -> Self {
        Self {
            name,
            repair,
            coverage: CheckCoverage::All,
        }
    }
}

/// Records violations of one of the saga's built-in invariants, and returns the unresolved ones.
///
/// If this role may not record findings, it returns all violations.
pub async fn record(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    check: BuiltInCheck<'_>,
    violations: Vec<Violation>,
) -> Result<Vec<Violation>> {
    let invariant = Invariant {
        name: definition.built_in_invariant_name(check.name),
        query: InvariantQuery::Configured(String::new()),
        severity: InvariantSeverity::Critical,
        repair: check.repair,
        saga: Some(definition.name.clone()),
        timeout: None,
    };

    let Some(at) = context.store.server_now() else {
        return Ok(violations);
    };

    let violations = merge_by_key(violations);
    if let Err(reason) = check_keys(&violations) {
        let warning = format!("findings were not recorded: {reason}");
        context.console.warn(&warning);
        return Ok(violations);
    }

    if scope.mode == CommitMode::DryRun {
        let read = async |tx: &mut ReadTx<'_>| {
            without_resolved_earlier(tx, &invariant.name, violations).await
        };
        return context.store.read(read).await;
    }

    let verdict = if violations.is_empty() {
        InvariantVerdict::Holds
    } else {
        InvariantVerdict::Violated
    };
    let check = InvariantCheck {
        invariant: &invariant,
        verdict,
        violations: &violations,
        is_complete: true,
        coverage: check.coverage,
        checked_at: at,
        error: None,
    };

    match context.store.record_check(scope.service, &check).await {
        Ok(recorded) => Ok(without_resolved(violations, &recorded)),
        Err(error) if error.status() == ExitStatus::Forbidden => {
            context.console.warn(&format!(
                "findings were not recorded: {}",
                error.message_with_causes()
            ));
            Ok(violations)
        }
        Err(error) => Err(error),
    }
}

/// Records failed compensations as findings.
pub async fn record_failed_compensations(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    service: &str,
) -> Result<()> {
    let recorded_repairs = context
        .store
        .read(async |tx| repairs::fetch_for_sagas(tx, &definition.name, None).await)
        .await?;
    let violations = recorded_repairs
        .into_iter()
        .filter(|repair| repair.state == RepairState::CompensationFailed)
        .map(|repair| Violation {
            key: repair.saga_id.clone(),
            saga_id: Some(repair.saga_id),
            details: json!({
                "for": repair.invariant,
                "undone": repair.confirmed_probes,
                "remains": repair.remaining,
                "why": repair.why,
            }),
        })
        .collect();

    let check = BuiltInCheck::of_all(COMPENSATION_FAILED, RepairPolicy::Human);
    let scope = FindingScope::recording(service);
    record(context, definition, scope, check, violations).await?;
    Ok(())
}
