//! The alerts that `--notify` posts, and the rules for when a repeated run posts one again.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::check::CheckState;
use super::redact::Redactor;

/// The problems that one run of a command found.
#[derive(Clone, Debug, Default)]
pub struct Alert {
    /// The command that produced the alert.
    pub source: &'static str,
    /// The service or fleet, such as `orders on shop`.
    pub subject: String,
    pub problems: Vec<AlertProblem>,
    /// Tenants with their number of unrecovered dead letters.
    pub tenants: Vec<(String, i64)>,
    pub notes: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct AlertProblem {
    /// Identifies the problem across runs. `None` for a problem that is reported only once, so that
    /// its absence from the next run doesn't mean that it has cleared.
    pub key: Option<String>,
    pub state: CheckState,
    /// How many things are affected, or 0 if that isn't counted.
    pub count: i64,
    pub text: String,
    /// A command that helps to investigate or fix the problem.
    pub command: Option<String>,
}

/// The alerts that a job has posted to its webhook so far.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq, Serialize)]
#[serde(default)]
pub struct PostedAlerts {
    /// The state and count of each open problem, against which the next run is compared.
    pub problems: BTreeMap<String, (String, i64)>,
    /// The Unix time, in seconds, until which the webhook asked us to wait.
    pub not_before: Option<i64>,
}

impl PostedAlerts {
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

/// The reason for posting an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum AlertEvent {
    Problem,
    Worse,
    Resolved,
    Report,
}

impl Alert {
    pub fn new(source: &'static str, subject: String) -> Self {
        Self {
            source,
            subject,
            ..Self::default()
        }
    }

    /// The most severe state among the problems.
    pub fn state(&self) -> CheckState {
        self.problems
            .iter()
            .map(|problem| problem.state)
            .max()
            .unwrap_or_default()
    }

    /// Decides whether to post the alert, and returns the state to compare the next run with.
    ///
    /// An open alert is only posted again if there is a new problem, a higher state, or twice the
    /// count. Otherwise a backlog that keeps growing would post on every run.
    pub fn compare_with(&self, previous: &PostedAlerts) -> (Option<AlertEvent>, PostedAlerts) {
        let event = self.event_since(previous);

        let mut posted = PostedAlerts::default();
        for problem in &self.problems {
            if let Some(key) = &problem.key {
                let (state, count) = previous.next_baseline(problem, event);
                posted
                    .problems
                    .insert(key.clone(), (state.json_name().to_owned(), count));
            }
        }

        (event, posted)
    }

    fn event_since(&self, previous: &PostedAlerts) -> Option<AlertEvent> {
        let had_problems = !previous.problems.is_empty();
        if self.problems.is_empty() {
            had_problems.then_some(AlertEvent::Resolved)
        } else if !had_problems {
            Some(AlertEvent::Problem)
        } else if self
            .problems
            .iter()
            .any(|problem| previous.is_worse(problem))
        {
            Some(AlertEvent::Worse)
        } else {
            None
        }
    }

    pub fn redact(&mut self, redactor: &Redactor) {
        for problem in &mut self.problems {
            problem.text = redactor.redact_text(&problem.text);
            if let Some(command) = &mut problem.command {
                *command = redactor.redact_text(command);
            }
        }
        for (tenant, _) in &mut self.tenants {
            *tenant = redactor.redact_text(tenant);
        }
        for note in &mut self.notes {
            *note = redactor.redact_text(note);
        }
        self.subject = redactor.redact_text(&self.subject);
    }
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
                state,
                count,
                text: String::new(),
                command: None,
            };

            let alert = Alert {
                problems: problems.iter().map(problem).collect(),
                ..Alert::default()
            };
            let (event, next) = alert.compare_with(&posted);
            assert_eq!(event, expected, "run {number}");
            posted = next;
        }
    }
}
