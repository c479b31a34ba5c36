//! Every change that makes a message runnable applies the same safety checks.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::change::run_change;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, MESSAGE_TYPE, PERSPECTIVE};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const OUT_OF_ORDER: &str = "--allow-out-of-order";

/// Makes a change of one item, and returns the item.
#[track_caller]
pub fn expect_done(db: &TestDatabase, args: &[&str]) -> Value {
    run_change(db, args).expect_status(0).json()["data"][0].clone()
}

/// Expects a change of one item to be refused, and returns the code.
#[track_caller]
fn expect_refusal(db: &TestDatabase, args: &[&str]) -> Value {
    run_change(db, args).expect_status(6).json()["data"][0]["code"].clone()
}

/// Promotes a row, and returns the operation's id.
#[track_caller]
pub fn promote(db: &TestDatabase, id: Uuid) -> String {
    operation_id(run_change(
        db,
        &["promote", &id.to_string(), "--generation", "1"],
    ))
}

#[track_caller]
pub fn operation_id(output: Output) -> String {
    output.expect_status(0).json()["summary"]["operation_id"]
        .as_str()
        .unwrap()
        .to_owned()
}

pub async fn purge_stream(db: &TestDatabase, stream: Uuid) {
    mark_purged(db, stream, "*").await;
}

async fn mark_purged(db: &TestDatabase, stream: Uuid, projection: &str) {
    let marker = format!("VALUES ('{stream}', '{projection}')");
    db.execute(&format!(
        "INSERT INTO wh_stream_purge_markers (stream_id, perspective_name) {marker}"
    ))
    .await;
}

fn show(db: &TestDatabase, letter: &str) -> Output {
    Whizbang::new(db)
        .args(["dlq", "show", letter, "-o", "json"])
        .run()
        .expect_status(0)
}

