//! The service's canary campaigns: `dlq campaigns`, how other commands report them, and `dlq
//! release-cohort`.

use serde_json::{Value, json};

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const ERROR: &str = "f25ebf75bc17019f";

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

fn held_dead_letter() -> Row {
    DeadLetter::outbox()
        .needs_decision()
        .column("error_fingerprint", ERROR)
        .column("recovery_attempts", 3)
}

#[suite::test(era(StandAlone))]
async fn a_cohort_is_labelled_with_its_most_common_error(db: TestDatabase) {
    for (error, age) in [
        ("Order 17 timed out", "-3h"),
        ("Order 18 timed out", "-2h"),
        ("No such topic", "-1h"),
    ] {
        db.insert(held_dead_letter().error(error).at(age)).await;
    }

    let report = run(&db, &["dlq", "campaigns", "-o", "json"]).expect_status(0);

    assert_eq!(report.json()["data"][0]["error"], "Order 18 timed out");
}

#[suite::test(quick, each_era(V0_2603, V0_4521, V0_8901))]
async fn a_campaign_is_shown_and_a_replay_into_it_warns(db: TestDatabase) {
    let mut screens = Screens::new();
    let probe = db.insert(held_dead_letter()).await;
    let other = db.insert(held_dead_letter()).await;

    let before = run(&db, &["dlq", "campaigns", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(
        (&before["data"][0]["verdict"], &before["data"][0]["held"]),
        (&Value::Null, &json!(2))
    );

    db.execute(&format!(
        "INSERT INTO orders_svc.wh_dlq_probe_campaigns (fingerprint, generation, probe_ids, wave)
         VALUES ('{ERROR}', 'build-7', ARRAY['{probe}'::uuid], 0)"
    ))
    .await;

    let shown = run(&db, &["dlq", "campaigns", "-o", "json"])
        .expect_status(0)
        .json();
    let campaign = &shown["data"][0];
    assert_eq!(
        (
            &campaign["fingerprint"],
            &campaign["verdict"],
            &campaign["running"]
        ),
        (&json!(ERROR), &json!("pending"), &json!(true))
    );

    for id in [probe, other] {
        let shown = run(&db, &["dlq", "show", &id.to_string(), "-o", "json"]);
        screens.add_field(&shown, "/data/0/campaign");
    }

    let replay = run(
        &db,
        &[
            "replay",
            &other.to_string(),
            "--dry-run",
            "--reason",
            "r",
            "-o",
            "json",
        ],
    );
    screens.add_field(&replay, "/data/0/warnings");

    // The probes succeeded, and the rest is released in waves.
    db.execute(
        "UPDATE orders_svc.wh_dlq_probe_campaigns SET verdict = 1, probes_succeeded = 1, wave = 2",
    )
    .await;

    let released = run(&db, &["dlq", "campaigns", "-o", "json"]).json()["data"][0].clone();
    assert_eq!(
        (&released["verdict"], &released["wave"]),
        (&json!("pass"), &json!(2))
    );
    assert_eq!(released["running"], true, "some are still held");
}

#[suite::test(quick, any_era(V0_2603, V0_4521, V0_8901))]
async fn releasing_a_cohort_is_recorded_and_can_be_undone(db: TestDatabase) {
    for _ in 0..3 {
        db.insert(held_dead_letter()).await;
    }

    // A dead letter with an operator's decision is not part of the cohort.
    db.insert(held_dead_letter().column("operator_disposition", 2))
        .await;
    let before = db.checksum_wh_tables().await;
    let release = |extra_args: &[&str]| {
        let program = Whizbang::new(&db).args([
            "dlq",
            "release-cohort",
            ERROR,
            "--allow-unknown-order",
            "--allow-lossy",
            "--reason",
            "r",
            "-o",
            "json",
        ]);

        program.args(extra_args).run()
    };
    release(&["--dry-run"]).expect_status(0);

    assert_eq!(db.checksum_wh_tables().await, before);

    release(&["--yes"]).expect_status(0);
    let pending_sql = "SELECT count(*) FROM orders_svc.wh_dead_letters \
                       WHERE recovery_status = 0 AND recovery_attempts = 0";
    assert_eq!(db.scalar::<i64>(pending_sql).await, 3);

    run(&db, &["undo", "--reason", "r", "--yes"]).expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, before);

    let unknown = run(
        &db,
        &["dlq", "release-cohort", "none", "--reason", "r", "--yes"],
    )
    .expect_status(6);
    unknown.assert_stderr_contains("dlq campaigns");
}

#[suite::test(any_era(V0_2603, V0_4521, V0_8901))]
async fn one_refused_member_keeps_the_whole_cohort_held(db: TestDatabase) {
    let mut screens = Screens::new();
    let schedule = db.insert(Row::schedule(1)).await;
    db.insert(held_dead_letter()).await;
    db.insert(held_dead_letter().occurrence_of(schedule, 1))
        .await;

    let before = db.checksum_wh_tables().await;

    let line = format!("dlq release-cohort {ERROR} --allow-lossy --reason r --yes");
    let release = Whizbang::new(&db).args(line.split(' ')).run();
    assert_ne!(release.status, 0, "{release:?}");
    screens.add(&release);
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[suite::test(era(V0_1024))]
async fn a_service_without_campaigns_says_when_they_were_introduced(db: TestDatabase) {
    let mut screens = Screens::new();

    let shown = run(&db, &["dlq", "campaigns"]).expect_status(0);
    screens.add(&shown);

    let release = run(
        &db,
        &["dlq", "release-cohort", ERROR, "--reason", "r", "--yes"],
    )
    .expect_status(7);
    screens.add(&release);
}
