//! `watch`: the triage screen, restoring the terminal, and samples.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::demo::Demo;
use crate::on_every_era;
use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;
use crate::support::terminal::Terminal;

on_every_era!(samples_show_totals_arrivals_and_departures);

/// Escape sequences that leave the alternate screen and show the cursor.
const RESTORE_SEQUENCES: [&str; 2] = ["\u{1b}[?1049l", "\u{1b}[?25h"];

#[track_caller]
fn assert_terminal_is_restored(output: &Output) {
    assert!(
        output.stdout.contains("\u{1b}[?1049h"),
        "it was a screen: {output:?}"
    );

    for sequence in RESTORE_SEQUENCES {
        assert!(
            output.stdout.contains(sequence),
            "{sequence:?} is missing: {output:?}"
        );
    }
}

fn start_watch(db: &TestDatabase) -> Terminal {
    Whizbang::new(db)
        .args(["watch", "--every", "1s"])
        .spawn_on_terminal()
}

/// Inserts a blocked stream with a follower, and a dead letter.
async fn insert_blocked_stream(db: &TestDatabase) -> Uuid {
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(stream).at("-2h").parked())
        .await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.insert(DeadLetter::outbox().reason(5)).await;
    stream
}

async fn samples_show_totals_arrivals_and_departures(db: TestDatabase) {
    let stream = insert_blocked_stream(&db).await;
    let watch = Whizbang::new(&db)
        .args(["watch", "-o", "ndjson", "--every", "4s", "--samples", "2"])
        .spawn();
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;

    for _ in 0..3 {
        db.insert(Row::outbox()).await;
    }

    db.close_idle_connection();

    let output = watch.wait().expect_status(0);
    let samples: Vec<Value> = output
        .stdout
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let [first, second] = samples.as_slice() else {
        panic!("{output:?}")
    };

    assert_eq!(first["since"], Value::Null);
    assert_eq!(second["since"], first["at"]);

    let outbox = |sample: &Value, field: &str| sample["tables"][0][field].clone();
    assert_eq!(outbox(first, "waiting"), json!(1));
    assert_eq!(outbox(first, "parked"), json!(1));
    assert_eq!(outbox(second, "waiting"), json!(4));
    assert_eq!(outbox(first, "stored"), Value::Null);

    // Server statistics lag, so they may include rows from before the first sample.
    assert!(outbox(second, "stored").as_i64().unwrap() >= 3, "{second}");
    assert_eq!(outbox(second, "taken"), json!(0));
    assert_eq!(
        first["reasons"],
        json!([{"failure_reason": "max-attempts-exceeded", "count": 1}])
    );
    assert_eq!(first["blocked_streams"], 1);
    assert_eq!(first["stalled_streams"], 1);

    let worst = &first["worst_streams"][0];
    assert_eq!(worst["stream_id"], json!(stream));
    assert_eq!(worst["stalled"], true);
    assert_eq!(first["instances_live"], 1);
    assert_eq!(first["operations"], json!([]));
}

#[tokio::test]
async fn without_a_terminal_watch_can_only_print_samples() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::C).await;

    let refused = Whizbang::new(&db).args(["watch"]).run().expect_status(2);
    assert_eq!(refused.stdout, "");
    screens.add(&refused);

    for args in [
        &["-o", "json"][..],
        &["-o", "ndjson", "--every", "1ms"],
        &["--all-schemas", "-o", "ndjson"],
    ] {
        Whizbang::new(&db)
            .args(["watch"])
            .args(args)
            .run()
            .expect_status(2);
    }

    let csv = Whizbang::new(&db)
        .args(["watch", "--samples", "1", "-o", "csv"])
        .run()
        .expect_status(0);
    assert!(
        csv.stdout.starts_with("service,at,since,"),
        "{}",
        csv.stdout
    );
}

/// The answer that leaves out the dead letters that newer messages may have overtaken.
const ONLY_IN_ORDER: &str = "o\r";

/// Presses a key that starts a change, gives the default reason, answers the question and returns
/// to the list.
pub fn decide(terminal: &mut Terminal, key: &str, answer: &str) {
    terminal.send(key);
    terminal.expect_screen("Reason [INC-1]:");
    terminal.send("\r");
    terminal.expect(if answer == ONLY_IN_ORDER {
        "[n]one?"
    } else {
        "[y/N]"
    });
    terminal.send(answer);
    terminal.expect("Press Enter");
    terminal.send("\r");

    terminal.expect("\u{1b}[?1049h");
}

