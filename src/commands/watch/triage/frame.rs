//! Draws the screen. It depends only on the [`Board`], and says everything in words, so it works
//! without colour.

use std::time::Duration;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::{Color, Style, Stylize};
use ratatui::text::{Line as Text, Span};
use ratatui::widgets::{Block, Borders, Paragraph};
use unicode_width::UnicodeWidthStr;

use super::board::{Board, InputMode, is_read_only};
use super::keys::BINDINGS;
use super::page::{PageLine, TriagePage};
use super::row::{ListBand, RowDetails, TriageRow};
use crate::base::duration::coarse;
use crate::base::instant::Instant;
use crate::base::text::{escape_terminal, truncate_width};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::program;
use crate::output::format::{sparkline, wrap};

/// From this height on, the screen has room for the table of work rows and for more rows in each
/// section.
const TALL: u16 = 36;
/// From this width on, rows show their extra facts.
const WIDE: u16 = 110;
/// The maximum number of bars in a chart.
const CHART_BARS: usize = 16;

const NAVIGATION: [(&str, &str); 8] = [
    (
        "j k g G",
        "move down, up, to the top, to the bottom (or use the arrow keys)",
    ),
    ("Enter", "open a row, or expand a heading"),
    ("Esc", "clear the marks or the filter, or go back"),
    ("Space", "mark a row; on a heading, mark all its rows"),
    ("Tab", "scroll the details"),
    ("/", "filter the rows"),
    (":", "edit the row's command, or type your own"),
    ("q", "quit and print the log"),
];

/// How many rows a section shows on a terminal of this height.
pub fn preview(height: u16) -> usize {
    if height < TALL { 2 } else { 3 }
}

/// Returns how many lines of the details don't fit. `age` is the time since the last sample.
pub fn draw(frame: &mut Frame<'_>, board: &Board, age: Duration) -> usize {
    let area = frame.area();
    let table = if area.height >= TALL {
        board.vitals.table.as_slice()
    } else {
        &[]
    };
    let footer = footer(board, usize::from(area.width));
    let height = |lines: usize| Constraint::Length(u16::try_from(lines).unwrap_or(u16::MAX));
    let trouble_lines = if board.last_error.is_some() { 1 } else { 0 };
    let [top, trouble, list, figures, details, bottom] = area.layout(&Layout::vertical([
        height(1),
        height(trouble_lines),
        Constraint::Fill(3),
        height(table.len() + 1),
        Constraint::Fill(2),
        height(footer.len()),
    ]));
    frame.render_widget(header(board, age, top.width), top);

    if let Some(error) = &board.last_error {
        frame.render_widget(
            plain(&format!("Refresh failed: {error}")).red().bold(),
            trouble,
        );
    }

    let (explanation, hidden_details) = explanation(board, details);
    if board.mode == InputMode::Help {
        frame.render_widget(Paragraph::new(help()), list.union(details));
    } else {
        frame.render_widget(Paragraph::new(rows(board, list)), list);
        let lines = table.iter().map(|line| plain(line)).chain([trend(board)]);
        frame.render_widget(Paragraph::new(lines.collect::<Vec<_>>()).dim(), figures);
        frame.render_widget(explanation, details);
    }

    frame.render_widget(Paragraph::new(footer), bottom);
    if let Some(prompt) = prompt(board)
        && !bottom.is_empty()
    {
        let (_, column) = input_line(board, &prompt, usize::from(bottom.width));
        frame.set_cursor_position((
            u16::try_from(column).unwrap_or_default(),
            bottom.bottom() - 1,
        ));
    }

    hidden_details
}

/// Text that may come from the database.
fn plain(text: &str) -> Text<'static> {
    Text::raw(escape_terminal(text).into_owned())
}

/// Fills a line with two texts, and truncates the left one if they don't fit.
fn left_and_right(left: &str, right: &str, width: u16) -> String {
    let left = escape_terminal(left);
    let right = escape_terminal(right);
    let width = usize::from(width);
    let gap = if right.is_empty() { 0 } else { 1 };
    let left = truncate_width(&left, width.saturating_sub(right.width() + gap));

    let padding = width.saturating_sub(left.width() + right.width());
    format!("{left}{:padding$}{right}", "")
}

