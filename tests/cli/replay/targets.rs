//! How the ids given to `replay` resolve to dead letters.

use serde_json::json;
use uuid::Uuid;

use super::{OUT_OF_ORDER, expect_done_item, fetch_dead_letter, replay, replay_command};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_dead_in_several_tables_needs_table(db: TestDatabase) {
    let message = Uuid::now_v7();
    let outbox = db
        .insert(DeadLetter::outbox_without_stream().source(message))
        .await;
    let inbox = db.insert(DeadLetter::inbox().source(message)).await;

    let output = replay(&db, message, &[OUT_OF_ORDER]).expect_status(6);
    let item = output.json()["data"][0].clone();
    assert_eq!(
        (&item["code"], &item["table"], &item["dead_letter_id"]),
        (&json!("ambiguous"), &json!(null), &json!(null))
    );

    let text = item["message"].as_str().unwrap();
    assert!(
        text.contains(&outbox.to_string()) && text.contains(&inbox.to_string()),
        "{text}"
    );

    expect_done_item(&db, message, &["--table", "outbox"]);
    assert_eq!(
        fetch_dead_letter(&db, outbox).await["recovery_status"],
        db.era().status_once_back()
    );
    assert_eq!(fetch_dead_letter(&db, inbox).await["recovery_status"], 0);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_unknown_id_among_good_ones_is_partial(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;

    let output = replay_command(&db, &[letter, Uuid::now_v7()], &[])
        .run()
        .expect_status(3);
    let report = output.json();
    assert_eq!(
        (
            report["summary"]["done"].clone(),
            report["summary"]["failed"].clone()
        ),
        (json!(1), json!(1))
    );
    assert_eq!(report["data"][1]["code"], "not-found");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_named_twice_is_replayed_once(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox_without_stream().source(message))
        .await;

    let report = replay_command(&db, &[letter, message], &[])
        .run()
        .expect_status(3)
        .json();
    assert_eq!(
        (
            report["data"][0]["result"].as_str(),
            report["data"][1]["code"].as_str()
        ),
        (Some("done"), Some("twice"))
    );
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_attempts"], 1);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn refusing_a_message_that_is_not_dead_says_where_it_is(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::inbox()).await;

    let output = replay(&db, id, &[]).expect_status(6);

    screens.add_field(&output, "/data/0/message");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn dlq_replay_is_the_same_command(db: TestDatabase) {
    let letters = [
        db.insert(DeadLetter::outbox_without_stream()).await,
        db.insert(DeadLetter::outbox_without_stream()).await,
    ];

    let args = [
        "dlq",
        "replay",
        "-",
        "--reason",
        "the cause is mended",
        "--yes",
        "-o",
        "ids",
    ];

    let ids = letters.map(|id| id.to_string()).join("\n");
    let output = Whizbang::new(&db)
        .args(args)
        .stdin(ids.clone())
        .run()
        .expect_status(0);
    assert_eq!(output.stdout.trim(), ids);
}
