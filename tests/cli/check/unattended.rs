//! Dead letters that the service neglects or gives up need attention, and so does whatever wasn't
//! checked.

use super::run_check;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

fn overview(db: &TestDatabase) -> Whizbang {
    Whizbang::new(db).args(["overview"])
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn a_retry_that_has_been_due_for_hours_needs_attention(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let letter = || DeadLetter::outbox_without_stream().at("-5d");
    db.insert(letter().column("next_recovery_at", time("-110m")))
        .await;
    db.insert(letter().needs_decision()).await;
    let held = db.insert(letter().on_hold()).await.to_string();
    Whizbang::new(&db)
        .args(["dlq", "unhold", &held, "--yes", "--reason", "r"])
        .args(["--include-postponed", "--assume-broker-fixed"])
        .run()
        .expect_status(0);
    assert_eq!(run_check(&db, &["overdue-retries"]).status, 0);

    let overdue = db.insert(letter()).await.to_string();
    let note = ["dlq", "note", &overdue, "seen", "--yes", "--reason", "seen"];
    Whizbang::new(&db).args(note).run().expect_status(0);
    assert_eq!(run_check(&db, &["overdue-retries"]).status, 1);
    screens.add(&overview(&db).run());
    let shown = Whizbang::new(&db).args(["dlq", "show", &overdue]).run();
    shown.assert_stdout_contains("due for 5d");
    let due = Whizbang::new(&db).args(["dlq", "due"]).run();
    due.assert_stderr_contains("due for over two hours");
    let found = Whizbang::new(&db).args(["find", &overdue]).run();
    found.assert_stdout_contains("overdue");
    let retry = Whizbang::new(&db).args(["dlq", "retry-by-service", &overdue]);
    let preview = retry.args(["--dry-run", "--assume-broker-fixed"]).run();
    assert!(format!("{preview:?}").contains("due for 5d"), "{preview:?}");
}

#[suite::test(era(V0_4521))]
async fn only_a_recent_give_up_without_a_disposition_needs_attention(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    db.insert(DeadLetter::outbox().at("-2h").given_up_by_operator())
        .await;
    db.insert(DeadLetter::outbox().at("-25h").given_up()).await;
    assert_eq!(run_check(&db, &[]).status, 0);

    db.insert(DeadLetter::outbox().at("-2h").given_up()).await;
    assert_eq!(run_check(&db, &[]).status, 1);
    screens.add(&overview(&db).run());
}

#[suite::test(era(V0_4521))]
async fn a_configured_invariant_that_was_never_checked_is_not_ok(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    assert_eq!(run_check(&db, &[]).status, 0, "a fresh installation is OK");

    let config = "[[invariant]]\nname = 'paid'\nquery = \"SELECT 'x' AS key WHERE false\"";
    let run = |line: &str| {
        Whizbang::new(&db)
            .config(config)
            .args(line.split(' '))
            .run()
    };
    run("check").expect_status(1);

    // The built-in invariants still haven't been checked.
    run("invariant check paid").expect_status(0);
    run("check").expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_check_whose_table_cant_be_read_is_unknown(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .by_owner()
        .args(["migrate", "grants", "--read-only", "--role", &role])
        .run();
    db.psql(&grants.stdout).expect_status(0);
    let check = Whizbang::without_database()
        .env("WHIZBANG_DATABASE_URL", url)
        .args(["check"]);
    check.run().expect_status(0);

    db.execute(&format!("REVOKE SELECT ON wh_schedules FROM {role}"))
        .await;
    let output = check.run().expect_status(3);
    output.assert_stdout_contains("schedules UNKNOWN");
}
