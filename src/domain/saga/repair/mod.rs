//! Saga repairs: their keys, when they are allowed, and how their results are judged.
//!
//! Age alone never justifies a repair. The participants' answers decide, and a missing answer
//! decides nothing.

mod details;
mod facts;
mod rejection;
mod sum;

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

pub use self::details::ProbeDetail;
pub use self::facts::{RepairFacts, StepAnswer, StepFacts};
pub use self::rejection::{RepairRejection, SagaPosition};
pub use self::sum::{CAPTURED, holds_money, is_nothing_captured};
use super::call::{ProbeAnswer, Reversibility};
use super::stuck::{SagaJudgement, StuckCriterion};
use super::{Saga, SagaDefinition, SagaStatus};
use crate::base::instant::Instant;
use crate::base::sentences::list_in_prose;
use crate::domain::change::ChangeAction;
use crate::domain::invariant::RepairPolicy;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum SagaRepair {
    Compensate,
    /// Finishes a saga whose effects all exist already.
    Complete,
}

impl SagaRepair {
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub const fn noun(self) -> &'static str {
        match self {
            Self::Compensate => "compensation",
            Self::Complete => "completion",
        }
    }

    /// Says what the repair does to a saga whose participants gave these answers.
    pub fn describe_effect(self, answers: &[ParticipantAnswer]) -> String {
        let done = steps_to_undo(answers);
        match self {
            Self::Compensate if steps_done(answers).is_empty() => {
                "No step took effect, so there is nothing to reverse.".to_owned()
            }
            Self::Compensate if done.is_empty() => "No step can be undone.".to_owned(),
            Self::Compensate => format!("This undoes {}.", list_in_prose(&done)),
            Self::Complete => "Every step is done, so only the outcome is recorded.".to_owned(),
        }
    }

    pub const fn action(self) -> ChangeAction {
        match self {
            Self::Compensate => ChangeAction::Compensate,
            Self::Complete => ChangeAction::Complete,
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Compensate, Self::Complete]
            .into_iter()
            .find(|repair| repair.name() == name)
    }
}

impl fmt::Display for SagaRepair {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Identifies a repair, so that it is made only once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairKey {
    /// The service's schema.
    pub service: String,
    /// The kind of saga.
    pub saga: String,
    pub saga_id: String,
    /// The invariant that the repair restores.
    pub invariant: String,
    pub repair: SagaRepair,
}

impl RepairKey {
    /// The idempotency key, which is the same for every operator and every try.
    pub fn id(&self) -> Uuid {
        let parts = [
            &self.service,
            &self.saga,
            &self.saga_id,
            &self.invariant,
            self.repair.name(),
        ];

        let mut digest = Sha256::new();
        for part in parts {
            // The length prefix keeps different keys from hashing the same bytes.
            digest.update((part.len() as u64).to_be_bytes());
            digest.update(part.as_bytes());
        }

        let mut bytes = [0; 16];
        bytes.copy_from_slice(&digest.finalize()[..16]);
        uuid::Builder::from_custom_bytes(bytes).into_uuid()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RepairState {
    /// The repair is recorded, and its call may not have run yet.
    Started,
    /// The call succeeded, but no probe has confirmed its effect.
    Made,
    /// It is unknown whether the call took effect.
    Unknown,
    /// It is known that nothing was done.
    Refused,
    /// The probes confirm the repair.
    Done,
    /// The compensation left something in place.
    CompensationFailed,
    /// The saga could not be completed.
    Failed,
}

impl RepairState {
    pub const ALL: [Self; 7] = [
        Self::Started,
        Self::Made,
        Self::Unknown,
        Self::Refused,
        Self::Done,
        Self::CompensationFailed,
        Self::Failed,
    ];

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The state as it follows "the compensation" in a sentence.
    pub const fn predicate(self) -> &'static str {
        match self {
            Self::Started => "has started",
            Self::Made => "is not confirmed yet",
            Self::Unknown => "may or may not have taken effect",
            Self::Refused => "was refused",
            Self::Done => "is done",
            Self::CompensationFailed | Self::Failed => "failed",
        }
    }

    /// Whether the repair may still be under way, or has work left.
    pub const fn is_open(self) -> bool {
        matches!(
            self,
            Self::Started | Self::Made | Self::Unknown | Self::CompensationFailed
        )
    }
}

/// A repair as it is recorded in the `whizbang_operator` schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedRepair {
    /// The idempotency key.
    pub key: Uuid,
    pub saga_id: String,
    pub invariant: String,
    pub repair: SagaRepair,
    pub state: RepairState,
    /// Whether part of the effect may already exist, from a command that started or from an earlier
    /// try.
    pub may_have_effect: bool,
    /// The probes that gave the expected answer.
    pub confirmed_probes: Vec<String>,
    /// The parts that remain to be done, or are unconfirmed.
    pub remaining: Vec<String>,
    /// The reason why the repair is not done.
    pub why: Option<String>,
    pub tries: i32,
    /// When the last try began.
    pub started_at: Instant,
    /// When the state last changed.
    pub changed_at: Instant,
    /// The operation that began the last try.
    pub operation_id: Uuid,
    pub actor: String,
}

/// How to continue a repair that was started earlier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextRepairStep {
    /// The repair had no effect, so it can be tried again.
    Retry,
    /// The repair may have taken effect, and only the participants can tell.
    Probe,
    /// The repair is done.
    Nothing,
    /// A person has to take over.
    Human,
}