/// Moves the selection down from the top until its line contains `text`.
fn select(terminal: &mut Terminal, text: &str) {
    let selected = |screen: &str| {
        screen
            .lines()
            .find(|line| line.starts_with('>'))
            .map(str::to_owned)
    };

    terminal.send(&format!("/\u{15}{text}\r"));
    terminal.wait_for(text, |screen| {
        screen.contains("Esc clear") && screen.matches(text).count() > 0
    });
    terminal.send("g");
    terminal.wait_for("a selection", |screen| selected(screen).is_some());

    if !selected(&terminal.wait_for("", |_| true))
        .unwrap()
        .contains(text)
    {
        terminal.send("j");
    }

    terminal.wait_for(text, |screen| {
        selected(screen).is_some_and(|line| line.contains(text))
    });
}

fn start_watch_with_reason(db: &TestDatabase, extra_args: &[&str]) -> Terminal {
    let watch = Whizbang::new(db)
        .args(["watch", "--every", "1s"])
        .args(extra_args);
    watch
        .env("WHIZBANG_REASON", "INC-1")
        .spawn_on_terminal_with_size(24, 80)
}

#[tokio::test]
async fn browsing_changes_and_records_nothing() {
    let db = TestDatabase::new(Era::C).await;
    insert_blocked_stream(&db).await;
    let before = db.checksum_wh_tables().await;

    let mut terminal = start_watch_with_reason(&db, &["--read-only"]);
    terminal.expect_screen(": parked");
    terminal.send("jj");
    terminal.expect_screen("outbox is stuck");
    terminal.send("d");
    terminal.expect_screen("This screen is read-only");
    terminal.send("\r");
    terminal.expect_screen("blocked  ");
    terminal.send("hq");

    let output = terminal.finish().expect_status(0);
    assert_terminal_is_restored(&output);
    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(
        db.scalar::<i64>("SELECT count(*) FROM whizbang_operator.operations")
            .await,
        0
    );
}

#[tokio::test]
async fn a_key_runs_the_command_which_can_be_interrupted_and_undone() {
    let db = TestDatabase::new(Era::EPlus).await;
    insert_blocked_stream(&db).await;
    let parked_sql = "SELECT count(*) FROM wh_outbox WHERE scheduled_for = 'infinity'";

    let mut terminal = start_watch_with_reason(&db, &["--actor", "ada"]);
    terminal.expect_screen(": parked");

    // The `y` is typed before the question, so it doesn't answer it.
    terminal.send("j d\r");
    terminal.expect("$ whizbang promote");
    terminal.send("y");
    terminal.expect("[y/N]");
    terminal.send("\u{3}");
    terminal.expect("Press Enter");
    terminal.send("\r");
    terminal.expect_screen("promote: interrupted");
    terminal.expect_screen("Esc unmark 1");
    assert_eq!(db.scalar::<i64>(parked_sql).await, 1);

    decide(&mut terminal, "d", "y");
    terminal.expect_screen("promote: 1 promoted");
    terminal.expect_screen("no longer listed");
    assert_eq!(db.scalar::<i64>(parked_sql).await, 0);

    let recorded_sql =
        "SELECT actor || ' ' || reason FROM whizbang_operator.operations WHERE action = 'promote'";
    assert_eq!(db.scalar::<String>(recorded_sql).await, "ada INC-1");

    decide(&mut terminal, "u", "y");
    terminal.expect_screen("undo: 1 undone");
    assert_eq!(db.scalar::<i64>(parked_sql).await, 1);

    terminal.send("q");
    let output = terminal.finish().expect_status(0);
    let (_, log) = output.stdout.rsplit_once(RESTORE_SEQUENCES[0]).unwrap();
    assert!(
        log.contains("promote: 1 promoted") && log.contains("whizbang audit show"),
        "{log}"
    );
}

