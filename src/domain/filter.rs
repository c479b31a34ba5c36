//! Filters that select dead letters or work rows. Listing, counting and changing all use the same
//! filter, so that they can't disagree.

use std::str::FromStr;
use std::sync::Arc;

use uuid::Uuid;

use super::exclusion::{ExclusionKind, Exclusions};
use super::failure_reason::FailureReason;
use super::judgement::{ClassFilter, Judge, Judgement};
use super::redact::REDACTED;
use super::signature::GroupSelector;
use super::status_filter::StatusFilter;
use super::tables::{SourceTable, WorkTable};
use crate::base::glob::Glob;
use crate::base::json_path::WhereClause;
use crate::base::time_bound::TimeBound;
use crate::domain::attempt_limit::PoisonThreshold;

/// The hint for a search that found nothing, and whose text may have been copied from a list.
pub const SHORTENED_ERRORS_HINT: &str =
    "Lists shorten errors. Copy the text from `dlq show` or `message show`.";

/// Conditions on dead letters and on work rows. A row has to meet all of them. A condition with
/// several values is met by any one of them, and a condition without values by every row.
#[derive(Clone, Debug, Default)]
pub struct MessageFilter {
    pub failure_reasons: Vec<FailureReason>,
    /// A projection item has no type in its work table, so its projection's name is matched
    /// instead.
    pub message_types: Vec<Glob>,
    pub destinations: Vec<Glob>,
    pub perspectives: Vec<Glob>,
    pub stream_ids: Vec<Uuid>,
    /// Checked on the client, because the database cannot compute signatures.
    pub groups: Vec<GroupSelector>,
    /// Also checked on the client.
    pub classes: ClassFilter,
    /// The rules that assign verdicts.
    pub judge: Arc<Judge>,
    pub error_contains: Vec<String>,
    /// PostgreSQL regular expressions.
    pub error_matches: Vec<String>,
    /// Compared with `failures` instead for projections that have that column.
    pub attempts: AttemptBounds,
    /// Only rows that were never claimed.
    pub never_attempted: bool,
    /// Compared with the time a row was dead-lettered or stored.
    pub older_than: Option<TimeBound>,
    /// Compared with the same time as `older_than`.
    pub newer_than: Option<TimeBound>,
    /// Conditions on metadata, scope or body. For a projection item they apply to its event.
    pub conditions: Vec<WhereClause>,
    pub exclusions: Exclusions,
}

impl MessageFilter {
    /// Whether a message with this error passes the condition on groups.
    pub fn admits_error(&self, error: Option<&str>) -> bool {
        let is_selected = self.groups.is_empty() || GroupSelector::any_selects(&self.groups, error);
        is_selected && !self.exclusions.covers_error(error)
    }

    /// Whether a message with this error and judgement passes the conditions that are checked on
    /// the client.
    pub fn admits(&self, error: Option<&str>, judgement: Option<&Judgement>) -> bool {
        self.admits_error(error) && self.classes.admits(judgement.map(Judgement::class))
    }

    /// Whether there is a condition that the database can't check.
    pub fn has_client_side_conditions(&self) -> bool {
        !self.groups.is_empty()
            || !self.classes.is_empty()
            || self.exclusions.has(ExclusionKind::Group)
    }

    /// A hint for an empty result that may be due to a mistake in the filter.
    pub fn note_when_nothing_found(&self) -> Option<&'static str> {
        // The `…` with which a list cuts an error is not a letter.
        let may_be_escaped = |c: char| c.is_alphabetic() && !c.is_ascii();
        let error_text = self.error_contains.concat();

        if error_text.contains(REDACTED) {
            Some("Filters match the stored error. Leave out `[redacted]`, or see it with `--raw`.")
        } else if error_text.contains(may_be_escaped) {
            Some(
                "An error may store a letter such as ü as \\u00FC. `whizbang find` searches for \
                 both forms.",
            )
        } else if !error_text.is_empty() {
            Some(SHORTENED_ERRORS_HINT)
        } else if let Some(note) = WhereClause::empty_result_hint(&self.conditions) {
            Some(note)
        } else if matches!(self.groups[..], [GroupSelector::Short(_)]) {
            Some(
                "`--group` takes a group that `whizbang dlq groups` lists, not the id of a \
                 message.",
            )
        } else if self.stream_ids.is_empty() {
            None
        } else {
            Some("`--stream` takes the id of a stream, not of a message.")
        }
    }

    /// Whether a condition looks into error texts or bodies, which takes far longer than comparing
    /// a column.
    pub fn has_text_search(&self) -> bool {
        !self.error_contains.is_empty()
            || !self.error_matches.is_empty()
            || !self.conditions.is_empty()
            || self.exclusions.has(ExclusionKind::Tenant)
    }

    pub fn without_text_search(&self) -> Self {
        Self {
            error_contains: Vec::new(),
            error_matches: Vec::new(),
            conditions: Vec::new(),
            exclusions: self.exclusions.without(ExclusionKind::Tenant),
            ..self.clone()
        }
    }

    /// Describes how local times were interpreted. Empty until the bounds are resolved.
    pub fn local_time_notes(&self) -> Vec<String> {
        [&self.older_than, &self.newer_than]
            .into_iter()
            .flatten()
            .filter_map(TimeBound::local_time_note)
            .collect()
    }

    /// Says which times the filter admits, once its bounds are resolved.
    pub fn describe_times(&self) -> Option<String> {
        let format =
            |bound: &Option<TimeBound>| Some(bound.as_ref()?.resolved()?.rfc3339_seconds());
        let range = match (format(&self.newer_than), format(&self.older_than)) {
            (Some(start), Some(end)) => format!("newer than {start} and older than {end}"),
            (Some(start), None) => format!("newer than {start}"),
            (None, Some(end)) => format!("older than {end}"),
            (None, None) => return None,
        };
        Some(format!("The filter selects messages {range}."))
    }

    /// Whether there is a condition that the database can check. It cannot check signatures and
    /// verdicts.
    pub fn has_sql_conditions(&self) -> bool {
        !self.failure_reasons.is_empty()
            || !self.message_types.is_empty()
            || self.exclusions.has(ExclusionKind::Type)
            || !self.destinations.is_empty()
            || !self.perspectives.is_empty()
            || !self.stream_ids.is_empty()
            || self.has_text_search()
            || self.has_attempt_conditions()
            || self.older_than.is_some()
            || self.newer_than.is_some()
    }

    pub fn has_attempt_conditions(&self) -> bool {
        self.never_attempted || self.attempts != AttemptBounds::default()
    }
}

