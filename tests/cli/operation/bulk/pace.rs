//! `--rate`, `--max-waiting` and `--max-drift` slow a bulk change down or stop it.

use std::time::{Duration, Instant};

use super::{
    change_command, count_requeued, insert_dead_letters, plan_replay, replay_command, totals,
};
use crate::support::database::TestDatabase;

#[suite::test(any_era)]
async fn the_rate_is_not_exceeded(db: TestDatabase) {
    insert_dead_letters(&db, 30).await;

    let start = Instant::now();
    replay_command(&db, &["--yes", "--rate", "10/s"])
        .run()
        .expect_status(0);

    assert!(
        start.elapsed() >= Duration::from_secs(2),
        "{:?}",
        start.elapsed()
    );
    assert_eq!(count_requeued(&db).await, (30, 30));
}

#[suite::test(any_era)]
async fn the_next_chunk_waits_while_the_backlog_is_too_large(db: TestDatabase) {
    insert_dead_letters(&db, 30).await;
    let mut run = replay_command(&db, &["--yes", "--chunk", "6", "--max-waiting", "10"]).spawn();

    // The replay applies two chunks, and then pauses until the backlog shrinks.
    db.wait_until(
        "SELECT EXISTS (SELECT FROM whizbang_operator.operations WHERE waits_for = 'backlog')",
    )
    .await;
    assert_eq!(count_requeued(&db).await, (12, 12));

    while run.is_running() {
        db.execute("DELETE FROM wh_outbox").await;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    let output = run.wait().expect_status(0);
    assert_eq!(totals(&output), [30, 30, 0, 0, 0]);
    output.assert_stderr_contains("paused");
}

#[suite::test(any_era)]
async fn max_drift_stops_a_plan_whose_items_changed_since(db: TestDatabase) {
    insert_dead_letters(&db, 40).await;

    // Items refused at planning time do not count as drift.
    db.execute(
        "UPDATE wh_dead_letters SET source_table = 'wh_unknown'
           WHERE dead_letter_id IN
         (SELECT dead_letter_id FROM wh_dead_letters ORDER BY source_id LIMIT 10)",
    )
    .await;

    let operation = plan_replay(&db);
    let other = plan_replay(&db);

    // The items change once the first chunk has been applied.
    db.execute(
        "CREATE FUNCTION give_up_half() RETURNS trigger LANGUAGE plpgsql
         SET search_path FROM CURRENT AS $$
         BEGIN
             UPDATE wh_dead_letters SET recovery_status = 4 WHERE dead_letter_id IN (
                 SELECT m.id FROM whizbang_operator.members AS m
                 WHERE m.operation_id = NEW.operation_id AND m.ordinal BETWEEN 10 AND 29);
             RETURN NULL;
         END $$;
         CREATE TRIGGER give_up_half AFTER INSERT ON whizbang_operator.audit
             FOR EACH ROW EXECUTE FUNCTION give_up_half()",
    )
    .await;

    let apply = |operation: &str, max_drift: &str| {
        change_command(
            &db,
            &[
                "operation",
                "apply",
                operation,
                "--yes",
                "--chunk",
                "5",
                "--max-drift",
                max_drift,
            ],
        )
    };
    let stopped = apply(&operation, "5%").run().expect_status(3);
    stopped.assert_stderr_contains("--max-drift");
    assert!(totals(&stopped)[4] > 0);

    let rest = apply(&other, "90%").run().expect_status(3);
    assert_eq!(totals(&rest)[4], 0);

    // Resuming accepts the drift so far.
    let resumed = apply(&operation, "5%").run();
    assert!(
        totals(&resumed)[4] < totals(&stopped)[4],
        "{}",
        resumed.stderr
    );
}

#[suite::test(any_era)]
async fn max_drift_is_checked_before_the_first_chunk(db: TestDatabase) {
    insert_dead_letters(&db, 6).await;
    let operation = plan_replay(&db);
    db.execute(
        "UPDATE wh_dead_letters SET recovery_status = 4
         WHERE dead_letter_id IN (SELECT dead_letter_id FROM wh_dead_letters LIMIT 2)",
    )
    .await;

    let apply = |max_drift: &str| {
        change_command(&db, &["operation", "apply", &operation, "--yes"])
            .args(["--max-drift", max_drift])
            .run()
    };
    apply("5%")
        .expect_status(6)
        .assert_stderr_contains("--max-drift");
    assert_eq!(count_requeued(&db).await, (0, 0));

    apply("50%").expect_status(3);
    assert_eq!(count_requeued(&db).await, (4, 4));
}
