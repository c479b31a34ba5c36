//! Ids from standard input and from files.

use serde_json::json;

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[tokio::test]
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
