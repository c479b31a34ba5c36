//! `stream erase`: nothing of a purged stream's payloads is left, and the audit log still verifies.

use serde_json::{Value, json};
use sqlx::Executor;
use uuid::Uuid;

use crate::cross_cutting::rerun::{expect_done, operation_id, promote, purge_stream};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::message::{BrokerImport, Message};
use crate::support::row::Row;
use crate::support::services::{BILLING, add_billing_service};

/// Leaves copies of `secret` in a dead letter, and in operations of one transaction and of several.
async fn insert_stream_with_secret(db: &TestDatabase, secret: &str) -> Uuid {
    let stream = Uuid::now_v7();
    let body = json!({"p": {"name": secret}});
    promote(
        db,
        db.insert(Row::outbox().stream(stream).body(body.clone()))
            .await,
    );

    for _ in 0..2 {
        db.insert(
            DeadLetter::outbox()
                .stream(stream)
                .body(body.clone())
                .given_up()
                .at("-200d"),
        )
        .await;
    }

    stream
}

async fn count_copies(db: &TestDatabase, secret: &str) -> i64 {
    db.scalar(&format!(
        "SELECT (SELECT count(*) FROM wh_dead_letters AS d WHERE d::text LIKE '%{secret}%')
         + (SELECT count(*) FROM whizbang_operator.items AS i WHERE i::text LIKE '%{secret}%')"
    ))
    .await
}

