//! `undo` and `operation undo` restore every column, and skip rows that someone else has changed
//! since.

use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;
use crate::support::worker::Worker;
use crate::{on_era_e, on_every_era, on_every_era_and_e};

on_every_era_and_e!(
    an_undone_promote_leaves_every_table_as_it_was,
    an_undone_decision_leaves_every_table_as_it_was,
    an_undone_import_leaves_every_table_as_it_was,
    a_warning_about_a_row_does_not_prevent_its_undo,
    a_bare_undo_takes_the_last_change_of_the_same_actor,
    undo_stops_at_a_change_that_cannot_be_undone,
    an_undone_change_of_work_rows_leaves_every_table_as_it_was,
);
on_every_era_and_e!(always: an_undone_sweep_leaves_every_table_as_it_was);

on_every_era!(
    an_undone_edit_leaves_every_table_as_it_was,
    an_edit_or_import_that_changed_since_is_not_undone,
    a_dead_letter_that_the_service_deleted_is_recreated,
    rows_that_changed_since_are_skipped_and_reported,
    a_row_that_a_worker_touched_stays_in_its_table,
    an_undo_that_would_run_a_message_twice_is_refused,
    later_operations_ignore_an_undone_one,
    an_operation_is_undone_once,
    an_undo_is_planned_and_applied_later,
    a_killed_undo_resumes_where_it_stopped,
    what_cannot_be_undone_is_refused,
);
on_every_era!(always: an_undone_replay_leaves_every_table_as_it_was);

on_era_e!(
    an_event_that_the_service_added_stays_and_that_is_reported,
    a_requested_rewind_stays_and_that_is_reported,
);

/// Overrides the objections that arise only from the test setup.
const OVERRIDES: [&str; 4] = [
    "--allow-out-of-order",
    "--allow-lossy",
    "--assume-own",
    "--again",
];

fn program(db: &TestDatabase, args: &[&str]) -> Whizbang {
    let fixed = ["--reason", "it was the wrong one", "--yes", "-o", "json"];
    Whizbang::new(db).args(args.iter().copied()).args(fixed)
}

/// The tables of messages whose dead letters this program replays.
fn message_tables(db: &TestDatabase) -> impl Iterator<Item = WorkTable> {
    WorkTable::replayed(db.era()).filter(|&table| table != WorkTable::Perspective)
}

/// Makes the change and returns its operation id.
#[track_caller]
fn change(db: &TestDatabase, args: &[&str]) -> String {
    change_with(db, args, "")
}

