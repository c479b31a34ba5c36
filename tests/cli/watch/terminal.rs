//! The screen and its terminal: restoring it, resizing it, and staying usable when the database is
//! not.

use nix::sys::signal::Signal;

use super::{insert_blocked_stream, open_screen};
use crate::support::command::Output;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

/// Escape sequences that leave the alternate screen, show the cursor and stop marking pasted text.
const RESTORE_SEQUENCES: [&str; 3] = ["\u{1b}[?1049l", "\u{1b}[?25h", "\u{1b}[?2004l"];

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

#[suite::test(era(V0_1024))]
async fn the_screen_follows_what_happens(db: TestDatabase) {
    let screen = open_screen(&db, &[]);
    screen.resize(40, 120);
    screen.expect_screen("Backlog: 0");

    db.insert(Row::outbox()).await;
    screen.expect_screen("Backlog: 1");
    screen.expect_screen("New dead letters: 0 a minute");
    assert_terminal_is_restored(&screen.quit());
}

#[suite::test(era(V0_1024))]
async fn the_terminal_is_restored_on_every_exit(db: TestDatabase) {
    insert_blocked_stream(&db).await;
    let mut screen = open_screen(&db, &[]);
    screen.send("\u{3}");
    assert_terminal_is_restored(&screen.finish().expect_status(130));

    // The command that waits for its answer must end too, without making its change.
    let mut screen = open_screen(&db, &[]);
    screen.select_problem("Stuck streams");
    screen.use_offer("d promote");
    screen.expect_screen("Enter confirm");
    screen.signal(Signal::SIGTERM);

    let output = screen.finish().expect_status(130);
    assert_terminal_is_restored(&output);
    let message_position = output.stdout.find("interrupted").unwrap();
    assert!(
        output.stdout.find(RESTORE_SEQUENCES[0]).unwrap() < message_position,
        "the message stays on the terminal"
    );
    assert_eq!(db.scalar::<i64>("SELECT count(*) FROM wh_outbox").await, 2);
}

#[suite::test(era(V0_1024))]
async fn a_signal_does_not_hide_what_was_changed(db: TestDatabase) {
    insert_blocked_stream(&db).await;
    let mut screen = open_screen(&db, &[]);
    screen.select_problem("Stuck streams");
    screen.use_offer("d promote");
    screen.include_stop();
    screen.confirm("INC-1");
    screen.expect_screen("Moved message");
    screen.signal(Signal::SIGTERM);

    let output = screen.finish().expect_status(130);
    let (_, summary) = output.stdout.rsplit_once(RESTORE_SEQUENCES[0]).unwrap();
    assert!(summary.contains("whizbang audit show"), "{summary}");
}

#[suite::test(quick, era(V0_1024))]
async fn pasted_text_is_not_taken_for_keys(db: TestDatabase) {
    insert_blocked_stream(&db).await;
    let mut screen = open_screen(&db, &[]);
    screen.select_problem("Stuck streams");
    screen.expect_screen("d promote");

    screen.press("\u{1b}[200~d\rq\u{1b}[201~", "Pasted text is ignored");
    screen.press("dead\rq", "like pasted text");
    screen.press("y", "Asked the terminal to copy");
    assert!(screen.quit().stdout.contains("\u{1b}]52;c;"));
}

#[suite::test(era(V0_1024))]
async fn keys_work_while_the_database_is_slow(db: TestDatabase) {
    insert_blocked_stream(&db).await;
    let mut screen = open_screen(&db, &["--lock-timeout", "1h", "--statement-timeout", "1h"]);
    screen.select_problem("Stuck streams");
    screen.expect_screen("d promote");

    let mut other = db.connect().await;
    sqlx::raw_sql("BEGIN; LOCK TABLE wh_outbox")
        .execute(&mut other)
        .await
        .unwrap();
    let waiting_count = "(SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() \
                         AND wait_event_type = 'Lock')";
    db.wait_until(&format!("SELECT {waiting_count} = 1")).await;

    // A preview that hangs can be cancelled, and stops on the server too.
    screen.press("d", "Esc cancel");
    db.wait_until(&format!("SELECT {waiting_count} = 2")).await;
    screen.press("\u{1b}", "q quit");
    db.wait_until(&format!("SELECT {waiting_count} = 1")).await;

    assert_terminal_is_restored(&screen.quit());
    db.wait_until(&format!("SELECT {waiting_count} = 0")).await;
}

#[suite::test]
async fn a_server_that_goes_away_is_reported_on_the_screen() {
    let db = TestDatabase::on_private_server(Era::V0_1024).await;
    let screen = open_screen(&db, &[]);

    db.cluster().stop();
    screen.expect_screen("Refresh failed");
    assert_terminal_is_restored(&screen.quit());
}
