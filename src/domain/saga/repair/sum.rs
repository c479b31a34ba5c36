//! The sum that the probes report. A compensation pays that, whatever the saga's own amount says.

use super::{ParticipantAnswer, RepairFacts, StepAnswer, StepFacts};
use crate::base::amount::Amount;
use crate::domain::saga::money::format_money;

/// The name under which a probe returns the sum that a compensation would pay.
pub const CAPTURED: &str = "captured";

impl StepFacts {
    fn captured(&self) -> Option<Amount> {
        self.detail(CAPTURED)?.value.parse().ok()
    }
}

impl ParticipantAnswer {
    /// The sum that the participant holds, which is negative if it has refunded too much.
    pub fn captured(&self) -> Option<Amount> {
        let sum = self.details.iter().find(|detail| detail.name == CAPTURED)?;
        sum.value.parse().ok()
    }
}

/// Whether any participant holds money, or `None` if none of them reports a sum.
pub fn holds_money(answers: &[ParticipantAnswer]) -> Option<bool> {
    let sums = answers.iter().filter_map(ParticipantAnswer::captured);
    sums.map(Amount::is_positive).max()
}

/// Whether the answers prove that no money is left. A silent participant may still hold some.
pub fn is_nothing_captured(answers: &[ParticipantAnswer]) -> bool {
    let is_known = |reply: &ParticipantAnswer| reply.answer.unknown_reason().is_none();
    holds_money(answers) == Some(false) && answers.iter().all(is_known)
}

impl RepairFacts {
    /// The sum of the steps that are done, or `None` if no probe reports one.
    ///
    /// Two probes may see the same payment, so equal sums count once unless they add up to the
    /// saga's amount.
    pub fn captured(&self) -> Option<Amount> {
        let sums: Vec<Amount> = self.steps_done().filter_map(StepFacts::captured).collect();
        let first = *sums.first()?;
        let total = sums
            .iter()
            .copied()
            .try_fold(Amount::ZERO, Amount::checked_add)?;

        let are_equal = sums.iter().all(|sum| *sum == first);
        Some(if are_equal && !self.is_amount(total) {
            first
        } else {
            total
        })
    }

    /// The reported sum with its currency, and with its parts if several were added up.
    pub fn describe_captured(&self) -> Option<String> {
        let captured = self.captured()?;
        let money = format_money(captured, self.currency.as_deref());
        let parts: Vec<Amount> = self.steps_done().filter_map(StepFacts::captured).collect();
        if parts.iter().all(|part| *part == captured) {
            return Some(money);
        }

        let parts = Vec::from_iter(parts.iter().map(Amount::to_string));
        Some(format!("{money} ({})", parts.join(" + ")))
    }

    /// The reported sum with its currency, unless it is the saga's amount.
    pub fn deviating_sum(&self) -> Option<String> {
        let captured = self.captured().filter(|sum| !self.is_amount(*sum))?;
        Some(format_money(captured, self.currency.as_deref()))
    }

    /// What a compensation would pay back, with its currency, if a probe reports a payment.
    pub fn refund(&self) -> Option<String> {
        let captured = self.captured().filter(|sum| sum.is_positive())?;
        Some(format_money(captured, self.currency.as_deref()))
    }

    pub fn warn_about_refund(&self) -> Option<String> {
        Some(format!(
            "This refunds {}, and can't be undone.",
            self.refund()?
        ))
    }

    /// Says that more was captured than the saga's amount, if that is so.
    pub fn describe_excess(&self) -> Option<String> {
        let amount: Amount = self.amount.as_ref()?.parse().ok()?;
        if !self.captured()?.exceeds(amount) {
            return None;
        }

        let captured = self.refund()?;
        let amount = self.money()?;
        Some(format!(
            "{captured} was captured, which is more than its amount of {amount}"
        ))
    }

    /// Points out a reported sum that differs from the saga's amount.
    pub fn warn_about_deviating_sum(&self) -> Option<String> {
        let (captured, amount) = (self.deviating_sum()?, self.money()?);
        Some(format!(
            "The probes report {captured} as captured, but the saga's amount is {amount}."
        ))
    }

    /// Warns if a compensation could pay any sum without being refused.
    pub fn warn_about_unbound_sum(&self) -> Option<&'static str> {
        let has_bound_sum = |step: &StepFacts| {
            step.captured().is_some() && step.detail(CAPTURED).is_some_and(|sum| sum.is_binding)
        };
        if !self.has_step_done() || self.steps_done().any(has_bound_sum) {
            return None;
        }

        if self.captured().is_some() {
            return Some(
                "The configuration ignores `captured`, so whizbang can't limit what is refunded.",
            );
        }

        let mut details = self.steps_done().flat_map(|step| &step.details);
        Some(if details.any(|detail| detail.is_money()) {
            "No probe returned a sum as `captured`, so whizbang may not notice if the refund \
             changes."
        } else {
            "No probe returned a sum as `captured`, so whizbang can't limit what is refunded."
        })
    }

    pub fn has_step_done(&self) -> bool {
        self.steps_done().next().is_some()
    }

    fn steps_done(&self) -> impl Iterator<Item = &StepFacts> {
        let steps = self.steps.iter();
        steps.filter(|step| matches!(step.answer, StepAnswer::Durable | StepAnswer::Repeated))
    }

    fn is_amount(&self, sum: Amount) -> bool {
        let amount = self.amount.as_ref().and_then(|text| text.parse().ok());
        amount == Some(sum)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::domain::saga::repair::ProbeDetail;

    fn facts(amount: &str, outputs: impl Iterator<Item = Value>) -> RepairFacts {
        let step = |output| StepFacts {
            probe: "charge".to_owned(),
            answer: StepAnswer::Durable,
            details: ProbeDetail::list(&output, &[]),
        };
        RepairFacts {
            amount: Some(amount.to_owned()),
            steps: outputs.map(step).collect(),
            ..RepairFacts::default()
        }
    }

    #[test]
    fn a_flag_named_captured_binds_no_sum() {
        let warning = |output| facts("10", [output].into_iter()).warn_about_unbound_sum();

        assert!(warning(json!({"captured": true})).is_some());
        assert!(warning(json!({"captured": 10})).is_none());
    }

    #[test]
    fn a_payment_that_two_probes_see_counts_once() {
        for (amount, sums, expected) in [
            ("10", &[][..], None),
            ("10", &["520"], Some("520")),
            ("10", &["520", "520.00"], Some("520")),
            ("10", &["5", "5"], Some("10")),
            ("10", &["10", "4"], Some("14")),
        ] {
            let facts = facts(amount, sums.iter().map(|sum| json!({"captured": sum})));
            let captured = facts.captured().map(|sum| sum.to_string());
            assert_eq!(captured.as_deref(), expected, "{sums:?}");
        }
    }
}
