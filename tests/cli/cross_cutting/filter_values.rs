//! How the values of single filters are understood: times, patterns, tenants and signatures.

use chrono::{Datelike, Timelike, Utc};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test]
async fn a_time_that_a_clock_change_skips_is_refused() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;

    // It is about noon in this zone, and its clocks went forward today at 02:00.
    let now = Utc::now();
    let offset = i64::from(now.hour()) - 12;
    let day = now.ordinal0();
    let zone = format!("AAA{offset}BBB,{day}/2,{}/2", (day + 100) % 365);
    // The syntax of `yesterday` is checked at the start of 1970, when this zone may have a gap too.
    let yesterday = format!("{} 02:30", now.date_naive().pred_opt().unwrap());

    for (time, status) in [
        ("today 02:30", 2),
        ("02:30", 2),
        ("today 03:30", 0),
        (&yesterday, 0),
    ] {
        for command in [
            &["dlq", "hold", "--dry-run", "--newer-than"][..],
            &["audit", "list", "--since"],
        ] {
            Whizbang::new(&db)
                .env("TZ", &zone)
                .args(command)
                .args([time])
                .run()
                .expect_status(status);
        }
    }
}

#[suite::test(era(V0_1024))]
async fn an_empty_error_text_is_refused_beside_another_filter(db: TestDatabase) {
    db.insert(DeadLetter::outbox_without_stream()).await;
    let before = db.checksum_wh_tables().await;

    for command in [&["replay"][..], &["dlq", "give-up"], &["park"]] {
        for flag in ["--error-contains", "--error-matches"] {
            let filter = ["--failed-with", "5", flag, "", "--reason", "cron", "--yes"];

            Whizbang::new(&db)
                .args(command)
                .args(filter)
                .run()
                .expect_status(2);
        }
    }

    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(era(V0_1024))]
async fn a_type_pattern_matches_the_last_part_of_a_name(db: TestDatabase) {
    for name in [
        "Shop.Access.AccessGranted, Shop.Contracts",
        "Shop.Access+RoleGranted, Shop.Contracts",
    ] {
        db.insert(DeadLetter::outbox().message_type(name)).await;
        db.insert(Row::outbox().message_type(name).failed("boom").attempts(10))
            .await;
    }

    let patterns = [
        ("*Granted", 2),
        ("Access*", 1),
        ("R?leGranted", 1),
        ("Shop.*Granted", 2),
        ("Contracts*", 0),
    ];

    for (pattern, count) in patterns {
        for list in ["dlq", "poison"] {
            let listed = Whizbang::new(&db)
                .args([list, "list", "--type", pattern, "-o", "ids"])
                .run();
            assert_eq!(
                listed.expect_status(0).stdout.lines().count(),
                count,
                "{list} {pattern}"
            );
        }
    }
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn list_ids(db: &TestDatabase, line: &str) -> Vec<String> {
    run(db, &format!("{line} -o ids"))
        .expect_status(0)
        .stdout
        .lines()
        .map(str::to_owned)
        .collect()
}

async fn fetch_held_ids(db: &TestDatabase) -> Vec<Uuid> {
    db.scalar(
        "SELECT ARRAY(SELECT dead_letter_id FROM wh_dead_letters WHERE operator_disposition = 2)",
    )
    .await
}

fn order_body(tenant: &str) -> Value {
    json!({"h": [{"sc": {"v": {"Sc": {"t": tenant}}}}], "p": {"orderNumber": "SO-77"}})
}

#[suite::test]
async fn a_tenant_narrows_lists_changes_and_searches() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let mut letters = Vec::new();
    let mut rows = Vec::new();
    for tenant in ["acme", "souq"] {
        letters.push(
            db.insert(DeadLetter::outbox().body(order_body(tenant)))
                .await
                .to_string(),
        );

        let row = Row::outbox()
            .stream(Uuid::now_v7())
            .scope(json!({"t": tenant}))
            .attempts(10)
            .parked();
        rows.push(db.insert(row).await.to_string());
    }

    assert_eq!(list_ids(&db, "dlq list --tenant acme"), letters[..1]);
    assert_eq!(list_ids(&db, "poison list --tenant souq"), rows[1..]);
    assert_eq!(list_ids(&db, "stream blocked --tenant souq"), rows[1..]);

    for search in [
        "find SO-77 --tenant souq",
        "find SO-77 souq",
        "find souq so-77",
    ] {
        let found = run(&db, &format!("{search} -o json"))
            .expect_status(0)
            .json();
        assert_eq!(found["data"].as_array().unwrap().len(), 1, "{search}");
        assert_eq!(found["data"][0]["ids"], json!([letters[1]]), "{search}");
        assert_eq!(found["data"][0]["tenants"], json!(["souq"]), "{search}");
    }

    assert_eq!(
        list_ids(&db, &format!("find {} --tenant acme", rows[0])),
        rows[..1]
    );
    assert!(list_ids(&db, &format!("find {} --tenant acme", rows[1])).is_empty());
    assert!(list_ids(&db, "find SO-77 nobody").is_empty());
    assert_eq!(
        list_ids(
            &db,
            "dead-letter --tenant acme --include-postponed --reason r --yes"
        )
        .len(),
        1
    );
    assert_eq!(list_ids(&db, "poison list"), rows[1..]);
}

