//! On very large tables, interactive reads return partial results with a warning, while scripts and
//! changes see everything.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

/// The flag that the warning about a partial read suggests.
const WARNING: &str = "`--thorough`";

/// Stores 24 stuck streams and 24 dead letters, with statistics that claim millions.
async fn insert_stuck_work(db: &TestDatabase) {
    db.insert(Row::live_instance()).await;
    for stream in 1..=24 {
        db.insert(
            Row::outbox()
                .stream(Uuid::from_u128(stream))
                .attempts(12)
                .failed("no broker")
                .parked(),
        )
        .await;

        db.insert(DeadLetter::outbox().column("recovery_status", 0))
            .await;
    }

    db.execute(
        "UPDATE pg_class SET reltuples = 1e7 WHERE relname IN ('wh_outbox', 'wh_dead_letters')",
    )
    .await;
}

async fn filled_database() -> TestDatabase {
    let db = TestDatabase::new(Era::V0_2603).await;
    insert_stuck_work(&db).await;
    db
}

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db)
        .env("WHIZBANG_QUICK_ROWS", "20")
        .args(line.split(' '))
        .run()
}

#[suite::test(full, each_era)]
async fn a_report_says_once_what_it_left_out(db: TestDatabase) {
    insert_stuck_work(&db).await;

    for line in [
        "overview",
        "dlq groups --wide",
        "dlq histogram",
        "dlq histogram --by tenant",
        "dlq due",
        "poison list --min-attempts 0",
        "poison histogram",
        "stream blocked",
        "backlog",
    ] {
        for (flags, warnings) in [
            ("", 1),
            (" --thorough", 0),
            (" -o json", 0),
            (" --fail-if-empty --quick", 0),
        ] {
            let notes = run(&db, &format!("{line}{flags}")).expect_status(0).stderr;
            assert_eq!(
                notes.matches(WARNING).count(),
                warnings,
                "{line}{flags}: {notes}"
            );
        }
    }
}

#[suite::test]
async fn backlog_counts_only_a_part_of_the_messages_that_are_ready() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::V0_2603).await;
    for _ in 0..24 {
        db.insert(Row::outbox()).await;
    }
    db.execute("UPDATE pg_class SET reltuples = 1e7 WHERE relname = 'wh_outbox'")
        .await;

    screens.add(&run(&db, "backlog").expect_status(0));
    screens.add(&run(&db, "backlog --thorough").expect_status(0));
}

#[suite::test(each_era)]
async fn a_search_stops_at_the_end_of_its_part(db: TestDatabase) {
    insert_stuck_work(&db).await;
    db.execute("UPDATE wh_dead_letters SET error_text = 'no broker'")
        .await;

    let list = |line: String| {
        let output = run(&db, &format!("{line} -o ids")).expect_status(0);
        (
            output.stdout.lines().map(str::to_owned).collect::<Vec<_>>(),
            output.stderr.contains(WARNING),
        )
    };

    let signature = run(&db, "dlq list -o json").json()["data"][0]["signature"]
        .as_str()
        .unwrap()
        .to_owned();

    for (line, part) in [
        ("dlq list --error-contains broker", 10),
        (&format!("dlq list --signature {signature}"), 2),
        (&format!("poison list --signature {signature}"), 20),
    ] {
        for end in ["newest", "oldest"] {
            let (all, warned) = list(format!("{line} --sort {end}"));
            assert_eq!((all.len(), warned), (24, false), "{line}");
            assert_eq!(
                list(format!("{line} --sort {end} --quick")),
                (all[..part].to_vec(), true),
                "{line}"
            );
        }
    }

    assert!(
        !list("dlq list --error-contains broker --limit 3 --quick".to_owned()).1,
        "the page is complete"
    );
    assert!(
        run(&db, "dlq histogram --error-contains nothing")
            .stderr
            .contains(WARNING)
    );
}

/// Makes it take 50 ms to read the type of a dead letter, as if many rows lay between two of them.
async fn slow_down_types(db: &TestDatabase) {
    let columns: String = db
        .scalar(
            "SELECT string_agg(CASE attname WHEN 'message_type' THEN
               'slowly(message_type) AS message_type'
                                            ELSE attname::text END, ', ')
             FROM pg_attribute WHERE attrelid = 'wh_dead_letters'::regclass AND attnum > 0
               AND NOT attisdropped",
        )
        .await;

    db.execute(&format!(
        "CREATE FUNCTION slowly(text) RETURNS text STABLE
           LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.05); RETURN $1; END';
         ALTER TABLE wh_dead_letters RENAME TO stored;
         CREATE VIEW wh_dead_letters AS SELECT {columns} FROM stored;
         UPDATE pg_class SET reltuples = 1e7 WHERE relname = 'wh_dead_letters'"
    ))
    .await;
}

