//! `check --ack`: silences a check until it gets worse.

use serde_json::Value;

use super::{json_report, run_check};
use crate::on_every_era;
use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::screens::Screens;

on_every_era!(an_acknowledgement_silences_a_check_until_it_gets_worse);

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

    // The latest acknowledgement wins, and it expires.
    acknowledge(&["--until", "+1s", "--reason", "r"]).expect_status(0);
    tokio::time::sleep(std::time::Duration::from_millis(1100)).await;
    assert_eq!(run_check(&db, &["poison"]).status, 1);

    db.execute(&format!(
        "DELETE FROM wh_inbox WHERE message_id = '{first}'"
    ))
    .await;
    let nothing = acknowledge(&["--until", "+1h", "--reason", "r"]);
    screens.add(&nothing.expect_status(3));
}

#[tokio::test]
async fn an_acknowledgement_is_recorded_only_after_a_yes() {
    // No instance is alive, so the check is critical.
    let db = TestDatabase::new(Era::EPlus).await;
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
