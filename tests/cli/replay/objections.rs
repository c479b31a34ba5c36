//! What stands against a replay, and what overrides it.

use serde_json::json;
use uuid::Uuid;

use super::contract::ENVELOPE_TYPE;
use super::{
    OUT_OF_ORDER, command, dead_letter, done, expect_done, expect_refused, promote, refused,
    replay, row,
};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, GENERATION, MESSAGE_TYPE, PERSPECTIVE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::worker::Worker;
use crate::{on_eras, on_every_era_and_e};

on_every_era_and_e!(
    a_message_dead_in_several_tables_needs_table,
    older_incarnations_are_superseded_in_the_same_transaction,
    an_older_incarnation_is_not_replayed_past_a_newer_one,
    a_message_that_died_twice_and_then_ran_is_never_replayed,
    a_message_that_is_back_already_is_refused,
    a_projection_item_that_is_there_under_another_id_is_refused,
    a_projection_item_without_stream_or_event_is_refused,
    a_given_up_dead_letter_needs_override_disposition,
    a_held_dead_letter_needs_no_flag,
    a_replay_says_who_holds_a_dead_letter_and_why,
    an_unknown_source_table_is_refused_by_name,
    a_missing_body_is_refused_by_name,
    another_services_incarnation_is_never_superseded,
    a_message_that_died_again_needs_the_again_flag,
    at_most_once_needs_its_own_flag,
    a_refusal_changes_nothing_and_leaves_a_record,
    an_unknown_id_among_good_ones_is_partial,
    refusing_a_message_that_is_not_dead_says_where_it_is,
    dlq_replay_is_the_same_command,
    a_message_named_twice_is_replayed_once,
    an_event_that_is_not_stamped_is_reported,
);
on_every_era_and_e!(
    always:
    only_an_incarnation_that_was_given_up_needs_no_flag,
    a_message_that_ran_since_needs_the_again_flag,
    refusing_a_recovered_dead_letter_says_where_its_message_is,
    a_recovery_that_did_not_end_is_explained,
    what_does_not_fit_into_its_column_is_refused_by_name,
    another_services_dead_letter_is_refused,
    an_unknown_owner_needs_assume_own_among_several_services,
);
// Later the service alone puts inbox messages back.
on_eras!(
    [era_b B, era_c C, era_d D] always:
    a_message_that_only_another_service_received_is_refused,
    a_message_that_this_service_received_is_its_own,
);
on_eras!([era_c C, era_d D, era_e E, era_e_plus EPlus] a_copy_elsewhere_is_named);

async fn a_message_dead_in_several_tables_needs_table(db: TestDatabase) {
    let message = Uuid::now_v7();
    let outbox = db.insert(DeadLetter::alone().source(message)).await;
    let inbox = db.insert(DeadLetter::inbox().source(message)).await;

    let output = replay(&db, message, &[OUT_OF_ORDER]).expect_status(6);
    let item = output.json()["data"][0].clone();
    assert_eq!(
        (&item["code"], &item["table"], &item["dead_letter_id"]),
        (&json!("ambiguous"), &json!(null), &json!(null))
    );

    let text = item["message"].as_str().unwrap();
    assert!(
        text.contains(&outbox.to_string()) && text.contains(&inbox.to_string()),
        "{text}"
    );

    done(&db, message, &["--table", "outbox"]);
    assert_eq!(
        dead_letter(&db, outbox).await["recovery_status"],
        db.era().status_once_back()
    );
    assert_eq!(dead_letter(&db, inbox).await["recovery_status"], 0);
}

async fn older_incarnations_are_superseded_in_the_same_transaction(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let older = db
        .insert(
            DeadLetter::alone()
                .source(message)
                .at("-2h")
                .generation("1.0"),
        )
        .await;

    let newer = db
        .insert(DeadLetter::alone().source(message).at("-1h"))
        .await;

    let item = refused(&db, message, &[], "older-incarnations");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains(&older.to_string()),
        "{item}"
    );

    let item = done(
        &db,
        message,
        &["--supersede-older", "--actor", "ada", "--ticket", "INC-7"],
    );
    assert_eq!(item["dead_letter_id"], json!(newer));
    assert_eq!(
        item["after"]["superseded"][0]["dead_letter_id"],
        json!(older)
    );

    let older = dead_letter(&db, older).await;
    assert_eq!(
        (
            older["recovery_status"].clone(),
            older["operator_disposition"].clone()
        ),
        (json!(4), json!(3))
    );

    // As every other decision writes it: when, who, what, why.
    let notes = older["operator_notes"].as_str().unwrap();
    assert!(notes.contains(&newer.to_string()), "{notes}");
    screens.add_text("operator_notes of the older dead letter", notes);
}

