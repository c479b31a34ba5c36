//! Lays out the live screen as lines: the overview, followed by selectable items. Drawing happens elsewhere.

use std::time::Duration;

use unicode_width::UnicodeWidthChar;
use uuid::Uuid;

use super::sample::{Sample, table_of};
use crate::commands::overview::screen;
use crate::domain::diagnosis::Cause;
use crate::domain::failure_reason::FailureReason;
use crate::domain::tables::WorkTable;
use crate::domain::tools::instant::Instant;
use crate::domain::tools::text::escape_terminal;
use crate::settings::ConnectTarget;
use crate::store::service::dead_letter_totals::DeadLetterTotals;
use crate::store::service::streams::{self, Blocked};
use crate::ui::{Key, Line};
use crate::view::Layout;

/// An item that the user can select and open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// One blocked lane. A stream can be blocked in several.
    Stream(LaneId),
    /// The dead letters of one reason.
    Reason(FailureReason),
    Operation(Uuid),
}

/// Identifies a lane, within which the rows of a stream wait for one another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LaneId {
    /// The stream id, or the message id if there is no stream.
    pub id: Uuid,
    /// The work table, as the schema names it.
    pub table: String,
    /// The perspective; empty for the other tables.
    pub perspective: String,
}

impl LaneId {
    fn of(lane: &Blocked) -> Self {
        let streams::Place { table, perspective, head, .. } = lane.place.clone();
        Self { id: lane.stream_id().unwrap_or(head), table, perspective }
    }
}

pub(super) struct View {
    /// Server and database.
    pub place: String,
    pub database: String,
    pub layout: Layout,
    pub every: Duration,
    sample: Sample,
    /// Why there is no newer sample.
    pub trouble: Option<String>,
    chosen: Option<Item>,
    /// The lines of the open panel and its scroll offset.
    panel: Option<(Vec<String>, usize)>,
}

/// What the caller must do after a key press.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum KeyAction {
    Nothing,
    /// Open the panel of commands for this item.
    Commands(Item),
}

impl View {
    /// Starts with nothing selected, so that a short terminal shows the top of the screen.
    pub fn new(target: &ConnectTarget, layout: Layout, every: Duration, sample: Sample) -> Self {
        let (place, database) = (target.to_string(), target.database.value.clone());
        Self { place, database, layout, every, sample, trouble: None, chosen: None, panel: None }
    }

    pub fn update(&mut self, sample: Sample) {
        self.sample = sample.after(Some(&self.sample));
        self.trouble = None;
        self.keep_choice();
    }

    pub fn show(&mut self, panel: Vec<String>) {
        self.panel = Some((panel, 0));
    }

    pub fn press(&mut self, key: Key) -> KeyAction {
        match (key, &mut self.panel) {
            (Key::Up, Some((_, top))) => *top = top.saturating_sub(1),
            (Key::Down, Some((lines, top))) => *top = (*top + 1).min(lines.len().saturating_sub(1)),
            (Key::Back, panel) => *panel = None,
            (Key::Up, None) => self.step(-1),
            (Key::Down, None) => self.step(1),
            (Key::Enter, None) => return self.chosen.clone().map_or(KeyAction::Nothing, KeyAction::Commands),
            _ => {}
        }
        KeyAction::Nothing
    }

    fn items(&self) -> Vec<Item> {
        let vitals = &self.sample.vitals;
        let streams = vitals.lanes().iter().map(|lane| Item::Stream(LaneId::of(lane)));
        let reasons = self.reasons().into_iter().map(|(reason, _)| Item::Reason(reason));
        let operations = self.sample.operations.iter().flatten().map(|one| Item::Operation(one.operation_id));
        streams.chain(reasons).chain(operations).collect()
    }

    fn reasons(&self) -> Vec<(FailureReason, i64)> {
        let totals = self.sample.vitals.dead_letters.as_ref();
        totals.map(DeadLetterTotals::unrecovered_by_reason).unwrap_or_default()
    }

    /// Keeps the selection on its item wherever that moves. If the item is gone, selects the first.
    fn keep_choice(&mut self) {
        let items = self.items();
        if self.chosen.as_ref().is_some_and(|chosen| !items.contains(chosen)) {
            self.chosen = items.into_iter().next();
        }
    }

    /// Moves the selection. Moving above the first item clears it.
    fn step(&mut self, by: isize) {
        let items = self.items();
        let at = items.iter().position(|item| self.chosen.as_ref() == Some(item));
        let next = at.map_or(0, |at| at + 1).saturating_add_signed(by).min(items.len());
        self.chosen = next.checked_sub(1).and_then(|next| items.into_iter().nth(next));
    }

    /// The lines that fit the terminal, scrolled to keep the selection visible.
    pub fn lines(&self, (columns, rows): (usize, usize)) -> Vec<Line> {
        let head = self.head();
        let body = match &self.panel {
            Some((panel, top)) => {
                let wrapped = panel.iter().skip(*top).flat_map(|text| wrap(text, columns));
                wrapped.map(Line::plain).collect()
            }
            None => self.body(columns),
        };
        let place = body.iter().position(|line: &Line| line.chosen).unwrap_or(0);
        let room = rows.saturating_sub(head.len()).max(1);
        // On a very short terminal, the header is dropped first.
        let head = head.into_iter().take(rows.saturating_sub(room));
        let above = (place + 1).saturating_sub(room);
        head.chain(body.into_iter().skip(above)).take(rows).collect()
    }

