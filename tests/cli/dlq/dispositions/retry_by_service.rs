//! `dlq retry-by-service`.

use std::time::Duration;

use sqlx::postgres::PgListener;

use super::{fetch_status_and_disposition, is_due, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

#[suite::test(any_era)]
async fn retry_by_service_notifies_the_live_instances(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let id = db.insert(DeadLetter::outbox().needs_decision()).await;

    let mut listener = PgListener::connect(&db.url()).await.unwrap();
    listener
        .listen(&format!("wh_work_i_{instance}"))
        .await
        .unwrap();

    run(
        &db,
        &[
            "retry-by-service",
            &id.to_string(),
            "--allow-unknown-order",
            "--allow-lossy",
        ],
    )
    .expect_status(0);

    let notification = tokio::time::timeout(Duration::from_secs(10), listener.recv())
        .await
        .unwrap()
        .unwrap();
    assert_eq!(notification.payload(), "deadletter");
    assert_eq!(fetch_status_and_disposition(&db, id).await, (0, 1));
    assert!(is_due(&db, id).await);
}

#[suite::test(quick, any_era)]
async fn retry_by_service_at_a_time_leaves_it_until_then(db: TestDatabase) {
    let id = db.insert(DeadLetter::perspective()).await;

    run(
        &db,
        &[
            "retry-by-service",
            &id.to_string(),
            "--at",
            "2126-01-01T00:00:00Z",
            "--allow-unknown-order",
        ],
    )
    .expect_status(0);

    assert!(!is_due(&db, id).await);

    let is_due_then: bool = db
        .scalar("SELECT EXISTS (SELECT FROM fetch_dead_letters_due('2126-01-01T00:00:00Z', 10))")
        .await;
    assert!(is_due_then);

    run(
        &db,
        &["retry-by-service", &id.to_string(), "--at", "2h ago"],
    )
    .expect_status(2);
}

#[suite::test(any_era)]
async fn retry_by_service_uses_the_server_clock(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await.to_string();

    let late = Whizbang::new(&db).with_clock("2020-01-01T00:00:00Z");
    late.args([
        "dlq",
        "retry-by-service",
        &id,
        "--at",
        "+2h",
        "--allow-unknown-order",
        "--allow-lossy",
        "--yes",
        "--reason",
        "r",
    ])
    .run()
    .expect_status(0);

    let is_due_then: bool = db
        .scalar("SELECT next_recovery_at > now() + interval '1h' FROM wh_dead_letters")
        .await;

    assert!(is_due_then);
}
