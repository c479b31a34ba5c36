//! The state of a dead letter, for every combination of the columns that decide it.

use std::collections::{BTreeMap, BTreeSet};

use super::run;
use crate::support::command::Output;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

const GRID_SIZE: usize = 6 * 4 * 2 * 2 * 2 * 2 * 3;

async fn insert_grid(db: &TestDatabase) {
    let schema = db.era().dead_letter_schema();

    // A transport exception, reason 2, gets three retries.
    db.execute(&format!(
        "INSERT INTO {schema}.wh_dead_letters (
             dead_letter_id, source_id, message_type, envelope, failure_reason, error_text,
             attempts_when_dlq, generation, recovery_status, operator_disposition, source_table,
             recovery_attempts, recovered_at, last_recovery_at, operator_notes)
         SELECT gen_random_uuid(), gen_random_uuid(), 'T', '{{}}', 2, 'Failed.', 11, 'g', *
         FROM unnest(ARRAY[0, 1, 2, 3, 4, 9]) AS status,
              generate_series(0, 3) AS disposition,
              unnest(ARRAY['wh_inbox', 'wh_archive']) AS source_table,
              unnest(ARRAY[2, 3]) AS retries_used,
              unnest(ARRAY[NULL, now()]) AS recovered_at,
              unnest(ARRAY[NULL, now()]) AS last_recovery_at,
              unnest(ARRAY[NULL, 'dead-lettered again as ' || gen_random_uuid(),
                           'recovery did not complete']) AS notes"
    ))
    .await;
}

fn run_line(db: &TestDatabase, line: &str) -> Output {
    run(db, &Vec::from_iter(line.split(' ')))
}

fn select(db: &TestDatabase, status: &str) -> BTreeSet<String> {
    let line = format!("dlq list --status {status} --limit {GRID_SIZE} -o ids");
    let output = run_line(db, &line).expect_status(0);
    output.stdout.lines().map(str::to_owned).collect()
}

/// The ids of the list, by the value of `--status` for the word in their STATUS column.
fn group_by_status_column(list: &Output) -> BTreeMap<&'static str, BTreeSet<String>> {
    let words = [
        ("needs a decision", "needs-decision"),
        ("retry", "will-be-retried"),
        ("on hold", "on-hold"),
        ("requeued", "requeued"),
        ("replaced", "replaced"),
        ("given up", "given-up"),
    ];
    let ids_with = |word: &str| {
        let lines = list.stdout.lines().filter(|line| line.contains(word));
        lines
            .filter_map(|line| line.split(' ').next())
            .map(str::to_owned)
            .collect()
    };

    words.map(|(word, status)| (status, ids_with(word))).into()
}

