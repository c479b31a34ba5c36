//! `check --ack`: silences a check until it gets worse.

use serde_json::Value;

use super::{json_report, run_check};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn assert_acknowledgement_is_reported(db: &TestDatabase) {
    let report = json_report(db, &["poison", "instances", "-c", "instances=0:"]);
    assert_eq!(report["summary"]["acknowledged"], 1);
    assert_eq!(report["summary"]["warning"], 0);
    assert_eq!(report["data"][0]["state"], "warning");
    assert_eq!(report["data"][0]["acknowledged_by"], "ana");
}

fn assert_acknowledgement_is_audited(db: &TestDatabase) {
    let audit = Whizbang::new(db)
        .args(["audit", "list", "--action", "acknowledge", "-o", "json"])
        .run()
        .json();
    assert_eq!(audit["data"][0]["reason"], "known | since monday");
    assert_eq!(audit["data"][1], Value::Null);

    Whizbang::new(db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(quick, any_era)]
async fn an_acknowledgement_silences_a_check_until_it_gets_worse(db: TestDatabase) {
    let mut screens = Screens::new();
    let poison = || {
        WorkTable::Inbox
            .row()
            .attempts(12)
            .failed("boom")
            .scheduled_in("4m")
    };
    let first = db.insert(poison()).await;
    assert_eq!(run_check(&db, &["poison"]).status, 1);

    let acknowledge = |args: &[&str]| {
        let whizbang = Whizbang::new(&db).args(["check", "--ack", "poison", "--actor", "ana"]);
        whizbang.args(args).run()
    };

    let flags = [
        "--until",
        "+1h",
        "--reason",
        "known | since monday",
        "--ticket",
        "T-1",
    ];

    let checksums = db.checksum_wh_tables().await;
    acknowledge(&[&flags[..], &["--dry-run"]].concat()).expect_status(0);
    assert_eq!(
        run_check(&db, &["poison"]).status,
        1,
        "a dry run changes nothing"
    );

    acknowledge(&flags).expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, checksums);

    let silenced = run_check(&db, &["poison"]);
    assert_eq!(silenced.status, 0);
    assert_eq!(silenced.value("poison"), Some(1.0));
    screens.add_part(&silenced.output, "status line", &silenced.status_line);
    assert_acknowledgement_is_reported(&db);
    assert_acknowledgement_is_audited(&db);

    // The check alerts when things get worse, and goes silent when they return to the acknowledged
    // level.
    assert_eq!(
        run_check(&db, &["poison", "-c", "0"]).status,
        2,
        "another state is worse"
    );

    let second = db.insert(poison()).await;
    assert_eq!(run_check(&db, &["poison"]).status, 1);

    db.execute(&format!(
        "DELETE FROM wh_inbox WHERE message_id = '{second}'"
    ))
    .await;
    assert_eq!(run_check(&db, &["poison"]).status, 0);

    let end_early = || {
        let whizbang = Whizbang::new(&db).args(["check", "--unack", "poison", "--reason", "r"]);
        whizbang.run()
    };
    screens.add(&end_early().expect_status(0));
    assert_eq!(run_check(&db, &["poison"]).status, 1);
    screens.add(&end_early().expect_status(3));

    db.execute(&format!(
        "DELETE FROM wh_inbox WHERE message_id = '{first}'"
    ))
    .await;
    let nothing = acknowledge(&["--until", "+1h", "--reason", "r"]);
    screens.add(&nothing.expect_status(3));
}

#[suite::test]
async fn an_acknowledgement_is_recorded_only_after_a_yes() {
    // No instance is alive, so the check is critical.
    let db = TestDatabase::new(Era::StandAlone).await;
    let ack = Whizbang::new(&db).args([
        "check",
        "--ack",
        "instances",
        "--until",
        "+1h",
        "--reason",
        "r",
    ]);

    for (answer, recorded) in [("n", 0), ("y", 1)] {
        let mut terminal = ack.spawn_on_terminal();
        terminal.expect("[y/");
        terminal.send_line(answer);
        terminal.finish();
        let count_sql =
            "SELECT count(*) FROM whizbang_operator.operations WHERE action = 'acknowledge'";
        assert_eq!(db.scalar::<i64>(count_sql).await, recorded, "{answer}");
    }
}

fn acknowledge(db: &TestDatabase, args: &[&str]) {
    Whizbang::new(db)
        .args(["check", "--until", "+1h", "--reason", "known", "--ack"])
        .args(args)
        .run()
        .expect_status(0);
}

#[suite::test]
async fn an_acknowledgement_covers_only_its_own_causes_and_outage() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let status = || run_check(&db, &["dead-letters"]).status;
    let add =
        async |error: &str, when: &str| db.insert(DeadLetter::outbox().error(error).at(when)).await;
    let remove = async |id| {
        let delete = format!("DELETE FROM wh_dead_letters WHERE dead_letter_id = '{id}'");
        db.execute(&delete).await;
    };

    let mut acknowledged = Vec::new();
    for _ in 0..3 {
        acknowledged.push(add("no answer", "-1h").await);
    }
    acknowledge(&db, &["dead-letters"]);
    remove(acknowledged[0]).await;
    remove(acknowledged[1]).await;
    assert_eq!(status(), 0);

    let other = add("ledger rejected", "1m").await;
    assert_eq!(status(), 1, "the count is lower, but the cause is new");

    remove(other).await;
    add("no answer", "1m").await;
    assert_eq!(status(), 0, "the same outage goes on");
    assert_eq!(
        run_check(&db, &["dead-letters", "--new-within", "30m"]).status,
        1,
        "the acknowledgement didn't count recent dead letters"
    );

    remove(acknowledged[2]).await;
    assert_eq!(status(), 1, "all acknowledged messages are gone");
}

#[suite::test]
async fn an_acknowledgement_ends_when_a_read_only_job_sees_its_problem_clear() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let (role, url) = db.create_role().await;
    let grants = Whizbang::new(&db)
        .by_owner()
        .args(["migrate", "grants", "--read-only", "--role", &role])
        .run();
    db.psql(&grants.stdout).expect_status(0);
    let monitor = |args: &[&str]| {
        Whizbang::without_database()
            .env("WHIZBANG_DATABASE_URL", &url)
            .args(["check", "instances"])
            .args(args)
            .run()
            .expect_status(0);
    };

    // No instance is alive, so the check is critical.
    acknowledge(&db, &["instances"]);
    monitor(&["-c", "0:"]);
    assert_eq!(
        run_check(&db, &["instances"]).status,
        0,
        "a job with a laxer threshold doesn't end it"
    );

    db.insert(Row::live_instance()).await;
    monitor(&[]);
    db.execute("DELETE FROM wh_service_instances").await;
    assert_eq!(run_check(&db, &["instances"]).status, 2);
}
