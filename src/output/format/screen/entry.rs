//! Aligned lines without headings: labelled values, findings, counts, and the messages of a queue.

use unicode_width::UnicodeWidthStr;

use super::text::Text;
use crate::output::format::fit::{GAP, MIN_WRAP_WIDTH};
use crate::output::format::layout::Layout;
use crate::output::format::tone::Tone;

/// The width of a mark and the space after it.
const MARK_WIDTH: usize = 2;
/// The indent of a line that belongs to an entry, but can't be aligned with one of its cells.
const HANGING_INDENT: usize = 2;

/// The symbol in front of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    Critical,
    Warning,
    Unknown,
    Done,
    Failed,
    /// An item of a list that needs no action.
    Bullet,
    /// A message that waits for the entry above it.
    Waiting,
}

impl Mark {
    /// The symbol in its colour, for an entry that stands alone.
    pub fn render(self, layout: &Layout) -> String {
        let is_last = true;
        self.symbol(is_last, layout)
    }

    /// The symbol without its colour, for use within a text.
    pub fn to_char(self, layout: &Layout) -> char {
        let is_last = true;
        self.glyph(is_last, layout).0
    }

    fn symbol(self, is_last: bool, layout: &Layout) -> String {
        let (glyph, tone) = self.glyph(is_last, layout);
        layout.paint(tone, &glyph.to_string())
    }

    fn glyph(self, is_last: bool, layout: &Layout) -> (char, Tone) {
        let (unicode, ascii, tone) = match self {
            Self::Critical => ('●', '*', Tone::Urgent),
            Self::Warning => ('▲', '!', Tone::Warning),
            Self::Unknown => ('?', '?', Tone::Warning),
            Self::Done => ('✓', '+', Tone::Good),
            Self::Failed => ('✗', 'x', Tone::Urgent),
            Self::Bullet => ('•', '-', Tone::Muted),
            Self::Waiting if is_last => ('└', '`', Tone::Muted),
            Self::Waiting => ('├', '|', Tone::Muted),
        };
        (if layout.is_ascii { ascii } else { unicode }, tone)
    }
}

/// One item of a list: cells side by side, and details below them.
///
/// The last cell and the details are fitted to the terminal, so the other cells should be short.
#[derive(Clone, Debug)]
pub struct Entry {
    mark: Option<Mark>,
    cells: Vec<Text>,
    /// Whether the first cell is a number, which is aligned to the right.
    is_counted: bool,
    details: Vec<Text>,
    command: Option<Text>,
}

impl Entry {
    pub fn new(first_cell: impl Into<Text>) -> Self {
        Self {
            mark: None,
            cells: vec![first_cell.into()],
            is_counted: false,
            details: Vec::new(),
            command: None,
        }
    }

    pub fn marked(mark: Mark, first_cell: impl Into<Text>) -> Self {
        Self {
            mark: Some(mark),
            ..Self::new(first_cell)
        }
    }

    /// Creates an entry that says how many of something there are.
    pub fn counted(count: impl ToString, what: impl Into<Text>) -> Self {
        Self {
            is_counted: true,
            ..Self::new(count.to_string()).cell(what)
        }
    }

    #[must_use]
    pub fn cell(mut self, text: impl Into<Text>) -> Self {
        self.cells.push(text.into());
        self
    }

    /// Adds lines below the entry. They begin under its second cell, if it has one.
    #[must_use]
    pub fn details(mut self, lines: impl IntoIterator<Item = impl Into<Text>>) -> Self {
        self.details.extend(lines.into_iter().map(Into::into));
        self
    }

    /// Adds the command that deals with the entry. Commands are beside their entries if all of them
    /// fit there, and otherwise below.
    #[must_use]
    pub fn command(self, command: impl Into<Text>) -> Self {
        Self {
            command: Some(command.into()),
            ..self
        }
    }
}

/// The positions that the entries of one list share.
struct EntryGrid<'a> {
    layout: &'a Layout,
    has_marks: bool,
    /// The width that remains after the marks.
    width: usize,
    /// The width of each column, not counting the last cell of any entry.
    column_widths: Vec<usize>,
    /// The offset of the commands, if they are beside their entries.
    command_offset: Option<usize>,
}

pub(super) fn render(entries: &[Entry], layout: &Layout) -> Vec<String> {
    let grid = EntryGrid::new(entries, layout);

    let mut lines = Vec::new();
    for (index, entry) in entries.iter().enumerate() {
        let next_mark = entries.get(index + 1).and_then(|next| next.mark);
        let is_awaited = next_mark == Some(Mark::Waiting);

        for (line_index, line) in grid.render_entry(entry).into_iter().enumerate() {
            let symbol = match entry.mark {
                Some(mark) if line_index == 0 => mark.symbol(!is_awaited, layout),
                _ if is_awaited => {
                    layout.paint(Tone::Muted, if layout.is_ascii { "|" } else { "│" })
                }
                _ => " ".to_owned(),
            };

            let line = if grid.has_marks {
                format!("{symbol} {line}")
            } else {
                line
            };
            lines.push(line.trim_end().to_owned());
        }
    }
    lines
}

