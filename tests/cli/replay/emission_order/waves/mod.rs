//! A release sends the messages of a claim by id, so a replay sends a stream in waves.

mod abandoned;

use nix::sys::signal::Signal;
use uuid::Uuid;

use super::kill;
use crate::support::change::run_change;
use crate::support::command::{Running, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::living_service::{Broker, LivingService};
use crate::support::message::{Message, MessageKind};
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

const REPLAY: &str = "replay --all";

fn command(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db)
        .args(line.split(' '))
        .args(["--reason", "r", "--yes"])
}

fn numbers(events: &[Message], ids: &[Uuid]) -> Vec<i32> {
    let number = |id: &Uuid| Some(events.iter().find(|event| event.id == *id)?.number);
    ids.iter().filter_map(number).collect()
}

/// Dead-letters a stream of events. `ids` lists them from the lowest id to the highest.
async fn dead_stream<const N: usize>(db: &TestDatabase, ids: [i32; N]) -> [Message; N] {
    let events = Message::events_with_ids(ids);
    for event in &events {
        event.send(db).await;
    }
    let mut worker = Worker::start(db).await;
    kill(&mut worker, &events).await;
    worker.crash().await;
    events
}

/// Sends four events whose ids descend, and dead-letters the first two.
async fn half_dead_stream(db: &TestDatabase) -> [Message; 4] {
    let events = Message::events_with_ids([4, 3, 2, 1]);
    for event in &events {
        event.send(db).await;
    }
    let mut worker = Worker::start(db).await;
    kill(&mut worker, &events[..2]).await;
    worker.crash().await;
    events
}

/// Starts a replay, and waits until it has requeued its messages.
async fn start(db: &TestDatabase, replay: &Whizbang) -> Running {
    let mut running = replay.spawn();
    while !db
        .scalar::<bool>("SELECT count(*) > 0 FROM wh_outbox WHERE scheduled_for > now()")
        .await
    {
        assert!(running.is_running(), "{:#?}", running.wait());
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
    running
}

async fn last_replay(db: &TestDatabase) -> Uuid {
    db.scalar("SELECT operation_id FROM whizbang_operator.operations WHERE action = 'replay' ORDER BY started_at DESC LIMIT 1").await
}

fn count_undecided(db: &TestDatabase) -> usize {
    let list = Whizbang::new(db).args("dlq list --status needs-decision -o ids".split(' '));
    list.run().stdout.lines().count()
}

/// The order of the ids of a stream in which every message is a wave of its own.
fn descending<const N: usize>() -> [i32; N] {
    std::array::from_fn(|index| i32::try_from(N - index).unwrap())
}

#[suite::test(quick, era(V0_4521))]
async fn streams_are_sent_in_their_order_whatever_their_ids(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;

    for flags in ["", " --chunk 3", " --rate 4/s", " --canary 1"] {
        let streams = [
            dead_stream(&db, [4, 3, 2, 1]).await,
            dead_stream(&db, [3, 4, 1, 2]).await,
            dead_stream(&db, [1, 2, 3, 4]).await,
        ];
        let replay = command(&db, &format!("{REPLAY}{flags}"));
        let output = service.work_beside(replay.spawn()).await.expect_status(0);
        if flags.is_empty() {
            screens.add(&output);
        }
        for events in streams {
            assert_eq!(numbers(&events, &service.ran), [1, 2, 3, 4], "{flags}");
        }
    }
}

#[suite::test(era(V0_1024))]
async fn an_older_service_gets_one_wave_at_a_time(db: TestDatabase) {
    let events = dead_stream(&db, [3, 1, 2]).await;
    let mut worker = Worker::start(&db).await;
    let replay = start(
        &db,
        &command(&db, &format!("{REPLAY} --chunk 3 --no-canary")),
    )
    .await;

    for wave in [&[1, 2][..], &[3]] {
        db.wait_until("SELECT count(*) > 0 FROM wh_outbox WHERE scheduled_for IS NULL")
            .await;
        let claimed = worker.claim(WorkTable::Outbox).await;
        assert_eq!(numbers(&events, &claimed), wave);
        for id in claimed {
            worker.complete(WorkTable::Outbox, id).await;
        }
    }
    replay.wait().expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn waiting_and_new_messages_follow_the_waves_while_other_streams_run(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = Message::events_with_ids([4, 3, 2, 1]);
    for event in &events[..3] {
        event.send(&db).await;
    }
    let mut slow = Worker::start(&db).await;
    kill(&mut slow, &events[..2]).await;
    let stream = events[0].stream;

    // The first wave stays with a worker, so that the others wait.
    let replay = start(&db, &command(&db, REPLAY)).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET instance_id = '{}', lease_expiry = 'infinity' WHERE message_id = '{}'",
        slow.instance(),
        events[0].id
    ))
    .await;
    events[3].send(&db).await;
    let arrivals =
        Vec::from_iter((5..305).map(|it| Message::new(MessageKind::Command, stream, it)));
    Message::send_together(&db, &arrivals).await;
    db.wait_until("SELECT count(*) = 1 FROM wh_outbox WHERE scheduled_for IS NULL")
        .await;

    slow.complete(WorkTable::Outbox, events[0].id).await;
    slow.crash().await;
    let [healthy] = Message::events();
    healthy.send(&db).await;
    service.work_beside(replay).await.expect_status(0);

    let position = |id| service.ran.iter().position(|it| *it == id).unwrap();
    assert!(position(healthy.id) < position(events[2].id));
    let all = [&events[..], &arrivals].concat();
    assert_eq!(numbers(&all, &service.ran), Vec::from_iter(2..305));
}

