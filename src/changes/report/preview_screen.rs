//! Draws what a change will do and what to weigh, for a prompt or a dry run.

use std::collections::BTreeMap;
use std::time::Duration;

use super::subject::ItemSubject;
use super::wording::ActionWording;
use super::{
    ReportStage, abbreviate_ids, describe_example, is_changed, print_item_warnings,
    should_list_items,
};
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::base::sentences::{Sentences, capitalize};
use crate::changes::engine::assessment::{Assessment, RiskOffer};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::recovery_policy::SCAN_INTERVAL;
use crate::error::Result;
use crate::output::format::{Entry, Layout, Mark, Screen, Text};
use crate::output::terminal::Console;

/// How many types, errors and reasons are listed without `--wide`.
const MAX_LINES: usize = 3;

/// The types and errors of items, by the id that was requested.
type ItemSubjects = BTreeMap<String, ItemSubject>;

/// Shows the change that a prompt is about, with its warnings.
pub fn show_before_prompt(console: &mut Console, action: ChangeAction, assessment: &Assessment) {
    abbreviate_ids(console, action, &assessment.items);
    let screen = ChangePreview::before_prompt(action).draw(assessment, console.layout());
    console.show_before_prompt(&screen);

    // The rarest warning may matter most, and this is the last chance to read it.
    let show_all = true;
    print_warnings(console, assessment, show_all);
}

/// Shows why a change has nothing to ask about.
pub fn show_refusal(
    console: &mut Console,
    action: ChangeAction,
    assessment: &Assessment,
) -> Result<()> {
    abbreviate_ids(console, action, &assessment.items);
    let screen = ChangePreview::before_prompt(action).draw(assessment, console.layout());
    console.show(&screen)
}

pub(super) fn print_warnings(console: &mut Console, assessment: &Assessment, show_all: bool) {
    let wide = console.layout().wide;
    if should_list_items(assessment, wide) {
        print_item_warnings(console, &assessment.items, ReportStage::Preview);
    } else {
        for line in assessment.warning_lines(show_all || wide) {
            console.warn(&line);
        }
    }
}

/// Draws warnings as part of a screen.
pub fn draw_warnings(warnings: impl IntoIterator<Item = String>) -> Screen {
    let entry = |warning: String| Entry::marked(Mark::Warning, capitalize(&warning));

    let mut screen = Screen::default();
    screen.entries(warnings.into_iter().map(entry));
    screen
}

#[derive(Clone, Copy)]
pub struct ChangePreview {
    wording: ActionWording,
    is_dry_run: bool,
}

impl ChangePreview {
    pub fn before_prompt(action: ChangeAction) -> Self {
        Self {
            wording: ActionWording::of(action),
            is_dry_run: false,
        }
    }

    pub fn dry_run(action: ChangeAction) -> Self {
        Self {
            wording: ActionWording::of(action),
            is_dry_run: true,
        }
    }

    pub fn draw(self, assessment: &Assessment, layout: &Layout) -> Screen {
        let Assessment {
            items, subjects, ..
        } = assessment;
        let (mut screen, skipped) = if should_list_items(assessment, layout.wide) {
            let skipped = self.draw_skipped_items(items, subjects);
            (self.draw_ready_items(items, subjects), skipped)
        } else {
            let skipped = self.draw_skip_reasons(assessment, layout.wide);
            (self.draw_summary(assessment, layout.wide), skipped)
        };

        if assessment.offer.count > 0 {
            screen.gap().append(draw_offer(assessment, layout.now));
        }
        screen.gap().append(skipped);
        screen
    }

    /// Draws the change with its warnings, for a screen that continues below them.
    pub fn draw_with_warnings(self, assessment: &Assessment, layout: &Layout) -> Screen {
        let warnings = assessment.warning_lines(layout.wide);
        let mut screen = self.draw(assessment, layout);
        screen.gap().append(draw_warnings(warnings));
        screen
    }

    /// Draws the predicted outcomes of items that have no type or error.
    pub fn draw_items(self, items: &[ItemOutcome]) -> Screen {
        let subjects = ItemSubjects::new();
        let mut screen = self.draw_ready_items(items, &subjects);
        screen
            .gap()
            .append(self.draw_skipped_items(items, &subjects));
        screen
    }

