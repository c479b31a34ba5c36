//! Draws the [`Board`]. Colour never carries information of its own, so the screen also works in
//! monochrome.

use std::time::Duration;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::{Color, Style, Stylize};
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Borders, Paragraph};
use unicode_width::UnicodeWidthStr;

use super::board::{Board, InputMode, is_read_only};
use super::keys::BINDINGS;
use super::page::{PageLine, TriagePage};
use super::row::{ListBand, RowDetails, TriageRow};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::text::{escape_terminal, truncate_width};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::program_name;
use crate::output::format::{sparkline, wrap};

/// From this height on, the screen has room for the table of work rows and for more rows in each
/// section.
const MIN_TALL_HEIGHT: u16 = 36;
/// From this width on, rows show their extra facts.
const MIN_WIDE_WIDTH: u16 = 110;
/// The maximum number of bars in a chart.
const CHART_BARS: usize = 16;
/// The maximum width of the previous reason in the reason prompt.
const MAX_REASON_WIDTH: usize = 30;
/// The maximum number of lines of a notice in the footer.
const MAX_NOTICE_LINES: usize = 2;

const NAVIGATION_KEYS: [(&str, &str); 8] = [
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

/// Returns how many rows a collapsed section shows on a terminal of this height.
pub fn collapsed_row_count(height: u16) -> usize {
    if height < MIN_TALL_HEIGHT { 2 } else { 3 }
}

/// Draws the board, and returns how many lines of the details don't fit. `age` is the time since
/// the last sample.
pub fn draw(frame: &mut Frame<'_>, board: &Board, age: Duration) -> usize {
    let area = frame.area();
    let table = if area.height >= MIN_TALL_HEIGHT {
        board.figures.table.as_slice()
    } else {
        &[]
    };
    let footer = render_footer(board, usize::from(area.width));
    let height = |lines: usize| Constraint::Length(u16::try_from(lines).unwrap_or(u16::MAX));
    let error_height = if board.last_error.is_some() { 1 } else { 0 };
    let [
        header_area,
        error_area,
        list_area,
        figures_area,
        details_area,
        footer_area,
    ] = area.layout(&Layout::vertical([
        height(1),
        height(error_height),
        Constraint::Fill(3),
        height(table.len() + 1),
        Constraint::Fill(2),
        height(footer.len()),
    ]));
    frame.render_widget(render_header(board, age, header_area.width), header_area);

    if let Some(error) = &board.last_error {
        frame.render_widget(
            escaped_line(&format!("Refresh failed: {error}"))
                .red()
                .bold(),
            error_area,
        );
    }

    let (details, hidden_details) = render_details(board, details_area);
    if board.mode == InputMode::Help {
        frame.render_widget(Paragraph::new(render_help()), list_area.union(details_area));
    } else {
        frame.render_widget(Paragraph::new(render_list(board, list_area)), list_area);
        let lines = table
            .iter()
            .map(|line| escaped_line(line))
            .chain([render_trend(board)]);
        frame.render_widget(
            Paragraph::new(lines.collect::<Vec<_>>()).dim(),
            figures_area,
        );
        frame.render_widget(details, details_area);
    }

    frame.render_widget(Paragraph::new(footer), footer_area);
    if let Some(prompt) = prompt_text(board)
        && !footer_area.is_empty()
    {
        let (_, column) = render_input(board, &prompt, usize::from(footer_area.width));
        frame.set_cursor_position((
            u16::try_from(column).unwrap_or_default(),
            footer_area.bottom() - 1,
        ));
    }

    hidden_details
}

/// Creates a line with control characters escaped, because the text may come from the database.
fn escaped_line(text: &str) -> Line<'static> {
    Line::raw(escape_terminal(text).into_owned())
}

/// Aligns one text to each edge of a line, and truncates the left one if they don't fit.
fn justify(left: &str, right: &str, width: u16) -> String {
    let left = escape_terminal(left);
    let right = escape_terminal(right);
    let width = usize::from(width);
    let gap = if right.is_empty() { 0 } else { 1 };
    let left = truncate_width(&left, width.saturating_sub(right.width() + gap));

    let padding = width.saturating_sub(left.width() + right.width());
    format!("{left}{:padding$}{right}", "")
}

