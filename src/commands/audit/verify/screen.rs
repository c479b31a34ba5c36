//! Tells people whether the audit log is intact.

use super::Verification;
use crate::commands::operation::describe::format_when;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};

pub(super) fn draw(verification: &Verification, layout: &Layout) -> Screen {
    let headline = |mark, sentence| Entry::marked(mark, Text::from(sentence).toned(Tone::Strong));
    let verified = &verification.verified;

    let entry = match (&verification.alteration, verified.first, verified.last) {
        // The error that follows says where, and what to do.
        (Some(_), ..) => headline(Mark::Failed, "The audit log has been altered."),
        (None, Some(first), Some(last)) => {
            let oldest = format_when(first.recorded_at, layout);
            let newest = format_when(last.recorded_at, layout);
            let extent = match verified.count {
                1 => format!("Its only entry was written {newest}."),
                count => format!(
                    "It has {count} entries. The first was written {oldest}, and the last {newest}."
                ),
            };
            let hash = verification
                .last_hash()
                .map(|hash| format!("Keep the hash of entry {} elsewhere: {hash}", last.sequence));
            headline(Mark::Done, "The audit log is intact.")
                .details([extent])
                .details(hash)
        }
        (None, ..) => headline(Mark::Done, "The audit log is intact, and has no entries."),
    };

    let mut screen = Screen::default();
    screen.entries([entry]);
    screen
}
