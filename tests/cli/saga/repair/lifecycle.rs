//! A repair is one operation, which later attempts continue until it has a result.

use std::path::Path;

use nix::sys::signal::Signal;

use super::{
    LOCKED_SQL, compensate, config, confirm_refund, count_rows, database_with_checkout,
    gated_config, insert_captured_checkout, item_code, kill_while_holding_messages, logged_keys,
    open_gate, repair_operations, rows, script, sql_compensation_config, wait_for_script,
};
use crate::saga::repair::with_job_keys;
use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn change(db: &TestDatabase, config: &str, args: &[&str]) -> Whizbang {
    change_because(db, args, "r").config(config)
}

fn on_operation(db: &TestDatabase, config: &str, verb: &str, id: &str) -> Output {
    change(db, config, &["operation", verb, id]).run()
}

async fn first_operation(db: &TestDatabase) -> String {
    db.scalar("SELECT min(operation_id::text) FROM whizbang_operator.operations")
        .await
}

async fn kill_during_script(db: &TestDatabase, dir: &Path, id: &str, extra_args: &[&str]) {
    let program = change(db, &gated_config(dir), &["saga", "compensate", id]).args(extra_args);
    let running = program.spawn();
    wait_for_script(dir).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    db.wait_until(&format!("SELECT NOT ({})", LOCKED_SQL)).await;
}

#[suite::test]
async fn a_script_that_has_begun_finishes_despite_sigterm() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let program = change(&db, &gated_config(dir.path()), &["saga", "compensate", &id]);

    let mut terminal = program.spawn_on_terminal();
    wait_for_script(dir.path()).await;
    terminal.signal(Signal::SIGTERM);
    terminal.expect("waiting for the repair");
    terminal.signal(Signal::SIGTERM);

    confirm_refund(&db).await;
    open_gate(dir.path());
    terminal.finish().expect_status(0);
    assert!(dir.path().join("finished").exists());
    assert_eq!(repair_operations(&db).await, ["compensate settled 1"]);
}

#[suite::test]
async fn a_second_ctrl_c_kills_the_script() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let program = change(&db, &gated_config(dir.path()), &["saga", "compensate", &id]);

    let mut terminal = program.spawn_on_terminal();
    wait_for_script(dir.path()).await;
    terminal.signal(Signal::SIGINT);
    terminal.expect("waiting for the repair");
    terminal.signal(Signal::SIGINT);

    let output = terminal.finish().expect_status(130);
    output.assert_stdout_contains("may have taken effect");
    assert_eq!(repair_operations(&db).await, ["compensate running 0"]);
}

#[suite::test]
async fn reconcile_finishes_its_repair_after_sigterm_and_starts_no_other() {
    let (db, _) = database_with_checkout("PAID").await;
    insert_captured_checkout(&db, 2, "PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = with_job_keys(&gated_config(dir.path()))
        .replace("settle =", "repair = \"compensate\"\nsettle =");

    let program = change(&db, &config, &["reconcile", "checkout", "--apply"]);
    let mut terminal = program.spawn_on_terminal();
    wait_for_script(dir.path()).await;
    terminal.signal(Signal::SIGTERM);
    terminal.expect("waiting for the repair");
    open_gate(dir.path());

    terminal.finish().expect_status(130);
    assert!(dir.path().join("finished").exists());
    assert_eq!(logged_keys(dir.path()).len(), 1);
}

#[suite::test]
async fn the_operation_that_made_a_repair_gets_its_result_whoever_confirms_it() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let config = gated_config(dir.path());
    kill_during_script(&db, dir.path(), &id, &["--actor", "maria"]).await;
    let operation = first_operation(&db).await;

    screens.add(&on_operation(&db, &config, "cancel", &operation).expect_status(6));
    screens.add(&on_operation(&db, &config, "resume", &operation).expect_status(3));

    confirm_refund(&db).await;
    let reconcile = ["reconcile", "checkout", "--apply", "--actor", "cron"];
    change(&db, &config, &reconcile).run().expect_status(0);
    assert_eq!(repair_operations(&db).await, ["compensate settled 1"]);
    assert_eq!(logged_keys(dir.path()).len(), 1);

    let last_record_sql = "
        SELECT concat_ws(' ', body::jsonb ->> 'actor', body::jsonb #>> '{by,actor}')
        FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1";
    assert_eq!(db.scalar::<String>(last_record_sql).await, "maria cron");

    let read = |args: &[&str]| Whizbang::new(&db).args(args).run().expect_status(0);
    read(&["operation", "show", &operation]).assert_stdout_contains("maria compensated");
    read(&["audit", "verify"]);
}

#[suite::test]
async fn resuming_never_repeats_a_script_even_if_the_operation_was_a_repetition() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    kill_during_script(&db, dir.path(), &id, &["--again"]).await;

    let operation = first_operation(&db).await;
    on_operation(&db, &gated_config(dir.path()), "resume", &operation).expect_status(3);
    assert_eq!(logged_keys(dir.path()).len(), 1);
}

