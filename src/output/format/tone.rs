//! Chooses colours: red needs attention now, yellow soon, and dim needs none. Colour never conveys
//! anything that the text doesn't.

use anstyle::{AnsiColor, Style};
use comfy_table::{Attribute, Color};

use super::cell::Cell;
use super::column::Column;
use crate::base::instant::Instant;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// An operator has to act.
    Urgent,
    /// An operator should investigate, or may have to act soon.
    Warning,
    /// In progress or finished, with no action needed.
    Muted,
}

impl Tone {
    /// Returns the tone of a cell. Most cells have none.
    pub fn for_cell(column: &Column, cell: &Cell) -> Option<Self> {
        match cell {
            Cell::None => Some(Self::Muted),
            Cell::Text(word) => Self::for_word(word),
            Cell::TimedStatus(status) => Self::for_word(status.word),
            Cell::Flag(true) if column.key == "stalled" => Some(Self::Urgent),
            // Something that is never due needs an operator to act.
            Cell::Time(Instant::Infinity) if column.is_future_time => Some(Self::Urgent),
            _ => None,
        }
    }

    /// Returns the tone of a status word. All reports share this list, so that a word has the same
    /// colour everywhere.
    fn for_word(word: &str) -> Option<Self> {
        match word {
            "failed"
            | "critical"
            | "CRITICAL"
            | "problem"
            | "broken"
            | "violated"
            | "stuck"
            | "stalled"
            | "parked"
            | "at-most-once"
            | "interrupted"
            | "compensation-failed" => Some(Self::Urgent),
            "warning" | "WARNING" | "unknown" | "UNKNOWN" | "refused" | "skipped" | "held"
            | "open" | "awaiting-approval" | "planned" | "compensating" => Some(Self::Warning),
            "ok" | "OK" | "done" | "settled" | "holds" | "closed" | "resolved" | "recovered"
            | "recovering" | "succeeded" | "ended" | "running" | "retry-scheduled" | "retrying"
            | "scheduled" | "waiting" | "blocked" | "live-lease" | "leased" | "coalescing"
            | "not-applicable" => Some(Self::Muted),
            _ => None,
        }
    }

    pub fn paint(self, text: &str) -> String {
        let style = match self {
            Self::Urgent => AnsiColor::Red.on_default(),
            Self::Warning => AnsiColor::Yellow.on_default(),
            Self::Muted => Style::new().dimmed(),
        };
        format!("{style}{text}{style:#}")
    }

    /// Colours a table cell through its style, because escape codes in the text would break the
    /// table's width calculation.
    pub fn paint_cell(self, text: String) -> comfy_table::Cell {
        let cell = comfy_table::Cell::new(text);
        match self {
            Self::Urgent => cell.fg(Color::DarkRed),
            Self::Warning => cell.fg(Color::DarkYellow),
            Self::Muted => cell.add_attribute(Attribute::Dim),
        }
    }
}
