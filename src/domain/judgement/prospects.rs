//! Predicts the verdicts for a group of rows from one representative case, so that counts and
//! filters need not judge every row.

use super::{FailureCase, Judge, Verdict};
use crate::domain::signature::ErrorSignature;

/// The verdict on a representative case, and the other verdicts that individual rows may get.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VerdictProspects {
    pub signature: Option<ErrorSignature>,
    pub verdict: Option<Verdict>,
    /// The verdict on an at-most-once message.
    pub if_at_most_once: Option<Verdict>,
    /// The number of additional repeats of the error that changes the verdict, and the verdict
    /// after them.
    pub if_repeated: Option<(i64, Option<Verdict>)>,
}

impl Judge {
    pub fn prospects(&self, case: &FailureCase<'_>) -> VerdictProspects {
        let verdict_for =
            |case: &FailureCase<'_>| self.judge(case).map(|judgement| judgement.verdict);
        let at_most_once = FailureCase {
            is_at_most_once: true,
            ..case.clone()
        };

        VerdictProspects {
            signature: case.signature,
            verdict: verdict_for(case),
            if_at_most_once: verdict_for(&at_most_once),
            if_repeated: self
                .repeats_to_change_verdict(case)
                .map(|repeats| (repeats, verdict_for(&case.with_more_repeats(repeats)))),
        }
    }

    /// Evaluates `error_contains` and `error_matches` of each configured rule. Unlike the other
    /// conditions, these can depend on any number in the text.
    pub fn evaluate_text_conditions(&self, error: &str) -> Vec<[bool; 2]> {
        self.rules
            .iter()
            .map(|rule| {
                [
                    rule.meets_error_contains(error),
                    rule.meets_error_matches(error),
                ]
            })
            .collect()
    }
}
