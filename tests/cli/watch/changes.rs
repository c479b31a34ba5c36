//! What the screen's keys do to the database.

use super::{insert_blocked_stream, open_screen};
use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::triage::TriageScreen;

const PARKED_COUNT_SQL: &str = "SELECT count(*) FROM wh_outbox WHERE scheduled_for = 'infinity'";
const OPERATION_COUNT_SQL: &str = "SELECT count(*) FROM whizbang_operator.operations";

#[suite::test(any_era)]
async fn browsing_changes_and_records_nothing(db: TestDatabase) {
    insert_blocked_stream(&db).await;
    db.insert(DeadLetter::outbox().needs_decision()).await;
    let before = db.checksum_wh_tables().await;

    let mut screen = open_screen(&db, &[]);
    screen.select_problem("Stuck streams");
    screen.expect_screen("1 message has waited");
    screen.press("l", "Enter stream");
    screen.press("l", "blocked");
    screen.press("h", "Enter stream");

    screen.select_problem("Dead letters");
    screen.press("l", "p hold");
    screen.press("l", "It needs a decision");
    screen.expect_screen("p hold");
    screen.quit();

    assert_eq!(db.checksum_wh_tables().await, before);
    assert_eq!(db.scalar::<i64>(OPERATION_COUNT_SQL).await, 0);
}

#[suite::test(quick)]
async fn a_key_runs_the_command_in_a_dialog_and_can_be_undone() {
    let db = TestDatabase::new(Era::StandAlone).await;
    insert_blocked_stream(&db).await;
    let mut screen = open_screen(&db, &["--actor", "ada"]);
    screen.select_problem("Stuck streams");

    screen.use_offer("d promote");
    screen.expect_screen("Enter confirm");
    screen.press("\u{3}", "q quit");
    assert_eq!(db.scalar::<i64>(OPERATION_COUNT_SQL).await, 0);

    screen.use_offer("d promote");
    screen.include_stop();
    screen.confirm("INC-1");
    screen.expect_number("Stuck streams", None);
    assert_eq!(db.scalar::<i64>(PARKED_COUNT_SQL).await, 0);
    let recorded_sql = "SELECT actor || ' ' || reason FROM whizbang_operator.operations";
    assert_eq!(db.scalar::<String>(recorded_sql).await, "ada INC-1");

    // Nothing shows whether its followers have run, but it returns parked.
    db.execute("UPDATE wh_outbox SET attempts = 1").await;
    screen.select_problem("Your changes");
    screen.use_offer("u undo");
    screen.confirm("a mistake");
    screen.expect_number("Stuck streams", Some(1));
    screen.expect_screen("(undone)");
    assert_eq!(db.scalar::<i64>(PARKED_COUNT_SQL).await, 1);

    let output = screen.quit();
    let (_, summary) = output.stdout.rsplit_once("\u{1b}[?1049l").unwrap();
    assert_eq!(
        summary.matches("whizbang audit show").count(),
        2,
        "{summary}"
    );
}

#[suite::test(era(V0_1024))]
async fn a_key_that_its_command_would_refuse_is_not_offered(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    db.insert(DeadLetter::outbox().given_up()).await;
    let failing = Row::inbox().failed("System.FormatException: not a number");
    db.insert(failing.attempts(14)).await;

    let mut screen = open_screen(&db, &[]);
    screen.select_problem("Failing messages");
    let text = screen.wait_for("the keys", |text| text.contains("d promote  "));
    assert!(text.contains("│ FormatException: not a number"), "{text}");
    assert!(!text.contains("r retry"), "{text}");

    screen.press("r", "--reset-attempts");
    screen.quit();
    assert_eq!(db.scalar::<i64>(OPERATION_COUNT_SQL).await, 0);
}

#[suite::test(era(V0_1024))]
async fn in_production_the_dialog_has_the_same_guards_as_the_prompt(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let id = db.insert(DeadLetter::outbox().needs_decision()).await;
    let config = format!(
        "[profile.live]\nurl = \"{}\"\nenvironment = \"production\"",
        db.operator_url()
    );
    let program = Whizbang::without_database()
        .config(&config)
        .args(["--profile", "live"]);

    let mut screen = TriageScreen::open(program);
    screen.select_problem("Dead letters");
    screen.use_offer("r replay");
    let dialog = screen.wait_for("the form", |text| text.contains("Enter confirm"));
    assert_eq!(dialog.matches("PRODUCTION").count(), 2, "{dialog}");

    screen.press("\u{1b}[C", "--allow-unknown-order");
    screen.press("INC-1", "Reason    INC-1");
    screen.press("\t\r", "The name of the database is");
    screen.press(db.name(), &format!("Database  {}", db.name()));
    screen.press("\r", "Replayed");
    screen.quit();

    let audit = Whizbang::new(&db).args(["audit", "show", &id.to_string(), "-o", "json"]);
    audit.run().assert_stdout_contains("granted_at_prompt");
}

#[suite::test(era(V0_1024))]
async fn a_typed_command_prints_into_a_dialog_unless_the_screen_is_read_only(db: TestDatabase) {
    insert_blocked_stream(&db).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "precious").unwrap();

    let program = Whizbang::new(&db).args(["watch", "--read-only"]);
    let mut terminal = program.spawn_on_terminal_with_size(24, 80);
    terminal.expect_screen("read-only");
    let mut type_command = |line: &str, result: &str| {
        terminal.send(&format!(":\u{15}{line}"));
        terminal.expect_screen(line.rsplit(' ').next().unwrap());
        terminal.send("\r");
        terminal.expect_screen(result);
        terminal.send("\u{3}");
        terminal.expect_screen("q quit");
    };

    type_command("dlq list --limit=7", "1 dead letter");
    let export = format!("dlq export --to {} --force", file.path().display());
    type_command(&export, "This screen is read-only");
    terminal.send("q");

    terminal.finish().expect_status(0);
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "precious");
}

#[suite::test(era(V0_1024))]
async fn a_dead_letter_on_hold_shows_why_before_any_key_is_pressed(db: TestDatabase) {
    db.insert(Row::live_instance()).await;
    let id = db.insert(DeadLetter::outbox().needs_decision()).await;
    let id = id.to_string();
    let hold = Whizbang::new(&db).args(["dlq", "hold", &id, "--reason", "INC-7", "--yes"]);
    hold.run().expect_status(0);

    let mut screen = open_screen(&db, &[]);
    screen.select_problem("On hold");
    screen.expect_screen("INC-7");
    screen.quit();
}
