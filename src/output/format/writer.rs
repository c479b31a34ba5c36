//! Writes the rows of a report in the chosen format. Machine formats are written row by row.

use std::io::{self, Write};

use serde_json::{Map, Value, json};

use super::cell::Cell;
use super::json::JsonRow;
use super::kind::ReportKind;
use super::layout::{ColumnSelection, Format, Layout};
use super::recorded::RecordedReport;
use super::{delimited, markdown, table};
use crate::base::cursor::{CursorKey, PageCursor};
use crate::base::text::counted;

/// The `summary` object of a report.
pub type Summary = Map<String, Value>;

/// The pagination state of a list.
#[derive(Clone, Debug, Default)]
pub struct PageInfo {
    pub limit: u64,
    pub count: u64,
    /// The cursor to pass to `--after` for the next page, or `None` on the last page.
    pub next: Option<String>,
    /// The number of rows on all pages, if that is known.
    pub total: Option<u64>,
    /// Whether `--limit` or `--after` was given, so that an incomplete list is no surprise.
    pub is_requested: bool,
}

impl PageInfo {
    /// Says that the list is incomplete, and how to get all of it.
    pub fn describe_limit(&self) -> String {
        let count = self.count;
        match self.total.filter(|total| *total > count) {
            Some(total) => format!(
                "Showing only {count} of {total} rows. Use --limit {total} to list them all."
            ),
            None => {
                let rows = counted(count, "row", "rows");
                format!("Showing only {rows}. Use a higher --limit to list more.")
            }
        }
    }
}

/// Writes one report. Call [`write_row`](Self::write_row) for each row, then
/// [`finish`](Self::finish).
pub struct ReportWriter<'a> {
    out: &'a mut dyn Write,
    selection: ColumnSelection,
    /// A table adds its ids to the layout, so that the notes below it abbreviate them too.
    layout: &'a mut Layout,
    /// The rows of a table, which can't be printed until all column widths are known.
    buffered_rows: Vec<Vec<Cell>>,
    row_count: u64,
    /// If this is set, the report is kept here instead of being written.
    recorded: Option<&'a mut RecordedReport>,
}

impl<'a> ReportWriter<'a> {
    pub fn new(out: &'a mut dyn Write, selection: ColumnSelection, layout: &'a mut Layout) -> Self {
        Self {
            out,
            selection,
            layout,
            buffered_rows: Vec::new(),
            row_count: 0,
            recorded: None,
        }
    }

    /// Keeps the report in `slot` instead of writing it.
    #[must_use]
    pub fn record_into(self, slot: &'a mut Option<RecordedReport>) -> Self {
        let recorded = slot.insert(RecordedReport::new(self.selection.outline.clone()));
        Self {
            recorded: Some(recorded),
            ..self
        }
    }

    /// Records the sort position of the next row, which is needed to merge recorded lists.
    pub fn record_position<K: CursorKey>(&mut self, key: &K, service: &str) {
        if let Some(recorded) = &mut self.recorded {
            recorded.cursors.push(PageCursor::encode(key, service));
            recorded.compare = |left, right| left.decode::<K>().ok().cmp(&right.decode().ok());
        }
    }

    /// Takes over the positions of a recorded report that is written again.
    pub(super) fn take_over(&mut self, report: &RecordedReport) {
        self.row_count = report.rows_before;
        if let Some(recorded) = &mut self.recorded {
            recorded.cursors.clone_from(&report.cursors);
            recorded.compare = report.compare;
        }
    }

    pub fn row_count(&self) -> u64 {
        self.row_count
    }

    pub fn write_row<R>(&mut self, kind: &ReportKind<R>, row: &R) -> io::Result<()> {
        self.write_cells(self.selection.compute_cells(kind, row))
    }

    /// Writes a row that is given as one cell for each column.
    pub fn write_cells(&mut self, mut cells: Vec<Cell>) -> io::Result<()> {
        // The values from payloads are added later.
        let columns = &self.selection.outline.columns;
        debug_assert!(
            columns[cells.len()..].iter().all(|it| it.is_from_payload),
            "cells of a {} row",
            self.selection.outline.name
        );
        cells.resize(columns.len(), Cell::None);

        self.layout.redact_cells(&mut cells);

        let is_first = self.row_count == 0;
        self.row_count += 1;
        if let Some(recorded) = &mut self.recorded {
            recorded.rows.push(cells);
            return Ok(());
        }

        match self.layout.format {
            Format::Table | Format::Markdown => self.buffered_rows.push(cells),
            Format::Json => {
                if is_first {
                    self.write_json_head()?;
                } else {
                    self.out.write_all(b",")?;
                }
                self.out.write_all(b"\n    ")?;
                self.write_json_row(&cells)?;
            }
            Format::Ndjson => {
                self.write_json_row(&cells)?;
                self.out.write_all(b"\n")?;
            }
            Format::Csv => {
                if is_first {
                    self.write_csv_header()?;
                }
                delimited::write_record(
                    self.out,
                    &self.selection.visible,
                    &cells,
                    self.layout.exact_csv,
                )?;
            }
            Format::Ids => {
                let outline = &self.selection.outline;
                if let Some(index) = outline.column_index(outline.id)
                    && outline.passes_id_filter(&cells)
                {
                    delimited::write_id(self.out, &cells[index])?;
                }
            }
        }
        Ok(())
    }

