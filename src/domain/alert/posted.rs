//! What a job has posted, and the rules for when its next run posts again.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{Alert, AlertEvent, AlertProblem};
use crate::domain::check::CheckState;
use crate::domain::signature::ErrorGroupKey;

/// How many causes a job tracks in all, so that its state fits into 64 KB. A problem whose causes
/// don't fit is tracked without them.
const MAX_TRACKED_CAUSES: usize = 3_000;
/// How many digits of a signature are stored.
const STORED_DIGITS: usize = 8;

/// The alerts that a job has posted to its webhook so far.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq, Serialize)]
#[serde(default)]
pub struct PostedAlerts {
    /// The state and count of each open problem, against which the next run is compared.
    pub problems: BTreeMap<String, (String, i64)>,
    /// The problems that were posted as acknowledged, and have not cleared.
    pub acknowledged: BTreeSet<String>,
    /// The causes that each open or acknowledged problem had when they were last read.
    pub causes: BTreeMap<String, BTreeSet<String>>,
    /// The Unix time, in seconds, until which the webhook asked us to wait.
    pub not_before: Option<i64>,
}

impl PostedAlerts {
    /// Marks the causes that the previous run didn't find, and moves them to the front.
    pub fn mark_new_causes(&self, alert: &mut Alert) {
        for problem in &mut alert.problems {
            let known = problem.key.as_ref().and_then(|key| self.causes.get(key));
            if let (Some(known), Some(causes)) = (known, &mut problem.causes) {
                for cause in causes.iter_mut() {
                    cause.is_new = !known.contains(&stored_form(cause.key));
                }
                causes.sort_by_key(|cause| !cause.is_new);
            }
        }
    }

    /// Decides whether to post an alert whose new causes have been marked.
    ///
    /// An open alert is only posted again if there is a new problem, a new cause, a higher state,
    /// or twice the count. Otherwise a backlog that keeps growing would post on every run.
    pub fn event_for(&self, alert: &Alert) -> Option<AlertEvent> {
        let has_news = alert
            .problems
            .iter()
            .any(|problem| problem.has_new_cause() || self.is_worse(problem));
        let is_newly_acknowledged = alert
            .acknowledged
            .iter()
            .any(|key| self.problems.contains_key(key));
        let has_any_cleared = !self.problems.is_empty()
            || self
                .acknowledged
                .iter()
                .any(|key| !alert.acknowledged.contains(key));

        if has_news && self.problems.is_empty() {
            Some(AlertEvent::Problem)
        } else if has_news {
            Some(AlertEvent::Worse)
        } else if is_newly_acknowledged {
            Some(AlertEvent::Acknowledged)
        } else if alert.problems.is_empty() && has_any_cleared {
            Some(AlertEvent::Resolved)
        } else {
            None
        }
    }

    /// The state to compare the next run with, after a run that posted `event`.
    pub fn after(&self, alert: &Alert, event: Option<AlertEvent>) -> Self {
        let mut next = Self::default();
        for problem in &alert.problems {
            let Some(key) = &problem.key else { continue };
            let (state, count) = self.next_baseline(problem, event);
            next.problems
                .insert(key.clone(), (state.json_name().to_owned(), count));

            let tracked_count: usize = next.causes.values().map(BTreeSet::len).sum();
            match &problem.causes {
                Some(causes) if tracked_count + causes.len() > MAX_TRACKED_CAUSES => {}
                Some(causes) => {
                    let keys = causes.iter().map(|cause| stored_form(cause.key));
                    if problem.has_changing_errors() {
                        next.keep_causes(self, key);
                    }
                    next.causes.entry(key.clone()).or_default().extend(keys);
                }
                None => next.keep_causes(self, key),
            }
        }

        for key in &alert.acknowledged {
            // Every post mentions the acknowledged problems.
            if event.is_some() || self.acknowledged.contains(key) {
                next.acknowledged.insert(key.clone());
                next.keep_causes(self, key);
            }
        }
        next
    }

    fn keep_causes(&mut self, previous: &Self, key: &str) {
        if let Some(causes) = previous.causes.get(key) {
            self.causes.insert(key.to_owned(), causes.clone());
        }
    }

    /// The state and count that were last recorded for a problem.
    fn baseline(&self, problem: &AlertProblem) -> Option<(CheckState, i64)> {
        let (state, count) = self.problems.get(problem.key.as_ref()?)?;
        Some((CheckState::from_json_name(state)?, *count))
    }

