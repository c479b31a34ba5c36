//! An outage in which publishing fails is reported before its first dead letter (facts §18.1).

use serde_json::json;
use uuid::Uuid;

use super::run;
use crate::cross_cutting::notify::Webhook;
use crate::support::change::change;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::living_service::UNREACHABLE;
use crate::support::row::Row;
use crate::support::screens::Screens;

const OK: i32 = 0;
const WARNING: i32 = 1;
const CRITICAL: i32 = 2;

fn failing(age: &str, attempts: i32, retry_in: &str) -> Row {
    let row = Row::outbox().at(age).attempts(attempts);
    row.failed(UNREACHABLE).scheduled_in(retry_in)
}

async fn add_outage(db: &TestDatabase) {
    db.insert(Row::live_instance()).await;
    for _ in 0..3 {
        db.insert(failing("-31m", 8, "4m")).await;
    }
}

#[suite::test(quick, each_era)]
async fn it_is_reported_with_its_error(db: TestDatabase) {
    add_outage(&db).await;

    Screens::new().add(&run(&db, "overview"));
    let (check, posts) = Webhook::start().run(Whizbang::new(&db), "json", &["check"]);
    let check = check.expect_status(CRITICAL);
    check.assert_stdout_contains("'oldest'=0s;");
    check.assert_stdout_contains("BrokerUnreachable");
    assert!(json!(posts).to_string().contains("BrokerUnreachable"));
}

#[suite::test(any_era)]
async fn it_uses_the_thresholds_of_oldest(db: TestDatabase) {
    add_outage(&db).await;

    run(&db, "check oldest -w 3000 -c 4000").expect_status(OK);
    run(&db, "check oldest -c oldest=4000").expect_status(WARNING);
    run(&db, "check oldest -c 4000 -c oldest-failing=600").expect_status(CRITICAL);
}

#[suite::test(any_era)]
async fn only_lasting_failures_of_several_streams_count(db: TestDatabase) {
    let instance = db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let cases: [(&str, &dyn Fn() -> Row, i32); 9] = [
        ("brief", &|| failing("-2m", 2, "1m"), OK),
        ("scheduled, one failure", &|| failing("-9d", 1, "1m"), OK),
        ("scheduled, two failures", &|| failing("-9d", 2, "2m"), OK),
        (
            "one stream",
            &|| failing("-31m", 8, "4m").stream(stream),
            OK,
        ),
        ("parked", &|| failing("-31m", 8, "4m").parked(), OK),
        ("poison", &|| failing("-40m", 10, "4m"), OK),
        ("six minutes", &|| failing("-6m", 3, "1m"), WARNING),
        (
            "scheduled, many failures",
            &|| failing("-9d", 5, "4m"),
            WARNING,
        ),
        (
            "running",
            &|| failing("-33m", 9, "-1s").leased_by(instance, "5m"),
            CRITICAL,
        ),
    ];

    for (name, row, status) in cases {
        db.insert(row()).await;
        db.insert(row()).await;
        assert_eq!(run(&db, "check oldest").status, status, "{name}");
        db.execute("DELETE FROM wh_outbox").await;
    }
}

#[suite::test(any_era)]
async fn a_pause_stops_the_clock_and_an_unpark_restarts_it(db: TestDatabase) {
    add_outage(&db).await;

    // Only the audit log tells such a short pause from a back-off.
    for line in [
        "park --failing-types 3 --until +5m",
        "unpark --paused --all",
    ] {
        let changed = change(&db, line).json_output().run().expect_status(0);
        assert_eq!(changed.json()["summary"]["done"], 3);
        run(&db, "check oldest").expect_status(OK);
    }
    db.execute("UPDATE wh_outbox SET attempts = 9, scheduled_for = now() + '5 min'")
        .await;
    run(&db, "check oldest").expect_status(OK);
}

#[suite::test(any_era)]
async fn an_acknowledged_wait_does_not_hide_it(db: TestDatabase) {
    db.insert(Row::inbox().at("-3h")).await;
    change(&db, "check --ack oldest --until +4h")
        .json_output()
        .run()
        .expect_status(0);

    add_outage(&db).await;

    run(&db, "check oldest").expect_status(CRITICAL);
    Screens::new().add(&run(&db, "overview"));
}

#[suite::test(any_era)]
async fn an_acknowledgement_covers_only_its_error(db: TestDatabase) {
    add_outage(&db).await;
    change(&db, "check --ack oldest --until +4h")
        .json_output()
        .run()
        .expect_status(0);
    let id = db.insert(failing("-20m", 6, "4m")).await;
    run(&db, "check oldest").expect_status(OK);

    let error = "AlreadyClosedException: Already closed: code=320, text='CONNECTION_FORCED - \
                 password rotated', classId=0, methodId=0";
    for _ in 0..5 {
        db.insert(failing("-10m", 4, "4m").error(error)).await;
    }

    let check = run(&db, "check oldest").expect_status(CRITICAL);
    check.assert_stdout_contains("BrokerUnreachable");
    check.assert_stdout_contains("password rotated");
    let mut screens = Screens::new();
    screens.add(&run(&db, "overview"));
    screens.add(&run(&db, &format!("stream blocked {id}")));
}

#[suite::test(full, any_era)]
async fn messages_that_stop_running_are_not_posted_as_a_recovery(db: TestDatabase) {
    let webhook = Webhook::start();
    let titles_of_an_hour = || {
        let mut titles = Vec::new();
        for _ in 0..2 {
            webhook.pass_minutes(31);
            let (_, posts) = webhook.run(Whizbang::new(&db), "json", &["check"]);
            titles.extend(posts.iter().map(|post| post["title"].to_string()));
        }
        titles.join("\n")
    };
    add_outage(&db).await;
    titles_of_an_hour();

    let mut promote =
        "promote --all --let-service-recover --include-postponed --allow-unknown-order".to_owned();
    if matches!(db.era(), Era::V0_962 | Era::V0_1024 | Era::V0_2603) {
        promote += " --allow-lossy";
    }
    for stop in ["park --failing-types 3 --until +2h", "park --all", &promote] {
        change(&db, stop).json_output().run().expect_status(0);

        let titles = titles_of_an_hour();
        assert!(!titles.is_empty(), "{stop}");
        assert!(!titles.to_lowercase().contains("resolved"), "{titles}");
    }

    db.execute("DELETE FROM wh_dead_letters").await;
    assert!(titles_of_an_hour().contains("Resolved"));
}

#[suite::test(any_era)]
async fn only_a_first_failure_needs_no_action(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let first = db.insert(failing("-10s", 1, "50s")).await;
    let lasting = db.insert(failing("-31m", 8, "4m")).await;

    let mut screens = Screens::new();
    for id in [first, lasting] {
        screens.add(&run(&db, &format!("stream blocked {id}")));
    }
}
