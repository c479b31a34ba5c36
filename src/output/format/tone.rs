//! The colours and weights of text. They use the terminal's own palette, and never convey anything
//! that the text doesn't.

use anstyle::{AnsiColor, Style};
use comfy_table::{Attribute, Color};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// The answer to the question that was asked.
    Strong,
    /// An operator has to act.
    Urgent,
    /// An operator should investigate, or may have to act soon.
    Warning,
    /// Something succeeded.
    Good,
    /// A command to paste.
    Command,
    /// Ids, ages, hints, and whatever needs no action.
    Muted,
}

impl Tone {
    pub fn paint(self, text: &str) -> String {
        let style = match self {
            Self::Strong => Style::new().bold(),
            Self::Urgent => AnsiColor::Red.on_default(),
            Self::Warning => AnsiColor::Yellow.on_default(),
            Self::Good => AnsiColor::Green.on_default(),
            Self::Command => AnsiColor::Cyan.on_default(),
            Self::Muted => Style::new().dimmed(),
        };
        format!("{style}{text}{style:#}")
    }

    /// Colours a table cell through its style, because escape codes in the text would break the
    /// table's width calculation.
    pub(super) fn paint_cell(self, text: String) -> comfy_table::Cell {
        let cell = comfy_table::Cell::new(text);
        match self {
            Self::Strong => cell.add_attribute(Attribute::Bold),
            Self::Urgent => cell.fg(Color::DarkRed),
            Self::Warning => cell.fg(Color::DarkYellow),
            Self::Good => cell.fg(Color::DarkGreen),
            Self::Command => cell.fg(Color::DarkCyan),
            Self::Muted => cell.add_attribute(Attribute::Dim),
        }
    }
}
