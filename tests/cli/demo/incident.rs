//! The contents of the incident that the demo sets up.

use std::time::{Duration, Instant};

use sqlx::postgres::PgConnection;
use sqlx::{Connection, Executor, Row};
use uuid::Uuid;

use super::{Demo, query_count};

/// What the demo's data must contain, each with SQL that counts it.
const DETAILS: [(&str, &str); 11] = [
    (
        "a type name without a version",
        "SELECT count(*) FROM wh_inbox WHERE message_type !~ 'Version='",
    ),
    (
        "a generation of the application's own",
        "SELECT count(*) FROM wh_dead_letters WHERE generation !~ '^whizbang/'",
    ),
    (
        "a .NET stack trace",
        r"SELECT count(*) FROM wh_dead_letters WHERE error_text ~ '\n   at Shop\.'",
    ),
    (
        "Japanese in an error",
        "SELECT count(*) FROM wh_dead_letters WHERE error_text ~ '番地'",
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
];

#[suite::test(full)]
async fn the_incident_is_realistic() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;

    let work_sql = "SELECT count(*) FROM (
                        SELECT stream_id FROM wh_outbox
                        UNION ALL SELECT stream_id FROM wh_inbox
                        UNION ALL SELECT stream_id FROM wh_perspective_events) AS w";
    let messages = query_count(db, work_sql).await;
    assert!((4800..5200).contains(&messages), "{messages} messages");

    let streams_sql = "SELECT count(*) FROM (
                           SELECT stream_id FROM wh_outbox
                           UNION SELECT stream_id FROM wh_inbox
                           UNION SELECT stream_id FROM wh_perspective_events
                           UNION SELECT stream_id FROM wh_dead_letters) AS s";
    let streams = query_count(db, streams_sql).await;
    assert!((280..=300).contains(&streams), "{streams} streams");
    assert_eq!(
        query_count(db, "SELECT count(*) FROM wh_dead_letters").await,
        648
    );

    // The cause of a row that has used up its attempts is only in its text.
    let other_reason_sql = "SELECT count(*) FROM wh_dead_letters
                            WHERE attempts_when_dlq >= 10 AND failure_reason NOT IN (5, 17)";
    assert_eq!(query_count(db, other_reason_sql).await, 0);

    // Ids are in the order of time, as those of the service are.
    let disorder_sql = "SELECT count(*) FROM (
                            SELECT lag(dead_lettered_at) OVER (ORDER BY dead_letter_id)
                                   - dead_lettered_at AS gap
                            FROM wh_dead_letters) AS d WHERE gap > interval '1 millisecond'";
    assert_eq!(query_count(db, disorder_sql).await, 0);

    for (what, sql) in DETAILS {
        assert!(query_count(db, sql).await > 0, "{what}");
    }

    // Heartbeats are renewed, not dated in the future.
    assert_eq!(
        query_count(
            db,
            "SELECT count(*) FROM wh_service_instances WHERE last_heartbeat_at > clock_timestamp()"
        )
        .await,
        0
    );

    let halves_sql =
        "SELECT count(*) FROM wh_inbox FULL JOIN wh_inbox_state AS s USING (message_id)
                  WHERE event_data IS NULL OR s.status IS NULL";
    assert_eq!(query_count(db, halves_sql).await, 0);

    let other_sql = "SELECT count(*) FROM (
                     SELECT event_data FROM wh_outbox WHERE NOT metadata ? 'scheduleId'
                     UNION ALL SELECT event_data FROM wh_inbox
                     UNION ALL SELECT envelope -> 'event_data' FROM wh_dead_letters
                       WHERE source_table <> 'wh_perspective_events') AS m (envelope)
                     WHERE NOT envelope ?& '{v,dc,id,p,h,sid,sseq}'
                       OR NOT envelope #> '{h,0}' ?& '{si,ts,to,co,tp,md}'";
    assert_eq!(query_count(db, other_sql).await, 0);
}

