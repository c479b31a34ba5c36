//! What a colour says: red needs a person, yellow will soon, dim goes on or is done by itself. The word beside it says the
//! same, for colour is never all there is.

use anstyle::{AnsiColor, Style};
use comfy_table::{Attribute, Color};

use super::cell::Cell;
use super::kind::Column;
use crate::domain::tools::instant::Instant;

/// Whether a value needs somebody.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// A person has to act.
    Act,
    /// A person may have to act soon, or has to look.
    Soon,
    /// It goes on by itself, or is done.
    Rest,
}

impl Tone {
    /// The tone of a cell; most have none.
    pub fn of(column: &Column, cell: &Cell) -> Option<Self> {
        match cell {
            Cell::None => Some(Self::Rest),
            Cell::Text(word) => Self::of_word(word),
            Cell::WordAt(word) => Self::of_word(word.word),
            Cell::Flag(true) if column.key == "stalled" => Some(Self::Act),
            // What never happens by itself waits for a person.
            Cell::Time(Instant::Infinity) if column.ahead => Some(Self::Act),
            _ => None,
        }
    }

    /// One list for all reports, so that a word has the same colour everywhere.
    fn of_word(word: &str) -> Option<Self> {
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
            | "compensation-failed" => Some(Self::Act),
            "warning" | "WARNING" | "unknown" | "UNKNOWN" | "refused" | "skipped" | "held" | "open"
            | "awaiting-approval" | "planned" | "compensating" => Some(Self::Soon),
            "ok" | "OK" | "done" | "settled" | "holds" | "closed" | "resolved" | "recovered"
            | "recovering" | "succeeded" | "ended" | "running" | "retry-scheduled" | "retrying"
            | "scheduled" | "waiting" | "blocked" | "live-lease" | "leased" | "coalescing"
            | "not-applicable" => Some(Self::Rest),
            _ => None,
        }
    }

    /// A text in its colour.
    pub fn paint(self, text: &str) -> String {
        let style = match self {
            Self::Act => AnsiColor::Red.on_default(),
            Self::Soon => AnsiColor::Yellow.on_default(),
            Self::Rest => Style::new().dimmed(),
        };
        format!("{style}{text}{style:#}")
    }

    /// The same as a cell of a table, which has to know how wide it is.
    pub fn cell(self, text: String) -> comfy_table::Cell {
        let cell = comfy_table::Cell::new(text);
        match self {
            Self::Act => cell.fg(Color::DarkRed),
            Self::Soon => cell.fg(Color::DarkYellow),
            Self::Rest => cell.add_attribute(Attribute::Dim),
        }
    }
}