/// As [`change`], with something on standard input.
#[track_caller]
fn change_with(db: &TestDatabase, args: &[&str], input: &str) -> String {
    let output = program(db, args).stdin(input).run().expect_status(0);
    output.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

fn undo(db: &TestDatabase, operation: &str, flags: &[&str]) -> Output {
    program(db, &[&["operation", "undo", operation], flags].concat()).run()
}

fn totals(output: &Output) -> [u64; 5] {
    let summary = output.json()["summary"].clone();
    ["matched", "done", "skipped", "failed", "pending"].map(|name| summary[name].as_u64().unwrap())
}

/// The code and the message of the first item.
fn skipped(output: &Output) -> (String, String) {
    let row = output.json()["data"][0].clone();
    let text = |name: &str| row[name].as_str().unwrap_or_default().to_owned();
    (text("code"), text("message"))
}

/// Asserts that a change has an effect, and that undoing it leaves no trace.
async fn assert_undo_restores(db: &TestDatabase, args: &[&str]) {
    assert_undo_restores_with(db, args, "").await;
}

async fn assert_undo_restores_with(db: &TestDatabase, args: &[&str], input: &str) {
    let before = db.checksum_wh_tables().await;
    let changed = program(db, args).stdin(input).run().expect_status(0);
    assert_ne!(
        db.checksum_wh_tables().await,
        before,
        "{args:?} changed nothing"
    );

    program(db, &changed.undo_command()).run().expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, before, "{args:?}");

    // A second undo skips everything, even with the flags that the first one needed.
    let operation = changed.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let flags = [
        "--keep-attempts",
        "--accept-deletion",
        "--break-at-most-once",
    ];
    let again = undo(db, &operation, &flags).expect_status(6);
    assert_eq!(skipped(&again).0, "already-undone", "{args:?}");
    assert_eq!(db.checksum_wh_tables().await, before, "{args:?}");

    Whizbang::new(db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

async fn an_undone_change_of_work_rows_leaves_every_table_as_it_was(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    let steps: [&[&str]; 6] = [
        &["park"],
        &["park", "--until", "+2h"],
        &["unpark", "--keep-attempts"],
        &["retry", "--keep-attempts"],
        &["retry", "--at", "+3h", "--reset-attempts"],
        &["release"],
    ];

    for table in WorkTable::ALL {
        let row = || table.row().attempts(12).failures(11).failed("no");
        for step in steps {
            let id = match step[0] {
                "unpark" => db.insert(row().parked()).await,
                "release" => db.insert(row().leased_by(gone, "-5m")).await,
                _ => {
                    db.insert(row().scheduled_in("4m").leased_by(gone, "-5m"))
                        .await
                }
            };

            let accept: &[&str] = if ["park", "unpark", "retry"].contains(&step[0]) {
                &["--accept-deletion"]
            } else {
                &[]
            };

            let past_cap = step[0] == "park" && table == WorkTable::Inbox;
            let reset: &[&str] = if past_cap { &["--reset-attempts"] } else { &[] };
            assert_undo_restores(&db, &[step, accept, reset, &[&id.to_string()]].concat()).await;
        }
    }

    if db.era() >= Era::D {
        let stateless = db
            .insert(Row::inbox().at("-8d").without_state())
            .await
            .to_string();
        assert_undo_restores(&db, &["retry", &stateless]).await;
    }
}

async fn an_undone_promote_leaves_every_table_as_it_was(db: TestDatabase) {
    let message = db.insert(Row::inbox()).await;
    db.insert(Row::deduplication(message, 3)).await;
    for table in WorkTable::ALL {
        for row in [
            table
                .row()
                .attempts(12)
                .failures(11)
                .failed("no")
                .scheduled_in("4m")
                .at("-20h"),
            table.row().parked(),
            table.row(),
        ] {
            let id = db.insert(row).await.to_string();
            for fate in [None, Some("--give-up"), Some("--let-service-recover")] {
                let mut words = vec!["promote", "--generation", "1.0", &id];
                words.extend(fate);
                assert_undo_restores(&db, &words).await;
            }
        }
    }

    // JSON null differs from SQL NULL.
    let id = db
        .insert(Row::outbox().column("stream_id", json!(null)))
        .await
        .to_string();
    db.execute("UPDATE wh_outbox SET event_data = 'null', metadata = 'null', scope = 'null'")
        .await;
    assert_undo_restores(&db, &["promote", "--generation", "1.0", &id]).await;

    // One change of many tables.
    let mut ids = Vec::new();
    for table in WorkTable::ALL {
        ids.push(
            db.insert(table.row().attempts(10).failures(10))
                .await
                .to_string(),
        );
    }

    let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
    for selection in [&ids[..], &["--attempts", "10"]] {
        assert_undo_restores(
            &db,
            &[&["promote", "--generation", "1.0"], selection].concat(),
        )
        .await;
    }
}

async fn an_undone_replay_leaves_every_table_as_it_was(db: TestDatabase) {
    for table in WorkTable::replayed(db.era()) {
        let row = table
            .dead_letter()
            .at("-1h")
            .column("operator_notes", "first\nsecond")
            .column("recovery_attempts", 2);
        let message = Uuid::now_v7();
        let letter = db.insert(row.source(message)).await;

        if table == WorkTable::Perspective {
            let stream: Uuid = db
                .scalar(&format!(
                    "SELECT stream_id FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
                ))
                .await;
            let event: Uuid = db
                .scalar(&format!(
                    "SELECT (envelope ->> 'event_id')::uuid FROM wh_dead_letters \
                     WHERE dead_letter_id = '{letter}'"
                ))
                .await;

            db.insert(Row::stored_event(stream, 1).id(event)).await;
        }

        if table == WorkTable::Inbox {
            db.insert(Row::deduplication(message, 4)).await;
        }

        for flags in [&[][..], &["--reset-observations"]] {
            let id = letter.to_string();
            let words = [&["replay"], flags, &OVERRIDES[..], &[&id]].concat();
            assert_undo_restores(&db, &words).await;
        }
    }

    // An older dead letter of the message is given up with it.
    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox()
            .source(message)
            .at("-2h")
            .column("operator_notes", "look"),
    )
    .await;

    let newest = db
        .insert(DeadLetter::outbox().source(message).at("-1h"))
        .await
        .to_string();

    assert_undo_restores(
        &db,
        &[&["replay", "--supersede-older"], &OVERRIDES[..], &[&newest]].concat(),
    )
    .await;
}

async fn an_undone_decision_leaves_every_table_as_it_was(db: TestDatabase) {
    let pending = db.insert(DeadLetter::outbox()).await.to_string();
    let held = db
        .insert(
            DeadLetter::outbox()
                .status(2)
                .column("operator_disposition", 2),
        )
        .await
        .to_string();

    let given_up = db
        .insert(
            DeadLetter::inbox()
                .status(4)
                .column("operator_notes", "no use"),
        )
        .await
        .to_string();

    let steps: [&[&str]; 8] = [
        &["dlq", "hold", &pending],
        &["dlq", "hold", "--until-deploy", &pending],
        &["dlq", "give-up", &pending],
        &["dlq", "note", &pending, "seen"],
        &["dlq", "unhold", "--assume-own", &held],
        &[
            "dlq",
            "retry-by-service",
            "--at",
            "+1h",
            "--assume-own",
            &pending,
        ],
        &[
            "dlq",
            "retry-by-service",
            "--override-disposition",
            "--assume-own",
            &given_up,
        ],
        &["dlq", "hold", "--status", "pending"],
    ];

    for step in steps {
        assert_undo_restores(&db, step).await;
    }
}

async fn an_undone_sweep_leaves_every_table_as_it_was(db: TestDatabase) {
    const PENDING: i32 = 0;
    const RECOVERING: i32 = 1;

    for table in WorkTable::ALL {
        let letter = || {
            table
                .dead_letter()
                .at("-1h")
                .column("retried_on_generations", json!(["0.9", "a,\"b"]))
        };

        db.insert(letter().column("next_recovery_at", time("3h")))
            .await;

        // From era E on that is no longer swept: its message was requeued.
        let status = if db.era() < Era::E {
            RECOVERING
        } else {
            PENDING
        };
        db.insert(letter().status(status).column("operator_notes", "look"))
            .await;
    }

    assert_undo_restores(&db, &["dlq", "sweep", "--generation", "2.0"]).await;
    assert_undo_restores(
        &db,
        &[
            "dlq",
            "sweep",
            "--generation",
            "2.0",
            "--table",
            "inbox",
            "--chunk",
            "1",
        ],
    )
    .await;
}

const BODY: &str = r#"{"sku": "right", "n": 1.10}"#;

async fn an_undone_edit_leaves_every_table_as_it_was(db: TestDatabase) {
    for table in message_tables(&db) {
        for status in [0, 2] {
            let row = table
                .dead_letter()
                .at("-1h")
                .status(status)
                .column("operator_notes", "first\nsecond");
            let letter = db.insert(row).await.to_string();
            let words = ["dlq", "edit", &letter, "--body", "-"];

            assert_undo_restores_with(&db, &[&words[..], &OVERRIDES[..]].concat(), BODY).await;
        }
    }

    // An older dead letter of the message is given up with it.
    let message = Uuid::now_v7();
    db.insert(
        DeadLetter::outbox()
            .source(message)
            .at("-2h")
            .column("operator_notes", "look"),
    )
    .await;

    let newest = db
        .insert(DeadLetter::outbox().source(message).at("-1h"))
        .await
        .to_string();
    let words = ["dlq", "edit", &newest, "--body", "-", "--supersede-older"];
    assert_undo_restores_with(&db, &[&words[..], &OVERRIDES[..]].concat(), BODY).await;
}

/// Exports all dead letters, and clears them away.
async fn export_and_delete(db: &TestDatabase) -> String {
    let lines = Whizbang::new(db)
        .args(["dlq", "export"])
        .run()
        .expect_status(0)
        .stdout;
    db.execute("DELETE FROM wh_dead_letters").await;
    lines
}

async fn an_undone_import_leaves_every_table_as_it_was(db: TestDatabase) {
    for table in WorkTable::ALL {
        db.insert(table.dead_letter().at("-1h")).await;
        db.insert(
            table
                .dead_letter()
                .at("-1h")
                .status(4)
                .column("operator_notes", "no use"),
        )
        .await;

        db.insert(
            table
                .dead_letter()
                .at("-1h")
                .status(3)
                .column("recovered_at", time("-1min")),
        )
        .await;
    }

    let lines = export_and_delete(&db).await;
    let other = db.insert(DeadLetter::outbox()).await;
    let import = ["dlq", "import", "-", "--max-items", "9"];
    assert_undo_restores_with(&db, &import, &lines).await;

    assert_undo_restores_with(
        &db,
        &[&import[..], &["--as-they-were", "--chunk", "2"]].concat(),
        &lines,
    )
    .await;

    let left: Vec<Uuid> = db
        .scalar("SELECT array_agg(dead_letter_id) FROM wh_dead_letters")
        .await;
    assert_eq!(
        left,
        [other],
        "what was there before is no part of the import"
    );
}

async fn an_edit_or_import_that_changed_since_is_not_undone(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for (later_change, column) in [("claim", "instance_id"), ("note", "operator_notes")] {
        let letter = db.insert(DeadLetter::outbox().at("-1h")).await.to_string();
        let words = [&["dlq", "edit", &letter, "--body", "-"], &OVERRIDES[..]].concat();
        let operation = change_with(&db, &words, BODY);

        if later_change == "claim" {
            assert_eq!(worker.claim(WorkTable::Outbox).await.len(), 1);
        } else {
            change(&db, &["dlq", "note", &letter, "seen"]);
        }

        let before = db.checksum_wh_tables().await;
        let (code, message) = skipped(&undo(&db, &operation, &[]).expect_status(6));
        assert_eq!(code, "moved-on", "{later_change}: {message}");
        assert!(message.contains(column), "{later_change}: {message}");
        assert_eq!(db.checksum_wh_tables().await, before, "{later_change}");
    }

    db.execute("DELETE FROM wh_dead_letters").await;
    let letters = [
        db.insert(DeadLetter::outbox()).await,
        db.insert(DeadLetter::outbox()).await,
    ];
    let lines = export_and_delete(&db).await;
    let operation = change_with(&db, &["dlq", "import", "-"], &lines);
    change(&db, &["dlq", "note", &letters[0].to_string(), "seen"]);
    assert_eq!(
        totals(&undo(&db, &operation, &[]).expect_status(3)),
        [2, 1, 1, 0, 0]
    );

    let left: Vec<Uuid> = db
        .scalar("SELECT array_agg(dead_letter_id) FROM wh_dead_letters")
        .await;
    assert_eq!(left, [letters[0]]);
}

async fn a_dead_letter_that_the_service_deleted_is_recreated(db: TestDatabase) {
    for table in message_tables(&db) {
        let letter = db.insert(table.dead_letter().at("-1h")).await.to_string();
        if table == WorkTable::Inbox {
            db.execute("UPDATE wh_dead_letters SET metadata = 'null'")
                .await;
        }

        let before = db.checksum_wh_tables().await;
        let operation = change(&db, &[&["replay"], &OVERRIDES[..], &[&letter]].concat());
        db.execute(&format!(
            "DELETE FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
        ))
        .await;

        undo(&db, &operation, &[]).expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before, "{table:?}");
    }
}