fn header(board: &Board, age: Duration, width: u16) -> Text<'static> {
    let title = format!(
        "{}{}",
        board.title,
        if board.read_only { ", read-only" } else { "" }
    );
    let age = match age.as_secs() {
        0 => "updated just now".to_owned(),
        seconds => format!("updated {} ago", coarse(Duration::from_secs(seconds))),
    };
    let both = format!("{}, {age}", board.vitals.instances);
    let right = if title.width() + both.width() < usize::from(width) {
        both
    } else {
        age
    };
    let style = if board.is_production {
        Style::new().red()
    } else {
        Style::new()
    };

    Text::styled(left_and_right(&title, &right, width), style.bold())
}

/// The part of the list around the selection.
fn rows(board: &Board, area: Rect) -> Vec<Text<'static>> {
    let page = board.page();
    let lines = page.lines();
    let mut texts = Vec::new();
    let mut selected = 0;
    let mut band = None;
    let has_problems = page
        .sections
        .iter()
        .any(|section| matches!(section.band, ListBand::Attention | ListBand::Opened));

    if !has_problems {
        let text = if board.vitals.is_complete {
            "Nothing needs attention."
        } else {
            "No known problems."
        };
        texts.push(plain(text).green());
    }

    if lines.is_empty() && !page.filter().is_empty() {
        texts.push(plain("No rows match the filter."));
    }

    for (index, line) in lines.iter().enumerate() {
        if band != Some(line.section.band) {
            band = Some(line.section.band);
            texts.extend(title(line.section.band));
        }

        let is_selected = index == page.position(&lines);
        if is_selected {
            selected = texts.len();
        }

        // The shown lines include the heading.
        let shown = lines
            .iter()
            .filter(|other| std::ptr::eq(other.section, line.section))
            .count();
        let folded = page.count(line.section) + 1 - shown;
        texts.push(row(
            *line,
            is_selected,
            folded,
            board.vitals.now,
            area.width,
        ));
    }

    scroll_to(selected, texts, usize::from(area.height))
}

/// The `height` lines around line `selected`. The last one says if more follow.
fn scroll_to(selected: usize, texts: Vec<Text<'static>>, height: usize) -> Vec<Text<'static>> {
    let top = selected
        .saturating_sub(height / 2)
        .min(texts.len().saturating_sub(height));
    let below = texts.len().saturating_sub(top + height);

    let mut visible: Vec<Text<'_>> = texts.into_iter().skip(top).take(height).collect();
    if below > 0
        && height > 2
        && let Some(last) = visible.last_mut()
    {
        *last = plain(&format!("  ↓ {} more lines", below + 1)).dim();
    }
    visible
}

fn title(band: ListBand) -> Option<Text<'static>> {
    Some(match band {
        ListBand::Attention => plain("NEEDS ATTENTION").red().bold(),
        ListBand::Unknown => plain("UNKNOWN").yellow(),
        ListBand::InProgress => plain("OPERATIONS").yellow(),
        ListBand::OnHold => plain("ON HOLD").yellow(),
        ListBand::Automatic => plain("NO ACTION NEEDED").dim(),
        ListBand::Log => plain("LOG").dim(),
        ListBand::Opened => return None,
    })
}

/// `folded` is the number of rows of the section that are not shown.
fn row(
    line: PageLine<'_>,
    is_selected: bool,
    folded: usize,
    now: Instant,
    width: u16,
) -> Text<'static> {
    let row = line.row();
    let section = line.section;
    let cursor = if is_selected { '>' } else { ' ' };
    let indent = match line.row {
        None => "",
        Some(row) if row.marked => "* ",
        Some(_) => "  ",
    };
    let left = format!("{cursor} {indent}{}", row.text);
    let right = match line.row {
        _ if row.gone => "no longer listed".to_owned(),
        None if section.is_loading() => "loading…".to_owned(),
        None if folded > 0 => format!("Enter shows {folded} more"),
        _ => facts(row, now, width),
    };

    let style = match (line.row, section.band) {
        _ if row.gone => Style::new().dim(),
        (None, ListBand::Attention) if section.critical => Style::new().fg(Color::Red),
        (None, ListBand::Attention) => Style::new().fg(Color::Yellow),
        (None, ListBand::Opened) => Style::new().bold(),
        (_, ListBand::Automatic) => Style::new().dim(),
        _ => Style::new(),
    };

    Text::styled(
        left_and_right(&left, &right, width),
        if is_selected { style.reversed() } else { style },
    )
}

