//! A role that can't read the audit log is told so, and not that nothing was recorded.

use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;

/// The role that the README describes.
async fn reader(db: &TestDatabase) -> Whizbang {
    let (role, url) = db.create_role().await;
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA {SCHEMA} TO {role};
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} TO {role};
         GRANT SELECT ON ALL TABLES IN SCHEMA {SCHEMA} TO {role}"
    ))
    .await;

    Whizbang::without_database().env("WHIZBANG_DATABASE_URL", url)
}

#[suite::test]
async fn a_park_is_neither_denied_nor_overruled() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-2h")).await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    let park = ["park", &head.to_string(), "--reason", "r", "--yes"];
    Whizbang::new(&db).args(park).run().expect_status(0);

    let reader = reader(&db).await;
    let diagnosis = reader
        .args(["stream", "blocked", &stream.to_string()])
        .run();

    diagnosis.assert_stdout_contains("can't read the audit log");
    assert!(
        !diagnosis.stderr.contains("whizbang promote"),
        "{diagnosis:?}"
    );
}

#[suite::test(era(V0_2603))]
async fn a_status_that_needs_the_audit_log_does_not_match_nothing(db: TestDatabase) {
    for command in ["list", "groups", "histogram"] {
        let refused = reader(&db)
            .await
            .args(["dlq", command, "--status", "sent-damaged"])
            .run();
        refused.assert_stderr_contains("not allowed to read");
    }
}
