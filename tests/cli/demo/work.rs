//! `demo work`: the simulated service.

use uuid::Uuid;

use super::{Demo, query_count};

#[suite::test]
fn beside_the_worker_a_canary_is_processed_and_a_retry_ends() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let replay = "--profile demo replay --verdict retry --status pending --table outbox \
                  --canary 2 --reason back --yes";
    let mut replay = demo.command(&replay.split(' ').collect::<Vec<_>>()).spawn();
    let mut retried = 0;
    let mut work = |limit: &[&str]| {
        let done = demo
            .run(&[&["demo", "work", "-o", "json"], limit].concat())
            .expect_status(0)
            .json();
        retried += done["data"][0]["retried"].as_i64().unwrap();
    };

    while replay.is_running() {
        work(&["--for", "1s"]);
    }

    work(&[]);
    let replayed = replay.wait();
    replayed.assert_stderr_contains("canary: no message failed");
    replayed.assert_stderr_contains("demo work");
    assert!(retried > 0);
}

#[suite::test]
async fn a_worker_clears_the_broker_backlog_and_keeps_no_leases() {
    let demo = Demo::new();
    let refused = demo.run(&["demo", "work"]).expect_status(8);
    refused.assert_stderr_contains("whizbang demo start");

    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;
    let newest_sql = "SELECT dead_letter_id FROM wh_dead_letters
                        WHERE source_table = 'wh_outbox' AND recovery_status = 0
                      ORDER BY dead_letter_id DESC LIMIT 1";
    let letter: Uuid = sqlx::query_scalar(newest_sql)
        .fetch_one(&mut *db)
        .await
        .unwrap();
    let id = letter.to_string();
    demo.run_on_profile(&["replay", &id, "--reason", "it is back", "--yes"])
        .expect_status(0);

    let settled_sql = format!(
        "SELECT count(*) FROM wh_dead_letters \
         WHERE dead_letter_id = '{letter}' AND recovery_status = 3"
    );
    let mut replayed = 0;
    while query_count(db, &settled_sql).await == 0 {
        let done = demo
            .run(&["demo", "work", "--for", "2s", "-o", "json"])
            .expect_status(0)
            .json();
        assert!(done["data"][0]["processed"].as_i64().unwrap() > 0, "{done}");
        replayed += done["data"][0]["replayed"].as_i64().unwrap();
    }

    // The service's own recovery may have brought others back.
    assert!(replayed >= 1);

    let held_sql = "SELECT count(*) FROM wh_outbox \
                    WHERE lease_expiry BETWEEN now() AND now() + interval '10 seconds'";
    assert_eq!(query_count(db, held_sql).await, 0);
}
