//! `replay --redeliver`, and the ids from a service's log that it takes.

use serde_json::json;
use uuid::Uuid;

use super::{expect_done, expect_refused, fetch_inbox_row};
use crate::support::change::{change, run_change};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

const REDELIVER: &str = "--redeliver";

/// An event that was received ten minutes ago, and has left the inbox.
async fn insert_received(db: &TestDatabase) -> Message {
    let message = Message::new(MessageKind::Event, Uuid::now_v7(), 1);
    let event = message.stored_event().at("-10m");
    db.insert(event.body(json!({"OrderNumber": "SO-7"}))).await;
    db.insert(Row::deduplication(message.id, 1)).await;
    message
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn the_event_returns_to_the_inbox_only_once(db: TestDatabase) {
    let message = insert_received(&db).await;
    db.execute(&format!(
        "INSERT INTO wh_receptor_handled VALUES ('{}')",
        message.id
    ))
    .await;

    let line = format!("replay {} {REDELIVER}", message.id);
    Screens::new().add(&change(&db, &line).run().expect_status(0));

    let row = fetch_inbox_row(&db, message.id).await;
    assert_eq!(row["event_data"]["p"], json!({"OrderNumber": "SO-7"}));
    assert_eq!(row["stream_id"], json!(message.stream));
    assert_eq!(row["scope"]["t"], "acme");
    let again = run_change(&db, &format!("{line} --again")).json();
    assert_eq!(again["data"][0]["code"], "in-queue");

    db.execute("DELETE FROM wh_inbox").await;
    expect_refused(&db, message.id, &[REDELIVER], "ran-since");
    expect_done(&db, message.id, &[REDELIVER, "--again"]);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_event_store")
            .await,
        1
    );
}

#[suite::test(era(V0_8901))]
async fn an_instance_that_has_seen_the_event_must_be_gone(db: TestDatabase) {
    let message = insert_received(&db).await;
    let old = db.insert(Row::live_instance()).await;
    db.insert(Row::live_instance().column("started_at", time("-1m")))
        .await;
    expect_refused(&db, message.id, &[REDELIVER], "receptors-skipped");

    db.execute(&format!(
        "UPDATE wh_service_instances SET lifecycle_phase = 'Stopped' WHERE instance_id = '{old}'"
    ))
    .await;
    expect_done(&db, message.id, &[REDELIVER]);
}

#[suite::test(era(V0_8901))]
async fn what_cannot_be_delivered_again_says_why(db: TestDatabase) {
    let command = db.insert(Row::deduplication(Uuid::now_v7(), 1)).await;
    let emitted = db.insert(Row::unrelated_stored_event()).await;
    let dead = insert_received(&db).await.id;
    db.insert(DeadLetter::inbox().source(dead)).await;

    let answer = run_change(&db, &format!("replay {command} {REDELIVER}"));
    assert!((answer.stdout + &answer.stderr).contains("only its sender can repeat it"));
    let another = db.insert(Row::deduplication(Uuid::now_v7(), 1)).await;
    let both = change(&db, &format!("replay {command} {another} {REDELIVER}"));
    Screens::new().add(&both.run());
    expect_refused(&db, emitted, &[REDELIVER], "not-received");
    expect_refused(&db, dead, &[REDELIVER], "other-incarnation");

    for selection in ["--all", "--since 1h", &format!("{dead} --type X")] {
        let line = format!("replay {selection} {REDELIVER}");
        change(&db, &line).run().expect_status(2);
    }
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_inbox").await, 0);
}

#[suite::test(era(V0_8901))]
async fn the_approval_rule_of_replays_covers_it(db: TestDatabase) {
    let message = insert_received(&db).await;
    let rule = change(&db, "policy set replay --over 0").by_owner();
    rule.run().expect_status(0);

    let line = format!("replay {} {REDELIVER}", message.id);
    change(&db, &line).run().expect_status(5);

    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_inbox").await, 0);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn ids_from_the_log_become_a_csv_of_orders(db: TestDatabase) {
    let ids = [insert_received(&db).await.id, insert_received(&db).await.id];
    let run = |line: &str| {
        let program = Whizbang::new(&db).args(line.split(' '));
        program.stdin(format!("{}\n{}\n", ids[0], ids[1])).run()
    };

    let csv = run("message show - -o csv --columns message_id,payload.OrderNumber");
    let expected = format!(
        "message_id,payload.OrderNumber\n{},SO-7\n{},SO-7\n",
        ids[0], ids[1]
    );
    assert_eq!(csv.expect_status(0).stdout.replace('\r', ""), expected);

    for line in [format!("message show {}", ids[0]), "find SO-7".to_owned()] {
        run(&line).assert_stdout_contains("only the service's log shows it");
    }
}
