//! Finds what needs reconciling: overdue sagas, violated invariants, differences from a ledger, and
//! unfinished repairs.
//!
//! Each saga is one case, however many problems it has.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::ReconcileLimits;
use crate::base::instant::Instant;
use crate::base::sentences::{as_sentence, list_in_prose};
use crate::commands::invariant::check::check_and_record;
use crate::commands::saga::short_ids::SagaIdCollector;
use crate::domain::change::ItemResult;
use crate::domain::invariant::{InvariantSeverity, RepairPolicy, Violation};
use crate::domain::saga::ledger::{self, LedgerDifference, ProviderLedger};
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::repair::{
    NextRepairStep, ParticipantAnswer, RecordedRepair, RepairFacts, RepairProposal,
    RepairRejection, SagaRepair, StepAnswer, StepFacts, has_taken_effect,
};
use crate::domain::saga::stuck::elapsed_suffix;
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::{Error, ExitStatus, Result};
use crate::sagas::findings::{self, FindingScope};
use crate::sagas::probe::Prober;
use crate::sagas::repair::{PAST_DEADLINE, RepairHistory, RepairReport, find_postponed_message};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::repairs;
use crate::store::service::sagas;

/// One reason why a saga needs reconciling.
#[derive(Clone, Debug)]
pub struct SagaProblem {
    /// The invariant that does not hold.
    pub invariant: String,
    /// How to repair the problem. `None` defers to the policies of the saga's other problems.
    pub policy: Option<RepairPolicy>,
    wording: ProblemWording,
    urgency: Urgency,
}

/// What is wrong with a saga.
#[derive(Clone, Debug)]
struct ProblemWording {
    /// An element of the field `wrong`. A difference from the ledger begins with its name there.
    description: String,
    /// The words that follow "it" in a sentence for people.
    predicate: String,
}

/// The order in which `--limit` keeps cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// A critical invariant is violated.
    Critical,
    /// Another invariant is violated, the ledger differs, or a repair can be resumed.
    Inconsistent,
    /// The saga is only past its deadline.
    Late,
}

/// A saga and its problems.
#[derive(Default)]
pub struct SagaCase {
    pub saga_id: String,
    /// The saga, or `None` if no saga has this id.
    pub saga: Option<Saga>,
    pub status: Option<SagaStatus>,
    pub problems: Vec<SagaProblem>,
    /// When the saga passed its deadline plus the settle time, if it has.
    pub overdue_since: Option<Instant>,
    pub open_repair: Option<RecordedRepair>,
    rejections: Vec<RepairRejection>,
    /// The participants' answers to the probes.
    pub answers: Vec<ParticipantAnswer>,
    pub probed_at: Option<Instant>,
    /// The proposed action, or `None` until the saga has been probed.
    pub proposal: Option<RepairProposal>,
    /// The outcome of the repair, if this run attempted one.
    pub repair_report: Option<RepairReport>,
}

impl SagaCase {
    /// The problem that decides the repair, which is the one with the most cautious policy.
    pub fn deciding_problem(&self) -> Option<&SagaProblem> {
        let with_policy = |policy| {
            self.problems
                .iter()
                .find(move |problem| problem.policy == policy)
        };

        with_policy(Some(RepairPolicy::Human))
            .or_else(|| with_policy(Some(RepairPolicy::Compensate)))
            .or_else(|| with_policy(Some(RepairPolicy::ProbeAndComplete)))
            .or_else(|| with_policy(None))
    }

    /// The policy of the deciding problem.
    pub fn policy(&self) -> RepairPolicy {
        self.deciding_problem()
            .and_then(|problem| problem.policy)
            .unwrap_or(RepairPolicy::Human)
    }

    pub fn facts(&self) -> Option<RepairFacts> {
        Some(RepairFacts::new(self.saga.as_ref()?, &self.answers))
    }

    /// Whether a new repair is proposed.
    pub fn has_proposed_repair(&self) -> bool {
        matches!(
            self.proposal,
            Some(RepairProposal::Make(_) | RepairProposal::NotUndone)
        )
    }

