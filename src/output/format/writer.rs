//! Writes the rows of a report in the chosen format. Machine formats are written row by row.

use std::io::{self, Write};

use serde_json::{Map, Value, json};

use super::cell::Cell;
use super::json::Object;
use super::kind::Kind;
use super::layout::{Format, Layout, Shown};
use super::recorded::Recorded;
use super::{delimited, markdown, table};
use crate::base::cursor::{Cursor, Position};

/// The `summary` object of a report.
pub type Summary = Map<String, Value>;

/// The pagination state of a list.
#[derive(Clone, Debug, Default)]
pub struct Page {
    pub limit: u64,
    pub count: u64,
    /// Give this to `--after` for the rows that follow; `None` when there are none.
    pub next: Option<String>,
}

/// Writes one report. Call [`row`](Self::row) for each row, then [`finish`](Self::finish).
pub struct Writer<'a> {
    out: &'a mut dyn Write,
    shown: Shown,
    layout: Layout,
    /// Rows kept back because a table needs its widths first.
    kept: Vec<Vec<Cell>>,
    written: u64,
    /// If this is set, the report is kept here instead of being written.
    recorded: Option<&'a mut Recorded>,
}

impl<'a> Writer<'a> {
    pub fn new(out: &'a mut dyn Write, shown: Shown, layout: Layout) -> Self {
        Self {
            out,
            shown,
            layout,
            kept: Vec::new(),
            written: 0,
            recorded: None,
        }
    }

    /// Keeps the report in `slot` instead of writing it.
    #[must_use]
    pub fn recording(self, slot: &'a mut Option<Recorded>) -> Self {
        Self {
            recorded: Some(slot.insert(Recorded::new(self.shown.outline.clone()))),
            ..self
        }
    }

    /// Records the sort position of the next row, which is needed to merge recorded lists.
    pub fn place<K: Position>(&mut self, key: &K, service: &str) {
        if let Some(recorded) = &mut self.recorded {
            recorded.places.push(Cursor::encode(key, service));
            recorded.compare = |one, other| one.decode::<K>().ok().cmp(&other.decode().ok());
        }
    }

    pub fn count(&self) -> u64 {
        self.written
    }

    pub fn row<R>(&mut self, kind: &Kind<R>, row: &R) -> io::Result<()> {
        self.cells(self.shown.cells(kind, row))
    }

    /// Writes a row that is given as one cell for each column.
    pub fn cells(&mut self, cells: Vec<Cell>) -> io::Result<()> {
        debug_assert_eq!(
            cells.len(),
            self.shown.outline.columns.len(),
            "cells of a {} row",
            self.shown.outline.name
        );

        let first = self.written == 0;
        self.written += 1;
        if let Some(recorded) = &mut self.recorded {
            recorded.rows.push(cells);
            return Ok(());
        }

        match self.layout.format {
            Format::Table | Format::Markdown => self.kept.push(cells),
            Format::Json => {
                if first {
                    self.json_head()?;
                } else {
                    self.out.write_all(b",")?;
                }
                self.out.write_all(b"\n    ")?;
                self.object(&cells)?;
            }
            Format::Ndjson => {
                self.object(&cells)?;
                self.out.write_all(b"\n")?;
            }
            Format::Csv => {
                if first {
                    delimited::heading(self.out, &self.shown.outline.columns, &self.shown.visible)?;
                }
                delimited::record(self.out, &self.shown.visible, &cells, self.layout.exact)?;
            }
            Format::Ids => {
                let id = self.shown.outline.position(self.shown.outline.id);
                if let Some(index) = id.filter(|_| self.shown.outline.gives_id(&cells)) {
                    delimited::id(self.out, &cells[index])?;
                }
            }
        }

        Ok(())
    }

    fn object(&mut self, cells: &[Cell]) -> io::Result<()> {
        let object = Object {
            columns: &self.shown.outline.columns,
            visible: &self.shown.visible,
            cells,
        };
        serde_json::to_writer(&mut *self.out, &object).map_err(io::Error::from)
    }

    fn json_head(&mut self) -> io::Result<()> {
        let generated_at = self.layout.now.rfc3339();
        let kind = json!(self.shown.outline.name);
        let version = self.shown.outline.version;
        write!(
            self.out,
            "{{\n  \"kind\": {kind},\n  \"version\": {version},\n  \"generated_at\": {},\n  \
             \"data\": [",
            json!(generated_at)
        )
    }

    pub fn finish(mut self, page: Option<&Page>, summary: &Summary) -> io::Result<()> {
        if let Some(recorded) = &mut self.recorded {
            (recorded.page, recorded.summary) = (page.cloned(), summary.clone());
            return Ok(());
        }

        match self.layout.format {
            Format::Table | Format::Markdown
                if self.written == 0
                    && summary
                        .get("left_out")
                        .is_some_and(|parts| parts[0].is_string()) =>
            {
                writeln!(self.out, "Nothing found in the rows that were read.")?;
            }
            Format::Table | Format::Markdown
                if self.written == 0 && summary.contains_key("partial_view") =>
            {
                writeln!(
                    self.out,
                    "Nothing found in the rows that this role can see."
                )?;
            }
            Format::Table => {
                let rows = std::mem::take(&mut self.kept);
                table::write(
                    self.out,
                    &self.shown.outline,
                    &self.shown.visible,
                    &rows,
                    &self.layout,
                )?;
            }
            Format::Markdown => {
                let text = markdown::report(
                    &self.shown.outline,
                    &self.shown.visible,
                    &self.kept,
                    &self.layout,
                );
                self.out.write_all(text.as_bytes())?;

                if page.is_some_and(|page| page.next.is_some()) {
                    writeln!(
                        self.out,
                        "\nOnly the first {} rows are shown.",
                        self.written
                    )?;
                }

                // The warning on standard error doesn't travel with the text.
                if summary.contains_key("partial_view")
                    || summary
                        .get("left_out")
                        .is_some_and(|parts| parts[0].is_string())
                {
                    writeln!(
                        self.out,
                        "\nThese results are partial, because not all rows were read."
                    )?;
                }
            }
            Format::Json => {
                if self.written == 0 {
                    self.json_head()?;
                }

                let page = page.map_or(
                    Value::Null,
                    |page| json!({"limit": page.limit, "count": page.count, "next": page.next}),
                );
                let close = if self.written == 0 { "]" } else { "\n  ]" };
                let summary = Value::Object(summary.clone());

                write!(
                    self.out,
                    "{close},\n  \"page\": {page},\n  \"summary\": {summary}\n}}\n"
                )?;
            }
            Format::Csv if self.written == 0 => {
                delimited::heading(self.out, &self.shown.outline.columns, &self.shown.visible)?;
            }
            Format::Ndjson | Format::Csv | Format::Ids => {}
        }
        self.out.flush()
    }
}
