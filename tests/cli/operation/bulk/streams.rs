//! Changes to whole streams: a head together with its followers, and quarantine.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::{OVERRIDES, change_command, summary, totals};
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, PERSPECTIVE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::{RowOutcome, Worker};

/// Inserts a stream with six outbox rows (the third is stuck), six projection rows and two inbox
/// rows, and an unrelated second stream.
async fn insert_streams(db: &TestDatabase) -> (Uuid, Vec<Uuid>, Vec<Uuid>) {
    let stream = Uuid::now_v7();
    let mut outbox = Vec::new();
    let mut perspective = Vec::new();
    for nth in 0..6 {
        let at = format!("-{}s", 100 - nth);
        let row = Row::outbox().stream(stream).at(&at);
        let row = if nth == 2 {
            row.failed("boom").scheduled_in("1h")
        } else {
            row
        };
        outbox.push(db.insert(row).await);
        perspective.push(
            db.insert(Row::perspective_event().stream(stream).at(&at))
                .await,
        );

        if nth < 2 {
            db.insert(Row::inbox().stream(stream).at(&at)).await;
        }

        db.insert(Row::outbox().at(&at)).await;
    }

    (stream, outbox, perspective)
}

async fn count_parked(db: &TestDatabase) -> i64 {
    let inbox = if db.era() >= Era::V0_2603 {
        "wh_inbox_state"
    } else {
        "wh_inbox"
    };
    let tables = ["wh_outbox", inbox, "wh_perspective_events"];
    let counts = tables
        .map(|table| format!("(SELECT count(*) FROM {table} WHERE scheduled_for > '9000-01-01')"));

    db.scalar(&format!("SELECT {}", counts.join(" + "))).await
}

#[suite::test(any_era)]
async fn a_head_is_promoted_with_all_that_is_behind_it(db: TestDatabase) {
    let (_, outbox, perspective) = insert_streams(&db).await;
    let head = outbox[2].to_string();
    let work = perspective[4].to_string();
    let args = [
        "promote",
        &head,
        &work,
        "--with-followers",
        "--generation",
        "g",
    ];

    let plan = change_command(&db, &[&args[..], &["--dry-run"]].concat())
        .run()
        .expect_status(0);
    assert_eq!(summary(&plan)["matched"], 6);

    let done = change_command(&db, &[&args[..], &["--yes", "--chunk", "3"]].concat())
        .run()
        .expect_status(0);
    assert_eq!(totals(&done), [6, 6, 0, 0, 0]);

    let mut dead: Vec<Uuid> = db
        .scalar("SELECT array_agg(source_id) FROM wh_dead_letters")
        .await;
    let mut expected = [&outbox[2..], &perspective[4..]].concat();
    expected.sort_unstable();
    dead.sort_unstable();
    assert_eq!(dead, expected);

    change_command(
        &db,
        &["promote", "--with-followers", "--type", "X", "--yes"],
    )
    .run()
    .expect_status(2);
}

/// Collects the outbox rows that a worker claims during a slow, row-by-row change.
async fn claimed_during(db: &TestDatabase, args: &[&str], stdin: &str) -> (Output, Vec<Uuid>) {
    let mut worker = Worker::start(db).await;
    let slowly = ["--yes", "--chunk", "1", "--rate", "8/s"];
    let mut run = change_command(db, &[args, &slowly].concat())
        .stdin(stdin)
        .spawn();
    let mut claimed = Vec::new();
    while run.is_running() {
        claimed.extend(
            worker
                .process_batch(WorkTable::Outbox, |_| RowOutcome::Done)
                .await,
        );
        tokio::time::sleep(Duration::from_millis(10)).await;
    }

    (run.wait().expect_status(0), claimed)
}

#[suite::test(any_era)]
async fn nothing_behind_a_head_runs_while_its_tail_is_promoted(db: TestDatabase) {
    let (_, outbox, _) = insert_streams(&db).await;
    let head = outbox[2].to_string();
    let args = ["promote", &head, "--with-followers", "--generation", "g"];

    let (done, claimed) = claimed_during(&db, &args, "").await;

    assert_eq!(totals(&done), [4, 4, 0, 0, 0]);
    assert!(
        !claimed.iter().any(|id| outbox[2..].contains(id)),
        "{claimed:?}"
    );
}

