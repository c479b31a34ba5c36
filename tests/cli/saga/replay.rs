//! `replay` skips the messages of closed sagas, unless they are included explicitly.

use serde_json::{Value, json};
use uuid::Uuid;

use super::repair::{config, database_with_checkout, script};
use super::{CONFIG, checkout, checkout_id, create_tables, database};
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const INCLUDE: &str = "--include-closed-sagas";

fn replay(db: &TestDatabase, config: &str, args: &[&str]) -> Output {
    plan(db, config, &[args, &["--yes"]].concat())
}

/// Like [`replay`], but without `--yes`.
fn plan(db: &TestDatabase, config: &str, args: &[&str]) -> Output {
    let fixed = [
        "replay",
        "--reason",
        "mended",
        "--allow-lossy",
        "--allow-out-of-order",
        "-o",
        "json",
    ];

    Whizbang::new(db)
        .config(config)
        .args(fixed)
        .args(args)
        .run()
}

/// Returns the code of a skipped item, or null if the item is done.
fn item_code(output: &Output) -> Value {
    output.json()["data"][0]["code"].clone()
}

/// Inserts a dead letter into the stream of checkout `n`.
async fn insert_dead_letter(db: &TestDatabase, n: u32) -> String {
    let stream: Uuid = checkout_id(n).parse().unwrap();
    db.insert(DeadLetter::outbox().stream(stream))
        .await
        .to_string()
}

#[suite::test(quick, any_era)]
async fn messages_of_closed_sagas_stay_dead(db: TestDatabase) {
    create_tables(&db).await;
    let states = [
        "COMPLETED",
        "FAILED",
        "COMPENSATING",
        "COMPENSATION_FAILED",
        "PAID",
    ];

    let mut letters = Vec::new();
    for (n, state) in (1..).zip(states) {
        checkout(n, state).insert(&db).await;
        letters.push(insert_dead_letter(&db, n).await);
    }

    for dead in &letters[..4] {
        let before = db.checksum_wh_tables().await;
        let output = replay(&db, CONFIG, &[dead]).expect_status(6);
        assert_eq!(item_code(&output), "saga-closed", "{}", output.stdout);
        assert!(output.stdout.contains(INCLUDE), "{}", output.stdout);
        assert_eq!(db.checksum_wh_tables().await, before);
    }

    // A running saga, and a stream that belongs to no saga.
    replay(&db, CONFIG, &[&letters[4]]).expect_status(0);
    replay(&db, CONFIG, &[&insert_dead_letter(&db, 99).await]).expect_status(0);
    replay(&db, CONFIG, &[&letters[2], INCLUDE]).expect_status(0);

    // With a filter, messages of closed sagas are skipped and counted, and the others are replayed.
    let open = insert_dead_letter(&db, 5).await;
    let output =
        replay(&db, CONFIG, &["--table", "outbox", "--status", "undecided"]).expect_status(3);
    let summary = &output.json()["summary"];
    let counts = ["matched", "done", "skipped"].map(|key| summary[key].clone());
    assert_eq!(counts, [json!(4), json!(1), json!(3)], "{}", output.stdout);

    let is_requeued: bool = db
        .scalar(&format!(
            "SELECT recovery_status IN (1, 3) FROM wh_dead_letters WHERE dead_letter_id = '{open}'"
        ))
        .await;

    assert!(is_requeued);
}

