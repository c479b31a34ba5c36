//! The sagas that need reconciling, and the repair that is proposed for each.
//!
//! Each saga is one case, however many problems it has.

use std::collections::BTreeMap;

use super::ReconcileLimits;
use crate::base::amount::Amount;
use crate::base::instant::Instant;
use crate::base::sentences::{as_sentence, list_in_prose};
use crate::domain::change::ItemResult;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::activity::SagaActivity;
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::need::{SagaNeed, UNFINISHED_COMPENSATION};
use crate::domain::saga::probed::ProbedSaga;
use crate::domain::saga::repair::{
    NextRepairStep, ParticipantAnswer, RecordedRepair, RepairFacts, RepairProposal,
    RepairRejection, SagaRepair, StepAnswer, StepFacts, has_taken_effect,
};
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::sagas::needs::command_for_message;
use crate::sagas::probe::Prober;
use crate::sagas::repair::{RepairHistory, RepairReport};
use crate::session::context::Context;
use crate::store::ReadTx;

/// One reason why a saga needs reconciling.
#[derive(Clone, Debug)]
pub struct SagaProblem {
    /// The invariant that does not hold.
    pub invariant: String,
    /// How to repair the problem. `None` defers to the policies of the saga's other problems.
    pub policy: Option<RepairPolicy>,
    pub(super) wording: ProblemWording,
    pub(super) urgency: Urgency,
}

/// What is wrong with a saga.
#[derive(Clone, Debug)]
pub(super) struct ProblemWording {
    /// An element of the field `wrong`. A difference from the ledger begins with its name there.
    pub(super) description: String,
    /// The words that follow "it" in a sentence for people.
    pub(super) predicate: String,
}

/// The order in which `--limit` keeps cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    /// A critical invariant is violated.
    Critical,
    /// Another invariant is violated, the ledger differs, or a repair can be resumed.
    Inconsistent,
    /// The saga is only past its deadline.
    Late,
}

