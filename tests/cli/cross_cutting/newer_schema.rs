//! A schema newer than this version: reads keep working, and changes first test how the service
//! behaves.

use uuid::Uuid;

use crate::on_eras;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

on_eras!(
    [era_d D, era_e_plus EPlus]
    an_unknown_column_keeps_its_default,
    a_change_is_refused_if_its_trial_fails,
);

fn run(db: &TestDatabase, words: &[&str]) -> Output {
    Whizbang::new(db).args(words.iter().copied()).run()
}

fn change(db: &TestDatabase, words: &[&str]) -> Output {
    run(db, &[words, &["--reason", "r", "--yes"]].concat())
}

/// What `doctor` says about the unknown.
fn found(db: &TestDatabase) -> (String, String) {
    let findings = run(db, &["doctor", "-o", "json"]).expect_status(0).json();
    let found = findings["data"]
        .as_array()
        .unwrap()
        .iter()
        .find(|one| one["check"] == "unknown-schema")
        .unwrap();

    (
        found["status"].as_str().unwrap().to_owned(),
        found["finding"].as_str().unwrap().to_owned(),
    )
}

async fn an_unknown_column_keeps_its_default(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute("ALTER TABLE wh_outbox ADD COLUMN tier int NOT NULL DEFAULT 7")
        .await;

    let list = run(&db, &["poison", "list"]).expect_status(0);
    screens.add_text("poison list", &list.stderr);

    let (status, finding) = found(&db);
    assert_eq!(status, "warning");
    screens.add_text("finding", finding);

    let before = db.checksum_wh_tables().await;
    found(&db);
    assert_eq!(
        db.checksum_wh_tables().await,
        before,
        "nothing stays of a trial"
    );

    let id = db.insert(Row::outbox()).await;
    change(&db, &["promote", "--generation", "1", &id.to_string()]).expect_status(0);
    change(&db, &["replay", "--allow-out-of-order", &id.to_string()]).expect_status(0);

    let tier: i32 = db
        .scalar(&format!(
            "SELECT tier FROM wh_outbox WHERE message_id = '{id}'"
        ))
        .await;

    assert_eq!(tier, 7);
}

async fn a_change_is_refused_if_its_trial_fails(db: TestDatabase) {
    let mut screens = Screens::new();
    // A trigger that does what no known one does.
    db.execute(
        "CREATE FUNCTION give_up() RETURNS trigger LANGUAGE plpgsql AS
             'BEGIN NEW.recovery_status := 4; RETURN NEW; END';
         CREATE TRIGGER give_up BEFORE UPDATE ON wh_dead_letters FOR EACH ROW
           EXECUTE FUNCTION give_up()",
    )
    .await;

    let (status, finding) = found(&db);
    assert_eq!(status, "problem");
    screens.add_text("finding", finding);

    let parked = db
        .insert(Row::outbox().stream(Uuid::now_v7()))
        .await
        .to_string();
    let before = db.checksum_wh_tables().await;
    let refused = change(&db, &["park", &parked]).expect_status(7);
    assert!(
        refused.stderr.contains("--allow-unknown-schema"),
        "{}",
        refused.stderr
    );
    assert_eq!(db.checksum_wh_tables().await, before);

    change(&db, &["park", "--allow-unknown-schema", &parked]).expect_status(0);
    let row = WorkTable::Outbox;
    let parked: bool = db
        .scalar(&format!(
            "SELECT scheduled_for = 'infinity' FROM {}",
            row.name()
        ))
        .await;

    assert!(parked);
}