impl RecordedRepair {
    /// Whether the repair was interrupted before it had any effect.
    ///
    /// A statement commits together with the state `Made`, and a command only starts after
    /// `may_have_effect` is recorded.
    pub const fn was_interrupted_before_any_effect(&self) -> bool {
        matches!(self.state, RepairState::Started) && !self.may_have_effect
    }

    /// The state after a try that did nothing. The effects of earlier tries may still exist.
    pub const fn state_after_idle_try(&self) -> RepairState {
        match (self.next_step(), self.state) {
            (NextRepairStep::Retry, _) => RepairState::Refused,
            (_, RepairState::Started) => RepairState::Unknown,
            (_, state) => state,
        }
    }

    /// The verdict on the repair, if it has one that no probe is waiting to confirm.
    pub fn final_result(&self) -> Option<RepairResult> {
        let is_final = matches!(
            self.next_step(),
            NextRepairStep::Nothing | NextRepairStep::Human
        );
        is_final.then(|| self.result())
    }

    /// The verdict as it was last recorded.
    pub fn result(&self) -> RepairResult {
        RepairResult {
            state: self.state_after_idle_try(),
            confirmed_probes: self.confirmed_probes.clone(),
            remaining: self.remaining.clone(),
            why: self.why.clone(),
        }
    }