#[suite::test(full)]
async fn a_double_charge_is_not_left_to_a_person_while_its_refund_waits() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    demo.run_on_profile(&["invariant", "check"]);
    let sql = "SELECT saga_id FROM whizbang_operator.findings WHERE invariant = 'captured-twice'";
    let db = &mut demo.connect().await;
    let saga: String = sqlx::query_scalar(sql).fetch_one(db).await.unwrap();

    let shown = demo.run_on_profile(&["saga", "show", &saga]);

    shown.assert_stdout_contains("saga's RefundPayment");
    assert!(shown.next_steps()[0].starts_with("stream blocked"));

    demo.run_on_profile(&["demo", "work"]).expect_status(0);
    let shown = demo.run_on_profile(&["saga", "show", &saga]);
    shown.assert_stdout_contains("no longer violates captured-twice");
    assert!(shown.next_steps()[0].starts_with("invariant check"));
    let probed = demo.run_on_profile(&["saga", "probe", &saga, "-o", "json"]);
    assert_eq!(probed.json()["summary"]["repeated"], 0);
}

/// Lets a paid checkout fail without a refund, records its findings, and returns its id.
async fn fail_without_refund(demo: &Demo) -> String {
    let sql = "UPDATE checkouts SET state = 'FAILED', updated_at = now()
                WHERE total = 11.50 RETURNING checkout_id::text";
    let db = &mut demo.connect().await;
    let saga = sqlx::query_scalar(sql).fetch_one(db).await.unwrap();
    demo.run_on_profile(&["invariant", "check"]);
    saga
}

#[suite::test(full)]
async fn the_screens_lead_to_the_refund_of_a_failed_checkout() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let saga = fail_without_refund(&demo).await;

    let mut screen = demo.run_on_profile(&["saga", "show", &saga]);
    for expected in ["reconcile", "saga compensate"] {
        let step = screen.next_steps()[0].to_owned();
        assert!(step.starts_with(expected), "{screen:#?}");
        screen = demo.run(&Vec::from_iter(step.split(' ')));
    }

    screen.assert_stdout_contains("refunds 11.50 EUR");
}

#[suite::test(full)]
async fn a_refund_by_hand_draws_a_warning_while_another_is_queued() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let saga = fail_without_refund(&demo).await;
    let sql = format!(
        "UPDATE wh_outbox SET stream_id = '{saga}' WHERE message_type LIKE '%RefundPayment%';
         INSERT INTO payments VALUES ('by hand', '{saga}', -11.50, 'EUR', now())"
    );
    demo.connect()
        .await
        .execute(sqlx::AssertSqlSafe(sql))
        .await
        .unwrap();

    for topic in ["saga", "finding"] {
        let shown = demo.run_on_profile(&[topic, "show", &saga]);
        shown.assert_stdout_contains("no longer violates captured-for-nothing");
        shown.assert_stdout_contains("would repeat the fix");
        shown.assert_stdout_contains("saga's RefundPayment");
    }
}

#[suite::test(full)]
async fn a_failed_refund_that_was_made_by_hand_draws_a_warning() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    demo.run_on_profile(&["invariant", "check"]);
    let sql = "INSERT INTO payments
               SELECT 'by hand', checkout_id, -total, currency, now() FROM checkouts
                WHERE state = 'COMPENSATION_FAILED' AND total = 57.86 RETURNING checkout_id::text";
    let db = &mut demo.connect().await;
    let saga: String = sqlx::query_scalar(sql).fetch_one(db).await.unwrap();

    let shown = demo.run_on_profile(&["saga", "show", &saga]);

    shown.assert_stdout_contains("no longer violates captured-for-nothing");
    shown.assert_stdout_contains("would repeat the fix");
}

#[suite::test(full)]
fn a_payload_field_finds_a_message_in_every_list() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    for (list, order_number) in [
        ("dlq list", "SO-2026-104172"),
        ("poison list", "SO-2026-104005"),
        ("stream blocked", "SO-2026-104040"),
        ("stream show", "SO-2026-104040"),
    ] {
        let find = |order_number: &str| {
            let condition = format!("payload.OrderNumber={order_number}");
            let mut words: Vec<&str> = list.split(' ').collect();
            words.extend(["--where", &condition, "-o", "ids"]);
            demo.run_on_profile(&words)
                .expect_status(0)
                .stdout
                .lines()
                .count()
        };

        assert!(find(order_number) > 0, "{list}");
        assert_eq!(find("SO-2026-0"), 0, "{list}");
    }
}

