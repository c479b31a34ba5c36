//! The overview and the backlog: what is counted where.

mod suggestions;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::on_every_era;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::proxy::Proxy;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

on_every_era!(
    overview_and_poison_list_agree_about_every_state,
    a_lease_does_not_block_an_outbox_stream,
    nothing_blocks_an_inbox_stream,
    a_projection_is_blocked_by_a_schedule_or_the_lease_of_a_vanished_instance,
    the_five_streams_blocked_longest_are_shown,
    the_screen_begins_with_what_is_to_be_done,
    overview_watch_metrics_and_check_find_the_same,
    automatic_recoveries_need_no_operator,
    what_cannot_be_read_is_named_and_leaves_the_rest,
    dead_letters_and_instances_are_counted,
    overview_and_check_take_six_round_trips_at_most,
    a_stream_that_is_stuck_in_several_tables_is_one_stream,
    the_backlog_explains_delays_by_the_back_off_rule,
);
on_every_era!(
    always:
    each_table_is_counted_by_the_state_of_its_rows,
    an_outbox_stream_is_blocked_by_an_earlier_row_scheduled_for_later,
    the_backlog_keeps_parked_rows_apart,
);

fn record(db: &TestDatabase, command: &str) -> Value {
    Whizbang::new(db)
        .args([command, "-o", "json"])
        .run()
        .expect_status(0)
        .json()["data"][0]
        .clone()
}

fn line(record: &Value, nested: &str, key: &str, value: &str) -> Value {
    let rows = record[nested].as_array().unwrap();
    rows.iter()
        .find(|row| row[key] == value)
        .cloned()
        .unwrap_or(Value::Null)
}

/// One row of each state that a work row can be in, failed or not.
async fn one_of_each(db: &TestDatabase, table: WorkTable) {
    let instance = db.insert(Row::live_instance()).await;
    for row in [
        table.row(),
        table.row().failed("boom").scheduled_in("-1m"),
        table.row().leased_by(instance, "5m"),
        table.row().leased_by(instance, "-5m"),
        table
            .row()
            .failed("boom")
            .attempts(10)
            .failures(10)
            .scheduled_in("5m"),
        table.row().scheduled_in("1h"),
        table.row().failed("boom").parked(),
        table
            .row()
            .failed("boom")
            .scheduled_in("5m")
            .processed("-1m"),
    ] {
        db.insert(row).await;
    }

    if table == WorkTable::Outbox && db.era() != Era::B {
        db.insert(
            table
                .row()
                .scheduled_in("1h")
                .column("coalesce_group", "daily"),
        )
        .await;
    }
}

async fn each_table_is_counted_by_the_state_of_its_rows(db: TestDatabase) {
    for table in WorkTable::ALL {
        one_of_each(&db, table).await;
    }

    let overview = record(&db, "overview");
    for name in ["outbox", "inbox", "perspective"] {
        let counts = line(&overview, "tables", "table", name);
        for (column, count) in [
            ("waiting", 3),
            ("leased", 1),
            ("retrying", 1),
            ("scheduled", 1),
            ("parked", 1),
            ("failed", 3),
            ("poison", 1),
        ] {
            assert_eq!(counts[column], count, "{name} {column}");
        }

        let coalescing = match name {
            "outbox" => json!(i32::from(db.era() != Era::B)),
            _ => Value::Null,
        };
        assert_eq!(counts["coalescing"], coalescing, "{name}");
    }
}

async fn overview_and_poison_list_agree_about_every_state(db: TestDatabase) {
    for table in WorkTable::ALL {
        one_of_each(&db, table).await;
    }

    let all = Whizbang::new(&db)
        .args(["poison", "list", "--min-attempts", "0", "-o", "json"])
        .run()
        .json();
    let overview = record(&db, "overview");
    for name in ["outbox", "inbox", "perspective"] {
        let counts = line(&overview, "tables", "table", name);
        for state in [
            "waiting",
            "leased",
            "retrying",
            "scheduled",
            "parked",
            "coalescing",
        ] {
            let rows = all["data"].as_array().unwrap().iter();
            let listed = rows
                .filter(|row| row["table"] == name && row["state"] == state)
                .count();
            assert_eq!(
                counts[state].as_u64().unwrap_or(0),
                listed as u64,
                "{name} {state}"
            );
        }
    }
}

