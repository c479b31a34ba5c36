//! Repairs of sagas: the key of a repair, when it may be made, and how its result is judged.
//!
//! Nothing is repaired because it is old. What participants answer decides, and one that does not answer decides nothing.

use std::fmt;
use std::time::Duration;

use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::call::Answer;
use super::stuck::Test;
use super::{Definition, Saga, Standing};
use crate::domain::change::Action;
use crate::domain::invariant::RepairPolicy;
use crate::domain::tools::instant::Instant;

/// What is done to a saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repair {
    /// What was done is undone.
    Compensate,
    /// It is brought to its good end, all of it being done already.
    Complete,
}

impl Repair {
    /// As a stable word.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Compensate => "compensate",
            Self::Complete => "complete",
        }
    }

    /// As an operation.
    pub const fn action(self) -> Action {
        match self {
            Self::Compensate => Action::Compensate,
            Self::Complete => Action::Complete,
        }
    }

    /// The repair with this name.
    pub fn named(name: &str) -> Option<Self> {
        [Self::Compensate, Self::Complete].into_iter().find(|repair| repair.name() == name)
    }
}

impl fmt::Display for Repair {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What a repair is known by: it is made once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key {
    /// The service's schema.
    pub service: String,
    /// The kind of saga.
    pub saga: String,
    /// The saga's id.
    pub saga_id: String,
    /// The invariant that is to hold again.
    pub invariant: String,
    /// What is done.
    pub repair: Repair,
}

impl Key {
    /// The key that the effect gets: the same for the same repair, whoever tries it and however often.
    pub fn id(&self) -> Uuid {
        let parts = [&self.service, &self.saga, &self.saga_id, &self.invariant, self.repair.name()];
        let mut digest = Sha256::new();
        for part in parts {
            // With its length, so that no two keys are the same text.
            digest.update((part.len() as u64).to_be_bytes());
            digest.update(part.as_bytes());
        }
        let mut bytes = [0; 16];
        bytes.copy_from_slice(&digest.finalize()[..16]);
        uuid::Builder::from_custom_bytes(bytes).into_uuid()
    }
}

/// How far a repair has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// Committed before its effect.
    Started,
    /// The effect went through; no probe has confirmed it.
    Made,
    /// Nobody knows whether the effect is there.
    Unknown,
    /// It is known that nothing was done.
    Refused,
    /// The probes confirm it.
    Done,
    /// Something was to be undone, and is not.
    CompensationFailed,
    /// A saga was to be completed, and is not.
    Failed,
}

impl State {
    /// All of them.
    pub const ALL: [Self; 7] = [
        Self::Started,
        Self::Made,
        Self::Unknown,
        Self::Refused,
        Self::Done,
        Self::CompensationFailed,
        Self::Failed,
    ];

    /// As a stable word.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Started => "started",
            Self::Made => "made",
            Self::Unknown => "unknown",
            Self::Refused => "refused",
            Self::Done => "done",
            Self::CompensationFailed => "compensation-failed",
            Self::Failed => "failed",
        }
    }

    /// Whether something of it may be under way still, or is left to do.
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Started | Self::Made | Self::Unknown | Self::CompensationFailed)
    }
}

/// A repair as it is recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Known {
    /// The key that its effect gets.
    pub key: Uuid,
    /// The saga's id.
    pub saga_id: String,
    /// The invariant.
    pub invariant: String,
    /// What is done.
    pub repair: Repair,
    /// How far it is.
    pub state: State,
    /// Whether something of it may be there already: a command may have begun to make it, or an earlier try did.
    pub outside: bool,
    /// The probes that said what they should.
    pub undone: Vec<String>,
    /// What was left.
    pub remains: Vec<String>,
    /// Why it is not done.
    pub why: Option<String>,
    /// How often it was begun.
    pub tries: i32,
    /// When it was begun last.
    pub started_at: Instant,
    /// When it came to its state.
    pub changed_at: Instant,
    /// The operation that tried it last.
    pub operation_id: Uuid,
    /// Who that was.
    pub actor: String,
}

