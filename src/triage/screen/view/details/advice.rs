//! Says what each key would do to the selection.

use super::DetailsInput;
use crate::domain::advice::Hazard;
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
    let needs_fix = facts.cause() == Some(ErrorCause::NeedsAFix) && !facts.activity().has_passed();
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
        } else if *key == ActionKey::Run && needs_fix {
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

const MIXED_CAUSES: &str = "The causes differ. Press Enter, and decide about each one.";

/// The advice for the selected dead letters, if they have been judged.
pub(super) fn on_letters(input: &DetailsInput<'_>) -> Option<String> {
    let facts = input.facts?;
    if facts.causes.len() > 1 {
        return Some(MIXED_CAUSES.to_owned());
    }
    let advice = facts.advise_on_letters(input.selection)?;
    Some(advice.sentence.to_owned())
}

/// The advice for the errors of the selected messages, if they have been judged.
pub(super) fn on_errors(input: &DetailsInput<'_>) -> Option<String> {
    let facts = input.facts?;
    let mut errors = input.selection.items.iter().filter_map(|item| item.error());
    let error = errors.find(|error| !error.trim().is_empty());
    let run = facts.previews.get(&ActionKey::Run);

    let sentence = match facts.cause() {
        _ if facts.hazard == Some(Hazard::SagaClosed) => {
            "A retry would redo work that the saga no longer expects."
        }
        // The advice would be to try again.
        Some(ErrorCause::Transient) if run.is_some_and(|run| !run.works()) => return None,
        Some(ErrorCause::Unknown) if error.is_none() => {
            "Look for the cause in the service's log before another attempt."
        }
        Some(cause) => cause.advice(error),
        None if facts.causes.is_empty() => return None,
        None => MIXED_CAUSES,
    };
    Some(sentence.to_owned())
}
