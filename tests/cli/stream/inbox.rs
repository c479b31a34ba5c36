//! An inbox stream is never blocked, but its rows may stall.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    claim_all, explain, fetch_lane, find_remedy, id_set, lane_in, run_explain, run_remedy,
};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;
use crate::support::worker::Worker;

/// The delivery guarantee of a schedule whose occurrences are delivered at most once.
const AT_MOST_ONCE: i32 = 1;

/// Facts §4: one waiting message without a stream and with an interactive priority starves the
/// others.
#[suite::test(any_era(V0_2603, V0_4521, V0_8901))]
async fn a_message_that_starves_the_inbox_is_named_with_its_remedy(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let other = db.insert(Row::inbox()).await.to_string();
    let run = |args: &[&str]| Whizbang::new(&db).args(args).run();
    let commands: [&[&str]; 4] = [
        &["overview"],
        &["stream", "blocked", "--stuck"],
        &["message", "show", &other],
        &["doctor"],
    ];

    // For each command, whether it suggests promoting the message.
    let commands_suggest_promoting = |hog: &str| {
        commands.map(|command| {
            let output = run(command);
            let words = format!("{} {}", output.stdout, output.stderr);
            words
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
                .contains(&format!("promote {hog} --table inbox"))
        })
    };

    let hog = Row::inbox()
        .column("stream_id", Value::Null)
        .column("priority", 50);
    let hog = db.insert(hog).await.to_string();
    assert_eq!(worker.claim(WorkTable::Inbox).await, Vec::<Uuid>::new());
    assert_eq!(commands_suggest_promoting(&hog), [true; 4]);

    let promote = [
        "promote",
        &hog,
        "--table",
        "inbox",
        "--generation",
        "1",
        "--reason",
        "r",
        "--yes",
    ];
    run(&promote).expect_status(0);
    assert_eq!(commands_suggest_promoting(&hog), [false; 4]);
    assert_eq!(worker.claim(WorkTable::Inbox).await.len(), 1);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn an_inbox_runs_past_a_parked_row(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let parked = db
        .insert(Row::inbox().stream(stream).at("-9m").parked())
        .await;
    let later = db.insert(Row::inbox().stream(stream).at("-8m")).await;

    let output = run_explain(&db, stream);

    let lane = lane_in(&output, WorkTable::Inbox);
    assert_eq!(lane["cause"], "parked");
    assert_eq!(lane["message_id"], json!(parked));
    assert_eq!(lane["blockers"], Value::Null);
    assert_eq!(lane["followers"], Value::Null);
    screens.add_field(&output, "/data/0/verdict");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Inbox).await,
        id_set([later])
    );
    assert_eq!(find_remedy(&lane, "retry")["claimable"], 1);

    run_remedy(&db, &lane, "retry");
    assert_eq!(
        claim_all(&mut worker, WorkTable::Inbox).await,
        id_set([parked])
    );
}

#[suite::test(era(V0_2603))]
async fn an_inbox_row_without_state_is_never_claimed_until_retried(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let id = db
        .insert(Row::inbox().stream(stream).at("-9m").without_state())
        .await;

    let lane = fetch_lane(&db, stream, WorkTable::Inbox);
    assert_eq!(lane["cause"], "never-state-missing");
    assert_eq!(lane["message_id"], json!(id));
    assert!(
        find_remedy(&lane, "promote")["command"].is_null(),
        "`move_to_dead_letters` would destroy a message that has no `wh_inbox_state` row"
    );
    assert_eq!(claim_all(&mut worker, WorkTable::Inbox).await, id_set([]));

    run_remedy(&db, &lane, "retry");
    assert_eq!(claim_all(&mut worker, WorkTable::Inbox).await, id_set([id]));
}

#[suite::test(era(V0_2603))]
async fn an_inbox_row_without_stream_waits_while_another_instance_owns_any(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let id = db
        .insert(Row::inbox().column("stream_id", Value::Null).at("-2m"))
        .await;
    assert_eq!(explain(&db, id)[0]["cause"], "unclaimed");

    // The second instance doesn't serve partition 0, but owns an unrelated stream.
    let second = db.insert(Row::live_instance().id(Uuid::max())).await;
    db.insert(Row::active_stream(Uuid::now_v7(), Some(second)).column("lease_expiry", time("5m")))
        .await;

    let lanes = explain(&db, id);
    assert_eq!(lanes[0]["cause"], "never-no-stream");
    assert_eq!(lanes[0]["stalled"], true);
    assert_eq!(claim_all(&mut worker, WorkTable::Inbox).await, id_set([]));
}

/// Each cause for an inbox row is reported with the row's state and the reason for it.
#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn each_cause_of_an_inbox_row_is_reported_in_words(db: TestDatabase) {
    let mut screens = Screens::new();
    let keep_alive = |row: Row| row.column("last_heartbeat_at", time("1h"));
    let gone_instance = db.insert(Row::gone_instance()).await;
    let row = || Row::inbox().at("-9m");
    let idle_message = db.insert(row()).await;

    let mut expect_cause = |id: Uuid, cause: &str| {
        let output = run_explain(&db, id);
        let lane = &output.json()["data"][0];
        let text = |key: &str| lane[key].as_str().unwrap();
        let explanation = format!("{}; {}", text("verdict"), text("why"));

        assert_eq!(text("cause"), cause, "{explanation}");
        screens.add_part(&output, &format!("verdict and why ({cause})"), explanation);
    };
    expect_cause(idle_message, "unclaimed-no-instance");

    let live_instance = db.insert(keep_alive(Row::live_instance())).await;
    let owner = db
        .insert(keep_alive(Row::live_instance().id(Uuid::max())))
        .await;
    let owned_stream = Uuid::now_v7();
    db.insert(Row::active_stream(owned_stream, Some(owner)).column("lease_expiry", time("1h")))
        .await;

    let schedule = db.insert(Row::schedule(AT_MOST_ONCE)).await;
    let row_with_endless_lease = row()
        .leased_by(live_instance, "1h")
        .column("lease_expiry", Value::Null);

    for (row, expected) in [
        (
            row().failed("boom").attempts(2).scheduled_in("2m"),
            "retry-scheduled",
        ),
        (row().scheduled_in("2m"), "retry-scheduled"),
        (row().parked(), "parked"),
        (
            row()
                .occurrence_of(schedule, AT_MOST_ONCE)
                .failed("boom")
                .parked(),
            "at-most-once",
        ),
        (row().leased_by(live_instance, "1h"), "live-lease"),
        (
            row().leased_by(gone_instance, "1h"),
            "dead-lease-instance-gone",
        ),
        (
            row().leased_by(gone_instance, "-5m"),
            "dead-lease-not-reclaimed",
        ),
        (
            row().leased_by(live_instance, "-5m"),
            "dead-lease-instance-alive",
        ),
        (row_with_endless_lease, "never-lease-without-end"),
        (row().stream(owned_stream), "unclaimed-owned-by-another"),
        // The stream can decide which instance may take a row, so it must not be random.
        (row().stream(Uuid::from_u128(1)), "unclaimed"),
        (Row::inbox().stream(Uuid::from_u128(2)), "not-blocked"),
    ] {
        expect_cause(db.insert(row).await, expected);
    }
}