    /// Why no repair is proposed, or `None` if one is.
    pub fn why_not_repaired(&self) -> Option<&str> {
        match &self.proposal {
            Some(RepairProposal::Make(_)) => None,
            Some(RepairProposal::NotUndone) => Some("its own compensation did not finish"),
            Some(RepairProposal::Wait(why) | RepairProposal::Human(why)) => Some(why),
            None => Some("it was not probed"),
        }
    }

    pub fn problem_descriptions(&self) -> Vec<String> {
        let problems = self.problems.iter();
        problems
            .map(|problem| problem.wording.description.clone())
            .collect()
    }

    /// Gives the problems in a sentence, if there are any.
    pub fn describe_problems(&self) -> Option<String> {
        let problems = self.problems.iter();
        let predicates: Vec<&str> = problems
            .map(|problem| &*problem.wording.predicate)
            .collect();
        (!predicates.is_empty()).then(|| format!("It {}.", list_in_prose(&predicates)))
    }

    /// Gives the participants' answers, if there are any: `Payment is done. Stock is not done.`
    pub fn describe_answers(&self) -> Option<String> {
        let mut steps_by_answer: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for reply in &self.answers {
            let steps = steps_by_answer.entry(reply.answer.label()).or_default();
            steps.push(&reply.probe);
        }

        let sentences: Vec<String> = steps_by_answer
            .into_iter()
            .map(|(answer, steps)| {
                let verb = if steps.len() == 1 { "is" } else { "are" };
                as_sentence(&format!("{} {verb} {answer}", list_in_prose(&steps)))
            })
            .collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    /// Gives the main details of the steps that are done, if there are any:
    /// `payment: captured 62.24`.
    pub fn describe_details(&self) -> Option<String> {
        const MAX_DETAILS: usize = 3;

        let describe = |step: &StepFacts| {
            let mut parts = step.describe_details(MAX_DETAILS);
            match step.answer {
                StepAnswer::Durable => {}
                StepAnswer::Repeated => parts.insert(0, step.answer.label().to_owned()),
                StepAnswer::NotDurable | StepAnswer::Unknown => return None,
            }
            (!parts.is_empty()).then(|| format!("{}: {}", step.probe, parts.join(", ")))
        };

        let steps = StepFacts::list(&self.answers);
        let steps: Vec<String> = steps.iter().filter_map(describe).collect();
        (!steps.is_empty()).then(|| steps.join("  "))
    }

    /// An open repair that a job can resume.
    ///
    /// Either the participants can tell how it ended, or it was interrupted before its effect and
    /// can be made or abandoned.
    pub fn resumable_repair(&self) -> Option<&RecordedRepair> {
        self.open_repair.as_ref().filter(|open_repair| {
            self.is_repair_confirmable()
                || matches!(
                    open_repair.next_step(),
                    NextRepairStep::Probe | NextRepairStep::Retry
                )
        })
    }

    /// Whether the probes show that the open repair has taken effect, even if it had failed.
    pub fn is_repair_confirmable(&self) -> bool {
        let (Some(open_repair), Some(status)) = (&self.open_repair, self.status) else {
            return false;
        };
        open_repair.next_step() != NextRepairStep::Retry
            && has_taken_effect(open_repair.repair, status, &self.answers)
    }

    /// The saga, if it is running and `proposal` would begin to compensate it. A repair that has
    /// already begun holds the saga's messages itself.
    fn saga_to_cut_short(&self, proposal: &RepairProposal) -> Option<&Saga> {
        let begins_compensation =
            *proposal == RepairProposal::Make(SagaRepair::Compensate) && self.open_repair.is_none();
        let is_running = self.status == Some(SagaStatus::Running);
        self.saga
            .as_ref()
            .filter(|_| begins_compensation && is_running)
    }

    fn urgency(&self) -> Urgency {
        let most_urgent = self
            .problems
            .iter()
            .map(|problem| problem.urgency)
            .min()
            .unwrap_or(Urgency::Late);
        if self.resumable_repair().is_some() {
            most_urgent.min(Urgency::Inconsistent)
        } else {
            most_urgent
        }
    }

    fn propose(&self, definition: &SagaDefinition) -> RepairProposal {
        if let Some(open_repair) = &self.open_repair {
            let repair = format!(
                "the {} for {}",
                open_repair.repair.noun(),
                open_repair.invariant
            );
            if self.is_repair_confirmable() {
                return RepairProposal::Wait(format!(
                    "{repair} has taken effect, which --apply records"
                ));
            }

            let state = open_repair.state.predicate();
            match open_repair.next_step() {
                NextRepairStep::Probe => return RepairProposal::Wait(format!("{repair} {state}")),
                NextRepairStep::Human => {
                    let mut why = format!("{repair} {state}");
                    if let Some(cause) = &open_repair.why {
                        why += &format!(" ({cause})");
                    }
                    if !open_repair.remaining.is_empty() {
                        why += &format!(", which left {}", list_in_prose(&open_repair.remaining));
                    }
                    return RepairProposal::Human(why);
                }
                NextRepairStep::Retry if self.problems.is_empty() => {
                    return RepairProposal::Wait(format!(
                        "{repair} was interrupted before it took effect, and the saga has no \
                         problems now"
                    ));
                }
                NextRepairStep::Retry | NextRepairStep::Nothing => {}
            }
        }

        let Some(saga) = &self.saga else {
            return RepairProposal::Human("no saga has this id".to_owned());
        };
        let is_overdue = self.overdue_since.is_some();
        let status = definition.status(saga);
        let proposal = definition.propose(self.policy(), status, is_overdue, &self.answers);

        if let RepairProposal::Make(repair) = proposal
            && let Some(rejection) = self
                .rejections
                .iter()
                .find(|rejection| rejection.applies_to(saga, repair))
        {
            return RepairProposal::Human(rejection.describe(repair));
        }
        proposal
    }
}

/// Says why the saga is left to a person, if someone has planned a repair that needs an approver.
async fn find_pending_decision(
    context: &mut Context<'_>,
    definition: &SagaDefinition,
    saga_id: &str,
) -> Result<Option<String>> {
    // An older schema has no plans of repairs, and the proposals are still worth showing.
    let has_repairs = async |tx: &mut ReadTx<'_>| Ok(tx.capabilities().has_repairs);
    if !context.store.read(has_repairs).await? {
        return Ok(None);
    }

    let history = RepairHistory::fetch(context, definition, saga_id).await?;
    Ok(history.describe_pending_decision())
}

/// The money of some cases as it follows a noun, with the sum that the probes report if that
/// differs: ` worth 710 EUR (1220 EUR captured)`.
pub(super) fn describe_worth(cases: &[&SagaCase]) -> String {
    let worth = sum_amounts(cases).worth_or_unknown();
    let facts = || cases.iter().filter_map(|case| case.facts());
    if facts().all(|facts| facts.deviating_sum().is_none()) {
        return worth;
    }

    let mut captured = MoneyTotals::default();
    for facts in facts().filter(RepairFacts::has_step_done) {
        captured.add(facts.captured(), facts.currency.as_deref());
    }
    format!("{worth} ({captured} captured)")
}

/// Counts and sums the captured payments that the proposed compensations would refund, as in
/// `4 payments, 412.80 EUR in all`.
pub(super) fn describe_refunds<'c>(
    cases: impl IntoIterator<Item = &'c SagaCase>,
) -> Option<String> {
    let compensation = Some(RepairProposal::Make(SagaRepair::Compensate));
    let due = cases
        .into_iter()
        .filter(|case| case.proposal == compensation && case.repair_report.is_none());

    let mut count = 0_usize;
    let mut total = MoneyTotals::default();
    for facts in due.filter_map(SagaCase::facts) {
        if let Some(sum) = facts.captured().filter(|sum| sum.is_positive()) {
            count += 1;
            total.add(Some(sum), facts.currency.as_deref());
        }
    }
    match count {
        0 => None,
        1 => Some(format!("1 payment of {total}")),
        _ => Some(format!("{count} payments, {total} in all")),
    }
}