/// The right edge of a row.
fn facts(row: &TriageRow, now: Instant, width: u16) -> String {
    let mut parts = Vec::new();
    if width >= WIDE {
        parts.push(row.extra.clone());
    }
    parts.push(row.facts.clone());
    if let Some(age) = row.at.and_then(|at| now.since(at)) {
        parts.push(format!("{:>7}", coarse(age)));
    }

    parts.retain(|part| !part.is_empty());
    parts.join("  ")
}

fn trend(board: &Board) -> Text<'static> {
    let trend = &board.vitals.trend;
    let backlog: Vec<i64> = trend.iter().map(|(backlog, _)| *backlog).collect();
    let rates: Vec<i64> = trend.iter().filter_map(|(_, rate)| *rate).collect();

    let mut charts = Vec::new();
    charts.extend(chart("Backlog", &backlog, ""));
    charts.extend(chart("New dead letters", &rates, "/min"));
    plain(&charts.join("   "))
}

/// Each bar is the peak of a group of samples, so that the chart covers the whole history.
fn chart(label: &str, values: &[i64], unit: &str) -> Option<String> {
    let latest = values.last()?;
    let peaks: Vec<i64> = values
        .rchunks(values.len().div_ceil(CHART_BARS))
        .rev()
        .map(|group| group.iter().copied().max().unwrap_or_default())
        .collect();
    Some(format!("{label} {latest}{unit} {}", sparkline(&peaks)))
}

/// The details of the selected row, and how many of their lines don't fit.
fn explanation(board: &Board, Rect { width, height, .. }: Rect) -> (Paragraph<'static>, usize) {
    let page = board.page();
    let Some(row) = page.selection().map(PageLine::row) else {
        return Default::default();
    };

    let lines = match (&row.details, &board.report) {
        _ if row.gone => vec!["This row is no longer listed. Select another one.".to_owned()],
        (RowDetails::Text(lines), _) => lines
            .iter()
            .cloned()
            .chain(key_hints(board, page))
            .collect(),
        (details, Some((read, lines))) if details == read => lines.clone(),
        _ => vec!["Loading…".to_owned()],
    };
    let escaped: Vec<_> = lines.iter().map(|line| escape_terminal(line)).collect();

    // Unlike `wrap`, this also splits long commands and ids, which would otherwise be cut off.
    let wrapping =
        textwrap::Options::new(width.into()).word_splitter(textwrap::WordSplitter::NoHyphenation);
    let lines: Vec<_> = escaped
        .iter()
        .flat_map(|line| textwrap::wrap(line, &wrapping))
        .collect();

    // The border takes one line.
    let hidden = (lines.len() + 1).saturating_sub(height.into());
    let title = row
        .details
        .command()
        .map(|command| format!("─ {} {command} ", program()))
        .unwrap_or_default();
    let (top, style) = match board.mode {
        InputMode::Details(top) => (top.min(hidden), Style::new().bold()),
        _ => (0, Style::new().dim()),
    };
    let title = truncate_width(&escape_terminal(&title), usize::from(width)).into_owned();
    let hint = match board.mode {
        InputMode::Details(_) => " j/k scroll, Tab go back ",
        _ if hidden > 0 => " Tab for more ",
        _ => "",
    };

    let block = Block::new()
        .borders(Borders::TOP)
        .border_style(style)
        .title(Span::styled(title, style))
        .title(Text::styled(hint, style).right_aligned());
    let shown: Vec<Text<'_>> = lines
        .into_iter()
        .skip(top)
        .map(|line| Text::raw(line.into_owned()))
        .collect();

    (Paragraph::new(shown).block(block), hidden)
}

/// Says what the keys do on a heading, where they act on all of its rows.
fn key_hints(board: &Board, page: &TriagePage) -> Vec<String> {
    let chosen = page.chosen();
    if !chosen.is_heading || board.read_only {
        return Vec::new();
    }

    let mut lines = Vec::new();
    // Acknowledging and undoing don't act on the rows.
    let acts_on_rows = chosen.offers().any(|(key, _)| !matches!(key, 'a' | 'u'));
    if chosen.targets.len() > 1 && acts_on_rows {
        lines.push("Select a row below, or act on all of them:".to_owned());
    }
    for (key, offer) in chosen.offers() {
        lines.push(format!("{key}  {}", offer.description()));
    }
    lines
}

