//! `retry`.

mod release_lease;

use serde_json::json;
use uuid::Uuid;

use crate::cross_cutting::work_rows::{fetch_column, first_item, item_codes, run_change, text};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{RowOutcome, Worker};

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_retried_row_is_claimable_at_once(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        let id = db
            .insert(table.row().failed("boom").attempts(3).scheduled_in("5m"))
            .await;
        assert_eq!(worker.claim(table).await, Vec::<Uuid>::new());

        let output = run_change(&db, 0, &["retry", &text(id)]);

        screens.add_field(&output, "/data/0/message");
        output.assert_stderr_contains("whizbang undo ");
        assert_eq!(
            fetch_column(&db, table, id, "attempts").await.as_deref(),
            Some("3"),
            "{table:?}"
        );
        assert_eq!(worker.claim(table).await, [id], "{table:?}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_row_that_another_one_blocks_is_not_said_to_run(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    for row in [Row::outbox, Row::perspective_event] {
        let stream = Uuid::now_v7();
        db.insert(row().stream(stream).at("-2m").parked()).await;
        let id = db
            .insert(row().stream(stream).at("-1m").scheduled_in("5m"))
            .await;

        let output = run_change(&db, 0, &["retry", &text(id)]);
        screens.add_field(&output, "/data/0/warnings");
    }

    assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());
    assert_eq!(
        worker.claim(WorkTable::Perspective).await,
        Vec::<Uuid>::new()
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_retry_at_a_later_time_keeps_the_stream_waiting(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db
        .insert(Row::outbox().stream(stream).at("-2m").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;

    let output = run_change(
        &db,
        0,
        &["retry", &text(head), "--at", "+2h", "--include-postponed"],
    );

    screens.add_field(&output, "/data/0/warnings");
    assert!(
        fetch_column(&db, WorkTable::Outbox, head, "scheduled_for")
            .await
            .is_some()
    );
    assert_eq!(worker.claim(WorkTable::Outbox).await, Vec::<Uuid>::new());
}

/// Builds a row that its next claim dead-letters.
fn row_at_cap(table: WorkTable) -> Row {
    table
        .row()
        .failed("boom")
        .attempts(10)
        .failures(11)
        .scheduled_in("5m")
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_at_the_cap_is_refused_and_would_die(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        let id = db.insert(row_at_cap(table)).await;

        let output = run_change(&db, 6, &["retry", &text(id)]);
        assert_eq!(item_codes(&output), [json!("at-cap")], "{table:?}");

        let message = first_item(&output)["message"].as_str().unwrap().to_owned();
        assert!(
            message.contains("--keep-attempts") && message.contains("--reset-attempts"),
            "{message}"
        );

        run_change(&db, 0, &["retry", &text(id), "--keep-attempts"]);
        assert_eq!(
            worker.process_batch(table, |_| RowOutcome::Done).await,
            Vec::<Uuid>::new(),
            "{table:?}"
        );

        let died: i64 = db
            .scalar(&format!(
                "SELECT count(*) FROM wh_dead_letters WHERE source_id = '{id}'"
            ))
            .await;
        assert_eq!(died, 1, "{table:?}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn reset_attempts_gives_a_row_at_the_cap_another_try(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::ALL {
        let id = db.insert(row_at_cap(table)).await;
        run_change(&db, 0, &["retry", &text(id), "--reset-attempts"]);
        assert_eq!(
            worker.process_batch(table, |_| RowOutcome::Done).await,
            [id],
            "{table:?}"
        );
    }

    run_change(
        &db,
        2,
        &[
            "retry",
            &text(Uuid::now_v7()),
            "--reset-attempts",
            "--keep-attempts",
        ],
    );
}

#[suite::test(era(V0_2603))]
async fn retry_gives_an_inbox_row_its_missing_state_row(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let id = db.insert(Row::inbox().at("-1h").without_state()).await;
    for args in [
        &["park", "--accept-deletion"][..],
        &["unpark"],
        &["release-lease"],
    ] {
        let output = run_change(&db, 6, &[args, &[&text(id)]].concat());
        assert!(
            item_codes(&output).contains(&json!("state-missing"))
                || item_codes(&output).contains(&json!("not-parked"))
        );
        output.assert_stdout_contains(&format!("whizbang retry {id}"));
    }

    assert_eq!(worker.claim(WorkTable::Inbox).await, Vec::<Uuid>::new());

    let output = run_change(&db, 0, &["retry", &text(id)]);
    screens.add_field(&output, "/data/0/message");

    let copied: bool = db
        .scalar(
            "SELECT (s.stream_id, s.received_at, s.priority, s.is_event, s.partition_number)
                = (i.stream_id, i.received_at, i.priority, i.is_event,
                  compute_partition(i.stream_id))
             FROM wh_inbox AS i JOIN wh_inbox_state AS s USING (message_id)",
        )
        .await;
    assert!(copied);
    assert_eq!(worker.claim(WorkTable::Inbox).await, [id]);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn what_keeps_a_due_row_from_being_claimed_is_reported(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603]);
    let inbox = db
        .insert(Row::inbox().column("stream_id", json!(null)))
        .await;

    let output = run_change(&db, 0, &["retry", &text(inbox)]);
    screens.add_field(&output, "/data/0/warnings");

    let nullable: bool = db
        .scalar(
            "SELECT coalesce(bool_or(NOT attnotnull), false) FROM pg_attribute
             WHERE attrelid = 'wh_perspective_events'::regclass AND attname = 'partition_number'",
        )
        .await;

    if nullable {
        let id = db
            .insert(Row::perspective_event().column("partition_number", json!(null)))
            .await;
        let output = run_change(&db, 0, &["retry", &text(id)]);
        screens.add_field(&output, "/data/0/warnings");
    }
}