/// Sums the amounts of the cases' sagas.
pub(super) fn sum_amounts(cases: &[&SagaCase]) -> MoneyTotals {
    MoneyTotals::of_sagas(cases.iter().map(|case| case.saga.as_ref()))
}

/// The cases of one run, and counts of the sagas that could not be fully checked.
#[derive(Default)]
pub(super) struct Reconciliation {
    /// The cases, most urgent first. Within one urgency, those that are not overdue come first,
    /// then the longest overdue.
    pub cases: Vec<SagaCase>,
    /// The number of cases beyond the limit.
    pub over_limit_count: u64,
    /// Sagas that have no id, or that may or may not be overdue.
    pub overdue_unknown_count: u64,
    /// Sagas that could not be compared with the ledger.
    pub uncompared_count: u64,
    /// Sagas that differ from the ledger, but changed after it was made.
    pub not_yet_reported_count: u64,
    /// Invariants that could not be checked, and why.
    pub unchecked_invariants: Vec<(String, Error)>,
}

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

    let recorded_policy = policy.unwrap_or(RepairPolicy::Human);
    let unresolved = findings::record(
        context,
        definition,
        scope,
        check,
        recorded_policy,
        violations,
    )
    .await?;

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

impl Reconciliation {
    /// Keeps the most urgent `limit` cases, of the sagas with these ids or else of all sagas.
    /// Returns the ids that have no case.
    pub(super) fn narrow<'i>(&mut self, ids: &'i [String], limit: usize) -> Vec<&'i String> {
        self.cases
            .retain(|case| ids.is_empty() || ids.contains(&case.saga_id));
        let has_case = |id: &String| self.cases.iter().any(|case| case.saga_id == *id);
        let without_case = ids.iter().filter(|id| !has_case(id)).collect();

        self.over_limit_count = self.cases.len().saturating_sub(limit) as u64;
        self.cases.truncate(limit);
        without_case
    }

    /// The number of new repairs that are proposed.
    pub(super) fn proposed_count(&self) -> u64 {
        let proposed = self.cases.iter().filter(|case| case.has_proposed_repair());
        proposed.count() as u64
    }

    pub(super) fn any_repaired(&self) -> bool {
        self.cases
            .iter()
            .filter_map(|case| case.repair_report.as_ref())
            .any(|repaired| repaired.outcome.result == ItemResult::Done)
    }

    /// Probes each saga and proposes what to do.
    ///
    /// Stops early once so many answers are missing that nothing would be repaired anyway.
    pub(super) async fn probe(
        &mut self,
        context: &mut Context<'_>,
        definition: &SagaDefinition,
        prober: &mut Prober,
        limits: ReconcileLimits,
    ) -> Result<()> {
        let probes_per_saga = definition.probes.len() as u64;
        let saga_count = self.cases.iter().filter(|case| case.saga.is_some()).count() as u64;
        let mut remaining_probes = saga_count * probes_per_saga;
        let progress = context
            .console
            .start_progress("probing participants", Some(remaining_probes));

        let mut repair_count = 0;
        for case in &mut self.cases {
            if limits.too_many_unanswered(*prober, remaining_probes) {
                break;
            }

            if case.saga.is_some() {
                case.probed_at = context.store.server_now();
                case.answers = prober.probe_all(context, definition, &case.saga_id).await?;
                remaining_probes -= probes_per_saga;
                progress.advance(probes_per_saga);
            }

            let mut proposal = case.propose(definition);
            if matches!(proposal, RepairProposal::Make(_))
                && let Some(why) = find_pending_decision(context, definition, &case.saga_id).await?
            {
                proposal = RepairProposal::Human(why);
            }
            // This search can scan the queues, so it is left out for repairs beyond the limit.
            if repair_count < limits.max_repairs
                && let Some(saga) = case.saga_to_cut_short(&proposal)
                && let Some(why) = find_postponed_message(context, definition, saga).await?
            {
                proposal = RepairProposal::Human(why);
            }

            case.proposal = Some(proposal);
            repair_count += u64::from(case.has_proposed_repair());
        }

        Ok(())
    }

    pub(super) fn unprobed_count(&self) -> usize {
        self.cases
            .iter()
            .filter(|case| case.proposal.is_none())
            .count()
    }
}
