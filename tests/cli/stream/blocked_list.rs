//! The list of blocked streams.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{fetch_lane, find_remedy, insert_projection_rows, run, run_remedy};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(each_era)]
async fn blocked_streams_come_longest_waiting_first(db: TestDatabase) {
    let streams: Vec<Uuid> = (0..3).map(|_| Uuid::now_v7()).collect();
    for (stream, at) in streams.iter().zip(["-7m", "-9m", "-8m"]) {
        let head = Row::outbox().stream(*stream).at(at).failed("boom");
        db.insert(head.scheduled_in("3m")).await;
        db.insert(Row::outbox().stream(*stream).at("-1m")).await;
        db.insert(Row::outbox().at(at)).await;
    }

    let projection = Uuid::now_v7();
    let row = Row::perspective_event;
    insert_projection_rows(
        &db,
        projection,
        vec![row().at("-20m").parked(), row().at("-19m")],
    )
    .await;

    let expected = [projection, streams[1], streams[2], streams[0]];

    let report = run(&db, &["stream", "blocked"]);
    let data = report["data"].as_array().unwrap();
    let found: Vec<_> = data.iter().map(|row| row["stream_id"].clone()).collect();
    assert_eq!(found, expected.map(|id| json!(id)));
    assert_eq!(data[0]["stalled"], true);
    assert_eq!(data[1]["stalled"], false);
    assert_eq!(data[0]["followers"], 1);

    let by_index = if db.era() >= Era::V0_2603 {
        json!(1)
    } else {
        Value::Null
    };
    assert_eq!(
        data[1]["followers"], by_index,
        "counted by itself only where an index finds them"
    );

    let counted = run(
        &db,
        &[
            "stream",
            "blocked",
            "--count-followers",
            "--table",
            "outbox",
        ],
    );
    assert_eq!(counted["data"].as_array().unwrap().len(), 3);
    assert!(
        counted["data"]
            .as_array()
            .unwrap()
            .iter()
            .all(|row| row["followers"] == 1)
    );

    let page = run(&db, &["stream", "blocked", "--limit", "2"]);
    let after = page["page"]["next"].as_str().unwrap();
    let rest = run(&db, &["stream", "blocked", "--after", after]);
    let rest: Vec<_> = rest["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["stream_id"].clone())
        .collect();
    assert_eq!(rest, [json!(streams[2]), json!(streams[0])]);
}

#[suite::test(any_era)]
async fn a_stalled_projection_is_listed(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(
        Row::perspective_event()
            .stream(stream)
            .at("-9m")
            .attempts(7),
    )
    .await;

    let report = run(&db, &["stream", "blocked"]);

    let row = &report["data"][0];
    assert_eq!(row["stream_id"], json!(stream));
    assert_eq!(row["why"], "never-event-missing");
    assert_eq!(row["stalled"], true);
}

#[suite::test(any_era)]
async fn a_command_names_the_table_where_the_id_is_in_two(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let retrying = || {
        Row::outbox()
            .stream(stream)
            .failed("timeout")
            .scheduled_in("4m")
    };
    let id = db.insert(retrying().at("-9m")).await;
    let other = db.insert(retrying().at("-8m")).await;
    db.insert(Row::inbox().id(id).at("-9m")).await;

    let command = |lane: &Value| {
        find_remedy(lane, "retry")["command"]
            .as_str()
            .unwrap()
            .to_owned()
    };

    let blocked = fetch_lane(&db, stream, WorkTable::Outbox);
    assert!(
        command(&blocked).contains(&format!("{id} --table outbox")),
        "{blocked}"
    );

    run_remedy(&db, &blocked, "retry");
    let next = fetch_lane(&db, other, WorkTable::Outbox);
    assert!(!command(&next).contains("--table"), "{next}");
}

#[suite::test(any_era)]
async fn a_filtered_list_says_nothing_about_other_streams(db: TestDatabase) {
    let mut screens = Screens::new();
    let blocked = |args: &[&str]| {
        Whizbang::new(&db)
            .args(["stream", "blocked"])
            .args(args)
            .run()
            .expect_status(0)
    };
    screens.add(&blocked(&[]));

    db.insert(Row::outbox().stream(Uuid::now_v7()).at("-9m").parked())
        .await;
    for filter in [["--table", "inbox"], ["--where", "t=nobody"]] {
        screens.add(&blocked(&filter));
    }
}

#[suite::test(any_era)]
async fn streams_with_a_live_lease_are_listed_on_request(db: TestDatabase) {
    let worker = Worker::start(&db).await;
    let row = Row::perspective_event;
    insert_projection_rows(
        &db,
        Uuid::now_v7(),
        vec![row().leased_by(worker.instance(), "4m"), row()],
    )
    .await;

    assert_eq!(run(&db, &["stream", "blocked"])["data"], json!([]));
    assert_eq!(
        run(&db, &["stream", "blocked", "--working"])["data"][0]["why"],
        "live-lease"
    );
}
