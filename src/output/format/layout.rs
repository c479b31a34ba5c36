//! The output options (format, columns, width and time display) and the selection of columns.

use std::sync::Arc;
use std::time::Duration;

use clap::ValueEnum;

use super::cell::Cell;
use super::column::{Column, ColumnLookup};
use super::kind::{ReportKind, ReportOutline};
use super::recorded::RecordedReport;
use super::redaction::Redact;
use super::screen::Screen;
use super::sparkline::{ascii_sparkline, sparkline};
use super::tone::Tone;
use crate::base::duration;
use crate::base::instant::Instant;
use crate::base::text::truncate_width;
use crate::error::{Error, Result};
use crate::invocation::short_ids::IdAbbreviations;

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

impl Format {
    /// Whether it has nothing but rows, so that its reader couldn't tell that more follow.
    pub fn is_streamed(self) -> bool {
        matches!(self, Self::Ndjson | Self::Csv | Self::Ids)
    }

    /// How many rows a list has without `--limit`.
    pub fn default_limit(self, page_size: u32) -> u32 {
        if self.is_streamed() {
            u32::MAX
        } else {
            page_size
        }
    }
}

/// Everything a writer needs to know besides the rows.
#[derive(Clone, Debug)]
pub struct Layout {
    pub format: Format,
    /// The columns of `--columns`, in that order. `None` means the default columns.
    pub columns: Option<Vec<String>>,
    /// Show wide-only columns, untruncated text and absolute times in tables.
    pub wide: bool,
    /// Whether `--wide` keeps the table that is designed for people, as it does on a terminal.
    pub keeps_table: bool,
    /// Write CSV text verbatim, even if a spreadsheet would run it as a formula.
    pub exact_csv: bool,
    /// The width that tables must fit. `None` without a terminal.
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
    /// Draw with ASCII characters, because the locale isn't UTF-8.
    pub is_ascii: bool,
    pub ids: IdAbbreviations,
    /// The rules by which everything is redacted, if the profile asks for that.
    pub redactor: Option<Arc<dyn Redact>>,
}

impl Default for Layout {
    /// A plain table of unlimited width, as in a pipe.
    fn default() -> Self {
        Self {
            format: Format::Table,
            columns: None,
            wide: false,
            keeps_table: false,
            exact_csv: false,
            width: None,
            height: None,
            absolute_times: false,
            colour: false,
            local_times: false,
            has_several_services: false,
            now: Instant::Infinity,
            is_ascii: false,
            ids: IdAbbreviations::default(),
            redactor: None,
        }
    }
}

impl Layout {
    /// Whether the terminal is so short that a screen has to leave out more than usual.
    pub fn is_short(&self) -> bool {
        self.height.is_some_and(|height| height < 30)
    }

    /// How many rows of a table fit on the terminal beside `other_lines`. Returns `None` if the
    /// output is not a screen on a terminal.
    pub fn room_for_rows(&self, other_lines: usize) -> Option<usize> {
        const MIN_ROWS: usize = 5;

        let height = self.height.filter(|_| self.shows_screen() && !self.wide)?;
        Some(height.saturating_sub(other_lines).max(MIN_ROWS))
    }

    /// Whether a screen fits on the terminal beside `other_lines`. It always does in a pipe.
    pub fn has_room_for(&self, screen: &Screen, other_lines: usize) -> bool {
        self.height
            .is_none_or(|height| screen.render(self).len() + other_lines <= height)
    }

    /// How many lines a screen gives to a list that it can abridge.
    pub fn abridged_length(&self) -> usize {
        if self.wide {
            usize::MAX
        } else if self.is_short() {
            2
        } else {
            3
        }
    }

    /// Whether the format is the human-readable table.
    pub fn is_human_readable(&self) -> bool {
        self.format == Format::Table
    }

    /// Whether the output is human-readable and has the default columns.
    pub fn is_default_for_people(&self) -> bool {
        self.is_human_readable() && self.columns.is_none()
    }

    /// Whether `--wide` or `--columns` asks for the fields of a report.
    pub fn shows_fields(&self) -> bool {
        self.wide && !self.keeps_table || self.columns.is_some()
    }

    /// The keys of `--columns` that are paths in the payload.
    pub fn payload_keys(&self) -> impl Iterator<Item = &str> {
        let keys = self.columns.iter().flatten().map(String::as_str);
        keys.filter(|key| key.starts_with("payload.") || key.starts_with("payload["))
    }

    pub fn names_column(&self, key: &str) -> bool {
        self.columns.iter().flatten().any(|named| named == key)
    }

    pub fn asks_for_payloads(&self) -> bool {
        self.format != Format::Ids && self.payload_keys().next().is_some()
    }

    /// Whether to draw the screen that is designed for people, rather than the fields of a report.
    pub fn shows_screen(&self) -> bool {
        self.is_human_readable() && !self.shows_fields()
    }

    /// Whether people read the output, as a screen or as a document.
    pub fn shows_prose(&self) -> bool {
        self.shows_screen() || self.format == Format::Markdown
    }

