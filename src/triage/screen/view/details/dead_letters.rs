//! The details of dead letters and of their error groups.

use super::{Details, DetailsInput, advice, count_values, others};
use crate::base::duration::format_largest_unit;
use crate::base::instant::Instant;
use crate::base::sentences::capitalize;
use crate::base::text::counted;
use crate::domain::dead_letter_status::{DeadLetterStatus, WEAK_HOLD};
use crate::domain::recovery_policy::AT_NEXT_SCAN;
use crate::output::format::{Layout, Text, Tone, short_type};
use crate::reporting::error_cells::short_headline;
use crate::triage::screen::model::facts::SelectionBackground;
use crate::triage::screen::model::item::{Item, ListedGroup, ListedLetter};

/// The number of bars in the chart of when a group's dead letters failed.
const CHART_BARS: usize = 12;

pub(super) fn describe_one(input: &DetailsInput<'_>, listed: &ListedLetter) -> Details {
    let letter = &listed.letter;
    let layout = input.layout;
    let mut details = Details {
        title: vec![
            format!(
                "{} {}",
                short_type(letter.subject_name()),
                letter.dead_letter_id
            ),
            "dead letter".to_owned(),
        ],
        lead: input.draw_error(letter.error_text.as_deref()),
        ..Details::default()
    };

    let state = match listed.letter.status {
        DeadLetterStatus::NeedsDecision => "It needs a decision.".to_owned(),
        DeadLetterStatus::WillBeRetried => match letter.next_recovery_at {
            Some(at) if at > layout.now => {
                format!("The service will retry it {}.", layout.format_due(at))
            }
            _ => letter
                .describe_overdue_retry(layout.now)
                .unwrap_or_else(|| format!("The service will retry it {AT_NEXT_SCAN}.")),
        },
        _ if letter.has_weak_hold() => WEAK_HOLD.to_owned(),
        _ if letter.replaced_by.is_some() => "A newer dead letter replaced it.".to_owned(),
        DeadLetterStatus::OnHold => "It is on hold.".to_owned(),
        DeadLetterStatus::Promoted => "It was promoted.".to_owned(),
        DeadLetterStatus::Requeued => "It was requeued.".to_owned(),
        DeadLetterStatus::GivenUp => "It was given up.".to_owned(),
    };
    let status = format!(
        "It failed {}, after {}. {state}",
        layout.format_past(letter.dead_lettered_at),
        counted(letter.attempts, "attempt", "attempts")
    );
    details.field("Status", input.brief(status.into()));
    details.field("Note", hold_note(input));
    details.field("Tenant", listed.tenant.as_ref().map(Text::data));

    if !listed.letter.status.is_closed() {
        details.field("Now", advice::describe_activity(input));
        details.advice = advice::on_letters(input);
    }
    details.appendix.fields([
        ("From", Some(Text::data(letter.source_table.queue_name()))),
        ("To", letter.destination.as_ref().map(Text::data)),
        ("Version", Some(Text::data(&letter.generation))),
        ("Message", Some(Text::data(letter.source_id))),
        ("Stream", letter.stream().map(Text::data)),
    ]);
    details
}

fn hold_note(input: &DetailsInput<'_>) -> Option<Text> {
    input.facts?.hold_note.as_ref().map(Text::data)
}

/// Says if the filter has not searched all the dead letters of the selected groups.
fn describe_filter_limit(input: &DetailsInput<'_>) -> Option<Text> {
    let groups = input.selection.all(Item::as_group)?;
    let count: u64 = groups.iter().map(|group| group.unsearched_count).sum();
    let sentence = counted(
        count,
        "older dead letter was not searched, and is left out.",
        "older dead letters were not searched, and are left out.",
    );
    (count > 0).then(|| Text::from(sentence).toned(Tone::Warning))
}

/// Names a group by the word that its error begins with, such as an exception, or else by its
/// signature.
pub fn group_name(group: &ListedGroup) -> String {
    let headline = short_headline(group.group.error.as_deref().unwrap_or_default());
    match headline.split_once(':') {
        Some((name, _)) if !name.contains(' ') => name.to_owned(),
        _ if group.group.signature.is_none() => "an unknown error".to_owned(),
        _ => format!("group {}", group.key()),
    }
}

