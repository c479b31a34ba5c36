//! `dlq groups --fail-if-new-since`.

use super::{data_rows, run};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

const GATE: [&str; 4] = ["dlq", "groups", "--fail-if-new-since", "10m"];

fn find_new_errors(db: &TestDatabase) -> Vec<String> {
    let rows = data_rows(&run(db, &[&GATE[..], &["-o", "json"]].concat()));
    let mut errors = Vec::from_iter(
        rows.iter()
            .map(|row| row["error"].as_str().unwrap().to_owned()),
    );
    errors.sort();
    errors
}

#[suite::test(quick, any_era)]
async fn errors_that_occurred_before_the_deploy_pass(db: TestDatabase) {
    let dead = |error, at| DeadLetter::outbox().error(error).at(at);
    let failing = |error| Row::outbox().attempts(2).failed(error);
    db.insert(dead("Closed before", "-2h").recovered()).await;
    db.insert(dead("Closed before", "-1m")).await;
    db.insert(failing("Closed before").at("-1m").scheduled_in("1m"))
        .await;
    db.insert(failing("Parked before").at("-1h").parked()).await;
    let old = failing("Failing before").attempts(8).at("-3h");
    db.insert(old.scheduled_in("4m")).await;
    db.insert(Row::inbox().attempts(2).at("-1m")).await;
    db.insert(failing("Due before").at("-1h").scheduled_in("-20m"))
        .await;

    let backing_off = Row::outbox().attempts(1).failed("Just before").at("-40s");
    db.insert(backing_off.scheduled_in("20s")).await;
    run(
        &db,
        &[
            "dlq",
            "groups",
            "--fail-if-new-since",
            "10s",
            "--error-contains",
            "Just",
        ],
    )
    .expect_status(0);
    db.execute("DELETE FROM wh_outbox WHERE error = 'Just before'")
        .await;

    Screens::new().add(&run(&db, &GATE).expect_status(0));
}

#[suite::test(any_era)]
async fn a_new_error_is_found_wherever_it_is(db: TestDatabase) {
    db.insert(DeadLetter::outbox().error("Known").at("-2h"))
        .await;
    db.insert(DeadLetter::outbox().error("Dead").at("-1m"))
        .await;
    db.insert(DeadLetter::outbox().error("Requeued").at("-5m").recovered())
        .await;
    let failing = |error, at| Row::outbox().attempts(2).failed(error).at(at);
    db.insert(failing("Timer", "-3d").scheduled_in("1m")).await;
    db.insert(failing("Also parked", "-15m").parked()).await;
    db.insert(failing("Also parked", "-1m").scheduled_in("1m"))
        .await;
    db.insert(Row::inbox().attempts(4).error("Crashed").at("-9m"))
        .await;

    let expected = ["Also parked", "Crashed", "Dead", "Requeued", "Timer"];
    assert_eq!(find_new_errors(&db), expected);
    let screen = run(&db, &GATE).expect_status(12);
    let step = Vec::from_iter(screen.next_steps()[0].split(' '));
    run(&db, &[&step[..], &["--fail-if-found"]].concat()).expect_status(12);
    run(&db, &["dlq", "groups", "--fail-if-new-since", "2999-01-01"]).expect_status(2);
}
