//! Waves that have lost their command, or their connection.

use nix::sys::signal::Signal;

use super::{
    REPLAY, command, count_undecided, dead_stream, descending, half_dead_stream, last_replay,
    numbers, start,
};
use crate::replay::emission_order::kill;
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::housekeeping::advance_clock;
use crate::support::living_service::LivingService;
use crate::support::message::Message;
use crate::support::proxy::Proxy;
use crate::support::screens::Screens;
use crate::support::worker::{Worker, publish};

#[suite::test(era(V0_4521))]
async fn a_killed_replay_can_be_resumed_or_cancelled(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;

    for (verb, expected) in [("resume", &[1, 2, 3][..]), ("cancel", &[1])] {
        let events = dead_stream(&db, [3, 2, 1]).await;
        let replay = start(&db, &command(&db, REPLAY)).await;
        replay.signal(Signal::SIGKILL);
        replay.wait();
        let bounded = "SELECT max(scheduled_for) <= now() + interval '3 minutes' FROM wh_outbox";
        assert!(db.scalar::<bool>(bounded).await);

        // Only their replay releases the later waves.
        run_change(&db, "stream set-aside");
        service.work().await;
        let blocked = Whizbang::new(&db).args(["stream", "blocked", &events[1].id.to_string()]);
        let resume = format!("operation resume {}", last_replay(&db).await);
        let blocked = blocked.run();
        screens.add(&blocked);
        let blocked = blocked.next_steps().join(", ");
        assert!(
            blocked.contains(&resume) && !blocked.contains("retry"),
            "{blocked}"
        );
        let show = resume.replace("resume", "show");
        for line in [
            "operation list",
            "stream blocked",
            "replay --all --dry-run",
            &show,
        ] {
            let output = Whizbang::new(&db).args(line.split(' ')).run();
            assert_eq!(output.next_steps()[0], resume);
        }
        Whizbang::new(&db)
            .args(["check", "blocked-streams"])
            .run()
            .expect_status(0);

        let next = command(&db, &format!("operation {verb} {}", last_replay(&db).await));
        screens.add(&service.work_beside(next.spawn()).await.expect_status(0));
        assert_eq!(numbers(&events, &service.ran), expected);
        next.run().expect_status(6);
    }
    assert_eq!(count_undecided(&db), 2);
    let log = Whizbang::new(&db).args(["audit", "list", "--all"]).run();
    log.assert_stdout_contains("resumed a replay's waves");
    log.assert_stdout_contains("cancelled a replay's waves");
}

#[suite::test(era(V0_4521))]
async fn cancelling_a_killed_replay_keeps_the_order_of_what_has_arrived_since(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let events = Message::events_with_ids([6, 5, 4, 3, 2, 1]);
    let (dead, newer) = events.split_at(3);
    for event in dead {
        event.send(&db).await;
    }
    let mut worker = Worker::start(&db).await;
    kill(&mut worker, dead).await;
    worker.crash().await;

    let replay = start(&db, &command(&db, REPLAY)).await;
    replay.signal(Signal::SIGKILL);
    replay.wait();
    for event in newer {
        event.send(&db).await;
    }
    let repeated = command(&db, "replay --all --expect 3").run();
    screens.add(&repeated.expect_status(6));

    let operation = last_replay(&db).await;
    for verb in ["resume", "cancel"] {
        let preview = command(&db, &format!("operation {verb} {operation} --dry-run"));
        screens.add(&preview.run().expect_status(0));
    }
    let cancel = command(&db, &format!("operation cancel {operation}")).spawn();
    let cancelled = service.work_beside(cancel).await.expect_status(0);

    cancelled.assert_stderr_contains("3 newer messages can now overtake");
    assert_eq!(numbers(&events, &service.ran), [1, 4, 5, 6]);
}

