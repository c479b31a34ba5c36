//! The steps of a saga. Partial completion is reported as a state of its own.

use super::row::{SagaQueryRow, parse_flag, parse_time};
use crate::base::instant::Instant;

/// One report on a step. A later report supersedes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SagaStep {
    pub name: String,
    /// Whether the step is done, or `None` if that is unknown.
    pub done: Option<bool>,
    /// The state, as the service names it.
    pub state: Option<String>,
    /// When the step reached this state.
    pub at: Option<Instant>,
    /// One sentence for each unreadable value.
    pub problems: Vec<String>,
}

impl SagaStep {
    /// Reads the columns `step`, `done`, `state` and `at`, or returns `None` if the row names no
    /// step.
    ///
    /// Without a `done` column the step counts as done.
    pub fn from_row(mut row: SagaQueryRow) -> Option<Self> {
        let name = row.remove("step")??;
        let mut step = Self {
            name,
            done: Some(true),
            state: row.remove("state").flatten(),
            at: None,
            problems: Vec::new(),
        };

        if let Some(value) = row.remove("done") {
            step.done =
                value.and_then(|text| step.value_or_record_problem("done", parse_flag(&text)));
        }
        if let Some(text) = row.remove("at").flatten() {
            step.at = step.value_or_record_problem("at", parse_time(&text));
        }

        Some(step)
    }

    /// Returns a column's parsed value, or records why it is unreadable.
    fn value_or_record_problem<T>(&mut self, column: &str, parsed: Result<T, String>) -> Option<T> {
        match parsed {
            Ok(value) => Some(value),
            Err(problem) => {
                self.problems
                    .push(format!("{column} of {} {problem}", self.name));
                None
            }
        }
    }
}

/// The names of a saga's steps, grouped by whether they are done.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SagaCompletion {
    pub done: Vec<String>,
    /// Unfinished steps, including expected ones that were never reported.
    pub unfinished: Vec<String>,
    /// Steps that may or may not be done.
    pub unknown: Vec<String>,
}

impl SagaCompletion {
    /// Sorts the steps by their last report. Expected steps come first, in their configured order.
    pub fn from_steps(expected: &[String], steps: &[SagaStep]) -> Self {
        let mut names: Vec<&String> = expected.iter().collect();
        for step in steps {
            if !names.contains(&&step.name) {
                names.push(&step.name);
            }
        }

        let mut completion = Self::default();
        for name in names {
            let last_report = steps.iter().rev().find(|step| step.name == *name);
            let list = match last_report.map_or(Some(false), |step| step.done) {
                Some(true) => &mut completion.done,
                Some(false) => &mut completion.unfinished,
                None => &mut completion.unknown,
            };
            list.push(name.clone());
        }

        completion
    }

    /// Summarizes the steps as `RESERVED, missing PAID, SHIPPED`. Returns `None` if there are no
    /// steps.
    pub fn summary(&self) -> Option<String> {
        let mut sentence = match &self.done[..] {
            [] if self.unfinished.is_empty() && self.unknown.is_empty() => return None,
            [] => "no steps completed".to_owned(),
            done => done.join(", "),
        };
        if !self.unfinished.is_empty() {
            sentence.push_str(&format!(", missing {}", self.unfinished.join(", ")));
        }
        if !self.unknown.is_empty() {
            sentence.push_str(&format!("; unknown: {}", self.unknown.join(", ")));
        }

        Some(sentence)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(columns: &[(&str, Option<&str>)]) -> SagaQueryRow {
        columns
            .iter()
            .map(|(name, value)| ((*name).to_owned(), value.map(str::to_owned)))
            .collect()
    }

    fn step(name: &str, done: Option<&str>) -> SagaStep {
        SagaStep::from_row(row(&[("step", Some(name)), ("done", done)])).unwrap()
    }

    fn sentence(expected: &[&str], steps: &[SagaStep]) -> Option<String> {
        let expected: Vec<String> = expected.iter().map(|&name| name.to_owned()).collect();
        SagaCompletion::from_steps(&expected, steps).summary()
    }

    #[test]
    fn partial_completion_names_done_and_open_steps() {
        let expected = ["RESERVED", "PAID", "SHIPPED"];
        let summary = sentence(&expected, &[step("RESERVED", Some("true"))]);
        assert_eq!(summary.as_deref(), Some("RESERVED, missing PAID, SHIPPED"));

        let summary = sentence(
            &expected,
            &[step("SHIPPED", Some("true")), step("PAID", None)],
        );
        assert_eq!(
            summary.as_deref(),
            Some("SHIPPED, missing RESERVED; unknown: PAID")
        );
        assert_eq!(
            sentence(&expected, &[]).as_deref(),
            Some("no steps completed, missing RESERVED, PAID, SHIPPED")
        );
        assert_eq!(sentence(&[], &[]), None);
    }

    #[test]
    fn the_last_report_on_a_step_wins() {
        let steps = [step("PAID", Some("true")), step("PAID", Some("false"))];
        assert_eq!(
            sentence(&[], &steps).as_deref(),
            Some("no steps completed, missing PAID")
        );
    }

    #[test]
    fn a_step_without_a_done_column_is_done() {
        let parsed =
            SagaStep::from_row(row(&[("step", Some("PAID")), ("at", Some("noon"))])).unwrap();
        assert_eq!((parsed.done, parsed.at), (Some(true), None));
        assert_eq!(parsed.problems, ["at of PAID 'noon' is not a time"]);
        assert_eq!(step("PAID", Some("perhaps")).done, None);
        assert_eq!(SagaStep::from_row(row(&[("name", Some("PAID"))])), None);
    }
}
