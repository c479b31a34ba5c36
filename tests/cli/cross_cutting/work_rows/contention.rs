//! Contention for one row: two operators, a worker, and a program killed midway.

use nix::sys::signal::Signal;
use serde_json::json;
use sqlx::{Connection, Executor};
use uuid::Uuid;

use super::{change_command, fetch_column, item_codes, run_change, text};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

async fn wait_for_blocked_sessions(db: &TestDatabase, sessions: i64) {
    db.wait_until(&format!(
        "SELECT count(*) = {sessions} FROM pg_stat_activity
         WHERE datname = current_database() AND application_name = 'whizbang-cli'
           AND wait_event_type = 'Lock'"
    ))
    .await;
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn two_operators_at_one_row_move_it_once(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = db.insert(table.row()).await;
        let mut holder = db.connect().await;
        let mut held = holder.begin().await.unwrap();
        let lock_sql = format!(
            "SELECT FROM {} WHERE {} = '{id}' FOR UPDATE",
            table.name(),
            table.key_column()
        );
        held.execute(sqlx::AssertSqlSafe(lock_sql.as_str()))
            .await
            .unwrap();

        let promote = [
            "promote",
            &text(id),
            "--generation",
            "g",
            "--lock-timeout",
            "60s",
        ];
        let program = change_command(&db, &promote);
        let running = [program.spawn(), program.spawn()];
        wait_for_blocked_sessions(&db, 2).await;
        held.rollback().await.unwrap();

        let mut outputs = running.map(|running| running.wait());
        outputs.sort_by_key(|output| output.status);
        assert_eq!((outputs[0].status, outputs[1].status), (0, 6), "{table:?}");
        assert_eq!(item_codes(&outputs[1]), [json!("gone")], "{table:?}");

        let letters: i64 = db
            .scalar(&format!(
                "SELECT count(*) FROM wh_dead_letters WHERE source_id = '{id}'"
            ))
            .await;
        assert_eq!(letters, 1, "{table:?}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dead_letter_that_arrives_during_the_wait_is_left_alone(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = || WorkTable::Outbox.dead_letter().source(message);
    db.insert(letter().at("-2h")).await;

    let mut service = db.connect().await;
    service
        .execute("BEGIN; UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now()")
        .await
        .unwrap();

    let running = change_command(
        &db,
        &["dlq", "give-up", &text(message), "--lock-timeout", "60s"],
    )
    .spawn();
    wait_for_blocked_sessions(&db, 1).await;
    letter().at("-1s").insert(&mut service).await;
    service.execute("COMMIT").await.unwrap();

    assert_eq!(
        item_codes(&running.wait().expect_status(6)),
        [json!("gone")]
    );
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 4")
            .await,
        0
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_that_a_worker_locks_is_waited_for_or_skipped(db: TestDatabase) {
    let held = db.insert(Row::outbox()).await;
    let free = db.insert(Row::outbox()).await;
    let mut worker = db.connect().await;
    let mut transaction = worker.begin().await.unwrap();
    transaction
        .execute(sqlx::AssertSqlSafe(format!(
            "SELECT FROM wh_outbox WHERE message_id = '{held}' FOR UPDATE"
        )))
        .await
        .unwrap();

    let output = run_change(&db, 6, &["park", &text(held), "--lock-timeout", "100ms"]);
    output.assert_stderr_contains("--lock-timeout");

    let output = run_change(
        &db,
        3,
        &["park", &text(held), &text(free), "--lock-timeout", "100ms"],
    );
    assert_eq!(item_codes(&output), [json!("locked"), json!(null)]);

    transaction.rollback().await.unwrap();
    assert_eq!(
        fetch_column(&db, WorkTable::Outbox, held, "scheduled_for").await,
        None
    );
    assert_eq!(
        fetch_column(&db, WorkTable::Outbox, free, "scheduled_for")
            .await
            .as_deref(),
        Some("infinity")
    );

    let failed: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.operations WHERE state = 'failed'")
        .await;

    assert_eq!(failed, 1);
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn killed_in_the_middle_leaves_nothing_half_done(db: TestDatabase) {
    // Hold a lock that stops the change just before it writes its audit record.
    db.execute(
        "CREATE FUNCTION public.wait_there() RETURNS trigger LANGUAGE plpgsql AS
         $$ BEGIN PERFORM pg_catalog.pg_advisory_xact_lock(4711); RETURN NEW; END $$;
         CREATE TRIGGER wait_there BEFORE INSERT ON whizbang_operator.audit
         FOR EACH ROW EXECUTE FUNCTION public.wait_there()",
    )
    .await;

    let id: Uuid = db
        .insert(Row::outbox().failed("boom").scheduled_in("5m"))
        .await;
    let before = db.checksum_wh_tables().await;

    for args in [&["promote", "--generation", "g"][..], &["park"], &["retry"]] {
        let mut gate = db.connect().await;
        gate.execute("SELECT pg_advisory_lock(4711)").await.unwrap();
        let running = change_command(&db, &[args, &[&text(id)]].concat()).spawn();
        wait_for_blocked_sessions(&db, 1).await;
        running.signal(Signal::SIGKILL);
        assert_eq!(running.wait().status, -9);

        gate.execute("SELECT pg_advisory_unlock(4711)")
            .await
            .unwrap();

        db.wait_until(
            "SELECT count(*) = 0 FROM pg_stat_activity
             WHERE datname = current_database() AND application_name = 'whizbang-cli'",
        )
        .await;

        assert_eq!(before, db.checksum_wh_tables().await, "{args:?}");

        let records: i64 = db
            .scalar(
                "SELECT (SELECT count(*) FROM whizbang_operator.audit)
                 + (SELECT count(*) FROM whizbang_operator.operations)",
            )
            .await;
        assert_eq!(records, 0, "{args:?}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_dry_run_of_a_locked_row_is_only_a_preview(db: TestDatabase) {
    let mut screens = Screens::new();
    let held = db.insert(Row::outbox()).await;
    let mut worker = db.connect().await;
    let mut transaction = worker.begin().await.unwrap();
    transaction
        .execute("SELECT FROM wh_outbox FOR UPDATE")
        .await
        .unwrap();

    let output = run_change(
        &db,
        0,
        &["park", &text(held), "--dry-run", "--lock-timeout", "100ms"],
    );
    assert_eq!(output.json()["summary"]["pending"], 1);
    screens.add_stderr(&output);

    transaction.rollback().await.unwrap();
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_commit_that_the_server_refuses_is_recorded_as_failed(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    db.execute(
        "CREATE FUNCTION public.refuse() RETURNS trigger LANGUAGE plpgsql AS
         $$ BEGIN RAISE EXCEPTION 'not today'; END $$;
         CREATE CONSTRAINT TRIGGER refuse AFTER UPDATE ON wh_outbox DEFERRABLE INITIALLY DEFERRED
         FOR EACH ROW EXECUTE FUNCTION public.refuse()",
    )
    .await;

    let before = db.checksum_wh_tables().await;

    let output = run_change(&db, 1, &["park", &text(id)]);
    output.assert_stderr_contains("not today");

    // A lost connection would have exit code 8, and the outcome would be unknown.
    assert!(
        !output.stderr.contains("whizbang audit show"),
        "{}",
        output.stderr
    );
    assert_eq!(before, db.checksum_wh_tables().await);

    let states: Vec<String> = db
        .scalar("SELECT array_agg(state) FROM whizbang_operator.operations")
        .await;
    assert_eq!(states, ["failed"]);
}
