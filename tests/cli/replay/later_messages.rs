//! How a replay finds out whether later messages of the stream have already run.

use uuid::Uuid;

use super::placement::ascending_ids;
use super::{OUT_OF_ORDER, expect_done_item, expect_refused, expect_refused_item, replay_command};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Inserts a dead-lettered outbox event with version 1 of `stream`. Returns the dead letter's id.
async fn insert_dead_lettered_event(db: &TestDatabase, id: Uuid, stream: Uuid) -> Uuid {
    db.insert(Row::stored_event(stream, 1).id(id)).await;
    db.insert(DeadLetter::outbox().source(id).stream(stream))
        .await
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_later_version_that_no_longer_waits_ran(db: TestDatabase) {
    let mut screens = Screens::new();
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    let letter = insert_dead_lettered_event(&db, first, stream).await;
    db.insert(Row::stored_event(stream, 2).id(second)).await;

    let output = expect_refused(&db, letter, &[], "out-of-order");
    screens.add_field(&output, "/data/0/message");

    assert_eq!(
        expect_done_item(&db, letter, &[OUT_OF_ORDER])["after"]["later_ran"],
        "yes"
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn later_versions_that_wait_or_are_dead_did_not_run(db: TestDatabase) {
    let [first, second, third] = ascending_ids();
    let stream = Uuid::now_v7();
    let letter = insert_dead_lettered_event(&db, first, stream).await;
    db.insert(Row::stored_event(stream, 2).id(second)).await;
    db.insert(Row::outbox().id(second).stream(stream)).await;
    db.insert(Row::stored_event(stream, 3).id(third)).await;
    db.insert(DeadLetter::outbox().source(third).stream(stream))
        .await;

    assert_eq!(
        expect_done_item(&db, letter, &["--allow-lossy"])["after"]["later_ran"],
        "no"
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_later_row_that_is_leased_runs_now(db: TestDatabase) {
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    let letter = insert_dead_lettered_event(&db, first, stream).await;
    let instance = db.insert(Row::live_instance()).await;
    db.insert(Row::stored_event(stream, 2).id(second)).await;

    db.insert(
        Row::outbox()
            .id(second)
            .stream(stream)
            .leased_by(instance, "5m"),
    )
    .await;

    expect_refused_item(&db, letter, &["--allow-lossy"], "out-of-order");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_later_row_of_a_vanished_instance_may_have_run(db: TestDatabase) {
    let mut screens = Screens::new();
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    let letter = insert_dead_lettered_event(&db, first, stream).await;
    let instance = db.insert(Row::gone_instance()).await;
    db.insert(Row::stored_event(stream, 2).id(second)).await;

    db.insert(
        Row::outbox()
            .id(second)
            .stream(stream)
            .leased_by(instance, "5m"),
    )
    .await;

    let output = expect_refused(&db, letter, &["--allow-lossy"], "order-unknown");
    screens.add_field(&output, "/data/0/message");

    // A projection's cursor still shows whether later events have run.
    let [first, second, before] = ascending_ids();
    let stream = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(first)).await;
    db.insert(Row::cursor(stream, None)).await;

    let later = Row::perspective_event()
        .stream(stream)
        .event(second.max(before));
    db.insert(later.leased_by(instance, "5m")).await;

    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(first))
        .await;
    assert_eq!(
        expect_done_item(&db, letter, &[])["after"]["later_ran"],
        "no"
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_stream_that_carries_more_than_events_leaves_it_unknown(db: TestDatabase) {
    let mut screens = Screens::new();
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    let letter = insert_dead_lettered_event(&db, first, stream).await;

    // A recovered row is not flagged as an event, but the event store has it.
    db.insert(Row::stored_event(stream, 2).id(second)).await;
    db.insert(
        Row::outbox()
            .id(second)
            .stream(stream)
            .column("is_event", false),
    )
    .await;

    let dry_run = replay_command(&db, &[letter], &["--allow-lossy", "--dry-run"])
        .run()
        .expect_status(0);
    assert!(!dry_run.stderr.contains(OUT_OF_ORDER), "{}", dry_run.stderr);

    db.insert(Row::outbox().stream(stream).column("is_event", false))
        .await;

    let output = expect_refused(&db, letter, &["--allow-lossy"], "order-unknown");
    screens.add_field(&output, "/data/0/message");
}

#[suite::test(quick, any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn without_evidence_it_is_unknown_and_a_person_is_asked(db: TestDatabase) {
    let letter = db.insert(DeadLetter::outbox()).await;
    let item = expect_refused_item(&db, letter, &[], "order-unknown");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains("--allow-unknown-order"),
        "{item}"
    );

    // A dry run lists the flag and exits 0.
    let dry_run = replay_command(&db, &[letter], &["--dry-run"])
        .run()
        .expect_status(0);
    dry_run.assert_stderr_contains("--allow-unknown-order");

    // On a terminal, confirming the prompt replaces the flag.
    let args = [
        "replay",
        &letter.to_string(),
        "--reason",
        "the cause is mended",
    ];
    let mut terminal = Whizbang::new(&db).args(args).spawn_on_terminal();
    terminal.expect("may run after newer messages");
    terminal.expect("Continue?");
    terminal.send("y\r");

    let output = terminal.finish();
    assert_eq!(output.status, 0, "{}", output.stdout);

    // The same holds for a filter.
    db.insert(DeadLetter::outbox().destination("elsewhere"))
        .await;
    let args = [
        "replay",
        "--destination",
        "elsewhere",
        "--reason",
        "the cause is mended",
    ];
    let mut terminal = Whizbang::new(&db).args(args).spawn_on_terminal();
    terminal.expect("may run after newer messages");
    terminal.expect("Continue?");
    terminal.send("y\r");
    let output = terminal.finish();
    assert_eq!(output.status, 0, "{}", output.stdout);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_cursor_past_the_event_rewinds(db: TestDatabase) {
    let mut screens = Screens::new();
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(first)).await;
    db.insert(Row::stored_event(stream, 2).id(second)).await;
    db.insert(Row::cursor(stream, Some(second))).await;

    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(first))
        .await;

    let output = expect_refused(&db, letter, &[], "out-of-order");
    screens.add_field(&output, "/data/0/warnings");

    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_cursor_before_the_event_needs_no_flag(db: TestDatabase) {
    let [first, second] = ascending_ids();
    let stream = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(first)).await;
    db.insert(Row::stored_event(stream, 2).id(second)).await;
    db.insert(Row::cursor(stream, Some(first))).await;

    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(second))
        .await;

    expect_done_item(&db, letter, &[]);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_lone_inbox_or_streamless_row_needs_no_order_flag(db: TestDatabase) {
    db.insert(Row::unrelated_stored_event()).await;
    let mut letters = vec![(DeadLetter::outbox_without_stream(), "no-order")];
    if db.era() < Era::V0_2624 {
        // An import has yet to be stored, so later events could have overtaken it.
        letters.extend([
            (DeadLetter::inbox(), "no-order"),
            (DeadLetter::broker(), "no"),
        ]);
    }

    for (letter, later_ran) in letters {
        let letter = db.insert(letter).await;
        assert_eq!(
            expect_done_item(&db, letter, &[])["after"]["later_ran"],
            later_ran
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_import_that_may_be_an_event_is_guarded_while_the_inbox_is_empty(db: TestDatabase) {
    let [earlier, message, later] = ascending_ids();
    let (stream, name) = (Uuid::now_v7(), "Shop.Rare, Shop");
    db.insert(Row::stored_event(stream, 2).id(later)).await;
    let import = DeadLetter::broker().source(message).stream(stream);
    let import = db.insert(import.message_type(name)).await;
    db.insert(Row::live_instance()).await;
    let preview = |letter| replay_command(&db, &[letter], &["--dry-run"]).run();
    let is_in_order = |letter| !preview(letter).stdout.contains("Newer messages");

    preview(import).assert_stdout_contains("Newer messages of its stream may have run");

    // The service would have stored an event at its first claim.
    let claimed = DeadLetter::inbox().source(earlier).stream(stream);
    let claimed = db.insert(claimed.message_type(name)).await;
    assert!(is_in_order(claimed));

    let command = Row::inbox().message_type(name).column("is_event", false);
    db.insert(command).await;
    assert!(is_in_order(import));
    db.execute("DELETE FROM wh_inbox").await;

    // The only event of the type is older than those that are sampled.
    let sibling = Row::stored_event(stream, 1).column("event_type", name);
    db.insert(sibling).await;
    db.execute(&format!(
        "INSERT INTO wh_event_store
         SELECT (jsonb_populate_record(e, jsonb_build_object(
             'event_id', id, 'stream_id', id, 'aggregate_id', id, 'commit_sequence', 100 + n))).*
         FROM wh_event_store AS e, generate_series(1, 5000) AS n,
              LATERAL (SELECT 'f' || lpad(n::text, 31, '0')) AS new (id)
         WHERE e.event_id = '{later}'"
    ))
    .await;
    preview(import).assert_stdout_contains("Newer messages of its stream have already run");
}
