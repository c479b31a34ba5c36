//! `whizbang demo`: the server's life, what the incident holds, and the tour.

use std::str::FromStr;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use sqlx::postgres::{PgConnectOptions, PgConnection};
use sqlx::{Connection, Executor, Row};
use tempfile::TempDir;
use uuid::Uuid;

use crate::support::cluster::need_programs;
use crate::support::command::{Output, Whizbang};

/// A demo in a folder of its own, which is stopped at the end of the test.
pub struct Demo(pub TempDir);

impl Demo {
    pub fn new() -> Self {
        need_programs();
        Self(tempfile::tempdir().unwrap())
    }

    pub fn command(&self, args: &[&str]) -> Whizbang {
        Whizbang::without_database()
            .env("WHIZBANG_DEMO_DIR", self.0.path())
            .args(args.iter().copied())
    }

    pub fn run(&self, args: &[&str]) -> Output {
        self.command(args).run()
    }

    fn state(&self) -> String {
        self.run(&["demo", "status", "-o", "ids"])
            .expect_status(0)
            .stdout
            .trim()
            .to_owned()
    }

    pub async fn connect(&self) -> PgConnection {
        let status = self
            .run(&["demo", "status", "-o", "json"])
            .expect_status(0)
            .json();
        let url = status["data"][0]["url"].as_str().unwrap().to_owned();
        let mut connection = PgConnection::connect_with(&PgConnectOptions::from_str(&url).unwrap())
            .await
            .unwrap();
        connection
            .execute("SET search_path = orders")
            .await
            .unwrap();
        connection
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        // The test has failed or passed already.
        let _ = self.run(&["demo", "stop"]);
    }
}

async fn number(connection: &mut PgConnection, sql: &str) -> i64 {
    sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
        .fetch_one(connection)
        .await
        .unwrap_or_else(|error| panic!("{sql}: {error}"))
}

#[test]
fn the_server_starts_is_reused_is_made_afresh_and_stops() {
    let demo = Demo::new();
    assert_eq!(demo.state(), "absent");

    let before = demo
        .run(&["--profile", "demo", "dlq", "list"])
        .expect_status(78);
    assert!(
        before.stderr.contains("whizbang demo start"),
        "{}",
        before.stderr
    );

    demo.run(&["demo", "start"]).expect_status(0);
    assert_eq!(demo.state(), "running");

    let newest = |demo: &Demo| {
        demo.run(&[
            "--profile",
            "demo",
            "dlq",
            "list",
            "--limit",
            "1",
            "-o",
            "ids",
        ])
        .expect_status(0)
        .stdout
    };
    let first = newest(&demo);
    demo.run(&["demo", "start"]).expect_status(0);
    assert_eq!(newest(&demo), first);

    demo.run(&["demo", "start", "--fresh"]).expect_status(0);
    assert_ne!(newest(&demo), first);

    demo.run(&["demo", "stop"]).expect_status(0);
    assert_eq!(demo.state(), "stopped");

    demo.run(&["--profile", "demo", "dlq", "list"])
        .expect_status(78);
    demo.run(&["demo", "stop", "--delete"]).expect_status(0);
    assert_eq!(demo.state(), "absent");
}

#[test]
fn without_server_programs_it_says_what_to_install() {
    let empty = tempfile::tempdir().unwrap();
    let output = Whizbang::without_database()
        .env("WHIZBANG_PG_BIN", empty.path())
        .env("WHIZBANG_DEMO_DIR", empty.path().join("demo"))
        .args(["demo"])
        .run()
        .expect_status(8);
    assert!(
        output.stderr.contains("postgres") && output.stderr.contains("initdb"),
        "{}",
        output.stderr
    );
}