#[test]
fn the_demo_can_be_cleared_in_a_dozen_decisions() {
    let demo = Demo::new();
    demo.run(&["demo", "start"]).expect_status(0);
    let watch = demo
        .command(&["--profile", "demo", "watch", "--every", "1s"])
        .env("WHIZBANG_REASON", "INC-1");
    let mut terminal = watch.spawn_on_terminal_with_size(60, 120);

    let decisions = [
        ("PayOutSellers: at most once", "d", "promote: 1 promoted"),
        ("StockReserved: parked", "d", "promote: 1 promoted"),
        ("After an outage", "r", "replay: 6 replayed, 5 skipped"),
        ("28 dead letters need a decision", "p", "dlq hold: 28 held"),
        ("12 messages keep failing", "d", "promote: 12 promoted"),
        ("12 sagas are stuck", "c", "reconcile: 10 of 10"),
        ("COMPENSATION_FAILED", "c", "saga compensate: 1 done"),
        ("COMPENSATION_FAILED", "c", "saga compensate: 1 done"),
        ("2 sagas are stuck", "a", "acknowledge stuck-sagas: 1 done"),
        (
            "invariant findings are open",
            "a",
            "acknowledge invariants: 1 done",
        ),
        (
            "1 library saga is stuck",
            "a",
            "acknowledge library-sagas: 1 done",
        ),
        ("messages have waited", "a", "acknowledge oldest: 1 done"),
    ];

    for (row, key, result) in decisions {
        terminal.wait_for(row, |screen| {
            screen.contains(row) && !screen.contains("loading")
        });
        select(&mut terminal, row);
        let answer = if key == "r" { ONLY_IN_ORDER } else { "y" };
        decide(&mut terminal, key, answer);
        terminal.expect_screen(result);

        // A replayed entry disappears too, because another replay would skip its remaining dead
        // letters.
        if !result.starts_with("reconcile") {
            terminal.expect_screen("no longer listed");
        }

        terminal.send("/\u{15}\rg");
        terminal.wait_for("no filter", |screen| !screen.contains("Esc clear"));
    }

    terminal.expect_screen("Nothing needs attention");
    terminal.send("q");
    assert!(
        terminal
            .finish()
            .expect_status(0)
            .stdout
            .contains("On hold: 44 dead letters")
    );
}

#[tokio::test]
async fn the_screen_follows_what_happens() {
    let db = TestDatabase::new(Era::C).await;
    let mut terminal = start_watch(&db);
    terminal.expect_screen("Backlog 0");
    db.insert(Row::outbox()).await;
    terminal.expect_screen("Backlog 1");
    terminal.expect_screen("New dead letters 0/min");
    terminal.send("q");

    terminal.finish().expect_status(0);
}

#[tokio::test]
async fn the_terminal_is_restored_on_every_exit() {
    let db = TestDatabase::new(Era::C).await;
    let mut terminal = start_watch(&db);
    terminal.expect_screen("waiting");
    terminal.send("\u{3}");
    assert_terminal_is_restored(&terminal.finish().expect_status(130));

    let terminal = start_watch(&db);
    terminal.expect_screen("waiting");
    terminal.signal(Signal::SIGTERM);

    let output = terminal.finish().expect_status(130);
    assert_terminal_is_restored(&output);
    let message_position = output.stdout.find("interrupted").unwrap();
    assert!(
        output.stdout.find(RESTORE_SEQUENCES[0]).unwrap() < message_position,
        "the message stays on the terminal"
    );
}

#[tokio::test]
async fn a_small_terminal_shows_the_selection() {
    let db = TestDatabase::new(Era::C).await;
    insert_blocked_stream(&db).await;

    let mut terminal = start_watch(&db);
    terminal.expect_screen(": parked");
    terminal.send("jj");
    terminal.resize(8, 60);

    terminal.wait_for("the selected row", |screen| {
        screen
            .lines()
            .any(|line| line.starts_with('>') && line.contains(": parked"))
            && screen.contains("q quit")
    });

    terminal.send("q");
    assert_terminal_is_restored(&terminal.finish().expect_status(0));
}

#[tokio::test]
async fn keys_work_while_the_database_is_slow() {
    let db = TestDatabase::new(Era::C).await;
    insert_blocked_stream(&db).await;
    let mut terminal =
        start_watch_with_reason(&db, &["--lock-timeout", "1h", "--statement-timeout", "1h"]);
    terminal.expect_screen(": parked");

    let mut other = db.connect().await;
    sqlx::raw_sql("BEGIN; LOCK TABLE wh_outbox")
        .execute(&mut other)
        .await
        .unwrap();

    let waiting = "EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND \
                   wait_event_type = 'Lock')";
    db.wait_until(&format!("SELECT {waiting}")).await;
    terminal.send("?");
    terminal.expect_screen("mark a row");
    terminal.send(" q");
    assert_terminal_is_restored(&terminal.finish().expect_status(0));

    db.wait_until(&format!("SELECT NOT {waiting}")).await;
}

#[tokio::test]
async fn a_server_that_goes_away_is_reported_on_the_screen() {
    let db = TestDatabase::on_private_server(Era::C).await;
    let mut terminal = start_watch(&db);

    terminal.expect_screen("waiting");
    db.cluster().stop();
    terminal.expect_screen("Refresh failed");
    terminal.send("q");
    assert_terminal_is_restored(&terminal.finish().expect_status(0));
}