#[suite::test(era(V0_4521))]
async fn the_rest_returns_if_a_message_fails_again(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let failing = dead_stream(&db, [3, 2, 1]).await;
    let healthy = dead_stream(&db, [2, 1]).await;
    service.rejected.insert(failing[0].id);

    let output = service.work_beside(command(&db, REPLAY).spawn()).await;
    screens.add(&output.expect_status(3));
    assert_eq!(numbers(&healthy, &service.ran), [1, 2]);
    assert_eq!(count_undecided(&db), 2);

    service.rejected.clear();
    service.scan(10).await;
    service.run_for(5).await;
    assert_eq!(numbers(&failing, &service.ran), [1]);

    service
        .work_beside(command(&db, REPLAY).spawn())
        .await
        .expect_status(0);
    assert_eq!(numbers(&failing, &service.ran), [1, 2, 3]);
}

#[suite::test(era(V0_4521))]
async fn a_message_that_is_dead_lettered_again_has_not_left(db: TestDatabase) {
    let events = dead_stream(&db, [2, 1]).await;
    let mut worker = Worker::start(&db).await;
    let replay = start(&db, &command(&db, &format!("{REPLAY} -o json"))).await;

    kill(&mut worker, &events[..1]).await;

    let report = replay.wait().expect_status(3).json();
    assert_eq!(report["summary"]["done"], 1);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}