    /// Whether a problem is new, has a higher state, or has at least doubled its count.
    fn is_worse(&self, problem: &AlertProblem) -> bool {
        self.baseline(problem).is_none_or(|(state, count)| {
            problem.state > state || problem.count >= count.max(1).saturating_mul(2)
        })
    }

    /// The baseline to record for a problem after a run that posts `event`.
    fn next_baseline(
        &self,
        problem: &AlertProblem,
        event: Option<AlertEvent>,
    ) -> (CheckState, i64) {
        match self.baseline(problem) {
            // An unknown result is no improvement.
            Some((state, count)) if problem.state == CheckState::Unknown => {
                (state.max(problem.state), count)
            }
            // Small changes don't move the baseline, so that slow growth is noticed eventually.
            Some((_, count)) if event.is_none() && problem.count > count / 2 => {
                (problem.state, count)
            }
            _ => (problem.state, problem.count),
        }
    }
}

fn stored_form(key: ErrorGroupKey) -> String {
    key.to_string().chars().take(STORED_DIGITS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_is_posted_when_it_appears_gets_worse_and_clears() {
        use CheckState::{Critical, Unknown, Warning};
        type Problems = &'static [(&'static str, CheckState, i64)];

        let runs: [(Problems, Option<AlertEvent>); 15] = [
            (&[], None),
            (&[("a", Warning, 10)], Some(AlertEvent::Problem)),
            (&[("a", Warning, 15)], None),
            (&[("a", Warning, 20)], Some(AlertEvent::Worse)),
            (&[("a", Critical, 5)], Some(AlertEvent::Worse)),
            (&[("a", Unknown, 0)], None),
            (&[("a", Critical, 9)], None),
            (&[("a", Warning, 8)], None),
            (&[("a", Critical, 9)], Some(AlertEvent::Worse)),
            (&[("a", Critical, 4)], None),
            (&[("a", Critical, 9)], Some(AlertEvent::Worse)),
            (
                &[("a", Critical, 20), ("b", Warning, 0)],
                Some(AlertEvent::Worse),
            ),
            (&[("b", Warning, 0)], None),
            (&[], Some(AlertEvent::Resolved)),
            (&[], None),
        ];

        let mut posted = PostedAlerts::default();
        for (number, (problems, expected)) in runs.into_iter().enumerate() {
            let problem = |&(key, state, count): &(&str, CheckState, i64)| AlertProblem {
                key: Some(key.to_owned()),
                count,
                ..AlertProblem::new(state, String::new(), None)
            };

            let alert = Alert {
                problems: problems.iter().map(problem).collect(),
                ..Alert::default()
            };
            let event = posted.event_for(&alert);
            assert_eq!(event, expected, "run {number}");
            posted = posted.after(&alert, event);
        }
    }

    #[test]
    fn an_acknowledged_problem_is_resolved_only_when_it_clears() {
        use AlertEvent::{Acknowledged, Problem, Resolved, Worse};
        type Keys = &'static [&'static str];

        // The open problems, the acknowledged ones, and what is posted.
        let runs: [(Keys, Keys, Option<AlertEvent>); 12] = [
            (&[], &["never posted"], None),
            (&[], &[], None),
            (&["a"], &[], Some(Problem)),
            (&[], &["a"], Some(Acknowledged)),
            (&[], &["a"], None),
            (&["a"], &[], Some(Problem)),
            (&["a", "b"], &[], Some(Worse)),
            (&["b"], &["a"], Some(Acknowledged)),
            (&[], &["a"], Some(Resolved)),
            (&[], &["a"], None),
            (&[], &[], Some(Resolved)),
            (&[], &[], None),
        ];

        let mut posted = PostedAlerts::default();
        for (number, (open, acknowledged, expected)) in runs.into_iter().enumerate() {
            let problem = |key: &&str| AlertProblem {
                key: Some((*key).to_owned()),
                ..AlertProblem::new(CheckState::Warning, String::new(), None)
            };

            let alert = Alert {
                problems: open.iter().map(problem).collect(),
                acknowledged: acknowledged.iter().map(|key| (*key).to_owned()).collect(),
                ..Alert::default()
            };
            let event = posted.event_for(&alert);
            assert_eq!(event, expected, "run {number}");
            posted = posted.after(&alert, event);
        }
    }
}
