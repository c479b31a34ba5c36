//! Finds what needs reconciling: overdue sagas, violated invariants, differences from a ledger, and
//! unfinished repairs.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::cases::{ProblemWording, Reconciliation, SagaCase, SagaProblem, Urgency};
use crate::base::instant::Instant;
use crate::commands::invariant::check::check_and_record;
use crate::commands::saga::short_ids::SagaIdCollector;
use crate::domain::invariant::{InvariantSeverity, RepairPolicy, Violation};
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::ledger::{self, LedgerDifference, ProviderLedger};
use crate::domain::saga::stuck::{PAST_DEADLINE, elapsed_suffix};
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{Error, ExitStatus, Result};
use crate::sagas::aftermath::Aftermath;
use crate::sagas::findings::{self, BuiltInCheck, FindingScope};
use crate::session::context::Context;
use crate::store::operator::repairs;
use crate::store::service::sagas;

/// The state of a single pass over all sagas.
struct SagaScan<'s> {
    definition: &'s SagaDefinition,
    ledger: Option<ProviderLedger>,
    overdue: DescribedViolations,
    differences: DescribedViolations,
    /// The sagas that are overdue or differ from the ledger, by id.
    sagas: BTreeMap<String, SagaCase>,
    reconciliation: Reconciliation,
}

/// Violations with their descriptions.
type DescribedViolations = Vec<(Violation, ProblemWording)>;

impl<'s> SagaScan<'s> {
    /// Checks every saga against its deadline and the ledger.
    async fn run(
        context: &mut Context<'_>,
        definition: &'s SagaDefinition,
        ledger: Option<ProviderLedger>,
    ) -> Result<Self> {
        let mut scan = Self {
            definition,
            ledger,
            overdue: Vec::new(),
            differences: Vec::new(),
            sagas: BTreeMap::new(),
            reconciliation: Reconciliation::default(),
        };

        let fixed_now = context.clock_is_fixed.then(|| context.now());
        let is_only_kind = context.settings.sagas.or_default().value.len() == 1;
        let mut ids = SagaIdCollector::start(context.console, is_only_kind);
        context
            .store
            .read(async |tx| {
                let now = fixed_now.unwrap_or(tx.now());
                let add = |saga: Saga| {
                    ids.add(&saga);
                    scan.add(saga, now);
                };
                sagas::for_each(tx, definition, add).await
            })
            .await?;
        ids.finish(context.console, ExitStatus::Ok);

        if let Some(ledger) = scan.ledger.take() {
            scan.add_orphans(ledger)?;
        }
        Ok(scan)
    }

    fn add(&mut self, saga: Saga, now: Instant) {
        let definition = self.definition;
        // A saga without an id cannot be probed.
        if saga.saga_id.is_empty() {
            self.reconciliation.overdue_unknown_count += 1;
            return;
        }

        if definition.is_overdue_unknown(&saga, now) {
            self.reconciliation.overdue_unknown_count += 1;
        }
        let overdue = definition.overdue_since(&saga, now);
        if let Some(since) = overdue {
            let details = json!({
                "state": saga.state,
                "since": since,
                "amount": saga.amount.map(|amount| amount.to_string()),
                "currency": saga.currency,
            });
            let elapsed = elapsed_suffix(now, since);
            let wording = ProblemWording {
                description: format!("past its deadline{elapsed}"),
                predicate: format!("has been overdue{elapsed}"),
            };
            self.overdue
                .push((saga_violation(&saga.saga_id, details), wording));
        }

        let comparison = self
            .ledger
            .as_mut()
            .and_then(|ledger| ledger.compare(definition, &saga));
        let differs_from_ledger = match comparison {
            Some(comparison) if comparison.kind == LedgerDifference::NotYetReported => {
                self.reconciliation.not_yet_reported_count += 1;
                false
            }
            Some(comparison) => {
                self.add_difference(&saga.saga_id, comparison);
                true
            }
            None => false,
        };

        if overdue.is_some() || differs_from_ledger {
            let saga_id = saga.saga_id.clone();
            let case = SagaCase {
                saga: Some(saga),
                overdue_since: overdue,
                ..SagaCase::default()
            };
            self.sagas.insert(saga_id, case);
        }
    }

