//! One of two instances stops. Work that the service takes over needs no operator until the
//! takeover is overdue.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

on_every_era!(
    work_of_a_stopped_instance_needs_nobody_until_takeover_is_overdue,
    the_lack_of_a_live_instance_is_named_as_the_cause,
    a_lease_of_an_instance_that_stopped_is_no_finding_at_once,
);

/// Streams that one instance owns, each with an item for a projection that nobody works on; one
/// more is being worked on.
const OWNED: i64 = 12;

struct Service {
    owner: Uuid,
    /// A stream of the owner.
    stream: Uuid,
    /// The stream of the item that it works on.
    worked_on: Uuid,
}

/// Two instances that are alive, the streams of one of them, and one stream that is stuck whatever
/// they do.
async fn service(db: &TestDatabase) -> Service {
    // Alive for as long as a test takes.
    let alive = || Row::live_instance().column("last_heartbeat_at", time("1h"));
    db.insert(alive()).await;
    let owner = db.insert(alive()).await;
    let mut streams = Vec::new();
    for number in 0..=OWNED {
        let stream = Uuid::now_v7();
        let event = db.insert(Row::stored_event(stream, 1)).await;
        db.insert(Row::active_stream(stream, Some(owner))).await;

        let item = Row::perspective_event()
            .stream(stream)
            .event(event)
            .at("-9m");
        db.insert(if number == OWNED {
            item.attempts(1).leased_by(owner, "4m")
        } else {
            item
        })
        .await;

        streams.push(stream);
    }

    db.insert(Row::outbox().at("-9m").parked()).await;
    Service {
        owner,
        stream: streams[0],
        worked_on: streams.pop().unwrap(),
    }
}

/// Sets the instance's last heartbeat.
async fn silent_since(db: &TestDatabase, instance: Uuid, when: &str) {
    let heartbeat = time(when);
    db.execute(&format!(
        "UPDATE wh_service_instances SET last_heartbeat_at = '{heartbeat}' \
         WHERE instance_id = '{instance}'"
    ))
    .await;
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args.iter().copied()).run()
}

fn json(db: &TestDatabase, args: &[&str]) -> Value {
    run(db, &[args, &["-o", "json"]].concat()).json()
}

/// The heads that need somebody, as each command counts them; they must agree.
#[track_caller]
fn need_somebody(db: &TestDatabase) -> i64 {
    let overview = json(db, &["overview"])["data"][0]["stalled_streams"]
        .as_i64()
        .unwrap();
    let listed = json(db, &["stream", "blocked", "--stalled", "--limit", "100"]);
    let metrics = run(db, &["metrics"]).expect_status(0).stdout;
    let counted = |line: &str| line.rsplit(' ').next().unwrap().parse::<i64>().unwrap();
    let metric = metrics
        .lines()
        .filter(|line| line.starts_with("whizbang_stalled_streams{"))
        .map(counted);
    let check = run(db, &["check", "blocked-streams"]);
    let state = i32::from(overview > 0) + i32::from(overview > 10);
    assert_eq!(check.status, state, "{}", check.stdout);
    assert_eq!(
        listed["data"].as_array().unwrap().len() as i64,
        overview,
        "{listed}"
    );
    assert_eq!(metric.sum::<i64>(), overview);
    overview
}

#[track_caller]
fn explained(db: &TestDatabase, stream: Uuid) -> (Value, String, Vec<String>) {
    let lane = json(db, &["stream", "blocked", &stream.to_string()])["data"][0].clone();
    let remedies = lane["remedies"].as_array().unwrap().iter();
    let names = remedies
        .map(|remedy| remedy["remedy"].as_str().unwrap().to_owned())
        .collect();
    let text = format!("{} {} {}", lane["verdict"], lane["why"], lane["remedies"]);
    (lane, text, names)
}