async fn an_outbox_stream_is_blocked_by_an_earlier_row_scheduled_for_later(db: TestDatabase) {
    let row = |stream: Uuid, age: &str| Row::outbox().stream(stream).at(age);
    let blocked = Uuid::now_v7();
    let alone = Uuid::now_v7();
    let late = Uuid::now_v7();
    let coalescing = Uuid::now_v7();
    let head = db.insert(row(blocked, "-3h").parked()).await;
    db.insert(row(blocked, "-2h").scheduled_in("1m")).await;
    db.insert(row(blocked, "-1h")).await;
    db.insert(row(blocked, "-30m").processed("-1m")).await;

    // Blocked as well, though nothing waits behind them yet. A group that is to be collected blocks
    // in era C alone (facts §6.16).
    let expected = if db.era() == Era::C { 4 } else { 3 };
    db.insert(row(alone, "-3h").parked()).await;
    db.insert(row(late, "-3h")).await;
    db.insert(row(late, "-1h").parked()).await;

    if db.era() != Era::B {
        db.insert(
            row(coalescing, "-3h")
                .scheduled_in("1h")
                .column("coalesce_group", "daily"),
        )
        .await;
        db.insert(row(coalescing, "-1h")).await;
    }

    let overview = record(&db, "overview");
    assert_eq!(overview["blocked_streams"], expected);
    assert_eq!(
        line(&overview, "tables", "table", "outbox")["blocked"],
        expected
    );
    assert_eq!(
        line(&overview, "worst_streams", "stream_id", &alone.to_string())["followers"],
        0
    );

    let worst = &overview["worst_streams"][0];
    assert_eq!(
        (&worst["stream_id"], &worst["message_id"]),
        (&json!(blocked), &json!(head))
    );
    assert_eq!(
        (&worst["followers"], &worst["scheduled_for"]),
        (&json!(2), &json!("infinity"))
    );
}

async fn a_lease_does_not_block_an_outbox_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let instance = db.insert(Row::gone_instance()).await;
    db.insert(
        Row::outbox()
            .stream(stream)
            .at("-2h")
            .leased_by(instance, "5m"),
    )
    .await;

    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    assert_eq!(record(&db, "overview")["blocked_streams"], 0);
}

async fn nothing_blocks_an_inbox_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    db.insert(Row::inbox().stream(stream).at("-2h").parked())
        .await;
    db.insert(Row::inbox().stream(stream).at("-1h")).await;

    let overview = record(&db, "overview");
    assert_eq!(
        (&overview["blocked_streams"], &overview["stalled_streams"]),
        (&json!(0), &json!(1))
    );

    let inbox = line(&overview, "tables", "table", "inbox");
    assert_eq!(
        (&inbox["blocked"], &inbox["stalled"]),
        (&Value::Null, &json!(1))
    );
    assert_eq!(overview["worst_streams"][0]["followers"], Value::Null);
}

