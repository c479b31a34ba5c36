//! Each read that a screen suggests works, and each change takes only what the screen showed.

use std::collections::BTreeSet;

use regex_lite::Regex;
use serde_json::Value;
use whizbang::testing::SuggestedCommand;

use crate::demo::Demo;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::row::Row;
use crate::support::services::add_billing_service;

const SCREENS: [&str; 14] = [
    "overview",
    "dlq groups",
    "dlq groups --limit 2",
    "dlq groups --table outbox",
    "dlq groups --cause transient --limit 1",
    "dlq list",
    "dlq list --table outbox --limit 2",
    "dlq histogram --failed-with max-attempts-exceeded",
    "poison list",
    "poison list --limit 1",
    "poison list --failed-with throttled",
    "poison histogram",
    "poison histogram --min-attempts 10 --failed-only",
    "stream blocked",
];

/// The commands that change something, but select no messages.
const OTHER_CHANGES: [&str; 2] = ["demo work", "invariant check"];

/// Runs each screen in a pipe and on a terminal, and follows its suggestions. Returns the number of
/// changes among them.
fn follow_suggestions(program: impl Fn() -> Whizbang, flags: &str) -> usize {
    let command = |line: &str| program().args(shlex::split(line).unwrap());
    let mut followed_reads = BTreeSet::new();
    let mut change_count = 0;

    for line in SCREENS.map(|screen| format!("{screen} {flags}")) {
        for screen in [command(&line).run(), command(&line).run_on_terminal()] {
            let screen = screen.expect_status(0);
            for step in list_suggestions(&screen) {
                let invocation = SuggestedCommand::new(step).outline().unwrap();
                if OTHER_CHANGES.iter().any(|other| step.starts_with(other)) {
                    continue;
                }

                if invocation.is_change() {
                    let preview = command(step).args(["--dry-run", "-o", "json"]).run();
                    assert_was_shown(&screen, step, &preview.expect_status(0).json());
                    change_count += 1;
                } else if followed_reads.insert(step.to_owned()) {
                    command(step).run().expect_status(0);
                }
            }
        }
    }
    change_count
}

fn list_suggestions(screen: &Output) -> Vec<&str> {
    if !screen.args.starts_with("overview") {
        return screen.next_steps();
    }

    let lines = screen.stdout.lines();
    let commands = lines.filter_map(|line| Some(line.split_once("  whizbang ")?.1));
    Vec::from_iter(commands.map(|line| line.trim_end().trim_end_matches(" --reason '..'")))
}

fn assert_was_shown(screen: &Output, step: &str, preview: &Value) {
    let text = format!("{}\n{}", screen.stdout, screen.stderr);
    let context = format!("`{step}` after `{}`:\n{text}\n{preview}", screen.args);
    let matched = preview["summary"]["matched"].as_u64().unwrap();
    assert!(matched > 0, "{context}");

    let find_number = |pattern: &str| -> u64 {
        let numbers = Regex::new(pattern).unwrap();
        let last = numbers.captures_iter(&text).last();
        last.map_or(0, |found| found[1].parse().unwrap())
    };

    if screen.args.starts_with("overview") {
        let step = regex_lite::escape(step);
        let count = find_number(&format!(r"[●▲] (\d+) [^●▲]*whizbang {step}"));
        assert_eq!(matched, count, "{context}");
    } else if step.starts_with("dlq hold") && !step.contains("--group") {
        let count = find_number(r"(\d+) dead letters? needs? a decision");
        assert_eq!(matched, count, "{context}");
    } else if screen.args.starts_with("dlq groups") {
        let lines = preview["data"].as_array().unwrap().iter();
        // A narrow table counts those below itself, and the step's label mentions them.
        let mut retried = 0;
        if text.contains("with any that would be retried") {
            retried = find_number(r"(\d+) will be retried");
        }
        for group in lines.filter(|line| line["by"] == "signature") {
            let digits = &group["value"].as_str().unwrap()[..8];
            let shown = find_number(&format!(r"(?m)^(?:\w+ +)?{digits}\w* +(\d+) "));
            assert!(
                group["count"].as_u64().unwrap() <= shown + retried,
                "{context}"
            );
        }
    } else {
        let rows = Regex::new(r"(?m)^(\w+ +)?[0-9a-f]{8}[0-9a-f-]*  ").unwrap();
        let count = rows.find_iter(&text).count() as u64;
        assert!(matched <= count, "{context}");
    }
}

#[suite::test(full)]
fn on_the_demo() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let change_count = follow_suggestions(|| demo.command(&[]), "--profile demo");
    assert!(change_count >= 10, "{change_count}");
}

