//! The output options (format, columns, width and time display) and the selection of columns.

use clap::ValueEnum;

use super::cell::Cell;
use super::column::{Column, ColumnLookup};
use super::kind::{ReportKind, ReportOutline, ReportShape};
use crate::base::instant::Instant;
use crate::error::{Error, Result};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable table
    #[default]
    Table,
    /// One JSON object with all rows
    Json,
    /// One JSON object per line
    Ndjson,
    /// Comma-separated values with a header (RFC 4180)
    Csv,
    /// Ids only, one per line
    Ids,
    /// Markdown, for tickets and job summaries
    #[value(alias = "md")]
    Markdown,
}

/// Everything a writer needs to know besides the rows.
#[derive(Clone, Debug)]
pub struct Layout {
    pub format: Format,
    /// The columns of `--columns`, in that order. `None` means the default columns.
    pub columns: Option<Vec<String>>,
    /// Show wide-only columns, untruncated text and absolute times in tables.
    pub wide: bool,
    /// Write CSV text verbatim, even if a spreadsheet would run it as a formula.
    pub exact_csv: bool,
    /// The width that tables must fit. `None` without a terminal, or with `--wide`.
    pub width: Option<usize>,
    /// The number of lines of the terminal, if there is one.
    pub height: Option<usize>,
    /// Show absolute times in tables.
    pub absolute_times: bool,
    pub colour: bool,
    /// Show absolute times in local time rather than UTC (tables only).
    pub local_times: bool,
    /// Whether the read covers several services.
    pub has_several_services: bool,
    /// The current time, for relative times such as `5m ago`.
    pub now: Instant,
}

impl Layout {
    /// Whether the format is the human-readable table.
    pub fn is_human_readable(&self) -> bool {
        self.format == Format::Table
    }

    /// Chooses the columns of a report.
    ///
    /// This fails when `--columns` names an unknown one, so a command calls it before it does any
    /// work.
    pub fn select_columns<R>(&self, kind: &ReportKind<R>) -> Result<ColumnSelection> {
        self.select_outline_columns(kind.outline())
    }

    /// Like [`Self::select_columns`], for a report whose cells are already computed.
    pub fn select_outline_columns(&self, outline: ReportOutline) -> Result<ColumnSelection> {
        let visible = self.visible_columns(&outline)?;
        let is_used = |(index, column): (usize, &Column)| match (self.format, outline.shape) {
            (Format::Ids, _) => column.key == outline.id || !column.id_filter.is_empty(),
            (_, ReportShape::AbbreviatedRecord(abbreviation))
                if abbreviation.when_column == column.key =>
            {
                true
            }
            _ => visible.contains(&index),
        };
        let used = outline.columns.iter().enumerate().map(is_used).collect();

        Ok(ColumnSelection {
            outline,
            visible,
            used,
        })
    }

    fn visible_columns(&self, kind: &ReportOutline) -> Result<Vec<usize>> {
        match &self.columns {
            Some(keys) => keys
                .iter()
                .map(|key| {
                    kind.column_index(key)
                        .ok_or_else(|| unknown_column_error(key, kind))
                })
                .collect(),
            None => Ok((0..kind.columns.len())
                .filter(|&index| self.is_shown_by_default(&kind.columns[index]))
                .collect()),
        }
    }

    fn is_shown_by_default(&self, column: &Column) -> bool {
        if column.is_per_service && !self.has_several_services {
            return false;
        }
        match self.format {
            Format::Table | Format::Markdown => !column.is_wide_only || self.wide,
            _ => !column.table_only,
        }
    }
}

fn unknown_column_error(key: &str, kind: &ReportOutline) -> Error {
    let keys: Vec<_> = kind.columns.iter().map(|column| column.key).collect();
    Error::usage(format!("unknown column '{key}' for {}", kind.name))
        .hint(format!("choose from: {}", keys.join(", ")))
}

/// The selected columns of a report. They determine which data is fetched and which cells are
/// computed.
#[derive(Clone, Debug)]
pub struct ColumnSelection {
    pub(super) outline: ReportOutline,
    /// Indexes into the columns, in the order of the output.
    pub(super) visible: Vec<usize>,
    /// For each column, whether the output depends on its cells.
    used: Vec<bool>,
}

impl ColumnSelection {
    pub fn needs(&self, lookup: ColumnLookup) -> bool {
        self.outline
            .columns
            .iter()
            .zip(&self.used)
            .any(|(column, used)| *used && column.lookup == Some(lookup))
    }

    /// Computes one cell for each column of `kind`. The cells of unused columns are left empty.
    pub(super) fn compute_cells<R>(&self, kind: &ReportKind<R>, row: &R) -> Vec<Cell> {
        kind.columns
            .iter()
            .zip(&self.used)
            .map(|(field, used)| if *used { (field.cell)(row) } else { Cell::None })
            .collect()
    }
}
