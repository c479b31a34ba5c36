//! The way from an empty database to a replay, with rows that were typed by hand.

mod any_row;
mod causes;
mod empty_database;
mod order;
mod refusals;

use uuid::Uuid;

use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::database::{SCHEMA, TestDatabase};

/// Runs a read-only command, whose words are separated by spaces.
fn read(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

/// Runs a change with only the flags that every script needs.
fn change(db: &TestDatabase, line: &str) -> Output {
    change_because(db, line, "test").run()
}

/// Creates a database whose tables `migrate run --stand-alone` has created.
async fn stand_alone_database() -> TestDatabase {
    let db = TestDatabase::empty().await;
    let migrate = format!("migrate run --stand-alone --schema {SCHEMA} --reason test --yes");
    let command = Whizbang::new(&db).by_owner().args(migrate.split(' '));
    command.run().expect_status(0);
    db.grants().expire();
    db
}

/// The id of the message or stream with this number.
fn id(number: u128) -> Uuid {
    Uuid::from_u128(0x019b_0000_0000_7000_8000_0000_0000_0000 + number)
}

/// Inserts a command with only the columns that a person would type.
async fn insert_plain(db: &TestDatabase, number: u128, stream: u128) -> Uuid {
    let (message, stream) = (id(number), id(stream << 32));
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, stream_id)
         VALUES ('{message}', 'SendEmail', '{{\"id\": 1}}', '{{}}', '{stream}')"
    ))
    .await;
    message
}

/// Like [`insert_plain`], for a message that has used up its attempts on a transient error.
async fn insert_failing(db: &TestDatabase, number: u128, stream: u128) -> Uuid {
    let message = insert_plain(db, number, stream).await;
    db.execute(&format!(
        "UPDATE wh_outbox
         SET attempts = 10, status = 32769, failure_reason = 2, error = 'Network timeout',
             scheduled_for = now() + interval '4 minutes'
         WHERE message_id = '{message}'"
    ))
    .await;
    message
}
