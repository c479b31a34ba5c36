//! The lines above and below the panes: the header, the notice and the footer.

use std::time::Duration;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::{Color, Style, Stylize};
use ratatui::text::{Line, Span, Text as TextBlock};
use ratatui::widgets::{Clear, Paragraph};
use unicode_width::UnicodeWidthStr;

use super::pane::{self, hint};
use crate::base::duration::format_coarse;
use crate::base::text::escape_terminal;
use crate::output::format::{Screen, Text, Tone};
use crate::triage::screen::board::{Board, FooterPrompt, Pane, TextField};
use crate::triage::screen::model::access::ChangeAccess;
use crate::triage::screen::model::action::ActionKey;
use crate::triage::screen::model::facts::KeyPreview;
use crate::triage::screen::model::item::Item;
use crate::triage::screen::model::selection::{Selection, SelectionExtent};

const MAX_NOTICE_LINES: usize = 6;

type KeyHint = (String, String);

/// The word that marks a production database, wherever it appears.
pub fn production_badge() -> Span<'static> {
    Span::styled(
        " PRODUCTION ",
        Style::new().fg(Color::Red).reversed().bold(),
    )
}

pub fn draw_header(frame: &mut Frame<'_>, area: Rect, board: &Board) {
    let layout = board.layout(area.width);
    let settings = &board.settings;
    let figures = &board.figures;
    let width = usize::from(area.width);

    let updated = match board.sample_age().as_secs() {
        0 => "updated now ".to_owned(),
        seconds => format!(
            "updated {} ago ",
            format_coarse(Duration::from_secs(seconds))
        ),
    };

    // A long name is cut, because the badges and the age of the data must always show.
    let mut target = badges(board);
    let name = format!(" {} on {}", settings.service, settings.database);
    let room = width.saturating_sub(target.width() + updated.len() + 2);
    target.spans.insert(
        0,
        (layout.truncate(&escape_terminal(&name), room) + " ").bold(),
    );

    let at_least = if figures.is_partial() { "+" } else { "" };
    let backlog = figures
        .backlog
        .latest()
        .map(|count| format!("backlog {count}{at_least}"));
    let mut parts = Vec::from_iter(backlog.as_deref());
    parts.extend([figures.instances.as_str(), &updated]);

    let room = width.saturating_sub(target.width() + 1);
    while parts.len() > 1 && pane::dotted(&parts, &layout).width() > room {
        parts.remove(0);
    }

    let status = match board.refresh_error {
        Some(_) => pane::dotted(&parts, &layout).red().bold(),
        None => pane::dotted(&parts, &layout).dim(),
    };
    frame.render_widget(Line::from(status).right_aligned(), area);
    frame.render_widget(target, area);
}

/// The environment, and how changes are made.
fn badges(board: &Board) -> Line<'static> {
    let mut badges = Line::default();
    match &board.settings.environment {
        _ if board.access.is_production => badges.push_span(production_badge()),
        Some(environment) => badges.push_span(format!("({})", escape_terminal(environment))),
        None => {}
    }

    let gap = if badges.spans.is_empty() { "" } else { " " };
    match board.access.changes {
        _ if board.settings.is_read_only => badges.push_span(format!("{gap}read-only").yellow()),
        ChangeAccess::ThroughRunner => badges.push_span(format!("{gap}as a requester").dim()),
        ChangeAccess::Direct | ChangeAccess::Denied(_) => {}
    }
    badges
}

/// The answer to the last key, or else what goes on in the background.
pub fn notice_lines(board: &Board, width: u16) -> Vec<Line<'static>> {
    let mut screen = Screen::default();
    if let Some(error) = &board.refresh_error {
        screen.line(
            Text::data(format!("Refresh failed: {error}"))
                .toned(Tone::Urgent)
                .one_line(),
        );
    }
    match (&board.notice, board.running_change()) {
        (Some(notice), _) => screen.line(Text::from(notice.text.as_str()).toned(notice.tone)),
        (None, Some(job)) => screen.line(
            Text::from(job.summarize(false).sentence)
                .toned(Tone::Command)
                .one_line(),
        ),
        (None, None) => &mut screen,
    };

    let mut lines = pane::screen_lines(&screen, &board.layout(width.saturating_sub(2)));
    lines.truncate(MAX_NOTICE_LINES);
    lines
}

pub fn draw_notice(frame: &mut Frame<'_>, area: Rect, board: &Board) {
    // Only the answer to a key in a dialog may cover the dialog.
    if board.dialog.is_none() || board.notice.is_some() {
        frame.render_widget(Clear, area);
        let lines = notice_lines(board, area.width);
        frame.render_widget(TextBlock::from(lines), area.inner(Margin::new(1, 0)));
    }
}

