//! The screen of `message show`: where the message is, what happens next, and its history.

use super::show::MessageDetails;
use crate::base::ids::IdSpace;
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::dead_letter_status::{DeadLetterStatus, WEAK_HOLD};
use crate::domain::diagnosis::describe_queue;
use crate::domain::error_text::describe_earlier_loss;
use crate::domain::incarnation::{Incarnation, NEVER_RAN};
use crate::domain::outcome::THROWN_ONLY_IN_LOG;
use crate::domain::recovery_policy::AT_NEXT_SCAN;
use crate::domain::trace::{MessageTrace, QueueOutlook, TimelineEntry, TimelineRemark};
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::command;
use crate::output::format::{
    Cell, Entry, InService, Layout, Mark, NextStep, Screen, Text, short_error, short_type,
};
use crate::output::terminal::Console;
use crate::reporting::error_cells::short_headline;

/// How much a place needs an operator, most first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum PlaceUrgency {
    NeedsOperator,
    Failed,
    Waiting,
    Settled,
}

/// A queue or dead letter that holds the message.
struct PlaceDescription {
    urgency: PlaceUrgency,
    /// The rest of a sentence about the message, such as `is parked in the outbox`.
    state: String,
    forecast: Vec<String>,
    /// The last error of a queued message. That of a dead letter is in the history.
    error: Option<String>,
    /// The screen that says what to do about it.
    link: Option<NextStep>,
}

pub(super) fn draw(message: &InService<MessageDetails>, layout: &Layout) -> Screen {
    let trace = &message.trace;
    let name = short_type(trace.message_type().unwrap_or("The message"));
    let places = list_places(message, layout);

    let mut screen = match places.first() {
        Some(place) => draw_main_place(&name, place),
        None => draw_absence(&name, trace),
    };

    let errors = trace.work_rows.iter().map(|row| &row.error);
    let mut errors = errors.chain(trace.dead_letters.iter().map(|it| &it.letter.error_text));
    screen
        .gap()
        .lines(errors.find_map(|error| describe_earlier_loss(error.as_deref()?)));

    screen.gap().indented(|others| {
        others.entries(places.iter().skip(1).map(other_place_entry));
        others.gap().fields([
            ("Message", Some(Text::data(trace.message_id))),
            ("Event", message.event_id().map(Text::data)),
            ("Stream", trace.stream_id().map(Text::data)),
            (
                "Service",
                layout
                    .has_several_services
                    .then(|| Text::data(&message.service)),
            ),
            ("Trace", message.trace_url.as_ref().map(Text::data)),
        ]);
    });

    let timeline = trace.timeline();
    let history: Vec<Entry> = timeline
        .iter()
        .filter_map(|entry| history_entry(entry, layout))
        .collect();
    if !history.is_empty() {
        screen.heading("History").indented(|list| {
            list.entries(history);
        });
    }

    screen.append(draw_payload(message));
    screen
}

/// Links to the screens about the places that hold the message, the most urgent first.
pub(super) fn next_steps(message: &InService<MessageDetails>) -> Vec<NextStep> {
    // The other places would only add the same commands for the message's projections.
    let places = list_places(message, &Layout::default());
    places
        .into_iter()
        .take(2)
        .filter_map(|place| place.link)
        .collect()
}

/// Declares the ids of the message's rows. One that is only in the event store can't be found by
/// its short form.
pub(super) fn abbreviate_ids(console: &mut Console, trace: &MessageTrace) {
    let rows = trace.work_rows.iter().map(|row| row.message_id);
    let letters = trace
        .dead_letters
        .iter()
        .map(|row| row.letter.dead_letter_id);
    let operations = trace.operations.iter().map(|item| item.operation_id);

    console.abbreviate(IdSpace::Operations, operations);
    console.abbreviate(IdSpace::Messages, rows);
    console.abbreviate(IdSpace::DeadLetters, letters);
}

fn list_places(message: &InService<MessageDetails>, layout: &Layout) -> Vec<PlaceDescription> {
    let trace = &message.trace;
    let queues = trace
        .queue_outlooks(message.now)
        .map(|(row, outlook)| queue_place(row, outlook, &message.service));
    let letters = trace
        .unrecovered_dead_letters()
        .map(|letter| dead_letter_place(letter, &message.service, layout));

    let mut places: Vec<PlaceDescription> = queues.chain(letters).collect();
    places.sort_by_key(|place| place.urgency);
    places
}

fn queue_place(row: &WorkRow, outlook: QueueOutlook, service: &str) -> PlaceDescription {
    let urgency = if row.processed_at.is_some() {
        PlaceUrgency::Settled
    } else if outlook.needs_operator {
        PlaceUrgency::NeedsOperator
    } else if row.status.is_failed() {
        PlaceUrgency::Failed
    } else {
        PlaceUrgency::Waiting
    };

    let queue = describe_queue(row.table, row.perspective_name.as_deref());
    let mut state = format!("{} in {queue}", outlook.state);
    if row.status.is_failed() && row.tries() > 0 {
        state += &format!(", after {}", counted(row.tries(), "attempt", "attempts"));
    }

    let explain = command!("stream blocked {}", row.message_id).for_service(service);
    let link = match urgency {
        PlaceUrgency::NeedsOperator => Some(NextStep::new(&explain, "see what its stream needs")),
        PlaceUrgency::Failed | PlaceUrgency::Waiting => {
            Some(NextStep::new(&explain, "see its place in the queue"))
        }
        PlaceUrgency::Settled => None,
    };

    PlaceDescription {
        urgency,
        state,
        forecast: outlook.forecast,
        error: row
            .error
            .as_deref()
            .map(short_headline)
            .filter(|error| !error.is_empty()),
        link,
    }
}

