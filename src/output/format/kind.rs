//! Defines report kinds. A kind is the public, versioned schema of a report.

use std::ops::Deref;

use super::cell::Cell;
use super::column::{Column, Field, FieldList};
use super::json;

/// How a report is laid out as a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportShape {
    /// One line for each row.
    List,
    /// One block of `key  value` lines for each row. Nested rows follow as tables.
    Record,
    /// Like `Record`, but a healthy row shows only a few columns.
    AbbreviatedRecord(&'static Abbreviation),
    /// One line per row, with the last column below it. This suits advice, which is long and must
    /// be copied intact.
    Advice,
}

/// The rule for when and how a table abbreviates a row. `--wide` and `--columns` turn it off.
#[derive(Debug, PartialEq, Eq)]
pub struct Abbreviation {
    /// The column to test.
    pub when_column: &'static str,
    /// The values for which the row is abbreviated.
    pub values: &'static [&'static str],
    /// The columns of an abbreviated row.
    pub columns: &'static [&'static str],
}

impl ReportShape {
    /// Whether each row is a block of lines.
    pub fn is_record(self) -> bool {
        matches!(self, Self::Record | Self::AbbreviatedRecord(_))
    }
}

/// The schema of a report whose rows are values of `R`.
///
/// Scripts rely on it: a field may be added, but removing one or changing its meaning needs a new
/// `version`.
pub struct ReportKind<R: 'static> {
    /// The value of the JSON field `kind`.
    pub name: &'static str,
    pub version: u32,
    /// The description of one row.
    pub doc: &'static str,
    pub columns: &'static [Field<R>],
    /// The column that `-o ids` prints.
    pub id: &'static str,
    pub shape: ReportShape,
    /// The fields of `summary`, each with its meaning.
    pub summary: &'static [(&'static str, &'static str)],
}

impl<R> ReportKind<R> {
    pub fn outline(&self) -> ReportOutline {
        ReportOutline {
            name: self.name,
            version: self.version,
            doc: self.doc,
            columns: self.columns.columns(),
            id: self.id,
            shape: self.shape,
            summary: self.summary,
        }
    }
}

/// A `ReportKind` with the row type erased, so that writers and documentation can handle all
/// kinds alike.
#[derive(Clone, Debug)]
pub struct ReportOutline {
    pub name: &'static str,
    pub version: u32,
    pub doc: &'static str,
    pub columns: Vec<Column>,
    pub id: &'static str,
    pub shape: ReportShape,
    pub summary: &'static [(&'static str, &'static str)],
}

impl ReportOutline {
    pub(crate) fn column_index(&self, key: &str) -> Option<usize> {
        self.columns.iter().position(|column| column.key == key)
    }

    /// Whether `-o ids` prints the id of a row with these cells.
    pub(super) fn passes_id_filter(&self, cells: &[Cell]) -> bool {
        self.columns.iter().zip(cells).all(|(column, cell)| {
            column.id_filter.is_empty()
                || column
                    .id_filter
                    .contains(&json::to_plain_text(cell).as_str())
        })
    }
}

/// A row together with the service that it belongs to.
#[derive(Clone, Debug)]
pub struct InService<T> {
    pub service: String,
    pub row: T,
}

impl<T> InService<T> {
    pub const SERVICE: Field<Self> = Column::service().with_cell(|row| row.service.as_str().into());

    pub fn new(service: impl Into<String>, row: T) -> Self {
        Self {
            service: service.into(),
            row,
        }
    }
}

impl<T> Deref for InService<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.row
    }
}
