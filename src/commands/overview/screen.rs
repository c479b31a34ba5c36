//! The overview screen. It fits 80 columns and starts with what to do now, each line with its
//! command.

use anstyle::{AnsiColor, Style};
use unicode_width::UnicodeWidthStr;
use uuid::Uuid;

use crate::base::duration::coarse;
use crate::base::instant::Instant;
use crate::base::text::{counted, escape_terminal, truncate_width};
use crate::domain::check::CheckState;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::health::CheckResult;
use crate::health::attention::{automatic, needs, not_applicable, postponed, unknown};
use crate::health::vitals::ServiceVitals;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{Layout, sparkline, wrap};
use crate::store::service::partial_reads::TablePart;

/// The width to use without a terminal.
const WIDTH: usize = 80;
const INDENT: usize = 2;
/// A text that is wider than this gets its command on the next line.
const MAX_TEXT_BEFORE_COMMAND: usize = 44;

const URGENT: Style = AnsiColor::Red.on_default().bold();
const SOON: Style = AnsiColor::Yellow.on_default();
const CALM: Style = Style::new().dimmed();

/// A line under a heading.
struct SectionLine {
    style: Style,
    text: String,
    command: Option<SuggestedCommand>,
}

/// The top of the screen: what needs attention, and what is unknown.
fn top(service: &ServiceVitals, database: &str, layout: &Layout) -> OverviewScreen {
    let mut screen = OverviewScreen {
        text: String::new(),
        width: layout.width.unwrap_or(WIDTH),
        colour: layout.colour,
    };
    let needs = needs(&service.findings);
    let on_hold = postponed(service);

    let verdict = if !needs.is_empty() {
        ""
    } else if !service.is_complete() {
        ": no known problems"
    } else if on_hold.is_empty() {
        ": nothing needs attention"
    } else {
        ": some work is on hold"
    };
    screen.left_and_right(
        &format!("{} on {database}{verdict}", service.service),
        &instances(service, layout),
    );
    if let Some(standby) = service.standby()
        && standby.effective_state() == CheckState::Ok
    {
        screen.line(CALM, &standby.message);
    }

    let mut attention = Vec::from_iter(starved(service));
    for need in needs {
        let style = match need.finding.state {
            CheckState::Critical => URGENT,
            _ => SOON,
        };
        attention.push(SectionLine {
            style,
            text: need.text.to_owned(),
            command: Some(need.command),
        });
        if let Some(remedy) = need.remedy {
            attention.push(SectionLine {
                style: CALM,
                text: remedy.to_owned(),
                command: None,
            });
        }
    }
    screen.section(URGENT, "NEEDS ATTENTION", attention);
    screen.section(SOON, "UNKNOWN", without_result(unknown(&service.findings)));

    let on_hold = on_hold.into_iter().map(|item| SectionLine {
        style: Style::new(),
        text: item.text,
        command: Some(item.command),
    });
    screen.section(SOON, "ON HOLD", on_hold.collect());
    screen
}

/// The short form, for a service that is one of a fleet.
pub(super) fn brief(service: &ServiceVitals, database: &str, layout: &Layout) -> String {
    top(service, database, layout).text.replace("\n\n", "\n")
}

pub(super) fn screen(service: &ServiceVitals, database: &str, layout: &Layout) -> String {
    let mut screen = top(service, database, layout);
    screen.section(
        CALM,
        "NOT AVAILABLE IN THIS DATABASE",
        without_result(not_applicable(&service.findings)),
    );

    if let Some(automatic) = automatic(service) {
        screen.text.push('\n');
        for line in wrap(&format!("No action needed: {automatic}."), screen.width) {
            screen.line(CALM, &line);
        }
    }

    // The problems must not scroll away, so leave out the figures if the prompt would not fit below
    // them.
    let is_partial = !service.parts.is_empty();
    let lines_below = if is_partial { 2 } else { 1 };
    let room = layout
        .height
        .unwrap_or(usize::MAX)
        .saturating_sub(lines_below);
    for figures in [OverviewScreen::tables, OverviewScreen::dead_letter_chart] {
        let end = screen.text.len();
        figures(&mut screen, service, layout);
        if screen.text.lines().count() > room {
            screen.text.truncate(end);
            break;
        }
    }

    if is_partial {
        screen.line(
            SOON,
            "counts are partial and may be too low; use --thorough to count everything",
        );
    }

    screen.text
}

/// The message that starves the inbox, but only once the `oldest` check also reports a long wait.
pub(super) fn starving_row(service: &ServiceVitals) -> Option<Uuid> {
    let starving_row = *service.circumstances.as_ref()?.starving_rows.first()?;
    needs(&service.findings)
        .iter()
        .any(|need| need.finding.name == "oldest")
        .then_some(starving_row)
}

fn starved(service: &ServiceVitals) -> Option<SectionLine> {
    let promote = command!("promote {} --table inbox", starving_row(service)?);
    let text =
        "the inbox is stuck behind a message with no stream; dead-letter it to unblock the inbox";
    Some(SectionLine {
        style: URGENT,
        text: text.to_owned(),
        command: Some(promote.for_service(service.service.as_str())),
    })
}

pub(in crate::commands) fn live_instances(service: &ServiceVitals) -> String {
    let Some((live, gone)) = service.instances() else {
        return "instances unknown".to_owned();
    };

    let live = counted(live, "live instance", "live instances");
    if gone > 0 {
        format!("{live}, {gone} gone")
    } else {
        live
    }
}

