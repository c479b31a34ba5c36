//! A park holds its stream in whatever form the release needs, and every screen shows it alike.

use serde_json::Value;
use uuid::Uuid;

use crate::support::change::{change, make_change, run_change};
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable::{self, Inbox, Outbox, Perspective};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::housekeeping::advance_clock;
use crate::support::living_service::LivingService;
use crate::support::message::{Message, MessageKind, descending_id};
use crate::support::real_schema;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::upgrade::upgrade_sql;
use crate::support::worker::Worker;

fn read(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn list(db: &TestDatabase, line: &str) -> Vec<Value> {
    let report = read(db, &format!("{line} -o json")).expect_status(0).json();
    report["data"].as_array().unwrap().clone()
}

async fn fetch_rows(db: &TestDatabase) -> Value {
    let rows = "SELECT jsonb_agg(whole ORDER BY whole ->> 'message_id') FROM (
                    SELECT to_jsonb(w) FROM wh_outbox AS w
                    UNION ALL SELECT to_jsonb(w) FROM wh_inbox_state AS w
                ) AS queued (whole)";
    db.scalar(rows).await
}

fn row_in(table: WorkTable, stream: Uuid) -> Row {
    table.row().stream(stream).column("is_event", false)
}

/// Inserts `head` and its followers into a new stream.
async fn insert_stream(
    db: &TestDatabase,
    table: WorkTable,
    head: fn(Row) -> Row,
    length: usize,
) -> (Uuid, Vec<Uuid>) {
    let stream = Uuid::now_v7();
    let mut ids = vec![db.insert(head(row_in(table, stream))).await];
    for _ in 1..length {
        ids.push(db.insert(row_in(table, stream)).await);
    }
    (stream, ids)
}

fn untried(row: Row) -> Row {
    row
}

fn backing_off(row: Row) -> Row {
    row.attempts(1).failed("timeout").scheduled_in("1m")
}

fn timer(row: Row) -> Row {
    row.scheduled_in("72h")
}

#[suite::test(quick, era(V0_8901))]
async fn a_parked_message_holds_its_stream_against_new_ones(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;

    for table in [Outbox, Inbox] {
        for park in ["park --accept-deletion", "park --until +2h"] {
            let (stream, mut ids) = insert_stream(&db, table, untried, 2).await;
            make_change(&db, &format!("{park} {}", ids[0]));
            ids.push(db.insert(row_in(table, stream)).await);

            service.work().await;
            assert!(service.ran.is_empty(), "{table:?}, {park}");

            make_change(&db, &format!("unpark {}", ids[0]));
            service.work().await;
            assert_eq!(std::mem::take(&mut service.ran), ids, "{table:?}, {park}");
        }
    }
}

#[suite::test(era(V0_8901))]
async fn unpark_and_undo_restore_every_column(db: TestDatabase) {
    // The service notes a crash without setting the failed bit.
    let crashed = |row: Row| row.attempts(1).reason(6).error("Attempt 1 ended");
    let mut heads = Vec::new();
    for table in [Outbox, Inbox] {
        for head in [untried, backing_off, timer, crashed] {
            heads.push(insert_stream(&db, table, head, 2).await.1[0].to_string());
        }
    }
    let heads = heads.join(" ");
    let before = fetch_rows(&db).await;

    for park in ["park", "park --until +96h"] {
        let operation = make_change(&db, &format!("{park} {heads} --accept-deletion"));
        make_change(&db, &format!("undo {operation}"));
        assert_eq!(fetch_rows(&db).await, before, "undo of {park}");

        make_change(&db, &format!("{park} {heads} --accept-deletion"));
        make_change(&db, &format!("unpark {heads}"));
        assert_eq!(fetch_rows(&db).await, before, "unpark after {park}");
    }
}

