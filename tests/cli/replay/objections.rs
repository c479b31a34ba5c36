//! The objections to replaying a dead letter, and the flags that override them.

use serde_json::json;
use uuid::Uuid;

use super::contract::ENVELOPE_TYPE;
use super::{
    OUT_OF_ORDER, expect_done, expect_done_item, expect_refused, expect_refused_item,
    fetch_dead_letter, fetch_row, replay, replay_command,
};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, MESSAGE_TYPE, PERSPECTIVE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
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
        assert_eq!(fetch_dead_letter(&db, letter).await["recovery_status"], 0);
        assert!(
            !fetch_row(&db, table.name(), table.key_column(), id)
                .await
                .is_null()
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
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

    let item = expect_refused_item(&db, letter, &[OUT_OF_ORDER], "unique-conflict");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains(&holder.to_string()),
        "{item}"
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_projection_item_without_stream_or_event_is_refused(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let letter = db
        .insert(DeadLetter::perspective().stream(Uuid::nil()).event(event))
        .await;
    expect_refused_item(&db, letter, &[], "no-stream");

    let letter = db
        .insert(
            DeadLetter::perspective()
                .stream(stream)
                .event(Uuid::now_v7()),
        )
        .await;
    expect_refused_item(&db, letter, &[OUT_OF_ORDER], "event-missing");

    let envelope = json!({"event_id": "no id", "perspective_name": PERSPECTIVE});
    let letter = db
        .insert(
            DeadLetter::perspective()
                .stream(stream)
                .column("envelope", envelope),
        )
        .await;

    expect_refused_item(&db, letter, &[OUT_OF_ORDER], "event-missing");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_given_up_dead_letter_needs_override_disposition(db: TestDatabase) {
    for letter in [
        DeadLetter::outbox_without_stream().given_up(),
        DeadLetter::outbox_without_stream().column("operator_disposition", 3),
    ] {
        let letter = db.insert(letter).await;
        expect_refused_item(&db, letter, &[], "given-up");
        expect_done_item(&db, letter, &["--override-disposition"]);
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_held_dead_letter_needs_a_flag_only_if_someone_else_holds_it(db: TestDatabase) {
    for (letter, flags) in [
        (
            DeadLetter::outbox_without_stream().needs_decision(),
            &[][..],
        ),
        (
            DeadLetter::outbox_without_stream().on_hold(),
            &["--include-postponed"],
        ),
    ] {
        let letter = db.insert(letter).await;
        expect_done_item(&db, letter, flags);
        assert_eq!(
            fetch_dead_letter(&db, letter).await["recovery_status"],
            db.era().status_once_back()
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_replay_says_who_holds_a_dead_letter_and_why(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db
        .insert(DeadLetter::outbox_without_stream())
        .await
        .to_string();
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

    let replay = |args: &[&str]| {
        let output = Whizbang::new(&db)
            .args(["replay", "--dry-run"])
            .args(args)
            .run()
            .expect_status(0);
        let text = format!("{}{}", output.stdout, output.stderr);
        assert!(
            text.contains("ann") && text.contains("the fix is not out"),
            "{text}"
        );
        output
    };

    for named in [
        &[&*id][..],
        &["--status", "on-hold"],
        &["--status", "on-hold", "--include-postponed"],
    ] {
        screens.add(&replay(named));
    }

    let by_filter = Whizbang::new(&db).args(["replay", "--dry-run", "--all"]);
    screens.add(&by_filter.run().expect_status(0));
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn refusing_a_recovered_dead_letter_says_where_its_message_is(db: TestDatabase) {
    let mut screens = Screens::changing_in(&[Era::V0_2624]);
    let letter = db.insert(DeadLetter::outbox_without_stream()).await;
    expect_done_item(&db, letter, &[]);

    if db.era() >= Era::V0_2624 {
        expect_refused_item(&db, letter, &[], "already-back");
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

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_recovery_that_did_not_end_is_explained(db: TestDatabase) {
    let letter = db
        .insert(DeadLetter::outbox_without_stream().recovering())
        .await;
    if db.era() >= Era::V0_2624 {
        // In these eras, "recovering" means that the message was requeued. Its row is gone, so it
        // has run.
        expect_refused_item(&db, letter, &[], "ran-since");
    } else {
        let item = expect_refused_item(&db, letter, &[], "recovering");
        assert!(
            item["message"].as_str().unwrap().contains("dlq hold"),
            "{item}"
        );
    }

    let letter = db
        .insert(DeadLetter::outbox_without_stream().status(9))
        .await;
    expect_refused_item(&db, letter, &[], "unknown-status");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn an_unknown_source_table_is_refused_by_name(db: TestDatabase) {
    let letter = db
        .insert(DeadLetter::outbox_without_stream().column("source_table", "wh_archive"))
        .await;

    let item = expect_refused_item(&db, letter, &[OUT_OF_ORDER], "unknown-table");
    assert!(
        item["message"].as_str().unwrap().contains("wh_archive"),
        "{item}"
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_missing_body_is_refused_by_name(db: TestDatabase) {
    for envelope in [json!({"metadata": {}}), json!("text"), json!([1])] {
        let letter = db
            .insert(DeadLetter::outbox_without_stream().column("envelope", envelope))
            .await;
        let item = expect_refused_item(&db, letter, &[], "body-missing");
        assert!(
            item["message"].as_str().unwrap().contains("event_data"),
            "{item}"
        );
    }

    // The event store has the payload, but no receiver could read it without its envelope.
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let letter = DeadLetter::outbox()
        .source(event)
        .stream(stream)
        .column("envelope", json!({"metadata": {}}));
    let letter = db.insert(letter).await;

    expect_refused_item(
        &db,
        letter,
        &["--allow-lossy", OUT_OF_ORDER],
        "body-missing",
    );
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn what_does_not_fit_into_its_column_is_refused_by_name(db: TestDatabase) {
    // The work tables limit the length of these columns, but the dead-letter table doesn't.
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    for (table, column, limit) in [
        // The envelope type contains the message type, and has to fit as well.
        (
            WorkTable::Outbox,
            "message_type",
            500 - ENVELOPE_TYPE.replace(MESSAGE_TYPE, "").len(),
        ),
        (WorkTable::Outbox, "destination", 500),
        (WorkTable::Inbox, "message_type", 500),
        (WorkTable::Perspective, "perspective_name", 200),
    ] {
        if db.era() >= Era::V0_2624 && table == WorkTable::Inbox {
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
        let item = expect_refused_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"], "too-long");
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
        expect_done_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    }
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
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

    let item = expect_refused_item(&db, letter, &others, "at-most-once");
    assert!(
        item["message"]
            .as_str()
            .unwrap()
            .contains("--break-at-most-once"),
        "{item}"
    );

    expect_done_item(&db, letter, &[OUT_OF_ORDER, "--break-at-most-once"]);
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_refusal_changes_nothing_and_leaves_a_record(db: TestDatabase) {
    let letter = db
        .insert(DeadLetter::outbox_without_stream().given_up())
        .await;
    let before = db.checksum_wh_tables().await;

    expect_refused_item(&db, letter, &[], "given-up");
    assert_eq!(db.checksum_wh_tables().await, before);

    let records: i64 = db
        .scalar("SELECT count(*) FROM whizbang_operator.audit")
        .await;
    assert_eq!(records, 1);

    // A dry run changes nothing either, and leaves no record.
    replay_command(&db, &[letter], &["--dry-run", "--override-disposition"])
        .run()
        .expect_status(0);
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.audit")
            .await,
        1
    );
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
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

#[suite::test(each_era(V0_4521, V0_8901))]
async fn an_id_that_the_service_would_give_up_is_refused(db: TestDatabase) {
    let version_4 = Uuid::from_u128(0x1234_5678_9abc_4def_8123_4567_89ab_cdef);
    let letter = DeadLetter::outbox_without_stream;
    let not_version_7 = db.insert(letter().source(version_4)).await;
    let taken = db.insert(letter().reason(34)).await;

    expect_refused_item(&db, taken, &[], "id-refused");
    if db.era() == Era::V0_8901 {
        expect_refused_item(&db, not_version_7, &[], "id-refused");
    } else {
        expect_done_item(&db, not_version_7, &[]);
    }
}
