//! Problems of the service itself: every command that diagnoses must name them, and a healthy
//! service stays OK.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

async fn running_service() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(Row::live_instance()).await;
    db
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

fn fetch_rows(db: &TestDatabase, args: &[&str]) -> Vec<Value> {
    run(db, &[args, &["-o", "json"]].concat()).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

fn fetch_lane(db: &TestDatabase, stream: Uuid) -> Value {
    fetch_rows(db, &["stream", "blocked", &stream.to_string()]).remove(0)
}

#[track_caller]
fn assert_ok(db: &TestDatabase, check: &str) {
    run(db, &["check", check]).expect_status(0);
    let needs = fetch_rows(db, &["overview"]).remove(0)["needs"].clone();
    assert!(
        !needs
            .as_array()
            .unwrap()
            .iter()
            .any(|need| need["check"] == check),
        "{needs}"
    );
}

/// Asserts that each command reports the problem with `evidence` in its text. `state` is the exit
/// code of the check.
#[track_caller]
fn assert_reported(db: &TestDatabase, check: &str, state: i32, stream: Uuid, evidence: &str) {
    assert!(
        run(db, &["check", check])
            .expect_status(state)
            .stdout
            .contains(evidence)
    );

    let needs = fetch_rows(db, &["overview"]).remove(0)["needs"].clone();
    let need = needs
        .as_array()
        .unwrap()
        .iter()
        .find(|need| need["check"] == check)
        .expect("a need");
    assert!(
        need["remedy"].as_str().unwrap().contains(evidence),
        "{need}"
    );

    let sample = format!("check=\"{check}\"}} {state}");
    assert!(run(db, &["metrics"]).stdout.contains(&sample), "{sample}");

    let reports_problem = |row: &Value| {
        row["status"] == "problem" && row["finding"].as_str().unwrap().contains(evidence)
    };
    assert!(fetch_rows(db, &["doctor"]).iter().any(reports_problem));

    for args in [
        &["stream", "blocked"][..],
        &["stream", "blocked", &stream.to_string()],
    ] {
        let output = run(db, args).expect_status(0);
        assert!(output.stderr.contains(evidence), "{output:#?}");
    }
}

async fn insert_waiting_message(db: &TestDatabase) -> Uuid {
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-2m")).await;
    stream
}

#[suite::test]
async fn an_overdue_schedule_is_reported_unless_it_is_paused_or_acknowledged() {
    let db = running_service().await;
    let stream = Uuid::now_v7();
    db.insert(
        Row::schedule(0)
            .stream(stream)
            .column("next_fire_at", time("-6h"))
            .status(1),
    )
    .await;

    assert_ok(&db, "schedules");

    db.execute("UPDATE wh_schedules SET status = 0").await;
    assert_reported(&db, "schedules", 1, stream, "nightly-invoice");
    run(&db, &["check"]).expect_status(1);

    run(
        &db,
        &[
            "check",
            "--ack",
            "schedules",
            "--until",
            "+1h",
            "--reason",
            "known",
        ],
    )
    .expect_status(0);

    run(&db, &["check"]).expect_status(0);
}

#[suite::test]
async fn an_instance_on_standby_does_not_count_as_working() {
    let mut screens = Screens::new();
    let db = running_service().await;
    let stream = insert_waiting_message(&db).await;
    db.execute(
        "UPDATE wh_service_instances SET lifecycle_phase = 'StandingBy', startup_stage = 70",
    )
    .await;
    assert_reported(&db, "instances", 2, stream, "StandingBy");

    let stuck = fetch_lane(&db, stream);
    assert_eq!(
        [&stuck["cause"], &stuck["state"]],
        ["instance-not-claiming", "stalled"]
    );
    screens.add(&run(&db, &["check", "instances"]).expect_status(2));

    let message = run(
        &db,
        &["message", "show", stuck["message_id"].as_str().unwrap()],
    );
    message.assert_stderr_contains("StandingBy");

    let working = db.insert(Row::live_instance()).await;
    assert_ok(&db, "instances");

    let output = run(
        &db,
        &["stream", "blocked", &stream.to_string(), "-o", "json"],
    );
    let why = output.json()["data"][0]["why"].to_string();
    assert!(why.contains(&working.to_string()), "{why}");
    screens.add_field(&output, "/data/0/why");
}

async fn require_a_map(db: &TestDatabase) {
    db.execute(
        "INSERT INTO wh_settings (setting_key, setting_value, value_type)
           VALUES ('partition_ownership_mode', 'map', 'text')
         ON CONFLICT (setting_key) DO UPDATE SET setting_value = 'map'",
    )
    .await;
}

#[suite::test]
async fn a_missing_partition_map_matters_only_in_map_mode() {
    let db = running_service().await;
    let stream = insert_waiting_message(&db).await;
    assert_ok(&db, "partition-map");

    require_a_map(&db).await;
    assert_reported(&db, "partition-map", 2, stream, "partition_ownership_mode");
    assert_eq!(fetch_lane(&db, stream)["cause"], "partition-map-invalid");

    // An expired map stays valid while its members are alive.
    db.execute(
        "INSERT INTO wh_published_partition_assignment
             (role, epoch, revision, assigner_instance_id, members, published_at, lease,
               lease_expires_at)
         SELECT 'partition-assigner', 1, 1, instance_id, ARRAY[instance_id], now(), '15s',
           now() - interval '1 hour'
         FROM wh_service_instances",
    )
    .await;

    assert_ok(&db, "partition-map");
}

#[suite::test]
async fn a_required_role_is_reported_once_it_has_been_vacant_for_minutes() {
    let db = running_service().await;
    let stream = insert_waiting_message(&db).await;
    db.execute(
        "INSERT INTO wh_role_assignments (role, last_vacated_at)
             VALUES ('migrator', now() - interval '20 days'), ('maintainer', now());
         INSERT INTO wh_role_assignments
             (role, holder_instance_id, epoch, lease_expires_at, renewed_at, progress_epoch,
               progress_window)
         SELECT 'commit-stamper', instance_id, 1, now() - interval '1 hour',
           now() - interval '1 hour', 1, '2 hours'
         FROM wh_service_instances",
    )
    .await;

    assert_ok(&db, "roles");

    db.execute(
        "UPDATE wh_role_assignments SET last_vacated_at = now() - interval '20 days', \
         progress_window = NULL",
    )
    .await;
    assert_reported(&db, "roles", 1, stream, "maintainer");
    assert_eq!(
        fetch_rows(&db, &["check", "roles"])[0]["measures"][0]["value"],
        2
    );

    db.execute("UPDATE wh_service_instances SET last_heartbeat_at = now() - interval '1 hour'")
        .await;
    assert_ok(&db, "roles");
}

#[suite::test(any_era)]
async fn an_overdue_rewind_is_reported(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.insert(
        Row::cursor(stream, Some(event))
            .status(34)
            .column("rewind_flagged_at", time("-1m")),
    )
    .await;

    assert_ok(&db, "rewinds");

    let column = match db.era() {
        Era::StandAlone => "rewind_first_flagged_at",
        _ => "rewind_flagged_at",
    };
    db.execute(&format!(
        "UPDATE wh_perspective_cursors SET {column} = now() - interval '3 days'"
    ))
    .await;
    assert_reported(&db, "rewinds", 1, stream, "OrderSummary");

    db.insert(Row::perspective_event().stream(stream).event(event))
        .await;
    assert_eq!(fetch_lane(&db, stream)["state"], "stalled");
    assert_eq!(
        fetch_rows(&db, &["stream", "blocked", "--stuck"])[0]["why"],
        "cursor-rewinding"
    );
}

#[suite::test]
async fn a_large_cursor_table_is_searched_in_full_only_on_request() {
    let db = running_service().await;
    db.execute(
        "INSERT INTO wh_perspective_cursors (stream_id, perspective_name, status, rewind_flagged_at)
         SELECT gen_random_uuid(), 'P', CASE WHEN n = 21000 THEN 34 ELSE 2 END,
           now() - interval '3 days'
         FROM generate_series(1, 21000) AS n",
    )
    .await;

    let quick = fetch_rows(&db, &["check"])
        .into_iter()
        .find(|row| row["check"] == "rewinds")
        .expect("a hint");
    assert!(
        quick["command"].as_str().unwrap().contains("check rewinds"),
        "{quick}"
    );

    run(&db, &["check", "rewinds"]).expect_status(1);
}

#[suite::test(any_era)]
async fn rows_that_maintenance_should_have_deleted_are_reported(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = insert_waiting_message(&db).await;
    db.insert(Row::deduplication(Uuid::now_v7(), 1).column("first_seen_at", time("-50d")))
        .await;
    assert_reported(&db, "maintenance", 1, stream, "wh_message_deduplication");

    let set = |key: &str, value: &str| {
        format!(
            "INSERT INTO wh_settings (setting_key, setting_value, value_type)
               VALUES ('{key}', '{value}', 'text')
             ON CONFLICT (setting_key) DO UPDATE SET setting_value = '{value}'"
        )
    };
    db.execute(&set("dedup_retention_days", "90")).await;
    assert_ok(&db, "maintenance");

    db.insert(Row::outbox().at("-20d").processed("-20d")).await;
    run(&db, &["check", "maintenance"]).expect_status(1);
    db.execute(&set("debug_mode", "true")).await;

    assert_ok(&db, "maintenance");
}

#[suite::test]
async fn an_item_without_an_event_body_is_reported_and_can_be_given_up() {
    let db = running_service().await;
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let item = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .event(event)
                .attempts(340),
        )
        .await
        .to_string();

    assert_ok(&db, "event-bodies");

    db.execute("DELETE FROM wh_event_body").await;
    assert_reported(&db, "event-bodies", 1, stream, &item);
    assert_eq!(
        fetch_rows(&db, &["stream", "blocked", "--stuck"])[0]["why"],
        "never-event-body-missing"
    );

    let remedy = fetch_lane(&db, stream)["remedies"][0]["command"].clone();
    assert!(remedy.as_str().unwrap().contains("--give-up"), "{remedy}");

    let give_up = [
        "promote",
        &item,
        "--table",
        "perspective",
        "--give-up",
        "--generation",
        "1",
    ];
    run(&db, &[&give_up[..], &["--reason", "r", "--yes"]].concat()).expect_status(0);

    assert_ok(&db, "event-bodies");
}

