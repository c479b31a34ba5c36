//! `demo work`: the simulated service.

use uuid::Uuid;

use super::{Demo, query_count};

#[suite::test(full)]
fn no_command_waits_for_a_worker_that_is_not_running() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let run = |line: &str| demo.run_on_profile(&Vec::from_iter(line.split(' ')));

    let in_waves = run("replay --group 60eb09a6 --max-items 400 --reason back --yes -o json");
    let summary = &in_waves.json()["summary"];
    assert_eq!(summary["done"], 160);
    run(&format!(
        "operation watch {}",
        summary["operation_id"].as_str().unwrap()
    ))
    .expect_status(0);

    demo.run(&["demo", "start", "--fresh"]).expect_status(0);
    let canary = run(
        "replay --cause transient --status will-be-retried --table outbox --canary 2 --reason back --yes",
    );
    canary.assert_stderr_contains("canary: no message failed");
}

#[suite::test(full)]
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
