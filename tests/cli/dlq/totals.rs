//! The states of dead letters, which are decided both in Rust and in SQL, and their totals.

use std::collections::BTreeSet;

use super::run;
use crate::on_every_era;
use crate::support::data::DeadLetter;
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::time;

on_every_era!(every_command_agrees_on_the_state_of_each_dead_letter);

/// Inserts a dead letter for every status and disposition, with and without retries left.
async fn insert_every_state(db: &TestDatabase) {
    // A transport exception gets three retries.
    let letter = || DeadLetter::outbox().reason(2);
    for status in [0, 1, 2, 3, 4, 9] {
        for disposition in 0..=3 {
            for retries_used in [2, 3] {
                let row = letter()
                    .status(status)
                    .column("operator_disposition", disposition)
                    .column("recovery_attempts", retries_used);
                db.insert(row).await;
            }
        }
    }

    db.insert(letter().column("recovered_at", time("-1m")))
        .await;
    db.insert(letter().column("source_table", "wh_archive"))
        .await;
    db.insert(letter().reason(1_000)).await;
}

async fn every_command_agrees_on_the_state_of_each_dead_letter(db: TestDatabase) {
    insert_every_state(&db).await;
    let run_line = |line: &str| run(&db, &Vec::from_iter(line.split(' '))).expect_status(0);
    let list = run_line("dlq list --limit 100");

    for (label, status) in [
        ("needs a decision", "needs-decision"),
        ("on hold", "held-by-operator"),
    ] {
        let labelled: BTreeSet<&str> = list
            .stdout
            .lines()
            .filter(|line| line.contains(label))
            .filter_map(|line| line.split(' ').next())
            .collect();
        let filtered = run_line(&format!("dlq list --status {status} -o ids")).stdout;

        assert!(!labelled.is_empty(), "{list:?}");
        assert_eq!(labelled, filtered.lines().collect(), "{label}");
    }

    // A whole list adds up its rows, and the others count in the database.
    let totals = list.stderr.lines().next().unwrap();
    assert!(totals.starts_with("51 dead letters: "), "{totals}");
    for line in ["dlq list --limit 1", "dlq histogram"] {
        assert_eq!(run_line(line).stderr.lines().next(), Some(totals), "{line}");
    }

    let count = run_line("dlq list --status needs-decision -o ids")
        .stdout
        .lines()
        .count();
    assert!(
        totals.contains(&format!(" {count} need a decision,")),
        "{totals}"
    );
    run_line("dlq groups").assert_stderr_contains(&format!("{count} dead letters need a decision"));
}

#[tokio::test]
#[ignore = "full suite"]
async fn a_page_of_a_large_table_has_no_totals() {
    let db = TestDatabase::new(Era::EPlus).await;
    for _ in 0..2 {
        db.insert(DeadLetter::outbox()).await;
    }
    let has_totals = || {
        let page = run(&db, &["dlq", "list", "--limit", "1"]).expect_status(0);
        page.stderr.starts_with("2 dead letters")
    };
    assert!(has_totals());

    db.execute("UPDATE pg_class SET reltuples = 1e6 WHERE relname = 'wh_dead_letters'")
        .await;
    assert!(!has_totals());
}