async fn rows_that_changed_since_are_skipped_and_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    let row = db.insert(Row::outbox()).await.to_string();
    let letter = db.insert(DeadLetter::outbox()).await.to_string();
    let promoted = db.insert(Row::outbox()).await.to_string();
    let rows: [(&[&str], String); 5] = [
        (
            &["park", &row],
            format!(
                "UPDATE wh_outbox SET scheduled_for = 'infinity'::timestamptz, attempts = 4 \
                 WHERE message_id = '{row}'"
            ),
        ),
        (
            &["retry", &row],
            format!("DELETE FROM wh_outbox WHERE message_id = '{row}'"),
        ),
        (
            &["dlq", "hold", &letter],
            format!(
                "UPDATE wh_dead_letters SET operator_notes = operator_notes || E'\\nseen' \
                 WHERE dead_letter_id = '{letter}'"
            ),
        ),
        (
            &["dlq", "note", &letter, "x"],
            format!("DELETE FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"),
        ),
        (
            &["promote", "--generation", "1", &promoted],
            format!(
                "SELECT schedule_next_dead_letter_attempt(dead_letter_id, now()), \
                 recover_dead_letter(dead_letter_id) FROM wh_dead_letters \
                 WHERE source_id = '{promoted}'"
            ),
        ),
    ];

    for (words, interference) in rows {
        let operation = change(&db, words);
        db.execute(&interference).await;
        let before = db.checksum_wh_tables().await;

        let output = undo(&db, &operation, &[]).expect_status(6);

        let (code, message) = skipped(&output);
        assert_eq!(code, "moved-on", "{words:?}: {message}");
        screens.add_part(
            &output,
            &format!("message for `{}`", words.join(" ")),
            message,
        );
        assert_eq!(db.checksum_wh_tables().await, before, "{words:?}");
    }
}

