//! The failed work of bulk commands and rebuilds, which leaves no dead letter (facts §18.6).

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::real_schema;
use crate::support::row::Row;
use crate::support::screens::Screens;

const REPRICE: &str = "Shop.RepriceOrders, Shop";
const REBUILD: &str =
    "Whizbang.Core.Commands.System.RebuildPerspectiveStreamsCommand, Whizbang.Core";
const DONE: &str = "1";
const FAILED: &str = "2";
const PENDING: &str = "NULL";

async fn set_up(db: &TestDatabase) {
    db.execute(include_str!("../../fixtures/rebuilds.sql"))
        .await;
    db.insert(Row::live_instance()).await;
}

/// Adds a run with a stream for each outcome.
async fn add_run(db: &TestDatabase, command: &str, age: &str, outcomes: &[&str]) {
    let is_finished = !outcomes.contains(&PENDING);
    db.execute(&format!(
        "WITH run AS (
             INSERT INTO wh_multi_stream_runs
                 (run_id, command_type, payload, stream_count, created_at, completed_at)
             VALUES (gen_random_uuid(), '{command}', '', {}, now() - interval '{age}',
                     CASE WHEN {is_finished} THEN now() END)
             RETURNING run_id)
         INSERT INTO wh_multi_stream_run_streams (run_id, stream_id, partition_number, outcome, error)
         SELECT run_id, gen_random_uuid(), 0, outcome,
                CASE outcome WHEN {FAILED} THEN 'PricingException: The price list has expired.' END
         FROM run, unnest(ARRAY[{}]::smallint[]) AS outcome",
        outcomes.len(),
        outcomes.join(", ")
    ))
    .await;
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

#[suite::test(each_era(V0_2603, StandAlone))]
async fn failed_and_overdue_runs_are_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    set_up(&db).await;
    add_run(&db, REPRICE, "3 days", &[DONE]).await;
    add_run(&db, REPRICE, "1 hour", &[DONE, PENDING]).await;
    screens.add(&run(&db, "check bulk-commands").expect_status(0));
    assert!(!run(&db, "overview").stdout.contains("bulk"));

    add_run(&db, REPRICE, "3 hours", &[DONE, FAILED, FAILED]).await;
    screens.add(&run(&db, "overview"));

    add_run(&db, REBUILD, "2 days", &[DONE, PENDING]).await;
    screens.add(&run(&db, "overview"));
    screens.add(&run(&db, "check bulk-commands").expect_status(1));
    run(&db, "check").expect_status(0);
}

#[suite::test(era(StandAlone))]
async fn a_role_that_cannot_read_the_runs_is_only_warned(db: TestDatabase) {
    if real_schema::skip_stand_alone_test() {
        return;
    }
    set_up(&db).await;
    add_run(&db, REPRICE, "3 hours", &[FAILED]).await;
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db).by_owner();
    let grants = grants.args(["migrate", "grants", "--read-only", "--role", &role]);
    db.psql(&grants.run().expect_status(0).stdout)
        .expect_status(0);
    db.execute(&format!("REVOKE ALL ON wh_multi_stream_runs FROM {role}"))
        .await;
    let run = |line: &str| {
        let reader = Whizbang::new(&db).env("WHIZBANG_DATABASE_URL", &url);
        reader.args(line.split(' ')).run()
    };

    run("overview")
        .expect_status(0)
        .assert_stderr_contains("lacks grants");
    for line in ["check", "metrics"] {
        assert_eq!(run(line).expect_status(0).stderr, "");
    }
    run("check bulk-commands").expect_status(3);
}

#[suite::test(era(V0_1024))]
async fn a_service_without_runs_has_no_failed_ones(db: TestDatabase) {
    Screens::new().add(&run(&db, "check bulk-commands").expect_status(0));
}
