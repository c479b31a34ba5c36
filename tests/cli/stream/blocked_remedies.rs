//! `stream blocked ID`: the commands that it suggests, and its explanation of a single row.

use uuid::Uuid;

use super::find_remedy;
use crate::support::command::{Output, Whizbang};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

fn blocked(db: &TestDatabase, id: Uuid, extra_args: &[&str]) -> Output {
    Whizbang::new(db)
        .args(["stream", "blocked", &id.to_string()])
        .args(extra_args)
        .run()
}

#[suite::test(any_era)]
async fn ids_are_those_of_rows_that_block_or_stall(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();
    let head = db
        .insert(Row::outbox().stream(stream).at("-8m").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-7m")).await;

    // Nothing is wrong with these, and promoting one of them would lose its place.
    db.insert(Row::inbox().stream(stream)).await;
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.insert(Row::perspective_event().stream(stream).event(event))
        .await;

    let shown = blocked(&db, stream, &["-o", "json"])
        .expect_status(0)
        .json();
    assert_eq!(shown["data"].as_array().unwrap().len(), 3, "{shown}");

    let ids = blocked(&db, stream, &["-o", "ids"]).expect_status(0).stdout;
    assert_eq!(ids, format!("{head}\n"));
}

#[suite::test(any_era)]
async fn a_row_out_of_tries_is_not_promised_another_run(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    let stream = Uuid::now_v7();

    // The outbox worker dead-letters the row that it claims as attempt 11.
    let head = Row::outbox()
        .stream(stream)
        .at("-9m")
        .attempts(10)
        .failed("boom")
        .scheduled_in("4m");
    let head = db.insert(head).await;
    let follower = db.insert(Row::outbox().stream(stream).at("-8m")).await;

    let output = blocked(&db, stream, &["-o", "json"]).expect_status(0);

    let lane = &output.json()["data"][0];
    let wait = find_remedy(lane, "wait");
    assert_eq!(wait["claimable"], 1, "{wait}");
    screens.add_part(&output, "effect of wait", wait["effect"].as_str().unwrap());

    // The suggested command is accepted.
    let command = find_remedy(lane, "retry")["command"]
        .as_str()
        .unwrap()
        .replace("'..'", "test");
    let words = command.strip_prefix("whizbang ").unwrap().split(' ');
    Whizbang::new(&db)
        .args(words)
        .args(["--yes"])
        .run()
        .expect_status(0);

    // Some eras let a worker claim only one row of a stream at a time.
    let mut claimed = worker.claim(WorkTable::Outbox).await;
    if claimed.len() == 1 {
        assert!(worker.complete(WorkTable::Outbox, head).await);
        claimed.extend(worker.claim(WorkTable::Outbox).await);
    }

    assert_eq!(claimed, [head, follower]);
}

#[suite::test(any_era)]
async fn only_the_requested_tables_are_reported_as_empty(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    db.insert(Row::outbox().stream(stream).parked()).await;

    let shown = blocked(&db, stream, &["--table", "inbox"]).expect_status(0);

    screens.add(&shown);
}

#[suite::test(any_era)]
async fn flags_of_the_list_are_refused_with_an_id(db: TestDatabase) {
    for flag in [["--limit", "5"], ["--after", "x"]] {
        let refused = blocked(&db, Uuid::now_v7(), &flag).expect_status(2);
        assert!(refused.stderr.contains(flag[0]), "{}", refused.stderr);
    }
}

// The service parks an at-most-once occurrence when it fails, whether or not it took effect.
#[suite::test(quick, any_era)]
async fn no_screen_suggests_giving_up_a_parked_message(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let schedule = db.insert(Row::schedule(1)).await;
    let head = Row::outbox().stream(stream).occurrence_of(schedule, 1);
    let head = head.at("-9m").attempts(3).failed("boom").parked();
    let head = db.insert(head).await;
    db.insert(Row::outbox().stream(stream).at("-8m")).await;

    for line in [
        format!("stream blocked {stream} --wide"),
        format!("stream blocked {stream} -o json"),
        format!("stream show {stream}"),
        format!("message show {head}"),
        format!("find {head}"),
        format!("find {head} -o json"),
        format!("unpark {head} --dry-run"),
        "stream blocked".to_owned(),
        "poison list".to_owned(),
        "overview".to_owned(),
    ] {
        let output = Whizbang::new(&db).args(line.split(' ')).run();
        let text = format!("{}{}", output.stdout, output.stderr);
        assert!(
            output.status != 2 && !text.contains("--give-up"),
            "{line}: {text}"
        );
    }
}
