//! What the screen looks like.

use super::{ESC, Tester, refused, works};
use crate::domain::judgement::ErrorCause;
use crate::output::terminal::{ConsentForm, ConsentOption};
use crate::triage::screen::board::JobEvent;
use crate::triage::screen::model::action::ActionKey;

fn replay_form() -> ConsentForm {
    let option = |label: &str, overrides: &[&'static str]| ConsentOption {
        label: label.to_owned(),
        takes_risk: !overrides.is_empty(),
        overrides: overrides.to_vec(),
    };

    ConsentForm {
        asks_reason: true,
        options: vec![
            option("only the 1 in order", &[]),
            option("all 2", &["--allow-unknown-order"]),
        ],
        database_to_type: Some("shop".to_owned()),
        ..ConsentForm::default()
    }
}

/// Walks through the incident, and calls `look` at each screen.
fn walk(tester: &mut Tester, mut look: impl FnMut(&str, &mut Tester)) {
    tester.board.access.is_production = true;
    tester.preview_key(
        ErrorCause::Unknown,
        &[works(
            ActionKey::Promote,
            "All can be moved to the dead letters.",
        )],
    );
    look("a problem", tester);

    tester.press("l");
    let previews = [
        works(ActionKey::Promote, "5 messages behind it can then run."),
        refused(ActionKey::Run, "It has no attempts left."),
    ];
    tester.preview_key(ErrorCause::NeedsAFix, &previews);
    look("a message", tester);

    tester.press("hjl");
    let previews = [
        works(ActionKey::Run, "1 of 3 can be replayed in order."),
        works(ActionKey::Pause, "All can be put on hold."),
    ];
    tester.preview_key(ErrorCause::NeedsAFix, &previews);
    look("a group", tester);

    let (job, _) = tester.start("jr");
    tester.job(
        job,
        JobEvent::Remark("Replay 2 dead letters\n  1 may arrive late.\n".to_owned()),
    );
    tester.job(job, JobEvent::Question(replay_form()));
    tester.press("the provider is back");
    look("a dialog", tester);

    tester.press(&format!("{ESC}?"));
    look("the help", tester);

    tester.press(&format!("{ESC}/nothing\r"));
    look("no match", tester);
}

#[test]
fn frames_at_both_sizes() {
    let mut frames = String::new();
    walk(&mut Tester::with_incident(), |name, tester| {
        for (width, height) in [(80, 24), (120, 30)] {
            frames += &format!(
                "== {name}, {width}x{height}\n{}",
                tester.frame(width, height)
            );
        }
    });

    insta::with_settings!({
        snapshot_path => "../../../../tests/snapshots/watch",
        prepend_module_to_snapshot => false,
        omit_expression => true,
    }, {
        insta::assert_snapshot!("frames", frames);
    });
}

#[test]
fn every_screen_can_be_drawn_at_any_size() {
    walk(&mut Tester::with_incident(), |_, tester| {
        for width in [0, 1, 3, 7, 20, 40, 69, 110, 300] {
            for height in [0, 1, 2, 3, 5, 8, 16, 17, 90] {
                tester.frame(width, height);
            }
        }
    });
}

#[test]
fn without_utf8_every_screen_is_ascii() {
    let mut tester = Tester::with_incident();
    tester.board.settings.layout.is_ascii = true;

    walk(&mut tester, |name, tester| {
        let frame = tester.frame(120, 30);
        assert!(frame.is_ascii(), "{name}:\n{frame}");
    });
}

#[test]
fn a_small_terminal_shows_the_selection_and_the_age_of_the_data() {
    let mut tester = Tester::with_incident();
    tester.press("jlG");

    let frame = tester.frame(40, 6);
    assert!(
        frame
            .lines()
            .any(|line| line.starts_with("│>") && line.contains("no error text")),
        "{frame}"
    );
    assert!(frame.contains("updated 1s ago"), "{frame}");
}

#[test]
fn the_details_scroll_and_stop_at_their_end() {
    let mut tester = Tester::with_incident();
    tester.press("l");
    tester.preview_key(
        ErrorCause::Unknown,
        &[works(ActionKey::Promote, &"Many words. ".repeat(80))],
    );
    tester.assert_shows("more (Tab)");

    tester.press("\tGjjj");
    tester.assert_shows("Stream   019e");
    let last_offset = tester.board.cursor.details_offset;
    tester.press("k");
    assert_eq!(tester.board.cursor.details_offset, last_offset - 1);
    assert_eq!(tester.board.item_index(), Some(0), "the selection stays");
}
