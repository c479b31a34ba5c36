//! On 0.962.0, the services of a database share one dead-letter table.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::services::{BILLING, add_billing_service};

/// Creates a role with the grants for one service, and returns its name and its URL.
async fn create_operator(db: &TestDatabase) -> (String, String) {
    let (role, url) = db.create_role().await;
    let arguments = ["migrate", "grants", "--schema", SCHEMA, "--role", &role];
    let grants = Whizbang::new(db).by_owner().args(arguments).run();
    db.execute(&grants.expect_status(0).stdout).await;
    (role, url)
}

/// Previews a change, and returns the code with which its first item is refused, or null.
fn refusal_code(db: &TestDatabase, url: &str, line: &str) -> Value {
    let preview = Whizbang::new(db)
        .env("WHIZBANG_DATABASE_URL", url)
        .args(line.split(' '))
        .args(["--schema", SCHEMA, "--dry-run", "-o", "json"]);
    preview.run().expect_status(0).json()["data"][0]["code"].clone()
}

/// Inserts the dead letter of an event that is in this service's event store.
async fn insert_with_event(db: &TestDatabase, letter: Row) -> Uuid {
    let (stream, event) = (Uuid::now_v7(), Uuid::now_v7());
    db.insert(Row::stored_event(stream, 1).id(event)).await;
    db.insert(letter.source(event).stream(stream)).await
}

#[suite::test(each_era(V0_962, V0_1024))]
async fn an_unreadable_service_may_own_a_received_message(db: TestDatabase) {
    let received = insert_with_event(&db, DeadLetter::inbox()).await;
    let sent = insert_with_event(&db, DeadLetter::outbox()).await;
    let (role, url) = create_operator(&db).await;
    let replay = |id| refusal_code(&db, &url, &format!("replay {id} --allow-lossy"));
    assert_eq!(replay(received), Value::Null);

    add_billing_service(&db).await;

    assert_eq!(replay(sent), Value::Null);
    if db.era() > Era::V0_962 {
        assert_eq!(replay(received), Value::Null);
        return;
    }
    assert_eq!(replay(received), "owner-unknown");
    let give_up = format!("dlq give-up {received}");
    assert_eq!(refusal_code(&db, &url, &give_up), "owner-unknown");

    db.execute(&format!(
        "GRANT USAGE ON SCHEMA {BILLING} TO {role};
         GRANT SELECT ON {BILLING}.wh_service_instances, {BILLING}.wh_message_deduplication,
             {BILLING}.wh_event_store TO {role}"
    ))
    .await;
    assert_eq!(replay(received), Value::Null);
}

#[suite::test(each_era(V0_962, V0_1024))]
async fn giving_up_skips_what_another_service_needs(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    add_billing_service(&db).await;
    db.execute(&format!(
        "WITH moved AS (DELETE FROM wh_service_instances RETURNING *)
         INSERT INTO {BILLING}.wh_service_instances SELECT * FROM moved"
    ))
    .await;
    let letter = DeadLetter::outbox().column("dead_lettered_by", instance.to_string());
    let letter = db.insert(letter).await;
    let is_refused = |line: String| !refusal_code(&db, &db.url(), &line).is_null();
    let is_shared = db.era() == Era::V0_962;

    assert_eq!(is_refused(format!("dlq give-up {letter}")), is_shared);
    assert!(!is_refused(format!("dlq hold {letter}")));

    let overview = Whizbang::new(&db).args(["overview", "--schema", SCHEMA]);
    let remark = format!("The dead-letter table is shared with {BILLING}");
    assert_eq!(overview.run().stdout.contains(&remark), is_shared);
}
