//! The overview screen. It fits 80 columns and starts with what to do now, each line with its command.

use anstyle::{AnsiColor, Style};
use unicode_width::UnicodeWidthStr;
use uuid::Uuid;

use crate::checks::Finding;
use crate::commands::needs::{needs, not_applicable, unknown};
use crate::commands::vitals::Vitals;
use crate::domain::check::State;
use crate::domain::failure_reason::FailureReason;
use crate::domain::printed::{Command, command};
use crate::domain::tables::WorkTable;
use crate::domain::tools::duration::coarse;
use crate::domain::tools::text::counted;
use crate::domain::tools::text::{escape_terminal, truncate_width};
use crate::domain::work_row::WorkState;
use crate::store::service::parts::Part;
use crate::view::{Layout, wrap};

/// The width to use without a terminal.
const WIDTH: usize = 80;
const INDENT: usize = 2;
/// A text that is wider than this gets its command on the next line.
const MAX_TEXT_BEFORE_COMMAND: usize = 44;
/// The levels of the chart of dead letters per hour.
const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

const URGENT: Style = AnsiColor::Red.on_default().bold();
const SOON: Style = AnsiColor::Yellow.on_default();
const CALM: Style = Style::new().dimmed();

/// A line under a heading.
struct Line {
    style: Style,
    text: String,
    command: Option<Command>,
}

/// The top of the screen: what needs attention, and what is unknown.
fn top(service: &Vitals, database: &str, layout: &Layout) -> Screen {
    let mut screen =
        Screen { text: String::new(), width: layout.width.unwrap_or(WIDTH), colour: layout.colour };
    let now = needs(&service.findings);
    let nothing = match (now.is_empty(), service.is_complete()) {
        (false, _) => "",
        (true, true) => ": nothing needs attention",
        (true, false) => ": no known problems",
    };
    screen
        .left_and_right(&format!("{} on {database}{nothing}", service.service), &instances(service, layout));
    if let Some(standby) = service.standby().filter(|standby| standby.counts_as() == State::Ok) {
        screen.line(CALM, &standby.message);
    }
    let style = |state: State| if state == State::Critical { URGENT } else { SOON };
    let now = now.into_iter().flat_map(|need| {
        let outage_line = outage(service).filter(|_| need.finding.name == "dead-letters");
        let (style, text) = (style(need.finding.state), need.text.to_owned());
        let remedy = need.remedy.map(|remedy| Line { style: CALM, text: remedy.to_owned(), command: None });
        [Line { style, text, command: Some(need.command) }].into_iter().chain(remedy).chain(outage_line)
    });
    screen.section(URGENT, "NEEDS ATTENTION", starved(service).into_iter().chain(now).collect());
    screen.section(SOON, "UNKNOWN", without_result(unknown(&service.findings)));
    screen
}

/// The short form, for a service that is one of a fleet.
pub(super) fn brief(service: &Vitals, database: &str, layout: &Layout) -> String {
    top(service, database, layout).text.replace("\n\n", "\n")
}

pub(in crate::commands) fn screen(service: &Vitals, database: &str, layout: &Layout) -> String {
    let mut screen = top(service, database, layout);
    screen.section(CALM, "ACKNOWLEDGED", acknowledged(service, layout));
    screen.section(CALM, "NO ACTION NEEDED", no_action_needed(service, layout));
    screen.section(CALM, "NOT AVAILABLE IN THIS DATABASE", without_result(not_applicable(&service.findings)));
    screen.tables(service, layout);
    screen.dead_letter_chart(service, layout);
    if !service.parts.is_empty() {
        screen.line(SOON, "counts are partial and may be too low; use --thorough to count everything");
    }
    screen.text
}

/// Suggests replaying dead letters with transient errors once the outage is over.
///
/// It gives no number, because judging each dead letter would take dozens of round trips. The replay shows it.
fn outage(service: &Vitals) -> Option<Line> {
    let totals = service.dead_letters.as_ref()?;
    let mut reasons = FailureReason::OF_OUTAGES.into_iter().chain([FailureReason::MAX_ATTEMPTS_EXCEEDED]);
    reasons.any(|reason| totals.undecided_of(reason) > 0).then(|| Line {
        style: SOON,
        text: "after an outage, replay transient failures".to_owned(),
        command: Some(
            command!("replay --verdict retry --status undecided --follow").of(service.service.as_str()),
        ),
    })
}