#[suite::test]
async fn a_complete_read_that_times_out_suggests_quick() {
    let db = filled_database().await;
    slow_down_types(&db).await;

    let count = "dlq histogram --by type -o json --statement-timeout 1s";
    let notes = run(&db, count).expect_status(10).stderr;
    assert!(notes.contains("`--quick`"), "{notes}");
}

#[suite::test]
async fn doctor_does_not_vouch_for_an_outbox_that_it_did_not_search() {
    let db = filled_database().await;

    let status = |depth: &str| {
        let report = run(&db, &format!("doctor {depth} -o json")).json();
        let mut findings = report["data"].as_array().unwrap().iter();
        findings
            .find(|finding| finding["check"] == "outbox-grouping")
            .unwrap()["status"]
            .clone()
    };

    assert_eq!([status("--thorough"), status("--quick")], ["ok", "note"]);
}

#[suite::test(quick)]
async fn scripts_get_a_part_only_if_they_ask_and_changes_never() {
    let db = filled_database().await;
    assert_eq!(
        run(&db, "dlq groups -o json").json()["summary"]["total"],
        24
    );

    let quick = run(&db, "dlq groups -o json --quick").json();
    assert_eq!(quick["summary"]["total"], 2);
    assert!(quick["data"][0]["new"].is_null());
    assert!(quick["summary"]["left_out"].is_array());
    assert!(run(&db, "stream blocked -o json --quick").json()["summary"]["left_out"].is_array());
    assert!(!run(&db, "metrics").stdout.contains(WARNING));
    assert!(run(&db, "metrics --quick").stdout.contains(WARNING));

    run(
        &db,
        "dlq hold --all --max-items 100 --quick --reason outage --yes",
    )
    .expect_status(0);
    assert_eq!(
        run(&db, "dlq groups --status on-hold -o json").json()["summary"]["total"],
        24
    );
}

#[suite::test]
async fn check_exits_as_a_complete_count_does() {
    let mut screens = Screens::new();
    let db = filled_database().await;

    let proven = run(&db, "check poison -c 5").expect_status(2);
    screens.add(&proven);

    for (ranges, status) in [("-c 22", 2), ("-c 30", 1), ("-w 30 -c 22:", 0)] {
        let counted = run(&db, &format!("check poison {ranges}")).expect_status(status);
        screens.add(&counted);
        assert!(!counted.stderr.contains(WARNING));
    }
}

#[suite::test]
async fn the_overview_shows_lower_bounds_only_where_rows_were_left_out() {
    let mut screens = Screens::new();
    let db = filled_database().await;

    let partial = run(&db, "overview");
    partial.assert_stdout_contains("At least 20 messages keep failing");
    screens.add(&partial);

    let whole = Whizbang::new(&db).args(["overview"]).run();
    assert!(!whole.stderr.contains(WARNING), "{}", whole.stderr);
    screens.add(&whole);
}

#[suite::test]
async fn an_empty_part_is_no_all_clear_and_a_stream_says_what_it_lacks() {
    let mut screens = Screens::new();
    let db = filled_database().await;

    screens.add(&run(&db, "dlq groups --signature 0123456789abcdef"));

    let stream = Uuid::from_u128(1);
    let done = db
        .insert(Row::outbox().stream(stream).processed("-1m"))
        .await
        .to_string();
    let part = run(&db, &format!("stream show {stream}")).expect_status(0);
    assert!(
        !part.stdout.contains(&done) && part.stderr.contains(WARNING),
        "{part:?}"
    );
    assert!(
        run(&db, &format!("stream show {stream} --thorough"))
            .stdout
            .contains(&done)
    );
}

#[suite::test]
async fn doctor_does_not_vouch_for_positions_that_it_did_not_read() {
    let db = TestDatabase::new(Era::StandAlone).await;
    insert_stuck_work(&db).await;

    let part = run(&db, "doctor --wide");
    assert!(
        part.stderr.contains(WARNING) && !part.stdout.contains("outbox-position"),
        "{part:?}"
    );
    assert!(
        run(&db, "doctor --thorough --wide")
            .stdout
            .contains("outbox-position")
    );
}
