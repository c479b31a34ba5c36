//! Draws one queue of a stream: the message that holds it up, those behind it, and why.

use crate::base::duration::format_largest_unit;
use crate::base::text::counted;
use crate::domain::circuit_breaker::{PAUSE_EXPLANATION, describe_way_to_end};
use crate::domain::diagnosis::{LaneDiagnosis, RowFacts, WaitCause, WaitLabel};
use crate::domain::error_text::describe_earlier_loss;
use crate::domain::judgement::ErrorCause;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone, short_type};
use crate::reporting::error_cells::short_headline;

/// How many of the messages behind the head are named.
const NAMED_FOLLOWERS: usize = 2;

/// Says how many messages wait behind the head, and for how long.
pub fn describe_backlog(lane: &LaneDiagnosis, layout: &Layout) -> Option<String> {
    if !lane.is_blocked {
        return None;
    }

    // A follower that is leased doesn't wait for the head.
    let count = lane.counts.followers? - lane.counts.leased_followers;
    let waited = layout.now.since(lane.counts.oldest_follower_at?)?;
    let waited = format_largest_unit(waited);

    match count {
        0 => None,
        1 => Some(format!("1 message has waited {waited}.")),
        _ => Some(format!("{count} messages have waited up to {waited}.")),
    }
}

/// Draws the lane's messages, followed by the sentences that explain them.
pub fn draw_lane(lane: &LaneDiagnosis, error_cause: Option<ErrorCause>, layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    let Some((facts, cause)) = &lane.subject else {
        return screen;
    };

    screen.indented(|queue| {
        let head = subject_entry(lane, layout);
        queue.entries(head.into_iter().chain(follower_entries(lane, layout)));
    });

    screen.gap();
    if !is_explained_by_entry(facts, cause) {
        screen.lines(lane.reasons.clone());
    }
    if matches!(cause, WaitCause::Unknown) && !layout.wide {
        screen.line("Use --wide to see the columns of its row.");
    }
    let loss = facts.row.error.as_deref().and_then(describe_earlier_loss);
    screen.lines(loss);
    let error_cause = error_cause.and_then(|it| it.if_informative(facts.row.error.as_deref()));
    let lasting_failure = facts.wait.lasting_failure(layout.now);
    let is_transient = error_cause == Some(ErrorCause::Transient);
    if let Some(fault) = facts.row.broker_fault() {
        let loss = if lane.is_losing_messages {
            fault.describe_ongoing_loss()
        } else {
            fault.describe_possible_loss()
        };
        screen.lines(loss.iter());
    } else if facts.wait.is_paused() {
        screen.line(PAUSE_EXPLANATION);
        screen.lines(
            facts
                .row
                .subject_name()
                .map(|name| describe_way_to_end(name, None)),
        );
    } else if is_transient && let Some(time) = lasting_failure {
        screen.line(format!(
            "It has kept failing for {}, so a system that it depends on may be down.",
            format_largest_unit(time)
        ));
    } else if !matches!(cause, WaitCause::BrokerDown { .. } | WaitCause::HeldByMode) {
        screen.lines(error_cause.map(|it| it.advice(facts.row.error.as_deref())));
    }
    screen.lines(lane.advice.outlook.clone());
    if let Some(park) = lane.colleagues_park() {
        let mut people = vec![park.actor.as_str()];
        for other in &facts.earlier_parks {
            if !people.contains(&other.actor.as_str()) {
                people.push(&other.actor);
                screen.line(Text::data(format!(
                    "It was also parked by {} (\"{}\").",
                    other.actor, other.reason
                )));
            }
        }
        let advice = format!("Ask {} before you change it.", people.join(" and "));
        screen.line(Text::data(advice).toned(Tone::Warning));
    }
    let keeps_order = facts.row.is_parked() && facts.row.table != WorkTable::Perspective;
    if keeps_order && lane.counts.followers > Some(0) && lane.deliberate_park().is_none() {
        screen.line("If later messages might depend on this one, leave the stream blocked.");
    }

    if lane.is_blocked && lane.counts.blockers > 1 {
        let blockers = counted(
            lane.counts.blockers - 1,
            "later message also blocks",
            "later messages also block",
        );
        screen.line(format!("{blockers} the stream."));
    }
    screen.lines(lane.notes.clone());

    screen.gap().lines(lane.requested_row_state.clone());
    screen
}

