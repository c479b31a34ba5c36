//! Renders the human-readable overview. It fits 80 columns and starts with the problems, each with
//! a command to run.

use anstyle::{AnsiColor, Style};
use unicode_width::UnicodeWidthStr;
use uuid::Uuid;

use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::text::{counted, escape_terminal, truncate_width};
use crate::domain::check::CheckState;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::health::CheckResult;
use crate::health::attention::{
    describe_automatic_retries, inapplicable_results, list_items, list_postponed, unknown_results,
};
use crate::health::vitals::ServiceVitals;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{Layout, sparkline, wrap};
use crate::store::service::partial_reads::TablePart;

/// The width to use without a terminal.
const DEFAULT_WIDTH: usize = 80;
const INDENT: usize = 2;
/// If a line's text is wider than this, its command goes on the next line.
const MAX_TEXT_BEFORE_COMMAND: usize = 44;

const URGENT: Style = AnsiColor::Red.on_default().bold();
const WARNING: Style = AnsiColor::Yellow.on_default();
const DIMMED: Style = Style::new().dimmed();

/// A line under a heading.
struct SectionLine {
    style: Style,
    text: String,
    command: Option<SuggestedCommand>,
}

/// Renders the top of the screen: the title, problems, unknown checks and work on hold.
fn render_top(service: &ServiceVitals, database: &str, layout: &Layout) -> OverviewScreen {
    let mut screen = OverviewScreen {
        text: String::new(),
        width: layout.width.unwrap_or(DEFAULT_WIDTH),
        colour: layout.colour,
    };
    let problems = list_items(&service.check_results);
    let on_hold = list_postponed(service);

    let verdict = if !problems.is_empty() {
        ""
    } else if !service.is_complete() {
        ": no known problems"
    } else if on_hold.is_empty() {
        ": nothing needs attention"
    } else {
        ": some work is on hold"
    };
    screen.write_left_and_right(
        &format!("{} on {database}{verdict}", service.service),
        &describe_instances(service, layout),
    );
    if let Some(standby) = service.standby_result()
        && standby.effective_state() == CheckState::Ok
    {
        screen.write_line(DIMMED, &standby.message);
    }

    let mut attention = Vec::from_iter(starved_inbox_line(service));
    for problem in problems {
        let style = match problem.result.state {
            CheckState::Critical => URGENT,
            _ => WARNING,
        };
        attention.push(SectionLine {
            style,
            text: problem.text.to_owned(),
            command: Some(problem.command),
        });
        if let Some(remedy) = problem.remedy {
            attention.push(SectionLine {
                style: DIMMED,
                text: remedy.to_owned(),
                command: None,
            });
        }
    }
    screen.write_section(URGENT, "NEEDS ATTENTION", attention);
    screen.write_section(
        WARNING,
        "UNKNOWN",
        lines_for_checks_without_result(unknown_results(&service.check_results)),
    );

    let on_hold = on_hold.into_iter().map(|item| SectionLine {
        style: Style::new(),
        text: item.text,
        command: Some(item.command),
    });
    screen.write_section(WARNING, "ON HOLD", on_hold.collect());
    screen
}

/// Renders the short form, which is used for each service of a fleet.
pub(super) fn render_brief(service: &ServiceVitals, database: &str, layout: &Layout) -> String {
    render_top(service, database, layout)
        .text
        .replace("\n\n", "\n")
}

pub(super) fn render_full(service: &ServiceVitals, database: &str, layout: &Layout) -> String {
    let mut screen = render_top(service, database, layout);
    screen.write_section(
        DIMMED,
        "NOT AVAILABLE IN THIS DATABASE",
        lines_for_checks_without_result(inapplicable_results(&service.check_results)),
    );

    if let Some(automatic) = describe_automatic_retries(service) {
        screen.text.push('\n');
        for line in wrap(&format!("No action needed: {automatic}."), screen.width) {
            screen.write_line(DIMMED, &line);
        }
    }

    // The problems must not scroll away, so leave out the figures if the prompt would not fit below
    // them.
    let is_partial = !service.partial_tables.is_empty();
    let lines_below = if is_partial { 2 } else { 1 };
    let available_lines = layout
        .height
        .unwrap_or(usize::MAX)
        .saturating_sub(lines_below);
    for write_figures in [
        OverviewScreen::write_table,
        OverviewScreen::write_dead_letter_chart,
    ] {
        let end = screen.text.len();
        write_figures(&mut screen, service, layout);
        if screen.text.lines().count() > available_lines {
            screen.text.truncate(end);
            break;
        }
    }

    if is_partial {
        screen.write_line(
            WARNING,
            "counts are partial and may be too low; use --thorough to count everything",
        );
    }

    screen.text
}

