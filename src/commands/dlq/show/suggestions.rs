//! Turns the advice about one dead letter into commands.

use super::DeadLetterDetails;
use crate::domain::advice::LetterAction;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::judgement::ErrorCause;
use crate::domain::status_filter::StatusFilter;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::NextStep;
use crate::store::service::dead_letters::successors::SuccessorFate;

type Step = (SuggestedCommand, String);

/// Lists the advised steps, and then the screens that say more.
pub(super) fn for_dead_letter(details: &DeadLetterDetails, can_prompt: bool) -> Vec<NextStep> {
    let letter = details.letter();
    let id = letter.dead_letter_id;
    let mut steps = Vec::new();

    if let Some(successor) = letter.replaced_by
        && details.successor == SuccessorFate::Present
    {
        let show = command!("dlq show {successor}");
        steps.push((show, "look at the newer one".to_owned()));
    }

    let actions = details.advice().into_iter().flat_map(|it| it.actions);
    steps.extend(actions.filter_map(|action| to_step(details, action, can_prompt)));

    if details.cause == Some(ErrorCause::NeedsAFix) && !details.status.is_closed() {
        let report = command!("message report {id}");
        steps.push((report, "write it up for the developers".to_owned()));
    }
    // The history leads back to the dead letter, so the contents are the last thing to look at.
    if details.payload.is_none() {
        steps.extend([show_payload(details), show_history(details)]);
    }

    let service = details.read_from.as_str();
    steps
        .into_iter()
        .map(|(command, purpose)| NextStep::new(&command.for_service(service), purpose))
        .collect()
}

fn to_step(details: &DeadLetterDetails, action: LetterAction, can_prompt: bool) -> Option<Step> {
    let id = details.letter().dead_letter_id;
    Some(match action {
        LetterAction::Replay
        | LetterAction::Try
        | LetterAction::Preview
        | LetterAction::DecideOnOrder => replay_step(details, can_prompt)?,
        LetterAction::Rebuild => (
            command!("stream rebuild {id} --follow"),
            "apply its whole stream again".to_owned(),
        ),
        LetterAction::Hold { until } => {
            (command!("dlq hold {id}"), format!("hold it until {until}"))
        }
        LetterAction::GiveUp { condition } => (
            command!("dlq give-up {id}"),
            format!("give it up if {condition}"),
        ),
        LetterAction::Inspect if details.payload.is_none() => show_payload(details),
        LetterAction::Inspect => return None,
    })
}

fn show_payload(details: &DeadLetterDetails) -> Step {
    let show = command!("dlq show {} --payload", details.letter().dead_letter_id);
    (show, "see its contents".to_owned())
}

fn show_history(details: &DeadLetterDetails) -> Step {
    let show = command!("message show {}", details.letter().source_id);
    (show, "see its history".to_owned())
}

/// Suggests a dry run if the replay would be refused, because an override that is ready to paste
/// would read as advice. Returns `None` if this role can't even preview a replay.
fn replay_step(details: &DeadLetterDetails, can_prompt: bool) -> Option<Step> {
    let letter = details.letter();
    let id = letter.dead_letter_id;
    let replay = details.replay.as_ref()?;

    let (command, purpose) = match letter.stream() {
        _ if replay.is_replayable && details.status == DeadLetterStatus::OnHold => {
            (command!("replay {id}"), "run it despite the hold")
        }
        _ if replay.is_replayable => (command!("replay {id}"), "run it again"),
        Some(stream) if replay.follows_dead_letter => {
            let mut filter = SuggestedFilter::default().with(FilterFlag::Stream, [stream]);
            // A filter leaves out the dead letters on hold, unless it asks for them.
            let purpose = if details.status == DeadLetterStatus::OnHold {
                let statuses = [StatusFilter::ON_HOLD, StatusFilter::Undecided];
                filter = filter.with(FilterFlag::Status, statuses);
                "preview its stream, including what is on hold"
            } else {
                "preview the replay of its stream"
            };
            (command!("replay{filter} --dry-run"), purpose)
        }
        _ if can_prompt && replay.is_only_order_unknown() => {
            (command!("replay {id}"), "run it if it may arrive late")
        }
        _ => (command!("replay {id} --dry-run"), "see what a replay needs"),
    };
    Some((command, purpose.to_owned()))
}
