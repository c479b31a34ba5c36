//! What each built-in invariant finds.

use uuid::Uuid;

use super::invariant_row;
use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::{Row, time};

fn check(db: &TestDatabase, args: &[&str]) -> Output {
    let fixed = ["invariant", "check", "--no-record", "-o", "json"];
    Whizbang::new(db).args(fixed).args(args).run()
}

/// The keys that violate a built-in invariant. The exit code must be 1 if there are any, otherwise
/// 0.
fn violating_keys(db: &TestDatabase, name: &str) -> Vec<String> {
    let output = check(db, &[name]);
    let line = invariant_row(&output.json(), name);
    let keys: Vec<String> = serde_json::from_value(line["keys"].clone()).unwrap();
    let verdict = if keys.is_empty() { "holds" } else { "violated" };
    assert_eq!(line["verdict"].as_str(), Some(verdict), "{line}");
    assert_eq!(output.status, i32::from(!keys.is_empty()), "{line}");
    keys
}

#[suite::test(quick, any_era)]
async fn a_healthy_service_violates_nothing(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let live = db.insert(Row::live_instance()).await;
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.insert(Row::cursor(stream, Some(event))).await;

    for table in WorkTable::ALL {
        let row = || {
            let row = table.row().stream(stream).at("-2h");
            if table == WorkTable::Perspective {
                row.event(event)
            } else {
                row
            }
        };

        let other = |name: &str| {
            if table == WorkTable::Perspective {
                row().perspective(name)
            } else {
                row()
            }
        };

        db.insert(row()).await;
        db.insert(other("B").leased_by(live, "4m").attempts(3))
            .await;
        db.insert(
            other("C")
                .failed("boom")
                .attempts(12)
                .failures(12)
                .scheduled_in("4m"),
        )
        .await;

        db.insert(other("D").attempts(10).leased_by(live, "4m"))
            .await;
        db.insert(table.dead_letter()).await;
        db.insert(table.dead_letter().given_up()).await;
    }

    // The service automatically takes over a recently expired lease.
    db.insert(Row::outbox().leased_by(Uuid::now_v7(), "-1m"))
        .await;
    let output = check(&db, &[]);

    assert_eq!(output.status, 0, "{output:#?}");
    assert_eq!(output.json()["summary"]["violated"], 0);
    assert_eq!(output.json()["summary"]["unknown"], 0);
}

#[suite::test(any_era)]
async fn a_recovered_projection_that_left_no_trace_is_found(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let first = db.insert(Row::stored_event(stream, 1)).await;
    let second = db.insert(Row::stored_event(stream, 2)).await;
    let recovered = |event: Uuid, at: &str| {
        DeadLetter::perspective()
            .stream(stream)
            .event(event)
            .at("-3h")
            .recovered()
            .column("recovered_at", time(at))
    };

    let message = Uuid::now_v7();
    db.insert(recovered(second, "-1h").source(message)).await;

    // Recovered just now, so it may still be in flight.
    db.insert(recovered(second, "-1m")).await;
    let name = "recovered-but-nowhere";
    assert_eq!(
        violating_keys(&db, name),
        [message.to_string()],
        "there is no cursor"
    );

    let cursor = |event: Uuid, at: &str, status: i32| {
        format!(
            "DELETE FROM wh_perspective_cursors; INSERT INTO wh_perspective_cursors
                 (stream_id, perspective_name, last_event_id, status, processed_at)
             VALUES ('{stream}', 'OrderSummary', '{event}', {status}, '{}')",
            time(at)
        )
    };
    db.execute(&cursor(first, "-1m", 2)).await;
    assert_eq!(
        violating_keys(&db, name),
        [message.to_string()],
        "the cursor is behind it"
    );

    db.execute(&cursor(second, "-2h", 2)).await;
    assert_eq!(
        violating_keys(&db, name),
        [message.to_string()],
        "the cursor did nothing since"
    );

    for (event, at, status) in [(second, "-1m", 2), (first, "-2h", 2 + 32)] {
        db.execute(&cursor(event, at, status)).await;
        assert!(
            violating_keys(&db, name).is_empty(),
            "it ran, or the cursor goes back for it"
        );
    }

    db.execute("DELETE FROM wh_perspective_cursors").await;
    db.insert(
        Row::perspective_event()
            .id(message)
            .stream(stream)
            .event(second),
    )
    .await;

    assert!(violating_keys(&db, name).is_empty(), "it waits");

    db.execute("DELETE FROM wh_perspective_events").await;
    db.insert(DeadLetter::perspective().source(message)).await;
    assert!(violating_keys(&db, name).is_empty(), "it died again");
}

