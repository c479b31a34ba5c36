//! Draws the differences between two messages for people.

use serde_json::Value;

use crate::base::json_diff::JsonDifference;
use crate::base::json_path::format_path;
use crate::output::format::{Entry, Screen, Text, Tone};

/// `left` and `right` name the sides, as in `dead letter ID`.
pub(super) fn draw(left: &str, right: &str, differences: &[JsonDifference]) -> Screen {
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
