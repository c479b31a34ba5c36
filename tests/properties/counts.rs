//! The list, the groups, the histogram and a change must count the same rows for the same filter.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::Value;

use crate::support::command::Whizbang;
use crate::support::data::WorkTable;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

const ROWS: usize = 40;
/// The number of random filters to try. It is small because each count starts a process.
const FILTERS: usize = 8;

const ERRORS: [&str; 5] = [
    "System.TimeoutException: order 17 took too long",
    "System.TimeoutException: order 18 took too long",
    "System.IO.IOException: Disk 3 is full",
    "the broker said no",
    "",
];

/// Draws one value. The tests pass a deterministic runner, so that a failure can be repeated.
fn draw<T>(runner: &mut TestRunner, strategy: impl Strategy<Value = T>) -> T {
    strategy.new_tree(runner).unwrap().current()
}

fn run_json(db: &TestDatabase, command: &[&str], filter: &[&str]) -> Value {
    let args = [command, filter].concat();
    Whizbang::new(db)
        .args(args)
        .args(["-o", "json"])
        .run()
        .expect_status(0)
        .json()
}

/// The sum of a column of a report.
fn sum_column(report: &Value, column: &str) -> u64 {
    let rows = report["data"].as_array().unwrap();
    rows.iter()
        .map(|row| {
            row[column]
                .as_u64()
                .unwrap_or_else(|| panic!("{column} of {row}"))
        })
        .sum()
}

