//! `message show --payload` and `--raw`.

use serde_json::Value;
use uuid::Uuid;

use super::show;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

#[suite::test(any_era)]
async fn a_body_is_fetched_only_on_request(db: TestDatabase) {
    let id = db.insert(Row::outbox()).await;
    db.execute(
        "UPDATE wh_outbox SET event_data = jsonb_build_object('blob', repeat('y', 20000000))",
    )
    .await;

    let plain = show(&db, id, &["-o", "json"]).expect_status(0);
    assert!(plain.stdout.len() < 5_000, "{}", plain.stdout.len());
    assert_eq!(plain.json()["data"][0]["body"], Value::Null);
    assert!(show(&db, id, &["--raw"]).expect_status(0).stdout.len() > 20_000_000);
}

#[suite::test(each_era(V0_502, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_body_is_shown_verbatim_except_for_secrets(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let long_number = "1234567890123456789012345678901234567890";
    let work = db.insert(Row::inbox()).await;
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let dead = db.insert(DeadLetter::outbox()).await;
    let body = format!(r#"{{"n": {long_number}, "password": "hunter2", "text": "\\u202e"}}"#);
    let events = if db.era() == Era::V0_502 {
        "wh_event_store"
    } else {
        "wh_event_body"
    };
    db.execute(&format!(
        "UPDATE wh_inbox SET event_data = '{body}'; UPDATE {events} SET event_data = '{body}';
         UPDATE wh_dead_letters SET envelope = jsonb_build_object('event_data', '{body}'::jsonb,
           'metadata', '{{}}'::jsonb)"
    ))
    .await;

    for (id, place) in [
        (work, "work row"),
        (event, "event store"),
        (dead, "dead letter"),
    ] {
        let stored: String = db
            .scalar(&match place {
                "work row" => "SELECT event_data::text FROM wh_inbox".to_owned(),
                "event store" => format!("SELECT event_data::text FROM {events}"),
                _ => "SELECT envelope::text FROM wh_dead_letters".to_owned(),
            })
            .await;

        let raw = show(&db, id, &["--raw", "-o", "json"]).expect_status(0);
        assert!(
            raw.stdout.contains(&format!("\"body\":{stored},")),
            "{place}: {}",
            raw.stdout
        );
        assert_eq!(raw.json()["data"][0]["body_from"], place);

        let table = show(&db, id, &["--raw"]).expect_status(0).stdout;
        assert!(
            table.contains(long_number) && !table.contains('\u{202e}'),
            "{place}: {table}"
        );

        for args in [
            &["--payload"][..],
            &["--payload", "-o", "json"],
            &["--payload", "-o", "csv"],
        ] {
            let redacted = show(&db, id, args).expect_status(0).stdout;
            assert!(
                redacted.contains(long_number) && !redacted.contains("hunter2"),
                "{place}: {redacted}"
            );
        }
    }
}