#[suite::test(era(V0_4521))]
async fn a_killed_replay_can_be_resumed_if_only_newer_messages_wait(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;

    for verb in ["resume", "cancel"] {
        let events = half_dead_stream(&db).await;

        let replay = start(&db, &command(&db, REPLAY)).await;
        db.wait_until("SELECT count(*) = 3 FROM wh_outbox WHERE scheduled_for > now()")
            .await;
        replay.signal(Signal::SIGKILL);
        replay.wait();
        for replayed in &events[..2] {
            publish(&db, &format!("message_id = '{}'", replayed.id)).await;
        }

        let next = command(&db, &format!("operation {verb} {}", last_replay(&db).await));
        service.work_beside(next.spawn()).await.expect_status(0);
        assert_eq!(numbers(&events, &service.ran), [3, 4], "{verb}");
        next.run().expect_status(6);
    }
}

#[suite::test(era(V0_4521))]
async fn abandoned_waves_are_reported_and_go_in_order_until_a_replay_takes_over(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, descending::<6>()).await;
    let check = Whizbang::new(&db).args(["check", "interrupted-operations"]);
    let replay = start(&db, &command(&db, REPLAY)).await;
    db.wait_until(
        "SELECT max(settled_at) < now() - interval '10s' FROM whizbang_operator.operations",
    )
    .await;
    check.run().expect_status(0);

    replay.signal(Signal::SIGKILL);
    replay.wait();
    db.wait_until("SELECT count(*) = 0 FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'whizbang-cli lock'")
        .await;
    check.run().expect_status(1);
    screens.add(&Whizbang::new(&db).args(["overview"]).run());

    // An idle worker looks for work every 20 seconds.
    while service.ran.len() < 3 {
        advance_clock(&db, "20 seconds").await;
        service.work().await;
    }
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);

    // Only the same replay takes over, even once the waves are overdue.
    run_change(&db, &format!("park {}", events[5].id)).expect_status(0);
    let unpark = run_change(&db, "unpark --all").expect_status(6);
    assert_eq!(unpark.json()["data"][0]["code"], "out-of-order");
    advance_clock(&db, "10 minutes").await;
    command(&db, "replay --type Other").run().expect_status(0);
    check.run().expect_status(1);

    let repeated = command(&db, REPLAY).spawn();
    db.wait_until("SELECT count(*) > 0 FROM wh_outbox WHERE scheduled_for IS NULL")
        .await;
    screens.add(&service.work_beside(repeated).await.expect_status(0));
    run_change(&db, "unpark --all").expect_status(0);
    service.work().await;
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3, 4, 5, 6]);
    check.run().expect_status(0);
}

#[suite::test(full, era(V0_4521))]
async fn waves_outlast_an_outage_of_the_database(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, [3, 2, 1]).await;
    let proxy = Proxy::new(&db);
    let replay = command(&db, REPLAY).env("WHIZBANG_DATABASE_URL", proxy.url());
    let replay = start(&db, &replay).await;
    db.wait_until("SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'whizbang-cli lock'")
        .await;

    proxy.cut();
    tokio::time::sleep(std::time::Duration::from_secs(35)).await;
    proxy.restore();

    service.work_beside(replay).await.expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);
}

/// The steps of docs/tasks/older-services.md.
#[suite::test(era(V0_4521))]
async fn an_unpark_does_not_release_the_abandoned_waves_behind_it(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, [3, 2, 1]).await;
    let replay = start(&db, &command(&db, REPLAY)).await;
    replay.signal(Signal::SIGKILL);
    replay.wait();
    run_change(&db, &format!("park {}", events[0].id)).expect_status(0);
    db.execute(
        "UPDATE wh_outbox SET scheduled_for = scheduled_for - interval '10 minutes',
                              lease_expiry = lease_expiry - interval '10 minutes'",
    )
    .await;

    let resume = format!("operation resume {}", last_replay(&db).await);
    let unpark = command(&db, "unpark --all");
    unpark
        .run()
        .expect_status(6)
        .assert_stdout_contains(&resume);

    command(&db, &resume).run().expect_status(3);
    unpark.run().expect_status(0);
    let replay = command(&db, REPLAY).spawn();
    service.work_beside(replay).await.expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);
}