/// The message that starves the inbox, but only once the `oldest` check also reports a long wait.
pub(super) fn starving_row(service: &Vitals) -> Option<Uuid> {
    let starving_row = *service.circumstances.as_ref()?.starving_rows.first()?;
    needs(&service.findings).iter().any(|need| need.finding.name == "oldest").then_some(starving_row)
}

fn starved(service: &Vitals) -> Option<Line> {
    let promote = command!("promote {} --table inbox", starving_row(service)?);
    let text =
        "the inbox is stuck behind a message with no stream; dead-letter it to unblock the inbox".to_owned();
    Some(Line { style: URGENT, text, command: Some(promote.of(service.service.as_str())) })
}

fn instances(service: &Vitals, layout: &Layout) -> String {
    let Some((live, gone)) = service.instances() else { return "instances unknown".to_owned() };
    let mut text = if live == 1 { "1 live instance".to_owned() } else { format!("{live} live instances") };
    if gone > 0 {
        text.push_str(&format!(", {gone} gone"));
    }
    if let Some(last) = service.last_heartbeat() {
        text.push_str(&format!(", last heartbeat {}", last.ago(layout.now)));
    }
    text
}

/// Lists the checks that have no result. Checks with the same message share a line.
fn without_result<'f>(findings: impl Iterator<Item = &'f Finding>) -> Vec<Line> {
    let mut lines: Vec<(&Finding, Vec<&str>)> = Vec::new();
    for finding in findings {
        match lines.iter_mut().find(|(known, _)| known.message == finding.message) {
            Some((_, names)) => names.push(finding.name),
            None => lines.push((finding, vec![finding.name])),
        }
    }
    let line = |(finding, names): (&Finding, Vec<&str>)| Line {
        style: Style::new(),
        text: format!("{}: {}", names.join(", "), finding.message),
        command: Some(Command::new(&finding.command).of(finding.service.as_str())),
    };
    lines.into_iter().map(line).collect()
}

fn acknowledged(service: &Vitals, layout: &Layout) -> Vec<Line> {
    let lines = service.findings.iter().filter_map(|finding| {
        let (by, known) = finding.acknowledged.as_ref()?;
        let text = finding.need.as_ref().map_or(&finding.message, |need| &need.text);
        let until = known.until.relative_to(layout.now);
        Some(Line { style: CALM, text: format!("{text} ({}, expires {until})", by.actor), command: None })
    });
    lines.collect()
}

/// Lists what resolves by itself as long as the service claims work.
fn no_action_needed(service: &Vitals, layout: &Layout) -> Vec<Line> {
    let of = service.service.as_str();
    let mut lines = Vec::new();
    let mut line = |text: String, command: Command| {
        let text = if service.parts.is_empty() { text } else { format!("at least {text}") };
        lines.push(Line { style: CALM, text, command: Some(command.of(of)) });
    };
    if service.circumstances.as_ref().is_none_or(|circumstances| circumstances.standstill().is_some()) {
        return lines;
    }
    match service.survey().map_or(0, |survey| survey.streams.by_themselves()) {
        0 => {}
        1 => line("1 stream will be retried".to_owned(), command!("stream blocked")),
        count => line(format!("{count} streams will be retried"), command!("stream blocked")),
    }
    let (count, next) = service.dead_letters.as_ref().map_or((0, None), |totals| totals.coming_back());
    if count > 0 {
        let letters = counted(count, "dead letter", "dead letters");
        let next = next
            .filter(|next| *next > layout.now)
            .map(|next| format!(", starting {}", next.relative_to(layout.now)));
        line(format!("{letters} will be retried{}", next.unwrap_or_default()), command!("dlq due"));
    }
    lines
}

struct Screen {
    text: String,
    width: usize,
    colour: bool,
}

impl Screen {
    fn line(&mut self, style: Style, text: &str) {
        self.styled(style, text.trim_end(), "");
    }

    /// Writes a line of styled `text` followed by unstyled `rest`.
    fn styled(&mut self, style: Style, text: &str, rest: &str) {
        let (text, rest) = (escape_terminal(text), escape_terminal(rest));
        if self.colour && style != Style::new() {
            self.text.push_str(&format!("{style}{text}{style:#}{rest}\n"));
        } else {
            self.text.push_str(&format!("{text}{rest}\n"));
        }
    }

