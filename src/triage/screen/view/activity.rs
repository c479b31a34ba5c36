//! The pane with the charts, which only a wide terminal has room for.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Text as TextBlock;

use super::pane;
use crate::monitoring::commands::overview;
use crate::output::format::{Entry, Layout, Screen, Text, Tone};
use crate::triage::screen::board::Board;
use crate::triage::screen::model::figures::Trend;

pub fn draw(frame: &mut Frame<'_>, area: Rect, board: &Board) {
    let figures = &board.figures;
    let block = pane::text_frame("Activity", false, area, &board.layout(area.width));
    let inner = block.inner(area);
    let layout = board.layout(inner.width);

    let at_least = |is_partial| if is_partial { "+" } else { "" };
    let queues = figures.queues.iter().map(|queue| {
        let name = overview::table_label(queue.table);
        let count = format!("{}{}", queue.counts.backlog(), at_least(queue.is_partial));
        Entry::counted(count, Text::muted(name))
    });

    let mut screen = Screen::default();
    let backlog_suffix = at_least(figures.is_partial());
    add_chart(
        &mut screen,
        "Backlog",
        backlog_suffix,
        &figures.backlog,
        &layout,
    );
    screen.entries(queues).gap();
    add_chart(
        &mut screen,
        "New dead letters",
        " a minute",
        &figures.dead_letters_per_minute,
        &layout,
    );

    frame.render_widget(block, area);
    frame.render_widget(TextBlock::from(pane::screen_lines(&screen, &layout)), inner);
}

fn add_chart(screen: &mut Screen, name: &str, unit: &str, trend: &Trend, layout: &Layout) {
    let Some(latest) = trend.latest() else {
        screen.line(Text::muted(format!("{name}: not known yet")));
        return;
    };

    // The bars show the change, because a large and steady value would fill them all.
    let points = trend.tail(layout.width.unwrap_or(0));
    let lowest = points.iter().copied().min().unwrap_or(0);
    let heights: Vec<i64> = points.iter().map(|point| point - lowest).collect();

    screen
        .line(format!("{name}: {latest}{unit}"))
        .line(Text::from(layout.sparkline(&heights)).toned(Tone::Command));
    if let Some(highest) = points.iter().max().filter(|highest| **highest > lowest) {
        screen.line(Text::muted(format!("between {lowest} and {highest}")));
    }
}
