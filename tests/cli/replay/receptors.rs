//! An instance skips the receptors that it has already begun for a message (facts §18.10).

use uuid::Uuid;

use super::{OUT_OF_ORDER, expect_refused_item, promote, replay};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

const RECEPTOR_ERROR: &str = "Lifecycle stage PreInbox failed: System.TimeoutException: no answer";

/// A dead letter whose row can be restored without loss.
async fn restorable(db: &TestDatabase, error: &str) -> Uuid {
    promote(db, db.insert(Row::inbox().failed(error)).await)
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_begun_receptor_is_refused_until_every_instance_has_restarted(db: TestDatabase) {
    db.insert(Row::gone_instance()).await;
    let old = db.insert(Row::live_instance()).await;
    let letter = restorable(&db, RECEPTOR_ERROR).await;
    db.insert(Row::live_instance().column("started_at", "now"))
        .await;

    let item = expect_refused_item(&db, letter, &[OUT_OF_ORDER], "receptors-skipped");
    assert!(item.to_string().contains("dlq hold"), "{item}");

    db.execute(&format!(
        "DELETE FROM wh_service_instances WHERE instance_id = '{old}'"
    ))
    .await;
    let replay = replay(&db, letter, &[OUT_OF_ORDER]).expect_status(0);
    assert!(!(replay.stdout + &replay.stderr).contains("estart"));
}

#[suite::test(any_era)]
async fn other_errors_need_no_restart_and_the_flag_overrides_it(db: TestDatabase) {
    db.insert(Row::live_instance()).await;

    let other = restorable(&db, "System.TimeoutException: no answer").await;
    replay(&db, other, &[OUT_OF_ORDER]).expect_status(0);

    let begun = restorable(&db, RECEPTOR_ERROR).await;
    replay(&db, begun, &[OUT_OF_ORDER, "--allow-lossy"]).expect_status(0);
}

#[suite::test(era(V0_1024))]
async fn both_reasons_for_allow_lossy_are_named(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let letter = db.insert(DeadLetter::inbox().error(RECEPTOR_ERROR)).await;

    let refusal = replay(&db, letter, &[OUT_OF_ORDER]).expect_status(6);

    refusal.assert_stdout_contains("flags-lost");
    refusal.assert_stdout_contains("An instance that may have tried it is still running");
}

#[suite::test(era(StandAlone))]
async fn the_service_is_not_left_to_skip_them_either(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let letter = db.insert(DeadLetter::inbox().error(RECEPTOR_ERROR)).await;
    let run = |line: String| Whizbang::new(&db).args(line.split(' ')).run();

    let shown = run(format!("dlq show {letter}"));
    shown.assert_stdout_contains("may skip its receptors");
    assert!(shown.next_steps()[0].contains("dlq hold"), "{shown:#?}");

    run(format!("dlq hold {letter} --reason r --yes")).expect_status(0);
    for verb in ["retry-by-service", "unhold"] {
        let line = format!("dlq {verb} {letter} --dry-run -o json");
        assert_eq!(
            run(line.clone()).json()["data"][0]["code"],
            "receptors-skipped"
        );
        assert!(run(line + " --allow-lossy").json()["data"][0]["code"].is_null());
    }
}

#[suite::test(each_era(V0_1024, StandAlone))]
async fn a_retry_that_would_skip_them_is_reported_until_it_is_held(db: TestDatabase) {
    let run = |line: &str| Whizbang::new(&db).args(line.split(' ')).run();
    let begun = || DeadLetter::inbox().error(RECEPTOR_ERROR);
    let letter = db.insert(begun().at("-1m")).await;
    run("check skipped-receptors").expect_status(0);

    db.insert(Row::live_instance().column("started_at", time("-1h")))
        .await;
    db.insert(begun().at("-2h")).await;
    let mention = DeadLetter::inbox().error("ContractException: no Lifecycle stage 7");
    db.insert(mention.at("-1m")).await;

    let overview = run("overview");
    overview.assert_stdout_contains("1 dead letter may be retried without its receptors");
    assert!(!overview.stdout.contains("retried automatically"));
    let skipped = run(&format!("replay {letter} {OUT_OF_ORDER} --dry-run"));
    assert!(skipped.stderr.contains("will retry 1 of"), "{skipped:#?}");

    let report = run("check skipped-receptors -o json").json();
    let suggestion = report["data"][0]["command"].as_str().unwrap();
    let words = shlex::split(&suggestion.replace("'..'", "r")).unwrap();
    let hold = Whizbang::new(&db).args(&words[1..]);
    let hold = hold.args(["--yes", "-o", "json"]).run();
    assert_eq!(hold.json()["summary"]["done"], 1);
    run("check skipped-receptors").expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn the_sentence_of_maintenance_hides_no_receptor(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let error = format!("MaxAttemptsExceeded: attempts=11 > max=10, last error: {RECEPTOR_ERROR}");
    let letter = db.insert(DeadLetter::inbox().error(&error)).await;

    expect_refused_item(&db, letter, &[OUT_OF_ORDER], "receptors-skipped");
}

#[suite::test(era(V0_1024))]
async fn a_forced_replay_is_not_said_to_reach_its_receptors(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let letter = restorable(&db, RECEPTOR_ERROR).await;

    let forced = replay(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]).expect_status(0);
    forced.assert_stdout_contains("receptors will be skipped");
    db.execute("DELETE FROM wh_inbox").await;

    let report = forced.json();
    let operation = report["summary"]["operation_id"].as_str().unwrap();
    let watch = Whizbang::new(&db).args(["operation", "watch", operation]);
    Screens::new().add(&watch.run());
}