async fn a_row_that_a_worker_touched_stays_in_its_table(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    for table in message_tables(&db) {
        let letter = db.insert(table.dead_letter().at("-1h")).await.to_string();
        let operation = change(&db, &[&["replay"], &OVERRIDES[..], &[&letter]].concat());
        let claimed = worker.claim(table).await;
        assert_eq!(claimed.len(), 1, "{table:?}");

        let before = db.checksum_wh_tables().await;
        let (code, message) = skipped(&undo(&db, &operation, &[]).expect_status(6));
        assert_eq!(code, "moved-on", "{table:?}: {message}");
        assert!(message.contains("instance_id"), "{message}");
        assert_eq!(db.checksum_wh_tables().await, before, "{table:?}");

        worker.complete(table, claimed[0]).await;
        let output = undo(&db, &operation, &[]).expect_status(6);
        let (code, message) = skipped(&output);
        assert_eq!(code, "moved-on", "{table:?}: {message}");
        screens.add_field(&output, "/data/0/message");
    }
}

async fn an_undo_that_would_run_a_message_twice_is_refused(db: TestDatabase) {
    // The message is in its table again: let go, the service would run it once more.
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox().source(message))
        .await
        .to_string();
    let operation = change(&db, &["dlq", "hold", &letter]);
    db.insert(Row::outbox().id(message)).await;
    assert_eq!(
        skipped(&undo(&db, &operation, &[]).expect_status(6)).0,
        "already-back"
    );

    // It came back from another dead letter after this one was made, and ran.
    let message = db.insert(Row::outbox()).await;
    let operation = change(&db, &["promote", "--generation", "1", &message.to_string()]);
    let other = db
        .insert(DeadLetter::outbox().source(message).at("-1h").status(3))
        .await;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET recovered_at = now() WHERE dead_letter_id = '{other}'"
    ))
    .await;
    assert_eq!(
        skipped(&undo(&db, &operation, &[]).expect_status(6)).0,
        "ran-since"
    );
}