#[tokio::test]
async fn the_incident_is_realistic() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;

    let work = "SELECT count(*) FROM (SELECT stream_id FROM wh_outbox UNION ALL SELECT stream_id
                  FROM wh_inbox
                UNION ALL SELECT stream_id FROM wh_perspective_events) AS w";
    let messages = number(db, work).await;
    assert!((4800..5200).contains(&messages), "{messages} messages");

    let streams = "SELECT count(*)
                     FROM (SELECT stream_id FROM wh_outbox UNION SELECT stream_id FROM wh_inbox
                   UNION SELECT stream_id FROM wh_perspective_events UNION SELECT stream_id
                     FROM wh_dead_letters) AS s";
    let streams = number(db, streams).await;
    assert!((200..=220).contains(&streams), "{streams} streams");
    assert_eq!(number(db, "SELECT count(*) FROM wh_dead_letters").await, 47);

    let reasons: Vec<i32> =
        sqlx::query_scalar("SELECT DISTINCT failure_reason FROM wh_dead_letters ORDER BY 1")
            .fetch_all(&mut *db)
            .await
            .unwrap();
    assert_eq!(
        reasons,
        (0..=8).chain(10..=18).chain([99]).collect::<Vec<i32>>()
    );

    // Ids are in the order of time, as those of the service are.
    let disorder = "SELECT count(*)
                      FROM (SELECT dead_lettered_at < lag(dead_lettered_at) OVER (ORDER BY
                      dead_letter_id) AS earlier
                    FROM wh_dead_letters) AS d WHERE earlier";
    assert_eq!(number(db, disorder).await, 0);

    for (what, sql) in [
        (
            "a .NET stack trace",
            r"SELECT count(*) FROM wh_dead_letters WHERE error_text ~ '\n   at Shop\.'",
        ),
        (
            "Japanese in an error",
            "SELECT count(*) FROM wh_dead_letters WHERE error_text ~ '請求書'",
        ),
        (
            "Arabic in a body",
            "SELECT count(*) FROM wh_outbox WHERE event_data::text ~ 'ليلى'",
        ),
        (
            "an emoji in a body",
            "SELECT count(*) FROM wh_inbox WHERE event_data::text ~ '🧦'",
        ),
        (
            "a tenant",
            "SELECT count(*) FROM wh_outbox WHERE scope ->> 't' = 'sakura-jp'",
        ),
        (
            "a redelivered message",
            "SELECT count(*) FROM wh_message_deduplication WHERE observation_count >= 3",
        ),
        (
            "poison that reported no error",
            "SELECT count(*) FROM wh_inbox_state WHERE attempts >= 10 AND status & 32768 = 0",
        ),
        (
            "a message that died twice",
            "SELECT count(*) - count(DISTINCT source_id) FROM wh_dead_letters",
        ),
        ("a cursor", "SELECT count(*) FROM wh_perspective_cursors"),
    ] {
        assert!(number(db, sql).await > 0, "{what}");
    }

    // Heartbeats are renewed, not dated in the future.
    assert_eq!(
        number(
            db,
            "SELECT count(*) FROM wh_service_instances WHERE last_heartbeat_at > clock_timestamp()"
        )
        .await,
        0
    );

    let halves = "SELECT count(*) FROM wh_inbox FULL JOIN wh_inbox_state AS s USING (message_id)
                  WHERE arrival_position IS NULL OR s.status IS NULL";
    assert_eq!(number(db, halves).await, 0);

    let other = "SELECT count(*) FROM (
                 SELECT event_data FROM wh_outbox UNION ALL SELECT event_data FROM wh_inbox
                 UNION ALL SELECT envelope -> 'event_data' FROM wh_dead_letters
                   WHERE source_table <> 'wh_perspective_events') AS m (envelope)
                 WHERE NOT envelope ?& '{id,p,h,sid,sseq,pri}'
                   OR NOT envelope #> '{h,0}' ?& '{ts,to,st}'";
    assert_eq!(number(db, other).await, 0);
}

#[test]
fn a_part_of_the_payload_finds_a_message_wherever_it_is() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    for (list, number) in [
        ("dlq list", "SO-2026-104172"),
        ("poison list", "SO-2026-104005"),
        ("stream blocked", "SO-2026-104040"),
        ("stream show", "SO-2026-104040"),
    ] {
        let find = |place: &str, number: &str| {
            let place = format!("{place}={number}");
            let words = ["--profile", "demo"].into_iter().chain(list.split(' '));
            let words: Vec<&str> = words.chain(["--where", &place, "-o", "ids"]).collect();
            demo.run(&words).expect_status(0).stdout.lines().count()
        };
        assert!(find("payload.orderNumber", number) > 0, "{list}");
        assert_eq!(find("payload.orderNumber", "SO-2026-0"), 0, "{list}");
    }
}

