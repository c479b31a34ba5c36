//! A release stores the received events of a claim in the order of their ids (facts §20).

use uuid::Uuid;

use crate::support::change::run_change;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::{Message, MessageKind};
use crate::support::screens::Screens;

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

#[suite::test(full, era(V0_4521))]
async fn a_received_event_is_refused_until_it_would_be_stored_in_its_place(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let replay = Whizbang::new(&db).args("replay --status promoted --reason r --yes".split(' '));

    for (ids, statuses) in [
        ([1, 2, 3], &[0][..]),
        ([3, 1, 2], &[3, 0]),
        ([3, 2, 1], &[3, 3, 0]),
    ] {
        let events = receive(&db, ids).await;
        run_change(&db, &format!("promote {} --with-followers", events[0].id)).expect_status(0);

        for status in statuses {
            screens.add(&replay.run().expect_status(*status));
            service.work().await;
        }
        assert_eq!(numbers(&events, &service.ran), [1, 2, 3]);
    }

    // A later event that is already waiting would be stored first.
    let events = receive(&db, [2, 1, 3]).await;
    run_change(&db, &format!("promote {}", events[0].id)).expect_status(0);
    replay.run().expect_status(6);
}

#[suite::test(era(V0_4521))]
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

#[suite::test(era(V0_4521))]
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

#[suite::test(era(V0_4521))]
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

#[suite::test(era(V0_4521))]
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