    /// Draws the rest of a stored plan, of which only the size is known.
    pub fn draw_remaining(self, count: u64) -> Screen {
        let mut screen = self.begin(&format!("up to {}", self.wording.count(count)));
        screen.indented(|details| {
            details.line("Each one is checked again, and is skipped if it can't be changed.");
        });
        screen
    }

    fn begin(self, items: &str) -> Screen {
        Screen::with_headline(if self.is_dry_run {
            self.wording.prediction(items)
        } else {
            self.wording.title(items)
        })
    }

    fn begin_without_changes(self, matched_count: u64) -> Screen {
        Screen::with_headline(if matched_count == 0 {
            format!("No {}s match.", self.wording.noun)
        } else {
            "Nothing can be changed.".to_owned()
        })
    }

    /// Names an item by its type, if that is known, and its id.
    fn name(self, item: &ItemOutcome, subjects: &ItemSubjects) -> String {
        let subject = subjects.get(&item.requested_id);
        let name = subject.and_then(ItemSubject::short_name);
        format!(
            "{} {}",
            name.as_deref().unwrap_or(self.wording.noun),
            item.requested_id
        )
    }

    fn draw_ready_items(self, items: &[ItemOutcome], subjects: &ItemSubjects) -> Screen {
        let details = |item: &ItemOutcome| -> Vec<Text> {
            let subject = subjects.get(&item.requested_id);
            let error = subject.and_then(ItemSubject::short_error);
            let error = error.map(|error| Text::data(error).one_line());
            let effect = Sentences::split(&item.message);
            error
                .into_iter()
                .chain(effect.iter().map(Text::from))
                .collect()
        };
        let entry = |item: &ItemOutcome| {
            if subjects.contains_key(&item.requested_id) {
                Entry::marked(Mark::Bullet, self.name(item, subjects)).details(details(item))
            } else {
                Entry::new(item.requested_id.as_str()).cell(item.message.as_str())
            }
        };

        let ready: Vec<&ItemOutcome> = items.iter().filter(|item| is_changed(item)).collect();
        let mut screen = match ready[..] {
            [] => self.begin_without_changes(items.len() as u64),
            [only] => self.begin(&self.name(only, subjects)),
            _ => self.begin(&self.wording.count(ready.len() as u64)),
        };
        screen.indented(|list| {
            match ready[..] {
                [only] => list.lines(details(only)),
                _ => list.entries(ready.iter().copied().map(entry)),
            };
        });
        screen
    }

    fn draw_skipped_items(self, items: &[ItemOutcome], subjects: &ItemSubjects) -> Screen {
        let entry = |item: &ItemOutcome| {
            let sentence = format!("Skipping {}.", self.name(item, subjects));
            Entry::marked(Mark::Warning, sentence).details(Sentences::split(&item.message).iter())
        };

        let mut screen = Screen::default();
        screen.entries(items.iter().filter(|item| !is_changed(item)).map(entry));
        screen
    }

    /// Describes the items by their types, their errors and the effect that they share.
    fn draw_summary(self, assessment: &Assessment, show_all: bool) -> Screen {
        let matched = assessment.member_count;
        let all_matches = self.wording.count(matched);
        let mut screen = match assessment.ready_if_confirmed() {
            0 => self.begin_without_changes(matched),
            ready if !assessment.is_fully_judged() => {
                self.begin(&format!("up to {}", self.wording.count(ready)))
            }
            ready if ready == matched => self.begin(&all_matches),
            ready => self.begin(&format!("{ready} of {all_matches}")),
        };

        screen.indented(|summary| {
            summary.entries(describe_members(assessment, show_all));
            if let Some(size) = assessment.canary_size() {
                summary.line(format!("A canary of {size} runs first."));
            }
            match assessment.judged_count {
                _ if assessment.is_fully_judged() => summary,
                0 => summary.line("They were not checked individually."),
                count => summary.line(format!("Only the first {count} were checked.")),
            };
        });

        screen
    }

    fn draw_skip_reasons(self, assessment: &Assessment, show_all: bool) -> Screen {
        let mut screen = Screen::default();
        let skipped_count = assessment.skipped_count();
        if skipped_count == 0 {
            return screen;
        }

        let mut reasons = assessment.skip_reasons();
        let do_overlap = reasons.iter().map(|(count, _)| count).sum::<u64>() > skipped_count;
        let has_others = !show_all && truncate(&mut reasons).is_some();
        let reasons = reasons
            .iter()
            .map(|(count, reason)| Entry::counted(count, describe_example(reason)));

        let items = self.wording.count(skipped_count);
        let title = if do_overlap {
            format!("Skipping {items}, some of them for several reasons.")
        } else {
            format!("Skipping {items}.")
        };
        screen.entries([Entry::marked(Mark::Warning, title)]);
        screen.indented(|list| {
            list.entries(reasons);
            if has_others {
                list.line(Text::muted("--dry-run --wide shows the other reasons."));
            }
        });
        screen
    }
}

