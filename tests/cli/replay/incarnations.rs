//! A message with several dead letters is replayed at most once.

use serde_json::json;
use uuid::Uuid;

use super::{
    OUT_OF_ORDER, expect_done_item, expect_refused, expect_refused_item, fetch_dead_letter,
    promote, replay_command,
};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, GENERATION, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};
use crate::support::screens::Screens;
use crate::support::worker::Worker;

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn older_incarnations_are_superseded_in_the_same_transaction(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let older = db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .at("-2h")
                .generation("1.0"),
        )
        .await;

    let newer = db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .at("-1h"),
        )
        .await;

    let item = expect_refused_item(&db, message, &[], "older-incarnations");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains(&older.to_string()),
        "{item}"
    );

    let item = expect_done_item(
        &db,
        message,
        &["--supersede-older", "--actor", "ada", "--ticket", "INC-7"],
    );
    assert_eq!(item["dead_letter_id"], json!(newer));
    assert_eq!(
        item["after"]["superseded"][0]["dead_letter_id"],
        json!(older)
    );

    let older = fetch_dead_letter(&db, older).await;
    assert_eq!(
        (
            older["recovery_status"].clone(),
            older["operator_disposition"].clone()
        ),
        (json!(4), json!(3))
    );

    // The note has the same format as those of other decisions: time, actor, action and reason.
    let notes = older["operator_notes"].as_str().unwrap();
    assert!(notes.contains(&newer.to_string()), "{notes}");
    screens.add_text("operator_notes of the older dead letter", notes);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn only_an_incarnation_that_was_given_up_needs_no_flag(db: TestDatabase) {
    // From 0.2624.0 on, the service itself holds the older dead letter when the message fails
    // again.
    let held_by_newer = db.era() >= Era::V0_2624;
    // Each case has the older dead letter's status and disposition, and whether it could requeue
    // the message, now or once released.
    for (status, disposition, comes_back) in [
        (4, 0, false),
        (4, 3, false),
        (2, 3, false),
        (2, 2, !held_by_newer),
        (2, 0, true),
        (0, 0, true),
    ] {
        let message = Uuid::now_v7();
        let older = DeadLetter::outbox_without_stream()
            .source(message)
            .at("-2h")
            .generation("1.0")
            .status(status);
        let older = db
            .insert(older.column("operator_disposition", disposition))
            .await;
        db.insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .at("-1h"),
        )
        .await;

        let item = if comes_back {
            // A hold without a record is someone else's.
            let flags = ["--include-postponed", "--supersede-older"];
            let item = expect_refused_item(&db, message, &flags[..1], "older-incarnations");
            assert!(
                item["message"]
                    .as_str()
                    .unwrap()
                    .contains(&older.to_string()),
                "{item}"
            );

            expect_done_item(&db, message, &flags)
        } else {
            let item = expect_done_item(&db, message, &[]);
            assert!(
                item["warnings"].to_string().contains(&older.to_string()),
                "{item}"
            );
            item
        };
        let superseded = item["after"]["superseded"][0]["dead_letter_id"] == json!(older);
        assert_eq!(superseded, comes_back, "{item}");

        let after = fetch_dead_letter(&db, older).await["recovery_status"].clone();
        assert_eq!(after, if comes_back { 4 } else { status }, "{item}");
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_older_incarnation_is_not_replayed_past_a_newer_one(db: TestDatabase) {
    let message = Uuid::now_v7();
    let older = db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .at("-2h"),
        )
        .await;
    let newer = db
        .insert(
            DeadLetter::outbox_without_stream()
                .source(message)
                .at("-1h"),
        )
        .await;

    let item = expect_refused_item(&db, older, &["--supersede-older"], "newer-incarnation");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains(&newer.to_string()),
        "{item}"
    );
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_message_that_ran_since_needs_the_again_flag(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for table in
        WorkTable::replayed_by_whizbang(db.era()).filter(|&table| table != WorkTable::Perspective)
    {
        let letter = || table.dead_letter().stream(Uuid::nil());
        let message = Uuid::now_v7();
        let older = db
            .insert(letter().source(message).at("-2h").generation("1.0"))
            .await;
        let newer = db.insert(letter().source(message).at("-1h")).await;

        // The newer dead letter is recovered and its message runs, which leaves only the older one.
        db.execute(&format!("SELECT recover_dead_letter('{newer}')"))
            .await;
        expect_refused_item(&db, message, &[], "already-back");
        assert_eq!(worker.claim(table).await, [message]);
        assert!(worker.complete(table, message).await);

        let item = expect_refused_item(&db, message, &[], "ran-since");
        assert!(
            item["message"]
                .as_str()
                .unwrap()
                .contains(&newer.to_string()),
            "{item}"
        );

        expect_refused_item(&db, older, &[], "ran-since");
        expect_done_item(&db, older, &["--again"]);
        db.execute(&format!("DELETE FROM {}", table.name())).await;
    }
}

