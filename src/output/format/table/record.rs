//! Renders one row as a block of `label  value` lines, followed by its nested rows.

use std::io::{self, Write};

use super::list::render_list;
use super::{nested_columns, width_after};
use crate::base::text::escape_terminal;
use crate::invocation::suggest::program_name;
use crate::output::format::cell::{Cell, NestedRows};
use crate::output::format::cell_text::format_one_line;
use crate::output::format::column::Column;
use crate::output::format::fit::wrap;
use crate::output::format::layout::Layout;

/// The line limit for text in a record, unless `--wide` is given. It is enough for a normal stack
/// trace.
const MAX_TEXT_LINES: usize = 60;

pub(super) fn write_record(
    out: &mut dyn Write,
    columns: &[Column],
    visible: &[usize],
    row: &[Cell],
    layout: &Layout,
) -> io::Result<()> {
    let mut scalars: Vec<(&Column, &Cell)> = visible
        .iter()
        .map(|&index| (&columns[index], &row[index]))
        .filter(|(_, cell)| !matches!(cell, Cell::Rows(_)) && !cell.is_blank())
        .collect();
    scalars.sort_by_key(|(column, _)| !column.is_leading);

    let label_width = scalars
        .iter()
        .map(|(column, _)| column.label().len())
        .max()
        .unwrap_or(0);
    for &(column, cell) in &scalars {
        if column.label().is_empty() {
            let headline = wrap(
                &format_one_line(column, cell, layout),
                width_after(0, layout),
            )
            .join("\n");
            let gap = if scalars.len() > 1 { "\n" } else { "" };
            writeln!(out, "{headline}{gap}")?;
        } else {
            write_field(out, column, cell, label_width, layout)?;
        }
    }

    for &index in visible {
        if let Cell::Rows(nested) = &row[index] {
            write_nested_rows(out, &columns[index].label(), nested, layout)?;
        }
    }
    Ok(())
}

fn write_field(
    out: &mut dyn Write,
    column: &Column,
    cell: &Cell,
    label_width: usize,
    layout: &Layout,
) -> io::Result<()> {
    let label = column.label();
    let value_width = width_after(label_width + 2, layout);
    match cell {
        Cell::Json(value) => {
            let text = serde_json::to_string_pretty(value).unwrap_or_default();
            write_block(out, &label, &text, usize::MAX)
        }
        Cell::Raw(value) => writeln!(out, "{label}:\n  {}", escape_terminal(value.get())),
        Cell::Text(text) if text.contains('\n') => {
            let max_lines = if layout.wide {
                usize::MAX
            } else {
                MAX_TEXT_LINES
            };
            write_block(out, &label, text, max_lines)
        }
        // Sentences get a line each, because commas would run them together.
        Cell::List(list) if list.iter().any(|item| item.contains(' ')) => {
            let lines: Vec<String> = list
                .iter()
                .flat_map(|item| wrap(&escape_terminal(item), value_width))
                .collect();
            write_beside_label(out, &label, label_width, &lines)
        }
        _ => {
            let mut lines = wrap(&format_one_line(column, cell, layout), value_width);
            if layout.colour
                && let Some(tone) = cell.tone()
            {
                lines = lines.iter().map(|line| tone.paint(line)).collect();
            }
            write_beside_label(out, &label, label_width, &lines)
        }
    }
}

/// Writes a text indented below its label.
fn write_block(out: &mut dyn Write, label: &str, text: &str, max_lines: usize) -> io::Result<()> {
    writeln!(out, "{label}:")?;

    let mut lines = text.lines();
    for line in lines.by_ref().take(max_lines) {
        writeln!(out, "  {}", escape_terminal(line))?;
    }

    let omitted_count = lines.count();
    if omitted_count > 0 {
        writeln!(out, "  … {omitted_count} more lines (use --wide)")?;
    }
    Ok(())
}

fn write_beside_label(
    out: &mut dyn Write,
    label: &str,
    label_width: usize,
    lines: &[String],
) -> io::Result<()> {
    for (index, line) in lines.iter().enumerate() {
        let label = if index == 0 { label } else { "" };
        writeln!(out, "{label:label_width$}  {line}")?;
    }
    Ok(())
}

fn write_nested_rows(
    out: &mut dyn Write,
    label: &str,
    nested: &NestedRows,
    layout: &Layout,
) -> io::Result<()> {
    let NestedRows { columns, rows } = nested;
    if rows.is_empty() {
        return writeln!(out, "\n{label}: none");
    }
    writeln!(out, "\n{label}:")?;

    let [column] = &columns[..] else {
        let visible = nested_columns(columns, layout);
        return write!(out, "{}", render_list(columns, &visible, rows, layout));
    };

    // A single column has no heading, which would only repeat the label.
    for row in rows {
        let text = format_one_line(column, &row[0], layout);
        if text.starts_with(program_name()) {
            // Never wrap a command, so that it can be copied.
            writeln!(out, "    {text}")?;
        } else {
            writeln!(
                out,
                "  {}",
                wrap(&text, width_after(2, layout)).join("\n  ")
            )?;
        }
    }
    Ok(())
}
