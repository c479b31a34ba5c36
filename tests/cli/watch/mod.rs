//! `watch`: the triage screen and the samples. The rules for its keys are unit tests.

mod changes;
mod incident;
mod samples;
mod terminal;

use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::triage::TriageScreen;

/// Inserts a blocked stream with a follower, and a dead letter.
async fn insert_blocked_stream(db: &TestDatabase) -> Uuid {
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(stream).at("-2h").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.insert(DeadLetter::outbox().reason(5)).await;
    stream
}

pub fn open_screen(db: &TestDatabase, extra_args: &[&str]) -> TriageScreen {
    TriageScreen::open(Whizbang::new(db).args(extra_args))
}

#[suite::test(era(StandAlone))]
async fn a_group_has_the_same_mark_as_in_dlq_groups(db: TestDatabase) {
    let timeout = "TimeoutException: the carrier did not answer";
    db.insert(Row::live_instance()).await;
    for error in [timeout, "SocketException: Connection refused"] {
        let letter = DeadLetter::outbox().error(error).needs_decision();
        db.insert(letter).await;
    }
    db.execute("UPDATE wh_dead_letters SET dead_lettered_at = now() - interval '2 hours'")
        .await;
    let failing = Row::outbox().attempts(1).failed(timeout);
    db.insert(failing.scheduled_in("55s")).await;

    let groups = Whizbang::new(&db).args(["dlq", "groups"]).run_on_terminal();
    groups.assert_stdout_contains("▲ Timeout");
    groups.assert_stdout_contains("  Socket");

    let mut screen = open_screen(&db, &[]);
    screen.select_problem("Dead letters");
    screen.expect_screen("▲ Timeout");
    screen.expect_screen("  Socket");
    screen.quit();
}
