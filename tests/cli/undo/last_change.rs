//! `undo` without an id takes the actor's last change.

use super::{change_command, run_change};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_bare_undo_takes_the_last_change_of_the_same_actor(db: TestDatabase) {
    let mut screens = Screens::new();
    let first = db.insert(Row::outbox()).await.to_string();
    let other = db.insert(Row::outbox()).await.to_string();
    let untouched = db.checksum_wh_tables().await;
    run_change(&db, &["park", &first, "--actor", "ada"]);

    let before = db.checksum_wh_tables().await;
    let operation = run_change(&db, &["park", &other, "--actor", "ada"]);
    let after = db.checksum_wh_tables().await;

    // None of these commands changes anything that could be undone.
    change_command(&db, &["park", &other, "--actor", "ada"])
        .run()
        .expect_status(6);
    change_command(&db, &["retry", &other, "--actor", "ada", "--dry-run"])
        .run()
        .expect_status(0);

    let nothing = change_command(&db, &["undo", "--actor", "bea"])
        .run()
        .expect_status(6);
    screens.add_stderr(&nothing);
    assert_eq!(db.checksum_wh_tables().await, after);

    let undone = change_command(&db, &["undo", "--actor", "ada"])
        .run()
        .expect_status(0);
    let first_line = undone.stderr.lines().next().unwrap();
    undone.assert_stderr_contains(&operation);
    screens.add_part(&undone, "first line of stderr", first_line);
    assert_eq!(db.checksum_wh_tables().await, before);

    // Repeating the command does not approve undoing an older change.
    let second = change_command(&db, &["undo", "--actor", "ada"])
        .run()
        .expect_status(5);
    let older = second
        .stderr
        .split("whizbang undo ")
        .nth(1)
        .unwrap()
        .get(..36)
        .unwrap();
    assert_eq!(db.checksum_wh_tables().await, before);

    change_command(&db, &["undo", older, "--actor", "ada"])
        .run()
        .expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, untouched);

    change_command(&db, &["undo", "--actor", "ada"])
        .run()
        .expect_status(6);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn undo_stops_at_a_change_that_cannot_be_undone(db: TestDatabase) {
    let mut screens = Screens::new();
    let row = db.insert(Row::outbox()).await.to_string();
    db.insert(DeadLetter::outbox().at("-400d").given_up()).await;
    run_change(&db, &["park", &row]);

    let purge = change_command(&db, &["dlq", "purge", "--older-than", "90d"])
        .run()
        .expect_status(0);
    let operation = purge.json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(purge.undo_command(), ["dlq", "restore", &operation]);

    let before = db.checksum_wh_tables().await;
    let refused = change_command(&db, &["undo"]).run().expect_status(6);
    screens.add_stderr(&refused);
    refused.assert_stderr_contains(&format!("dlq restore {operation}"));
    assert_eq!(db.checksum_wh_tables().await, before);
}