    fn head(&self) -> Vec<Line> {
        let clock = self.sample.vitals.now.rfc3339();
        let clock = clock.get(11..19).unwrap_or(&clock);
        let keys = match self.panel {
            Some(_) => "esc: back, q: quit",
            None => "up/down: select, enter: commands, q: quit",
        };
        let every = humantime::format_duration(self.every);
        // The server and database come last because they may be truncated.
        let mut lines = vec![Line::plain(format!("{clock} UTC, every {every}  {keys}  {}", self.place))];
        if let Some(trouble) = &self.trouble {
            lines.push(Line::bold(format!("last updated {clock}; refresh failed: {trouble}")));
        }
        lines
    }

    fn body(&self, columns: usize) -> Vec<Line> {
        let (sample, vitals) = (&self.sample, &self.sample.vitals);
        let layout = Layout { width: Some(columns), now: vitals.now, ..self.layout.clone() };
        let overview = screen(vitals, &self.database, &layout);
        let mut lines: Vec<Line> = overview.lines().map(Line::coloured).collect();
        let circumstances = vitals
            .circumstances
            .iter()
            .flat_map(|circumstances| circumstances.service_notes(&vitals.service));
        let notes = self.rates().into_iter().chain(circumstances);
        lines.extend(notes.flat_map(|text| crate::view::wrap(&text, columns)).map(Line::plain));
        let mut section = |title: &str, items: Vec<(Item, String)>| {
            if !items.is_empty() {
                lines.push(Line::plain(""));
                lines.push(Line::bold(title));
                for (item, text) in items {
                    let chosen = self.chosen.as_ref() == Some(&item);
                    let mark = if chosen { ">" } else { " " };
                    lines.push(Line { chosen, ..Line::plain(format!("{mark} {text}")) });
                }
            }
        };
        let stream = |lane| self.stream(lane, vitals.now);
        section("STREAMS, LONGEST WAITING FIRST", vitals.lanes().iter().map(stream).collect());
        let reason =
            |(reason, count): (FailureReason, i64)| (Item::Reason(reason), format!("{count:>7}  {reason}"));
        section("DEAD LETTERS BY REASON", self.reasons().into_iter().map(reason).collect());
        let operations = sample.operations.iter().flatten().map(|one| {
            let processed = one.matched - one.pending;
            let text = format!(
                "{}  {} {}: {processed} of {} processed, {} failed, by {}",
                one.operation_id, one.action, one.state, one.matched, one.failed, one.actor
            );
            (Item::Operation(one.operation_id), text)
        });
        section("OPERATIONS", operations.collect());
        lines
    }

    /// The throughput since the previous sample.
    fn rates(&self) -> Option<String> {
        let tables = WorkTable::ALL.into_iter().filter_map(|table| {
            let (stored, taken) = self.rate(table.wh_name())?;
            Some(format!("{} {stored} in and {taken} out", display_name(table.name())))
        });
        let died = self.rate("wh_dead_letters").map(|(stored, _)| format!("{stored} dead letters"));
        let rates: Vec<String> = tables.chain(died).collect();
        (!rates.is_empty()).then(|| format!("per second: {}", rates.join(", ")))
    }

    /// Rows inserted and deleted per second.
    #[allow(clippy::cast_precision_loss, reason = "a rate is shown with one digit after the point")]
    fn rate(&self, table: &str) -> Option<(String, String)> {
        let seconds = self.sample.vitals.now.since(self.sample.since?)?.as_secs_f64();
        let flow = self.sample.flow(table).filter(|_| seconds > 0.0)?;
        let rate = |count: i64| format!("{:.1}", count as f64 / seconds);
        Some((rate(flow.stored), rate(flow.taken)))
    }

    fn stream(&self, lane: &Blocked, now: Instant) -> (Item, String) {
        let place = LaneId::of(lane);
        let id = place.id;
        let cause = self.sample.vitals.cause(lane);
        let name = cause.as_ref().map_or("unreadable", Cause::name);
        let status = if cause.as_ref().is_some_and(Cause::stalls) { "stuck" } else { "waiting" };
        let (table, since) = (table_of(lane), lane.place.since.ago(now));
        (Item::Stream(place), format!("{id}  {status}  {since}  {}: {name}", display_name(&table)))
    }
}

fn display_name(table: &str) -> &str {
    if table == WorkTable::Perspective.name() { "projections" } else { table }
}

/// Hard-wraps text at `columns`, so that a command is never truncated.
fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut pieces = vec![String::new()];
    let mut width = 0;
    for c in escape_terminal(text).chars() {
        let wide = c.width().unwrap_or(0);
        if width + wide > columns && width > 0 {
            pieces.push(String::new());
            width = 0;
        }
        width += wide;
        if let Some(last) = pieces.last_mut() {
            last.push(c);
        }
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_wrapped_and_never_cut() {
        assert_eq!(wrap("whizbang park 1", 6), ["whizba", "ng par", "k 1"]);
        assert_eq!(wrap("日本語", 4), ["日本", "語"]);
        assert_eq!(wrap("日", 1), ["日"]);
        assert_eq!(wrap("", 4), [""]);
        assert_eq!(wrap("a\u{1b}[2J", 80), ["a\\u{1b}[2J"]);
    }
}
