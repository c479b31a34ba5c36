//! The screens of a small terminal are as careful as the guide, and agree with each other.

use super::Demo;
use crate::support::command::Output;

const ROWS: u16 = 24;

fn start() -> Demo {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    demo
}

fn on_terminal(demo: &Demo, line: &str) -> Output {
    let words = Vec::from_iter(line.split(' '));
    let program = demo.command(&words).env("WHIZBANG_PROFILE", "demo");
    let program = program.env("NO_COLOR", "1");
    let terminal = program.spawn_on_terminal_with_size(ROWS, 80);
    terminal.finish().expect_status(0)
}

#[suite::test(full)]
fn the_answer_stays_in_view_and_the_advice_is_the_same_everywhere() {
    let demo = start();
    for line in [
        "--help",
        "dlq --help",
        "replay --help",
        "report",
        "find SO-2026-104040",
    ] {
        let screen = on_terminal(&demo, line);
        assert!(screen.stdout.lines().count() < ROWS.into(), "{screen:?}");
    }

    for line in ["find SO-2026-104177", "message show b78e7293"] {
        let screen = on_terminal(&demo, line);
        assert_eq!(screen.next_steps()[0], "dlq show b78e7293");
    }

    let story = on_terminal(&demo, "find SO-2026-104177 --wide").stdout;
    let position = |name: &str| story.find(name).unwrap();
    assert!(position("OrderPlaced") < position("ParcelPacked"));
    assert!(position("ParcelPacked") < position("PaymentConfirmed"));

    // Only the other system knows whether the payout was made.
    let payout = on_terminal(&demo, "stream blocked 38f81d1b");
    assert!(
        payout.next_steps()[0].contains("message show"),
        "{payout:?}"
    );

    let blocked = on_terminal(&demo, "stream blocked 5f8c9d1b");
    assert_eq!(
        blocked.next_steps()[..2],
        ["promote 9763fc6e", "audit show 183af034"]
    );

    let narrow = on_terminal(&demo, "dlq groups").stdout;
    let wide = on_terminal(&demo, "dlq groups --wide").stdout;
    assert_eq!(wide.lines().next(), narrow.lines().next());
    assert!(wide.contains("MESSAGE"), "{wide}");
    assert!(
        wide.lines().all(|line| line.chars().count() <= 80),
        "{wide}"
    );
}

#[suite::test(full)]
fn a_dry_run_names_the_flags_that_replay_only_what_is_safe() {
    let demo = start();
    let piped = demo.run_on_profile(&["replay", "--group", "60eb09a6", "--dry-run"]);
    piped.assert_stderr_contains("160 would be replayed, 141 skipped");

    let (_, needs) = piped.stderr.split_once("The real run needs ").unwrap();
    let (flags, _) = needs.split_once('.').unwrap();
    let command = format!("replay --group 60eb09a6 {flags} --reason safe -o json");
    let words = command.split(' ');
    let replayed = demo.run_on_profile(&Vec::from_iter(words)).expect_status(3);
    assert_eq!(replayed.json()["summary"]["done"], 160);
}

#[suite::test(full)]
fn a_promoted_message_is_not_on_hold() {
    let demo = start();
    let list = |status| {
        demo.run_on_profile(&["dlq", "list", "--status", status, "-o", "ids"])
            .stdout
    };
    let parked = demo
        .run_on_profile(&["message", "show", "9763fc6e", "-o", "ids"])
        .stdout;
    let head = parked.trim();
    demo.run_on_profile(&[
        "promote",
        head,
        "--include-postponed",
        "--yes",
        "--reason",
        "r",
    ])
    .expect_status(0);

    assert_eq!(list("promoted").lines().count(), 1);
    assert_eq!(list("on-hold").lines().count(), 2);
    let screen = on_terminal(&demo, "dlq list --status promoted");
    assert!(!screen.stdout.contains("on hold"), "{screen:?}");
}

#[suite::test(full)]
fn a_hold_keeps_a_promoted_message_out_of_a_replay_by_filter() {
    let demo = start();
    let run = |line: &str| demo.run_on_profile(&Vec::from_iter(line.split(' ')));
    let replay_count = |filter: &str| {
        let preview = run(&format!("replay {filter} --dry-run -o json")).json();
        preview["summary"]["matched"].as_u64().unwrap()
    };
    let counts = || ["--all", "--status promoted"].map(replay_count);
    let [before, _] = counts();

    let head = run("message show 9763fc6e -o ids").stdout;
    run(&format!(
        "promote {} --include-postponed --yes --reason r",
        head.trim()
    ))
    .expect_status(0);
    assert_eq!(counts(), [before, 1]);

    run("dlq hold --status promoted --yes --reason r").expect_status(0);
    assert_eq!(counts(), [before, 0]);
}