impl<'a> EntryGrid<'a> {
    fn new(entries: &[Entry], layout: &'a Layout) -> Self {
        let has_marks = entries.iter().any(|entry| entry.mark.is_some());
        let mark_width = if has_marks { MARK_WIDTH } else { 0 };

        let mut column_widths = Vec::new();
        for entry in entries {
            let aligned_count = entry.cells.len() - 1;
            column_widths.resize(column_widths.len().max(aligned_count), 0);
            for (width, cell) in column_widths.iter_mut().zip(&entry.cells[..aligned_count]) {
                *width = cell.plain(layout).width().max(*width);
            }
        }

        let mut grid = Self {
            layout,
            has_marks,
            width: layout
                .width
                .unwrap_or(usize::MAX)
                .saturating_sub(mark_width),
            column_widths,
            command_offset: None,
        };
        grid.command_offset = grid.place_commands(entries);
        grid
    }

    /// Returns the offset at which most commands fit beside their entries, if there is one. The
    /// commands of longer entries go below them.
    fn place_commands(&self, entries: &[Entry]) -> Option<usize> {
        let (ends, widths): (Vec<usize>, Vec<usize>) = entries
            .iter()
            .filter_map(|entry| {
                let width = entry.command.as_ref()?.plain(self.layout).width();
                Some((self.unfitted_width(entry) + GAP, width))
            })
            .unzip();

        let max_offset = self.width.checked_sub(widths.into_iter().max()?)?;
        let fitting = ends.iter().filter(|end| **end <= max_offset);
        let offset = *fitting.clone().max()?;
        (fitting.count() * 2 > ends.len()).then_some(offset)
    }

    /// The offset at which a column begins.
    fn offset(&self, column: usize) -> usize {
        let before = self.column_widths.iter().take(column);
        before.map(|width| width + GAP).sum()
    }

    /// The width of an entry's cells if the last one is neither wrapped nor truncated.
    fn unfitted_width(&self, entry: &Entry) -> usize {
        let last = entry.cells.len() - 1;
        self.offset(last) + entry.cells[last].plain(self.layout).width()
    }

    fn render_entry(&self, entry: &Entry) -> Vec<String> {
        let mut lines = self.render_cells(entry);
        let detail_offset = match entry.cells.len() {
            1 if self.has_marks => 0,
            1 => HANGING_INDENT,
            _ if self.has_room_at(self.offset(1)) => self.offset(1),
            _ => HANGING_INDENT,
        };

        for detail in &entry.details {
            lines.extend(self.render_at(detail_offset, detail));
        }
        let is_beside = |offset: &usize| self.unfitted_width(entry) + GAP <= *offset;
        match (&entry.command, self.command_offset.filter(is_beside)) {
            (None, _) => {}
            (Some(command), None) => lines.extend(self.render_at(detail_offset, command)),
            (Some(command), Some(offset)) => {
                let padding = offset - self.unfitted_width(entry);
                lines[0] += &self.render_at(padding, command).concat();
            }
        }
        lines
    }

    fn render_cells(&self, entry: &Entry) -> Vec<String> {
        let last = entry.cells.len() - 1;
        let mut start = String::new();
        for (column, cell) in entry.cells[..last].iter().enumerate() {
            let text = cell.plain(self.layout);
            let padding = " ".repeat(self.column_widths[column] - text.width());
            let text = self.layout.paint(cell.tone(), &text);

            start += &if entry.is_counted && column == 0 {
                padding + &text
            } else {
                text + &padding
            };
            start += &" ".repeat(GAP);
        }

        // A last cell that would be squeezed moves to a line of its own.
        let offset = self.offset(last);
        if last > 0 && !self.has_room_at(offset) && self.unfitted_width(entry) > self.width {
            let moved = self.render_at(HANGING_INDENT, &entry.cells[last]);
            return [vec![start], moved].concat();
        }

        let mut lines = self.render_at(offset, &entry.cells[last]);
        lines[0].replace_range(..offset, &start);
        lines
    }

    fn has_room_at(&self, offset: usize) -> bool {
        self.width.saturating_sub(offset) >= MIN_WRAP_WIDTH
    }

    fn render_at(&self, offset: usize, text: &Text) -> Vec<String> {
        let lines = text.render(self.width.saturating_sub(offset), self.layout);
        let indent = |line: &String| format!("{:offset$}{line}", "");
        lines.iter().map(indent).collect()
    }
}
