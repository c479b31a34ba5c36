//! `--resend` sends an outbox message again from its closed dead letter.

use serde_json::Value;
use uuid::Uuid;

use super::emission_order::kill;
use super::{OUT_OF_ORDER, expect_done, expect_refused, first_item, replay_command};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::Message;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{Worker, publish};

const RESEND: [&str; 2] = ["--resend", OUT_OF_ORDER];

/// Replays a dead letter, lets the service send its message, and returns the dead letter's id.
async fn insert_and_send(db: &TestDatabase, letter: Row, flags: &[&str]) -> Uuid {
    let id = db.insert(letter).await;
    expect_done(db, id, &[&[OUT_OF_ORDER], flags].concat());
    publish(db, "true").await;
    id
}

async fn count_queued(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_outbox").await
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_sent_message_is_queued_once_more_and_only_with_the_flag(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = insert_and_send(&db, DeadLetter::outbox(), &[]).await;

    let refused = expect_refused(&db, id, &["--again", OUT_OF_ORDER], "recovered");
    screens.add_field(&refused, "/data/0/message");

    let resent = expect_done(&db, id, &RESEND);
    resent.assert_stdout_contains("drop a duplicate only for a limited time");
    expect_refused(&db, id, &RESEND, "already-back");
    assert_eq!(count_queued(&db).await, 1);

    publish(&db, "true").await;
    let open = "SELECT count(*) FROM wh_dead_letters WHERE recovered_at IS NULL";
    assert_eq!(db.scalar::<i64>(open).await, 0);
}

#[suite::test(each_era)]
async fn an_undo_closes_the_dead_letter_again(db: TestDatabase) {
    let id = insert_and_send(&db, DeadLetter::outbox(), &[]).await;
    let letter = "SELECT to_jsonb(d) FROM wh_dead_letters AS d";
    let before: Value = db.scalar(letter).await;
    expect_done(&db, id, &RESEND);

    let undo = Whizbang::new(&db).args(["undo", "--reason", "r", "--yes"]);
    undo.run().expect_status(0);

    assert_eq!(db.scalar::<Value>(letter).await, before);
    assert_eq!(count_queued(&db).await, 0);
}

#[suite::test(each_era)]
async fn a_message_that_has_died_again_is_not_resent(db: TestDatabase) {
    let message = Uuid::now_v7();
    let id = db.insert(DeadLetter::outbox().source(message)).await;
    expect_done(&db, id, &[OUT_OF_ORDER]);
    let mut worker = Worker::start(&db).await;
    worker.dead_letter(WorkTable::Outbox, message, None).await;

    expect_refused(&db, id, &RESEND, "newer-incarnation");
    let without_flag = replay_command(&db, &[id], &[OUT_OF_ORDER]).run();
    assert!(!without_flag.stdout.contains("--resend"));

    // Once the newer one was sent, the message's id means that one.
    expect_done(&db, message, &[OUT_OF_ORDER, "--again"]);
    publish(&db, "true").await;
    expect_done(&db, message, &RESEND);
}

#[suite::test(any_era)]
async fn the_other_guards_apply(db: TestDatabase) {
    let ordinary = insert_and_send(&db, DeadLetter::outbox(), &[]).await;
    expect_refused(&db, ordinary, &["--resend"], "order-unknown");

    let once = DeadLetter::outbox().occurrence_of(Uuid::now_v7(), 1);
    let once = insert_and_send(&db, once, &["--break-at-most-once", "--allow-lossy"]).await;
    expect_refused(&db, once, &RESEND, "at-most-once");

    let by_filter = replay_command(&db, &[], &["--all", "--again", "--resend"]);
    by_filter.run().expect_status(2);
    assert_eq!(count_queued(&db).await, 0);
}

#[suite::test(any_era)]
async fn an_inbox_message_is_never_resent(db: TestDatabase) {
    let id = db.insert(DeadLetter::inbox()).await;
    db.execute("UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now()")
        .await;

    let refused = expect_refused(&db, id, &RESEND, "recovered");

    assert!(!first_item(&refused).to_string().contains("--resend"));
}

#[suite::test(each_era(V0_2603, V0_4521, V0_8901))]
async fn the_events_of_a_stream_are_resent_in_their_order(db: TestDatabase) {
    let events = Message::events_with_ids([1, 2, 3]);
    for event in &events {
        event.send(&db).await;
    }
    let mut worker = Worker::start(&db).await;
    kill(&mut worker, &events).await;
    worker.crash().await;
    let [first, second, third] = events.map(|event| event.id);
    let mut service = LivingService::start(&db).await;

    for flags in [&[][..], &["--resend"], &["--resend", "--chunk", "1"]] {
        let replay = replay_command(&db, &[third, first, second], flags);
        replay.run().expect_status(0);
        service.work().await;
        assert_eq!(
            std::mem::take(&mut service.ran),
            [first, second, third],
            "{flags:?}"
        );
    }

    let preview = replay_command(&db, &[second, third], &["--resend", "--dry-run"]);
    preview
        .run()
        .assert_stdout_contains("only if none of its resent messages had arrived");
    // The third event isn't named, so it has arrived.
    replay_command(&db, &[first, second], &["--resend"])
        .run()
        .expect_status(6);
}