/// Returns the replay outlook that `dlq show` reports.
fn fetch_outlook(db: &TestDatabase, letter: &str) -> String {
    show(db, letter).json()["data"][0]["replay"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// Exports all dead letters, and deletes them.
pub async fn export_and_delete(db: &TestDatabase, status: &[&str]) -> String {
    let exported = Whizbang::new(db).args(["dlq", "export"]).args(status).run();
    db.execute("DELETE FROM wh_dead_letters").await;
    exported.expect_status(0).stdout
}

pub fn import(db: &TestDatabase, lines: &str, flags: &[&str]) -> Output {
    let args = ["dlq", "import", "-", "--reason", "r", "--yes", "-o", "json"];
    Whizbang::new(db).args(args).args(flags).stdin(lines).run()
}

#[suite::test(era(StandAlone))]
async fn nothing_revives_a_message_of_a_purged_stream(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    db.insert(DeadLetter::outbox_since_0_2624().stream(stream))
        .await;

    let exported = export_and_delete(&db, &[]).await;
    db.insert(
        DeadLetter::outbox_since_0_2624()
            .stream(stream)
            .given_up()
            .at("-200d"),
    )
    .await;

    let deleted = operation_id(run_change(&db, &["dlq", "purge", "--older-than", "90d"]));
    let promoted = promote(&db, db.insert(Row::outbox().stream(stream)).await);
    let pending = db
        .insert(DeadLetter::outbox_since_0_2624().stream(stream))
        .await
        .to_string();
    let held = db
        .insert(DeadLetter::outbox_since_0_2624().stream(stream))
        .await
        .to_string();
    let hold = operation_id(run_change(&db, &["dlq", "hold", &held]));
    let parked = db.insert(Row::inbox().stream(stream)).await.to_string();
    let park = operation_id(run_change(&db, &["park", &parked, "--accept-deletion"]));
    purge_stream(&db, stream).await;

    let before = db.checksum_wh_tables().await;
    let revivals: [&[&str]; 8] = [
        &["replay", &pending],
        &["dlq", "retry-by-service", &pending],
        &["dlq", "unhold", &held],
        &["unpark", &parked],
        &["retry", &parked],
        &["undo", &promoted],
        &["undo", &hold],
        &["undo", &park],
    ];

    for words in revivals {
        assert_eq!(
            expect_refusal(&db, &[words, &["--again", OUT_OF_ORDER]].concat()),
            "stream-purged",
            "{words:?}"
        );
    }

    assert_eq!(
        expect_refusal(&db, &["dlq", "restore", &deleted]),
        "stream-purged"
    );

    for flags in [&[][..], &["--as-they-were"]] {
        assert_eq!(
            import(&db, &exported, flags).expect_status(6).json()["data"][0]["code"],
            "stream-purged"
        );
    }

    assert_eq!(db.checksum_wh_tables().await, before);
    screens.add_field(&show(&db, &pending), "/data/0/replay");

    expect_done(&db, &["dlq", "give-up", &pending]);
}

#[suite::test(era(StandAlone))]
async fn a_marker_for_one_projection_is_no_purge(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox_since_0_2624().stream(stream))
        .await
        .to_string();
    mark_purged(&db, stream, PERSPECTIVE).await;

    expect_done(&db, &["replay", &letter, OUT_OF_ORDER]);
}

#[suite::test(quick, era(StandAlone))]
async fn a_handled_event_needs_again(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;
    db.execute(&format!(
        "INSERT INTO wh_receptor_handled VALUES ('{event}')"
    ))
    .await;

    let letter = db
        .insert(DeadLetter::inbox().source(event).stream(stream).reason(5))
        .await
        .to_string();
    let exported = export_and_delete(&db, &[]).await;

    let refused = import(&db, &exported, &["--as-they-were"]).expect_status(6);
    assert_eq!(refused.json()["data"][0]["code"], "already-handled");

    import(&db, &exported, &[]).expect_status(0);
    assert_eq!(expect_refusal(&db, &["replay", &letter]), "already-handled");
    assert_eq!(
        expect_refusal(&db, &["dlq", "unhold", &letter]),
        "already-handled"
    );
    assert!(fetch_outlook(&db, &letter).contains("--again"));

    expect_done(&db, &["replay", &letter, "--again"]);
}

#[suite::test(era(StandAlone))]
async fn an_event_that_was_never_handled_needs_no_flag(db: TestDatabase) {
    // The dead letter was recovered before and has no work row, which usually means that it has
    // run.
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let letter = DeadLetter::inbox().source(event).stream(stream).reason(5);
    let letter = db
        .insert(letter.column("last_recovery_at", "2026-01-01T00:00:00Z"))
        .await
        .to_string();

    db.execute("UPDATE wh_receptor_handled_coverage SET covers_from = now() + interval '1 day'")
        .await;
    assert_eq!(expect_refusal(&db, &["replay", &letter]), "ran-since");

    db.execute("UPDATE wh_receptor_handled_coverage SET covers_from = now() - interval '1 day'")
        .await;
    expect_done(&db, &["replay", &letter]);
}

fn keyed_event(stream: Uuid, version: i32, key: &str) -> Row {
    Row::stored_event(stream, version)
        .column("supersede_key", key)
        .column("event_type", MESSAGE_TYPE)
}

#[suite::test(quick, era(StandAlone))]
async fn a_superseded_event_needs_a_flag(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let row = || {
        Row::inbox()
            .stream(stream)
            .column("is_event", true)
            .metadata(json!({"sk": "price"}))
    };
    let first = db.insert(row()).await;
    let second = db.insert(row()).await;
    let promote_second = promote(&db, second);
    let promote_first = promote(&db, first);

    db.insert(keyed_event(stream, 1, "stock")).await;
    expect_done(&db, &["undo", &promote_first]);
    db.insert(keyed_event(stream, 2, "price")).await;
    assert_eq!(
        expect_refusal(&db, &["undo", &promote_second]),
        "superseded"
    );
    assert_eq!(
        expect_refusal(&db, &["replay", &second.to_string()]),
        "superseded"
    );

    expect_done(&db, &["undo", &promote_second, OUT_OF_ORDER]);
}

#[suite::test(era(StandAlone))]
async fn a_superseded_event_may_return_ahead_of_its_successor(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let mut events = Vec::new();
    for (version, at) in [(1, "-2m"), (2, "-1m")] {
        let event = db.insert(keyed_event(stream, version, "price")).await;
        events.push(
            db.insert(
                Row::outbox()
                    .id(event)
                    .stream(stream)
                    .column("is_event", true)
                    .at(at),
            )
            .await,
        );
    }

    let promoted = promote(&db, events[0]);
    // The service's recovery would append it to the stream.
    assert_eq!(
        expect_refusal(&db, &["dlq", "unhold", &events[0].to_string()]),
        "superseded"
    );

    expect_done(&db, &["undo", &promoted]);
}

async fn set_lifecycle(db: &TestDatabase, stream: Uuid, state: &str, sealed_at: &str) {
    db.execute(&format!(
        "INSERT INTO wh_stream_lifecycle (stream_id, stream_type, last_version, state, sealed_at,
                                          first_appended_at, last_appended_bucket)
         VALUES ('{stream}', 'Order', 0, '{state}', {sealed_at}, now(), now())"
    ))
    .await;
}

