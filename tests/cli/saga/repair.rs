//! Repairs of one saga: held messages, proof, a record before the effect, the effect once, and what
//! is said of it.

use std::path::Path;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{CONFIG, checkout, checkout_id, create_tables, database, rows, saga_with};
use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

on_every_era!(what_is_pending_of_a_saga_is_held_before_it_is_compensated);

/// A compensation in SQL: the capture is given back, and the saga at its end.
pub const REFUND: &str = "WITH refund AS (DELETE FROM captures \
                          WHERE checkout = $1::uuid), log AS (INSERT INTO refunds \
                          SELECT $1::uuid, $2) UPDATE checkouts \
                          SET state = 'COMPENSATED', version = version + 1, updated_at = now() \
                          WHERE id = $1::uuid";

/// Configuration that completes a checkout.
pub const COMPLETE: &str = "[saga.checkout.complete]\n\
                            sql = \"UPDATE checkouts SET state = 'COMPLETED', version = version + \
                            1 WHERE id = $1::uuid\"\n";

/// The configuration with these keys for the checkout and a compensation.
pub fn config(keys: &str, compensate: &str) -> String {
    let config = CONFIG.replace(
        "messages = \"stream\"",
        &format!("messages = \"stream\"\n{keys}"),
    );
    format!("{config}\n[saga.checkout.compensate]\n{compensate}\ntimeout = \"20s\"\n")
}

/// With a compensation in SQL, at once after the deadline.
pub fn by_sql() -> String {
    let config = config("settle = \"1ms\"", &format!("sql = \"{REFUND}\""));
    format!("{config}{COMPLETE}")
}

/// An external compensation script that logs its key and then runs `more`. It is inline because a
/// newly written file cannot be executed while another thread spawns a process.
pub fn script(folder: &Path, more: &str) -> String {
    let script = format!("echo \"$2\" >> '{}'\n{more}", folder.join("keys").display());
    format!(
        "command = {}",
        json!(["sh", "-c", script, "undo", "{saga_id}", "{repair_key}"])
    )
}