#[suite::test(full, era(V0_4521))]
async fn a_stopped_replay_returns_its_unsent_messages_and_releases_the_others(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;

    for flags in ["", " --chunk 2 --rate 2/s"] {
        let events = dead_stream(&db, [4, 3, 2, 1]).await;
        let newer = Message::new(MessageKind::Command, events[0].stream, 5);
        newer.send(&db).await;
        let line = format!(
            "replay --stream {} --allow-unknown-order{flags}",
            newer.stream
        );
        let replay = start(&db, &command(&db, &line)).await;

        replay.signal(Signal::SIGINT);
        let output = replay.wait().expect_status(130);
        if flags.is_empty() {
            screens.add(&output);
        }

        service.work().await;
        assert_eq!(
            numbers(&[&events[..], &[newer]].concat(), &service.ran),
            [1, 5]
        );
    }
    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn newer_messages_keep_their_order_when_the_waves_end(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = half_dead_stream(&db).await;
    let replay = start(&db, &command(&db, REPLAY)).await;

    replay.signal(Signal::SIGINT);
    db.wait_until("SELECT count(*) = 3 FROM wh_outbox").await;

    service.work_beside(replay).await.expect_status(130);
    assert_eq!(numbers(&events, &service.ran), [1, 3, 4]);
}

#[suite::test(era(V0_4521))]
async fn nothing_of_a_replay_overtakes_or_hides_what_has_returned(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, [6, 5, 4, 3, 2, 1]).await;
    let line = format!("{REPLAY} --chunk 2 --rate 2/s --allow-out-of-order");
    let replay = start(&db, &command(&db, &line)).await;
    replay.signal(Signal::SIGINT);
    replay.wait().expect_status(130);
    let operation = last_replay(&db).await;

    let resume = command(&db, &format!("operation resume {operation} -o json"));
    let report = service
        .work_beside(resume.spawn())
        .await
        .expect_status(3)
        .json();
    assert_eq!(report["summary"]["done"], 1);
    assert_eq!(numbers(&events, &service.ran), [1]);

    let watch = Whizbang::new(&db).args(["operation", "watch", &operation.to_string()]);
    let watched = watch.run().expect_status(3);
    watched.assert_stderr_contains("without being sent");
    service
        .work_beside(command(&db, REPLAY).spawn())
        .await
        .expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3, 4, 5, 6]);
}

#[suite::test(era(V0_4521))]
async fn a_second_replay_of_the_stream_returns_with_the_first(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, [4, 3, 2, 1]).await;
    let first = start(
        &db,
        &command(&db, &format!("replay {} {}", events[0].id, events[1].id)),
    )
    .await;
    let second = command(&db, REPLAY).spawn();
    db.wait_until("SELECT count(*) = 4 FROM wh_outbox").await;

    first.signal(Signal::SIGINT);
    let stopped = first.wait().expect_status(130);
    assert!(!stopped.stderr.contains("newer message"), "{stopped:#?}");

    service.work_beside(second).await.expect_status(3);
    service
        .work_beside(command(&db, REPLAY).spawn())
        .await
        .expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3, 4]);
}

#[suite::test(era(V0_4521))]
async fn a_note_or_a_deployment_does_not_keep_a_message_from_returning(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let events = dead_stream(&db, [3, 2, 1]).await;
    let replay = start(&db, &command(&db, REPLAY)).await;

    db.execute(&format!(
        "UPDATE wh_dead_letters SET operator_notes = 'mine' WHERE source_id = '{}'",
        events[1].id
    ))
    .await;
    db.execute("SELECT reset_dead_letters_for_generation('the-next-build')")
        .await;
    replay.signal(Signal::SIGINT);

    replay.wait().expect_status(130);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
    let noted = "SELECT count(*) FROM wh_dead_letters WHERE operator_notes LIKE 'mine%'";
    assert_eq!(db.scalar::<i64>(noted).await, 1);
}

#[suite::test(era(V0_4521))]
async fn a_stream_that_keeps_growing_is_soon_released(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let [first, _] = dead_stream(&db, [2, 1]).await;
    let mut replay = start(&db, &command(&db, REPLAY)).await;

    // Each id is lower than the one before, so a round lets only one of two new messages go.
    let mut arrivals = (3..).map(|number: u8| Message {
        id: Uuid::from_u128(first.id.as_u128() - 1000 - u128::from(number)),
        ..Message::new(MessageKind::Command, first.stream, number.into())
    });
    for _ in 0..100 {
        if !replay.is_running() {
            break;
        }
        for message in arrivals.by_ref().take(2) {
            message.send(&db).await;
        }
        db.execute("DELETE FROM wh_outbox WHERE message_id = (SELECT message_id FROM wh_outbox ORDER BY created_at LIMIT 1) AND scheduled_for IS NULL").await;
        tokio::time::sleep(std::time::Duration::from_millis(300)).await;
    }

    assert!(!replay.is_running());
    let output = service.work_beside(replay).await.expect_status(0);
    output.assert_stderr_contains("no time for more waves");
}