async fn a_projection_is_blocked_by_a_schedule_or_the_lease_of_a_vanished_instance(
    db: TestDatabase,
) {
    let gone = db.insert(Row::gone_instance()).await;
    let live = db.insert(Row::live_instance()).await;
    let streams: [Uuid; 5] = std::array::from_fn(|_| Uuid::now_v7());
    let [retrying, vanished, working, finished, other] = streams;

    // The events are there; of each stream the second item waits behind the first.
    let events = streams.map(|stream| [1, 2].map(|version| Row::stored_event(stream, version)));
    let lane = |stream: Uuid, number: usize| {
        let place = streams.iter().position(|known| *known == stream).unwrap();
        Row::perspective_event()
            .stream(stream)
            .event(events[place][number - 1].key())
    };

    for event in events.iter().flatten() {
        db.insert(event.clone()).await;
    }

    for stream in [retrying, vanished, working, finished] {
        db.insert(lane(stream, 2)).await;
    }

    db.insert(lane(other, 2).perspective("Totals")).await;
    db.insert(lane(retrying, 1).scheduled_in("5m")).await;
    db.insert(lane(vanished, 1).leased_by(gone, "5m")).await;
    db.insert(lane(working, 1).leased_by(live, "5m")).await;

    // Kept by debug mode; its schedule blocks all the same.
    db.insert(lane(finished, 1).scheduled_in("5m").processed("-1m"))
        .await;

    // Another perspective does not wait for it.
    db.insert(lane(other, 1).parked()).await;
    let overview = record(&db, "overview");
    let mut blocked: Vec<&str> = overview["worst_streams"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["stream_id"].as_str().unwrap())
        .collect();
    blocked.sort_unstable();

    let mut expected = [retrying, vanished, finished, other].map(|id| id.to_string());
    expected.sort_unstable();
    assert_eq!(blocked, expected);
    assert_eq!(overview["blocked_streams"], 4);
    assert_eq!(
        line(&overview, "worst_streams", "stream_id", &other.to_string())["followers"],
        0
    );
    assert_eq!(
        line(
            &overview,
            "worst_streams",
            "stream_id",
            &vanished.to_string()
        )["scheduled_for"],
        Value::Null
    );
}

async fn the_five_streams_blocked_longest_are_shown(db: TestDatabase) {
    let mut longest = Vec::new();
    for hours in (3..10).rev() {
        let stream = Uuid::now_v7();
        db.insert(
            Row::outbox()
                .stream(stream)
                .at(&format!("-{hours}h"))
                .parked(),
        )
        .await;

        db.insert(Row::outbox().stream(stream).at("-1h")).await;
        longest.push(json!(stream));
    }

    let overview = record(&db, "overview");
    let shown: Vec<_> = overview["worst_streams"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["stream_id"].clone())
        .collect();
    assert_eq!(
        (shown.as_slice(), &overview["blocked_streams"]),
        (&longest[..5], &json!(7))
    );
}

fn screen(db: &TestDatabase) -> String {
    Whizbang::new(db)
        .args(["overview"])
        .run()
        .expect_status(0)
        .stdout
}

/// The sentence of a check, without its performance data.
fn status_text(output: &str) -> &str {
    output.split('|').next().unwrap()
}

