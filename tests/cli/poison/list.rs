//! `poison list`: which rows it shows, in which order, and what it says about them.

use serde_json::{Value, json};
use uuid::Uuid;

use super::{list_ids, listed_row, poison};
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::{Row, time};

#[suite::test(any_era)]
async fn most_attempts_come_first_then_the_oldest(db: TestDatabase) {
    let candidate = |table: WorkTable, attempts: i32, age: &str| {
        table
            .row()
            .attempts(attempts)
            .failures(attempts)
            .failed("boom")
            .at(age)
    };
    let young = db.insert(candidate(WorkTable::Outbox, 12, "-1h")).await;
    let old = db.insert(candidate(WorkTable::Inbox, 12, "-2h")).await;
    let most = db
        .insert(candidate(WorkTable::Perspective, 40, "-1m"))
        .await;
    let least = db.insert(candidate(WorkTable::Inbox, 10, "-9h")).await;
    db.insert(candidate(WorkTable::Outbox, 9, "-9h")).await;
    db.insert(candidate(WorkTable::Outbox, 50, "-9h").processed("-1m"))
        .await;

    let order = [most, old, young, least].map(|id| id.to_string());
    assert_eq!(list_ids(&db, &[]), order);

    let mut paged = Vec::new();
    let mut after: Option<String> = None;
    while paged.len() < 4 {
        let mut args = vec!["list", "--limit", "1", "-o", "json"];
        if let Some(cursor) = &after {
            args.extend(["--after", cursor]);
        }
        let page = poison(&db, &args).expect_status(0).json();
        paged.push(page["data"][0]["message_id"].as_str().unwrap().to_owned());
        after = page["page"]["next"].as_str().map(str::to_owned);
    }

    assert_eq!(paged.as_slice(), order.as_slice());
    assert_eq!(after, None);
}

/// The plain first page uses a different statement.
#[suite::test(any_era)]
async fn both_first_page_statements_agree(db: TestDatabase) {
    for table in WorkTable::ALL {
        let row = table
            .row()
            .attempts(12)
            .failures(12)
            .failed("boom\n   at Shop.Pay()")
            .at("-2h");
        db.insert(row.parked()).await;
    }

    let data = |args: &[&str]| {
        poison(&db, &[&["list", "-o", "json"], args].concat()).json()["data"].clone()
    };

    assert_eq!(data(&[]).as_array().map(Vec::len), Some(3));
    assert_eq!(data(&[]), data(&["--newer-than", "1000d"]));
}

#[suite::test(any_era)]
async fn candidates_can_be_sorted_by_time(db: TestDatabase) {
    let stored = time("-2h");
    let row = |table: WorkTable, attempts: i32| table.row().attempts(attempts).failures(attempts);
    let oldest = db.insert(row(WorkTable::Perspective, 10).at("-9h")).await;

    // Ties are ordered by id, across tables.
    let mut tied = Vec::new();
    for (table, attempts) in [
        (WorkTable::Inbox, 40),
        (WorkTable::Outbox, 11),
        (WorkTable::Perspective, 12),
    ] {
        tied.push(db.insert(row(table, attempts).at(&stored)).await);
    }

    tied.sort_unstable();
    let newest = db.insert(row(WorkTable::Outbox, 12).at("-1m")).await;
    let mut expected: Vec<String> = [&[oldest], &tied[..], &[newest]]
        .concat()
        .iter()
        .map(Uuid::to_string)
        .collect();

    for order in ["oldest", "newest"] {
        assert_eq!(list_ids(&db, &["--sort", order]), expected, "{order}");
        assert_eq!(
            list_ids(&db, &["--sort", order, "--limit", "3"]),
            expected[..3],
            "{order}"
        );

        let mut paged = Vec::new();
        let mut after = None::<String>;
        while paged.len() < expected.len() {
            let mut args = vec!["list", "--sort", order, "--limit", "1", "-o", "json"];
            if let Some(cursor) = &after {
                args.extend(["--after", cursor]);
            }
            let page = poison(&db, &args).expect_status(0).json();
            paged.push(page["data"][0]["message_id"].as_str().unwrap().to_owned());
            after = page["page"]["next"].as_str().map(str::to_owned);

            if let Some(cursor) = &after {
                let other = if order == "oldest" {
                    "newest"
                } else {
                    "oldest"
                };

                for other in ["attempts", other] {
                    poison(&db, &["list", "--sort", other, "--after", cursor]).expect_status(2);
                }
            }
        }

        assert_eq!(paged, expected, "{order}");
        assert_eq!(after, None, "{order}");
        expected.reverse();
    }

    let page = poison(&db, &["list", "--limit", "1", "-o", "json"]).json();
    let cursor = page["page"]["next"].as_str().unwrap();
    for order in ["oldest", "newest"] {
        poison(&db, &["list", "--sort", order, "--after", cursor]).expect_status(2);
    }
}

