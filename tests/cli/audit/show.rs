//! `audit show`.

use std::collections::BTreeSet;

use serde_json::json;
use uuid::Uuid;

use super::{audit, change_dead_letter};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test(quick, any_era)]
async fn an_operation_shows_what_it_changed(db: TestDatabase) {
    let message = Uuid::now_v7();
    let stream = Uuid::now_v7();
    let id = db
        .insert(DeadLetter::outbox().source(message).stream(stream))
        .await;
    let operation = change_dead_letter(&db, "hold", id, &[]);

    for target in [
        &operation,
        &id.to_string(),
        &message.to_string(),
        &stream.to_string(),
    ] {
        let report = audit(&db, &["show", target, "-o", "json"])
            .expect_status(0)
            .json();
        let shown = &report["data"][0];
        assert_eq!(shown["operation_id"], json!(operation), "{target}");
        assert_eq!(shown["reason"], "broker was down");
        assert_eq!((&shown["matched"], &shown["done"]), (&json!(1), &json!(1)));
        assert!(
            shown["command"]
                .as_str()
                .unwrap()
                .ends_with("--reason 'broker was down' --yes -o json")
        );

        let item = &shown["items"][0];
        assert_eq!(
            item["changes"],
            json!([
                "status: pending → held",
                "disposition: none → hold-indefinitely"
            ])
        );
        assert_eq!(item["before"]["recovery_status"], 0);
    }

    let unknown = Uuid::now_v7().to_string();
    let partly = audit(&db, &["show", &unknown, &operation]).expect_status(3);
    partly.assert_stderr_contains(&unknown);
}

/// Changes one row and returns the differences that the audit shows.
fn change_and_diff(db: &TestDatabase, verb: &[&str], id: Uuid) -> Vec<String> {
    let id = id.to_string();
    let fixed = [&id, "--reason", "test", "--yes", "-o", "ids"];
    Whizbang::new(db)
        .args(verb)
        .args(fixed)
        .run()
        .expect_status(0);

    let shown = audit(db, &["show", &id, "--limit", "1", "-o", "json"])
        .expect_status(0)
        .json();
    serde_json::from_value(shown["data"][0]["items"][0]["changes"].clone()).unwrap()
}

#[suite::test(each_era)]
async fn every_column_that_changed_is_shown_and_no_other(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    for table in WorkTable::ALL {
        let row = || {
            table
                .row()
                .failed("boom")
                .attempts(11)
                .failures(11)
                .parked()
                .leased_by(gone, "-1m")
        };

        let retry = ["retry", "--reset-attempts", "--include-postponed"];
        let shown = change_and_diff(&db, &retry, db.insert(row()).await);
        let names: BTreeSet<&str> = shown
            .iter()
            .map(|change| change.split(':').next().unwrap())
            .collect();
        let mut expected =
            BTreeSet::from(["scheduled_for", "instance_id", "lease_expiry", "attempts"]);
        if table == WorkTable::Perspective && db.era() >= Era::V0_2603 {
            expected.insert("failures");
        }
        assert_eq!(names, expected, "{table:?}");
        assert!(shown.contains(&"attempts: 11 → 0".to_owned()), "{shown:?}");

        // With few attempts the row keeps its own failure reason, so no column changes.
        let id = db.insert(row().attempts(1).failures(1)).await;
        assert_eq!(
            change_and_diff(
                &db,
                &["promote", "--generation", "g", "--include-postponed"],
                id
            ),
            [""; 0],
            "{table:?}"
        );
    }

    let id = db.insert(DeadLetter::outbox()).await;
    let replay = ["replay", "--allow-lossy", "--allow-out-of-order"];
    let status = if db.era() >= Era::V0_2624 {
        "recovering"
    } else {
        "recovered"
    };
    assert_eq!(
        change_and_diff(&db, &replay, id),
        [format!("status: pending → {status}")]
    );
}

#[suite::test(any_era)]
async fn bodies_are_shown_only_with_raw(db: TestDatabase) {
    let body = json!({"orderId": "the-body"});
    let id = db
        .insert(
            DeadLetter::outbox()
                .body(body)
                .column("metadata", json!({"apiToken": "s3cret"})),
        )
        .await;
    let operation = change_dead_letter(&db, "hold", id, &[]);

    let shown = audit(&db, &["show", &operation, "-o", "json"])
        .expect_status(0)
        .stdout;
    assert!(
        !shown.contains("the-body") && !shown.contains("s3cret"),
        "{shown}"
    );

    let raw = audit(&db, &["show", &operation, "-o", "json", "--raw"])
        .expect_status(0)
        .stdout;
    assert!(raw.contains("the-body") && raw.contains("s3cret"), "{raw}");
}

#[suite::test(era(V0_1024))]
async fn changed_columns_are_redacted_by_the_configured_keys(db: TestDatabase) {
    let id = db
        .insert(Row::outbox().column("scheduled_for", "2077-01-01T12:00:00Z"))
        .await;
    let run = |line: String| {
        let program = Whizbang::new(&db).config("[redact]\nkeys = ['scheduled_for']");
        program.args(line.split(' ')).run().expect_status(0)
    };
    run(format!("park {id} --reason test --yes"));

    let item = |flag: &str| {
        run(format!("audit show {id} -o json{flag}")).json()["data"][0]["items"][0].clone()
    };
    let shown = item("");
    assert_eq!(
        shown["changes"],
        json!(["scheduled_for: [redacted] → [redacted]"])
    );
    assert_eq!(shown["before"]["scheduled_for"], "[redacted]");
    assert!(item(" --raw")["changes"].to_string().contains("2077-01-01"));
}
