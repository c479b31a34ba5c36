//! Formats cells as human-readable text for tables and Markdown.

use super::cell::{Cell, TimedStatus};
use super::column::Column;
use super::fit::{short_error, short_type};
use super::json;
use super::layout::{Format, Layout};
use crate::base::duration;
use crate::base::instant::Instant;
use crate::base::text::{escape_terminal, first_line};

/// Width of a full bar, in terminal columns.
const BAR_WIDTH: usize = 24;

/// Formats a list cell: only the first line, and without namespaces on a terminal.
pub(super) fn format_abbreviated(column: &Column, cell: &Cell, layout: &Layout) -> String {
    match cell {
        Cell::Text(text) | Cell::Summarized { summary: text, .. }
            if !layout.wide && !column.is_untruncated =>
        {
            let line = escape_terminal(first_line(text));
            if layout.width.is_none() {
                line.into_owned()
            } else if column.is_type_name {
                short_type(&line).to_owned()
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
        Cell::Share(share) => format!("{:.1}%", share * 100.0),
        Cell::Bar(share) => render_bar(*share),
        Cell::Span(span) => duration::format_exact(*span),
        Cell::Time(time) if !column.is_future_time && !layout.absolute_times => {
            time.ago(layout.now)
        }
        Cell::Time(time) => format_time(*time, layout),
        Cell::Int(number) => number.to_string(),
        Cell::Id(id) => id.to_string(),
        Cell::Json(value) => escape_terminal(&value.to_string()).into_owned(),
        Cell::Raw(value) => escape_terminal(value.get()).into_owned(),
        Cell::TimedStatus(status) => format_status(*status, layout),
        Cell::Rows(_) => escape_terminal(&json::to_plain_text(cell)).into_owned(),
    }
}

fn format_time(time: Instant, layout: &Layout) -> String {
    if !layout.absolute_times {
        time.relative_to(layout.now)
    } else if layout.local_times {
        time.rfc3339_local()
    } else if layout.format == Format::Markdown {
        time.rfc3339_seconds()
    } else {
        time.rfc3339()
    }
}

/// Formats a status with its time, such as `service in 5m`, `service now` or `held`.
fn format_status(status: TimedStatus, layout: &Layout) -> String {
    match status.at {
        None => status.label.to_owned(),
        Some(at) if at <= layout.now => format!("{} now", status.label),
        Some(at) => format!("{} {}", status.label, format_time(at, layout)),
    }
}

/// Draws a bar with a resolution of an eighth of a column, so that small shares are
/// distinguishable.
fn render_bar(share: f64) -> String {
    const EIGHTHS: [&str; 8] = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"];

    // The value is between 0 and 8 * BAR_WIDTH, so the cast is safe.
    let eighths = (share.clamp(0.0, 1.0) * (BAR_WIDTH * 8) as f64).ceil() as usize;
    format!("{}{}", "█".repeat(eighths / 8), EIGHTHS[eighths % 8])
}
