//! A stream keeps the order in which its messages were emitted, although their ids sort backwards.

mod outbox;
mod received;
mod screens;
mod sorted_by_id;
mod waves;

use serde_json::Value;
use uuid::Uuid;

use crate::support::change::run_change;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind, descending_id};
use crate::support::worker::Worker;

/// How the messages of a stream reach the outbox.
#[derive(Clone, Copy, Debug)]
pub enum StoreCalls {
    One,
    Several,
}

/// Creates a stream from a pattern such as `ece`, in which `e` is an event and `c` a command.
pub fn create_stream(pattern: &str) -> Vec<Message> {
    let stream = Uuid::now_v7();
    let create = |(letter, number)| {
        let kind = match letter {
            'e' => MessageKind::Event,
            _ => MessageKind::Command,
        };
        Message {
            id: descending_id(stream, number),
            ..Message::new(kind, stream, number)
        }
    };
    pattern.chars().zip(1..).map(create).collect()
}

pub async fn emit(db: &TestDatabase, pattern: &str, calls: StoreCalls) -> Vec<Message> {
    let messages = create_stream(pattern);
    match calls {
        StoreCalls::One => Message::send_together(db, &messages).await,
        StoreCalls::Several => {
            for message in &messages {
                message.send(db).await;
            }
        }
    }
    messages
}

/// Dead-letters outbox messages, the last one first, so that their deaths don't show their order.
pub async fn kill(worker: &mut Worker, messages: &[Message]) {
    for message in messages.iter().rev() {
        let error = Some("System.TimeoutException: no answer");
        let letter = worker.dead_letter(WorkTable::Outbox, message.id, error);
        letter.await.unwrap();
    }
}

/// Lets the worker empty the outbox. Returns the numbers of the messages in the order of sending.
async fn send_all(worker: &mut Worker, messages: &[Message]) -> Vec<i32> {
    let mut numbers = Vec::new();
    loop {
        let claimed = worker.claim(WorkTable::Outbox).await;
        if claimed.is_empty() {
            return numbers;
        }
        for id in claimed {
            assert!(worker.complete(WorkTable::Outbox, id).await);
            let message = messages.iter().find(|message| message.id == id);
            numbers.push(message.map_or(0, |message| message.number));
        }
    }
}

/// The code with which a script's replay of the message is refused, or null.
fn refusal_code(db: &TestDatabase, message: &Message) -> Value {
    let line = format!("replay {} --allow-unknown-order --dry-run", message.id);
    run_change(db, &line).expect_status(0).json()["data"][0]["code"].clone()
}
