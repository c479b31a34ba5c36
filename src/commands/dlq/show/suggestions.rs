//! Suggests next steps after `dlq show`.

use super::DeadLetterDetails;
use super::advice::is_held_by_compensation;
use crate::domain::dead_letter::NextRecovery;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::judgement::ErrorCause;
use crate::domain::postponement::PostponementKind;
use crate::domain::rerun::{ALLOW_UNKNOWN_ORDER, LikelyLoss, MAX_INCARNATIONS};
use crate::domain::status_filter::StatusFilter;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::CommandId;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::NextStep;
use crate::store::service::dead_letters::successors::SuccessorFate;

pub(super) fn for_dead_letter(details: &DeadLetterDetails, can_prompt: bool) -> Vec<NextStep> {
    let service = details.read_from.as_str();
    list_steps(details, can_prompt)
        .into_iter()
        .map(|(command, purpose)| NextStep::new(&command.for_service(service), purpose))
        .collect()
}

/// The first step that does more than show a message or a dead letter.
pub(super) fn find_first_action(details: &DeadLetterDetails, can_prompt: bool) -> Option<NextStep> {
    let mut steps = list_steps(details, can_prompt).into_iter();
    let (command, purpose) = steps.find(|(command, _)| {
        let id = command.outline().map(|outline| outline.command);
        !matches!(id, Some(CommandId::DlqShow | CommandId::MessageShow))
    })?;
    Some(NextStep::new(
        &command.for_service(details.read_from.as_str()),
        purpose,
    ))
}

/// The first step, if that is a replay.
pub(super) fn find_recommended_replay(
    details: &DeadLetterDetails,
    can_prompt: bool,
) -> Option<SuggestedCommand> {
    let (first, _) = list_steps(details, can_prompt).into_iter().next()?;
    (first.outline()?.command == CommandId::Replay).then_some(first)
}

/// A replay comes first only if it may help. Otherwise, people should look at the message first.
fn list_steps(
    details: &DeadLetterDetails,
    can_prompt: bool,
) -> Vec<(SuggestedCommand, &'static str)> {
    let id = details.letter().dead_letter_id;
    let mut steps = Vec::new();

    if let Some(successor) = details.letter().replaced_by
        && details.successor == SuccessorFate::Present
    {
        steps.push((command!("dlq show {successor}"), "look at the newer one"));
    }
    let needs_decision = details.status == DeadLetterStatus::NeedsDecision;
    if needs_decision && details.cause == Some(ErrorCause::NeedsAFix) && !details.favors_replay() {
        steps.push((
            command!("message report {id}"),
            "write it up for the developers",
        ));
        steps.push((command!("dlq hold {id}"), "hold it until the fix"));
    }
    let is_left_to_operator = needs_decision || details.status.is_postponed();
    let is_foreign = details.replay.as_ref().is_some_and(|it| it.is_foreign);
    if is_left_to_operator && !is_foreign && details.cause == Some(ErrorCause::Rejected) {
        let give_up = command!("dlq give-up {id}");
        steps.push((give_up, "give it up if the rejection is final"));
    }
    let is_compensated = is_held_by_compensation(details);
    if is_compensated {
        steps.push((
            command!("dlq give-up {id}"),
            "give it up if the compensation succeeded",
        ));
    }
    if details.payload.is_none() {
        steps.push((command!("dlq show {id} --payload"), "see its contents"));
    }

    let is_held_on_purpose = is_held_on_purpose(details);
    match (details.cause, replay_step(details, can_prompt)) {
        _ if is_compensated => {}
        (_, None) | (Some(ErrorCause::Rejected), _) => {}
        (_, Some(step)) if is_held_on_purpose && details.favors_replay() => steps.push(step),
        (_, Some(step)) if details.favors_replay() => steps.insert(0, step),
        (Some(ErrorCause::NeedsAFix), Some((replay, _))) => {
            steps.push((replay, "run it again after a fix"));
        }
        (Some(ErrorCause::CheckFirst), Some((replay, _))) => {
            steps.push((replay, "run it again if it had no effect"));
        }
        _ if details.activity().calls_for_waiting() => {}
        (_, Some(step)) => steps.push(step),
    }
    if is_left_to_operator
        && details.cause == Some(ErrorCause::Unknown)
        && details.evidence.is_some()
    {
        steps.push((command!("classify {id}"), "see how to record its cause"));
    }

    add_step_for_state(&mut steps, details);

    let message_id = details.letter().source_id;
    steps.push((command!("message show {message_id}"), "see its history"));

    steps
}

