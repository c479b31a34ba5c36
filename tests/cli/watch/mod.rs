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
