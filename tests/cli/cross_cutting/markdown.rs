//! `-o markdown`, and the handover in `report`.

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test]
async fn reports_are_tables_in_which_text_stays_text() {
    let db = TestDatabase::new(Era::StandAlone).await;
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

#[suite::test]
async fn the_report_opens_with_what_is_open_and_on_hold() {
    let db = TestDatabase::new(Era::StandAlone).await;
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
        ["| 2 dead letters on hold | ann |", "| wait for the fix |"],
        ["| 1 parked message | bob |", "| ask finance |"],
    ] {
        assert!(
            text.lines()
                .any(|line| parts.iter().all(|part| line.contains(part))),
            "{parts:?} in {text}"
        );
    }
}

#[suite::test]
async fn names_from_the_database_stay_text_in_a_message_report() {
    const NAME: &str = "X ![i](x.png) <b>y</b> @team \u{1b}[31m\n\n# heading";
    const ESCAPED: &str = r"X !\[i\](x.png) \<b\>y\</b\> `@team` \\u{1b}\[31m\\n\\n\# heading";

    let db = TestDatabase::new(Era::StandAlone).await;
    let letter = DeadLetter::outbox().message_type(NAME).generation(NAME);
    let projection = Row::perspective_event().perspective(NAME).failed("boom");

    for (row, prefixes) in [
        (letter, &["- type: ", "- generation: "][..]),
        (projection, &["**Error (projection "]),
    ] {
        let id = db.insert(row).await.to_string();
        let output = Whizbang::new(&db)
            .args(["message", "report", &id])
            .run()
            .expect_status(0);

        for prefix in prefixes {
            output.assert_stdout_contains(&format!("{prefix}{ESCAPED}"));
        }
        assert!(!output.stdout.contains('\u{1b}'), "{}", output.stdout);
    }
}

#[suite::test]
async fn generic_types_keep_their_backticks() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db
        .insert(DeadLetter::outbox().message_type("Shop.Batch`1[[Shop.Page`1[[Shop.Item]]]]"))
        .await
        .to_string();

    for args in [
        &["dlq", "list", "--wide"][..],
        &["dlq", "show", &id],
        &["message", "report", &id],
    ] {
        Whizbang::new(&db)
            .args(args)
            .args(["-o", "markdown"])
            .run()
            .assert_stdout_contains(r"Shop.Batch\`1\[\[Shop.Page\`1");
    }
}
