//! The details of messages that are still in their queues.

use std::time::Duration;

use super::{Details, DetailsInput, advice, count_values, others};
use crate::base::duration::format_coarse;
use crate::base::text::counted;
use crate::domain::diagnosis::LaneDiagnosis;
use crate::output::format::{Entry, Screen, Text, short_type};
use crate::reporting::lanes::draw::{describe_backlog, draw_lane};
use crate::triage::screen::model::facts::SelectionBackground;
use crate::triage::screen::model::item::QueuedMessage;
use crate::triage::screen::model::problem::ProblemId;

pub(super) fn describe_one(input: &DetailsInput<'_>, message: &QueuedMessage) -> Details {
    let row = &message.row;
    let lane = input
        .facts
        .and_then(|facts| facts.lane_led_by(row.message_id));
    let subject = lane.and_then(|lane| Some(&lane.subject.as_ref()?.0));
    let run_error = subject.and_then(|facts| facts.occurrence.as_ref()?.run_error.as_deref());

    let mut details = Details {
        title: vec![
            format!("{} {}", short_type(message.name()), row.message_id),
            row.table.queue_name().to_owned(),
        ],
        ..Details::default()
    };
    match row.error.as_deref().or(run_error) {
        None if message.fails_silently => {
            details
                .lead
                .line("It has never reported an error, so it may be crashing the worker.");
        }
        None => {}
        error => details.lead = input.draw_error(error),
    }

    details.field(
        "Status",
        input.brief(describe_status(input, message, lane).into()),
    );
    let parking = subject.and_then(|facts| facts.parked_by.as_ref());
    details.field(
        "Reason",
        parking.map(|parking| input.brief(Text::data(&parking.reason))),
    );
    let backlog = lane.and_then(|lane| describe_backlog(lane, input.layout));
    details.field("Blocks", backlog.map(Text::from));

    details.advice = match input.selection.problem.id {
        ProblemId::AutomaticRetries => Some("No action is needed yet.".to_owned()),
        _ => advice::on_errors(input),
    };
    details.appendix = draw_appendix(input, message, lane);
    details
}

fn describe_status(
    input: &DetailsInput<'_>,
    message: &QueuedMessage,
    lane: Option<&LaneDiagnosis>,
) -> String {
    let attempts = counted(message.row.tries(), "attempt", "attempts");
    if let Some(wait) = message.dead_lettered_in {
        let when = match wait {
            Duration::ZERO => "now".to_owned(),
            wait => format!("in {}", format_coarse(wait)),
        };
        return format!("After {attempts}, the service is due to dead-letter it {when}.");
    }

    let parking = lane.and_then(|lane| lane.subject.as_ref()?.0.parked_by.as_ref());
    if let Some(parking) = parking {
        let when = input.layout.format_past(parking.at);
        return format!("{} parked it {when}.", parking.actor);
    }

    let diagnosis = match (lane, input.facts.map(|facts| &facts.background)) {
        (Some(own_lane), _) => own_lane.reasons.first().cloned(),
        (None, Some(SelectionBackground::Lane(lane))) => lane.requested_row_state.clone(),
        (None, _) => None,
    };
    diagnosis.unwrap_or_else(|| {
        let stored = input.layout.format_past(message.row.created_at);
        format!("It was stored {stored}, and has had {attempts}.")
    })
}

fn draw_appendix(
    input: &DetailsInput<'_>,
    message: &QueuedMessage,
    lane: Option<&LaneDiagnosis>,
) -> Screen {
    let row = &message.row;
    let mut screen = Screen::default();

    if let Some(lane) = lane {
        // The advice on the error is above.
        let cause = None;
        screen.append(draw_lane(lane, cause, input.layout));

        let steps = lane.advice.steps.iter().map(|step| {
            Entry::new(Text::command_line(step.command.clone()))
                .details([Text::muted(step.purpose)])
        });
        screen.gap().entries(steps);
    }

    let receiver = row.destination.as_ref().or(row.handler_name.as_ref());
    screen.gap().fields([
        ("To", receiver.map(Text::data)),
        ("Message", Some(Text::data(row.message_id))),
        ("Stream", row.stream_id.map(Text::data)),
    ]);
    screen
}

/// Describes several messages or dead letters together.
pub(super) fn describe_several(input: &DetailsInput<'_>) -> Details {
    let items = &input.selection.items;
    let mut details = others::begin_several(input, "message", "messages");

    let names = items
        .iter()
        .filter_map(|item| item.message_name())
        .map(short_type);
    details.field("Messages", count_values(names));
    details.field("Causes", advice::describe_causes(input.facts));

    let blocked: i64 = items
        .iter()
        .filter_map(|item| item.as_message()?.followers)
        .sum();
    let blocked = (blocked > 0).then(|| {
        counted(
            blocked,
            "message waits behind them.",
            "messages wait behind them.",
        )
    });
    details.field("Blocks", blocked.map(Text::from));

    // A recommended key speaks for itself, even if the causes differ.
    let has_recommendation = input.board.recommended_key(input.selection).is_some();
    if input.selection.problem.id != ProblemId::AutomaticRetries && !has_recommendation {
        details.advice = advice::on_errors(input);
    }
    details
}
