//! Each thing has the same number on every screen, and a role that can't read something is told so.

use regex_lite::Regex;
use serde_json::json;
use sqlx::Executor;

use super::Demo;
use crate::support::command::{Output, Whizbang};

fn start() -> Demo {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    demo
}

fn run(demo: &Demo, line: &str) -> Output {
    demo.run_on_profile(&Vec::from_iter(line.split(' ')))
}

fn text_of(output: &Output) -> String {
    format!("{}{}", output.stdout, output.stderr)
}

/// The numbers that stand where `pattern` has a `#`.
#[track_caller]
fn numbers(text: &str, pattern: &str) -> Vec<u64> {
    let regex = Regex::new(&regex_lite::escape(pattern).replace("\\#", r"(\d+)")).unwrap();
    let found = regex
        .captures(text)
        .unwrap_or_else(|| panic!("{pattern} in {text}"));
    found
        .iter()
        .skip(1)
        .map(|number| number.unwrap().as_str().parse().unwrap())
        .collect()
}

#[suite::test(full)]
fn the_screens_repeat_the_numbers_of_the_overview() {
    let demo = start();
    let screen = |line: &str| text_of(&run(&demo, line));
    let overview = screen("overview");

    for (in_overview, command, in_screen) in [
        ("# dead letters need", "dlq groups", "# dead letters need"),
        ("# dead letters need", "dlq list", "# need a decision"),
        (
            "# streams are stuck",
            "stream blocked",
            "# streams are stuck",
        ),
        (
            "# messages keep failing",
            "poison list",
            "# messages have used up",
        ),
        (
            "# compensations failed",
            "saga stuck",
            "# failed compensations",
        ),
        ("# other sagas", "saga stuck", "# others"),
        (
            "backlog is # messages",
            "backlog",
            "# messages are in the backlog",
        ),
    ] {
        assert_eq!(
            numbers(&overview, in_overview),
            numbers(&screen(command), in_screen),
            "{command}"
        );
    }

    let assert_adds_up = |numbers: &[u64]| assert_eq!(numbers[0], numbers[1..].iter().sum::<u64>());
    assert_adds_up(&numbers(
        &overview,
        "# messages (outbox #, inbox #, projections #)",
    ));
    assert_adds_up(&numbers(
        &screen("saga stuck"),
        "# sagas are stuck (# failed compensations and #",
    ));

    let backlog = screen("backlog");
    let parts = [
        "# messages are in",
        "#  due",
        "#  leased by",
        "#  failed and",
        "#  scheduled for",
    ];
    assert_adds_up(&parts.map(|pattern| numbers(&backlog, pattern)[0]));

    // The others are built in.
    assert!(
        numbers(&overview, "# configured invariants have never")
            < numbers(&screen("invariant check"), "of # invariants are violated")
    );
}

#[suite::test(full)]
fn the_list_of_findings_counts_those_about_deadlines_separately() {
    let demo = start();
    run(&demo, "reconcile checkout");
    let screen = |line: &str| text_of(&run(&demo, line));

    let list = screen("finding list --state open");
    let number = |pattern| numbers(&list, pattern)[0];
    let without_overdue = number("# findings are open") - number("# only say that");

    let check = screen("check invariants");
    assert_eq!(numbers(&check, "# open findings"), [without_overdue]);
}

#[suite::test(full)]
fn check_says_that_reconcile_has_checked_only_some_invariants() {
    let demo = start();
    run(&demo, "reconcile checkout");
    let check = text_of(&run(&demo, "check"));
    assert!(check.contains("and the others never"), "{check}");

    run(&demo, "invariant check");
    let check = text_of(&run(&demo, "check"));
    assert!(check.contains(", invariants were last checked"), "{check}");
}

