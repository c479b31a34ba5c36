//! Commands stay useful on the data of an outage. `tests/store/cliffs.rs` bounds their statements.

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::outage::{self, HOT_STREAM, ROWS};
use crate::support::screens::Screens;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

#[suite::test(quick, era(S))]
async fn a_dry_run_of_a_replay_reads_its_stream_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    // The statement looks up the version of each row, so this counts its passes.
    let lookups = "(SELECT idx_scan FROM pg_stat_user_tables WHERE relname = 'wh_event_store')";
    let stream_length = i64::from(ROWS / 4);

    run(
        &db,
        &format!("replay --stream {HOT_STREAM} --table outbox --dry-run"),
    )
    .expect_status(0);

    db.wait_until(&format!(
        "SELECT {lookups} > {stream_length} AND NOT EXISTS (
             SELECT FROM pg_stat_activity
             WHERE datname = current_database() AND usename <> current_user)"
    ))
    .await;
    let count: i64 = db.scalar(&format!("SELECT {lookups}")).await;
    assert!(count < 3 * stream_length, "{count}");
}

#[suite::test(era(S))]
async fn a_warning_that_times_out_fails_only_a_change(db: TestDatabase) {
    outage::fill(&db, "hot");
    // Only the check of the claim window counts distinct ids.
    db.execute(
        "CREATE FUNCTION slowly(bigint, uuid) RETURNS bigint LANGUAGE sql
             AS 'SELECT 1::bigint FROM pg_sleep(600)';
         CREATE AGGREGATE count(uuid) (sfunc = slowly, stype = bigint);
         GRANT EXECUTE ON FUNCTION slowly, count(uuid) TO PUBLIC;
         DELETE FROM wh_perspective_events",
    )
    .await;

    for line in ["stream blocked", &format!("stream blocked {HOT_STREAM}")] {
        let output = run(&db, &format!("{line} --statement-timeout 3s -o json")).expect_status(0);
        assert_eq!(output.json()["data"][0]["stream_id"], HOT_STREAM);
        output.assert_stderr_contains("could not check whether blocked messages stop a queue");
    }
    run(
        &db,
        "stream set-aside --statement-timeout 3s --reason r --yes",
    )
    .expect_status(10);
}

#[suite::test(era(S))]
async fn the_overview_finds_retried_items_and_names_what_it_has_sampled(db: TestDatabase) {
    db.execute(
        "INSERT INTO wh_perspective_events (stream_id, perspective_name, event_id, attempts)
         SELECT gen_random_uuid(), 'P', gen_random_uuid(), CASE n WHEN 20100 THEN 3 ELSE 0 END
         FROM generate_series(1, 20100) AS n;
         INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type,
             version, commit_sequence)
         SELECT event_id, stream_id, stream_id, 'A', 'T', 1, 1
         FROM wh_perspective_events WHERE attempts > 0;
         INSERT INTO wh_perspective_cursors (stream_id, perspective_name)
         SELECT stream_id, perspective_name FROM wh_perspective_events",
    )
    .await;

    let overview = run(&db, "overview");

    let lines = overview.stdout.lines();
    let lines = lines.filter(|line| line.contains("body") || line.contains("rewinds"));
    let sentences = Vec::from_iter(lines.filter_map(|line| line.trim().split("  ").next()));
    Screens::new().add_part(&overview, "lines", sentences.join("\n"));
}
