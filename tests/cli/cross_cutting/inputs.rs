//! Ids from standard input and from files.

use serde_json::json;
use uuid::Uuid;

use crate::support::change::{change, run_change};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn ids_are_read_from_stdin_and_files() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let ids = [
        db.insert(Row::outbox()).await,
        db.insert(Row::outbox()).await,
        db.insert(Row::outbox()).await,
    ];
    let park = |list: &str| {
        Whizbang::new(&db).args(["park", list, "--reason", "r", "--yes", "-o", "json"])
    };

    let piped = park("-").stdin(format!("\"{}\"\n\n", ids[0])).run();
    assert_eq!(piped.expect_status(0).json()["summary"]["done"], 1);

    let program = park("@ids.json");
    std::fs::write(
        program.home().join("ids.json"),
        json!([{"message_id": ids[1]}, ids[2]]).to_string(),
    )
    .unwrap();
    assert_eq!(program.run().expect_status(0).json()["summary"]["done"], 2);

    let missing = park("@no/such/file").run().expect_status(2);
    missing.assert_stderr_contains("no/such/file");
}

#[suite::test(quick)]
async fn an_id_that_is_commented_out_is_left_alone() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    let listed = db.insert(DeadLetter::outbox_without_stream()).await;
    let commented = db.insert(DeadLetter::outbox_without_stream()).await;
    let list = format!("{listed}\n# {commented}\n");
    let replay = || Whizbang::new(&db).args(["replay", "--reason", "r", "--yes", "-o", "ids"]);

    // This is what `xargs` and `$(cat FILE)` make of the list.
    let as_arguments = replay().args(list.split_whitespace()).run();
    screens.add(&as_arguments.expect_status(2));
    replay()
        .args(list.replace('#', "--").split_whitespace())
        .run()
        .expect_status(2);

    let as_input = replay().args(["-"]).stdin(list).run().expect_status(0);
    screens.add(&as_input);

    let untouched: Vec<Uuid> = db
        .scalar("SELECT array_agg(dead_letter_id) FROM wh_dead_letters WHERE recovery_status = 0")
        .await;
    assert_eq!(untouched, [commented]);
}

#[suite::test(quick)]
async fn an_ambiguous_list_changes_nothing() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    let meant = db.insert(DeadLetter::outbox_without_stream()).await;
    let other = db.insert(DeadLetter::outbox_without_stream()).await;
    let before = db.checksum_wh_tables().await;
    let sentence = format!("please replay {meant} but NOT {other}");

    for list in [
        sentence.clone(),
        format!("Replay:\n{meant}\n\nDo not replay:\n{other}\n"),
        format!("Failed message,Caused by\n{meant},{other}\n"),
        format!("message_id,n\n{meant},1\n,2\n"),
    ] {
        screens.add(&change(&db, "replay -").stdin(list).run().expect_status(2));
    }
    screens.add(&run_change(&db, &format!("replay {meant} not {other}")).expect_status(2));
    assert_eq!(db.checksum_wh_tables().await, before);

    // An export is made to be acted on, while showing a dead letter too many does no harm.
    for (verb, status) in [("export", 2), ("show", 3)] {
        let read = Whizbang::new(&db).args(["dlq", verb, "-"]);
        read.stdin(sentence.clone()).run().expect_status(status);
    }
}

#[suite::test(any_era)]
async fn a_stored_record_of_a_malformed_id_is_still_shown(db: TestDatabase) {
    let row = db.insert(Row::outbox()).await;
    run_change(&db, &format!("park {row} {}", Uuid::now_v7())).expect_status(3);
    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations WHERE action = 'park'")
        .await;
    db.execute(
        "BEGIN; SET LOCAL session_replication_role = replica;
         UPDATE whizbang_operator.items SET named = 'no-id', code = 'malformed-id'
         WHERE code = 'not-found'; COMMIT",
    )
    .await;

    let shown = Whizbang::new(&db).args(["audit", "show", &operation.to_string(), "-o", "json"]);
    let items = shown.run().expect_status(0).json()["data"][0]["items"].clone();
    assert_eq!(items[1]["code"], "malformed-id");
    run_change(&db, "undo").expect_status(0);
}
