//! What must not happen after a compensation: a step takes effect, or too much is refunded.
//!
//! A message that waits in another service is invisible to whizbang, so only the probes can tell.

use std::time::Duration;

use serde_json::{Value, json};

use super::money::format_money;
use super::repair::ParticipantAnswer;
use crate::base::amount::Amount;
use crate::base::instant::Instant;

/// The built-in invariant, without the name of the saga.
pub const AFTER_COMPENSATION: &str = "after-compensation";

const DAY: Duration = Duration::from_hours(24);
/// How long a compensated saga is probed again. The first run after that is the last to ask.
pub const WATCH_TIME: Duration = Duration::from_hours(7 * 24);

/// A compensation that the probes have confirmed.
#[derive(Clone, Debug)]
pub struct ConfirmedCompensation {
    pub saga_id: String,
    pub confirmed_at: Instant,
    pub amount: Option<String>,
    pub currency: Option<String>,
    /// The steps that were done when it was planned.
    pub steps_done_before: Vec<String>,
}

/// Something that has gone wrong with one step since a compensation.
pub struct LateEffect {
    /// The words that follow "it", which is the saga.
    pub predicate: String,
    /// The details of its finding.
    pub details: Value,
}

impl ConfirmedCompensation {
    /// Whether a new day has begun for this compensation since the last check of its kind of saga.
    /// Counting the days from the compensation needs no record for each saga.
    pub fn is_due(&self, last_check_at: Option<Instant>, now: Instant) -> bool {
        let day_at = |time: Instant| {
            let age = time.since(self.confirmed_at)?;
            Some(age.as_secs() / DAY.as_secs())
        };
        day_at(now) > last_check_at.and_then(day_at)
    }

    /// Reports a probe that gives no answer on the last day, because no later run would ask again.
    /// The finding keeps the saga due until there is an answer.
    pub fn find_blind_spot(&self, reply: &ParticipantAnswer, now: Instant) -> Option<LateEffect> {
        let is_last_day = self.confirmed_at.saturating_add(WATCH_TIME) <= now;
        if !is_last_day || reply.answer.unknown_reason().is_none() {
            return None;
        }

        let problem = format!(
            "the final check got no answer from the probe {}",
            reply.probe
        );
        Some(self.late_effect(&problem))
    }

    fn late_effect(&self, problem: &str) -> LateEffect {
        LateEffect {
            predicate: format!("was compensated, but {problem}"),
            details: json!({"problem": problem, "amount": self.amount, "currency": self.currency}),
        }
    }

    /// Finds what is wrong with a participant's answer, if anything.
    pub fn find_late_effect(&self, reply: &ParticipantAnswer) -> Option<LateEffect> {
        let step = &reply.probe;
        let currency = &self.currency;
        let was_known = reply.is_irreversible() && self.steps_done_before.contains(step);
        if reply.answer.is_done() && !was_known {
            return Some(self.late_effect(&format!("the step {step} has taken effect since")));
        }

        let captured = reply.captured()?;
        if !Amount::ZERO.exceeds(captured) {
            return None;
        }

        let excess = captured.to_string().replace('-', "");
        let money = format_money(&excess, currency.as_deref());
        Some(LateEffect {
            predicate: format!("was refunded {money} more than was paid"),
            details: json!({
                "problem": "more was refunded than was paid",
                "amount": excess,
                "currency": currency,
            }),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_compensation_is_due_once_in_each_day_that_follows_it() {
        let at =
            |hours: u64| Instant::from_pg_micros(0).saturating_add(Duration::from_hours(hours));
        let compensation = ConfirmedCompensation {
            saga_id: String::new(),
            confirmed_at: at(10),
            amount: None,
            currency: None,
            steps_done_before: Vec::new(),
        };

        let mut last_check_at = Some(at(9));
        let mut due_hours = Vec::new();
        for hour in 11..70 {
            if compensation.is_due(last_check_at, at(hour)) {
                due_hours.push(hour);
            }
            last_check_at = Some(at(hour));
        }
        assert_eq!(due_hours, [11, 34, 58]);
    }
}