#[suite::test(era(V0_4521))]
async fn a_colleagues_change_ends_the_waves_and_stays(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;

    for change in [
        "park ID --actor maria",
        "SQL",
        "operation cancel OPERATION",
        "undo OPERATION",
    ] {
        let events = dead_stream(&db, [3, 2, 1]).await;
        let line = format!("replay --stream {}", events[0].stream);
        let replay = start(&db, &command(&db, &line)).await;

        let second = events[1].id.to_string();
        if change == "SQL" {
            db.execute(&format!(
                "UPDATE wh_outbox SET scheduled_for = 'infinity' WHERE message_id = '{second}'"
            ))
            .await;
        } else {
            let line = change
                .replace("ID", &second)
                .replace("OPERATION", &last_replay(&db).await.to_string());
            command(&db, &line).run().expect_status(0);
        }
        service.work_beside(replay).await.expect_status(3);

        let parked: Vec<Uuid> = db
            .scalar("SELECT ARRAY(SELECT message_id FROM wh_outbox WHERE scheduled_for > now())")
            .await;
        let expected = if change.contains("OPERATION") {
            vec![]
        } else {
            vec![2]
        };
        assert_eq!(numbers(&events, &parked), expected, "{change}");
        db.execute("DELETE FROM wh_outbox").await;
    }
}

#[suite::test(full, era(V0_4521))]
async fn waves_end_if_nothing_leaves_and_that_needs_no_approval(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    dead_stream(&db, [3, 2, 1]).await;
    let policy = Whizbang::new(&db)
        .by_owner()
        .args("policy set undo --over 0 --reason r --yes".split(' '));
    policy.run().expect_status(0);

    let output = command(&db, REPLAY).run().expect_status(3);

    output.assert_stdout_contains("for 30 seconds");
    assert_eq!(count_undecided(&db), 2);
    // The same policy still applies to a person's undo.
    let undo = command(&db, &format!("undo {}", last_replay(&db).await));
    assert_ne!(undo.run().status, 0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
}

#[suite::test(era(V0_4521))]
async fn without_an_instance_a_stream_that_needs_waves_is_skipped_whole(db: TestDatabase) {
    let mut screens = Screens::new();
    dead_stream(&db, [2, 1]).await;
    dead_stream(&db, [1, 2]).await;
    let count_due = "SELECT count(*) FROM wh_outbox WHERE scheduled_for IS NULL";

    screens.add(&command(&db, REPLAY).run().expect_status(3));
    assert_eq!(db.scalar::<i64>(count_due).await, 2);

    command(&db, &format!("{REPLAY} --no-waves"))
        .run()
        .expect_status(0);
    assert_eq!(db.scalar::<i64>(count_due).await, 4);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn nothing_waits_for_a_late_type_or_on_a_schema_with_positions(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    dead_stream(&db, [3, 2, 1]).await;

    let mut replay = command(&db, REPLAY);
    if db.era() == crate::support::era::Era::V0_4521 {
        replay = replay.config("[[may_arrive_late]]\nmessage_type = [\"StockReserved\"]\n");
    }
    replay.run().expect_status(0);

    let count_due = "SELECT count(*) FROM wh_outbox WHERE scheduled_for IS NULL";
    assert_eq!(db.scalar::<i64>(count_due).await, 3);
}

#[suite::test(era(V0_4521))]
async fn a_cancellation_stops_a_replay_beside_a_fast_worker_and_both_say_why(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, descending::<80>()).await;
    let replay = start(&db, &command(&db, REPLAY)).await;

    let cancel = command(&db, &format!("operation cancel {}", last_replay(&db).await));
    let cancelled = service.work_beside(cancel.spawn()).await.expect_status(0);
    let stopped = service.work_beside(replay).await.expect_status(3);

    let sent = numbers(&events, &service.ran);
    assert!(sent.len() < 69 && sent.is_sorted(), "{sent:?}");
    assert_eq!(sent.len() + count_undecided(&db), events.len());
    for output in [cancelled, stopped] {
        output.assert_stdout_contains("because the replay was cancelled");
    }
    let verify = Whizbang::new(&db).args(["audit", "verify"]);
    verify.run().expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_retry_leaves_the_later_waves_alone(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, [3, 2, 1]).await;
    let replay = start(&db, &command(&db, REPLAY)).await;

    let by_filter = run_change(&db, "retry --table outbox --all").expect_status(0);
    assert_eq!(by_filter.json()["summary"]["done"], 1);
    for (event, flags) in [
        (&events[1], ""),
        (&events[2], ""),
        (&events[1], " --at +1h"),
    ] {
        let by_id = run_change(&db, &format!("retry {}{flags}", event.id)).expect_status(6);
        assert_eq!(by_id.json()["data"][0]["code"], "out-of-order");
    }

    service.work_beside(replay).await.expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);
}