/// The keys that the script was run with.
pub fn keys(folder: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(folder.join("keys")).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

/// Waits until the script was run.
pub async fn begun(folder: &Path) {
    for _ in 0..1_000 {
        if !keys(folder).is_empty() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    panic!("the script was never run");
}

/// A database with a paid checkout, and its id.
pub async fn paid(state: &str) -> (TestDatabase, String) {
    let db = database().await;
    prepare(&db).await;
    let id = captured(&db, 1, state).await;
    (db, id)
}

/// What the tests of repairs need besides the tables of the sagas.
pub async fn prepare(db: &TestDatabase) {
    db.execute("CREATE TABLE orders_svc.refunds (checkout uuid, key text)")
        .await;
}

/// A checkout with a capture, long past its deadline.
pub async fn captured(db: &TestDatabase, n: u32, state: &str) -> String {
    let checkout = checkout(n, state)
        .times("-3h", "-2h")
        .with("version", "3")
        .with("amount", "12.50");
    let id = checkout.with("currency", "EUR").insert(db).await;
    db.execute(&format!(
        "INSERT INTO orders_svc.captures VALUES ('{id}', 12.50)"
    ))
    .await;
    id
}

fn compensate(db: &TestDatabase, config: &str, id: &str, more: &[&str]) -> Output {
    let args = [
        &[
            "compensate",
            id,
            "--reason",
            "cancelled",
            "--yes",
            "-o",
            "json",
        ],
        more,
    ]
    .concat();

    saga_with(db, config, &args)
}

/// The code of the one item; null for one that is done.
fn code(output: &Output) -> Value {
    rows(output)[0]["code"].clone()
}

async fn count(db: &TestDatabase, what: &str) -> i64 {
    db.scalar(&format!("SELECT count(*) FROM {what}")).await
}

async fn state_of_repair(db: &TestDatabase) -> String {
    db.scalar("SELECT state FROM whizbang_operator.repairs")
        .await
}

#[tokio::test]
async fn without_dead_letters_what_is_pending_is_parked() {
    let db = TestDatabase::new(Era::A).await;
    create_tables(&db).await;
    prepare(&db).await;

    let id = captured(&db, 1, "PAID").await;
    let row = db.insert(Row::outbox().stream(id.parse().unwrap())).await;
    compensate(&db, &by_sql(), &id, &[]).expect_status(0);
    assert_eq!(
        count(
            &db,
            &format!("wh_outbox WHERE message_id = '{row}' AND scheduled_for = 'infinity'")
        )
        .await,
        1
    );
}

#[tokio::test]
async fn a_message_that_is_worked_on_stops_the_repair() {
    let (db, id) = paid("PAID").await;
    let stream: Uuid = id.parse().unwrap();
    let instance = db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(stream)).await;
    db.insert(Row::inbox().stream(stream).leased_by(instance, "5m"))
        .await;

    let before = db.checksum_wh_tables().await;
    assert_eq!(
        code(&compensate(&db, &by_sql(), &id, &[]).expect_status(6)),
        "leased"
    );
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(count(&db, "refunds").await, 0);
}

#[tokio::test]
async fn held_messages_are_released_if_the_repair_is_not_made() {
    let mut screens = Screens::new();
    let (db, id) = paid("PAID").await;
    let stream: Uuid = id.parse().unwrap();
    let row = db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.insert(DeadLetter::outbox().stream(stream)).await;

    // One that came back stays linked to its dead letter, also after it was held and let go.
    let dead = db
        .insert(DeadLetter::outbox().stream(stream))
        .await
        .to_string();
    let replay = [
        "replay",
        &dead,
        "--allow-out-of-order",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&db).args(replay).run().expect_status(0);

    let before = db.checksum_wh_tables().await;
    // Someone else advances the saga between the probes and the effect.
    let moves = "CREATE FUNCTION orders_svc.moves() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                     UPDATE orders_svc.checkouts SET version = 4; RETURN NULL; END $$;
                 CREATE TRIGGER moves AFTER DELETE ON orders_svc.wh_outbox FOR EACH STATEMENT
                   EXECUTE FUNCTION orders_svc.moves()";
    db.execute(moves).await;

    let output = compensate(&db, &by_sql(), &id, &[]).expect_status(6);
    assert_eq!(code(&output), "moved", "{}", output.stdout);
    screens.add_text("message", &rows(&output)[0]["message"]);
    assert_eq!(
        (
            count(&db, "refunds").await,
            state_of_repair(&db).await.as_str()
        ),
        (0, "refused")
    );
    assert_eq!(
        count(&db, &format!("wh_outbox WHERE message_id = '{row}'")).await,
        1
    );

    let after = db.checksum_wh_tables().await;
    assert_eq!(
        after["orders_svc.wh_outbox"],
        before["orders_svc.wh_outbox"]
    );
    assert_eq!(
        after["orders_svc.wh_dead_letters"],
        before["orders_svc.wh_dead_letters"]
    );
}

#[tokio::test]
async fn a_compensation_is_made_once_with_its_record_and_confirmed_by_the_probes() {
    let (db, id) = paid("PAID").await;
    let config = by_sql();
    let output = compensate(&db, &config, &id, &[]).expect_status(0);
    let after = &rows(&output)[0]["after"];
    assert_eq!(after["state"], "done");
    assert_eq!(
        after["probes"],
        json!({"before": {"payment": "durable"}, "after": {"payment": "not-durable"}})
    );

    let key = after["repair_key"].as_str().unwrap();
    assert_eq!(db.scalar::<String>("SELECT key FROM refunds").await, key);

    // The record names the saga, the invariant, who it was and what was asked.
    let record: Value = db
        .scalar("SELECT body::jsonb FROM whizbang_operator.audit ORDER BY sequence DESC LIMIT 1")
        .await;
    assert_eq!(
        (&record["action"], &record["reason"]),
        (&json!("compensate"), &json!("cancelled"))
    );

    let parameters = &record["parameters"];
    assert_eq!(
        (&parameters["saga_id"], &parameters["by"]),
        (&json!(id), &json!("person"))
    );
    assert_eq!(parameters["invariant"], "checkout:past-deadline");
    assert_eq!(record["by"]["probes"], after["probes"]);

    // Repeating the repair does nothing.
    let output = compensate(&db, &config, &id, &["--again"]).expect_status(6);
    assert_eq!(code(&output), "repaired");
    assert!(output.stdout.contains("--invariant"), "{}", output.stdout);
    assert_eq!(count(&db, "refunds").await, 1);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

async fn what_is_pending_of_a_saga_is_held_before_it_is_compensated(db: TestDatabase) {
    create_tables(&db).await;
    prepare(&db).await;
    let id = captured(&db, 1, "PAID").await;
    let stream: Uuid = checkout_id(1).parse().unwrap();
    db.insert(Row::outbox().stream(stream)).await;
    db.insert(Row::inbox().stream(stream)).await;

    let other = db.insert(Row::outbox()).await;
    compensate(&db, &by_sql(), &id, &[]).expect_status(0);
    let waits =
        |table: &str| format!("{table} WHERE stream_id = '{stream}' AND processed_at IS NULL");
    assert_eq!(count(&db, &waits("wh_outbox")).await, 0);

    let held = format!("wh_dead_letters WHERE stream_id = '{stream}' AND operator_disposition = 2");
    assert_eq!(count(&db, &held).await, 2);
    assert_eq!(
        count(&db, &format!("wh_outbox WHERE message_id = '{other}'")).await,
        1
    );
}

/// Whether anyone holds an advisory lock.
pub const LOCKED: &str = "SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' \
                          AND granted AND database = (SELECT oid FROM pg_database \
                          WHERE datname = current_database()))";

/// Whether the slow repair statement is running.
const MAKING: &str = "EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND \
                      query LIKE '%slowly%' AND pid <> pg_backend_pid())";

fn slowly(seconds: f32) -> String {
    let sql = REFUND.replace(
        "WHERE id = $1::uuid",
        &format!("FROM (SELECT pg_sleep({seconds})) AS slowly WHERE id = $1::uuid"),
    );
    config("settle = \"1ms\"", &format!("sql = \"{sql}\""))
}

#[tokio::test]
async fn a_stale_writer_is_rejected_by_the_version_of_the_saga() {
    let (db, id) = paid("PAID").await;
    let config = slowly(1.5);
    let program = Whizbang::new(&db).config(&config);
    let program = program.args([
        "saga",
        "compensate",
        &id,
        "--reason",
        "r",
        "--yes",
        "-o",
        "json",
    ]);
    let running = program.spawn();
    db.until(&format!("SELECT {MAKING}")).await;
    db.execute("UPDATE checkouts SET version = version + 1, state = 'SHIPPED'")
        .await;

    let output = running.wait().expect_status(6);
    assert_eq!(
        (code(&output), state_of_repair(&db).await),
        (json!("moved"), "refused".to_owned())
    );
    assert_eq!(
        (count(&db, "refunds").await, count(&db, "captures").await),
        (0, 1)
    );

    // The repair left nothing behind, so it can be retried.
    compensate(&db, &by_sql(), &id, &[]).expect_status(0);
    assert_eq!(count(&db, "refunds").await, 1);
}

#[tokio::test]
async fn concurrent_repairs_run_once() {
    let (db, id) = paid("PAID").await;
    let config = slowly(1.0);
    let programs: Vec<Whizbang> = (0..3)
        .map(|_| {
            let program = Whizbang::new(&db).config(&config);
            program.args([
                "saga",
                "compensate",
                &id,
                "--reason",
                "r",
                "--yes",
                "-o",
                "json",
            ])
        })
        .collect();
    let running: Vec<_> = programs.iter().map(Whizbang::spawn).collect();
    let mut statuses: Vec<i32> = running
        .into_iter()
        .map(|running| running.wait().status)
        .collect();
    statuses.sort_unstable();
    assert_eq!((statuses, count(&db, "refunds").await), (vec![0, 6, 6], 1));
}

#[tokio::test]
async fn a_failed_compensation_stays_one_until_a_person_finishes_it() {
    let (db, id) = paid("PAID").await;
    let folder = tempfile::tempdir().unwrap();
    let failing = config(
        "settle = \"1ms\"",
        &script(folder.path(), "echo 'card expired' >&2; exit 4"),
    );
    let output = compensate(&db, &failing, &id, &[]).expect_status(1);
    let row = &rows(&output)[0];
    assert_eq!(
        (&row["code"], &row["after"]["remains"][0]),
        (&json!("compensation-failed"), &json!("payment"))
    );
    assert!(
        row["message"].as_str().unwrap().contains("card expired"),
        "{row}"
    );

    let finding = "SELECT invariant FROM whizbang_operator.findings WHERE state = 'open'";
    assert_eq!(
        db.scalar::<String>(finding).await,
        "checkout:compensation-failed"
    );

    // Neither waiting nor probing changes the outcome, and nothing is retried automatically.
    compensate(&db, &failing, &id, &[]).expect_status(1);
    assert_eq!(
        (
            state_of_repair(&db).await.as_str(),
            keys(folder.path()).len()
        ),
        ("compensation-failed", 1)
    );

    let to_failed = db.connect().await;
    let refused = sqlx::query("UPDATE whizbang_operator.repairs SET state = 'failed'")
        .execute(&mut { to_failed })
        .await;
    assert!(
        refused
            .unwrap_err()
            .to_string()
            .contains("failed_compensations_have_a_state_of_their_own")
    );

    // A person finishes it outside, and says so.
    db.execute("DELETE FROM captures; UPDATE checkouts SET state = 'FAILED'")
        .await;
    compensate(&db, &failing, &id, &[]).expect_status(0);
    assert_eq!(
        (
            state_of_repair(&db).await.as_str(),
            keys(folder.path()).len()
        ),
        ("done", 1)
    );
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.findings WHERE state = 'open'")
            .await,
        0
    );
}

#[tokio::test]
async fn a_command_that_cannot_start_is_not_a_failed_compensation() {
    let (db, id) = paid("PAID").await;
    let row = db.insert(Row::outbox().stream(id.parse().unwrap())).await;
    let missing = config(
        "settle = \"1ms\"",
        "command = [\"/nonexistent/undo\", \"{saga_id}\", \"{repair_key}\"]",
    );
    assert_eq!(
        code(&compensate(&db, &missing, &id, &[]).expect_status(6)),
        "not-possible"
    );
    assert_eq!(state_of_repair(&db).await, "refused");
    assert_eq!(
        count(&db, &format!("wh_outbox WHERE message_id = '{row}'")).await,
        1
    );

    compensate(&db, &by_sql(), &id, &[]).expect_status(0);
}

#[tokio::test]
async fn a_repeated_repair_uses_the_same_key() {
    let (db, id) = paid("PAID").await;
    let folder = tempfile::tempdir().unwrap();
    let config = config("settle = \"1ms\"", &script(folder.path(), "exit 4"));
    compensate(&db, &config, &id, &[]).expect_status(1);
    compensate(&db, &config, &id, &["--again"]).expect_status(1);
    let keys = keys(folder.path());
    assert_eq!((keys.len(), &keys[0]), (2, &keys[1]));
}

#[tokio::test]
async fn a_retry_that_did_nothing_keeps_the_effects_of_earlier_tries() {
    let (db, id) = paid("PAID").await;
    let folder = tempfile::tempdir().unwrap();
    compensate(
        &db,
        &config("settle = \"1ms\"", &script(folder.path(), "exit 4")),
        &id,
        &[],
    )
    .expect_status(1);

    let missing = config(
        "settle = \"1ms\"",
        "command = ['/nonexistent/undo', '{saga_id}', '{repair_key}']",
    );
    assert_eq!(
        code(&compensate(&db, &missing, &id, &["--again"]).expect_status(6)),
        "not-possible"
    );
    assert_eq!(state_of_repair(&db).await, "compensation-failed");

    // Nor does one that was cut off: by itself, it is not made again.
    killed_while_it_holds(&db, &id, &["--again"]).await;
    compensate(&db, &by_sql(), &id, &[]).expect_status(1);
    assert_eq!(
        (
            state_of_repair(&db).await.as_str(),
            count(&db, "refunds").await
        ),
        ("compensation-failed", 0)
    );

    compensate(&db, &by_sql(), &id, &["--again"]).expect_status(0);
}

#[tokio::test]
async fn unknown_or_unconfirmable_sagas_are_not_repaired() {
    let (db, id) = paid("PAID").await;
    let silent = by_sql().replace("count(*) > 0 AS durable", "NULL::boolean AS durable");
    assert_eq!(
        code(&compensate(&db, &silent, &id, &[]).expect_status(6)),
        "not-proved"
    );

    let unasked = by_sql().replace(
        "[saga.checkout.probes.payment]\nsql",
        "[saga.other]\nquery = 'SELECT 1 AS saga_id'\nsteps",
    );
    assert_eq!(
        code(&compensate(&db, &unasked, &id, &["--saga", "checkout"]).expect_status(6)),
        "not-configured"
    );

    let untold = by_sql().replace("messages = \"stream\"", "");
    assert_eq!(
        code(&compensate(&db, &untold, &id, &[]).expect_status(6)),
        "messages-unknown"
    );
    assert_eq!(
        code(&compensate(&db, CONFIG, &id, &[]).expect_status(6)),
        "not-configured"
    );
    assert_eq!(count(&db, "refunds").await, 0);
}

#[tokio::test]
async fn a_dry_run_asks_and_changes_nothing() {
    let mut screens = Screens::new();
    let (db, id) = paid("PAID").await;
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
    let output = saga_with(&db, &by_sql(), &args).expect_status(0);
    screens.add_text("message", &rows(&output)[0]["message"]);
    assert_eq!(
        (
            db.checksum_wh_tables().await,
            count(&db, "whizbang_operator.operations").await
        ),
        (before, 0)
    );
}

#[tokio::test]
async fn an_interrupted_statement_has_no_effect_and_the_next_run_repeats_it() {
    let (db, id) = paid("PAID").await;
    let program = Whizbang::new(&db).config(&slowly(1.0));
    let program = program.args(["saga", "compensate", &id, "--reason", "r", "--yes"]);
    let running = program.spawn();
    db.until(&format!("SELECT {MAKING}")).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    db.until(&format!("SELECT NOT {MAKING}")).await;
    assert_eq!(
        (
            state_of_repair(&db).await.as_str(),
            count(&db, "refunds").await
        ),
        ("started", 0)
    );

    compensate(&db, &by_sql(), &id, &[]).expect_status(0);
    assert_eq!(
        (
            state_of_repair(&db).await.as_str(),
            count(&db, "refunds").await
        ),
        ("done", 1)
    );

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[tokio::test]
async fn a_command_that_was_cut_off_is_unknown_and_never_repeated_by_itself() {
    let (db, id) = paid("PAID").await;
    let folder = tempfile::tempdir().unwrap();
    let config = config("settle = \"1h\"", &script(folder.path(), "sleep 30"));
    let program = Whizbang::new(&db).config(&config);
    let program = program.args(["saga", "compensate", &id, "--reason", "r", "--yes"]);
    let running = program.spawn();
    begun(folder.path()).await;
    running.signal(Signal::SIGKILL);
    running.wait();
    assert_eq!(state_of_repair(&db).await, "started");

    let output = compensate(&db, &config, &id, &[]).expect_status(3);
    assert_eq!(
        (code(&output), keys(folder.path()).len()),
        (json!("unknown"), 1)
    );

    // Only the participants can confirm that it took effect after all.
    db.execute("DELETE FROM captures; UPDATE checkouts SET state = 'COMPENSATED'")
        .await;
    compensate(&db, &config, &id, &[]).expect_status(0);
    assert_eq!(
        (
            state_of_repair(&db).await.as_str(),
            keys(folder.path()).len()
        ),
        ("done", 1)
    );
}

/// Kills a compensation that holds its messages and has not begun its effect; gives the message
/// that it holds.
pub async fn killed_while_it_holds(db: &TestDatabase, id: &str, more: &[&str]) -> Uuid {
    let row = db
        .insert(Row::outbox().stream(id.parse().unwrap()).at("-1h"))
        .await;
    let slow =
        "count(*) > 0 AND (SELECT count(pg_sleep(20)) FROM wh_dead_letters) IS NOT NULL AS durable";
    let config = by_sql().replace("count(*) > 0 AS durable", slow);
    let program = Whizbang::new(db).config(&config);
    let program = program
        .args(["saga", "compensate", id, "--reason", "r", "--yes"])
        .args(more.iter().copied());
    let running = program.spawn();
    db.until("SELECT EXISTS (SELECT FROM wh_dead_letters)")
        .await;
    running.signal(Signal::SIGKILL);
    running.wait();
    assert_eq!(
        (
            state_of_repair(db).await.as_str(),
            count(db, "wh_outbox").await
        ),
        ("started", 0)
    );

    row
}

#[tokio::test]
async fn a_repair_interrupted_while_holding_messages_is_resumed() {
    let (db, id) = paid("PAID").await;
    killed_while_it_holds(&db, &id, &[]).await;
    let output = compensate(&db, &by_sql(), &id, &[]).expect_status(0);
    let held = rows(&output)[0]["after"]["held_by"]
        .as_array()
        .unwrap()
        .len();
    assert_eq!(
        (
            held,
            count(&db, "refunds").await,
            count(&db, "wh_outbox").await
        ),
        (1, 1, 0)
    );
}

#[tokio::test]
async fn an_abandoned_repair_releases_its_held_messages() {
    let (db, id) = paid("PAID").await;
    let row = killed_while_it_holds(&db, &id, &[]).await;
    let silent = by_sql().replace("count(*) > 0 AS durable", "NULL::boolean AS durable");
    assert_eq!(
        code(&compensate(&db, &silent, &id, &[]).expect_status(6)),
        "not-proved"
    );
    assert_eq!(state_of_repair(&db).await, "refused");
    assert_eq!(
        count(&db, &format!("wh_outbox WHERE message_id = '{row}'")).await,
        1
    );
}

#[tokio::test]
async fn an_interrupted_repair_does_not_claim_that_nothing_changed() {
    let mut screens = Screens::new();
    let (db, id) = paid("PAID").await;
    db.insert(Row::outbox().stream(id.parse().unwrap())).await;

    let program = Whizbang::new(&db).config(&slowly(20.0));
    let program = program.args(["saga", "compensate", &id, "--reason", "r", "--yes"]);
    let running = program.spawn();
    db.until(&format!("SELECT {MAKING}")).await;
    running.signal(Signal::SIGTERM);

    let output = running.wait().expect_status(130);
    let error = output
        .stderr
        .lines()
        .skip_while(|line| !line.starts_with("error:"))
        .collect::<Vec<_>>();
    assert!(!error.is_empty(), "{}", output.stderr);
    screens.add_text("error", error.join("\n"));

    compensate(&db, &by_sql(), &id, &[]).expect_status(0);
    assert_eq!(
        (count(&db, "refunds").await, count(&db, "wh_outbox").await),
        (1, 0)
    );
}
