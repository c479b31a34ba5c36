//! How `stream blocked` handles `--where`, unreadable rows and alternative spellings.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::{fetch_lane, json_output, run};
use crate::support::command::Whizbang;
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

#[suite::test(full, any_era)]
async fn the_where_flag_looks_into_metadata_scope_and_body_of_each_table(db: TestDatabase) {
    let streams = |verb: &str, condition: &str| -> Vec<String> {
        let report = run(&db, &["stream", verb, "--where", condition]);
        let rows = report["data"].as_array().unwrap().iter();
        let streams: BTreeSet<&str> = rows.map(|row| row["stream_id"].as_str().unwrap()).collect();
        streams.into_iter().map(str::to_owned).collect()
    };

    for table in WorkTable::ALL {
        for place in ["metadata", "scope", "body"] {
            let stream = Uuid::now_v7();
            let value = format!("{}-{place}", table.name());
            let with_document = |row: Row| {
                let document = json!({"order": {"no": value}});
                match place {
                    "metadata" => row.metadata(document),
                    "scope" => row.scope(document),
                    _ => row.body(document),
                }
            };

            // Inbox rows never block, so the stream needs a blocked outbox.
            db.insert(Row::outbox().stream(stream).at("-9m").parked())
                .await;
            let row = match table {
                // A projection row has no JSON documents, so its event's are searched.
                WorkTable::Perspective => {
                    let event = db.insert(with_document(Row::stored_event(stream, 1))).await;
                    Row::perspective_event().event(event)
                }
                _ => with_document(table.row()),
            };

            let id = db
                .insert(row.stream(stream).attempts(12).failures(12))
                .await;
            let condition = format!("order.no={value}");
            assert_eq!(
                streams("blocked", &condition),
                [stream.to_string()],
                "{value}"
            );
            assert_eq!(streams("show", &condition), [stream.to_string()], "{value}");

            let poison = run(&db, &["poison", "list", "--where", &condition]);
            let found: Vec<_> = poison["data"]
                .as_array()
                .unwrap()
                .iter()
                .map(|row| &row["message_id"])
                .collect();
            assert_eq!(found, [&json!(id)], "{value}");
        }
    }

    assert!(streams("blocked", "order.no=none").is_empty());
}

#[suite::test(era(V0_1024))]
async fn the_where_flag_says_when_it_hits_its_limit(db: TestDatabase) {
    let mut screens = Screens::new();
    let id = db
        .insert(
            Row::outbox()
                .stream(Uuid::now_v7())
                .metadata(json!({"tenant": "zeta"})),
        )
        .await;

    db.execute(&format!(
        "CREATE TEMP TABLE copy AS SELECT * FROM wh_outbox WHERE message_id = '{id}';
         INSERT INTO wh_outbox SELECT (jsonb_populate_record(copy, jsonb_build_object('message_id',
           gen_random_uuid()))).*
             FROM copy, generate_series(1, 1000)"
    ))
    .await;

    let mut add_screen = || {
        let output = Whizbang::new(&db)
            .args(["stream", "show", "--limit", "1", "--where", "tenant=zeta"])
            .run()
            .expect_status(0);

        // The cursor of the next page differs between runs.
        let lines: Vec<&str> = output
            .stderr
            .lines()
            .filter(|line| !line.contains("--after"))
            .collect();
        screens.add_part(&output, "stderr without the cursor", lines.join("\n"));
    };

    // 1001 rows match, and then 1000.
    add_screen();
    db.execute(&format!("DELETE FROM wh_outbox WHERE message_id = '{id}'"))
        .await;
    add_screen();
}