#[suite::test(full)]
fn the_list_of_findings_leads_to_a_critical_one_that_the_overview_counts() {
    let demo = start();
    run(&demo, "reconcile checkout");

    let list = run(&demo, "finding list --state open");
    let suggested = run(
        &demo,
        &format!(
            "{} -o json",
            list.next_steps()[0].replace(" --profile demo", "")
        ),
    );

    // The newest findings are about deadlines, and are followed by some warnings.
    let finding = &suggested.json()["data"][0];
    let by_hand = [json!("captured-twice"), json!("shipped-without-paid")];
    assert!(by_hand.contains(&finding["invariant"]), "{finding}");
}

#[suite::test(full)]
fn check_links_to_the_stuck_sagas_that_it_counts() {
    let demo = start();

    let check = text_of(&run(&demo, "check stuck-sagas"));
    assert!(check.contains("saga stuck --source configured"), "{check}");

    let list = text_of(&run(&demo, "saga stuck --source configured"));
    let pattern = "# sagas are stuck";
    assert_eq!(numbers(&check, pattern), numbers(&list, pattern));
}

#[suite::test(full)]
fn a_message_that_a_repair_holds_has_not_failed_again() {
    let demo = start();
    let replay = "replay --type CapturePayment --error-contains ServiceBusy --allow-unknown-order \
                  --reason r --yes -o json";
    let replayed = run(&demo, replay).expect_status(0).json();
    let operation = replayed["summary"]["operation_id"].as_str().unwrap();

    let saga = run(&demo, "saga show 8c35bd97 -o ids").stdout;
    let compensate = format!("saga compensate {} --again --reason r --yes", saga.trim());
    run(&demo, &compensate).expect_status(0);

    let outcomes = text_of(&run(
        &demo,
        &format!("operation show {operation} --outcomes"),
    ));
    assert!(
        outcomes.contains("1 put on hold by the repair of a saga"),
        "{outcomes}"
    );
    assert!(!outcomes.contains("failed again"), "{outcomes}");
}

#[suite::test(full)]
fn a_compensation_says_what_it_cancels_and_what_must_not_run_afterwards() {
    let demo = start();
    let hold = "dlq hold --cause transient --status undecided --max-items 999 --reason r --yes";
    run(&demo, hold);
    let preview = text_of(&run(&demo, "saga compensate 8c35bd97 --dry-run"));
    assert!(preview.contains("could still finish"), "{preview}");
    run(&demo, "undo --max-items 999 --reason r --yes").expect_status(0);

    // The undo has released the saga's dead letter.
    let program = demo.command(&["--profile", "demo", "saga", "compensate", "8c35bd97"]);
    let mut repair = program.args(["--again"]).spawn_on_terminal();
    repair.expect("The saga's CapturePayment");
    repair.expect("Reason");
    repair.send_line("r");
    repair.expect("[y/N]");
    repair.send_line("y");
    repair.finish().expect_status(0);

    let held = run(
        &demo,
        "dlq list --status on-hold --type CapturePayment -o ids",
    )
    .stdout;
    let shown = run(&demo, &format!("dlq show {}", held.trim()));
    shown.assert_stdout_contains("Don't replay, because the saga was compensated");
    assert!(
        shown.next_steps()[1].starts_with("dlq give-up"),
        "{shown:?}"
    );

    let traced = run(&demo, &format!("message show {}", held.trim()));
    assert!(!traced.stderr.contains("whizbang replay"), "{traced:?}");

    let replay = format!(
        "replay {} --include-closed-sagas --allow-unknown-order --dry-run",
        held.trim()
    );
    assert!(text_of(&run(&demo, &replay)).contains("could repeat a refund"));
}

#[suite::test(full)]
fn a_finding_whose_message_was_changed_suggests_another_check() {
    let demo = start();
    run(&demo, "invariant check").expect_status(1);
    let finding = run(
        &demo,
        "finding list --invariant stream-blocked-for-ever -o ids",
    )
    .stdout;
    let show = format!("finding show {}", finding.trim());

    let explain = run(&demo, &show).next_steps()[0].replace(" --profile demo", "");
    let message = explain.strip_prefix("stream blocked ").unwrap();
    run(&demo, &format!("promote {message} --reason r --yes")).expect_status(0);

    assert_eq!(
        run(&demo, &show).next_steps(),
        ["invariant check --profile demo"]
    );
}