#[tokio::test]
async fn the_instances_live_as_long_as_the_server_and_the_vanished_one_stays_gone() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;
    db.execute("UPDATE wh_service_instances SET last_heartbeat_at = now() - interval '1 hour'")
        .await
        .unwrap();

    let live = "SELECT count(*) FROM wh_live_instance_ids()";
    let end = Instant::now() + Duration::from_secs(60);
    while number(db, live).await < 2 {
        assert!(Instant::now() < end, "nobody renews the heartbeats");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    assert_eq!(
        number(db, "SELECT count(*) FROM wh_service_instances").await,
        2
    );

    let gone =
        "SELECT count(*) FROM wh_instance_evictions WHERE NOT wh_instance_is_live(instance_id)";
    assert_eq!(number(db, gone).await, 1);

    // One session does it, however often the demo is started.
    demo.run(&["demo", "start"]).expect_status(0);
    let sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'heartbeats'";
    assert_eq!(number(db, sessions).await, 1);
}

/// Queries for a blocked stream: find its head, find the followers of head $1, and free head $1.
struct Blocked {
    cause: &'static str,
    head: &'static str,
    followers: &'static str,
    free: &'static str,
}

const OUTBOX_FOLLOWERS: &str = "SELECT f.message_id
                                  FROM wh_outbox AS h JOIN wh_outbox AS f USING (stream_id)
                                WHERE h.message_id = $1 AND f.created_at > h.created_at
                                  AND f.processed_at IS NULL";
const FREE_OUTBOX: &str = "UPDATE wh_outbox SET scheduled_for = NULL WHERE message_id = $1";
const BLOCKED: [Blocked; 4] = [
    Blocked {
        cause: "retrying",
        head: "SELECT message_id FROM wh_outbox
                 WHERE status & 32768 <> 0 AND scheduled_for > now() AND scheduled_for <> 'infinity'
               ORDER BY attempts DESC LIMIT 1",
        followers: OUTBOX_FOLLOWERS,
        free: FREE_OUTBOX,
    },
    Blocked {
        cause: "parked by an operator",
        head: "SELECT o.message_id
                 FROM wh_outbox AS o JOIN whizbang_operator.items AS i USING (message_id)
               JOIN whizbang_operator.operations AS p USING (operation_id)
               WHERE p.action = 'park' AND i.result = 'done' AND o.scheduled_for = 'infinity'",
        followers: OUTBOX_FOLLOWERS,
        free: FREE_OUTBOX,
    },
    Blocked {
        cause: "at-most-once occurrence",
        head: "SELECT o.message_id
                 FROM wh_outbox AS o JOIN wh_schedule_runs AS r ON r.occurrence_id = o.message_id
               JOIN wh_schedules AS s ON s.schedule_id = r.schedule_id
               WHERE r.status = 1 AND s.delivery_guarantee = 1
                 AND o.metadata ->> 'deliveryGuarantee' = '1'
                 AND o.scheduled_for = 'infinity'",
        followers: OUTBOX_FOLLOWERS,
        free: FREE_OUTBOX,
    },
    Blocked {
        cause: "projection leased by a vanished instance",
        head: "SELECT event_work_id FROM wh_perspective_events AS w
                 WHERE lease_expiry > now() + interval '30 minutes'
               AND NOT EXISTS (SELECT FROM wh_service_instances AS i
                 WHERE i.instance_id = w.instance_id)",
        followers: "SELECT f.event_work_id FROM wh_perspective_events AS h
                    JOIN wh_perspective_events AS f USING (stream_id, perspective_name)
                    WHERE h.event_work_id = $1 AND f.event_id > h.event_id",
        free: "UPDATE wh_perspective_events SET lease_expiry = now() - interval '1 second' \
               WHERE event_work_id = $1",
    },
];

