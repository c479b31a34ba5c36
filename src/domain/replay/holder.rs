//! Reads who holds a dead letter from its notes. Each decision by an operator adds a line to them.

/// The markers between actor and reason in a note that holds a message, each with its wording in
/// reports.
const KEPT: [(&str, &str); 2] = [
    (": hold: ", "has held it since"),
    (": promote: ", "promoted it at"),
];
/// Marks a hold for a planned operation, which releases it automatically.
const RESERVED: &str = ": reserved for operation ";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    /// A sentence saying who holds the dead letter, since when and why.
    pub sentence: String,
    /// The message was only promoted out of the way, to be replayed with others once the cause is
    /// fixed.
    pub promoted: bool,
    /// `dlq import` holds everything by default, so nobody has decided against this message.
    pub imported: bool,
}

/// Reads the holder from the notes. A reservation by an operation does not count, because it ends
/// by itself.
pub fn held(notes: &str) -> Option<Holder> {
    let kept = |line: &str| KEPT.into_iter().find(|(mark, _)| line.contains(mark));
    let known = notes
        .lines()
        .rev()
        .find(|line| kept(line).is_some() || line.contains(RESERVED));
    let Some(last) = known else {
        let note = notes
            .lines()
            .next_back()
            .filter(|line| !line.trim().is_empty());
        let sentence = note.map_or_else(
            || "it is held by an operator".to_owned(),
            |note| format!("it is held by an operator: {note}"),
        );

        return Some(Holder {
            sentence,
            promoted: false,
            imported: note.is_some_and(|note| note.contains(": import: ")),
        });
    };

    let (mark, what) = kept(last)?;
    let (since, who, why) = decision(last)?;
    Some(Holder {
        sentence: format!("{who} {what} {since}: {why}"),
        promoted: mark == KEPT[1].0,
        imported: false,
    })
}

/// Splits a line that holds a dead letter into its time, actor and reason.
pub fn decision(line: &str) -> Option<(&str, &str, &str)> {
    let (who, why) = KEPT
        .into_iter()
        .find_map(|(mark, _)| line.split_once(mark))?;
    let (since, who) = who.split_once(' ')?;
    Some((since, who, why))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_hold_tells_who_why_and_since_when() {
        let notes = "2026-12-01T08:00:00Z bob: hold: old\n2026-12-02T08:00:00Z ann@ops: hold: wait: the fix is not out [INC-7]\n\
                     2026-12-03T08:00:00Z bob: seen";
        let sentence =
            "ann@ops has held it since 2026-12-02T08:00:00Z: wait: the fix is not out [INC-7]";
        let holder = |sentence: &str, promoted| {
            Some(Holder {
                sentence: sentence.to_owned(),
                promoted,
                imported: false,
            })
        };
        assert_eq!(held(notes), holder(sentence, false));
        assert_eq!(
            held(&format!(
                "{notes}\n2026-12-04T08:00:00Z bob: reserved for operation 1: r"
            )),
            None
        );
        assert_eq!(
            held("finance looks at it"),
            holder("it is held by an operator: finance looks at it", false)
        );

        let moved = "bob promoted it at 2026-12-03T08:00:00Z: never run this";
        assert_eq!(
            held("2026-12-03T08:00:00Z bob: promote: never run this"),
            holder(moved, true)
        );
    }
}