    /// The next step, once the process that started the repair is gone.
    pub const fn next_step(&self) -> NextRepairStep {
        match self.state {
            RepairState::Started if self.was_interrupted_before_any_effect() => {
                NextRepairStep::Retry
            }
            RepairState::Started | RepairState::Made | RepairState::Unknown => {
                NextRepairStep::Probe
            }
            RepairState::Refused => NextRepairStep::Retry,
            RepairState::Done => NextRepairStep::Nothing,
            RepairState::CompensationFailed | RepairState::Failed => NextRepairStep::Human,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParticipantAnswer {
    pub probe: String,
    pub answer: ProbeAnswer,
    /// The other values that the participant returned, redacted.
    pub details: Vec<ProbeDetail>,
    pub reversibility: Reversibility,
}

impl ParticipantAnswer {
    pub fn is_irreversible(&self) -> bool {
        self.reversibility == Reversibility::Irreversible
    }

    /// Whether the step took effect, and nothing shows that a compensation can undo it.
    fn may_be_irreversible(&self) -> bool {
        self.reversibility == Reversibility::Unstated
            && self.answer.is_done()
            && self.captured().is_none()
    }
}

/// The names of the probes that found their effect.
pub fn steps_done(answers: &[ParticipantAnswer]) -> Vec<&str> {
    let done = answers.iter().filter(|reply| reply.answer.is_done());
    done.map(|reply| reply.probe.as_str()).collect()
}

/// Those of [`steps_done`] that a compensation undoes.
pub fn steps_to_undo(answers: &[ParticipantAnswer]) -> Vec<&str> {
    let reversible = answers.iter().filter(|reply| !reply.is_irreversible());
    let done = reversible.filter(|reply| reply.answer.is_done());
    done.map(|reply| reply.probe.as_str()).collect()
}

/// Says that a step which can't be undone has taken effect, if one has.
pub fn describe_irreversible_step(answers: &[ParticipantAnswer]) -> Option<String> {
    let mut irreversible = answers.iter().filter(|reply| reply.is_irreversible());
    let step = &irreversible.find(|reply| reply.answer.is_done())?.probe;
    Some(format!("the step {step} took effect, and can't be undone"))
}

/// The names of the probes that found their effect more than once.
pub fn steps_duplicated(answers: &[ParticipantAnswer]) -> Vec<&str> {
    let duplicated = answers
        .iter()
        .filter(|reply| reply.answer == ProbeAnswer::Repeated);
    duplicated.map(|reply| reply.probe.as_str()).collect()
}

/// What a repair would do, which is all that its operator sees before the prompt.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct RepairPreview {
    pub service: String,
    /// The effect, or the reason for the refusal.
    pub description: String,
    /// The code of the refusal, if the repair would be refused.
    pub refusal_code: Option<String>,
    /// What the repair would be decided on. A confirmation has none.
    #[serde(default)]
    pub facts: Option<RepairFacts>,
    /// The operation whose repair this one would only confirm.
    #[serde(default)]
    pub confirms: Option<Uuid>,
    /// The revision of the saga that this describes.
    pub revision: String,
    /// The messages that it would hold first.
    pub holds: Vec<Uuid>,
    /// For a compensation, the steps that it would undo.
    pub undoes: Option<Vec<String>>,
    /// Those of these steps that were done more than once.
    #[serde(default)]
    pub duplicates: Vec<String>,
    /// For a repetition, the operations whose attempts it would follow.
    pub follows: Option<Vec<Uuid>>,
    pub needs_approval: bool,
}

impl RepairPreview {
    /// Identifies the facts that an operator agrees to. An attempt can take effect long before the
    /// saga's revision shows it.
    pub fn fingerprint(&self) -> String {
        let attempts = self.follows.iter().flatten();
        let steps = self
            .undoes
            .iter()
            .flatten()
            .chain(&self.duplicates)
            .cloned();
        let facts = attempts.map(Uuid::to_string).chain(steps);
        facts.fold(self.revision.clone(), |text, fact| format!("{text} {fact}"))
    }
}

/// The proposed action for a saga.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RepairProposal {
    Make(SagaRepair),
    /// Do nothing yet, for this reason.
    Wait(String),
    /// The service's own compensation is overdue. A second one could undo things twice, so this is
    /// only reported.
    NotUndone,
    /// A person has to decide, for this reason.
    Human(String),
}

/// The reason for not compensating a saga that ended without leaving an effect.
pub const NOTHING_LEFT: &str = "it has ended, and the probes found nothing left to undo";

impl SagaDefinition {
    /// Builds the name of a built-in invariant of this kind of saga. Configured names have no
    /// colon, so they cannot collide.
    pub fn built_in_invariant_name(&self, name: &str) -> String {
        format!("{}:{name}", self.name)
    }

    /// How long the effect of a repair and the probes after it can take.
    pub fn max_repair_time(&self) -> Duration {
        let effects = self.compensate.iter().chain(&self.complete);
        let Some(effect) = effects.map(|call| call.timeout).max() else {
            return Duration::ZERO;
        };

        let probes = self.probes.iter().map(|probe| probe.call.timeout);
        probes.fold(effect, Duration::saturating_add)
    }

    /// Whether there is too little data to tell if a saga is past its deadline.
    pub fn is_overdue_unknown(&self, saga: &Saga, now: Instant) -> bool {
        match self.judge(saga, now) {
            Some(judgement) => judgement.unknown_criteria.contains(&StuckCriterion::Age),
            None => self.status(saga) == SagaStatus::Unknown,
        }
    }

    /// When an unfinished saga became overdue, allowing for the settle time. `None` if it is not
    /// known to be overdue.
    pub fn overdue_since(&self, saga: &Saga, now: Instant) -> Option<Instant> {
        let judgement = self.judge(saga, now).filter(SagaJudgement::is_late)?;
        let age = judgement
            .reasons
            .into_iter()
            .find(|reason| reason.criterion == StuckCriterion::Age)?;
        age.since
            .filter(|since| since.saturating_add(self.settle_time) < now)
    }