/// What the two instances of the service would claim, both alive.
async fn claim_all(db: &mut PgConnection) -> Vec<Uuid> {
    sqlx::query("UPDATE wh_service_instances SET last_heartbeat_at = now()")
        .execute(&mut *db)
        .await
        .unwrap();

    let instances: Vec<Uuid> =
        sqlx::query_scalar("SELECT instance_id FROM wh_service_instances ORDER BY 1")
            .fetch_all(&mut *db)
            .await
            .unwrap();
    assert_eq!(instances.len(), 2);

    let mut claimed = Vec::new();
    for (rank, instance) in (0i32..).zip(instances) {
        for claim in [
            "SELECT message_id FROM claim_orphaned_outbox($1, $2, 2, now() + interval '5 minutes',
               now(), 10000, now() - interval '30 seconds',
             p_run_length => 1000)",
            "SELECT message_id FROM claim_orphaned_inbox($1, $2, 2, now() + interval '5 minutes', \
             now(), 10000, now() - interval '30 seconds')",
            "SELECT event_work_id FROM claim_orphaned_perspective_events($1, \
             now() + interval '5 minutes', now(), 500, $2, 2)",
        ] {
            let rows = sqlx::query(claim)
                .bind(instance)
                .bind(rank)
                .fetch_all(&mut *db)
                .await
                .unwrap();
            claimed.extend(rows.iter().map(|row| row.get::<Uuid, _>(0)));
        }
    }

    claimed
}

#[tokio::test]
async fn four_streams_have_followers_that_truly_wait() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;
    for Blocked {
        cause,
        head,
        followers,
        free,
    } in BLOCKED
    {
        let head: Uuid = sqlx::query_scalar(head)
            .fetch_one(&mut *db)
            .await
            .unwrap_or_else(|e| panic!("{cause}: {e}"));
        let followers: Vec<Uuid> = sqlx::query_scalar(followers)
            .bind(head)
            .fetch_all(&mut *db)
            .await
            .unwrap();
        assert!(
            followers.len() >= 4,
            "{cause}: {} followers",
            followers.len()
        );

        let mut tx = db.begin().await.unwrap();
        let claimed = claim_all(&mut tx).await;
        assert!(
            claimed.len() > 3000,
            "{cause}: only {} rows are claimable",
            claimed.len()
        );
        assert!(
            !followers.iter().any(|id| claimed.contains(id)),
            "{cause}: followers are claimable"
        );

        tx.rollback().await.unwrap();

        let mut tx = db.begin().await.unwrap();
        sqlx::query(free)
            .bind(head)
            .execute(&mut *tx)
            .await
            .unwrap();

        let claimed = claim_all(&mut tx).await;
        assert!(
            followers.iter().all(|id| claimed.contains(id)),
            "{cause}: the head was not what they waited for"
        );

        tx.rollback().await.unwrap();
    }
}

#[test]
fn every_step_of_the_tour_succeeds() {
    let demo = Demo::new();
    let tour = demo.run(&["demo"]).expect_status(0);
    for step in [
        "overview",
        "stream blocked",
        "promote",
        "replay",
        "audit list",
    ] {
        assert!(
            tour.stdout
                .contains(&format!("$ whizbang --profile demo {step}")),
            "{step} in {}",
            tour.stdout
        );
    }

    // It stays up, for the reader's own commands, and holds what the tour did.
    assert_eq!(demo.state(), "running");

    let promoted = [
        "--profile",
        "demo",
        "audit",
        "list",
        "--action",
        "promote",
        "-o",
        "ids",
    ];
    assert_eq!(
        demo.run(&promoted).expect_status(0).stdout.lines().count(),
        1
    );

    // It ends with the replayed messages, which the worker has processed.
    let (_, end) = tour.stdout.split_once("$ whizbang demo work").unwrap();
    assert!(end.contains("Processed"), "{end}");

    let replays = demo
        .run(&[
            "--profile",
            "demo",
            "audit",
            "list",
            "--action",
            "replay",
            "-o",
            "ids",
        ])
        .expect_status(0);
    let last = replays.stdout.lines().next().unwrap();
    let show = [
        "--profile",
        "demo",
        "operation",
        "show",
        last,
        "--outcomes",
        "-o",
        "json",
    ];
    let report = demo.run(&show).expect_status(0).json();
    let outcomes = report["data"].as_array().unwrap();
    assert!(
        !outcomes.is_empty() && outcomes.iter().all(|row| row["outcome"] != "waiting"),
        "{report}"
    );

    let retried = end
        .lines()
        .find_map(|line| line.strip_prefix("Retried"))
        .unwrap();
    assert_ne!(retried.trim(), "0", "{end}");
    assert!(tour.stderr.contains("canary: 0 of 2"), "{}", tour.stderr);
}

