//! A row with an unreadable value is refused without affecting the other rows of a change.

use serde_json::json;
use uuid::Uuid;

use super::{first_item, item_codes, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Makes a row unreadable by storing NULL in a column that is NOT NULL in every schema.
async fn set_to_null(db: &TestDatabase, table: &str, column: &str, key: &str, id: Uuid) {
    db.execute(&format!(
        "ALTER TABLE {table} ALTER {column} DROP NOT NULL; \
         UPDATE {table} SET {column} = NULL WHERE {key} = '{id}'"
    ))
    .await;
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_work_row_that_cannot_be_read_is_refused_alone(db: TestDatabase) {
    for table in WorkTable::ALL {
        let stream = Uuid::now_v7();
        let odd = db.insert(table.row().stream(stream).at("-9m")).await;
        let column = if table == WorkTable::Inbox {
            "received_at"
        } else {
            "status"
        };
        set_to_null(&db, table.name(), column, table.key_column(), odd).await;

        let verbs: [&[&str]; 4] = [
            &["park", "--accept-deletion"],
            &["unpark", "--include-postponed"],
            &["retry"],
            &["promote", "--generation", "g"],
        ];

        for verb in verbs {
            // A readable row is changed even if it is in the same stream as the unreadable one.
            let mut good = table.row().stream(stream).at("-8m");
            if verb[0] == "unpark" {
                good = good.parked();
            }
            let good = db.insert(good).await;

            let named = [text(odd), text(good)];
            let words = [verb, &[&named[0], &named[1]]].concat();
            let dry_run = run_change(&db, 0, &[&words[..], &["--dry-run"]].concat());
            assert_eq!(
                item_codes(&dry_run),
                [json!("unreadable"), json!(null)],
                "{table:?} {verb:?}"
            );

            let done = run_change(&db, 3, &words);
            assert_eq!(
                item_codes(&done),
                [json!("unreadable"), json!(null)],
                "{table:?} {verb:?}"
            );
        }

        let left: i64 = db
            .scalar(&format!(
                "SELECT count(*) FROM {} WHERE {} = '{odd}'",
                table.name(),
                table.key_column()
            ))
            .await;
        assert_eq!(left, 1);
    }
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dead_letter_that_cannot_be_read_is_refused_alone(db: TestDatabase) {
    let mut screens = Screens::new();
    let verbs: [&[&str]; 5] = [
        &["dlq", "hold"],
        &["dlq", "unhold", "--allow-unknown-order", "--allow-lossy"],
        &[
            "dlq",
            "retry-by-service",
            "--allow-unknown-order",
            "--allow-lossy",
        ],
        &["replay", "--allow-out-of-order"],
        &["dlq", "give-up"],
    ];

    // This id makes the message the last of its stream, so that it holds back no other.
    let source = Uuid::from_u128(0x0fff_ffff_ffff_7000_8000_0000_0000_0000);
    let stream = Uuid::now_v7();
    let odd = db
        .insert(DeadLetter::outbox().source(source).stream(stream))
        .await;
    set_to_null(
        &db,
        "wh_dead_letters",
        "failure_reason",
        "dead_letter_id",
        odd,
    )
    .await;

    for verb in verbs {
        let status = if verb[1] == "unhold" { 2 } else { 0 };
        let good = db
            .insert(DeadLetter::outbox().stream(stream).status(status))
            .await;

        for named in [odd, source] {
            let named = [text(named), text(good)];
            let words = [verb, &[&named[0], &named[1], "--dry-run"]].concat();
            assert_eq!(
                item_codes(&run_change(&db, 0, &words)),
                [json!("unreadable"), json!(null)],
                "{verb:?}"
            );
        }

        let done = run_change(&db, 3, &[verb, &[&text(odd), &text(good)]].concat());
        assert_eq!(
            item_codes(&done),
            [json!("unreadable"), json!(null)],
            "{verb:?}"
        );

        let item = first_item(&done);
        assert_eq!(
            (&item["dead_letter_id"], &item["message_id"]),
            (&json!(odd), &json!(source))
        );

        db.execute(&format!(
            "DELETE FROM wh_dead_letters WHERE dead_letter_id = '{good}'"
        ))
        .await;
    }

    let note = run_change(&db, 6, &["dlq", "note", &text(odd), "seen"]);
    assert_eq!(item_codes(&note), [json!("unreadable")]);

    let unchanged: i64 = db
        .scalar(
            "SELECT count(*) FROM wh_dead_letters \
             WHERE failure_reason IS NULL AND recovery_status = 0",
        )
        .await;
    assert_eq!(unchanged, 1);

    let park = Whizbang::new(&db)
        .args(["park", &text(odd), "--reason", "r", "--yes"])
        .run()
        .expect_status(6);
    screens.add(&park);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_bulk_operation_continues_past_an_unreadable_row(db: TestDatabase) {
    let mut letters = Vec::new();
    for _ in 0..5 {
        letters.push(db.insert(DeadLetter::inbox()).await);
    }

    set_to_null(
        &db,
        "wh_dead_letters",
        "attempts_when_dlq",
        "dead_letter_id",
        letters[2],
    )
    .await;

    let args = ["dlq", "hold", "--table", "inbox", "--all", "--chunk", "2"];
    let summary = run_change(&db, 3, &args).json()["summary"].clone();
    assert_eq!(
        (&summary["done"], &summary["skipped"]),
        (&json!(4), &json!(1)),
        "{summary}"
    );

    let code: String = db
        .scalar("SELECT code FROM whizbang_operator.items WHERE result = 'skipped'")
        .await;
    assert_eq!(code, "unreadable");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_that_may_run_from_an_unreadable_dead_letter_is_not_released(db: TestDatabase) {
    let source = Uuid::now_v7();
    let odd = db
        .insert(DeadLetter::outbox().source(source).at("-2h"))
        .await;
    let readable = db
        .insert(
            DeadLetter::outbox()
                .source(source)
                .at("-1h")
                .needs_decision(),
        )
        .await;

    set_to_null(
        &db,
        "wh_dead_letters",
        "recovery_status",
        "dead_letter_id",
        odd,
    )
    .await;

    for verb in [
        &["replay"][..],
        &["dlq", "unhold"],
        &["dlq", "retry-by-service"],
    ] {
        let refused = first_item(&run_change(&db, 6, &[verb, &[&text(readable)]].concat()));
        assert_eq!(refused["code"], "unreadable", "{verb:?}: {refused}");
        assert!(
            refused["message"].as_str().unwrap().contains(&text(odd)),
            "{refused}"
        );
    }

    let held = first_item(&run_change(&db, 0, &["dlq", "give-up", &text(readable)]));
    assert!(held["warnings"].to_string().contains(&text(odd)), "{held}");
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_with_an_extreme_timestamp_is_changed_normally(db: TestDatabase) {
    db.insert(Row::unrelated_stored_event()).await;
    for at in ["294276-12-31T23:59:59.999999Z", "-infinity", "infinity"] {
        for table in WorkTable::ALL {
            let row = table
                .row()
                .stream(Uuid::now_v7())
                .column(creation_time_column(table), at);
            let id = text(db.insert(row).await);
            for words in [
                &["park", &id, "--accept-deletion"][..],
                &["unpark", &id],
                &["promote", &id, "--generation", "g"],
            ] {
                run_change(&db, 0, words);
            }
        }

        for table in [WorkTable::Outbox, WorkTable::Inbox] {
            let letter = table
                .dead_letter()
                .stream(Uuid::now_v7())
                .column("dead_lettered_at", at);
            let letter = text(db.insert(letter.column("next_recovery_at", at)).await);
            run_change(&db, 0, &["dlq", "hold", &letter]);
            let overrides = ["--allow-unknown-order", "--allow-lossy"];
            run_change(
                &db,
                0,
                &[&["dlq", "unhold", &letter][..], &overrides].concat(),
            );
            run_change(&db, 0, &["replay", &letter, "--allow-out-of-order"]);
        }
    }
}

/// The column that says when a row was stored.
fn creation_time_column(table: WorkTable) -> &'static str {
    if table == WorkTable::Inbox {
        "received_at"
    } else {
        "created_at"
    }
}
