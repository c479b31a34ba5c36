//! The same thing has the same number and the same word in every command.

use uuid::Uuid;

use crate::support::command::Whizbang;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;
use crate::support::screens::Screens;

const CONFIG: &str = "
[[invariant]]
name = 'charged-once'
query = 'SELECT 1 AS key WHERE false'
";

/// A service with dead letters in each state, and with messages in and outside the backlog.
async fn troubled_service() -> TestDatabase {
    let db = TestDatabase::new(Era::StandAlone).await;
    let instance = db.insert(Row::live_instance()).await;

    // The service retries a throttled message, but not an unreadable one.
    for reason in [8, 3, 3] {
        db.insert(DeadLetter::outbox().reason(reason)).await;
    }
    db.insert(DeadLetter::outbox().given_up_by_operator()).await;

    let stream = Uuid::now_v7();
    for row in [
        Row::outbox().stream(stream).at("-3h").parked(),
        Row::outbox().stream(stream).at("-150m"),
        Row::inbox().failed("boom").scheduled_in("5m"),
        Row::inbox().leased_by(instance, "5m"),
    ] {
        db.insert(row).await;
    }
    db
}

#[suite::test]
async fn dead_letters_and_the_backlog_have_one_number_each() {
    let db = troubled_service().await;
    let totals = "4 dead letters: 2 need a decision, 1 will be retried, 1 closed.";
    let to_decide = "2 dead letters need a decision";

    for (line, phrases) in [
        ("dlq list --status open,closed", &[totals][..]),
        ("overview", &[to_decide, "The backlog is 3 messages"]),
        ("watch --samples 1 -o json", &[to_decide]),
        (
            "report --within 1m",
            &[to_decide, totals, "Backlog now 3 (4 unprocessed"],
        ),
        (
            "check",
            &[
                "3 open dead letters, of which 2 need a decision",
                "3 messages are in the backlog",
            ],
        ),
    ] {
        let output = Whizbang::new(&db).args(line.split(' ')).run();
        let printed = format!("{} {}", output.stdout, output.stderr);
        let words = Vec::from_iter(printed.split_whitespace()).join(" ");

        for phrase in phrases {
            assert!(
                words.contains(phrase),
                "{line} lacks `{phrase}`:\n{printed}"
            );
        }
    }
}

#[suite::test]
async fn the_worst_comes_first_and_unchecked_invariants_are_visible() {
    let mut screens = Screens::new();
    let db = troubled_service().await;
    let run = |command: &str| {
        // The program owns the configuration file, so it has to outlive the command.
        let program = Whizbang::new(&db)
            .config(CONFIG)
            .env("NO_COLOR", "1")
            .args([command]);
        let terminal = program.spawn_on_terminal_with_size(40, 80);
        terminal.finish()
    };

    screens.add(&run("overview").expect_status(0));

    // The performance data in the status line has the ages in seconds.
    let check = run("check").expect_status(2);
    let (_, checks) = check.stdout.split_once("\n\n").expect(&check.stdout);
    screens.add_part(&check, "below the status line", checks);
}