#[suite::test(era(V0_8901))]
async fn a_parked_message_is_neither_a_failure_nor_due_in_a_distant_year(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let (stream, ids) = insert_stream(&db, Outbox, untried, 2).await;
    let operation = make_change(&db, &format!("park {}", ids[0]));

    let shown = list(&db, &format!("message show {}", ids[0]));
    assert_eq!(shown[0]["work_rows"][0]["scheduled_for"], "infinity");
    assert_eq!(list(&db, "stream blocked")[0]["why"], "parked");
    assert_eq!(list(&db, "poison histogram").len(), 0);
    for line in [
        "overview".to_owned(),
        "backlog".to_owned(),
        "stream blocked".to_owned(),
        "poison list --min-attempts 0".to_owned(),
        format!("stream blocked {stream}"),
        format!("stream show {stream}"),
        format!("message show {}", ids[0]),
        format!("audit show {operation}"),
    ] {
        let report = read(&db, &format!("{line} -o json")).expect_status(0);
        assert!(!report.stdout.contains("9999-01"), "{}", report.stdout);
        let report = report.json()["data"].to_string();
        assert!(!report.contains(r#""stored","failed""#), "{report}");
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_timed_park_is_no_failure_after_its_end(db: TestDatabase) {
    let (_, ids) = insert_stream(&db, Outbox, untried, 1).await;
    make_change(&db, &format!("park {} --until +2m", ids[0]));
    assert_eq!(list(&db, "poison histogram").len(), 0);

    advance_clock(&db, "3 minutes").await;
    assert_eq!(list(&db, "poison histogram").len(), 0);

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(Outbox).await, ids);
    worker.fail(Outbox, ids[0], "timeout").await;
    assert_eq!(list(&db, "poison histogram").len(), 1);
}

#[suite::test(era(V0_8901))]
async fn a_timer_blocks_nothing_and_is_left_alone(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let (stream, ids) = insert_stream(&db, Outbox, timer, 3).await;
    let before = fetch_rows(&db).await;

    assert_eq!(list(&db, "stream blocked").len(), 0);
    run_change(&db, "stream set-aside").expect_status(0);
    assert_eq!(fetch_rows(&db).await, before);

    // A park that ends before the timer mustn't hold the stream until the timer is due.
    let park = change(&db, &format!("park {} --until +1h", ids[0]));
    screens.add_stderr(&park.run().expect_status(0));
    service.work().await;
    assert_eq!(service.ran, ids[1..]);
    read(&db, "check lost-parks").expect_status(0);

    let failing = db.insert(backing_off(row_in(Outbox, stream))).await;
    let later_timer = db.insert(timer(row_in(Outbox, stream))).await;
    assert_eq!(list(&db, "stream blocked")[0]["followers"], 0);
    make_change(
        &db,
        &format!("promote {failing} --with-followers --generation g"),
    );
    let dead = "SELECT array_agg(source_id) FROM wh_dead_letters";
    assert_eq!(db.scalar::<Vec<Uuid>>(dead).await, [failing]);
    screens.add(&read(&db, &format!("stream blocked {later_timer}")));
}

#[suite::test(era(V0_8901))]
async fn an_unparked_timer_is_not_said_to_block(db: TestDatabase) {
    let (stream, _) = insert_stream(&db, Outbox, timer, 3).await;
    make_change(&db, &format!("stream park {stream}"));

    let unpark = change(&db, &format!("stream unpark {stream}"));
    Screens::new().add_stderr(&unpark.run().expect_status(0));
}

#[suite::test(era(V0_8901))]
async fn a_park_warns_of_the_messages_that_arrive_later(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut service = LivingService::start(&db).await;
    let (stream, ids) = insert_stream(&db, Outbox, untried, 2).await;
    let park = change(&db, &format!("park {} --until +2h", ids[0]));
    screens.add_stderr(&park.run().expect_status(0));
    screens.add(&read(&db, &format!("stream blocked {stream}")));

    for _ in 0..200 {
        db.insert(row_in(Outbox, stream)).await;
    }
    let (healthy, _) = insert_stream(&db, Outbox, untried, 1).await;
    service.send_heartbeats().await;
    screens.add(&read(&db, &format!("stream blocked {healthy}")));
}

#[suite::test(era(V0_8901))]
async fn unparking_a_repaired_park_without_a_record_names_the_way_out(db: TestDatabase) {
    let (_, ids) = insert_stream(&db, Outbox, untried, 1).await;
    db.execute("UPDATE wh_outbox SET scheduled_for = 'infinity'")
        .await;
    make_change(&db, &format!("park {}", ids[0]));

    let unpark = change(&db, &format!("unpark {}", ids[0]));
    Screens::new().add_stderr(&unpark.run().expect_status(0));
    make_change(&db, &format!("unpark {} --include-postponed", ids[0]));

    let mut service = LivingService::start(&db).await;
    service.work().await;
    assert_eq!(service.ran, ids);
}

#[suite::test(era(V0_4521))]
async fn a_tick_is_listed_once_it_holds_a_message(db: TestDatabase) {
    let tick = |row: Row| timer(row).message_type("SagaCompletionWatchdogTickEvent, Sagas");
    let _worker = Worker::start(&db).await;
    insert_stream(&db, Outbox, tick, 1).await;
    let (stream, ids) = insert_stream(&db, Outbox, tick, 2).await;

    let listed = list(&db, "stream blocked");
    assert_eq!(listed.len(), 1);
    assert_eq!(listed[0]["message_id"], ids[0].to_string());

    let remedies = &list(&db, &format!("stream blocked {stream}"))[0]["remedies"];
    assert!(!remedies.to_string().contains("whizbang promote"));
}

#[suite::test(era(V0_8901))]
async fn a_failed_inbox_row_holds_only_its_kind(db: TestDatabase) {
    let mut screens = Screens::new();
    let _worker = Worker::start(&db).await;
    let (stream, ids) = insert_stream(&db, Inbox, backing_off, 3).await;
    db.insert(Row::inbox().stream(stream).unstored()).await;
    // The service takes an all-zero stream for none.
    db.insert(backing_off(row_in(Inbox, Uuid::nil()))).await;
    db.insert(row_in(Inbox, Uuid::nil())).await;

    let listed = list(&db, "stream blocked");
    assert_eq!(listed.len(), 1);
    assert_eq!(listed[0]["followers"], 2);
    screens.add(&read(&db, &format!("stream blocked {stream}")));
    screens.add(&change(&db, &format!("park {}", ids[0])).run());

    make_change(
        &db,
        &format!("promote {} --with-followers --generation g", ids[0]),
    );
    let dead = "SELECT array_agg(source_id ORDER BY source_id) FROM wh_dead_letters";
    assert_eq!(db.scalar::<Vec<Uuid>>(dead).await, ids);
}

#[suite::test(era(V0_8901))]
async fn projection_items_wait_in_the_order_of_their_versions(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let mut items = Vec::new();
    for version in 1..=3 {
        let event = Row::stored_event(stream, version).id(descending_id(stream, version));
        let item = Row::perspective_event()
            .stream(stream)
            .event(db.insert(event).await)
            .column("stream_version", version);
        let item = if version == 1 {
            backing_off(item)
        } else {
            item
        };
        items.push(db.insert(item).await);
    }
    assert_eq!(list(&db, "stream blocked")[0]["followers"], 2);

    make_change(&db, &format!("park {}", items[0]));
    let mut worker = Worker::start(&db).await;
    assert!(worker.claim_without_fetch(Perspective).await.is_empty());
}

#[suite::test(era(V0_8901))]
async fn the_followers_of_a_park_stop_no_queue(db: TestDatabase) {
    let mut service = LivingService::start(&db).await;
    let stream = Uuid::now_v7();
    let call = Vec::from_iter((1..=30).map(|it| Message::new(MessageKind::Command, stream, it)));
    Message::send_together(&db, &call).await;
    let (_, commands) = insert_stream(&db, Inbox, untried, 401).await;

    let heads = format!("{} {}", call[0].id, commands[0]);
    make_change(&db, &format!("park {heads} --until +2h"));

    let due = "SELECT (SELECT count(*) FROM wh_outbox WHERE scheduled_for IS NULL)
                    + (SELECT count(*) FROM wh_inbox_state WHERE scheduled_for IS NULL)";
    assert_eq!(db.scalar::<i64>(due).await, 0);
    let listed = list(&db, "stream blocked");
    let mut followers = Vec::from_iter(listed.iter().map(|it| it["followers"].as_i64()));
    followers.sort();
    assert_eq!(followers, [Some(29), Some(400)]);
    assert_eq!(list(&db, "poison histogram").len(), 0);

    make_change(&db, &format!("unpark {heads}"));
    service.work().await;
    for expected in [Vec::from_iter(call.iter().map(|it| it.id)), commands] {
        let ran = service.ran.iter().filter(|id| expected.contains(id));
        assert!(ran.eq(&expected));
    }
}

#[suite::test(era(V0_4521))]
async fn the_overview_blames_a_park_for_the_wait_of_its_store_call(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let call = Message::events::<3>();
    Message::send_together(&db, &call).await;
    db.execute("UPDATE wh_outbox SET created_at = now() - interval '11 minutes'")
        .await;
    make_change(&db, &format!("park {}", call[0].id));

    assert_eq!(list(&db, "stream blocked")[0]["followers"], 2);
    read(&db, "overview").assert_stdout_contains("blocked by another message");
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_park_that_a_late_failure_has_replaced_needs_attention(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let (_, ids) = insert_stream(&db, Outbox, untried, 1).await;
    worker.claim(Outbox).await;
    make_change(&db, &format!("park {} --steal", ids[0]));
    read(&db, "check lost-parks").expect_status(0);

    db.execute(
        "UPDATE wh_outbox SET status = 32769, error = 'timeout', scheduled_for = now() + '1m'",
    )
    .await;
    screens.add(&read(&db, "check lost-parks").expect_status(1));

    make_change(&db, &format!("park {}", ids[0]));
    read(&db, "check lost-parks").expect_status(0);
    make_change(&db, &format!("unpark {}", ids[0]));
    read(&db, "check lost-parks").expect_status(0);
}

#[suite::test(era(V0_4521))]
async fn a_park_that_an_upgrade_has_weakened_is_reported_and_repaired(db: TestDatabase) {
    // The upgrade is written for our own schemas.
    if real_schema::skip_stand_alone_test() {
        return;
    }
    let mut screens = Screens::new();
    let (stream, weakened) = insert_stream(&db, Outbox, untried, 2).await;
    let (_, surviving) = insert_stream(&db, Outbox, untried, 2).await;
    make_change(&db, &format!("park {} {}", weakened[0], surviving[0]));
    make_change(&db, &format!("park {} --until 9999-01-01", surviving[0]));

    let doctor = read(&db, "doctor").stdout;
    assert!(doctor.contains(&weakened[0].to_string()), "{doctor}");
    assert!(!doctor.contains(&surviving[0].to_string()), "{doctor}");

    db.execute(&upgrade_sql(&db, Era::V0_8901).await).await;
    db.execute("UPDATE wh_outbox SET emission_position = extract(epoch FROM created_at) * 1000000")
        .await;
    screens.add(&read(&db, "check lost-parks").expect_status(1));
    screens.add(&read(&db, &format!("stream blocked {stream}")));

    make_change(&db, &format!("park {}", weakened[0]));
    read(&db, "check lost-parks").expect_status(0);
    let holding = "SELECT count(*) FROM wh_outbox
                   WHERE status & 32768 > 0 AND scheduled_for BETWEEN '9000-01-01' AND '9999-12-31'";
    assert_eq!(db.scalar::<i64>(holding).await, 2);
}

#[suite::test(era(V0_8901))]
async fn a_message_that_the_service_has_stopped_is_no_lost_park(db: TestDatabase) {
    let schedule = db.insert(Row::schedule(1)).await;
    let occurrence = Row::outbox().occurrence_of(schedule, 1);
    db.insert(occurrence.failed("timeout").scheduled_in("infinity"))
        .await;

    read(&db, "check lost-parks").expect_status(0);
}

#[suite::test(era(V0_8901))]
async fn a_stream_that_was_parked_as_a_whole_is_unparked_as_a_whole(db: TestDatabase) {
    let (whole, _) = insert_stream(&db, Outbox, untried, 3).await;
    make_change(&db, &format!("stream park {whole}"));
    let (partly, ids) = insert_stream(&db, Outbox, untried, 3).await;
    make_change(&db, &format!("park {}", ids[0]));
    make_change(&db, &format!("park {}", ids[1]));

    read(&db, &format!("stream blocked {whole}"))
        .assert_stderr_contains(&format!("whizbang stream unpark {whole}"));
    read(&db, &format!("stream blocked {partly}"))
        .assert_stderr_contains(&format!("whizbang unpark {}", ids[0]));
}

#[suite::test(era(V0_8901))]
async fn the_followers_stay_if_their_head_cannot_be_promoted(db: TestDatabase) {
    let mut screens = Screens::new();
    let (_, ids) = insert_stream(&db, Outbox, untried, 3).await;
    make_change(&db, &format!("park {} --actor maria", ids[0]));
    let promote = format!("promote {} --with-followers --give-up --chunk 1", ids[0]);

    let before = db.checksum_wh_tables().await;
    screens.add(&run_change(&db, &promote).expect_status(6));
    assert_eq!(db.checksum_wh_tables().await, before);

    make_change(&db, &format!("{promote} --include-postponed"));
    let promoted: i64 = db.scalar("SELECT count(*) FROM wh_dead_letters").await;
    assert_eq!(promoted, 3);
}

#[suite::test(era(V0_8901))]
async fn a_park_that_has_ended_needs_no_unpark(db: TestDatabase) {
    let (stream, ids) = insert_stream(&db, Outbox, untried, 2).await;
    make_change(&db, &format!("park {} --until +2s", ids[0]));
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;

    let screen = read(&db, &format!("stream blocked {stream}"));
    assert!(
        !screen.stderr.contains("whizbang unpark"),
        "{}",
        screen.stderr
    );
}
