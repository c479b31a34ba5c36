//! Draws dead letters for people: what failed, why, and who acts next.

use serde_json::Value;

use super::{DeadLetterDetails, ShownDeadLetter};
use crate::base::ids::IdSpace;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::base::text::counted;
use crate::domain::advice::Hazard;
use crate::domain::campaign::HeldCohort;
use crate::domain::dead_letter::{DeadLetter, NextRecovery};
use crate::domain::dead_letter_status::{DeadLetterStatus, WEAK_HOLD};
use crate::domain::envelope;
use crate::domain::error_text::SEARCH_PATH_ADVICE;
use crate::domain::judgement::ErrorCause;
use crate::domain::outcome::Doubt;
use crate::domain::recovery_policy::{AT_NEXT_SCAN, PolicyStep, RecoveryEndState, next_step};
use crate::domain::signature::{ErrorGroupKey, signature};
use crate::output::format::{Cell, Entry, Field, Layout, Screen, Text, Tone, fields, short_type};
use crate::reporting::columns::{ERROR, status_cell};
use crate::reporting::error_cells::{activity_text, error_cell, group_selector};
use crate::reporting::error_excerpt;
use crate::store::DecodedRow;
use crate::store::service::dead_letters::damage::WAS_DAMAGED;
use crate::store::service::dead_letters::successors::SuccessorFate;

const OTHER_DEAD_LETTERS: &[Field<DeadLetterDetails>] = &fields!(|other| {
    [short_ids(IdSpace::DeadLetters)] "ID": other.letter().dead_letter_id,
    "Age": Cell::Age(other.letter().dead_lettered_at),
    "Status": status_cell(other.status),
    ERROR: error_cell(other.letter().error_text.as_deref()),
});

/// Draws each of `subjects` in full, followed by the other `rows` of its message.
pub(super) fn draw(
    subjects: &[&ShownDeadLetter],
    rows: &[ShownDeadLetter],
    layout: &Layout,
) -> Screen {
    let mut screen = Screen::default();
    for subject in subjects {
        let details = match &subject.row {
            DecodedRow::Read(details) => details,
            DecodedRow::Unreadable(unreadable) => {
                screen.heading(format!("Dead letter {} could not be read.", unreadable.id));
                continue;
            }
        };

        let service = layout
            .has_several_services
            .then_some(subject.service.as_str());
        screen.gap().append(draw_one(details, service, layout));

        let others = others_of_message(details, &subject.service, rows);
        if !others.is_empty() {
            screen.heading("Other dead letters of this message");
            screen.indented(|list| {
                list.table(OTHER_DEAD_LETTERS, others);
            });
        }
        screen.append(draw_payload(details));
    }
    screen
}

fn others_of_message<'r>(
    details: &DeadLetterDetails,
    service: &str,
    rows: &'r [ShownDeadLetter],
) -> Vec<&'r DeadLetterDetails> {
    let letter = details.letter();
    rows.iter()
        .filter(|row| row.service == service)
        .filter_map(|row| row.as_read())
        .filter(|other| other.letter().source_id == letter.source_id)
        .filter(|other| other.letter().dead_letter_id != letter.dead_letter_id)
        .collect()
}

fn draw_one(details: &DeadLetterDetails, service: Option<&str>, layout: &Layout) -> Screen {
    let letter = details.letter();
    let mut screen = Screen::with_headline(format!(
        "{} {} was dead-lettered {}, after {}.",
        short_type(letter.subject_name()),
        letter.dead_letter_id,
        layout.format_past_in_sentence(letter.dead_lettered_at),
        counted(letter.attempts, "attempt", "attempts")
    ));

    // The state of a dead letter that the service retries already says what to do about it.
    let is_left_to_person = details.status == DeadLetterStatus::NeedsDecision
        || (details.status.is_postponed() && !letter.is_detached);
    let advice = details.advice().filter(|_| is_left_to_person);
    let advice = advice.map(|advice| advice.sentence);
    let state = describe_state(details, layout);
    match advice {
        Some(advice) if details.status == DeadLetterStatus::NeedsDecision => {
            screen.line(Text::from(advice).toned(Tone::Warning))
        }
        Some(advice) => screen.line(state).line(advice),
        None => screen.line(state),
    };
    screen.lines(describe_damage(details).map(|it| Text::from(it).toned(Tone::Warning)));

    let error = details.incarnation.full_error.as_deref();
    let stack = details.stack.as_deref().unwrap_or_default();
    screen.gap().indented(|body| {
        body.append(error_excerpt::draw_with_stack(error, stack))
            .gap()
            .entries(facts(details, advice.is_some(), service, layout));
    });
    screen
}

