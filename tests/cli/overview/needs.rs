//! The problems that `overview` reports as needing attention.

use serde_json::Value;
use uuid::Uuid;

use super::{first_json_record, json_output, run_overview};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

/// The sentence of a check, without its performance data.
fn status_text(output: &str) -> &str {
    output.split('|').next().unwrap()
}

#[suite::test(quick, any_era)]
async fn the_overview_begins_with_what_needs_attention(db: TestDatabase) {
    let mut screens = Screens::new();

    screens.add_field(&json_output(&db, "overview"), "/data/0/verdict");
    screens.add(&run_overview(&db));

    db.insert(Row::live_instance()).await;
    screens.add(&run_overview(&db));

    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-2m").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;

    for _ in 0..2 {
        db.insert(Row::outbox().failed("boom").scheduled_in("5m"))
            .await;
    }

    screens.add_field(&json_output(&db, "overview"), "/data/0/verdict");

    screens.add(&run_overview(&db));

    let output = Whizbang::new(&db).run_on_terminal().expect_status(0);
    assert!(
        output.stdout.lines().all(|line| line.chars().count() <= 80),
        "{}",
        output.stdout
    );
    screens.add(&output);
}

/// The name and state of each check that is not OK.
fn failing_checks(rows: &Value) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let rows = rows
        .as_array()
        .unwrap()
        .iter()
        .filter(|row| row["state"] != "ok");
    let mut failing_checks: Vec<_> = rows
        .map(|row| (text(&row["check"]), text(&row["state"])))
        .collect();
    failing_checks.sort();
    failing_checks
}

#[suite::test(any_era)]
async fn overview_watch_metrics_and_check_agree(db: TestDatabase) {
    db.insert(Row::live_instance().column("last_heartbeat_at", time("1h")))
        .await;
    db.insert(Row::outbox().at("-2h").parked()).await;
    db.insert(Row::outbox().at("-2h")).await;
    db.insert(Row::inbox().failed("boom").attempts(12).scheduled_in("5m"))
        .await;
    db.insert(DeadLetter::outbox().needs_decision()).await;

    let run = |args: &[&str]| Whizbang::new(&db).args(args).run();
    let checked = failing_checks(&run(&["check", "-o", "json"]).json()["data"]);
    let found: Vec<&str> = checked.iter().map(|(check, _)| check.as_str()).collect();
    assert_eq!(
        found,
        ["blocked-streams", "dead-letters", "oldest", "poison"]
    );
    assert_eq!(
        failing_checks(&first_json_record(&db, "overview")["needs"]),
        checked
    );

    let sample = run(&["watch", "--samples", "1", "-o", "json"]).json();
    assert_eq!(failing_checks(&sample["data"][0]["needs"]), checked);

    let metrics = run(&["metrics"]).expect_status(0).stdout;
    for line in metrics
        .lines()
        .filter(|line| line.starts_with("whizbang_check_state{"))
    {
        let check = line
            .split("check=\"")
            .nth(1)
            .unwrap()
            .split('"')
            .next()
            .unwrap();

        let state = checked
            .iter()
            .find(|(name, _)| name == check)
            .map_or("ok", |(_, state)| state);
        let state = ["ok", "warning", "critical", "unknown"]
            .iter()
            .position(|name| *name == state)
            .unwrap();
        assert!(line.ends_with(&format!(" {state}")), "{line}");
    }
}

#[suite::test(each_era)]
async fn automatic_recoveries_need_no_operator(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_4521]);
    db.insert(Row::live_instance()).await;

    // The service retries a throttled message.
    db.insert(DeadLetter::outbox().reason(8)).await;
    screens.add(&run_overview(&db));

    // The service doesn't retry an unreadable message, but holds it.
    db.insert(DeadLetter::outbox().reason(3)).await;
    screens.add(&run_overview(&db));

    let check = Whizbang::new(&db)
        .args(["check", "dead-letters"])
        .run()
        .expect_status(1);
    screens.add_part(&check, "status line", status_text(&check.stdout));
}

