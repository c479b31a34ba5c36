//! `saga probe`: the answers of participants, and what makes an answer unknown.

use std::time::{Duration, Instant};

use serde_json::json;

use super::{CONFIG, checkout, database, repair, rows, saga, saga_with};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

/// Probes with a shell script that takes the id. Only a hanging script should time out, even on a
/// busy machine.
fn probe_with_script(db: &TestDatabase, script: &str, id: &str) -> (Output, Duration) {
    let limit = if script.contains("sleep") { "1s" } else { "1m" };
    let config = format!(
        "{CONFIG}[saga.checkout.probes.script]\ncommand = {}\ntimeout = '{limit}'\n",
        json!(["sh", "-c", script, "probe", "{saga_id}"])
    );
    let started = Instant::now();

    let output = saga_with(
        db,
        &config,
        &["probe", id, "--probe", "script", "-o", "json"],
    )
    .expect_status(0);
    (output, started.elapsed())
}

#[suite::test]
async fn a_refund_is_offered_only_for_money_that_nobody_is_refunding() {
    let (db, failed) = repair::database_with_checkout("COMPENSATION_FAILED").await;
    let running = repair::insert_captured_checkout(&db, 2, "PAID").await;
    let refunded = checkout(3, "COMPENSATION_FAILED").insert(&db).await;
    // This compensation is accepted, but has no effect yet.
    let config = repair::config("settle = \"1h\"", "sql = \"SELECT $1::text, $2::text\"").replace(
        "count(*) AS captures",
        "coalesce(sum(amount), 0) AS captured",
    );
    let offers_refund = |id: &str| {
        let probed = saga_with(&db, &config, &["probe", id]).expect_status(0);
        probed.next_steps() == [format!("saga compensate {id}")]
    };

    assert!(offers_refund(&failed));
    assert!(!offers_refund(&running) && !offers_refund(&refunded));

    let retried = repair::insert_captured_checkout(&db, 4, "COMPENSATION_FAILED").await;
    let stream = retried.parse().unwrap();
    let letter = db
        .insert(DeadLetter::outbox().stream(stream).needs_decision())
        .await;
    assert!(offers_refund(&retried));
    let replay = [
        "replay",
        &letter.to_string(),
        "--include-closed-sagas",
        "--allow-unknown-order",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&db).args(replay).run().expect_status(0);
    assert!(!offers_refund(&retried));
    saga_with(&db, &config, &["probe", &retried]).assert_stderr_contains("may still refund it");

    let compensate = ["compensate", &failed, "--reason", "r", "--yes"];
    saga_with(&db, &config, &compensate);
    assert!(!offers_refund(&failed));
}

#[suite::test(quick)]
async fn a_statement_answers_with_one_row() {
    let db = database().await;
    let id = checkout(1, "PAID").insert(&db).await;
    let probe = || rows(&saga(&db, &["probe", &id, "-o", "json"]).expect_status(0)).remove(0);
    assert_eq!(probe()["answer"], "not-durable");

    db.execute(&format!(
        "INSERT INTO orders_svc.captures VALUES ('{id}', 5)"
    ))
    .await;

    let answer = probe();
    assert_eq!(answer["answer"], "durable");
    assert_eq!(answer["details"]["captures"], "1");

    // A double capture is not a durable effect, and does not justify completion.
    db.execute(&format!(
        "INSERT INTO orders_svc.captures VALUES ('{id}', 5)"
    ))
    .await;
    assert_eq!(probe()["answer"], "repeated");

    db.execute("DROP TABLE orders_svc.captures").await;
    let answer = probe();
    assert_eq!(answer["answer"], "unknown");
    assert!(
        answer["why"].as_str().unwrap().contains("captures"),
        "{answer}"
    );
}

#[suite::test]
async fn a_statement_that_says_neither_yes_nor_no_is_unknown() {
    let mut screens = Screens::new();
    let db = database().await;
    let id = checkout(1, "PAID").insert(&db).await;
    for sql in [
        "SELECT true AS durable WHERE $1 = ''",
        "SELECT true AS durable FROM generate_series(1, 2) WHERE $1 <> ''",
        "SELECT NULL::boolean AS durable WHERE $1 <> ''",
        "SELECT 'yes' AS durable WHERE $1 <> ''",
        "SELECT true AS captured WHERE $1 <> ''",
        "SELECT true AS durable FROM pg_sleep(20) WHERE $1 <> ''",
    ] {
        // Only the sleeping statement should time out, even on a busy machine.
        let sleeps = sql.contains("pg_sleep");
        let limit = if sleeps { "200ms" } else { "1m" };
        let config =
            format!("{CONFIG}[saga.checkout.probes.p]\nsql = \"{sql}\"\ntimeout = '{limit}'\n");
        let output =
            saga_with(&db, &config, &["probe", &id, "--probe", "p", "-o", "json"]).expect_status(0);
        let answer = rows(&output).remove(0);
        assert_eq!(answer["answer"], "unknown", "{sql}");

        if sleeps {
            assert!(
                answer["why"].as_str().unwrap().contains("timeout"),
                "{answer}"
            );
        } else {
            screens.add_part(
                &output,
                &format!("why ({sql})"),
                answer["why"].as_str().unwrap(),
            );
        }
    }
}

#[suite::test]
async fn a_command_answers_with_exit_0_and_json_and_everything_else_is_unknown() {
    let mut screens = Screens::new();
    let db = database().await;
    let id = checkout(1, "PAID").insert(&db).await;
    for (script, answer) in [
        ("echo '{\"durable\": true, \"id\": \"'$1'\"}'", "durable"),
        ("echo '{\"durable\": false}'", "not-durable"),
        ("echo '{\"durable\": null}'", "unknown"),
        ("echo '{\"durable\": true}'; exit 1", "unknown"),
        ("echo 'no such host' >&2; exit 2", "unknown"),
        ("echo '{\"durable\": true}'; kill -9 $$", "unknown"),
        ("echo durable", "unknown"),
        ("echo '{\"durable\": true}'; sleep 30", "unknown"),
        ("(sleep 30; true) & echo '{\"durable\": true}'", "unknown"),
    ] {
        let (output, took) = probe_with_script(&db, script, &id);

        let row = rows(&output).remove(0);
        assert_eq!(row["answer"], answer, "{script}: {row}");
        screens.add_part(&output, &format!("why ({script})"), &row["why"]);
        assert!(took < Duration::from_secs(20), "{script}: {took:?}");
        if script.contains("$1") {
            assert_eq!(row["details"]["id"], json!(id));
        }
    }
}

#[suite::test]
async fn a_probe_that_is_not_configured_is_an_error() {
    let db = database().await;
    let id = checkout(1, "PAID").insert(&db).await;

    saga(&db, &["probe", &id, "--probe", "gone"]).expect_status(2);
    saga(&db, &["probe", "nonsense"]).expect_status(6);
    saga(&db, &["probe", &id, "--saga", "return"]).expect_status(78);
}