/// Warns of what the service's own retry has done to the message, or would do.
fn describe_damage(details: &DeadLetterDetails) -> Option<&'static str> {
    let is_retried = details.status == DeadLetterStatus::WillBeRetried;
    match details.hazard() {
        _ if details.was_damaged_by_retry => Some(WAS_DAMAGED),
        Some(Hazard::RewindFails) if is_retried => Some(SEARCH_PATH_ADVICE),
        Some(Hazard::ReceptorsSkipped) if is_retried => {
            Some("Unless the service is restarted first, that retry may skip its receptors.")
        }
        Some(Hazard::PublishesRejected) if is_retried => Some(
            "RabbitMQ has rejected publishes. Unless that is fixed first, the retry may lose it.",
        ),
        _ => details.is_damaged_by_retry.then_some(
            "This version of the service would send it in a form that receivers can't read. \
             Replay it or hold it before then.",
        ),
    }
}

fn describe_state(details: &DeadLetterDetails, layout: &Layout) -> String {
    let letter = details.letter();
    let replay = details.replay.as_ref();
    let has_probably_run = details.hazard() == Some(Hazard::HasProbablyRun);
    if details.status == DeadLetterStatus::WillBeRetried
        && let Some(futile) = replay.filter(|replay| replay.is_futile && !has_probably_run)
        && !details.is_back_in_queue()
    {
        return format!(
            "The service's retries can't succeed. {}",
            futile.explanation
        );
    }

    match details.status {
        _ if letter.is_detached => {
            "The service has requeued its message, but won't close this dead letter. Give it up, \
             or a canary may run the message again."
                .to_owned()
        }
        _ if details.is_back_in_queue() => {
            "It is still open, but its message is back in its queue and will run from there."
                .to_owned()
        }
        DeadLetterStatus::NeedsDecision => {
            format!("It needs a decision. {}", explain_decision(details, layout))
        }
        DeadLetterStatus::WillBeRetried if has_probably_run => {
            "It has probably run, but the service will retry it. Give it up to prevent that."
                .to_owned()
        }
        DeadLetterStatus::WillBeRetried => describe_retry(letter, letter.next_recovery_at, layout),
        DeadLetterStatus::OnHold if !letter.has_weak_hold() => {
            "It is on hold. The service won't retry it.".to_owned()
        }
        DeadLetterStatus::OnHold => WEAK_HOLD.to_owned(),
        DeadLetterStatus::Promoted => "It was promoted. The service won't retry it.".to_owned(),
        DeadLetterStatus::Requeued if letter.replaced_by.is_some() => describe_replacement(details),
        DeadLetterStatus::GivenUp if letter.is_given_up_by_service() => {
            "It was given up by the service's recovery policy, or through its HTTP route."
                .to_owned()
        }
        DeadLetterStatus::GivenUp => "It was given up.".to_owned(),
        DeadLetterStatus::Requeued if details.incarnation.never_ran() => {
            "The message never ran, because the service discarded this dead letter.".to_owned()
        }
        DeadLetterStatus::Requeued => match letter.recovered_at {
            Some(at) => format!(
                "It was requeued, and closed {}.",
                layout.format_past_in_sentence(at)
            ),
            None if has_probably_run => {
                format!("It was requeued. {}", Doubt::NeverClosed.explain())
            }
            None if details.next == NextRecovery::InQueue => {
                "It was requeued, and the service hasn't handled it yet.".to_owned()
            }
            None => "It was requeued.".to_owned(),
        },
    }
}

