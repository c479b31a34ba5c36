//! A message must not run while an earlier one of its stream is still a dead letter.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{OUT_OF_ORDER, expect_done_item, expect_refused_item, replay_command};
use crate::support::change::change_because;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::message::Message;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Inserts dead letters for three consecutive events of a stream. The first has a different error
/// than the other two.
async fn insert_dead_lettered_stream(db: &TestDatabase) -> [Uuid; 3] {
    let mut letters = Vec::new();
    for message in Message::events::<3>() {
        message.send(db).await;
        let (reason, error) = match message.number {
            1 => (3, "System.Text.Json.JsonException: bad total"),
            _ => (2, "System.TimeoutException: no answer"),
        };
        let letter = Uuid::now_v7();
        let id = message.id;
        db.execute(&format!(
            "SELECT move_to_dead_letters('{letter}', 'wh_outbox', '{id}', {reason}, '{error}', \
             NULL, 'b1')"
        ))
        .await;
        letters.push(letter);
    }

    letters.try_into().unwrap()
}

async fn count_outbox_rows(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_outbox").await
}

fn change_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    change_because(db, args, "test")
}

#[suite::test(any_era)]
async fn a_locked_dead_letter_holds_back_those_that_were_named_before_it(db: TestDatabase) {
    let [first, second, third] = insert_dead_lettered_stream(&db)
        .await
        .map(|letter| letter.to_string());
    let mut service = db.connect().await;
    let lock =
        format!("BEGIN; SELECT FROM wh_dead_letters WHERE dead_letter_id = '{first}' FOR UPDATE");
    sqlx::raw_sql(sqlx::AssertSqlSafe(lock))
        .execute(&mut service)
        .await
        .unwrap();

    change_command(
        &db,
        &["replay", &third, &second, &first, "--lock-timeout", "100ms"],
    )
    .run()
    .expect_status(6);

    assert_eq!(count_outbox_rows(&db).await, 0);
}

#[suite::test(any_era)]
async fn a_head_is_not_promoted_without_a_follower_that_is_running(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let instance = db.insert(Row::live_instance()).await;
    let head = db.insert(Row::outbox().stream(stream).at("-3m")).await;
    let running = db
        .insert(
            Row::outbox()
                .stream(stream)
                .at("-2m")
                .leased_by(instance, "5m"),
        )
        .await;

    db.insert(Row::outbox().stream(stream).at("-1m")).await;

    let promote = [
        "promote",
        &head.to_string(),
        "--with-followers",
        "--generation",
        "g1",
    ];
    change_command(&db, &promote).run().expect_status(3);

    let left: Vec<Uuid> = db
        .scalar("SELECT ARRAY(SELECT message_id FROM wh_outbox ORDER BY created_at)")
        .await;
    assert_eq!(left, [head, running]);
}

