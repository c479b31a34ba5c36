//! A repair to make, and the reasons to refuse it: earlier repairs and the participants' answers.

use uuid::Uuid;

use crate::domain::invariant::RepairPolicy;
use crate::domain::saga::call::{Answer, Call};
use crate::domain::saga::repair::{
    Key, NOTHING_LEFT, Next, ParticipantAnswer, Proposal, RecordedRepair, Repair, State, unproved,
};
use crate::domain::saga::{Definition, Saga, Standing};
use crate::store::operator::repairs::Refusal;

const AGAIN: &str = "--again";

/// A repair of one saga.
pub struct Task<'t> {
    pub definition: &'t Definition,
    /// The saga as it was read before the repair.
    pub saga: &'t Saga,
    /// The invariant that the repair should restore.
    pub invariant: &'t str,
    pub repair: Repair,
    pub by: By,
}

/// Who decides that a saga is repaired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum By {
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

impl Task<'_> {
    pub fn key(&self, service: String) -> Key {
        Key {
            service,
            saga: self.definition.name.clone(),
            saga_id: self.saga.saga_id.clone(),
            invariant: self.invariant.to_owned(),
            repair: self.repair,
        }
    }

    /// The configured statement or command for this repair.
    pub fn call(&self) -> Result<&Call, Refusal> {
        let call = match self.repair {
            Repair::Compensate => &self.definition.compensate,
            Repair::Complete => &self.definition.complete,
        };
        let name = &self.definition.name;
        let repair = self.repair;

        call.as_ref().ok_or_else(|| {
            Refusal::new(
                "not-configured",
                format!("the configuration has no [saga.{name}.{repair}]"),
            )
        })
    }

    pub(super) fn again(&self) -> bool {
        self.by == By::Person { again: true }
    }

    /// What the policy proposes given these answers. `None` if a person decides.
    pub(super) fn proposal(&self, replies: &[ParticipantAnswer]) -> Option<Proposal> {
        let By::Job { policy, overdue } = self.by else {
            return None;
        };

        Some(self.definition.propose(
            policy,
            self.definition.standing(self.saga),
            overdue,
            replies,
        ))
    }

    /// Checks the participants' answers for a reason to refuse the repair.
    pub fn objection(&self, replies: &[ParticipantAnswer]) -> Option<Refusal> {
        let standing = self.definition.standing(self.saga);
        if let Some(proposal) = self.proposal(replies) {
            return match proposal {
                Proposal::Make(repair) if repair == self.repair => None,
                Proposal::Make(_) | Proposal::NotUndone => Some(Refusal::new(
                    "moved",
                    "the participants' answers have changed",
                )),
                Proposal::Wait(why) | Proposal::Human(why) => Some(Refusal::new("not-proved", why)),
            };
        }

        if replies.is_empty() {
            let why = format!(
                "saga.{} has no probe to confirm the result",
                self.definition.name
            );
            return Some(Refusal::new("not-configured", why));
        }

        if let Some((reply, why)) = replies
            .iter()
            .find_map(|reply| Some((reply, reply.answer.why()?)))
        {
            return Some(Refusal::new(
                "not-proved",
                format!("{} is inconclusive: {why}", reply.probe),
            ));
        }

        match self.repair {
            Repair::Compensate if standing == Standing::Compensating && !self.again() => {
                let why = format!("the service is compensating it ({AGAIN} overrides)");
                Some(Refusal::new("compensating", why))
            }
            Repair::Compensate
                if standing.terminal() == Some(true)
                    && replies
                        .iter()
                        .all(|reply| reply.answer == Answer::NotDurable) =>
            {
                Some(Refusal::new("nothing-left", NOTHING_LEFT))
            }
            Repair::Compensate => None,
            Repair::Complete if standing.terminal() == Some(true) => Some(Refusal::new(
                "at-its-end",
                format!("it has already ended ({standing})"),
            )),
            Repair::Complete => unproved(replies).map(|answer| {
                let why = format!(
                    "can't confirm that every effect happened exactly once: one is {answer}"
                );
                Refusal::new("not-proved", why)
            }),
        }
    }

    /// Checks earlier repairs for a reason to refuse this one. Returns its own record if it was
    /// started before.
    pub fn before<'k>(
        &self,
        recorded: &'k [RecordedRepair],
        key: Uuid,
    ) -> Result<Option<&'k RecordedRepair>, Refusal> {
        let refused = |code, why: String| Err(Refusal::new(code, why));
        let (own, others): (Vec<&RecordedRepair>, Vec<&RecordedRepair>) =
            recorded.iter().partition(|repair| repair.key == key);

        // An interrupted repair is no obstacle, because the holder of the lock abandons it.
        if let Some(other) = others
            .iter()
            .find(|other| other.state.is_open() && !other.is_cut_off())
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
            .find(|other| other.repair == self.repair && other.state == State::Done);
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
            Next::Nothing => refused(
                "repaired",
                format!(
                    "{} already ran this repair; an operator can repeat it for a different \
                     --invariant with {AGAIN}",
                    own.actor
                ),
            ),
            Next::Human if matches!(self.by, By::Job { .. }) => {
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
