//! A dead letter that maintenance settled is marked as recovered, although it never ran.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const SETTLE_SQL: &str = "UPDATE wh_dead_letters SET recovery_status = 3, recovered_at = now(),
                          operator_notes = concat_ws(E'\\n', operator_notes,
                            'auto-settled by maintenance: no events')";

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).args(["-o", "json"]).run()
}

fn run_json(db: &TestDatabase, args: &[&str]) -> Value {
    run(db, args).json()
}

#[suite::test]
async fn a_settled_dead_letter_is_not_shown_as_replayed() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = db
        .insert(DeadLetter::perspective().at("-10m"))
        .await
        .to_string();
    db.execute(SETTLE_SQL).await;

    let shown = run_json(&db, &["dlq", "show", &id])["data"][0].clone();
    assert_eq!(
        (&shown["recovery_status"], &shown["never_ran"]),
        (&"recovered".into(), &true.into())
    );

    for args in [&["message", "show", &id][..], &["find", &id]] {
        screens.add_field(&run(&db, args), "/data");
    }

    assert_eq!(
        run_json(&db, &["report", "--since", "1h"])["data"][0]["not_recovered"],
        1
    );
}

#[suite::test]
async fn a_message_that_maintenance_settled_does_not_count_as_handled() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let id = db
        .insert(
            DeadLetter::perspective()
                .stream(stream)
                .event(event)
                .needs_decision(),
        )
        .await
        .to_string();

    Whizbang::new(&db)
        .args(["dlq", "retry-by-service", &id, "--reason", "r", "--yes"])
        .args(["--allow-unknown-order"])
        .run()
        .expect_status(0);

    let operation: String = db
        .scalar("SELECT operation_id::text FROM whizbang_operator.operations")
        .await;
    db.execute(SETTLE_SQL).await;

    let outcome = run_json(&db, &["operation", "watch", &operation]);
    assert_eq!(
        (
            &outcome["summary"]["refused"],
            &outcome["summary"]["settled"]
        ),
        (&1.into(), &0.into()),
        "{outcome}"
    );
}
