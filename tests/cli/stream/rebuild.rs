//! `stream rebuild`. No worker of the tests rebuilds a stream, so they write its outcomes.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::cross_cutting::rerun::purge_stream;
use crate::support::change::{change, make_change, run_change};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, PERSPECTIVE, STORED_TYPE};
use crate::support::database::TestDatabase;
use crate::support::real_schema;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

async fn set_up(db: &TestDatabase) {
    db.execute(include_str!("../../fixtures/rebuilds.sql"))
        .await;
    db.execute(&format!(
        "INSERT INTO wh_message_associations
             (message_type, normalized_message_type, association_type, target_name, service_name)
         SELECT type, type, 'perspective', name, 'orders'
         FROM (VALUES ('{STORED_TYPE}', '{PERSPECTIVE}'), ('Shop.Other, Shop', 'Unrelated'))
             AS a (type, name)"
    ))
    .await;
    db.insert(Row::live_instance()).await;
}

struct Order {
    stream: Uuid,
    events: [Uuid; 2],
}

/// A stream whose projection has passed both its events, and has taken a snapshot.
async fn insert_order(db: &TestDatabase, age: &str) -> Order {
    let stream = Uuid::now_v7();
    let first = db.insert(Row::stored_event(stream, 1).at(age)).await;
    let last = db.insert(Row::stored_event(stream, 2).at(age)).await;
    let cursor = Row::cursor(stream, Some(last));
    db.insert(cursor.column("processed_at", time(age))).await;
    for projection in [PERSPECTIVE, "Unrelated"] {
        db.execute(&format!(
            "INSERT INTO wh_perspective_snapshots
             (stream_id, perspective_name, snapshot_event_id, snapshot_data, sequence_number)
         VALUES ('{stream}', '{projection}', gen_random_uuid(), '{{}}', 1)"
        ))
        .await;
    }
    let events = [first, last];
    Order { stream, events }
}

async fn count_snapshots(db: &TestDatabase, stream: Uuid) -> i64 {
    let count = "SELECT count(*) FROM wh_perspective_snapshots";
    db.scalar(&format!("{count} WHERE stream_id = '{stream}'"))
        .await
}

async fn fetch_queued(db: &TestDatabase) -> Vec<Uuid> {
    let queued = "SELECT stream_id FROM wh_multi_stream_run_streams WHERE outcome IS NULL";
    db.scalar(&format!("SELECT ARRAY({queued} ORDER BY 1)"))
        .await
}

async fn finish(db: &TestDatabase, stream: Uuid, error: Option<&str>) {
    let result = error.map_or("1, NULL".to_owned(), |error| format!("2, '{error}'"));
    db.execute(&format!(
        "UPDATE wh_multi_stream_run_streams SET (outcome, error, completed_at) = ({result}, now())
         WHERE stream_id = '{stream}' AND outcome IS NULL"
    ))
    .await;
}

