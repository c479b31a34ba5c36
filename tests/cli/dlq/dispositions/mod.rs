//! Deciding about dead letters: hold, unhold, give up, retry by service, note.

mod give_up;
mod handover;
mod hold;
mod marks;
mod note;
mod recording;
mod retry_by_service;
mod targets;
mod unhold;

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;

fn dlq(db: &TestDatabase, args: &[&str]) -> Whizbang {
    Whizbang::new(db).args(["dlq"]).args(args).args([
        "--reason",
        "broker was down",
        "--yes",
        "--actor",
        "ana",
    ])
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    dlq(db, args).run()
}

async fn fetch_status_and_disposition(db: &TestDatabase, id: Uuid) -> (i32, i32) {
    sqlx::query_as(
        "SELECT recovery_status, operator_disposition FROM wh_dead_letters \
         WHERE dead_letter_id = $1",
    )
    .bind(id)
    .fetch_one(&mut db.connect().await)
    .await
    .unwrap()
}

pub async fn is_due(db: &TestDatabase, id: Uuid) -> bool {
    db.scalar(&format!(
        "SELECT EXISTS (SELECT FROM fetch_dead_letters_due(now(), 100) AS d \
         WHERE d.dead_letter_id = '{id}')"
    ))
    .await
}

async fn count_audit_records(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM whizbang_operator.audit")
        .await
}