#[tokio::test]
async fn an_undo_needs_no_dead_letters() {
    let db = TestDatabase::new(Era::A).await;
    let id = db.insert(Row::outbox()).await.to_string();
    assert_undo_restores(&db, &["park", &id]).await;
}

// Earlier operations determine who parked a row and what ending a park, quarantine or hold
// restores.
async fn later_operations_ignore_an_undone_one(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let row = db
        .insert(Row::outbox().stream(stream).scheduled_in("3h"))
        .await;
    let letter = db
        .insert(DeadLetter::outbox().column("next_recovery_at", "2126-01-01T00:00:00Z"))
        .await;
    let row = row.to_string();
    let letter = letter.to_string();
    let stream = stream.to_string();

    let schedules = || {
        db.scalar::<i64>(
            "SELECT (SELECT count(*) FROM wh_outbox WHERE scheduled_for < now() + interval '4h')
             + (SELECT count(*) FROM wh_dead_letters
               WHERE next_recovery_at = '2126-01-01T00:00:00Z')",
        )
    };

    for (keep, free) in [
        (vec!["park", &row, "--actor", "ada"], vec!["unpark", &row]),
        (
            vec!["stream", "quarantine", &stream, "--actor", "ada"],
            vec!["stream", "release", &stream],
        ),
        (vec!["dlq", "hold", &letter], vec!["dlq", "unhold", &letter]),
        (
            vec!["dlq", "give-up", &letter],
            vec!["dlq", "unhold", "--override-disposition", &letter],
        ),
    ] {
        change(&db, &keep);
        let freed = change(&db, &free);
        assert_eq!(schedules().await, 2, "{keep:?}");

        undo(&db, &freed, &[]).expect_status(0);
        assert_eq!(schedules().await, 1, "{keep:?}");

        if keep.contains(&"ada") {
            let blocked = Whizbang::new(&db)
                .args(["stream", "blocked", &stream])
                .run()
                .expect_status(0);
            assert!(
                blocked.stdout.contains("ada "),
                "{keep:?}: {}",
                blocked.stdout
            );
        }

        change(&db, &free);
        assert_eq!(schedules().await, 2, "{keep:?}");
    }
}

