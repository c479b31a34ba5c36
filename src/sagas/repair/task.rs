//! A repair to make, and the reasons to refuse it: earlier repairs and the participants' answers.

use uuid::Uuid;

use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::call::{ProbeAnswer, SagaCall};
use crate::domain::saga::repair::{
    NOTHING_LEFT, NextRepairStep, ParticipantAnswer, RecordedRepair, RepairKey, RepairProposal,
    RepairState, SagaRepair, unproved,
};
use crate::domain::saga::{Saga, SagaDefinition, SagaStatus};
use crate::store::operator::repairs::RepairRefusal;

const AGAIN: &str = "--again";

/// A repair of one saga.
pub struct RepairTask<'t> {
    pub definition: &'t SagaDefinition,
    /// The saga as it was read before the repair.
    pub saga: &'t Saga,
    /// The invariant that the repair should restore.
    pub invariant: &'t str,
    pub repair: SagaRepair,
    pub initiator: RepairInitiator,
}

/// Who decides that a saga is repaired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepairInitiator {
    /// A job that follows a policy.
    Job {
        policy: RepairPolicy,
        /// Whether the saga is past its deadline and the settle time.
        overdue: bool,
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

    pub(super) fn again(&self) -> bool {
        self.initiator == RepairInitiator::Person { again: true }
    }

    /// What the policy proposes given these answers. `None` if a person decides.
    pub(super) fn proposal(&self, replies: &[ParticipantAnswer]) -> Option<RepairProposal> {
        let RepairInitiator::Job { policy, overdue } = self.initiator else {
            return None;
        };

        Some(
            self.definition
                .propose(policy, self.definition.status(self.saga), overdue, replies),
        )
    }

    /// Checks the participants' answers for a reason to refuse the repair.
    pub fn objection(&self, replies: &[ParticipantAnswer]) -> Option<RepairRefusal> {
        let standing = self.definition.status(self.saga);
        if let Some(proposal) = self.proposal(replies) {
            return match proposal {
                RepairProposal::Make(repair) if repair == self.repair => None,
                RepairProposal::Make(_) | RepairProposal::NotUndone => Some(RepairRefusal::new(
                    "moved",
                    "the participants' answers have changed",
                )),
                RepairProposal::Wait(why) | RepairProposal::Human(why) => {
                    Some(RepairRefusal::new("not-proved", why))
                }
            };
        }

        if replies.is_empty() {
            let why = format!(
                "saga.{} has no probe to confirm the result",
                self.definition.name
            );
            return Some(RepairRefusal::new("not-configured", why));
        }

        if let Some((reply, why)) = replies
            .iter()
            .find_map(|reply| Some((reply, reply.answer.why()?)))
        {
            return Some(RepairRefusal::new(
                "not-proved",
                format!("{} is inconclusive: {why}", reply.probe),
            ));
        }

        match self.repair {
            SagaRepair::Compensate if standing == SagaStatus::Compensating && !self.again() => {
                let why = format!("the service is compensating it ({AGAIN} overrides)");
                Some(RepairRefusal::new("compensating", why))
            }
            SagaRepair::Compensate
                if standing.terminal() == Some(true)
                    && replies
                        .iter()
                        .all(|reply| reply.answer == ProbeAnswer::NotDurable) =>
            {
                Some(RepairRefusal::new("nothing-left", NOTHING_LEFT))
            }
            SagaRepair::Compensate => None,
            SagaRepair::Complete if standing.terminal() == Some(true) => Some(RepairRefusal::new(
                "at-its-end",
                format!("it has already ended ({standing})"),
            )),
            SagaRepair::Complete => unproved(replies).map(|answer| {
                let why = format!(
                    "can't confirm that every effect happened exactly once: one is {answer}"
                );
                RepairRefusal::new("not-proved", why)
            }),
        }
    }

    /// Checks earlier repairs for a reason to refuse this one. Returns its own record if it was
    /// started before.
    pub fn check_earlier_repairs<'k>(
        &self,
        recorded: &'k [RecordedRepair],
        key: Uuid,
    ) -> Result<Option<&'k RecordedRepair>, RepairRefusal> {
        let refused = |code, why: String| Err(RepairRefusal::new(code, why));
        let (own, others): (Vec<&RecordedRepair>, Vec<&RecordedRepair>) =
            recorded.iter().partition(|repair| repair.key == key);

        // An interrupted repair is no obstacle, because the holder of the lock abandons it.
        if let Some(other) = others
            .iter()
            .find(|other| other.state.is_open() && !other.was_interrupted_before_any_effect())
        {
            let repair = other.repair;
            let invariant = &other.invariant;
            let state = other.state.name();
            return refused(
                "other-repair",
                format!("another repair is open for this saga: {repair} for {invariant}, {state}"),
            );
        }

        let same = others
            .iter()
            .find(|other| other.repair == self.repair && other.state == RepairState::Done);
        if !self.again()
            && let Some(other) = same
        {
            let actor = &other.actor;
            let invariant = &other.invariant;
            let why = format!(
                "{actor} already ran this repair for {invariant}; an operator can repeat it with \
                 {AGAIN}"
            );
            return refused("repaired", why);
        }

        let Some(own) = own.first().copied() else {
            return Ok(None);
        };

        match own.next() {
            NextRepairStep::Nothing => refused(
                "repaired",
                format!(
                    "{} already ran this repair; an operator can repeat it for a different \
                     --invariant with {AGAIN}",
                    own.actor
                ),
            ),
            NextRepairStep::Human if matches!(self.initiator, RepairInitiator::Job { .. }) => {
                let why = own.why.as_deref().unwrap_or("it failed");
                refused(
                    own.state.name(),
                    format!("{why}; it must be finished manually"),
                )
            }
            _ => Ok(Some(own)),
        }
    }
}
