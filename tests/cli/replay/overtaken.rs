//! What a replay skips because newer messages have run, the service doesn't send either.

use serde_json::Value;
use uuid::Uuid;

use crate::support::change::{change, make_change, run_change};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::deploy;
use crate::support::message::{Message, MessageKind};
use crate::support::screens::Screens;
use crate::support::worker::Worker;

const TIMEOUT: &str = "TimeoutException: the broker did not answer";

/// Returns the dead letter of an event whose successor has been sent.
async fn insert_overtaken(db: &TestDatabase, worker: &mut Worker) -> Uuid {
    let [first, second] = Message::events();
    first.send(db).await;
    second.send(db).await;
    let letter = worker
        .dead_letter(WorkTable::Outbox, first.id, Some(TIMEOUT))
        .await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [second.id]);
    worker.complete(WorkTable::Outbox, second.id).await;
    letter.unwrap()
}

fn status(db: &TestDatabase, letter: Uuid) -> Value {
    let show = Whizbang::new(db).args(["dlq", "show", &letter.to_string(), "-o", "json"]);
    show.run().json()["data"][0]["status"].take()
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn it_leaves_the_services_retries_and_is_nobodys_stop(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let letter = insert_overtaken(&db, &mut worker).await;

    screens.add(
        &change(&db, "replay --all --actor job")
            .run()
            .expect_status(6),
    );

    assert_eq!(status(&db, letter), "needs-decision");
    deploy(&db, "shop/2.0").await;
    assert_eq!(worker.recover_due(10).await, []);
    make_change(&db, "replay --all --allow-out-of-order --actor maria");
    assert_eq!(status(&db, letter), "requeued");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_stored_plan_does_the_same_and_an_undo_takes_back_the_replay(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = insert_overtaken(&db, &mut worker).await;
    let in_order = db.insert(DeadLetter::outbox_without_stream()).await;

    let plan = Whizbang::new(&db).args("replay --all --plan-only --reason r -o ids".split(' '));
    let plan = plan.run().stdout;
    assert_eq!(status(&db, letter), "will-be-retried");
    run_change(&db, &["operation", "apply", plan.trim()]).expect_status(3);
    assert_eq!(status(&db, letter), "needs-decision");

    make_change(&db, "undo");
    assert_eq!(status(&db, in_order), "will-be-retried");
    assert_eq!(status(&db, letter), "needs-decision");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_dry_run_and_an_unknown_order_leave_the_retry_alone(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let overtaken = insert_overtaken(&db, &mut worker).await;
    let unknown = db.insert(DeadLetter::outbox()).await;
    let before = db.checksum_wh_tables().await;

    run_change(&db, &format!("replay {overtaken} --dry-run"));
    let skipped = run_change(&db, &format!("replay {unknown}")).expect_status(6);

    assert_eq!(skipped.json()["data"][0]["code"], "order-unknown");
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn it_holds_back_no_later_dead_letter(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = insert_overtaken(&db, &mut worker).await;
    let stream = db.scalar("SELECT stream_id FROM wh_dead_letters").await;
    let mut lose_next = async |number| {
        let event = Message::new(MessageKind::Event, stream, number);
        event.send(&db).await;
        let letter = worker.dead_letter(WorkTable::Outbox, event.id, Some(TIMEOUT));
        letter.await.unwrap()
    };

    let selected_with_it = lose_next(3).await;
    run_change(&db, "replay --all").expect_status(3);
    assert_eq!(status(&db, selected_with_it), "requeued");

    make_change(&db, &format!("dlq hold {letter}"));
    make_change(&db, &format!("replay {}", lose_next(4).await));
    assert_eq!(status(&db, letter), "on-hold");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replay_that_nobody_has_confirmed_asks_first(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let letter = insert_overtaken(&db, &mut worker).await;
    let replay = || Whizbang::new(&db).args(["replay", &letter.to_string(), "--reason", "r"]);

    replay().run().expect_status(5);
    for (answer, expected) in [("n", "will-be-retried"), ("", "needs-decision")] {
        let mut terminal = replay().spawn_on_terminal_with_size(60, 100);
        terminal.expect("Prevent that?");
        terminal.send_line(answer);
        terminal.finish().expect_status(6);
        assert_eq!(status(&db, letter), expected);
    }

    make_change(&db, "undo --allow-out-of-order");
    assert_eq!(status(&db, letter), "will-be-retried");
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_received_event_of_its_stream_has_not_overtaken_it(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let [sent, received] = Message::events();
    sent.send(&db).await;
    let letter = worker.dead_letter(WorkTable::Outbox, sent.id, Some(TIMEOUT));
    let letter = letter.await.unwrap();
    db.insert(received.inbox_row()).await;
    assert_eq!(worker.claim_received().await.0, [received.id]);

    make_change(&db, &format!("replay {letter}"));
}
