//! Whizbang 0.2350.0 claims as era D does, but its inbox isn't split yet (facts §20.5).

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const UPGRADE: &str = "ALTER TABLE wh_inbox ADD COLUMN priority integer NOT NULL DEFAULT 150";

fn diagnose(db: &TestDatabase, id: Uuid) -> Value {
    let args = ["stream", "blocked", &id.to_string(), "-o", "json"];
    Whizbang::new(db).args(args).run().json()["data"][0].clone()
}

#[suite::test(era(V0_1024))]
async fn a_grouped_row_no_longer_blocks_its_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    let grouped = Row::outbox().column("coalesce_group", "audit");
    db.insert(grouped.stream(stream).at("-2s").scheduled_in("4m"))
        .await;
    db.insert(Row::outbox().stream(stream).at("-1s")).await;
    assert_eq!(diagnose(&db, stream)["state"], "blocked");

    db.execute(UPGRADE).await;

    assert_ne!(diagnose(&db, stream)["state"], "blocked");
}

#[suite::test(era(V0_1024))]
async fn an_inbox_row_without_a_stream_no_longer_runs(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let row = Row::inbox().column("stream_id", Value::Null).at("-3h");
    let id = db.insert(row).await;
    assert_ne!(diagnose(&db, id)["state"], "stalled");

    db.execute(UPGRADE).await;

    assert_eq!(diagnose(&db, id)["state"], "stalled");
    for line in [
        "overview",
        &format!("stream blocked {id}"),
        &format!("message show {id}"),
    ] {
        screens.add(&Whizbang::new(&db).args(line.split(' ')).run());
    }
}
