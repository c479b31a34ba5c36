//! Changes do no harm beside a service that claims rows, scans its dead letters and cleans up
//! (facts §16).

mod chunks;
mod circuit_breaker;
mod claims;
mod dry_runs;
mod handover;
mod lossy_recovery;
mod outage;
mod previews;
mod scan;

use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::Message;
use crate::support::worker::Worker;

/// Prepares a confirmed change that reports in JSON.
fn change(db: &TestDatabase, line: &str) -> Whizbang {
    Whizbang::new(db)
        .args(line.split(' '))
        .args(["--reason", "r", "--yes", "-o", "json"])
}

/// Sends `N` events of a new stream.
async fn send_stream<const N: usize>(db: &TestDatabase) -> [Message; N] {
    let messages = Message::events();
    for message in &messages {
        message.send(db).await;
    }
    messages
}

/// Dead-letters an outbox message as the service would, and returns the dead letter's id.
async fn die(worker: &mut Worker, message: &Message) -> Uuid {
    let letter = worker.give_up(WorkTable::Outbox, message.id).await;
    letter.unwrap()
}