    /// Proposes the action that the policy calls for, given these answers. `is_overdue` means that
    /// the saga is past its deadline and the settle time.
    pub fn propose(
        &self,
        policy: RepairPolicy,
        saga: &Saga,
        is_overdue: bool,
        answers: &[ParticipantAnswer],
    ) -> RepairProposal {
        if let Some(state) = self.find_unlisted_state(saga) {
            return RepairProposal::Human(state.explain());
        }

        let proposal = self.propose_by_steps(policy, self.status(saga), is_overdue, answers);
        if matches!(proposal, RepairProposal::Make(_)) && self.lacks_running_states() {
            return RepairProposal::Human(format!("[saga.{}] has no `running` setting", self.name));
        }
        if proposal == RepairProposal::Make(SagaRepair::Compensate)
            && let Some(excess) = RepairFacts::new(saga, answers).describe_excess()
        {
            return RepairProposal::Human(excess);
        }
        proposal
    }

    fn propose_by_steps(
        &self,
        policy: RepairPolicy,
        status: SagaStatus,
        is_overdue: bool,
        answers: &[ParticipantAnswer],
    ) -> RepairProposal {
        match status {
            SagaStatus::CompensationFailed => {
                return needs_human("its compensation failed, and only an operator can retry it");
            }
            SagaStatus::Unknown => return needs_human("can't tell whether it has ended"),
            _ if answers.is_empty() => {
                return needs_human("it has no probes, so nothing can be verified");
            }
            _ => {}
        }

        let inconclusive_reason = answers.iter().find_map(|participant| {
            let why = participant.answer.unknown_reason()?;
            Some(format!("{} is inconclusive: {why}", participant.probe))
        });

        // A second compensation while the saga's own is running could undo things twice.
        if status == SagaStatus::Compensating {
            if let Some(why) = inconclusive_reason {
                return RepairProposal::Wait(why);
            }
            if !is_overdue {
                return RepairProposal::Wait("the service is compensating it".to_owned());
            }
            if !is_nothing_left(answers) {
                return RepairProposal::NotUndone;
            }
        }

        match (policy, inconclusive_reason) {
            (RepairPolicy::Human, _) => needs_human("the policy requires a manual decision"),
            (_, Some(why)) => RepairProposal::Wait(why),
            (RepairPolicy::Compensate, None) => self.propose_compensation(status, answers),
            (RepairPolicy::ProbeAndComplete, None) => self.propose_completion(status, answers),
        }
    }

    fn propose_compensation(
        &self,
        status: SagaStatus,
        answers: &[ParticipantAnswer],
    ) -> RepairProposal {
        if status.is_terminal() == Some(true) && is_nothing_left(answers) {
            needs_human(NOTHING_LEFT)
        } else if let [step, ..] = steps_duplicated(answers)[..] {
            // Part of the money may be due back in any case, or belong to something else.
            needs_human(&format!("the step {step} took effect more than once"))
        } else if let Some(why) = describe_irreversible_step(answers) {
            RepairProposal::Human(why)
        } else if self.compensate.is_none() {
            needs_human("no compensation is configured for it")
        } else if let Some(reply) = answers.iter().find(|it| it.may_be_irreversible()) {
            RepairProposal::Human(format!(
                "the step {} took effect, and its probe has neither a `captured` sum nor an \
                 `irreversible` setting",
                reply.probe
            ))
        } else {
            RepairProposal::Make(SagaRepair::Compensate)
        }
    }

