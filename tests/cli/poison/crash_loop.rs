//! A message that crashes the service, and instances that are dead but still registered.

use uuid::Uuid;

use super::list_ids;
use crate::support::change::change;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

/// An instance that was killed. The service still counts it as alive.
async fn insert_killed(db: &TestDatabase) -> Uuid {
    let instance = Row::live_instance().column("connection_mode", "direct");
    db.insert(instance.column("last_heartbeat_at", time("1h")))
        .await
}

async fn insert_running(db: &TestDatabase, attempts: i32, holder: Uuid) -> Uuid {
    let row = Row::inbox().at("-2m").attempts(attempts);
    db.insert(row.leased_by(holder, "5m")).await
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn the_message_is_named_after_its_second_crash(db: TestDatabase) {
    let first = insert_killed(&db).await;
    let killer = insert_running(&db, 2, first).await;
    run(&db, "check crash-loop").expect_status(0);
    assert_eq!(list_ids(&db, &[]), [""; 0]);

    let second = insert_killed(&db).await;
    insert_running(&db, 1, second).await;

    let mut screens = Screens::new();
    screens.add(&run(&db, "overview"));
    screens.add(&run(&db, "check crash-loop").expect_status(2));
    screens.add(&run(&db, "poison list"));
    screens.add(
        &change(&db, &format!("promote {killer}"))
            .run()
            .expect_status(6),
    );
    assert_eq!(list_ids(&db, &[]), [killer.to_string()]);

    let promote = change(&db, &format!("promote {killer} --steal"));
    promote.run().expect_status(0);
    run(&db, "check crash-loop").expect_status(0);
}

#[suite::test(era(V0_8901))]
async fn messages_that_ran_in_the_same_crashes_are_all_suspects(db: TestDatabase) {
    insert_killed(&db).await;
    let holder = insert_killed(&db).await;
    for _ in 0..2 {
        insert_running(&db, 2, holder).await;
    }

    run(&db, "overview").assert_stdout_contains("ne of 2 messages may be crashing");
    assert_eq!(list_ids(&db, &[]).len(), 2);
}

#[suite::test(era(V0_8901))]
async fn the_event_that_has_just_left_the_inbox_is_named_too(db: TestDatabase) {
    insert_killed(&db).await;
    let holder = insert_killed(&db).await;
    let stream = Uuid::now_v7();
    let mut events = Vec::new();
    for version in 1..=3 {
        let event = db.insert(Row::stored_event(stream, version)).await;
        db.insert(Row::deduplication(event, 1)).await;
        events.push(event);
    }
    let waiting = Row::inbox().id(events[2]).stream(stream).at("-2m");
    db.insert(waiting.attempts(2).leased_by(holder, "5m")).await;

    for line in ["overview", "poison list"] {
        let output = run(&db, line);
        let text = output.stdout + &output.stderr;
        assert!(text.contains(&format!("event {},", events[1])), "{text}");
    }
}

#[suite::test(era(V0_8901))]
async fn a_service_whose_only_instance_was_killed_needs_attention(db: TestDatabase) {
    insert_killed(&db).await;
    run(&db, "check instances").expect_status(2);
    Screens::new().add(&run(&db, "overview"));

    db.insert(Row::live_instance()).await;
    run(&db, "check instances").expect_status(0);
}

#[suite::test(era(V0_8901))]
async fn dead_instances_are_reported_once_and_are_not_called_slow(db: TestDatabase) {
    let killed = Row::live_instance()
        .column("connection_mode", "direct")
        .column("started_at", time("-1h"));
    db.insert(killed.column("last_heartbeat_at", time("-1s")))
        .await;
    db.insert(Row::outbox().at("-20m")).await;

    let overview = run(&db, "overview");
    overview.assert_stdout_contains("because probably no instance is running");
    assert_eq!(overview.stderr, "");
}

#[suite::test(era(V0_8901))]
async fn a_terminal_shortens_the_id_of_a_suspect_everywhere(db: TestDatabase) {
    insert_killed(&db).await;
    let holder = insert_killed(&db).await;
    let id = insert_running(&db, 2, holder).await.to_string();

    for line in ["overview", "poison list"] {
        let screen = Whizbang::new(&db).args(line.split(' ')).run_on_terminal();
        screen.assert_stdout_contains(&format!("OrderPlaced {} may be", &id[28..]));
        assert!(!screen.stdout.contains(&id), "{}", screen.stdout);
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn nobody_is_blamed_for_restarts_or_for_earlier_crashes(db: TestDatabase) {
    let stopped = insert_killed(&db).await;
    insert_killed(&db).await;
    insert_running(&db, 3, stopped).await;
    db.execute("UPDATE wh_service_instances SET lifecycle_phase = 'Stopped'")
        .await;
    run(&db, "check crash-loop").expect_status(0);
    run(&db, "check instances").expect_status(2);

    db.execute(
        "UPDATE wh_service_instances
         SET lifecycle_phase = 'Running', last_heartbeat_at = now() - interval '20 minutes'",
    )
    .await;
    run(&db, "check crash-loop").expect_status(0);
}