#[suite::test(each_era)]
async fn a_recovered_inbox_row_of_a_type_that_nobody_handles_is_found(db: TestDatabase) {
    let message = Uuid::now_v7();
    let recovered = |source: Uuid| {
        DeadLetter::inbox()
            .source(source)
            .at("-3h")
            .recovered()
            .column("recovered_at", time("-1h"))
    };
    db.insert(recovered(message)).await;

    let name = "recovered-but-nowhere";
    assert!(
        violating_keys(&db, name).is_empty(),
        "a row that ran is gone too, and nothing tells who handles what"
    );

    if !db
        .scalar::<bool>("SELECT to_regclass('wh_message_associations') IS NOT NULL")
        .await
    {
        return;
    }

    let columns: String = db
        .scalar(
            "SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
             WHERE attrelid = 'wh_message_associations'::regclass AND attnum > 0 AND attnotnull
               AND NOT atthasdef",
        )
        .await;

    let associate = |message_type: &str| {
        let values: Vec<String> = columns
            .split(", ")
            .map(|column| match column {
                "message_type" | "normalized_message_type" => format!("'{message_type}'"),
                "association_type" => "'receptor'".to_owned(),
                "id" | "association_id" => "gen_random_uuid()".to_owned(),
                other if other.ends_with("_at") => "now()".to_owned(),
                _ => "'x'".to_owned(),
            })
            .collect();

        format!(
            "DELETE FROM wh_message_associations; \
             INSERT INTO wh_message_associations ({columns}) VALUES ({})",
            values.join(", ")
        )
    };

    db.execute(&associate("Shop.Other").replace("'receptor'", "'perspective'"))
        .await;
    assert!(
        violating_keys(&db, name).is_empty(),
        "perspectives are no receptors"
    );

    db.execute(&associate("Shop.Other")).await;
    assert_eq!(violating_keys(&db, name), [message.to_string()]);

    db.execute(&associate(crate::support::data::MESSAGE_TYPE))
        .await;
    assert!(
        violating_keys(&db, name).is_empty(),
        "somebody handles it: it may have run"
    );

    db.execute(&associate("Shop.Other")).await;
    db.insert(Row::inbox().id(message)).await;
    assert!(violating_keys(&db, name).is_empty(), "it waits");
}

#[suite::test]
async fn a_dead_letter_in_two_places_is_found() {
    for era in [Era::V0_1024, Era::V0_2603] {
        let db = TestDatabase::new(era).await;
        let output = check(&db, &["dead-letter-in-two-places"]);
        assert_eq!(
            invariant_row(&output.json(), "dead-letter-in-two-places")["verdict"],
            "not-applicable"
        );

        db.execute(&format!(
            "CREATE TABLE public.wh_dead_letters (LIKE {SCHEMA}.wh_dead_letters INCLUDING ALL)"
        ))
        .await;
        assert!(violating_keys(&db, "dead-letter-in-two-places").is_empty());

        let twin = db.insert(DeadLetter::outbox()).await;
        db.insert(DeadLetter::outbox()).await;
        db.execute(&format!(
            "INSERT INTO public.wh_dead_letters SELECT * FROM {SCHEMA}.wh_dead_letters \
             WHERE dead_letter_id = '{twin}'"
        ))
        .await;
        assert_eq!(
            violating_keys(&db, "dead-letter-in-two-places"),
            [twin.to_string()]
        );

        for schema in [SCHEMA, "public"] {
            db.execute(&format!(
                "UPDATE {schema}.wh_dead_letters SET recovery_status = 3, recovered_at = now()"
            ))
            .await;
        }

        assert!(
            violating_keys(&db, "dead-letter-in-two-places").is_empty(),
            "it is recovered in both"
        );
    }
}

#[suite::test(era(V0_2603))]
async fn an_inbox_row_without_a_state_row_is_found(db: TestDatabase) {
    db.insert(Row::inbox()).await;
    assert!(violating_keys(&db, "inbox-without-state").is_empty());

    let bare = db.insert(Row::inbox().without_state()).await;
    assert_eq!(
        violating_keys(&db, "inbox-without-state"),
        [bare.to_string()]
    );
}

