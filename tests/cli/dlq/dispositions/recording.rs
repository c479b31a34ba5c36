//! The audit record of a decision about a dead letter. A decision that cannot be recorded is not
//! made.

use super::{count_audit_records, dlq, run};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::screens::Screens;

#[suite::test(any_era)]
async fn a_dry_run_changes_and_records_nothing(db: TestDatabase) {
    let open = db.insert(DeadLetter::outbox()).await.to_string();
    let given_up = db.insert(DeadLetter::outbox().given_up()).await.to_string();
    let before = db.checksum_wh_tables().await;

    for verb in ["hold", "give-up", "retry-by-service", "unhold"] {
        let program =
            Whizbang::new(&db).args(["dlq", verb, &open, &given_up, "--reason", "r", "--dry-run"]);
        let output = program.run().expect_status(0);
        output.assert_stderr_contains("--yes");

        let text = output.stdout + &output.stderr;
        assert_eq!(
            text.contains("--override-disposition"),
            verb != "give-up",
            "{text}"
        );
    }

    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(any_era)]
async fn a_refusal_leaves_one_record_and_changes_nothing(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox().given_up()).await;
    let before = db.checksum_wh_tables().await;

    run(&db, &["unhold", &id.to_string()]).expect_status(6);

    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(count_audit_records(&db).await, 1);

    let recorded: String = db
        .scalar(
            "SELECT o.state || ' ' || i.result || ' ' || i.code \
             FROM whizbang_operator.operations AS o JOIN whizbang_operator.items AS i \
             USING (operation_id)",
        )
        .await;
    assert_eq!(recorded, "refused skipped given-up");
}

#[suite::test(any_era)]
async fn usage_and_missing_approval_leave_no_record(db: TestDatabase) {
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let before = db.checksum_wh_tables().await;

    Whizbang::new(&db)
        .args(["dlq", "hold", &id, "--yes"])
        .run()
        .expect_status(2);
    Whizbang::new(&db)
        .args(["dlq", "hold", &id, "--yes", "--reason", " "])
        .run()
        .expect_status(2);
    Whizbang::new(&db)
        .args(["dlq", "note", &id, "text", "--yes"])
        .run()
        .expect_status(2);
    Whizbang::new(&db)
        .args(["dlq", "hold", &id, "--reason", "r"])
        .run()
        .expect_status(5);
    Whizbang::new(&db)
        .args(["dlq", "hold", "x", "--yes", "--reason", "r"])
        .run()
        .expect_status(2);

    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[suite::test(quick, any_era)]
async fn a_change_that_cannot_be_recorded_is_not_made(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    let (role, url) = db.create_role().await;
    let dead_letters = db.era().dead_letter_schema();
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA orders_svc, public, whizbang_operator TO {role};
         GRANT ALL ON ALL TABLES IN SCHEMA orders_svc TO {role};
         GRANT ALL ON {dead_letters}.wh_dead_letters TO {role};
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA orders_svc, public TO {role};
         GRANT EXECUTE ON FUNCTION whizbang_operator.hidden_operations TO {role};
         GRANT SELECT, INSERT, UPDATE
           ON whizbang_operator.operations, whizbang_operator.items TO {role}"
    ))
    .await;

    let before = db.checksum_wh_tables().await;

    let hold = dlq(&db, &["hold", &id]).env("WHIZBANG_DATABASE_URL", url);
    let output = hold.run().expect_status(9);

    let error = output.stderr.lines().find(|line| line.starts_with("error"));
    screens.add_part(&output, "error", error.unwrap());
    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );

    db.execute(&format!(
        "GRANT EXECUTE ON FUNCTION whizbang_operator.append_audit TO {role}"
    ))
    .await;
    hold.run().expect_status(0);
    assert_eq!(count_audit_records(&db).await, 1);
}

#[suite::test(any_era)]
async fn a_broken_audit_stops_every_change(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::outbox()).await.to_string();
    db.execute("SET session_replication_role = replica; DELETE FROM whizbang_operator.audit_head")
        .await;

    let before = db.checksum_wh_tables().await;

    let output = run(&db, &["hold", &id]).expect_status(11);

    screens.add(&output);
    assert_eq!(before, db.checksum_wh_tables().await);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}