fn help() -> Vec<Text<'static>> {
    let commands = BINDINGS
        .iter()
        .map(|binding| (binding.key.to_string(), binding.help));
    let keys = NAVIGATION
        .iter()
        .map(|(key, what)| ((*key).to_owned(), *what))
        .chain(commands);
    let keys = keys.map(|(key, what)| Text::from(vec![format!("{key:>8}  ").bold(), what.into()]));
    let safety = "Each key runs the regular command, with a preview and a confirmation prompt.";

    keys.chain([Text::default(), plain(safety)]).collect()
}

fn prompt(board: &Board) -> Option<String> {
    match &board.mode {
        InputMode::Filter => Some("/".to_owned()),
        InputMode::Command => Some(format!(": {} ", program())),
        InputMode::Reason(_) if board.reason.is_empty() => Some("Reason: ".to_owned()),
        InputMode::Reason(_) => Some(format!("Reason [{}]: ", truncate_width(&board.reason, 30))),
        InputMode::List | InputMode::Details(_) | InputMode::Help => None,
    }
}

/// The line with the prompt and the visible part of the input, and the column of the cursor.
fn input_line(board: &Board, prompt: &str, width: usize) -> (Text<'static>, usize) {
    let hidden = board
        .input
        .visual_scroll(width.saturating_sub(prompt.width() + 1).max(1));
    let visible: String = board.input.value().chars().skip(hidden).collect();

    (
        plain(&format!("{prompt}{visible}")),
        prompt.width() + board.input.visual_cursor().saturating_sub(hidden),
    )
}

fn footer(board: &Board, width: usize) -> Vec<Text<'static>> {
    let notice = board
        .notice
        .iter()
        .flat_map(|notice| wrap(notice, width))
        .take(2);
    let mut lines: Vec<Text<'_>> = notice.map(|line| plain(&line).yellow().bold()).collect();
    if let InputMode::Reason(words) = &board.mode {
        if words.iter().any(|word| word == "--ack") {
            lines.push(
                plain("This acknowledges every row under the heading. It doesn't fix them.")
                    .yellow(),
            );
        }

        let words: Vec<String> = words.iter().map(|word| quote_argument(word)).collect();
        let command = format!("$ {} {}", program(), words.join(" "));
        lines.push(plain(&truncate_width(&command, width)).bold());
    }

    let last_line = match prompt(board) {
        Some(prompt) => input_line(board, &prompt, width).0,
        None => key_bar(board, width),
    };
    lines.push(last_line);
    lines
}

/// As many of the available keys as fit, always followed by those for help and quitting.
fn key_bar(board: &Board, width: usize) -> Text<'static> {
    let mut keys = available_keys(board);
    let always =
        [("?", "help"), ("q", "quit")].map(|(key, what)| (key.to_owned(), what.to_owned()));
    let length = |keys: &[(String, String)]| -> usize {
        keys.iter()
            .map(|(key, what)| key.width() + what.width() + 3)
            .sum()
    };
    while !keys.is_empty() && length(&keys) + length(&always) > width + 2 {
        keys.pop();
    }

    keys.into_iter()
        .chain(always)
        .flat_map(|(key, what)| [key.bold(), format!(" {}  ", escape_terminal(&what)).into()])
        .collect()
}

/// The keys and their labels, most important first.
fn available_keys(board: &Board) -> Vec<(String, String)> {
    let page = board.page();
    let mut keys = Vec::new();
    let mut add = |key: &str, what: &str| keys.push((key.to_owned(), what.to_owned()));

    for (key, offer) in board.chosen().offers() {
        if !board.read_only || is_read_only(&offer.command) {
            add(&key.to_string(), offer.label);
        }
    }

    let marked = page.marked().len();
    if marked > 0 {
        add("Esc", &format!("unmark {marked}"));
    } else if !page.filter().is_empty() {
        add("Esc", &format!("clear /{}", page.filter()));
    } else if !board.opened.is_empty() {
        add("Esc", "back");
    }

    if page
        .selection()
        .is_some_and(|line| line.row().opens.is_some())
    {
        add("Enter", "open");
    }
    add("Tab", "details");
    add("Space", "mark");
    add("/", "filter");
    add(":", "command");
    keys
}
