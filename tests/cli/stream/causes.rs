//! Causes of delay that apply to all work tables.

use serde_json::json;
use uuid::Uuid;

use super::{claim_all, fetch_lane, id_set, insert_projection_rows, lane_in, run_explain};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(any_era)]
async fn an_expired_lease_is_explained_by_its_instance(db: TestDatabase) {
    let live = db.insert(Row::live_instance()).await;
    let gone = db.insert(Row::gone_instance()).await;
    for (holder, cause) in [
        (live, "dead-lease-instance-alive"),
        (gone, "dead-lease-not-reclaimed"),
    ] {
        let stream = Uuid::now_v7();
        db.insert(
            Row::outbox()
                .stream(stream)
                .at("-9m")
                .leased_by(holder, "-2m"),
        )
        .await;

        let lane = fetch_lane(&db, stream, WorkTable::Outbox);
        assert_eq!(lane["cause"], json!(cause));
        assert_eq!(lane["state"], "waiting");
    }
}

#[suite::test(any_era)]
async fn without_an_instance_nothing_is_claimed(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::gone_instance()).await;
    for table in WorkTable::ALL {
        if table == WorkTable::Perspective {
            insert_projection_rows(&db, stream, vec![Row::perspective_event().at("-9m")]).await;
        } else {
            db.insert(table.row().stream(stream).at("-9m")).await;
        }

        assert_eq!(
            fetch_lane(&db, stream, table)["cause"],
            "unclaimed-no-instance",
            "{table:?}"
        );
    }
}

#[suite::test(any_era)]
async fn a_row_that_no_rule_explains_shows_its_columns(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    Worker::start(&db).await;
    let stream = Uuid::now_v7();

    // A negative partition maps to rank -1, which neither of the two instances has.
    db.insert(
        Row::outbox()
            .stream(stream)
            .at("-9m")
            .column("partition_number", -5),
    )
    .await;

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["cause"], "unknown");
    assert_eq!(lane["columns"]["partition_number"], -5);
    assert_eq!(claim_all(&mut worker, WorkTable::Outbox).await, id_set([]));
}

#[suite::test(any_era)]
async fn a_parked_row_shows_who_parked_it_and_why(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-9m")).await;
    Whizbang::new(&db)
        .args([
            "park",
            &head.to_string(),
            "--reason",
            "bad address",
            "--actor",
            "ada",
            "--yes",
        ])
        .run()
        .expect_status(0);

    let output = run_explain(&db, stream);
    let parked = lane_in(&output, WorkTable::Outbox);
    assert_eq!(parked["cause"], "parked");
    assert!(parked["operation_id"].is_string());
    screens.add_field(&output, "/data/0/why");

    for (change, is_named) in [
        (&["park", "--until", "+2h", "--include-postponed"][..], true),
        (&["retry", "--at", "+1h"], false),
    ] {
        let record = ["--reason", "r", "--actor", "bea", "--yes"];
        Whizbang::new(&db)
            .args(change)
            .args([head.to_string()])
            .args(record)
            .run()
            .expect_status(0);

        let lane = fetch_lane(&db, stream, WorkTable::Outbox);
        assert_eq!(
            lane["why"].as_str().unwrap().contains("bea "),
            is_named,
            "{lane}"
        );
    }
}

// The occurrence never ran, so it neither failed nor was parked by the service.
#[suite::test(any_era)]
async fn a_parked_occurrence_is_distinguished_from_a_failed_one(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let schedule = db.insert(Row::schedule(1)).await;
    let head = db
        .insert(
            Row::outbox()
                .stream(stream)
                .occurrence_of(schedule, 1)
                .at("-9m"),
        )
        .await
        .to_string();

    let park = [
        "park",
        &head,
        "--reason",
        "wrong rates",
        "--actor",
        "ada",
        "--yes",
    ];
    Whizbang::new(&db).args(park).run().expect_status(0);

    let output = run_explain(&db, stream);
    let lane = lane_in(&output, WorkTable::Outbox);
    assert_eq!(lane["cause"], "parked");
    assert_eq!(lane["at_most_once"], json!(schedule));
    screens.add_field(&output, "/data/0/why");
    screens.add_field(&output, "/data/0/verdict");

    let shown = Whizbang::new(&db)
        .args(["stream", "blocked", &head, "--actor", "ada"])
        .run()
        .expect_status(0)
        .stderr;
    assert!(
        shown.contains(&format!("{head} --break-at-most-once")),
        "{shown}"
    );
}

#[suite::test(any_era)]
async fn causes_are_shown_to_a_role_that_may_not_read_our_records(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-9m").parked())
        .await;

    let (role, url) = db.create_role().await;
    let dead_letters = db.era().dead_letter_schema();
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA orders_svc TO {role};
           GRANT SELECT ON ALL TABLES IN SCHEMA orders_svc TO {role};
         GRANT USAGE ON SCHEMA {dead_letters} TO {role};
           GRANT SELECT ON ALL TABLES IN SCHEMA {dead_letters} TO {role};
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA orders_svc TO {role}"
    ))
    .await;

    let reader = |args: &[&str]| {
        Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", &url)
            .args(args)
            .args(["-o", "json"])
            .run()
            .expect_status(0)
            .json()
    };
    assert_eq!(
        reader(&["stream", "blocked", &stream.to_string()])["data"][0]["cause"],
        "parked"
    );
    assert_eq!(reader(&["stream", "blocked"])["data"][0]["why"], "parked");
}