#[suite::test(full, era(V0_962))]
async fn on_two_services_that_share_their_dead_letters(db: TestDatabase) {
    add_billing_service(&db).await;
    db.insert(Row::live_instance()).await;
    for reason in [8, 2, 2] {
        let row = Row::outbox().failed("TimeoutException: no answer");
        db.insert(row.reason(reason).attempts(10).scheduled_in("4m"))
            .await;
    }
    db.insert(Row::outbox()).await;

    for (count, error) in [
        (4, "TimeoutException: The operation has timed out."),
        (3, "SocketException: Connection refused"),
        (2, "ServiceBusException: Too many requests. (ServiceBusy)"),
    ] {
        let letter = || DeadLetter::outbox().error(error).at("-3h");
        for _ in 0..count {
            db.insert(letter().column("recovery_attempts", 9)).await;
        }
        db.insert(letter()).await;
    }

    for flags in [&format!("--schema {SCHEMA}"), "--all-schemas"] {
        let change_count = follow_suggestions(|| Whizbang::new(&db).by_owner(), flags);
        assert!(change_count >= 4, "{flags}: {change_count}");
    }
}

#[suite::test(era(V0_4521))]
async fn no_suggested_replay_ends_a_colleagues_hold(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let letter = || {
        let error = "TimeoutException: The operation has timed out.";
        let letter = DeadLetter::outbox().error(error).at("-3h");
        letter.column("recovery_status", 2)
    };
    let held = db.insert(letter()).await;
    db.insert(letter()).await;
    let suggests_replay = || {
        let groups =
            Whizbang::new(&db).args(["dlq", "groups", "--status", "needs-decision,on-hold"]);
        let groups = groups.run().expect_status(0);
        let steps = groups.next_steps();
        steps.iter().any(|step| step.starts_with("replay"))
    };
    assert!(suggests_replay());

    Whizbang::new(&db)
        .env("WHIZBANG_ACTOR", "maria")
        .args(["dlq", "hold", &held.to_string()])
        .args(["--reason", "fraud check", "--yes"])
        .run()
        .expect_status(0);

    assert!(!suggests_replay());
}

#[suite::test(era(V0_4521))]
async fn the_label_of_a_replay_has_no_number_at_any_width(db: TestDatabase) {
    for status in [2, 2, 0] {
        let letter = DeadLetter::outbox_since_0_2624().status(status).at("-2h");
        db.insert(letter.column("stream_id", Value::Null)).await;
    }
    let groups = Whizbang::new(&db).args(["dlq", "groups"]);

    groups
        .run()
        .assert_stderr_contains("replay the transient ones");
    let narrow = groups.spawn_on_terminal_with_size(24, 80).finish();
    narrow.assert_stdout_contains("replay the transient ones");
}

#[suite::test(era(V0_4521))]
async fn a_label_has_no_number_from_a_mixed_group_that_is_not_broken_down(db: TestDatabase) {
    for error in ["Shop.LabelException: none", "Shop.StockException: none"] {
        // A transport exception is transient, and a validation error is not.
        for reason in [2, 2, 4] {
            let letter = DeadLetter::outbox_since_0_2624().needs_decision().at("-2h");
            let letter = letter.reason(reason).error(error);
            db.insert(letter.column("stream_id", Value::Null)).await;
        }
    }

    let groups = Whizbang::new(&db).args(["dlq", "groups"]).run();

    groups.assert_stderr_contains("replay the transient ones");
}

#[suite::test(era(V0_4521))]
async fn the_hold_of_a_mixed_group_selects_only_what_needs_a_fix(db: TestDatabase) {
    let letter = || {
        let letter = DeadLetter::outbox_since_0_2624().at("-2h");
        let letter = letter.error("Shop.LabelException: none");
        letter.column("stream_id", Value::Null)
    };
    db.insert(Row::live_instance()).await;
    // The service will retry the transport exception, but not the validation errors.
    db.insert(letter().reason(2)).await;
    for _ in 0..2 {
        db.insert(letter().reason(4).needs_decision()).await;
    }

    let groups = Whizbang::new(&db).args(["dlq", "groups"]).run();

    groups.assert_stderr_contains("--cause needs-a-fix --status undecided");
}

#[suite::test(era(V0_4521))]
async fn the_hold_of_a_large_group_is_suggested_with_the_limit_that_a_script_needs(
    db: TestDatabase,
) {
    for _ in 0..101 {
        let letter = DeadLetter::outbox_since_0_2624().needs_decision().at("-2h");
        db.insert(letter.error("System.NullReferenceException: no order"))
            .await;
    }

    let groups = Whizbang::new(&db).args(["dlq", "groups"]).run();

    groups.assert_stderr_contains("--status needs-decision --max-items 101");
}