async fn only_an_incarnation_that_was_given_up_needs_no_flag(db: TestDatabase) {
    // So the service of era E itself holds the older one when the message dies again.
    let held_by_newer = db.era() >= Era::E;
    // The older letter's status and disposition, and whether it can run the message, now or once
    // released.
    for (status, disposition, comes_back) in [
        (4, 0, false),
        (4, 3, false),
        (2, 3, false),
        (2, 2, !held_by_newer),
        (2, 0, true),
        (0, 0, true),
    ] {
        let message = Uuid::now_v7();
        let older = DeadLetter::alone()
            .source(message)
            .at("-2h")
            .generation("1.0")
            .status(status);
        let older = db
            .insert(older.column("operator_disposition", disposition))
            .await;
        db.insert(DeadLetter::alone().source(message).at("-1h"))
            .await;

        let item = if comes_back {
            let item = refused(&db, message, &[], "older-incarnations");
            assert!(
                item["message"]
                    .as_str()
                    .unwrap()
                    .contains(&older.to_string()),
                "{item}"
            );

            done(&db, message, &["--supersede-older"])
        } else {
            let item = done(&db, message, &[]);
            assert!(
                item["warnings"].to_string().contains(&older.to_string()),
                "{item}"
            );
            item
        };
        let superseded = item["after"]["superseded"][0]["dead_letter_id"] == json!(older);
        assert_eq!(superseded, comes_back, "{item}");

        let after = dead_letter(&db, older).await["recovery_status"].clone();
        assert_eq!(after, if comes_back { 4 } else { status }, "{item}");
    }
}

async fn an_older_incarnation_is_not_replayed_past_a_newer_one(db: TestDatabase) {
    let message = Uuid::now_v7();
    let older = db
        .insert(DeadLetter::alone().source(message).at("-2h"))
        .await;
    let newer = db
        .insert(DeadLetter::alone().source(message).at("-1h"))
        .await;

    let item = refused(&db, older, &["--supersede-older"], "newer-incarnation");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains(&newer.to_string()),
        "{item}"
    );
}

async fn a_message_that_ran_since_needs_the_again_flag(db: TestDatabase) {
    let mut worker = Worker::start(&db).await;
    for table in WorkTable::replayed(db.era()).filter(|&table| table != WorkTable::Perspective) {
        let letter = || table.dead_letter().stream(Uuid::nil());
        let message = Uuid::now_v7();
        let older = db
            .insert(letter().source(message).at("-2h").generation("1.0"))
            .await;
        let newer = db.insert(letter().source(message).at("-1h")).await;

        // The newer one goes back, the message runs, and the older one is all that is left of it.
        db.execute(&format!("SELECT recover_dead_letter('{newer}')"))
            .await;
        refused(&db, message, &[], "already-back");
        assert_eq!(worker.claim(table).await, [message]);
        assert!(worker.complete(table, message).await);

        let item = refused(&db, message, &[], "ran-since");
        assert!(
            item["message"]
                .as_str()
                .unwrap()
                .contains(&newer.to_string()),
            "{item}"
        );

        refused(&db, older, &[], "ran-since");
        done(&db, older, &["--again"]);
        db.execute(&format!("DELETE FROM {}", table.name())).await;
    }
}

/// From era E on, the first dead letter is left behind as held instead of recovered (facts §6.32).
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
        done(&db, letter, &flags);
        letter
    });
    let mut worker = Worker::start(&db).await;
    assert_eq!(worker.claim(WorkTable::Outbox).await, [message]);
    assert!(worker.complete(WorkTable::Outbox, message).await);

    refused(&db, message, &flags, "recovered");
    for letter in letters {
        refused(&db, letter, &flags, "recovered");
    }

    let by_filter = |flags: &[&str]| {
        let words = ["replay", "--all", "--reason", "r", "--yes", "-o", "json"];
        Whizbang::new(&db).args(words).args(flags).run().json()["summary"]["matched"].clone()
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

    refused(&db, message, &flags, "recovered");
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 0);
}