#[suite::test(each_era(B, C, D, S, EPlus))]
async fn filters_counts_and_metrics_agree_with_the_status_column(db: TestDatabase) {
    insert_grid(&db).await;
    let list = run_line(&db, &format!("dlq list --limit {GRID_SIZE}")).expect_status(0);
    let shown = group_by_status_column(&list);
    assert_eq!(shown.values().map(BTreeSet::len).sum::<usize>(), GRID_SIZE);

    for (status, ids) in &shown {
        let mut expected = ids.clone();
        // This is also the name of a stored status, which a replaced dead letter can have.
        if *status == "given-up" {
            expected.extend(select(&db, "4"));
        }
        assert!(!ids.is_empty(), "{status}");
        assert_eq!(select(&db, status), expected, "{status}");
    }
    let closed = &(&shown["requeued"] | &shown["replaced"]) | &shown["given-up"];
    assert_eq!(select(&db, "closed"), closed);

    // A whole list adds up its rows, and the others count in the database.
    let count = |status| shown[status].len();
    let totals = format!(
        "{GRID_SIZE} dead letters: {} need a decision, {} will be retried, {} on hold, {} closed.",
        count("needs-decision"),
        count("will-be-retried"),
        count("on-hold"),
        closed.len(),
    );
    list.assert_stderr_contains(&totals);
    for line in ["dlq list --limit 1", "dlq histogram"] {
        run_line(&db, line).assert_stderr_contains(&totals);
    }
    run_line(&db, "report").assert_stdout_contains(&totals);

    let to_decide = format!("{} dead letters need a decision", count("needs-decision"));
    run_line(&db, "dlq groups").assert_stderr_contains(&to_decide);
    run_line(&db, "overview").assert_stdout_contains(&to_decide);

    let metrics = run_line(&db, "metrics").stdout;
    let metric = |name: &str, label: &str| -> usize {
        let mut lines = metrics.lines();
        let line = lines.find(|line| line.starts_with(name) && line.contains(label));
        line.unwrap().rsplit(' ').next().unwrap().parse().unwrap()
    };
    let open_count = metric("whizbang_check_value{", r#"check="dead-letters""#);
    assert_eq!(open_count, select(&db, "undecided").len());

    let stored = ["pending", "recovering", "held", "recovered", "given-up"];
    for (number, name) in stored.into_iter().enumerate() {
        let count = metric("whizbang_dead_letters{", &format!(r#"status="{name}""#));
        assert_eq!(count, select(&db, &number.to_string()).len(), "{name}");
    }
}

#[suite::test(each_era(B, C, D, S, EPlus))]
async fn the_released_status_values_keep_their_meaning(db: TestDatabase) {
    insert_grid(&db).await;
    let follows_message = db.era() >= Era::E;
    let letters = format!(
        "SELECT *, NOT recovered AND NOT queued AND status <> 4 AS open,
                status = 0 AND source_table = 'wh_inbox' AND recovery_attempts < 3 AS retried,
                status IN (2, 4) AND disposition >= 2 AND notes LIKE 'dead-lettered%' AS replaced,
                status = 2 AND disposition < 2 AND ran AS detached,
                status = 0 AND disposition = 0 AND ran AND {follows_message} AS swept
         FROM {}.wh_dead_letters,
              LATERAL (SELECT recovery_status AS status, operator_disposition AS disposition,
                              coalesce(operator_notes, '') AS notes) AS stored,
              LATERAL (SELECT recovered_at IS NOT NULL OR status = 3 AS recovered,
                              status = 1 AND {follows_message} AS queued,
                              last_recovery_at IS NOT NULL AND notes NOT LIKE 'recovery%' AS ran)
                  AS derived",
        db.era().dead_letter_schema()
    );

    for (status, condition) in [
        ("pending", "status = 0"),
        ("recovering", "status = 1"),
        ("held", "status = 2"),
        ("recovered", "status = 3"),
        ("4", "status = 4"),
        ("9", "status = 9"),
        ("undecided", "open AND disposition < 2"),
        (
            "needs-decision",
            "open AND disposition < 2 AND NOT retried AND NOT detached",
        ),
        ("will-be-retried", "open AND disposition < 2 AND retried"),
        ("held-by-operator", "open AND disposition = 2"),
        ("on-hold", "open AND disposition = 2 AND NOT replaced"),
        ("replaced", "replaced"),
        ("detached", "detached OR swept"),
        (
            "requeued",
            "NOT replaced AND (recovered OR queued OR detached)",
        ),
        (
            "closed",
            "NOT open OR disposition = 3 OR replaced OR detached",
        ),
        // The second part is a correction. The list has always called these "given up".
        (
            "given-up",
            "status = 4 OR open AND disposition = 3 AND NOT replaced",
        ),
    ] {
        let query = format!("SELECT array_agg(dead_letter_id::text) FROM ({letters}) AS d");
        let expected: Vec<String> = db.scalar(&format!("{query} WHERE {condition}")).await;
        assert_eq!(
            select(&db, status),
            BTreeSet::from_iter(expected),
            "{status}"
        );
    }
}