/// From 0.2624.0 on, the first dead letter is left behind as held instead of recovered (facts
/// §6.32).
#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_that_died_twice_and_then_ran_is_never_replayed(db: TestDatabase) {
    let flags = [
        OUT_OF_ORDER,
        "--allow-lossy",
        "--assume-own",
        "--override-disposition",
        "--again",
    ];

    let message = db.insert(Row::outbox()).await;
    let letters = [(); 2].map(|()| {
        let letter = promote(&db, message);
        expect_done_item(&db, letter, &flags);
        letter
    });
    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);
    assert!(worker.complete(WorkTable::Outbox, message).await);

    expect_refused_item(&db, message, &flags, "recovered");
    for letter in letters {
        expect_refused_item(&db, letter, &flags, "recovered");
    }

    let by_filter = |flags: &[&str]| {
        let args = ["replay", "--all", "--reason", "r", "--yes", "-o", "json"];
        Whizbang::new(&db).args(args).args(flags).run().json()["summary"]["matched"].clone()
    };
    assert_eq!(by_filter(&[]), 0);
    assert_eq!(by_filter(&flags), 0);

    Whizbang::new(&db)
        .args([
            "dlq",
            "give-up",
            &letters[0].to_string(),
            "--reason",
            "r",
            "--yes",
        ])
        .run();

    expect_refused_item(&db, message, &flags, "recovered");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_message_that_died_again_needs_the_again_flag(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let text = "System.InvalidOperationException: no stock\n   at Shop.Orders.Reserve()";
    let dead = || {
        DeadLetter::outbox_without_stream()
            .source(message)
            .error(text)
    };
    let recovered = dead()
        .at("-2h")
        .recovered()
        .column("recovered_at", time("-1h"));
    let first = db.insert(recovered).await;
    let letter = db.insert(dead()).await;

    let output = expect_refused(&db, letter, &[], "died-again");
    screens.add_field(&output, "/data/0/message");

    // The rule doesn't object if the generation or signature differs, or if the limit is raised.
    for change in [
        "generation = 'next'",
        "error_text = 'System.TimeoutException: late'",
    ] {
        db.execute(&format!(
            "UPDATE wh_dead_letters SET {change} WHERE dead_letter_id = '{first}'"
        ))
        .await;
        replay_command(&db, &[letter], &["--dry-run"])
            .run()
            .expect_status(0);

        let output = replay_command(&db, &[letter], &["--dry-run"]).run();
        assert_eq!(output.json()["data"][0]["result"], "pending", "{change}");

        db.execute(&format!(
            "UPDATE wh_dead_letters SET generation = '{GENERATION}', error_text = E'{}' \
             WHERE dead_letter_id = '{first}'",
            text.replace('\n', "\\n")
        ))
        .await;
    }

    let output = replay_command(&db, &[letter], &["--dry-run", "--max-incarnations", "3"]).run();
    assert_eq!(output.json()["data"][0]["result"], "pending");

    expect_done_item(&db, letter, &["--again"]);

    // The service deletes recovered dead letters after some days, but the audit log still has the
    // replay.
    db.execute("DELETE FROM wh_dead_letters; DELETE FROM wh_outbox")
        .await;
    let letter = db.insert(dead()).await;
    expect_refused_item(&db, letter, &[], "died-again");
}