fn describe_retry(letter: &DeadLetter, at: Option<Instant>, layout: &Layout) -> String {
    if let Some(overdue) = letter.describe_overdue_retry(layout.now) {
        return overdue;
    }
    if at == Some(Instant::Infinity) {
        return "It has retries left, but the service has not scheduled one.".to_owned();
    }

    let when = format_scan_time(at, layout);
    match next_step(letter.failure_reason, letter.recovery_attempts) {
        PolicyStep::Recover { attempt, policy } => format!(
            "The service will retry it {when} (retry {attempt} of {}).",
            policy.max_attempts
        ),
        PolicyStep::End { .. } => format!("The service will retry it {when}."),
    }
}

/// Says what became of the message of a dead letter that a newer one replaced.
fn describe_replacement(details: &DeadLetterDetails) -> String {
    let can_run = details
        .replay
        .as_ref()
        .is_some_and(|replay| replay.is_replayable);

    match details.successor {
        SuccessorFate::Present => {
            "It was requeued and failed again, so a newer dead letter replaced it."
        }
        SuccessorFate::PurgedUnrecovered => {
            "The message never ran. The newer dead letter that replaced this one was given up and \
             purged."
        }
        SuccessorFate::Unexplained => {
            "The newer dead letter that replaced this one is gone. Your role can't read the audit \
             log, which says whether it was purged."
        }
        SuccessorFate::Gone if can_run => {
            "The newer dead letter that replaced this one is gone, but the service has no record \
             that the message ran."
        }
        SuccessorFate::Gone => {
            "The newer dead letter that replaced this one is gone. The service deletes a dead \
             letter a week after its message has run."
        }
    }
    .to_owned()
}

/// Says why the service leaves a dead letter to an operator.
fn explain_decision(details: &DeadLetterDetails, layout: &Layout) -> String {
    let letter = details.letter();
    let step = next_step(letter.failure_reason, letter.recovery_attempts);

    match (details.next, step) {
        (NextRecovery::Service(at), PolicyStep::End { policy })
            if policy.end_state == RecoveryEndState::GivenUp =>
        {
            let when = format_scan_time(at, layout);
            return format!("It has no retries left, so the service will give it up {when}.");
        }
        (NextRecovery::HeldUntilCampaign, _) => "The service has stopped retrying it.",
        (NextRecovery::HeldUntilDeploy, PolicyStep::Recover { .. }) => {
            "It won't be retried until a new version of the service starts."
        }
        (NextRecovery::HeldUntilDeploy, PolicyStep::End { policy })
            if policy.end_state == RecoveryEndState::GivenUp =>
        {
            "The next version of the service will give it up."
        }
        (NextRecovery::Interrupted, _) => "The service began to requeue it, but never finished.",
        (NextRecovery::Unknown, _) => {
            "Its status or queue is unknown to whizbang, so the service may never retry it."
        }
        _ => "The service won't retry it.",
    }
    .to_owned()
}

/// Formats when the service acts on a dead letter that is due at `at`, or else at once.
fn format_scan_time(at: Option<Instant>, layout: &Layout) -> String {
    match at {
        Some(at) if at > layout.now => layout.format_due(at),
        _ => AT_NEXT_SCAN.to_owned(),
    }
}