/// Configurations whose sagas cannot be read, each with its exit code and a part of its error.
fn unreadable_configurations() -> [(String, i32, &'static str); 4] {
    let missing_table = CONFIG.replace("FROM checkouts", "FROM gone");
    // The server refuses a query that would change something, even within our own transaction.
    let writing = CONFIG.replace("SELECT id AS", "SELECT nextval('numbers') AS n, id AS");
    let slow = CONFIG
        .replacen("sla =", "timeout = \"50ms\"\nsla =", 1)
        .replace("FROM checkouts", "FROM pg_sleep(1), checkouts");

    [
        (format!("{CONFIG}\ntable = 5"), 78, "saga"),
        (missing_table, 78, "[saga.checkout]"),
        (writing, 78, "[saga.checkout]"),
        (slow, 10, "`timeout`"),
    ]
}

// If a guard cannot read what it needs, the change fails, whether it came from ids, a filter or an
// earlier plan.
#[suite::test(full)]
async fn unreadable_sagas_stop_the_replay() {
    let db = database().await;
    checkout(1, "COMPENSATING").insert(&db).await;
    let dead = insert_dead_letter(&db, 1).await;

    // The filter's first match, which belongs to no saga.
    db.insert(
        DeadLetter::outbox()
            .column("stream_id", json!(null))
            .at("-1h"),
    )
    .await;

    let planned = plan(
        &db,
        CONFIG,
        &["--table", "outbox", "--status", "undecided", "--plan-only"],
    );
    let planned = planned.expect_status(0).json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();

    db.execute("CREATE SEQUENCE orders_svc.numbers").await;
    let configurations = unreadable_configurations();

    let before = db.checksum_wh_tables().await;
    for (config, status, expected) in &configurations {
        let apply = ["operation", "apply", &planned, "--reason", "r", "--yes"];
        for output in [
            replay(&db, config, &[&dead]),
            plan(&db, config, &[&dead, "--dry-run"]),
            replay(&db, config, &["--table", "outbox", "--status", "undecided"]),
            Whizbang::new(&db).config(config).args(apply).run(),
        ] {
            let output = output.expect_status(*status);
            assert!(output.stderr.contains(expected), "{}", output.stderr);
        }

        assert_eq!(db.checksum_wh_tables().await, before, "{expected}");
    }

    // The failures are recorded. Only the earlier plan is still open.
    let open_sql = "SELECT string_agg(operation_id::text, ' ') FROM whizbang_operator.operations \
                    WHERE state <> 'failed'";
    assert_eq!(db.scalar::<String>(open_sql).await, planned);

    let used: bool = db.scalar("SELECT is_called FROM orders_svc.numbers").await;
    assert!(!used);

    // A projection row belongs to no saga, so it is replayed even if the saga query fails.
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let projection = db
        .insert(DeadLetter::perspective().stream(stream).event(event))
        .await
        .to_string();
    replay(&db, &configurations[1].0, &[&projection]).expect_status(0);

    // Including closed sagas makes the query unnecessary.
    replay(&db, &configurations[0].0, &[&dead, INCLUDE]).expect_status(0);
}

// Replay hands some inbox messages to the service, which would run them regardless of the saga.
#[suite::test]
async fn the_service_is_asked_for_no_message_of_a_closed_saga() {
    let db = database().await;
    let stream: Uuid = checkout(1, "COMPENSATING")
        .insert(&db)
        .await
        .parse()
        .unwrap();
    let dead = db
        .insert(DeadLetter::inbox().stream(stream))
        .await
        .to_string();
    let retry_by_service = |extra_args: &[&str]| {
        let fixed = [
            "dlq",
            "retry-by-service",
            &dead,
            "--reason",
            "mended",
            "--yes",
            "-o",
            "json",
        ];

        Whizbang::new(&db)
            .config(CONFIG)
            .args(fixed)
            .args(extra_args)
            .run()
    };

    let before = db.checksum_wh_tables().await;
    assert_eq!(
        item_code(&retry_by_service(&[]).expect_status(6)),
        "saga-closed"
    );
    assert_eq!(db.checksum_wh_tables().await, before);

    retry_by_service(&[INCLUDE]).expect_status(0);
}

#[suite::test]
async fn a_payload_path_also_identifies_the_saga() {
    let db = database().await;
    db.execute(
        r#"INSERT INTO orders_svc.wh_per_returns (data)
           VALUES ('{"ReturnId": "R-1", "Done": true}'), ('{"ReturnId": "R-2", "Done": false}')"#,
    )
    .await;

    let config = format!("{CONFIG}messages = \"payload.ReturnId\"\n");
    let letter_of_return =
        |id: &str| DeadLetter::outbox().message("ReturnAccepted", json!({"ReturnId": id}));
    let closed = db.insert(letter_of_return("R-1")).await.to_string();
    let open = db.insert(letter_of_return("R-2")).await.to_string();
    assert_eq!(
        item_code(&replay(&db, &config, &[&closed]).expect_status(6)),
        "saga-closed"
    );

    replay(&db, &config, &[&open]).expect_status(0);
}

#[suite::test]
async fn a_message_that_a_compensation_holds_stays_dead_while_the_service_knows_nothing_of_it() {
    let (db, id) = database_with_checkout("PAID").await;
    db.insert(Row::outbox().stream(id.parse().unwrap())).await;
    let dir = tempfile::tempdir().unwrap();
    let config = config("settle = \"1h\"", &script(dir.path(), ""));
    let compensate = ["saga", "compensate", &id, "--reason", "r", "--yes"];
    Whizbang::new(&db)
        .config(&config)
        .args(compensate)
        .run()
        .expect_status(3);

    let held: String = db
        .scalar("SELECT dead_letter_id::text FROM wh_dead_letters")
        .await;
    assert_eq!(
        item_code(&replay(&db, &config, &[&held]).expect_status(6)),
        "saga-closed"
    );
}
