//! Says what each key would do to the selection.

use super::DetailsInput;
use crate::domain::judgement::ErrorCause;
use crate::output::format::{Entry, Text, Tone};
use crate::reporting::error_cells::activity_text;
use crate::triage::screen::board::KeyAvailability;
use crate::triage::screen::model::action::ActionKey;
use crate::triage::screen::model::facts::{KeyPreview, SelectionFacts};

/// An entry for each key whose result is known: the recommended one, those that work, and then
/// those that don't.
pub(super) fn key_entries(input: &DetailsInput<'_>) -> Vec<Entry> {
    let DetailsInput {
        board, selection, ..
    } = input;
    let Some(facts) = input.facts else {
        return Vec::new();
    };

    let recommended = board.recommended_key(selection);
    let would_fail_again = matches!(
        facts.cause(),
        Some(cause @ (ErrorCause::NeedsAFix | ErrorCause::Rejected))
            if !facts.activity().favors_replay(cause)
    );
    let mut previews = Vec::from_iter(&facts.previews);
    previews.sort_by_key(|(key, preview)| (Some(**key) != recommended, !preview.works()));

    let entry = |(key, preview): (&ActionKey, &KeyPreview)| {
        let label = board.key_command(*key, selection).ok()?.label;
        let is_offered = matches!(
            board.availability(*key, selection),
            KeyAvailability::Offered(_)
        );
        let tone = if Some(*key) == recommended {
            Tone::Good
        } else {
            Tone::Command
        };

        let explanation = preview.explanation();
        let effect = if !preview.works() {
            Text::muted(format!("Not possible. {explanation}"))
        } else if *key == ActionKey::Run && would_fail_again {
            format!("Do this only after a fix. {explanation}").into()
        } else {
            explanation.into()
        };

        // A key that this role or this screen can't use is still explained, because the reader may
        // ask someone who can.
        let label = if is_offered {
            Text::from(format!("{} {label}", key.to_char())).toned(tone)
        } else {
            Text::muted(format!("  {label}"))
        };
        Some(Entry::new(label).cell(effect))
    };
    previews.into_iter().filter_map(entry).collect()
}

/// Says why the role can't use the key that would deal with the selection.
pub(super) fn describe_lack_of_access(input: &DetailsInput<'_>) -> Option<Text> {
    let DetailsInput {
        board, selection, ..
    } = input;
    if board.recommended_key(selection).is_some() || board.settings.is_read_only {
        return None;
    }

    let mut keys = input.facts?.preferred_keys(selection).into_iter();
    let command = keys.find_map(|key| board.key_command(key, selection).ok())?;
    let refusal = board.access.refusal(&command.command.outline()?)?;
    Some(Text::from(refusal).toned(Tone::Warning))
}

/// The causes of the selected errors with their counts, as in `needs a fix 18, transient 5`.
pub(super) fn describe_causes(facts: Option<&SelectionFacts>) -> Option<Text> {
    let counts = facts?.causes.iter();
    let counts: Vec<String> = counts
        .map(|(cause, count)| format!("{} {count}", cause.label()))
        .collect();
    (!counts.is_empty()).then(|| counts.join(", ").into())
}

/// Says whether the errors of the selected dead letters still occur.
pub(super) fn describe_activity(input: &DetailsInput<'_>) -> Option<Text> {
    Some(input.brief(activity_text(input.facts?.evidence?)))
}

/// The advice for the selected errors, if they have been judged.
pub(super) fn on_errors(input: &DetailsInput<'_>) -> Option<String> {
    let facts = input.facts?;
    let mut errors = input.selection.items.iter().filter_map(|item| item.error());
    let error = errors.find(|error| !error.trim().is_empty());

    let is_run_refused = facts
        .previews
        .get(&ActionKey::Run)
        .is_some_and(|run| !run.works());

    let activity = facts.activity();
    match facts.cause() {
        _ if facts.are_sagas_closed() => Some(
            "A replay would redo work that the saga no longer expects. Give it up instead."
                .to_owned(),
        ),
        Some(ErrorCause::Transient | ErrorCause::Unknown) if activity.calls_for_waiting() => {
            Some("Wait until the error has passed.".to_owned())
        }
        // The advice would be to try again.
        Some(cause) if activity.favors_replay(cause) && is_run_refused => None,
        Some(cause) if activity.favors_replay(cause) && activity.has_passed() => {
            Some("The error has passed, so another attempt should succeed.".to_owned())
        }
        Some(ErrorCause::Unknown) if error.is_none() => {
            Some("Look for the cause in the service's log before another attempt.".to_owned())
        }
        Some(cause) => Some(cause.advice(error).to_owned()),
        None if facts.causes.is_empty() => None,
        None => Some("The causes differ. Press Enter, and decide about each one.".to_owned()),
    }
}
