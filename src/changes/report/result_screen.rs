//! Draws what a change did.

use super::preview_screen::reason_entry;
use super::remarks::RunRemarks;
use super::summary::{CountBasis, ItemSummary};
use super::wording::ActionWording;
use super::{describe_item, list_item_news};
use crate::base::sentences::Sentences;
use crate::changes::engine::outcome::HANDED_OVER;
use crate::changes::engine::preview::SkipReasons;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::objection::ObjectionCode;
use crate::domain::objection::{find_suggested_flag, with_flag};
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};
use crate::store::operator::bulk::ResultGroup;

/// The sections of a result, in the order in which they are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
enum ResultSection {
    Done,
    HandedOver,
    Pending,
    Skipped,
    Failed,
    NotFound,
}

impl ResultSection {
    const ALL: &[Self] = <Self as strum::VariantArray>::VARIANTS;

    fn of(result: Option<ItemResult>, code: Option<&str>) -> Self {
        let is_missing = code == Some(ObjectionCode::NotFound.name());
        match result {
            _ if code == Some(HANDED_OVER) => Self::HandedOver,
            Some(ItemResult::Failed) if is_missing => Self::NotFound,
            Some(ItemResult::Done) => Self::Done,
            Some(ItemResult::Pending) => Self::Pending,
            Some(ItemResult::Skipped) => Self::Skipped,
            Some(ItemResult::Failed) | None => Self::Failed,
        }
    }

    /// Begins the section. `items` names one item, or counts them.
    fn begin(self, screen: &mut Screen, wording: ActionWording, items: &str) {
        let (mark, sentence) = match self {
            Self::Done => (Mark::Done, wording.result(items)),
            Self::HandedOver => (Mark::Done, format!("Asked the service to requeue {items}.")),
            Self::Pending => (Mark::Bullet, wording.pending(items)),
            Self::Skipped => (Mark::Warning, format!("Skipped {items}.")),
            Self::Failed => (Mark::Failed, format!("Could not change {items}.")),
            Self::NotFound => (Mark::Failed, format!("Could not find {items}.")),
        };
        screen.entries([Entry::marked(
            mark,
            Text::from(sentence).toned(Tone::Strong),
        )]);
    }

    fn is_change(self) -> bool {
        matches!(self, Self::Done | Self::HandedOver)
    }
}

/// Draws the results of a few items, and names them.
pub(super) fn draw_items(
    wording: ActionWording,
    outcomes: &[ItemOutcome],
    layout: &Layout,
) -> Screen {
    let mut screen = begin(wording, outcomes.is_empty());
    for &section in ResultSection::ALL {
        let items: Vec<&ItemOutcome> = outcomes
            .iter()
            .filter(|item| ResultSection::of(Some(item.result), item.code.as_deref()) == section)
            .collect();

        match items[..] {
            [] => {}
            [only] => {
                section.begin(&mut screen, wording, &wording.name(only));
                screen.indented(|details| {
                    details.lines(describe_item(only).iter());
                });
            }
            _ => {
                section.begin(&mut screen, wording, &wording.count(items.len() as u64));
                screen.indented(|details| draw_several(details, &items, layout.wide));
            }
        }
    }
    screen
}

/// Says each fact about the items once. With `--wide`, each item has its own line instead.
fn draw_several(screen: &mut Screen, items: &[&ItemOutcome], is_wide: bool) {
    let join_ids = |items: &[&ItemOutcome]| {
        let ids = Vec::from_iter(items.iter().map(|item| item.requested_id.as_str()));
        Text::muted(ids.join(", "))
    };
    let is_shared = |item: &&ItemOutcome| item.explanation == items[0].explanation;

    if !is_wide && items.iter().all(|item| !item.objections.is_empty()) {
        let mut skips = SkipReasons::default();
        for item in items {
            skips.add_outcome(item);
        }
        // Several ids leave no room beside them, so their reason goes below.
        for reason in skips.list() {
            let ids = Entry::new(Text::muted(reason.ids.join(", ")));
            screen.entries([match &reason.sentences[..] {
                [own] if reason.count == 1 => ids.cell(own.as_str()),
                sentences => ids.details(sentences.iter().map(String::as_str)),
            }]);
        }
    } else if !is_wide && items.iter().all(is_shared) {
        screen.line(join_ids(items)).lines(list_item_news(items));
        screen.lines(Sentences::from(items[0].explanation.as_str()).iter());
    } else {
        let entry = |item: &&ItemOutcome| Entry::new(join_ids(&[item])).cell(item.message());
        screen.entries(items.iter().map(entry));
    }
}

