//! Tests how the parts of a screen are aligned and fitted.

use super::*;
use crate::invocation::suggest::command;

fn terminal(width: usize) -> Layout {
    Layout {
        width: Some(width),
        ..Layout::default()
    }
}

fn queue() -> Screen {
    let blocker = Entry::marked(Mark::Failed, "55a81e90")
        .cell("StockReserved")
        .cell("parked")
        .details([Text::data("ValidationException: Invoice.Number is already in use").one_line()]);

    let mut screen = Screen::default();
    screen.entries([
        blocker,
        Entry::marked(Mark::Waiting, "1c0e77aa")
            .cell("Paid")
            .cell("waiting"),
        Entry::marked(Mark::Waiting, "8 more"),
    ]);
    screen
}

#[test]
fn a_queue_is_drawn_as_a_tree() {
    assert_eq!(
        queue().render(&terminal(50)),
        [
            "✗ 55a81e90  StockReserved  parked",
            "│           ValidationException: Invoice.Number i…",
            "├ 1c0e77aa  Paid           waiting",
            "└ 8 more",
        ]
    );
}

#[test]
fn without_utf_8_only_ascii_is_drawn() {
    let layout = Layout {
        is_ascii: true,
        ..terminal(50)
    };
    for line in queue().render(&layout) {
        assert!(line.is_ascii() && line.len() <= 50, "{line}");
    }
}

#[test]
fn gaps_never_add_up() {
    let mut screen = Screen::default();
    screen.gap().line("a").gap();
    screen.indented(|nested| {
        nested.gap().verbatim("b\n\n\nc").gap();
    });

    assert_eq!(
        screen.render(&terminal(80)),
        ["a", "", "  b", "", "", "  c"]
    );
}

#[test]
fn commands_are_all_beside_their_entries_or_all_below() {
    let mut screen = Screen::default();
    screen.entries([
        Entry::marked(Mark::Critical, "Sagas failed").command(&command!("saga stuck")),
        Entry::marked(Mark::Warning, "Two streams are stuck").command(&command!("stream blocked")),
    ]);

    assert_eq!(
        screen.render(&terminal(48)),
        [
            "● Sagas failed           whizbang saga stuck",
            "▲ Two streams are stuck  whizbang stream blocked",
        ]
    );
    assert_eq!(
        screen.render(&terminal(47)),
        [
            "● Sagas failed",
            "  whizbang saga stuck",
            "▲ Two streams are stuck",
            "  whizbang stream blocked",
        ]
    );
}

#[test]
fn text_from_the_database_is_escaped_in_every_part() {
    let text = "a\u{1b}[2Jb";
    let mut screen = Screen::with_headline(text);
    screen
        .verbatim(text)
        .fields([(text, Some(Text::data(text)))])
        .entries([Entry::counted(1, text).details([text]).command(text)]);

    for line in screen.render(&terminal(80)) {
        assert!(!line.contains('\u{1b}'), "{line:?}");
    }
}

#[test]
fn the_commands_of_steps_stay_on_one_line() {
    let steps = ["dlq list", "dlq groups", "poison list"]
        .map(|words| NextStep::new(&command!("{words}"), "see more"));

    assert_eq!(
        NextStep::render_all(&steps, &terminal(80)),
        [
            "Next:  whizbang dlq list     see more",
            "       whizbang dlq groups   see more",
            "       whizbang poison list  see more",
        ]
    );
    assert_eq!(
        NextStep::render_all(&steps[..1], &terminal(20)),
        ["Next:  whizbang dlq list", "         see more"]
    );
}