async fn a_message_that_is_back_already_is_refused(db: TestDatabase) {
    for table in WorkTable::ALL {
        let work = table.row();
        let id = work.key();
        let letter = table.dead_letter().source(work.key());
        db.insert(work).await;

        let letter = db.insert(letter).await;
        let output = replay(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]).expect_status(6);
        let item = &output.json()["data"][0];
        assert_eq!(item["code"], "already-back", "{item}");
        assert_eq!(dead_letter(&db, letter).await["recovery_status"], 0);
        assert!(!row(&db, table.name(), table.key(), id).await.is_null());
    }
}

async fn a_projection_item_that_is_there_under_another_id_is_refused(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let holder = db
        .insert(Row::perspective_event().stream(stream).event(event))
        .await;
    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(event))
        .await;

    let item = refused(&db, letter, &[OUT_OF_ORDER], "unique-conflict");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains(&holder.to_string()),
        "{item}"
    );
}

async fn a_projection_item_without_stream_or_event_is_refused(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let letter = db
        .insert(DeadLetter::perspective().stream(Uuid::nil()).event(event))
        .await;
    refused(&db, letter, &[], "no-stream");

    let letter = db
        .insert(
            DeadLetter::perspective()
                .stream(stream)
                .event(Uuid::now_v7()),
        )
        .await;
    refused(&db, letter, &[OUT_OF_ORDER], "event-missing");

    let envelope = json!({"event_id": "no id", "perspective_name": PERSPECTIVE});
    let letter = db
        .insert(
            DeadLetter::perspective()
                .stream(stream)
                .column("envelope", envelope),
        )
        .await;

    refused(&db, letter, &[OUT_OF_ORDER], "event-missing");
}

async fn a_given_up_dead_letter_needs_override_disposition(db: TestDatabase) {
    for letter in [
        DeadLetter::alone().status(4),
        DeadLetter::alone().column("operator_disposition", 3),
    ] {
        let letter = db.insert(letter).await;
        refused(&db, letter, &[], "given-up");
        done(&db, letter, &["--override-disposition"]);
    }
}

async fn a_held_dead_letter_needs_no_flag(db: TestDatabase) {
    for letter in [
        DeadLetter::alone().status(2),
        DeadLetter::alone()
            .status(2)
            .column("operator_disposition", 2),
    ] {
        let letter = db.insert(letter).await;
        done(&db, letter, &[]);
        assert_eq!(
            dead_letter(&db, letter).await["recovery_status"],
            db.era().status_once_back()
        );
    }
}

async fn a_replay_says_who_holds_a_dead_letter_and_why(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(DeadLetter::alone()).await.to_string();
    let hold = [
        "dlq",
        "hold",
        &id,
        "--actor",
        "ann",
        "--reason",
        "the fix is not out",
        "--yes",
    ];
    Whizbang::new(&db).args(hold).run().expect_status(0);

    let replay = |what: &[&str]| {
        let output = Whizbang::new(&db)
            .args(["replay", "--dry-run"])
            .args(what)
            .run()
            .expect_status(0);
        let text = format!("{}{}", output.stdout, output.stderr);
        assert!(
            text.contains("ann") && text.contains("the fix is not out"),
            "{text}"
        );
        output
    };

    // Naming the message or selecting held letters shows intent.
    for named in [
        &[&*id][..],
        &["--status", "held"],
        &["--all", "--override-disposition"],
    ] {
        screens.add(&replay(named));
    }

    screens.add(&replay(&["--all"]));
}

async fn refusing_a_recovered_dead_letter_says_where_its_message_is(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::alone()).await;
    done(&db, letter, &[]);

    if db.era() >= Era::E {
        refused(&db, letter, &[], "already-back");
        db.execute("SELECT complete_outbox_published(array_agg(message_id)) FROM wh_outbox")
            .await;
    } else {
        let output = expect_refused(&db, letter, &[], "recovered");
        screens.add_field(&output, "/data/0/message");
        db.execute("DELETE FROM wh_outbox").await;
    }

    let output = expect_refused(&db, letter, &[], "recovered");
    screens.add_field(&output, "/data/0/message");
}

