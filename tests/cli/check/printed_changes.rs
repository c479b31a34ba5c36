//! A change that a check suggests is printed whole in every format, and selects what it counted.

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::{Row, time};

const RECEPTOR_ERROR: &str = "Lifecycle stage PreInbox failed: TimeoutException: no answer";
const NO_EXCHANGE: &str = "AlreadyClosedException: AMQP close-reason, initiated by Peer, code=404, \
    text='NOT_FOUND - no exchange', classId=60, methodId=40";

/// Adds two messages for each check that suggests a change, and some that no change may select.
async fn insert_problems(db: &TestDatabase) {
    db.insert(Row::live_instance().column("started_at", time("-1h")))
        .await;
    for prefix in ["", "Attempt 11 failed, last error: "] {
        let error = format!("{prefix}{RECEPTOR_ERROR}");
        db.insert(DeadLetter::inbox().error(&error).at("-1m")).await;
        db.insert(DeadLetter::outbox().at("-1m")).await;
        db.insert(
            Row::outbox()
                .attempts(1)
                .failed(NO_EXCHANGE)
                .scheduled_in("1m"),
        )
        .await;
    }
    db.insert(
        DeadLetter::inbox()
            .error("No Lifecycle stage 7")
            .at("-1m")
            .on_hold(),
    )
    .await;
    db.insert(
        Row::outbox()
            .attempts(1)
            .failed("Timeout")
            .scheduled_in("1m"),
    )
    .await;
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(shlex::split(line).unwrap()).run()
}

#[suite::test(each_era(V0_1024, V0_8901))]
async fn it_works_as_pasted(db: TestDatabase) {
    insert_problems(&db).await;
    let texts = ["check", "check -o markdown", "overview"].map(|line| run(&db, line).stdout);

    let mut change_count = 0;
    for result in run(&db, "check -o json").json()["data"].as_array().unwrap() {
        let command = result["command"].as_str().unwrap_or_default();
        let Some(change) = command.strip_suffix(" --reason '..'") else {
            continue;
        };
        for text in &texts {
            assert!(text.contains(command), "{command}: {text}");
        }

        let change = change.strip_prefix("whizbang ").unwrap();
        let matched =
            &run(&db, &format!("{change} --dry-run -o json")).json()["summary"]["matched"];
        let message = result["message"].as_str().unwrap();
        assert!(
            message.contains(&format!("{matched} ")),
            "{change}: {matched}, {message}"
        );
        change_count += 1;
    }
    assert!(change_count >= 2, "{}", texts[0]);
}