#[suite::test]
async fn an_interrupted_script_is_neither_failed_nor_repeated_within_its_timeout() {
    let mut screens = Screens::new();
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    kill_during_script(&db, dir.path(), &id, &["--actor", "maria"]).await;
    let operation = first_operation(&db).await;
    let config = gated_config(dir.path()).replace("settle = \"1h\"", "settle = \"1ms\"");

    on_operation(&db, &config, "resume", &operation).expect_status(3);
    let repeated = compensate(&db, &config, &id, &["--again"]).expect_status(6);
    assert_eq!(item_code(&repeated), "still-running");
    assert_eq!(logged_keys(dir.path()).len(), 1);

    let show = Whizbang::new(&db).args(["operation", "show", &operation]);
    screens.add(&show.run().expect_status(0));

    db.execute("UPDATE whizbang_operator.repairs SET started_at = now() - interval '6 minutes'")
        .await;
    on_operation(&db, &config, "resume", &operation).expect_status(1);

    let preview = compensate(&db, &config, &id, &["--again", "--dry-run"]).expect_status(0);
    preview.assert_stdout_contains("This repeats an attempt by maria that failed");
}

#[suite::test]
async fn a_repetition_is_refused_after_an_attempt_that_its_preview_did_not_show() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let failing = config("settle = \"1h\"", &script(dir.path(), "exit 4"));
    compensate(&db, &failing, &id, &[]).expect_status(1);

    // The script succeeds from now on, but the participant is slow to show it.
    let config = config("settle = \"1h\"", &script(dir.path(), "exit 0"));
    let repeat = ["saga", "compensate", &id, "--again", "--reason", "r"];
    let program = Whizbang::new(&db).config(&config).args(repeat);
    let mut terminal = program.spawn_on_terminal();
    terminal.expect("Continue?");

    compensate(&db, &config, &id, &["--again"]).expect_status(3);
    terminal.send_line("y");

    let output = terminal.finish().expect_status(6);
    output.assert_stdout_contains("another attempt");
    assert_eq!(logged_keys(dir.path()).len(), 2);
}

#[suite::test]
async fn a_compensation_warns_about_a_parked_message_and_leaves_it() {
    let (db, id) = database_with_checkout("PAID").await;
    let parked = Row::outbox().stream(id.parse().unwrap()).parked();
    let message = db.insert(parked).await;

    let args = ["saga", "compensate", &id];
    let output = change(&db, &sql_compensation_config(), &args).run();

    output
        .expect_status(0)
        .assert_stderr_contains(&format!("message {message} stays parked"));
    assert_eq!(count_rows(&db, "wh_outbox").await, 1);
}

#[suite::test]
async fn a_repetition_ends_the_unconfirmed_operation_without_claiming_its_result() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    kill_during_script(&db, dir.path(), &id, &[]).await;

    compensate(&db, &sql_compensation_config(), &id, &["--again"]).expect_status(0);

    assert_eq!(
        repair_operations(&db).await,
        ["compensate settled 0", "compensate settled 1"]
    );
    let pending = "whizbang_operator.items WHERE result = 'pending' AND code = 'unknown'";
    assert_eq!(count_rows(&db, pending).await, 1);
}

#[suite::test]
async fn a_repair_that_was_interrupted_before_its_effect_is_continued_by_its_operation() {
    let (db, id) = database_with_checkout("PAID").await;
    kill_while_holding_messages(&db, &id, &[]).await;

    let operation = first_operation(&db).await;
    on_operation(&db, &sql_compensation_config(), "resume", &operation).expect_status(0);

    assert_eq!(repair_operations(&db).await, ["compensate settled 1"]);
    assert_eq!(count_rows(&db, "refunds").await, 1);
}

