//! Ids from standard input and from files.

use serde_json::json;
use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick)]
async fn ids_are_read_from_stdin_and_files_and_bad_lines_are_reported() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::EPlus).await;
    let ids = [
        db.insert(Row::outbox()).await,
        db.insert(Row::outbox()).await,
        db.insert(Row::outbox()).await,
    ];
    let park = |list: &str| {
        Whizbang::new(&db).args(["park", list, "--reason", "r", "--yes", "-o", "json"])
    };

    let output = park("-")
        .stdin(format!("\"{}\"\n\nnull\n", ids[0]))
        .run()
        .expect_status(3);
    screens.add_stderr(&output);
    assert_eq!(
        (
            &output.json()["summary"]["done"],
            &output.json()["data"][1]["code"]
        ),
        (&json!(1), &json!("malformed-id"))
    );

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
    let db = TestDatabase::new(Era::EPlus).await;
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