/// What may be done about a repair that was begun before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Nothing of it is there: it can be made.
    Make,
    /// Its effect may be there: only the participants can tell.
    Ask,
    /// It is done.
    Nothing,
    /// A person has to see to it.
    Human,
}

impl Known {
    /// Whether whoever began it is gone before its effect: that of a statement is committed with the state made, and a command
    /// begins after the word that it may have.
    pub const fn is_cut_off(&self) -> bool {
        matches!(self.state, State::Started) && !self.outside
    }

    /// How far it is where one more try did nothing: what those before did may be there still.
    pub const fn left(&self) -> State {
        match (self.next(), self.state) {
            (Next::Make, _) => State::Refused,
            (_, State::Started) => State::Unknown,
            (_, state) => state,
        }
    }

    /// What comes next, once whoever began it is gone.
    pub const fn next(&self) -> Next {
        match self.state {
            State::Started if self.is_cut_off() => Next::Make,
            State::Started | State::Made | State::Unknown => Next::Ask,
            State::Refused => Next::Make,
            State::Done => Next::Nothing,
            State::CompensationFailed | State::Failed => Next::Human,
        }
    }
}

/// What a participant said.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Told {
    /// The probe.
    pub probe: String,
    /// Its answer.
    pub answer: Answer,
}

/// What is to be done about a saga.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proposal {
    /// This.
    Make(Repair),
    /// Nothing now; why.
    Wait(String),
    /// Its compensation is long over and did not undo all.
    NotUndone,
    /// A person has to decide; why.
    Human(String),
}

/// Why a saga is not compensated that has ended and has left no effect behind.
pub const NOTHING_LEFT: &str = "it is at its end, and no probe finds anything left to undo";

impl Definition {
    /// The name of an invariant that the program checks itself for this kind of saga. No configured one has a colon.
    pub fn own_invariant(&self, what: &str) -> String {
        format!("{}:{what}", self.name)
    }

    /// Whether it cannot be told if a saga is past its deadline.
    pub fn is_overdue_unknown(&self, saga: &Saga, now: Instant) -> bool {
        match self.judge(saga, now) {
            Some(judgement) => judgement.unknown.contains(&Test::Age),
            None => self.standing(saga) == Standing::Unknown,
        }
    }

    /// Since when a saga that is not at its end is past its deadline, the settle time on top; `None` where it is not, or where
    /// that is not known.
    pub fn overdue(&self, saga: &Saga, now: Instant) -> Option<Instant> {
        let judgement = self.judge(saga, now)?;
        let age = judgement.reasons.into_iter().find(|reason| reason.test == Test::Age)?;
        age.since.filter(|since| since.saturating_add(self.settle) < now)
    }

    /// The repair that the policy asks for, given these answers. `overdue`: the saga is past its deadline and the
    /// settle time.
    pub fn propose(
        &self,
        policy: RepairPolicy,
        standing: Standing,
        overdue: bool,
        told: &[Told],
    ) -> Proposal {
        let human = |why: &str| Proposal::Human(why.to_owned());
        match standing {
            Standing::CompensationFailed => {
                return human("its compensation failed, and somebody has to finish it");
            }
            Standing::Unknown => return human("it is not known whether it is at its end"),
            _ if told.is_empty() => return human("it has no probe, so that nothing can be proved"),
            _ => {}
        }
        let silent = told.iter().find_map(|told| {
            let why = told.answer.why()?;
            Some(Proposal::Wait(format!("{} does not tell: {why}", told.probe)))
        });
        let nothing_left = told.iter().all(|told| told.answer == Answer::NotDurable);
        // While its own undoing is under way, a second one could undo twice.
        match (standing, &silent) {
            (Standing::Compensating, Some(silent)) => return silent.clone(),
            (Standing::Compensating, None) if !overdue => {
                return Proposal::Wait("the service compensates it".to_owned());
            }
            (Standing::Compensating, None) if !nothing_left => return Proposal::NotUndone,
            _ => {}
        }
        if policy == RepairPolicy::Human {
            return human("the policy leaves it to a person");
        }
        if let Some(silent) = silent {
            return silent;
        }
        let compensate = || match self.compensate {
            _ if standing.terminal() == Some(true) && nothing_left => human(NOTHING_LEFT),
            Some(_) => Proposal::Make(Repair::Compensate),
            None => human("the configuration does not say how it is compensated"),
        };
        match policy {
            RepairPolicy::Human | RepairPolicy::Compensate => compensate(),
            RepairPolicy::ProbeAndComplete if standing.terminal() == Some(true) => {
                human("it is at its end already, and cannot be completed")
            }
            RepairPolicy::ProbeAndComplete => match unproved(told) {
                None if self.complete.is_some() => Proposal::Make(Repair::Complete),
                None => human("all of it is done, and the configuration does not say how it is completed"),
                Some(Answer::NotDurable) => compensate(),
                Some(_) => human("an effect is there more than once, or nothing proves that it is not"),
            },
        }
    }
}