fn render_header(board: &Board, age: Duration, width: u16) -> Line<'static> {
    let title = format!(
        "{}{}",
        board.title,
        if board.read_only { ", read-only" } else { "" }
    );
    let age = match age.as_secs() {
        0 => "updated just now".to_owned(),
        seconds => format!(
            "updated {} ago",
            format_coarse(Duration::from_secs(seconds))
        ),
    };
    let instances_and_age = format!("{}, {age}", board.figures.instances);
    let right = if title.width() + instances_and_age.width() < usize::from(width) {
        instances_and_age
    } else {
        age
    };
    let style = if board.is_production {
        Style::new().red()
    } else {
        Style::new()
    };

    Line::styled(justify(&title, &right, width), style.bold())
}

/// Renders the part of the list around the selection.
fn render_list(board: &Board, area: Rect) -> Vec<Line<'static>> {
    let page = board.page();
    let lines = page.lines();
    let mut rendered = Vec::new();
    let mut selected_index = 0;
    let mut band = None;
    let has_problems = page
        .sections
        .iter()
        .any(|section| matches!(section.band, ListBand::Attention | ListBand::Opened));

    if !has_problems {
        let text = if board.figures.is_complete {
            "Nothing needs attention."
        } else {
            "No known problems."
        };
        rendered.push(escaped_line(text).green());
    }

    if lines.is_empty() && !page.filter().is_empty() {
        rendered.push(escaped_line("No rows match the filter."));
    }

    for (index, line) in lines.iter().enumerate() {
        if band != Some(line.section.band) {
            band = Some(line.section.band);
            rendered.extend(render_band_title(line.section.band));
        }

        let is_selected = index == page.selected_index(&lines);
        if is_selected {
            selected_index = rendered.len();
        }

        // The shown lines include the heading.
        let shown_count = lines
            .iter()
            .filter(|other| std::ptr::eq(other.section, line.section))
            .count();
        let folded_count = page.count_filtered_rows(line.section) + 1 - shown_count;
        rendered.push(render_row(
            *line,
            is_selected,
            folded_count,
            board.figures.now,
            area.width,
        ));
    }

    scroll_to(selected_index, rendered, usize::from(area.height))
}

/// Keeps the `height` lines around the selected one. If more follow, the last line counts them.
fn scroll_to(
    selected_index: usize,
    rendered: Vec<Line<'static>>,
    height: usize,
) -> Vec<Line<'static>> {
    let top = selected_index
        .saturating_sub(height / 2)
        .min(rendered.len().saturating_sub(height));
    let below_count = rendered.len().saturating_sub(top + height);

    let mut visible: Vec<Line<'_>> = rendered.into_iter().skip(top).take(height).collect();
    if below_count > 0
        && height > 2
        && let Some(last) = visible.last_mut()
    {
        *last = escaped_line(&format!("  ↓ {} more lines", below_count + 1)).dim();
    }
    visible
}

fn render_band_title(band: ListBand) -> Option<Line<'static>> {
    Some(match band {
        ListBand::Attention => escaped_line("NEEDS ATTENTION").red().bold(),
        ListBand::Unknown => escaped_line("UNKNOWN").yellow(),
        ListBand::InProgress => escaped_line("OPERATIONS").yellow(),
        ListBand::OnHold => escaped_line("ON HOLD").yellow(),
        ListBand::Automatic => escaped_line("NO ACTION NEEDED").dim(),
        ListBand::Log => escaped_line("LOG").dim(),
        ListBand::Opened => return None,
    })
}

/// Renders a row or heading. `folded_count` is the number of the section's rows that are hidden.
fn render_row(
    line: PageLine<'_>,
    is_selected: bool,
    folded_count: usize,
    now: Instant,
    width: u16,
) -> Line<'static> {
    let row = line.row();
    let section = line.section;
    let cursor = if is_selected { '>' } else { ' ' };
    let indent = match line.row {
        None => "",
        Some(row) if row.is_marked => "* ",
        Some(_) => "  ",
    };
    let left = format!("{cursor} {indent}{}", row.text);
    let right = match line.row {
        _ if row.is_gone => "no longer listed".to_owned(),
        None if section.is_loading() => "loading…".to_owned(),
        None if folded_count > 0 => format!("Enter shows {folded_count} more"),
        _ => format_facts(row, now, width),
    };

    let style = match (line.row, section.band) {
        _ if row.is_gone => Style::new().dim(),
        (None, ListBand::Attention) if section.is_critical => Style::new().fg(Color::Red),
        (None, ListBand::Attention) => Style::new().fg(Color::Yellow),
        (None, ListBand::Opened) => Style::new().bold(),
        (_, ListBand::Automatic) => Style::new().dim(),
        _ => Style::new(),
    };

    Line::styled(
        justify(&left, &right, width),
        if is_selected { style.reversed() } else { style },
    )
}