/// Saga failure modes, each with SQL that finds the affected checkouts.
const FAILURES: [(&str, &str); 9] = [
    (
        "a transient error",
        "wh_outbox AS m ON m.stream_id = c.checkout_id AND m.attempts BETWEEN 1 AND 9 AND \
         m.scheduled_for > now()",
    ),
    (
        "a business reject",
        "checkout_steps AS s ON s.checkout_id = c.checkout_id AND s.step = 'PAID' AND NOT s.done \
         AND state = 'FAILED'",
    ),
    ("a poison payload", "wh_dead_letters AS d ON d.stream_id = c.checkout_id AND d.failure_reason = 3"),
    (
        "a partial completion",
        "stock_holds AS h ON h.checkout_id = c.checkout_id AND units > 0 AND state = 'PAYING'
                              AND NOT EXISTS (SELECT FROM payments AS p WHERE p.checkout_id = c.checkout_id)",
    ),
    (
        "a failed compensation",
        "wh_dead_letters AS d ON d.stream_id = c.checkout_id AND state = 'COMPENSATION_FAILED'",
    ),
    ("a duplicate", "payments AS p ON p.checkout_id = c.checkout_id AND p.key LIKE '%-2'"),
    (
        "a lost event",
        "payments AS p ON p.checkout_id = c.checkout_id AND state = 'PAYING'
                      AND NOT EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.stream_id = c.checkout_id)",
    ),
    ("two drivers", "wh_inbox_state AS m ON m.stream_id = c.checkout_id AND m.failure_reason = 7"),
    (
        "a zombie",
        "wh_event_store AS e ON e.stream_id = c.checkout_id AND state = 'RESERVING' AND updated_at \
         < now() - interval '1 hour'",
    ),
];