fn is_held_on_purpose(details: &DeadLetterDetails) -> bool {
    let hold = details.incarnation.postponement.as_ref().map(|it| it.kind);
    matches!(
        hold,
        Some(PostponementKind::Held | PostponementKind::HeldUntilDeploy)
    )
}

/// Adds the step that the dead letter's state calls for, whatever its error.
fn add_step_for_state(
    steps: &mut Vec<(SuggestedCommand, &'static str)>,
    details: &DeadLetterDetails,
) {
    let id = details.letter().dead_letter_id;
    let needs_decision = details.status == DeadLetterStatus::NeedsDecision;
    let replay = details.replay.as_ref();
    let may_run_again = !details.status.is_closed() && !details.status.is_postponed();
    let has_probably_run = may_run_again && replay.is_some_and(|replay| replay.has_probably_run);
    if details.letter().is_detached || has_probably_run {
        let give_up = command!("dlq give-up {id}");
        steps.insert(0, (give_up, "close it, so that it can't run again"));
    } else if let Some(loss) = details.loss_in_retry() {
        let purpose = match loss {
            LikelyLoss::Receptors => "hold it until a restart",
            LikelyLoss::Publish { .. } => "hold it until the broker is fixed",
        };
        steps.insert(0, (command!("dlq hold {id}"), purpose));
    } else if details.is_back_in_queue() {
        let show = command!("message show {}", details.letter().source_id);
        steps.push((show, "look at its message"));
    } else if details.next == NextRecovery::Interrupted {
        let retry = command!("dlq retry-by-service {id}");
        steps.push((retry, "let the service try again"));
    } else if needs_decision
        && !matches!(
            details.cause,
            Some(ErrorCause::Transient | ErrorCause::NeedsAFix)
        )
    {
        steps.push((command!("dlq hold {id}"), "put it on hold"));
    }
}

/// The replay that needs no risky override, if there is one.
fn replay_step(
    details: &DeadLetterDetails,
    can_prompt: bool,
) -> Option<(SuggestedCommand, &'static str)> {
    let letter = details.letter();
    let replay = details.replay.as_ref()?;
    let flags = replay.flags_in_bulk.as_ref()?;
    let is_favored = details.favors_replay();

    let flags = match flags {
        _ if flags.is_empty() || (can_prompt && flags.is_at_most(ALLOW_UNKNOWN_ORDER)) => {
            String::new()
        }
        _ if is_favored && flags.is_at_most(MAX_INCARNATIONS) => flags.as_suffix(),
        _ => return None,
    };
    if !replay.follows_dead_letter {
        let purpose = if is_held_on_purpose(details) {
            "run it despite the hold"
        } else {
            "run it again"
        };
        return Some((command!("replay {}{flags}", letter.dead_letter_id), purpose));
    }

    let stream = letter.stream().filter(|_| is_favored)?;
    let filter = SuggestedFilter::default().with(FilterFlag::Stream, [stream]);
    // A filter leaves out the dead letters on hold, unless it asks for them.
    if details.status != DeadLetterStatus::OnHold {
        let purpose = "replay its stream, except what is on hold";
        return Some((command!("replay{filter}{flags}"), purpose));
    }

    let filter = filter.with(
        FilterFlag::Status,
        [StatusFilter::ON_HOLD, StatusFilter::Undecided],
    );
    Some((
        command!("replay{filter}{flags}"),
        "replay its stream, including what is on hold",
    ))
}
