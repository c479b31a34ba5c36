//! A schema newer than this version: reads keep working, and changes first test how the service
//! behaves.

use uuid::Uuid;

use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

/// Runs `doctor`. Returns its output, and the JSON pointer of its row about unknown parts of the
/// schema.
fn doctor(db: &TestDatabase) -> (Output, String) {
    let output = run(db, &["doctor", "-o", "json"]).expect_status(0);
    let index = output.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .position(|row| row["check"] == "unknown-schema")
        .unwrap();
    (output, format!("/data/{index}"))
}

/// Asserts the status that `doctor` gives the schema, and adds its finding to the snapshot.
#[track_caller]
fn assert_doctor_finds(screens: &mut Screens, db: &TestDatabase, status: &str) {
    let (output, pointer) = doctor(db);
    let report = output.json();
    let row = report.pointer(&pointer).unwrap();

    assert_eq!(row["status"], status);
    screens.add_part(
        &output,
        "finding of unknown-schema",
        row["finding"].as_str().unwrap(),
    );
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn an_unknown_column_keeps_its_default(db: TestDatabase) {
    let mut screens = Screens::new();
    db.execute("ALTER TABLE wh_outbox ADD COLUMN tier int NOT NULL DEFAULT 7")
        .await;

    let list = run(&db, &["poison", "list"]).expect_status(0);
    screens.add(&list);

    assert_doctor_finds(&mut screens, &db, "warning");

    let before = db.checksum_wh_tables().await;
    doctor(&db);
    assert_eq!(
        db.checksum_wh_tables().await,
        before,
        "nothing stays of a trial"
    );

    let id = db.insert(Row::outbox()).await;
    change(&db, &["promote", "--generation", "1", &id.to_string()])
        .run()
        .expect_status(0);
    change(&db, &["replay", "--allow-out-of-order", &id.to_string()])
        .run()
        .expect_status(0);

    let tier: i32 = db
        .scalar(&format!(
            "SELECT tier FROM wh_outbox WHERE message_id = '{id}'"
        ))
        .await;

    assert_eq!(tier, 7);
}

#[suite::test(quick, each_era(V0_2603, StandAlone))]
async fn a_change_is_refused_if_its_trial_fails(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::StandAlone]);
    // Add a trigger with an effect that no known trigger has.
    db.execute(
        "CREATE FUNCTION give_up() RETURNS trigger LANGUAGE plpgsql AS
             'BEGIN NEW.recovery_status := 4; RETURN NEW; END';
         CREATE TRIGGER give_up BEFORE UPDATE ON wh_dead_letters FOR EACH ROW
           EXECUTE FUNCTION give_up()",
    )
    .await;

    assert_doctor_finds(&mut screens, &db, "problem");

    let parked = db
        .insert(Row::outbox().stream(Uuid::now_v7()))
        .await
        .to_string();
    let before = db.checksum_wh_tables().await;
    let refused = change(&db, &["park", &parked]).run().expect_status(7);
    refused.assert_stderr_contains("--allow-unknown-schema");
    assert_eq!(db.checksum_wh_tables().await, before);

    change(&db, &["park", "--allow-unknown-schema", &parked])
        .run()
        .expect_status(0);
    let table = WorkTable::Outbox;
    let parked: bool = db
        .scalar(&format!(
            "SELECT scheduled_for = 'infinity' FROM {}",
            table.name()
        ))
        .await;

    assert!(parked);
}
