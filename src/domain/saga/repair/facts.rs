//! What a repair was decided on. Its plan stores this, everybody who agrees to it sees this, and
//! it is refused if this has changed.
//!
//! The facts are the saga's state and amount, and the probes' answers and details. Times and
//! redacted values don't count.

use serde::{Deserialize, Serialize};

use super::details::{ProbeDetail, is_same_value};
use super::{CAPTURED, ParticipantAnswer};
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::domain::redact::REDACTED;
use crate::domain::saga::Saga;
use crate::domain::saga::activity::SagaActivity;
use crate::domain::saga::call::ProbeAnswer;
use crate::domain::saga::money::format_money;

const MESSAGES_CHANGED: &str = "the saga has had a new, released or requeued message";

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct RepairFacts {
    /// The saga's state, as the service names it.
    pub state: Option<String>,
    /// When the service last worked on the saga.
    pub updated_at: Option<Instant>,
    pub amount: Option<String>,
    pub currency: Option<String>,
    pub steps: Vec<StepFacts>,
    /// When the probes were asked. Some stored plans lack this.
    #[serde(default)]
    pub probed_at: Option<Instant>,
    /// The digest of the saga's messages, if a job found it quiet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub messages: Option<String>,
    /// How often a change had returned one of its messages to a queue. A person may compensate a
    /// saga whose messages keep moving, but not one that a colleague has decided to continue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requeue_count: Option<usize>,
    /// Whole sentences, each of which may change the decision.
    pub warnings: Vec<String>,
}

/// What a participant says about one step.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct StepFacts {
    pub probe: String,
    pub answer: StepAnswer,
    pub details: Vec<ProbeDetail>,
}

/// A [`ProbeAnswer`] as it is recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepAnswer {
    Durable,
    Repeated,
    NotDurable,
    Unknown,
}

impl StepAnswer {
    pub const fn label(self) -> &'static str {
        match self {
            Self::Durable => "done",
            Self::Repeated => "done more than once",
            Self::NotDurable => "not done",
            Self::Unknown => "unknown",
        }
    }
}

impl From<&ProbeAnswer> for StepAnswer {
    fn from(answer: &ProbeAnswer) -> Self {
        match answer {
            ProbeAnswer::Durable { .. } => Self::Durable,
            ProbeAnswer::Repeated => Self::Repeated,
            ProbeAnswer::NotDurable => Self::NotDurable,
            ProbeAnswer::Unknown(_) => Self::Unknown,
        }
    }
}

impl StepFacts {
    pub fn list(answers: &[ParticipantAnswer]) -> Vec<Self> {
        let step = |reply: &ParticipantAnswer| Self {
            probe: reply.probe.clone(),
            answer: StepAnswer::from(&reply.answer),
            details: reply.details.clone(),
        };
        answers.iter().map(step).collect()
    }

    pub(super) fn detail(&self, name: &str) -> Option<&ProbeDetail> {
        self.details.iter().find(|detail| detail.name == name)
    }

    fn value(&self, name: &str) -> Option<&str> {
        self.detail(name).map(|detail| detail.value.as_str())
    }

    fn describe_change(&self, now: &Self) -> Option<String> {
        let probe = &self.probe;
        if self.answer != now.answer {
            let (then, now) = (Some(self.answer.label()), Some(now.answer.label()));
            return Some(describe_change(&format!("the step {probe}"), then, now));
        }

        let changed = self.find_changed_detail(now)?;
        let subject = format!("the value `{}` of the step {probe}", changed.name);
        Some(if changed.is_digest {
            format!("{subject} has changed")
        } else {
            describe_change(
                &subject,
                self.value(&changed.name),
                now.value(&changed.name),
            )
        })
    }

    fn find_changed_detail<'s>(&'s self, now: &'s Self) -> Option<&'s ProbeDetail> {
        let added = now.details.iter();
        let added = added.filter(|detail| self.detail(&detail.name).is_none());
        let has_changed =
            |detail: &&ProbeDetail| match (self.value(&detail.name), now.value(&detail.name)) {
                // The two readings may have been redacted with different settings.
                (Some(then), Some(now)) if then.contains(REDACTED) || now.contains(REDACTED) => {
                    false
                }
                (then @ Some(_), now @ Some(_)) => detail.is_binding && !is_same_value(then, now),
                _ => detail.binds_by_presence(),
            };

        self.details.iter().chain(added).find(has_changed)
    }