#[suite::test(full)]
async fn a_missing_grant_is_one_problem_and_hides_nothing_silently() {
    let demo = start();
    let roles = "CREATE ROLE nobody LOGIN; CREATE ROLE reader LOGIN;
                 GRANT USAGE ON SCHEMA orders TO reader;
                 GRANT SELECT ON ALL TABLES IN SCHEMA orders TO reader";
    demo.connect().await.execute(roles).await.unwrap();

    let config = std::fs::read_to_string(demo.0.path().join("config.toml")).unwrap();
    let run_as = |role: &str, line: &str| {
        let config = config
            .replace("profile.demo", "profile.shop")
            .replace("user=postgres", &format!("user={role}"));
        Whizbang::without_database()
            .config(&config)
            .args(["--profile", "shop"])
            .args(line.split(' '))
            .run()
    };

    for role in ["reader", "nobody"] {
        run_as(role, "doctor").assert_stdout_contains("Found 1 problem.");
        for line in ["audit show 183af034", "operation show 183af034"] {
            run_as(role, line).assert_stderr_contains("not allowed");
        }
    }

    let overview = run_as("reader", "overview").stdout;
    assert_eq!(
        overview.matches("lacked permission").count(),
        1,
        "{overview}"
    );
    assert!(overview.contains("11 other sagas are stuck"), "{overview}");

    let saga = run_as("reader", "saga show 2000e4d7").expect_status(0);
    saga.assert_stderr_contains("can't read the audit log");

    let requeued = run(
        &demo,
        "dlq list --status requeued --columns dead_letter_id,replaced_by -o csv",
    )
    .stdout;
    let replaced = requeued
        .lines()
        .skip(1)
        .find(|line| !line.trim().ends_with(','));
    let (replaced, _) = replaced.unwrap().split_once(',').unwrap();
    run_as("reader", &format!("dlq show {replaced}")).expect_status(0);
}

#[suite::test(full)]
fn the_screens_respect_what_was_decided_before() {
    const UNATTENDED: &str = "--max-items 400 --yes --reason test";

    let demo = start();
    let on_terminal = |line: &str| {
        let command = demo.command(&Vec::from_iter(line.split(' ')));
        let command = command.env("WHIZBANG_PROFILE", "demo");
        command.run_on_terminal().expect_status(0)
    };

    let allowed = on_terminal("replay --group 60eb09a6 --allow-unknown-order --dry-run");
    assert!(!allowed.stdout.contains("in order"), "{allowed:#?}");

    // The second replay hands two messages to the service, and a hold must not cancel that.
    for selection in ["--group 60eb09a6", "--cause transient"] {
        run(&demo, "demo work").expect_status(0);
        let replay = format!("replay {selection} {UNATTENDED}");
        run(&demo, &replay).expect_status(3);
    }
    assert_eq!(
        on_terminal("dlq groups").next_steps()[0],
        "dlq hold --status needs-decision"
    );

    // The findings about stuck sagas aren't counted again, and the refunds on hold stay red.
    let hold = format!("dlq hold --status needs-decision {UNATTENDED}");
    run(&demo, &hold).expect_status(0);
    run(&demo, "reconcile checkout --reason test");
    let overview = text_of(&run(&demo, "overview"));
    let open = text_of(&run(&demo, "finding list --state open"));
    let counts = numbers(&overview, "# other findings are open (# in all)");
    let listed = numbers(&open, "# findings are open")[0];
    let overdue = numbers(&open, "# only say that a saga is overdue")[0];
    assert!(counts[0] < counts[1], "{overview}");
    assert_eq!(counts[1], listed - overdue, "{overview}{open}");
    assert!(overview.contains("● 2 compensations failed"), "{overview}");

    let library_saga = on_terminal("saga show 1702ddf6");
    let replay = "replay 456473fd --allow-unknown-order --follow";
    assert_eq!(library_saga.next_steps(), [replay]);
}
