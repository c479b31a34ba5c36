//! Puts error texts into reports, without their secrets. People see an error's headline, and
//! scripts get the form of it that the field documents.

use crate::base::text::{first_chars, first_line, truncate_width};
use crate::domain::error_activity::ActivitySummary;
use crate::domain::error_text::{ShownError, headline};
use crate::domain::signature::{ErrorGroupKey, GroupSelector};
use crate::domain::signature::{normalize_error, signature};
use crate::output::format::{Cell, Column, ColumnLookup, Layout, Text, Tone, short_error};

/// How many characters of an error a field holds.
const MAX_FIELD_CHARS: usize = 4_000;
/// The width to which the example of a group is truncated.
const EXAMPLE_WIDTH: usize = 160;

pub const ACTIVITY: Column = Column::new(
    "activity",
    "`occurring` if queued messages have just failed with the error, `passed` if the runs of \
     dead letters that had it show that it is over, and otherwise `unknown`",
)
.requires_lookup(ColumnLookup::ErrorActivity);
pub const ACTIVITY_EVIDENCE: Column = Column::new(
    "activity_evidence",
    "the evidence for `activity`, in sentences; null if there is no error text",
)
.requires_lookup(ColumnLookup::ErrorActivity);

pub fn activity_text(evidence: ActivitySummary) -> Text {
    let text = Text::from(evidence.describe());
    if evidence.activity.calls_for_waiting() {
        text.toned(Tone::Warning)
    } else {
        text
    }
}

/// The part of an error that a field holds.
pub fn field_text(error: &str) -> String {
    truncate_error(ShownError::new(error).text()).to_owned()
}

fn truncate_error(error: &str) -> &str {
    first_chars(error, MAX_FIELD_CHARS)
}

/// A cell whose value is the beginning of the error.
pub fn error_cell(error: Option<&str>) -> Cell {
    error.map(|error| summarize(error, truncate_error)).into()
}

/// A cell whose value is the first line of the error.
pub fn first_line_cell(error: Option<&str>) -> Cell {
    error
        .map(|error| summarize(error, |text| first_line(truncate_error(text))))
        .into()
}

/// A cell for a group of errors, whose value is what they have in common with `example`.
pub fn group_error_cell(example: Option<&str>) -> Cell {
    let example = ShownError::new(example.unwrap_or_default());
    let pattern = normalize_error(example.text());
    if pattern.is_empty() {
        return Cell::None;
    }

    Cell::Summarized {
        value: pattern,
        summary: truncate_width(&example.brief_headline(), EXAMPLE_WIDTH).into_owned(),
    }
}

pub fn signature_cell(error: Option<&str>) -> Cell {
    error
        .and_then(signature)
        .map(|signature| signature.to_string())
        .into()
}

/// The headline of an error, without the namespace of its exception.
pub fn short_headline(error: &str) -> String {
    short_error(&headline(error)).to_owned()
}

fn summarize(error: &str, select_value: fn(&str) -> &str) -> Cell {
    let error = ShownError::new(error);
    Cell::Summarized {
        value: select_value(error.text()).to_owned(),
        summary: error.brief_headline(),
    }
}

/// The form in which a group of errors is printed.
pub fn group_selector(layout: &Layout, key: ErrorGroupKey) -> GroupSelector {
    if layout.ids.is_enabled() {
        GroupSelector::short(key)
    } else {
        GroupSelector::Whole(key)
    }
}
