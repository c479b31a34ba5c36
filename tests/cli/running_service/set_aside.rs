//! A change that postpones a message sets its followers aside if they would stop the queue.

use sqlx::Executor;
use uuid::Uuid;

use super::{queue_up, run_all};
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable::{Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::pause::PausedChange;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

/// More than the window of the tests' worker holds.
const LONG: usize = 221;

async fn count_scheduled(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_outbox WHERE scheduled_for > now()")
        .await
}

/// Parks the first message of a long stream in the outbox, and returns the stream's messages.
async fn park_long_stream(db: &TestDatabase, flags: &str) -> Vec<Uuid> {
    let messages = queue_up(db, Outbox, Uuid::now_v7(), LONG, "-50m").await;
    let park = format!("park {}{flags}", messages[0]);
    change(db, &park).json_output().run().expect_status(0);
    messages
}

#[suite::test(quick, era(StandAlone))]
async fn a_park_of_a_long_stream_lets_the_others_run(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let messages = queue_up(&db, Outbox, stream, LONG, "-50m").await;
    let healthy = db.insert(Row::outbox()).await;
    let head = messages[0];

    let mut screens = Screens::new();
    let mut show = |line: String| {
        let output = Whizbang::new(&db).args(line.split(' ')).run();
        screens.add(&output.expect_status(0));
    };
    let park = format!("park {head} --expect 1 --max-items 1 --reason r");
    show(format!("{park} --dry-run"));
    show(format!("{park} --yes"));
    assert_eq!(run_all(&mut worker, Outbox).await, [healthy]);

    let recorded = "SELECT array_agg(after ->> 'followers_set_aside') FROM whizbang_operator.items \
                    WHERE stream_id IS NOT NULL";
    assert_eq!(db.scalar::<Vec<String>>(recorded).await, ["220"]);

    show(format!("stream blocked {stream}"));
    show("unpark --all --expect 1 --reason r --yes".to_owned());
    assert_eq!(run_all(&mut worker, Outbox).await, messages);
}

#[suite::test(full, era(StandAlone))]
async fn followers_return_when_their_head_is_released(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for (table, length) in [(Outbox, 110), (Perspective, 210)] {
        for release in ["unpark ID", "retry ID", "promote ID --generation g", "undo"] {
            let messages = queue_up(&db, table, Uuid::now_v7(), length, "-50m").await;
            let head = messages[0].to_string();
            change(&db, &format!("park {head}"))
                .json_output()
                .run()
                .expect_status(0);

            let release = release.replace("ID", &head);
            change(&db, &release).json_output().run().expect_status(0);
            let recorded = "SELECT after ->> 'followers_returned' FROM whizbang_operator.items
                            ORDER BY operation_id DESC LIMIT 1";
            let returned: String = db.scalar(recorded).await;
            assert_eq!(returned, (length - 1).to_string(), "{release}");

            let first = usize::from(release.starts_with("promote"));
            assert_eq!(run_all(&mut worker, table).await, messages[first..]);
        }
    }
}

#[suite::test(era(StandAlone))]
async fn followers_return_by_themselves_after_a_timed_park(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = park_long_stream(&db, "").await;
    let shorten = format!("park {} --until +1h", messages[0]);
    change(&db, &shorten).json_output().run().expect_status(0);
    assert_eq!(count_scheduled(&db).await, 221);

    db.execute("UPDATE wh_outbox SET scheduled_for = scheduled_for - interval '1 hour'")
        .await;
    assert_eq!(run_all(&mut worker, Outbox).await, messages);
}

#[suite::test(full, era(StandAlone))]
async fn followers_that_were_left_behind_are_reported(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for flags in ["", " --until +7d"] {
        let messages = park_long_stream(&db, flags).await;
        let head = messages[0];
        reschedule_with_sql(&db, head, "NULL").await;
        assert_eq!(run_all(&mut worker, Outbox).await, [head]);

        let overview = Whizbang::new(&db).args(["overview"]).run();
        overview.assert_stdout_contains("1 stream is stuck, 219 messages waiting");
        let explain = ["stream", "blocked", &messages[5].to_string(), "-o", "json"];
        let lane = &Whizbang::new(&db).args(explain).run().json()["data"][0];
        assert_eq!(lane["cause"], "set-aside");

        let retry = format!("retry {}", messages[1]);
        assert!(lane["remedies"][0].to_string().contains(&retry), "{lane}");
        change(&db, &retry).json_output().run().expect_status(0);
        assert_eq!(run_all(&mut worker, Outbox).await, messages[1..]);
    }
}

async fn reschedule_with_sql(db: &TestDatabase, id: Uuid, schedule: &str) {
    let sql = format!("UPDATE wh_outbox SET scheduled_for = {schedule} WHERE message_id = '{id}'");
    db.execute(&sql).await;
}

#[suite::test(era(StandAlone))]
async fn followers_count_as_left_behind_while_their_head_is_retried(db: TestDatabase) {
    let messages = park_long_stream(&db, "").await;
    reschedule_with_sql(&db, messages[0], "now() + interval '4 minutes'").await;

    let read = |line: &str| Whizbang::new(&db).args(line.split(' ')).run().json();
    let stuck = read("stream blocked --stuck -o json");
    assert_eq!(stuck["data"][0]["message_id"], messages[1].to_string());
    let lane = read(&format!("stream blocked {} -o json", messages[0])).to_string();
    assert!(lane.contains("left behind"), "{lane}");
}

#[suite::test(era(StandAlone))]
async fn the_way_out_of_a_stopped_queue_brings_back_those_left_behind(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let mut messages = park_long_stream(&db, "").await;
    reschedule_with_sql(&db, messages[0], "NULL").await;
    let stream = db.scalar("SELECT stream_id FROM wh_outbox LIMIT 1").await;
    messages.extend(queue_up(&db, Outbox, stream, 3, "-1m").await);

    change(&db, "stream set-aside")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(run_all(&mut worker, Outbox).await, messages);
}

#[suite::test(era(StandAlone))]
async fn two_releases_at_once_leave_nothing_behind(db: TestDatabase) {
    let messages = park_long_stream(&db, "").await;
    change(&db, &format!("park {}", messages[1]))
        .json_output()
        .run()
        .expect_status(0);

    let unpark = |index: usize| change(&db, &format!("unpark {}", messages[index])).json_output();
    let first = PausedChange::before_commit(&db, unpark(0)).await;
    let second = unpark(1).args(["--lock-timeout", "5m"]).spawn();
    db.wait_until(
        "SELECT count(*) = 2 FROM pg_stat_activity
         WHERE datname = current_database() AND wait_event_type = 'Lock'",
    )
    .await;

    first.finish().await.expect_status(0);
    second.wait().expect_status(0);
    assert_eq!(count_scheduled(&db).await, 0);
}

#[suite::test(era(StandAlone))]
async fn a_stream_that_is_unparked_in_chunks_does_not_stop_the_queue(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let retrying = Row::outbox()
        .attempts(5)
        .failed("timeout")
        .scheduled_in("290s");
    let head = db.insert(retrying.stream(stream).at("-1h")).await;
    queue_up(&db, Outbox, stream, LONG, "-50m").await;

    for verb in ["park", "unpark"] {
        let line = format!("stream {verb} {stream} --chunk 110 --expect 222");
        change(&db, &line).json_output().run().expect_status(0);
    }
    assert_eq!(count_scheduled(&db).await, 220, "the last chunk is small");

    // The followers have a park in the audit log, but it is not what delays them.
    change(&db, &format!("park {head}"))
        .json_output()
        .run()
        .expect_status(0);
    change(&db, "unpark --all --expect 1")
        .json_output()
        .run()
        .expect_status(0);
}

#[suite::test(era(StandAlone))]
async fn a_follower_keeps_its_own_schedule(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = park_long_stream(&db, "").await;
    let park_another = format!("park {} --until +1h", messages[10]);
    change(&db, &park_another)
        .json_output()
        .run()
        .expect_status(0);

    let unpark = |id| {
        change(&db, &format!("unpark {id}"))
            .json_output()
            .run()
            .expect_status(0)
    };
    unpark(messages[0]);
    assert_eq!(run_all(&mut worker, Outbox).await, messages[..10]);
    assert_eq!(count_scheduled(&db).await, 211);

    unpark(messages[10]);
    assert_eq!(run_all(&mut worker, Outbox).await, messages[10..]);
}

#[suite::test(era(StandAlone))]
async fn a_follower_that_is_set_aside_is_changed_like_any_other(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let messages = park_long_stream(&db, "").await;

    let promote = format!("promote {} --generation g", messages[LONG - 1]);
    let promoted = change(&db, &promote)
        .json_output()
        .run()
        .expect_status(0)
        .json();
    assert_eq!(promoted["data"][0]["warnings"], serde_json::json!([]));
    let saved = "SELECT envelope ->> 'scheduled_for' FROM wh_dead_letters";
    assert_eq!(db.scalar::<Option<String>>(saved).await, None);
    change(&db, "undo --allow-unknown-order")
        .json_output()
        .run()
        .expect_status(0);

    let unpark = format!("unpark {}", messages[0]);
    change(&db, &unpark).json_output().run().expect_status(0);
    assert_eq!(run_all(&mut worker, Outbox).await, messages);
}

#[suite::test(era(StandAlone))]
async fn a_park_goes_on_if_its_followers_cannot_be_set_aside(db: TestDatabase) {
    let messages = queue_up(&db, Outbox, Uuid::now_v7(), LONG, "-50m").await;
    let mut other = db.connect().await;
    other.execute("BEGIN").await.unwrap();
    let lock = sqlx::query("SELECT FROM wh_outbox WHERE message_id = $1 FOR SHARE");
    other.execute(lock.bind(messages[7])).await.unwrap();

    let parked = change(&db, &format!("park {}", messages[0]))
        .json_output()
        .run();
    let item = &parked.expect_status(0).json()["data"][0];
    assert_eq!(item["after"]["followers_set_aside"], 219);
    assert!(
        item["warnings"]
            .to_string()
            .contains("could not be set aside"),
        "{item}"
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn small_parks_change_nothing_else_until_they_add_up(db: TestDatabase) {
    let mut scheduled = Vec::new();
    for _ in 0..3 {
        let messages = queue_up(&db, Outbox, Uuid::now_v7(), 41, "-50m").await;
        let park = format!("park {}", messages[0]);
        change(&db, &park).json_output().run().expect_status(0);
        scheduled.push(count_scheduled(&db).await);
    }
    assert_eq!(scheduled, [1, 2, 43]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replay_behind_a_parked_message_is_set_aside(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let messages = queue_up(&db, Outbox, stream, 121, "-50m").await;
    for &id in &messages[1..] {
        worker.give_up(Outbox, id).await;
    }
    let park = format!("park {}", messages[0]);
    change(&db, &park).json_output().run().expect_status(0);

    let replay =
        format!("replay --stream {stream} --max-items 120 --allow-lossy --allow-out-of-order");
    change(&db, &replay).json_output().run().expect_status(0);
    let recorded =
        "SELECT sum((after ->> 'followers_set_aside')::int) FROM whizbang_operator.items";
    assert_eq!(db.scalar::<i64>(recorded).await, 120);

    change(&db, "undo --max-items 120")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
}

#[suite::test(era(V0_1024))]
async fn a_service_without_a_window_needs_nothing_set_aside(db: TestDatabase) {
    park_long_stream(&db, "").await;
    change(&db, "stream set-aside")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(count_scheduled(&db).await, 1);
}

#[suite::test(era(StandAlone))]
async fn messages_that_were_set_aside_are_still_late_when_their_time_comes(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    park_long_stream(&db, " --until +10m").await;
    let check = || Whizbang::new(&db).args(["check", "oldest"]).run();
    check().expect_status(2);

    db.execute("UPDATE wh_outbox SET scheduled_for = now() - interval '1 second'")
        .await;
    check().expect_status(2);

    // A schedule of the application is no delay.
    db.execute("UPDATE wh_outbox SET lease_expiry = NULL").await;
    check().expect_status(0);
}
