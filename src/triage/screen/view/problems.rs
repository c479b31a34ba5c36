//! The problems pane.

use ratatui::Frame;
use ratatui::layout::Rect;
use unicode_width::UnicodeWidthStr;

use super::pane;
use crate::base::duration::format_coarse;
use crate::monitoring::health::attention::ALL_CLEAR;
use crate::output::format::{Layout, Mark, Tone};
use crate::output::terminal::parse_styles;
use crate::triage::screen::board::{Board, Pane, ProblemRow};
use crate::triage::screen::model::problem::{ProblemFigure, ProblemId, ProblemStanding};

/// The columns of a row other than its label and figure: the pointer, the mark and the spaces.
const ROW_MARGIN: usize = 5;

pub fn draw(frame: &mut Frame<'_>, area: Rect, board: &Board) {
    let layout = board.layout(area.width);
    let cursor = &board.cursor;
    let is_focused = cursor.pane == Pane::Problems && !cursor.is_in_details;

    let title = if board.filter.is_empty() {
        "Problems".to_owned()
    } else {
        format!("Problems with \"{}\"", board.filter)
    };
    let block = pane::frame_of(&title, is_focused, area, &layout);
    let inner = block.inner(area);

    let rows = &board.problems;
    let selected = rows
        .iter()
        .position(|row| Some(row.problem.id) == cursor.problem);
    // The most serious problems stay in view for as long as possible.
    let height = usize::from(inner.height);
    let window = pane::window(
        selected.unwrap_or(0),
        rows.len(),
        height,
        height.saturating_sub(1),
    );
    let remark = pane::more_below(rows.len() - window.end, &layout)
        .or_else(|| pane::more_above(window.start, &layout));
    let remark = all_clear(board).or(remark);
    frame.render_widget(pane::with_remark(block, remark), area);

    for (index, line_area) in window.zip(inner.rows()) {
        let is_selected = selected == Some(index);
        let line = format_row(
            board,
            &rows[index],
            is_selected,
            inner.width.into(),
            &layout,
        );

        frame.render_widget(parse_styles(&line), line_area);
        if is_selected {
            pane::highlight(frame, line_area, cursor.pane == Pane::Problems);
        }
    }
}

/// Says that no message is in trouble, if that is known.
fn all_clear(board: &Board) -> Option<String> {
    let mut problems = board.inventory.problems.iter();
    let is_clear = board.figures.is_complete
        && board.refresh_error.is_none()
        && !problems.any(|problem| problem.standing.needs_attention());
    let words = if board
        .inventory
        .problems
        .iter()
        .any(|problem| problem.is_postponed())
    {
        "Only postponed work is left"
    } else {
        ALL_CLEAR.trim_end_matches('.')
    };
    is_clear.then(|| words.to_owned())
}

fn format_row(
    board: &Board,
    row: &ProblemRow,
    is_selected: bool,
    width: usize,
    layout: &Layout,
) -> String {
    let problem = &row.problem;
    let (mark, tone) = match problem.standing {
        _ if problem.id == ProblemId::YourChanges => (changes_mark(board), None),
        ProblemStanding::Critical => (Some(Mark::Critical), None),
        ProblemStanding::Warning => (Some(Mark::Warning), None),
        ProblemStanding::Unknown => (Some(Mark::Unknown), None),
        ProblemStanding::Acknowledged => (Some(Mark::Bullet), Some(Tone::Muted)),
        ProblemStanding::Informational => (None, Some(Tone::Muted)),
    };
    let figure = match row.figure {
        ProblemFigure::Count(count) => count.to_string(),
        ProblemFigure::AtLeast(count) => format!("{count}+"),
        ProblemFigure::Age(age) => format_coarse(age),
        ProblemFigure::None => String::new(),
    };

    let label_width = width.saturating_sub(ROW_MARGIN + figure.width());
    let label = layout.truncate(&problem.label, label_width);
    let padding = " ".repeat(label_width.saturating_sub(label.width()));

    let pointer = if is_selected { '>' } else { ' ' };
    let mark = mark.map_or_else(|| " ".to_owned(), |mark| mark.render(layout));
    format!(
        "{pointer}{mark} {}",
        layout.paint(tone, &format!("{label}{padding} {figure}"))
    )
}

/// The mark of the latest change, so that a failure shows without opening the list.
fn changes_mark(board: &Board) -> Option<Mark> {
    Some(board.your_changes().first()?.mark)
}
