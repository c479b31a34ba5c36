//! The outbox: a row that is reported as blocked cannot be claimed, and a remedy frees the rows
//! that it promises.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    claim_all, explain, fetch_lane, find_remedy, id_set, lane_in, run, run_explain, run_remedy,
};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(quick, any_era)]
async fn a_parked_outbox_row_blocks_its_followers(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = |at: &str| Row::outbox().stream(stream).at(at);
    let first = db.insert(row("-9m")).await;
    let head = db
        .insert(row("-8m").parked().failed("boom\n at X").attempts(3))
        .await;
    let third = db.insert(row("-7m")).await;
    let fourth = db.insert(row("-6m")).await;

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["state"], "blocked");
    assert_eq!(lane["cause"], "parked");
    assert_eq!(lane["stalled"], true);
    assert_eq!(
        lane["message_id"],
        json!(head),
        "the head is the earliest row that blocks, not the earliest row"
    );
    assert_eq!(lane["followers"], 2);
    assert_eq!(lane["followers_exact"], true);
    assert_eq!(lane["waiting"], 4);
    assert_eq!(lane["blockers"], 1);
    assert_eq!(lane["error"], "boom");
    assert_eq!(find_remedy(&lane, "wait")["claimable"], 0);
    assert_eq!(find_remedy(&lane, "retry")["claimable"], 3);
    assert_eq!(find_remedy(&lane, "promote")["claimable"], 2);
    assert_eq!(find_remedy(&lane, "promote")["still_blocked_by"], 0);

    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([first])
    );

    run_remedy(&db, &lane, "promote");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([third, fourth])
    );
}

#[suite::test(any_era)]
async fn a_retrying_outbox_row_blocks_until_its_time(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = |at: &str| Row::outbox().stream(stream).at(at);
    let head = db
        .insert(row("-8m").scheduled_in("4m").failed("boom").attempts(10))
        .await;
    let follower = db.insert(row("-7m")).await;

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["cause"], "retry-scheduled");
    assert_eq!(lane["stalled"], false);
    assert_eq!(lane["next_at"], lane["scheduled_for"]);
    assert!(
        lane["why"].as_str().unwrap().contains(" 5m"),
        "{}",
        lane["why"]
    );
    assert_eq!(
        find_remedy(&lane, "wait")["claimable"],
        1,
        "its own next claim dead-letters it"
    );
    assert_eq!(claim_all(&mut worker, WorkTable::Outbox).await, id_set([]));

    // The row is out of attempts, so the suggested `retry` must include the flag that it needs.
    run_remedy(&db, &lane, "retry");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([head, follower])
    );
}

#[suite::test(any_era)]
async fn further_blockers_keep_blocking(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = |at: &str| Row::outbox().stream(stream).at(at);
    db.insert(row("-9m").failed("boom").scheduled_in("4m"))
        .await;

    let between = db.insert(row("-8m")).await;
    let second = db.insert(row("-7m").parked()).await;
    db.insert(row("-6m")).await;

    let output = run_explain(&db, stream);

    let lane = lane_in(&output, WorkTable::Outbox);
    assert_eq!(lane["blockers"], 2);
    assert_eq!(lane["followers"], 3);
    assert_eq!(lane["further_blockers"][0]["message_id"], json!(second));

    let promote = find_remedy(&lane, "promote");
    assert_eq!(promote["claimable"], 1);
    assert_eq!(promote["still_blocked_by"], 1);
    screens.add_part(
        &output,
        "effect of promote",
        promote["effect"].as_str().unwrap(),
    );

    run_remedy(&db, &lane, "promote");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([between])
    );
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_mere_lease_does_not_block_an_outbox(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let other = db.insert(Row::live_instance().id(Uuid::max())).await;
    let leased = db
        .insert(
            Row::outbox()
                .stream(stream)
                .at("-9m")
                .leased_by(other, "5m"),
        )
        .await;

    let follower = db
        .insert(
            Row::outbox()
                .stream(stream)
                .at("-8m")
                .column("partition_number", Value::Null),
        )
        .await;

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["state"], "waiting");
    assert_eq!(lane["followers"], Value::Null);

    let show = run(&db, &["stream", "show", &stream.to_string()]);
    assert_eq!(show["data"][0]["state"], "live-lease");
    assert_eq!(show["data"][0]["message_id"], json!(leased));
    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([follower])
    );
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521))]
async fn rows_with_equal_times_do_not_block_each_other(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let at = crate::support::row::time("-5m");
    db.insert(Row::outbox().stream(stream).at(&at).parked())
        .await;

    let twin = db.insert(Row::outbox().stream(stream).at(&at)).await;

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["followers"], 0);
    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([twin])
    );
}

