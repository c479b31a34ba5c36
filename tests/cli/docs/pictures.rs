//! The pictures of the triage screen, which are taken from a real run on the demo.

use std::collections::BTreeSet;

use regex_lite::Regex;

use super::manual::{is_blessing, root};
use crate::demo::Demo;
use crate::support::picture::{Scene, render_svg};
use crate::support::triage::TriageScreen;

/// The words in a picture, without those that depend on the clock.
fn words(svg: &str) -> BTreeSet<&str> {
    let texts = Regex::new("<text [^>]*>([^<]*)").unwrap();
    let is_word = |word: &&str| word.len() > 3 && word.chars().all(|c| c.is_ascii_alphabetic());

    let texts = texts
        .captures_iter(svg)
        .map(|found| found.get(1).unwrap().as_str());
    texts
        .flat_map(str::split_whitespace)
        .filter(is_word)
        .collect()
}

/// Replays the demo's throttled payments and frees a stuck stream.
fn film_incident(screen: &mut TriageScreen) -> Vec<Scene> {
    let mut scenes = Vec::new();
    let mut film = |screen: &TriageScreen, seconds| {
        scenes.push(Scene {
            screen: screen.capture(),
            seconds,
        });
    };

    screen.expect_number("Stuck sagas", Some(10));
    screen.expect_screen("0 a minute");
    screen.select_problem("Dead letters");
    screen.press("l", "1 of 1");
    screen.expect_screen("x give up  Enter messages");
    film(screen, 4.0);

    screen.press("jj", "3 of 1");
    screen.expect_screen("r replay  p hold");
    film(screen, 3.5);
    screen.press("r", "Enter confirm");
    film(screen, 3.0);
    screen.press("\u{1b}[C", "(•) all 3");
    screen.press("the broker has recovered", "has recovered");
    film(screen, 2.5);
    screen.press("\r", "Replayed 3");
    screen.expect_number("Dead letters", Some(328));
    screen.expect_screen("x give up  Enter messages");
    film(screen, 3.0);

    screen.select_problem("Stuck streams");
    screen.press("l", "d promote  m report");
    film(screen, 4.0);
    screen.press("d", "Enter confirm");
    screen.press("the bank confirmed the payout", "confirmed the payout");
    film(screen, 3.0);
    screen.press("\r", "Moved message");
    screen.expect_number("Stuck streams", Some(1));
    screen.select_problem("Your changes");
    screen.press("l", "1 of 2");
    screen.expect_screen("u undo");
    film(screen, 4.0);
    scenes
}

#[test]
#[ignore = "full suite"]
fn the_pictures_show_what_the_program_prints() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let program = demo.command(&[]).env("WHIZBANG_PROFILE", "demo");
    let scenes = film_incident(&mut TriageScreen::open_with_size(program, 31, 116));

    let still = render_svg(&scenes[..1]);
    let still_path = root().join("docs/tasks/triage.svg");
    let stored = std::fs::read_to_string(&still_path).unwrap();
    if !is_blessing() {
        let remedy = "run `.ci/run regenerate docs`";
        assert_eq!(words(&stored), words(&still), "{remedy}");
        return;
    }

    let film_path = root().join("docs/incident.svg");
    for (path, picture) in [(still_path, still), (film_path, render_svg(&scenes))] {
        // Ids and ages differ in every run, so a picture that is still true is left alone.
        if words(&std::fs::read_to_string(&path).unwrap()) != words(&picture) {
            std::fs::write(path, picture).unwrap();
        }
    }
}
