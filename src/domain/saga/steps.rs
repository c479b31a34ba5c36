//! The steps of a saga. Partial completion is reported as a state of its own.

use super::row::{SagaQueryRow, parse_flag, parse_time};
use crate::base::instant::Instant;

/// One report on a step. A later report supersedes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SagaStep {
    pub name: String,
    /// Whether the step is done, or `None` if that is unknown.
    pub done: Option<bool>,
    /// Its state, in the service's words.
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
            step.done = value.and_then(|text| step.value_or_note("done", parse_flag(&text)));
        }
        if let Some(text) = row.remove("at").flatten() {
            step.at = step.value_or_note("at", parse_time(&text));
        }

        Some(step)
    }

    /// Returns a column's parsed value, or records why it is unreadable.
    fn value_or_note<T>(&mut self, column: &str, parsed: Result<T, String>) -> Option<T> {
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

/// How far a saga has come.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SagaCompletion {
    pub done: Vec<String>,
    /// Unfinished steps, including expected ones that were never reported.
    pub open: Vec<String>,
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
            let last = steps.iter().rev().find(|step| step.name == *name);
            let list = match last.map_or(Some(false), |step| step.done) {
                Some(true) => &mut completion.done,
                Some(false) => &mut completion.open,
                None => &mut completion.unknown,
            };
            list.push(name.clone());
        }

        completion
    }

    /// `RESERVED, missing PAID, SHIPPED`; `None` where nothing is known of any step.
    pub fn sentence(&self) -> Option<String> {
        let mut sentence = match &self.done[..] {
            [] if self.open.is_empty() && self.unknown.is_empty() => return None,
            [] => "no steps completed".to_owned(),
            done => done.join(", "),
        };
        if !self.open.is_empty() {
            sentence.push_str(&format!(", missing {}", self.open.join(", ")));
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
        SagaCompletion::from_steps(&expected, steps).sentence()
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
        let read =
            SagaStep::from_row(row(&[("step", Some("PAID")), ("at", Some("noon"))])).unwrap();
        assert_eq!((read.done, read.at), (Some(true), None));
        assert_eq!(read.problems, ["at of PAID 'noon' is not a time"]);
        assert_eq!(step("PAID", Some("perhaps")).done, None);
        assert_eq!(SagaStep::from_row(row(&[("name", Some("PAID"))])), None);
    }
}