/// Draws the results of many items, with a line for each reason why some were not changed.
///
/// The groups cover the whole operation. `run` says which changes are those of this run, and has
/// more exact reasons for its skips. `news` has the effects that no prompt has shown.
pub(super) fn draw_groups(
    wording: ActionWording,
    groups: &[ResultGroup],
    run: Option<&RunRemarks>,
    news: &ItemSummary,
) -> Screen {
    let groups_in = |section| {
        let is_in = move |group: &&ResultGroup| {
            ResultSection::of(group.result.known(), group.code.as_deref()) == section
        };
        groups.iter().filter(is_in)
    };
    let total_of = |section| -> u64 { groups_in(section).map(|it| it.count.unsigned_abs()).sum() };

    let own_count = run.map_or(0, |run| run.done_count + run.handed_over_count);
    let last_change = match run {
        Some(run) if run.handed_over_count > 0 => ResultSection::HandedOver,
        _ => ResultSection::Done,
    };

    let mut screen = begin(wording, groups.is_empty());
    if run.is_some() {
        let total = total_of(ResultSection::Done) + total_of(ResultSection::HandedOver);
        if total > own_count {
            let others = wording.count(total - own_count);
            screen.line(match own_count {
                0 => format!("This run changed nothing. Other runs had already changed {others}."),
                _ => format!("Other runs had already changed {others}."),
            });
        }
    }

    for &section in ResultSection::ALL {
        let count = match (section, run) {
            (ResultSection::Done, Some(run)) => run.done_count,
            (ResultSection::HandedOver, Some(run)) => run.handed_over_count,
            _ => total_of(section),
        };
        if count == 0 {
            continue;
        }

        section.begin(&mut screen, wording, &wording.count(count));
        if section == last_change {
            screen.indented(|details| {
                details.lines(news.news_lines(CountBasis::Total(own_count)));
            });
        } else if !section.is_change() {
            let is_complete = |skips: &&SkipReasons| {
                section == ResultSection::Skipped && skips.item_count() == count
            };
            let reasons: Vec<Entry> = match run.map(|run| &run.skips).filter(is_complete) {
                Some(skips) => skips.list().into_iter().filter_map(reason_entry).collect(),
                None => groups_in(section)
                    .filter_map(recorded_reason_entry)
                    .collect(),
            };
            screen.indented(|details| {
                details.entries(reasons);
            });
        }
    }
    screen
}

/// Says why the items of a group were not changed. Only the first one's message is known.
fn recorded_reason_entry(group: &ResultGroup) -> Option<Entry> {
    let message = group.message.as_deref()?;
    let entry = |sentence: &str| Entry::counted(group.count, sentence);

    Some(match ObjectionCode::from_recorded(group.code.as_deref()) {
        _ if group.count == 1 => entry(message),
        Some(code) => entry(&with_flag(code.about_many(), find_suggested_flag(message)))
            .details(code.needs_details().then_some(message)),
        None if group.is_shared => entry(message),
        None => entry("Their reasons are similar to that of the first.").details([message]),
    })
}

fn begin(wording: ActionWording, is_empty: bool) -> Screen {
    if is_empty {
        Screen::with_headline(format!(
            "No {}s match, so nothing was changed.",
            wording.noun
        ))
    } else {
        Screen::default()
    }
}