#[suite::test]
async fn cancelling_an_interrupted_repair_says_how_to_release_its_messages() {
    let (db, id) = database_with_checkout("PAID").await;
    let config = sql_compensation_config();
    kill_while_holding_messages(&db, &id, &[]).await;

    let operation = first_operation(&db).await;
    let output = on_operation(&db, &config, "cancel", &operation).expect_status(0);
    output.assert_stderr_contains("whizbang undo");

    // The next run releases them too.
    change(&db, &config, &["reconcile", "checkout", "--apply"]).run();
    assert_eq!(count_rows(&db, "wh_outbox").await, 1);
    assert_eq!(count_rows(&db, "refunds").await, 0);
}

#[suite::test]
async fn a_repair_gets_its_result_after_the_service_has_deleted_the_saga() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    kill_during_script(&db, dir.path(), &id, &[]).await;
    db.execute("DELETE FROM captures; DELETE FROM checkouts")
        .await;

    let operation = first_operation(&db).await;
    let output = on_operation(&db, &gated_config(dir.path()), "resume", &operation);

    Screens::new().add(&output.expect_status(0));
    assert_eq!(repair_operations(&db).await, ["compensate settled 1"]);
    assert_eq!(logged_keys(dir.path()).len(), 1, "the script ran once");
}

#[suite::test]
async fn a_secret_in_the_error_of_a_script_is_not_recorded() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    let leak = "echo 'rejected; token: hunter''2' >&2; exit 4";
    let config = config("settle = \"1ms\"", &script(dir.path(), leak));

    let output = compensate(&db, &config, &id, &[]).expect_status(1);

    let message = rows(&output)[0]["message"].to_string();
    assert!(message.contains("rejected") && !message.contains("hunter2"));
    let leaks = "whizbang_operator.repairs WHERE why LIKE '%hunter2%'";
    assert_eq!(count_rows(&db, leaks).await, 0);
}

#[suite::test]
async fn a_new_rule_reaches_a_repair_that_was_interrupted_before_its_effect() {
    let (db, id) = database_with_checkout("PAID").await;
    let config = sql_compensation_config();
    kill_while_holding_messages(&db, &id, &[]).await;
    db.execute(
        "INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('compensate', 0)",
    )
    .await;

    let operation = first_operation(&db).await;
    on_operation(&db, &config, "resume", &operation).expect_status(5);
    change(&db, &config, &["saga", "compensate", &id])
        .run()
        .expect_status(5);
    assert_eq!(count_rows(&db, "refunds").await, 0);
}

#[suite::test]
async fn a_job_takes_over_the_holds_of_an_interrupted_repair_without_releasing_them() {
    let (db, id) = database_with_checkout("PAID").await;
    kill_while_holding_messages(&db, &id, &[]).await;

    let config = with_job_keys(&sql_compensation_config())
        .replace("settle =", "repair = \"compensate\"\nsettle =");
    let reconcile = change(&db, &config, &["reconcile", "checkout", "--apply"]);
    reconcile.run().expect_status(0);

    assert_eq!(
        repair_operations(&db).await,
        ["compensate settled 0", "reconcile settled 1"]
    );
    let releases = "whizbang_operator.operations WHERE action = 'undo'";
    assert_eq!(count_rows(&db, releases).await, 0);
}

#[suite::test]
async fn an_operation_ends_unconfirmed_if_a_participant_never_answers_again() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    kill_during_script(&db, dir.path(), &id, &[]).await;
    db.execute(
        "UPDATE checkouts SET state = 'COMPENSATED';
         UPDATE whizbang_operator.repairs SET started_at = now() - interval '26 hours'",
    )
    .await;

    let silent = gated_config(dir.path()).replace("count(*) > 0 AS", "NULL::boolean AS");
    on_operation(&db, &silent, "resume", &first_operation(&db).await).expect_status(3);
    assert_eq!(repair_operations(&db).await, ["compensate settled 0"]);
}

#[suite::test]
async fn the_schema_keeps_an_earlier_version_from_repeating_or_moving_a_repair() {
    let (db, id) = database_with_checkout("PAID").await;
    let dir = tempfile::tempdir().unwrap();
    kill_during_script(&db, dir.path(), &id, &["--again"]).await;

    let repeat = db.psql("UPDATE whizbang_operator.repairs SET tries = tries + 1");
    repeat.assert_stderr_contains("may already have made its repair");

    db.execute("UPDATE whizbang_operator.repairs SET operation_id = gen_random_uuid()")
        .await;
    let maker_sql = "SELECT operation_id::text FROM whizbang_operator.repairs";
    assert_eq!(
        db.scalar::<String>(maker_sql).await,
        first_operation(&db).await
    );
}