    pub fn finish(mut self, page: Option<&PageInfo>, summary: &Summary) -> io::Result<()> {
        let summary = &self.layout.redact_summary(summary);
        if let Some(recorded) = &mut self.recorded {
            recorded.page = page.cloned();
            recorded.summary = summary.clone();
            return Ok(());
        }

        let is_empty = self.row_count == 0;
        match self.layout.format {
            Format::Table | Format::Markdown if is_empty && has_unread_parts(summary) => {
                writeln!(self.out, "Nothing found in the rows that were read.")?;
            }
            Format::Table | Format::Markdown if is_empty && is_partial_view(summary) => {
                writeln!(
                    self.out,
                    "Nothing found in the rows that this role can see."
                )?;
            }
            Format::Table => self.write_table()?,
            Format::Markdown => self.write_markdown(page, summary)?,
            Format::Json => self.write_json_tail(page, summary)?,
            Format::Csv if is_empty => self.write_csv_header()?,
            Format::Ndjson | Format::Csv | Format::Ids => {}
        }
        self.out.flush()
    }

    fn write_table(&mut self) -> io::Result<()> {
        let ColumnSelection {
            outline, visible, ..
        } = &self.selection;
        table::add_ids(&outline.columns, &self.buffered_rows, self.layout);
        table::write(self.out, outline, visible, &self.buffered_rows, self.layout)
    }

    fn write_markdown(&mut self, page: Option<&PageInfo>, summary: &Summary) -> io::Result<()> {
        let ColumnSelection {
            outline, visible, ..
        } = &self.selection;
        let text = markdown::render_report(outline, visible, &self.buffered_rows, self.layout);
        self.out.write_all(text.as_bytes())?;

        if page.is_some_and(|page| page.next.is_some()) {
            writeln!(
                self.out,
                "\nOnly the first {} rows are shown.",
                self.row_count
            )?;
        }

        // Markdown is usually pasted elsewhere, without the warning on standard error.
        if is_partial_view(summary) || has_unread_parts(summary) {
            writeln!(
                self.out,
                "\nThese results are partial, because not all rows were read."
            )?;
        }
        Ok(())
    }

    fn write_csv_header(&mut self) -> io::Result<()> {
        delimited::write_header(
            self.out,
            &self.selection.outline.columns,
            &self.selection.visible,
        )
    }

    fn write_json_row(&mut self, cells: &[Cell]) -> io::Result<()> {
        let object = JsonRow {
            columns: &self.selection.outline.columns,
            visible: &self.selection.visible,
            cells,
        };
        serde_json::to_writer(&mut *self.out, &object).map_err(io::Error::from)
    }

    fn write_json_head(&mut self) -> io::Result<()> {
        let kind = json!(self.selection.outline.name);
        let version = self.selection.outline.version;
        let generated_at = json!(self.layout.now.rfc3339());
        write!(
            self.out,
            "{{\n  \"kind\": {kind},\n  \"version\": {version},\n  \
             \"generated_at\": {generated_at},\n  \"data\": ["
        )
    }

    fn write_json_tail(&mut self, page: Option<&PageInfo>, summary: &Summary) -> io::Result<()> {
        if self.row_count == 0 {
            self.write_json_head()?;
        }

        let closing_bracket = if self.row_count == 0 { "]" } else { "\n  ]" };
        let page = match page {
            Some(page) => json!({"limit": page.limit, "count": page.count, "next": page.next}),
            None => Value::Null,
        };
        let summary = Value::Object(summary.clone());
        write!(
            self.out,
            "{closing_bracket},\n  \"page\": {page},\n  \"summary\": {summary}\n}}\n"
        )
    }
}

/// Whether the summary lists any parts that were not read.
fn has_unread_parts(summary: &Summary) -> bool {
    summary
        .get("left_out")
        .is_some_and(|parts| parts[0].is_string())
}

/// Whether the role can see only some of the rows.
fn is_partial_view(summary: &Summary) -> bool {
    summary.contains_key("partial_view")
}
