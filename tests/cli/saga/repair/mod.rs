//! `saga compensate`, and the fixtures for all tests of repairs.

mod failures;
mod held_messages;
mod late_effects;
mod lifecycle;
mod once;
mod second_refund;

use std::path::Path;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{CONFIG, checkout, database, rows, saga_with};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

/// A compensation in SQL, which refunds the capture and ends the saga.
pub const REFUND: &str = "WITH refund AS (DELETE FROM captures \
                          WHERE checkout = $1::uuid), log AS (INSERT INTO refunds \
                          SELECT $1::uuid, $2) UPDATE checkouts \
                          SET state = 'COMPENSATED', version = version + 1, updated_at = now() \
                          WHERE id = $1::uuid";

/// Configuration that completes a checkout.
pub const COMPLETE: &str = "[saga.checkout.complete]\n\
                            sql = \"UPDATE checkouts SET state = 'COMPLETED', version = version + \
                            1 WHERE id = $1::uuid\"\n";

/// Builds a configuration with extra `keys` for the checkout saga, and this compensation.
pub fn config(keys: &str, compensate: &str) -> String {
    let config = CONFIG.replace(
        "messages = \"stream\"",
        &format!("messages = \"stream\"\n{keys}"),
    );
    format!("{config}\n[saga.checkout.compensate]\n{compensate}\ntimeout = \"20s\"\n")
}

/// Like [`config`], but a job may pay in its first run.
pub fn job_config(keys: &str, compensate: &str) -> String {
    with_job_keys(&config(keys, compensate))
}

pub fn with_job_keys(config: &str) -> String {
    let keys =
        "running = [\"PAID\", \"RESERVED\", \"SHIPPED\", \"WAITING\"]\nquiet_period = \"0s\"";
    let probe = "[saga.checkout.probes.payment]\n";
    config
        .replace("dead_end =", &format!("{keys}\ndead_end ="))
        .replace(probe, &format!("{probe}irreversible = false\n"))
}

/// A configuration with a compensation in SQL, which is due right after the deadline.
pub fn sql_compensation_config() -> String {
    let config = config("settle = \"1ms\"", &format!("sql = \"{REFUND}\""));
    format!("{config}{COMPLETE}")
}

/// An external compensation script that logs its key and then runs `more`. It is inline because a
/// newly written file cannot be executed while another thread spawns a process.
pub fn script(dir: &Path, more: &str) -> String {
    let script = format!("echo \"$2\" >> '{}'\n{more}", dir.join("keys").display());
    format!(
        "command = {}",
        json!(["sh", "-c", script, "undo", "{saga_id}", "{repair_key}"])
    )
}

/// A configuration whose compensation is a script that waits for [`open_gate`], or for the end of
/// the test, and then creates the file `finished`.
pub fn gated_config(dir: &Path) -> String {
    let dir_name = dir.display();
    let wait = format!(
        "while [ -d '{dir_name}' ] && [ ! -e '{dir_name}/gate' ]; do sleep 0.05; done
         touch '{dir_name}/finished'"
    );
    config("settle = \"1h\"", &script(dir, &wait)).replace("\"20s\"", "\"5m\"")
}

pub fn open_gate(dir: &Path) {
    std::fs::write(dir.join("gate"), "").unwrap();
}

/// Does what the service would once the script's refund has arrived.
pub async fn confirm_refund(db: &TestDatabase) {
    db.execute("DELETE FROM captures; UPDATE checkouts SET state = 'COMPENSATED'")
        .await;
}

/// Each repair operation as its action, state and number of done items, oldest first.
pub async fn repair_operations(db: &TestDatabase) -> Vec<String> {
    db.scalar(
        "SELECT array_agg(concat_ws(' ', action, state, done) ORDER BY started_at)
         FROM whizbang_operator.operations WHERE parameters ? 'repair_key'",
    )
    .await
}

/// The keys that the script was run with.
pub fn logged_keys(dir: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(dir.join("keys")).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

/// Waits until the script was run.
pub async fn wait_for_script(dir: &Path) {
    for _ in 0..1_000 {
        if !logged_keys(dir).is_empty() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    panic!("the script was never run");
}

/// Creates a database with a paid checkout. Returns the database and the checkout's id.
pub async fn database_with_checkout(state: &str) -> (TestDatabase, String) {
    let db = database().await;
    create_refunds_table(&db).await;
    let id = insert_captured_checkout(&db, 1, state).await;
    (db, id)
}

/// Creates the table that the compensation writes to.
pub async fn create_refunds_table(db: &TestDatabase) {
    db.execute("CREATE TABLE orders_svc.refunds (checkout uuid, key text)")
        .await;
}

/// Inserts a checkout that has a captured payment and is long past its deadline.
pub async fn insert_captured_checkout(db: &TestDatabase, n: u32, state: &str) -> String {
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

fn compensate(db: &TestDatabase, config: &str, id: &str, extra_args: &[&str]) -> Output {
    let args = [
        "compensate",
        id,
        "--reason",
        "cancelled",
        "--yes",
        "-o",
        "json",
    ];
    saga_with(db, config, &[&args, extra_args].concat())
}

/// Returns the code of the report's only item, which is null if the item is done.
fn item_code(output: &Output) -> Value {
    rows(output)[0]["code"].clone()
}

async fn count_rows(db: &TestDatabase, what: &str) -> i64 {
    db.scalar(&format!("SELECT count(*) FROM {what}")).await
}

async fn state_of_repair(db: &TestDatabase) -> String {
    db.scalar("SELECT state FROM whizbang_operator.repairs")
        .await
}

/// Whether anyone holds an advisory lock.
pub const LOCKED_SQL: &str = "SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' \
                              AND granted AND database = (SELECT oid FROM pg_database \
                              WHERE datname = current_database()))";

/// Whether the slow repair statement is running.
const SLOW_REPAIR_RUNS: &str = "EXISTS (SELECT FROM pg_stat_activity \
                                WHERE datname = current_database() \
                                AND query LIKE '%slowly%' AND pid <> pg_backend_pid())";

fn slow_config(seconds: f32) -> String {
    let sql = REFUND.replace(
        "WHERE id = $1::uuid",
        &format!("FROM (SELECT pg_sleep({seconds})) AS slowly WHERE id = $1::uuid"),
    );
    config("settle = \"1ms\"", &format!("sql = \"{sql}\""))
}

/// Kills a compensation that holds its messages and has not begun its effect. Returns the held
/// message.
pub async fn kill_while_holding_messages(db: &TestDatabase, id: &str, extra_args: &[&str]) -> Uuid {
    let row = db
        .insert(Row::outbox().stream(id.parse().unwrap()).at("-1h"))
        .await;
    let slow =
        "count(*) > 0 AND (SELECT count(pg_sleep(20)) FROM wh_dead_letters) IS NOT NULL AS durable";
    let config = sql_compensation_config().replace("count(*) > 0 AS durable", slow);
    let program = Whizbang::new(db).config(&config);
    let program = program
        .args(["saga", "compensate", id, "--reason", "r", "--yes"])
        .args(extra_args);
    let running = program.spawn();
    db.wait_until("SELECT EXISTS (SELECT FROM wh_dead_letters)")
        .await;
    running.signal(Signal::SIGKILL);
    running.wait();
    assert_eq!(state_of_repair(db).await.as_str(), "started");
    assert_eq!(count_rows(db, "wh_outbox").await, 0);

    row
}