/// The first answer that does not prove its effect durable and unique, what is missing before what is doubtful.
pub fn unproved(told: &[Told]) -> Option<&Answer> {
    let answers = || told.iter().map(|told| &told.answer);
    let doubtful = |answer: &&Answer| **answer != Answer::Durable { unique: true };
    answers().find(|answer| **answer == Answer::NotDurable).or_else(|| answers().find(doubtful))
}

/// What came of an effect by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It went through.
    Made,
    /// It said that it failed, perhaps with a part done.
    Failed(String),
    /// Nobody knows.
    Unknown(String),
}

/// What is said of a repair after its effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Result {
    /// How far it is.
    pub state: State,
    /// The probes that say what they should.
    pub undone: Vec<String>,
    /// What is left, or not known to be as it should.
    pub remains: Vec<String>,
    /// Why it is not done.
    pub why: Option<String>,
}

/// Judges a repair by what the participants say after its effect. `standing`: where the saga stands now, `None` where that
/// cannot be read; `late`: it had the settle time to take effect.
pub fn judge(
    repair: Repair,
    effect: &Effect,
    standing: Option<Standing>,
    told: &[Told],
    late: bool,
) -> Result {
    let as_it_should = |told: &&Told| match repair {
        Repair::Compensate => told.answer == Answer::NotDurable,
        Repair::Complete => told.answer == Answer::Durable { unique: true },
    };
    let names = |told: Vec<&Told>| told.into_iter().map(|told| told.probe.clone()).collect::<Vec<_>>();
    let (good, bad): (Vec<&Told>, Vec<&Told>) = told.iter().partition(as_it_should);
    let mut known = bad.iter().any(|told| told.answer.why().is_none());
    let (undone, mut remains) = (names(good), names(bad));
    // Whatever the participants say, the repair is not done while the saga itself still runs, or has ended the other way.
    let contrary = match repair {
        Repair::Compensate => Standing::Succeeded,
        Repair::Complete => Standing::Failed,
    };
    match standing {
        Some(standing) if standing.terminal() == Some(false) || standing == contrary => {
            known = true;
            remains.push(format!("the saga itself, which is {standing}"));
        }
        Some(_) => {}
        None => remains.push("the saga itself, which cannot be read".to_owned()),
    }
    if remains.is_empty() && !told.is_empty() {
        return Result { state: State::Done, undone, remains, why: None };
    }
    let failed = match repair {
        Repair::Compensate => State::CompensationFailed,
        Repair::Complete => State::Failed,
    };
    let (state, why) = match effect {
        Effect::Failed(why) => (failed, why.clone()),
        // Where nobody answers, waiting longer proves nothing.
        _ if late && known => (failed, "it did not take effect in time".to_owned()),
        Effect::Made => (State::Made, "it is not confirmed yet".to_owned()),
        Effect::Unknown(why) => (State::Unknown, why.clone()),
    };
    Result { state, undone, remains, why: Some(why) }
}

/// Whether a repair that began then had the time to take effect.
pub fn is_late(started_at: Instant, settle: Duration, now: Instant) -> bool {
    started_at.saturating_add(settle) < now
}

#[cfg(test)]
mod tests;
