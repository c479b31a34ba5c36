//! Leads from a change that was refused altogether to the screen that explains why.
//!
//! The refusal names its flag. No suggestion has that flag, because people paste suggestions.

use uuid::Uuid;

use crate::base::ids::IdSpace;
use crate::domain::change::ItemOutcome;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::Context;

/// Suggests looking at the first item that a flag or an earlier dead letter would let through.
pub(super) fn suggest_explanation(context: &mut Context<'_>, outcomes: &[ItemOutcome]) {
    let is_read_by_person = context.console.layout().shows_screen()
        && context.console.host().is_none()
        && context.prior_consent().is_none()
        && !context.is_runbook_step();
    if !is_read_by_person {
        return;
    }

    if let Some((earlier, steps)) = outcomes.iter().find_map(explain_overtaking) {
        context.console.abbreviate(IdSpace::DeadLetters, [earlier]);
        context.console.suggest(steps);
    } else {
        let step = outcomes.iter().find_map(explain_override);
        context.console.suggest(Vec::from_iter(step));
    }
}

/// Returns the dead letter outside the change that the item would overtake, with the steps.
fn explain_overtaking(item: &ItemOutcome) -> Option<(Uuid, Vec<NextStep>)> {
    let mut objections = item.objections.iter().filter(|it| !it.is_consequence());
    let earlier = objections.find_map(|it| it.overtaken)?;
    let stream = item.target.as_ref()?.stream_id?;

    // The earlier one may be promoted, which a filter has to say. One on hold is left out.
    let replay = command!("replay --stream {stream} --status undecided,promoted --dry-run");
    let steps = vec![
        NextStep::new(&command!("dlq show {earlier}"), "look at the earlier one"),
        NextStep::new(&replay, "preview a replay of the whole stream"),
    ];
    Some((earlier, steps))
}

fn explain_override(item: &ItemOutcome) -> Option<NextStep> {
    item.objections.iter().find(|it| it.flag.is_some())?;

    let target = item.target.as_ref()?;
    let show = match target.dead_letter_id {
        Some(id) => command!("dlq show {id}"),
        None => command!("message show {}", target.message_id),
    };
    Some(NextStep::new(&show, "check the message before overriding"))
}
