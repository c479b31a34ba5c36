//! Interference with a chunk in flight: a cancel, Ctrl-C, or another part of the same stream.

use std::time::Duration;

use nix::sys::signal::Signal;
use uuid::Uuid;

use super::{
    assert_audit_has_items, change_command, count_requeued, insert_dead_letters, plan_replay,
    resume_command, show_operation, totals,
};
use crate::cross_cutting::failures::{hold_lock, wait_for_sessions, wait_until_blocked};
use crate::support::change::{change, make_change};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

/// Stops every replay in the middle of its chunk.
const LOCK_ALL_STREAMS_SQL: &str =
    "SELECT pg_advisory_xact_lock(hashtext('whizbang_operator.replay'), lane)
                       FROM generate_series(0, 63) AS lane";

/// A large replay is split over two connections.
const BOTH_CONNECTIONS_WAIT: &str = "count(*) FILTER (WHERE wait_event_type = 'Lock') = 2";

#[suite::test(any_era)]
async fn a_park_between_two_chunks_keeps_its_record(db: TestDatabase) {
    insert_dead_letters(&db, 20).await;
    let operation = plan_replay(&db);
    let applying = resume_command(&db, &operation)
        .args(["--rate", "1"])
        .spawn();
    db.wait_until("SELECT count(*) > 0 FROM wh_outbox").await;
    applying.signal(Signal::SIGKILL);
    applying.wait();

    let message: Uuid = db.scalar("SELECT message_id FROM wh_outbox LIMIT 1").await;
    make_change(&db, &format!("park {message} --actor maria"));
    let unpark = || change(&db, &format!("unpark {message} --actor sam")).run();
    unpark().assert_stdout_contains("parked by maria");

    resume_command(&db, &operation).run().expect_status(0);
    unpark().assert_stdout_contains("parked by maria");
}

#[suite::test(any_era)]
async fn a_cancel_waits_for_the_chunk_in_flight_and_for_no_other(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    let operation = plan_replay(&db);
    let holder = hold_lock(&db, LOCK_ALL_STREAMS_SQL).await;

    let applying = resume_command(&db, &operation)
        .args(["--lock-timeout", "60s"])
        .spawn();
    wait_for_sessions(&db, BOTH_CONNECTIONS_WAIT).await;

    let cancel = change_command(
        &db,
        &["operation", "cancel", &operation, "--lock-timeout", "60s"],
    )
    .spawn();
    wait_for_sessions(&db, "count(*) FILTER (WHERE wait_event_type = 'Lock') = 3").await;
    drop(holder);

    let cancelled = cancel.wait().expect_status(0);
    let [matched, done, skipped, failed, pending] = totals(&cancelled);
    assert!(
        (11..=20).contains(&done),
        "{done}: a chunk of each connection, the second without what its first stream is split in"
    );
    assert_eq!((matched, skipped, failed, pending), (200, 200 - done, 0, 0));
    cancelled.assert_stderr_contains(&format!("whizbang undo {operation}"));
    assert_eq!(
        totals(&applying.wait().expect_status(3)),
        [matched, done, skipped, failed, pending]
    );

    let done = i64::try_from(done).unwrap();
    assert_eq!(count_requeued(&db).await, (done, done));

    assert_audit_has_items(&db, 200).await;
}

#[suite::test(any_era)]
async fn ctrl_c_says_how_to_resume(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 30).await;
    let operation = plan_replay(&db);
    let holder = hold_lock(&db, LOCK_ALL_STREAMS_SQL).await;

    let applying = resume_command(&db, &operation)
        .args(["--lock-timeout", "60s"])
        .spawn();
    wait_until_blocked(&db).await;
    applying.signal(Signal::SIGINT);

    let stopped = applying.wait().expect_status(130);
    stopped.assert_stderr_contains(&format!("whizbang operation resume {operation}"));
    screens.add_stderr(&stopped);

    drop(holder);
    wait_for_sessions(&db, "count(xact_start) = 0").await;
    assert_eq!(count_requeued(&db).await, (0, 0));
    assert_eq!(
        totals(&resume_command(&db, &operation).run().expect_status(0)),
        [30, 30, 0, 0, 0]
    );

    assert_audit_has_items(&db, 30).await;
}