async fn a_recovery_that_did_not_end_is_explained(db: TestDatabase) {
    let letter = db.insert(DeadLetter::alone().status(1)).await;
    if db.era() >= Era::E {
        // There it says that the message was requeued, and the message is nowhere.
        refused(&db, letter, &[], "ran-since");
    } else {
        let item = refused(&db, letter, &[], "recovering");
        assert!(
            item["message"].as_str().unwrap().contains("dlq hold"),
            "{item}"
        );
    }

    let letter = db.insert(DeadLetter::alone().status(9)).await;
    refused(&db, letter, &[], "unknown-status");
}

async fn an_unknown_source_table_is_refused_by_name(db: TestDatabase) {
    let letter = db
        .insert(DeadLetter::alone().column("source_table", "wh_archive"))
        .await;

    let item = refused(&db, letter, &[OUT_OF_ORDER], "unknown-table");
    assert!(
        item["message"].as_str().unwrap().contains("wh_archive"),
        "{item}"
    );
}

async fn a_missing_body_is_refused_by_name(db: TestDatabase) {
    for envelope in [json!({"metadata": {}}), json!("text"), json!([1])] {
        let letter = db
            .insert(DeadLetter::alone().column("envelope", envelope))
            .await;
        let item = refused(&db, letter, &[], "body-missing");
        assert!(
            item["message"].as_str().unwrap().contains("event_data"),
            "{item}"
        );
    }

    // Without its envelope nobody could receive what the event store has.
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let letter = DeadLetter::outbox()
        .source(event)
        .stream(stream)
        .column("envelope", json!({"metadata": {}}));
    let letter = db.insert(letter).await;

    refused(
        &db,
        letter,
        &["--allow-lossy", OUT_OF_ORDER],
        "body-missing",
    );
}

/// A second service of the same database.
async fn add_second_service(db: &TestDatabase) {
    db.execute(
        "CREATE SCHEMA billing;
         CREATE TABLE billing.wh_outbox (LIKE wh_outbox);
         CREATE TABLE billing.wh_service_instances (LIKE wh_service_instances);
         CREATE TABLE billing.wh_message_deduplication (LIKE wh_message_deduplication);
         CREATE TABLE billing.wh_event_store (LIKE wh_event_store);",
    )
    .await;
}

