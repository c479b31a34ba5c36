//! Links from the outcomes of an operation to the screens that explain them.

use uuid::Uuid;

use crate::base::ids::IdSpace;
use crate::domain::outcome::{MessageOutcome, OutcomeLabel};
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::output::terminal::Console;

/// Suggests how to investigate the first failure, and how to follow the messages that still wait.
pub fn suggest<'i>(
    console: &mut Console,
    operation: Uuid,
    items: impl Iterator<Item = &'i MessageOutcome> + Clone,
) {
    // Someone has already dealt with the failures that have another label.
    let with_label = |label| items.clone().filter(move |it| it.outcome.label() == label);
    let failures = with_label(OutcomeLabel::FailedAgain);
    if let Some(item) = failures.min_by_key(|item| item.dead_letter_id.is_none()) {
        console.abbreviate(IdSpace::DeadLetters, item.dead_letter_id);
        let show = match item.dead_letter_id {
            Some(id) => command!("dlq show {id}"),
            None => command!("message show {}", item.latest_id),
        };
        console.suggest([NextStep::new(&show, "see the first failure")]);
    }

    if let Some(item) = with_label(OutcomeLabel::Blocked).next() {
        let explain = command!("stream blocked {}", item.latest_id);
        console.suggest([NextStep::new(&explain, "see what blocks it")]);
    }

    let mut stopped =
        with_label(OutcomeLabel::Parked).chain(with_label(OutcomeLabel::NeedsDecision));
    if let Some(item) = stopped.find(|it| it.outcome.was_let_run) {
        let show = command!("message show {}", item.latest_id);
        console.suggest([NextStep::new(&show, "see why it has stopped")]);
    }

    let is_awaited = |item: &MessageOutcome| item.outcome.was_let_run && item.outcome.is_pending();
    if items.clone().any(is_awaited) {
        let watch = command!("operation watch {operation}");
        console.suggest([NextStep::new(&watch, "wait for the messages to run")]);
    }
}

pub fn resume_step(replay: Uuid) -> NextStep {
    NextStep::new(
        &command!("operation resume {replay}"),
        "if the replay has stopped, send its remaining waves in order",
    )
}
