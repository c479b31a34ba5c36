//! Rows of live instances are left alone. The service's liveness function decides, if there is one.

use serde_json::json;
use uuid::Uuid;

use super::{item_codes, run_change, text};
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::operator::only_grants;
use crate::support::row::{Row, time};

const VERBS: [&[&str]; 4] = [
    &["release-lease"],
    &["promote", "--generation", "g"],
    &["park", "--accept-deletion"],
    &["retry"],
];

/// Defines the service's liveness function so that it returns `answer`.
async fn define_liveness_function(db: &TestDatabase, answer: &str) {
    db.execute(&format!(
        "CREATE OR REPLACE FUNCTION {SCHEMA}.wh_instance_is_live(p_instance_id uuid) RETURNS boolean
         LANGUAGE plpgsql STABLE AS $$ BEGIN RETURN {answer}; END $$"
    ))
    .await;
}

/// An instance behind a pooler, whose last heartbeat was 70 seconds ago.
fn pooled_instance() -> Row {
    Row::live_instance().column("last_heartbeat_at", time("-70s"))
}

#[track_caller]
fn assert_refused_as_leased(db: &TestDatabase, held: &str) {
    for verb in VERBS {
        let output = run_change(db, 6, &[verb, &[held]].concat());
        assert_eq!(item_codes(&output), [json!("leased")], "{verb:?}");
    }
}

#[suite::test(full, any_era(V0_4521, V0_8901))]
async fn a_row_of_an_instance_that_the_service_calls_alive_is_left_alone(db: TestDatabase) {
    let instance = db.insert(pooled_instance()).await;
    for table in WorkTable::ALL {
        define_liveness_function(&db, &format!("p_instance_id = '{instance}'")).await;
        let held = text(db.insert(table.row().leased_by(instance, "5m")).await);
        let before = db.checksum_wh_tables().await;
        assert_refused_as_leased(&db, &held);
        assert_eq!(db.checksum_wh_tables().await, before);

        let overview = Whizbang::new(&db)
            .args(["overview", "-o", "json"])
            .run()
            .expect_status(0)
            .json();
        assert_eq!(overview["data"][0]["instances_live"], 1);

        define_liveness_function(&db, "false").await;
        run_change(&db, 0, &["release-lease", &held]);
    }
}

#[suite::test(any_era)]
async fn without_the_function_the_window_of_the_instance_counts(db: TestDatabase) {
    db.execute(
        "ALTER TABLE wh_service_instances ADD COLUMN IF NOT EXISTS liveness_window_seconds int",
    )
    .await;

    let patient = db
        .insert(pooled_instance().column("liveness_window_seconds", 90))
        .await;
    let usual = db.insert(pooled_instance()).await;
    let row = |holder: Uuid| Row::outbox().leased_by(holder, "5m");
    let kept = db.insert(row(patient)).await;
    let abandoned = db.insert(row(usual)).await;
    db.execute("DROP FUNCTION IF EXISTS wh_instance_is_live(uuid) CASCADE")
        .await;

    assert_refused_as_leased(&db, &text(kept));
    run_change(&db, 0, &["release-lease", &text(abandoned)]);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn liveness_is_not_guessed_if_the_function_fails(db: TestDatabase) {
    let instance = db.insert(pooled_instance()).await;
    let held = text(db.insert(Row::outbox().leased_by(instance, "5m")).await);
    define_liveness_function(&db, "1 / 0 = 0").await;

    let before = db.checksum_wh_tables().await;
    for args in [
        &["overview"][..],
        &["release-lease", &held, "--reason", "r", "--yes"],
    ] {
        let output = Whizbang::new(&db).args(args).run().expect_status(1);
        let printed = [output.stdout, output.stderr].concat();
        assert!(printed.contains("wh_instance_is_live"), "{printed}");
    }

    assert_eq!(db.checksum_wh_tables().await, before);

    define_liveness_function(&db, "true").await;
    db.execute(&format!(
        "REVOKE EXECUTE ON FUNCTION {SCHEMA}.wh_instance_is_live FROM PUBLIC"
    ))
    .await;

    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .args(["migrate", "grants", "--role", &role, "--read-only"])
        .run();
    let execute = format!(
        "GRANT EXECUTE ON FUNCTION {SCHEMA}.wh_instance_is_live(p_instance_id uuid) TO \"{role}\""
    );
    let others = only_grants(&grants.stdout).replace(&execute, "--");
    let grants = grants.stdout;
    assert!(grants.contains(&execute), "{grants}");

    let stream_blocked = || {
        Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", &url)
            .args(["stream", "blocked"])
            .run()
    };

    db.execute(&others).await;
    let output = stream_blocked().expect_status(9);
    output.assert_stderr_contains("whizbang migrate grants");

    db.execute(&grants).await;
    stream_blocked().expect_status(0);
}