async fn what_does_not_fit_into_its_column_is_refused_by_name(db: TestDatabase) {
    // The length limits of the work tables. Dead letters have none.
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    for (table, column, limit) in [
        // Its envelope type, which is built around it, has to fit as well.
        (
            WorkTable::Outbox,
            "message_type",
            500 - ENVELOPE_TYPE.replace(MESSAGE_TYPE, "").len(),
        ),
        (WorkTable::Outbox, "destination", 500),
        (WorkTable::Inbox, "message_type", 500),
        (WorkTable::Perspective, "perspective_name", 200),
    ] {
        if db.era() >= Era::E && table == WorkTable::Inbox {
            continue; // The service alone puts it back.
        }

        let row = table.dead_letter().stream(stream).event(event);
        let fill = |letters: usize| match column {
            "message_type" => row.clone().message_type(&"ä".repeat(letters)),
            "destination" => row.clone().destination(&"ä".repeat(letters)),
            _ => row.clone().perspective(&"ä".repeat(letters)),
        };
        let with_new_ids = |row: Row| row.id(Uuid::now_v7()).source(Uuid::now_v7());
        let letter = db.insert(with_new_ids(fill(limit + 1))).await;
        let before = db.checksum_wh_tables().await;
        let item = refused(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"], "too-long");
        let named_column = if limit < 500 && column == "message_type" {
            "envelope_type"
        } else {
            column
        };
        assert!(
            item["message"].as_str().unwrap().contains(named_column),
            "{item}"
        );
        assert_eq!(db.checksum_wh_tables().await, before);

        let letter = db.insert(with_new_ids(fill(limit))).await;
        done(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    }
}

async fn another_services_dead_letter_is_refused(db: TestDatabase) {
    add_second_service(&db).await;
    let mover = Uuid::now_v7();
    db.execute(&format!(
        "INSERT INTO billing.wh_service_instances (instance_id, service_name, host_name,
           process_id, started_at, last_heartbeat_at)
         VALUES ('{mover}', 'billing', 'host', 1, now(), now())"
    ))
    .await;

    let letter = db
        .insert(DeadLetter::alone().column("dead_lettered_by", json!(mover)))
        .await;

    let item = refused(&db, letter, &["--assume-own"], "foreign");
    assert!(
        item["message"].as_str().unwrap().contains("billing"),
        "{item}"
    );
}

async fn a_message_that_only_another_service_received_is_refused(db: TestDatabase) {
    add_second_service(&db).await;
    let message = Uuid::now_v7();
    db.insert(Row::deduplication(message, 1)).await;
    db.execute(
        "INSERT INTO billing.wh_message_deduplication SELECT * FROM wh_message_deduplication;
         DELETE FROM wh_message_deduplication",
    )
    .await;
    let letter = db.insert(DeadLetter::inbox().source(message)).await;

    refused(&db, letter, &["--assume-own"], "foreign");
}

async fn an_unknown_owner_needs_assume_own_among_several_services(db: TestDatabase) {
    let letter = db.insert(DeadLetter::alone()).await;
    add_second_service(&db).await;

    refused(&db, letter, &[], "owner-unknown");
    assert_eq!(
        done(&db, letter, &["--assume-own"])["after"]["owner"],
        "unknown"
    );

    // By evidence it is ours: an instance of ours moved it, or its id arrived here.
    let instance = db.insert(Row::gone_instance()).await;
    let letter = db
        .insert(DeadLetter::alone().column("dead_lettered_by", json!(instance)))
        .await;
    assert_eq!(done(&db, letter, &[])["after"]["owner"], "own");
}

async fn a_message_that_this_service_received_is_its_own(db: TestDatabase) {
    db.insert(Row::earlier_event_of_the_type()).await;
    add_second_service(&db).await;
    let message = Uuid::now_v7();
    db.insert(Row::deduplication(message, 1)).await;
    let letter = db.insert(DeadLetter::inbox().source(message)).await;
    assert_eq!(done(&db, letter, &[])["after"]["owner"], "own");
}

async fn a_copy_elsewhere_is_named(db: TestDatabase) {
    let mut screens = Screens::new();
    let letter = db.insert(DeadLetter::alone()).await;
    db.execute("CREATE TABLE public.wh_dead_letters AS SELECT * FROM orders_svc.wh_dead_letters")
        .await;

    screens.add_field(&expect_done(&db, letter, &[]), "/data/0/warnings");

    let copy: bool = db
        .scalar("SELECT recovered_at IS NULL FROM public.wh_dead_letters")
        .await;
    assert!(copy, "the copy is left alone");
}

async fn another_services_incarnation_is_never_superseded(db: TestDatabase) {
    add_second_service(&db).await;
    let message = Uuid::now_v7();
    let mover = Uuid::now_v7();
    db.execute(&format!(
        "INSERT INTO billing.wh_service_instances (instance_id, service_name, host_name,
           process_id, started_at, last_heartbeat_at)
         VALUES ('{mover}', 'billing', 'host', 1, now(), now())"
    ))
    .await;

    let instance = db.insert(Row::live_instance()).await;
    let theirs = DeadLetter::alone()
        .source(message)
        .at("-2h")
        .column("dead_lettered_by", json!(mover));
    let theirs = db.insert(theirs).await;
    let ours = DeadLetter::alone()
        .source(message)
        .at("-1h")
        .column("dead_lettered_by", json!(instance));
    db.insert(ours).await;

    done(&db, message, &["--supersede-older"]);
    assert_eq!(dead_letter(&db, theirs).await["recovery_status"], 0);
}

async fn a_message_that_died_again_needs_the_again_flag(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let text = "System.InvalidOperationException: no stock\n   at Shop.Orders.Reserve()";
    let dead = || DeadLetter::alone().source(message).error(text);
    let recovered = dead()
        .at("-2h")
        .status(3)
        .column("recovered_at", crate::support::row::time("-1h"));
    let first = db.insert(recovered).await;
    let letter = db.insert(dead()).await;

    let output = expect_refused(&db, letter, &[], "died-again");
    screens.add_field(&output, "/data/0/message");

    // Another generation, another signature, a higher bound: no objection from this rule.
    for change in [
        "generation = 'next'",
        "error_text = 'System.TimeoutException: late'",
    ] {
        db.execute(&format!(
            "UPDATE wh_dead_letters SET {change} WHERE dead_letter_id = '{first}'"
        ))
        .await;
        command(&db, &[letter], &["--dry-run"])
            .run()
            .expect_status(0);

        let output = command(&db, &[letter], &["--dry-run"]).run();
        assert_eq!(output.json()["data"][0]["result"], "pending", "{change}");

        db.execute(&format!(
            "UPDATE wh_dead_letters SET generation = '{GENERATION}', error_text = E'{}' \
             WHERE dead_letter_id = '{first}'",
            text.replace('\n', "\\n")
        ))
        .await;
    }

    let output = command(&db, &[letter], &["--dry-run", "--max-incarnations", "3"]).run();
    assert_eq!(output.json()["data"][0]["result"], "pending");

    done(&db, letter, &["--again"]);

    // The service deletes recovered dead letters after days; our records still know.
    db.execute("DELETE FROM wh_dead_letters; DELETE FROM wh_outbox")
        .await;
    let letter = db.insert(dead()).await;
    refused(&db, letter, &[], "died-again");
}

