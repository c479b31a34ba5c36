//! The order of checks, the totals and the common flags of changes.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

async fn insert_waiting_row(db: &TestDatabase) -> String {
    db.insert(
        Row::outbox()
            .stream(Uuid::from_u128(7))
            .failed("boom")
            .scheduled_in("5m"),
    )
    .await
    .to_string()
}

fn park(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(["park"]).args(args).run()
}

fn summary(output: &Output) -> Value {
    output.json()["summary"].clone()
}

async fn count_audit_records(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM whizbang_operator.audit")
        .await
}

#[suite::test(any_era)]
async fn usage_comes_before_approval_and_approval_before_refusals(db: TestDatabase) {
    let unknown = Uuid::from_u128(1).to_string();
    let before = db.checksum_wh_tables().await;

    assert_eq!(park(&db, &[&unknown]).status, 2, "no reason");
    assert_eq!(
        park(&db, &[&unknown, "--reason", "  "]).status,
        2,
        "an empty reason"
    );
    assert_eq!(
        park(&db, &["nonsense", "--reason", "r", "--yes"]).status,
        2,
        "nothing that is an id"
    );
    assert_eq!(
        park(&db, &[&unknown, "--reason", "r"]).status,
        5,
        "nobody to ask"
    );
    assert_eq!(
        count_audit_records(&db).await,
        0,
        "usage and approval refusals leave no record"
    );
    assert_eq!(
        park(&db, &[&unknown, "--reason", "r", "--yes"]).status,
        6,
        "no such row"
    );

    assert_eq!(
        count_audit_records(&db).await,
        1,
        "a refusal leaves one record"
    );
    assert_eq!(
        db.checksum_wh_tables().await,
        before,
        "a refusal changes no wh_ table"
    );
}

/// A mistake that only the server's clock or rows reveal is still a usage error.
#[suite::test(any_era)]
async fn usage_errors_found_on_the_server_also_precede_approval(db: TestDatabase) {
    let id = insert_waiting_row(&db).await;
    let dead = db.insert(DeadLetter::outbox()).await.to_string();
    let past = "2020-01-01T00:00:00Z";
    let mistakes: [&[&str]; 3] = [
        &["park", &id, "--until", past],
        &["retry", &id, "--at", past],
        &["dlq", "retry-by-service", &dead, "--at", past],
    ];
    let run = |args: &[&str], extra_args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["--reason", "r"])
            .args(extra_args)
            .run()
    };

    for args in mistakes {
        for extra_args in [&[][..], &["--yes"], &["--dry-run"]] {
            assert_eq!(run(args, extra_args).status, 2, "{args:?} {extra_args:?}");
        }
    }

    assert_eq!(count_audit_records(&db).await, 0);
}

#[suite::test(any_era)]
async fn one_unknown_id_among_good_ones_is_partial_and_totals_add_up(db: TestDatabase) {
    let mut screens = Screens::new();
    let good = insert_waiting_row(&db).await;
    let unknown = Uuid::from_u128(1).to_string();

    let output = park(
        &db,
        &[
            &good, &unknown, &good, "--reason", "r", "--yes", "-o", "json",
        ],
    )
    .expect_status(3);

    let summary = summary(&output);
    let count = |key: &str| summary[key].as_u64().unwrap();
    assert_eq!(
        (count("matched"), count("done"), count("failed")),
        (2, 1, 1)
    );
    assert_eq!(
        count("matched"),
        count("done") + count("skipped") + count("failed") + count("pending")
    );
    screens.add_stderr(&output);

    let codes: Vec<Value> = output.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["code"].clone())
        .collect();
    assert_eq!(codes, [json!(null), json!("not-found")]);
}

#[suite::test(any_era)]
async fn a_row_outcome_fits_the_terminal_width(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = insert_waiting_row(&db).await;

    let output = park(&db, &[&id, "--reason", "r", "--yes"]).expect_status(0);

    screens.add(&output);
}

#[suite::test(quick, any_era)]
async fn a_dry_run_changes_nothing_and_lists_the_flags_that_are_needed(db: TestDatabase) {
    let id = insert_waiting_row(&db).await;
    let before = db.checksum_wh_tables().await;

    let output = park(&db, &[&id, "--reason", "r", "--dry-run", "-o", "json"]).expect_status(0);

    assert_eq!(output.json()["kind"], "preview");
    assert_eq!(summary(&output)["pending"], 1);
    assert_eq!(summary(&output)["done"], 0);
    output.assert_stderr_contains("--yes");
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(count_audit_records(&db).await, 0);
}

#[suite::test(quick, any_era)]
async fn an_expectation_that_is_not_met_changes_nothing(db: TestDatabase) {
    let id = insert_waiting_row(&db).await;
    let before = db.checksum_wh_tables().await;

    park(&db, &[&id, "--reason", "r", "--yes", "--expect", "2"]).expect_status(6);
    assert_eq!(db.checksum_wh_tables().await, before);

    park(&db, &[&id, "--reason", "r", "--yes", "--expect", "1"]).expect_status(0);
}

#[suite::test(any_era)]
async fn a_dry_run_checks_the_expectation(db: TestDatabase) {
    let id = insert_waiting_row(&db).await;
    let words = |expected| {
        [
            &id,
            "--reason",
            "r",
            "--dry-run",
            "--expect",
            expected,
            "-o",
            "json",
        ]
    };

    park(&db, &words("2")).expect_status(6);
    assert_eq!(
        summary(&park(&db, &words("1")).expect_status(0))["pending"],
        1
    );
}

#[suite::test(any_era)]
async fn reason_and_ticket_of_the_incident_come_from_the_environment(db: TestDatabase) {
    let id = insert_waiting_row(&db).await;

    let program = Whizbang::new(&db)
        .env("WHIZBANG_REASON", "outage 12")
        .env("WHIZBANG_TICKET", "OPS-12");
    program.args(["park", &id, "--yes"]).run().expect_status(0);

    let recorded: (String, String) = (
        db.scalar("SELECT reason FROM whizbang_operator.operations")
            .await,
        db.scalar("SELECT ticket FROM whizbang_operator.operations")
            .await,
    );
    assert_eq!(recorded, ("outage 12".to_owned(), "OPS-12".to_owned()));
}

#[suite::test(era(V0_1024))]
async fn control_characters_and_nul_are_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = insert_waiting_row(&db).await;

    assert_eq!(
        park(&db, &[&id, "--yes", "--reason", "a\u{1b}[2Jb"]).status,
        2
    );
    assert_eq!(
        park(&db, &[&id, "--yes", "--reason", "r", "--ticket", "a\nb"]).status,
        2
    );
    assert_eq!(
        park(
            &db,
            &[&id, "--yes", "--reason", "r", "--actor", "a\u{202e}b"]
        )
        .status,
        2
    );

    let output = Whizbang::new(&db)
        .args(["park", "-", "--reason", "r", "--yes"])
        .stdin("a\0b")
        .run();
    assert_eq!(output.status, 2);
    screens.add(&output);
}

#[suite::test(any_era)]
async fn ids_of_a_list_feed_a_change(db: TestDatabase) {
    let first = insert_waiting_row(&db).await;
    let second = insert_waiting_row(&db).await;
    let input = format!("{first}\r\n{second}\n");

    let output = Whizbang::new(&db)
        .args(["park", "-", "--reason", "r", "--yes", "-o", "ids"])
        .stdin(input)
        .run();
    assert_eq!(
        output.expect_status(0).stdout,
        format!("{first}\n{second}\n")
    );
}
