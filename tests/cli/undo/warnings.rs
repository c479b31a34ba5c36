//! Warnings of an undo, such as about effects that stay.

use uuid::Uuid;

use super::{BODY, OVERRIDES, run_change, run_change_with_stdin, undo};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_warning_about_a_row_does_not_prevent_its_undo(db: TestDatabase) {
    let mut screens = Screens::new();
    let schedule = db.insert(Row::schedule(1)).await;
    let row_at_cap = || Row::outbox().attempts(12).failed("no");
    let steps: [(Row, &[&str]); 5] = [
        (row_at_cap(), &["park"]),
        (row_at_cap(), &["promote", "--generation", "1"]),
        (Row::outbox().occurrence_of(schedule, 1), &["park"]),
        (
            Row::outbox().occurrence_of(schedule, 1),
            &["promote", "--generation", "1"],
        ),
        (Row::inbox().parked(), &["unpark", "--include-postponed"]),
    ];

    for (row, verb) in steps {
        let id = db.insert(row).await.to_string();
        let before = db.checksum_wh_tables().await;
        let operation = run_change(&db, &[verb, &[&id]].concat());
        let flags: &[&str] = if verb[0] == "promote" {
            &["--allow-unknown-order"]
        } else {
            &[]
        };
        let plan = [
            "operation",
            "undo",
            &operation,
            "--dry-run",
            "--reason",
            "r",
            "-o",
            "json",
        ];
        let plan = Whizbang::new(&db)
            .args(plan)
            .args(flags)
            .run()
            .expect_status(0);
        screens.add(&plan);

        undo(&db, &operation, flags).expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before, "{verb:?}");
    }

    let id = db.insert(row_at_cap()).await.to_string();
    let operation = run_change(&db, &["park", &id]);
    undo(&db, &operation, &["--reset-attempts"]).expect_status(0);
    let attempts_sql = format!("SELECT attempts FROM wh_outbox WHERE message_id = '{id}'");
    assert_eq!(db.scalar::<i32>(&attempts_sql).await, 0);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn an_event_that_the_service_added_stays_and_that_is_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    let plan = |operation: &str| {
        let plan = ["undo", operation, "--dry-run", "--reason", "r"];
        Whizbang::new(&db).args(plan).run().expect_status(0)
    };
    let stream = Uuid::now_v7();
    let event = || {
        DeadLetter::outbox_since_0_2624()
            .stream(stream)
            .at("-1h")
            .reason(23)
    };
    let replayed = db.insert(event()).await.to_string();
    let edited = db.insert(event()).await.to_string();
    let stored = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(stored).at("-2h"))
        .await;

    let kept = db
        .insert(event().source(stored).reason(5))
        .await
        .to_string();
    let operation = run_change(&db, &[&["replay", &kept], &OVERRIDES[..]].concat());
    screens.add_stderr(&plan(&operation));

    undo(&db, &operation, &[]).expect_status(0);
    let events_sql = "SELECT count(*) FROM wh_event_store";
    for (words, count) in [
        (&["replay", &replayed][..], 2),
        (&["dlq", "edit", &edited, "--body", "-"], 3),
    ] {
        let operation = run_change_with_stdin(&db, &[words, &OVERRIDES[..]].concat(), BODY);
        let preview = plan(&operation);
        screens.add_part(
            &preview,
            &format!("stderr for `{}`", words.join(" ")),
            &preview.stderr,
        );

        undo(&db, &operation, &[]).expect_status(0);
        assert_eq!(db.scalar::<i64>(events_sql).await, count, "{words:?}");
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_requested_rewind_stays_and_that_is_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    for (version, later) in [(1, true), (3, false)] {
        let stream = Uuid::now_v7();
        let event = Uuid::now_v7();
        let last = Uuid::now_v7();
        db.insert(Row::stored_event(stream, version).id(event))
            .await;
        db.insert(Row::stored_event(stream, version + 1).id(last))
            .await;
        db.insert(Row::cursor(stream, later.then_some(last))).await;

        let letter = db
            .insert(DeadLetter::perspective().stream(stream).event(event))
            .await
            .to_string();
        let operation = run_change(&db, &[&["replay", &letter], &OVERRIDES[..]].concat());

        let undone = undo(&db, &operation, &[]).expect_status(0);

        screens.add_field(&undone, "/summary/warnings");
    }
}