async fn work_of_a_stopped_instance_needs_nobody_until_takeover_is_overdue(db: TestDatabase) {
    let mut screens = Screens::new();
    let Service {
        owner,
        stream,
        worked_on,
    } = service(&db).await;
    assert_eq!(need_somebody(&db), 1);

    silent_since(&db, owner, "-45s").await;
    assert_eq!(need_somebody(&db), 1);

    let told = owner.to_string();
    for args in [&["overview"][..], &["stream", "blocked"]] {
        let notes = run(&db, args).expect_status(0).stderr;
        assert!(notes.contains(&told), "{notes}");
        screens.add_text(&args.join(" "), notes);
    }

    assert!(
        run(&db, &["check", "instances", "blocked-streams"])
            .stdout
            .contains(&told)
    );

    let (lane, text, remedies) = explained(&db, stream);
    assert_eq!(
        (&lane["cause"], &lane["stalled"]),
        (&json!("instance-stopped"), &json!(false))
    );
    assert!(text.contains(&told), "{text}");
    screens.add_text("stopped", text);
    assert_eq!(remedies, ["wait"], "a healthy message is no dead letter");

    let (lane, text, remedies) = explained(&db, worked_on);
    assert_eq!(
        (&lane["cause"], &lane["stalled"]),
        (&json!("dead-lease-instance-gone"), &json!(false))
    );
    assert!(text.contains(&told), "{text}");
    assert_eq!(remedies, ["wait"]);

    silent_since(&db, owner, "-16m").await;
    assert_eq!(need_somebody(&db), 1 + OWNED);

    let (lane, text, remedies) = explained(&db, stream);
    assert_eq!(
        (&lane["cause"], &lane["stalled"]),
        (&json!("unclaimed-owned-by-another"), &json!(true))
    );
    assert!(text.contains(" 1m"), "{text}");
    screens.add_text("overdue", text);
    assert_eq!(remedies, ["wait"]);

    // An instance that has just started has had no time for it yet.
    db.execute(&format!(
        "UPDATE wh_service_instances SET started_at = now() WHERE instance_id <> '{owner}'"
    ))
    .await;
    assert_eq!(need_somebody(&db), 1);
}

async fn the_lack_of_a_live_instance_is_named_as_the_cause(db: TestDatabase) {
    let mut screens = Screens::new();
    let Service {
        owner,
        stream,
        worked_on,
    } = service(&db).await;
    db.execute("UPDATE wh_service_instances SET last_heartbeat_at = now() - interval '1 hour'")
        .await;
    assert_eq!(need_somebody(&db), 1);

    let overview = run(&db, &["overview"]).expect_status(0);
    assert!(
        !overview.stderr.contains(&owner.to_string()),
        "{}",
        overview.stderr
    );
    screens.add_text("needs", &json(&db, &["overview"])["data"][0]["needs"]);

    for stream in [stream, worked_on] {
        let (lane, text, remedies) = explained(&db, stream);
        assert_eq!(
            (&lane["cause"], &lane["stalled"]),
            (&json!("unclaimed-no-instance"), &json!(false))
        );
        screens.add_text("explanation", text);
        assert_eq!(remedies, ["wait"]);
    }

    // An item with many attempts may be what crashes the instances.
    db.execute("UPDATE wh_perspective_events SET attempts = 5")
        .await;
    assert!(explained(&db, worked_on).2.contains(&"promote".to_owned()));
}

async fn a_lease_of_an_instance_that_stopped_is_no_finding_at_once(db: TestDatabase) {
    let Service { owner, .. } = service(&db).await;
    let violated = || {
        let report = json(
            &db,
            &[
                "invariant",
                "check",
                "lease-of-gone-instance",
                "--no-record",
            ],
        );

        report["data"][0]["violations"].as_i64().unwrap()
    };

    silent_since(&db, owner, "-45s").await;
    assert_eq!(violated(), 0);

    silent_since(&db, owner, "-16m").await;
    assert_eq!(violated(), 1);
}
