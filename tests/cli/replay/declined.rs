//! The service would retry some dead letters that a change leaves out because of their order.

use uuid::Uuid;

use crate::support::command::{Output, Whizbang};
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;

/// Inserts a dead letter that stays in order, one of unknown order that waits for a decision, and
/// `count` of unknown order that the service will retry.
async fn insert_outage(db: &TestDatabase, count: usize) -> Vec<Uuid> {
    let mut letters = vec![DeadLetter::outbox_without_stream()];
    letters.push(DeadLetter::outbox().needs_decision());
    letters.extend((0..count).map(|_| DeadLetter::outbox()));

    let mut ids = Vec::new();
    for letter in letters {
        ids.push(db.insert(letter).await);
    }
    ids
}

fn command(db: &TestDatabase, line: &str) -> Whizbang {
    let program = Whizbang::new(db).env("NO_COLOR", "1");
    program.args(line.split(' ')).args(["--reason", "r"])
}

fn choose_those_in_order(db: &TestDatabase, line: &str, hold_answer: &str) -> Output {
    let mut terminal = command(db, line).spawn_on_terminal_with_size(60, 100);
    terminal.expect("[n]one?");
    terminal.send_line("o");
    terminal.expect("Hold the 2 ");
    terminal.send_line(hold_answer);
    terminal.finish()
}

async fn count_held(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_dead_letters WHERE operator_disposition = 2")
        .await
}

async fn count_requeued(db: &TestDatabase) -> i64 {
    db.scalar("SELECT count(*) FROM wh_outbox").await
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn the_prompt_holds_them_and_an_undo_offers_to_release_them(db: TestDatabase) {
    let ids = Vec::from_iter(insert_outage(&db, 2).await.iter().map(Uuid::to_string));

    let by_ids = format!("{} --expect 4", ids.join(" "));
    for selection in ["--all", "--all --chunk 1", &by_ids] {
        choose_those_in_order(&db, &format!("replay {selection}"), "").expect_status(3);
        assert_eq!((count_requeued(&db).await, count_held(&db).await), (1, 2));

        let undo = command(&db, "undo --yes -o json").run().expect_status(0);
        assert_eq!(undo.json()["summary"]["done"], 1);
        assert_eq!((count_requeued(&db).await, count_held(&db).await), (0, 2));

        let (_, suggested) = undo.stderr.split_once("`whizbang undo ").unwrap();
        let hold = suggested.split([' ', '`']).next().unwrap();
        let release = command(&db, &format!("undo {hold} --allow-unknown-order --yes"));
        release.run().expect_status(0);
        assert_eq!(count_held(&db).await, 0);
    }

    let mut terminal = command(&db, "replay --all").spawn_on_terminal_with_size(60, 100);
    terminal.expect("[n]one?");
    terminal.send_line("n");
    terminal.expect("dlq hold");
    terminal.finish().expect_status(5);

    let declined = choose_those_in_order(&db, "replay --all", "n").expect_status(3);
    declined.assert_stdout_contains("will retry 2 of the skipped");
    assert_eq!((count_requeued(&db).await, count_held(&db).await), (1, 0));
}

#[suite::test(any_era)]
async fn an_undo_that_comes_too_late_keeps_the_hold(db: TestDatabase) {
    insert_outage(&db, 2).await;
    choose_those_in_order(&db, "replay --all", "y").expect_status(3);
    db.execute("DELETE FROM wh_outbox").await;

    let undo = command(&db, "undo --yes").run().expect_status(6);

    undo.assert_stderr_contains("stay on hold.");
    assert_eq!(count_held(&db).await, 2);
}

#[suite::test(any_era)]
async fn a_script_and_a_dry_run_get_the_command_that_holds_them(db: TestDatabase) {
    let mut held_count = 0;
    for count in [2, 21] {
        insert_outage(&db, count).await;
        let warning = |line: &str| {
            let stderr = command(&db, line).run().stderr;
            let mut lines = stderr.lines();
            let warning = lines.find(|line| line.starts_with("warning: the service will retry"));
            warning.expect(&stderr).to_owned()
        };
        let previewed = warning("replay --all --dry-run");
        assert_eq!(warning("replay --all --yes"), previewed);

        let suggested = previewed.split('`').nth(1).unwrap();
        let (_, arguments) = suggested.split_once(" dlq hold ").unwrap();
        let (selection, _) = arguments.split_once(" --reason").unwrap_or((arguments, ""));
        let hold = command(&db, &format!("dlq hold {selection} --yes"));
        hold.run().expect_status(0);

        held_count += i64::try_from(count).unwrap();
        assert_eq!(count_held(&db).await, held_count);
    }

    let nothing_to_hold = command(&db, "replay --all --yes").run();
    assert!(!nothing_to_hold.stderr.contains("will retry"));
}

#[suite::test(any_era(V0_4521, V0_8901))]
async fn a_handover_asks_about_order_at_a_prompt_and_skips_in_a_script(db: TestDatabase) {
    db.insert(DeadLetter::outbox_without_stream().needs_decision())
        .await;
    db.insert(DeadLetter::outbox().needs_decision()).await;
    let handed_over = "SELECT count(*) FROM wh_dead_letters WHERE recovery_status = 0";

    for verb in ["dlq retry-by-service --all", "dlq unhold --all --chunk 1"] {
        for (answer, status, count) in [("n", 5, 0), ("o", 3, 1), ("a", 0, 2)] {
            db.execute("UPDATE wh_dead_letters SET recovery_status = 2, operator_disposition = 0")
                .await;
            let mut terminal = command(&db, verb).spawn_on_terminal_with_size(60, 100);
            terminal.expect("Continue with [a]ll 2, [o]nly the 1 in order, or [n]one?");
            terminal.send_line(answer);

            terminal.finish().expect_status(status);
            assert_eq!(db.scalar::<i64>(handed_over).await, count, "{verb}");
        }
    }

    db.execute("UPDATE wh_dead_letters SET recovery_status = 2, operator_disposition = 0")
        .await;
    let script = command(&db, "dlq retry-by-service --all --yes").run();
    let script = script.expect_status(3);
    script.assert_stdout_contains("--allow-unknown-order");
    assert_eq!(db.scalar::<i64>(handed_over).await, 1);
}
