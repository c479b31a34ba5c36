//! What 0.8901 does to dead letters, and where its messages wait outside the queues.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{NOTHING, Scene};
use crate::support::data::{DeadLetter, GENERATION, STORED_TYPE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::housekeeping::deploy;
use crate::support::living_service::LivingService;
use crate::support::message::Message;
use crate::support::row::Row;

impl Scene {
    /// Emits an event of the scene's stream, and returns its id.
    async fn emit(&self, id: Uuid, envelope: Value) -> Uuid {
        let call = json!([{
            "MessageId": id,
            "StreamId": self.stream,
            "MessageType": STORED_TYPE,
            "Envelope": envelope,
            "IsEvent": true,
        }]);
        let store = format!("SELECT store_outbox_messages('{call}', NULL, NULL, now(), 10000)");
        self.db.execute(&store).await;
        id
    }

    /// Evaluates an expression on a dead letter.
    async fn describe(&self, letter: Uuid, expression: &str) -> String {
        let sql = format!(
            "SELECT ({expression})::text FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
        );
        self.db.scalar(&sql).await
    }

    async fn fetch_only_letter(&self) -> Uuid {
        let only = "SELECT (SELECT dead_letter_id FROM wh_dead_letters)";
        self.db.scalar(only).await
    }

    async fn hold_through_library(&self, letter: Uuid) {
        let hold = format!("SELECT mark_dead_letter_held_by_operator('{letter}')");
        self.db.execute(&hold).await;
    }
}

fn letter_of_cohort() -> Row {
    DeadLetter::outbox().column("error_fingerprint", "0123456789abcdef")
}

#[suite::test(quick, era(V0_8901))]
async fn a_cohort_release_ends_the_librarys_hold_but_not_ours(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let ours = scene.db.insert(letter_of_cohort().on_hold()).await;
    let theirs = scene.db.insert(letter_of_cohort()).await;
    scene.hold_through_library(theirs).await;
    assert_eq!(scene.fetch_status_and_disposition(theirs).await, (2, 0));

    deploy(&scene.db, GENERATION).await;

    assert_eq!(scene.fetch_status_and_disposition(ours).await, (2, 2));
    assert_eq!(scene.fetch_status_and_disposition(theirs).await, (0, 0));
    assert_eq!(scene.describe(theirs, "held_by_operator").await, "true");
}

#[suite::test(quick, era(V0_8901))]
async fn a_recovery_closes_older_letters_unless_the_library_holds_them(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let message = Uuid::now_v7();
    let letter = |age| DeadLetter::outbox_since_0_2624().source(message).at(age);
    let ours = scene.db.insert(letter("-3h").on_hold()).await;
    let theirs = scene.db.insert(letter("-2h")).await;
    scene.hold_through_library(theirs).await;
    let newest = scene.db.insert(letter("-1h")).await;

    assert_eq!(scene.recover(newest).await, Ok(true));
    assert_eq!(scene.fetch_status_and_disposition(ours).await, (2, 2));
    scene.worker.claim(WorkTable::Outbox).await;
    assert!(scene.worker.complete(WorkTable::Outbox, message).await);

    assert_eq!(scene.fetch_status_and_disposition(ours).await, (3, 0));
    assert_eq!(scene.fetch_status_and_disposition(theirs).await, (2, 0));
    let note = scene.describe(ours, "operator_notes").await;
    assert!(note.starts_with(&format!("superseded: dead letter {newest}")));
}

#[suite::test(quick, era(V0_8901))]
async fn giving_up_a_cohort_takes_our_holds_too(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let held = scene.db.insert(letter_of_cohort().on_hold()).await;
    let pending = scene.db.insert(letter_of_cohort()).await;

    let give_up = "SELECT wh_give_up_held_dead_letter_cohort('0123456789abcdef', 'obsolete')";
    assert_eq!(scene.db.scalar::<i32>(give_up).await, 1);

    assert_eq!(scene.fetch_status_and_disposition(held).await, (4, 3));
    assert_eq!(scene.describe(held, "operator_actor IS NULL").await, "true");
    assert_eq!(scene.fetch_status_and_disposition(pending).await, (0, 0));
}

#[suite::test(quick, era(V0_8901))]
async fn a_recovery_gives_up_an_outbox_message_without_a_uuid_v7(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let v4 = scene.db.scalar("SELECT gen_random_uuid()").await;
    let letter = scene.db.insert(DeadLetter::outbox().source(v4)).await;

    assert_eq!(scene.recover(letter).await, Ok(false));

    assert_eq!(scene.fetch_status_and_disposition(letter).await, (4, 0));
    let note = scene.describe(letter, "operator_notes").await;
    assert!(note.starts_with("recovery cannot re-enter this message"));
}

#[suite::test(quick, era(V0_8901))]
async fn a_second_refusal_by_an_archive_is_counted_on_the_first_letter(db: TestDatabase) {
    let scene = Scene::new(db).await;
    scene.emit(Uuid::now_v7(), json!({"p": {}})).await;
    let archive = "UPDATE wh_stream_lifecycle SET state = 'Archived';
                   INSERT INTO wh_stream_type_policies (stream_type, append_to_archived)
                   SELECT stream_type, 'AutoRestore' FROM wh_stream_lifecycle";
    scene.db.execute(archive).await;
    scene.emit(Uuid::now_v7(), json!({"p": {}})).await;
    let letter = scene.fetch_only_letter().await;

    let release = "UPDATE wh_dead_letters SET recovery_status = 0, operator_disposition = 0";
    scene.db.execute(release).await;
    scene.recover(letter).await.unwrap();

    assert_eq!(scene.fetch_only_letter().await, letter);
    assert_eq!(scene.fetch_status_and_disposition(letter).await, (2, 2));
    let facts = "failure_reason, failure_count, last_failed_at IS NULL, operator_notes IS NULL";
    assert_eq!(scene.describe(letter, facts).await, "(27,2,f,t)");
}

#[suite::test(quick, era(V0_8901))]
async fn an_event_whose_derived_id_is_taken_is_refused_each_time(db: TestDatabase) {
    let scene = Scene::new(db).await;
    let id = scene.emit(Uuid::now_v7(), json!({"p": {}, "dfp": 1})).await;
    scene.db.execute("DELETE FROM wh_outbox").await;

    scene.emit(id, json!({"p": {}, "dfp": 2})).await;
    let letter = scene.fetch_only_letter().await;
    assert_eq!(
        scene.describe(letter, "failure_reason, generation").await,
        "(34,whizbang/derived-id-collision)"
    );
    let error = scene.describe(letter, "error_text").await;
    assert!(error.starts_with(&format!("Derived id {id} is already stored")));

    scene.recover(letter).await.unwrap();
    assert_eq!(scene.count_rows(WorkTable::Outbox).await, 0);
}

#[suite::test(quick, era(V0_8901))]
async fn a_recovery_replaces_the_row_that_an_archives_refusal_has_left(db: TestDatabase) {
    let mut scene = Scene::new(db).await;
    let refused = Row::inbox().failed("archived").reason(26).processed("-1m");
    let message = scene.add(refused).await;
    let letter = DeadLetter::inbox().source(message).reason(26);
    let letter = scene.db.insert(letter).await;

    assert_eq!(scene.worker.recover_due(1).await, [(letter, true)]);
    assert_eq!(scene.claim(WorkTable::Inbox).await, [1]);
}

#[suite::test(quick, era(V0_8901))]
async fn messages_leave_the_inbox_to_wait_for_a_lock_and_return_as_they_were(db: TestDatabase) {
    const LOCK: &str = "'whizbang.capability', '', 'whizbang.external', 3::smallint";
    const INBOX: &str = "SELECT jsonb_agg(to_jsonb(i) || to_jsonb(s) ORDER BY message_id)
                         FROM wh_inbox AS i JOIN wh_inbox_state AS s USING (message_id)";

    let mut scene = Scene::with_rows(db, WorkTable::Inbox, 2).await;
    let instance = scene.worker.instance();
    let before: Value = scene.db.scalar(INBOX).await;
    scene.claim(WorkTable::Inbox).await;

    // The second message needs no lock, and only follows its stream.
    for (id, lock) in scene.rows.iter().zip([LOCK, "NULL, NULL, NULL, NULL"]) {
        let park = format!("SELECT wh_lock_park_inbox_message('{id}', {lock}, '{instance}')");
        scene.db.execute(&park).await;
    }

    assert_eq!(scene.count_rows(WorkTable::Inbox).await, 0);
    let waiters = format!(
        "parked_message_id FROM wh_lock_waiters
         WHERE waiter_kind = 1 AND stream_id = '{}' AND lock_key = 'whizbang.external'
           AND deadline = 'infinity' AND parked_message ->> 'message_type' IS NOT NULL
         ORDER BY request_seq",
        scene.stream
    );
    assert_eq!(scene.select(&waiters).await, [1, 2]);
    let redispatch = "message_id FROM wh_lock_redispatch_parked(10)";
    assert_eq!(scene.select(redispatch).await, NOTHING);

    let token = format!("wh_lock_hold_acquire({LOCK}, '{instance}')");
    let release = format!("SELECT wh_lock_release_token({token}, 'released', 'ben')");
    assert!(scene.db.scalar::<bool>(&release).await);
    assert_eq!(scene.select(redispatch).await, [1, 2]);
    assert_eq!(scene.db.scalar::<Value>(INBOX).await, before);
}

#[suite::test(quick, era(V0_8901))]
async fn a_read_only_service_leases_its_outbox_and_sends_nothing(db: TestDatabase) {
    let request = |mode: &str| {
        format!(
            "SELECT wh_request_operating_mode('{mode}', gen_random_uuid(), 'move', 'ben', NULL)"
        )
    };
    let [event] = Message::events();
    event.send(&db).await;
    db.execute(&request("ReadOnly")).await;
    let mut service = LivingService::start(&db).await;

    service.work().await;
    let held = "SELECT count(*) FROM wh_outbox WHERE lease_expiry > now() AND error IS NULL";
    assert_eq!(db.scalar::<i64>(held).await, 1);
    let state = "SELECT concat_ws(' ', mode, reason, actor) FROM wh_operating_state";
    assert_eq!(db.scalar::<String>(state).await, "ReadOnly move ben");

    db.execute(&request("Normal")).await;
    service.work().await;
    assert_eq!(service.ran, [event.id]);
    let history = "SELECT array_agg(from_mode || '>' || to_mode ORDER BY id)
                   FROM wh_operating_state_history";
    assert_eq!(
        db.scalar::<Vec<String>>(history).await,
        ["Normal>ReadOnly", "ReadOnly>Normal"]
    );
}
