//! A repair is probed, recorded and made once, or refused.

use serde_json::{Value, json};

use super::{
    SLOW_REPAIR_RUNS, compensate, config, count_rows, database_with_checkout, item_code,
    logged_keys, script, slow_config, sql_compensation_config, state_of_repair,
};
use crate::saga::{CONFIG, rows, saga_with};
use crate::support::command::Whizbang;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn a_compensation_is_made_once_with_its_record_and_confirmed_by_the_probes() {
    let (db, id) = database_with_checkout("PAID").await;
    let config = sql_compensation_config();

    let output = compensate(&db, &config, &id, &[]).expect_status(0);
    let after = &rows(&output)[0]["after"];
    assert_eq!(after["state"], "done");
    assert_eq!(
        after["probes"],
        json!({"before": {"payment": "durable"}, "after": {"payment": "not-durable"}})
    );

    let key = after["repair_key"].as_str().unwrap();
    assert_eq!(db.scalar::<String>("SELECT key FROM refunds").await, key);

    // The audit record names the saga, the invariant, the actor and the request.
    let record: Value = db
        .scalar("SELECT body::jsonb FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1")
        .await;
    assert_eq!(record["action"], "compensate");
    assert_eq!(record["reason"], "cancelled");

    let parameters = &record["parameters"];
    assert_eq!(parameters["saga_id"], json!(id));
    assert_eq!(parameters["by"], "person");
    assert_eq!(parameters["invariant"], "checkout:past-deadline");
    assert_eq!(record["by"]["probes"], after["probes"]);

    // Repeating the repair does nothing.
    let output = compensate(&db, &config, &id, &["--again"]).expect_status(6);
    assert_eq!(item_code(&output), "repaired");
    output.assert_stdout_contains("--invariant");
    assert_eq!(count_rows(&db, "refunds").await, 1);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test]
async fn a_stale_writer_is_rejected_by_the_version_of_the_saga() {
    let (db, id) = database_with_checkout("PAID").await;
    let config = slow_config(1.5);
    let program = Whizbang::new(&db)
        .config(&config)
        .args(["saga", "compensate", &id])
        .args(["--reason", "r", "--yes", "-o", "json"]);

    let running = program.spawn();
    db.wait_until(&format!("SELECT {SLOW_REPAIR_RUNS}")).await;
    db.execute("UPDATE checkouts SET version = version + 1, state = 'SHIPPED'")
        .await;

    let output = running.wait().expect_status(6);
    assert_eq!(item_code(&output), json!("moved"));
    assert_eq!(state_of_repair(&db).await, "refused".to_owned());
    assert_eq!(count_rows(&db, "refunds").await, 0);
    assert_eq!(count_rows(&db, "captures").await, 1);

    // The repair left nothing behind, so it can be retried.
    compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);
    assert_eq!(count_rows(&db, "refunds").await, 1);
}

#[suite::test(quick)]
async fn concurrent_repairs_run_once() {
    let (db, id) = database_with_checkout("PAID").await;
    let config = slow_config(1.0);
    let programs: Vec<Whizbang> = (0..3)
        .map(|_| {
            Whizbang::new(&db)
                .config(&config)
                .args(["saga", "compensate", &id])
                .args(["--reason", "r", "--yes", "-o", "json"])
        })
        .collect();

    let running: Vec<_> = programs.iter().map(Whizbang::spawn).collect();
    let mut statuses: Vec<i32> = running
        .into_iter()
        .map(|running| running.wait().status)
        .collect();

    statuses.sort_unstable();
    assert_eq!(statuses, vec![0, 6, 6]);
    assert_eq!(count_rows(&db, "refunds").await, 1);
}

#[suite::test]
async fn a_repeated_repair_uses_the_same_key() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = config("settle = \"1ms\"", &script(dir.path(), "exit 4"));

    compensate(&db, &config, &id, &[]).expect_status(1);
    compensate(&db, &config, &id, &["--again"]).expect_status(1);

    let keys = logged_keys(dir.path());
    assert_eq!(keys.len(), 2);
    assert_eq!(keys[0], keys[1]);
}

#[suite::test]
async fn unknown_or_unconfirmable_sagas_are_not_repaired() {
    let (db, id) = database_with_checkout("PAID").await;
    let silent =
        sql_compensation_config().replace("count(*) > 0 AS durable", "NULL::boolean AS durable");
    assert_eq!(
        item_code(&compensate(&db, &silent, &id, &[]).expect_status(6)),
        "not-proved"
    );

    let without_probes = sql_compensation_config().replace(
        "[saga.checkout.probes.payment]\nsql",
        "[saga.other]\nquery = 'SELECT 1 AS saga_id'\nsteps",
    );
    assert_eq!(
        item_code(&compensate(&db, &without_probes, &id, &["--saga", "checkout"]).expect_status(6)),
        "not-configured"
    );

    let without_messages = sql_compensation_config().replace("messages = \"stream\"", "");
    assert_eq!(
        item_code(&compensate(&db, &without_messages, &id, &[]).expect_status(6)),
        "messages-unknown"
    );
    assert_eq!(
        item_code(&compensate(&db, CONFIG, &id, &[]).expect_status(6)),
        "not-configured"
    );
    assert_eq!(count_rows(&db, "refunds").await, 0);
}

#[suite::test(quick)]
async fn a_dry_run_probes_and_changes_nothing() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    db.insert(Row::outbox().stream(id.parse().unwrap())).await;

    let before = db.checksum_wh_tables().await;
    let args = [
        "compensate",
        id.as_str(),
        "--reason",
        "r",
        "--dry-run",
        "-o",
        "json",
    ];
    let output = saga_with(&db, &sql_compensation_config(), &args).expect_status(0);
    screens.add_field(&output, "/data/0/message");
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(count_rows(&db, "whizbang_operator.operations").await, 0);
}

#[suite::test]
async fn a_compensation_undoes_no_step_that_took_effect_after_its_preview() {
    for is_first_capture in [true, false] {
        let (db, id) = database_with_checkout("WAITING").await;
        if is_first_capture {
            db.execute("DELETE FROM captures").await;
        }

        let command = Whizbang::new(&db).config(&sql_compensation_config()).args([
            "saga",
            "compensate",
            &id,
            "--reason",
            "r",
        ]);
        let mut terminal = command.spawn_on_terminal();
        terminal.expect("[y/N]");
        db.execute(&format!("INSERT INTO captures VALUES ('{id}', 12.50)"))
            .await;
        terminal.send_line("y");

        terminal.finish().expect_status(6);
        assert_eq!(count_rows(&db, "refunds").await, 0);

        compensate(&db, &sql_compensation_config(), &id, &[]).expect_status(0);
        assert_eq!(count_rows(&db, "refunds").await, 1);
    }
}