fn dead_letter_place(letter: &DeadLetter, service: &str, layout: &Layout) -> PlaceDescription {
    let (urgency, forecast) = match letter.status {
        DeadLetterStatus::NeedsDecision => (
            PlaceUrgency::NeedsOperator,
            "It needs a decision.".to_owned(),
        ),
        DeadLetterStatus::WillBeRetried if letter.overdue_since.is_some() => (
            PlaceUrgency::NeedsOperator,
            letter
                .describe_overdue_retry(layout.now)
                .unwrap_or_default(),
        ),
        DeadLetterStatus::WillBeRetried => {
            let when = match letter.next_recovery_at.filter(|at| *at > layout.now) {
                Some(at) => layout.format_due(at),
                None => AT_NEXT_SCAN.to_owned(),
            };
            (
                PlaceUrgency::Failed,
                format!("The service will retry it {when}."),
            )
        }
        DeadLetterStatus::OnHold if letter.has_weak_hold() => {
            (PlaceUrgency::Failed, WEAK_HOLD.to_owned())
        }
        DeadLetterStatus::OnHold => (
            PlaceUrgency::Failed,
            "It is on hold until someone replays it or gives it up.".to_owned(),
        ),
        DeadLetterStatus::Promoted => (
            PlaceUrgency::Failed,
            "It was promoted, and waits until someone replays it or gives it up.".to_owned(),
        ),
        DeadLetterStatus::Requeued => (PlaceUrgency::Settled, "It has been requeued.".to_owned()),
        DeadLetterStatus::GivenUp => (PlaceUrgency::Settled, "It has been given up.".to_owned()),
    };

    let id = letter.dead_letter_id;
    let projection = match &letter.perspective_name {
        Some(name) => format!(" of projection {name}"),
        None => String::new(),
    };
    let show = command!("dlq show {id}").for_service(service);

    PlaceDescription {
        urgency,
        state: format!("is a dead letter{projection} ({id})"),
        forecast: vec![forecast],
        error: None,
        link: Some(NextStep::new(&show, "look at the dead letter")),
    }
}

fn draw_main_place(name: &str, place: &PlaceDescription) -> Screen {
    let mut screen = Screen::with_headline(format!("{name} {}.", place.state));
    screen.lines(place.forecast.clone());
    screen.gap().indented(|error| {
        error.lines(place.error.as_ref().map(Text::data));
    });
    screen
}

fn other_place_entry(place: &PlaceDescription) -> Entry {
    let mark = match place.urgency {
        PlaceUrgency::NeedsOperator => Mark::Failed,
        PlaceUrgency::Failed => Mark::Warning,
        PlaceUrgency::Waiting | PlaceUrgency::Settled => Mark::Bullet,
    };

    // Merely waiting in a queue needs no explanation.
    let forecast = place
        .forecast
        .iter()
        .filter(|_| place.urgency != PlaceUrgency::Waiting);
    Entry::marked(mark, format!("It {}.", place.state))
        .details(forecast.cloned())
        .details(
            place
                .error
                .as_ref()
                .map(|error| Text::data(error).one_line()),
        )
}

/// Answers for a message that no queue or open dead letter is known to hold.
fn draw_absence(name: &str, trace: &MessageTrace) -> Screen {
    if trace.read_errors().next().is_some() {
        return Screen::with_headline(format!("{name} has a row that could not be read."));
    }

    let mut screen = Screen::with_headline(format!("{name} is not in any queue."));
    if trace.dead_letters.iter().any(Incarnation::never_ran) {
        screen.line(as_sentence(NEVER_RAN));
    } else if let Some(purge) = trace.final_purge() {
        screen.line("Its dead letter was purged.");
        screen.lines(purge.message.clone());
    } else if trace.is_found() {
        screen.line("The service deletes a message from its queue once it is processed.");
        screen.line(THROWN_ONLY_IN_LOG);
    }
    screen
}

fn history_entry(entry: &TimelineEntry, layout: &Layout) -> Option<Entry> {
    let time = entry
        .time
        .map_or_else(|| "-".to_owned(), |time| layout.format_past(time));
    let remark = entry.remark.as_ref().map(|remark| match remark {
        TimelineRemark::Error(error) => Text::data(short_error(error)),
        TimelineRemark::Reason(reason) => Text::data(format!("\"{reason}\"")),
    });

    Some(
        Entry::new(Text::muted(time))
            .cell(entry.caption.clone()?)
            .details(remark),
    )
}

/// Draws the stored parts of the message, if `--payload` or `--raw` asked for them.
fn draw_payload(message: &MessageDetails) -> Screen {
    let mut screen = Screen::default();
    let Some(body) = &message.body else {
        return screen;
    };

    for (title, cell) in [
        (
            format!("Body (from the {})", body.place),
            message.stored_cell(|stored| &stored.body),
        ),
        (
            "Metadata".to_owned(),
            message.stored_cell(|stored| &stored.metadata),
        ),
        (
            "Scope".to_owned(),
            message.stored_cell(|stored| &stored.scope),
        ),
    ] {
        let text = match cell {
            Cell::Json(value) => format!("{value:#}"),
            Cell::Raw(value) => value.get().to_owned(),
            Cell::Text(notice) => notice,
            _ => continue,
        };
        screen.heading(title).indented(|document| {
            document.verbatim(text);
        });
    }
    screen
}
