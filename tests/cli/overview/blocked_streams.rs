//! Which streams `overview` reports as blocked or stalled.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{first_json_record, nested_row, run_overview};
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn an_outbox_stream_is_blocked_by_an_earlier_row_scheduled_for_later(db: TestDatabase) {
    let row = |stream: Uuid, age: &str| Row::outbox().stream(stream).at(age);
    let blocked = Uuid::now_v7();
    let parked_only = Uuid::now_v7();
    let parked_last = Uuid::now_v7();
    let coalescing = Uuid::now_v7();
    let head = db.insert(row(blocked, "-3h").parked()).await;
    db.insert(row(blocked, "-2h").scheduled_in("1m")).await;
    db.insert(row(blocked, "-1h")).await;
    db.insert(row(blocked, "-30m").processed("-1m")).await;

    // These two streams count as blocked too, although no row waits behind the parked one yet.
    db.insert(row(parked_only, "-3h").parked()).await;
    db.insert(row(parked_last, "-3h")).await;
    db.insert(row(parked_last, "-1h").parked()).await;

    // Whizbang 0.962.0 has no coalesce groups.
    if db.era() != Era::V0_962 {
        db.insert(
            row(coalescing, "-3h")
                .scheduled_in("1h")
                .column("coalesce_group", "daily"),
        )
        .await;
        db.insert(row(coalescing, "-1h")).await;
    }

    let overview = first_json_record(&db, "overview");

    // A row that waits to be coalesced blocks its stream only on 0.1024.0 (facts §6.16).
    let expected = if db.era() == Era::V0_1024 { 4 } else { 3 };
    assert_eq!(overview["blocked_streams"], expected);
    assert_eq!(
        nested_row(&overview, "tables", "table", "outbox")["blocked"],
        expected
    );
    assert_eq!(
        nested_row(
            &overview,
            "worst_streams",
            "stream_id",
            &parked_only.to_string()
        )["followers"],
        0
    );

    let worst = &overview["worst_streams"][0];
    assert_eq!(worst["stream_id"], json!(blocked));
    assert_eq!(worst["message_id"], json!(head));
    assert_eq!(worst["followers"], 2);
    assert_eq!(worst["scheduled_for"], "infinity");
}

#[suite::test(any_era)]
async fn a_lease_does_not_block_an_outbox_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let instance = db.insert(Row::gone_instance()).await;
    db.insert(
        Row::outbox()
            .stream(stream)
            .at("-2h")
            .leased_by(instance, "5m"),
    )
    .await;

    db.insert(Row::outbox().stream(stream).at("-1h")).await;

    assert_eq!(first_json_record(&db, "overview")["blocked_streams"], 0);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn an_inbox_stream_can_stall_but_is_never_blocked(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::inbox().stream(stream).at("-2h").parked())
        .await;
    db.insert(Row::inbox().stream(stream).at("-1h")).await;

    let overview = first_json_record(&db, "overview");
    assert_eq!(overview["blocked_streams"], 0);
    assert_eq!(overview["stalled_streams"], 1);

    let inbox = nested_row(&overview, "tables", "table", "inbox");
    assert_eq!(inbox["blocked"], Value::Null);
    assert_eq!(inbox["stalled"], 1);
    assert_eq!(overview["worst_streams"][0]["followers"], Value::Null);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521))]
async fn a_projection_is_blocked_by_a_schedule_or_the_lease_of_a_vanished_instance(
    db: TestDatabase,
) {
    let gone_instance_id = db.insert(Row::gone_instance()).await;
    let live_instance_id = db.insert(Row::live_instance()).await;
    let streams: [Uuid; 5] = std::array::from_fn(|_| Uuid::now_v7());
    let [retrying, vanished, working, finished, two_projections] = streams;

    // Each stream has two stored events. The work row of the second waits behind that of the first.
    let events = streams.map(|stream| [1, 2].map(|version| Row::stored_event(stream, version)));
    let work_row = |stream: Uuid, version: usize| {
        let index = streams
            .iter()
            .position(|candidate| *candidate == stream)
            .unwrap();
        Row::perspective_event()
            .stream(stream)
            .event(events[index][version - 1].key())
    };

    for event in events.iter().flatten() {
        db.insert(event.clone()).await;
    }

    for stream in [retrying, vanished, working, finished] {
        db.insert(work_row(stream, 2)).await;
    }

    db.insert(work_row(two_projections, 2).perspective("Totals"))
        .await;
    db.insert(work_row(retrying, 1).scheduled_in("5m")).await;
    db.insert(work_row(vanished, 1).leased_by(gone_instance_id, "5m"))
        .await;
    db.insert(work_row(working, 1).leased_by(live_instance_id, "5m"))
        .await;

    // Debug mode keeps processed rows, and such a row still blocks if it is scheduled for later.
    db.insert(work_row(finished, 1).scheduled_in("5m").processed("-1m"))
        .await;

    // This row has no follower, because the stream's second row belongs to another projection.
    db.insert(work_row(two_projections, 1).parked()).await;

    let overview = first_json_record(&db, "overview");

    let mut blocked: Vec<&str> = overview["worst_streams"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["stream_id"].as_str().unwrap())
        .collect();
    blocked.sort_unstable();

    let mut expected = [retrying, vanished, finished, two_projections].map(|id| id.to_string());
    expected.sort_unstable();
    assert_eq!(blocked, expected);
    assert_eq!(overview["blocked_streams"], 4);
    assert_eq!(
        nested_row(
            &overview,
            "worst_streams",
            "stream_id",
            &two_projections.to_string()
        )["followers"],
        0
    );
    assert_eq!(
        nested_row(
            &overview,
            "worst_streams",
            "stream_id",
            &vanished.to_string()
        )["scheduled_for"],
        Value::Null
    );
}

#[suite::test(any_era)]
async fn the_five_streams_blocked_longest_are_shown(db: TestDatabase) {
    let mut longest = Vec::new();
    for hours in (3..10).rev() {
        let stream = Uuid::now_v7();
        db.insert(
            Row::outbox()
                .stream(stream)
                .at(&format!("-{hours}h"))
                .parked(),
        )
        .await;

        db.insert(Row::outbox().stream(stream).at("-1h")).await;
        longest.push(json!(stream));
    }

    let overview = first_json_record(&db, "overview");

    let shown: Vec<_> = overview["worst_streams"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["stream_id"].clone())
        .collect();
    assert_eq!(shown.as_slice(), &longest[..5]);
    assert_eq!(overview["blocked_streams"], 7);
}

#[suite::test(any_era)]
async fn a_stream_that_is_stuck_in_several_tables_counts_once(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;

    for row in [
        Row::outbox(),
        Row::inbox(),
        Row::perspective_event().perspective("P"),
    ] {
        db.insert(row.stream(stream).at("-2h").parked()).await;
    }

    screens.add(&run_overview(&db));

    let blocked = Whizbang::new(&db)
        .args(["stream", "blocked"])
        .run()
        .expect_status(0);
    screens.add_stderr(&blocked);

    let checked = Whizbang::new(&db)
        .args(["check", "blocked-streams", "-o", "json"])
        .run()
        .json();

    // The check has two measures, blocked streams and stalled streams.
    let measures = checked["data"][0]["measures"].as_array().unwrap().iter();
    assert_eq!(
        measures
            .map(|measure| &measure["value"])
            .collect::<Vec<_>>(),
        [1, 1]
    );

    // The JSON report counts the stream once for each table.
    assert_eq!(first_json_record(&db, "overview")["stalled_streams"], 3);
}