#[suite::test(any_era)]
async fn ctrl_c_stops_both_connections_on_the_server(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    let operation = plan_replay(&db);
    let _holder = hold_lock(&db, LOCK_ALL_STREAMS_SQL).await;

    let applying = resume_command(&db, &operation)
        .args(["--lock-timeout", "1h"])
        .spawn();
    wait_for_sessions(&db, BOTH_CONNECTIONS_WAIT).await;
    applying.signal(Signal::SIGINT);
    applying.wait().expect_status(130);

    wait_for_sessions(&db, "count(xact_start) = 0").await;
}

#[suite::test(any_era)]
async fn ctrl_c_waits_for_the_commit_in_flight_and_for_no_other_chunk(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    db.execute(
        "CREATE FUNCTION wait_at_commit() RETURNS trigger LANGUAGE plpgsql AS $$
         BEGIN PERFORM pg_advisory_xact_lock_shared(4711); RETURN NULL; END $$;
         CREATE CONSTRAINT TRIGGER wait_at_commit AFTER INSERT
           ON wh_outbox DEFERRABLE INITIALLY DEFERRED
         FOR EACH ROW EXECUTE FUNCTION wait_at_commit()",
    )
    .await;

    let operation = plan_replay(&db);
    let holder = hold_lock(&db, "SELECT pg_advisory_xact_lock(4711)").await;

    let applying = resume_command(&db, &operation)
        .args(["--lock-timeout", "60s", "--rate", "1000"])
        .spawn();
    wait_until_blocked(&db).await;
    applying.signal(Signal::SIGINT);
    drop(holder);

    let stopped = applying.wait().expect_status(130);
    stopped.assert_stderr_contains(&format!("whizbang operation resume {operation}"));
    assert_eq!(count_requeued(&db).await, (10, 10));
    assert_eq!(
        totals(&show_operation(&db, &operation)),
        [200, 10, 0, 0, 190]
    );
}

#[suite::test(any_era)]
async fn a_briefly_locked_item_delays_its_stream(db: TestDatabase) {
    insert_dead_letters(&db, 60).await;
    let operation = plan_replay(&db);

    // Lock the first of a stream's three dead letters.
    let holder = hold_lock(
        &db,
        "SELECT FROM wh_dead_letters WHERE dead_letter_id =
         (SELECT id FROM whizbang_operator.members WHERE ordinal = 0) FOR UPDATE",
    )
    .await;

    let applying = resume_command(&db, &operation).spawn();
    db.wait_until("SELECT count(*) >= 57 FROM wh_outbox WHERE message_type = 'Bulk.Placed'")
        .await;

    // The rest of that stream must keep waiting.
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert_eq!(count_requeued(&db).await, (57, 57));

    drop(holder);
    assert_eq!(totals(&applying.wait().expect_status(0)), [60, 60, 0, 0, 0]);

    assert_audit_has_items(&db, 60).await;
}

#[suite::test(full, any_era)]
async fn a_stream_is_never_in_two_transactions_at_once(db: TestDatabase) {
    let mut screens = Screens::new();
    insert_dead_letters(&db, 20).await;
    db.execute("UPDATE wh_dead_letters SET stream_id = gen_random_uuid()")
        .await;

    db.execute(
        "UPDATE wh_dead_letters SET stream_id = (SELECT min(stream_id::text)::uuid
           FROM wh_dead_letters)
         WHERE source_id IN (SELECT source_id FROM wh_dead_letters ORDER BY stream_id LIMIT 15)",
    )
    .await;

    let operation = plan_replay(&db);
    // Simulate another process that has locked the first five of one stream's fifteen items.
    let holder = hold_lock(
        &db,
        "SELECT FROM whizbang_operator.members WHERE ordinal < 5 FOR UPDATE",
    )
    .await;
    let left = resume_command(&db, &operation).run().expect_status(3);

    // The counts in the warnings depend on random ids.
    let error = &left.stderr[left.stderr.find("error: ").unwrap()..];
    screens.add_part(&left, "error", error);
    assert_eq!(count_requeued(&db).await, (5, 5), "those of other streams");
    assert_eq!(totals(&show_operation(&db, &operation)), [20, 5, 0, 0, 15]);

    // This time, nothing changes.
    resume_command(&db, &operation).run().expect_status(6);

    drop(holder);
    assert_eq!(
        totals(&resume_command(&db, &operation).run().expect_status(0)),
        [20, 20, 0, 0, 0]
    );

    assert_audit_has_items(&db, 20).await;
}

