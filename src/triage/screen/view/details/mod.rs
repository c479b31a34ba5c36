//! The details pane. It leads with the selection's error, then says what that affects, and then what
//! will work.

mod advice;
mod dead_letters;
mod messages;
mod others;
mod sagas;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Text as TextBlock};

pub use self::dead_letters::group_name;
use super::geometry::{BORDERS, Geometry};
use super::pane;
use crate::output::format::{Entry, Layout, Screen, Text, Tone};
use crate::reporting::error_excerpt;
use crate::triage::screen::board::Board;
use crate::triage::screen::model::facts::SelectionFacts;
use crate::triage::screen::model::item::Item;
use crate::triage::screen::model::selection::Selection;

/// A pane with fewer lines than this has no blank lines, and only one frame of a stack trace.
const SPACIOUS_HEIGHT: u16 = 14;
/// With no more lines than this, the advice needs the place of that frame.
const TIGHT_HEIGHT: u16 = 8;
/// With more lines than this, long sentences are wrapped instead of cut.
const ROOMY_HEIGHT: u16 = 10;
/// How many values a list such as `OrderPlaced 3, StockReserved 1` names.
const MAX_NAMED_VALUES: usize = 3;

/// What the details of a selection are built from.
struct DetailsInput<'a> {
    board: &'a Board,
    selection: &'a Selection,
    /// `None` until they have been read.
    facts: Option<&'a SelectionFacts>,
    layout: &'a Layout,
    /// The number of lines inside the pane.
    height: u16,
}

#[derive(Default)]
struct Details {
    /// The parts of the pane's title.
    title: Vec<String>,
    lead: Screen,
    fields: Vec<Entry>,
    /// What to do about it, in whole sentences.
    advice: Option<String>,
    /// Further facts, for those who scroll.
    appendix: Screen,
}

impl Details {
    fn field(&mut self, label: &str, value: impl Into<Option<Text>>) {
        let entry = |value| Entry::new(Text::muted(label)).cell(value);
        self.fields.extend(value.into().map(entry));
    }
}

impl DetailsInput<'_> {
    fn draw_error(&self, error: Option<&str>) -> Screen {
        let frame_count = match self.height {
            ..=TIGHT_HEIGHT => 0,
            SPACIOUS_HEIGHT.. => error_excerpt::MAX_FRAMES,
            _ => 1,
        };
        error_excerpt::draw_frames(error, &[], frame_count)
    }

    fn is_spacious(&self) -> bool {
        self.height >= SPACIOUS_HEIGHT
    }

    /// Cuts a sentence to one line if the pane is small, so that the advice stays in view.
    fn brief(&self, text: Text) -> Text {
        if self.height > ROOMY_HEIGHT {
            text
        } else {
            text.one_line()
        }
    }

    fn describe(&self) -> Details {
        let selection = self.selection;
        match (
            selection.single(),
            selection.items.first().map(|item| &**item),
        ) {
            (Some(Item::Message(message)), _) => messages::describe_one(self, message),
            (Some(Item::DeadLetter(listed)), _) => dead_letters::describe_one(self, listed),
            (Some(Item::Group(group)), _) => dead_letters::describe_group(self, group),
            (Some(Item::Saga(saga)), _) => sagas::describe_one(self, saga),
            (_, Some(Item::Change(change))) => others::describe_change(self, change),
            (Some(item @ (Item::Finding(_) | Item::Operation(_))), _) => {
                others::describe_record(self, item)
            }
            (None, Some(Item::Message(_) | Item::DeadLetter(_))) => {
                messages::describe_several(self)
            }
            (None, Some(Item::Group(_))) => dead_letters::describe_groups(self),
            (None, Some(Item::Saga(_))) => sagas::describe_several(self),
            _ => others::describe_problem(self),
        }
    }

    fn to_screen(&self, mut details: Details) -> Screen {
        let mut screen = std::mem::take(&mut details.lead);
        if self.is_spacious() {
            screen.gap();
        }

        let advice = details.advice.take();
        details.field("Advice", advice.map(Text::from));
        details.fields.extend(advice::key_entries(self));
        screen.entries(details.fields);
        screen.lines(advice::describe_lack_of_access(self));

        if let Some(error) = self.facts.and_then(|facts| facts.error.as_ref()) {
            let sentence = format!("Some details could not be read: {error}");
            screen.line(Text::data(sentence).toned(Tone::Warning));
        }
        screen.gap().append(details.appendix);
        screen
    }
}

/// Counts equal values, as in `PaymentConfirmed 2, StockAllocated 1`. Returns `None` if there are
/// none.
fn count_values(values: impl Iterator<Item = impl Ord + std::fmt::Display>) -> Option<Text> {
    let mut counts = BTreeMap::new();
    for value in values {
        *counts.entry(value).or_insert(0_u64) += 1;
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));

    let others: u64 = counts
        .iter()
        .skip(MAX_NAMED_VALUES)
        .map(|(_, count)| count)
        .sum();
    let named = counts.iter().take(MAX_NAMED_VALUES);
    let mut parts: Vec<String> = named
        .map(|(value, count)| format!("{value} {count}"))
        .collect();
    parts.extend((others > 0).then(|| format!("others {others}")));
    (!parts.is_empty()).then(|| Text::data(parts.join(", ")).one_line())
}

/// The title and the lines of the pane.
fn render(
    board: &Board,
    selection: Option<&Selection>,
    area: Rect,
) -> (String, Vec<Line<'static>>) {
    let layout = board.layout(area.width.saturating_sub(2 * BORDERS));
    let Some(selection) = selection else {
        let screen = others::describe_nothing(board);
        return ("Details".to_owned(), pane::screen_lines(&screen, &layout));
    };

    let input = DetailsInput {
        board,
        selection,
        facts: board.facts_about(selection),
        layout: &layout,
        height: area.height.saturating_sub(BORDERS),
    };
    let details = input.describe();
    let title = pane::dotted(
        &Vec::from_iter(details.title.iter().map(String::as_str)),
        &layout,
    );

    let mut lines = pane::screen_lines(&input.to_screen(details), &layout);
    if let Some(change) = selection.items.first().and_then(|item| item.as_change()) {
        lines.extend(others::output_lines(board, change, &layout));
    }
    (title, lines)
}

fn overflow(lines: &[Line<'_>], area: Rect) -> usize {
    lines
        .len()
        .saturating_sub(area.height.saturating_sub(BORDERS).into())
}

/// How many lines of the details don't fit.
pub fn details_overflow(board: &Board) -> usize {
    let area = Geometry::new(Rect::from(board.size), board).details;
    let (_, lines) = render(board, board.selection().as_ref(), area);
    overflow(&lines, area)
}

pub fn draw(frame: &mut Frame<'_>, area: Rect, board: &Board, selection: Option<&Selection>) {
    let layout = board.layout(area.width);
    let is_focused = board.cursor.is_in_details;
    let (title, lines) = render(board, selection, area);

    let overflow = overflow(&lines, area);
    let offset = board.cursor.details_offset.min(overflow);
    let remark = pane::more_below(overflow - offset, &layout);
    let remark = remark.map(|more| if is_focused { more } else { more + " (Tab)" });

    let block = pane::with_remark(pane::text_frame(&title, is_focused, area, &layout), remark);
    let inner = block.inner(area);
    frame.render_widget(block, area);
    frame.render_widget(TextBlock::from_iter(lines.into_iter().skip(offset)), inner);
}