#[suite::test(any_era)]
async fn a_lease_of_an_instance_that_is_gone_is_found(db: TestDatabase) {
    let live = db.insert(Row::live_instance()).await;
    let gone = db.insert(Row::gone_instance()).await;
    let mut expected = Vec::new();
    for table in WorkTable::ALL {
        db.insert(table.row().leased_by(live, "4m")).await;
        db.insert(table.row().leased_by(live, "-1h")).await;
        db.insert(table.row().leased_by(gone, "-1m")).await;

        if table != WorkTable::Perspective {
            db.insert(table.row().leased_by(gone, "4m").processed("-1m"))
                .await;
        }

        assert_eq!(
            violating_keys(&db, "lease-of-gone-instance").len(),
            expected.len()
        );

        for (instance, until) in [(gone, "4m"), (Uuid::now_v7(), "4m"), (gone, "-11m")] {
            expected.push(
                db.insert(table.row().leased_by(instance, until))
                    .await
                    .to_string(),
            );
        }
    }

    expected.sort();
    assert_eq!(violating_keys(&db, "lease-of-gone-instance"), expected);
}

#[suite::test(any_era)]
async fn a_perspective_event_without_its_event_is_found(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    db.insert(
        Row::perspective_event()
            .stream(stream)
            .event(event)
            .at("-1h"),
    )
    .await;

    db.insert(Row::perspective_event().at("-1m")).await;
    db.insert(
        Row::perspective_event()
            .at("-1h")
            .perspective("__collective__"),
    )
    .await;

    db.insert(Row::perspective_event().at("-1h").processed("-1m"))
        .await;
    assert!(violating_keys(&db, "perspective-event-without-event").is_empty());

    let orphan = db.insert(Row::perspective_event().at("-1h")).await;
    assert_eq!(
        violating_keys(&db, "perspective-event-without-event"),
        [orphan.to_string()]
    );
}

#[suite::test(each_era)]
async fn a_park_that_is_past_its_end_is_found(db: TestDatabase) {
    let name = "parked-past-until";
    for table in WorkTable::ALL {
        let row = db.insert(table.row()).await.to_string();
        let other = db.insert(table.row().scheduled_in("-1h")).await.to_string();
        let park = [
            "park", &row, &other, "--until", "+1h", "--yes", "--reason", "r",
        ];
        Whizbang::new(&db).args(park).run().expect_status(0);
        assert!(
            violating_keys(&db, name).is_empty(),
            "its time has not come"
        );

        // An hour passes.
        let move_back = |table: &str, key: &str| {
            format!(
                "UPDATE {table} SET scheduled_for = scheduled_for - interval '2h' \
                 WHERE {key} = '{row}'"
            )
        };

        let state = if db.era() >= Era::V0_2603 && table == WorkTable::Inbox {
            "wh_inbox_state"
        } else {
            table.name()
        };
        db.execute(&move_back(state, table.key_column())).await;

        db.execute(&format!(
            "ALTER TABLE whizbang_operator.all_items DISABLE TRIGGER USER;
             UPDATE whizbang_operator.items SET after = jsonb_set(after, '{{scheduled_for}}',
                 to_jsonb((after ->> 'scheduled_for')::timestamptz - interval '2h'))
                   WHERE named = '{row}';
             ALTER TABLE whizbang_operator.all_items ENABLE TRIGGER USER"
        ))
        .await;

        assert_eq!(
            violating_keys(&db, name),
            std::slice::from_ref(&row),
            "{state}"
        );

        db.execute(&format!(
            "UPDATE {state} SET attempts = attempts + 1 WHERE {} = '{row}'",
            table.key_column()
        ))
        .await;
        assert!(
            violating_keys(&db, name).is_empty(),
            "an instance claimed it since"
        );
    }
}

#[suite::test(any_era)]
async fn several_unrecovered_incarnations_are_found(db: TestDatabase) {
    let name = "two-unrecovered-incarnations";
    let message = Uuid::now_v7();
    let letter = || DeadLetter::outbox().source(message);
    db.insert(letter()).await;
    db.insert(letter().given_up()).await;
    db.insert(letter().column("operator_disposition", 3)).await;
    db.insert(letter().on_hold()).await;
    db.insert(letter().recovered().column("recovered_at", time("-1h")))
        .await;
    db.insert(DeadLetter::inbox().source(message)).await;
    assert!(violating_keys(&db, name).is_empty());

    db.insert(letter().needs_decision()).await;
    assert_eq!(violating_keys(&db, name), [message.to_string()]);
}

