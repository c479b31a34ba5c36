//! When one command changes several rows of a stream, its report reflects the stream's final state.

use serde_json::json;
use uuid::Uuid;

use super::{item_codes, long_lived_instance, run_change, text};
use crate::support::command::Output;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// Inserts two heads and two followers into one stream.
async fn insert_stream(
    db: &TestDatabase,
    head: impl Fn() -> Row,
    follower: fn() -> Row,
) -> [String; 2] {
    let stream = Uuid::now_v7();
    let mut heads = Vec::new();
    for at in ["-4m", "-3m"] {
        heads.push(text(db.insert(head().stream(stream).at(at)).await));
    }

    for at in ["-2m", "-1m"] {
        db.insert(follower().stream(stream).at(at)).await;
    }

    heads.try_into().unwrap()
}

fn messages(output: &Output) -> Vec<String> {
    let items = output.json()["data"].as_array().unwrap().clone();
    items
        .iter()
        .map(|item| item["message"].as_str().unwrap().to_owned())
        .collect()
}

fn warnings(output: &Output) -> Vec<String> {
    output.json()["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["warnings"].to_string())
        .collect()
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn rows_that_are_promoted_together_free_their_common_followers(db: TestDatabase) {
    let mut screens = Screens::new();
    for row in [Row::outbox as fn() -> Row, Row::perspective_event] {
        let [first, second] = insert_stream(&db, || row().parked(), row).await;
        let promote = [
            "promote",
            &first,
            &second,
            "--generation",
            "g",
            "--include-postponed",
        ];

        let dry_run = run_change(&db, 0, &[&promote[..], &["--dry-run"]].concat());
        screens.add_part(&dry_run, "messages", messages(&dry_run).join("\n"));

        let output = run_change(&db, 0, &promote);
        screens.add_part(&output, "messages", messages(&output).join("\n"));

        let recorded: Vec<String> = db
            .scalar(&format!(
                "SELECT array_agg(message ORDER BY named) FROM whizbang_operator.items
                 WHERE named IN ('{first}', '{second}')"
            ))
            .await;
        assert_eq!(recorded.len(), 2);
        screens.add_part(&output, "recorded messages", recorded.join("\n"));
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn a_row_that_is_refused_still_keeps_the_others_waiting(db: TestDatabase) {
    let mut screens = Screens::new();
    let live = db.insert(long_lived_instance()).await;
    let [first, second] = insert_stream(&db, || Row::outbox().parked(), Row::outbox).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET instance_id = '{live}', lease_expiry = now() + interval '5m' \
         WHERE message_id = '{second}'"
    ))
    .await;

    let promote = [
        "promote",
        &first,
        &second,
        "--generation",
        "g",
        "--include-postponed",
    ];
    let output = run_change(&db, 3, &promote);

    assert_eq!(item_codes(&output), [json!(null), json!("leased")]);
    assert!(messages(&output)[0].contains(&second), "{output:?}");
    screens.add_field(&output, "/data/0/message");
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn rows_that_are_let_go_together_do_not_block_each_other(db: TestDatabase) {
    let gone = db.insert(Row::gone_instance()).await;
    for table in [WorkTable::Outbox, WorkTable::Perspective] {
        for verb in ["unpark", "retry", "release-lease"] {
            let head = || match verb {
                "release-lease" => table.row().leased_by(gone, "5m"),
                _ => table.row(),
            };
            let row = if table == WorkTable::Outbox {
                Row::outbox
            } else {
                Row::perspective_event
            };
            let ids = insert_stream(&db, head, row).await;
            if verb != "release-lease" {
                run_change(&db, 0, &["park", &ids[0], &ids[1], "--accept-deletion"]);
            }

            let output = run_change(&db, 0, &[verb, &ids[0], &ids[1]]);
            assert_eq!(warnings(&output), ["[]", "[]"], "{verb} {table:?}");
        }
    }
}

#[suite::test(any_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone))]
async fn a_row_that_goes_back_to_a_later_time_still_blocks(db: TestDatabase) {
    let mut screens = Screens::new();
    let [first, second] = insert_stream(&db, Row::outbox, Row::outbox).await;
    db.execute(&format!(
        "UPDATE wh_outbox SET scheduled_for = now() + interval '1h' WHERE message_id = '{first}'"
    ))
    .await;
    run_change(&db, 0, &["park", &first, &second]);

    let output = run_change(&db, 0, &["unpark", &first, &second]);

    screens.add_field(&output, "/data/0/message");
    screens.add_field(&output, "/data/1/warnings");
}