#[suite::test(era(StandAlone))]
async fn a_former_position_is_not_used_ahead_of_a_requeued_message(db: TestDatabase) {
    let [first, second] = Message::events();
    first.send(&db).await;
    second.send(&db).await;

    let promote = |id: Uuid| {
        let args = [
            "promote",
            &id.to_string(),
            "--generation",
            "g1",
            "-o",
            "json",
        ];

        change_command(&db, &args).run().expect_status(0).json()["summary"]["operation_id"].clone()
    };
    let promotion = promote(second.id);
    promote(first.id);
    expect_done_item(&db, first.id, &[]);

    change_command(&db, &["undo", promotion.as_str().unwrap()])
        .run()
        .expect_status(6);
    expect_done_item(&db, second.id, &[]);

    let order: Vec<Uuid> = db
        .scalar("SELECT ARRAY(SELECT message_id FROM wh_outbox ORDER BY emission_position)")
        .await;
    assert_eq!(order, [first.id, second.id]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_undo_warns_if_a_later_message_could_run_first(db: TestDatabase) {
    let [first, second, third] = insert_dead_lettered_stream(&db)
        .await
        .map(|letter| letter.to_string());
    let operation = |args: &[&str]| {
        let report = change_command(&db, args)
            .args(["-o", "json"])
            .run()
            .expect_status(0)
            .json();

        report["summary"]["operation_id"]
            .as_str()
            .unwrap()
            .to_owned()
    };

    let undo = |operation: &str| {
        change_command(&db, &["undo", operation])
            .run()
            .expect_status(0)
            .stderr
    };

    let warnings = undo(&operation(&["dlq", "hold", &third]));
    assert!(warnings.contains(&second), "{warnings}");

    let earlier = operation(&["replay", &first]);
    let later = operation(&["replay", &second]);
    let warnings = undo(&earlier);
    assert!(warnings.contains(&later), "{warnings}");
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_filter_that_misses_the_first_event_replays_none(db: TestDatabase) {
    let [first, ..] = insert_dead_lettered_stream(&db).await;

    let output = change_command(&db, &["replay", "--verdict", "retry"])
        .run()
        .expect_status(6);
    assert_eq!(count_outbox_rows(&db).await, 0);
    let in_full = change_command(&db, &["replay", "--verdict", "retry", "--wide"]).run();
    in_full.assert_stdout_contains(&first.to_string());

    Screens::new().add(&output);

    change_command(&db, &["replay", "--verdict", "retry", OUT_OF_ORDER])
        .run()
        .expect_status(0);
    assert_eq!(count_outbox_rows(&db).await, 2);
}

#[suite::test(era(V0_4521))]
async fn show_promises_no_replay_that_an_earlier_hold_would_stop(db: TestDatabase) {
    let [first, second, _] = insert_dead_lettered_stream(&db).await;
    db.execute("UPDATE wh_dead_letters SET recovery_status = 2")
        .await;
    change_command(&db, &["dlq", "hold", &first.to_string()])
        .run()
        .expect_status(0);

    let show = Whizbang::new(&db).args(["dlq", "show", &second.to_string()]);
    let show = show.run().expect_status(0);
    show.assert_stdout_contains(&first.to_string());
    assert!(!show.stdout.contains("give it up"), "{show:?}");
    Screens::new().add(&show);
}

#[suite::test(era(V0_4521))]
async fn show_says_that_the_replay_of_a_held_stream_includes_the_holds(db: TestDatabase) {
    let [_, second, _] = insert_dead_lettered_stream(&db).await;
    let second = second.to_string();
    change_command(&db, &["dlq", "hold", &second])
        .run()
        .expect_status(0);

    let show = Whizbang::new(&db).args(["dlq", "show", &second]).run();
    show.assert_stderr_contains("--status on-hold --status undecided");
    show.assert_stderr_contains("preview its stream, including what is on hold");
}

#[suite::test(any_era)]
async fn a_whole_stream_is_replayed_in_any_order_and_in_chunks(db: TestDatabase) {
    let [first, second, third] = insert_dead_lettered_stream(&db).await;
    let report = replay_command(&db, &[third, first], &[])
        .run()
        .expect_status(3)
        .json();
    assert_eq!(report["data"][0]["code"], "out-of-order");
    assert!(
        report["data"][0]["message"]
            .as_str()
            .unwrap()
            .contains(&second.to_string())
    );

    replay_command(&db, &[third, second], &[])
        .run()
        .expect_status(0);

    insert_dead_lettered_stream(&db).await;
    replay_command(&db, &[], &["--all", "--chunk", "1"])
        .run()
        .expect_status(0);
    assert_eq!(count_outbox_rows(&db).await, 6);
}

#[suite::test(any_era)]
async fn a_dead_letter_that_was_given_up_holds_nothing_back(db: TestDatabase) {
    let [first, second, _] = insert_dead_lettered_stream(&db).await;
    expect_refused_item(&db, second, &[], "out-of-order");

    change_command(&db, &["dlq", "give-up", &first.to_string()])
        .run()
        .expect_status(0);
    expect_done_item(&db, second, &[]);
}

#[suite::test(any_era)]
async fn the_service_is_not_handed_a_later_message_alone(db: TestDatabase) {
    let [_, second, _] = insert_dead_lettered_stream(&db).await;
    change_command(&db, &["dlq", "hold", "--all"])
        .run()
        .expect_status(0);

    for verb in ["unhold", "retry-by-service"] {
        let report = change_command(&db, &["dlq", verb, &second.to_string(), "-o", "json"])
            .run()
            .expect_status(6)
            .json();
        assert_eq!(report["data"][0]["code"], "out-of-order", "{verb}");
    }

    // The scan would pass over the first one, whose reason has no retries.
    db.execute("UPDATE wh_dead_letters SET failure_reason = 2")
        .await;
    change_command(&db, &["dlq", "unhold", "--all", "--allow-lossy"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn projections_and_received_events_wait_too(db: TestDatabase) {
    for table in [WorkTable::Inbox, WorkTable::Perspective] {
        let mut letters = Vec::new();
        let events = Message::events::<2>();
        for event in &events {
            db.insert(event.stored_event()).await;
            let letter = table
                .dead_letter()
                .source(event.id)
                .event(event.id)
                .stream(event.stream);
            letters.push(db.insert(letter).await);
        }

        db.insert(Row::cursor(events[0].stream, None)).await;

        expect_refused_item(&db, letters[1], &[], "out-of-order");
        replay_command(&db, &letters, &[]).run().expect_status(0);
    }
}

#[suite::test(era(V0_1024))]
async fn a_preview_follows_a_stream_from_one_batch_to_the_next(db: TestDatabase) {
    let template = db.insert(DeadLetter::perspective()).await;
    db.execute(&format!(
        "INSERT INTO wh_event_store
           (event_id, stream_id, aggregate_id, aggregate_type, event_type, version)
         SELECT ('0190a000-0000-7000-8000-' || lpad(n::text, 12, '0'))::uuid, d.stream_id,
                d.stream_id, 'A', 'A', n
         FROM wh_dead_letters AS d, generate_series(1, 600) AS n;
         INSERT INTO wh_event_body (event_id, event_data, metadata)
         SELECT event_id, '{{}}', '{{}}' FROM wh_event_store;
         INSERT INTO wh_dead_letters
           (dead_letter_id, source_table, source_id, stream_id, message_type, perspective_name,
            envelope, failure_reason, attempts_when_dlq, generation)
         SELECT gen_random_uuid(), d.source_table, gen_random_uuid(), d.stream_id, d.message_type,
                d.perspective_name, d.envelope || jsonb_build_object('event_id', e.event_id),
                5, 10, 'b1'
         FROM wh_dead_letters AS d, wh_event_store AS e;
         DELETE FROM wh_dead_letters WHERE dead_letter_id = '{template}'"
    ))
    .await;

    let stream: Uuid = db
        .scalar("SELECT stream_id FROM wh_event_store LIMIT 1")
        .await;
    db.insert(Row::cursor(stream, None)).await;

    let summary = replay_command(&db, &[], &["--all", "--dry-run"])
        .run()
        .expect_status(0)
        .json()["summary"]
        .clone();
    assert_eq!(summary["matched"], 600);
    assert_eq!(summary["ready"], summary["judged"]);
}

#[suite::test(era(V0_1024))]
async fn an_item_that_the_server_refuses_keeps_its_followers_back(db: TestDatabase) {
    let [first, second, third] = insert_dead_lettered_stream(&db).await;
    db.execute("ALTER TABLE wh_outbox ADD CHECK (event_data #>> '{p,Number}' <> '2')")
        .await;

    let report = replay_command(&db, &[third, second, first], &[])
        .run()
        .expect_status(3)
        .json();
    let results: Vec<&Value> = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| &item["result"])
        .collect();
    assert_eq!(json!(results), json!(["skipped", "failed", "done"]));
    assert_eq!(report["data"][0]["code"], "out-of-order");
}
