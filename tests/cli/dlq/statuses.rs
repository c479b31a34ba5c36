//! The status of a dead letter, for every combination of the columns that decide it.

use std::collections::{BTreeMap, BTreeSet};

use super::{data_rows, run};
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
    let output = run_line(db, &format!("dlq list --status {status} -o ids")).expect_status(0);
    output.stdout.lines().map(str::to_owned).collect()
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn filters_counts_and_metrics_agree_with_the_status_field(db: TestDatabase) {
    insert_grid(&db).await;
    let all = "--status open,closed";
    let json = run_line(&db, &format!("dlq list {all} --limit {GRID_SIZE} -o json"));
    let rows = data_rows(&json);
    assert_eq!(rows.len(), GRID_SIZE);

    let mut shown: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for row in &rows {
        let ids = shown.entry(row["status"].as_str().unwrap()).or_default();
        ids.insert(row["dead_letter_id"].as_str().unwrap().to_owned());
    }
    assert_eq!(shown.len(), 5, "the grid has no promotions");

    let list = run_line(&db, &format!("dlq list {all} --limit {GRID_SIZE}"));
    let histogram = data_rows(&run_line(
        &db,
        &format!("dlq histogram {all} --by status -o json"),
    ));
    let overview = data_rows(&run_line(&db, "overview -o json")).remove(0);
    for (status, ids) in &shown {
        assert_eq!(&select(&db, status), ids, "{status}");
        assert_eq!(list.stdout.matches(status).count(), ids.len(), "{status}");

        let bar = histogram.iter().find(|bar| bar["group"] == *status);
        assert_eq!(bar.unwrap()["count"], ids.len(), "{status}");
        let mut totals = overview["dead_letters"].as_array().unwrap().iter();
        let total = totals.find(|total| total["status"] == *status);
        assert_eq!(total.unwrap()["count"], ids.len(), "{status}");
    }
    let closed = &shown["requeued"] | &shown["given-up"];
    assert_eq!(select(&db, "closed"), closed);
    let undecided = &shown["needs-decision"] | &shown["will-be-retried"];
    assert_eq!(select(&db, "undecided"), undecided);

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
    run_line(&db, &format!("dlq list --limit 1 {all}")).assert_stderr_contains(&totals);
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
    for name in stored {
        let count = metric("whizbang_dead_letters{", &format!(r#"status="{name}""#));
        let listed = rows.iter().filter(|row| row["recovery_status"] == name);
        assert_eq!(count, listed.count(), "{name}");
    }
}

#[suite::test(each_era(V0_962, V0_1024, V0_2603, V0_4521, V0_8901))]
async fn each_status_follows_from_the_stored_columns(db: TestDatabase) {
    insert_grid(&db).await;
    let follows_message = db.era() >= Era::V0_2624;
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
        (
            "needs-decision",
            "open AND disposition < 2 AND NOT retried AND NOT detached",
        ),
        ("will-be-retried", "open AND disposition < 2 AND retried"),
        ("on-hold", "open AND disposition = 2 AND NOT replaced"),
        ("detached", "detached OR swept"),
        ("requeued", "replaced OR recovered OR queued OR detached"),
        (
            "closed",
            "NOT open OR disposition = 3 OR replaced OR detached",
        ),
        (
            "given-up",
            "NOT replaced AND NOT recovered AND (status = 4 OR open AND disposition = 3)",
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