async fn an_operation_is_undone_once(db: TestDatabase) {
    let ids = [
        db.insert(Row::outbox()).await.to_string(),
        db.insert(Row::outbox()).await.to_string(),
    ];
    let operation = change(&db, &["park", &ids[0], &ids[1]]);
    db.execute(&format!(
        "UPDATE wh_outbox SET attempts = 3 WHERE message_id = '{}'",
        ids[0]
    ))
    .await;
    assert_eq!(
        totals(&undo(&db, &operation, &[]).expect_status(3)),
        [2, 1, 1, 0, 0]
    );

    // The row is parked anew: that is another park, which this undo does not touch.
    change(&db, &["park", &ids[1]]);
    let again = undo(&db, &operation, &[]).expect_status(6);
    assert_eq!(totals(&again), [2, 0, 2, 0, 0]);

    let parked: i64 = db
        .scalar("SELECT count(*) FROM wh_outbox WHERE scheduled_for = 'infinity'")
        .await;

    assert_eq!(parked, 2);
}

/// Replays `count` dead letters of 20 streams in one operation, and returns its id.
async fn replay_many(db: &TestDatabase, count: usize) -> String {
    let template = db
        .insert(DeadLetter::outbox().message_type("Bulk.Placed"))
        .await;
    db.execute(&format!(
        "INSERT INTO wh_dead_letters
         SELECT (jsonb_populate_record(d, jsonb_build_object(
             'dead_letter_id', gen_random_uuid(), 'source_id', gen_random_uuid(),
             'stream_id', ('00000000-0000-4000-8000-' || lpad((g % 20)::text, 12, '0'))))).*
         FROM wh_dead_letters AS d, generate_series(2, {count}) AS g
           WHERE d.dead_letter_id = '{template}'"
    ))
    .await;

    let count = count.to_string();
    let words = ["replay", "--type", "Bulk.*", "--expect", &count];
    change(db, &[&words, &OVERRIDES[..]].concat())
}