#[suite::test(any_era)]
async fn a_row_past_the_cap_without_an_error_is_found(db: TestDatabase) {
    let name = "past-cap-without-error";
    let mut expected = Vec::new();
    for table in WorkTable::ALL {
        db.insert(table.row().attempts(10)).await;
        db.insert(table.row().attempts(12).failed("boom")).await;
        if table != WorkTable::Perspective {
            db.insert(table.row().attempts(12).processed("-1m")).await;
        }
        assert_eq!(violating_keys(&db, name).len(), expected.len());
        expected.push(db.insert(table.row().attempts(11)).await.to_string());
    }

    expected.sort();
    assert_eq!(violating_keys(&db, name), expected);
}

#[suite::test(any_era)]
async fn a_stream_that_an_at_most_once_row_blocks_indefinitely_is_found(db: TestDatabase) {
    let name = "stream-blocked-for-ever";
    let schedule = db.insert(Row::schedule(1)).await;
    db.insert(Row::outbox().occurrence_of(schedule, 1)).await;
    db.insert(Row::outbox().occurrence_of(schedule, 0).parked())
        .await;

    db.insert(
        Row::outbox()
            .occurrence_of(schedule, 1)
            .parked()
            .processed("-1m"),
    )
    .await;

    db.insert(Row::outbox().parked()).await;
    assert!(violating_keys(&db, name).is_empty());

    let row = db
        .insert(Row::outbox().occurrence_of(schedule, 1).parked())
        .await;
    assert_eq!(violating_keys(&db, name), [row.to_string()]);
}

#[suite::test(era(V0_1024))]
async fn unread_violations_do_not_count_as_gone(db: TestDatabase) {
    // Fill the read limit with rows of a repeatable schedule, so that any other rows go unread.
    db.execute(
        "INSERT INTO wh_outbox (message_id, stream_id, message_type, event_data, metadata,
           scheduled_for)
         SELECT gen_random_uuid(), gen_random_uuid(), 'x', '{}',
           '{\"scheduleId\": 1, \"deliveryGuarantee\": 0}', 'infinity'
         FROM generate_series(1, 10000)",
    )
    .await;

    let output = check(&db, &["stream-blocked-for-ever"]);
    assert_eq!(
        invariant_row(&output.json(), "stream-blocked-for-ever")["complete"],
        false
    );
}

#[suite::test(era(V0_1024))]
async fn a_short_retention_makes_no_fresh_row_a_violation(db: TestDatabase) {
    db.execute(
        "INSERT INTO wh_settings (setting_key, setting_value, value_type)
           VALUES ('stuck_inbox_retention_days', '1', 'int')
         ON CONFLICT (setting_key) DO UPDATE SET setting_value = excluded.setting_value",
    )
    .await;

    db.insert(Row::inbox().at("-1m")).await;
    assert!(violating_keys(&db, "inbox-about-to-be-deleted").is_empty());

    let old = db.insert(Row::inbox().at("-20h")).await;
    assert_eq!(
        violating_keys(&db, "inbox-about-to-be-deleted"),
        [old.to_string()]
    );
}

#[suite::test(any_era)]
async fn an_inbox_row_that_is_about_to_be_deleted_is_found(db: TestDatabase) {
    let name = "inbox-about-to-be-deleted";
    db.insert(Row::inbox().at("-5days")).await;
    db.insert(Row::inbox().at("-8days").leased_by(Uuid::now_v7(), "4m"))
        .await;
    db.insert(Row::inbox().at("-8days").processed("-1m")).await;
    assert!(violating_keys(&db, name).is_empty());

    let mut late = vec![
        db.insert(Row::inbox().at("-6days 1h").failed("boom").parked())
            .await
            .to_string(),
        db.insert(Row::inbox().at("-8days")).await.to_string(),
    ];
    late.sort();
    assert_eq!(violating_keys(&db, name), late);
}

#[suite::test(quick, each_era)]
async fn built_in_invariants_know_their_eras(db: TestDatabase) {
    let report = check(&db, &[]).expect_status(0).json();
    let not_applicable: Vec<&str> = report["data"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|line| line["verdict"] == "not-applicable")
        .map(|line| line["invariant"].as_str().unwrap())
        .collect();

    let expected: &[&str] = match db.era() {
        Era::V0_2603 | Era::V0_2624 | Era::V0_4521 | Era::StandAlone | Era::V0_8901 => {
            &["dead-letter-in-two-places"]
        }
        _ => &["inbox-without-state", "dead-letter-in-two-places"],
    };
    assert_eq!(not_applicable, expected);
    assert_eq!(report["data"].as_array().unwrap().len(), 10);
}
