//! Formats cells as human-readable text for tables and Markdown.

use super::cell::{Cell, TimedStatus};
use super::column::Column;
use super::fit::{short_error, short_type};
use super::json;
use super::layout::Layout;
use crate::base::duration;
use crate::base::text::{escape_terminal, first_line};

/// Width of a full bar, in terminal columns.
const BAR_WIDTH: usize = 24;

/// Formats a list cell: only the first line, and without namespaces on a terminal.
pub(super) fn format_abbreviated(column: &Column, cell: &Cell, layout: &Layout) -> String {
    match cell.plain() {
        Cell::Text(text) | Cell::Summarized { summary: text, .. }
            if !layout.wide && !column.is_untruncated =>
        {
            let line = escape_terminal(first_line(text));
            if layout.width.is_none() && !column.is_for_people {
                line.into_owned()
            } else if column.is_type_name {
                short_type(&line)
            } else {
                short_error(&line).to_owned()
            }
        }
        _ => format_one_line(column, cell, layout),
    }
}

/// Formats a cell in full on a single line, with control characters escaped.
pub(super) fn format_one_line(column: &Column, cell: &Cell, layout: &Layout) -> String {
    match cell {
        Cell::None => "-".to_owned(),
        Cell::Absent(word) => (*word).to_owned(),
        Cell::Summarized { summary, .. } if !layout.wide => escape_terminal(summary).into_owned(),
        Cell::Text(text) | Cell::Summarized { value: text, .. } => {
            escape_terminal(text).into_owned()
        }
        Cell::List(list) => escape_terminal(&list.join(", ")).into_owned(),
        Cell::Flag(true) => "yes".to_owned(),
        Cell::Flag(false) => "no".to_owned(),
        Cell::Share(share) if column.is_for_people => format_whole_percent(*share),
        Cell::Share(share) => format!("{:.1}%", share * 100.0),
        Cell::Bar(share) => render_bar(*share, layout),
        Cell::Span(span) => duration::format_exact(*span),
        Cell::Time(time) if column.is_future_time => layout.format_due(*time),
        Cell::Time(time) => layout.format_past(*time),
        Cell::Age(time) => layout.format_age(*time),
        Cell::Int(number) => number.to_string(),
        Cell::Id(id) => layout.ids.format(*id),
        Cell::Json(value) => escape_terminal(&value.to_string()).into_owned(),
        Cell::Raw(value) => escape_terminal(value.get()).into_owned(),
        Cell::TimedStatus(status) => format_status(*status, layout),
        Cell::Rows(_) => escape_terminal(&json::to_plain_text(cell)).into_owned(),
        Cell::Toned(_, cell) => format_one_line(column, cell, layout),
    }
}

/// Rounds a share to whole percent, but never to none or all of it.
fn format_whole_percent(share: f64) -> String {
    match share * 100.0 {
        percent if percent > 0.0 && percent < 1.0 => "<1%".to_owned(),
        percent if percent > 99.0 && percent < 100.0 => ">99%".to_owned(),
        percent => format!("{percent:.0}%"),
    }
}

/// Formats a status with its time, such as `retry in 5m`, `retry now` or `on hold`.
fn format_status(status: TimedStatus, layout: &Layout) -> String {
    match status.at {
        None => status.label.to_owned(),
        Some(at) if at <= layout.now => format!("{} now", status.label),
        Some(at) => format!("{} {}", status.label, layout.format_due(at)),
    }
}

/// Draws a bar with a resolution of an eighth of a column, so that small shares are
/// distinguishable.
fn render_bar(share: f64, layout: &Layout) -> String {
    const EIGHTHS: [&str; 8] = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"];

    // The value is between 0 and 8 * BAR_WIDTH, so the cast is safe.
    let eighths = (share.clamp(0.0, 1.0) * (BAR_WIDTH * 8) as f64).ceil() as usize;
    if layout.is_ascii {
        return "#".repeat(eighths.div_ceil(8));
    }
    format!("{}{}", "█".repeat(eighths / 8), EIGHTHS[eighths % 8])
}
