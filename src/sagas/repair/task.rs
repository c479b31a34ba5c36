//! Describes a repair, and checks earlier repairs and the participants' answers for reasons to
//! refuse it.

use std::time::Duration;

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::domain::change::ChangeAction;
use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::activity::SagaActivity;
use crate::domain::saga::call::{ProbeAnswer, SagaCall, SagaCallee};
use crate::domain::saga::money::MoneyTotals;
use crate::domain::saga::repair::{
    NOTHING_LEFT, NextRepairStep, ParticipantAnswer, RecordedRepair, RepairFacts, RepairKey,
    RepairProposal, RepairState, SagaRepair, StepFacts, steps_to_undo,
};
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::sagas::probe::{Prober, Silence};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::approvals;
use crate::store::operator::repairs::RepairRefusal;

const AGAIN_FLAG: &str = "--again";

/// A repair of one saga.
#[derive(Clone, Copy)]
pub struct RepairTask<'t> {
    pub definition: &'t SagaDefinition,
    /// The saga as it was read before the repair.
    pub saga: &'t Saga,
    /// The invariant that the repair should restore.
    pub invariant: &'t str,
    pub repair: SagaRepair,
    pub initiator: RepairInitiator,
}

/// The job or operator that decides to repair a saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepairInitiator {
    /// A job that follows a policy.
    Job {
        policy: RepairPolicy,
        /// Whether the saga is past its deadline and the settle time.
        overdue: bool,
        /// Whether a person has confirmed it at a prompt, and so needn't wait for the quiet period.
        is_attended: bool,
    },
    Person {
        /// Whether to repeat a repair that was tried before.
        again: bool,
    },
}