async fn the_screen_begins_with_what_is_to_be_done(db: TestDatabase) {
    let mut screens = Screens::new();
    let verdict = || {
        record(&db, "overview")["verdict"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    screens.add_text("verdict", verdict());
    screens.add_text("no instance", screen(&db));

    db.insert(Row::live_instance()).await;
    screens.add_text("calm", screen(&db));

    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-2m").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;

    for _ in 0..2 {
        db.insert(Row::outbox().failed("boom").scheduled_in("5m"))
            .await;
    }

    screens.add_text("verdict", verdict());

    let told = screen(&db);
    assert!(
        told.lines().all(|line| line.chars().count() <= 80),
        "{told}"
    );
    screens.add_text("stuck", told);
    screens.add(&Whizbang::new(&db).run().expect_status(0));
}

/// What is not OK, by check.
fn troubles(rows: &Value) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let rows = rows
        .as_array()
        .unwrap()
        .iter()
        .filter(|row| row["state"] != "ok");
    let mut troubles: Vec<_> = rows
        .map(|row| (text(&row["check"]), text(&row["state"])))
        .collect();
    troubles.sort();
    troubles
}

async fn overview_watch_metrics_and_check_find_the_same(db: TestDatabase) {
    db.insert(Row::live_instance().column("last_heartbeat_at", time("1h")))
        .await;
    db.insert(Row::outbox().at("-2h").parked()).await;
    db.insert(Row::outbox().at("-2h")).await;
    db.insert(Row::inbox().failed("boom").attempts(12).scheduled_in("5m"))
        .await;
    db.insert(DeadLetter::outbox().status(2)).await;

    let run = |args: &[&str]| Whizbang::new(&db).args(args.iter().copied()).run();
    let checked = troubles(&run(&["check", "-o", "json"]).json()["data"]);
    let found: Vec<&str> = checked.iter().map(|(check, _)| check.as_str()).collect();
    assert_eq!(
        found,
        ["blocked-streams", "dead-letters", "oldest", "poison"]
    );
    assert_eq!(troubles(&record(&db, "overview")["needs"]), checked);

    let sample = run(&["watch", "--samples", "1", "-o", "json"]).json();
    assert_eq!(troubles(&sample["data"][0]["needs"]), checked);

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

async fn automatic_recoveries_need_no_operator(db: TestDatabase) {
    let mut screens = Screens::new();
    db.insert(Row::live_instance()).await;

    // Throttled, which the service tries again.
    db.insert(DeadLetter::outbox().reason(8)).await;
    screens.add_text("retried", screen(&db));

    // What cannot be read is only held.
    db.insert(DeadLetter::outbox().reason(3)).await;
    screens.add_text("held", screen(&db));

    let undecided = Whizbang::new(&db)
        .args(["check", "dead-letters"])
        .run()
        .expect_status(1)
        .stdout;
    screens.add_text("check", status_text(&undecided));
}

async fn what_cannot_be_read_is_named_and_leaves_the_rest(db: TestDatabase) {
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
    let (before, after) = output
        .stdout
        .split_once("dead-letters: ")
        .expect(&output.stdout);
    screens.add_text("before the error", before);
    assert!(after.contains("outbox"), "{}", output.stdout);
}

async fn dead_letters_and_instances_are_counted(db: TestDatabase) {
    for status in [0, 0, 2, 4, 42] {
        db.insert(DeadLetter::outbox().status(status)).await;
    }

    db.insert(Row::live_instance()).await;
    db.insert(Row::gone_instance()).await;
    db.insert(Row::gone_instance()).await;

    let overview = record(&db, "overview");
    for (status, count) in [
        ("pending", 2),
        ("held", 1),
        ("given-up", 1),
        ("status-42", 1),
    ] {
        assert_eq!(
            line(&overview, "dead_letters", "status", status)["count"],
            count,
            "{status}"
        );
    }

    assert_eq!(
        (&overview["instances_live"], &overview["instances_gone"]),
        (&json!(1), &json!(2))
    );
}

async fn the_backlog_explains_delays_by_the_back_off_rule(db: TestDatabase) {
    for table in WorkTable::ALL {
        let row = |attempts| table.row().attempts(attempts).failures(attempts);
        db.insert(row(1).failed("boom").scheduled_in("50s")).await;
        db.insert(row(12).failed("boom").scheduled_in("4m")).await;

        // Later than the rule would say, or never failed, or done, or due.
        db.insert(row(1).failed("boom").scheduled_in("2h")).await;
        db.insert(row(1).scheduled_in("50s")).await;
        db.insert(row(1).failed("boom").scheduled_in("50s").processed("-1s"))
            .await;
        db.insert(row(1).failed("boom").scheduled_in("-1s")).await;
    }

    let backlog = record(&db, "backlog");
    for name in ["outbox", "inbox", "perspective"] {
        let counts = line(&backlog, "tables", "table", name);
        assert_eq!(
            (
                &counts["scheduled"],
                &counts["back_off"],
                &counts["planned"]
            ),
            (&json!(4), &json!(2), &json!(2)),
            "{name}"
        );
        assert!(counts["next"].as_str() < counts["latest"].as_str());
    }

    let why: Vec<_> = backlog["delays"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| (row["delay"].clone(), row["count"].clone()))
        .collect();
    assert_eq!(
        why,
        [
            (json!("1m"), json!(3)),
            (json!("5m"), json!(3)),
            (Value::Null, json!(6))
        ]
    );

    for (due_in, count) in [
        ("under 1m", 6),
        ("1m to 5m", 3),
        ("5m to 15m", 0),
        ("1h to 6h", 3),
    ] {
        assert_eq!(
            line(&backlog, "spread", "due_in", due_in)["count"],
            count,
            "{due_in}"
        );
    }
}

async fn overview_and_check_take_six_round_trips_at_most(db: TestDatabase) {
    for table in WorkTable::ALL {
        one_of_each(&db, table).await;
        db.insert(table.dead_letter()).await;
    }

    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream).at("-2h")).await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;

    let park = ["park", &head.to_string(), "--reason", "test", "--yes"];
    Whizbang::new(&db).args(park).run().expect_status(0);
    for command in ["overview", "check"] {
        let proxy = Proxy::new(&db);
        Whizbang::new(&db)
            .env("WHIZBANG_DATABASE_URL", proxy.url())
            .args([command])
            .run();
        let trips = proxy.round_trips();
        assert!((1..=6).contains(&trips), "{command}: {trips} round trips");
    }
}