#[suite::test(era(V0_4521))]
async fn the_waves_ahead_of_a_park_go_on(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, descending::<5>()).await;
    let replay = start(&db, &command(&db, REPLAY)).await;

    run_change(&db, &format!("park {}", events[3].id)).expect_status(0);
    service.work_beside(replay).await.expect_status(3);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);

    run_change(&db, "unpark --all").expect_status(0);
    let replay = command(&db, REPLAY).spawn();
    service.work_beside(replay).await.expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3, 4, 5]);
}

#[suite::test(era(V0_2603))]
async fn messages_that_return_while_the_broker_is_down_are_later_sent_in_order(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    service.broker = Broker::Failing;
    let events = half_dead_stream(&db).await;
    let change = |line: &str| run_change(&db, line).expect_status(0);

    change("replay --table outbox --status undecided,on-hold,promoted --since 1d --no-waves");
    service.work().await;
    // The same outage has made the dead letters.
    db.execute("UPDATE wh_dead_letters SET error_text = (SELECT max(error) FROM wh_outbox)")
        .await;
    change("park --table outbox --all --reset-attempts");
    let newer = Message::new(MessageKind::Event, events[0].stream, 5);
    newer.send(&db).await;

    service.broker = Broker::Up;
    change("promote --table outbox --all --min-attempts 0 --include-postponed");
    let page = include_str!("../../../../../docs/tasks/older-services.md");
    let (_, line) = page.rsplit_once("   whizbang ").unwrap();
    let replay = command(&db, line.lines().next().unwrap()).spawn();
    service.work_beside(replay).await.expect_status(0);

    let all = [&events[..], &[newer]].concat();
    assert_eq!(numbers(&all, &service.ran), [1, 2, 3, 4, 5]);
}

#[suite::test(era(V0_4521))]
async fn an_unpark_does_not_send_the_waves_of_a_parked_stream_together(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = dead_stream(&db, [3, 2, 1]).await;
    let stream = events[0].stream;
    let replay = start(&db, &command(&db, REPLAY)).await;
    run_change(&db, &format!("stream park {stream}")).expect_status(0);
    replay.wait();

    run_change(&db, &format!("stream unpark {stream}")).expect_status(6);

    let promote = format!(
        "promote {} --with-followers --include-postponed",
        events[0].id
    );
    run_change(&db, &promote).expect_status(0);
    let replay = command(&db, "replay --status promoted").spawn();
    service.work_beside(replay).await.expect_status(0);
    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);
}
