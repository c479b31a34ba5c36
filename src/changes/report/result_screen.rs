//! Draws what a change did.

use super::preview_screen::reason_entry;
use super::remarks::RunRemarks;
use super::wording::{ActionWording, about_each};
use crate::base::sentences::Sentences;
use crate::changes::engine::outcome::HANDED_OVER;
use crate::changes::engine::preview::SkipReasons;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::objection::ObjectionCode;
use crate::domain::objection::{find_suggested_flag, with_flag};
use crate::output::format::{Entry, Mark, Screen, Text, Tone};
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

    fn of(result: &str, code: Option<&str>) -> Self {
        match code {
            Some(HANDED_OVER) => Self::HandedOver,
            Some(code)
                if code == ObjectionCode::NotFound.name()
                    && result == ItemResult::Failed.name() =>
            {
                Self::NotFound
            }
            _ if result == ItemResult::Done.name() => Self::Done,
            _ if result == ItemResult::Pending.name() => Self::Pending,
            _ if result == ItemResult::Skipped.name() => Self::Skipped,
            _ => Self::Failed,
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

/// Draws the result of each item. What `previewed` has already said about an item isn't repeated.
pub(super) fn draw_items(
    wording: ActionWording,
    outcomes: &[ItemOutcome],
    previewed: &[ItemOutcome],
) -> Screen {
    let mut screen = begin(wording, outcomes.is_empty());
    for &section in ResultSection::ALL {
        let news = |item: &ItemOutcome| -> Sentences {
            let preview = previewed
                .iter()
                .find(|preview| section.is_change() && preview.requested_id == item.requested_id);
            let is_new =
                |sentence: &&str| preview.is_none_or(|known| !known.message.contains(sentence));
            Sentences::split(&item.message)
                .iter()
                .filter(is_new)
                .collect()
        };
        let items: Vec<&ItemOutcome> = outcomes
            .iter()
            .filter(|item| ResultSection::of(item.result.name(), item.code.as_deref()) == section)
            .collect();

        match items[..] {
            [] => {}
            [only] => {
                section.begin(&mut screen, wording, &wording.name(only));
                screen.indented(|details| {
                    details.lines(news(only).iter());
                });
            }
            _ => {
                section.begin(&mut screen, wording, &wording.count(items.len() as u64));
                let news = Vec::from_iter(items.iter().map(|item| news(item).to_string()));
                let ids = items.iter().map(|item| item.requested_id.as_str());
                let entries = match &news[..] {
                    [first, ..] if !first.is_empty() && news.iter().all(|it| it == first) => {
                        let ids = Vec::from_iter(ids).join(", ");
                        let shared = about_each(first).unwrap_or_else(|| first.clone());
                        vec![Entry::new(Text::muted(ids)), Entry::new(shared.as_str())]
                    }
                    _ => ids
                        .zip(&news)
                        .filter(|(_, news)| !news.is_empty())
                        .map(|(id, news)| Entry::new(Text::muted(id)).cell(news.as_str()))
                        .collect(),
                };
                screen.indented(|details| {
                    details.entries(entries);
                });
            }
        }
    }
    screen
}

/// Draws the results of many items, with a line for each reason why some were not changed.
///
/// The groups cover the whole operation. `run` says which changes are those of this run, and has
/// more exact reasons for its skips.
pub(super) fn draw_groups(
    wording: ActionWording,
    groups: &[ResultGroup],
    run: Option<&RunRemarks>,
) -> Screen {
    let groups_in = |section| {
        let is_in = move |group: &&ResultGroup| {
            ResultSection::of(&group.result, group.code.as_deref()) == section
        };
        groups.iter().filter(is_in)
    };
    let total_of = |section| -> u64 { groups_in(section).map(|it| it.count.unsigned_abs()).sum() };

    let mut screen = begin(wording, groups.is_empty());
    if let Some(run) = run {
        let own_count = run.done_count + run.handed_over_count;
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
        if !section.is_change() {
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
