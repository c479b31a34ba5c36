//! The main commands work for a service that sets neither a tenant nor a user, and whose rows
//! therefore have JSON null as their scope.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{first_row, run};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::{GENERATION, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::message::{Message, MessageKind};
use crate::support::row::Row;
use crate::support::worker::Worker;

fn message(kind: MessageKind) -> Message {
    Message {
        has_tenant: false,
        ..Message::new(kind, Uuid::now_v7(), 1)
    }
}

async fn fetch_row(db: &TestDatabase, table: WorkTable) -> Value {
    let sql = format!(
        "SELECT to_jsonb(w) || jsonb_build_object('scope', scope::text) FROM {} AS w",
        table.name()
    );
    db.scalar(&sql).await
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_goes_through_every_main_command(db: TestDatabase) {
    let sent = message(MessageKind::Event);
    let received = message(MessageKind::Event);
    sent.send(&db).await;
    db.insert(received.inbox_row()).await;

    for (table, message) in [(WorkTable::Outbox, sent), (WorkTable::Inbox, received)] {
        let id = message.id;
        let original = fetch_row(&db, table).await;

        run_change(&db, &format!("park {id} --until +1h")).expect_status(0);
        let lane = first_row(&db, &format!("stream blocked {id}"));
        assert_eq!(lane["message_id"], json!(id));
        run_change(&db, "undo").expect_status(0);

        let promote = run_change(&db, &format!("promote {id} --generation g1")).expect_status(0);
        assert_eq!(first_row(&db, "dlq list")["message_id"], json!(id));
        run(&db, &format!("dlq show {id}")).expect_status(0);

        run_change(&db, &format!("replay {id}")).expect_status(0);
        let identity = message.fetch_identity(&db, table.name()).await;
        assert_eq!(identity, Some(message.identity()));

        run_change(&db, "undo").expect_status(0);
        let promote = &promote.json()["summary"]["operation_id"];
        run_change(&db, &format!("undo {}", promote.as_str().unwrap())).expect_status(0);
        assert_eq!(fetch_row(&db, table).await, original);
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_that_the_service_dead_lettered_is_replayed_and_edited(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    let event = message(MessageKind::Event);
    let command = message(MessageKind::Command);
    for message in [&event, &command] {
        message.send(&db).await;
        let error = Some("System.TimeoutException: no answer");
        worker
            .dead_letter(WorkTable::Outbox, message.id, error)
            .await;
    }

    run_change(&db, &format!("replay {}", event.id)).expect_status(0);
    let edit = format!(
        "dlq edit {} --body - --allow-out-of-order --reason r --yes",
        command.id
    );
    let edit = Whizbang::new(&db).args(edit.split(' '));
    edit.stdin(r#"{"Number": 2}"#).run().expect_status(0);

    let numbers =
        "SELECT array_agg(event_data #>> '{p,Number}' ORDER BY event_data #>> '{p,Number}')
                   FROM wh_outbox WHERE scope ->> 't' IS NULL";
    assert_eq!(db.scalar::<Vec<String>>(numbers).await, ["1", "2"]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn other_harmless_values_pass_the_result_check(db: TestDatabase) {
    for (column, value) in [
        ("scope", "NULL"),
        ("scope", "'null'"),
        ("scope", "'{}'"),
        ("metadata", "'null'"),
        ("priority", "0"),
        ("envelope_type", "NULL"),
        ("destination", "NULL"),
    ] {
        let id = db.insert(Row::outbox().stream(Uuid::nil())).await;
        db.execute(&format!(
            "UPDATE wh_outbox SET {column} = {value} WHERE message_id = '{id}';
             SELECT move_to_dead_letters(gen_random_uuid(), 'wh_outbox', '{id}', 5, 'timeout', NULL,
                                         '{GENERATION}')"
        ))
        .await;

        let replay = run_change(&db, &format!("replay {id}"));
        assert_eq!(replay.status, 0, "{column} = {value}: {replay:?}");
    }
}