fn event_letter(stream: Uuid, is_event: bool) -> Row {
    let envelope = json!({
        "event_data": {"p": {}},
        "metadata": {},
        "envelope_type": "E",
        "is_event": is_event,
        "flags": 0,
        "scope": null,
        "priority": 150,
    });
    DeadLetter::outbox()
        .stream(stream)
        .column("envelope", envelope)
}

#[suite::test(era(StandAlone))]
async fn an_event_of_a_sealed_stream_is_refused(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    set_lifecycle(&db, stream, "Sealed", "now()").await;

    let event = db.insert(event_letter(stream, true)).await.to_string();
    let command = db.insert(event_letter(stream, false)).await.to_string();

    assert_eq!(
        expect_refusal(&db, &["replay", &event, OUT_OF_ORDER]),
        "stream-sealed"
    );
    assert_eq!(
        expect_refusal(&db, &["dlq", "retry-by-service", &event]),
        "stream-sealed"
    );
    screens.add_field(&show(&db, &event), "/data/0/replay");

    expect_done(&db, &["replay", &command, OUT_OF_ORDER]);
}

#[suite::test(era(StandAlone))]
async fn an_event_of_an_archived_stream_waits_for_its_restore(db: TestDatabase) {
    let stream = Uuid::now_v7();
    set_lifecycle(&db, stream, "Archived", "NULL").await;
    let letter = db
        .insert(event_letter(stream, true).reason(27).needs_decision())
        .await
        .to_string();
    let replay = ["replay", &letter, OUT_OF_ORDER];
    assert_eq!(expect_refusal(&db, &replay), "stream-archived");

    let request = format!("VALUES ('{stream}', 'Restoring', now(), now())");
    db.execute(&format!(
        "INSERT INTO wh_archive_restore_requests {request}"
    ))
    .await;
    assert_eq!(expect_refusal(&db, &replay), "awaits-restore");

    db.execute(
        "UPDATE wh_archive_restore_requests SET state = 'Failed', error = 'version_conflict'",
    )
    .await;
    assert_eq!(expect_refusal(&db, &replay), "restore-failed");
    assert!(fetch_outlook(&db, &letter).contains("version_conflict"));

    db.execute("UPDATE wh_archive_restore_requests SET state = 'Restored'")
        .await;
    db.execute("UPDATE wh_stream_lifecycle SET state = 'Active'")
        .await;
    expect_done(&db, &replay);
}

#[suite::test(era(StandAlone))]
async fn an_item_without_its_events_body_is_refused(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(event))
        .await
        .to_string();
    db.execute("DELETE FROM wh_event_body").await;

    assert_eq!(
        expect_refusal(&db, &["replay", &letter, OUT_OF_ORDER]),
        "event-body-missing"
    );
}

