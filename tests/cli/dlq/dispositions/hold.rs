//! `dlq hold`.

use serde_json::json;
use sqlx::{Connection, Executor};
use uuid::Uuid;

use super::{count_audit_records, dlq, fetch_status_and_disposition, is_due, run};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;

#[suite::test(quick, any_era)]
async fn a_hold_outlasts_deploys(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = db.insert(table.dead_letter()).await;

        run(&db, &["hold", &id.to_string()]).expect_status(0);
        assert_eq!(fetch_status_and_disposition(&db, id).await, (2, 2));

        db.execute("SELECT reset_dead_letters_for_generation('the-next-build')")
            .await;
        assert_eq!(fetch_status_and_disposition(&db, id).await, (2, 2));
        assert!(!is_due(&db, id).await);

        let notes: String = db
            .scalar(&format!(
                "SELECT operator_actor || '|' || operator_notes FROM wh_dead_letters \
                 WHERE dead_letter_id = '{id}'"
            ))
            .await;
        assert!(
            notes.starts_with("ana|") && notes.ends_with("Z ana: hold: broker was down"),
            "{notes}"
        );
    }
}

#[suite::test(any_era)]
async fn only_one_of_two_concurrent_holds_succeeds(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let mut worker = db.connect().await;
    let mut lock = worker.begin().await.unwrap();
    lock.execute("SELECT FROM wh_dead_letters FOR UPDATE")
        .await
        .unwrap();

    let start = || dlq(&db, &["hold", &id, "--lock-timeout", "60s", "-o", "json"]);
    let first = start();
    let second = start();
    let running = [first.spawn(), second.spawn()];
    db.wait_until(
        "SELECT count(*) >= 2 FROM pg_stat_activity \
         WHERE datname = current_database() AND wait_event_type = 'Lock'",
    )
    .await;

    lock.rollback().await.unwrap();
    let mut statuses: Vec<i32> = running.map(|running| running.wait().status).to_vec();
    statuses.sort_unstable();
    assert_eq!(statuses, [0, 6]);
    assert_eq!(count_audit_records(&db).await, 2);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn a_locked_dead_letter_is_a_conflict(db: TestDatabase) {
    let first = db.insert(DeadLetter::outbox()).await;
    let second = db.insert(DeadLetter::outbox()).await;
    let mut worker = db.connect().await;
    let mut lock = worker.begin().await.unwrap();
    lock.execute(sqlx::AssertSqlSafe(format!(
        "SELECT FROM wh_dead_letters WHERE dead_letter_id = '{first}' FOR UPDATE"
    )))
    .await
    .unwrap();

    run(
        &db,
        &["hold", &first.to_string(), "--lock-timeout", "100ms"],
    )
    .expect_status(6);

    let output = run(
        &db,
        &[
            "hold",
            &first.to_string(),
            &second.to_string(),
            "-o",
            "json",
        ],
    )
    .expect_status(3);
    assert_eq!(output.json()["data"][0]["code"], "locked");

    lock.rollback().await.unwrap();
    assert_eq!(
        (
            fetch_status_and_disposition(&db, first).await,
            fetch_status_and_disposition(&db, second).await
        ),
        ((0, 0), (2, 2))
    );
}

#[suite::test(each_era)]
async fn no_older_dead_letter_brings_a_stopped_message_back(db: TestDatabase) {
    for (verb, stopped) in [("hold", (2, 2)), ("give-up", (4, 3))] {
        // A deploy or campaign may release a held dead letter (status 2), and a recovery in
        // progress (status 1) may still finish.
        for status in [0, 2, 1] {
            if status == 1 && db.era() >= Era::V0_2624 {
                // In these eras, the service itself holds the older dead letter.
                continue;
            }

            let message = Uuid::now_v7();
            let letter = |at| DeadLetter::inbox().source(message).at(at);
            let older = db.insert(letter("-2h").status(status)).await;
            let newest = db.insert(letter("-1h")).await.to_string();

            let output = run(&db, &[verb, &newest, "-o", "json"]).expect_status(0);
            assert_eq!(output.json()["data"][0]["warnings"], json!([]));
            assert_eq!(
                fetch_status_and_disposition(&db, older).await,
                stopped,
                "{verb} {status}"
            );

            run(&db, &["unhold", &older.to_string(), "--allow-lossy"]).expect_status(6);
        }
    }
}
