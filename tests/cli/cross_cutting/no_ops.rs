//! Matching rows that need no change don't count toward limits, and don't make a run fail.

use serde_json::{Value, json};

use crate::support::change::change_because;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run_change(db: &TestDatabase, args: &[&str]) -> Output {
    change_because(db, args, "nightly").json_output().run()
}

/// The numbers of matched and of changed items of a successful run.
#[track_caller]
fn matched_and_done(output: Output) -> Value {
    let summary = &output.expect_status(0).json()["summary"];
    json!([summary["matched"], summary["done"]])
}

async fn give_up_120(db: &TestDatabase) {
    db.insert(DeadLetter::outbox_without_stream().given_up_by_operator())
        .await;

    db.execute(
        "INSERT INTO wh_dead_letters
         SELECT (jsonb_populate_record(d, jsonb_build_object('dead_letter_id', gen_random_uuid(),
           'source_id', gen_random_uuid()))).*
         FROM wh_dead_letters AS d, generate_series(2, 120)",
    )
    .await;
}

#[suite::test(any_era)]
async fn dead_letters_that_were_given_up_do_not_stop_a_recurring_replay(db: TestDatabase) {
    give_up_120(&db).await;
    db.execute("UPDATE whizbang_operator.policy SET over_items = 50")
        .await;

    for limit in [&[][..], &["--max-items", "1"], &["--expect", "1"]] {
        db.insert(DeadLetter::outbox_without_stream()).await;
        assert_eq!(
            matched_and_done(run_change(&db, &[&["replay", "--all"], limit].concat())),
            json!([1, 1]),
            "{limit:?}"
        );

        db.execute("DELETE FROM wh_outbox; DELETE FROM wh_dead_letters WHERE recovery_status <> 4")
            .await;
    }

    db.insert(DeadLetter::outbox_without_stream()).await;
    for count in ["2", "121"] {
        run_change(&db, &["replay", "--all", "--expect", count]).expect_status(6);
    }
}

#[suite::test(era(V0_1024))]
async fn rows_that_a_flag_or_a_status_includes_still_count(db: TestDatabase) {
    give_up_120(&db).await;

    run_change(&db, &["replay", "--all", "--override-disposition"]).expect_status(2);
    let by_status =
        run_change(&db, &["replay", "--status", "given-up", "--expect", "120"]).expect_status(6);
    assert_eq!(by_status.json()["data"][0]["code"], "given-up");

    let ignored = Whizbang::new(&db)
        .args(["replay", "--all", "--reason", "nightly", "--yes"])
        .run();
    Screens::new().add(&ignored.expect_status(0));
}

#[suite::test(era(V0_1024))]
async fn give_up_ignores_what_the_service_gave_up_unless_the_status_asks_for_it(db: TestDatabase) {
    db.insert(DeadLetter::outbox()).await;
    db.insert(DeadLetter::outbox().given_up()).await;

    let preview = Whizbang::new(&db)
        .args(["dlq", "give-up", "--all", "--dry-run"])
        .run();
    Screens::new().add(&preview.expect_status(0));

    let by_filter = run_change(&db, &["dlq", "give-up", "--all", "--max-items", "1"]);
    assert_eq!(matched_and_done(by_filter), json!([1, 1]));

    let by_status = run_change(&db, &["dlq", "give-up", "--status", "given-up"]);
    assert_eq!(matched_and_done(by_status), json!([1, 1]));
}

#[suite::test(any_era)]
async fn every_change_by_filter_succeeds_a_second_time(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    db.insert(Row::outbox().leased_by(gone, "-1m")).await;
    db.insert(DeadLetter::outbox_without_stream()).await;

    let commands: [&[&str]; 8] = [
        &["release-lease"],
        &["park"],
        &["unpark"],
        &["dlq", "hold"],
        &["dlq", "unhold", "--allow-lossy"],
        &["dlq", "give-up"],
        &["dlq", "hold", "--override-disposition"],
        &["replay", "--status", "on-hold"],
    ];

    for words in commands {
        let all: &[&str] = if words.contains(&"--status") {
            &[]
        } else {
            &["--all"]
        };
        let words = [words, all].concat();
        assert_eq!(
            matched_and_done(run_change(&db, &words)),
            json!([1, 1]),
            "{words:?}"
        );
        assert_eq!(
            matched_and_done(run_change(&db, &words)),
            json!([0, 0]),
            "{words:?}"
        );
    }
}

#[suite::test(era(V0_1024))]
async fn a_row_that_is_parked_until_a_time_is_still_unparked(db: TestDatabase) {
    let parked = db.insert(Row::outbox()).await;
    db.insert(Row::outbox().failed("boom").scheduled_in("1h"))
        .await;
    run_change(&db, &["park", &parked.to_string(), "--until", "+2h"]).expect_status(0);

    assert_eq!(
        matched_and_done(run_change(&db, &["unpark", "--all", "--expect", "1"])),
        json!([1, 1])
    );
}
