//! Suggests next steps after `dlq show`.

use super::DeadLetterDetails;
use crate::domain::dead_letter::NextRecovery;
use crate::domain::dead_letter_state::DeadLetterState;
use crate::domain::judgement::ErrorCause;
use crate::domain::rerun::ALLOW_UNKNOWN_ORDER;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::store::service::dead_letters::successors::SuccessorFate;

/// A replay comes first only if it may help. Otherwise, people should look at the message first.
pub(super) fn for_dead_letter(details: &DeadLetterDetails, can_prompt: bool) -> Vec<NextStep> {
    let id = details.letter().dead_letter_id;
    let mut steps = Vec::new();

    if let Some(successor) = details.letter().replaced_by
        && details.successor == SuccessorFate::Present
    {
        steps.push((command!("dlq show {successor}"), "look at the newer one"));
    }
    if details.payload.is_none() {
        steps.push((command!("dlq show {id} --payload"), "see its contents"));
    }

    let is_replayable = details.replay.as_ref().is_some_and(|replay| {
        replay.is_replayable
            || (can_prompt && replay.flags.as_deref() == Some(&[ALLOW_UNKNOWN_ORDER]))
    });
    if is_replayable {
        let replay = command!("replay {id}");
        match details.cause {
            Some(ErrorCause::Transient) => steps.insert(0, (replay, "run it again")),
            Some(ErrorCause::NeedsAFix) => steps.push((replay, "run it again after a fix")),
            Some(ErrorCause::CheckFirst) => {
                steps.push((replay, "run it again if it had no effect"))
            }
            Some(ErrorCause::Unknown) | None => steps.push((replay, "run it again")),
            Some(ErrorCause::Rejected) => {}
        }
    }

    let needs_decision = details.state == DeadLetterState::NeedsDecision;
    let replay = details.replay.as_ref();
    let may_run_again = !details.state.is_closed() && details.state != DeadLetterState::OnHold;
    let has_probably_run = may_run_again && replay.is_some_and(|replay| replay.has_probably_run);
    if details.letter().is_detached || has_probably_run {
        let give_up = command!("dlq give-up {id}");
        steps.insert(0, (give_up, "close it, so that it can't run again"));
    } else if details.is_back_in_queue() {
        let show = command!("message show {}", details.letter().source_id);
        steps.push((show, "look at its message"));
    } else if details.next == NextRecovery::Interrupted {
        let retry = command!("dlq retry-by-service {id}");
        steps.push((retry, "let the service try again"));
    } else if needs_decision && details.cause != Some(ErrorCause::Transient) {
        steps.push((command!("dlq hold {id}"), "put it on hold"));
    }

    let message_id = details.letter().source_id;
    steps.push((command!("message show {message_id}"), "see its history"));

    let service = details.read_from.as_str();
    steps
        .into_iter()
        .map(|(command, purpose)| NextStep::new(&command.for_service(service), purpose))
        .collect()
}
