//! Divides the terminal among the panes. A pane that doesn't fit gets an empty area.

use ratatui::layout::{Constraint, Layout, Rect};

use super::bars;
use crate::triage::screen::board::{Board, Pane};

/// The two lines or columns of a pane's border.
pub const BORDERS: u16 = 2;
const PROBLEMS_WIDTH: u16 = 31;
const WIDE_PROBLEMS_WIDTH: u16 = 34;
const ACTIVITY_WIDTH: u16 = 34;

/// From this width on, the charts get a pane.
const WIDE_TERMINAL: u16 = 110;
/// Below this width, only the focused one of the two lists is shown.
const NARROW_TERMINAL: u16 = 70;
const MIN_LISTS_HEIGHT: u16 = 6;
const SHORT_LISTS_HEIGHT: u16 = 8;
const MIN_DETAILS_HEIGHT: u16 = 9;
const COMFORTABLE_DETAILS_HEIGHT: u16 = 14;
const TABLE_HEADING: u16 = 1;

#[derive(Default)]
pub struct Geometry {
    pub header: Rect,
    pub problems: Rect,
    pub items: Rect,
    pub details: Rect,
    pub activity: Rect,
    pub notice: Rect,
    pub footer: Rect,
}

impl Geometry {
    pub fn new(area: Rect, board: &Board) -> Self {
        let notice_height = bars::notice_lines(board, area.width).len() as u16;
        let [header, body, notice, footer] = area.layout(&Layout::vertical([
            Constraint::Length(1),
            Constraint::Fill(1),
            Constraint::Length(notice_height),
            Constraint::Length(1),
        ]));
        let mut geometry = Self {
            header,
            notice,
            footer,
            ..Self::default()
        };

        // The notice takes its lines from the details, so that the lists don't move.
        let lists_height = lists_height(body.height + notice.height, board);
        let [lists, lower] = body.layout(&Layout::vertical([
            Constraint::Length(lists_height),
            Constraint::Fill(1),
        ]));
        geometry.place_lists(lists, board.cursor.pane);

        if area.width >= WIDE_TERMINAL && !board.cursor.is_maximized {
            [geometry.details, geometry.activity] = lower.layout(&Layout::horizontal([
                Constraint::Fill(1),
                Constraint::Length(ACTIVITY_WIDTH),
            ]));
        } else {
            geometry.details = lower;
        }
        geometry
    }

    fn place_lists(&mut self, area: Rect, focused: Pane) {
        let problems_width = match (area.width, focused) {
            (WIDE_TERMINAL.., _) => WIDE_PROBLEMS_WIDTH,
            (NARROW_TERMINAL.., _) => PROBLEMS_WIDTH,
            (width, Pane::Problems) => width,
            (_, Pane::Items) => 0,
        };

        [self.problems, self.items] = area.layout(&Layout::horizontal([
            Constraint::Length(problems_width),
            Constraint::Fill(1),
        ]));
    }
}

/// The lists get half of the height, or more if the problems need it and the details can spare it.
/// On a short terminal, a list of few items leaves the rest to the details while it has the focus.
fn lists_height(available: u16, board: &Board) -> u16 {
    let cursor = &board.cursor;
    let has_room_for_both = available >= MIN_LISTS_HEIGHT + MIN_DETAILS_HEIGHT;
    if cursor.is_maximized || (cursor.is_in_details && !has_room_for_both) {
        return 0;
    }
    if !has_room_for_both {
        return available;
    }

    // A filter hides problems, and the panes should not jump while it is typed.
    let has_changes = board.jobs.iter().any(|job| job.is_change());
    let problem_count = board.inventory.problems.len() + usize::from(has_changes);
    let needed = u16::try_from(problem_count)
        .unwrap_or(u16::MAX)
        .saturating_add(BORDERS);

    let item_count = u16::try_from(board.items.len()).unwrap_or(u16::MAX);
    let for_items = item_count.saturating_add(TABLE_HEADING + BORDERS);
    let usual = needed
        .max(available / 2)
        .min(available - MIN_DETAILS_HEIGHT);
    if cursor.pane == Pane::Items && available - usual < COMFORTABLE_DETAILS_HEIGHT {
        for_items.max(SHORT_LISTS_HEIGHT).min(usual)
    } else {
        usual
    }
}
