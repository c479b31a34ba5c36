//! Changes do no harm beside a service that claims rows, scans its dead letters and cleans up
//! (facts §16).

mod broker;
mod chunks;
mod circuit_breaker;
mod claims;
mod dry_runs;
mod error_activity;
mod failing_outage;
mod handover;
mod holds;
mod lossy_recovery;
mod lost_parks;
mod outage;
mod overtaking;
mod previews;
mod rejected_publishes;
mod restarts;
mod scan;
mod set_aside;
mod stopped_queue;
mod unsent_letters;
mod unsupported;
mod waits;
mod way_back;
mod week;

use chrono::{DateTime, Duration, Utc};
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::Message;
use crate::support::row::time;
use crate::support::worker::{RowOutcome, Worker};

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

/// Runs a suggested change, and accepts its prompt.
fn confirm(db: &TestDatabase, line: &str) -> Output {
    let command = Whizbang::new(db).env("WHIZBANG_REASON", "broker");
    let command = command.env("NO_COLOR", "1");
    let command = command.args(shlex::split(line).unwrap());
    let mut terminal = command.spawn_on_terminal();
    terminal.expect("[y/N]");
    terminal.send_line("y");
    terminal.finish().expect_status(0)
}

fn first_command(overview: &Output) -> &str {
    let (_, rest) = overview.stdout.split_once("whizbang ").unwrap();
    let line = rest.lines().next().unwrap();
    line.trim_end_matches(" --reason '..'")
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

/// Adds `length` waiting messages to a stream, which are `age` old and newer, and returns their ids.
async fn queue_up(
    db: &TestDatabase,
    table: WorkTable,
    stream: Uuid,
    length: usize,
    age: &str,
) -> Vec<Uuid> {
    let first_at: DateTime<Utc> = time(age).parse().unwrap();
    let mut connection = db.connect().await;

    let mut ids = Vec::new();
    for at in (0..)
        .map(|index| first_at + Duration::milliseconds(index))
        .take(length)
    {
        let row = table.row().stream(stream).at(&at.to_rfc3339());
        ids.push(row.insert(&mut connection).await);
    }
    ids
}

/// Runs all that can be claimed, and returns it in order.
async fn run_all(worker: &mut Worker, table: WorkTable) -> Vec<Uuid> {
    let mut ran = Vec::new();
    loop {
        let batch = worker.process_batch(table, |_| RowOutcome::Done).await;
        if batch.is_empty() {
            return ran;
        }
        ran.extend(batch);
    }
}
