//! Replay from 0.2624.0 on, where the service's recovery preserves a message's attributes and keeps
//! its dead letter linked to it.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    OUT_OF_ORDER, differing_columns, expect_done_item, expect_refused, expect_refused_item,
    fetch_dead_letter, fetch_inbox_row, fetch_row, first_item, promote, replay,
};
use crate::support::change::run_change;
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;

async fn fetch_outbox_order(db: &TestDatabase) -> Vec<Uuid> {
    let columns = if db.era() >= Era::StandAlone {
        "emission_position"
    } else {
        "created_at, message_id"
    };

    db.scalar(&format!(
        "SELECT array_agg(message_id ORDER BY {columns}) FROM wh_outbox"
    ))
    .await
}

#[suite::test(quick, any_era(V0_4521, V0_8901))]
async fn an_outbox_message_comes_back_as_it_was(db: TestDatabase) {
    let kept = json!({"t": "acme", "u": "7"});
    let failed = Row::outbox()
        .scope(kept.clone())
        .column("flags", 32)
        .column("priority", 20)
        .at("-1h")
        .column("envelope_type", "Envelope`1[[Shop.Paid]]")
        .failed("boom")
        .attempts(10);
    let id = db.insert(failed).await;
    let before = fetch_row(&db, "wh_outbox", "message_id", id).await;

    let letter = promote(&db, id);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let after = fetch_row(&db, "wh_outbox", "message_id", id).await;
    let mut changed = differing_columns(&before, &after);

    // The position and partition are assigned anew, so they may or may not change.
    changed.retain(|column| column != "emission_position" && column != "partition_number");
    let may_change = [
        "attempts",
        "error",
        "failure_reason",
        "recovered_from_dead_letter_id",
        "scheduled_for",
        "status",
    ];
    assert!(
        changed
            .iter()
            .all(|column| may_change.contains(&column.as_str())),
        "{changed:?}"
    );
    assert_eq!(
        (&after["scope"], &after["flags"], &after["priority"]),
        (&kept, &json!(32), &json!(20))
    );
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_status"], 1);

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [id]);

    worker.complete(WorkTable::Outbox, id).await;
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_status"], 3);
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn a_message_goes_back_to_its_place_in_the_stream(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let mut all = Vec::new();
    for age in ["-40m", "-30m", "-20m", "-10m"] {
        all.push(db.insert(Row::outbox().stream(stream).at(age)).await);
    }

    let third = promote(&db, all[2]);
    let second = promote(&db, all[1]);
    expect_done_item(&db, third, &[OUT_OF_ORDER]);

    let item = expect_done_item(&db, second, &[OUT_OF_ORDER]);
    assert_eq!(item["after"]["placed"], "between");
    assert_eq!(fetch_outbox_order(&db).await, all);

    let mut worker = Worker::start(&db).await;
    worker.run_length = 10;
    assert_eq!(worker.claim(WorkTable::Outbox).await, all);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn messages_of_one_call_keep_their_order(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let at = "2026-12-01T10:00:00Z";
    let mut all = Vec::new();
    for _ in 0..3 {
        all.push(db.insert(Row::outbox().stream(stream).at(at)).await);
    }

    let letter = promote(&db, all[1]);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    assert_eq!(fetch_outbox_order(&db).await, all);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_projection_item_comes_back_and_runs(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let id = db
        .insert(
            Row::perspective_event()
                .stream(stream)
                .event(event)
                .failed("boom")
                .failures(11),
        )
        .await;
    let letter = promote(&db, id);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let back = fetch_row(&db, "wh_perspective_events", "event_id", event).await;
    assert_eq!(
        (&back["recovered_from_dead_letter_id"], &back["failures"]),
        (&json!(letter), &json!(0))
    );
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_status"], 1);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_replay_that_needs_the_service_is_refused_without_a_live_instance(db: TestDatabase) {
    let mut screens = Screens::new();
    for letter in [DeadLetter::inbox(), DeadLetter::broker()] {
        // Use an unknown type, because whizbang would infer a known one's attributes from other
        // messages.
        let letter = db.insert(letter.message_type("Shop.Unheard, Shop")).await;
        let before = db.checksum_wh_tables().await;

        let output = expect_refused(
            &db,
            letter,
            &["--allow-lossy", OUT_OF_ORDER],
            "service-only",
        );

        screens.add_field(&output, "/data/0/message");
        assert_eq!(db.checksum_wh_tables().await, before);
    }
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn an_inbox_message_is_handed_to_the_service(db: TestDatabase) {
    let mut screens = Screens::new();
    let mut worker = Worker::start(&db).await;
    for letter in [DeadLetter::inbox(), DeadLetter::broker()] {
        // The service's policy allows one recovery for this dead letter, and it is used up.
        let letter = db.insert(letter.column("recovery_attempts", 1)).await;
        let before = fetch_dead_letter(&db, letter).await;
        let mut hand_over = || {
            let output = replay(&db, letter, &[]).expect_status(0);
            let item = first_item(&output);
            let summary = &output.json()["summary"];
            assert_eq!(
                (&item["result"], &item["code"]),
                (&json!("pending"), &json!("handed-over")),
                "{item}"
            );
            assert_eq!(
                (&summary["pending"], &summary["done"]),
                (&json!(1), &json!(0))
            );
            assert!(item["warnings"].to_string().contains("10m"), "{item}");
            screens.add_field(&output, "/data/0/warnings");

            summary["operation_id"].as_str().unwrap().to_owned()
        };
        run_change(&db, &["undo", &hand_over()]).expect_status(0);
        assert_eq!(fetch_dead_letter(&db, letter).await, before);

        let operation = hand_over();
        assert!(worker.recover_due(10).await.contains(&(letter, true)));

        let late = run_change(&db, &["undo", &operation]).expect_status(6);
        assert_eq!(late.json()["data"][0]["code"], "moved-on");

        for message in worker.claim(WorkTable::Inbox).await {
            worker.complete(WorkTable::Inbox, message).await;
        }

        let watch = ["operation", "watch", &operation, "-o", "json"];
        let watched = Whizbang::new(&db).args(watch).run().expect_status(0);
        assert_eq!(watched.json()["data"][0]["outcome"], "processed");
    }
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_message_that_the_service_refuses_is_reported(db: TestDatabase) {
    let _worker = Worker::start(&db).await;
    let letter = db.insert(DeadLetter::inbox()).await;

    let output = replay(&db, letter, &[]).expect_status(0).json();
    let operation = output["summary"]["operation_id"].as_str().unwrap();
    db.execute(&format!("SELECT mark_dead_letter_holding('{letter}')"))
        .await;

    let watched = Whizbang::new(&db)
        .args(["operation", "watch", operation, "-o", "json"])
        .run()
        .expect_status(3);
    assert_eq!(watched.json()["data"][0]["outcome"], "refused");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn without_an_instance_an_inbox_message_is_restored_in_full(db: TestDatabase) {
    let message = db
        .insert(
            Row::inbox()
                .scope(json!({"t": "acme"}))
                .column("is_event", true),
        )
        .await;
    let before = fetch_inbox_row(&db, message).await;
    let letter = promote(&db, message);
    let dead = fetch_dead_letter(&db, letter).await;
    let put_back =
        || replay(&db, letter, &[]).expect_status(0).json()["summary"]["operation_id"].clone();
    run_change(&db, &["undo", put_back().as_str().unwrap()]).expect_status(0);
    assert_eq!(
        differing_columns(&dead, &fetch_dead_letter(&db, letter).await),
        Vec::<String>::new()
    );

    put_back();
    let after = fetch_inbox_row(&db, message).await;
    for column in [
        "scope",
        "is_event",
        "handler_name",
        "event_data",
        "stream_id",
        "flags",
        "priority",
    ] {
        assert_eq!(after[column], before[column], "{column}");
    }

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Inbox).await, [message]);

    worker.complete(WorkTable::Inbox, message).await;
    assert_eq!(fetch_dead_letter(&db, letter).await["recovery_status"], 3);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_message_that_waits_in_its_queue_is_left_alone(db: TestDatabase) {
    let message = db.insert(Row::outbox()).await;
    let letter = promote(&db, message);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let before = db.checksum_wh_tables().await;
    expect_refused_item(&db, letter, &[], "already-back");
    let id = letter.to_string();
    for verb in ["hold", "give-up", "retry-by-service"] {
        let output = run_change(&db, &["dlq", verb, &id]).expect_status(6);
        assert_eq!(output.json()["data"][0]["code"], "in-queue", "{verb}");
    }

    assert_eq!(db.checksum_wh_tables().await, before);

    let list = |args: &[&str]| {
        let words = ["dlq"].iter().chain(args).copied().chain(["-o", "json"]);
        Whizbang::new(&db).args(words).run().expect_status(0).json()["data"].clone()
    };
    assert_eq!(list(&["list", "--status", "undecided"]), json!([]));
    assert_eq!(list(&["due"]), json!([]));
    assert_eq!(
        list(&["list", "--status", "requeued"])[0]["recovery_status"],
        "recovering"
    );
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn promote_undo_and_replay_run_a_message_once(db: TestDatabase) {
    let message = db.insert(Row::outbox()).await;
    let older = promote(&db, message);
    expect_done_item(&db, older, &[OUT_OF_ORDER]);

    let before = fetch_dead_letter(&db, older).await;
    let args = ["promote", &message.to_string(), "--generation", "2.0.0"];
    let operation =
        run_change(&db, &args).expect_status(0).json()["summary"]["operation_id"].clone();
    assert_eq!(
        fetch_dead_letter(&db, older).await["recovery_status"],
        2,
        "the insert settles the older one"
    );

    run_change(&db, &["operation", "undo", operation.as_str().unwrap()]).expect_status(0);
    assert_eq!(fetch_dead_letter(&db, older).await, before);

    expect_refused_item(&db, older, &[], "already-back");
    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);

    worker.complete(WorkTable::Outbox, message).await;
    assert_eq!(fetch_dead_letter(&db, older).await["recovery_status"], 3);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_undone_replay_leaves_the_dead_letter_as_it_was(db: TestDatabase) {
    let message = db
        .insert(
            Row::outbox()
                .scope(json!({"t": "acme"}))
                .column("priority", 20),
        )
        .await;
    let letter = promote(&db, message);
    let before = fetch_dead_letter(&db, letter).await;
    let args = ["replay", &letter.to_string(), OUT_OF_ORDER];
    let operation =
        run_change(&db, &args).expect_status(0).json()["summary"]["operation_id"].clone();
    run_change(&db, &["operation", "undo", operation.as_str().unwrap()]).expect_status(0);
    assert_eq!(
        fetch_row(&db, "wh_outbox", "message_id", message).await,
        Value::Null
    );

    let after = fetch_dead_letter(&db, letter).await;
    assert_eq!(differing_columns(&before, &after), Vec::<String>::new());
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_message_whose_dead_letter_a_sweep_reset_has_probably_run(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db.insert(DeadLetter::outbox().source(message)).await;
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    db.scalar::<i32>("SELECT reset_dead_letters_for_generation('9.9')::int")
        .await;

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);

    worker.complete(WorkTable::Outbox, message).await;
    assert_eq!(
        fetch_dead_letter(&db, letter).await["recovery_status"],
        0,
        "the service forgot that it ran"
    );

    expect_refused_item(&db, letter, &[OUT_OF_ORDER], "ran-since");
    expect_done_item(&db, letter, &[OUT_OF_ORDER, "--again"]);
}

#[suite::test(any_era(V0_4521, StandAlone))]
async fn a_restore_request_is_left_to_the_service(db: TestDatabase) {
    // Without the table, nothing says whether the stream has been restored.
    db.execute("DROP TABLE IF EXISTS wh_archive_restore_requests")
        .await;
    let letter = db.insert(DeadLetter::outbox().reason(27)).await;
    expect_refused_item(&db, letter, &["--allow-lossy"], "awaits-restore");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn an_old_dead_letter_gets_back_what_its_envelope_says(db: TestDatabase) {
    // This dead letter dates from before 0.2624.0, when the service saved only a row's body.
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox().source(message).with_tenant())
        .await;
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let back = fetch_row(&db, "wh_outbox", "message_id", message).await;
    assert_eq!(back["scope"]["t"], "acme");

    let envelope = back["envelope_type"].as_str().unwrap();
    assert!(
        envelope.starts_with("Whizbang.Core.Observability.MessageEnvelope`1[["),
        "{envelope}"
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn whatever_its_status_a_message_that_ran_needs_a_flag(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db.insert(DeadLetter::outbox().source(message)).await;
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    db.scalar::<i32>("SELECT reset_dead_letters_for_generation('9.9')::int")
        .await;

    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);

    worker.complete(WorkTable::Outbox, message).await;

    // These updates imitate the service when a dead letter runs out of recovery attempts.
    for settle in [
        "mark_dead_letter_holding",
        "mark_dead_letter_permanently_failed",
    ] {
        db.execute(&format!("SELECT {settle}('{letter}')")).await;
        expect_refused_item(
            &db,
            letter,
            &[OUT_OF_ORDER, "--override-disposition"],
            "ran-since",
        );

        let args = [
            "dlq",
            "retry-by-service",
            "--override-disposition",
            &letter.to_string(),
        ];
        let output = run_change(&db, &args).expect_status(6);
        assert_eq!(output.json()["data"][0]["code"], "ran-since", "{settle}");
    }

    run_change(
        &db,
        &[
            "dlq",
            "unhold",
            "--override-disposition",
            "--again",
            &letter.to_string(),
        ],
    )
    .expect_status(0);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_message_in_its_queue_is_left_alone_also_after_a_sweep(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db.insert(DeadLetter::outbox().source(message)).await;
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    db.scalar::<i32>("SELECT reset_dead_letters_for_generation('9.9')::int")
        .await;

    for verb in ["hold", "retry-by-service"] {
        let output = run_change(&db, &["dlq", verb, &letter.to_string()]).expect_status(6);
        assert_eq!(output.json()["data"][0]["code"], "in-queue", "{verb}");
    }

    // The sweep has detached the dead letter, so giving up is the only way to close it.
    run_change(&db, &["dlq", "give-up", &letter.to_string()]).expect_status(0);
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 1);
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn messages_that_the_service_moved_keep_their_order_one_by_one(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for bulk in [false, true] {
        let stream = Uuid::now_v7();
        let mut all = Vec::new();
        for age in ["-70m", "-60m", "-50m", "-40m", "-30m", "-20m", "-10m"] {
            all.push(db.insert(Row::outbox().stream(stream).at(age)).await);
        }

        let mut letters = Vec::new();
        for message in &all[1..5] {
            letters.push(
                worker
                    .dead_letter(WorkTable::Outbox, *message, None)
                    .await
                    .unwrap(),
            );
        }

        if bulk {
            let args = [
                "replay",
                "--all",
                "--chunk",
                "1",
                "--allow-lossy",
                OUT_OF_ORDER,
            ];

            run_change(&db, &args).expect_status(0);
        } else {
            for letter in letters {
                expect_done_item(&db, letter, &[OUT_OF_ORDER]);
            }
        }

        assert_eq!(fetch_outbox_order(&db).await, all, "bulk: {bulk}");

        db.execute("DELETE FROM wh_outbox").await;
        db.execute("DELETE FROM wh_dead_letters").await;
    }
}

#[suite::test(each_era(V0_4521, V0_8901))]
async fn the_order_in_which_messages_were_stored_wins_over_their_ids(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let ids = [0; 4].map(|_| Uuid::now_v7());

    // Ids are generated before their rows are stored, so the two orders can differ.
    let stored = [ids[0], ids[2], ids[1], ids[3]];
    for (id, age) in stored.into_iter().zip(["-40m", "-30m", "-20m", "-10m"]) {
        db.insert(Row::outbox().id(id).stream(stream).at(age)).await;
    }

    let letter = promote(&db, ids[1]);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    assert_eq!(fetch_outbox_order(&db).await, stored);
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_stored_event_is_not_edited(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let letter = db
        .insert(DeadLetter::outbox().source(event).stream(stream))
        .await;
    let args = [
        "dlq",
        "edit",
        &letter.to_string(),
        "--body",
        "-",
        "--reason",
        "r",
        "--yes",
        "-o",
        "json",
    ];

    let output = Whizbang::new(&db)
        .args(args)
        .stdin("{}")
        .run()
        .expect_status(6);
    assert_eq!(output.json()["data"][0]["code"], "event-stored");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_service_is_asked_only_for_what_it_supports(db: TestDatabase) {
    let tried = db
        .insert(DeadLetter::inbox().reason(5).column("recovery_attempts", 1))
        .await;
    let operation = run_change(&db, &["dlq", "retry-by-service", &tried.to_string()])
        .expect_status(0)
        .json();
    assert_eq!(
        fetch_dead_letter(&db, tried).await["recovery_attempts"],
        0,
        "else it would be held again at once"
    );

    run_change(
        &db,
        &[
            "operation",
            "undo",
            operation["summary"]["operation_id"].as_str().unwrap(),
        ],
    )
    .expect_status(0);

    assert_eq!(fetch_dead_letter(&db, tried).await["recovery_attempts"], 1);

    let never = db
        .insert(
            DeadLetter::inbox()
                .reason(4)
                .message_type("Shop.Unheard, Shop"),
        )
        .await;
    let output = run_change(&db, &["dlq", "retry-by-service", &never.to_string()]).expect_status(6);
    assert_eq!(output.json()["data"][0]["code"], "never-recovered");
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_parked_message_comes_back_parked_and_that_is_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = db.insert(Row::outbox().parked()).await;
    let args = [
        "promote",
        "--generation",
        "1",
        "--let-service-recover",
        "--include-postponed",
        &message.to_string(),
    ];
    let output = run_change(&db, &args).expect_status(0);
    screens.add_field(&output, "/data/0/message");
    screens.add_field(&output, "/data/0/warnings");

    let letter = output.json()["data"][0]["dead_letter_id"]
        .as_str()
        .unwrap()
        .to_owned();
    let retry = ["dlq", "retry-by-service", &letter, "--allow-unknown-order"];
    let output = run_change(&db, &retry).expect_status(0);
    screens.add_field(&output, "/data/0/message");
    screens.add_field(&output, "/data/0/warnings");

    let mut worker = Worker::start(&db).await;
    worker.recover_due(10).await;
    assert!(
        db.scalar::<bool>("SELECT scheduled_for > '9000-01-01' FROM wh_outbox")
            .await
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_promote_is_not_undone_after_later_events_ran(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for version in 1..=2 {
        let event = db.insert(Row::stored_event(stream, version)).await;
        db.insert(
            Row::outbox()
                .id(event)
                .stream(stream)
                .column("is_event", true),
        )
        .await;
    }

    let mut worker = Worker::start(&db).await;
    let first: Uuid = db
        .scalar("SELECT min(message_id::text)::uuid FROM wh_outbox")
        .await;
    let args = ["promote", "--generation", "1", &first.to_string()];
    let promoted = run_change(&db, &args).expect_status(0).json();

    for message in worker.claim(WorkTable::Outbox).await {
        worker.complete(WorkTable::Outbox, message).await;
    }

    let args = [
        "operation",
        "undo",
        promoted["summary"]["operation_id"].as_str().unwrap(),
    ];
    assert_eq!(
        run_change(&db, &args).expect_status(6).json()["data"][0]["code"],
        "out-of-order"
    );
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_partition_is_that_of_the_service(db: TestDatabase) {
    for _ in 0..9 {
        let stream = Uuid::now_v7();
        let partition: i32 = db
            .scalar(&format!("SELECT compute_partition('{stream}', 100)"))
            .await;

        db.insert(
            Row::outbox()
                .stream(stream)
                .column("partition_number", partition),
        )
        .await;
    }

    let stream = Uuid::now_v7();
    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox().source(message).stream(stream))
        .await;
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let expected: i32 = db
        .scalar(&format!("SELECT compute_partition('{stream}', 100)"))
        .await;
    assert_eq!(
        fetch_row(&db, "wh_outbox", "message_id", message).await["partition_number"],
        expected
    );
}
