//! Draws what a change will do and what to weigh, for a prompt or a dry run.

use std::collections::BTreeMap;

use super::causes::CauseSummary;
use super::order;
use super::wording::ActionWording;
use super::{
    abbreviate_ids, describe_item, is_changed, list_item_news, list_item_warnings,
    should_list_items,
};
use crate::base::sentences::{Sentences, as_clause, as_sentence, capitalize};
use crate::changes::consent::approver::ApprovalNeed;
use crate::changes::engine::preview::{ItemProspect, Preview, SkipReason, error_headline};
use crate::domain::change::{ChangeAction, ItemOutcome};
use crate::domain::error_activity::ActivitySummary;
use crate::domain::objection::ObjectionCode;
use crate::error::Result;
use crate::output::format::short_type;
use crate::output::format::{Entry, Layout, Mark, Screen, Text};
use crate::output::terminal::Console;
use crate::store::service::messages::subjects::ItemSubject;

/// How many reasons to skip items are listed without `--wide`.
const MAX_REASONS: usize = 5;

/// The lines below a dry run's preview, which say what the real run needs.
const DRY_RUN_NOTE_LINES: usize = 7;

const TOO_LATE: &str = "It is too late to undo this change.";

/// The types and errors of items, by the id that was requested.
type ItemSubjects = BTreeMap<String, ItemSubject>;

/// Shows the change that a prompt is about, with its warnings.
pub fn show_before_prompt(
    console: &mut Console,
    action: ChangeAction,
    preview: &Preview,
    approval: Option<ApprovalNeed>,
) {
    abbreviate_ids(console, action, &preview.items);
    let mut screen = PreviewScreen::before_prompt(action).draw(preview, console.layout());
    if let Some(approval) = approval {
        screen.gap().line(approval.describe());
    }
    console.show_before_prompt(&screen);
    console.mark_as_shown(preview.summary_counts());
}

/// Shows why a change has nothing to ask about.
pub fn show_refusal(console: &mut Console, action: ChangeAction, preview: &Preview) -> Result<()> {
    abbreviate_ids(console, action, &preview.items);
    let screen = PreviewScreen::before_prompt(action).draw(preview, console.layout());
    console.show(&screen)
}

/// Shows a dry run. Without a terminal, its warnings go to standard error, where a script's log has
/// them.
pub(super) fn show_dry_run(
    console: &mut Console,
    action: ChangeAction,
    preview: &Preview,
) -> Result<()> {
    abbreviate_ids(console, action, &preview.items);
    let style = PreviewScreen {
        draws_warnings: console.layout().width.is_some(),
        ..PreviewScreen::dry_run(action)
    };
    console.show(&style.draw(preview, console.layout()))?;

    if !style.draws_warnings {
        for line in list_warnings(preview, console.layout()) {
            console.warn(&as_clause(&line));
        }
    }
    Ok(())
}

