//! Times, limits and suggested commands select the rows that the operator meant.

use chrono::{Datelike, Timelike, Utc};

use crate::saga::rows;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[tokio::test]
async fn a_time_that_a_clock_change_skips_is_refused() {
    let db = TestDatabase::new(Era::EPlus).await;
    db.insert(DeadLetter::outbox()).await;

    // It is about noon in this zone, and its clocks went forward today at 02:00.
    let now = Utc::now();
    let offset = i64::from(now.hour()) - 12;
    let day = now.ordinal0();
    let zone = format!("AAA{offset}BBB,{day}/2,{}/2", (day + 100) % 365);

    for (time, status) in [
        ("today 02:30", 2),
        ("02:30", 2),
        ("today 03:30", 0),
        ("yesterday 02:30", 0),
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

#[tokio::test]
async fn reconcile_keeps_violations_before_sagas_that_are_only_late() {
    let db = TestDatabase::new(Era::EPlus).await;
    let config = r#"
        [saga.order]
        query = """SELECT saga_id, 'PAYING' AS state, now() - age::interval AS started_at
                   FROM (VALUES ('late', '9 h'), ('odd', '5 h'), ('paid', '2 h'))
                     AS v (saga_id, age)"""
        terminal = ["DONE"]
        sla = "30m"

        [[invariant]]
        name = "captured-for-nothing"
        query = "SELECT 'paid' AS saga_id"
        severity = "critical"
        saga = "order"

        [[invariant]]
        name = "looks-odd"
        query = "SELECT 'odd' AS saga_id"
        severity = "warning"
        saga = "order"
    "#;

    let args = ["reconcile", "order", "--limit", "2", "-o", "json"];
    let output = Whizbang::new(&db)
        .config(config)
        .args(args)
        .run()
        .expect_status(0);

    let kept: Vec<_> = rows(&output)
        .iter()
        .map(|row| row["saga_id"].clone())
        .collect();
    assert_eq!(kept, ["paid", "odd"]);
}

#[tokio::test]
async fn a_suggested_command_keeps_awkward_values_when_pasted_into_a_shell() {
    let db = TestDatabase::new(Era::EPlus).await;
    db.insert(DeadLetter::outbox().error("other")).await;

    for value in ["-1 left", "a\tb", "c\nd's \\ é", "e --reason f"] {
        let id = db
            .insert(DeadLetter::outbox().error(&format!("failed: {value}")))
            .await;
        let list = Whizbang::new(&db)
            .args(["dlq", "list", &format!("--error-contains={value}")])
            .run();
        let suggested = list
            .stderr
            .lines()
            .find_map(|line| line.split_once("whizbang dlq groups "));
        let (_, flags) = suggested.unwrap_or_else(|| panic!("{list:?}"));
        let script = format!("exec \"$0\" dlq list -o ids {flags}");
        let pasted = Whizbang::new(&db)
            .through(["bash", "-c", &script])
            .run()
            .expect_status(0);
        assert_eq!(pasted.stdout.trim(), id.to_string(), "{flags}");
    }
}

#[tokio::test]
async fn an_empty_error_text_is_refused_beside_another_filter() {
    let db = TestDatabase::new(Era::C).await;
    db.insert(DeadLetter::alone()).await;
    let before = db.checksum_wh_tables().await;

    for command in [&["replay"][..], &["dlq", "give-up"], &["park"]] {
        for flag in ["--error-contains", "--error-matches"] {
            let filter = [
                "--failure-reason",
                "5",
                flag,
                "",
                "--reason",
                "cron",
                "--yes",
            ];

            Whizbang::new(&db)
                .args(command)
                .args(filter)
                .run()
                .expect_status(2);
        }
    }

    assert_eq!(db.checksum_wh_tables().await, before);
}

#[tokio::test]
async fn a_type_pattern_matches_the_last_part_of_a_name() {
    let db = TestDatabase::new(Era::C).await;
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
