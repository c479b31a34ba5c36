//! Filters: the list, the histogram and the changes see the same rows, whatever the filter.

mod selections;

use std::collections::BTreeMap;

use serde_json::Value;
use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::{DeadLetter, WorkTable};
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const CAUSES: [&str; 2] = [
    "System.TimeoutException: order 17 took too long",
    "System.IO.IOException: disk 3 is full",
];

fn json_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    Whizbang::new(db).args(args).args(["-o", "json"])
}

fn change_command(db: &TestDatabase, args: &[&str]) -> Whizbang {
    json_command(db, args).args(["--reason", "the broker is back"])
}

fn matched_count(output: &Output) -> u64 {
    output.json()["summary"]["matched"].as_u64().unwrap()
}

fn done_count(output: &Output) -> u64 {
    output.json()["summary"]["done"].as_u64().unwrap()
}

/// The rows of a list.
fn list_rows(db: &TestDatabase, list: [&str; 2], filter: &[&str]) -> Vec<Value> {
    let words = [&list[..], filter, &["--limit", "1000"]].concat();
    json_command(db, &words).run().expect_status(0).json()["data"]
        .as_array()
        .unwrap()
        .clone()
}

fn histogram_total(db: &TestDatabase, noun: &str, filter: &[&str]) -> u64 {
    let words = [&[noun, "histogram", "--by", "reason"], filter].concat();
    let histogram = json_command(db, &words).run().expect_status(0).json();
    histogram["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|group| group["count"].as_u64().unwrap())
        .sum()
}

/// Inserts failed rows into all three work tables, varying every attribute that a filter can
/// select.
async fn fill_work_rows(db: &TestDatabase) -> Uuid {
    let stream = Uuid::now_v7();
    for table in WorkTable::ALL {
        for nth in 0..8 {
            let name = ["Sel.Placed", "Sel.Paid", "Other.Placed"][nth % 3];
            let row = table
                .row()
                .failed(CAUSES[nth % 2])
                .scheduled_in("1h")
                .reason([1, 5][nth % 2])
                .attempts([0, 3, 12, 40][nth % 4])
                .failures([0, 3, 12, 40][nth % 4])
                .at(if nth > 4 { "-3days" } else { "-1h" });
            let row = if nth < 3 { row.stream(stream) } else { row };
            let row = match table {
                WorkTable::Outbox => row
                    .destination(["orders", "bills"][nth % 2])
                    .message_type(name),
                WorkTable::Inbox => row.message_type(name),
                WorkTable::Perspective => row.perspective(name),
            };

            let tenant = ["acme", "umbrella"][nth % 2];
            let scope = serde_json::json!({"t": tenant});
            db.insert(if table == WorkTable::Perspective {
                row
            } else {
                row.scope(scope)
            })
            .await;
        }
    }
    stream
}

#[suite::test(full, any_era)]
async fn list_histogram_and_change_see_the_same_work_rows(db: TestDatabase) {
    let stream = fill_work_rows(&db).await.to_string();
    let all = list_rows(&db, ["poison", "list"], &["--min-attempts", "0"]);
    assert_eq!(all.len(), 24);

    let signature = all[0]["signature"].as_str().unwrap();
    let filters: [(&[&str], std::ops::Range<usize>); 17] = [
        (&["--table", "outbox"], 8..9),
        (&["--table", "inbox", "--table", "perspective"], 16..17),
        (&["--failed-with", "5"], 12..13),
        (&["--type", "Sel.*"], 18..19),
        (&["--type", "Sel.Paid", "--type", "Other.*"], 1..24),
        (&["--destination", "ord*"], 4..5),
        (&["--handler", "OrderPlaced*"], 8..9),
        (
            &["--perspective", "Sel.P*", "--perspective", "Other.*"],
            8..9,
        ),
        (&["--stream", &stream], 9..10),
        (&["--signature", signature], 12..13),
        (&["--error-contains", "disk 3"], 12..13),
        (
            &[
                "--error-matches",
                "order [0-9]+ took",
                "--error-matches",
                "^nothing",
            ],
            12..13,
        ),
        (&["--attempts", ">3"], 12..13),
        (&["--attempts", "<=3"], 12..13),
        (&["--never-attempted"], 6..7),
        (&["--older-than", "1day"], 9..10),
        (&["--where", "scope.t=acme", "--failed-only"], 8..9),
    ];

    for (filter, expected) in filters {
        let found = list_poison(&db, filter).len();
        assert!(expected.contains(&found), "{filter:?}: {found}");
        assert_eq!(
            histogram_total(&db, "poison", filter),
            found as u64,
            "{filter:?}"
        );

        let plan = change_command(&db, &[&["park", "--all"], filter, &["--dry-run"]].concat())
            .run()
            .expect_status(0);
        assert_eq!(matched_count(&plan), found as u64, "{filter:?}");

        let count_by = |dimension: &str| -> u64 {
            let lines = plan.json()["data"].as_array().unwrap().clone();
            lines
                .iter()
                .filter(|line| line["by"] == dimension)
                .map(|line| line["count"].as_u64().unwrap())
                .sum()
        };

        for dimension in ["all", "table", "reason", "type", "signature"] {
            assert_eq!(
                count_by(dimension),
                found as u64,
                "{filter:?} by {dimension}"
            );
        }
    }
}

fn count_matches(db: &TestDatabase, verb: &str, filter: &[&str]) -> u64 {
    let words = [&Vec::from_iter(verb.split(' ')), filter, &["--dry-run"]].concat();
    matched_count(&change_command(db, &words).run().expect_status(0))
}

#[suite::test(full, any_era)]
async fn a_change_selects_what_a_list_shows_and_says_that_it_hides(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let instance = db.insert(Row::gone_instance()).await;
    for nth in 0..12 {
        let row = Row::outbox().message_type(["Sel.Placed", "Sel.Paid"][nth % 2]);
        let row = match nth % 3 {
            0 => row,
            1 => row.failed(CAUSES[nth % 2]).reason(8).attempts(3),
            _ => row
                .failed(CAUSES[nth % 2])
                .reason([8, 2][nth % 2])
                .attempts(12),
        };
        let row = if nth % 3 == 0 {
            row
        } else {
            row.scheduled_in("2m")
        };
        let row = row.leased_by(instance, "1m");
        db.insert(if nth == 0 { row.stream(stream) } else { row })
            .await;
    }

    let stream = stream.to_string();
    let filters: [(&[&str], u64, u64); 6] = [
        (&["--failed-with", "unknown"], 0, 0),
        (&["--type", "Sel.Paid"], 2, 4),
        (&["--failed-with", "throttled"], 2, 4),
        (&["--stream", &stream], 0, 1),
        (&["--cause", "transient", "--type", "Sel.Placed"], 2, 2),
        (&["--type", "Sel.*", "--min-attempts", "10"], 4, 0),
    ];

    for (filter, listed, hidden) in filters {
        let rows = list_rows(&db, ["poison", "list"], filter);
        let screen = Whizbang::new(&db)
            .args(["poison", "list"])
            .args(filter)
            .run();
        assert_eq!(rows.len() as u64, listed, "{screen:#?}");
        let warns = screen.stderr.contains("may include others");
        assert_eq!(warns, !filter.contains(&"--min-attempts"), "{screen:#?}");

        let promote = if filter.contains(&"--min-attempts") {
            "promote"
        } else {
            "promote --min-attempts 0"
        };
        for verb in [
            "park",
            promote,
            "retry --include-postponed",
            "release-lease",
        ] {
            assert_eq!(
                count_matches(&db, verb, filter),
                listed + hidden,
                "{verb} {filter:?}"
            );
        }
    }
}

#[suite::test(full, any_era)]
async fn every_change_of_dead_letters_selects_what_a_list_shows(db: TestDatabase) {
    for nth in 0..6 {
        let letter = DeadLetter::inbox().error(CAUSES[nth % 2]).at("-3days");
        db.insert(letter.reason([8, 2, 2][nth % 3]).needs_decision())
            .await;
    }

    let filters = [
        (["--failed-with", "throttled"], 2),
        (["--error-contains", "disk"], 3),
    ];
    for (filter, count) in filters {
        assert_eq!(list_rows(&db, ["dlq", "list"], &filter).len() as u64, count);
        for verb in [
            "replay",
            "dlq hold",
            "dlq unhold",
            "dlq give-up",
            "dlq retry-by-service",
            "dlq note seen",
        ] {
            assert_eq!(
                count_matches(&db, verb, &filter),
                count,
                "{verb} {filter:?}"
            );
        }
    }

    // A purge takes only closed dead letters.
    let give_up = change_command(&db, &["dlq", "give-up", "--all", "--yes"]);
    give_up.run().expect_status(0);
    for (filter, count) in filters {
        assert_eq!(
            count_matches(&db, "dlq purge --older-than 1d", &filter),
            count
        );
    }
}

#[suite::test(any_era)]
async fn a_promotion_by_filter_warns_about_what_a_list_would_not_show(db: TestDatabase) {
    let failed = Row::outbox().failed(CAUSES[0]).reason(2).attempts(10);
    db.insert(failed).await;
    db.insert(Row::outbox().attempts(12)).await;
    let healthy = db.insert(Row::outbox()).await;
    let run = |line: &str| {
        let output = Whizbang::new(&db).args(line.split(' ')).run();
        let output = output.expect_status(0);
        output.stdout + &output.stderr
    };

    let preview = run("promote --all --min-attempts 0 --failure-reason throttled --dry-run");
    assert!(
        preview.lines().next().unwrap().contains("overwrites"),
        "{preview}"
    );
    assert!(
        preview.contains("never failed") && preview.contains("3 matched"),
        "{preview}"
    );

    for selection in [
        "--min-attempts 10",
        &format!("{healthy} --failure-reason 8"),
    ] {
        let preview = run(&format!("promote {selection} --dry-run"));
        assert!(
            !preview.contains("overwrites") && !preview.contains("never failed"),
            "{preview}"
        );
    }
}

/// Runs `poison list`. Rows with any number of attempts match unless the filter restricts that.
fn list_poison(db: &TestDatabase, filter: &[&str]) -> Vec<Value> {
    let mut filter = filter.to_vec();
    if !filter.iter().any(|word| word.contains("attempt")) {
        filter.extend(["--min-attempts", "0"]);
    }
    list_rows(db, ["poison", "list"], &filter)
}

/// An inbox row without a state row is never claimed, and `retry` repairs it.
#[suite::test(full, any_era(V0_2603, V0_4521, V0_8901))]
async fn inbox_rows_without_their_state_are_found(db: TestDatabase) {
    let stream = Uuid::now_v7();
    let lost = || {
        Row::inbox()
            .message_type("Lost.Placed")
            .stream(stream)
            .at("-2h")
            .with_tenant()
            .without_state()
    };

    let ids = [
        db.insert(lost()).await.to_string(),
        db.insert(lost()).await.to_string(),
    ];
    db.insert(Row::inbox().message_type("Sel.Placed")).await;

    let stream = stream.to_string();
    let filters: [(&[&str], usize); 13] = [
        (&[], 3),
        (&["--type", "Lost.*"], 2),
        (&["--table", "inbox", "--older-than", "1h"], 2),
        (&["--newer-than", "1h"], 1),
        (&["--stream", &stream], 2),
        (&["--handler", "OrderPlaced*"], 3),
        (&["--where", "scope.t=acme"], 2),
        (&["--never-attempted"], 3),
        (&["--attempts", "<=3"], 3),
        (&["--attempts", ">0"], 0),
        (&["--table", "outbox"], 0),
        (&["--error-contains", ""], 0),
        (&["--failed-only"], 0),
    ];

    for (filter, expected) in filters {
        assert_eq!(list_poison(&db, filter).len(), expected, "{filter:?}");

        let plan = change_command(&db, &[&["retry", "--all", "--dry-run"], filter].concat())
            .run()
            .expect_status(0);
        assert_eq!(matched_count(&plan), expected as u64, "{filter:?}");
    }

    for verb in [
        &["park", "--accept-deletion"][..],
        &["unpark"],
        &["release-lease"],
        &["promote", "--generation", "g"],
    ] {
        for selection in [&["--type", "Lost.*"][..], &[&ids[0], &ids[1]]] {
            let refused = change_command(&db, &[verb, selection, &["--yes"]].concat())
                .run()
                .expect_status(6);
            for row in refused.json()["data"].as_array().unwrap() {
                assert_eq!(row["code"], "state-missing", "{verb:?} {selection:?}");
            }
        }
    }

    let stateless_rows_sql = "SELECT count(*) FROM wh_inbox LEFT JOIN wh_inbox_state AS s \
                              USING (message_id) WHERE s IS NULL";
    assert_eq!(db.scalar::<i64>(stateless_rows_sql).await, 2);

    let retried = change_command(&db, &["retry", "--all", "--yes"])
        .run()
        .expect_status(0);
    assert_eq!(done_count(&retried), 3);
    assert_eq!(db.scalar::<i64>(stateless_rows_sql).await, 0);
}

#[suite::test(full, any_era)]
async fn list_histogram_and_change_see_the_same_dead_letters(db: TestDatabase) {
    let stream = Uuid::now_v7();
    for table in WorkTable::ALL {
        for nth in 0..6 {
            let letter = table
                .dead_letter()
                .error(CAUSES[nth % 2])
                .reason([1, 5][nth % 2])
                .attempts([0, 10, 12][nth % 3])
                .generation(["1.4.2", "1.4.3"][nth % 2])
                .status([0, 2, 2][nth % 3])
                .metadata(serde_json::json!({"tenant": nth % 2}));

            db.insert(if nth < 2 {
                letter.stream(stream)
            } else {
                letter
            })
            .await;
        }
    }

    let stream = stream.to_string();
    let all = list_rows(&db, ["dlq", "list"], &[]);
    assert_eq!(all.len(), 18);

    let signature = all[0]["signature"].as_str().unwrap();
    let filters: [(&[&str], usize); 14] = [
        (&["--table", "outbox", "--table", "inbox"], 12),
        (&["--failed-with", "1"], 9),
        (&["--type", "*OrderPlaced*"], 12),
        (&["--destination", "orders"], 6),
        (&["--perspective", "Order*"], 6),
        (&["--stream", &stream], 6),
        (&["--status", "needs-decision", "--status", "given-up"], 12),
        (&["--generation", "1.4.3"], 9),
        (&["--signature", signature], 9),
        (&["--error-contains", "too long"], 9),
        (&["--error-matches", "is (full|empty)$"], 9),
        (&["--attempts", "10"], 6),
        (&["--never-attempted", "--table", "perspective"], 2),
        (&["--where", "metadata.tenant=1"], 9),
    ];

    for (filter, expected) in filters {
        assert_eq!(
            list_rows(&db, ["dlq", "list"], filter).len(),
            expected,
            "{filter:?}"
        );
        assert_eq!(
            histogram_total(&db, "dlq", filter),
            expected as u64,
            "{filter:?}"
        );

        // With this flag, a hold ignores none of these dead letters.
        let hold = ["dlq", "hold", "--all", "--override-disposition"];
        let plan = change_command(&db, &[&hold[..], filter, &["--dry-run"]].concat()).run();
        assert_eq!(
            matched_count(&plan.expect_status(0)),
            expected as u64,
            "{filter:?}"
        );
    }
}

/// The query omits the text of a recently seen error, which must not affect the counts.
#[suite::test(any_era)]
async fn a_plan_counts_each_error_however_often_it_comes_again(db: TestDatabase) {
    for nth in [0, 0, 1, 0, 2, 3, 4, 5, 0, 6, 0, 6, 1, 1] {
        let error = ["Io", "Timeout", "Socket", "Json", "Sql", "Http", "Format"][nth];
        db.insert(DeadLetter::outbox().error(&format!("System.{error}Exception: no")))
            .await;
    }

    let counts = |lines: Vec<Value>, signature: &str| -> BTreeMap<String, u64> {
        let count = |line: &Value| {
            (
                line[signature].as_str().unwrap().to_owned(),
                line["count"].as_u64().unwrap(),
            )
        };
        lines.iter().map(count).collect()
    };
    let groups = counts(list_rows(&db, ["dlq", "groups"], &[]), "signature");
    assert_eq!(groups.values().copied().max(), Some(5));

    let plan = change_command(&db, &["dlq", "give-up", "--all", "--dry-run"])
        .run()
        .expect_status(0);
    let mut lines = plan.json()["data"].as_array().unwrap().clone();
    lines.retain(|line| line["by"] == "signature");
    assert_eq!(counts(lines, "value"), groups);
}

#[suite::test(era(V0_4521))]
async fn an_empty_list_does_not_deny_that_its_stream_exists(db: TestDatabase) {
    let stream = Uuid::now_v7().to_string();
    db.insert(DeadLetter::outbox().column("stream_id", stream.as_str()))
        .await;

    let list = ["dlq", "list", "--stream", &stream, "--status", "on-hold"];
    let screen = Whizbang::new(&db).args(list).run().expect_status(0);
    assert!(!screen.stderr.contains("no such stream"), "{screen:#?}");
    screen.assert_stderr_contains("`--stream` takes the id of a stream, not of a message.");
}
