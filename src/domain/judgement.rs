//! What becomes of an error: try again, compensate, quarantine, probe, or call somebody. Pure; knows no row and no file.
//!
//! The rules of the configuration come first, then the built-in ones (`rules`); the first that holds decides. What is
//! not known (a deadline, a breaker, how often the error came up) decides nothing.

mod case;
mod configured;
mod rules;
mod status;
mod wording;

use std::fmt;
use std::str::FromStr;

use clap::ValueEnum;
use serde::{Serialize, Serializer};

pub use self::case::{Breaker, Case};
pub use self::configured::{ExceptionName, Pattern, Rule, StatusCondition};
pub use self::rules::RULES;
use super::tools::glob::Glob;

/// What to do about an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, ValueEnum)]
pub enum Verdict {
    /// Try the step again, inside its attempts and its deadline
    Retry,
    /// Undo the steps before it: the business said no
    Compensate,
    /// Take it out of the way: it will not succeed without other data or other code
    Quarantine,
    /// Ask the other side what is true: whether it took effect is not known
    Probe,
    /// Call somebody: no rule knows it
    Page,
}

impl Verdict {
    /// As a word: `retry`, `compensate`, `quarantine`, `probe`, `page`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Retry => "retry",
            Self::Compensate => "compensate",
            Self::Quarantine => "quarantine",
            Self::Probe => "probe",
            Self::Page => "page",
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl Serialize for Verdict {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

/// A word that is no verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a verdict; allowed: retry, compensate, quarantine, probe, page")]
pub struct UnknownVerdict;

impl FromStr for Verdict {
    type Err = UnknownVerdict;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::value_variants().iter().copied().find(|verdict| verdict.name() == text).ok_or(UnknownVerdict)
    }
}

/// The numbers of the rules, for one message type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// So many attempts at a transient error are enough.
    pub attempts: i32,
    /// So many times the same error are poison.
    pub same_error: i32,
    /// What follows when a transient error is past its deadline: quarantine or compensate.
    pub after_retries: Verdict,
}

impl Default for Limits {
    /// Numbers to begin with; those of a service follow from its deadlines and its error budget.
    fn default() -> Self {
        Self { attempts: 8, same_error: 5, after_retries: Verdict::Quarantine }
    }
}

/// Other numbers for some message types.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Override {
    /// Which.
    pub message_type: Glob,
    /// See [`Limits::attempts`].
    pub attempts: Option<i32>,
    /// See [`Limits::same_error`].
    pub same_error: Option<i32>,
    /// See [`Limits::after_retries`].
    pub after_retries: Option<Verdict>,
}

/// What was decided, and by which rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// What to do.
    pub verdict: Verdict,
    /// The name of the rule.
    pub rule: String,
    /// Why it holds, in words without a full stop.
    pub why: String,
    /// Whether it was tried as often as is enough for a transient error. That says nothing about the error, and so turns no
    /// verdict.
    pub attempts_used_up: bool,
}

/// A rule that was looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tried {
    /// Its name.
    pub rule: String,
    /// Whether it is one of the configuration.
    pub configured: bool,
    /// What it decided; `None` where it does not hold.
    pub judgement: Option<Judgement>,
    /// What it is about; of a configured one that does not hold, what is different.
    pub about: String,
}

/// The rules and their numbers.
#[derive(Clone, Debug, Default)]
pub struct Judge {
    /// Those of the configuration, in their order.
    pub rules: Vec<Rule>,
    /// The numbers.
    pub limits: Limits,
    /// Other numbers for some types; of several that match each number is that of the first which has it.
    pub overrides: Vec<Override>,
}

impl Judge {
    /// The numbers for a message type.
    pub fn limits_for(&self, message_type: Option<&str>) -> Limits {
        let matching = || {
            let matches = |one: &&Override| message_type.is_some_and(|name| one.message_type.matches(name));
            self.overrides.iter().filter(matches)
        };
        Limits {
            attempts: matching().find_map(|one| one.attempts).unwrap_or(self.limits.attempts),
            same_error: matching().find_map(|one| one.same_error).unwrap_or(self.limits.same_error),
            after_retries: matching().find_map(|one| one.after_retries).unwrap_or(self.limits.after_retries),
        }
    }

    /// The least number of the same error that is poison for any type.
    pub fn least_same_error(&self) -> i32 {
        let others = self.overrides.iter().filter_map(|one| one.same_error);
        others.fold(self.limits.same_error, i32::min)
    }

    /// Judges a case; `None` where nothing has failed as far as is known, so that there is nothing to judge.
    pub fn judge(&self, case: &Case<'_>) -> Option<Judgement> {
        self.trial(case).find_map(|tried| tried.judgement)
    }

    /// The rules up to the one that decides, in their order; none where there is nothing to judge.
    pub fn tried(&self, case: &Case<'_>) -> Vec<Tried> {
        let mut decided = false;
        self.trial(case)
            .take_while(|tried| !std::mem::replace(&mut decided, tried.judgement.is_some()))
            .collect()
    }

    fn trial<'t>(&'t self, case: &'t Case<'_>) -> impl Iterator<Item = Tried> + 't {
        let limits = self.limits_for(case.message_type);
        let configured = self.rules.iter().map(move |rule| rule.tried(case, limits));
        let built_in = RULES.iter().map(move |rule| rule.tried(case, limits));
        configured.chain(built_in).take(if case.failed(limits) { usize::MAX } else { 0 })
    }

    /// How many more times of the same error would change what is decided; `None` where none would, so that nobody has to
    /// look for them.
    pub fn turns_at(&self, case: &Case<'_>) -> Option<i64> {
        let more = i64::from(self.limits_for(case.message_type).same_error) - case.seen()?;
        if more <= 0 {
            return None;
        }
        let often = Case { before: case.before + more, ..case.clone() };
        let decided = |case: &Case<'_>| self.judge(case).map(|found| (found.verdict, found.rule));
        (decided(case) != decided(&often)).then_some(more)
    }

    /// Whether a case has come up with the same error as often as makes it poison.
    pub fn repeats(&self, case: &Case<'_>) -> bool {
        case.seen().is_some_and(|seen| seen >= i64::from(self.limits_for(case.message_type).same_error))
    }
}

#[cfg(test)]
mod tests;
