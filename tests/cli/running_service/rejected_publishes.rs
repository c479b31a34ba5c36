//! While RabbitMQ rejects publishes, the service deletes messages as sent (facts §18.9).

use uuid::Uuid;

use super::run;
use crate::support::change::change;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const OK: i32 = 0;
const CRITICAL: i32 = 2;

/// An outbox row whose first attempt found that the broker had closed the channel.
fn rejected(code: u16, class_and_method: &str) -> Row {
    let error = format!(
        "Already closed: The AMQP operation was interrupted: AMQP close-reason, initiated by \
         Peer, code={code}, text='refused for exchange orders', {class_and_method}"
    );
    Row::outbox().failed(&error).attempts(1).scheduled_in("1m")
}

const PUBLISH: &str = "classId=60, methodId=40";

#[suite::test(any_era(V0_1024, V0_4521, V0_8901))]
async fn a_rejected_publish_is_critical_until_its_message_is_parked(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let id = db.insert(rejected(404, PUBLISH).stream(stream)).await;
    db.insert(rejected(403, PUBLISH)).await;

    run(&db, "check").expect_status(CRITICAL);
    let overview = run(&db, "overview");
    overview.assert_stdout_contains("RabbitMQ has rejected publishes");
    assert!(!overview.stdout.contains("retried automatically"));
    let blocked = run(&db, &format!("stream blocked {stream}"));
    assert!(blocked.next_steps()[0].contains("park"), "{blocked:#?}");
    assert!(!blocked.stdout.contains("whizbang promote"));
    let retry = run(&db, &format!("retry {id} --dry-run -o json"));
    assert_eq!(retry.json()["data"][0]["code"], "publishes-rejected");

    let report = run(&db, "check rejected-publishes -o json").json();
    let suggestion = report["data"][0]["command"].as_str().unwrap();
    let pattern = suggestion.split('\'').nth(1).unwrap();
    let park = change(&db, "park --table outbox")
        .json_output()
        .args(["--error-matches", pattern]);
    assert_eq!(park.run().expect_status(0).json()["summary"]["done"], 2);
    run(&db, "check rejected-publishes").expect_status(OK);
}

#[suite::test(any_era)]
async fn other_errors_of_the_broker_prove_no_ongoing_loss(db: TestDatabase) {
    db.insert(rejected(406, PUBLISH)).await;
    db.insert(rejected(404, "classId=40, methodId=10")).await;
    db.insert(rejected(404, PUBLISH).processed("-1m")).await;

    run(&db, "check rejected-publishes").expect_status(OK);
}

#[suite::test(any_era(V0_1024, V0_4521, V0_8901))]
async fn no_list_reassures_or_releases_the_followers(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let head = rejected(404, PUBLISH).attempts(10).stream(stream);
    let head = db.insert(head.at("-2m")).await;
    db.insert(Row::outbox().stream(stream).at("-1m")).await;

    for list in ["poison list", "stream blocked"] {
        let list = run(&db, list);
        let screen = list.stdout + &list.stderr;
        assert!(screen.contains("More will be lost"), "{screen}");
        assert!(screen.contains("whizbang park --table outbox"), "{screen}");
        assert!(!screen.contains("whizbang promote") && !screen.contains("automatically"));
    }

    for (flags, warns) in [("", true), (" --with-followers", false)] {
        let preview = run(&db, &format!("promote {head} --dry-run{flags}"));
        let screen = preview.stdout + &preview.stderr;
        assert_eq!(screen.contains("deleted as sent"), warns, "{screen}");
        assert!(!screen.contains("`--with-followers`"), "{screen}");
    }
}

#[suite::test(any_era(V0_1024, StandAlone))]
async fn a_parked_message_loses_nothing(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    for until in ["infinity", "2h"] {
        let stream = Uuid::now_v7();
        let head = rejected(404, PUBLISH).scheduled_in(until).stream(stream);
        db.insert(head.attempts(10).at("-2m")).await;
        db.insert(Row::outbox().stream(stream).at("-1m")).await;

        for line in [
            "overview",
            "stream blocked",
            &format!("stream blocked {stream}"),
        ] {
            let screen = run(&db, line);
            let screen = screen.stdout + &screen.stderr;
            assert!(!screen.contains("More will be lost"), "{screen}");
            assert!(!screen.contains("whizbang park"), "{screen}");
        }
    }
}

#[suite::test(any_era(V0_1024, V0_4521, V0_8901))]
async fn a_replay_is_refused_until_the_rejection_is_old(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let failed = db.insert(rejected(404, PUBLISH)).await;
    let outbox = db.insert(DeadLetter::outbox()).await;
    let inbox = db.insert(DeadLetter::inbox()).await;
    let code = |letter: Uuid, flags: &str| {
        let line = format!("replay {letter} --allow-out-of-order --dry-run -o json{flags}");
        run(&db, &line).json()["data"][0]["code"].clone()
    };

    assert_eq!(code(outbox, ""), "publishes-rejected");
    assert_ne!(code(inbox, ""), "publishes-rejected");
    assert!(code(outbox, " --assume-broker-fixed").is_null());
    assert_eq!(code(outbox, " --allow-lossy"), "publishes-rejected");

    for verb in ["park", "unpark --assume-broker-fixed"] {
        change(&db, &format!("{verb} {failed}"))
            .json_output()
            .run()
            .expect_status(0);
        assert_eq!(code(outbox, ""), "publishes-rejected", "{verb}");
    }

    let promote = change(&db, &format!("promote {failed}")).json_output();
    promote.run().expect_status(0);
    assert_eq!(code(outbox, ""), "publishes-rejected");

    db.execute("UPDATE wh_dead_letters SET dead_lettered_at = now() - interval '1 hour'")
        .await;
    assert!(code(outbox, "").is_null());
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_retries_of_dead_letters_are_reported_even_after_a_park(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(DeadLetter::outbox()).await;
    run(&db, "check rejected-retries").expect_status(OK);

    db.insert(rejected(404, PUBLISH).parked()).await;
    let overview = run(&db, "overview");
    overview.assert_stdout_contains("1 dead letter could be lost");
    assert!(!overview.stdout.contains("retried automatically"));

    let hold = change(&db, "dlq hold --table outbox --status will-be-retried").json_output();
    hold.run().expect_status(0);
    run(&db, "check rejected-retries").expect_status(OK);
}
