//! The commands that a new user runs on an empty database, with no flags but the required ones.

use uuid::Uuid;

use super::{change, id, insert_failing, insert_plain, read, stand_alone_database};
use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::row::Row;
use crate::support::screens::Screens;

fn run_as_owner(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).by_owner().args(line.split(' ')).run()
}

#[suite::test]
async fn a_migration_says_that_the_services_tables_are_missing() {
    let db = TestDatabase::empty().await;
    let mut screens = Screens::new();
    for line in [
        "migrate status",
        "migrate run --dry-run",
        "migrate run --reason test --yes",
        "migrate status",
        "migrate run --stand-alone --reason test --yes",
        "migrate status",
    ] {
        screens.add(&run_as_owner(&db, line).expect_status(0));
    }
}

#[suite::test(quick)]
async fn a_row_that_was_typed_by_hand_is_promoted_and_replayed() {
    let db = stand_alone_database().await;
    let message = insert_failing(&db, 1, 1).await;
    insert_plain(&db, 2, 1).await;

    let mut screens = Screens::new();
    let mut add = |output: Output| screens.add(&output.expect_status(0));
    add(read(&db, "poison list"));
    add(read(&db, "poison histogram"));
    add(read(&db, "stream blocked"));
    add(read(&db, &format!("stream blocked {message}")));
    add(change(&db, &format!("park {message}")));
    add(change(&db, &format!("promote {message}")));
    add(read(&db, "dlq list"));
    add(read(&db, "check dead-letters"));
    add(change(&db, &format!("replay {message}")));

    let actions = read(&db, "audit list -o csv --columns action").expect_status(0);
    let actions = Vec::from_iter(actions.stdout.lines().skip(1));
    assert_eq!(actions, ["replay", "promote", "park", "migrate"]);

    let queued: Vec<Uuid> = db
        .scalar("SELECT array_agg(message_id ORDER BY created_at) FROM wh_outbox")
        .await;
    assert_eq!(queued, [message, id(2)]);
}

#[suite::test]
async fn a_prompt_needs_no_flags_and_no_screen_says_to_read_a_missing_error() {
    let db = stand_alone_database().await;
    let message = insert_plain(&db, 1, 1).await;
    insert_plain(&db, 2, 1).await;
    db.execute("UPDATE wh_outbox SET failure_reason = 0").await;

    for verb in ["park", "promote", "replay"] {
        let command = Whizbang::new(&db).args([verb, &message.to_string()]);
        let mut terminal = command.spawn_on_terminal();
        terminal.expect("Reason");
        terminal.send_line("test");
        terminal.expect("[y/N]");
        terminal.send_line("y");

        let changed = terminal.finish().expect_status(0);
        let explained = read(&db, &format!("stream blocked {message}")).expect_status(0);
        for output in [changed, explained] {
            assert!(!output.stdout.contains("Read the error"), "{output:#?}");
        }
    }
}

#[suite::test]
async fn an_empty_histogram_mentions_candidates_that_are_not_marked_as_failed() {
    let db = stand_alone_database().await;
    insert_plain(&db, 1, 1).await;

    let mut screens = Screens::new();
    screens.add(&read(&db, "poison histogram").expect_status(0));
    db.execute("UPDATE wh_outbox SET attempts = 12, error = 'Network timeout'")
        .await;
    screens.add(&read(&db, "poison histogram").expect_status(0));
}

#[suite::test]
async fn tables_that_were_created_by_hand_get_one_error() {
    let db = TestDatabase::empty().await;
    db.execute(
        "CREATE TABLE public.wh_outbox (message_id uuid PRIMARY KEY, attempts int, error text);
         CREATE TABLE public.wh_dead_letters (id uuid PRIMARY KEY, error_text text)",
    )
    .await;

    let mut screens = Screens::new();
    let overview = run_as_owner(&db, "overview").expect_status(7);
    screens.add(&overview);
    for line in ["dlq list", "poison list", "replay --all --dry-run"] {
        let output = run_as_owner(&db, line).expect_status(7);
        assert_eq!(output.stderr, overview.stderr);
    }

    let doctor = run_as_owner(&db, "doctor -o json").json();
    let findings = doctor["data"].as_array().unwrap().iter();
    let problems = Vec::from_iter(findings.filter(|finding| finding["status"] == "problem"));
    assert_eq!(problems.len(), 1, "{doctor}");
    assert!(problems[0].to_string().contains("--stand-alone"));
}

#[suite::test]
async fn a_refused_installation_shows_only_its_reason() {
    let db = TestDatabase::empty().await;
    db.execute("CREATE TABLE public.wh_dead_letters (id uuid PRIMARY KEY)")
        .await;

    let install = Whizbang::new(&db).by_owner();
    let install = install.args(["migrate", "run", "--stand-alone"]);
    let refused = install.run_on_terminal().expect_status(6);

    assert!(refused.stdout.lines().count() < 10, "{}", refused.stdout);
    Screens::new().add(&refused);
}

#[suite::test(any_era)]
async fn nobody_is_asked_about_a_run_that_cannot_change_anything(db: TestDatabase) {
    let run = |args: &[&str]| Whizbang::new(&db).by_owner().args(args).run_on_terminal();
    let row = db.insert(Row::outbox()).await.to_string();

    let up_to_date = run(&["migrate", "run"]).expect_status(0);
    db.execute("DROP SCHEMA whizbang_operator CASCADE").await;
    let without_audit_log = run(&["park", &row]).expect_status(7);

    for output in [up_to_date, without_audit_log] {
        assert!(!output.stdout.contains("Reason:"), "{}", output.stdout);
    }
}
