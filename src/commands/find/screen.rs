//! The screen of `find`: how many messages match, where they are, and what holds them up.

use std::collections::BTreeSet;

use super::follow_up::FollowUp;
use super::group::{GroupKind, HitGroup, HitState, TICKET};
use super::timeline::{SearchResult, Timeline};
use super::{SearchExtent, SearchGap, SearchLine};
use crate::base::ids::IdSpace;
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::diagnosis::describe_queue;
use crate::domain::filter::SHORTENED_ERRORS_HINT;
use crate::domain::outcome::THROWN_ONLY_IN_LOG;
use crate::domain::text_search::ContentSearch;
use crate::domain::work_row::WorkState;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, InService, Layout, NextStep, Screen, Text, Tone};
use crate::output::terminal::Console;
use crate::reporting::answer::interleave_steps;
use crate::store::service::messages::search::{MatchedField, SearchPlace};

pub(super) type Line = InService<SearchLine>;

/// The lines that the gaps, the next steps and the prompts need.
const OTHER_LINES: usize = 9;

pub(super) fn draw(
    query: &ContentSearch,
    lines: &[Line],
    extents: &[SearchExtent],
    search: SearchResult<'_>,
    layout: &Layout,
) -> Screen {
    let timeline = Timeline::new(lines, layout);
    let verdict = timeline
        .as_ref()
        .and_then(|it| it.draw_verdict(query.phrase.text(), search, layout));

    let timeline = timeline.filter(|it| verdict.is_some() && it.is_story());
    let count = headline(query, lines, extents, timeline.as_ref());
    let mut screen = Screen::default();
    match verdict {
        Some(verdict) => screen.append(verdict).gap().line(count),
        None => {
            let is_finished =
                |line: &Line| matches!(line.group.kind, GroupKind::Rows(SearchPlace::Events, _));
            let caveat = !lines.is_empty() && lines.iter().all(is_finished);
            screen.append(Screen::with_headline(count));
            screen.lines(caveat.then_some(THROWN_ONLY_IN_LOG))
        }
    };
    if lines.is_empty() {
        screen.line(Text::muted(describe_extents(extents)));
        screen.lines(explain_empty_result(query));
        return screen;
    }

    let explanations = draw_explanations(lines, layout);
    match timeline {
        Some(timeline) => {
            let parts = [&screen, &explanations];
            let used: usize = parts.iter().map(|part| part.render(layout).len()).sum();
            let room = layout.room_for_rows(used + OTHER_LINES);
            screen.indented(|list| {
                list.append(timeline.draw(room.unwrap_or(usize::MAX), layout));
            });
        }
        None => {
            let fields: BTreeSet<&str> = lines.iter().map(|line| line.group.found_in()).collect();
            let entry = |line| group_entry(line, fields.len() > 1, layout);
            screen.gap().indented(|list| {
                list.entries(lines.iter().filter_map(entry));
            });
        }
    }
    screen.gap().append(explanations);
    screen
}

/// Draws what else the text names, and what holds its messages up.
fn draw_explanations(lines: &[Line], layout: &Layout) -> Screen {
    let mut screen = Screen::default();

    // Without any rows, the headline names the first object.
    let objects = lines.iter().filter(|line| line.group.hits().is_empty());
    let has_rows = lines.iter().any(|line| !line.group.hits().is_empty());
    for (index, line) in objects.enumerate() {
        if has_rows || index > 0 {
            screen
                .gap()
                .line(format!("It is also {}.", describe_object(&line.group)));
        }
        screen.gap().lines(caveats(line));
    }

    let blockers = || lines.iter().flat_map(|line| &line.group.blockers);
    let alarms = BTreeSet::from_iter(blockers().filter_map(|it| it.alarm.as_deref()));
    screen
        .gap()
        .lines(blockers().map(|blocker| blocker.describe(layout)))
        .lines(
            alarms
                .into_iter()
                .map(|it| Text::from(as_sentence(it)).toned(Tone::Warning)),
        );
    screen
}

/// Names the rules that may have kept a message from matching.
fn explain_empty_result(query: &ContentSearch) -> Vec<String> {
    let mut rules = Vec::new();

    let text = query.phrase.text();
    let may_be_short_id = text.len() >= 8 && text.chars().all(|c| c.is_ascii_hexdigit());
    if may_be_short_id {
        rules.push(format!(
            "If this is a short id, look it up with {}.",
            command!("message show {text}")
        ));
    }
    let may_be_type = text.starts_with(char::is_alphabetic)
        && text
            .chars()
            .all(|c| c.is_alphanumeric() || "._+".contains(c));
    if may_be_type && !may_be_short_id {
        let list = command!("dlq list --type '*{text}*'");
        rules.push(format!(
            "Message types aren't searched. For those, run {list}."
        ));
    }
    if query.has_number_at_an_end() {
        rules.push("A number doesn't match if it is part of a longer number.".to_owned());
    }
    // A single word is more likely an order number or a name than an error.
    if text.contains(char::is_whitespace) {
        rules.push(SHORTENED_ERRORS_HINT.to_owned());
    }
    rules
}