/// The labelled values, beginning with those that matter for a decision.
fn facts(
    details: &DeadLetterDetails,
    has_advice: bool,
    service: Option<&str>,
    layout: &Layout,
) -> Vec<Entry> {
    let letter = details.letter();
    let incarnation = &details.incarnation;
    let is_settled = match details.status {
        _ if letter.replaced_by.is_some() => details.successor == SuccessorFate::Present,
        DeadLetterStatus::Requeued => !incarnation.never_ran(),
        _ => false,
    };

    let cause = details.cause.filter(|_| !is_settled).map(ErrorCause::label);
    let now = details.evidence.filter(|_| !details.status.is_closed());
    let status = (has_advice && details.status == DeadLetterStatus::NeedsDecision)
        .then(|| describe_state(details, layout));
    // It names no override, because that would read as advice.
    let shows_obstacle = has_advice || details.status == DeadLetterStatus::GivenUp;
    let refusal = details.replay.as_ref().filter(|it| !it.is_replayable);
    let obstacle = refusal.filter(|_| shows_obstacle);
    let obstacle = obstacle.map(|replay| replay.explanation.clone());

    let status = Sentences::from_iter(status.into_iter().chain(obstacle)).to_string();

    let delivery = incarnation.at_most_once_schedule.as_ref().map(|schedule| {
        Text::data(format!("must run at most once (schedule {schedule})")).toned(Tone::Warning)
    });
    let campaign = details
        .campaign
        .as_ref()
        .filter(|(cohort, _)| cohort.campaign.is_some() && !is_settled)
        .map(|(cohort, is_probe)| describe_campaign(cohort, *is_probe));
    let queue = letter.source_table.queue_name();
    let origin = match &letter.destination {
        Some(destination) => format!("{queue}, to {destination}"),
        None => queue.to_owned(),
    };
    let copies = details.describe_copies().map(|copies| copies.join(", "));
    let signature = letter.error_text.as_deref().and_then(signature);
    let group = signature.map(|_| group_selector(layout, ErrorGroupKey(signature)));

    let has_room = !layout.is_short();
    let values = [
        ("Cause", cause.map(Text::from)),
        ("Now", now.map(activity_text)),
        ("Delivery", delivery),
        ("Status", (!status.is_empty()).then(|| Text::from(status))),
        ("Retest", campaign.map(Text::from)),
        ("Also in", copies.map(Text::data)),
        ("Service", service.map(Text::data)),
        ("From", Some(Text::data(origin))),
        (
            "Failure",
            has_room.then(|| Text::data(letter.failure_reason)),
        ),
        ("Tenant", details.tenant.as_ref().map(Text::data)),
        ("Version", has_room.then(|| Text::data(&letter.generation))),
        ("Group", group.map(Text::data)),
        ("Message", Some(Text::data(letter.source_id))),
        ("Event", incarnation.event_id.map(Text::data)),
        ("Stream", letter.stream().map(Text::data)),
        ("Trace", details.trace_url.as_ref().map(Text::data)),
        (
            "Operator",
            incarnation.operator_actor.as_ref().map(Text::data),
        ),
    ];
    let mut entries: Vec<Entry> = values
        .into_iter()
        .filter_map(|(label, value)| Some(Entry::new(Text::muted(label)).cell(value?)))
        .collect();

    let notes = incarnation.operator_notes.as_deref().unwrap_or_default();
    let mut lines = notes.lines().map(Text::data);
    if let Some(first) = lines.next() {
        entries.push(Entry::new(Text::muted("Notes")).cell(first).details(lines));
    }
    entries
}

fn describe_campaign(cohort: &HeldCohort, is_probe: bool) -> String {
    if is_probe {
        format!("This is one of the probes. {}", cohort.describe())
    } else {
        cohort.describe()
    }
}

/// Draws the body if it was requested. `--raw` shows all that is stored, and `--payload` only the
/// message itself.
fn draw_payload(details: &DeadLetterDetails) -> Screen {
    let mut screen = Screen::default();
    let mut add = |title: &str, text: String| {
        screen.heading(title).indented(|body| {
            body.verbatim(text);
        });
    };

    match details.payload_cell(details.stored.body.as_ref()) {
        Cell::Json(envelope) => add("Payload", format!("{:#}", find_payload(&envelope))),
        Cell::Raw(envelope) => add("Envelope", envelope.get().to_owned()),
        Cell::Text(text) => add("Payload", text),
        _ => {}
    }
    if let Cell::Raw(metadata) = details.payload_cell(details.stored.metadata.as_ref()) {
        add("Metadata", metadata.get().to_owned());
    }
    screen
}

/// Unwraps a message from its stored row, and from the envelope with its hops (facts §3.6).
fn find_payload(stored: &Value) -> &Value {
    envelope::payload(stored.get("event_data").unwrap_or(stored))
}