#[suite::test(each_era)]
async fn an_at_most_once_occurrence_names_its_schedule(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let schedule = db.insert(Row::schedule(1)).await;
    let occurrence = |at: &str| {
        Row::outbox()
            .stream(stream)
            .at(at)
            .occurrence_of(schedule, 1)
    };
    let head = db.insert(occurrence("-9m").failed("boom").parked()).await;
    db.insert(Row::schedule_run(schedule, head)).await;

    let later = db.insert(occurrence("-8m")).await;

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["cause"], "at-most-once");
    assert_eq!(lane["stalled"], true);
    assert_eq!(lane["at_most_once"], json!(schedule));
    assert_eq!(lane["schedule_key"], "nightly-invoice");
    assert!(lane["next_fire_at"].is_string() && lane["fired_at"].is_string());
    assert_eq!(lane["later_occurrences"], 1);

    let retry = find_remedy(&lane, "retry")["command"].as_str().unwrap();
    assert!(retry.contains("--break-at-most-once"), "{retry}");
    assert_eq!(claim_all(&mut worker, WorkTable::Outbox).await, id_set([]));

    run_remedy(&db, &lane, "promote");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([later])
    );
}

#[suite::test(any_era)]
async fn a_row_without_stream_is_never_blocked(db: TestDatabase) {
    Worker::start(&db).await;
    let row = |at: &str| Row::outbox().column("stream_id", Value::Null).at(at);
    let parked = db.insert(row("-9m").parked()).await;
    let free = db.insert(row("-8m")).await;

    let lanes = explain(&db, free);
    assert_eq!(lanes.len(), 1);
    assert_eq!(lanes[0]["message_id"], json!(free));
    assert_eq!(lanes[0]["stream_id"], Value::Null);
    assert_ne!(lanes[0]["state"], "blocked");

    let lane = &explain(&db, parked)[0];
    assert_eq!(lane["state"], "stalled");
    assert_eq!(lane["cause"], "parked");
    assert_eq!(lane["followers"], Value::Null);

    let listed = run(&db, &["stream", "blocked"]);
    assert_eq!(listed["data"][0]["message_id"], json!(parked));
    assert_eq!(listed["data"][1], Value::Null);
    assert_eq!(listed["summary"]["stalled"], 1);
    assert_eq!(listed["summary"]["blocked"], 0);
}