/// Formats the text at the right edge of a row.
fn format_facts(row: &TriageRow, now: Instant, width: u16) -> String {
    let mut parts = Vec::new();
    if width >= MIN_WIDE_WIDTH {
        parts.push(row.wide_facts.clone());
    }
    parts.push(row.facts.clone());
    if let Some(age) = row.at.and_then(|at| now.since(at)) {
        parts.push(format!("{:>7}", format_coarse(age)));
    }

    parts.retain(|part| !part.is_empty());
    parts.join("  ")
}

fn render_trend(board: &Board) -> Line<'static> {
    let trend = &board.figures.trend;
    let backlog: Vec<i64> = trend.iter().map(|point| point.backlog).collect();
    let rates: Vec<i64> = trend
        .iter()
        .filter_map(|point| point.dead_letters_per_minute)
        .collect();

    let mut charts = Vec::new();
    charts.extend(format_chart("Backlog", &backlog, ""));
    charts.extend(format_chart("New dead letters", &rates, "/min"));
    escaped_line(&charts.join("   "))
}

/// Formats a sparkline. Each bar is the peak of several samples, so that it covers the whole
/// history.
fn format_chart(label: &str, values: &[i64], unit: &str) -> Option<String> {
    let latest = values.last()?;
    let peaks: Vec<i64> = values
        .rchunks(values.len().div_ceil(CHART_BARS))
        .rev()
        .map(|group| group.iter().copied().max().unwrap_or_default())
        .collect();
    Some(format!("{label} {latest}{unit} {}", sparkline(&peaks)))
}

/// Renders the details of the selected row, and returns how many of their lines don't fit.
fn render_details(board: &Board, Rect { width, height, .. }: Rect) -> (Paragraph<'static>, usize) {
    let page = board.page();
    let Some(row) = page.selected_line().map(PageLine::row) else {
        return Default::default();
    };

    let lines = match (&row.details, &board.loaded_details) {
        _ if row.is_gone => vec!["This row is no longer listed. Select another one.".to_owned()],
        (RowDetails::Text(lines), _) => lines
            .iter()
            .cloned()
            .chain(key_hints(board, page))
            .collect(),
        (details, Some(loaded)) if *details == loaded.source => loaded.lines.clone(),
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
    let hidden_count = (lines.len() + 1).saturating_sub(height.into());
    let title = row
        .details
        .command()
        .map(|command| format!("─ {} {command} ", program_name()))
        .unwrap_or_default();
    let (top, style) = match board.mode {
        InputMode::Details(top) => (top.min(hidden_count), Style::new().bold()),
        _ => (0, Style::new().dim()),
    };
    let title = truncate_width(&escape_terminal(&title), usize::from(width)).into_owned();
    let hint = match board.mode {
        InputMode::Details(_) => " j/k scroll, Tab go back ",
        _ if hidden_count > 0 => " Tab for more ",
        _ => "",
    };

    let block = Block::new()
        .borders(Borders::TOP)
        .border_style(style)
        .title(Span::styled(title, style))
        .title(Line::styled(hint, style).right_aligned());
    let visible: Vec<Line<'_>> = lines
        .into_iter()
        .skip(top)
        .map(|line| Line::raw(line.into_owned()))
        .collect();

    (Paragraph::new(visible).block(block), hidden_count)
}

/// Describes the keys for a selected heading, where they act on all of its rows.
fn key_hints(board: &Board, page: &TriagePage) -> Vec<String> {
    let selection = page.key_targets();
    if !selection.is_heading || board.read_only {
        return Vec::new();
    }

    let mut lines = Vec::new();
    // Acknowledging and undoing don't act on the rows.
    let acts_on_rows = selection.offers().any(|(key, _)| !matches!(key, 'a' | 'u'));
    if selection.targets.len() > 1 && acts_on_rows {
        lines.push("Select a row below, or act on all of them:".to_owned());
    }
    for (key, offer) in selection.offers() {
        lines.push(format!("{key}  {}", offer.description()));
    }
    lines
}

fn render_help() -> Vec<Line<'static>> {
    let commands = BINDINGS
        .iter()
        .map(|binding| (binding.key.to_string(), binding.help));
    let keys = NAVIGATION_KEYS
        .iter()
        .map(|(key, label)| ((*key).to_owned(), *label))
        .chain(commands);
    let keys =
        keys.map(|(key, label)| Line::from(vec![format!("{key:>8}  ").bold(), label.into()]));
    let safety_note =
        "Each key runs the regular command, with a preview and a confirmation prompt.";

    keys.chain([Line::default(), escaped_line(safety_note)])
        .collect()
}

