//! Repairs that fail or are interrupted.

use nix::sys::signal::Signal;
use serde_json::json;

use super::{
    SLOW_REPAIR_RUNS, compensate, config, count_rows, database_with_checkout, item_code,
    kill_while_holding_messages, logged_keys, script, slow_config, sql_compensation_config,
    state_of_repair, wait_for_script,
};
use crate::saga::rows;
use crate::support::command::Whizbang;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test]
async fn a_compensation_stays_failed_until_an_operator_finishes_it() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let failing = config(
        "settle = \"1ms\"",
        &script(dir.path(), "echo 'card expired' >&2; exit 4"),
    );

    let output = compensate(&db, &failing, &id, &[]).expect_status(1);

    let row = &rows(&output)[0];
    assert_eq!(row["code"], "compensation-failed");
    assert_eq!(row["after"]["remains"][0], "payment");
    assert!(
        row["message"].as_str().unwrap().contains("card expired"),
        "{row}"
    );

    let finding_sql = "SELECT invariant FROM whizbang_operator.findings WHERE state = 'open'";
    assert_eq!(
        db.scalar::<String>(finding_sql).await,
        "checkout:compensation-failed"
    );

    // Neither waiting nor probing changes the outcome, and nothing is retried automatically.
    compensate(&db, &failing, &id, &[]).expect_status(1);
    assert_eq!(state_of_repair(&db).await.as_str(), "compensation-failed");
    assert_eq!(logged_keys(dir.path()).len(), 1);

    let mut connection = db.connect().await;
    let refused = sqlx::query("UPDATE whizbang_operator.repairs SET state = 'failed'")
        .execute(&mut connection)
        .await;
    assert!(
        refused
            .unwrap_err()
            .to_string()
            .contains("failed_compensations_have_a_state_of_their_own")
    );

    // An operator finishes it by hand, and has that confirmed.
    db.execute("DELETE FROM captures; UPDATE checkouts SET state = 'FAILED'")
        .await;
    compensate(&db, &failing, &id, &[]).expect_status(0);
    assert_eq!(state_of_repair(&db).await.as_str(), "done");
    assert_eq!(logged_keys(dir.path()).len(), 1);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.findings WHERE state = 'open'")
            .await,
        0
    );
}

#[suite::test]
async fn a_command_that_cannot_start_is_not_a_failed_compensation() {
    let (db, id) = database_with_checkout("PAID").await;
    let row = db.insert(Row::outbox().stream(id.parse().unwrap())).await;
    let missing = config(
        "settle = \"1ms\"",
        "command = [\"/nonexistent/undo\", \"{saga_id}\", \"{repair_key}\"]",
    );

    assert_eq!(
        item_code(&compensate(&db, &missing, &id, &[]).expect_status(6)),
        "not-possible"
    );
    assert_eq!(state_of_repair(&db).await, "refused");
    assert_eq!(
        count_rows(&db, &format!("wh_outbox WHERE message_id = '{row}'")).await,
        1
    );

    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);
}

#[suite::test]
async fn a_retry_that_did_nothing_keeps_the_effects_of_earlier_tries() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    compensate(
        &db,
        &config("settle = \"1ms\"", &script(dir.path(), "exit 4")),
        &id,
        &[],
    )
    .expect_status(1);

    let missing = config(
        "settle = \"1ms\"",
        "command = ['/nonexistent/undo', '{saga_id}', '{repair_key}']",
    );
    assert_eq!(
        item_code(&compensate(&db, &missing, &id, &["--again"]).expect_status(6)),
        "not-possible"
    );
    assert_eq!(state_of_repair(&db).await, "compensation-failed");

    // The same goes for an interrupted retry, which is not repeated automatically.
    kill_while_holding_messages(&db, &id, &["--again"]).await;
    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(1);
    assert_eq!(state_of_repair(&db).await.as_str(), "compensation-failed");
    assert_eq!(count_rows(&db, "refunds").await, 0);

    compensate(&db, &sql_compensation_config(), &id, &["--again"]).expect_status(0);
}

#[suite::test]
async fn an_interrupted_statement_has_no_effect_and_the_next_run_repeats_it() {
    let (db, id) = database_with_checkout("PAID").await;
    let program = Whizbang::new(&db).config(&slow_config(1.0));
    let program = program.args(["saga", "compensate", &id, "--reason", "r", "--yes"]);

    let running = program.spawn();
    db.wait_until(&format!("SELECT {SLOW_REPAIR_RUNS}")).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    db.wait_until(&format!("SELECT NOT {SLOW_REPAIR_RUNS}"))
        .await;

    assert_eq!(state_of_repair(&db).await.as_str(), "started");
    assert_eq!(count_rows(&db, "refunds").await, 0);

    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);
    assert_eq!(state_of_repair(&db).await.as_str(), "done");
    assert_eq!(count_rows(&db, "refunds").await, 1);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test]
async fn an_interrupted_command_is_unknown_and_never_repeated_automatically() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = config("settle = \"1h\"", &script(dir.path(), "sleep 30"));
    let program = Whizbang::new(&db).config(&config);
    let program = program.args(["saga", "compensate", &id, "--reason", "r", "--yes"]);

    let running = program.spawn();
    wait_for_script(dir.path()).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    assert_eq!(state_of_repair(&db).await, "started");

    let output = compensate(&db, &config, &id, &[]).expect_status(3);
    assert_eq!(item_code(&output), json!("unknown"));
    assert_eq!(logged_keys(dir.path()).len(), 1);

    // Only the participants can confirm that it took effect after all.
    db.execute("DELETE FROM captures; UPDATE checkouts SET state = 'COMPENSATED'")
        .await;
    compensate(&db, &config, &id, &[]).expect_status(0);
    assert_eq!(state_of_repair(&db).await.as_str(), "done");
    assert_eq!(logged_keys(dir.path()).len(), 1);
}

#[suite::test]
async fn an_interrupted_repair_does_not_claim_that_nothing_changed() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    db.insert(Row::outbox().stream(id.parse().unwrap())).await;

    let program = Whizbang::new(&db).config(&slow_config(20.0));
    let program = program.args(["saga", "compensate", &id, "--reason", "r", "--yes"]);

    let running = program.spawn();
    db.wait_until(&format!("SELECT {SLOW_REPAIR_RUNS}")).await;
    running.signal(Signal::SIGTERM);

    let output = running.wait().expect_status(130);
    let error = output
        .stderr
        .lines()
        .skip_while(|line| !line.starts_with("error:"))
        .collect::<Vec<_>>();
    assert!(!error.is_empty(), "{}", output.stderr);
    screens.add_part(&output, "stderr from the error on", error.join("\n"));

    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);
    assert_eq!(count_rows(&db, "refunds").await, 1);
    assert_eq!(count_rows(&db, "wh_outbox").await, 0);
}
