//! The filters of `poison list` and `poison histogram`.

use serde_json::json;
use uuid::Uuid;

use super::{fetch_histogram, list_ids, listed_row, poison};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

#[suite::test(any_era)]
async fn ages_use_the_server_clock(db: TestDatabase) {
    let row = |age: &str| Row::outbox().attempts(12).failed("boom").at(age);
    let old = db.insert(row("-3h")).await.to_string();
    let new = db.insert(row("-10m")).await.to_string();

    for (flag, wanted) in [("--older-than", &old), ("--newer-than", &new)] {
        for clock in ["2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z"] {
            let run = |args: &[&str]| {
                Whizbang::new(&db)
                    .with_clock(clock)
                    .args(["poison"])
                    .args(args)
                    .args([flag, "1h"])
                    .run()
                    .expect_status(0)
            };
            assert_eq!(
                run(&["list", "-o", "ids"]).stdout.trim(),
                wanted,
                "{flag} at {clock}"
            );
            assert_eq!(
                run(&["histogram", "-o", "json"]).json()["summary"]["total"],
                1,
                "{flag} at {clock}"
            );
        }
    }
}

#[suite::test(any_era)]
async fn failed_only_requires_the_failed_bit_and_a_schedule(db: TestDatabase) {
    for table in WorkTable::ALL {
        let row = || table.row().attempts(10).failures(10);
        let wanted = db.insert(row().failed("boom").scheduled_in("-1m")).await;
        db.insert(row().failed("boom")).await;
        db.insert(row().scheduled_in("1m")).await;
        db.insert(row().failed("boom").scheduled_in("1m").processed("-1s"))
            .await;

        db.insert(
            table
                .row()
                .attempts(9)
                .failures(9)
                .failed("boom")
                .scheduled_in("1m"),
        )
        .await;

        let name = table.name();
        assert_eq!(
            list_ids(&db, &["--table", name, "--failed-only"]),
            [wanted.to_string()],
            "{name}"
        );
        assert_eq!(list_ids(&db, &["--table", name]).len(), 3, "{name}");
    }
}

#[suite::test(any_era)]
async fn every_filter_narrows_the_list(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let wanted = db
        .insert(
            Row::outbox()
                .attempts(10)
                .failed("System.TimeoutException: order 17 timed out")
                .reason(8)
                .stream(stream)
                .message_type("Shop.Billing.InvoiceSent, Shop.Billing")
                .destination("billing-topic")
                .at("-2h"),
        )
        .await;

    let projection = db
        .insert(
            Row::perspective_event()
                .attempts(11)
                .failures(11)
                .perspective("Totals"),
        )
        .await;

    db.insert(Row::outbox().attempts(12).failed("other").at("-10m"))
        .await;
    let signature = listed_row(&db, wanted, &[])["signature"]
        .as_str()
        .unwrap()
        .to_owned();
    let stream = stream.to_string();

    for filter in [
        ["--failed-with", "throttled"],
        ["--failed-with", "8"],
        ["--type", "Shop.Billing.*"],
        ["--destination", "billing-*"],
        ["--stream", &stream],
        ["--error-contains", "order 17"],
        ["--older-than", "1h"],
        ["--signature", &signature],
    ] {
        assert_eq!(list_ids(&db, &filter), [wanted.to_string()], "{filter:?}");
    }

    assert_eq!(
        list_ids(&db, &["--type", "Totals"]),
        [projection.to_string()]
    );
    assert_eq!(list_ids(&db, &["--newer-than", "1h"]).len(), 2);
    assert_eq!(
        list_ids(
            &db,
            &["--table", "outbox", "--table", "wh_perspective_events"]
        )
        .len(),
        3
    );
    assert_eq!(
        poison(&db, &["list", "--type", "Nothing*", "--fail-if-empty"]).status,
        4
    );
    assert_eq!(
        poison(&db, &["list", "--failed-with", "bad-luck"]).status,
        2
    );
}

#[suite::test(any_era)]
async fn the_where_flag_finds_a_tenant_in_metadata_scope_and_body(db: TestDatabase) {
    for table in [WorkTable::Outbox, WorkTable::Inbox] {
        let row = || table.row().attempts(10).failed("boom");
        let by_scope = db
            .insert(row().scope(json!({"t": "zeta", "u": "u-7002"})))
            .await;
        let by_metadata = db.insert(row().metadata(json!({"hops": 7}))).await;
        let by_body = db
            .insert(row().body(json!({"order": {"number": 4711}})))
            .await;
        let found =
            |condition: &str| list_ids(&db, &["--table", table.name(), "--where", condition]);

        assert_eq!(found("t=zeta"), [by_scope.to_string()]);
        assert_eq!(found("hops=7"), [by_metadata.to_string()]);
        assert_eq!(found("order.number=4711"), [by_body.to_string()]);

        // A path that starts with the name of a document only matches in that document.
        assert_eq!(found("scope.t=zeta"), [by_scope.to_string()]);
        assert_eq!(found("metadata.hops=7"), [by_metadata.to_string()]);
        assert_eq!(found("body.order.number=4711"), [by_body.to_string()]);
        assert!(found("metadata.t=zeta").is_empty());
    }

    assert_eq!(
        fetch_histogram(&db, &["--by", "tenant"]),
        [(json!(null), 4), (json!("zeta"), 2)]
    );
}

#[suite::test(any_era)]
async fn the_where_flag_finds_a_projection_by_its_event(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = db
        .insert(
            Row::stored_event(stream, 1)
                .body(json!({"order": 4711}))
                .scope(json!({"t": "zeta", "u": "u-7002"})),
        )
        .await;

    let wanted = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .event(event)
                .attempts(10)
                .failures(10)
                .failed("boom"),
        )
        .await;

    db.insert(
        Row::perspective_event()
            .attempts(10)
            .failures(10)
            .failed("boom"),
    )
    .await;

    for condition in ["order=4711", "t=zeta", "body.order=4711", "scope.t=zeta"] {
        assert_eq!(list_ids(&db, &["--where", condition]), [wanted.to_string()]);
        assert_eq!(
            fetch_histogram(&db, &["--by", "table", "--where", condition]),
            [(json!("perspective"), 1)]
        );
    }
}