#[suite::test(era(StandAlone))]
async fn lateness_is_judged_by_version(db: TestDatabase) {
    for (own_version, cursor_version, status) in [(2, 1, 0), (1, 2, 6)] {
        // Order the ids opposite to the versions.
        let stream = Uuid::now_v7();
        let mut ids = [Uuid::now_v7(), Uuid::now_v7()];
        if own_version < cursor_version {
            ids.reverse();
        }

        let [own, cursor] = ids;
        db.insert(Row::stored_event(stream, own_version).id(own))
            .await;
        db.insert(Row::stored_event(stream, cursor_version).id(cursor))
            .await;
        db.insert(Row::cursor(stream, Some(cursor))).await;

        let letter = db
            .insert(DeadLetter::perspective().stream(stream).event(own))
            .await;
        run_change(&db, &["replay", &letter.to_string()]).expect_status(status);
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn undoing_a_promote_needs_a_flag_once_its_followers_have_run(db: TestDatabase) {
    // These messages are commands, so the event store has no evidence of their order.
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-3m")).await;
    let follower = db.insert(Row::outbox().stream(stream).at("-2m")).await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;
    expect_done(&db, &["undo", &promote(&db, head), "--allow-unknown-order"]);

    let promoted = promote(&db, head);
    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id = '{follower}'"
    ))
    .await;
    assert_eq!(expect_refusal(&db, &["undo", &promoted]), "out-of-order");
    assert_eq!(
        expect_refusal(&db, &["replay", &head.to_string()]),
        "out-of-order"
    );
    assert_eq!(
        expect_refusal(&db, &["dlq", "unhold", &head.to_string()]),
        "out-of-order"
    );

    expect_done(&db, &["undo", &promoted, OUT_OF_ORDER]);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn undoing_the_promote_of_a_late_item_flags_the_rewind(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let first = db.insert(Row::stored_event(stream, 1)).await;
    let second = db.insert(Row::stored_event(stream, 2)).await;
    let promoted = promote(
        &db,
        db.insert(Row::perspective_event().stream(stream).event(first))
            .await,
    );
    db.insert(Row::cursor(stream, Some(second))).await;
    assert_eq!(expect_refusal(&db, &["undo", &promoted]), "out-of-order");

    expect_done(&db, &["undo", &promoted, OUT_OF_ORDER]);
    let trigger_sql =
        "SELECT rewind_trigger_event_id FROM wh_perspective_cursors WHERE status & 32 > 0";
    assert_eq!(db.scalar::<Uuid>(trigger_sql).await, first);
}

#[suite::test(each_era(V0_962, V0_1024))]
async fn a_replay_that_finds_no_gap_needs_a_flag(db: TestDatabase) {
    assert!(db.era() < Era::V0_2603, "later eras break ties by id");

    let stream = Uuid::now_v7();
    let mut events = Vec::new();
    for version in 1..=3 {
        events.push(db.insert(Row::stored_event(stream, version)).await);
    }

    for (event, at) in [
        (events[0], "2026-01-01T00:00:00.000001Z"),
        (events[2], "2026-01-01T00:00:00.000002Z"),
    ] {
        db.insert(
            Row::outbox()
                .id(event)
                .stream(stream)
                .column("is_event", true)
                .at(at),
        )
        .await;
    }

    let letter = db
        .insert(DeadLetter::outbox().source(events[1]).stream(stream))
        .await
        .to_string();

    assert_eq!(expect_refusal(&db, &["replay", &letter]), "out-of-order");
    assert_eq!(
        expect_done(&db, &["replay", &letter, OUT_OF_ORDER])["after"]["placed"],
        "tail"
    );
}

#[suite::test(era(StandAlone))]
async fn an_inbox_row_past_the_cap_is_parked_only_with_a_reset(db: TestDatabase) {
    let at_cap = db.insert(Row::inbox().attempts(10)).await.to_string();
    let past_cap = db.insert(Row::inbox().attempts(11)).await.to_string();

    expect_done(&db, &["park", &at_cap, "--accept-deletion"]);
    assert_eq!(
        expect_refusal(&db, &["park", &past_cap, "--accept-deletion"]),
        "past-cap"
    );
    assert_eq!(
        expect_refusal(&db, &["park", &past_cap, "--until", "+2h"]),
        "past-cap"
    );

    expect_done(
        &db,
        &["park", &past_cap, "--accept-deletion", "--reset-attempts"],
    );
    db.execute("SELECT perform_maintenance()").await;
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM wh_inbox_state WHERE scheduled_for > '9000-01-01'")
            .await,
        2
    );
}
