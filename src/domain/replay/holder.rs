//! Reads who holds a dead letter from its notes. Each decision by an operator adds a line to them.

use crate::domain::objection::Warning;

// The markers between the actor and the reason in a note.
const HOLD_MARKER: &str = ": hold: ";
const PROMOTE_MARKER: &str = ": promote: ";
const IMPORT_MARKER: &str = ": import: ";
/// Marks a hold for a planned operation, which releases it automatically.
const RESERVATION_MARKER: &str = ": reserved for operation ";
/// A repair begins the notes of its holds with its action.
const COMPENSATION_PREFIXES: [&str; 2] = ["compensate: ", "reconcile: "];

/// An operator's hold on a dead letter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetterHolder {
    /// Says who holds the dead letter, since when and why.
    pub description: Warning,
    /// The message was only promoted to unblock its stream, and is to be replayed with others once
    /// the cause is fixed.
    pub is_promoted: bool,
    /// The hold comes from `dlq import`, which holds everything by default, so it is no decision
    /// against this message.
    pub is_imported: bool,
    /// The compensation of its saga has put it on hold, and has taken its place.
    pub is_for_compensation: bool,
}

/// Reads the holder from the notes. A reservation by an operation does not count, because it ends
/// automatically.
pub fn from_notes(notes: &str) -> Option<DeadLetterHolder> {
    for line in notes.lines().rev() {
        if let Some(holder) = holder_from_compensation(line) {
            return Some(holder);
        }
        if line.contains(HOLD_MARKER) || line.contains(PROMOTE_MARKER) {
            return holder_from_decision(line);
        }
        if line.contains(RESERVATION_MARKER) {
            return None;
        }
    }

    let last_note = notes
        .lines()
        .next_back()
        .filter(|line| !line.trim().is_empty());
    let note = last_note.map(|note| format!(" (\"{note}\")"));
    let about_one = format!("It is held by an operator{}.", note.unwrap_or_default());
    Some(DeadLetterHolder {
        description: Warning::new(about_one, "They are held by an operator."),
        is_promoted: false,
        is_imported: last_note.is_some_and(|note| note.contains(IMPORT_MARKER)),
        is_for_compensation: false,
    })
}

fn holder_from_decision(line: &str) -> Option<DeadLetterHolder> {
    let (time, actor, reason) = parse_decision(line)?;
    let promoted = !line.contains(HOLD_MARKER);
    let action = if promoted { "promoted" } else { "put on hold" };

    Some(DeadLetterHolder {
        description: Warning::new(
            format!("It was {action} by {actor} at {time} (\"{reason}\")."),
            format!("They were {action} by {actor} (\"{reason}\")."),
        ),
        is_promoted: promoted,
        is_imported: false,
        is_for_compensation: false,
    })
}

fn holder_from_compensation(line: &str) -> Option<DeadLetterHolder> {
    let (author, text) = line.split_once(": ")?;
    let (time, actor) = author.split_once(' ')?;
    let is_by_repair = COMPENSATION_PREFIXES
        .iter()
        .any(|prefix| text.starts_with(prefix));

    is_by_repair.then(|| DeadLetterHolder {
        description: Warning::new(
            format!(
                "It was put on hold when {actor} compensated its saga at {time}. Running it could \
                 repeat a refund, or redo a step that was undone."
            ),
            "They were put on hold when their sagas were compensated. Running them could repeat \
             refunds, or redo steps that were undone.",
        ),
        is_promoted: false,
        is_imported: false,
        is_for_compensation: true,
    })
}

/// Splits a hold or promote note into `(time, actor, reason)`.
pub fn parse_decision(line: &str) -> Option<(&str, &str, &str)> {
    let (prefix, reason) = line
        .split_once(HOLD_MARKER)
        .or_else(|| line.split_once(PROMOTE_MARKER))?;
    let (time, actor) = prefix.split_once(' ')?;
    Some((time, actor, reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_hold_gives_the_actor_time_and_reason() {
        let notes = "2026-12-01T08:00:00Z bob: hold: old\n\
                     2026-12-02T08:00:00Z ann@ops: hold: wait: the fix is not out [INC-7]\n\
                     2026-12-03T08:00:00Z bob: seen";
        let holder = |notes: &str| {
            from_notes(notes).map(|held| (held.description.about_one.to_string(), held.is_promoted))
        };
        let sentence = "It was put on hold by ann@ops at 2026-12-02T08:00:00Z (\"wait: the fix is \
                        not out [INC-7]\").";
        assert_eq!(holder(notes), Some((sentence.to_owned(), false)));

        let reserved = format!("{notes}\n2026-12-04T08:00:00Z bob: reserved for operation 1: r");
        assert_eq!(holder(&reserved), None);

        let sentence = "It is held by an operator (\"finance looks at it\").";
        assert_eq!(
            holder("finance looks at it"),
            Some((sentence.to_owned(), false))
        );

        let sentence = "It was promoted by bob at 2026-12-03T08:00:00Z (\"never run this\").";
        let promoted = holder("2026-12-03T08:00:00Z bob: promote: never run this");
        assert_eq!(promoted, Some((sentence.to_owned(), true)));
    }
}