/// A saga and its problems.
///
/// Every overdue saga has one, but few are examined, so the large fields are boxed.
#[derive(Default)]
pub struct SagaCase {
    pub saga_id: String,
    /// The saga, or `None` if no saga has this id.
    pub saga: Option<Saga>,
    pub status: Option<SagaStatus>,
    pub problems: Vec<SagaProblem>,
    /// When the saga passed its deadline plus the settle time, if it has.
    pub overdue_since: Option<Instant>,
    pub open_repair: Option<Box<RecordedRepair>>,
    pub(super) rejections: Vec<RepairRejection>,
    /// The participants' answers to the probes.
    pub answers: Vec<ParticipantAnswer>,
    pub probed_at: Option<Instant>,
    /// What to store about those answers.
    pub(super) probed: Option<Box<ProbedSaga>>,
    /// What an earlier run has stored.
    pub(super) last_probed: Option<Box<ProbedSaga>>,
    pub(super) activity: SagaActivity,
    /// What the saga needs first, if its messages are why it isn't compensated.
    pub(super) need: Option<Box<SagaNeed>>,
    /// Whether its compensation is proposed to a person before the quiet period is over.
    pub(super) is_early: bool,
    /// The proposed action, or `None` until the saga has been probed.
    pub proposal: Option<RepairProposal>,
    /// The outcome of the repair, if this run attempted one.
    pub repair_report: Option<Box<RepairReport>>,
    /// Whether this run has begun the repair, and has no result of it.
    pub(super) is_in_progress: bool,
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
        matches!(self.proposal, Some(RepairProposal::Make(_)))
    }

    pub(super) fn is_compensation_proposed(&self) -> bool {
        self.proposal == Some(RepairProposal::Make(SagaRepair::Compensate))
    }

    /// The saga, its amount and its details, on one line.
    pub(super) fn describe_briefly(&self) -> String {
        let money = self.saga.as_ref().and_then(Saga::money);
        let parts = [Some(self.saga_id.clone()), money, self.describe_details()];
        Vec::from_iter(parts.into_iter().flatten()).join("  ")
    }

    pub(super) fn needs_person(&self) -> bool {
        matches!(
            self.proposal,
            Some(RepairProposal::Human(_) | RepairProposal::NotUndone)
        )
    }

    /// Names the message that the saga waits for, with the command that deals with it.
    pub(super) fn advise_on_message(&self) -> Option<String> {
        let need = self.need.as_ref()?;
        if need.is_for_presumed_rejection() {
            let id = need.message_id()?;
            return Some(format!(
                "If that is final, run {}, or add the rule that {} shows.",
                command!("dlq give-up {id}"),
                command!("classify {id}")
            ));
        }

        let (command, purpose) = command_for_message(need)?;
        Some(format!("Run {command} to {purpose}."))
    }

    /// The first probe that gave no answer.
    pub(super) fn silent_probe(&self) -> Option<&str> {
        let mut answers = self.answers.iter();
        let silent = answers.find(|reply| reply.answer.unknown_reason().is_some())?;
        Some(&silent.probe)
    }

    /// Why the probes' answers rule out the repair that its policy would make.
    fn find_anomaly(&self, definition: &SagaDefinition) -> Option<String> {
        let policy = self.policy();
        if policy == RepairPolicy::Human || self.status != Some(SagaStatus::Running) {
            return None;
        }

        let is_overdue = self.overdue_since.is_some();
        match definition.propose(policy, self.saga.as_ref()?, is_overdue, &self.answers) {
            RepairProposal::Human(why) => Some(why),
            _ => None,
        }
    }

    pub(super) fn is_paid(&self) -> bool {
        let captured = self.facts().and_then(|facts| facts.captured());
        captured.is_some_and(Amount::is_positive)
    }

    /// Whether it has been probed, and the answers don't show that it is unpaid.
    pub(super) fn may_be_paid(&self) -> bool {
        self.known_answers().is_some_and(|it| !it.is_unpaid())
    }

    pub(super) fn is_known_unpaid(&self) -> bool {
        self.known_answers().is_some_and(ProbedSaga::is_unpaid)
    }

    pub(super) fn is_unlisted(&self, definition: &SagaDefinition) -> bool {
        let saga = self.saga.as_ref();
        saga.is_some_and(|saga| definition.find_unlisted_state(saga).is_some())
    }

    /// Why no repair is proposed, or `None` if one is.
    pub fn why_not_repaired(&self) -> Option<String> {
        if let Some(need) = &self.need {
            return Some(need.sentence());
        }

        Some(as_sentence(match &self.proposal {
            Some(RepairProposal::Make(_)) => return None,
            Some(RepairProposal::NotUndone) => UNFINISHED_COMPENSATION,
            Some(RepairProposal::Wait(why) | RepairProposal::Human(why)) => why,
            None => "it was not probed",
        }))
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
        self.open_repair.as_deref().filter(|open_repair| {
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

    pub(super) fn urgency(&self) -> Urgency {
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
        let proposal = definition.propose(self.policy(), saga, is_overdue, &self.answers);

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
    // Without an audit log there are no plans, and the proposals are still worth showing.
    let has_audit_log = async |tx: &mut ReadTx<'_>| Ok(tx.capabilities().has_audit_log());
    if !context.store.read(has_audit_log).await? {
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
    let due = cases
        .into_iter()
        .filter(|case| case.is_compensation_proposed() && case.repair_report.is_none());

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
    /// then the longest overdue. If there are too many, [`Self::take_turns`] orders them.
    pub cases: Vec<SagaCase>,
    /// The cases beyond the limit, of which only the stored answers are known.
    pub unexamined: Vec<SagaCase>,
    /// Sagas that have no id, or that may or may not be overdue.
    pub overdue_unknown_count: u64,
    /// Sagas that could not be compared with the ledger.
    pub uncompared_count: u64,
    /// Sagas that differ from the ledger, but changed after it was made.
    pub not_yet_reported_count: u64,
    /// The probes of compensated sagas that got no answer.
    pub unanswered_afterwards_count: u64,
    /// Invariants that could not be checked, and why.
    pub unchecked_invariants: Vec<(String, Error)>,
    /// Whether repairs were left for the next run because the calls of others had failed.
    pub has_stopped: bool,
    /// Whether repairs were withdrawn because no instance may claim work.
    pub awaits_service: bool,
}

impl Reconciliation {
    /// Keeps the most urgent `limit` cases, of the sagas with these ids or else of all sagas.
    /// Returns the ids that have no case.
    pub(super) fn narrow<'i>(
        &mut self,
        definition: &SagaDefinition,
        ids: &'i [String],
        limit: usize,
    ) -> Vec<&'i String> {
        self.cases
            .retain(|case| ids.is_empty() || ids.contains(&case.saga_id));
        let has_case = |id: &String| self.cases.iter().any(|case| case.saga_id == *id);
        let without_case = ids.iter().filter(|id| !has_case(id)).collect();

        if self.cases.len() > limit {
            self.take_turns(limit);
            // If a final state was renamed, every order of the past is overdue.
            self.cases
                .sort_by_cached_key(|case| case.is_unlisted(definition));
            let examined = self.cases.drain(..limit).collect();
            self.unexamined = std::mem::replace(&mut self.cases, examined);
        }
        without_case
    }

    /// The number of new repairs that are proposed.
    pub(super) fn proposed_count(&self) -> u64 {
        let proposed = self.cases.iter().filter(|case| case.has_proposed_repair());
        proposed.count() as u64
    }

    pub(super) fn list_repaired(&self) -> Vec<String> {
        let repaired = self.cases.iter().filter(|case| {
            let report = case.repair_report.as_ref();
            report.is_some_and(|it| it.outcome.result == ItemResult::Done)
        });
        repaired.map(|case| case.saga_id.clone()).collect()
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

        // Sagas that were silent last time go last, once the others have shown whether a
        // participant is down.
        let mut cases = Vec::from_iter(&mut self.cases);
        cases.sort_by_key(|case| case.was_silent());
        for case in cases {
            if limits.too_many_unanswered(*prober, remaining_probes) {
                break;
            }

            if case.saga.is_some() {
                case.probed_at = context.store.server_now();
                let silence = case.interpret_silence(*prober);
                case.answers = prober
                    .probe_all(context, definition, &case.saga_id, silence)
                    .await?;
                remaining_probes -= probes_per_saga;
                progress.advance(probes_per_saga);
            }

            let mut proposal = case.propose(definition);
            if matches!(proposal, RepairProposal::Make(_))
                && let Some(why) = find_pending_decision(context, definition, &case.saga_id).await?
            {
                proposal = RepairProposal::Human(why);
            }
            if let Some((saga, at)) = case.saga.as_ref().zip(case.probed_at) {
                let anomaly = case.find_anomaly(definition);
                let probed = ProbedSaga::new(saga, &case.answers, &proposal, anomaly, at);
                case.probed = probed.map(Box::new);
            }
            case.proposal = Some(proposal);
        }

        Ok(())
    }

    /// Puts the sagas with captured money first, and those without any effect last, so that
    /// abandoned carts don't use up the repairs of a run.
    pub(super) fn put_paid_first(&mut self) {
        self.cases.sort_by_cached_key(|case| {
            let facts = case.facts().unwrap_or_default();
            (!case.is_paid(), !facts.has_step_done())
        });
    }

    pub(super) fn unprobed_count(&self) -> usize {
        self.cases
            .iter()
            .filter(|case| case.proposal.is_none())
            .count()
    }
}