fn purged_streams_status(db: &TestDatabase) -> Value {
    let report = Whizbang::new(db)
        .args(["doctor", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    let findings = report["data"].as_array().unwrap();

    findings
        .iter()
        .find(|finding| finding["check"] == "purged-streams")
        .unwrap()["status"]
        .clone()
}

fn plan(db: &TestDatabase, stream: Uuid) -> String {
    let args = [
        "stream",
        "erase",
        &stream.to_string(),
        "--plan-only",
        "--reason",
        "r",
        "-o",
        "json",
    ];

    operation_id(Whizbang::new(db).args(args).run())
}

fn assert_audit_log_is_intact(db: &TestDatabase) {
    Whizbang::new(db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(quick, era(StandAlone))]
async fn dead_letters_and_saved_rows_of_purged_streams_are_deleted(db: TestDatabase) {
    let purged = insert_stream_with_secret(&db, "Lovelace").await;
    let _ = insert_stream_with_secret(&db, "Babbage").await;
    run_change(
        &db,
        &["dlq", "purge", "--older-than", "90d", "--chunk", "3"],
    )
    .expect_status(0);
    assert_eq!(purged_streams_status(&db), "ok");

    purge_stream(&db, purged).await;
    assert_eq!(purged_streams_status(&db), "warning");

    run_change(&db, &["stream", "erase", "--all", "--dry-run"]).expect_status(0);
    assert_eq!(count_copies(&db, "Lovelace").await, 4);

    let erased = expect_done(&db, &["stream", "erase", "--all"]);
    assert_eq!(erased["after"], json!({"dead_letters": 1, "saved_rows": 3}));
    assert_eq!(count_copies(&db, "Lovelace").await, 0);
    assert_eq!(count_copies(&db, "Babbage").await, 4);
    assert_eq!(purged_streams_status(&db), "ok");

    assert_audit_log_is_intact(&db);

    let again = run_change(&db, &["stream", "erase", &purged.to_string()]).expect_status(6);
    assert_eq!(again.json()["data"][0]["code"], "erased");
}

#[suite::test(era(StandAlone))]
async fn a_stream_that_was_not_purged_is_not_erased(db: TestDatabase) {
    let stream = insert_stream_with_secret(&db, "Lovelace").await;

    let refused = run_change(&db, &["stream", "erase", &stream.to_string()]).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "not-purged");

    // The function checks for itself, because an operator can call it directly.
    let planned = plan(&db, stream);
    let erase_sql = format!("SELECT whizbang_operator.erase_items('{planned}', '{{{stream}}}')");
    let error = db
        .connect()
        .await
        .execute(sqlx::AssertSqlSafe(erase_sql))
        .await
        .unwrap_err();
    assert_eq!(error.as_database_error().unwrap().code().unwrap(), "42501");
    assert_eq!(count_copies(&db, "Lovelace").await, 4);
}

#[suite::test(era(StandAlone))]
async fn an_erasure_can_be_planned(db: TestDatabase) {
    let stream = insert_stream_with_secret(&db, "Lovelace").await;
    purge_stream(&db, stream).await;
    let planned = plan(&db, stream);

    run_change(&db, &["operation", "apply", &planned]).expect_status(0);

    assert_eq!(count_copies(&db, "Lovelace").await, 0);
    assert_audit_log_is_intact(&db);
    run_change(&db, &["undo", &planned]).expect_status(6);
}

#[suite::test]
async fn an_import_is_erased_with_the_stream_that_its_envelope_names() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let [message] = Message::events();
    let letter = message
        .import(
            &db,
            BrokerImport {
                has_session: false,
                has_envelope_type: false,
            },
        )
        .await;
    expect_done(&db, &["dlq", "hold", &letter.to_string()]);
    purge_stream(&db, message.stream).await;

    let refused = run_change(&db, &["replay", &letter.to_string()]).expect_status(6);
    refused.assert_stdout_contains(&format!("stream erase {}", message.stream));

    expect_done(&db, &["stream", "erase", "--all"]);

    assert_eq!(count_copies(&db, "AggregateId").await, 0);
}

const COUNT_OLD_COPIES: &str = "SELECT count(*) FROM public.wh_dead_letters";

/// Purges one of two streams, each of which has three old copies in `public`.
async fn purge_stream_with_old_copies(db: &TestDatabase) -> Uuid {
    let purged = insert_stream_with_secret(db, "Lovelace").await;
    insert_stream_with_secret(db, "Babbage").await;
    db.execute("CREATE TABLE public.wh_dead_letters AS TABLE wh_dead_letters")
        .await;
    purge_stream(db, purged).await;
    purged
}

#[suite::test(era(StandAlone))]
async fn old_copies_in_public_are_erased_too(db: TestDatabase) {
    purge_stream_with_old_copies(&db).await;
    // An earlier version has left nothing but the copies.
    db.execute("DELETE FROM wh_dead_letters").await;
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .by_owner()
        .args(["migrate", "grants", "--role", &role]);
    db.psql(&grants.run().stdout).expect_status(0);

    let erased = Whizbang::without_database()
        .env("WHIZBANG_DATABASE_URL", url)
        .args("stream erase --all --reason r --yes".split(' '))
        .run();

    let erased = erased.expect_status(0);
    erased.assert_stderr_contains("3 old copies");
    assert!(!erased.stderr.contains("also wrote"), "{erased:?}");
    assert_eq!(db.scalar::<i64>(COUNT_OLD_COPIES).await, 3);
}

#[suite::test(era(StandAlone))]
async fn a_table_that_another_service_uses_keeps_its_rows(db: TestDatabase) {
    let purged = purge_stream_with_old_copies(&db).await.to_string();
    let copy: Uuid = db
        .scalar(&format!(
            "SELECT dead_letter_id FROM wh_dead_letters WHERE stream_id = '{purged}' LIMIT 1"
        ))
        .await;
    add_billing_service(&db).await;
    db.execute(&format!("DROP TABLE {BILLING}.wh_dead_letters"))
        .await;

    for streams in ["--all", "--all", &purged] {
        let erase = Whizbang::new(&db).by_owner().env("WHIZBANG_REASON", "r");
        let erase = erase.args(["--schema", SCHEMA, "stream", "erase", streams, "--yes"]);
        let erased = erase.run().expect_status(3);

        erased.assert_stderr_contains(BILLING);
        erased.assert_stderr_contains(&copy.to_string());
        assert_eq!(count_copies(&db, "Lovelace").await, 0);
        assert_eq!(db.scalar::<i64>(COUNT_OLD_COPIES).await, 6);
    }
}