/// Returns the message that starves the inbox, but only if the `oldest` check reports a long wait.
pub(super) fn starving_row(service: &ServiceVitals) -> Option<Uuid> {
    let starving_row = *service.circumstances.as_ref()?.starving_rows.first()?;
    list_items(&service.check_results)
        .iter()
        .any(|problem| problem.result.name == "oldest")
        .then_some(starving_row)
}

fn starved_inbox_line(service: &ServiceVitals) -> Option<SectionLine> {
    let promote = command!("promote {} --table inbox", starving_row(service)?);
    let text =
        "the inbox is stuck behind a message with no stream; dead-letter it to unblock the inbox";
    Some(SectionLine {
        style: URGENT,
        text: text.to_owned(),
        command: Some(promote.for_service(service.service.as_str())),
    })
}

pub(in crate::commands) fn describe_live_instances(service: &ServiceVitals) -> String {
    let Some((live, gone)) = service.instance_counts() else {
        return "instances unknown".to_owned();
    };

    let live = counted(live, "live instance", "live instances");
    if gone > 0 {
        format!("{live}, {gone} gone")
    } else {
        live
    }
}

fn describe_instances(service: &ServiceVitals, layout: &Layout) -> String {
    let mut text = describe_live_instances(service);
    if service.instance_counts().is_some()
        && let Some(last) = service.last_heartbeat_at()
    {
        text.push_str(&format!(", last heartbeat {}", last.ago(layout.now)));
    }
    text
}

/// Lists the checks that have no result. Checks with the same message share a line.
fn lines_for_checks_without_result<'f>(
    results: impl Iterator<Item = &'f CheckResult>,
) -> Vec<SectionLine> {
    let mut lines: Vec<(&CheckResult, Vec<&str>)> = Vec::new();
    for result in results {
        match lines
            .iter_mut()
            .find(|(other, _)| other.message == result.message)
        {
            Some((_, names)) => names.push(result.name),
            None => lines.push((result, vec![result.name])),
        }
    }

    let line = |(result, names): (&CheckResult, Vec<&str>)| SectionLine {
        style: Style::new(),
        text: format!("{}: {}", names.join(", "), result.message),
        command: Some(SuggestedCommand::new(&result.command).for_service(result.service.as_str())),
    };
    lines.into_iter().map(line).collect()
}

struct OverviewScreen {
    text: String,
    width: usize,
    colour: bool,
}

impl OverviewScreen {
    fn write_line(&mut self, style: Style, text: &str) {
        self.write_styled(style, text.trim_end(), "");
    }

    /// Writes a line of styled `text` followed by unstyled `rest`.
    fn write_styled(&mut self, style: Style, text: &str, rest: &str) {
        let text = escape_terminal(text);
        let rest = escape_terminal(rest);
        if self.colour && style != Style::new() {
            self.text
                .push_str(&format!("{style}{text}{style:#}{rest}\n"));
        } else {
            self.text.push_str(&format!("{text}{rest}\n"));
        }
    }

    /// Aligns two texts left and right on one line, or stacks them if they do not fit.
    fn write_left_and_right(&mut self, left: &str, right: &str) {
        let padding = self
            .width
            .min(DEFAULT_WIDTH)
            .checked_sub(left.width() + right.width())
            .filter(|padding| *padding > 1);

        match padding {
            Some(padding) => self.write_line(
                Style::new().bold(),
                &format!("{left}{}{right}", " ".repeat(padding)),
            ),
            None => {
                self.write_line(Style::new().bold(), left);
                self.write_line(Style::new(), right);
            }
        }
    }