fn instances(service: &ServiceVitals, layout: &Layout) -> String {
    let mut text = live_instances(service);
    if service.instances().is_some()
        && let Some(last) = service.last_heartbeat()
    {
        text.push_str(&format!(", last heartbeat {}", last.ago(layout.now)));
    }
    text
}

/// Lists the checks that have no result. Checks with the same message share a line.
fn without_result<'f>(findings: impl Iterator<Item = &'f CheckResult>) -> Vec<SectionLine> {
    let mut lines: Vec<(&CheckResult, Vec<&str>)> = Vec::new();
    for finding in findings {
        match lines
            .iter_mut()
            .find(|(other, _)| other.message == finding.message)
        {
            Some((_, names)) => names.push(finding.name),
            None => lines.push((finding, vec![finding.name])),
        }
    }

    let line = |(finding, names): (&CheckResult, Vec<&str>)| SectionLine {
        style: Style::new(),
        text: format!("{}: {}", names.join(", "), finding.message),
        command: Some(
            SuggestedCommand::new(&finding.command).for_service(finding.service.as_str()),
        ),
    };
    lines.into_iter().map(line).collect()
}

struct OverviewScreen {
    text: String,
    width: usize,
    colour: bool,
}

impl OverviewScreen {
    fn line(&mut self, style: Style, text: &str) {
        self.styled(style, text.trim_end(), "");
    }

    /// Writes a line of styled `text` followed by unstyled `rest`.
    fn styled(&mut self, style: Style, text: &str, rest: &str) {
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
    fn left_and_right(&mut self, left: &str, right: &str) {
        let room = self
            .width
            .min(WIDTH)
            .checked_sub(left.width() + right.width())
            .filter(|room| *room > 1);

        match room {
            Some(room) => self.line(
                Style::new().bold(),
                &format!("{left}{}{right}", " ".repeat(room)),
            ),
            None => {
                self.line(Style::new().bold(), left);
                self.line(Style::new(), right);
            }
        }
    }

    /// Writes a section. Commands go in a column beside their texts, or below them if there is no
    /// room.
    fn section(&mut self, style: Style, title: &str, lines: Vec<SectionLine>) {
        if lines.is_empty() {
            return;
        }

        // Only the first section is set apart, to save lines.
        if !self.text.contains("\n\n") {
            self.text.push('\n');
        }

        self.line(style, title);
        let indent = " ".repeat(INDENT);
        let short = lines
            .iter()
            .map(|line| line.text.width())
            .filter(|width| *width <= MAX_TEXT_BEFORE_COMMAND);
        let column = short.max().unwrap_or_default() + 2;

        for line in &lines {
            let SectionLine { style, text, .. } = line;
            let command = line
                .command
                .as_ref()
                .map(SuggestedCommand::line)
                .unwrap_or_default();
            // A command that is too long for the column moves left, as far as the text allows.
            let start = column.min(self.width.saturating_sub(INDENT + command.width()));
            if let Some(gap) = start.checked_sub(text.width()).filter(|gap| *gap > 1) {
                let rest = format!("{}{command}", " ".repeat(gap));
                self.styled(*style, &format!("{indent}{text}"), rest.trim_end());
                continue;
            }

            for part in wrap(text, self.width.saturating_sub(INDENT)) {
                self.line(*style, &format!("{indent}{part}"));
            }

            if !command.is_empty() {
                self.line(Style::new(), &format!("{indent}{indent}{command}"));
            }
        }
    }

    fn tables(&mut self, service: &ServiceVitals, layout: &Layout) {
        let lines = table(service, layout.now);
        let Some((heading, rows)) = lines.split_first() else {
            return;
        };

        self.text.push('\n');
        self.line(CALM, heading);
        for row in rows {
            self.line(Style::new(), row);
        }
    }

    fn dead_letter_chart(&mut self, service: &ServiceVitals, layout: &Layout) {
        let Some(totals) = &service.dead_letters else {
            return;
        };

        let hours = totals.by_hour();
        let peak = hours.into_iter().max().unwrap_or_default();
        let last = totals
            .last()
            .map(|last| format!("last: {}", last.ago(layout.now)));
        let text = match (peak, last) {
            (_, None) => "No dead letters".to_owned(),
            (0, Some(last)) => format!("No dead letters in the last 24h ({last})"),
            // Draw no chart, because the hours that were not read would look quiet.
            (_, Some(last)) if service.parts.contains(&TablePart::DeadLetters) => {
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
        self.line(Style::new(), &truncate_width(&text, self.width));
    }
}

const HEADINGS: [&str; 6] = [
    "waiting", "running", "retrying", "parked", "failing", "oldest",
];

/// The lines of the table of work rows, the heading first.
pub(in crate::commands) fn table(service: &ServiceVitals, now: Instant) -> Vec<String> {
    if service.states.is_none() {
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
    let is_partial = table == WorkTable::Outbox && service.parts.contains(&TablePart::Outbox);
    let more = if is_partial { "+" } else { "" };
    let count = |count: Option<i64>| format!("{}{more}", count.unwrap_or_default());

    let age = service
        .oldest_waiting(table)
        .and_then(|oldest| now.since(oldest));
    let oldest = match age {
        Some(age) => format!("{}{more}", coarse(age)),
        None if is_partial => "?".to_owned(),
        None => "-".to_owned(),
    };

    [
        count(service.rows(table, WorkState::Waiting)),
        count(service.rows(table, WorkState::Leased)),
        count(service.rows(table, WorkState::Retrying)),
        count(service.rows(table, WorkState::Parked)),
        count(service.poison(table)),
        oldest,
    ]
}
