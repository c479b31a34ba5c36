//! A release sorts the messages of a claim by id, so whizbang promises an order only if the ids
//! agree with it (facts §20).

use uuid::Uuid;

use super::kill;
use crate::support::change::run_change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::{BrokerImport, Message, MessageKind};
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn run(db: &TestDatabase, line: &str) -> Output {
    let command = Whizbang::new(db).env("WHIZBANG_REASON", "r");
    command.args(line.split(' ')).run().expect_status(0)
}

fn numbers(events: &[Message], ids: &[Uuid]) -> Vec<i32> {
    let number = |id: &Uuid| Some(events.iter().find(|event| event.id == *id)?.number);
    ids.iter().filter_map(number).collect()
}

async fn receive(db: &TestDatabase, ids: [i32; 3]) -> [Message; 3] {
    let events = Message::events_with_ids(ids);
    for event in &events {
        let arrival = format!("-{}s", 10 - event.number);
        db.insert(event.inbox_row().at(&arrival)).await;
    }
    events
}

#[suite::test(quick, era(S))]
async fn an_outage_is_cleared_with_a_warning_only_if_the_ids_disagree(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;

    for ids in [[3, 2, 1], [1, 2, 3]] {
        let events = Message::events_with_ids(ids);
        for event in &events {
            event.send(&db).await;
        }
        let mut worker = Worker::start(&db).await;
        kill(&mut worker, &events).await;
        worker.crash().await;
        db.execute("UPDATE wh_dead_letters SET recovery_status = 2 WHERE recovery_status = 0")
            .await;

        screens.add_stderr(&run(
            &db,
            &format!("dlq retry-by-service {} --dry-run", events[0].id),
        ));
        let groups = run(&db, "dlq groups");
        screens.add(&run(&db, &format!("{} --yes", groups.next_steps()[0])));

        service.work().await;
        assert_eq!(numbers(&events, &service.ran), ids);
    }
}

#[suite::test(era(S))]
async fn received_events_get_the_warning_if_they_will_be_stored_out_of_order(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;

    for ids in [[3, 2, 1], [1, 2, 3]] {
        for followers in [" --with-followers", ""] {
            let events = receive(&db, ids).await;
            run_change(&db, &format!("promote {}{followers}", events[0].id)).expect_status(0);

            screens.add(&run(&db, "replay --status promoted --yes"));

            service.work().await;
            assert_eq!(numbers(&events, &service.ran), ids);
        }
    }
}

#[suite::test(era(S))]
async fn the_warning_does_not_advise_the_rate_that_was_given(db: TestDatabase) {
    let _service = LivingService::start(&db).await;
    let events = receive(&db, [3, 2, 1]).await;
    run_change(&db, &format!("promote {} --with-followers", events[0].id)).expect_status(0);

    let mut screens = Screens::new();
    for (rate, is_advised) in [("2/s", true), ("1/s", false)] {
        let preview = run(
            &db,
            &format!("replay --status promoted --rate {rate} --dry-run"),
        );
        let text = format!("{}{}", preview.stdout, preview.stderr);
        assert_eq!(text.contains("`--rate 1/s`"), is_advised, "{text}");
        screens.add(&preview);
    }
}

#[suite::test(era(S))]
async fn a_paced_replay_of_stored_events_warns_like_its_dry_run(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for (ids, is_reordered) in [([1, 3, 2], true), ([1, 2, 3], false)] {
        let events = Message::events_with_ids(ids);
        for event in &events {
            db.insert(event.inbox_row()).await;
            worker.claim_received().await;
        }
        for event in &events {
            let error = Some("System.TimeoutException: no answer");
            let letter = worker.dead_letter(WorkTable::Inbox, event.id, error);
            letter.await.unwrap();
        }
        db.execute("UPDATE wh_dead_letters SET recovery_status = 2 WHERE recovery_status = 0")
            .await;

        for flag in ["--dry-run", "--yes"] {
            let stream = events[0].stream;
            let replay = run(&db, &format!("replay --stream {stream} --rate 1/s {flag}"));
            let warns = replay.stderr.contains("may run out of order");
            assert_eq!(warns, is_reordered, "{replay:#?}");
        }
    }
}

#[suite::test(era(S))]
async fn a_promotion_can_be_undone_unless_a_newer_event_was_stored_since(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = receive(&db, [2, 1, 3]).await;
    let head = events[0].id;
    run(&db, &format!("park {head} --until +2h --yes"));
    service.work().await;
    assert_eq!(numbers(&events, &service.ran), [2]);

    let promote = format!("promote {head} --with-followers --yes");
    run(&db, &promote);
    let undone = run_change(&db, "undo").expect_status(0).json();
    assert_eq!(undone["summary"]["done"], 2);

    run(&db, &promote);
    let newer = Message::new(MessageKind::Event, events[0].stream, 4);
    db.insert(newer.inbox_row().at("0s")).await;
    service.work().await;
    let refused = run_change(&db, "undo").expect_status(6).json();
    assert_eq!(refused["data"][0]["code"], "out-of-order");
}

#[suite::test(era(S))]
async fn a_park_holds_back_only_the_events_with_higher_ids(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = receive(&db, [2, 1, 3]).await;

    Screens::new().add(&run(
        &db,
        &format!("park {} --until +2h --yes", events[0].id),
    ));

    service.work().await;
    assert_eq!(numbers(&events, &service.ran), [2]);
}

#[suite::test(era(S))]
async fn received_events_that_are_replayed_one_by_one_keep_their_order(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let events = receive(&db, [3, 2, 1]).await;
    run_change(&db, &format!("promote {} --with-followers", events[0].id)).expect_status(0);

    for event in &events {
        run_change(&db, &format!("replay {}", event.id)).expect_status(0);
        service.work().await;
    }

    assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);
}

#[suite::test(era(S))]
async fn releasing_a_head_warns_if_its_followers_will_be_reordered(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;

    for ids in [[1, 3, 2], [1, 2, 3]] {
        let events = receive(&db, ids).await;
        run(&db, &format!("park {} --until +2h --yes", events[0].id));
        service.work().await;

        for line in ["undo", &format!("promote {}", events[0].id)] {
            screens.add_stderr(&run(&db, &format!("{line} --dry-run")));
        }
        screens.add_stderr(&run(&db, &format!("retry {} --yes", events[0].id)));

        service.work().await;
        assert_eq!(numbers(&events, &service.ran), ids);
    }
}

#[suite::test(era(S))]
async fn imports_that_are_handed_over_one_by_one_get_the_warning(db: TestDatabase) {
    Worker::start(&db).await;
    for mut event in Message::events_with_ids([2, 1]) {
        event.is_sequenced = true;
        let options = BrokerImport {
            has_session: true,
            ..BrokerImport::default()
        };
        event.import(&db, options).await;
    }

    Screens::new().add(&run(&db, "replay --all --chunk 1 --yes"));
}
