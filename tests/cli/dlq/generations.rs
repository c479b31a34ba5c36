//! Dead letters that the event store refused have a generation that does not name a build.

use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, GENERATION};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

async fn database_with_refused_event() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(
        DeadLetter::outbox()
            .at("-2h")
            .error("System.TimeoutException: slow"),
    )
    .await;

    let refusal = DeadLetter::outbox()
        .at("-1h")
        .error("Whizbang.SealedException: sealed");
    db.insert(refusal.generation("whizbang/event-store-copy"))
        .await;
    db
}

#[suite::test]
async fn promote_records_the_latest_real_build() {
    let db = database_with_refused_event().await;
    let id = db.insert(Row::outbox().failed("boom")).await.to_string();
    Whizbang::new(&db)
        .args(["promote", &id, "--reason", "r", "--yes"])
        .run()
        .expect_status(0);

    let recorded: String = db
        .scalar(&format!(
            "SELECT generation FROM wh_dead_letters WHERE source_id = '{id}'"
        ))
        .await;
    assert_eq!(recorded, GENERATION);
}

#[suite::test]
async fn errors_are_new_only_in_a_real_build() {
    let db = database_with_refused_event().await;
    let groups = Whizbang::new(&db)
        .args(["dlq", "groups", "-o", "json"])
        .run()
        .json();
    let groups = groups["data"].as_array().unwrap().iter();
    let builds: Vec<_> = groups
        .filter_map(|group| Some((group["new_in"].as_str()?, group["new"].as_bool())))
        .collect();

    assert_eq!(builds, [(GENERATION, Some(true))]);
}