fn prompt_text(board: &Board) -> Option<String> {
    match &board.mode {
        InputMode::Filter => Some("/".to_owned()),
        InputMode::Command => Some(format!(": {} ", program_name())),
        InputMode::Reason(_) if board.last_reason.is_empty() => Some("Reason: ".to_owned()),
        InputMode::Reason(_) => Some(format!(
            "Reason [{}]: ",
            truncate_width(&board.last_reason, MAX_REASON_WIDTH)
        )),
        InputMode::List | InputMode::Details(_) | InputMode::Help => None,
    }
}

/// Renders the prompt and the visible part of the input, and returns the cursor's column.
fn render_input(board: &Board, prompt: &str, width: usize) -> (Line<'static>, usize) {
    let scroll_offset = board
        .input
        .visual_scroll(width.saturating_sub(prompt.width() + 1).max(1));
    let visible: String = board.input.value().chars().skip(scroll_offset).collect();

    (
        escaped_line(&format!("{prompt}{visible}")),
        prompt.width() + board.input.visual_cursor().saturating_sub(scroll_offset),
    )
}

fn render_footer(board: &Board, width: usize) -> Vec<Line<'static>> {
    let notice = board
        .notice
        .iter()
        .flat_map(|notice| wrap(notice, width))
        .take(MAX_NOTICE_LINES);
    let mut lines: Vec<Line<'_>> = notice
        .map(|line| escaped_line(&line).yellow().bold())
        .collect();
    if let InputMode::Reason(args) = &board.mode {
        if args.iter().any(|word| word == "--ack") {
            lines.push(
                escaped_line("This acknowledges every row under the heading. It doesn't fix them.")
                    .yellow(),
            );
        }

        let args: Vec<String> = args.iter().map(|word| quote_argument(word)).collect();
        let command = format!("$ {} {}", program_name(), args.join(" "));
        lines.push(escaped_line(&truncate_width(&command, width)).bold());
    }

    let last_line = match prompt_text(board) {
        Some(prompt) => {
            let (line, _cursor_column) = render_input(board, &prompt, width);
            line
        }
        None => render_key_bar(board, width),
    };
    lines.push(last_line);
    lines
}

/// Renders as many of the available keys as fit, always followed by the keys for help and quit.
fn render_key_bar(board: &Board, width: usize) -> Line<'static> {
    let mut keys = available_keys(board);
    let fixed_keys =
        [("?", "help"), ("q", "quit")].map(|(key, label)| (key.to_owned(), label.to_owned()));
    // Each key has one space before its label and two after it. The last two may be cut off.
    let total_width = |keys: &[(String, String)]| -> usize {
        keys.iter()
            .map(|(key, label)| key.width() + label.width() + 3)
            .sum()
    };
    while !keys.is_empty() && total_width(&keys) + total_width(&fixed_keys) > width + 2 {
        keys.pop();
    }

    keys.into_iter()
        .chain(fixed_keys)
        .flat_map(|(key, label)| [key.bold(), format!(" {}  ", escape_terminal(&label)).into()])
        .collect()
}

/// The keys and their labels, most important first.
fn available_keys(board: &Board) -> Vec<(String, String)> {
    let page = board.page();
    let mut keys = Vec::new();
    let mut add = |key: &str, label: &str| keys.push((key.to_owned(), label.to_owned()));

    for (key, offer) in board.key_targets().offers() {
        if !board.read_only || is_read_only(&offer.command) {
            add(&key.to_string(), offer.label);
        }
    }

    let marked_count = page.marked_lines().len();
    if marked_count > 0 {
        add("Esc", &format!("unmark {marked_count}"));
    } else if !page.filter().is_empty() {
        add("Esc", &format!("clear /{}", page.filter()));
    } else if !board.opened_pages.is_empty() {
        add("Esc", "back");
    }

    if page
        .selected_line()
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
