//! The headline and the details of one queue of a stream, and the steps out of an outage.

use uuid::Uuid;

use super::lane_report::raw_columns;
use crate::domain::claim_window::CrowdedQueue;
use crate::domain::diagnosis::{LaneCondition, LaneDiagnosis, WaitCause};
use crate::domain::rejection::RejectedMessages;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Layout, NextStep, Screen, Text};

/// Answers whether `name`, a stream or a message without one, is held up in this lane.
pub(super) fn describe_lane(name: &str, lane: &LaneDiagnosis) -> String {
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
    let remedies = lane
        .advice
        .effective_remedies()
        .map(|remedy| Entry::new(remedy.kind.name()).cell(remedy.effect.clone()));

    screen.indented(|details| {
        details.fields(fields.map(|(label, value)| (label, value.map(Text::data))));
        details.gap().entries(remedies);
    });
    screen
}

fn is_scheduled_by_application(lane: &LaneDiagnosis) -> bool {
    let facts = lane.subject.as_ref().map(|(facts, _)| facts);
    facts.is_some_and(|facts| facts.wait.is_scheduled_by_application())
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