#[suite::test(quick, any_era)]
async fn nothing_behind_a_head_runs_while_a_promote_of_many_is_under_way(db: TestDatabase) {
    let (stream, outbox, _) = insert_streams(&db).await;
    db.execute("DELETE FROM wh_inbox; DELETE FROM wh_perspective_events")
        .await;
    db.execute(&format!(
        "DELETE FROM wh_outbox WHERE message_id IN ('{}', '{}')",
        outbox[0], outbox[1]
    ))
    .await;

    let stream = stream.to_string();
    let ids: Vec<String> = outbox[2..].iter().map(Uuid::to_string).collect();
    let by_filter = [
        "promote",
        "--stream",
        &stream,
        "--min-attempts",
        "0",
        "--include-postponed",
    ];
    for words in [&by_filter[..], &["promote", "-"]] {
        let stdin = if words.len() == 2 {
            ids.join("\n")
        } else {
            String::new()
        };
        let words = [words, &["--generation", "g"]].concat();
        let (done, claimed) = claimed_during(&db, &words, &stdin).await;
        assert_eq!(totals(&done), [4, 4, 0, 0, 0], "{words:?}");
        assert!(
            !claimed.iter().any(|id| outbox.contains(id)),
            "{words:?}: {claimed:?}"
        );

        let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();
        change_command(&db, &["operation", "undo", &operation, "--yes"])
            .args(["--allow-unknown-order"])
            .run()
            .expect_status(0);
    }
}

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn nothing_behind_a_head_runs_while_its_promote_is_undone(db: TestDatabase) {
    let (_, outbox, _) = insert_streams(&db).await;
    let args = [
        "promote",
        &outbox[2].to_string(),
        "--with-followers",
        "--generation",
        "g",
        "--yes",
    ];
    let done = change_command(&db, &args).run().expect_status(0);
    let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();

    let undo = ["operation", "undo", &operation, "--allow-unknown-order"];
    let (undone, claimed) = claimed_during(&db, &undo, "").await;
    assert_eq!(totals(&undone), [4, 4, 0, 0, 0]);

    // The restored head is scheduled for a retry again, so it still blocks its followers.
    assert!(
        !claimed.iter().any(|id| outbox[2..].contains(id)),
        "{claimed:?}"
    );

    let again = change_command(&db, &["operation", "undo", &operation, "--yes"])
        .run()
        .expect_status(6);
    again.assert_stdout_contains("already-undone");
}

#[suite::test(quick, each_era(V0_1024, V0_2603, StandAlone))]
async fn messages_keep_their_order_however_they_are_selected(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let mut messages = Vec::new();
    for _ in 0..5 {
        let message = Uuid::now_v7();
        db.insert(DeadLetter::outbox().stream(stream).source(message))
            .await;
        messages.push(message);
    }

    let backwards: Vec<String> = messages.iter().rev().map(Uuid::to_string).collect();
    let args = [&["replay", "-"], &OVERRIDES[..]].concat();

    let (done, claimed) = claimed_during(&db, &args, &backwards.join("\n")).await;

    assert_eq!(totals(&done), [5, 5, 0, 0, 0]);
    assert!(
        claimed.len() > 1 && claimed.is_sorted(),
        "{claimed:?} of {messages:?}"
    );
}

#[suite::test(any_era(V0_1024, V0_2603, StandAlone))]
async fn work_of_projections_goes_back_in_the_order_of_its_events(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for version in 1..=8_i32 {
        let event = db.insert(Row::stored_event(stream, version)).await;
        let envelope = json!({"event_id": event, "perspective_name": PERSPECTIVE});

        // Shuffle the ids, so that they don't reveal the order of the events.
        let id = Uuid::from_u128(u128::from(version.unsigned_abs() * 5 % 8) << 64 | 1);
        let work = DeadLetter::perspective()
            .stream(stream)
            .source(id)
            .column("envelope", envelope);
        db.insert(work).await;
    }

    let ids: String = db
        .scalar(
            "SELECT string_agg(dead_letter_id::text, E'\n' ORDER BY source_id) \
             FROM wh_dead_letters",
        )
        .await;

    for words in [
        &["replay", "--table", "perspective", "--all"][..],
        &["replay", "-"],
    ] {
        let words = [words, &OVERRIDES, &["--yes", "--chunk", "1"]].concat();
        let done = change_command(&db, &words)
            .stdin(&*ids)
            .run()
            .expect_status(0);
        assert_eq!(totals(&done), [8, 8, 0, 0, 0]);

        let operation = summary(&done)["operation_id"].as_str().unwrap().to_owned();
        let events: Vec<Uuid> = db
            .scalar(&format!(
                "SELECT array_agg(w.event_id ORDER BY i.ordinal) FROM whizbang_operator.items AS i
                 JOIN wh_perspective_events AS w ON w.event_work_id = i.message_id
                   WHERE i.operation_id = '{operation}'"
            ))
            .await;
        assert!(
            events.len() == 8 && events.is_sorted(),
            "{words:?}: {events:?}"
        );

        change_command(&db, &["operation", "undo", &operation, "--yes"])
            .run()
            .expect_status(0);
    }
}

