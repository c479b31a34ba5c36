//! What an undo skips or refuses: rows that changed since, messages that would run twice, and
//! operations that cannot be undone.

use uuid::Uuid;

use super::{
    BODY, OVERRIDES, export_and_delete, message_tables, run_change, run_change_with_stdin,
    skip_reason, totals, undo,
};
use crate::support::change::make_change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(any_era)]
async fn an_edit_or_import_that_changed_since_is_not_undone(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for (later_change, column) in [("claim", "instance_id"), ("note", "operator_notes")] {
        let letter = db.insert(DeadLetter::outbox().at("-1h")).await.to_string();
        let args = [&["dlq", "edit", &letter, "--body", "-"], &OVERRIDES[..]].concat();
        let operation = run_change_with_stdin(&db, &args, BODY);

        if later_change == "claim" {
            assert_eq!(worker.claim(WorkTable::Outbox).await.len(), 1);
        } else {
            run_change(&db, &["dlq", "note", &letter, "seen"]);
        }

        let before = db.checksum_wh_tables().await;
        let (code, message) = skip_reason(&undo(&db, &operation, &[]).expect_status(6));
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
    let operation = run_change_with_stdin(&db, &["dlq", "import", "-"], &lines);
    run_change(&db, &["dlq", "note", &letters[0].to_string(), "seen"]);
    assert_eq!(
        totals(&undo(&db, &operation, &[]).expect_status(3)),
        [2, 1, 1, 0, 0]
    );

    let left: Vec<Uuid> = db
        .scalar("SELECT array_agg(dead_letter_id) FROM wh_dead_letters")
        .await;
    assert_eq!(left, [letters[0]]);
}

#[suite::test(any_era)]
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
            &["retry", &row, "--include-postponed"],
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
        let operation = run_change(&db, words);
        db.execute(&interference).await;
        let before = db.checksum_wh_tables().await;

        let output = undo(&db, &operation, &[]).expect_status(6);

        let (code, message) = skip_reason(&output);
        assert_eq!(code, "moved-on", "{words:?}: {message}");
        screens.add_part(
            &output,
            &format!("message for `{}`", words.join(" ")),
            message,
        );
        assert_eq!(db.checksum_wh_tables().await, before, "{words:?}");
    }
}

#[suite::test(each_era)]
async fn a_row_that_a_worker_touched_stays_in_its_table(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let mut worker = Worker::start(&db).await;
    for table in message_tables(&db) {
        let letter = db.insert(table.dead_letter().at("-1h")).await.to_string();
        let operation = run_change(&db, &[&["replay"], &OVERRIDES[..], &[&letter]].concat());
        let claimed = worker.claim(table).await;
        assert_eq!(claimed.len(), 1, "{table:?}");

        let before = db.checksum_wh_tables().await;
        let (code, message) = skip_reason(&undo(&db, &operation, &[]).expect_status(6));
        assert_eq!(code, "moved-on", "{table:?}: {message}");
        assert!(message.contains("instance_id"), "{message}");
        assert_eq!(db.checksum_wh_tables().await, before, "{table:?}");

        worker.complete(table, claimed[0]).await;
        let output = undo(&db, &operation, &[]).expect_status(6);
        let (code, message) = skip_reason(&output);
        assert_eq!(code, "moved-on", "{table:?}: {message}");
        screens.add_field(&output, "/data/0/message");
    }
}

#[suite::test(quick, any_era)]
async fn an_undo_that_would_run_a_message_twice_is_refused(db: TestDatabase) {
    // The message is requeued, so releasing the hold would let the service run it twice.
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox().source(message))
        .await
        .to_string();
    let operation = run_change(&db, &["dlq", "hold", &letter]);
    db.insert(Row::outbox().id(message)).await;
    assert_eq!(
        skip_reason(&undo(&db, &operation, &[]).expect_status(6)).0,
        "already-back"
    );

    // The message was later requeued from another dead letter, and has run.
    let message = db.insert(Row::outbox()).await;
    let operation = run_change(&db, &["promote", "--generation", "1", &message.to_string()]);
    let other = db
        .insert(DeadLetter::outbox().source(message).at("-1h").recovered())
        .await;
    db.execute(&format!(
        "UPDATE wh_dead_letters SET recovered_at = now() WHERE dead_letter_id = '{other}'"
    ))
    .await;
    assert_eq!(
        skip_reason(&undo(&db, &operation, &[]).expect_status(6)).0,
        "ran-since"
    );
}

#[suite::test(quick, any_era)]
async fn an_operation_is_undone_once(db: TestDatabase) {
    let ids = [
        db.insert(Row::outbox()).await.to_string(),
        db.insert(Row::outbox()).await.to_string(),
    ];
    let operation = run_change(&db, &["park", &ids[0], &ids[1]]);
    db.execute(&format!(
        "UPDATE wh_outbox SET attempts = 3 WHERE message_id = '{}'",
        ids[0]
    ))
    .await;
    assert_eq!(
        totals(&undo(&db, &operation, &[]).expect_status(3)),
        [2, 1, 1, 0, 0]
    );

    // The row is parked again by another operation, which this undo must not revert.
    run_change(&db, &["park", &ids[1]]);
    let again = undo(&db, &operation, &[]).expect_status(6);
    assert_eq!(totals(&again), [2, 0, 2, 0, 0]);

    let parked: i64 = db
        .scalar("SELECT count(*) FROM wh_outbox WHERE scheduled_for > '9000-01-01'")
        .await;

    assert_eq!(parked, 2);
}

#[suite::test(any_era)]
async fn what_cannot_be_undone_is_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::outbox()).await.to_string();
    let operation = run_change(&db, &["park", &id]);
    let undone = undo(&db, &operation, &[]).expect_status(0);
    let undone = undone.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let refused = undo(&db, &undone, &[]).expect_status(6);
    refused.assert_stderr_contains(&format!("audit show {operation}"));

    undo(&db, &Uuid::now_v7().to_string(), &[]).expect_status(6);

    db.insert(DeadLetter::outbox().at("-400d").given_up()).await;
    let purge = run_change(&db, &["dlq", "purge", "--older-than", "90d"]);
    let refused = undo(&db, &purge, &[]).expect_status(6);
    refused.assert_stderr_contains(&format!("dlq restore {purge}"));

    let restore = run_change(&db, &["dlq", "restore", &purge]);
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
    refused.assert_stderr_contains(&format!("operation cancel {planned}"));
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn an_unknown_order_stops_no_undo(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let letter = db.insert(DeadLetter::outbox_since_0_2624()).await;
    let row = db.insert(Row::outbox().failed("boom")).await;

    for line in [
        format!("dlq give-up {letter}"),
        format!("dlq hold {letter}"),
        format!("promote {row} --generation 1"),
    ] {
        let operation = make_change(&db, &line);
        make_change(&db, &format!("undo {operation}"));
    }

    let pending = "SELECT array_agg(dead_letter_id) FROM wh_dead_letters WHERE recovery_status = 0";
    assert_eq!(db.scalar::<Vec<Uuid>>(pending).await, [letter]);
}
