//! Draws the board.
//!
//! Text is built from the same [`Screen`](crate::output::format::Screen) parts and table cells as
//! the commands' output, so it has the same words, colours and short ids.

mod activity;
mod bars;
mod details;
mod dialog;
mod geometry;
mod help;
mod items;
mod pane;
mod problems;
mod summary;
mod tables;

use ratatui::Frame;

pub use self::details::{details_overflow, group_name};
pub use self::dialog::{dialog_overflow, dialog_text_width};
use self::geometry::Geometry;
pub use self::summary::exit_summary;
use super::board::Board;

pub fn draw(frame: &mut Frame<'_>, board: &Board) {
    let geometry = Geometry::new(frame.area(), board);
    let selection = board.selection();

    bars::draw_header(frame, geometry.header, board);
    problems::draw(frame, geometry.problems, board);
    items::draw(frame, geometry.items, board);
    details::draw(frame, geometry.details, board, selection.as_ref());
    activity::draw(frame, geometry.activity, board);

    if let Some(dialog) = &board.dialog {
        dialog::draw(frame, board, dialog);
    } else {
        bars::draw_footer(frame, geometry.footer, board, selection.as_ref());
    }
    bars::draw_notice(frame, geometry.notice, board);
}