/// Picks up to two of `flags` and exactly one of `required`, and splits them into arguments.
fn draw_filter(
    runner: &mut TestRunner,
    flags: &[&'static str],
    required: &[&'static str],
) -> Vec<&'static str> {
    let mut chosen = draw(runner, subsequence(flags.to_vec(), 0..=2));
    chosen.push(draw(runner, select(required.to_vec())));
    chosen
        .iter()
        .flat_map(|flag| flag.split_ascii_whitespace())
        .collect()
}

async fn insert_dead_letter(db: &TestDatabase, runner: &mut TestRunner) {
    let table = draw(runner, select(WorkTable::ALL.to_vec()));
    let generations = select(vec!["build-1", "build-2"]);
    let (error, generation) = draw(runner, (select(ERRORS.to_vec()), generations));
    let (status, disposition, attempts) = draw(runner, (0..5, 0..4, select(vec![0, 3, 10])));
    let (reason, recoveries) = draw(runner, (select(vec![1, 2, 5, 22, 70]), 0..4));
    let age = draw(runner, select(vec!["-1h", "-3days"]));

    let dead_letter = table
        .dead_letter()
        .error(error)
        .generation(generation)
        .attempts(attempts)
        .status(status)
        .column("operator_disposition", disposition)
        .reason(reason)
        .column("recovery_attempts", recoveries)
        .at(age)
        .column("recovered_at", (status == 3).then_some("now"));
    db.insert(dead_letter).await;
}

/// Asserts that the overview's dead letter counts match the lists that it suggests.
fn assert_overview_agrees(db: &TestDatabase) {
    let overview = &run_json(db, &["overview"], &[])["data"][0];
    let need = overview["needs"]
        .as_array()
        .unwrap()
        .iter()
        .find(|need| need["check"] == "dead-letters");

    for (line, status) in [
        (need.unwrap(), "needs-decision"),
        (&overview["on_hold"][0], "on-hold"),
    ] {
        let list = run_json(
            db,
            &["dlq", "list", "--limit", "1000"],
            &["--status", status],
        );

        assert!(line["command"].as_str().unwrap().contains(status), "{line}");
        assert_eq!(
            line["text"].as_str().unwrap().split(' ').next().unwrap(),
            list["page"]["count"].to_string()
        );
    }
}

// These eras differ in where they keep dead letters, the inbox and the bodies of events.
#[suite::test(each_era(V0_962, V0_1024, V0_4521, V0_8901))]
async fn dead_letters_are_counted_alike(db: TestDatabase) {
    let mut runner = TestRunner::deterministic();
    for _ in 0..ROWS {
        insert_dead_letter(&db, &mut runner).await;
    }

    assert_overview_agrees(&db);

    let flags = [
        "--table outbox",
        "--table inbox",
        "--status undecided",
        "--status on-hold",
        "--status needs-decision",
        "--generation build-1",
        "--error-contains too",
        "--error-contains disk",
        "--error-matches (full|no)$",
        "--verdict retry",
    ];

    let required = [
        "--attempts >=0",
        "--attempts >3",
        "--never-attempted",
        "--older-than 1day",
        "--newer-than 1day",
    ];

    let mut total_listed = 0;
    for _ in 0..FILTERS {
        let filter = draw_filter(&mut runner, &flags, &required);
        let listed = run_json(&db, &["dlq", "list", "--limit", "1000"], &filter);
        let listed = listed["data"].as_array().unwrap();
        let listed_count = listed.len() as u64;
        let attention_count = listed
            .iter()
            .filter(|row| row["status"] == "needs-decision")
            .count() as u64;

        for count in [
            &["dlq", "groups"][..],
            &["dlq", "histogram"],
            &["dlq", "histogram", "--by", "signature"],
        ] {
            let report = run_json(&db, count, &filter);
            let counted = (
                sum_column(&report, "count"),
                report["summary"]["total"].as_u64(),
                sum_column(&report, "needs_you"),
            );
            assert_eq!(
                counted,
                (listed_count, Some(listed_count), attention_count),
                "{count:?} {filter:?}"
            );
        }

        let change = [
            "dlq",
            "give-up",
            "--all",
            "--include-postponed",
            "--dry-run",
            "--reason",
            "r",
            "--status",
            "undecided,on-hold",
        ];
        // Repeating `--status` would widen the filter.
        let has_status = filter.contains(&"--status");
        let change = &change[..change.len() - 2 * usize::from(has_status)];
        assert_eq!(
            run_json(&db, change, &filter)["summary"]["matched"],
            listed_count,
            "{filter:?}"
        );

        total_listed += listed_count;
    }

    assert!(total_listed > 0);
}

// These eras differ in where they keep dead letters, the inbox and the bodies of events.
#[suite::test(each_era(V0_962, V0_1024, V0_4521, StandAlone, V0_8901))]
async fn work_rows_are_counted_alike(db: TestDatabase) {
    let mut runner = TestRunner::deterministic();
    for _ in 0..ROWS {
        let table = draw(&mut runner, select(WorkTable::ALL.to_vec()));
        let (error, tries) = draw(
            &mut runner,
            (select(ERRORS.to_vec()), select(vec![0, 3, 12])),
        );
        let row: Row = table
            .row()
            .failed(error)
            .scheduled_in("1h")
            .attempts(tries)
            .failures(tries);

        db.insert(row.at(draw(&mut runner, select(vec!["-1h", "-3days"]))))
            .await;
    }

    let flags = [
        "--table outbox",
        "--table inbox",
        "--failed-only",
        "--error-contains too",
        "--error-contains disk",
        "--error-matches (full|no)$",
        "--older-than 1day",
        "--verdict retry",
    ];

    let required = [
        "--min-attempts 0",
        "--min-attempts 10",
        "--attempts <=3",
        "--never-attempted",
    ];

    let mut total_listed = 0;
    for _ in 0..FILTERS {
        let filter = draw_filter(&mut runner, &flags, &required);
        let listed = run_json(&db, &["poison", "list", "--limit", "1000"], &filter);
        let listed_count = listed["data"].as_array().unwrap().len() as u64;
        let counted = run_json(&db, &["poison", "histogram", "--by", "signature"], &filter);
        assert_eq!(
            (sum_column(&counted, "count"), &counted["summary"]["total"]),
            (listed_count, &listed_count.into()),
            "{filter:?}"
        );

        let change = ["park", "--all", "--dry-run", "--reason", "r"];
        assert_eq!(
            run_json(&db, &change, &filter)["summary"]["matched"],
            listed_count,
            "{filter:?}"
        );

        total_listed += listed_count;
    }

    assert!(total_listed > 0);
}
