//! The parts that screens for people are built from: a headline, sentences, aligned entries, tables
//! and next steps.
//!
//! A [`Screen`] says what to show. Widths, colours, symbols and short ids are decided only when it
//! is rendered, so that all commands look alike.

mod entry;
mod next_steps;
mod text;

use std::borrow::Borrow;

pub use self::entry::{Entry, Mark};
pub use self::next_steps::NextStep;
pub use self::text::Text;
use super::cell::NestedRows;
use super::column::Field;
use super::layout::Layout;
use super::table::{add_ids, render_list};
use super::tone::Tone;
use crate::base::text::escape_lines;

/// The indent of a nested screen.
const INDENT: usize = 2;

/// What a command shows to people, from top to bottom.
#[derive(Clone, Debug, Default)]
pub struct Screen {
    parts: Vec<ScreenPart>,
}

#[derive(Clone, Debug)]
enum ScreenPart {
    Gap,
    Line(Text),
    Verbatim(String),
    Entries(Vec<Entry>),
    Table(NestedRows),
    Indented(Screen),
}

impl Screen {
    /// Begins a screen with the sentence that answers the question.
    pub fn with_headline(sentence: impl Into<String>) -> Self {
        let mut screen = Self::default();
        screen.line(Text::from(sentence.into()).toned(Tone::Strong));
        screen
    }

    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Adds a sentence, or any other text that begins on a new line.
    pub fn line(&mut self, text: impl Into<Text>) -> &mut Self {
        self.add(ScreenPart::Line(text.into()))
    }

    pub fn lines(&mut self, texts: impl IntoIterator<Item = impl Into<Text>>) -> &mut Self {
        for text in texts {
            self.line(text);
        }
        self
    }

    /// Separates two groups of lines. Gaps never add up, and are dropped at the start and the end.
    pub fn gap(&mut self) -> &mut Self {
        self.add(ScreenPart::Gap)
    }

    /// Begins a section after a gap.
    pub fn heading(&mut self, title: impl Into<String>) -> &mut Self {
        self.gap()
            .line(Text::from(title.into()).toned(Tone::Strong))
    }

    /// Adds lines that are never wrapped or abbreviated, such as a payload or SQL.
    pub fn verbatim(&mut self, text: impl Into<String>) -> &mut Self {
        self.add(ScreenPart::Verbatim(text.into()))
    }

    /// Adds entries, whose cells are aligned with each other.
    pub fn entries(&mut self, entries: impl IntoIterator<Item = Entry>) -> &mut Self {
        self.add(ScreenPart::Entries(entries.into_iter().collect()))
    }

    /// Adds labelled values. Those that are `None` are left out.
    pub fn fields<'l>(
        &mut self,
        fields: impl IntoIterator<Item = (&'l str, Option<Text>)>,
    ) -> &mut Self {
        self.entries(
            fields
                .into_iter()
                .filter_map(|(label, value)| Some(Entry::new(Text::muted(label)).cell(value?))),
        )
    }

    /// Adds a table of [`titled`](super::Column::titled) columns, unless there are no rows.
    pub fn table<R>(
        &mut self,
        columns: &[Field<R>],
        rows: impl IntoIterator<Item = impl Borrow<R>>,
    ) -> &mut Self {
        self.add(ScreenPart::Table(NestedRows::new(columns, rows)))
    }

    /// Adds the lines that `build` draws, indented.
    pub fn indented(&mut self, build: impl FnOnce(&mut Self)) -> &mut Self {
        let mut nested = Self::default();
        build(&mut nested);
        self.add(ScreenPart::Indented(nested))
    }

    pub fn append(&mut self, other: Self) -> &mut Self {
        self.parts.extend(other.parts);
        self
    }

    fn add(&mut self, part: ScreenPart) -> &mut Self {
        self.parts.push(part);
        self
    }

    /// Lets the layout abbreviate the ids in the screen's tables.
    pub fn add_ids(&self, layout: &mut Layout) {
        for part in &self.parts {
            match part {
                ScreenPart::Table(table) => add_ids(&table.columns, &table.rows, layout),
                ScreenPart::Indented(nested) => nested.add_ids(layout),
                _ => {}
            }
        }
    }

    /// Renders the screen. The lines are escaped for a terminal, and have no line ends.
    pub fn render(&self, layout: &Layout) -> Vec<String> {
        let mut lines = self.render_with_gaps(layout);
        lines.dedup_by(|line, previous| line.is_gap() && previous.is_gap());

        let start = usize::from(lines.first().is_some_and(RenderedLine::is_gap));
        lines.pop_if(|line| line.is_gap());
        let lines = lines.into_iter().skip(start);
        lines.map(|line| line.0.unwrap_or_default()).collect()
    }

    fn render_with_gaps(&self, layout: &Layout) -> Vec<RenderedLine> {
        let width = layout.width.unwrap_or(usize::MAX);
        let mut lines = Vec::new();
        for part in &self.parts {
            let texts = match part {
                ScreenPart::Gap => {
                    lines.push(RenderedLine(None));
                    continue;
                }
                ScreenPart::Indented(nested) => {
                    let narrower = Layout {
                        width: layout.width.map(|width| width.saturating_sub(INDENT)),
                        ..layout.clone()
                    };
                    let nested = nested.render_with_gaps(&narrower);
                    lines.extend(nested.into_iter().map(RenderedLine::indent));
                    continue;
                }
                ScreenPart::Line(text) => text.render(width, layout),
                ScreenPart::Verbatim(text) => split_lines(&escape_lines(&layout.redact(text))),
                ScreenPart::Entries(entries) => entry::render(entries, layout),
                ScreenPart::Table(table) if table.rows.is_empty() => Vec::new(),
                ScreenPart::Table(NestedRows { columns, rows }) => {
                    let visible = Vec::from_iter(0..columns.len());
                    let mut rows = rows.clone();
                    for row in &mut rows {
                        layout.redact_cells(row);
                    }
                    split_lines(&render_list(columns, &visible, &rows, layout))
                }
            };
            lines.extend(texts.into_iter().map(|text| RenderedLine(Some(text))));
        }
        lines
    }
}

/// A line of output, or `None` for a gap. An empty line of a payload is not a gap.
struct RenderedLine(Option<String>);

impl RenderedLine {
    fn is_gap(&self) -> bool {
        self.0.is_none()
    }

    fn indent(self) -> Self {
        Self(self.0.map(|line| {
            let indent = if line.is_empty() { 0 } else { INDENT };
            format!("{:indent$}{line}", "")
        }))
    }
}

fn split_lines(text: &str) -> Vec<String> {
    text.lines().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests;