async fn a_stream_that_is_stuck_in_several_tables_is_one_stream(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;

    for row in [
        Row::outbox(),
        Row::inbox(),
        Row::perspective_event().perspective("P"),
    ] {
        db.insert(row.stream(stream).at("-2h").parked()).await;
    }

    let screen = Whizbang::new(&db)
        .args(["overview"])
        .run()
        .expect_status(0)
        .stdout;
    screens.add_text("overview", screen);

    let listed = Whizbang::new(&db)
        .args(["stream", "blocked"])
        .run()
        .expect_status(0)
        .stderr;
    screens.add_text("stream blocked", listed);

    let checked = Whizbang::new(&db)
        .args(["check", "blocked-streams", "-o", "json"])
        .run()
        .json();
    let measures = checked["data"][0]["measures"].as_array().unwrap().iter();
    assert_eq!(
        measures
            .map(|measure| &measure["value"])
            .collect::<Vec<_>>(),
        [1, 1]
    );

    // Machine-readable output counts each of them.
    assert_eq!(record(&db, "overview")["stalled_streams"], 3);
}

async fn the_backlog_keeps_parked_rows_apart(db: TestDatabase) {
    let empty = || {
        Whizbang::new(&db)
            .args(["backlog", "--fail-if-empty"])
            .run()
            .status
    };
    assert_eq!(empty(), 4);

    db.insert(Row::inbox().failed("boom").attempts(3).parked())
        .await;
    if db.era() != Era::B {
        db.insert(
            Row::outbox()
                .scheduled_in("1h")
                .column("coalesce_group", "daily"),
        )
        .await;
    }

    assert_eq!(empty(), 0);

    let backlog = record(&db, "backlog");
    assert_eq!(
        (
            &backlog["scheduled"],
            &backlog["latest"],
            &backlog["parked"]
        ),
        (&json!(0), &Value::Null, &json!(1))
    );
    assert_eq!(backlog["coalescing"], i32::from(db.era() != Era::B));
    assert_eq!(
        (&backlog["spread"], &backlog["delays"]),
        (&json!([]), &json!([]))
    );
}

#[tokio::test]
async fn a_service_without_dead_letters_has_an_overview() {
    let db = TestDatabase::new(Era::A).await;
    db.insert(Row::outbox().attempts(11).failed("boom").scheduled_in("5m"))
        .await;

    let overview = record(&db, "overview");
    assert_eq!(
        (&overview["dead_letters"], &overview["blocked_streams"]),
        (&Value::Null, &json!(1))
    );
    assert_eq!(line(&overview, "tables", "table", "outbox")["poison"], 1);
    assert_eq!(record(&db, "backlog")["scheduled"], 1);

    for args in [["poison", "list"], ["poison", "histogram"]] {
        Whizbang::new(&db).args(args).run().expect_status(0);
    }
}