#[suite::test(full)]
async fn the_instances_live_as_long_as_the_server_and_the_vanished_one_stays_gone() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;
    db.execute("UPDATE wh_service_instances SET last_heartbeat_at = now() - interval '1 hour'")
        .await
        .unwrap();

    let live_instances_sql = "SELECT count(*) FROM wh_live_instance_ids()";
    let end = Instant::now() + Duration::from_secs(60);
    while query_count(db, live_instances_sql).await < 2 {
        assert!(Instant::now() < end, "nobody renews the heartbeats");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    assert_eq!(
        query_count(db, "SELECT count(*) FROM wh_service_instances").await,
        2
    );

    let gone_instances_sql =
        "SELECT count(*) FROM wh_instance_evictions WHERE NOT wh_instance_is_live(instance_id)";
    assert_eq!(query_count(db, gone_instances_sql).await, 1);

    // Only one session sends heartbeats, however often the demo is started.
    demo.run(&["demo", "start"]).expect_status(0);
    let sessions_sql =
        "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'heartbeats'";
    assert_eq!(query_count(db, sessions_sql).await, 1);
}

/// Queries for a blocked stream: find its head, find the followers of head $1, and free head $1.
struct BlockedStream {
    cause: &'static str,
    head: &'static str,
    followers: &'static str,
    free: &'static str,
}

const OUTBOX_FOLLOWERS_SQL: &str = "SELECT f.message_id
                                      FROM wh_outbox AS h JOIN wh_outbox AS f USING (stream_id)
                                    WHERE h.message_id = $1 AND f.created_at > h.created_at
                                      AND f.processed_at IS NULL";

const FREE_OUTBOX_SQL: &str = "UPDATE wh_outbox SET scheduled_for = NULL WHERE message_id = $1";