#[tokio::test]
async fn checkouts_fail_in_every_way_and_most_go_well() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;
    for (failure, found) in FAILURES {
        let sql = format!("SELECT count(DISTINCT c.checkout_id) FROM checkouts AS c JOIN {found}");
        let count: i64 = sqlx::query_scalar(sqlx::AssertSqlSafe(sql.as_str()))
            .fetch_one(&mut *db)
            .await
            .unwrap();
        assert!(count > 0, "{failure}");
    }

    let run = |args: &[&str]| demo.run(&[&["--profile", "demo"], args].concat());
    let report = run(&["saga", "report", "--saga", "checkout", "-o", "json"])
        .expect_status(0)
        .json()["data"][0]
        .clone();
    assert_eq!(report["sagas"], 500);
    assert!(
        report["succeeded"].as_i64().unwrap() > 400 && report["failed"].as_i64().unwrap() > 20,
        "{report}"
    );
    assert_eq!(
        report["at_risk"].as_array().unwrap().len(),
        2,
        "two currencies: {report}"
    );

    let stuck = run(&["saga", "stuck", "--source", "configured", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(
        (&stuck["summary"]["stuck"], &stuck["summary"]["slow"]),
        (&12.into(), &1.into())
    );

    let checked = run(&["invariant", "check", "--no-record", "-o", "json"])
        .expect_status(1)
        .json();

    for line in &checked["data"].as_array().unwrap()[..4] {
        assert_eq!(
            (&line["saga"], &line["verdict"]),
            (&"checkout".into(), &"violated".into()),
            "{line}"
        );
    }

    // All can be repaired but the two whose compensation failed.
    run(&[
        "reconcile",
        "checkout",
        "--apply",
        "--max-repairs",
        "20",
        "--reason",
        "r",
    ])
    .expect_status(0);

    let stuck = run(&["saga", "stuck", "--source", "configured", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(stuck["summary"]["stuck"], 2);

    // Another `reconcile` wouldn't help those two, so none of their findings suggests it.
    let id = stuck["data"][0]["saga_id"].as_str().unwrap();
    let findings = run(&["finding", "show", id, "-o", "json"])
        .expect_status(0)
        .json();
    let remedies: Vec<&str> = findings["data"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|finding| finding["next"].as_str())
        .collect();
    assert!(
        remedies.len() > 1 && remedies.iter().all(|remedy| remedy.contains("--again")),
        "{remedies:?}"
    );
}

#[test]
fn every_list_fits_a_terminal_of_100_columns() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    demo.run(&["--profile", "demo", "invariant", "check"])
        .expect_status(1);

    for list in [
        "overview",
        "poison list",
        "poison histogram --by type",
        "stream blocked",
        "dlq list",
        "dlq groups",
        "dlq histogram --by type",
        "dlq due",
        "saga list",
        "saga stuck",
        "saga report --by hour",
        "invariant list",
        "finding list",
        "audit list",
    ] {
        let program = Whizbang::without_database().env("WHIZBANG_DEMO_DIR", demo.0.path());
        // Colours would be counted.
        let program = program
            .env("NO_COLOR", "1")
            .args(["--profile", "demo"])
            .args(list.split(' '));
        let shown = program.spawn_on_terminal().finish();

        // Commands and cursors get copied, so only the terminal may wrap them.
        let copied = |line: &str| line.contains("whizbang ") || line.contains("--after ");
        for line in shown.stdout.lines().filter(|line| !copied(line)) {
            assert!(
                line.chars().count() <= 100,
                "{list}: {line}\n{}",
                shown.stdout
            );
        }
    }
}

#[test]
fn the_newest_dead_letters_of_the_outbox_replay_without_a_flag() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let newest = [
        "--profile",
        "demo",
        "dlq",
        "list",
        "--table",
        "outbox",
        "--limit",
        "7",
        "-o",
        "ids",
    ];
    let newest = demo.run(&newest).expect_status(0).stdout;
    assert_eq!(newest.lines().count(), 7);

    let mut replay = vec![
        "--profile",
        "demo",
        "replay",
        "--reason",
        "the broker is back",
        "--yes",
    ];
    replay.extend(newest.lines());

    demo.run(&replay).expect_status(0);
}

#[test]
fn beside_the_worker_a_canary_is_processed_and_a_retry_ends() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let replay = "--profile demo replay --failure-reason transport-exception --newer-than 1h \
                  --canary 2 --reason back --yes";
    let mut replay = demo.command(&replay.split(' ').collect::<Vec<_>>()).spawn();
    let mut retried = 0;
    let mut work = |limit: &[&str]| {
        let done = demo
            .run(&[&["demo", "work", "-o", "json"], limit].concat())
            .expect_status(0)
            .json();
        retried += done["data"][0]["retried"].as_i64().unwrap();
    };

    while replay.is_running() {
        work(&["--for", "1s"]);
    }

    work(&[]);
    let replayed = replay.wait();
    assert!(replayed.stderr.contains("canary: 0 of 2"), "{replayed:?}");
    assert!(retried > 0);
}

