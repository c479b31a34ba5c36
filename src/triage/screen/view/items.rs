//! The items pane, which is a table of the selected problem's items.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::Stylize;
use ratatui::text::{Line, Text as TextBlock};

use super::{pane, tables};
use crate::output::format::{Layout, Screen, Text, Tone, render_window};
use crate::output::terminal::parse_styles;
use crate::triage::screen::board::{Board, ListStatus, Pane};
use crate::triage::screen::model::item::Item;
use crate::triage::screen::model::problem::ProblemId;

pub fn draw(frame: &mut Frame<'_>, area: Rect, board: &Board) {
    let cursor = &board.cursor;
    let inner = area.inner(Margin::new(1, 1));
    let gutter_width = gutter(None, false, board, &board.settings.layout).width() as u16;
    let layout = board.layout(inner.width.saturating_sub(gutter_width + 1));
    let status = board
        .shown_list()
        .map(|source| board.inventory.status(source));

    let is_focused = cursor.pane == Pane::Items && !cursor.is_in_details;
    let block = pane::frame_of(&title(board), is_focused, area, &layout);
    if board.items.is_empty() {
        frame.render_widget(block, area);
        let lines = pane::screen_lines(&placeholder(board, status), &layout);
        frame.render_widget(TextBlock::from(lines), inner.inner(Margin::new(1, 0)));
        return;
    }

    let selected = board.focused_item_index();
    let count = board.items.len();
    let height = inner.height.saturating_sub(1).into();
    let window = pane::window(selected.unwrap_or(0), count, height, height * 2 / 3);

    let remark = match (status, selected) {
        (Some(ListStatus::Failed(_)), _) => {
            Some("outdated, because the last read failed".to_owned())
        }
        (Some(ListStatus::Incomplete), Some(index)) => {
            Some(format!("{} of the first {count}", index + 1))
        }
        (Some(ListStatus::Incomplete), None) => Some(format!("only the first {count}")),
        (_, Some(index)) => Some(format!("{} of {count}", index + 1)),
        (_, None) => pane::more_below(count - window.end, &layout),
    };
    frame.render_widget(pane::with_remark(block, remark), area);

    let table = tables::of_items(
        &board.items,
        board.shown_list(),
        inner.width.into(),
        &layout,
    );
    let indexes = std::iter::once(None).chain(window.clone().map(Some));
    let lines = render_window(&table, window, &layout);
    for ((index, line), line_area) in indexes.zip(lines).zip(inner.rows()) {
        let is_selected = index.is_some() && index == selected;
        let item = index.map(|index| &*board.items[index]);
        let mut row = gutter(item, is_selected, board, &layout);
        row.extend(parse_styles(&line));

        frame.render_widget(row, line_area);
        if is_selected {
            pane::highlight(frame, line_area, true);
        }
    }
}

/// The columns in front of a row, for its pointer and its mark.
fn gutter(item: Option<&Item>, is_selected: bool, board: &Board, layout: &Layout) -> Line<'static> {
    let mut line = Line::from(if is_selected { ">" } else { " " });
    match item {
        Some(item) if board.cursor.marks.contains(&item.key()) => {
            line.push_span("*".magenta().bold());
        }
        Some(Item::Change(change)) => line.extend(parse_styles(&change.mark.render(layout))),
        _ => line.push_span(" "),
    }

    // Every change has a mark, which must not touch its text.
    if board.cursor.problem == Some(ProblemId::YourChanges) {
        line.push_span(" ");
    }
    line
}

fn title(board: &Board) -> String {
    if let Some(opened) = &board.cursor.opened {
        return opened.title.clone();
    }

    match board.selected_problem() {
        Some(row) if row.is_filtered => format!("{} that match", row.problem.label),
        Some(row) if row.elsewhere_count > 0 => {
            format!(
                "{} ({} listed elsewhere)",
                row.problem.headline, row.elsewhere_count
            )
        }
        Some(row) if !board.items.is_empty() || row.problem.list_source().is_some() => {
            row.problem.headline.clone()
        }
        None if !board.filter.is_empty() => "No match".to_owned(),
        _ => "Queues".to_owned(),
    }
}

/// What the pane shows instead of items.
fn placeholder(board: &Board, status: Option<ListStatus<'_>>) -> Screen {
    let mut screen = Screen::default();
    let is_unmatched = board.problems.is_empty() && !board.filter.is_empty();

    match status {
        Some(ListStatus::Loading) => screen.line(Text::muted("Loading the list.")),
        Some(ListStatus::Failed(error)) => screen
            .line(Text::from("The list could not be read.").toned(Tone::Urgent))
            .line(Text::data(error)),
        Some(_) => screen.line(Text::muted("There is nothing to list.")),
        None if is_unmatched && board.inventory.is_loading() => {
            screen.line(Text::muted("Loading the lists."))
        }
        None if is_unmatched => screen
            .line("Nothing on this screen matches.")
            .gap()
            .line("Press Enter to search all messages for it with `find`."),
        None => screen.table(tables::QUEUES, &board.figures.queues),
    };
    screen
}