#[tokio::test]
async fn several_services_have_a_record_each() {
    let db = TestDatabase::new(Era::C).await;
    db.execute(
        "CREATE SCHEMA billing_svc;
         DO $$ DECLARE name text; BEGIN
             FOR name IN SELECT relname
               FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                         WHERE n.nspname = 'orders_svc' AND c.relkind = 'r'
             LOOP EXECUTE format('CREATE TABLE billing_svc.%I (LIKE orders_svc.%I INCLUDING ALL)',
               name, name); END LOOP;
         END $$;
         INSERT INTO billing_svc.wh_outbox (message_id, message_type, event_data, metadata, status,
           attempts)
             VALUES (gen_random_uuid(), 'B', '{}', '{}', 32769, 10)",
    )
    .await;

    db.insert(Row::outbox().attempts(11).failed("boom")).await;
    let report = |args: &[&str]| {
        Whizbang::new(&db)
            .args(args)
            .args(["--all-schemas", "-o", "json"])
            .run()
            .json()
    };

    for command in [&["overview"][..], &["backlog"], &["poison", "histogram"]] {
        let report = report(command);
        let services: Vec<_> = report["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|row| row["service"].clone())
            .collect();
        assert_eq!(services, ["billing_svc", "orders_svc"], "{command:?}");
    }

    // One order over both services, and a page that goes on in the other one.
    let page = report(&["poison", "list", "--limit", "1"]);
    assert_eq!(page["data"][0]["service"], "orders_svc");

    let next = report(&[
        "poison",
        "list",
        "--after",
        page["page"]["next"].as_str().unwrap(),
    ]);
    assert_eq!(
        (&next["data"][0]["service"], &next["data"][1]),
        (&json!("billing_svc"), &Value::Null)
    );

    let table = Whizbang::new(&db)
        .args(["overview", "--all-schemas"])
        .run()
        .expect_status(0)
        .stdout;
    assert!(
        table.lines().any(|line| line.starts_with("billing_svc "))
            && table.contains("poison list --schema billing_svc"),
        "{table}"
    );
}

#[test]
fn without_a_database_it_explains_setup_and_offers_the_demo() {
    let mut screens = Screens::new();
    // A port at which nothing listens, whatever runs on this machine.
    for args in [&[][..], &["overview"]] {
        let program = Whizbang::without_database()
            .env("PGPORT", "1")
            .args(args.iter().copied());
        screens.add(&program.run().expect_status(8));
    }
}

#[tokio::test]
async fn an_abandoned_operation_is_flagged_for_resuming() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::EPlus).await;
    let id = Uuid::now_v7();
    let begin = |id: Uuid, ago: &str| {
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

    // This one may be under way.
    db.execute(&begin(Uuid::now_v7(), "2s")).await;
    let screen = || {
        Whizbang::new(&db)
            .args(["overview"])
            .run()
            .expect_status(0)
            .stdout
    };
    screens.add_text("under way", screen());

    db.execute(&begin(id, "10m")).await;
    let screen = screen();
    let resume = format!("whizbang operation resume {id}");
    assert!(
        screen.contains(&resume) && screen.contains("10m"),
        "{screen}"
    );
    screens.add_text("abandoned", screen);

    // A process working on the operation holds this lock.
    let mut working = db.connect().await;
    let lock = "SELECT pg_advisory_lock_shared(hashtext('whizbang_operator.operation'), \
                hashtext($1::uuid::text))::text";
    sqlx::query(lock)
        .bind(id)
        .execute(&mut working)
        .await
        .unwrap();

    let screen = Whizbang::new(&db)
        .args(["overview"])
        .run()
        .expect_status(0)
        .stdout;
    screens.add_text("locked", screen);
}

#[tokio::test]
async fn a_starving_inbox_is_urgent_and_check_agrees() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::EPlus).await;
    db.insert(Row::live_instance()).await;

    let hog = db
        .insert(Row::inbox().column("stream_id", Value::Null).at("-9m"))
        .await;
    db.execute("UPDATE wh_inbox SET priority = 50; UPDATE wh_inbox_state SET priority = 50")
        .await;

    let output = Whizbang::new(&db).args(["overview"]).run().expect_status(0);
    screens.add(&output);
    assert!(
        output.stdout.contains(&format!("promote {hog}")) && !output.stderr.contains("promote")
    );

    let check = Whizbang::new(&db)
        .args(["check", "oldest"])
        .run()
        .expect_status(1);
    screens.add_text("check", status_text(&check.stdout));
}
