//! The guards that all verbs on work rows share, and the flags that override them.

use serde_json::json;
use uuid::Uuid;

use super::{fetch_column, first_item, item_codes, long_lived_instance, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

/// Every verb, with flags that override all guards except the one under test.
const VERBS: [&[&str]; 5] = [
    &["promote", "--generation", "g"],
    &["park", "--accept-deletion"],
    &["unpark", "--reset-attempts", "--include-postponed"],
    &["retry", "--reset-attempts"],
    &["release-lease"],
];

fn command_line<'a>(verb: &[&'a str], id: &'a str, flags: &[&'a str]) -> Vec<&'a str> {
    [verb, &[id], flags].concat()
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn finished_rows_are_left_alone(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = text(db.insert(table.row().parked().processed("-1m")).await);
        let before = db.checksum_wh_tables().await;

        for verb in VERBS {
            let output = run_change(
                &db,
                6,
                &command_line(verb, &id, &["--steal", "--break-at-most-once"]),
            );
            assert_eq!(
                item_codes(&output),
                [json!("processed")],
                "{verb:?} {table:?}"
            );
        }

        assert_eq!(before, db.checksum_wh_tables().await);
    }
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn rows_of_a_live_instance_need_steal(db: TestDatabase) {
    let mut screens = Screens::new();
    let live = db.insert(long_lived_instance()).await;
    let gone = db.insert(Row::gone_instance()).await;

    for table in WorkTable::ALL {
        for verb in VERBS {
            let row = || {
                if verb[0] == "unpark" {
                    table.row().parked()
                } else {
                    table.row()
                }
            };
            let id = text(db.insert(row().leased_by(live, "5m")).await);
            let before = db.checksum_wh_tables().await;

            let output = run_change(&db, 6, &command_line(verb, &id, &["--break-at-most-once"]));
            assert_eq!(item_codes(&output), [json!("leased")], "{verb:?} {table:?}");
            assert_eq!(before, db.checksum_wh_tables().await);

            let output = run_change(&db, 0, &command_line(verb, &id, &["--steal"]));
            output.assert_stdout_contains(&text(live));
            screens.add_field(&output, "/data/0/warnings");
        }
    }

    // An infinite lease counts. The lease of a vanished instance does not.
    for verb in VERBS {
        let row = || {
            if verb[0] == "unpark" {
                Row::outbox().parked()
            } else {
                Row::outbox()
            }
        };
        let endless = text(db.insert(row().column("instance_id", text(live))).await);
        run_change(&db, 6, &command_line(verb, &endless, &[]));

        let id = text(db.insert(row().leased_by(gone, "5m")).await);
        run_change(&db, 0, &command_line(verb, &id, &[]));
    }
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn at_most_once_occurrences_need_their_own_flag(db: TestDatabase) {
    let schedule = db.insert(Row::schedule(1)).await;
    let gone = db.insert(Row::gone_instance()).await;
    let row = || {
        Row::outbox()
            .occurrence_of(schedule, 1)
            .parked()
            .leased_by(gone, "5m")
    };

    let verbs: [&[&str]; 4] = [
        &["unpark", "--reset-attempts", "--include-postponed"],
        &["retry", "--reset-attempts", "--include-postponed"],
        &["release-lease"],
        &[
            "promote",
            "--generation",
            "g",
            "--let-service-recover",
            "--include-postponed",
            "--allow-lossy",
        ],
    ];

    for verb in verbs {
        let id = text(db.insert(row()).await);
        let output = run_change(&db, 6, &command_line(verb, &id, &["--steal"]));
        assert_eq!(item_codes(&output), [json!("at-most-once")], "{verb:?}");
        assert!(
            first_item(&output)["message"]
                .as_str()
                .unwrap()
                .contains(&text(schedule))
        );

        run_change(&db, 0, &command_line(verb, &id, &["--break-at-most-once"]));
    }

    // The service may also write these keys in PascalCase, with the guarantee as a name.
    let words = json!({"ScheduleId": schedule, "DeliveryGuarantee": "AtMostOnce"});
    for table in [WorkTable::Outbox, WorkTable::Inbox] {
        let id = text(
            db.insert(table.row().metadata(words.clone()).parked())
                .await,
        );
        assert_eq!(
            item_codes(&run_change(&db, 6, &["retry", &id, "--include-postponed"])),
            [json!("at-most-once")],
            "{table:?}"
        );
    }

    // A promoted and held occurrence cannot run again. It could after a timed park, or once its
    // lease is released.
    let leased = Row::outbox()
        .occurrence_of(schedule, 1)
        .leased_by(gone, "5m");

    for row in [row(), leased] {
        let id = text(db.insert(row).await);
        assert_eq!(
            item_codes(&run_change(
                &db,
                6,
                &["park", &id, "--until", "+2h", "--include-postponed"]
            )),
            [json!("at-most-once")]
        );
    }

    let id = text(db.insert(row()).await);
    run_change(
        &db,
        0,
        &["promote", &id, "--generation", "g", "--include-postponed"],
    );
    let at_least_once = text(
        db.insert(Row::outbox().occurrence_of(schedule, 0).parked())
            .await,
    );
    run_change(&db, 0, &["retry", &at_least_once, "--include-postponed"]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_id_in_two_tables_needs_the_table(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox().processed("-1m")).await;
    db.insert(Row::inbox().id(id).processed("-1m")).await;

    for verb in VERBS {
        let output = run_change(&db, 6, &command_line(verb, &text(id), &[]));
        let item = first_item(&output);
        assert_eq!(item_codes(&output), [json!("ambiguous")]);

        // An objection to one of the two rows is attributed to neither.
        assert_eq!(
            (&item["table"], &item["message_id"]),
            (&json!(null), &json!(null)),
            "{verb:?}"
        );
        screens.add_field(&output, "/data/0/message");

        let output = run_change(&db, 6, &command_line(verb, &text(id), &["--expect", "1"]));
        screens.add_field(&output, "/data/0/message");
    }

    let id = db.insert(Row::outbox()).await;
    db.insert(Row::inbox().id(id)).await;
    run_change(
        &db,
        0,
        &[
            "promote",
            &text(id),
            "--generation",
            "g",
            "--table",
            "wh_inbox",
        ],
    );

    assert_eq!(
        fetch_column(&db, WorkTable::Outbox, id, "message_id").await,
        Some(text(id))
    );
    assert_eq!(
        db.scalar::<i64>(&format!(
            "SELECT count(*) FROM wh_inbox WHERE message_id = '{id}'"
        ))
        .await,
        0
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_refusal_that_no_flag_helps_names_none(db: TestDatabase) {
    let mut screens = Screens::new();
    let live = db.insert(long_lived_instance()).await;
    for table in WorkTable::ALL {
        let id = text(
            db.insert(table.row().attempts(12).failures(12).leased_by(live, "5m"))
                .await,
        );

        let output = run_change(&db, 6, &["unpark", &id]);

        let item = first_item(&output);
        assert_eq!(item["code"], "not-parked");
        assert!(
            !item["message"].as_str().unwrap().contains("--steal"),
            "{table:?}: {item}"
        );
        screens.add_field(&output, "/data/0/message");
    }

    let recovered = DeadLetter::inbox()
        .recovered()
        .column("recovered_at", "2026-11-01T00:00:00Z");
    let item = first_item(&run_change(
        &db,
        6,
        &["replay", &text(db.insert(recovered).await)],
    ));
    assert_eq!(item["code"], "recovered");
    assert!(!item["message"].as_str().unwrap().contains("--"), "{item}");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dead_letter_id_gets_the_right_command(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let letter = db.insert(DeadLetter::outbox().source(message)).await;

    for (verb, command) in [
        ("promote", "whizbang dlq show"),
        ("park", "whizbang dlq hold"),
        ("unpark", "whizbang dlq unhold"),
        ("retry", "whizbang dlq show"),
        ("release-lease", "whizbang dlq show"),
    ] {
        for id in [letter, message] {
            let output = run_change(&db, 6, &[verb, &text(id)]);
            assert_eq!(item_codes(&output), [json!("not-found")]);
            let refusal = first_item(&output)["message"].as_str().unwrap().to_owned();
            assert!(
                refusal.contains(&format!("{command} {letter}")),
                "{verb}: {refusal}"
            );
        }
    }

    db.execute("UPDATE wh_dead_letters SET recovered_at = now(), recovery_status = 3")
        .await;
    let output = run_change(&db, 6, &["retry", &text(message)]);
    screens.add_field(&output, "/data/0/message");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_refusal_changes_nothing_and_is_recorded(db: TestDatabase) {
    let id = db.insert(Row::outbox().processed("-1m")).await;
    let before = db.checksum_wh_tables().await;

    for verb in VERBS {
        run_change(&db, 6, &command_line(verb, &text(id), &[]));
    }

    assert_eq!(before, db.checksum_wh_tables().await);

    let records: (i64, i64) = sqlx::query_as(
        "SELECT count(*) FILTER (WHERE state = 'refused' AND skipped = 1), (SELECT count(*)
           FROM whizbang_operator.audit)
         FROM whizbang_operator.operations",
    )
    .fetch_one(&mut db.connect().await)
    .await
    .unwrap();
    assert_eq!(records, (5, 5));
}

#[suite::test(full, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dry_run_changes_nothing_and_names_the_flags(db: TestDatabase) {
    let mut screens = Screens::new();
    let live = db.insert(long_lived_instance()).await;

    for table in WorkTable::ALL {
        for verb in VERBS {
            // `park` refuses an already parked row regardless of flags.
            let row = if verb[0] == "park" {
                table.row()
            } else {
                table.row().parked()
            };
            let id = text(db.insert(row.leased_by(live, "5m")).await);
            let before = db.checksum_wh_tables().await;

            let words = command_line(verb, &id, &["--dry-run", "--reason", "test"]);
            let output = Whizbang::new(&db).args(words).run().expect_status(0);
            let stderr = &output.stderr;
            assert!(
                stderr.contains("--yes") && stderr.contains("--steal"),
                "{stderr}"
            );
            screens.add_stderr(&output);

            run_change(&db, 0, &command_line(verb, &id, &["--dry-run", "--steal"]));
            assert_eq!(before, db.checksum_wh_tables().await, "{verb:?}");
        }
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn unknown_ids_do_not_stop_the_rest(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await;
    let unknown = Uuid::now_v7();

    let output = run_change(&db, 3, &["park", &text(unknown), &text(id), &text(id)]);
    assert_eq!(item_codes(&output), [json!("not-found"), json!(null)]);
    screens.add_stderr(&output);

    let summary = output.json()["summary"].clone();
    assert_eq!(
        (&summary["matched"], &summary["done"], &summary["failed"]),
        (&json!(2), &json!(1), &json!(1))
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn approval_and_usage_come_first_and_leave_no_record(db: TestDatabase) {
    let id = text(db.insert(Row::outbox().processed("-1m")).await);
    for verb in VERBS {
        let output = Whizbang::new(&db)
            .args(command_line(verb, &id, &["--reason", "test"]))
            .run();
        output.expect_status(5);

        Whizbang::new(&db)
            .args(command_line(verb, &id, &["--yes"]))
            .run()
            .expect_status(2);
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(era(V0_1024))]
async fn a_reason_that_lost_its_quotes_is_refused(db: TestDatabase) {
    let id = text(db.insert(Row::outbox()).await);
    for verb in [
        &["park", &id][..],
        &["park", "--type", "Shop.*"],
        &["replay"],
        &["dlq", "hold", &id],
        &["finding", "resolve", "--evidence", "e", &id],
        &["undo"],
        &["undo", &id],
        &["operation", "apply", &id],
        &["stream", "park", &id],
    ] {
        let words = [verb, &["--reason", "customer", "called"]].concat();
        let refused = Whizbang::new(&db).args(words).run().expect_status(2);
        assert!(
            refused.stderr.contains("--reason 'customer called'"),
            "{verb:?}: {}",
            refused.stderr
        );
    }

    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(full)]
async fn a_row_that_waits_for_coalescing_keeps_its_schedule() {
    let mut screens = Screens::new();
    for era in [Era::V0_1024, Era::V0_2603] {
        let db = TestDatabase::new(era).await;
        let mut worker = Worker::start(&db).await;
        let gone = db.insert(Row::gone_instance()).await;
        let row = |when| {
            Row::outbox()
                .column("coalesce_group", "orders")
                .scheduled_in(when)
        };
        let waits = text(db.insert(row("10m").leased_by(gone, "5m")).await);
        let parked = text(db.insert(row("infinity")).await);
        let due = text(db.insert(row("-1m")).await);
        let before = db.checksum_wh_tables().await;

        let schedules: [&[&str]; 4] = [
            &["park"],
            &["park", "--until", "+1h"],
            &["retry", "--reset-attempts"],
            &["retry", "--at", "+1h"],
        ];

        for id in [&waits, &due] {
            for verb in schedules {
                let output = run_change(&db, 6, &command_line(verb, id, &[]));
                assert_eq!(item_codes(&output), [json!("coalescing")], "{verb:?}");
                screens.add_field(&output, "/data/0/message");
            }
        }

        assert_eq!(
            item_codes(&run_change(&db, 6, &["unpark", &parked])),
            [json!("coalescing")]
        );
        assert_eq!(before, db.checksum_wh_tables().await);

        // The stated reason is true: the row is not claimed, due or not.
        assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());

        for verb in [&["release-lease"][..], &["promote", "--generation", "g"]] {
            let output = run_change(&db, 0, &command_line(verb, &waits, &[]));
            screens.add_field(&output, "/data/0/warnings");
        }
    }
}

#[suite::test(era(V0_1024))]
async fn an_operation_records_only_the_table_that_the_operator_named(db: TestDatabase) {
    db.insert(Row::outbox()).await;
    db.insert(Row::perspective_event()).await;

    for words in [&["park"][..], &["unpark", "--table", "outbox"]] {
        Whizbang::new(&db)
            .args(words)
            .args(["--all", "--reason", "test", "--yes"])
            .run()
            .expect_status(0);
    }

    let tables: Vec<Option<String>> = db
        .scalar(
            "SELECT array_agg(parameters ->> 'table' ORDER BY action) \
             FROM whizbang_operator.operations WHERE action IN ('park', 'unpark')",
        )
        .await;
    assert_eq!(tables, [None, Some("outbox".to_owned())]);
}
