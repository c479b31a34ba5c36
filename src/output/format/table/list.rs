//! Renders tables with one line for each row.

use std::io::{self, Write};

use comfy_table::{CellAlignment, Table, TableStyle};
use unicode_width::UnicodeWidthStr;

use super::width_after;
use crate::base::text::{escape_terminal, truncate_width};
use crate::invocation::suggest::program_name;
use crate::output::format::cell::Cell;
use crate::output::format::cell_text::format_abbreviated;
use crate::output::format::column::{Column, ColumnPriority};
use crate::output::format::fit::{
    GAP, WidthRequest, assign_widths, min_text_width, total_width, wrap,
};
use crate::output::format::layout::Layout;
use crate::output::format::tone::Tone;

/// The indent of sentences below a row. It is small to leave them most of the width.
const BELOW_INDENT: usize = 2;

/// Writes rows under a heading. Sentences move below their rows if the table does not fit.
pub(super) fn write_list(
    out: &mut dyn Write,
    columns: &[Column],
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> io::Result<()> {
    let columns = format_columns(columns, visible, rows, layout);
    let fits = layout
        .width
        .is_none_or(|width| total_width(columns.iter().map(FormattedColumn::width)) <= width);
    let (columns_below, columns) = columns
        .into_iter()
        .partition(|column| !fits && column.can_move_below());

    let table = ListTable {
        columns,
        columns_below,
        overflow: Overflow::default(),
        has_heading: true,
    };
    table.write(out, layout)
}

/// Writes rows with the last column below them. A heading appears only with `--columns`, or to tell
/// several numbers apart.
pub(super) fn write_advice(
    out: &mut dyn Write,
    columns: &[Column],
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> io::Result<()> {
    let last_key = columns
        .iter()
        .rfind(|column| !column.is_wide_only)
        .map(|column| column.key);
    let unabbreviated = Layout {
        wide: true,
        ..layout.clone()
    };
    let (columns_below, mut columns): (Vec<_>, Vec<_>) =
        format_columns(columns, visible, rows, &unabbreviated)
            .into_iter()
            .partition(|column| Some(column.definition.key) == last_key);

    let numeric_column_count = columns
        .iter()
        .filter(|column| column.definition.is_right_aligned)
        .count();
    let has_heading = layout.columns.is_some() || numeric_column_count > 1;
    let overflow = if has_heading {
        Overflow::default()
    } else {
        Overflow::split_off(&mut columns, layout)
    };

    let table = ListTable {
        columns,
        columns_below,
        overflow,
        has_heading,
    };
    table.write(out, layout)
}

/// Formats the visible columns. Empty columns are omitted unless `--columns` names them.
fn format_columns<'r>(
    columns: &'r [Column],
    visible: &[usize],
    rows: &'r [Vec<Cell>],
    layout: &Layout,
) -> Vec<FormattedColumn<'r>> {
    visible
        .iter()
        .map(|&index| FormattedColumn::new(&columns[index], index, rows, layout))
        .filter(|column| layout.columns.is_some() || column.has_values())
        .collect()
}

/// A column with its cells and their texts.
struct FormattedColumn<'r> {
    definition: &'r Column,
    cells: Vec<&'r Cell>,
    texts: Vec<String>,
}

impl<'r> FormattedColumn<'r> {
    fn new(definition: &'r Column, index: usize, rows: &'r [Vec<Cell>], layout: &Layout) -> Self {
        let cells: Vec<&Cell> = rows.iter().map(|row| &row[index]).collect();
        let texts = cells
            .iter()
            .map(|cell| format_abbreviated(definition, cell, layout))
            .collect();
        Self {
            definition,
            cells,
            texts,
        }
    }

    fn has_values(&self) -> bool {
        self.cells.iter().any(|cell| !cell.is_blank())
    }

    /// Whether this column's sentences move below their rows when the table does not fit.
    fn can_move_below(&self) -> bool {
        (self.definition.is_untruncated || self.definition.overflows_below)
            && self
                .texts
                .iter()
                .zip(&self.cells)
                .any(|(text, cell)| is_sentence(cell, text))
    }

    fn widest_text(&self) -> usize {
        self.texts
            .iter()
            .map(|text| text.width())
            .max()
            .unwrap_or(0)
    }

    fn width(&self) -> usize {
        self.widest_text().max(self.definition.heading().width())
    }

    fn width_request(&self, layout: &Layout) -> WidthRequest {
        let min_width = self
            .texts
            .iter()
            .zip(&self.cells)
            .map(|(text, cell)| min_text_width(text.width(), is_sentence(cell, text)))
            .fold(self.definition.heading().width(), usize::max);

        // Always keep columns that were requested by name, and values that users copy.
        let is_copyable = self.definition.is_untruncated
            || self.cells.iter().any(|cell| matches!(cell, Cell::Id(_)));
        let is_required = layout.columns.is_some()
            || (is_copyable && self.definition.priority == ColumnPriority::High);
        let priority = if is_required {
            ColumnPriority::Required
        } else {
            self.definition.priority
        };

        WidthRequest {
            width: self.width(),
            min_width,
            priority,
        }
    }

    fn truncate(&mut self, width: usize) {
        for text in &mut self.texts {
            *text = truncate_width(text, width).into_owned();
        }
    }

    fn table_cell(&self, row: usize, layout: &Layout) -> comfy_table::Cell {
        let text = self.texts[row].clone();
        match Tone::for_cell(self.definition, self.cells[row]) {
            Some(tone) if layout.colour => tone.paint_cell(text),
            _ => text.into(),
        }
    }