#[tokio::test]
async fn a_worker_clears_the_broker_backlog_and_keeps_no_leases() {
    let demo = Demo::new();
    let refused = demo.run(&["demo", "work"]).expect_status(8);
    assert!(
        refused.stderr.contains("whizbang demo start"),
        "{}",
        refused.stderr
    );

    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;
    let newest = "SELECT dead_letter_id FROM wh_dead_letters
                    WHERE source_table = 'wh_outbox' AND failure_reason = 2
                  ORDER BY dead_letter_id DESC LIMIT 1";
    let letter: Uuid = sqlx::query_scalar(newest)
        .fetch_one(&mut *db)
        .await
        .unwrap();
    let words = [
        "--profile",
        "demo",
        "replay",
        &letter.to_string(),
        "--reason",
        "it is back",
        "--yes",
    ];
    demo.run(&words).expect_status(0);

    let settled = format!(
        "SELECT count(*) FROM wh_dead_letters \
         WHERE dead_letter_id = '{letter}' AND recovery_status = 3"
    );
    let mut replayed = 0;
    while number(db, &settled).await == 0 {
        let done = demo
            .run(&["demo", "work", "--for", "2s", "-o", "json"])
            .expect_status(0)
            .json();
        assert!(done["data"][0]["processed"].as_i64().unwrap() > 0, "{done}");
        replayed += done["data"][0]["replayed"].as_i64().unwrap();
    }

    // The service's own recovery may have brought others back.
    assert!(replayed >= 1);

    let held = "SELECT count(*) FROM wh_outbox \
                WHERE lease_expiry BETWEEN now() AND now() + interval '10 seconds'";
    assert_eq!(number(db, held).await, 0);
}

#[test]
fn a_campaign_has_passed_and_what_it_holds_can_be_released() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let run = |args: &[&str]| {
        demo.run(&[&["--profile", "demo"], args].concat())
            .expect_status(0)
    };
    let latest = || run(&["dlq", "campaigns", "-o", "json"]).json()["data"][0].clone();
    let campaign = latest();
    assert_eq!(
        (
            &campaign["verdict"],
            &campaign["running"],
            &campaign["wave"],
            &campaign["held"]
        ),
        (&"pass".into(), &true.into(), &1.into(), &3.into())
    );

    let fingerprint = campaign["fingerprint"].as_str().unwrap();
    let release = [
        "dlq",
        "release-cohort",
        fingerprint,
        "--stagger",
        "0s",
        "--allow-out-of-order",
    ];
    run(&[&release[..], &["--reason", "it passed", "--yes"]].concat());
    assert_eq!(latest()["held"], 0);
}

#[test]
fn the_tour_waits_for_its_reader_on_a_terminal() {
    let demo = Demo::new();
    // The server would keep the terminal open.
    demo.run(&["demo", "start"]).expect_status(0);
    let program = Whizbang::without_database()
        .env("WHIZBANG_DEMO_DIR", demo.0.path())
        .args(["demo"]);
    let mut tour = program.spawn_on_terminal();
    tour.expect("q to quit");
    tour.send("\r");
    tour.expect("stream blocked");
    tour.expect("q to quit");
    tour.send("q");

    let ended = tour.finish().expect_status(0);
    assert!(
        ended.stdout.contains("demo stop") && !ended.stdout.contains("promote --dry-run"),
        "{}",
        ended.stdout
    );
}

#[test]
fn ctrl_c_in_the_tour_leaves_a_whole_record_and_a_running_server() {
    let demo = Demo::new();
    let program = Whizbang::without_database()
        .env("WHIZBANG_DEMO_DIR", demo.0.path())
        .args(["demo"]);

    // A shell makes its background jobs ignore Ctrl-C, and the test suite may be one.
    let mut tour = program.through(["env", "--default-signal=INT"]).spawn();
    while tour.is_running() && !demo.0.path().join("config.toml").is_file() {
        std::thread::sleep(Duration::from_millis(2));
    }

    std::thread::sleep(Duration::from_millis(30));

    // The process id may be reused once the tour has exited.
    if !tour.is_running() {
        panic!("the tour has ended before: {:?}", tour.wait());
    }

    tour.signal(Signal::SIGINT);
    let output = tour.wait();

    // Ended by the signal itself where it came before the first step.
    assert!([130, -2].contains(&output.status), "{output:?}");
    assert_eq!(demo.state(), "running");

    demo.run(&["--profile", "demo", "audit", "verify"])
        .expect_status(0);
}