#[suite::test(any_era)]
async fn an_unreadable_table_is_named_and_the_rest_is_shown(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;
    let (role, url) = db.create_role().await;
    let letters = db.era().dead_letter_schema();
    db.execute(&format!(
        "GRANT USAGE ON SCHEMA {SCHEMA}, {letters} TO {role};
         GRANT SELECT ON ALL TABLES IN SCHEMA {SCHEMA} TO {role};
         GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} TO {role};
         REVOKE SELECT ON {letters}.wh_dead_letters FROM {role}"
    ))
    .await;

    let output = Whizbang::new(&db)
        .args(["overview", "--database-url", &url])
        .run()
        .expect_status(9);

    // PostgreSQL's own error text follows the name of the check.
    let lines: Vec<&str> = output.stdout.lines().collect();
    let unknown = lines
        .iter()
        .position(|line| line.starts_with('?'))
        .expect(&output.stdout);
    screens.add_part(
        &output,
        "stdout up to the error",
        lines[..=unknown].join("\n"),
    );
    assert!(lines[unknown + 1].contains("wh_dead_letters"), "{output:?}");
}

#[suite::test]
fn without_a_database_it_explains_setup_and_offers_the_demo() {
    let mut screens = Screens::new();
    // A port at which nothing listens, whatever runs on this machine.
    for args in [&[][..], &["overview"]] {
        let program = Whizbang::without_database().env("PGPORT", "1").args(args);
        screens.add(&program.run().expect_status(8));
    }
}

#[suite::test]
async fn an_abandoned_operation_is_flagged_for_resuming() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    let id = Uuid::now_v7();
    let insert_operation = |id: Uuid, ago: &str| {
        format!(
            "SET session_replication_role = replica;
             INSERT INTO whizbang_operator.operations (operation_id, action, service, state, actor,
               os_user, host, reason,
                 tool_version, era, started_at, matched, done, pending, chunks)
             VALUES ('{id}', 'replay', 'orders_svc', 'running', 'ada', 'ada', 'here', 'test', '1',
               'E', now() - interval '{ago}',
                 9, 4, 5, 1)"
        )
    };

    // An operation this recent may still be running, so it is not flagged.
    db.execute(&insert_operation(Uuid::now_v7(), "2s")).await;
    screens.add(&run_overview(&db));

    db.execute(&insert_operation(id, "10m")).await;
    let abandoned = run_overview(&db);
    let resume = format!("whizbang operation resume {id}");
    assert!(
        abandoned.stdout.contains(&resume) && abandoned.stdout.contains("10m"),
        "{}",
        abandoned.stdout
    );
    screens.add(&abandoned);

    // A process working on the operation holds this lock.
    let mut working = db.connect().await;
    let lock_sql = "SELECT pg_advisory_lock_shared(hashtext('whizbang_operator.operation'), \
                    hashtext($1::uuid::text))::text";
    sqlx::query(lock_sql)
        .bind(id)
        .execute(&mut working)
        .await
        .unwrap();

    screens.add(&run_overview(&db));
}

#[suite::test]
async fn a_starving_inbox_is_urgent_and_check_agrees() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;

    let hog = db
        .insert(Row::inbox().column("stream_id", Value::Null).at("-9m"))
        .await;
    db.execute("UPDATE wh_inbox SET priority = 50; UPDATE wh_inbox_state SET priority = 50")
        .await;

    let output = run_overview(&db);
    screens.add(&output);
    assert!(
        output.stdout.contains(&format!("promote {hog}")) && !output.stderr.contains("promote")
    );

    let check = Whizbang::new(&db)
        .args(["check", "oldest"])
        .run()
        .expect_status(1);
    screens.add_part(&check, "status line", status_text(&check.stdout));
}
