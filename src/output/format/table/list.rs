//! Renders tables with one line for each row.

use std::ops::Range;

use comfy_table::{CellAlignment, Table, TableStyle};
use unicode_width::UnicodeWidthStr;

use super::width_after;
use crate::output::format::cell::Cell;
use crate::output::format::cell::NestedRows;
use crate::output::format::cell_text::format_abbreviated;
use crate::output::format::column::{Column, ColumnPriority};
use crate::output::format::fit::{
    GAP, MIN_TRUNCATED_WIDTH, MIN_WRAP_WIDTH, MIN_WRAPPED_CELL_WIDTH, WidthRequest, assign_widths,
    wrap,
};
use crate::output::format::layout::Layout;
use crate::output::format::tone::Tone;

/// Renders rows under their headings. Empty columns are omitted unless `--columns` names them.
pub fn render_list(
    columns: &[Column],
    visible: &[usize],
    rows: &[Vec<Cell>],
    layout: &Layout,
) -> String {
    let mut columns: Vec<FormattedColumn<'_>> = visible
        .iter()
        .map(|&index| FormattedColumn::new(&columns[index], index, rows, layout))
        .filter(|column| layout.columns.is_some() || column.has_values())
        .collect();
    if layout.wide && !fits_in_full(&columns, layout) {
        return render_blocks(&columns, rows.len(), layout);
    }
    let hidden_headings = fit_terminal(&mut columns, layout);

    let mut text = String::new();
    for line in build_grid(&columns, rows.len(), layout).lines() {
        text += line.trim_end();
        text.push('\n');
    }

    if !hidden_headings.is_empty() {
        let hidden = hidden_headings.join(", ");
        let note = format!("Some columns don't fit. Use --wide to see {hidden}.");
        for line in wrap(&note, width_after(0, layout)) {
            text += &layout.paint(Tone::Muted, &line);
            text.push('\n');
        }
    }
    text
}

fn fits_in_full(columns: &[FormattedColumn<'_>], layout: &Layout) -> bool {
    let widths = columns
        .iter()
        .map(|column| column.width_request(layout).width + GAP);
    layout
        .width
        .is_none_or(|width| widths.sum::<usize>() <= width + GAP)
}

/// Renders a block for each row: its first value, and then the others with their headings, as many
/// on a line as fit.
fn render_blocks(columns: &[FormattedColumn<'_>], row_count: usize, layout: &Layout) -> String {
    const INDENT: &str = "  ";
    let width = width_after(INDENT.len(), layout);

    let render_block = |row: usize| {
        let mut lines = Vec::new();
        // The width of the last line, if another value may follow on it.
        let mut used: Option<usize> = None;
        for (index, column) in columns.iter().enumerate() {
            let text = &column.texts[row];
            let heading = layout.paint(Tone::Muted, &column.heading);
            let offset = column.heading.width() + 1;
            let needed = offset + text.width();
            let paint = |text: &str| layout.paint(column.cells[row].tone(), text);

            match (lines.last_mut(), used) {
                _ if index == 0 => {
                    lines.push(format!("{heading} {}", layout.paint(Tone::Strong, text)));
                }
                _ if column.cells[row].is_blank() => {}
                (Some(line), Some(length)) if length + GAP + needed <= width => {
                    *line += &format!("{:GAP$}{heading} {}", "", paint(text));
                    used = Some(length + GAP + needed);
                }
                _ => {
                    let parts = wrap(text, width.saturating_sub(offset).max(MIN_WRAP_WIDTH));
                    let parts = Vec::from_iter(parts.iter().map(|part| paint(part)));
                    let value = parts.join(&format!("\n{INDENT}{:offset$}", ""));
                    lines.push(format!("{INDENT}{heading} {value}"));
                    used = (parts.len() == 1).then_some(needed);
                }
            }
        }
        lines.join("\n") + "\n"
    };
    Vec::from_iter((0..row_count).map(render_block)).join("\n")
}

/// Renders the headings and then one line for each of the rows in `window`. The columns fit all
/// rows, so that they stay in place while the table scrolls.
pub fn render_window(table: &NestedRows, window: Range<usize>, layout: &Layout) -> Vec<String> {
    let mut columns: Vec<FormattedColumn<'_>> = (table.columns.iter().enumerate())
        .map(|(index, column)| FormattedColumn::new(column, index, &table.rows, layout))
        .filter(FormattedColumn::has_values)
        .collect();
    fit_terminal(&mut columns, layout);

    let mut lines = vec![String::new(); window.len() + 1];
    for column in &columns {
        let widths = column.texts.iter().map(|text| text.width());
        let width = widths.fold(column.heading.width(), usize::max);

        let heading = (&column.heading, Some(Tone::Muted));
        let cells = window
            .clone()
            .map(|row| (&column.texts[row], column.cells[row].tone()));
        for (line, (text, tone)) in lines.iter_mut().zip(std::iter::once(heading).chain(cells)) {
            let padding = " ".repeat(width - text.width());
            let text = layout.paint(tone, text);
            if column.is_right_aligned {
                line.extend([padding, text]);
            } else {
                line.extend([text, padding]);
            }
            line.push_str(&" ".repeat(GAP));
        }
    }
    lines
}

/// A column with its cells and their texts.
struct FormattedColumn<'r> {
    definition: &'r Column,
    heading: String,
    is_right_aligned: bool,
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
            heading: definition.heading(layout),
            is_right_aligned: definition.aligns_right(cells.iter().copied()),
            cells,
            texts,
        }
    }

    fn has_values(&self) -> bool {
        self.cells.iter().any(|cell| !cell.is_blank())
    }

    /// The width to which the text of a row may be truncated or wrapped. Single words stay intact,
    /// so that they can be copied.
    fn min_width(&self, row: usize) -> usize {
        let text = &self.texts[row];
        let is_sentence = match self.cells[row].plain() {
            Cell::Text(_) | Cell::Summarized { .. } => text.contains(' '),
            Cell::List(_) | Cell::Json(_) | Cell::Raw(_) => true,
            _ => false,
        };

        if is_sentence && self.definition.is_untruncated {
            text.width().min(MIN_WRAPPED_CELL_WIDTH)
        } else if is_sentence || self.definition.is_type_name {
            text.width().min(MIN_TRUNCATED_WIDTH)
        } else {
            text.width()
        }
    }

    fn width_request(&self, layout: &Layout) -> WidthRequest {
        let heading_width = self.heading.width();
        let widths = self.texts.iter().map(|text| text.width());
        let min_widths = (0..self.texts.len()).map(|row| self.min_width(row));

        // Always keep columns that were requested by name, and values that users copy.
        let is_id = |cell: &&Cell| matches!(cell.plain(), Cell::Id(_));
        let is_copyable = self.definition.is_untruncated || self.cells.iter().any(is_id);
        let is_required = layout.columns.is_some()
            || (is_copyable && self.definition.priority == ColumnPriority::High);

        WidthRequest {
            width: widths.fold(heading_width, usize::max),
            min_width: min_widths.fold(heading_width, usize::max),
            priority: if is_required {
                ColumnPriority::Required
            } else {
                self.definition.priority
            },
        }
    }

    fn narrow_to(&mut self, width: usize, layout: &Layout) {
        for text in &mut self.texts {
            *text = if self.definition.is_untruncated {
                wrap(text, width).join("\n")
            } else {
                layout.truncate(text, width)
            };
        }
    }
}

