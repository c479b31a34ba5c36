//! The guided tour of `demo`.

use std::time::Duration;

use nix::sys::signal::Signal;
use regex_lite::Regex;

use super::Demo;
use crate::support::command::Output;
use crate::support::database::TestDatabase;
use crate::support::terminal::Terminal;

const PAUSE: &str = "q to quit";
const REPLAY_STEP: usize = 3;

/// Takes the tour on a terminal, up to the pause after `step`.
fn tour_until(demo: &Demo, db: &TestDatabase, step: usize) -> Terminal {
    let command = demo.command(&["demo", "--into", &db.url()]);
    let mut tour = command.spawn_on_terminal();
    tour.expect(PAUSE);
    for number in 2..=step {
        tour.send("\r");
        if number == REPLAY_STEP {
            tour.expect("Reason");
            tour.send_line("the broker is back");
            tour.expect("? explains]");
            tour.send_line("o");
        }
        tour.expect(PAUSE);
    }
    tour
}

/// The numbers of the steps whose headings, such as `[2/7]`, the tour has printed.
fn steps_shown(output: &Output) -> Vec<usize> {
    let heading = Regex::new(r"\[(\d+)/\d+\]").unwrap();
    let headings = heading.captures_iter(&output.stdout);
    headings.map(|found| found[1].parse().unwrap()).collect()
}

#[suite::test(quick)]
fn every_step_of_the_tour_succeeds() {
    let demo = Demo::new();
    let tour = demo.run(&["demo"]).expect_status(0);

    for step in ["overview", "replay", "stream blocked", "promote --give-up"] {
        assert!(
            tour.stdout
                .contains(&format!("$ whizbang --profile demo {step}")),
            "{step} in {}",
            tour.stdout
        );
    }

    // The demo keeps running after the tour, with the tour's changes, so that the user can explore
    // it.
    assert_eq!(demo.state(), "running");

    // It replays the outage's messages that stay in order, and leaves the others.
    let count = |status: &str| {
        let list = format!("dlq list --group 60eb09a6 --status {status} --limit 999 -o ids");
        let ids = demo.run_on_profile(&Vec::from_iter(list.split(' ')));
        ids.expect_status(0).stdout.lines().count()
    };
    assert!(count("requeued") > 100);
    assert!(count("needs-decision") > 50);

    let operations = |action: &str| {
        demo.run_on_profile(&["audit", "list", "--action", action, "-o", "ids"])
            .expect_status(0)
    };
    for action in ["promote", "replay"] {
        assert_eq!(operations(action).stdout.lines().count(), 1, "{action}");
    }

    // The stream is free, and no replay can send the cancelled invoice.
    let last_step = tour.stdout.rsplit("$ whizbang").next().unwrap();
    assert!(last_step.contains("is not blocked"), "{last_step}");
    let promoted = demo.run_on_profile(&["dlq", "list", "--status", "promoted", "-o", "json"]);
    assert!(!promoted.expect_status(0).stdout.contains("9763fc6e"));
}

#[suite::test(full)]
fn the_tour_ends_with_an_offer_to_open_the_triage_screen() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let mut tour = demo.command(&["demo"]).spawn_on_terminal();
    tour.expect("Resetting the incident");
    for _ in 1..REPLAY_STEP {
        tour.expect(PAUSE);
        tour.send("\r");
    }

    // The replay asks for itself.
    tour.expect("Reason");
    tour.send_line("the broker is back");
    tour.expect("? explains]");
    tour.send_line("?");
    tour.expect("--type");
    tour.expect("? explains]");
    tour.send_line("o");
    for _ in REPLAY_STEP..7 {
        tour.expect(PAUSE);
        tour.send("\r");
    }

    tour.expect("[y/N]");
    tour.send_line("y");

    // The triage screen uses the terminal's alternate screen.
    tour.expect("\u{1b}[?1049h");
    tour.send("q");
    tour.finish().expect_status(0);
}

#[suite::test(full)]
fn the_tour_waits_for_its_reader_on_a_terminal() {
    let demo = Demo::new();
    // Start the server first. If the tour started it, the server would keep the terminal open.
    demo.run(&["demo", "start"]).expect_status(0);

    let program = demo.command(&["demo"]);
    let mut tour = program.spawn_on_terminal();
    tour.expect(PAUSE);
    tour.send("\r");
    tour.expect("dlq groups");
    tour.expect(PAUSE);
    tour.send("q");

    let ended = tour.finish().expect_status(0);
    ended.assert_stdout_contains("demo stop");
    assert_eq!(steps_shown(&ended), [1, 2]);
}

#[suite::test(full)]
fn ctrl_c_in_the_tour_leaves_an_intact_audit_log_and_a_running_server() {
    let demo = Demo::new();
    let program = demo.command(&["demo"]);
    let output = tempfile::NamedTempFile::new().unwrap();
    let has_begun =
        || std::fs::read_to_string(output.path()).is_ok_and(|text| text.contains("[1/"));

    // A shell makes its background jobs ignore Ctrl-C, and the test suite may be one.
    let mut tour = program
        .with_wrapper(["env", "--default-signal=INT"])
        .spawn_writing_to(output.path());
    while tour.is_running() && !has_begun() {
        std::thread::sleep(Duration::from_millis(2));
    }

    // The process id may be reused once the tour has exited.
    if !tour.is_running() {
        panic!("the tour has ended before: {:?}", tour.wait());
    }

    tour.signal(Signal::SIGINT);
    tour.wait().expect_status(130);
    assert_eq!(demo.state(), "running");

    demo.run(&["--profile", "demo", "audit", "verify"])
        .expect_status(0);
}

#[suite::test(full)]
async fn ctrl_c_at_a_pause_says_that_the_tours_changes_remain() {
    let (demo, db) = (Demo::new(), TestDatabase::empty().await);
    let mut tour = tour_until(&demo, &db, 4);

    // The tour has made changes by now, although the prompt itself hasn't.
    tour.wait_for_raw_mode();
    tour.send("\u{3}");
    let ended = tour.finish().expect_status(130);
    assert!(
        ended.stdout.contains("the demo keeps the changes"),
        "{ended:#?}"
    );
    assert!(!ended.stdout.contains("nothing was changed"), "{ended:#?}");
}

#[suite::test(full)]
async fn the_tour_ends_at_the_first_step_that_fails() {
    let (demo, db) = (Demo::new(), TestDatabase::empty().await);
    let mut tour = tour_until(&demo, &db, 4);

    db.execute("DELETE FROM orders.wh_outbox").await;
    tour.send("\r");

    let ended = tour.finish().expect_status(1);
    assert!(ended.stdout.contains("step 5 failed"), "{ended:#?}");
    assert_eq!(steps_shown(&ended), [1, 2, 3, 4, 5]);
}

#[suite::test(full)]
async fn the_tour_does_not_follow_the_demo_to_another_database() {
    let (demo, db) = (Demo::new(), TestDatabase::empty().await);
    let mut tour = tour_until(&demo, &db, 1);

    let other = TestDatabase::empty().await;
    demo.run(&["demo", "start", "--into", &other.url()])
        .expect_status(0);
    tour.send("\r");

    let ended = tour.finish().expect_status(6);
    assert_eq!(steps_shown(&ended), [1]);
}