pub fn draw_footer(
    frame: &mut Frame<'_>,
    area: Rect,
    board: &Board,
    selection: Option<&Selection>,
) {
    let area = area.inner(Margin::new(1, 0));
    match &board.prompt {
        Some(FooterPrompt::Filter(field)) => return draw_prompt(frame, area, "/", field),
        Some(FooterPrompt::Command(field)) => return draw_prompt(frame, area, ":", field),
        None => {}
    }

    let actions = selection
        .map(|selection| action_hints(board, selection))
        .unwrap_or_default();
    let mut hints = [actions, navigation_hints(board, selection)].concat();
    let general = pane::key_hints(&[hint("?", "help"), hint("q", "quit")]);
    let room = usize::from(area.width).saturating_sub(general.width() + 2);
    while pane::key_hints(&hints).width() > room {
        hints.pop();
    }

    let mut line = pane::key_hints(&hints);
    let is_first_recommended =
        selection.is_some_and(|selection| board.recommended_key(selection).is_some());
    if is_first_recommended && !board.has_selection_just_moved() {
        // The spans are a gap, the key and its label.
        for span in line.spans.iter_mut().take(3) {
            span.style = Style::new().green().bold();
        }
    }

    frame.render_widget(line, area);
    frame.render_widget(general.right_aligned(), area);
}

fn action_hints(board: &Board, selection: &Selection) -> Vec<KeyHint> {
    if board.has_selection_just_moved() {
        return Vec::new();
    }

    let offers = board.offers(selection).into_iter();
    let mut hints: Vec<KeyHint> = offers
        .map(
            |(key, command)| match count_for_footer(board, selection, key) {
                Some(count) => hint(key.to_char(), format!("{} {count}", command.label)),
                None => hint(key.to_char(), command.label),
            },
        )
        .collect();

    if selection.single().and_then(Item::as_finding).is_some() && board.can_resolve_findings() {
        hints.push(hint(":", "resolve"));
    }
    if board.stoppable_change().is_some() {
        hints.push(hint(ActionKey::Abandon.to_char(), "stop"));
    }
    hints
}

/// How many items a key would change, if the selection is more than the row under the cursor.
fn count_for_footer(board: &Board, selection: &Selection, key: ActionKey) -> Option<u64> {
    let total = selection.count();
    if total == 1 || selection.extent == SelectionExtent::Item {
        return None;
    }

    match board.facts_about(selection)?.previews.get(&key)? {
        KeyPreview::WorksOnSome(count, _) => Some(*count),
        _ => Some(total),
    }
}

/// The keys for moving around, the most useful first.
fn navigation_hints(board: &Board, selection: Option<&Selection>) -> Vec<KeyHint> {
    let cursor = &board.cursor;
    if cursor.is_in_details {
        let size = if cursor.is_maximized {
            "restore"
        } else {
            "maximize"
        };
        return vec![hint("Esc", "back"), hint("j k", "scroll"), hint("z", size)];
    }

    let enter = match (board.list_to_open(), selection.and_then(Selection::single)) {
        _ if board.command_to_open().is_some() && selection.is_none() => Some("find"),
        _ if board.command_to_open().is_some() => Some("show"),
        _ if cursor.pane == Pane::Problems => (!board.items.is_empty()).then_some("items"),
        (Some(_), Some(Item::Group(_))) => Some("messages"),
        (Some(_), _) => Some("stream"),
        (None, _) => None,
    };
    let escape = match cursor.marks.len() {
        0 if cursor.opened.is_none() && !board.filter.is_empty() => Some("clear filter"),
        0 => cursor.opened.as_ref().map(|_| "back"),
        _ => Some("unmark"),
    };

    let mut hints = Vec::new();
    hints.extend(enter.map(|effect| hint("Enter", effect)));
    hints.extend(escape.map(|effect| hint("Esc", effect)));
    hints.extend([hint("/", "filter"), hint("Tab", "details")]);

    let item = selection.and_then(|selection| selection.items.first());
    if cursor.pane == Pane::Items
        && let Some(item) = item
    {
        hints.extend(item.combines_with(item).then(|| hint("Space", "mark")));
        hints.extend(item.id().map(|_| hint("y", "copy id")));
    }
    hints.push(hint(":", "command"));
    hints
}

fn draw_prompt(frame: &mut Frame<'_>, area: Rect, symbol: &'static str, field: &TextField) {
    frame.render_widget(symbol.cyan().bold(), area);
    let text_area = Rect {
        x: area.x + 1,
        width: area.width.saturating_sub(1),
        ..area
    };
    draw_field(frame, text_area, field, true);
}

/// Draws a line of text that scrolls to keep its cursor in view.
pub fn draw_field(frame: &mut Frame<'_>, area: Rect, field: &TextField, has_cursor: bool) {
    let input = &field.input;
    let scroll = input.visual_scroll(area.width.saturating_sub(1).into());
    let style = if field.is_suggestion {
        Style::new().reversed()
    } else {
        Style::new()
    };

    let text = Span::styled(escape_terminal(input.value()), style);
    let columns = u16::try_from(scroll).unwrap_or(u16::MAX);
    frame.render_widget(Paragraph::new(text).scroll((0, columns)), area);

    if has_cursor && !area.is_empty() {
        let column = u16::try_from(input.visual_cursor().saturating_sub(scroll)).unwrap_or(0);
        frame.set_cursor_position((area.x + column, area.y));
    }
}