pub(super) fn describe_group(input: &DetailsInput<'_>, group: &ListedGroup) -> Details {
    let summary = &group.group;
    let mut details = Details {
        title: vec![
            capitalize(&group_name(group)),
            match group.unfiltered_count {
                Some(whole) => format!("{} of its {whole} dead letters", summary.count),
                None => counted(summary.count, "dead letter", "dead letters"),
            },
        ],
        lead: input.draw_error(summary.error.as_deref()),
        advice: advice::on_letters(input),
        ..Details::default()
    };
    details
        .title
        .extend(summary.came_with_deploy().then(|| "new".to_owned()));

    let members = match input.facts.map(|facts| &facts.background) {
        Some(SelectionBackground::Members(members)) => members,
        _ => &group.members,
    };
    details.field("Note", hold_note(input));
    details.field("Filter", describe_filter_limit(input));
    add_members(&mut details, members.iter(), input.selection.count());
    details.field(
        "Seen",
        Text::data(describe_period(group, members, input.layout)).one_line(),
    );
    details.field("Now", advice::describe_activity(input));
    if summary.causes().len() > 1 {
        details.field("Causes", advice::describe_causes(input.facts));
    }

    details
        .appendix
        .fields([("Group", Some(Text::data(group.key())))]);
    details
}

pub(super) fn describe_groups(input: &DetailsInput<'_>) -> Details {
    let mut details = others::begin_several(input, "dead letter", "dead letters");
    let groups = input.selection.all(Item::as_group).unwrap_or_default();
    details
        .title
        .push(counted(groups.len(), "error", "different errors"));

    let members = groups.iter().flat_map(|group| &group.members);
    details.field("Filter", describe_filter_limit(input));
    add_members(&mut details, members, input.selection.count());
    details.field("Causes", advice::describe_causes(input.facts));
    details.field("Now", advice::describe_activity(input));
    details.advice = advice::on_letters(input);
    details
}

/// Adds the types and tenants of dead letters, which may be only the newest of `total`.
fn add_members<'m>(
    details: &mut Details,
    members: impl Iterator<Item = &'m ListedLetter> + Clone,
    total: u64,
) {
    let count = members.clone().count() as u64;
    if count > 0 && count < total {
        details.field(
            "Sample",
            Text::from(format!("The next lines count only the newest {count}.")),
        );
    }

    let names = members
        .clone()
        .map(|member| short_type(member.letter.subject_name()));
    details.field("Messages", count_values(names));
    details.field(
        "Tenants",
        count_values(members.filter_map(|member| member.tenant.as_deref())),
    );
}

/// Says when the error occurred, as in `for 19h, since build 1.42.0  ▁▁▂█`.
fn describe_period(group: &ListedGroup, members: &[ListedLetter], layout: &Layout) -> String {
    let summary = &group.group;
    let mut text = match layout.now.since(summary.oldest) {
        Some(age) if summary.count > 1 => format!("for {}", format_largest_unit(age)),
        _ => layout.format_past(summary.oldest),
    };
    if let Some(build) = summary.first_application_build() {
        text += &format!(", since build {build}");
    }

    if summary.count > 1 && members.len() as u64 == summary.count.unsigned_abs() {
        let times = members.iter().map(|member| member.letter.dead_lettered_at);
        text += &format!(
            "  {}",
            layout.sparkline(&count_over_time(times, summary.oldest, layout.now))
        );
    }
    text
}

fn count_over_time(
    times: impl Iterator<Item = Instant>,
    start: Instant,
    end: Instant,
) -> [i64; CHART_BARS] {
    let mut counts = [0; CHART_BARS];
    let period = end.since(start).unwrap_or_default().as_millis().max(1);
    for offset in times.filter_map(|time| time.since(start)) {
        let bar = offset.as_millis() * CHART_BARS as u128 / period;
        counts[usize::try_from(bar)
            .unwrap_or(usize::MAX)
            .min(CHART_BARS - 1)] += 1;
    }
    counts
}