/// Lists the types and errors of the items, and the effects that all of them share.
fn describe_members(assessment: &Assessment, show_all: bool) -> Vec<Entry> {
    let describe = |mut counts: Vec<(u64, String)>, others: &str| -> Vec<String> {
        let omitted = (!show_all).then(|| truncate(&mut counts)).flatten();
        let listed = counts.iter().map(|(count, text)| format!("{count} {text}"));
        listed
            .chain(omitted.map(|count| format!("{count} {others}")))
            .collect()
    };

    let types = describe(assessment.type_counts(), "of other types").join(", ");
    let types = (!types.is_empty()).then(|| Text::data(types));
    let errors = describe(assessment.error_counts(), "with other errors");
    let errors = errors.iter().map(|error| Text::data(error).one_line());
    let effects = shared_effects(assessment).into_iter().map(Text::from);

    let labelled = |label: &str, lines: Vec<Text>| {
        let mut lines = lines.into_iter();
        Some(
            Entry::new(Text::muted(label))
                .cell(lines.next()?)
                .details(lines),
        )
    };
    [
        labelled("Types", Vec::from_iter(types)),
        labelled("Errors", errors.collect()),
        labelled("Effect", effects.collect()),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// The sentences that are true of every item that would be changed, if all of those are known.
fn shared_effects(assessment: &Assessment) -> Vec<String> {
    if assessment.items.len() as u64 != assessment.member_count {
        return Vec::new();
    }

    let ready = assessment
        .items
        .iter()
        .filter(|item| item.result == ItemResult::Done);
    let effects: Vec<Sentences> = ready.map(|item| Sentences::split(&item.message)).collect();
    let is_shared = |sentence: &&str| {
        let contains = |effect: &Sentences| effect.iter().any(|other| other == *sentence);
        effects.iter().all(contains)
    };

    let candidates = effects.first().into_iter().flat_map(Sentences::iter);
    candidates.filter(is_shared).map(str::to_owned).collect()
}

/// Shortens a list to make room for a last line about the rest, and returns the sum of the counts
/// that were removed.
fn truncate<T>(counts: &mut Vec<(u64, T)>) -> Option<u64> {
    (counts.len() > MAX_LINES).then(|| counts.drain(MAX_LINES - 1..).map(|(count, _)| count).sum())
}

/// Explains the risk of the items that the operator can choose to include.
fn draw_offer(assessment: &Assessment, now: Instant) -> Screen {
    let offer = &assessment.offer;
    let risk = match offer.count {
        _ if assessment.member_count == 1 => {
            "It may arrive after newer messages of its stream.".to_owned()
        }
        count if !assessment.is_fully_judged() => {
            format!("At least {count} may arrive after newer messages of their streams.")
        }
        1 => "1 may arrive after newer messages of its stream.".to_owned(),
        count => format!("{count} may arrive after newer messages of their streams."),
    };

    let mut details = vec![
        "Nothing shows whether those have already run.".to_owned(),
        "That is harmless unless a receiver depends on their order.".to_owned(),
    ];
    details.extend(describe_automatic_retry(offer, now));

    let mut screen = Screen::default();
    screen.entries([Entry::marked(Mark::Warning, risk).details(details)]);
    screen
}

/// Says that leaving the items out doesn't avoid the risk, if the service retries them anyway.
fn describe_automatic_retry(offer: &RiskOffer, now: Instant) -> Option<String> {
    let whom = match offer.automatic_count {
        count if count < offer.count => format!("{count} of them"),
        1 => "it".to_owned(),
        _ => "them".to_owned(),
    };

    // The service scans for due dead letters only now and then.
    let wait = offer.last_automatic_at?.since(now).unwrap_or_default();
    let wait = format_coarse(Duration::from_secs(wait.as_secs() / 60 * 60) + SCAN_INTERVAL);
    Some(format!(
        "Otherwise the service is due to retry {whom} within about {wait} (later if it is busy), \
         with the same risk."
    ))
}
