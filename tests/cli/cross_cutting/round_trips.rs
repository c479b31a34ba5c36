//! A single change holds locks on a live service, so it has to be quick over a slow link.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::Row;

/// The proxy doesn't count the trips of connecting: one to ask for TLS and one to log in.
const CONNECT_ROUND_TRIPS: usize = 2;

/// Runs a change, which has to succeed. Returns its round trips and its operation.
fn measure_change(db: &TestDatabase, args: &[&str]) -> (usize, String) {
    let proxy = Proxy::new(db);
    let change = Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", proxy.url())
        .args(args);
    let report: Value = change
        .args(["--reason", "r", "--yes", "-o", "json"])
        .run()
        .expect_status(0)
        .json();
    let operation = report["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();

    (
        proxy.round_trips() + CONNECT_ROUND_TRIPS * proxy.connections(),
        operation,
    )
}

#[suite::test(full)]
async fn a_single_change_takes_few_round_trips() {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    let mut counts = Vec::new();
    for table in WorkTable::ALL {
        let mut count = |name: &'static str, limit: usize, words: &[&str]| {
            let (trips, operation) = measure_change(&db, words);
            counts.push((table.name(), name, trips, limit));
            operation
        };
        let stream = Uuid::now_v7();
        let event = db.insert(Row::stored_event(stream, 1)).await;
        let id = db
            .insert(table.row().stream(stream).event(event).failed("timeout"))
            .await
            .to_string();
        let promote = ["promote", &id, "--generation", "g"];

        // Only a lease keeps a running claim from the other tables' rows if they are due. Ending it
        // takes a second transaction, but the change's locks are gone by then.
        let park = ["park", &id, "--accept-deletion"];
        count(
            "park",
            if table == WorkTable::Outbox { 25 } else { 40 },
            &park,
        );
        count("undo of the last change", 40, &["undo"]);
        let promoted = count("promote", 40, &promote);
        let undo = ["undo", &promoted, "--allow-unknown-order"];
        count("undo of a promote", 40, &undo);
        count("promote", 40, &promote);
        let replayed = count("replay", 40, &["replay", &id, "--allow-out-of-order"]);
        count("undo of a replay", 40, &["undo", &replayed]);

        let retrying = table.row().failed("timeout").attempts(5).failures(5);
        let retrying = retrying.scheduled_in("4m");
        let id = db.insert(retrying).await.to_string();
        count(
            "park before a retry",
            25,
            &["park", &id, "--accept-deletion"],
        );
    }

    counts.retain(|(.., trips, limit)| trips > limit);
    assert_eq!(counts, []);
}
