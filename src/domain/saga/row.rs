//! Parses a saga from a row of its configured query.

use std::collections::BTreeMap;

use chrono::DateTime;

use crate::base::amount::Amount;
use crate::base::instant::Instant;

/// A query's row: its columns by name, each value as text.
pub type SagaQueryRow = BTreeMap<String, Option<String>>;

/// A saga. Missing and unreadable values are `None`, and `problems` lists the unreadable ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Saga {
    pub saga_id: String,
    /// The state, as the service names it.
    pub state: Option<String>,
    /// The version for optimistic concurrency, as text.
    pub version: Option<String>,
    pub started_at: Option<Instant>,
    pub updated_at: Option<Instant>,
    pub deadline: Option<Instant>,
    pub terminal: Option<bool>,
    /// The progress, as the service describes it.
    pub progress: Option<String>,
    /// The money at risk until the saga ends.
    pub amount: Option<Amount>,
    pub currency: Option<String>,
    /// The row's other columns.
    pub other_columns: SagaQueryRow,
    /// One sentence for each unreadable value.
    pub problems: Vec<String>,
}

impl Saga {
    /// Returns a token that changes whenever the service works on the saga, even if its query
    /// returns no version.
    pub fn revision(&self) -> String {
        serde_json::json!([self.version, self.state, self.updated_at]).to_string()
    }

    /// Creates a saga of which only the id is known.
    pub fn from_id(saga_id: impl Into<String>) -> Self {
        Self {
            saga_id: saga_id.into(),
            ..Self::default()
        }
    }

    /// Reads a row, or returns `None` if it has no `saga_id` column. A null id is only reported as
    /// a problem of this row.
    pub fn from_row(mut row: SagaQueryRow) -> Option<Self> {
        let mut saga = Self::from_id(row.remove("saga_id")?.unwrap_or_default());
        if saga.saga_id.is_empty() {
            saga.problems.push("saga_id is missing".to_owned());
        }

        saga.state = take_text(&mut row, "state");
        saga.version = take_text(&mut row, "version");
        saga.progress = take_text(&mut row, "progress");
        saga.currency = take_text(&mut row, "currency").map(|currency| currency.trim().to_owned());

        saga.started_at = saga.take_parsed(&mut row, "started_at", parse_time);
        saga.updated_at = saga.take_parsed(&mut row, "updated_at", parse_time);
        saga.deadline = saga.take_parsed(&mut row, "deadline", parse_time);
        saga.terminal = saga.take_parsed(&mut row, "terminal", parse_flag);
        saga.amount = saga.take_parsed(&mut row, "amount", parse_amount);

        // A map keeps its memory when its entries are removed, and a scan may keep every saga.
        saga.other_columns = row.into_iter().collect();
        Some(saga)
    }

    /// Removes a column from the row and parses it, recording the problem if that fails.
    fn take_parsed<T>(
        &mut self,
        row: &mut SagaQueryRow,
        column: &str,
        parse: fn(&str) -> Result<T, String>,
    ) -> Option<T> {
        match parse(&take_text(row, column)?) {
            Ok(value) => Some(value),
            Err(problem) => {
                self.problems.push(format!("{column} {problem}"));
                None
            }
        }
    }

    /// The time of the last progress: `progress` if that is a time, else `updated_at`.
    pub fn last_progress_at(&self) -> Option<Instant> {
        self.progress
            .as_deref()
            .and_then(|progress| parse_time(progress).ok())
            .or(self.updated_at)
    }
}

/// Removes a column from the row. A blank value counts as missing.
fn take_text(row: &mut SagaQueryRow, column: &str) -> Option<String> {
    row.remove(column)
        .flatten()
        .filter(|text| !text.trim().is_empty())
}

fn parse_amount(text: &str) -> Result<Amount, String> {
    text.parse()
        .map_err(|problem| format!("'{text}' is {problem}"))
}

/// Parses a time from JSON: RFC 3339 or an infinity.
pub fn parse_time(text: &str) -> Result<Instant, String> {
    match text.trim() {
        "infinity" => Ok(Instant::Infinity),
        "-infinity" => Ok(Instant::NegInfinity),
        text => match DateTime::parse_from_rfc3339(text) {
            Ok(time) => Ok(Instant::from_unix_micros(time.timestamp_micros())),
            // A time without a zone would mean a different moment on each machine.
            Err(_) if DateTime::parse_from_rfc3339(&format!("{text}Z")).is_ok() => Err(format!(
                "'{text}' has no UTC offset; add one in the query with AT TIME ZONE"
            )),
            Err(_) => Err(format!("'{text}' is not a time")),
        },
    }
}

/// Parses a boolean as JSON or PostgreSQL writes it.
pub fn parse_flag(text: &str) -> Result<bool, String> {
    match text.trim() {
        "true" | "t" => Ok(true),
        "false" | "f" => Ok(false),
        text => Err(format!("'{text}' is neither true nor false")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(columns: &[(&str, &str)]) -> SagaQueryRow {
        columns
            .iter()
            .map(|(name, value)| ((*name).to_owned(), Some((*value).to_owned())))
            .collect()
    }

    #[test]
    fn any_column_but_the_id_may_be_missing() {
        assert_eq!(
            Saga::from_row(row(&[("saga_id", "7")])),
            Some(Saga::from_id("7"))
        );
        assert_eq!(Saga::from_row(row(&[("state", "PAID")])), None);
        let without_id =
            Saga::from_row(SagaQueryRow::from([("saga_id".to_owned(), None)])).unwrap();
        assert_eq!(
            (without_id.saga_id.as_str(), without_id.problems.len()),
            ("", 1)
        );
    }

    #[test]
    fn unreadable_values_are_reported_not_guessed() {
        let saga = Saga::from_row(row(&[
            ("saga_id", "7"),
            ("started_at", "2026-11-30T12:00:00"),
            ("updated_at", "yesterday"),
            ("deadline", "infinity"),
            ("terminal", "maybe"),
            ("amount", "1e3"),
            ("tenant", "acme"),
        ]))
        .unwrap();
        assert_eq!((saga.started_at, saga.updated_at), (None, None));
        assert_eq!(
            (saga.deadline, saga.terminal, saga.amount),
            (Some(Instant::Infinity), None, None)
        );
        assert_eq!(saga.other_columns, row(&[("tenant", "acme")]));

        let problems = saga.problems.join("; ");
        for part in [
            "started_at '2026-11-30T12:00:00' has no UTC offset",
            "updated_at 'yesterday' is not a time",
        ] {
            assert!(problems.contains(part), "{problems}");
        }

        assert!(problems.contains("terminal 'maybe'"), "{problems}");
        assert!(
            problems.contains("amount '1e3' is not a decimal"),
            "{problems}"
        );
    }

    #[test]
    fn progress_falls_back_to_the_update_time() {
        let last_progress = |progress: &str| {
            Saga::from_row(row(&[
                ("saga_id", "7"),
                ("updated_at", "2026-11-30T12:00:00Z"),
                ("progress", progress),
            ]))
            .unwrap()
            .last_progress_at()
            .map(Instant::rfc3339)
        };
        assert_eq!(
            last_progress("2026-11-30T11:00:00Z").as_deref(),
            Some("2026-11-30T11:00:00.000000Z")
        );
        assert_eq!(
            last_progress("2 of 4").as_deref(),
            Some("2026-11-30T12:00:00.000000Z")
        );
    }
}