/// Drops and narrows columns as [`assign_widths`] decides, and returns the headings of the
/// important ones that were dropped. Does nothing if the width is unlimited, as in a pipe.
fn fit_terminal(columns: &mut Vec<FormattedColumn<'_>>, layout: &Layout) -> Vec<String> {
    let Some(terminal_width) = layout.width else {
        return Vec::new();
    };

    let requests: Vec<WidthRequest> = columns
        .iter()
        .map(|column| column.width_request(layout))
        .collect();
    let widths = assign_widths(&requests, terminal_width);

    let mut hidden_headings = Vec::new();
    for (mut column, width) in std::mem::take(columns).into_iter().zip(widths) {
        match width {
            Some(width) => {
                column.narrow_to(width, layout);
                columns.push(column);
            }
            None if column.definition.priority == ColumnPriority::Low => {}
            None => hidden_headings.push(column.heading),
        }
    }
    hidden_headings
}

fn build_grid(columns: &[FormattedColumn<'_>], row_count: usize, layout: &Layout) -> Table {
    let styled = |text: &str, tone: Option<Tone>| match tone {
        Some(tone) if layout.colour => tone.paint_cell(text.to_owned()),
        _ => text.into(),
    };

    let mut grid = Table::new();
    grid.load_style(TableStyle::new())
        .enforce_styling()
        .style_text_only();

    let headings = columns.iter().map(|column| &column.heading);
    grid.set_header(headings.map(|heading| styled(heading, Some(Tone::Strong))));
    for row in 0..row_count {
        grid.add_row(
            columns
                .iter()
                .map(|column| styled(&column.texts[row], column.cells[row].tone())),
        );
    }

    for (grid_column, column) in grid.column_iter_mut().zip(columns) {
        grid_column.set_padding((0, GAP as u16));
        if column.is_right_aligned {
            grid_column.set_cell_alignment(CellAlignment::Right);
        }
    }
    grid
}
