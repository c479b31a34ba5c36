//! From Whizbang 0.2350.0 on, an inbox row without a stream may never run (facts §20.5).

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

async fn insert_streamless_row(db: &TestDatabase) -> Uuid {
    db.insert(Row::live_instance()).await;
    db.insert(Row::inbox().column("stream_id", Value::Null).at("-3h"))
        .await
}

fn diagnose(db: &TestDatabase, id: Uuid) -> Value {
    let args = ["stream", "blocked", &id.to_string(), "-o", "json"];
    Whizbang::new(db).args(args).run().json()["data"][0].clone()
}

#[suite::test(era(V0_1024))]
async fn an_older_service_runs_it(db: TestDatabase) {
    let id = insert_streamless_row(&db).await;
    assert_ne!(diagnose(&db, id)["state"], "stalled");
}

#[suite::test(era(V0_2603))]
async fn a_newer_service_does_not(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = insert_streamless_row(&db).await;

    assert_eq!(diagnose(&db, id)["state"], "stalled");
    for line in [
        "overview",
        &format!("stream blocked {id}"),
        &format!("message show {id}"),
    ] {
        screens.add(&Whizbang::new(&db).args(line.split(' ')).run());
    }
}