/// Lists all warnings, because the rarest, such as a colleague's note, may be the one that changes
/// the decision.
fn list_warnings(preview: &Preview, layout: &Layout) -> Vec<String> {
    if should_list_items(preview, layout.wide) {
        list_item_warnings(&preview.items)
    } else {
        preview.warning_lines()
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
pub struct PreviewScreen {
    wording: ActionWording,
    is_dry_run: bool,
    action: ChangeAction,
    draws_warnings: bool,
}

impl PreviewScreen {
    pub fn before_prompt(action: ChangeAction) -> Self {
        Self {
            wording: ActionWording::of(action),
            is_dry_run: false,
            action,
            draws_warnings: true,
        }
    }

    pub fn dry_run(action: ChangeAction) -> Self {
        Self {
            is_dry_run: true,
            ..Self::before_prompt(action)
        }
    }

    /// Draws the decision and its risks, then the details, and last the advice on how to answer.
    pub fn draw(self, preview: &Preview, layout: &Layout) -> Screen {
        let causes = CauseSummary::of(preview, self.action);
        let lists_items = should_list_items(preview, layout.wide);
        let items = &preview.items;
        let subjects = &preview.description.subjects;

        let mut top = draw_warnings(preview.foremost_warnings());
        top.append(if lists_items {
            self.begin_list(items, subjects, &causes)
        } else {
            self.begin_summary(preview, &causes)
        });
        if preview.offer.count > 0 && lists_items {
            top.append(order::draw_for_few(preview));
        } else if preview.offer.count > 0 {
            top.gap().append(order::draw_for_many(preview, layout));
        }
        if self.draws_warnings {
            top.append(draw_warnings(list_warnings(preview, layout)));
        }

        let (details, skipped) = if lists_items {
            let details = self.draw_ready_items(items, subjects, layout.wide);
            (details, self.draw_skipped_items(items, subjects))
        } else {
            let details = draw_members(preview, layout);
            (details, self.draw_skip_reasons(preview, layout.wide))
        };
        let automatic_retry = order::describe_automatic_retry(preview, layout.now);

        // The details are indented, and must not look like part of a warning.
        let mut screen = top.clone();
        if top.render(&Layout::default()).len() > 1 {
            screen.gap();
        }
        screen.append(details).gap().append(skipped).gap();
        screen
            .lines(order::advise(preview))
            .lines(automatic_retry.clone());

        let may_abridge = self.is_dry_run && !lists_items && !layout.wide;
        if !may_abridge || layout.has_room_for(&screen, DRY_RUN_NOTE_LINES) {
            return screen;
        }

        // The decision and its risks must not scroll away.
        let mut omitted = Sentences::from_iter(self.count_skipped(preview));
        omitted.push("Use --wide to see the details.");
        top.lines(automatic_retry).line(omitted.to_string());
        top
    }

    /// Draws the previewed outcomes of items that have no type or error, each with its own text.
    pub fn draw_items(self, items: &[ItemOutcome]) -> Screen {
        let subjects = ItemSubjects::new();
        let mut screen = self.begin_list(items, &subjects, &CauseSummary::default());
        screen
            .append(self.draw_ready_items(items, &subjects, true))
            .gap()
            .append(self.draw_skipped_items(items, &subjects));
        screen
    }

    /// Draws the rest of a stored plan, of which only the size is known.
    pub fn draw_remaining(self, count: u64) -> Screen {
        let mut screen = self.begin(
            &format!("up to {}", self.wording.count(count)),
            &CauseSummary::default(),
        );
        screen.indented(|details| {
            details.line("Each one is checked again, and is skipped if it can't be changed.");
        });
        screen
    }

    /// Draws the headline. A cause that speaks against the change comes right after it.
    fn begin(self, items: &str, causes: &CauseSummary) -> Screen {
        let title = if self.is_dry_run {
            self.wording.dry_run_result(items)
        } else {
            format!("{}?", self.wording.title(items))
        };

        let mut screen = Screen::with_headline(match causes.reassurance() {
            Some(sentence) => format!("{} {sentence}", as_sentence(&title)),
            None => as_sentence(&title),
        });
        screen.append(draw_warnings(causes.warning()));
        match causes.evidence {
            Some(evidence) if evidence.activity.calls_for_waiting() => {
                screen.append(draw_warnings(Some(evidence.describe())))
            }
            evidence => screen.lines(evidence.map(ActivitySummary::describe)),
        };
        screen
    }

    /// Whether this is an undo, and all its items have changed since.
    fn is_too_late(self, items: &[ItemOutcome]) -> bool {
        let has_moved_on = |it: &ItemOutcome| it.objection_code() == Some(ObjectionCode::MovedOn);
        self.action == ChangeAction::Undo && !items.is_empty() && items.iter().all(has_moved_on)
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
        let name = subject.map(|subject| short_type(&subject.name));
        match name.filter(|name| !name.is_empty()) {
            Some(name) => format!("{name} {}", item.requested_id),
            None => self.wording.name(item),
        }
    }

    fn begin_list(
        self,
        items: &[ItemOutcome],
        subjects: &ItemSubjects,
        causes: &CauseSummary,
    ) -> Screen {
        let ready = Vec::from_iter(items.iter().filter(|item| is_changed(item)));
        match ready[..] {
            [] if self.is_too_late(items) => Screen::with_headline(TOO_LATE),
            [] => self.begin_without_changes(items.len() as u64),
            [only] => self.begin(&self.name(only, subjects), causes),
            _ => self.begin(&self.wording.count(ready.len() as u64), causes),
        }
    }

    /// Lists the items. Several share the lines about their effects, unless `describes_each` is set.
    fn draw_ready_items(
        self,
        items: &[ItemOutcome],
        subjects: &ItemSubjects,
        describes_each: bool,
    ) -> Screen {
        let error = |item: &ItemOutcome| {
            let error = subjects.get(&item.requested_id).and_then(error_headline);
            error.map(|error| Text::data(error).one_line())
        };
        let entry = |item: &ItemOutcome| {
            let own_text = describes_each.then(|| item.message());
            if own_text.is_some() && !subjects.contains_key(&item.requested_id) {
                Entry::new(item.requested_id.as_str()).cell(item.message())
            } else {
                let entry = Entry::marked(Mark::Bullet, self.name(item, subjects));
                entry.details(error(item)).details(own_text)
            }
        };

        let ready: Vec<&ItemOutcome> = items.iter().filter(|item| is_changed(item)).collect();
        let mut screen = Screen::default();
        screen.indented(|list| {
            if let [only] = ready[..] {
                list.lines(error(only)).lines(describe_item(only).iter());
            } else {
                list.entries(ready.iter().copied().map(entry));
                if !describes_each {
                    list.lines(list_item_news(&ready));
                }
            }
        });
        screen
    }

    fn draw_skipped_items(self, items: &[ItemOutcome], subjects: &ItemSubjects) -> Screen {
        let entry = |item: &ItemOutcome| {
            let sentence = match item.target {
                Some(_) => format!("Skipping {}.", self.name(item, subjects)),
                None => format!("Skipping {}.", item.requested_id),
            };
            Entry::marked(Mark::Warning, sentence).details(describe_item(item).iter())
        };

        let mut screen = Screen::default();
        screen.entries(items.iter().filter(|item| !is_changed(item)).map(entry));
        screen
    }

    fn begin_summary(self, preview: &Preview, causes: &CauseSummary) -> Screen {
        let matched = preview.member_count;
        let all_matches = self.wording.count(matched);
        let is_estimated = preview.is_estimated();

        match preview.expected_counts().changed() {
            0 if is_estimated => {
                let headline = format!("Probably few or none of {all_matches} can be changed.");
                let mut screen = Screen::with_headline(headline);
                screen.append(draw_warnings(causes.warning()));
                screen
            }
            0 if preview.items.len() as u64 == matched && self.is_too_late(&preview.items) => {
                Screen::with_headline(TOO_LATE)
            }
            0 => self.begin_without_changes(matched),
            _ if preview.has_unsampled_stream_ends || preview.checked_count == 0 => {
                self.begin(&format!("up to {all_matches}"), causes)
            }
            ready if ready == matched && is_estimated => {
                self.begin(&format!("all or nearly all of {all_matches}"), causes)
            }
            ready if is_estimated => self.begin(&format!("about {ready} of {all_matches}"), causes),
            ready if ready == matched => self.begin(&all_matches, causes),
            ready => self.begin(&format!("{ready} of {all_matches}"), causes),
        }
    }

    fn count_skipped(self, preview: &Preview) -> Option<String> {
        let skipped_count = preview.expected_counts().of(ItemProspect::Skipped);
        let items = self.wording.count(skipped_count);
        Some(match skipped_count {
            0 => return None,
            _ if preview.covers_all_members() => format!("Skipping {items}."),
            _ if preview.has_unsampled_stream_ends => {
                format!("Skipping about {items}, and possibly many more.")
            }
            _ => format!("Skipping about {items}."),
        })
    }

    fn draw_skip_reasons(self, preview: &Preview, show_all: bool) -> Screen {
        let mut screen = Screen::default();
        let Some(title) = self.count_skipped(preview) else {
            return screen;
        };

        let mut reasons = preview.expected_skip_reasons();
        if !show_all && reasons.len() > MAX_REASONS {
            let others = SkipReason {
                count: reasons
                    .drain(MAX_REASONS - 1..)
                    .map(|reason| reason.count)
                    .sum(),
                ids: Vec::new(),
                sentences: vec![
                    "They have other reasons, which --dry-run --wide shows.".to_owned(),
                ],
            };
            reasons.push(others);
        }
        let entries = reasons.into_iter().filter_map(reason_entry);

        screen.entries([Entry::marked(Mark::Warning, title)]);
        screen.indented(|list| {
            list.entries(entries);
        });
        screen
    }
}

/// Describes the items by their types, their errors and the effects on them.
fn draw_members(preview: &Preview, layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    if preview.expected_counts().changed() == 0 && !preview.is_estimated() {
        return screen;
    }

    screen.indented(|summary| {
        summary.entries(describe_members(preview, layout.abridged_length()));
        summary.lines(preview.news_lines());
        if preview.canary_size > 0 {
            summary.line(format!("A canary of {} runs first.", preview.canary_size));
        }
        summary.lines(explain_sample(preview));
    });
    screen
}

/// Says what the numbers rest on, if not every item was checked.
fn explain_sample(preview: &Preview) -> Vec<String> {
    let mut sentences = match preview.checked_count {
        _ if preview.covers_all_members() => Vec::new(),
        0 => vec!["They were not checked individually.".to_owned()],
        _ => vec!["The numbers are estimates, but the change checks every item.".to_owned()],
    };

    if preview.has_unsampled_stream_ends {
        let caveat = "Long streams were checked only at their start. Many more may be skipped.";
        sentences.push(caveat.to_owned());
    }
    sentences
}

pub(super) fn reason_entry(reason: SkipReason) -> Option<Entry> {
    let mut sentences = reason.sentences.into_iter();
    Some(Entry::counted(reason.count, sentences.next()?).details(sentences))
}

/// Lists counts as in `3 OrderPlaced`. `others` names those beyond the limit, and the `unlisted`
/// ones.
fn list_counts(
    mut counts: Vec<(String, i64)>,
    mut unlisted: i64,
    others: &str,
    max_lines: usize,
) -> Vec<String> {
    if counts.len() > max_lines {
        unlisted += counts
            .drain(max_lines - 1..)
            .map(|(_, count)| count)
            .sum::<i64>();
    }

    let listed = counts.iter().map(|(text, count)| format!("{count} {text}"));
    let rest = (unlisted > 0).then(|| format!("{unlisted} {others}"));
    listed.chain(rest).collect()
}

pub(super) fn list_types(preview: &Preview, prospect: ItemProspect, max_lines: usize) -> String {
    let counts = preview.description.type_counts(prospect);
    list_counts(counts, 0, "of other types", max_lines).join(", ")
}

/// Lists the types and errors of the items that would be changed.
fn describe_members(preview: &Preview, max_lines: usize) -> Vec<Entry> {
    let description = &preview.description;

    // If the operator has a choice, each alternative has its own types.
    let types = list_types(preview, ItemProspect::Ready, max_lines);
    let types = (!types.is_empty() && preview.offer.count == 0).then(|| Text::data(types));
    let rare_count = description.undescribed_count();
    let errors = list_counts(
        description.error_counts(),
        rare_count,
        "with other errors",
        max_lines,
    );
    let errors = errors.iter().map(|error| Text::data(error).one_line());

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
    ]
    .into_iter()
    .flatten()
    .collect()
}
