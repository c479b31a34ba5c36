//! The parts that all panes and dialogs share.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier, Style, Stylize};
use ratatui::symbols::border;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Padding};

use crate::base::text::escape_terminal;
use crate::output::format::{Layout, Screen};
use crate::output::terminal::fold_line;

const ASCII_BORDER: border::Set<'_> = border::Set {
    top_left: "+",
    top_right: "+",
    bottom_left: "+",
    bottom_right: "+",
    vertical_left: "|",
    vertical_right: "|",
    horizontal_top: "-",
    horizontal_bottom: "-",
};

/// The columns that a title leaves to the corners and the spaces around it.
const TITLE_MARGIN: u16 = 4;

/// A rounded border, which is coloured if the pane has the focus.
pub fn frame_of(title: &str, is_focused: bool, area: Rect, layout: &Layout) -> Block<'static> {
    let title = layout.ids.in_sentence(&escape_terminal(title));
    let title = layout.truncate(&title, area.width.saturating_sub(TITLE_MARGIN).into());

    let (border_style, title_style) = if is_focused {
        (Style::new().green(), Style::new().green().bold())
    } else {
        (Style::new().dim(), Style::new().not_dim().bold())
    };
    Block::bordered()
        .border_set(if layout.is_ascii {
            ASCII_BORDER
        } else {
            border::ROUNDED
        })
        .border_style(border_style)
        .title(Span::styled(format!(" {title} "), title_style))
}

/// Like [`frame_of`], with a margin for text.
pub fn text_frame(title: &str, is_focused: bool, area: Rect, layout: &Layout) -> Block<'static> {
    frame_of(title, is_focused, area, layout).padding(Padding::horizontal(1))
}

/// Adds a short text to the right end of the bottom border.
pub fn with_remark(block: Block<'static>, remark: Option<String>) -> Block<'static> {
    match remark {
        Some(remark) => block.title_bottom(Line::from(format!(" {remark} ")).right_aligned()),
        None => block,
    }
}

/// Says how many lines are out of view below, if any are.
pub fn more_below(count: usize, layout: &Layout) -> Option<String> {
    let arrow = if layout.is_ascii { "v" } else { "↓" };
    (count > 0).then(|| format!("{arrow} {count} more"))
}

pub fn more_above(count: usize, layout: &Layout) -> Option<String> {
    let arrow = if layout.is_ascii { "^" } else { "↑" };
    (count > 0).then(|| format!("{arrow} {count} more"))
}

/// Joins the parts of a title.
pub fn dotted(parts: &[&str], layout: &Layout) -> String {
    parts.join(if layout.is_ascii { " - " } else { " · " })
}

pub fn screen_lines(screen: &Screen, layout: &Layout) -> Vec<Line<'static>> {
    let width = layout.width.unwrap_or(usize::MAX);
    let lines = screen.render(layout);
    lines
        .iter()
        .flat_map(|line| fold_line(line, width))
        .collect()
}

/// The rows to show of a list that scrolls once the selection is `pivot` rows from the top.
pub fn window(selected: usize, count: usize, height: usize, pivot: usize) -> Range<usize> {
    let start = selected
        .saturating_sub(pivot)
        .min(count.saturating_sub(height));
    start..count.min(start + height)
}

/// Shows that a row is selected. Reverse video is readable in every colour scheme, and without any.
pub fn highlight(frame: &mut Frame<'_>, row: Rect, is_focused: bool) {
    let style = if is_focused {
        Style::new()
            .fg(Color::Reset)
            .add_modifier(Modifier::REVERSED)
    } else {
        Style::new()
    };
    frame.buffer_mut().set_style(row, style.bold().not_dim());
}

/// Lists keys with what they do.
pub fn key_hints(hints: &[(String, String)]) -> Line<'static> {
    let mut line = Line::default();
    for (index, (key, effect)) in hints.iter().enumerate() {
        let gap = if index == 0 { "" } else { "  " };
        line.extend([
            gap.into(),
            key.clone().cyan().bold(),
            format!(" {effect}").into(),
        ]);
    }
    line
}

pub fn hint(key: impl ToString, effect: impl ToString) -> (String, String) {
    (key.to_string(), effect.to_string())
}