#[suite::test(full, era(V0_4521))]
async fn a_slow_chunk_of_the_second_connection_is_no_conflict(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    let operation = plan_replay(&db);
    // The second connection starts in the middle, and stalls for longer than the first retries.
    let slow: Uuid = db
        .scalar("SELECT id FROM whizbang_operator.members WHERE ordinal = 115")
        .await;
    db.execute(&format!(
        "CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql
             AS 'BEGIN PERFORM pg_sleep(10); RETURN NULL; END';
         CREATE TRIGGER stall AFTER UPDATE ON wh_dead_letters FOR EACH ROW
             WHEN (NEW.dead_letter_id = '{slow}' AND NEW.recovery_status <> OLD.recovery_status)
             EXECUTE FUNCTION stall()"
    ))
    .await;

    let resumed = resume_command(&db, &operation).run().expect_status(0);

    assert_eq!(totals(&resumed), [200, 200, 0, 0, 0]);
}

#[suite::test(any_era)]
async fn a_large_replay_takes_two_connections_and_a_paced_one_takes_one(db: TestDatabase) {
    insert_dead_letters(&db, 200).await;
    let operation = plan_replay(&db);
    for (pace, connections) in [(&["--rate", "50"][..], 1), (&[], 2)] {
        let holder = hold_lock(&db, LOCK_ALL_STREAMS_SQL).await;
        let applying = resume_command(&db, &operation)
            .args(["--lock-timeout", "60s"])
            .args(pace)
            .spawn();
        wait_for_sessions(
            &db,
            &format!("count(*) FILTER (WHERE wait_event_type = 'Lock') = {connections}"),
        )
        .await;

        // Wait a moment, to verify that no further connection is opened.
        tokio::time::sleep(Duration::from_millis(200)).await;
        wait_for_sessions(&db, &format!("count(*) = {connections}")).await;
        if connections == 1 {
            applying.signal(Signal::SIGINT);
            applying.wait().expect_status(130);
            drop(holder);
            wait_for_sessions(&db, "count(xact_start) = 0").await;
        } else {
            drop(holder);
            assert_eq!(
                totals(&applying.wait().expect_status(0)),
                [200, 200, 0, 0, 0]
            );
        }
    }

    let out_of_order: i64 = db
        .scalar(
            "SELECT count(*) FROM (
                 SELECT message_id < lag(message_id) OVER (PARTITION BY stream_id
                   ORDER BY created_at, message_id) AS before
                 FROM wh_outbox WHERE message_type = 'Bulk.Placed'
             ) AS message WHERE before",
        )
        .await;
    assert_eq!(out_of_order, 0);

    assert_audit_has_items(&db, 200).await;
}

#[suite::test(any_era)]
async fn an_operator_is_not_held_up_by_a_large_operation(db: TestDatabase) {
    insert_dead_letters(&db, 30).await;
    let operation = plan_replay(&db);
    let held: Uuid = db
        .scalar(
            "SELECT dead_letter_id FROM wh_dead_letters ORDER BY stream_id DESC, source_id DESC \
             LIMIT 1",
        )
        .await;

    let holder = hold_lock(&db, LOCK_ALL_STREAMS_SQL).await;

    let applying = resume_command(&db, &operation)
        .args(["--lock-timeout", "60s"])
        .spawn();
    wait_until_blocked(&db).await;
    change_command(&db, &["dlq", "hold", &held.to_string(), "--yes"])
        .run()
        .expect_status(0);
    drop(holder);

    let [matched, done, skipped, failed, pending] = totals(&applying.wait());
    assert_eq!((matched, done + skipped, failed, pending), (30, 30, 0, 0));

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}
