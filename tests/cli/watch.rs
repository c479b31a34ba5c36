//! `watch`: the live screen, restoring the terminal, and samples.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use uuid::Uuid;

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
const GIVEN_BACK: [&str; 2] = ["\u{1b}[?1049l", "\u{1b}[?25h"];

#[track_caller]
fn given_back(output: &Output) {
    assert!(output.stdout.contains("\u{1b}[?1049h"), "it was a screen: {output:?}");
    for sequence in GIVEN_BACK {
        assert!(output.stdout.contains(sequence), "{sequence:?} is missing: {output:?}");
    }
}

fn live(db: &TestDatabase) -> Terminal {
    Whizbang::new(db).args(["watch", "--every", "1s"]).spawn_on_terminal()
}

/// A blocked stream with its follower, and a dead letter.
async fn blocked(db: &TestDatabase) -> Uuid {
    let stream = Uuid::now_v7();
    db.insert(Row::live_instance()).await;
    db.insert(Row::outbox().stream(stream).at("-2h").parked()).await;
    db.insert(Row::outbox().stream(stream).at("-1h")).await;
    db.insert(DeadLetter::outbox().reason(5)).await;
    stream
}

async fn samples_show_totals_arrivals_and_departures(db: TestDatabase) {
    let stream = blocked(&db).await;
    let watch = Whizbang::new(&db).args(["watch", "-o", "ndjson", "--every", "4s", "--samples", "2"]).spawn();
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    for _ in 0..3 {
        db.insert(Row::outbox()).await;
    }
    db.hang_up();
    let output = watch.wait().expect_status(0);
    let samples: Vec<Value> = output.stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let [first, second] = samples.as_slice() else { panic!("{output:?}") };
    assert_eq!((&first["since"], &second["since"]), (&Value::Null, &first["at"]));
    let outbox = |sample: &Value, field: &str| sample["tables"][0][field].clone();
    assert_eq!((outbox(first, "waiting"), outbox(first, "parked")), (json!(1), json!(1)));
    assert_eq!((outbox(second, "waiting"), outbox(first, "stored")), (json!(4), Value::Null));
    // Server statistics lag, so they may include rows from before the first sample.
    assert!(outbox(second, "stored").as_i64().unwrap() >= 3, "{second}");
    assert_eq!(outbox(second, "taken"), json!(0));
    assert_eq!(first["reasons"], json!([{"failure_reason": "max-attempts-exceeded", "count": 1}]));
    assert_eq!((&first["blocked_streams"], &first["stalled_streams"]), (&json!(1), &json!(1)));
    let worst = &first["worst_streams"][0];
    assert_eq!((&worst["stream_id"], &worst["stalled"]), (&json!(stream), &json!(true)));
    assert_eq!((&first["instances_live"], &first["operations"]), (&json!(1), &json!([])));
}

#[tokio::test]
async fn without_a_terminal_watch_can_only_print_samples() {
    let mut screens = Screens::new();
    let db = TestDatabase::new(Era::C).await;
    let refused = Whizbang::new(&db).args(["watch"]).run().expect_status(2);
    assert_eq!(refused.stdout, "");
    screens.add(&refused);
    for args in [&["-o", "json"][..], &["-o", "ndjson", "--every", "1ms"], &["--all-schemas", "-o", "ndjson"]]
    {
        Whizbang::new(&db).args(["watch"]).args(args.iter().copied()).run().expect_status(2);
    }
    let dumb = Whizbang::new(&db).args(["watch", "--samples", "1", "-o", "csv"]).run().expect_status(0);
    assert!(dumb.stdout.starts_with("service,at,since,"), "{}", dumb.stdout);
}

#[tokio::test]
async fn the_screen_leads_to_the_commands_and_runs_none() {
    let db = TestDatabase::new(Era::C).await;
    let stream = blocked(&db).await;
    let before = db.checksum_wh_tables().await;
    let mut terminal = live(&db);
    terminal.expect("NEEDS ATTENTION");
    terminal.expect("1 stream is stuck");
    terminal.expect("max-attempts-exceeded");
    terminal.send("j");
    terminal.expect(&format!("> {stream}  stuck  2h"));
    terminal.expect("outbox: parked");
    terminal.send("\r");
    terminal.expect(&format!("stream {stream}"));
    terminal.expect("whizbang retry ");
    terminal.expect(&format!("whizbang stream blocked {stream}"));
    terminal.send("h");
    terminal.expect("DEAD LETTERS BY REASON");
    terminal.send("j\r");
    terminal.expect("whizbang replay --failure-reason max-attempts-exceeded --dry-run");
    terminal.send("q");
    let output = terminal.finish();
    assert_eq!(output.status, 0, "{output:?}");
    given_back(&output);
    assert_eq!(db.checksum_wh_tables().await, before);
}

#[tokio::test]
async fn the_screen_follows_what_happens() {
    let db = TestDatabase::new(Era::C).await;
    let mut terminal = live(&db);
    let waiting = |count: u8| format!("{:<12}  {count:>7}", "outbox");
    terminal.expect(&waiting(0));
    db.insert(Row::outbox()).await;
    terminal.expect(&waiting(1));
    terminal.expect("in and");
    terminal.send("q");
    assert_eq!(terminal.finish().status, 0);
}

#[tokio::test]
async fn the_terminal_is_restored_on_every_exit() {
    let db = TestDatabase::new(Era::C).await;
    let mut terminal = live(&db);
    terminal.expect("waiting");
    terminal.send("\u{3}");
    let output = terminal.finish();
    assert_eq!(output.status, 130, "{output:?}");
    given_back(&output);
    let mut terminal = live(&db);
    terminal.expect("waiting");
    terminal.signal(Signal::SIGTERM);
    let output = terminal.finish();
    assert_eq!(output.status, 130, "{output:?}");
    given_back(&output);
    let told = output.stdout.find("interrupted").unwrap();
    assert!(output.stdout.find(GIVEN_BACK[0]).unwrap() < told, "what is told after it stays on the terminal");
}

#[tokio::test]
async fn a_small_terminal_shows_what_is_chosen() {
    let db = TestDatabase::new(Era::C).await;
    let stream = blocked(&db).await;
    let mut terminal = live(&db);
    terminal.expect("STREAMS, ");
    terminal.send("j");
    terminal.resize(3, 20);
    terminal.expect(&format!("> {}…", &stream.to_string()[..17]));
    terminal.resize(1, 1);
    terminal.send("j");
    terminal.resize(24, 80);
    // The first redraw may come from the timer. By the second, the resize has been noticed.
    terminal.expect("DEAD LETTERS BY REASON");
    terminal.expect("DEAD LETTERS BY REASON");
    terminal.send("q");
    let output = terminal.finish();
    assert_eq!(output.status, 0, "{output:?}");
    given_back(&output);
}

#[tokio::test]
async fn a_server_that_goes_away_is_reported_on_the_screen() {
    let db = TestDatabase::on_private_server(Era::C).await;
    let mut terminal = live(&db);
    terminal.expect("waiting");
    db.cluster().stop();
    terminal.expect("refresh failed");
    terminal.send("q");
    let output = terminal.finish();
    assert_eq!(output.status, 0, "{output:?}");
    given_back(&output);
}