/// Draws the message that the diagnosis is about, with the reason for parking it and its error.
pub fn subject_entry(lane: &LaneDiagnosis, layout: &Layout) -> Option<Entry> {
    let (facts, cause) = lane.subject.as_ref()?;
    let row = &facts.row;
    let label = format_label(lane.subject_label?, layout);
    let is_scheduled = matches!(cause, WaitCause::Parked | WaitCause::RetryScheduled(_));
    let parking = facts.parked_by.as_ref().filter(|_| is_scheduled);

    let state = match (parking, cause) {
        (Some(_), _) if facts.wait.is_paused() => label,
        (Some(parking), _) => {
            let parked = format!(
                "parked {} by {}",
                layout.format_past_in_sentence(parking.at),
                parking.actor
            );
            match cause {
                _ if facts.has_weak_park => format!("{parked}, holds nothing"),
                WaitCause::RetryScheduled(_) if facts.has_no_attempts_left() => {
                    format!("{parked}, {label}")
                }
                WaitCause::RetryScheduled(at) => {
                    let end = WaitLabel {
                        words: "runs",
                        at: Some(*at),
                    };
                    format!("{parked}, {}", format_label(end, layout))
                }
                _ => parked,
            }
        }
        (None, WaitCause::RetryScheduled(_) | WaitCause::RetriedPastLimit(_))
            if row.status.is_failed() && row.tries() > 0 =>
        {
            match row.tries() {
                1 => format!("failed once, {label}"),
                count => format!("failed {count} times, {label}"),
            }
        }
        (
            None,
            WaitCause::Unclaimed(_)
            | WaitCause::LateLease { .. }
            | WaitCause::BrokerDown { .. }
            | WaitCause::HeldByMode,
        ) => {
            format!(
                "{label}, stored {}",
                layout.format_past_in_sentence(row.created_at)
            )
        }
        (None, _) => label,
    };

    let (mark, tone) = match lane.condition {
        condition if condition.is_stuck() => (Mark::Failed, Some(Tone::Urgent)),
        condition if condition.is_healthy() => (Mark::Bullet, None),
        _ => (Mark::Warning, None),
    };
    let run_error = facts
        .occurrence
        .as_ref()
        .and_then(|run| run.run_error.as_deref());
    let error = row.error.as_deref().or(run_error).map(short_headline);

    let entry = message_entry(mark, row)
        .cell(Text::from(state).toned(tone))
        .details(parking.map(|parking| Text::data(format!("\"{}\"", parking.reason))))
        .details(error.filter(|error| !error.is_empty()).map(Text::data));
    Some(entry)
}

/// Draws the first messages behind the head, and counts the rest.
fn follower_entries(lane: &LaneDiagnosis, layout: &Layout) -> Vec<Entry> {
    if !lane.is_blocked {
        return Vec::new();
    }

    let limit = if layout.wide {
        usize::MAX
    } else {
        NAMED_FOLLOWERS
    };
    let mut entries = Vec::new();
    for (row, label) in lane.first_followers.iter().take(limit) {
        let state = match label {
            Some(label) => Text::from(format_label(*label, layout)),
            None if layout.absolute_times => Text::muted(format!(
                "waiting since {}",
                layout.format_past(row.created_at)
            )),
            None => Text::muted(format!("waiting {}", layout.format_age(row.created_at))),
        };
        entries.push(message_entry(Mark::Waiting, row).cell(state));
    }

    let named_count = i64::try_from(entries.len()).unwrap_or(i64::MAX);
    let rest = match lane.counts.followers {
        Some(count) if count > named_count => Some(format!("{} more", count - named_count)),
        Some(_) => None,
        None => Some("more may be waiting, but they were not counted".to_owned()),
    };
    entries.extend(rest.map(|rest| Entry::marked(Mark::Waiting, Text::muted(rest))));
    entries
}

/// Begins the entry of a message with its id and type. A projection item has no type.
fn message_entry(mark: Mark, row: &WorkRow) -> Entry {
    let entry = Entry::marked(mark, Text::muted(row.message_id));
    match &row.message_type {
        Some(name) => entry.cell(Text::data(short_type(name))),
        None => entry,
    }
}

pub fn format_label(label: WaitLabel, layout: &Layout) -> String {
    match label.at {
        Some(at) => format!("{} {}", label.words, layout.format_due(at)),
        None => label.words.to_owned(),
    }
}

/// Whether the reasons would only repeat what the message's entry says.
fn is_explained_by_entry(facts: &RowFacts, cause: &WaitCause) -> bool {
    match cause {
        WaitCause::Parked => facts.parked_by.is_some(),
        WaitCause::RetryScheduled(_) | WaitCause::RetriedPastLimit(_) => true,
        _ => false,
    }
}
