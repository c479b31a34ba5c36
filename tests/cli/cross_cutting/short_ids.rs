//! Short ids, and the prompts of a change that uses them.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const FIRST: &str = "0198c9a4-0000-7000-8000-0000aaaa1111";

const SECOND: &str = "0198c9a4-0000-7000-8000-0000bbbb2222";

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

fn list_ids(db: &TestDatabase, line: &str) -> Vec<String> {
    run(db, &format!("{line} -o ids"))
        .expect_status(0)
        .stdout
        .lines()
        .map(str::to_owned)
        .collect()
}

async fn two_dead_letters() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    for id in [FIRST, SECOND] {
        db.insert(DeadLetter::outbox().id(id.parse().unwrap()))
            .await;
    }
    db
}

async fn fetch_held_ids(db: &TestDatabase) -> Vec<Uuid> {
    db.scalar(
        "SELECT ARRAY(SELECT dead_letter_id FROM wh_dead_letters WHERE operator_disposition = 2)",
    )
    .await
}

#[suite::test(quick)]
async fn a_read_only_command_takes_either_end_of_an_id() {
    let db = two_dead_letters().await;
    assert_eq!(list_ids(&db, "dlq show aaaa1111"), [FIRST]);
    assert_eq!(
        list_ids(&db, "dlq show 0198C9A4-0000-7000-8000-0000b"),
        [SECOND]
    );

    run(&db, "dlq diff aaaa1111 bbbb2222").expect_status(0);
    let ambiguous = run(&db, "dlq show 0198c9a4").expect_status(2);
    assert!(
        ambiguous.stderr.contains(FIRST) && ambiguous.stderr.contains(SECOND),
        "{}",
        ambiguous.stderr
    );

    for unknown in [
        "dlq show aaa1111",
        "dlq show cccc3333",
        "operation show aaaa1111",
    ] {
        run(&db, unknown).expect_status(2);
    }
}

#[suite::test]
async fn only_id_arguments_are_expanded() {
    let db = two_dead_letters().await;
    let stream: Uuid = "0198c9a4-0000-7000-8000-0000dddd4444".parse().unwrap();
    let letter = db
        .insert(DeadLetter::outbox().stream(stream).error("code aaaa1111"))
        .await
        .to_string();

    assert_eq!(
        list_ids(&db, "dlq list --stream=dddd4444"),
        [letter.as_str()]
    );
    assert_eq!(
        list_ids(&db, "dlq list --error-contains aaaa1111"),
        [letter.as_str()]
    );
}

#[suite::test(quick)]
async fn an_unattended_change_needs_whole_ids() {
    let db = two_dead_letters().await;
    run(&db, "dlq hold aaaa1111 --dry-run").expect_status(0);
    run(&db, "dlq hold aaaa1111 --reason r --yes").expect_status(2);
    Whizbang::new(&db)
        .args(["dlq", "show", "-"])
        .stdin("aaaa1111\n")
        .run()
        .expect_status(2);

    let with_yes = Whizbang::new(&db).args("dlq hold aaaa1111 --reason r --yes".split(' '));
    with_yes.spawn_on_terminal().finish().expect_status(2);
    assert!(fetch_held_ids(&db).await.is_empty());
}

#[suite::test]
async fn a_search_that_times_out_asks_for_the_whole_id() {
    let db = two_dead_letters().await;
    run(&db, "dlq list").expect_status(0);
    let mut other = db.connect().await;
    sqlx::raw_sql("BEGIN; LOCK TABLE wh_perspective_events")
        .execute(&mut other)
        .await
        .unwrap();

    run(&db, "message show aaaa1111 --lock-timeout 1m").expect_status(10);

    // A command about dead letters doesn't search the queues once it has a match.
    run(&db, "dlq show aaaa1111 --columns status").expect_status(0);
}

#[suite::test]
async fn a_terminal_shows_what_a_short_id_stands_for_before_it_asks() {
    let db = two_dead_letters().await;
    let mut terminal = Whizbang::new(&db)
        .args(["dlq", "hold", "aaaa1111"])
        .spawn_on_terminal();
    terminal.expect("OrderPlaced aaaa1111");
    terminal.expect("Reason");
    terminal.send_line("waiting for the fix");
    terminal.expect("[y/N]");
    terminal.send_line("y");

    let output = terminal.finish().expect_status(0);
    assert!(
        output.stdout.contains("whizbang undo") && !output.stdout.contains("--reason"),
        "{}",
        output.stdout
    );
    assert_eq!(fetch_held_ids(&db).await, [FIRST.parse::<Uuid>().unwrap()]);

    let reason: String = db
        .scalar("SELECT reason FROM whizbang_operator.operations")
        .await;
    assert_eq!(reason, "waiting for the fix");
}

#[suite::test]
async fn an_empty_reason_changes_nothing() {
    let db = two_dead_letters().await;
    run(&db, &format!("dlq hold {FIRST} --yes")).expect_status(2);
    let mut terminal = Whizbang::new(&db)
        .args(["dlq", "hold", FIRST])
        .spawn_on_terminal();
    terminal.expect("Reason");
    terminal.send_line("");
    terminal.expect("required");
    terminal.send_line("waiting for the fix");
    terminal.expect("Continue?");
    terminal.send_line("n");

    terminal.finish().expect_status(5);

    assert!(fetch_held_ids(&db).await.is_empty());
}

#[suite::test]
fn a_short_id_is_not_blamed_for_the_rest_of_the_line() {
    let run = |line: &str| Whizbang::without_database().args(line.split(' ')).run();

    let help = run("stream blocked aaaa1111 --help").expect_status(0);
    assert_eq!(help.stdout, run("stream blocked --help").stdout);

    let mistake = run("undo aaaa1111 --reason").expect_status(2);
    assert_eq!(mistake.stderr, run("undo --reason").stderr);
}