/// A row that waits to be coalesced blocks its followers on 0.1024.0, but not from 0.2603.0 on
/// (facts §6.16).
#[suite::test(each_era(V0_1024, V0_2603))]
async fn a_row_that_waits_to_be_grouped_blocks_in_era_c_alone(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2603]);
    let blocks = db.era() == Era::V0_1024;
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let row = Row::outbox()
        .stream(stream)
        .at("-9m")
        .scheduled_in("4m")
        .column("coalesce_group", "totals");
    let grouped = db.insert(row).await;
    let explained = explain(&db, stream).remove(0);
    let state = if blocks { "blocked" } else { "moving" };
    assert_eq!(explained["cause"], "coalescing");
    assert_eq!(explained["state"], json!(state));

    let later = db.insert(Row::outbox().stream(stream).at("-8m")).await;
    assert_eq!(
        fetch_lane(&db, stream, WorkTable::Outbox)["state"] == "blocked",
        blocks
    );

    let listed = run(&db, &["stream", "blocked"]);
    assert_eq!(
        listed["data"].as_array().unwrap().len(),
        usize::from(blocks),
        "{listed}"
    );

    let promote = [
        "promote",
        &grouped.to_string(),
        "--generation",
        "1",
        "--reason",
        "r",
    ];

    let plan = Whizbang::new(&db)
        .args(promote)
        .args(["--dry-run", "-o", "json"])
        .run()
        .expect_status(0);
    screens.add_field(&plan, "/data/0/message");

    if blocks {
        assert_eq!(claim_all(&mut worker, WorkTable::Outbox).await, id_set([]));
        Whizbang::new(&db)
            .args(promote)
            .args(["--yes"])
            .run()
            .expect_status(0);
    }

    assert_eq!(
        claim_all(&mut worker, WorkTable::Outbox).await,
        id_set([later])
    );
}

#[suite::test(full, era(V0_1024))]
async fn the_head_is_shown_even_when_counting_runs_into_its_limit(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let head = db
        .insert(Row::outbox().stream(stream).at("-9m").parked())
        .await;
    let second = db
        .insert(Row::outbox().stream(stream).at("-8m").parked())
        .await;

    db.execute(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, stream_id)
         SELECT gen_random_uuid(), 'X', '{}', '{}', gen_random_uuid()
           FROM generate_series(1, 200000)",
    )
    .await;

    let output = Whizbang::new(&db)
        .args(["stream", "blocked", &stream.to_string()])
        .args(["--scan-limit", "1ms", "-o", "json"])
        .run()
        .expect_status(0);

    let report = output.json();
    let lane = &report["data"][0];
    assert_eq!(lane["message_id"], json!(head));
    assert_eq!(lane["cause"], "parked");
    assert_eq!(lane["followers"], 1);
    assert_eq!(lane["followers_exact"], false);
    assert_eq!(lane["further_blockers"][0]["message_id"], json!(second));
    screens.add_field(&output, "/data/0/verdict");
    assert_eq!(find_remedy(lane, "promote")["claimable"], Value::Null);
    assert!(
        !report["summary"]["not_searched"]
            .as_array()
            .unwrap()
            .is_empty()
    );
    screens.add_stderr(&output);
}

#[suite::test(any_era)]
async fn the_oldest_message_may_have_any_lease_and_status(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let row = |at: &str| Row::outbox().stream(Uuid::now_v7()).at(at);

    // These are older than all others, but they can't run.
    db.insert(row("-9h").failed("boom").parked()).await;
    db.insert(row("-9h").status(5).processed("-8h")).await;

    for older in [
        row("-1h").leased_by(instance, "5m"),
        row("-2h"),
        row("-3h").status(3).leased_by(instance, "5m"),
        row("-4h").failed("boom").leased_by(instance, "-5m"),
        row("-5h").column("instance_id", instance.to_string()),
        row("-6h").failed("boom"),
        row("-8h").failed("boom").scheduled_in("-7h"),
    ] {
        let id = db.insert(older).await;
        let report = run(&db, &["stream", "blocked", "--oldest"]);
        assert_eq!(report["data"][0]["message_id"], json!(id));
    }
}

#[suite::test(any_era)]
async fn a_retry_that_has_just_become_due_is_not_the_oldest_message(db: TestDatabase) {
    for (table, new_row) in [
        ("outbox", Row::outbox as fn() -> Row),
        ("inbox", Row::inbox),
    ] {
        let row = |at: &str| new_row().stream(Uuid::now_v7()).at(at);
        db.insert(row("-2h").failed("boom").scheduled_in("-10s"))
            .await;
        let late = db.insert(row("-1h")).await;

        let report = run(&db, &["stream", "blocked", "--oldest", "--table", table]);
        assert_eq!(report["data"][0]["message_id"], json!(late), "{table}");
    }
}
