//! What an attempt at a repair has found and done.

use uuid::Uuid;

use super::CallOutcome;
use super::hold::HeldSagaMessages;
use crate::domain::saga::repair::{ParticipantAnswer, RepairResult, RepairState, StepFacts};
use crate::store::operator::repairs::RepairRefusal;

/// The state at the end of an attempt.
#[derive(Default)]
pub(super) struct AttemptResult {
    pub judgement: Option<RepairResult>,
    pub refusal: Option<RepairRefusal>,
    /// Whether this attempt began a try.
    pub has_started: bool,
    pub call: Option<CallOutcome>,
    /// The actor and operation that made the repair, if this operation only asked about it.
    pub made_by: Option<(String, Uuid)>,
    /// Whether the participants have been inconclusive for so long that the operation ends anyway.
    pub is_out_of_time: bool,
    /// The participants' answers before the effect.
    pub before: Vec<ParticipantAnswer>,
    /// The answers that the effect was planned on, if an earlier attempt has run it.
    pub planned: Vec<StepFacts>,
    /// The participants' answers after the effect.
    pub after: Vec<ParticipantAnswer>,
    /// The saga's version afterwards. A command may be slow, and others may write to the saga in
    /// the meantime.
    pub version: Option<String>,
    pub held: HeldSagaMessages,
    /// The messages that were parked before the effect, and so were not held.
    pub parked_ids: Vec<Uuid>,
    /// Names the messages that can still run after the effect.
    pub unheld_warning: Option<String>,
}

impl AttemptResult {
    pub fn refused(refusal: RepairRefusal) -> Self {
        Self {
            refusal: Some(refusal),
            ..Self::default()
        }
    }

    pub fn judged(judgement: Option<RepairResult>) -> Self {
        Self {
            judgement,
            ..Self::default()
        }
    }

    /// What the participants said last before the effect.
    pub fn steps_before_effect(&self) -> Vec<StepFacts> {
        if self.before.is_empty() {
            self.planned.clone()
        } else {
            StepFacts::list(&self.before)
        }
    }

    /// Returns the state of the repair, or `None` if it was not started.
    pub fn state(&self) -> Option<RepairState> {
        match &self.judgement {
            Some(judged) => Some(judged.state),
            None => self.has_started.then_some(RepairState::Refused),
        }
    }
}
