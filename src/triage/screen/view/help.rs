//! The list of keys.

use crate::output::format::{Entry, Screen, Text, Tone};
use crate::triage::screen::model::action::ActionKey;

const MOVING: [(&str, &str); 7] = [
    (
        "Arrows, hjkl",
        "Move in and between the lists (also g, G, PgUp, PgDn)",
    ),
    (
        "Enter, Esc",
        "Open a problem, a group or a stream, and go back",
    ),
    ("Tab, z", "Scroll the details, or maximize them"),
    ("Space", "Mark an item, so that keys act on all marked ones"),
    ("/", "Filter by a type, an error, a tenant or an id"),
    ("y", "Copy the id"),
    ("q", "Quit, and print what was done and what is on hold"),
];

pub fn screen() -> Screen {
    let entry =
        |key: String, effect: &str| Entry::new(Text::from(key).toned(Tone::Command)).cell(effect);
    let moving = MOVING.map(|(key, effect)| entry(format!("{key:12}"), effect));
    let acting = ActionKey::ALL
        .iter()
        .map(|key| entry(format!("{:12}", key.to_char()), key.help()));
    let typing = entry(
        ":".to_owned(),
        "Edit the selection's command, or type any other",
    );

    let mut screen = Screen::default();
    screen
        .entries(moving)
        .heading("These act on the selection, which can be a whole problem")
        .entries(acting.chain([typing]));
    screen
}
