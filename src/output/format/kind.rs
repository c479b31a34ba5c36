//! Defines report kinds. A kind is the public, versioned schema of a report.

use std::ops::Deref;

use super::cell::Cell;
use super::column::{Column, Field};
use super::{field, json};

/// How people see the rows of a report.
///
/// A command that answers one question draws a [`Screen`](super::Screen) instead. Its shape then
/// applies only to `--wide`, `--columns` and Markdown.
pub enum ReportShape<R: 'static> {
    /// One line for each row, with these columns. `--wide` and `--columns` show the fields instead.
    Table(&'static [Field<R>]),
    /// One line for each row, with the fields as columns.
    List,
    /// One block of `label  value` lines for each row. Nested rows follow as tables.
    Record,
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
    pub shape: ReportShape<R>,
    /// The fields of `summary`, each with its meaning.
    pub summary: &'static [(&'static str, &'static str)],
}

impl<R> ReportKind<R> {
    pub fn outline(&self) -> ReportOutline {
        ReportOutline {
            name: self.name,
            version: self.version,
            doc: self.doc,
            columns: self.all_columns().map(|field| field.column).collect(),
            id: self.id,
            is_record: matches!(self.shape, ReportShape::Record),
            summary: self.summary,
        }
    }

    /// The fields, followed by the columns of the table for people. A row has a cell for each.
    pub fn all_columns(&self) -> impl Iterator<Item = &Field<R>> {
        let table = match self.shape {
            ReportShape::Table(columns) => columns,
            ReportShape::List | ReportShape::Record => &[],
        };
        self.columns.iter().chain(table)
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
    pub is_record: bool,
    pub summary: &'static [(&'static str, &'static str)],
}

impl ReportOutline {
    pub(crate) fn column_index(&self, key: &str) -> Option<usize> {
        self.columns
            .iter()
            .position(|column| column.key == key && !column.is_for_people)
    }

    /// Whether `--columns` can take paths in the payloads of the rows.
    pub(super) fn has_payloads(&self) -> bool {
        let mut columns = self.columns.iter();
        columns.any(|column| column.payload_source.is_some())
    }

    pub fn lists_messages(&self) -> bool {
        self.has_payloads() && !self.is_record
    }

    /// Whether the report has a table of its own for people.
    pub(super) fn has_table(&self) -> bool {
        self.columns.iter().any(|column| column.is_for_people)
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
    pub const SERVICE: Field<Self> = field!(|row| Column::SERVICE: row.service);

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
