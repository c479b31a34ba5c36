//! A terminal shows what a slow command waits for, and erases that before the result.

use sqlx::PgConnection;

use super::failures::hold_lock;
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const WAITING: &str = "waiting for the database to list the dead letters";
const COUNTING: &str = "verifying audit log";

/// A database with one dead letter, and the session that keeps others from reading it.
async fn locked_database() -> (TestDatabase, PgConnection) {
    let db = TestDatabase::new(Era::StandAlone).await;
    db.insert(DeadLetter::outbox()).await;
    let holder = hold_lock(&db, "LOCK TABLE wh_dead_letters").await;
    (db, holder)
}

#[suite::test]
async fn a_slow_read_says_what_it_waits_for_and_leaves_no_trace() {
    let (db, holder) = locked_database().await;
    let list = Whizbang::new(&db).args(["dlq", "list", "--lock-timeout", "60s"]);

    let terminal = list.spawn_on_terminal();
    terminal.expect_screen(WAITING);
    drop(holder);

    let screen = terminal.wait_for("the list", |screen| screen.contains("Next:"));
    assert!(!screen.contains(WAITING), "{screen}");
    terminal.finish().expect_status(0);
}

#[suite::test]
async fn an_interrupted_wait_is_erased_before_the_error() {
    let (db, _holder) = locked_database().await;
    let list = Whizbang::new(&db).args(["dlq", "list", "--lock-timeout", "60s"]);

    let mut terminal = list.spawn_on_terminal();
    terminal.expect_screen(WAITING);
    terminal.send("\u{3}");

    let screen = terminal.wait_for("the error", |screen| screen.contains("interrupted"));
    assert!(!screen.contains(WAITING), "{screen}");
    terminal.finish().expect_status(130);
}

#[suite::test]
async fn a_narrow_terminal_has_room_for_the_echo_of_ctrl_c() {
    let (db, _holder) = locked_database().await;
    let list = Whizbang::new(&db).args(["dlq", "list", "--lock-timeout", "60s"]);

    let terminal = list.spawn_on_terminal_with_size(10, 40);
    terminal.expect_screen("waiting for the database to l");

    let (row, column) = terminal.capture().cursor_position();
    assert!(row == 0 && column <= 37, "the cursor is at {row}, {column}");
}

#[suite::test]
async fn a_wait_is_shown_while_the_result_goes_to_a_file() {
    let (db, holder) = locked_database().await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let list = Whizbang::new(&db)
        .args(["dlq", "list", "-o", "json", "--lock-timeout", "60s"])
        .env("RESULT", file.path())
        .with_wrapper(["sh", "-c", r#""$0" "$@" >"$RESULT""#]);

    let terminal = list.spawn_on_terminal();
    terminal.expect_screen(WAITING);
    drop(holder);

    terminal.finish().expect_status(0);
    let saved = std::fs::read_to_string(file.path()).unwrap();
    assert!(serde_json::from_str::<serde_json::Value>(&saved).is_ok());
}

#[suite::test]
async fn a_pipeline_and_a_background_job_leave_the_terminal_alone() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let tables = "LOCK TABLE wh_dead_letters, whizbang_operator.operations";
    let _holder = hold_lock(&db, tables).await;

    let scripts = [
        r#""$0" "$@" | cat"#,
        r#"true | "$0" "$@""#,
        r#"set -m; "$0" "$@" & wait"#,
    ];
    let commands = [(["dlq", "list"], WAITING), (["audit", "verify"], COUNTING)];
    for script in scripts {
        for (args, progress) in commands {
            let command = Whizbang::new(&db)
                .args(args)
                .args(["--lock-timeout", "1s"])
                .with_wrapper(["sh", "-c", script]);

            let terminal = command.spawn_on_terminal();
            terminal.expect_screen("error:");
            assert!(!terminal.has_printed(progress), "{script} {args:?}");
        }
    }
}

#[suite::test]
async fn a_pipeline_shows_progress_once_its_input_has_ended() {
    let (db, _holder) = locked_database().await;
    let script = format!(r#"echo {} | "$0" "$@""#, uuid::Uuid::now_v7());
    let hold = Whizbang::new(&db)
        .args(["dlq", "hold", "-", "--dry-run", "--lock-timeout", "60s"])
        .with_wrapper(["sh", "-c", &script]);

    hold.spawn_on_terminal()
        .expect_screen("waiting for the database");
}

#[suite::test]
async fn a_step_of_a_runbook_shows_its_wait() {
    let (db, holder) = locked_database().await;
    let runbook = Whizbang::new(&db).args(["runbook", "steps.toml", "--lock-timeout", "60s"]);
    let steps = "[[step]]\nname = 'list'\nrun = ['dlq', 'list']\n";
    std::fs::write(runbook.home().join("steps.toml"), steps).unwrap();

    let terminal = runbook.spawn_on_terminal();
    terminal.expect_screen(WAITING);
    drop(holder);

    terminal.finish().expect_status(0);
}

#[suite::test]
async fn an_interrupted_count_is_erased_before_the_error() {
    let db = TestDatabase::new(Era::StandAlone).await;
    let _holder = hold_lock(&db, "LOCK TABLE whizbang_operator.operations").await;
    let verify = Whizbang::new(&db).args(["audit", "verify", "--lock-timeout", "60s"]);

    let mut terminal = verify.spawn_on_terminal();
    terminal.expect_screen(COUNTING);
    terminal.send("\u{3}");

    let screen = terminal.wait_for("the error", |screen| screen.contains("interrupted"));
    assert!(!screen.contains(COUNTING), "{screen}");
    terminal.finish().expect_status(130);
}

#[suite::test]
async fn a_pipe_is_not_told_about_a_wait() {
    let (db, _holder) = locked_database().await;
    let list = Whizbang::new(&db).args(["dlq", "list", "--lock-timeout", "1s"]);

    let timed_out = list.run();

    assert_ne!(timed_out.status, 0);
    assert!(!timed_out.stderr.contains(WAITING), "{timed_out:#?}");
}

#[suite::test]
async fn a_fleet_names_the_profiles_that_have_not_answered() {
    let (slow, holder) = locked_database().await;
    let quick = TestDatabase::new(Era::StandAlone).await;
    let config = format!(
        "[profile.quick]\nurl = '{}'\n[profile.slow]\nurl = '{}'\n\
         [fleet.shop]\nprofiles = ['quick', 'slow']\n",
        quick.operator_url(),
        slow.operator_url(),
    );
    let list = Whizbang::without_database().config(&config).args([
        "dlq",
        "list",
        "--fleet",
        "shop",
        "--lock-timeout",
        "60s",
    ]);

    let terminal = list.spawn_on_terminal();
    terminal.expect_screen("waiting for slow");
    drop(holder);

    terminal.finish().expect_status(0);
}
