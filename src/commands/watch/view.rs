//! The screen as lines: that of `overview`, and below it what can be gone into. Knows samples and the size of the terminal, and
//! draws nothing.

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
use crate::store::service::streams::Blocked;
use crate::ui::{Key, Line};
use crate::view::Layout;

/// What can be gone into.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// What blocks there: a stream may do so in several places.
    Stream(Place),
    /// The dead letters of one reason.
    Reason(FailureReason),
    /// An operation.
    Operation(Uuid),
}

/// Where rows of a stream wait for one another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Place {
    /// The stream, or the message that stands alone.
    pub id: Uuid,
    /// The work table, as the schema names it.
    pub table: String,
    /// The perspective; empty for the other tables.
    pub perspective: String,
}

impl Place {
    fn of(lane: &Blocked) -> Self {
        let (_, table, _, perspective, head) = lane.place.clone();
        Self { id: lane.stream_id().unwrap_or(head), table, perspective }
    }
}

/// What is on the screen.
pub(super) struct View {
    /// Server and database.
    pub place: String,
    /// The database's name.
    pub database: String,
    /// How reports for people look here.
    pub layout: Layout,
    /// How often it looks.
    pub every: Duration,
    sample: Sample,
    before: Option<Sample>,
    /// Why there is no newer sample.
    pub trouble: Option<String>,
    chosen: Option<Item>,
    /// The commands for what was gone into, and how far they are scrolled.
    panel: Option<(Vec<String>, usize)>,
}

/// What a key comes to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Wish {
    Nothing,
    /// The commands that act on this.
    Commands(Item),
}

impl View {
    /// The first sample. Nothing is chosen yet, so that a low terminal begins at the top.
    pub fn new(target: &ConnectTarget, layout: Layout, every: Duration, sample: Sample) -> Self {
        let (place, database) = (target.to_string(), target.database.value.clone());
        Self {
            place,
            database,
            layout,
            every,
            sample,
            before: None,
            trouble: None,
            chosen: None,
            panel: None,
        }
    }

    /// The next one.
    pub fn update(&mut self, sample: Sample) {
        self.before = Some(std::mem::replace(&mut self.sample, sample));
        self.trouble = None;
        self.keep_choice();
    }

    /// Shows what was asked for.
    pub fn show(&mut self, panel: Vec<String>) {
        self.panel = Some((panel, 0));
    }

    /// Moves about.
    pub fn press(&mut self, key: Key) -> Wish {
        match (key, &mut self.panel) {
            (Key::Up, Some((_, top))) => *top = top.saturating_sub(1),
            (Key::Down, Some((lines, top))) => *top = (*top + 1).min(lines.len().saturating_sub(1)),
            (Key::Back, panel) => *panel = None,
            (Key::Up, None) => self.step(-1),
            (Key::Down, None) => self.step(1),
            (Key::Enter, None) => return self.chosen.clone().map_or(Wish::Nothing, Wish::Commands),
            _ => {}
        }
        Wish::Nothing
    }

    fn items(&self) -> Vec<Item> {
        let vitals = &self.sample.vitals;
        let streams = vitals.lanes().iter().map(|lane| Item::Stream(Place::of(lane)));
        let reasons = self.reasons().into_iter().map(|(reason, _)| Item::Reason(reason));
        let operations = self.sample.operations.iter().flatten().map(|one| Item::Operation(one.operation_id));
        streams.chain(reasons).chain(operations).collect()
    }

    fn reasons(&self) -> Vec<(FailureReason, i64)> {
        let totals = self.sample.vitals.dead_letters.as_ref();
        totals.map(DeadLetterTotals::unrecovered_by_reason).unwrap_or_default()
    }

    /// What was chosen stays so while it is there, wherever it moves to.
    fn keep_choice(&mut self) {
        let items = self.items();
        if self.chosen.as_ref().is_some_and(|chosen| !items.contains(chosen)) {
            self.chosen = items.into_iter().next();
        }
    }