    /// Proposes to complete the saga, or to compensate it if an effect is missing.
    fn propose_completion(
        &self,
        status: SagaStatus,
        answers: &[ParticipantAnswer],
    ) -> RepairProposal {
        if status.is_terminal() == Some(true) {
            return needs_human("it has already ended and can't be completed");
        }

        match first_unproved_answer(answers) {
            None if self.complete.is_some() => RepairProposal::Make(SagaRepair::Complete),
            None => {
                needs_human("all of its steps are done, but no completion is configured for it")
            }
            Some(ProbeAnswer::NotDurable) => self.propose_compensation(status, answers),
            Some(_) => needs_human("an effect was, or may have been, applied more than once"),
        }
    }
}

fn needs_human(why: &str) -> RepairProposal {
    RepairProposal::Human(why.to_owned())
}

fn is_nothing_left(answers: &[ParticipantAnswer]) -> bool {
    answers
        .iter()
        .all(|participant| participant.answer == ProbeAnswer::NotDurable)
}

/// Finds the first answer that does not prove a durable, unique effect. Missing effects come before
/// doubtful ones.
pub fn first_unproved_answer(answers: &[ParticipantAnswer]) -> Option<&ProbeAnswer> {
    let mut answers = answers.iter().map(|participant| &participant.answer);
    answers
        .clone()
        .find(|answer| **answer == ProbeAnswer::NotDurable)
        .or_else(|| answers.find(|answer| **answer != ProbeAnswer::Durable { unique: true }))
}

/// The result of a repair's call, before any probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RepairEffect {
    Made,
    /// The call reported a failure, possibly after doing part of the work.
    Failed(String),
    Unknown(String),
}

/// The verdict on a repair after its call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairResult {
    pub state: RepairState,
    /// The probes that gave the expected answer.
    pub confirmed_probes: Vec<String>,
    /// The parts that remain to be done, or are unconfirmed.
    pub remaining: Vec<String>,
    /// The reason why the repair is not done.
    pub why: Option<String>,
}

/// Judges a repair by the participants' answers after its call.
///
/// `status` is `None` if the saga cannot be read. `is_late` means that the settle time has passed.
pub fn judge(
    repair: SagaRepair,
    effect: &RepairEffect,
    status: Option<SagaStatus>,
    answers: &[ParticipantAnswer],
    is_late: bool,
) -> RepairResult {
    let expected = match repair {
        SagaRepair::Compensate => ProbeAnswer::NotDurable,
        SagaRepair::Complete => ProbeAnswer::Durable { unique: true },
    };

    let mut undone = Vec::new();
    let mut remains = Vec::new();
    let mut is_known_wrong = false;
    for reply in answers {
        let ParticipantAnswer { probe, answer, .. } = reply;
        if repair == SagaRepair::Compensate && reply.is_irreversible() {
            continue;
        }
        if *answer == expected {
            undone.push(probe.clone());
        } else {
            remains.push(probe.clone());
            is_known_wrong |= answer.unknown_reason().is_none();
        }
    }

    // Whatever the participants say, the repair is not done while the saga itself still runs, or
    // has ended the other way.
    let opposite_status = match repair {
        SagaRepair::Compensate => SagaStatus::Succeeded,
        SagaRepair::Complete => SagaStatus::Failed,
    };
    match status {
        Some(status) if status.is_terminal() == Some(false) || status == opposite_status => {
            is_known_wrong = true;
            remains.push(format!("the saga itself, which is {status}"));
        }
        Some(_) => {}
        None => remains.push("the saga itself, which cannot be read".to_owned()),
    }

    if remains.is_empty() && !answers.is_empty() {
        return RepairResult {
            state: RepairState::Done,
            confirmed_probes: undone,
            remaining: remains,
            why: None,
        };
    }

    let failed_state = match repair {
        SagaRepair::Compensate => RepairState::CompensationFailed,
        SagaRepair::Complete => RepairState::Failed,
    };
    let (state, why) = match effect {
        RepairEffect::Failed(why) => (failed_state, why.clone()),
        // A late repair has only failed if something is known to be wrong. A missing answer proves
        // nothing.
        _ if is_late && is_known_wrong => {
            (failed_state, "it did not take effect in time".to_owned())
        }
        RepairEffect::Made => (RepairState::Made, "it is not confirmed yet".to_owned()),
        RepairEffect::Unknown(why) => (RepairState::Unknown, why.clone()),
    };

    RepairResult {
        state,
        confirmed_probes: undone,
        remaining: remains,
        why: Some(why),
    }
}

/// Whether the saga's status and the participants' answers show that a repair has taken effect.
pub fn has_taken_effect(
    repair: SagaRepair,
    status: SagaStatus,
    answers: &[ParticipantAnswer],
) -> bool {
    let is_late = false;
    judge(repair, &RepairEffect::Made, Some(status), answers, is_late).state == RepairState::Done
}

/// Whether a repair's settle time has passed.
pub fn is_late(started_at: Instant, settle: Duration, now: Instant) -> bool {
    started_at.saturating_add(settle) < now
}

#[cfg(test)]
mod tests;
