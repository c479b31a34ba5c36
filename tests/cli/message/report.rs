//! `message report`: a summary for a ticket.

use serde_json::json;

use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

#[suite::test(quick, any_era)]
async fn a_report_has_all_that_a_ticket_needs_and_no_secret(db: TestDatabase) {
    let body = json!({"p": {"orderNumber": "SO-7", "password": "hunter2"}});
    let id = db
        .insert(
            Row::outbox()
                .attempts(12)
                .failed("Shop.CardException: declined")
                .body(body),
        )
        .await;

    let promoted = Whizbang::new(&db)
        .args([
            "promote",
            &id.to_string(),
            "--generation",
            "build-7",
            "--reason",
            "it fails",
            "--yes",
        ])
        .run()
        .expect_status(0);

    let args = ["message", "report", promoted.undo_command()[1]];
    let report = Whizbang::new(&db).args(args).run().expect_status(0).stdout;

    for expected in [
        &id.to_string(),
        "build-7",
        "Shop.CardException: declined",
        "SO-7",
        "it fails",
    ] {
        assert!(report.contains(expected), "{expected}: {report}");
    }

    assert!(!report.contains("hunter2"), "{report}");

    let json = Whizbang::new(&db)
        .args(["message", "report", &id.to_string(), "-o", "json"])
        .run();
    assert!(
        json.expect_status(2)
            .stderr
            .contains("message show ID --payload -o json")
    );
}
