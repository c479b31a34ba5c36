//! `-o markdown`, the handover in `report`, and the recipe for trying a fix on staging.

use crate::demo::Demo;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[tokio::test]
async fn reports_are_tables_in_which_text_stays_text() {
    let db = TestDatabase::new(Era::EPlus).await;
    let id = db
        .insert(DeadLetter::outbox().error("a | b <img src=x> @everyone\n   at Shop.Run()"))
        .await
        .to_string();

    let run = |args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["-o", "markdown"])
            .run()
            .stdout
    };
    assert_eq!(
        run(&["dlq", "list", "--columns", "dead_letter_id,error"]),
        format!(
            "| Dead letter ID | Error |\n| --- | --- |\n\
             | `{id}` | a \\| b \\<img src=x\\> `@everyone` |\n"
        )
    );
    assert!(
        run(&["dlq", "show", &id])
            .contains("```\na | b <img src=x> @everyone\n   at Shop.Run()\n```")
    );
    assert_eq!(run(&["poison", "list"]), "No poison candidates found.\n");

    for args in [
        &["overview"][..],
        &["check"],
        &["doctor"],
        &["dlq", "groups"],
        &["message", "show", &id],
        &["replay", &id, "--dry-run"],
    ] {
        assert!(run(args).contains("\n| ---"), "{args:?}: {}", run(args));
    }
}

#[tokio::test]
async fn the_report_opens_with_what_is_open_and_on_hold() {
    let db = TestDatabase::new(Era::EPlus).await;
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    db.insert(DeadLetter::outbox()).await;

    let parked = db.insert(Row::outbox()).await.to_string();
    let unparked = db.insert(Row::outbox()).await.to_string();
    let change = |actor: &str, args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["--yes", "--actor", actor])
            .run()
            .expect_status(0)
    };

    change(
        "ann",
        &[
            "dlq",
            "hold",
            "--all",
            "--chunk",
            "1",
            "--reason",
            "wait for the fix",
        ],
    );

    change("bob", &["dlq", "note", &letter, "seen", "--reason", "seen"]);
    change(
        "bob",
        &["park", &parked, &unparked, "--reason", "ask finance"],
    );
    change(
        "bob",
        &["unpark", &unparked, "--reason", "this one is fine"],
    );

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("handover.MD");
    Whizbang::new(&db)
        .args(["report", "--to"])
        .args([&file])
        .run()
        .expect_status(0);

    let text = std::fs::read_to_string(file).unwrap();
    let sections: Vec<&str> = text
        .lines()
        .filter_map(|line| line.strip_prefix("## "))
        .collect();
    assert_eq!(
        sections[..3],
        ["Needs attention", "On hold", "Actions taken"]
    );

    for parts in [
        ["| 2 held dead letters | ann |", "| wait for the fix |"],
        ["| 1 parked message | bob |", "| ask finance |"],
    ] {
        assert!(
            text.lines()
                .any(|line| parts.iter().all(|part| line.contains(part))),
            "{parts:?} in {text}"
        );
    }
}

/// Runs the commands of docs/many.md as they are written, between two demos.
#[test]
fn dead_letters_can_be_tried_on_staging() {
    let production = Demo::new();
    let staging = Demo::new();
    let (_, recipe) = include_str!("../../../docs/many.md")
        .split_once("## Will the fix work?")
        .unwrap();
    let commands: Vec<&str> = recipe
        .lines()
        .filter_map(|line| line.strip_prefix("whizbang --profile "))
        .collect();
    let file = production.0.path().join("letters.ndjson");
    let run = |demo: &Demo, line: &str| {
        let words = shlex::split(&line.replace("letters.ndjson", file.to_str().unwrap())).unwrap();
        demo.command(&["--profile", "demo"])
            .args(&words[1..])
            .spawn()
    };

    for demo in [&production, &staging] {
        demo.run(&["demo", "start"]).expect_status(0);
    }
    let [export, import, replay] = commands[..] else {
        panic!("{commands:?}")
    };

    run(&production, export).wait().expect_status(0);
    run(&staging, import).wait().expect_status(0);
    let try_build = |line: &str| {
        let mut replay = run(&staging, line);
        while replay.is_running() {
            staging.run(&["demo", "work"]).expect_status(0);
        }
        replay.wait()
    };
    let output = try_build(replay).expect_status(3);
    let verdict = regex_lite::Regex::new(r"\n[1-9]\d* of 2\d handled, \d+ failed again\n").unwrap();
    assert!(
        verdict.is_match(&output.stderr) && !output.stderr.contains("held by an operator"),
        "{}",
        output.stderr
    );
    assert!(output.stdout.contains("JsonException"), "{}", output.stdout);

    // Those that failed again stay in their queue until they run out of attempts.
    let promote = [
        "promote",
        "--error-contains",
        "JsonException",
        "--max-items",
        "100",
        "--reason",
        "r",
        "--yes",
    ];

    staging
        .command(&["--profile", "demo"])
        .args(promote)
        .run()
        .expect_status(0);

    let second = try_build(&replay.replace("@letters.ndjson", "--again --since 1m"));
    assert!(
        second.stdout.contains("JsonException") && second.stderr.contains("failed again"),
        "{second:#?}"
    );
}