async fn an_undo_is_planned_and_applied_later(db: TestDatabase) {
    let operation = replay_many(&db, 30).await;
    let plan = [
        "operation",
        "undo",
        &operation,
        "--plan-only",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    let planned = Whizbang::new(&db).args(plan).run().expect_status(0);
    assert_eq!(planned.json()["summary"]["ready"], 30);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 30);

    let undo = planned.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let applied = program(
        &db,
        &[
            "operation",
            "apply",
            &undo,
            "--chunk",
            "7",
            "--actor",
            "bea",
        ],
    )
    .run();
    assert_eq!(totals(&applied.expect_status(0)), [30, 30, 0, 0, 0]);

    let left: (i64, i64) = (
        db.scalar("SELECT count(*) FROM wh_outbox").await,
        db.scalar("SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NOT NULL")
            .await,
    );
    assert_eq!(left, (0, 0));

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

async fn a_killed_undo_resumes_where_it_stopped(db: TestDatabase) {
    let operation = replay_many(&db, 300).await;
    let plan = [
        "operation",
        "undo",
        &operation,
        "--plan-only",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    let planned = Whizbang::new(&db).args(plan).run().expect_status(0);
    let undo: Value = planned.json()["summary"]["operation_id"].clone();
    let undo = undo.as_str().unwrap();
    let resume = || program(&db, &["operation", "resume", undo, "--chunk", "10"]);
    let mut killed = 0;

    for wait in [150, 250, 350] {
        let running = resume().spawn();
        tokio::time::sleep(Duration::from_millis(wait)).await;
        running.signal(Signal::SIGKILL);
        if running.wait().status == -9 {
            killed += 1;
        }

        let waiting: i64 = db.scalar("SELECT count(*) FROM wh_outbox").await;
        let recovered: i64 = db
            .scalar("SELECT count(*) FROM wh_dead_letters WHERE recovery_status IN (1, 3)")
            .await;
        assert_eq!(waiting, recovered, "each message is in one place");
    }

    assert!(killed > 0, "nothing was killed");

    resume().run();
    let shown = Whizbang::new(&db)
        .args(["operation", "show", undo, "-o", "json"])
        .run()
        .expect_status(0);
    assert_eq!(totals(&shown), [300, 300, 0, 0, 0]);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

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
        (Row::inbox().parked(), &["unpark"]),
    ];

    for (row, verb) in steps {
        let id = db.insert(row).await.to_string();
        let before = db.checksum_wh_tables().await;
        let operation = change(&db, &[verb, &[&id]].concat());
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
        let plan = Whizbang::new(&db).args(plan).run().expect_status(0);
        screens.add(&plan);

        undo(&db, &operation, &[]).expect_status(0);
        assert_eq!(db.checksum_wh_tables().await, before, "{verb:?}");
    }

    let id = db.insert(row_at_cap()).await.to_string();
    let operation = change(&db, &["park", &id]);
    undo(&db, &operation, &["--reset-attempts"]).expect_status(0);
    let attempts = format!("SELECT attempts FROM wh_outbox WHERE message_id = '{id}'");
    assert_eq!(db.scalar::<i32>(&attempts).await, 0);
}

async fn a_bare_undo_takes_the_last_change_of_the_same_actor(db: TestDatabase) {
    let mut screens = Screens::new();
    let first = db.insert(Row::outbox()).await.to_string();
    let other = db.insert(Row::outbox()).await.to_string();
    let untouched = db.checksum_wh_tables().await;
    change(&db, &["park", &first, "--actor", "ada"]);

    let before = db.checksum_wh_tables().await;
    let operation = change(&db, &["park", &other, "--actor", "ada"]);
    let after = db.checksum_wh_tables().await;

    // None of these changed anything that could be taken back.
    program(&db, &["park", &other, "--actor", "ada"])
        .run()
        .expect_status(6);
    program(&db, &["retry", &other, "--actor", "ada", "--dry-run"])
        .run()
        .expect_status(0);

    let nothing = program(&db, &["undo", "--actor", "bea"])
        .run()
        .expect_status(6);
    screens.add_stderr(&nothing);
    assert_eq!(db.checksum_wh_tables().await, after);

    let undone = program(&db, &["undo", "--actor", "ada"])
        .run()
        .expect_status(0);
    let first_line = undone.stderr.lines().next().unwrap();
    assert!(undone.stderr.contains(&operation), "{}", undone.stderr);
    screens.add_part(&undone, "first line of stderr", first_line);
    assert_eq!(db.checksum_wh_tables().await, before);

    // Repeating the command does not approve undoing an older change.
    let second = program(&db, &["undo", "--actor", "ada"])
        .run()
        .expect_status(5);
    let older = second
        .stderr
        .split("whizbang undo ")
        .nth(1)
        .unwrap()
        .get(..36)
        .unwrap();
    assert_eq!(db.checksum_wh_tables().await, before);

    program(&db, &["undo", older, "--actor", "ada"])
        .run()
        .expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, untouched);

    program(&db, &["undo", "--actor", "ada"])
        .run()
        .expect_status(6);
}