    /// Formats the time of an event: `5m 10s ago`.
    pub fn format_past(&self, time: Instant) -> String {
        self.format_absolute(time)
            .unwrap_or_else(|| time.ago(self.now))
    }

    /// Like [`format_past`](Self::format_past), for use after a verb: `parked just now`.
    pub fn format_past_in_sentence(&self, time: Instant) -> String {
        self.format_absolute(time)
            .unwrap_or_else(|| time.ago_in_sentence(self.now))
    }

    /// Formats the time at which something is due: `in 5m 10s`, or `never`.
    pub fn format_due(&self, time: Instant) -> String {
        self.format_absolute(time)
            .unwrap_or_else(|| time.relative_to(self.now))
    }

    /// Formats the time of an event as its age in a single unit: `5m`.
    pub fn format_age(&self, time: Instant) -> String {
        match self.now.since(time) {
            Some(age) if !self.absolute_times => {
                duration::format_largest_unit(Duration::from_secs(age.as_secs()))
            }
            _ => self.format_past(time),
        }
    }

    /// Formats a time if the user asked for absolute times.
    fn format_absolute(&self, time: Instant) -> Option<String> {
        self.absolute_times.then(|| {
            let is_on_terminal = self.width.is_some() && self.shows_screen();
            if self.local_times && is_on_terminal {
                time.rfc3339_local_seconds()
            } else if self.local_times {
                time.rfc3339_local()
            } else if is_on_terminal || self.format == Format::Markdown {
                time.rfc3339_seconds()
            } else {
                time.rfc3339()
            }
        })
    }

    /// Gives escaped text a tone, if the output has colour.
    pub fn paint(&self, tone: impl Into<Option<Tone>>, text: &str) -> String {
        match tone.into() {
            Some(tone) if self.colour && !text.is_empty() => tone.paint(text),
            _ => text.to_owned(),
        }
    }

    /// Draws one bar for each count, with characters that the locale has.
    pub fn sparkline(&self, counts: &[i64]) -> String {
        if self.is_ascii {
            ascii_sparkline(counts)
        } else {
            sparkline(counts)
        }
    }

    /// Cuts escaped text to `width` columns, and marks the cut.
    pub fn truncate(&self, text: &str, width: usize) -> String {
        let truncated = truncate_width(text, width);
        if !self.is_ascii || truncated == text {
            return truncated.into_owned();
        }

        // Two dots take a column more than the ellipsis that they replace.
        let mut truncated = truncate_width(text, width.saturating_sub(1)).into_owned();
        truncated.pop();
        truncated + ".."
    }

    /// Chooses the columns of a report.
    ///
    /// This fails when `--columns` names an unknown one, so a command calls it before it does any
    /// work.
    pub fn select_columns<R>(&self, kind: &ReportKind<R>) -> Result<ColumnSelection> {
        self.select_outline_columns(kind.outline())
    }

    /// Like [`Self::select_columns`], for a report whose cells are already computed.
    pub fn select_outline_columns(&self, mut outline: ReportOutline) -> Result<ColumnSelection> {
        for key in self.payload_keys() {
            if outline.has_payloads() && outline.column_index(key).is_none() {
                outline.columns.push(Column::from_payload(key));
            }
        }

        let visible = self.visible_columns(&outline)?;
        let is_needed_for_payloads = |column: &Column| {
            self.asks_for_payloads() && (column.payload_source.is_some() || column.is_per_service)
        };
        let is_used = |(index, column): (usize, &Column)| match self.format {
            Format::Ids => {
                outline.column_index(outline.id) == Some(index) || !column.id_filter.is_empty()
            }
            _ => visible.contains(&index) || is_needed_for_payloads(column),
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
            None => {
                let is_shown =
                    |&index: &usize| self.is_shown_by_default(&kind.columns[index], kind);
                let mut visible = Vec::from_iter((0..kind.columns.len()).filter(is_shown));
                // Lists of messages from several databases are often concatenated. The column comes
                // last, because a script may read the others by their position.
                if kind.lists_messages() && !self.has_several_services && !self.is_human_readable()
                {
                    visible.extend(kind.column_index(Column::SERVICE.key));
                }
                Ok(visible)
            }
        }
    }

    fn is_shown_by_default(&self, column: &Column, kind: &ReportOutline) -> bool {
        if column.is_per_service {
            return self.has_several_services;
        }
        match self.format {
            Format::Table | Format::Markdown if self.shows_fields() => !column.is_for_people,
            Format::Table | Format::Markdown if kind.has_table() => {
                column.is_for_people || column.key == RecordedReport::PROFILE.key
            }
            Format::Table | Format::Markdown => !column.is_wide_only,
            _ => !column.table_only,
        }
    }
}

fn unknown_column_error(key: &str, kind: &ReportOutline) -> Error {
    let fields = kind
        .columns
        .iter()
        .filter(|column| !column.is_for_people && !column.is_from_payload);
    let mut keys: Vec<_> = fields.map(|column| column.key).collect();
    if kind.has_payloads() {
        keys.push("or a path such as payload.OrderNumber");
    }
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
        kind.all_columns()
            .zip(&self.used)
            .map(|(field, used)| if *used { (field.cell)(row) } else { Cell::None })
            .collect()
    }
}