    /// The texts to print below a row. A list has one for each item.
    fn texts_below(&self, row: usize, width: usize) -> Vec<String> {
        let text = &self.texts[row];
        match self.cells[row] {
            Cell::None => Vec::new(),
            _ if self.definition.overflows_below => vec![truncate_width(text, width).into_owned()],
            Cell::List(list) => list
                .iter()
                .map(|line| escape_terminal(line).into_owned())
                .collect(),
            _ => vec![text.clone()],
        }
    }
}

/// Whether a text is still useful when truncated. Single words stay intact so that they can be
/// copied.
fn is_sentence(cell: &Cell, text: &str) -> bool {
    match cell {
        Cell::Text(_) | Cell::Summarized { .. } => text.contains(' '),
        Cell::List(_) | Cell::Json(_) | Cell::Raw(_) => true,
        _ => false,
    }
}

/// Text of the last column that wraps onto further lines.
#[derive(Default)]
struct Overflow {
    /// The offset at which the last column starts.
    indent: usize,
    /// The continuation lines of each row.
    lines: Vec<Vec<String>>,
}

impl Overflow {
    /// Wraps the last column, and leaves only the first line of each text in it.
    fn split_off(columns: &mut [FormattedColumn<'_>], layout: &Layout) -> Self {
        let (Some(terminal_width), Some((last, before))) = (layout.width, columns.split_last_mut())
        else {
            return Self::default();
        };

        let indent = before.iter().map(|column| column.widest_text() + GAP).sum();
        let mut lines = Vec::new();
        for text in &mut last.texts {
            let mut wrapped = wrap(text, terminal_width.saturating_sub(indent)).into_iter();
            *text = wrapped.next().unwrap_or_default();
            lines.push(wrapped.collect());
        }
        Self { indent, lines }
    }
}

struct ListTable<'r> {
    /// The columns that are printed side by side.
    columns: Vec<FormattedColumn<'r>>,
    /// The columns that are printed below each row.
    columns_below: Vec<FormattedColumn<'r>>,
    overflow: Overflow,
    has_heading: bool,
}

impl ListTable<'_> {
    fn write(mut self, out: &mut dyn Write, layout: &Layout) -> io::Result<()> {
        let hidden_keys = if self.has_heading {
            self.fit_terminal(layout)
        } else {
            Vec::new()
        };

        let grid = self.build_grid(layout);
        let mut lines = grid.lines();
        if self.has_heading
            && let Some(heading) = lines.next()
        {
            writeln!(out, "{}", heading.trim_end())?;
        }

        for row in 0..self.row_count() {
            if let Some(line) = lines.next() {
                writeln!(out, "{}", line.trim_end())?;
            }
            for line in self.overflow.lines.get(row).into_iter().flatten() {
                writeln!(out, "{:1$}{line}", "", self.overflow.indent)?;
            }
            for (index, line) in self.lines_below(row, layout).iter().enumerate() {
                let marker = if index == 0 { ">" } else { " " };
                writeln!(out, "{:BELOW_INDENT$}{marker} {line}", "")?;
            }
        }

        if !hidden_keys.is_empty() {
            let note = format!("(use --wide to show {})", hidden_keys.join(", "));
            for line in wrap(&note, width_after(0, layout)) {
                writeln!(out, "{line}")?;
            }
        }
        Ok(())
    }

    fn row_count(&self) -> usize {
        self.columns
            .iter()
            .chain(&self.columns_below)
            .map(|column| column.cells.len())
            .max()
            .unwrap_or(0)
    }

    /// Drops and truncates columns as [`assign_widths`] decides, and returns the keys of the
    /// dropped columns. Does nothing if the width is unlimited, as in a pipe.
    fn fit_terminal(&mut self, layout: &Layout) -> Vec<&'static str> {
        let Some(terminal_width) = layout.width else {
            return Vec::new();
        };

        let requests: Vec<WidthRequest> = self
            .columns
            .iter()
            .map(|column| column.width_request(layout))
            .collect();
        let widths = assign_widths(&requests, terminal_width);

        let mut hidden_keys = Vec::new();
        for (mut column, width) in std::mem::take(&mut self.columns).into_iter().zip(widths) {
            match width {
                Some(width) => {
                    column.truncate(width);
                    self.columns.push(column);
                }
                None => hidden_keys.push(column.definition.key),
            }
        }
        hidden_keys
    }

    /// Aligns the columns that are printed side by side.
    fn build_grid(&self, layout: &Layout) -> Table {
        let mut grid = Table::new();
        grid.load_style(TableStyle::new())
            .enforce_styling()
            .style_text_only();

        if self.has_heading {
            grid.set_header(
                self.columns
                    .iter()
                    .map(|column| column.definition.heading()),
            );
        }
        for row in 0..self.row_count() {
            grid.add_row(
                self.columns
                    .iter()
                    .map(|column| column.table_cell(row, layout)),
            );
        }

        for (grid_column, column) in grid.column_iter_mut().zip(&self.columns) {
            grid_column.set_padding((0, 2));
            if column.definition.is_right_aligned && self.has_heading {
                grid_column.set_cell_alignment(CellAlignment::Right);
            }
        }
        grid
    }

    fn lines_below(&self, row: usize, layout: &Layout) -> Vec<String> {
        let width = width_after(BELOW_INDENT + "> ".len(), layout);
        let mut lines = Vec::new();
        for column in &self.columns_below {
            for text in column.texts_below(row, width) {
                // Never wrap a command, so that it can be copied.
                if text.starts_with(program_name()) {
                    lines.push(text);
                } else {
                    lines.extend(wrap(&text, width));
                }
            }
        }
        lines
    }
}