    /// Lists the sums of money, and then other details up to `max_count` in all.
    pub fn describe_details(&self, max_count: usize) -> Vec<String> {
        let readable = self.details.iter().filter(|detail| !detail.is_digest);
        let (shown, others): (Vec<_>, Vec<_>) = readable
            .enumerate()
            .partition(|(position, detail)| *position < max_count || detail.is_money());

        let more = (!others.is_empty())
            .then(|| format!("and {}", counted(others.len(), "more value", "more values")));
        shown
            .iter()
            .map(|(_, detail)| {
                if detail.is_binding && !detail.value.contains(REDACTED) {
                    detail.to_string()
                } else {
                    format!("{detail} (may change)")
                }
            })
            .chain(more)
            .collect()
    }
}

impl RepairFacts {
    pub fn new(saga: &Saga, answers: &[ParticipantAnswer]) -> Self {
        Self {
            state: saga.state.clone(),
            updated_at: saga.updated_at.filter(|at| at.unix_micros().is_some()),
            amount: saga.amount.map(|amount| amount.to_string()),
            currency: saga.currency.clone(),
            steps: StepFacts::list(answers),
            probed_at: None,
            messages: None,
            requeue_count: None,
            warnings: Vec::new(),
        }
    }

    /// The amount with its currency, if it is known.
    pub fn money(&self) -> Option<String> {
        Some(format_money(
            self.amount.as_ref()?,
            self.currency.as_deref(),
        ))
    }

    /// Whether [`unbind_changed_details`](Self::unbind_changed_details) could have any effect.
    pub fn needs_further_readings(&self) -> bool {
        let mut details = self.steps.iter().flat_map(|step| &step.details);
        details.any(ProbeDetail::may_change_by_itself)
    }

    /// Stops relying on the details that differ between two readings that were made a moment apart.
    ///
    /// The reading of these facts can't be one of the two. It may be minutes old, and so differ
    /// because of a real change.
    pub fn unbind_changed_details(
        &mut self,
        first: &[ParticipantAnswer],
        second: &[ParticipantAnswer],
    ) {
        let readings = StepFacts::list(first)
            .into_iter()
            .zip(StepFacts::list(second));
        for (step, (first, second)) in self.steps.iter_mut().zip(readings) {
            for detail in &mut step.details {
                let values = first.value(&detail.name).zip(second.value(&detail.name));
                if values.is_some_and(|(a, b)| a != b) && detail.may_change_by_itself() {
                    detail.is_binding = false;
                }
            }
        }
    }

    /// Describes the first difference that matters, if there is one.
    pub fn describe_change(&self, now: &Self) -> Option<String> {
        let is_same_money = self.currency == now.currency
            && is_same_value(self.amount.as_deref(), now.amount.as_deref());
        if !is_same_money {
            let (then, now) = (self.money(), now.money());
            return Some(describe_change(
                "the amount",
                then.as_deref(),
                now.as_deref(),
            ));
        }

        if self.state != now.state {
            let (then, now) = (self.state.as_deref(), now.state.as_deref());
            return Some(describe_change("the saga's state", then, now));
        }

        if let Some(change) = self.compare_messages(now.messages.as_deref(), now.requeue_count) {
            return Some(change.to_owned());
        }

        let probes = |facts: &Self| -> Vec<String> {
            facts.steps.iter().map(|step| step.probe.clone()).collect()
        };
        if probes(self) != probes(now) {
            return Some("the saga's probes have changed".to_owned());
        }

        let mut steps = self.steps.iter().zip(&now.steps);
        steps.find_map(|(then, now)| then.describe_change(now))
    }