#[suite::test(quick, any_era)]
async fn a_stream_is_parked_and_freed_as_one_operation(db: TestDatabase) {
    let (stream, outbox, _) = insert_streams(&db).await;
    let before: String = db
        .scalar("SELECT string_agg(w::text, ' ' ORDER BY message_id) FROM wh_outbox AS w")
        .await;
    let id = stream.to_string();
    let park = [
        "stream",
        "park",
        &id,
        "--accept-deletion",
        "--yes",
        "--chunk",
        "4",
    ];
    let done = change_command(&db, &park).run().expect_status(0);
    assert_eq!(
        (totals(&done), count_parked(&db).await),
        ([14, 14, 0, 0, 0], 14)
    );

    // A row that arrives later needs a second park, but one unpark frees all rows.
    db.insert(Row::outbox().stream(stream)).await;

    // The first rows were parked already.
    let message = outbox[0].to_string();
    let again = ["stream", "park", &message, "--accept-deletion", "--yes"];
    assert_eq!(
        totals(&change_command(&db, &again).run().expect_status(0)),
        [1, 1, 0, 0, 0]
    );

    let freed = change_command(&db, &["stream", "unpark", &id, "--yes", "--chunk", "4"])
        .run()
        .expect_status(0);
    assert_eq!(
        (totals(&freed), count_parked(&db).await),
        ([15, 15, 0, 0, 0], 0)
    );

    let nothing = change_command(&db, &["stream", "unpark", &id, "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(totals(&nothing)[0], 0);

    db.execute(
        "DELETE FROM wh_outbox WHERE message_id = (SELECT message_id FROM wh_outbox \
         ORDER BY created_at DESC LIMIT 1)",
    )
    .await;

    let after: String = db
        .scalar("SELECT string_agg(w::text, ' ' ORDER BY message_id) FROM wh_outbox AS w")
        .await;
    assert_eq!(after, before);

    Whizbang::new(&db)
        .args(["audit", "verify"])
        .run()
        .expect_status(0);
}

#[suite::test(any_era)]
async fn a_second_release_frees_what_the_first_skipped(db: TestDatabase) {
    let (stream, outbox, _) = insert_streams(&db).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET attempts = 12 WHERE message_id = '{}'",
        outbox[2]
    ))
    .await;

    let id = stream.to_string();
    change_command(&db, &["stream", "park", &id, "--accept-deletion", "--yes"])
        .run()
        .expect_status(0);

    let release = ["stream", "unpark", &id, "--yes"];
    assert_eq!(
        totals(&change_command(&db, &release).run().expect_status(3)),
        [14, 13, 1, 0, 0]
    );

    let rest = change_command(&db, &[&release[..], &["--reset-attempts"]].concat())
        .run()
        .expect_status(0);
    assert_eq!(
        (totals(&rest), count_parked(&db).await),
        ([1, 1, 0, 0, 0], 0)
    );

    // After an undo, the next release can free it again.
    let operation = summary(&rest)["operation_id"].as_str().unwrap().to_owned();
    change_command(&db, &["operation", "undo", &operation, "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(count_parked(&db).await, 1);

    let rest = change_command(&db, &[&release[..], &["--reset-attempts"]].concat())
        .run()
        .expect_status(0);
    assert_eq!(
        (totals(&rest), count_parked(&db).await),
        ([1, 1, 0, 0, 0], 0)
    );
}

#[suite::test(any_era)]
async fn a_separately_parked_row_stays_parked(db: TestDatabase) {
    let (stream, outbox, _) = insert_streams(&db).await;
    let id = stream.to_string();
    let own = outbox[4].to_string();
    change_command(&db, &["park", &own, "--yes"])
        .run()
        .expect_status(0);

    let quarantine = ["stream", "park", &id, "--accept-deletion", "--yes"];
    assert_eq!(
        totals(&change_command(&db, &quarantine).run().expect_status(0)),
        [13, 13, 0, 0, 0]
    );

    let freed = change_command(&db, &["stream", "unpark", &id, "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(
        (totals(&freed), count_parked(&db).await),
        ([13, 13, 0, 0, 0], 1)
    );
}

#[suite::test(era(StandAlone))]
async fn a_stream_that_a_colleague_parked_by_id_has_a_way_forward(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let head = db.insert(Row::outbox().stream(stream)).await;
    let run = |line: &str| {
        let flags = ["--reason", "r", "--yes"];
        Whizbang::new(&db).args(line.split(' ')).args(flags).run()
    };
    run(&format!("park {head} --actor maria")).expect_status(0);

    screens.add(&run(&format!("stream unpark {stream} --actor ada")).expect_status(0));
    let unpark = format!("unpark --stream {stream} --actor ada");
    screens.add(&run(&unpark));
    assert_eq!(count_parked(&db).await, 1);

    run(&format!("{unpark} --include-postponed")).expect_status(0);
    assert_eq!(count_parked(&db).await, 0);
}
