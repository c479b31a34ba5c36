//! Finds what needs reconciling: overdue sagas, violated invariants, differences from a ledger, and
//! unfinished repairs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::cases::{ProblemWording, Reconciliation, SagaCase, SagaProblem, Urgency};
use crate::base::instant::Instant;
use crate::domain::invariant::{InvariantSeverity, RepairPolicy, Violation};
use crate::domain::saga::aftermath::AFTER_COMPENSATION;
use crate::domain::saga::ledger::{self, LedgerDifference, ProviderLedger};
use crate::domain::saga::stuck::{PAST_DEADLINE, elapsed_suffix};
use crate::domain::saga::{Saga, SagaDefinition};
use crate::error::{Error, ExitStatus, Result};
use crate::sagas::aftermath::Aftermath;
use crate::sagas::commands::invariant::check::check_and_record;
use crate::sagas::commands::saga::short_ids::SagaIdCollector;
use crate::sagas::findings::{self, BuiltInCheck, FindingScope};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::findings::CheckCoverage;
use crate::store::operator::repairs;
use crate::store::service::sagas;

/// The state of a single pass over all sagas.
struct SagaScan<'s> {
    definition: &'s SagaDefinition,
    ledger: Option<ProviderLedger>,
    overdue: DescribedViolations,
    differences: DescribedViolations,
    /// The sagas that are overdue or differ from the ledger.
    cases: CaseList,
    reconciliation: Reconciliation,
}

/// The cases by their sagas' ids. A map of the cases themselves would take twice the memory.
#[derive(Default)]
struct CaseList {
    cases: Vec<SagaCase>,
    positions: BTreeMap<String, usize>,
}

impl CaseList {
    fn get_or_add(&mut self, saga_id: &str) -> &mut SagaCase {
        let position = self.positions.entry(saga_id.to_owned()).or_insert_with(|| {
            self.cases.push(SagaCase {
                saga_id: saga_id.to_owned(),
                ..SagaCase::default()
            });
            self.cases.len() - 1
        });
        &mut self.cases[*position]
    }

    fn add_problem(&mut self, saga_id: &str, problem: SagaProblem) {
        let problems = &mut self.get_or_add(saga_id).problems;
        problems.reserve_exact(1);
        problems.push(problem);
    }

    /// Keeps the cases that have work left, and sorts them as [`Reconciliation::cases`] describes.
    fn into_sorted(self, definition: &SagaDefinition) -> Vec<SagaCase> {
        let mut cases = self.cases;
        cases.retain(|case| !case.problems.is_empty() || case.open_repair.is_some());
        for case in &mut cases {
            case.status = case.saga.as_ref().map(|saga| definition.status(saga));
        }

        cases.sort_by_cached_key(|case| {
            let overdue = case.overdue_since.unwrap_or(Instant::NegInfinity);
            (case.urgency(), overdue, case.saga_id.clone())
        });
        cases
    }
}

/// Violations with their descriptions.
type DescribedViolations = Vec<(Violation, ProblemWording)>;

impl<'s> SagaScan<'s> {
    fn new(definition: &'s SagaDefinition, ledger: Option<ProviderLedger>) -> Self {
        Self {
            definition,
            ledger,
            overdue: Vec::new(),
            differences: Vec::new(),
            cases: CaseList::default(),
            reconciliation: Reconciliation::default(),
        }
    }