/// Leaves out the groups of closed dead letters if there are open ones, because a link to the
/// former would be read as being about the latter.
fn worth_linking(lines: &[Line]) -> impl Iterator<Item = &Line> {
    let has_open_letter = |line: &Line| line.group.dead_since.is_some();
    let is_any_open = lines.iter().any(has_open_letter);
    lines.iter().filter(move |line| {
        let has_letters = matches!(
            line.group.kind,
            GroupKind::Rows(SearchPlace::DeadLetters, _)
        );
        !has_letters || !is_any_open || has_open_letter(line)
    })
}

pub(super) fn next_steps(lines: &[Line]) -> Vec<NextStep> {
    interleave_steps(worth_linking(lines).map(|line| {
        let follow_ups = line.group.follow_ups(&line.service, &line.query);
        let steps = follow_ups
            .into_iter()
            .filter_map(|follow_up| match follow_up {
                FollowUp::Run(step) => Some(step),
                FollowUp::Caveat(_) => None,
            });
        steps.collect()
    }))
}

/// Declares the ids that may be shortened. Those of events are not, because a search for a short id
/// leaves out the event store.
pub(super) fn abbreviate_ids(console: &mut Console, group: &HitGroup) {
    let space = match group.kind {
        GroupKind::Rows(SearchPlace::Events, _) | GroupKind::Other { .. } => return,
        GroupKind::Rows(SearchPlace::DeadLetters, _) => IdSpace::DeadLetters,
        GroupKind::Rows(..) => IdSpace::Messages,
    };
    console.abbreviate(space, group.hits().iter().map(|hit| hit.id));

    let streams = group.hits().iter().filter_map(|hit| hit.stream_id);
    let blockers = group.blockers.iter().map(|it| it.row.message_id);
    console.abbreviate(IdSpace::Messages, streams.chain(blockers));
}

fn headline(
    query: &ContentSearch,
    lines: &[Line],
    extents: &[SearchExtent],
    timeline: Option<&Timeline<'_>>,
) -> String {
    let text = query.phrase.text();
    let gap = extents.iter().filter_map(|extent| extent.gap).max();
    let is_complete = gap.is_none();
    let hit_count = lines.iter().map(|line| line.group.hits().len()).sum();
    let count = timeline.map_or(hit_count, Timeline::message_count);
    let messages = counted(count, "message", "messages");

    let tenants: BTreeSet<String> = lines.iter().flat_map(|line| line.group.tenants()).collect();
    let tenant = match Vec::from_iter(tenants).as_slice() {
        [tenant] if tenant != text => format!(" (tenant {tenant})"),
        [] | [_] => String::new(),
        many => format!(" ({} tenants)", many.len()),
    };
    let of_tenant = match query.tenant.as_deref() {
        Some(tenant) if tenant != text => format!(" of tenant {tenant}"),
        _ => String::new(),
    };
    let is_id = lines.iter().all(|line| line.group.found_in() == "id");
    let is_stream = lines
        .iter()
        .any(|line| line.group.field() == Some(&MatchedField::Stream));

    match lines.first() {
        None if is_complete && query.words.len() > 1 => {
            format!("No single message{of_tenant} contains all the words of \"{text}\".")
        }
        None if is_complete => format!("No messages{of_tenant} contain \"{text}\"."),
        None if gap == Some(SearchGap::Hops) => {
            format!("\"{text}\" is not in any payload or error{of_tenant}, but may be in the hops.")
        }
        None => format!("\"{text}\" was not found, but the search is incomplete."),
        Some(first) if count == 0 => format!("{text} is {}.", describe_object(&first.group)),
        Some(_) if is_stream => format!(
            "It is a stream with {}.",
            counted(count, "unfinished message", "unfinished messages")
        ),
        Some(_) if is_id => format!("{text}{tenant} is the id of {messages}."),
        Some(_) if is_complete => format!("{text}{tenant} appears in {messages}."),
        Some(_) => format!("{text}{tenant} appears in at least {messages}."),
    }
}

/// Says what an id stands for, if it is not that of a dead letter or a queued message.
fn describe_object(group: &HitGroup) -> String {
    match group.place_name() {
        "record" => "in the audit log".to_owned(),
        TICKET => "the ticket of changes in the audit log".to_owned(),
        name if name.starts_with(['e', 'i', 'o']) => format!("an {name}"),
        name => format!("a {name}"),
    }
}

