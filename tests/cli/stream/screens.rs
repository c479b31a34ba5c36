//! What people see of a blocked stream on a terminal, from the list to a single message.

use serde_json::json;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const INVALID: &str = "FluentValidation.ValidationException: Invoice.Number is already in use";

fn on_terminal(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db)
        .args(line.split(' '))
        .run_on_terminal()
        .expect_status(0)
}

fn short(id: Uuid) -> String {
    id.to_string()[28..].to_owned()
}

/// Inserts a stream whose first message failed and is parked. Returns the stream and that message.
async fn insert_stuck_stream(db: &TestDatabase) -> (Uuid, Uuid) {
    let stream = Uuid::now_v7();
    let row = |age| {
        Row::outbox()
            .stream(stream)
            .at(age)
            .with_tenant()
            .body(json!({"p": {"orderNumber": "SO-7"}, "h": []}))
    };

    let head = db
        .insert(row("-50m").attempts(3).failed(INVALID).parked())
        .await;
    for age in ["-40m", "-30m", "-20m", "-15m"] {
        db.insert(row(age)).await;
    }
    (stream, head)
}

async fn insert_retrying_stream(db: &TestDatabase, attempts: i32) -> Uuid {
    let stream = Uuid::now_v7();
    let head = Row::outbox()
        .stream(stream)
        .at("-3h")
        .attempts(attempts)
        .failed("System.TimeoutException: The operation has timed out.")
        .scheduled_in("4m");

    db.insert(head).await;
    db.insert(Row::outbox().stream(stream).at("-2h")).await;
    stream
}

#[suite::test(quick, era(V0_1024))]
async fn the_list_leads_to_the_stuck_stream_and_its_remedies(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    db.insert(DeadLetter::outbox()).await;
    let retrying = insert_retrying_stream(&db, 4).await;
    let (stream, head) = insert_stuck_stream(&db).await;

    let list = on_terminal(&db, "stream blocked");
    let explain = list.next_steps()[0];
    assert_eq!(explain, format!("stream blocked {}", short(stream)));
    screens.add(&list);

    let explained = on_terminal(&db, explain);
    let head = short(head);
    assert_eq!(
        explained.next_steps(),
        [format!("promote {head}"), format!("retry {head}")]
    );
    screens.add(&explained);

    screens.add(&on_terminal(&db, &format!("stream blocked {retrying}")));
}

#[suite::test(era(V0_1024))]
async fn a_stuck_order_is_found_listed_and_traced(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let (stream, head) = insert_stuck_stream(&db).await;
    db.insert(DeadLetter::outbox().stream(stream).at("-2h"))
        .await;

    for line in [
        "find SO-7".to_owned(),
        format!("stream show {stream}"),
        format!("message show {head}"),
    ] {
        let output = on_terminal(&db, &line);
        on_terminal(&db, output.next_steps()[0]);
        screens.add(&output);
    }
}

#[suite::test(era(V0_1024))]
async fn an_id_that_is_only_in_the_event_store_stays_whole(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;

    on_terminal(&db, &format!("stream blocked {stream}"))
        .assert_stdout_contains(&stream.to_string());
    assert_eq!(
        on_terminal(&db, &format!("find {event}")).next_steps(),
        [format!("message show {event}")]
    );
}
