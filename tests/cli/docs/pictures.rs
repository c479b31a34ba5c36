//! The picture of the triage screen and the film of the tour, from a real run on the demo.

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

/// Compares a picture with the stored one, or replaces that.
fn check_picture(path: &str, scenes: &[Scene]) {
    let (path, picture) = (root().join(path), render_svg(scenes));
    let stored = std::fs::read_to_string(&path).unwrap();

    // Ids and ages differ in every run, so a picture that is still true is left alone.
    if !is_blessing() {
        let remedy = "run `.ci/run regenerate docs`";
        assert_eq!(words(&stored), words(&picture), "{remedy}");
    } else if words(&stored) != words(&picture) {
        std::fs::write(path, picture).unwrap();
    }
}

#[suite::test]
fn the_pictures_show_what_the_program_prints() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let program = demo.command(&[]).env("WHIZBANG_PROFILE", "demo");

    let mut screen = TriageScreen::open_with_size(program, 31, 116);
    screen.expect_number("Stuck sagas", Some(10));
    screen.expect_screen("0 a minute");
    screen.select_problem("Dead letters");
    screen.press("l", "1 of 1");
    screen.expect_screen("x give up  Enter messages");

    let scene = Scene {
        screen: screen.capture(),
        seconds: 0.0,
    };
    check_picture("docs/tasks/triage.svg", &[scene]);
    screen.quit();

    // What has scrolled away in the film varies, so it is only recorded, and never compared.
    if is_blessing() {
        check_picture("docs/incident.svg", &film_tour(&demo));
    }
}

/// Takes the tour, and films the screen at each prompt.
fn film_tour(demo: &Demo) -> Vec<Scene> {
    const PAUSE: &str = "q to quit";

    // The first screen begins with the tour, and not with the start of the server.
    let program = demo.command(&["demo", "--quiet"]);
    let program = program.env("WHIZBANG_PROFILE", "demo");
    let mut tour = program.spawn_on_terminal_with_size(30, 100);

    // Each scene lasts about as long as it takes to read its new lines.
    let mut scenes = Vec::new();
    for (prompt, seconds, keys) in [
        (PAUSE, 15.0, "\r"),
        (PAUSE, 12.0, "\r"),
        ("Reason", 0.0, "the broker is back\r"),
        ("? explains]", 18.0, "o\r"),
        (PAUSE, 10.0, "\r"),
        (PAUSE, 18.0, "\r"),
        (PAUSE, 10.0, "\r"),
        (PAUSE, 6.0, "\r"),
        ("[y/N]", 12.0, "n\r"),
    ] {
        tour.expect(prompt);
        tour.wait_for_raw_mode();
        if seconds > 0.0 {
            let screen = tour.capture();
            scenes.push(Scene { screen, seconds });
        }
        tour.send(keys);
    }
    tour.finish().expect_status(0);
    scenes
}