/// Describes what was searched, as in `Searched 40 dead letters and 12 events.`
fn describe_extents(extents: &[SearchExtent]) -> String {
    let counts: Vec<String> = extents
        .iter()
        .map(|extent| counted(extent.rows, extent.area.singular(), extent.area.plural()))
        .collect();

    match counts.split_last() {
        Some((last, [])) => format!("Searched {last}."),
        Some((last, others)) => format!("Searched {} and {last}.", others.join(", ")),
        None => "Nothing was searched.".to_owned(),
    }
}

/// Draws a group of rows. `names_field` adds where in them the text was found.
fn group_entry(line: &Line, names_field: bool, layout: &Layout) -> Option<Entry> {
    let group = &line.group;
    let GroupKind::Rows(place, field) = &group.kind else {
        return None;
    };
    let count = group.hits().len();
    let states = count_states(&group.states);

    let (kind, mut description) = match place.table() {
        None if *place == SearchPlace::Events => ("stored", "in the event store".to_owned()),
        None => {
            let kind = if count == 1 {
                "dead letter"
            } else {
                "dead letters"
            };
            (
                kind,
                format!("{}, {}", group.describe_types(), list_states(&states)),
            )
        }
        Some(table) => {
            let queue = describe_queue(table, None);
            match (&states[..], group.states.first()) {
                ([_], Some(state)) => {
                    let wait = describe_wait(group, layout);
                    (name_state(*state, count), format!("in {queue}, {wait}"))
                }
                _ => ("queued", format!("in {queue}, {}", list_states(&states))),
            }
        }
    };
    if layout.has_several_services {
        description += &format!(" ({})", line.service);
    }

    let field = match field {
        MatchedField::Id => "the id",
        MatchedField::Stream => "the stream id",
        MatchedField::Error => "the error",
        MatchedField::Notes => "the notes",
        MatchedField::At(text_match) => &text_match.path,
    };
    let entry = Entry::counted(count, Text::from(kind).toned(urgency(&group.states)))
        .cell(description)
        .details(names_field.then(|| Text::muted(format!("matched in {field}"))));
    Some(entry)
}

fn caveats(line: &Line) -> impl Iterator<Item = String> {
    let follow_ups = line.group.follow_ups(&line.service, &line.query);
    follow_ups
        .into_iter()
        .filter_map(|follow_up| match follow_up {
            FollowUp::Caveat(text) => Some(as_sentence(&text)),
            FollowUp::Run(_) => None,
        })
}

/// Says how long the group's messages have been queued, and names a single one.
fn describe_wait(group: &HitGroup, layout: &Layout) -> String {
    let oldest = group.hits().iter().map(|hit| hit.created_at).min();
    let wait = match oldest {
        Some(time) if layout.absolute_times => format!("since {}", layout.format_past(time)),
        Some(time) => format!("for {}", layout.format_age(time)),
        None => String::new(),
    };

    match group.hits() {
        [_] => format!("{}, queued {wait}", group.describe_types()),
        _ => format!("the oldest {wait}"),
    }
}

/// Counts the hits in each state, most frequent first.
fn count_states(states: &[HitState]) -> Vec<(usize, String)> {
    let mut counts: Vec<(usize, HitState)> = Vec::new();
    for &state in states {
        match counts
            .iter_mut()
            .find(|(_, seen)| name_state(*seen, 1) == name_state(state, 1))
        {
            Some((count, _)) => *count += 1,
            None => counts.push((1, state)),
        }
    }
    counts.sort_by_key(|(count, _)| std::cmp::Reverse(*count));

    let name = |(count, state)| (count, name_state(state, count).to_owned());
    counts.into_iter().map(name).collect()
}

/// Formats states as `on hold` or `3 need a decision, 1 on hold`.
fn list_states(states: &[(usize, String)]) -> String {
    if let [(_, only)] = states {
        return only.clone();
    }

    let parts: Vec<String> = states
        .iter()
        .map(|(count, name)| format!("{count} {name}"))
        .collect();
    parts.join(", ")
}

/// The words that follow a count of rows in this state.
pub(super) fn name_state(state: HitState, count: usize) -> &'static str {
    match state {
        HitState::DeadLetter(DeadLetterStatus::NeedsDecision) if count > 1 => "need a decision",
        HitState::DeadLetter(status) => status.in_prose(),
        HitState::Overdue => "overdue for a retry",
        HitState::Edited => "replaced by an edited copy",
        HitState::NeverRan => "closed without running",
        HitState::Queued(WorkState::Leased) => "claimed",
        HitState::Queued(WorkState::Coalescing) => "waiting",
        HitState::Queued(state) => state.name(),
        HitState::Failing => "failing",
        HitState::Stored => "stored",
    }
}

fn urgency(states: &[HitState]) -> Option<Tone> {
    let needs_attention = |state: &HitState| {
        matches!(
            state,
            HitState::DeadLetter(DeadLetterStatus::NeedsDecision)
                | HitState::Overdue
                | HitState::Queued(WorkState::Parked)
                | HitState::Failing
        )
    };
    states.iter().any(needs_attention).then_some(Tone::Warning)
}
