//! Which columns of a message a replay restores.

use serde_json::{Value, json};
use uuid::Uuid;

use super::contract::ENVELOPE_TYPE;
use super::{
    OUT_OF_ORDER, differing_columns, expect_done, expect_done_item, expect_refused,
    expect_refused_item, fetch_inbox_row, fetch_row, first_item, promote,
};
use crate::support::change::{change, make_change};
use crate::support::data::{DeadLetter, MESSAGE_TYPE, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_promoted_outbox_row_comes_back_as_it_was(db: TestDatabase) {
    let original = Row::outbox()
        .failed("boom")
        .attempts(10)
        .status(32_771)
        .at("-2h")
        .column("flags", 8);

    let original = if db.era() >= Era::V0_2603 {
        original.column("priority", 40)
    } else {
        original
    };
    let id = db.insert(original).await;
    let before = fetch_row(&db, "wh_outbox", "message_id", id).await;

    // From 0.2624.0 on, the message keeps its priority.
    let lowered = if db.era() >= Era::V0_2624 { 40 } else { 250 };
    for (flags, priority) in [
        (&[OUT_OF_ORDER][..], lowered),
        (&[OUT_OF_ORDER, "--restore-priority"], 40),
    ] {
        let letter = promote(&db, id);
        let item = expect_done_item(&db, letter, flags);
        assert_eq!(item["lost"], json!([]), "{item}");

        let after = fetch_row(&db, "wh_outbox", "message_id", id).await;
        let mut expected = vec!["attempts", "error", "failure_reason", "status"];
        if db.era() >= Era::V0_2603 {
            assert_eq!(after["priority"], priority);
            if priority == 250 {
                expected.insert(3, "priority");
            }
        }

        if db.era() >= Era::V0_2624 {
            // The service assigns a new partition and a position, and links the row to its dead
            // letter.
            expected.extend(["partition_number", "recovered_from_dead_letter_id"]);
            if db.era() >= Era::StandAlone {
                expected.push("emission_position");
            }
            expected.sort_unstable();
        }

        // The second iteration starts from the row that the first replay left.
        assert_eq!(differing_columns(&before, &after), expected);
        assert_eq!(
            after["status"],
            if db.era() >= Era::V0_2624 { 1 } else { 3 }
        );
        assert_eq!(
            (after["attempts"].clone(), after["error"].clone()),
            (json!(0), Value::Null)
        );

        if db.era() >= Era::V0_2603 && priority == 250 {
            db.execute(&format!(
                "UPDATE wh_outbox SET priority = 40 WHERE message_id = '{id}'"
            ))
            .await;
        }

        db.execute(&format!(
            "DELETE FROM wh_dead_letters WHERE dead_letter_id = '{letter}'"
        ))
        .await;
    }
}

// From 0.2624.0 on, inbox messages return through the service's store (see received.rs).
#[suite::test(each_era(V0_962, V0_1024, V0_2603))]
async fn a_promoted_inbox_row_comes_back_as_it_was(db: TestDatabase) {
    let original = Row::inbox()
        .failed("boom")
        .attempts(10)
        .status(32_771)
        .at("-2h")
        .column("flags", 8);
    let id = db
        .insert(original.column("source_commit_sequence", 77))
        .await;
    let before = fetch_inbox_row(&db, id).await;

    let letter = promote(&db, id);
    expect_done_item(&db, letter, &[]);

    let after = fetch_inbox_row(&db, id).await;
    let mut expected = vec!["attempts", "error", "failure_reason", "status"];
    if db.era() >= Era::V0_2603 {
        expected.insert(3, "priority");
    }
    assert_eq!(differing_columns(&before, &after), expected);
    assert_eq!(after["status"], 3);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_promoted_projection_item_comes_back_as_it_was(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(event)).await;

    let original = Row::perspective_event()
        .stream(stream)
        .event(event)
        .failed("boom")
        .attempts(10)
        .at("-2h");

    let id = db
        .insert(original.failures(10).column("partition_number", 17))
        .await;
    let table = WorkTable::Perspective;
    let before = fetch_row(&db, table.name(), table.key_column(), id).await;

    let letter = promote(&db, id);
    expect_done_item(&db, letter, &[OUT_OF_ORDER]);

    let after = fetch_row(&db, table.name(), table.key_column(), id).await;
    let mut expected = vec!["attempts", "error", "failure_reason", "status"];
    if db.era() >= Era::V0_2603 {
        expected.push("failures");
    }

    if db.era() >= Era::V0_2624 {
        // The service recreates the row with a partition, a version and a link to its dead letter.
        expected.extend([
            "created_at",
            "partition_number",
            "recovered_from_dead_letter_id",
        ]);
        expected.extend((db.era() == Era::V0_8901).then_some("stream_version"));
    } else {
        assert_eq!(after["partition_number"], 17);
        if db.era() == Era::V0_2603 {
            expected.push("priority");
        }
    }

    expected.sort_unstable();
    assert_eq!(differing_columns(&before, &after), expected);
    assert_eq!(after["status"], 1);
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_schedule_of_a_failed_row_and_a_coalesce_group_do_not_come_back(db: TestDatabase) {
    let original = Row::outbox().scheduled_in("1h").failed("boom");
    let original = if db.era() == Era::V0_962 {
        original
    } else {
        original.column("coalesce_group", "burst")
    };
    let id = db.insert(original).await;

    promote(&db, id);
    expect_done_item(&db, id, &[OUT_OF_ORDER]);

    let after = fetch_row(&db, "wh_outbox", "message_id", id).await;
    assert!(after["scheduled_for"].is_null(), "{after}");
    assert!(after["coalesce_group"].is_null(), "{after}");
}

async fn fetch_schedule(db: &TestDatabase, id: Uuid) -> Value {
    fetch_row(db, "wh_outbox", "message_id", id).await["scheduled_for"].clone()
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn only_the_time_that_the_application_had_set_comes_back(db: TestDatabase) {
    let scheduled = || Row::outbox().scheduled_in("7d");
    for (row, earlier_changes, is_kept) in [
        (scheduled(), &[][..], true),
        (scheduled(), &["park"], true),
        (scheduled(), &["park --until +30d"], true),
        (scheduled(), &["retry --at +1h"], false),
        (scheduled(), &["retry", "park"], false),
        (Row::outbox(), &["park"], false),
        (Row::outbox(), &["park --until +30d"], false),
        (Row::outbox().parked(), &[], false),
        (Row::outbox().failed("boom").scheduled_in("4m"), &[], false),
    ] {
        let id = db.insert(row).await;
        let schedule = fetch_schedule(&db, id).await;
        for line in earlier_changes {
            make_change(&db, &format!("{line} {id}"));
        }

        make_change(
            &db,
            &format!("promote {id} --generation 1.0.0 --include-postponed"),
        );
        expect_done(&db, id, &[OUT_OF_ORDER]);

        let expected = if is_kept { schedule } else { Value::Null };
        let actual = fetch_schedule(&db, id).await;
        assert_eq!(actual, expected, "{earlier_changes:?}");
    }
}

#[suite::test(each_era(V0_1024, V0_4521, V0_8901))]
async fn the_applications_time_survives_an_undo_and_an_edit(db: TestDatabase) {
    let mut screens = Screens::new();
    let reminder = Row::outbox().column("is_event", false).scheduled_in("7d");
    let id = db.insert(reminder).await;
    let schedule = fetch_schedule(&db, id).await;
    promote(&db, id);

    let replay = expect_done(&db, id, &[OUT_OF_ORDER]);
    screens.add_field(&replay, "/data/0/message");
    let report = replay.json();
    let operation = report["summary"]["operation_id"].as_str().unwrap();
    make_change(&db, &format!("undo {operation}"));

    let body: String = db
        .scalar(
            "SELECT jsonb_set(envelope -> 'event_data', '{p}', '{}')::text FROM wh_dead_letters",
        )
        .await;
    let edit = change(&db, &format!("dlq edit {id} --body - {OUT_OF_ORDER}"));
    edit.stdin(body).run().expect_status(0);

    let copy: Uuid = db.scalar("SELECT message_id FROM wh_outbox").await;
    assert_eq!(fetch_schedule(&db, copy).await, schedule);
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn json_null_and_sql_null_stay_distinct(db: TestDatabase) {
    for table in
        WorkTable::replayed_by_whizbang(db.era()).filter(|&table| table != WorkTable::Perspective)
    {
        for (metadata, scope) in [
            ("null", Some("null")),
            ("null", None),
            ("{}", Some("null")),
            ("{}", None),
        ] {
            let id = db.insert(table.row().failed("boom")).await;
            let name = table.name();
            let scope_sql = scope.map_or("NULL".to_owned(), |scope| format!("'{scope}'"));
            db.execute(&format!(
                "UPDATE {name} SET metadata = '{metadata}', scope = {scope_sql} \
                 WHERE message_id = '{id}'"
            ))
            .await;
            promote(&db, id);

            let item = expect_done_item(&db, id, &[OUT_OF_ORDER]);
            assert_eq!(item["lost"], json!([]));

            // From 0.2624.0 on, the service's store function decides how to say "none".
            let (metadata, scope) = match db.era() {
                Era::V0_4521 | Era::V0_8901 => (metadata, Some("null")),
                _ => (metadata, scope),
            };
            let after: (String, Option<String>) = sqlx::query_as(sqlx::AssertSqlSafe(format!(
                "SELECT metadata::text, scope::text FROM {name} WHERE message_id = '{id}'"
            )))
            .fetch_one(&mut db.connect().await)
            .await
            .unwrap();
            assert_eq!(
                after,
                (metadata.to_owned(), scope.map(str::to_owned)),
                "{name}"
            );
        }
    }

    // Without a before-image, the scope comes from the event store.
    let message = Uuid::now_v7();
    let stream = Uuid::now_v7();
    db.insert(Row::stored_event(stream, 1).id(message)).await;
    db.execute(&format!(
        "UPDATE wh_event_store SET scope = 'null' WHERE event_id = '{message}'"
    ))
    .await;
    db.insert(DeadLetter::outbox().source(message).stream(stream))
        .await;
    expect_done_item(&db, message, &[]);

    let scope: Option<String> = db
        .scalar(&format!(
            "SELECT scope::text FROM wh_outbox WHERE message_id = '{message}'"
        ))
        .await;
    assert_eq!(scope.as_deref(), Some("null"));
}

#[suite::test(each_era(V0_502, V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_event_store_restores_scope_flags_and_a_missing_body(db: TestDatabase) {
    let mut screens = Screens::new();
    let message = Uuid::now_v7();
    let stream = Uuid::now_v7();
    let event = Row::stored_event(stream, 1)
        .id(message)
        .scope(json!({"t": "acme", "u": "u-7001"}));
    let whole = json!({"p": {"from": "the store"}, "h": []});
    db.insert(event.column("flags", 9).body(whole.clone()))
        .await;

    let letter = DeadLetter::outbox().source(message).stream(stream);
    let letter = db
        .insert(letter.column("envelope", json!({"metadata": {"hops": 2}})))
        .await;

    let output = expect_done(&db, letter, &[]);

    assert_eq!(first_item(&output)["after"]["restored_from"], "event-store");
    screens.add_field(&output, "/data/0/warnings");

    let after = fetch_row(&db, "wh_outbox", "message_id", message).await;
    assert_eq!(after["scope"], json!({"t": "acme", "u": "u-7001"}));
    assert_eq!(
        (after["flags"].clone(), after["is_event"].clone()),
        (json!(9), json!(true))
    );
    assert_eq!(after["event_data"], whole);
    assert_eq!(after["metadata"], json!({"hops": 2}));
}

#[suite::test(era(V0_1024))]
async fn a_missing_body_is_found_while_the_service_moves_bodies_to_their_own_table(
    db: TestDatabase,
) {
    let whole = json!({"p": {"from": "the store"}, "h": []});
    let moved = Uuid::now_v7();
    let inline = Uuid::now_v7();
    let mut letters = Vec::new();
    for message in [moved, inline] {
        let stream = Uuid::now_v7();
        db.insert(Row::stored_event(stream, 1).id(message).body(whole.clone()))
            .await;

        let letter = DeadLetter::outbox().source(message).stream(stream);
        letters.push((
            message,
            db.insert(letter.column("envelope", json!({"metadata": {}})))
                .await,
        ));
    }

    db.execute(&format!(
        "ALTER TABLE wh_event_store ADD COLUMN event_data jsonb;
         UPDATE wh_event_store SET event_data = '{whole}' WHERE event_id = '{inline}';
         DELETE FROM wh_event_body WHERE event_id = '{inline}'"
    ))
    .await;

    for (message, letter) in letters {
        expect_done_item(&db, letter, &[]);
        assert_eq!(
            fetch_row(&db, "wh_outbox", "message_id", message).await["event_data"],
            whole
        );
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn what_the_envelope_holds_is_restored(db: TestDatabase) {
    // A row that the service's recovery created must not count as evidence for its type.
    db.insert(
        Row::outbox()
            .column("envelope_type", "recovered")
            .column("is_event", false),
    )
    .await;

    let message = Uuid::now_v7();
    let letter = db
        .insert(DeadLetter::outbox().source(message).with_tenant())
        .await;
    let item = expect_done_item(&db, letter, &[OUT_OF_ORDER]);
    assert_eq!(item["lost"], json!(["flags", "status", "created_at"]));

    let after = fetch_row(&db, "wh_outbox", "message_id", message).await;
    assert_eq!(
        (&after["envelope_type"], &after["scope"]["t"]),
        (&json!(ENVELOPE_TYPE), &json!("acme"))
    );
}

// From 0.2624.0 on, inbox messages return through the service's store (see received.rs).
#[suite::test(any_era(V0_962, V0_1024, V0_2603))]
async fn the_type_decides_whether_an_inbox_message_is_an_event(db: TestDatabase) {
    db.insert(Row::unrelated_stored_event()).await;
    let mut screens = Screens::new();
    let letter = |name: &str| {
        DeadLetter::inbox()
            .source(Uuid::now_v7())
            .message_type(name)
    };
    let event = db.insert(letter(MESSAGE_TYPE)).await;
    let unknown = db.insert(letter("Shop.Ship, Shop")).await;

    let replayed = expect_done(&db, event, &[]);
    assert_eq!(
        first_item(&replayed)["after"]["inferred"],
        json!(["flags", "is_event"])
    );
    screens.add_field(&replayed, "/data/0/warnings");

    expect_refused_item(&db, unknown, &[], "kind-lost");
    let lost = expect_done_item(&db, unknown, &["--allow-lossy"])["lost"].to_string();
    assert!(lost.contains("is_event"), "{lost}");
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_lost_tenant_scope_needs_allow_lossy(db: TestDatabase) {
    for table in
        WorkTable::replayed_by_whizbang(db.era()).filter(|&table| table != WorkTable::Perspective)
    {
        // No hop names the tenant.
        let letter = table
            .dead_letter()
            .column("envelope", json!({"event_data": {"p": {}}, "metadata": {}}));
        let letter = db.insert(letter).await;

        expect_refused_item(&db, letter, &[OUT_OF_ORDER], "scope-lost");
        expect_done_item(&db, letter, &[OUT_OF_ORDER, "--allow-lossy"]);
    }
}

// From 0.2624.0 on, inbox messages return through the service's store (see received.rs).
#[suite::test(each_era(V0_962, V0_1024, V0_2603))]
async fn an_old_inbox_row_is_received_now_and_a_young_one_keeps_its_time(db: TestDatabase) {
    for (age, kept) in [("-80h", true), ("-90h", false)] {
        let id = db.insert(Row::inbox().at(age).failed("boom")).await;
        promote(&db, id);
        let before: String = db
            .scalar(&format!(
                "SELECT before ->> 'received_at' FROM whizbang_operator.items \
                 WHERE message_id = '{id}' AND before IS NOT NULL"
            ))
            .await;

        expect_done_item(&db, id, &[]);
        let kept_now: bool = db
            .scalar(&format!(
                "SELECT received_at = '{before}' FROM wh_inbox WHERE message_id = '{id}'"
            ))
            .await;
        assert_eq!(kept_now, kept, "{age}");

        let fresh: bool = db
            .scalar(&format!(
                "SELECT received_at > now() - interval '1 minute' FROM wh_inbox \
                 WHERE message_id = '{id}'"
            ))
            .await;
        assert_eq!(fresh, !kept, "{age}");

        if db.era() >= Era::V0_2603 {
            let same: bool = db
                .scalar(&format!(
                    "SELECT i.received_at = s.received_at
                       FROM wh_inbox i JOIN wh_inbox_state s USING (message_id)
                     WHERE message_id = '{id}'"
                ))
                .await;
            assert!(same);
        }
    }
}

#[suite::test(full, each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn the_text_of_a_body_never_changes(db: TestDatabase) {
    let forty = "1234567890123456789012345678901234567890.1234567890";
    let bodies = [
        format!(r#"{{"n": {forty}, "one": 1.0, "deep": [null, {{"t": "Zoë ☃ \u001b[31m"}}]}}"#),
        r#""a body that was no JSON, with \"quotes\"""#.to_owned(),
        "null".to_owned(),
        "[]".to_owned(),
        format!(r#"{{"large": "{}"}}"#, "x".repeat(4 * 1024 * 1024)),
    ];

    for (table, letter) in [
        ("wh_outbox", DeadLetter::outbox()),
        ("wh_inbox", DeadLetter::broker()),
    ] {
        for body in &bodies {
            // Only the service puts inbox messages back, and its function treats a JSON null body
            // as missing.
            if db.era() >= Era::V0_2624 && (table == "wh_inbox" || body == "null") {
                continue;
            }

            let message = Uuid::now_v7();
            let id = db
                .insert(letter.clone().id(Uuid::now_v7()).source(message))
                .await;
            let mut connection = db.connect().await;
            sqlx::query(
                "UPDATE wh_dead_letters
                   SET envelope = jsonb_build_object('event_data', $2::text::jsonb, 'metadata',
                   $2::text::jsonb)
                 WHERE dead_letter_id = $1",
            )
            .bind(id)
            .bind(body)
            .execute(&mut connection)
            .await
            .unwrap();

            expect_done_item(&db, id, &[OUT_OF_ORDER, "--allow-lossy"]);
            let (same, size): (bool, i32) = sqlx::query_as(sqlx::AssertSqlSafe(format!(
                "SELECT event_data::text = $2::text::jsonb::text
                   AND metadata::text = event_data::text, length(event_data::text)
                 FROM {table} WHERE message_id = $1"
            )))
            .bind(message)
            .bind(body)
            .fetch_one(&mut connection)
            .await
            .unwrap();
            assert!(same && size > 0, "{table}: {}", &body[..body.len().min(80)]);
        }
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603))]
async fn the_audit_log_remembers_only_a_kind_that_a_real_row_has_shown(db: TestDatabase) {
    let letter = |name: &str| DeadLetter::inbox().message_type(name);
    let empty_inbox = || db.execute("DELETE FROM wh_inbox");

    let row = Row::inbox().message_type("Shop.Seen");
    db.insert(row.column("is_event", false)).await;
    expect_done(&db, db.insert(letter("Shop.Seen")).await, &[OUT_OF_ORDER]);
    empty_inbox().await;
    expect_done(&db, db.insert(letter("Shop.Seen")).await, &[OUT_OF_ORDER]);

    promote(
        &db,
        db.insert(Row::inbox().message_type("Shop.Promoted")).await,
    );
    let id = db
        .insert(letter("Shop.Promoted").column("stream_id", None::<&str>))
        .await;
    expect_done(&db, id, &[OUT_OF_ORDER]);

    let assumed = letter("Shop.Assumed");
    let message = assumed.message_id();
    expect_done(
        &db,
        db.insert(assumed).await,
        &[OUT_OF_ORDER, "--allow-lossy"],
    );
    promote(&db, message);
    empty_inbox().await;
    let id = db.insert(letter("Shop.Assumed")).await;
    expect_refused(&db, id, &[OUT_OF_ORDER], "kind-lost");
}