#[suite::test]
async fn the_group_without_an_error_text_can_be_selected() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox().error("boom")).await;
    let silent = db
        .insert(DeadLetter::outbox().column("error_text", Value::Null))
        .await;
    assert_eq!(
        list_ids(&db, "dlq list --signature none"),
        [silent.to_string()]
    );

    run(&db, "dlq hold --signature none --reason r --yes").expect_status(0);
    assert_eq!(fetch_held_ids(&db).await, [silent]);
}

fn run_line(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(shlex::split(line).unwrap()).run()
}

#[suite::test(era(StandAlone))]
async fn a_change_does_not_guess_which_time_is_meant(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(DeadLetter::outbox()).await;
    let before = db.checksum_wh_tables().await;

    for (line, status) in [
        ("dlq give-up --since 30M --reason r --yes", 2),
        ("park --all --newer-than '1M ago' --reason r --yes", 2),
        ("dlq give-up --older-than 6M --dry-run", 0),
        ("dlq list --since 30M -o ids", 0),
        ("dlq list --before 2h", 2),
        ("audit list --before 2h", 2),
        ("replay --all --limit 20", 2),
        ("cancel", 2),
        ("dlq delete", 2),
    ] {
        screens.add(&run_line(&db, line).expect_status(status));
    }
    assert_eq!(db.checksum_wh_tables().await, before);

    run_line(&db, "dlq hold --since '2020-12-21 10:30:00+01' --dry-run")
        .assert_stderr_contains("newer than 2020-12-21T09:30:00Z");
}

#[suite::test(era(StandAlone))]
async fn rows_of_a_table_select_only_their_own_dead_letters(db: TestDatabase) {
    let refund = db.insert(DeadLetter::outbox()).await;
    let receipt = DeadLetter::outbox()
        .message_type("Shop.SendReceipt, Shop")
        .column("error_text", format!("Shop.MailException: see {refund}"));
    let receipt = db.insert(receipt).await;

    for list in ["dlq list", "dlq list --wide"] {
        let table = run_line(&db, list).stdout;
        let rows = String::from_iter(table.lines().filter(|row| row.contains("SendReceipt")));
        assert!(rows.contains(&refund.to_string()), "{table}");

        let hold = Whizbang::new(&db).args(["dlq", "hold", "-", "--dry-run", "-o", "ids"]);
        let held = hold.stdin(rows).run().expect_status(0);
        assert_eq!(held.stdout.trim(), receipt.to_string());
    }
}

#[suite::test(era(StandAlone))]
async fn each_report_that_judges_an_error_has_its_cause(db: TestDatabase) {
    let error = "Shop.PayException: This payment has already been captured";
    let letter = DeadLetter::outbox().column("error_text", error);
    let letter = db.insert(letter).await;
    let failed = Row::outbox().attempts(11).failed(error).parked();
    let row = db.insert(failed).await;

    for (line, field) in [
        ("dlq list".to_owned(), "cause"),
        ("dlq groups".to_owned(), "cause"),
        (format!("dlq show {letter}"), "cause"),
        (format!("classify {letter}"), "cause"),
        ("poison list".to_owned(), "cause"),
        (format!("stream blocked {row}"), "error_cause"),
    ] {
        let report = run_line(&db, &format!("{line} -o json")).json();
        assert_eq!(report["data"][0][field], "check-first", "{line}");
    }
}
