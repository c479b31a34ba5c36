//! Defines [`Cell`], a single value of a report that is independent of the output format.

use std::borrow::Borrow;
use std::time::Duration;

use serde_json::Value;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::column::{Column, Field, FieldList};
use super::tone::Tone;
use crate::base::instant::Instant;

/// Nested rows inside a cell, with their columns.
#[derive(Clone, Debug)]
pub struct NestedRows {
    pub(super) columns: Vec<Column>,
    pub(super) rows: Vec<Vec<Cell>>,
}

impl NestedRows {
    /// Computes the cells of nested rows. `fields` are those that were given to
    /// [`Column::rows_of`].
    pub fn new<R>(fields: &[Field<R>], rows: impl IntoIterator<Item = impl Borrow<R>>) -> Self {
        let cells = |row: &R| fields.iter().map(|field| (field.cell)(row)).collect();
        Self {
            columns: fields.columns(),
            rows: rows.into_iter().map(|row| cells(row.borrow())).collect(),
        }
    }
}

/// A status word with a time. Machine formats print only the word, because they have a separate
/// time column.
#[derive(Clone, Copy, Debug)]
pub struct TimedStatus {
    /// The status in machine formats: `claimable`.
    pub word: &'static str,
    /// The status in a table: `can run now`.
    pub label: &'static str,
    /// Shown after the word in a table. A past time is shown as `now`.
    pub at: Option<Instant>,
}

#[derive(Clone, Debug)]
pub enum Cell {
    /// A missing value: `null` in JSON, empty in CSV, `-` in a table.
    None,
    /// A missing value for which a table has a word.
    Absent(&'static str),
    /// Untrusted text, which is escaped before it reaches a terminal.
    Text(String),
    /// Untrusted text, of which people see only the summary unless they pass `--wide`.
    Summarized {
        value: String,
        summary: String,
    },
    Int(i64),
    /// A fraction of 1, shown as a percentage in a table.
    Share(f64),
    Flag(bool),
    /// An id, which is never truncated.
    Id(Uuid),
    /// A point in time; relative in a table.
    Time(Instant),
    /// A past time, shown as its age in a single unit, such as `2m`.
    Age(Instant),
    /// A duration, such as `4m 30s`.
    Span(Duration),
    /// JSON, laid out over several lines where there is room.
    Json(Value),
    /// Stored JSON, verbatim.
    Raw(Box<RawValue>),
    TimedStatus(TimedStatus),
    /// Several short texts.
    List(Vec<String>),
    /// A bar, as a fraction of the full width. Only tables draw it.
    Bar(f64),
    Rows(NestedRows),
    /// A value that a terminal shows in colour.
    Toned(Tone, Box<Cell>),
}

impl Cell {
    /// Converts a value that may be a part of a row, and so can't be moved.
    pub fn of(value: &(impl Clone + Into<Self>)) -> Self {
        value.clone().into()
    }

    pub fn text(text: impl Into<String>) -> Self {
        Self::Text(text.into())
    }

    /// Gives the cell a tone. A missing value stays as it is.
    #[must_use]
    pub fn toned(self, tone: impl Into<Option<Tone>>) -> Self {
        match tone.into() {
            Some(tone) if !self.is_blank() => Self::Toned(tone, Box::new(self)),
            _ => self,
        }
    }

    /// The words of a text or a status, for a search.
    pub fn to_search_text(&self) -> String {
        match self.plain() {
            Self::Text(text) => text.clone(),
            Self::TimedStatus(status) => status.label.to_owned(),
            _ => String::new(),
        }
    }

    /// The value without its tone.
    pub(super) fn plain(&self) -> &Self {
        match self {
            Self::Toned(_, cell) => cell.plain(),
            cell => cell,
        }
    }

    /// The cell's tone. Ids, ages and missing values are muted unless they have another.
    pub(super) fn tone(&self) -> Option<Tone> {
        match self {
            Self::Toned(tone, _) => Some(*tone),
            Self::None | Self::Absent(_) | Self::Id(_) | Self::Age(_) => Some(Tone::Muted),
            _ => None,
        }
    }

    /// Whether the cell is empty, in which case tables omit it.
    pub(super) fn is_blank(&self) -> bool {
        match self {
            Self::None => true,
            Self::List(list) => list.is_empty(),
            _ => false,
        }
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<i64> for Cell {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<i32> for Cell {
    fn from(number: i32) -> Self {
        Self::Int(number.into())
    }
}

impl From<bool> for Cell {
    fn from(flag: bool) -> Self {
        Self::Flag(flag)
    }
}

impl From<Uuid> for Cell {
    fn from(id: Uuid) -> Self {
        Self::Id(id)
    }
}

impl From<Instant> for Cell {
    fn from(time: Instant) -> Self {
        Self::Time(time)
    }
}

impl From<Duration> for Cell {
    fn from(span: Duration) -> Self {
        Self::Span(span)
    }
}

impl From<Value> for Cell {
    fn from(value: Value) -> Self {
        Self::Json(value)
    }
}

impl From<Box<RawValue>> for Cell {
    fn from(value: Box<RawValue>) -> Self {
        Self::Raw(value)
    }
}

impl From<TimedStatus> for Cell {
    fn from(status: TimedStatus) -> Self {
        Self::TimedStatus(status)
    }
}

impl From<Vec<String>> for Cell {
    fn from(list: Vec<String>) -> Self {
        Self::List(list)
    }
}

impl From<NestedRows> for Cell {
    fn from(rows: NestedRows) -> Self {
        Self::Rows(rows)
    }
}

impl<T: Into<Cell>> From<Option<T>> for Cell {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::None, Into::into)
    }
}