#[suite::test(each_era)]
async fn a_row_that_cannot_be_read_is_a_placeholder(db: TestDatabase) {
    for table in WorkTable::ALL {
        let row = |attempts: i32| table.row().attempts(attempts).failures(attempts).at("-1h");
        let unreadable = db.insert(row(30)).await;
        let good = db.insert(row(20)).await;
        let state = match (db.era(), table) {
            (
                Era::V0_2603 | Era::V0_2624 | Era::V0_4521 | Era::StandAlone | Era::V0_8901,
                WorkTable::Inbox,
            ) => "wh_inbox_state",
            _ => table.name(),
        };
        let key = table.key_column();
        db.execute(&format!(
            "ALTER TABLE {state} ALTER status DROP NOT NULL;
             UPDATE {state} SET status = NULL WHERE {key} = '{unreadable}'"
        ))
        .await;

        let list = poison(&db, &["list", "--table", table.name(), "-o", "json"]).expect_status(0);
        let data = list.json()["data"].clone();
        let ids = [&data[0]["message_id"], &data[1]["message_id"]];
        assert_eq!(
            ids,
            [&json!(unreadable), &json!(good)],
            "at its place: {data}"
        );
        assert_eq!(data[0]["failed"], Value::Null);
        assert_eq!(data[0]["attempts"], Value::Null);
        assert_eq!(data[0]["table"], data[1]["table"]);
        assert!(
            data[0]["error"].as_str().unwrap().contains("status"),
            "{data}"
        );

        let warns =
            |line: &str| line.starts_with("warning: ") && line.contains(&unreadable.to_string());
        assert!(list.stderr.lines().any(warns), "{}", list.stderr);

        // Paging continues after a page that ends with this row.
        let first = poison(
            &db,
            &[
                "list",
                "--table",
                table.name(),
                "--limit",
                "1",
                "-o",
                "json",
            ],
        )
        .json();
        let cursor = first["page"]["next"].as_str().unwrap();
        assert_eq!(
            list_ids(&db, &["--table", table.name(), "--after", cursor]),
            [good.to_string()]
        );
    }
}

#[suite::test(any_era)]
async fn an_at_most_once_occurrence_shows_however_its_keys_are_written(db: TestDatabase) {
    for table in [WorkTable::Outbox, WorkTable::Inbox] {
        for (schedule, guarantee) in [
            ("scheduleId", "deliveryGuarantee"),
            ("ScheduleId", "DeliveryGuarantee"),
        ] {
            let row = table
                .row()
                .attempts(12)
                .metadata(json!({schedule: "s-1", guarantee: 1, "tenant": "a"}));
            let id = db.insert(row).await;
            assert_eq!(
                listed_row(&db, id, &[])["at_most_once"],
                "s-1",
                "{schedule}"
            );
        }

        let odd = db
            .insert(table.row().attempts(12).metadata(json!(["no object"])))
            .await;
        assert_eq!(listed_row(&db, odd, &[])["at_most_once"], Value::Null);
    }
}

#[suite::test(any_era)]
async fn a_row_over_the_cap_shows_though_no_failure_was_reported(db: TestDatabase) {
    for table in WorkTable::ALL {
        let id = db.insert(table.row().attempts(11).failures(11)).await;
        let row = listed_row(&db, id, &[]);
        assert_eq!(row["failed"], false);
        assert_eq!(row["attempts"], 11);
        assert_eq!(row["state"], "waiting");
    }
}

#[suite::test(each_era)]
async fn projections_are_judged_by_failures_where_they_are_counted(db: TestDatabase) {
    let leased_often = db
        .insert(Row::perspective_event().attempts(30).failures(2))
        .await;
    let counted = db.era() >= Era::V0_2603;

    let expected = if counted {
        vec![]
    } else {
        vec![leased_often.to_string()]
    };
    assert_eq!(list_ids(&db, &[]), expected);

    if counted {
        let failing = db
            .insert(Row::perspective_event().attempts(3).failures(12))
            .await;
        assert_eq!(list_ids(&db, &[]), [failing.to_string()]);
        assert_eq!(listed_row(&db, failing, &[])["failures"], 12);
    }
}