    /// Describes what has happened to the saga's messages since, if that matters.
    pub fn describe_message_change(&self, now: &SagaActivity) -> Option<&'static str> {
        self.compare_messages(Some(&now.digest()), Some(now.release_times.len()))
    }

    fn compare_messages(
        &self,
        digest: Option<&str>,
        requeue_count: Option<usize>,
    ) -> Option<&'static str> {
        let digests = self.messages.as_deref().zip(digest);
        let counts = self.requeue_count.zip(requeue_count);
        let has_changed = digests.is_some_and(|(then, now)| then != now)
            || counts.is_some_and(|(then, now)| then < now);
        has_changed.then_some(MESSAGES_CHANGED)
    }

    /// Says how to ignore the value that has changed, if it is of a kind that could drift.
    pub fn advise_on_change(&self, now: &Self) -> Option<String> {
        let mut steps = self.steps.iter().zip(&now.steps);
        let (then, now) = steps.find(|(then, now)| then.describe_change(now).is_some())?;
        let changed = then.find_changed_detail(now)?;

        // A name such as `payment_age_seconds` only looks like money.
        let may_drift =
            changed.may_change_by_itself() || (changed.is_money() && changed.name != CAPTURED);
        (then.answer == now.answer && may_drift).then(|| {
            format!(
                "If that value can never affect the decision, add `ignore = [\"{}\"]` to the probe \
                 {} in the configuration, and plan the repair again.",
                changed.name, then.probe
            )
        })
    }
}

fn describe_change(subject: &str, then: Option<&str>, now: Option<&str>) -> String {
    let (then, now) = (then.unwrap_or("nothing"), now.unwrap_or("nothing"));
    format!("{subject} has changed from {then} to {now}")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::domain::saga::call::Reversibility;

    fn answers(output: &Value) -> [ParticipantAnswer; 1] {
        [ParticipantAnswer {
            reversibility: Reversibility::Reversible,
            probe: "charge".to_owned(),
            answer: ProbeAnswer::from_json(&output.to_string()).0,
            details: ProbeDetail::list(output, &[]),
        }]
    }

    fn facts(amount: &str, output: &Value) -> RepairFacts {
        let saga = Saga {
            amount: amount.parse().ok(),
            currency: Some("EUR".to_owned()),
            ..Saga::from_id("a")
        };
        RepairFacts::new(&saga, &answers(output))
    }

    #[test]
    fn only_what_matters_is_a_change() {
        let captured = json!({"durable": true, "captured": "10", "at": 1_798_552_800});
        let planned = facts("10", &captured);

        for (amount, output, expected) in [
            (
                "10.00",
                json!({"durable": true, "captured": 10.0, "at": 1_798_552_900}),
                None,
            ),
            (
                "900",
                captured,
                Some("the amount has changed from 10 EUR to 900 EUR"),
            ),
            (
                "10",
                json!({"durable": true, "captured": "520"}),
                Some("the value `captured` of the step charge has changed from 10 to 520"),
            ),
            (
                "10",
                json!({"durable": true, "captured": "10", "at": 1_798_552_800, "refunded": "4"}),
                Some("the value `refunded` of the step charge has changed from nothing to 4"),
            ),
            (
                "10",
                json!({"durable": true, "captured": "10", "at": 1_798_552_800, "disputed_at": "2026-12-29"}),
                Some(
                    "the value `disputed_at` of the step charge has changed from nothing to \
                     2026-12-29",
                ),
            ),
            (
                "10",
                json!({"durable": false, "captured": "10"}),
                Some("the step charge has changed from done to not done"),
            ),
        ] {
            let change = planned.describe_change(&facts(amount, &output));
            assert_eq!(change.as_deref(), expected);
        }
    }

    #[test]
    fn further_readings_unbind_a_random_number_but_never_money() {
        let reading = |n: u32| json!({"durable": true, "nonce": n, "captured": n});
        let mut planned = facts("10", &reading(1));
        assert!(planned.needs_further_readings());

        planned.unbind_changed_details(&answers(&reading(2)), &answers(&reading(3)));

        let same_money = json!({"durable": true, "nonce": 3, "captured": 1});
        assert_eq!(planned.describe_change(&facts("10", &same_money)), None);
        assert!(planned.describe_change(&facts("10", &reading(2))).is_some());
    }
}