async fn at_most_once_needs_its_own_flag(db: TestDatabase) {
    let letter =
        DeadLetter::outbox().metadata(json!({"scheduleId": "s-1", "deliveryGuarantee": 1}));
    let letter = db.insert(letter).await;
    let others = [
        OUT_OF_ORDER,
        "--allow-lossy",
        "--again",
        "--override-disposition",
        "--assume-own",
        "--supersede-older",
    ];

    let item = refused(&db, letter, &others, "at-most-once");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains("--break-at-most-once"),
        "{item}"
    );

    done(&db, letter, &[OUT_OF_ORDER, "--break-at-most-once"]);
}

async fn a_refusal_changes_nothing_and_leaves_a_record(db: TestDatabase) {
    let letter = db.insert(DeadLetter::alone().status(4)).await;
    let before = db.checksum_wh_tables().await;

    refused(&db, letter, &[], "given-up");
    assert_eq!(db.checksum_wh_tables().await, before);

    let records: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.audit")
        .await;
    assert_eq!(records, 1);

    // A dry run changes nothing either, and leaves no record.
    command(&db, &[letter], &["--dry-run", "--override-disposition"])
        .run()
        .expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.audit")
            .await,
        1
    );
}

async fn an_unknown_id_among_good_ones_is_partial(db: TestDatabase) {
    let letter = db.insert(DeadLetter::alone()).await;

    let output = command(&db, &[letter, Uuid::now_v7()], &[])
        .run()
        .expect_status(3);
    let report = output.json();
    assert_eq!(
        (
            report["summary"]["done"].clone(),
            report["summary"]["failed"].clone()
        ),
        (json!(1), json!(1))
    );
    assert_eq!(report["data"][1]["code"], "not-found");
}

async fn a_message_named_twice_is_replayed_once(db: TestDatabase) {
    let message = Uuid::now_v7();
    let letter = db.insert(DeadLetter::alone().source(message)).await;

    let report = command(&db, &[letter, message], &[])
        .run()
        .expect_status(3)
        .json();
    assert_eq!(
        (
            report["data"][0]["result"].as_str(),
            report["data"][1]["code"].as_str()
        ),
        (Some("done"), Some("twice"))
    );
    assert_eq!(dead_letter(&db, letter).await["recovery_attempts"], 1);
}

async fn an_event_that_is_not_stamped_is_reported(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(
        Row::stored_event(stream, 1)
            .id(event)
            .column("commit_sequence", json!(null)),
    )
    .await;

    let letter = db
        .insert(DeadLetter::perspective().stream(stream).event(event))
        .await;

    let output = expect_done(&db, letter, &[OUT_OF_ORDER]);

    screens.add_field(&output, "/data/0/warnings");
}

async fn refusing_a_message_that_is_not_dead_says_where_it_is(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db.insert(Row::inbox()).await;

    let output = replay(&db, id, &[]).expect_status(6);

    screens.add_field(&output, "/data/0/message");
}

async fn dlq_replay_is_the_same_command(db: TestDatabase) {
    let letters = [
        db.insert(DeadLetter::alone()).await,
        db.insert(DeadLetter::alone()).await,
    ];

    let words = [
        "dlq",
        "replay",
        "-",
        "--reason",
        "the cause is mended",
        "--yes",
        "-o",
        "ids",
    ];

    let ids = letters.map(|id| id.to_string()).join("\n");
    let output = Whizbang::new(&db)
        .args(words)
        .stdin(ids.clone())
        .run()
        .expect_status(0);
    assert_eq!(output.stdout.trim(), ids);
}
