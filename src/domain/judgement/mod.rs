//! Classifies an error into a verdict: retry, compensate, quarantine, probe or page.
//!
//! Configured rules come before the built-in ones (`rules`), and the first match decides. An
//! unknown deadline, breaker state or error count never decides anything.

mod case;
mod cause;
mod configured;
mod phrases;
mod prospects;
mod rules;
#[cfg(test)]
mod tests;
mod transient;

use std::fmt;
use std::str::FromStr;

use clap::ValueEnum;
use serde::{Serialize, Serializer};

pub use self::case::{CircuitBreaker, FailureCase};
pub use self::cause::{ClassFilter, ErrorCause, ErrorClass};
pub use self::configured::{ConfiguredRule, ErrorPattern, ExceptionName, StatusCondition};
pub use self::prospects::VerdictProspects;
pub use self::rules::BUILT_IN_RULES;
use crate::base::glob::Glob;
use crate::base::message_type::MessageType;

/// What to do about an error.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, ValueEnum, strum::IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Verdict {
    /// Retry the step, within its attempt limit and deadline
    Retry,
    /// Undo the earlier steps, because the request was rejected
    Compensate,
    /// Set the message aside, because it can't succeed until the data or code changes
    Quarantine,
    /// Check with the other system, because it is unknown whether the step took effect
    Probe,
    /// Page someone, because something must be repaired or no rule matches the error
    Page,
}

impl Verdict {
    pub fn name(self) -> &'static str {
        self.into()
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid verdict; expected retry, compensate, quarantine, probe or page")]
pub struct UnknownVerdict;

impl FromStr for Verdict {
    type Err = UnknownVerdict;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::value_variants()
            .iter()
            .copied()
            .find(|verdict| verdict.name() == text)
            .ok_or(UnknownVerdict)
    }
}

/// The thresholds of the rules for one message type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JudgementLimits {
    /// The attempts allowed for a transient error.
    pub attempts: i32,
    /// How many repeats of one error make a message poison.
    pub same_error: i32,
    /// The verdict on a transient error after its deadline: quarantine or compensate.
    pub after_retries: Verdict,
}

impl Default for JudgementLimits {
    /// Starting values. A service should derive its own from its deadlines and error budget.
    fn default() -> Self {
        Self {
            attempts: 8,
            same_error: 5,
            after_retries: Verdict::Quarantine,
        }
    }
}

/// Overrides [`JudgementLimits`] for some message types.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LimitsOverride {
    pub message_type: Glob,
    pub attempts: Option<i32>,
    pub same_error: Option<i32>,
    pub after_retries: Option<Verdict>,
}

/// A verdict and the rule that decided it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    pub verdict: Verdict,
    pub cause: ErrorCause,
    pub rule: String,
    /// Why the rule matched, without a full stop.
    pub why: String,
    pub basis: RuleBasis,
    /// Whether [`JudgementLimits::attempts`] is reached. This says nothing about the error, so it
    /// never changes the verdict.
    pub attempts_used_up: bool,
}

/// How far the rule behind a judgement can be trusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RuleBasis {
    /// A built-in rule, which only advises.
    BuiltIn,
    /// A rule of the team that knows the error only by its signature. That masks quoted text, which
    /// is where a provider gives its reason, so it can't tell a rejection from a timeout.
    Signature,
    /// Any other rule of the team.
    Configured,
}

impl Judgement {
    pub fn class(&self) -> ErrorClass {
        ErrorClass {
            verdict: self.verdict,
            cause: self.cause,
        }
    }
}

/// A rule that was evaluated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TriedRule {
    pub rule: String,
    /// Whether the rule comes from the configuration, rather than being built in.
    pub is_configured: bool,
    /// The rule's judgement, or `None` if it did not match.
    pub judgement: Option<Judgement>,
    /// The rule's description or, for a configured rule that did not match, the failing condition.
    pub description: String,
}

/// Classifies errors with the configured and built-in rules.
#[derive(Clone, Debug, Default)]
pub struct Judge {
    /// The configured rules, in order.
    pub rules: Vec<ConfiguredRule>,
    pub limits: JudgementLimits,
    /// Each limit comes from the first matching override that sets it.
    pub overrides: Vec<LimitsOverride>,
}

impl Judge {
    pub fn limits_for(&self, message_type: Option<&str>) -> JudgementLimits {
        let message_type = message_type.map(MessageType::new);
        let mut limits = self.limits;
        // In reverse, so that the first matching override wins.
        for limit_override in self.overrides.iter().rev() {
            if message_type.is_some_and(|name| name.matches(&limit_override.message_type)) {
                limits.attempts = limit_override.attempts.unwrap_or(limits.attempts);
                limits.same_error = limit_override.same_error.unwrap_or(limits.same_error);
                limits.after_retries = limit_override.after_retries.unwrap_or(limits.after_retries);
            }
        }
        limits
    }

    /// Judges a case, or returns `None` if no failure is known.
    pub fn judge(&self, case: &FailureCase<'_>) -> Option<Judgement> {
        self.try_rules(case)?.find_map(|tried| tried.judgement)
    }

    /// The rules evaluated, up to the deciding one. Empty if there is nothing to judge.
    pub fn tried_rules(&self, case: &FailureCase<'_>) -> Vec<TriedRule> {
        let Some(rules) = self.try_rules(case) else {
            return Vec::new();
        };

        let mut tried = Vec::new();
        for rule in rules {
            let is_decisive = rule.judgement.is_some();
            tried.push(rule);
            if is_decisive {
                break;
            }
        }
        tried
    }

    /// Evaluates the rules lazily and in order, or returns `None` if there is nothing to judge.
    fn try_rules<'t>(
        &'t self,
        case: &'t FailureCase<'_>,
    ) -> Option<impl Iterator<Item = TriedRule> + 't> {
        let limits = self.limits_for(case.message_type);
        if !case.has_failed(limits) {
            return None;
        }

        let configured = self
            .rules
            .iter()
            .map(move |rule| rule.evaluate(case, limits));
        let built_in = BUILT_IN_RULES
            .iter()
            .map(move |rule| rule.try_on(case, limits));
        Some(configured.chain(built_in))
    }

    /// Counts how many more repeats of the error would change the verdict. Returns `None` if no
    /// number would, so that callers need not search for repeats.
    pub fn repeats_to_change_verdict(&self, case: &FailureCase<'_>) -> Option<i64> {
        let missing_repeats =
            i64::from(self.limits_for(case.message_type).same_error) - case.same_error_count()?;
        if missing_repeats <= 0 {
            return None;
        }

        let decision = |case: &FailureCase<'_>| {
            self.judge(case)
                .map(|judgement| (judgement.verdict, judgement.rule))
        };
        (decision(case) != decision(&case.with_more_repeats(missing_repeats)))
            .then_some(missing_repeats)
    }

    /// Whether the error has repeated often enough to count as poison.
    pub fn has_reached_repeat_limit(&self, case: &FailureCase<'_>) -> bool {
        let threshold = i64::from(self.limits_for(case.message_type).same_error);
        case.same_error_count()
            .is_some_and(|repeat_count| repeat_count >= threshold)
    }
}