#[suite::test(any_era)]
async fn dies_in_is_the_time_until_the_service_gives_up(db: TestDatabase) {
    let minutes = |row: &Value| {
        row["dies_in"].as_str().map(|text| {
            humantime::parse_duration(text)
                .unwrap()
                .as_secs()
                .div_ceil(60)
        })
    };

    let instance = db.insert(Row::live_instance()).await;
    let row = |attempts| Row::outbox().attempts(attempts).failed("boom");

    // The outbox dead-letters a row when it claims it as attempt 11. After 9 attempts, one more
    // runs, fails and waits 5 minutes.
    let dies_next = db.insert(row(10).scheduled_in("5m")).await;
    let dies_later = db.insert(row(9).scheduled_in("5m")).await;
    let parked = db.insert(row(9).parked()).await;
    let leased = db.insert(row(9).leased_by(instance, "5m")).await;

    let shown = |id| listed_row(&db, id, &["--min-attempts", "8"]);
    assert_eq!(minutes(&shown(dies_next)), Some(5));
    assert_eq!(minutes(&shown(dies_later)), Some(10));

    for (id, state) in [(parked, "parked"), (leased, "leased")] {
        assert_eq!(shown(id)["dies_in"], Value::Null);
        assert_eq!(shown(id)["state"], json!(state));
    }

    let untried = db.insert(Row::outbox()).await;
    assert_eq!(
        listed_row(&db, untried, &["--never-attempted"])["dies_in"],
        Value::Null,
        "it may well succeed"
    );

    let raised = listed_row(
        &db,
        dies_next,
        &["--min-attempts", "8", "--max-attempts", "11"],
    );
    assert_eq!(minutes(&raised), Some(10));
}

#[suite::test(each_era)]
async fn a_row_that_no_claim_finishes_never_dies(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let stream = Uuid::now_v7();
    let event = db.insert(Row::stored_event(stream, 1)).await;
    let item = || {
        let item = Row::perspective_event()
            .stream(stream)
            .attempts(10)
            .failed("boom");

        if db.era() >= Era::V0_2603 {
            item.failures(11)
        } else {
            item
        }
    };
    let dies = db.insert(item().event(event)).await;
    let without_event = db.insert(item().perspective("Stock")).await;

    assert_eq!(listed_row(&db, dies, &[])["dies_in"], "0s");
    assert_eq!(listed_row(&db, without_event, &[])["dies_in"], Value::Null);

    let past_limit = db.insert(Row::outbox().attempts(15).failed("boom")).await;
    assert_eq!(listed_row(&db, past_limit, &[])["dies_in"], Value::Null);
}

#[suite::test(any_era)]
async fn an_id_in_two_tables_is_two_rows_of_the_list(db: TestDatabase) {
    let id = Uuid::now_v7();
    let stored = time("-1h");
    for table in [WorkTable::Outbox, WorkTable::Inbox] {
        db.insert(table.row().id(id).attempts(10).at(&stored)).await;
    }

    let first = poison(&db, &["list", "--limit", "1", "-o", "json"]).json();
    assert_eq!(first["data"][0]["table"], "outbox");

    let second = poison(
        &db,
        &[
            "list",
            "-o",
            "json",
            "--after",
            first["page"]["next"].as_str().unwrap(),
        ],
    )
    .json();
    assert_eq!(second["data"][0]["table"], "inbox");
    assert_eq!(second["data"][1], Value::Null);
}

#[suite::test(any_era)]
async fn hostile_text_never_reaches_the_terminal(db: TestDatabase) {
    // This resets the terminal. It has no `[`, at which a table would cut a type name.
    let hostile = "\u{1b}c\u{202e}evil\nline";
    db.insert(
        Row::outbox()
            .attempts(10)
            .failed(hostile)
            .message_type(hostile)
            .destination(hostile),
    )
    .await;

    for args in [
        &["list"][..],
        &["list", "--wide"],
        &["histogram", "--by", "type"],
        &["histogram", "--by", "signature"],
    ] {
        let output = poison(&db, args).expect_status(0);
        assert!(
            !output.stdout.contains(['\u{1b}', '\u{202e}']),
            "{args:?}: {:?}",
            output.stdout
        );
        output.assert_stdout_contains("evil");
    }
}