const BLOCKED: [BlockedStream; 4] = [
    BlockedStream {
        cause: "retrying",
        head: "SELECT message_id FROM wh_outbox
                 WHERE status & 32768 <> 0 AND scheduled_for > now() AND scheduled_for <> 'infinity'
               ORDER BY attempts DESC LIMIT 1",
        followers: OUTBOX_FOLLOWERS_SQL,
        free: FREE_OUTBOX_SQL,
    },
    BlockedStream {
        cause: "parked by an operator",
        head: "SELECT o.message_id
                 FROM wh_outbox AS o JOIN whizbang_operator.items AS i USING (message_id)
               JOIN whizbang_operator.operations AS p USING (operation_id)
               WHERE p.action = 'park' AND i.result = 'done' AND o.scheduled_for = 'infinity'",
        followers: OUTBOX_FOLLOWERS_SQL,
        free: FREE_OUTBOX_SQL,
    },
    BlockedStream {
        cause: "at-most-once occurrence",
        head: "SELECT o.message_id
                 FROM wh_outbox AS o JOIN wh_schedule_runs AS r ON r.occurrence_id = o.message_id
               JOIN wh_schedules AS s ON s.schedule_id = r.schedule_id
               WHERE r.status = 1 AND s.delivery_guarantee = 1
                 AND o.metadata ->> 'deliveryGuarantee' = '1'
                 AND o.scheduled_for = 'infinity'",
        followers: OUTBOX_FOLLOWERS_SQL,
        free: FREE_OUTBOX_SQL,
    },
    BlockedStream {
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

/// Returns the rows that the service's two instances would claim if both were alive.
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

#[suite::test(full)]
async fn four_streams_have_followers_that_cannot_be_claimed() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;

    for BlockedStream {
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
    (
        "a poison payload",
        "wh_dead_letters AS d ON d.stream_id = c.checkout_id AND d.failure_reason = 3",
    ),
    (
        "a partial completion",
        "stock_holds AS h ON h.checkout_id = c.checkout_id AND units > 0 AND state = 'PAYING'
         AND NOT EXISTS (SELECT FROM payments AS p WHERE p.checkout_id = c.checkout_id)",
    ),
    (
        "a failed compensation",
        "wh_dead_letters AS d ON d.stream_id = c.checkout_id AND state = 'COMPENSATION_FAILED'",
    ),
    (
        "a duplicate",
        "payments AS p ON p.checkout_id = c.checkout_id AND p.key LIKE '%-2'",
    ),
    (
        "a lost event",
        "payments AS p ON p.checkout_id = c.checkout_id AND state = 'PAYING'
         AND NOT EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.stream_id = c.checkout_id)",
    ),
    (
        "two drivers",
        "wh_inbox_state AS m ON m.stream_id = c.checkout_id AND m.failure_reason = 7",
    ),
    (
        "a zombie",
        "wh_event_store AS e ON e.stream_id = c.checkout_id AND state = 'RESERVING' AND updated_at \
         < now() - interval '1 hour'",
    ),
];

#[suite::test(full)]
async fn checkouts_fail_in_every_way_and_most_succeed() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let db = &mut demo.connect().await;

    for (failure, found) in FAILURES {
        let sql = format!("SELECT count(DISTINCT c.checkout_id) FROM checkouts AS c JOIN {found}");
        assert!(query_count(db, &sql).await > 0, "{failure}");
    }

    let run = |args: &[&str]| demo.run_on_profile(args);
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

    // A job repairs the five that have no messages left, once they have been quiet for long enough.
    run(&["reconcile", "checkout"]).expect_status(0);
    let pass_quiet_period = "UPDATE whizbang_operator.findings
                             SET quiet_since = quiet_since - interval '1 hour',
                                 changed_at = changed_at - interval '1 hour'";
    sqlx::raw_sql(pass_quiet_period)
        .execute(&mut *db)
        .await
        .unwrap();
    run(&["reconcile", "checkout", "--apply", "--reason", "r", "--yes"]).expect_status(0);

    let stuck = run(&["saga", "stuck", "--source", "configured", "-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(stuck["summary"]["stuck"], 7);

    // Another `reconcile` wouldn't help the others, so their findings lead to their messages.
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
        remedies.len() > 1 && remedies.iter().all(|remedy| remedy.contains("dlq show")),
        "{remedies:?}"
    );
}

#[suite::test(full)]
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
        // Color codes would count as characters.
        let program = demo
            .command(&["--profile", "demo"])
            .env("NO_COLOR", "1")
            .args(list.split(' '));
        let shown = program.spawn_on_terminal().finish();

        // Commands and cursors get copied, so only the terminal may wrap them.
        let is_copied = |line: &str| line.contains("whizbang ") || line.contains("--after ");
        for line in shown.stdout.lines().filter(|line| !is_copied(line)) {
            assert!(
                line.chars().count() <= 100,
                "{list}: {line}\n{}",
                shown.stdout
            );
        }
    }
}

#[suite::test(full)]
fn the_dead_letters_that_died_once_replay_without_a_flag() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);

    let list = "dlq list --table outbox --status will-be-retried -o ids";
    let list: Vec<&str> = list.split(' ').collect();
    let pending = demo.run_on_profile(&list).expect_status(0).stdout;
    assert_eq!(pending.lines().count(), 6);

    let mut replay = vec!["replay", "--reason", "the broker is back", "--yes"];
    replay.extend(pending.lines());
    demo.run_on_profile(&replay).expect_status(0);
}

#[suite::test(full)]
fn a_campaign_has_passed_and_what_it_holds_can_be_released() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let run = |args: &[&str]| demo.run_on_profile(args).expect_status(0);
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

#[suite::test(full)]
fn undoing_a_replay_leaves_the_same_dead_letters_replayable() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let run = |args: &[&str]| {
        demo.run(
            &[
                args,
                &["--profile", "demo", "--reason", "r", "--yes", "-o", "json"],
            ]
            .concat(),
        )
    };
    let replay_inbox = || {
        let filter = ["replay", "--status", "needs-decision", "--table", "inbox"];
        run(&filter).json()["summary"]["done"].as_u64().unwrap()
    };

    let count = replay_inbox();
    assert!(count > 0);
    run(&["undo"]).expect_status(0);
    assert_eq!(replay_inbox(), count);
}
