//! `-o markdown`, and the handover in `report`.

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

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("handover.MD");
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
