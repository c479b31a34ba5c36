//! Draws the differences between two messages for people.

use serde_json::Value;

use crate::base::json_diff::JsonDifference;
use crate::base::json_path::format_path;
use crate::output::format::{Entry, Screen, Text, Tone};

/// The parts of a dead letter that only repeat another part, each with that part (facts §15.3).
const COPIES: [(&[&str], &[&str]); 3] = [
    (&["own_metadata"], &["metadata"]),
    (&["metadata", "Hops"], &["body", "h"]),
    (&["metadata", "MessageId"], &["body", "id"]),
];

/// `left` and `right` name the sides, as in `dead letter ID`.
pub(super) fn draw(left: &str, right: &str, all_differences: &[JsonDifference]) -> Screen {
    let differences: Vec<&JsonDifference> = all_differences
        .iter()
        .filter(|difference| !is_repetition(difference, all_differences))
        .collect();
    if differences.is_empty() {
        return Screen::with_headline(format!(
            "There are no differences between {left} and {right}."
        ));
    }

    let mut screen = Screen::with_headline(format!(
        "There {} between {left} (-) and {right} (+).",
        match differences.len() {
            1 => "is 1 difference".to_owned(),
            count => format!("are {count} differences"),
        }
    ));
    screen.gap();
    for difference in differences {
        let sides = [
            side_entry("-", difference.left.as_ref(), Tone::Urgent),
            side_entry("+", difference.right.as_ref(), Tone::Good),
        ];
        screen
            .line(Text::data(format_path(&difference.path)))
            .indented(|values| {
                values.entries(sides.into_iter().flatten());
            });
    }
    screen
}

fn side_entry(sign: &str, value: Option<&Value>, tone: Tone) -> Option<Entry> {
    Some(Entry::new(Text::from(sign).toned(tone)).cell(Text::data(value?).toned(tone)))
}

/// Whether the same difference is also listed for the part that this one is a copy of.
fn is_repetition(difference: &JsonDifference, all: &[JsonDifference]) -> bool {
    let path: Vec<&str> = difference.path.iter().map(String::as_str).collect();

    COPIES.iter().any(|&(copy, original)| {
        let Some(rest) = path.strip_prefix(copy) else {
            return false;
        };
        let original_path = [original, rest].concat();
        all.iter().any(|other| {
            other.path == original_path
                && other.left == difference.left
                && other.right == difference.right
        })
    })
}
