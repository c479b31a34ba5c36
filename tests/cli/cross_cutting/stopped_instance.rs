//! One of two instances stops. Work that the service takes over needs no operator until the
//! takeover is overdue.

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;

/// The number of streams with an unclaimed projection row that one instance owns. It also owns one
/// more stream, whose row it has claimed.
const OWNED_STREAM_COUNT: i64 = 12;

struct Service {
    owner: Uuid,
    /// One of the streams that `owner` owns.
    stream: Uuid,
    /// The stream of the row that `owner` has claimed.
    worked_on: Uuid,
}

/// Inserts two live instances, the streams that one of them owns, and one stream that is stuck
/// regardless of the instances.
async fn insert_service(db: &TestDatabase) -> Service {
    // The heartbeat is in the future, so that the instance stays alive throughout the test.
    let alive = || Row::live_instance().column("last_heartbeat_at", time("1h"));
    db.insert(alive()).await;
    let owner = db.insert(alive()).await;
    let mut streams = Vec::new();
    for number in 0..=OWNED_STREAM_COUNT {
        let stream = Uuid::now_v7();
        let event = db.insert(Row::stored_event(stream, 1)).await;
        db.insert(Row::active_stream(stream, Some(owner))).await;

        let item = Row::perspective_event()
            .stream(stream)
            .event(event)
            .at("-9m");
        db.insert(if number == OWNED_STREAM_COUNT {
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
async fn set_last_heartbeat(db: &TestDatabase, instance: Uuid, when: &str) {
    let heartbeat = time(when);
    db.execute(&format!(
        "UPDATE wh_service_instances SET last_heartbeat_at = '{heartbeat}' \
         WHERE instance_id = '{instance}'"
    ))
    .await;
}

fn run(db: &TestDatabase, args: &[&str]) -> Output {
    Whizbang::new(db).args(args).run()
}

fn run_json(db: &TestDatabase, args: &[&str]) -> Value {
    run(db, &[args, &["-o", "json"]].concat()).json()
}

/// The number of stalled streams. Every command that counts them must agree.
#[track_caller]
fn count_stalled_streams(db: &TestDatabase) -> i64 {
    let overview = run_json(db, &["overview"])["data"][0]["stalled_streams"]
        .as_i64()
        .unwrap();
    let listed = run_json(db, &["stream", "blocked", "--stuck", "--limit", "100"]);
    let metrics = run(db, &["metrics"]).expect_status(0).stdout;
    let sample_value = |line: &str| line.rsplit(' ').next().unwrap().parse::<i64>().unwrap();
    let metric = metrics
        .lines()
        .filter(|line| line.starts_with("whizbang_stalled_streams{"))
        .map(sample_value);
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

/// The result of `stream blocked` for one stream.
struct Explanation {
    output: Output,
    lane: Value,
    /// The verdict, its reasons and the remedies.
    text: String,
    remedies: Vec<String>,
}

impl Explanation {
    #[track_caller]
    fn for_stream(db: &TestDatabase, stream: Uuid) -> Self {
        let output = run(
            db,
            &["stream", "blocked", &stream.to_string(), "-o", "json"],
        );
        let lane = output.json()["data"][0].clone();
        let remedies = lane["remedies"]
            .as_array()
            .unwrap()
            .iter()
            .map(|remedy| remedy["remedy"].as_str().unwrap().to_owned())
            .collect();
        let text = format!("{} {} {}", lane["verdict"], lane["why"], lane["remedies"]);

        Self {
            output,
            lane,
            text,
            remedies,
        }
    }

    fn add_to(&self, screens: &mut Screens) {
        for field in ["verdict", "why", "remedies"] {
            screens.add_field(&self.output, &format!("/data/0/{field}"));
        }
    }
}

// Newer services ignore an owner that isn't live.
#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn work_of_a_stopped_instance_needs_nobody_until_takeover_is_overdue(db: TestDatabase) {
    let mut screens = Screens::new();
    let Service {
        owner,
        stream,
        worked_on,
    } = insert_service(&db).await;
    assert_eq!(count_stalled_streams(&db), 1);

    set_last_heartbeat(&db, owner, "-45s").await;
    assert_eq!(count_stalled_streams(&db), 1);

    let owner_id = owner.to_string();
    for args in [&["overview"][..], &["stream", "blocked"]] {
        let output = run(&db, args).expect_status(0);
        output.assert_stderr_contains(&owner_id);
        screens.add_stderr(&output);
    }

    assert!(
        run(&db, &["check", "instances", "blocked-streams"])
            .stdout
            .contains(&owner_id)
    );

    let stopped = Explanation::for_stream(&db, stream);
    assert_eq!(stopped.lane["cause"], "instance-stopped");
    assert_eq!(stopped.lane["stalled"], false);
    assert!(stopped.text.contains(&owner_id), "{}", stopped.text);
    assert_eq!(
        stopped.remedies,
        ["wait"],
        "a healthy message is no dead letter"
    );
    stopped.add_to(&mut screens);

    let leased = Explanation::for_stream(&db, worked_on);
    assert_eq!(leased.lane["cause"], "dead-lease-instance-gone");
    assert_eq!(leased.lane["stalled"], false);
    assert!(leased.text.contains(&owner_id), "{}", leased.text);
    assert_eq!(leased.remedies, ["wait"]);

    set_last_heartbeat(&db, owner, "-16m").await;
    assert_eq!(count_stalled_streams(&db), 1 + OWNED_STREAM_COUNT);

    let overdue = Explanation::for_stream(&db, stream);
    assert_eq!(overdue.lane["cause"], "unclaimed-owned-by-another");
    assert_eq!(overdue.lane["stalled"], true);
    assert!(overdue.text.contains(" 1m"), "{}", overdue.text);
    assert_eq!(overdue.remedies, ["wait"]);
    overdue.add_to(&mut screens);

    // The takeover is not overdue if the remaining instance has only just started.
    db.execute(&format!(
        "UPDATE wh_service_instances SET started_at = now() WHERE instance_id <> '{owner}'"
    ))
    .await;
    assert_eq!(count_stalled_streams(&db), 1);
}

#[suite::test(any_era)]
async fn the_lack_of_a_live_instance_is_named_as_the_cause(db: TestDatabase) {
    let mut screens = Screens::new();
    let Service {
        owner,
        stream,
        worked_on,
    } = insert_service(&db).await;
    db.execute("UPDATE wh_service_instances SET last_heartbeat_at = now() - interval '1 hour'")
        .await;
    assert_eq!(count_stalled_streams(&db), 1);

    let overview = run(&db, &["overview"]).expect_status(0);
    assert!(
        !overview.stderr.contains(&owner.to_string()),
        "{}",
        overview.stderr
    );
    screens.add_field(&run(&db, &["overview", "-o", "json"]), "/data/0/needs");

    for stream in [stream, worked_on] {
        let explanation = Explanation::for_stream(&db, stream);
        assert_eq!(explanation.lane["cause"], "unclaimed-no-instance");
        assert_eq!(explanation.lane["stalled"], false);
        assert_eq!(explanation.remedies, ["wait"]);
        explanation.add_to(&mut screens);
    }

    // A row with many attempts may be the reason why the instances crash.
    db.execute("UPDATE wh_perspective_events SET attempts = 5")
        .await;
    let remedies = Explanation::for_stream(&db, worked_on).remedies;
    assert!(remedies.contains(&"promote".to_owned()));
}

#[suite::test(any_era)]
async fn a_lease_of_an_instance_that_stopped_is_no_finding_at_once(db: TestDatabase) {
    let Service { owner, .. } = insert_service(&db).await;
    let violated = || {
        let report = run_json(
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

    set_last_heartbeat(&db, owner, "-45s").await;
    assert_eq!(violated(), 0);

    set_last_heartbeat(&db, owner, "-16m").await;
    assert_eq!(violated(), 1);
}
