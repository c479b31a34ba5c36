//! Draws one queue of a stream: the message that holds it up, those behind it, and why.

use uuid::Uuid;

use super::lane_report::{raw_columns, useful_remedies};
use crate::base::duration::format_largest_unit;
use crate::base::text::counted;
use crate::domain::circuit_breaker::PAUSE_EXPLANATION;
use crate::domain::claim_window::CrowdedQueue;
use crate::domain::diagnosis::{
    LaneCondition, LaneDiagnosis, ParkedBy, RowFacts, WaitCause, WaitLabel,
};
use crate::domain::error_text::describe_earlier_loss;
use crate::domain::judgement::ErrorCause;
use crate::domain::rejection::RejectedMessages;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Layout, Mark, NextStep, Screen, Text, Tone, short_type};
use crate::reporting::error_cells::short_headline;

/// How many of the messages behind the head are named.
const NAMED_FOLLOWERS: usize = 2;

/// Answers whether `name`, a stream or a message without one, is held up in this lane.
pub fn describe_lane(name: &str, lane: &LaneDiagnosis) -> String {
    let queue = lane.lane.describe();
    let is_retrying = lane.subject.as_ref().is_some_and(|(facts, cause)| {
        matches!(cause, WaitCause::RetryScheduled(_)) && facts.row.status.is_failed()
    });
    let has_stream = lane.subject_row().is_none_or(|row| row.stream_id.is_some());

    let is_parked_item = lane
        .subject_row()
        .is_some_and(|row| row.table == WorkTable::Perspective && row.is_parked());

    match (lane.condition, lane.standstill) {
        // The projection may well get past it.
        (LaneCondition::Stuck, _) if is_parked_item => {
            format!("{name} has a parked item in {queue}.")
        }
        (LaneCondition::StuckButBypassed, _) if has_stream => {
            format!("{name} has a stuck message in {queue}. Other messages bypass it.")
        }
        (LaneCondition::Stuck | LaneCondition::StuckButBypassed, _) => {
            format!("{name} is stuck in {queue}.")
        }
        (LaneCondition::Unknown, _) => {
            format!("{name} could not be checked in {queue}, because the search timed out.")
        }
        (_, Some(standstill)) => format!("{name} is waiting in {queue}, and {standstill}."),
        (LaneCondition::Bypassed, None) if has_stream => {
            format!("{name} is not blocked in {queue}. Other messages bypass one that waits.")
        }
        (LaneCondition::Blocked | LaneCondition::Bypassed, None) if lane.is_paused() => {
            format!("{name} is waiting for a paused message in {queue}.")
        }
        (LaneCondition::Blocked, None) if is_retrying && lane.is_out_of_attempts => {
            format!("{name} is blocked in {queue}.")
        }
        (LaneCondition::Bypassed, None) if is_retrying && lane.is_out_of_attempts => {
            format!("{name} has no attempts left in {queue}.")
        }
        (LaneCondition::Blocked | LaneCondition::Bypassed, None) if is_retrying => {
            format!("{name} is waiting for a retry in {queue}.")
        }
        (LaneCondition::Blocked, None) if is_scheduled_by_application(lane) => {
            format!("{name} is waiting for a scheduled message in {queue}.")
        }
        (LaneCondition::Blocked, None) => format!("{name} is blocked for now in {queue}."),
        (LaneCondition::Delayed | LaneCondition::Bypassed, None) => {
            format!("{name} is delayed in {queue}, but not blocked.")
        }
        (LaneCondition::Working, None) => format!("{name} is being processed in {queue}."),
        (LaneCondition::Flowing, None) => format!("{name} is not blocked in {queue}."),
    }
}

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
    } else if is_transient && let Some(time) = lasting_failure {
        screen.line(format!(
            "It has kept failing for {}, so a system that it depends on may be down.",
            format_largest_unit(time)
        ));
    } else if !matches!(cause, WaitCause::BrokerDown { .. }) {
        screen.lines(error_cause.map(|it| it.advice(facts.row.error.as_deref())));
    }
    let may_pass = loss.is_none()
        && lasting_failure.is_none()
        && error_cause.is_none_or(|it| is_transient || it == ErrorCause::Unknown);
    screen.lines(advise_waiting(lane, cause, may_pass));
    if let Some(park) = colleagues_park(lane) {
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
    if keeps_order && lane.counts.followers > Some(0) && deliberate_park(lane).is_none() {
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

/// Draws what `--wide` adds to a lane: the fields of its first message, and each remedy's effect.
pub(super) fn draw_lane_details(lane: &LaneDiagnosis, layout: &Layout) -> Screen {
    let mut screen = Screen::default();
    let Some((facts, cause)) = &lane.subject else {
        return screen;
    };

    let row = &facts.row;
    let fields = [
        ("Type", row.message_type.clone()),
        (
            "Destination",
            row.destination.clone().or(row.handler_name.clone()),
        ),
        ("Stored", Some(layout.format_past(row.created_at))),
        ("Attempts", Some(row.attempts.to_string())),
        ("Leased by", row.instance_id.map(|id| id.to_string())),
        (
            "Parked in",
            facts
                .parked_by
                .as_ref()
                .map(|parking| format!("operation {}", parking.operation_id)),
        ),
        (
            "Columns",
            matches!(cause, WaitCause::Unknown).then(|| raw_columns(row).to_string()),
        ),
    ];
    let remedies =
        useful_remedies(lane).map(|remedy| Entry::new(remedy.name).cell(remedy.effect.clone()));

    screen.indented(|details| {
        details.fields(fields.map(|(label, value)| (label, value.map(Text::data))));
        details.gap().entries(remedies);
    });
    screen
}

/// Draws the message that the diagnosis is about, with the reason for parking it and its error.
pub fn subject_entry(lane: &LaneDiagnosis, layout: &Layout) -> Option<Entry> {
    let (facts, cause) = lane.subject.as_ref()?;
    let row = &facts.row;
    let label = format_label(lane.subject_label?, layout);
    let parking = facts.parked_by.as_ref().filter(|_| is_scheduled(cause));

    let state = match (parking, cause) {
        (Some(_), _) if facts.wait.is_paused() => label,
        (Some(parking), _) => {
            let parked = format!(
                "parked {} by {}",
                layout.format_past_in_sentence(parking.at),
                parking.actor
            );
            match cause {
                WaitCause::RetryScheduled(_) => format!("{parked}, {label}"),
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
            WaitCause::Unclaimed(_) | WaitCause::LateLease { .. } | WaitCause::BrokerDown { .. },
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

fn format_label(label: WaitLabel, layout: &Layout) -> String {
    match label.at {
        Some(at) => format!("{} {}", label.words, layout.format_due(at)),
        None => label.words.to_owned(),
    }
}

fn is_scheduled(cause: &WaitCause) -> bool {
    matches!(cause, WaitCause::Parked | WaitCause::RetryScheduled(_))
}

/// Whether the reasons would only repeat what the message's entry says.
fn is_explained_by_entry(facts: &RowFacts, cause: &WaitCause) -> bool {
    match cause {
        WaitCause::Parked => facts.parked_by.is_some(),
        WaitCause::RetryScheduled(_) | WaitCause::RetriedPastLimit(_) => true,
        _ => false,
    }
}

/// Says what to expect or do, if no command is better than waiting. `may_pass` is false if the
/// message's error needs a person.
fn advise_waiting(lane: &LaneDiagnosis, cause: &WaitCause, may_pass: bool) -> Option<String> {
    let wait = lane
        .remedies
        .first()
        .filter(|best| best.command.is_none())?;

    match cause {
        WaitCause::RetryScheduled(_) if lane.is_out_of_attempts => lane.is_paused().then(|| {
            "It has no attempts left, so it may not run when the pause ends. To keep it in its \
             stream, park it, and reset its attempts once the problem is fixed."
                .to_owned()
        }),
        _ if lost_park(lane).is_some() || lane.suggests_park => None,
        _ if lane.subject_row()?.is_rejected_by_broker() => None,
        WaitCause::RetryScheduled(_) if deliberate_park(lane).is_some() => None,
        WaitCause::RetryScheduled(_) if lane.is_paused() => Some(
            "The pause may be renewed while failures continue. Messages resume when it ends."
                .to_owned(),
        ),
        WaitCause::RetryScheduled(_) if is_scheduled_by_application(lane) => Some(
            "It hasn't failed. The application scheduled it, and later messages of its stream \
             wait until it has run."
                .to_owned(),
        ),
        WaitCause::RetryScheduled(_)
        | WaitCause::LiveLease { .. }
        | WaitCause::InstanceStopped { .. } => {
            let can_wait = may_pass && lane.standstill.is_none();
            can_wait.then(|| "No action is needed yet.".to_owned())
        }
        _ if only_awaits_claim(lane) => None,
        _ => Some(wait.effect.clone()),
    }
}

pub fn is_scheduled_by_application(lane: &LaneDiagnosis) -> bool {
    let facts = lane.subject.as_ref().map(|(facts, _)| facts);
    facts.is_some_and(|facts| facts.wait.is_scheduled_by_application())
}

/// Whether a live instance may run the message at any moment, so that changing it wouldn't help.
pub(super) fn only_awaits_claim(lane: &LaneDiagnosis) -> bool {
    let is_claimable = lane
        .subject
        .as_ref()
        .is_some_and(|(_, cause)| matches!(cause, WaitCause::Unclaimed(_)) && cause.is_claimable());

    // A message without attempts left is claimable too, but only a retry lets it run.
    is_claimable
        && !lane
            .remedies
            .iter()
            .any(|remedy| remedy.name == "retry" && remedy.has_effect())
}

/// The commands that help, the recommended one first.
pub fn remedy_steps(lane: &LaneDiagnosis) -> Vec<NextStep> {
    // Someone didn't want it to run, so nothing that hurries it is suggested.
    if let Some(park) = lost_park(lane) {
        let park_again = lane.remedies.iter().find(|remedy| remedy.name == "park");
        let park_again = park_again.and_then(|remedy| {
            Some(NextStep {
                line: remedy.command.clone()?,
                purpose: remedy.purpose.to_owned(),
            })
        });
        return [read_reason_step(park)]
            .into_iter()
            .chain(park_again)
            .collect();
    }
    // Promoting a scheduled message would lose its time, which only waiting followers can justify.
    let is_harmless_schedule =
        is_scheduled_by_application(lane) && lane.counts.followers <= Some(0);
    if is_harmless_schedule || only_awaits_claim(lane) {
        return Vec::new();
    }

    if let Some(unpark) = &lane.unpark_command {
        return own_park_steps(lane, unpark);
    }

    let park = colleagues_park(lane);
    let may_have_run = at_most_once_row(lane);
    let is_scheduled = is_scheduled_by_application(lane);
    let first_look = park.map(read_reason_step).or_else(|| {
        let show = command!("message show {} --payload", lane.subject_row()?.message_id);
        match may_have_run {
            Some(_) => Some(NextStep::new(&show, "see what to look for")),
            None => is_scheduled.then(|| NextStep::new(&show, "see what is scheduled")),
        }
    });
    // Parking the head would usually just keep its followers waiting longer. In the inbox it is
    // refused, because the service would delete the message.
    let offers_park = lane.suggests_park || !lane.is_blocked && lane.lane.table != WorkTable::Inbox;
    let remedies = useful_remedies(lane)
        .filter(|remedy| remedy.name != "park" || offers_park)
        .filter_map(|remedy| {
            let purpose = match (park, remedy.name) {
                (Some(_), "promote") => "dead-letter it, but ask first",
                (Some(_), "retry") => "run it again, but ask first",
                (None, "promote") if may_have_run.is_some() => "give it up, if it ran",
                (None, "retry") if may_have_run.is_some() => "run it again, if it didn't",
                (None, "promote") if is_scheduled => "cancel it, if the others can't wait",
                _ => remedy.purpose,
            };
            Some(NextStep {
                line: remedy.command.clone()?,
                purpose: purpose.to_owned(),
            })
        });
    first_look.into_iter().chain(remedies).collect()
}

/// The ways to end a park that the reader has made.
fn own_park_steps(lane: &LaneDiagnosis, unpark: &str) -> Vec<NextStep> {
    let resume = NextStep {
        line: unpark.to_owned(),
        purpose: "resume it once the problem is fixed".to_owned(),
    };
    let promote = lane.remedies.iter().find(|remedy| remedy.name == "promote");
    let promote = promote.and_then(|remedy| {
        let purpose = match remedy.claimable_count {
            Some(0) => remedy.purpose,
            _ => "dead-letter it, and let the others run",
        };
        Some(NextStep {
            line: remedy.command.clone()?,
            purpose: purpose.to_owned(),
        })
    });
    [resume].into_iter().chain(promote).collect()
}

/// The lane's first message, if it has failed and must not run twice. Only the other system knows
/// what to do with it.
pub fn at_most_once_row(lane: &LaneDiagnosis) -> Option<&WorkRow> {
    let (facts, cause) = lane.subject.as_ref()?;
    matches!(cause, WaitCause::AtMostOnce { .. }).then_some(&facts.row)
}

fn read_reason_step(park: &ParkedBy) -> NextStep {
    let show = command!("audit show {}", park.operation_id);
    NextStep::new(&show, "read the reason and the ticket")
}

/// The park that should keep the lane's first message waiting, but no longer does.
pub fn lost_park(lane: &LaneDiagnosis) -> Option<&ParkedBy> {
    lane.subject.as_ref()?.0.lost_park.as_ref()
}

/// The park that keeps the lane's first message waiting, if a person decided on it.
pub fn deliberate_park(lane: &LaneDiagnosis) -> Option<&ParkedBy> {
    let (facts, cause) = lane.subject.as_ref()?;
    let park = facts.parked_by.as_ref();
    park.filter(|_| !facts.wait.is_paused() && is_scheduled(cause))
}

fn colleagues_park(lane: &LaneDiagnosis) -> Option<&ParkedBy> {
    deliberate_park(lane).filter(|park| !park.is_own)
}

/// The commands that protect the messages of a rejected publish, and send them after the fix.
pub(super) fn rejection_steps(
    messages: &RejectedMessages,
    shown: Option<Uuid>,
    service: &str,
) -> Vec<NextStep> {
    let steps = messages.park_step().into_iter();
    steps
        .chain(messages.way_back(shown))
        .map(|(command, purpose)| NextStep::new(&command.for_service(service), purpose))
        .collect()
}

/// The commands for the queues that blocked messages have stopped, or can stop.
pub(super) fn way_out_steps(queues: &[CrowdedQueue], service: &str) -> Vec<NextStep> {
    if queues.is_empty() {
        return Vec::new();
    }

    let set_aside = command!("stream set-aside").for_service(service);
    let mut steps = vec![NextStep::new(&set_aside, "let the other streams run")];
    if let Some(event) = queues.iter().find_map(|queue| queue.narrowed_by) {
        let explain = command!("stream blocked {} --table inbox", event.message_id);
        steps.push(NextStep::new(
            &explain.for_service(service),
            "see how to release the inbox event",
        ));
    }
    steps
}