    /// Writes a section. Commands go in a column beside their texts, or below them if there is no
    /// room.
    fn write_section(&mut self, style: Style, title: &str, lines: Vec<SectionLine>) {
        if lines.is_empty() {
            return;
        }

        // Only the first section is set apart, to save lines.
        if !self.text.contains("\n\n") {
            self.text.push('\n');
        }

        self.write_line(style, title);
        let indent = " ".repeat(INDENT);
        let short_widths = lines
            .iter()
            .map(|line| line.text.width())
            .filter(|width| *width <= MAX_TEXT_BEFORE_COMMAND);
        let command_column = short_widths.max().unwrap_or_default() + 2;

        for line in &lines {
            let SectionLine { style, text, .. } = line;
            let command = line
                .command
                .as_ref()
                .map(SuggestedCommand::line)
                .unwrap_or_default();
            // A command that is too long for the column moves left, as far as the text allows.
            let start = command_column.min(self.width.saturating_sub(INDENT + command.width()));
            if let Some(gap) = start.checked_sub(text.width()).filter(|gap| *gap > 1) {
                let rest = format!("{}{command}", " ".repeat(gap));
                self.write_styled(*style, &format!("{indent}{text}"), rest.trim_end());
                continue;
            }

            for part in wrap(text, self.width.saturating_sub(INDENT)) {
                self.write_line(*style, &format!("{indent}{part}"));
            }

            if !command.is_empty() {
                self.write_line(Style::new(), &format!("{indent}{indent}{command}"));
            }
        }
    }

    fn write_table(&mut self, service: &ServiceVitals, layout: &Layout) {
        let lines = render_work_table(service, layout.now);
        let Some((heading, rows)) = lines.split_first() else {
            return;
        };

        self.text.push('\n');
        self.write_line(DIMMED, heading);
        for row in rows {
            self.write_line(Style::new(), row);
        }
    }

    fn write_dead_letter_chart(&mut self, service: &ServiceVitals, layout: &Layout) {
        let Some(totals) = &service.dead_letters else {
            return;
        };

        let hours = totals.by_hour();
        let peak = hours.into_iter().max().unwrap_or_default();
        let last = totals
            .newest_at()
            .map(|last| format!("last: {}", last.ago(layout.now)));
        let text = match (peak, last) {
            (_, None) => "No dead letters".to_owned(),
            (0, Some(last)) => format!("No dead letters in the last 24h ({last})"),
            // Draw no chart, because the hours that were not read would look quiet.
            (_, Some(last)) if service.partial_tables.contains(&TablePart::DeadLetters) => {
                format!(
                    "At least {} dead letters in the last 24h ({last})",
                    hours.iter().sum::<i64>()
                )
            }
            (_, Some(last)) => {
                let bars = sparkline(&hours);
                format!("Dead letters per hour, last 24h  {bars}  {last}")
            }
        };

        self.text.push('\n');
        self.write_line(Style::new(), &truncate_width(&text, self.width));
    }
}

const HEADINGS: [&str; 6] = [
    "waiting", "running", "retrying", "parked", "failing", "oldest",
];

/// Renders the table of work rows as lines, starting with the heading.
pub(in crate::commands) fn render_work_table(service: &ServiceVitals, now: Instant) -> Vec<String> {
    if service.work_counts.is_none() {
        return Vec::new();
    }

    let mut rows = vec![("", HEADINGS.map(str::to_owned))];
    for table in WorkTable::ALL {
        let name = match table {
            WorkTable::Perspective => "projections",
            _ => table.name(),
        };
        rows.push((name, table_cells(service, table, now)));
    }

    let mut widths = [0; HEADINGS.len()];
    for (_, cells) in &rows {
        for (width, cell) in widths.iter_mut().zip(cells) {
            *width = cell.len().max(*width);
        }
    }

    let mut lines = Vec::new();
    for (name, cells) in rows {
        let mut line = format!("{name:<12}");
        for (cell, width) in cells.iter().zip(widths) {
            line.push_str(&format!("  {cell:>width$}"));
        }
        lines.push(line);
    }
    lines
}

fn table_cells(
    service: &ServiceVitals,
    table: WorkTable,
    now: Instant,
) -> [String; HEADINGS.len()] {
    let is_partial =
        table == WorkTable::Outbox && service.partial_tables.contains(&TablePart::Outbox);
    let suffix = if is_partial { "+" } else { "" };
    let count = |count: Option<i64>| format!("{}{suffix}", count.unwrap_or_default());

    let age = service
        .oldest_waiting(table)
        .and_then(|oldest| now.since(oldest));
    let oldest = match age {
        Some(age) => format!("{}{suffix}", format_coarse(age)),
        None if is_partial => "?".to_owned(),
        None => "-".to_owned(),
    };

    [
        count(service.row_count(table, WorkState::Waiting)),
        count(service.row_count(table, WorkState::Leased)),
        count(service.row_count(table, WorkState::Retrying)),
        count(service.row_count(table, WorkState::Parked)),
        count(service.poison_count(table)),
        oldest,
    ]
}
