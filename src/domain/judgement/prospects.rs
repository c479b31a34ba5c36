//! What counts and filters need to know about a case that represents many rows.

use super::{FailureCase, Judge, Verdict};
use crate::domain::signature::ErrorSignature;

/// The verdict on a case, and the other verdicts that single rows of it may get.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VerdictProspects {
    pub signature: Option<ErrorSignature>,
    pub verdict: Option<Verdict>,
    /// The verdict on an at-most-once message.
    pub if_at_most_once: Option<Verdict>,
    /// How many earlier tries with the same error may change the verdict, and to what.
    pub if_repeated: Option<(i64, Option<Verdict>)>,
}

impl Judge {
    pub fn prospects(&self, case: &FailureCase<'_>) -> VerdictProspects {
        let verdict = |case: &FailureCase<'_>| self.judge(case).map(|judgement| judgement.verdict);
        let at_most_once = FailureCase {
            at_most_once: true,
            ..case.clone()
        };

        VerdictProspects {
            signature: case.signature,
            verdict: verdict(case),
            if_at_most_once: verdict(&at_most_once),
            if_repeated: self
                .repeats_to_change_verdict(case)
                .map(|more| (more, verdict(&case.with_more_repeats(more)))),
        }
    }

    /// Which text conditions of the configured rules hold. Unlike all others, they can depend on
    /// any number in the text.
    pub fn text_conditions(&self, error: &str) -> Vec<[bool; 2]> {
        self.rules
            .iter()
            .map(|rule| [rule.is_contained_in(error), rule.is_matched_by(error)])
            .collect()
    }
}