/// Conditions on dead letters.
#[derive(Clone, Debug, Default)]
pub struct DeadLetterFilter {
    pub messages: MessageFilter,
    pub tables: Vec<SourceTable>,
    pub statuses: Vec<StatusFilter>,
    /// The builds of the service under which the messages were dead-lettered.
    pub generations: Vec<String>,
}

impl DeadLetterFilter {
    /// Selects the open dead letters, unless it names a status.
    #[must_use]
    pub fn open_by_default(mut self) -> Self {
        if self.statuses.is_empty() {
            self.statuses = vec![StatusFilter::Open];
        }
        self
    }

    /// The same conditions on queued messages, or `None` if only the broker's are selected.
    pub fn to_work_filter(&self) -> Option<WorkFilter> {
        let tables = Vec::from_iter(self.tables.iter().filter_map(|table| table.work_table()));
        (self.tables.is_empty() || !tables.is_empty()).then(|| WorkFilter {
            messages: self.messages.clone(),
            tables,
            ..WorkFilter::default()
        })
    }

    /// Whether there is a condition that the database can check.
    pub fn has_sql_conditions(&self) -> bool {
        !self.tables.is_empty()
            || !self.statuses.is_empty()
            || !self.generations.is_empty()
            || self.messages.has_sql_conditions()
    }
}

/// Conditions on unprocessed work rows.
#[derive(Clone, Debug, Default)]
pub struct WorkFilter {
    pub messages: MessageFilter,
    pub tables: Vec<WorkTable>,
    /// The handler of an inbox row.
    pub handlers: Vec<Glob>,
    /// Only rows with the Failed bit and a schedule.
    pub failed_only: bool,
    /// Only rows with the Failed bit, even if `retry` has cleared their schedule.
    pub has_failed: bool,
    /// Only the poison candidates.
    pub poison_threshold: Option<PoisonThreshold>,
    /// The messages that need no minimum of attempts, because they may be crashing the service.
    pub crash_suspects: Vec<Uuid>,
    /// Whether it names a number of attempts that may be zero, or messages by their contents.
    pub asks_for_unattempted: bool,
}

impl WorkFilter {
    /// The fewest attempts that a row of this table needs, if there is a minimum.
    pub fn min_attempts(&self, table: WorkTable) -> Option<i32> {
        let threshold = self.poison_threshold.map(|it| it.of(table));
        self.messages.attempts.min.max(threshold)
    }
}

/// Inclusive bounds on the number of attempts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AttemptBounds {
    pub min: Option<i32>,
    pub max: Option<i32>,
}

impl FromStr for AttemptBounds {
    type Err = String;

    /// Parses `10`, `=10`, `>=10`, `>10`, `<=10` or `<10`.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let digits = text.trim_start_matches(['<', '>', '=']);

        let invalid = || {
            "expected a number, optionally preceded by >=, >, <= or <, such as `>=10`".to_owned()
        };
        let number: i32 = digits.trim().parse().map_err(|_| invalid())?;
        if number < 0 {
            return Err(invalid());
        }

        let operator = &text[..text.len() - digits.len()];
        let (least, most) = match operator {
            "" | "=" => (Some(number), Some(number)),
            ">=" => (Some(number), None),
            ">" => (Some(number.saturating_add(1)), None),
            "<=" => (None, Some(number)),
            "<" => (None, Some(number - 1)),
            _ => return Err(invalid()),
        };

        Ok(Self {
            min: least,
            max: most,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_text_that_finds_nothing_may_have_been_shortened() {
        for (text, has_hint) in [
            ("Json: The JSON", true),
            ("Json: The JS…", true),
            ("Müller", false),
            ("", false),
        ] {
            let filter = MessageFilter {
                error_contains: vec![text.to_owned()],
                ..MessageFilter::default()
            };
            let note = filter.note_when_nothing_found();
            assert_eq!(note == Some(SHORTENED_ERRORS_HINT), has_hint, "{text}");
        }
    }

    #[test]
    fn attempts_are_compared_as_they_are_written() {
        let parse = |text: &str| {
            text.parse::<AttemptBounds>()
                .map(|attempts| (attempts.min, attempts.max))
        };
        assert_eq!(parse("10"), Ok((Some(10), Some(10))));
        assert_eq!(parse("=0"), Ok((Some(0), Some(0))));
        assert_eq!(parse(">=10"), Ok((Some(10), None)));
        assert_eq!(parse("> 10"), Ok((Some(11), None)));
        assert_eq!(parse("<=3"), Ok((None, Some(3))));
        assert_eq!(parse("<3"), Ok((None, Some(2))));
        assert_eq!(parse(">2147483647"), Ok((Some(i32::MAX), None)));

        for invalid in [
            "",
            ">",
            "=>3",
            "<>3",
            "-1",
            ">=-1",
            "3..5",
            "ten",
            "99999999999",
        ] {
            assert!(parse(invalid).is_err(), "{invalid}");
        }
    }
}