    /// Aligns two texts left and right on one line, or stacks them if they do not fit.
    fn left_and_right(&mut self, left: &str, right: &str) {
        let room = self.width.min(WIDTH).checked_sub(left.width() + right.width()).filter(|room| *room > 1);
        match room {
            Some(room) => self.line(Style::new().bold(), &format!("{left}{}{right}", " ".repeat(room))),
            None => {
                self.line(Style::new().bold(), left);
                self.line(Style::new(), right);
            }
        }
    }

    /// Writes a section. Commands go in a column beside their texts, or below them if there is no room.
    fn section(&mut self, style: Style, title: &str, lines: Vec<Line>) {
        if lines.is_empty() {
            return;
        }
        self.text.push('\n');
        self.line(style, title);
        let indent = " ".repeat(INDENT);
        let short =
            lines.iter().map(|line| line.text.width()).filter(|width| *width <= MAX_TEXT_BEFORE_COMMAND);
        let column = short.max().unwrap_or_default() + 2;
        for Line { style, text, command } in &lines {
            let command = command.as_ref().map(Command::line).unwrap_or_default();
            let has_room = |gap: &usize| *gap > 1 && INDENT + column + command.width() <= self.width;
            if let Some(gap) = column.checked_sub(text.width()).filter(has_room) {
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

    fn tables(&mut self, service: &Vitals, layout: &Layout) {
        const HEADS: [&str; 6] = ["waiting", "running", "retrying", "parked", "repeatedly failing", "oldest"];
        if service.states.is_none() {
            return;
        }
        let rows = WorkTable::ALL.map(|table| {
            let is_part = table == WorkTable::Outbox && service.parts.contains(&Part::Outbox);
            let more = if is_part { "+" } else { "" };
            let count = |count: Option<i64>| format!("{}{more}", count.unwrap_or_default());
            let oldest = service.oldest_waiting(table).and_then(|oldest| layout.now.since(oldest));
            let name = if table == WorkTable::Perspective { "projections" } else { table.name() };
            let cells = [
                count(service.rows(table, WorkState::Waiting)),
                count(service.rows(table, WorkState::Leased)),
                count(service.rows(table, WorkState::Retrying)),
                count(service.rows(table, WorkState::Parked)),
                count(service.poison(table)),
                oldest.map_or_else(
                    || if is_part { "?" } else { "-" }.to_owned(),
                    |age| format!("{}{more}", coarse(age)),
                ),
            ];
            (name, cells)
        });
        let widths: Vec<usize> = (0..HEADS.len())
            .map(|column| {
                rows.iter().map(|(_, cells)| cells[column].len()).max().unwrap_or(0).max(HEADS[column].len())
            })
            .collect();
        let aligned = |name: &str, cells: &[&str]| {
            let cells = cells.iter().zip(&widths).map(|(cell, width)| format!("  {cell:>width$}"));
            format!("{name:<12}{}", cells.collect::<String>())
        };
        self.text.push('\n');
        self.line(CALM, &aligned("", &HEADS));
        for (name, cells) in &rows {
            self.line(Style::new(), &aligned(name, &cells.each_ref().map(String::as_str)));
        }
    }

    fn dead_letter_chart(&mut self, service: &Vitals, layout: &Layout) {
        let Some(totals) = &service.dead_letters else { return };
        let hours = totals.by_hour();
        let most = hours.into_iter().max().unwrap_or_default();
        let last = totals.last().map(|last| format!("last: {}", last.ago(layout.now)));
        let text = match (most, last) {
            (_, None) => "no dead letters".to_owned(),
            (0, Some(last)) => format!("dead letters: none in the last 24h, {last}"),
            // Draw no chart, because the hours that were not read would look quiet.
            (_, Some(last)) if service.parts.contains(&Part::DeadLetters) => {
                format!("dead letters: at least {} in the last 24h, {last}", hours.iter().sum::<i64>())
            }
            (most, Some(last)) => {
                let bars: String = hours.iter().map(|count| bar(*count, most)).collect();
                format!("dead letters per hour, last 24h  {bars}  {last}")
            }
        };
        self.text.push('\n');
        self.line(Style::new(), &truncate_width(&text, self.width));
    }
}

/// Rounds up, so that only zero gets the lowest bar.
fn bar(count: i64, most: i64) -> char {
    let steps = i64::try_from(BARS.len()).unwrap_or(1) - 1;
    let height = (count * steps + most - 1) / most.max(1);
    usize::try_from(height).ok().and_then(|height| BARS.get(height)).copied().unwrap_or(BARS[0])
}