impl RepairTask<'_> {
    pub fn key(&self, service: String) -> RepairKey {
        RepairKey {
            service,
            saga: self.definition.name.clone(),
            saga_id: self.saga.saga_id.clone(),
            invariant: self.invariant.to_owned(),
            repair: self.repair,
        }
    }

    /// The action of its operation. Policies use it to distinguish a job's repairs from an
    /// operator's, and `audit list` finds them under both names.
    pub fn action(&self) -> ChangeAction {
        match self.initiator {
            RepairInitiator::Job { .. } => ChangeAction::Reconcile,
            RepairInitiator::Person { .. } => self.repair.action(),
        }
    }

    /// Predicts whether a new plan, which holds this many messages, would need approval.
    pub async fn needs_approval(
        &self,
        context: &mut Context<'_>,
        hold_count: usize,
    ) -> crate::error::Result<bool> {
        let effect = match self.repair {
            SagaRepair::Compensate => ChangeAction::Compensate,
            // A job's policy stands in for the approval that a person's completion needs.
            SagaRepair::Complete => self.action(),
        };
        let environments = context.settings.environment_names();
        let read = async |tx: &mut ReadTx<'_>| {
            let actions = [self.action(), effect];
            approvals::is_required_for_repair(tx, actions, &environments, hold_count).await
        };
        context.store.read(read).await
    }

    /// The saga's facts with these answers of its participants.
    pub(super) fn facts(&self, steps: &[StepFacts]) -> RepairFacts {
        RepairFacts {
            steps: steps.to_vec(),
            ..RepairFacts::new(self.saga, &[])
        }
    }

    /// Names the saga with its amount, and with the sum of `steps` if that differs:
    /// `the checkout saga worth 12.50 EUR (25.00 EUR captured)`.
    pub fn describe_saga(&self, steps: &[StepFacts]) -> String {
        let worth = MoneyTotals::of_sagas([Some(self.saga)]).worth_or_unknown();
        let saga = format!("the {} saga{worth}", self.definition.name);
        match self.facts(steps).deviating_sum() {
            Some(captured) => format!("{saga} ({captured} captured)"),
            None => saga,
        }
    }

    /// Asks all participants about the saga.
    pub(super) async fn probe(
        &self,
        context: &mut Context<'_>,
        prober: &mut Prober,
    ) -> crate::error::Result<Vec<ParticipantAnswer>> {
        prober
            .probe_all(
                context,
                self.definition,
                &self.saga.saga_id,
                Silence::SuggestsOutage,
            )
            .await
    }

    /// The configured statement or command for this repair.
    pub fn call(&self) -> Result<&SagaCall, RepairRefusal> {
        let call = match self.repair {
            SagaRepair::Compensate => &self.definition.compensate,
            SagaRepair::Complete => &self.definition.complete,
        };
        let name = &self.definition.name;
        let repair = self.repair;

        call.as_ref().ok_or_else(|| {
            RepairRefusal::new(
                "not-configured",
                format!("the configuration has no [saga.{name}.{repair}]"),
            )
        })
    }

    /// How long after its start the repair's command may be running, even if whizbang is gone. A
    /// statement ends with its connection.
    pub(super) fn command_timeout(&self) -> Duration {
        match self.call() {
            Ok(call) if matches!(call.callee, SagaCallee::Command(_)) => call.timeout,
            _ => Duration::ZERO,
        }
    }

    pub(super) fn is_repeat(&self) -> bool {
        self.initiator == RepairInitiator::Person { again: true }
    }

    /// Returns the policy's proposal for these answers, or `None` if an operator decides.
    fn proposal(&self, answers: &[ParticipantAnswer]) -> Option<RepairProposal> {
        let RepairInitiator::Job {
            policy, overdue, ..
        } = self.initiator
        else {
            return None;
        };

        Some(self.definition.propose(policy, self.saga, overdue, answers))
    }

    /// Checks the participants' answers for a reason to refuse the repair.
    pub fn check_answers(&self, answers: &[ParticipantAnswer]) -> Result<(), RepairRefusal> {
        match self.proposal(answers) {
            None => self.check_answers_for_person(answers),
            Some(RepairProposal::Make(repair)) if repair == self.repair => Ok(()),
            Some(RepairProposal::Make(_) | RepairProposal::NotUndone) => Err(RepairRefusal::new(
                "moved",
                "the participants' answers have changed",
            )),
            Some(RepairProposal::Wait(reason) | RepairProposal::Human(reason)) => {
                Err(RepairRefusal::new("not-proved", reason))
            }
        }
    }

    /// Refuses a compensation soon after one of the saga's messages was released, because that may
    /// be the service's own refund. A job that nobody attends has waited for the quiet period.
    pub(super) fn check_releases(
        &self,
        activity: &SagaActivity,
        now: Instant,
    ) -> Result<(), RepairRefusal> {
        let has_waited = matches!(
            self.initiator,
            RepairInitiator::Job {
                is_attended: false,
                ..
            }
        );
        match activity.describe_recent_release(self.definition, now) {
            Some(release) if !has_waited && !self.is_repeat() => Err(RepairRefusal::new(
                "compensating",
                format!(
                    "{release}, so the service may still finish or refund it. Check with the \
                     receiver before you override this with {AGAIN_FLAG}"
                ),
            )),
            _ => Ok(()),
        }
    }

    fn check_answers_for_person(&self, answers: &[ParticipantAnswer]) -> Result<(), RepairRefusal> {
        let refuse = |code, reason: String| Err(RepairRefusal::new(code, reason));
        if answers.is_empty() {
            let name = &self.definition.name;
            let reason = format!("saga.{name} has no probe to confirm the result");
            return refuse("not-configured", reason);
        }

        for reply in answers {
            if let Some(reason) = reply.answer.unknown_reason() {
                return refuse(
                    "not-proved",
                    format!("{} is inconclusive: {reason}", reply.probe),
                );
            }
        }

        let status = self.definition.status(self.saga);
        let has_ended = status.is_terminal() == Some(true);
        let doubts = Vec::from_iter(answers.iter().filter_map(describe_doubt));
        match self.repair {
            SagaRepair::Compensate if status == SagaStatus::Compensating && !self.is_repeat() => {
                let reason = format!("the service is compensating it ({AGAIN_FLAG} overrides)");
                refuse("compensating", reason)
            }
            SagaRepair::Compensate if has_ended && steps_to_undo(answers).is_empty() => {
                refuse("nothing-left", NOTHING_LEFT.to_owned())
            }
            SagaRepair::Complete if has_ended => {
                refuse("at-its-end", format!("it has already ended ({status})"))
            }
            SagaRepair::Complete if !doubts.is_empty() => {
                let doubts = list_in_prose(&doubts);
                let reason = format!("every step must be done exactly once, but {doubts}");
                refuse("not-proved", reason)
            }
            SagaRepair::Compensate | SagaRepair::Complete => Ok(()),
        }
    }

    /// Checks earlier repairs for a reason to refuse this one. Returns the record of this repair if
    /// it was started before.
    pub fn check_earlier_repairs<'k>(
        &self,
        recorded: &'k [RecordedRepair],
        key: Uuid,
    ) -> Result<Option<&'k RecordedRepair>, RepairRefusal> {
        let refused = |code, reason: String| Err(RepairRefusal::new(code, reason));
        let (own_records, others): (Vec<&RecordedRepair>, Vec<&RecordedRepair>) =
            recorded.iter().partition(|repair| repair.key == key);

        // An interrupted repair is no obstacle, because the holder of the lock abandons it.
        if let Some(other) = others
            .iter()
            .find(|other| other.state.is_open() && !other.was_interrupted_before_any_effect())
        {
            let repair = other.repair.noun();
            let invariant = &other.invariant;
            let state = other.state.predicate();
            return refused(
                "other-repair",
                format!("another repair is open, because the {repair} for {invariant} {state}"),
            );
        }

        let same_repair = others
            .iter()
            .find(|other| other.repair == self.repair && other.state == RepairState::Done);
        if !self.is_repeat()
            && let Some(other) = same_repair
        {
            let actor = &other.actor;
            let invariant = &other.invariant;
            let reason = format!(
                "{actor} already ran this repair for {invariant}; an operator can repeat it with \
                 {AGAIN_FLAG}"
            );
            return refused("repaired", reason);
        }

        let Some(own_record) = own_records.first().copied() else {
            return Ok(None);
        };

        match own_record.next_step() {
            NextRepairStep::Nothing => refused(
                "repaired",
                format!(
                    "{} already ran this repair for {}, and it is confirmed. A second one needs \
                     another --invariant and {AGAIN_FLAG}",
                    own_record.actor, own_record.invariant
                ),
            ),
            // A failed compensation stays open, so that a job can still confirm a late effect.
            NextRepairStep::Human
                if matches!(self.initiator, RepairInitiator::Job { .. })
                    && !own_record.state.is_open() =>
            {
                let reason = own_record.why.as_deref().unwrap_or("it failed");
                refused(
                    own_record.state.name(),
                    format!("{reason}, and only an operator can retry it"),
                )
            }
            _ => Ok(Some(own_record)),
        }
    }
}

/// Says why an answer doesn't prove that its step was done exactly once, unless it does.
fn describe_doubt(reply: &ParticipantAnswer) -> Option<String> {
    let step = &reply.probe;
    match &reply.answer {
        ProbeAnswer::Durable { unique: true } => None,
        ProbeAnswer::Durable { .. } => Some(format!("{step} may have been done more than once")),
        answer => Some(format!("{step} is {}", answer.label())),
    }
}
