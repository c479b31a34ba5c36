//! Operators may append to the event store, as a replay does, but can't change what it holds.

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::operator::OPERATOR;

async fn may_update_events(db: &TestDatabase, role: &str) -> bool {
    db.scalar(&format!(
        "SELECT has_table_privilege('{role}', 'wh_event_store', 'UPDATE')
             OR has_table_privilege('{role}', 'wh_event_body', 'UPDATE')"
    ))
    .await
}

#[suite::test(era(StandAlone))]
async fn the_grants_never_allow_an_update_of_stored_events(db: TestDatabase) {
    assert!(!may_update_events(&db, OPERATOR).await);
}

#[suite::test(era(StandAlone))]
async fn the_grants_cover_the_triggers_that_an_append_fires(db: TestDatabase) {
    db.execute(
        "CREATE TABLE wh_noted (at timestamptz);
         CREATE TABLE wh_counted (id int PRIMARY KEY);
         CREATE FUNCTION note_append() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             WITH noted AS (INSERT INTO wh_noted VALUES (now()))
             INSERT INTO wh_counted VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 1;
             RETURN NULL;
         END $$;
         CREATE TRIGGER note_append AFTER INSERT ON wh_event_store
             FOR EACH STATEMENT EXECUTE FUNCTION note_append()",
    )
    .await;
    db.insert(DeadLetter::outbox_since_0_2624()).await;

    let replay = [
        "replay",
        "--all",
        "--allow-out-of-order",
        "--reason",
        "r",
        "--yes",
    ];
    Whizbang::new(&db).args(replay).run().expect_status(0);

    let may_update = format!("SELECT has_table_privilege('{OPERATOR}', 'wh_noted', 'UPDATE')");
    assert!(!db.scalar::<bool>(&may_update).await);
}

#[suite::test(era(StandAlone))]
async fn doctor_prints_the_statement_that_revokes_an_earlier_grant(db: TestDatabase) {
    let (service, _) = db.create_role().await;
    let grant = format!("GRANT UPDATE ON wh_event_store, wh_event_body TO {OPERATOR}, {service}");
    db.execute(&grant).await;
    let find_statement = || {
        let report = Whizbang::new(&db)
            .args(["doctor", "-o", "json"])
            .run()
            .json();
        let mut findings = report["data"].as_array().unwrap().iter();
        let finding = findings.find(|finding| finding["check"] == "event-store-privileges")?;
        assert_eq!(finding["remedies"].as_array().unwrap().len(), 2);
        Some(finding["remedies"][1].as_str().unwrap().to_owned())
    };

    db.psql(&find_statement().unwrap()).expect_status(0);

    assert!(!may_update_events(&db, OPERATOR).await);
    assert!(may_update_events(&db, &service).await);
    assert_eq!(find_statement(), None);
}
