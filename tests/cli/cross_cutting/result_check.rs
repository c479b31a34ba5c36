//! Every change verifies its result before committing, and rolls back if the database did something
//! unplanned.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

/// Runs a change with an interfering trigger, then without. Returns the operation id.
async fn assert_rolls_back_then_succeeds(
    db: &TestDatabase,
    (on, meddling): (&str, &str),
    args: &[&str],
) -> String {
    db.execute(&format!(
        "CREATE FUNCTION meddle() RETURNS trigger
           LANGUAGE plpgsql AS 'BEGIN {meddling}; RETURN NEW; END';
         CREATE TRIGGER meddle BEFORE {on} FOR EACH ROW EXECUTE FUNCTION meddle()"
    ))
    .await;

    let before = db.checksum_wh_tables().await;
    let refused = run(db, args);
    assert_eq!(
        refused.status, 6,
        "{args:?}: {} {}",
        refused.stdout, refused.stderr
    );

    let items = refused.json()["data"].as_array().unwrap().clone();
    assert!(
        items.iter().any(|item| item["code"] == "server-refused"),
        "{args:?}: {items:?}"
    );
    assert_eq!(db.checksum_wh_tables().await, before, "{args:?}");

    db.execute("DROP FUNCTION meddle() CASCADE").await;
    let done: Value = run(db, args).expect_status(0).json();
    done["summary"]["operation_id"].as_str().unwrap().to_owned()
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    let flags = [
        "--allow-unknown-schema",
        "--reason",
        "r",
        "--yes",
        "-o",
        "json",
    ];

    Whizbang::new(db).args(args).args(flags).run()
}

#[suite::test(full, each_era(V0_1024, V0_2603, StandAlone))]
async fn an_unplanned_result_is_rolled_back(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    for table in WorkTable::ALL {
        let rows = match table {
            WorkTable::Inbox if db.era() >= Era::V0_2603 => "wh_inbox_state",
            _ => table.name(),
        };
        let updated = (
            &*format!("UPDATE ON {rows}"),
            "NEW.status := NEW.status | 1024",
        );
        let inserted = (&*format!("INSERT ON {rows}"), "NEW.attempts := 7");
        let letters = match db.era() {
            Era::V0_962 => "public.wh_dead_letters",
            _ => "wh_dead_letters",
        };
        let died = (&*format!("INSERT ON {letters}"), "NEW.stream_id := NULL");
        let decided = (
            &*format!("UPDATE ON {letters}"),
            "NEW.attempts_when_dlq := 77",
        );

        let leased = db
            .insert(table.row().stream(Uuid::now_v7()).leased_by(gone, "1h"))
            .await
            .to_string();
        let operation =
            assert_rolls_back_then_succeeds(&db, updated, &["release-lease", &leased]).await;
        assert_rolls_back_then_succeeds(&db, updated, &["operation", "undo", &operation]).await;

        let stream = Uuid::now_v7();
        let event = db.insert(Row::stored_event(stream, 1)).await;
        let id = db
            .insert(table.row().stream(stream).event(event))
            .await
            .to_string();
        let operation =
            assert_rolls_back_then_succeeds(&db, updated, &["park", "--accept-deletion", &id])
                .await;
        assert_rolls_back_then_succeeds(&db, updated, &["operation", "undo", &operation]).await;

        assert_rolls_back_then_succeeds(
            &db,
            updated,
            &["retry", "--at", "+1h", "--accept-deletion", &id],
        )
        .await;

        assert_rolls_back_then_succeeds(&db, updated, &["retry", &id]).await;

        let operation =
            assert_rolls_back_then_succeeds(&db, died, &["promote", "--generation", "1", &id])
                .await;
        let undo = ["operation", "undo", &operation, "--allow-unknown-order"];
        assert_rolls_back_then_succeeds(&db, inserted, &undo).await;
        assert_rolls_back_then_succeeds(&db, died, &["promote", "--generation", "1", &id]).await;
        assert_rolls_back_then_succeeds(&db, decided, &["dlq", "note", &id, "seen"]).await;
        let overrides = ["--allow-unknown-order", "--allow-lossy"];
        let unhold = [&["dlq", "unhold", &id][..], &overrides].concat();
        assert_rolls_back_then_succeeds(&db, decided, &unhold).await;

        let operation =
            assert_rolls_back_then_succeeds(&db, decided, &["dlq", "give-up", &id]).await;
        let undo = [&["operation", "undo", &operation][..], &overrides].concat();
        assert_rolls_back_then_succeeds(&db, decided, &undo).await;
        assert_rolls_back_then_succeeds(&db, decided, &["dlq", "hold", &id]).await;
        if table == WorkTable::Inbox && db.era() >= Era::V0_2624 {
            continue;
        }

        let replay = ["replay", "--allow-lossy", "--allow-out-of-order", &id];
        let operation = assert_rolls_back_then_succeeds(&db, inserted, &replay).await;
        assert_rolls_back_then_succeeds(&db, decided, &["operation", "undo", &operation]).await;
    }
}