    /// Checks every saga against its deadline and the ledger.
    async fn run(
        context: &mut Context<'_>,
        definition: &'s SagaDefinition,
        ledger: Option<ProviderLedger>,
    ) -> Result<Self> {
        let mut scan = Self::new(definition, ledger);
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
            let case = self.cases.get_or_add(&saga.saga_id);
            case.saga = Some(saga);
            case.overdue_since = overdue;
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
    let scan = SagaScan::run(context, definition, ledger).await?;
    let mut reconciliation = scan.reconciliation;
    let mut cases = scan.cases;

    let deadline = (PAST_DEADLINE, definition.repair, scan.overdue);
    let ledger = has_ledger.then_some(("ledger", Some(RepairPolicy::Human), scan.differences));
    for (check, policy, described) in [deadline].into_iter().chain(ledger) {
        record_findings(
            context, definition, scope, check, policy, described, &mut cases,
        )
        .await?;
    }

    let unchecked = &mut reconciliation.unchecked_invariants;
    let mut problems = check_invariants(context, definition, scope, unchecked).await?;
    reconciliation.unanswered_afterwards_count = aftermath.unanswered_count;
    for (violation, predicate) in aftermath.problems {
        problems.push((violation, problem_after_compensation(definition, predicate)));
    }
    for (violation, problem) in problems {
        cases.add_problem(&violation.saga_id.unwrap_or(violation.key), problem);
    }
    add_repairs_and_sagas(context, definition, &mut cases).await?;

    reconciliation.cases = cases.into_sorted(definition);
    Ok(reconciliation)
}

/// Checks some sagas again after their repairs, which closes the findings that no longer apply.
pub(super) async fn recheck(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    saga_ids: &[String],
) -> Result<()> {
    let read = async |tx: &mut ReadTx<'_>| sagas::find(tx, definition, saga_ids).await;
    let mut scan = SagaScan::new(definition, None);
    for saga in context.store.read(read).await? {
        scan.add(saga, context.now());
    }

    let check = BuiltInCheck {
        name: PAST_DEADLINE,
        repair: definition.repair.unwrap_or(RepairPolicy::Human),
        coverage: CheckCoverage::Repaired(saga_ids),
    };
    let overdue = scan.overdue.into_iter().map(|(violation, _)| violation);
    findings::record(context, definition, scope, check, overdue.collect()).await?;

    // An invariant's query can't be limited to some sagas, but the number of its rows is.
    check_invariants(context, definition, scope, &mut Vec::new()).await?;
    Ok(())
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

/// Records violations of a built-in `check` as findings, and adds the unresolved ones to the cases.
async fn record_findings(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    scope: FindingScope<'_>,
    check: &str,
    policy: Option<RepairPolicy>,
    described: DescribedViolations,
    cases: &mut CaseList,
) -> Result<()> {
    // Sagas that share an id form one violation, but each keeps its own description.
    let mut wordings = Vec::new();
    let mut violations = Vec::new();
    for (violation, wording) in described {
        wordings.push((violation.key.clone(), wording));
        violations.push(violation);
    }

    let built_in = BuiltInCheck::of_all(check, policy.unwrap_or(RepairPolicy::Human));
    let unresolved = findings::record(context, definition, scope, built_in, violations).await?;
    let unresolved = BTreeSet::from_iter(unresolved.into_iter().map(|it| it.key));

    let urgency = if check == PAST_DEADLINE {
        Urgency::Late
    } else {
        Urgency::Inconsistent
    };
    for (saga_id, wording) in wordings {
        if unresolved.contains(&saga_id) {
            let problem = SagaProblem {
                invariant: definition.built_in_invariant_name(check),
                policy,
                wording,
                urgency,
            };
            cases.add_problem(&saga_id, problem);
        }
    }
    Ok(())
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
    cases: &mut CaseList,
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
        let case = cases.get_or_add(&open_repair.saga_id);
        case.open_repair = Some(Box::new(open_repair));
    }
    for rejection in rejections {
        if let Some(position) = cases.positions.get(&rejection.saga_id) {
            cases.cases[*position].rejections.push(rejection);
        }
    }

    let missing = cases.cases.iter().filter(|case| case.saga.is_none());
    let missing_ids = Vec::from_iter(missing.map(|case| case.saga_id.clone()));
    if !missing_ids.is_empty() {
        let sagas = context
            .store
            .read(async |tx| sagas::find(tx, definition, &missing_ids).await)
            .await?;
        for saga in sagas {
            let case = cases.get_or_add(&saga.saga_id);
            case.saga = Some(saga);
        }
    }

    Ok(())
}