#[suite::test(any_era(V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_row_that_cannot_be_read_is_a_placeholder(db: TestDatabase) {
    let mut screens = Screens::new();
    let stream = Uuid::now_v7();
    let other = Uuid::now_v7();
    let odd = db
        .insert(Row::outbox().stream(stream).at("-9m").parked())
        .await;
    let behind = db.insert(Row::outbox().stream(stream).at("-8m")).await;
    let good = db
        .insert(Row::outbox().stream(other).at("-7m").parked())
        .await;
    let letter = db.insert(DeadLetter::outbox().stream(stream)).await;
    db.execute(&format!(
        "ALTER TABLE wh_outbox ALTER status DROP NOT NULL;
         UPDATE wh_outbox SET status = NULL WHERE message_id = '{odd}';
         ALTER TABLE wh_dead_letters ALTER failure_reason DROP NOT NULL;
         UPDATE wh_dead_letters SET failure_reason = NULL WHERE dead_letter_id = '{letter}'"
    ))
    .await;

    let output = json_output(&db, &["stream", "blocked"]);
    let blocked = output.json()["data"].as_array().unwrap().clone();
    let heads: Vec<_> = blocked
        .iter()
        .map(|row| (&row["message_id"], &row["stream_id"]))
        .collect();
    assert_eq!(
        heads,
        [(&json!(odd), &json!(stream)), (&json!(good), &json!(other))]
    );
    assert_eq!(blocked[0]["why"], Value::Null, "nothing is claimed of it");
    output.assert_stderr_contains(&odd.to_string());

    let output = json_output(&db, &["stream", "show", &stream.to_string()]);
    let rows = output.json()["data"].as_array().unwrap().clone();
    let shown = |id: &Value| rows.iter().find(|row| &row["message_id"] == id).unwrap();
    assert!(
        shown(&json!(odd))["error"]
            .as_str()
            .unwrap()
            .contains("status"),
        "{rows:?}"
    );
    assert_eq!(shown(&json!(behind))["state"], "blocked");

    let dead = rows
        .iter()
        .find(|row| row["dead_letter_id"] == json!(letter))
        .unwrap();
    assert!(
        dead["error"].as_str().unwrap().contains("failure_reason"),
        "{dead}"
    );
    screens.add_stderr(&output);

    let output = json_output(&db, &["message", "show", &odd.to_string()]);
    let next = output.json()["data"][0]["next"].to_string();
    assert!(next.contains(&odd.to_string()), "{}", output.stdout);
    screens.add_field(&output, "/data/0/next");

    let explained = Whizbang::new(&db)
        .args(["stream", "blocked", &stream.to_string()])
        .run()
        .expect_status(0);
    screens.add(&explained);
}

#[suite::test(any_era)]
async fn paging_continues_after_any_name(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for name in ["a\u{1b}[2J\n", "b~%7E`'\u{202e}", "c"] {
        db.insert(
            Row::perspective_event()
                .stream(stream)
                .perspective(name)
                .parked(),
        )
        .await;
    }

    for command in [
        &["stream", "blocked"][..],
        &["stream", "show", &stream.to_string()],
    ] {
        let mut seen = BTreeSet::new();
        let mut after = None::<String>;
        loop {
            let mut words = [command, &["--limit", "1"]].concat();
            if let Some(cursor) = &after {
                words.extend(["--after", cursor]);
            }

            let page = run(&db, &words);
            let name = page["data"][0]["perspective_name"]
                .as_str()
                .unwrap()
                .to_owned();
            assert!(seen.insert(name), "{page}");

            after = page["page"]["next"].as_str().map(str::to_owned);
            if after.is_none() {
                break;
            }
        }

        assert_eq!(seen.len(), 3, "{command:?}: {seen:?}");
    }
}

#[suite::test(any_era)]
async fn an_at_most_once_occurrence_is_recognized_in_any_key_spelling(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let schedule = db.insert(Row::schedule(1)).await;
    let metadata = json!({"ScheduleId": schedule, "DeliveryGuarantee": 1});
    let occurrence = |at: &str| {
        Row::outbox()
            .stream(stream)
            .at(at)
            .metadata(metadata.clone())
    };
    db.insert(occurrence("-9m").failed("boom").parked()).await;
    db.insert(occurrence("-8m")).await;
    assert_eq!(
        run(&db, &["stream", "blocked"])["data"][0]["why"],
        "at-most-once"
    );

    let lane = fetch_lane(&db, stream, WorkTable::Outbox);
    assert_eq!(lane["at_most_once"], json!(schedule));
    assert_eq!(lane["later_occurrences"], 1);

    let dead = db.insert(DeadLetter::outbox().metadata(metadata)).await;
    let shown = run(&db, &["dlq", "show", &dead.to_string()]);
    assert_eq!(shown["data"][0]["at_most_once"], json!(schedule));
}