fn rebuild(selection: impl std::fmt::Display) -> String {
    format!("stream rebuild {selection} --perspective {PERSPECTIVE}")
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn ids_from_the_log_become_one_run_of_their_streams(db: TestDatabase) {
    set_up(&db).await;
    let (a, b) = (
        insert_order(&db, "-1h").await,
        insert_order(&db, "-1h").await,
    );
    let healthy = insert_order(&db, "-1h").await;
    let ids = format!("{}\n{}\n{}\n", a.events[0], a.events[1], b.stream);

    let dry_run = change(&db, &rebuild("- --dry-run")).stdin(ids.clone());
    dry_run.run().expect_status(0);
    assert_eq!(fetch_queued(&db).await.len(), 0);
    assert_eq!(count_snapshots(&db, a.stream).await, 2);

    let mut screens = Screens::new();
    screens.add(&change(&db, &rebuild("-")).stdin(ids).run().expect_status(0));

    assert_eq!(fetch_queued(&db).await, [a.stream, b.stream]);
    assert_eq!(count_snapshots(&db, a.stream).await, 1);
    assert_eq!(count_snapshots(&db, healthy.stream).await, 2);
    let command: Value = db
        .scalar("SELECT jsonb_agg(payload::jsonb) FROM wh_multi_stream_runs")
        .await;
    assert_eq!(command[0]["PerspectiveName"], PERSPECTIVE);
    assert_eq!(command[1], json!(null));

    let again = run_change(&db, &rebuild(a.stream)).json();
    assert_eq!(again["data"][0]["code"], "already-handed-over");
    assert_ne!(change(&db, "undo").run().status, 0);
    assert_eq!(fetch_queued(&db).await.len(), 2);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_period_selects_the_streams_that_the_projection_has_handled(db: TestDatabase) {
    set_up(&db).await;
    insert_order(&db, "-5h").await;
    let during = insert_order(&db, "-2h").await;
    insert_order(&db, "-10m").await;
    let applied_late = insert_order(&db, "-5h").await;
    db.execute(&format!(
        "UPDATE wh_perspective_cursors SET processed_at = now() - interval '2 hours'
         WHERE stream_id = '{}'",
        applied_late.stream
    ))
    .await;

    make_change(&db, &rebuild("--since 3h --until 1h"));

    assert_eq!(
        fetch_queued(&db).await,
        [during.stream, applied_late.stream]
    );
    let misspelled = change(&db, "stream rebuild --since 3h --perspective Order").run();
    misspelled
        .expect_status(2)
        .assert_stderr_contains("OrderSummary and Unrelated");
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_stream_without_its_whole_history_keeps_its_snapshots(db: TestDatabase) {
    set_up(&db).await;
    let cases = [
        (
            "DELETE FROM wh_event_store WHERE event_id = 'EVENT'",
            "history-incomplete",
        ),
        (
            "DELETE FROM wh_event_body WHERE event_id = 'EVENT'",
            "history-incomplete",
        ),
        (
            "UPDATE wh_event_store SET flags = 8 WHERE event_id = 'EVENT'",
            "stream-ephemeral",
        ),
        (
            "UPDATE wh_stream_lifecycle SET state = 'Archived' WHERE stream_id = 'STREAM'",
            "stream-archived",
        ),
    ];
    for (loss, code) in cases {
        let Order { stream, events } = insert_order(&db, "-1h").await;
        db.execute(&format!(
            "INSERT INTO wh_stream_lifecycle
                 (stream_id, stream_type, last_version, first_appended_at, last_appended_bucket)
             VALUES ('{stream}', 'Order', 2, now(), now()) ON CONFLICT DO NOTHING"
        ))
        .await;
        let loss = loss.replace("EVENT", &events[0].to_string());
        db.execute(&loss.replace("STREAM", &stream.to_string()))
            .await;

        let report = run_change(&db, &rebuild(stream)).expect_status(6).json();
        assert_eq!(report["data"][0]["code"], code, "{loss}");
        assert_eq!(count_snapshots(&db, stream).await, 2);
    }
    let with_gap = insert_order(&db, "-1h").await.stream;
    db.insert(Row::stored_event(with_gap, 4)).await;
    purge_stream(&db, insert_order(&db, "-1h").await.stream).await;
    let whole = insert_order(&db, "-1h").await;

    run_change(&db, &rebuild("--since 2h")).expect_status(3);
    assert_eq!(fetch_queued(&db).await, [whole.stream]);
}

#[suite::test(era(V0_8901))]
async fn the_outcomes_say_which_streams_need_another_rebuild(db: TestDatabase) {
    set_up(&db).await;
    let mut streams = Vec::new();
    for _ in 0..3 {
        streams.push(insert_order(&db, "-1h").await.stream);
    }
    let operation = make_change(&db, &rebuild("--since 2h"));
    let mut screens = Screens::new();
    screens.add(&run(&db, &format!("operation show {operation} --outcomes")));

    db.insert(Row::stored_event(streams[1], 3)).await;
    finish(&db, streams[0], None).await;
    finish(&db, streams[1], None).await;
    finish(
        &db,
        streams[2],
        Some("TimeoutException: The stream is locked."),
    )
    .await;
    db.insert(Row::stored_event(streams[0], 3)).await;

    screens.add(&run(&db, &format!("operation watch {operation}")).expect_status(3));
    let report = run(&db, &format!("operation watch {operation} -o json")).json();
    let rows = report["data"].as_array().unwrap().iter();
    let outcomes = Vec::from_iter(rows.map(|row| row["outcome"].as_str().unwrap()));
    assert_eq!(outcomes, ["rebuilt", "disturbed", "failed"]);
    screens.add(&run(&db, "overview"));

    make_change(&db, &format!("stream rebuild {operation}"));
    assert_eq!(fetch_queued(&db).await, streams[1..]);
    run(&db, "check bulk-commands").expect_status(0);
}

#[suite::test(era(V0_8901))]
async fn following_repeats_the_rebuild_of_a_stream_that_got_an_event(db: TestDatabase) {
    set_up(&db).await;
    let quiet = insert_order(&db, "-1h").await.stream;
    let busy = insert_order(&db, "-1h").await.stream;
    let is_queued = "SELECT count(*) > 0 FROM wh_multi_stream_run_streams WHERE outcome IS NULL";

    let running = change(&db, &rebuild("--since 2h --follow"))
        .json_output()
        .spawn();
    db.wait_until(is_queued).await;
    db.insert(Row::stored_event(busy, 3)).await;
    finish(&db, quiet, None).await;
    finish(&db, busy, None).await;

    db.wait_until(is_queued).await;
    assert_eq!(fetch_queued(&db).await, [busy]);
    finish(&db, busy, None).await;
    assert_eq!(
        running.wait().expect_status(0).json()["summary"]["rebuilt"],
        2
    );
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_dead_letter_behind_its_cursor_leads_to_a_rebuild_and_is_then_closed(db: TestDatabase) {
    set_up(&db).await;
    let Order { stream, events } = insert_order(&db, "-1h").await;
    let letter = DeadLetter::perspective().stream(stream).event(events[0]);
    let letter = db.insert(letter.needs_decision()).await;
    let follow =
        |output: &Output| make_change(&db, &output.next_steps()[0].replace(" --follow", ""));

    let groups = run(&db, "dlq groups");
    assert!(
        groups.next_steps()[0].contains("stream rebuild"),
        "{groups:#?}"
    );
    let operation = follow(&run(&db, &format!("dlq show {letter}")));
    assert_eq!(fetch_queued(&db).await, [stream]);

    finish(&db, stream, None).await;
    follow(&run(&db, &format!("operation watch {operation}")).expect_status(0));
    run(&db, "dlq list --fail-if-found").expect_status(0);
}

#[suite::test(era(V0_8901))]
async fn a_rewind_without_a_search_path_has_its_two_remedies(db: TestDatabase) {
    let error = "Npgsql.PostgresException: 42P01: relation \"wh_event_store\" does not exist";
    let letter = db.insert(DeadLetter::perspective().error(error)).await;

    let shown = run(&db, &format!("dlq show {letter}"));

    shown.assert_stdout_contains("Add `Search Path`");
    shown.assert_stdout_contains("rebuild the stream");
}

#[suite::test(era(V0_8901))]
async fn an_approval_rule_covers_a_rebuild(db: TestDatabase) {
    set_up(&db).await;
    let order = insert_order(&db, "-1h").await;
    let rule = change(&db, "policy set rebuild --over 0").by_owner();
    rule.run().expect_status(0);

    change(&db, &rebuild(order.stream)).run().expect_status(5);

    assert_eq!(fetch_queued(&db).await.len(), 0);
    assert_eq!(count_snapshots(&db, order.stream).await, 2);
}

#[suite::test(era(V0_2603))]
async fn an_older_release_is_told_which_one_it_needs(db: TestDatabase) {
    if real_schema::skip_stand_alone_test() {
        return;
    }
    let refusal = change(&db, &rebuild("--since 1h")).run().expect_status(7);
    refusal.assert_stderr_contains("0.2620.0");
}
