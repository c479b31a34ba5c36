//! A waiting outbox message doesn't overtake a dead letter of its stream that can still go in order.

use uuid::Uuid;

use crate::support::change::{change, make_change, run_change};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::living_service::LivingService;
use crate::support::message::Message;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

/// Sends three events of a stream, of which the service dead-letters the first.
async fn lose_first(db: &TestDatabase) -> (Uuid, [Uuid; 3]) {
    let events: [_; 3] = Message::events();
    for event in &events {
        event.send(db).await;
    }

    let ids = events.map(|event| event.id);
    let mut worker = Worker::start(db).await;
    let error = Some("TimeoutException: the broker did not answer");
    let letter = worker.dead_letter(WorkTable::Outbox, ids[0], error).await;
    worker.crash().await;
    (letter.unwrap(), ids)
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn the_refusal_names_the_replay_that_keeps_the_order(db: TestDatabase) {
    let mut screens = Screens::new();
    let (letter, ids) = lose_first(&db).await;
    make_change(&db, &format!("park {}", ids[1]));

    for verb in ["unpark", "retry"] {
        let refused = change(&db, &format!("{verb} {}", ids[1])).run();
        screens.add(&refused.expect_status(6));
    }
    make_change(&db, &format!("replay {letter}"));
    make_change(&db, &format!("unpark {}", ids[1]));

    let mut service = LivingService::start(&db).await;
    service.run_for(2).await;
    assert_eq!(service.ran, ids);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_held_dead_letter_stops_it_but_none_that_is_out_of_the_stream(db: TestDatabase) {
    let unpark_status = |message: Uuid| {
        make_change(&db, &format!("park {message}"));
        run_change(&db, &format!("unpark {message}")).status
    };

    for (decision, status) in [("hold", 6), ("give-up", 0)] {
        let (letter, ids) = lose_first(&db).await;
        make_change(&db, &format!("dlq {decision} {letter}"));
        assert_eq!(unpark_status(ids[1]), status, "{decision}");
    }

    let [promoted, next] = Message::events();
    promoted.send(&db).await;
    next.send(&db).await;
    make_change(&db, &format!("promote {} --generation 1", promoted.id));
    assert_eq!(unpark_status(next.id), 0);

    let (_, [_, sent, last]) = lose_first(&db).await;
    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id = '{sent}'"
    ))
    .await;
    assert_eq!(unpark_status(last), 0);
}
