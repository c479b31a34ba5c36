//! No screen promises that later messages wait, if a worker may run them (facts §18.1, §18.4).

use uuid::Uuid;

use super::{queue_up, run, run_all, send_stream};
use crate::support::change::{change, make_change};
use crate::support::data::WorkTable::{Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::living_service::{Broker, LivingService, TOO_LARGE, UNREACHABLE};
use crate::support::row::{Row, time};
use crate::support::screens::Screens;
use crate::support::worker::Worker;

const WARNING: &str = "can overtake it";

/// Adds a stream whose first message waits for its retry, and returns its three messages.
async fn failed_stream(db: &TestDatabase, error: &str) -> [Uuid; 3] {
    let ids = send_stream(db).await.map(|message| message.id);
    db.execute(&format!(
        "UPDATE wh_outbox SET attempts = 2, status = status | 32768, error = '{error}',
             scheduled_for = now() + interval '2 minutes'
         WHERE message_id = '{}'",
        ids[0]
    ))
    .await;
    ids
}

/// Whether `stream blocked` and `retry` warn. They have to agree.
fn is_warned_about(db: &TestDatabase, head: Uuid) -> bool {
    let explained = run(db, &format!("stream blocked {head}"));
    let preview = run(db, &format!("retry {head} --dry-run"));
    assert_eq!(
        explained.stdout.contains(WARNING),
        preview.stderr.contains(WARNING)
    );
    preview.stderr.contains(WARNING)
}

#[suite::test(quick, each_era)]
async fn the_followers_of_a_rejected_message_can_overtake_it(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let [head, followers @ ..] = failed_stream(&db, TOO_LARGE).await;
    service.rejected.insert(head);

    assert!(is_warned_about(&db, head));
    let explained = run(&db, &format!("stream blocked {head}"));
    let steps = explained.next_steps();
    let park = steps.iter().position(|step| step.starts_with("park "));
    assert_eq!(park, Some(0), "{steps:?}");

    service.run_for(5).await;
    assert_eq!(service.ran, followers);
}

#[suite::test(each_era)]
async fn in_an_outage_only_an_older_service_loses_the_order(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    service.broker = Broker::Failing;
    let [head, ..] = failed_stream(&db, UNREACHABLE).await;

    assert_eq!(is_warned_about(&db, head), db.era() < Era::V0_2603);
    let explained = run(&db, &format!("stream blocked {head}"));
    assert!(!explained.next_steps().concat().contains("park "));

    service.run_for(5).await;
    let failed: i64 = db.scalar("SELECT count(error) FROM wh_outbox").await;
    assert_eq!(
        failed > 1,
        db.era() < Era::V0_2603,
        "the followers were tried"
    );
}

#[suite::test(any_era)]
async fn a_park_keeps_the_order(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let ids = failed_stream(&db, TOO_LARGE).await;
    change(&db, &format!("park {}", ids[0]))
        .json_output()
        .run()
        .expect_status(0);

    service.run_for(10).await;

    assert!(service.ran.is_empty());
    let unparked = change(&db, &format!("unpark {}", ids[0]))
        .json_output()
        .run();
    unparked.assert_stdout_contains(WARNING);
    service.run_for(5).await;
    assert_eq!(service.ran, ids);
}

#[suite::test(any_era)]
async fn a_message_without_followers_cannot_be_overtaken(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let failed = Row::outbox().attempts(2).failed(TOO_LARGE);
    let alone = db.insert(failed.scheduled_in("2m")).await;

    assert!(!is_warned_about(&db, alone));
}

/// Adds the messages of one store call, in their order.
async fn store_together<const N: usize>(db: &TestDatabase, rows: [Row; N]) -> [Uuid; N] {
    let (stream, stored_at) = (Uuid::now_v7(), time("-1m"));
    let ids = rows.each_ref().map(Row::message_id);
    for row in rows {
        db.insert(row.stream(stream).at(&stored_at)).await;
    }
    ids
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_park_holds_back_the_later_messages_of_its_store_call(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for park in ["park", "park --until +2h", "retry --at +2h"] {
        for release in ["unpark ID", "undo"] {
            let release = if park.starts_with("retry") {
                release.replace("unpark", "retry")
            } else {
                release.to_owned()
            };
            let [earlier, head, later @ ..] =
                store_together(&db, [(); 4].map(|()| Row::outbox())).await;

            make_change(&db, &format!("{park} {head}"));
            assert_eq!(run_all(&mut worker, Outbox).await, [earlier], "{park}");
            let times = "SELECT count(DISTINCT scheduled_for) FROM wh_outbox";
            assert_eq!(db.scalar::<i64>(times).await, 1, "{park}");

            make_change(&db, &release.replace("ID", &head.to_string()));
            let mut ran = run_all(&mut worker, Outbox).await;
            ran.sort();
            assert_eq!(ran, [head, later[0], later[1]], "{park}, {release}");
        }
    }
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn the_rest_of_a_store_call_waits_for_the_back_off_after_a_park(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    let mut worker = Worker::start(&db).await;
    let failed = |wait| Row::outbox().failed("refused").scheduled_in(wait);
    let rows = [failed("4m"), failed("2m"), Row::outbox()];
    let [head, ..] = store_together(&db, rows).await;
    let count_with_head = format!(
        "SELECT count(*) FROM wh_outbox
         WHERE scheduled_for = (SELECT scheduled_for FROM wh_outbox WHERE message_id = '{head}')"
    );

    let blocked = format!("stream blocked {head} -o json");
    run(&db, &blocked).assert_stdout_contains("at the same moment");
    screens.add(&run(&db, &format!("park {head} --reason r --yes")));
    assert_eq!(db.scalar::<i64>(&count_with_head).await, 3);
    assert_eq!(run(&db, &blocked).json()["data"][0]["followers"], 2);

    make_change(&db, &format!("unpark {head}"));
    assert_eq!(db.scalar::<i64>(&count_with_head).await, 3);

    make_change(&db, &format!("retry {head}"));
    assert_eq!(run_all(&mut worker, Outbox).await.len(), 3);
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn the_applications_time_holds_back_nothing_of_its_store_call(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let scheduled = || Row::outbox().scheduled_in("7d");
    let [reminder, event, _] = store_together(&db, [scheduled(), Row::outbox(), scheduled()]).await;

    make_change(&db, &format!("park {reminder}"));
    make_change(&db, &format!("unpark {reminder}"));

    assert_eq!(run_all(&mut worker, Outbox).await, [event]);
}

#[suite::test(any_era)]
async fn a_stolen_message_and_its_followers_may_still_be_sent(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let mut ids = Vec::new();
    for age in ["-3m", "-2m", "-1m"] {
        let row = Row::outbox().stream(stream).at(age).attempts(1);
        ids.push(db.insert(row.leased_by(instance, "4m")).await);
    }

    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    screens.add(&run(
        &db,
        &format!("park {} --steal --reason r --yes", ids[0]),
    ));
    screens.add(&run(&db, &format!("stream blocked {stream}")));
}

#[suite::test(any_era)]
async fn a_leased_follower_does_not_hide_those_that_wait(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let row = |age| Row::outbox().stream(stream).at(age);
    let head = db.insert(row("-4m")).await;
    db.insert(row("-3m").leased_by(instance, "4m")).await;
    db.insert(row("-2m")).await;
    db.insert(row("-1m")).await;

    let preview = run(&db, &format!("park {head} --dry-run"));

    preview.assert_stderr_contains("2 messages wait behind it");
    preview.assert_stderr_contains("1 message behind it is already leased");
}

#[suite::test(any_era)]
async fn a_park_does_not_pause_a_projection(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let stream = Uuid::now_v7();
    let item = |event| Row::perspective_event().stream(stream).event(event);
    let first = db.insert(Row::stored_event(stream, 1)).await;
    let second = db.insert(Row::stored_event(stream, 2)).await;
    let head = db.insert(item(first).at("-2m")).await;
    let follower = db.insert(item(second).at("-1m")).await;

    let mut screens = Screens::new();
    let explain = format!("stream blocked {stream}");
    screens.add(&run(&db, &format!("park {head} --reason r --yes")));
    screens.add(&run(&db, &explain));

    // Another projection's work makes the instance fetch the whole stream.
    db.insert(item(second).perspective("Revenue")).await;
    service.work().await;

    assert!(service.ran.contains(&follower));
    screens.add(&run(&db, &explain));
}

async fn count_postponed(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_perspective_events WHERE scheduled_for > now()")
        .await
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn projection_items_are_set_aside_only_if_their_queue_would_stop(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let price = "ewer events will overtake";

    let items = queue_up(&db, Perspective, Uuid::now_v7(), 150, "-50m").await;
    let parked = change(&db, &format!("park {}", items[0]))
        .json_output()
        .run();
    assert_eq!(count_postponed(&db).await, 1);
    assert!(!parked.stdout.contains(price));
    change(&db, "undo").json_output().run().expect_status(0);

    let items = queue_up(&db, Perspective, Uuid::now_v7(), 210, "-50m").await;
    let park = format!("park {}", items[0]);
    run(&db, &format!("{park} --dry-run")).assert_stderr_contains(price);
    change(&db, &park)
        .json_output()
        .run()
        .assert_stdout_contains(price);
    assert_eq!(count_postponed(&db).await, 210);
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn set_aside_leaves_projections_alone_unless_it_is_given_their_stream(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let head = Row::perspective_event().stream(stream).at("-1h");
    db.insert(head.parked()).await;
    queue_up(&db, Perspective, stream, 20, "-50m").await;

    change(&db, "stream set-aside").json_output().run();
    assert_eq!(count_postponed(&db).await, 1);

    let set_aside = change(&db, &format!("stream set-aside {stream}"))
        .json_output()
        .run();
    set_aside.assert_stdout_contains("will overtake");
    assert_eq!(count_postponed(&db).await, 21);
}
