//! Predicts the verdicts for a group of rows from one representative case, so that counts and
//! filters need not judge every row.

use super::{ErrorClass, FailureCase, Judge};
use crate::domain::signature::ErrorSignature;

/// The verdict on a representative case, and the other verdicts that individual rows may get.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VerdictProspects {
    pub signature: Option<ErrorSignature>,
    pub class: Option<ErrorClass>,
    /// The verdict on an at-most-once message.
    pub if_at_most_once: Option<ErrorClass>,
    /// The number of additional repeats of the error that changes the verdict, and the verdict
    /// after them.
    pub if_repeated: Option<(i64, Option<ErrorClass>)>,
}

impl Judge {
    pub fn prospects(&self, case: &FailureCase<'_>) -> VerdictProspects {
        let class_of = |case: &FailureCase<'_>| self.judge(case).map(|judgement| judgement.class());
        let at_most_once = FailureCase {
            is_at_most_once: true,
            ..case.clone()
        };

        VerdictProspects {
            signature: case.signature,
            class: class_of(case),
            if_at_most_once: class_of(&at_most_once),
            if_repeated: self
                .repeats_to_change_verdict(case)
                .map(|repeats| (repeats, class_of(&case.with_more_repeats(repeats)))),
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