    /// Above the first item nothing is chosen.
    fn step(&mut self, by: isize) {
        let items = self.items();
        let at = items.iter().position(|item| self.chosen.as_ref() == Some(item));
        let next = at.map_or(0, |at| at + 1).saturating_add_signed(by).min(items.len());
        self.chosen = next.checked_sub(1).and_then(|next| items.into_iter().nth(next));
    }

    /// The lines that fit, the chosen one among them.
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
        // On a terminal of a few rows the head goes first.
        let head = head.into_iter().take(rows.saturating_sub(room));
        let above = (place + 1).saturating_sub(room);
        head.chain(body.into_iter().skip(above)).take(rows).collect()
    }

    fn head(&self) -> Vec<Line> {
        let clock = self.sample.vitals.now.rfc3339();
        let clock = clock.get(11..19).unwrap_or(&clock);
        let keys = match self.panel {
            Some(_) => "esc: back, q: quit",
            None => "up, down: choose, enter: its commands, q: quit",
        };
        let every = humantime::format_duration(self.every);
        // The place comes last, where it may be cut.
        let mut lines = vec![Line::plain(format!("{clock} UTC, every {every}  {keys}  {}", self.place))];
        if let Some(trouble) = &self.trouble {
            lines.push(Line::bold(format!("as of {clock}; no newer sample: {trouble}")));
        }
        lines
    }

    fn body(&self, columns: usize) -> Vec<Line> {
        let (sample, vitals) = (&self.sample, &self.sample.vitals);
        let layout = Layout { width: Some(columns), now: vitals.now, ..self.layout.clone() };
        let overview = screen(vitals, &self.database, &layout);
        let mut lines: Vec<Line> = overview.lines().map(Line::coloured).collect();
        let around = vitals.around.iter().flat_map(|around| around.told(&vitals.service));
        let told = self.rates().into_iter().chain(around);
        lines.extend(told.flat_map(|text| crate::view::wrap(&text, columns)).map(Line::plain));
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
            let looked = one.matched - one.pending;
            let text = format!(
                "{}  {} {}: {looked} of {} looked at, {} failed, by {}",
                one.operation_id, one.action, one.state, one.matched, one.failed, one.actor
            );
            (Item::Operation(one.operation_id), text)
        });
        section("OPERATIONS", operations.collect());
        lines
    }

    /// What came and went since the sample before.
    fn rates(&self) -> Option<String> {
        let tables = WorkTable::ALL.into_iter().filter_map(|table| {
            let (stored, taken) = self.rate(table.wh_name())?;
            Some(format!("{} {stored} in and {taken} out", called(table.name())))
        });
        let died = self.rate("wh_dead_letters").map(|(stored, _)| format!("{stored} dead letters"));
        let rates: Vec<String> = tables.chain(died).collect();
        (!rates.is_empty()).then(|| format!("per second: {}", rates.join(", ")))
    }

    /// Rows stored and taken away a second.
    #[allow(clippy::cast_precision_loss, reason = "a rate is shown with one digit after the point")]
    fn rate(&self, table: &str) -> Option<(String, String)> {
        let before = self.before.as_ref()?;
        let seconds = self.sample.vitals.now.since(before.vitals.now)?.as_secs_f64();
        let flow = self.sample.flow(Some(before), table).filter(|_| seconds > 0.0)?;
        let rate = |count: i64| format!("{:.1}", count as f64 / seconds);
        Some((rate(flow.stored), rate(flow.taken)))
    }

    fn stream(&self, lane: &Blocked, now: Instant) -> (Item, String) {
        let place = Place::of(lane);
        let id = place.id;
        let cause = self.sample.vitals.cause(lane);
        let name = cause.as_ref().map_or("cannot be read", Cause::name);
        let stands = if cause.as_ref().is_some_and(Cause::stalls) { "stuck" } else { "waits" };
        let (table, since) = (table_of(lane), lane.place.0.ago(now));
        (Item::Stream(place), format!("{id}  {stands}  {since}  {}: {name}", called(&table)))
    }
}

/// A work table as people call it.
fn called(table: &str) -> &str {
    if table == WorkTable::Perspective.name() { "projections" } else { table }
}

/// The text in pieces of at most so many columns, so that a command is there as a whole.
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