#[suite::test]
async fn a_role_with_older_grants_skips_the_new_checks_with_one_warning() {
    let mut screens = Screens::new();
    let db = running_service().await;
    require_a_map(&db).await;
    db.execute(&format!(
        "INSERT INTO wh_role_assignments (role, last_vacated_at)
           VALUES ('maintainer', now() - interval '1 day');
         REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} FROM PUBLIC"
    ))
    .await;

    let (role, url) = db.create_role().await;
    db.execute(
        &run(&db, &["migrate", "grants", "--role", &role, "--read-only"])
            .expect_status(0)
            .stdout,
    )
    .await;

    let as_role = |args: &[&str]| {
        Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", &url)
            .args(args)
            .run()
    };
    let granted = as_role(&["check"]).expect_status(2);
    assert!(
        granted.stdout.contains("roles WARNING") && granted.stderr.is_empty(),
        "{granted:#?}"
    );

    db.execute(&format!(
        "REVOKE SELECT ON wh_role_assignments, wh_published_partition_assignment FROM {role};
         REVOKE EXECUTE ON FUNCTION wh_instance_may_claim FROM {role}"
    ))
    .await;

    for args in [
        &["check"][..],
        &["overview"],
        &["metrics"],
        &["stream", "blocked"],
    ] {
        let output = as_role(args).expect_status(if args == ["check"] { 3 } else { 0 });
        let warnings = output
            .stderr
            .lines()
            .filter(|line| line.starts_with("warning:"));
        screens.add_part(&output, "warnings", warnings.collect::<Vec<_>>().join("\n"));
        assert_eq!(output.stderr.matches("warning:").count(), 1, "{output:#?}");
    }

    as_role(&["check", "roles"]).expect_status(3);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn a_rewinds_first_time_counts_only_if_the_service_clears_it(db: TestDatabase) {
    db.insert(Row::cursor(Uuid::now_v7(), None).status(34))
        .await;
    let is_overdue = async |column: &str| {
        db.execute(&format!(
            "UPDATE wh_perspective_cursors SET rewind_flagged_at = now();
             UPDATE wh_perspective_cursors SET {column} = now() - interval '20 days'"
        ))
        .await;
        let check = Whizbang::new(&db).args(["check", "rewinds", "-o", "json"]);
        check.run().json()["data"][0]["measures"][0]["value"] == 1
    };

    assert_eq!(
        is_overdue("rewind_first_flagged_at").await,
        db.era() == Era::V0_8901
    );
    assert!(is_overdue("rewind_flagged_at").await);
}
