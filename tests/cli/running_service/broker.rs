//! Messages are late whether or not they are leased, and a broker that is down is reported as that
//! (facts §18.2).

use serde_json::{Value, json};
use uuid::Uuid;

use super::run;
use crate::cross_cutting::notify::Webhook;
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::living_service::{Broker, LivingService};
use crate::support::message::Message;
use crate::support::row::Row;
use crate::support::screens::Screens;

const DIAGNOSIS: &str = "can't reach its broker";
const OK: i32 = 0;
const CRITICAL: i32 = 2;

fn first_record(db: &TestDatabase, line: &str) -> Value {
    run(db, &format!("{line} -o json")).json()["data"][0].clone()
}

/// Sends one message in each of 30 streams, which is more than an instance renews, and lets three
/// hours pass without a broker.
async fn begin_outage(db: &TestDatabase) -> (LivingService<'_>, Vec<Uuid>) {
    let mut service = LivingService::start(db).await;
    service.broker = Broker::Down;

    let mut ids = Vec::new();
    for _ in 0..30 {
        let [message] = Message::events();
        message.send(db).await;
        ids.push(message.id);
    }
    service.run_for(180).await;
    (service, ids)
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn a_silent_outage_is_reported_as_that(db: TestDatabase) {
    let (_service, ids) = begin_outage(&db).await;

    let mut screens = Screens::new();
    for line in [
        "overview",
        "backlog",
        "stream blocked",
        "stream blocked --oldest",
        "poison list",
        &format!("message show {}", ids[0]),
        &format!("retry {} --steal --reset-attempts --dry-run", ids[29]),
    ] {
        screens.add(&run(&db, line));
    }

    run(&db, "check oldest")
        .expect_status(CRITICAL)
        .assert_stdout_contains(DIAGNOSIS);
    assert_eq!(run(&db, "check poison").status, OK);
    assert_eq!(
        first_record(&db, "stream blocked --oldest")["cause"],
        "broker-down"
    );

    // The released figures of each state keep their meaning.
    let outbox = &first_record(&db, "overview")["tables"][0];
    assert_eq!(
        [&outbox["waiting"], &outbox["leased"], &outbox["poison"]],
        [0, 30, 5]
    );
    assert!(outbox["oldest_waiting"].is_null() && outbox["oldest_due"].is_string());

    let (_, posts) = Webhook::start().run(Whizbang::new(&db), "json", &["check"]);
    let post = json!(posts).to_string();
    assert!(
        post.contains(DIAGNOSIS) && !post.contains("promote"),
        "{post}"
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn messages_that_were_dead_lettered_unsent_point_to_the_broker(db: TestDatabase) {
    let (mut service, _) = begin_outage(&db).await;

    service.broker = Broker::Up;
    service.work().await;

    assert_eq!(service.ran.len(), 25);
    assert!(!run(&db, "overview").stdout.contains(DIAGNOSIS));
    Screens::new().add(&run(&db, "dlq groups"));
    let replayed = change(&db, "replay --cause transient")
        .json_output()
        .run()
        .expect_status(0);
    assert_eq!(replayed.json()["summary"]["done"], 5);
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn every_main_command_works_after_three_hours_without_a_broker(db: TestDatabase) {
    let (mut service, mut ids) = begin_outage(&db).await;

    // An older service keeps trying, and dead-letters the messages with the broker's error.
    let (line, evidence) = if db.era() >= Era::V0_2624 {
        ("overview", DIAGNOSIS)
    } else {
        ("dlq groups", "BrokerUnreachable")
    };
    run(&db, line).assert_stdout_contains(evidence);

    service.broker = Broker::Up;
    service.work().await;
    let [head, follower] = Message::events();
    for message in [&head, &follower] {
        message.send(&db).await;
        ids.push(message.id);
    }

    let succeed = |line: &str| change(&db, line).json_output().run().expect_status(0);
    succeed(&format!("park {}", head.id));
    service.run_for(5).await;
    assert_eq!(
        first_record(&db, "stream blocked")["message_id"],
        json!(head.id)
    );
    assert_eq!(
        first_record(&db, &format!("stream blocked {}", follower.id))["cause"],
        "parked"
    );
    succeed(&format!("promote {}", head.id));
    succeed("undo");
    succeed(&format!("unpark {}", head.id));
    assert!(first_record(&db, "dlq list").is_object());
    succeed("replay --all");
    service.work().await;

    service.ran.sort_unstable();
    ids.sort_unstable();
    assert_eq!(service.ran, ids, "every message runs once");
    assert_eq!(run(&db, "check").status, OK);
}

/// An outbox row that `instance` has held for an hour.
fn held_by(instance: Uuid) -> Row {
    Row::outbox()
        .at("-1h")
        .attempts(1)
        .leased_by(instance, "4m")
}

#[suite::test(any_era)]
async fn one_late_stream_may_be_poison(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    db.insert(held_by(instance).attempts(10)).await;

    assert_eq!(run(&db, "check oldest").status, CRITICAL);
    assert_ne!(run(&db, "check poison").status, OK);
    let promote = run(&db, "promote --all --steal --generation g --dry-run");
    assert!(!promote.stderr.contains("broker"), "{}", promote.stderr);
    let mut screens = Screens::new();
    screens.add(&run(&db, "overview"));
    screens.add(&run(&db, "stream blocked --oldest"));
}

#[suite::test(any_era)]
async fn a_service_that_is_catching_up_has_a_broker(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for _ in 0..3 {
        db.insert(held_by(instance)).await;
    }
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).at("-55m").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-50m")).await;
    run(&db, "overview").assert_stdout_contains(DIAGNOSIS);

    db.insert(Row::outbox().at("-50m")).await;
    run(&db, "overview").assert_stdout_contains("not keeping up");

    // It would have finished them within one lease.
    db.execute("UPDATE wh_outbox SET attempts = 2 WHERE instance_id IS NOT NULL")
        .await;
    run(&db, "overview").assert_stdout_contains(DIAGNOSIS);
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521))]
async fn messages_that_an_operator_has_just_freed_are_no_evidence(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for _ in 0..3 {
        let stream = Uuid::now_v7();
        db.insert(Row::outbox().stream(stream).at("-2h").parked())
            .await;
        db.insert(held_by(instance).stream(stream)).await;
    }
    let other = db.insert(Row::outbox().parked()).await;
    change(&db, &format!("unpark {other} --include-postponed"))
        .json_output()
        .run()
        .expect_status(0);
    run(&db, "overview").assert_stdout_contains(DIAGNOSIS);

    change(&db, "unpark --all --include-postponed")
        .json_output()
        .run()
        .expect_status(0);
    assert!(!run(&db, "overview").stdout.contains(DIAGNOSIS));

    db.execute("UPDATE wh_outbox SET attempts = 2 WHERE instance_id IS NOT NULL")
        .await;
    db.insert(Row::outbox()).await;
    run(&db, "overview").assert_stdout_contains("3 outbox messages have waited up to 1h");
}

#[suite::test(any_era)]
async fn the_rows_of_a_dead_instance_are_late_and_in_the_backlog(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let gone = db.insert(Row::gone_instance()).await;
    for _ in 0..2 {
        db.insert(held_by(gone)).await;
    }
    db.insert(Row::outbox()).await;

    run(&db, "check backlog").assert_stdout_contains("'backlog'=3;");
    assert_eq!(run(&db, "check oldest").status, CRITICAL);
    assert!(!run(&db, "overview").stdout.contains(DIAGNOSIS));
}

#[suite::test(each_era)]
async fn recent_scheduled_and_replayed_messages_are_not_late(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for _ in 0..2 {
        db.insert(DeadLetter::outbox_without_stream().at("-1h"))
            .await;
    }
    change(&db, "replay --all")
        .json_output()
        .run()
        .expect_status(0);
    db.execute(&format!(
        "UPDATE wh_outbox SET created_at = now() - interval '1 day', attempts = 1,
             instance_id = '{instance}', lease_expiry = now() + interval '5 minutes'"
    ))
    .await;
    for _ in 0..2 {
        db.insert(held_by(instance).at("-2m")).await;
        db.insert(held_by(instance).scheduled_in("-1m")).await;
        db.insert(Row::outbox().at("-1h").scheduled_in("1h")).await;
    }

    run(&db, "check oldest").expect_status(OK);
    assert!(!run(&db, "stream blocked").stderr.contains(DIAGNOSIS));
}

#[suite::test(any_era(V0_2603, StandAlone))]
async fn leased_idle_work_is_not_late(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for row in [Row::inbox(), Row::perspective_event()] {
        let idle = row.column("priority", 400).at("-1h");
        db.insert(idle.leased_by(instance, "4m")).await;
    }

    let checked = run(&db, "check oldest backlog").expect_status(OK);
    checked.assert_stdout_contains("'backlog'=0;");
}

#[suite::test(each_era)]
async fn real_failures_are_still_posted_during_an_outage(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    for _ in 0..3 {
        db.insert(held_by(instance).attempts(12)).await;
    }
    db.insert(Row::outbox().attempts(12).parked()).await;
    run(&db, "check poison").assert_stdout_contains("'poison'=1;");
    let failing = Row::inbox()
        .attempts(10)
        .failed("System.FormatException: not a date");
    db.insert(failing.scheduled_in("4m")).await;

    let (_, posts) = Webhook::start().run(Whizbang::new(&db), "json", &["check", "poison"]);

    let causes = posts[0]["problems"][0]["causes"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(causes.iter().map(|cause| &cause["count"])),
        [1]
    );
}

#[suite::test(any_era)]
async fn one_of_several_instances_is_named_instead_of_the_broker(db: TestDatabase) {
    let stuck = db
        .insert(Row::live_instance().column("host_name", "orders-7"))
        .await;
    let other = db.insert(Row::live_instance()).await;
    for _ in 0..3 {
        db.insert(held_by(stuck)).await;
    }
    db.insert(held_by(other).at("-1s")).await;

    let mut screens = Screens::new();
    for line in ["overview", "stream blocked", "stream blocked --oldest"] {
        screens.add(&run(&db, line));
    }
    let cause = || first_record(&db, "stream blocked --oldest")["cause"].clone();
    assert_eq!(cause(), "live-lease");

    db.insert(held_by(other)).await;
    assert_eq!(cause(), "broker-down");
}