async fn undo_stops_at_a_change_that_cannot_be_undone(db: TestDatabase) {
    let mut screens = Screens::new();
    let row = db.insert(Row::outbox()).await.to_string();
    db.insert(DeadLetter::outbox().at("-400d").status(4)).await;
    change(&db, &["park", &row]);

    let purge = program(&db, &["dlq", "purge", "--older-than", "90d"])
        .run()
        .expect_status(0);
    let operation = purge.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(purge.undo_command(), ["dlq", "restore", &operation]);

    let before = db.checksum_wh_tables().await;
    let refused = program(&db, &["undo"]).run().expect_status(6);
    screens.add_stderr(&refused);
    assert!(
        refused.stderr.contains(&format!("dlq restore {operation}")),
        "{}",
        refused.stderr
    );
    assert_eq!(db.checksum_wh_tables().await, before);
}

async fn what_cannot_be_undone_is_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await.to_string();
    let operation = change(&db, &["park", &id]);
    let undone = undo(&db, &operation, &[]).expect_status(0);
    let undone = undone.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let refused = undo(&db, &undone, &[]).expect_status(6);
    assert!(
        refused.stderr.contains(&format!("audit show {operation}")),
        "{}",
        refused.stderr
    );

    undo(&db, &Uuid::now_v7().to_string(), &[]).expect_status(6);

    db.insert(DeadLetter::outbox().at("-400d").status(4)).await;
    let purge = change(&db, &["dlq", "purge", "--older-than", "90d"]);
    let refused = undo(&db, &purge, &[]).expect_status(6);
    assert!(
        refused.stderr.contains(&format!("dlq restore {purge}")),
        "{}",
        refused.stderr
    );

    let restore = change(&db, &["dlq", "restore", &purge]);
    let refused = undo(&db, &restore, &[]).expect_status(6);
    screens.add_stderr(&refused);

    db.insert(DeadLetter::outbox()).await;
    let plan = [
        "dlq",
        "hold",
        "--all",
        "--plan-only",
        "--reason",
        "r",
        "-o",
        "json",
    ];
    let planned = Whizbang::new(&db).args(plan).run().expect_status(0);
    let planned = planned.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let refused = undo(&db, &planned, &[]).expect_status(6);
    assert!(
        refused
            .stderr
            .contains(&format!("operation cancel {planned}")),
        "{}",
        refused.stderr
    );
}

async fn an_event_that_the_service_added_stays_and_that_is_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    let plan = |operation: &str| {
        let plan = ["undo", operation, "--dry-run", "--reason", "r"];
        Whizbang::new(&db).args(plan).run().expect_status(0)
    };
    let stream = Uuid::now_v7();
    let event = || {
        DeadLetter::outbox_of_e()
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
    let operation = change(&db, &[&["replay", &kept], &OVERRIDES[..]].concat());
    screens.add_stderr(&plan(&operation));

    undo(&db, &operation, &[]).expect_status(0);
    let events = "SELECT count(*) FROM wh_event_store";
    for (words, count) in [
        (&["replay", &replayed][..], 2),
        (&["dlq", "edit", &edited, "--body", "-"], 3),
    ] {
        let operation = change_with(&db, &[words, &OVERRIDES[..]].concat(), BODY);
        let preview = plan(&operation);
        screens.add_part(
            &preview,
            &format!("stderr for `{}`", words.join(" ")),
            &preview.stderr,
        );

        undo(&db, &operation, &[]).expect_status(0);
        assert_eq!(db.scalar::<i64>(events).await, count, "{words:?}");
    }
}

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
        let operation = change(&db, &[&["replay", &letter], &OVERRIDES[..]].concat());

        let undone = undo(&db, &operation, &[]).expect_status(0);

        screens.add_field(&undone, "/summary/warnings");
    }
}