    /// Adds the payments that matched no saga.
    fn add_orphans(&mut self, ledger: ProviderLedger) -> Result<()> {
        self.reconciliation.uncompared_count = ledger.uncompared_count;

        let name = ledger.name.clone();
        let orphans = ledger.into_orphans().map_err(|why| {
            Error::usage(format!("{name}: {why}"))
                .hint("nothing was changed, and findings were not updated")
        })?;
        for (key, comparison) in orphans {
            self.add_difference(&key, comparison);
        }
        Ok(())
    }

    fn add_difference(&mut self, saga_id: &str, comparison: ledger::SagaDifference) {
        let name = comparison.kind.name();
        let expected = comparison.expected;
        let reported = comparison.reported;
        let wording = ProblemWording {
            description: format!("{name}: reported {reported}, expected {expected}"),
            predicate: match comparison.kind {
                LedgerDifference::Orphan => format!("has {reported} in the ledger"),
                _ => format!("has {reported} in the ledger instead of {expected}"),
            },
        };
        let details = json!({"difference": name, "amount": reported, "expected": expected});
        self.differences
            .push((saga_violation(saga_id, details), wording));
    }
}

fn saga_violation(saga_id: &str, details: Value) -> Violation {
    Violation {
        key: saga_id.to_owned(),
        saga_id: Some(saga_id.to_owned()),
        details,
    }
}

/// Finds all problems and records them as findings. Findings that an operator has resolved don't
/// become cases.
pub(super) async fn find(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    ledger: Option<ProviderLedger>,
    aftermath: Aftermath,
) -> Result<Reconciliation> {
    let has_ledger = ledger.is_some();
    let mut scan = SagaScan::run(context, definition, ledger).await?;
    let mut reconciliation = scan.reconciliation;

    let mut problems = record_findings(
        context,
        definition,
        scope,
        PAST_DEADLINE,
        definition.repair,
        scan.overdue,
    )
    .await?;
    if has_ledger {
        let policy = Some(RepairPolicy::Human);
        let differences = record_findings(
            context,
            definition,
            scope,
            "ledger",
            policy,
            scan.differences,
        )
        .await?;
        problems.extend(differences);
    }
    problems.extend(
        check_invariants(
            context,
            definition,
            scope,
            &mut reconciliation.unchecked_invariants,
        )
        .await?,
    );
    reconciliation.unanswered_afterwards_count = aftermath.unanswered_count;
    for (violation, predicate) in aftermath.problems {
        problems.push((violation, problem_after_compensation(definition, predicate)));
    }

    let mut cases: BTreeMap<String, SagaCase> = BTreeMap::new();
    for (violation, problem) in problems {
        let id = violation.saga_id.unwrap_or(violation.key);
        let case = cases
            .entry(id)
            .or_insert_with_key(|id| scan.sagas.remove(id).unwrap_or_default());
        case.problems.push(problem);
    }
    add_repairs_and_sagas(context, definition, &mut cases).await?;

    reconciliation.cases = into_sorted_cases(definition, cases);
    Ok(reconciliation)
}

fn problem_after_compensation(definition: &SagaDefinition, predicate: String) -> SagaProblem {
    SagaProblem {
        invariant: definition.built_in_invariant_name(AFTER_COMPENSATION),
        policy: Some(RepairPolicy::Human),
        wording: ProblemWording {
            description: predicate.clone(),
            predicate,
        },
        urgency: Urgency::Critical,
    }
}

/// Fills in each case's id and status, and sorts them as [`Reconciliation::cases`] describes.
fn into_sorted_cases(
    definition: &SagaDefinition,
    cases: BTreeMap<String, SagaCase>,
) -> Vec<SagaCase> {
    let mut cases: Vec<SagaCase> = cases
        .into_iter()
        .map(|(saga_id, case)| SagaCase {
            saga_id,
            status: case.saga.as_ref().map(|saga| definition.status(saga)),
            ..case
        })
        .collect();

    cases.sort_by_key(|case| {
        let overdue = case.overdue_since.unwrap_or(Instant::NegInfinity);
        (case.urgency(), overdue, case.saga_id.clone())
    });
    cases
}

/// Records violations of a built-in `check` as findings, and returns the unresolved ones.
async fn record_findings(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    check: &str,
    policy: Option<RepairPolicy>,
    described: DescribedViolations,
) -> Result<Vec<(Violation, SagaProblem)>> {
    // Sagas that share an id form one violation, but each keeps its own description.
    let mut wordings: BTreeMap<String, Vec<ProblemWording>> = BTreeMap::new();
    let mut violations = Vec::new();
    for (violation, wording) in described {
        let of_key = wordings.entry(violation.key.clone()).or_default();
        of_key.push(wording);
        violations.push(violation);
    }

    let built_in = BuiltInCheck::of_all(check, policy.unwrap_or(RepairPolicy::Human));
    let unresolved = findings::record(context, definition, scope, built_in, violations).await?;

    let urgency = if check == PAST_DEADLINE {
        Urgency::Late
    } else {
        Urgency::Inconsistent
    };
    let mut problems = Vec::new();
    for violation in unresolved {
        for wording in wordings.remove(&violation.key).unwrap_or_default() {
            let problem = SagaProblem {
                invariant: definition.built_in_invariant_name(check),
                policy,
                wording,
                urgency,
            };
            problems.push((violation.clone(), problem));
        }
    }
    Ok(problems)
}

/// Checks the configured invariants of this kind of saga.
async fn check_invariants(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    unchecked: &mut Vec<(String, Error)>,
) -> Result<Vec<(Violation, SagaProblem)>> {
    let mut problems = Vec::new();
    let invariants = context
        .settings
        .invariants
        .require("which invariants there are")?
        .value
        .clone();

    for invariant in &invariants {
        if invariant.saga.as_ref() != Some(&definition.name) {
            continue;
        }

        let name = &invariant.name;
        let problem = SagaProblem {
            invariant: name.clone(),
            policy: Some(invariant.repair),
            wording: ProblemWording {
                description: format!("violates {name}"),
                predicate: format!("violates {name}"),
            },
            urgency: match invariant.severity {
                InvariantSeverity::Critical => Urgency::Critical,
                InvariantSeverity::Warning => Urgency::Inconsistent,
            },
        };
        match check_and_record(context, invariant, scope).await? {
            Ok(violations) => {
                for violation in violations {
                    problems.push((violation, problem.clone()));
                }
            }
            Err(error) => unchecked.push((name.clone(), error)),
        }
    }

    Ok(problems)
}

/// Adds the open and the rejected repairs, and loads the sagas that only an invariant or a repair
/// mentions.
async fn add_repairs_and_sagas(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    cases: &mut BTreeMap<String, SagaCase>,
) -> Result<()> {
    let (open_repairs, rejections) = context
        .store
        .read(async |tx| {
            let open_repairs = repairs::fetch_for_sagas(tx, &definition.name, None).await?;
            let rejections = repairs::list_rejections(tx, &definition.name, None).await?;
            Ok((open_repairs, rejections))
        })
        .await?;
    for open_repair in open_repairs {
        let case = cases.entry(open_repair.saga_id.clone()).or_default();
        case.open_repair = Some(open_repair);
    }
    for rejection in rejections {
        if let Some(case) = cases.get_mut(&rejection.saga_id) {
            case.rejections.push(rejection);
        }
    }

    let missing_ids: Vec<String> = cases
        .iter()
        .filter(|(_, case)| case.saga.is_none())
        .map(|(id, _)| id.clone())
        .collect();
    if !missing_ids.is_empty() {
        let sagas = context
            .store
            .read(async |tx| sagas::find(tx, definition, &missing_ids).await)
            .await?;
        for saga in sagas {
            let case = cases.entry(saga.saga_id.clone()).or_default();
            case.saga = Some(saga);
        }
    }

    Ok(())
}
