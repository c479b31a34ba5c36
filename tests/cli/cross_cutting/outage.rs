//! Commands stay useful on the data of an outage. `tests/store/cliffs.rs` bounds their statements.

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::outage::{self, HOT_STREAM, ROWS};
use crate::support::screens::Screens;

fn run(db: &TestDatabase, line: &str) -> Output {
    Whizbang::new(db).args(line.split(' ')).run()
}

#[suite::test(quick, era(V0_4521))]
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

/// Counts the rows and index entries that commands have read in a table. A session reports them
/// when it ends.
async fn count_reads(db: &TestDatabase, table: &str) -> i64 {
    db.wait_until(
        "SELECT NOT EXISTS (
             SELECT FROM pg_stat_activity
             WHERE datname = current_database()
               AND (application_name = 'psql' OR usename <> current_user))",
    )
    .await;
    // Before PostgreSQL 15, a separate process collects the counts with a delay.
    db.execute("SELECT pg_sleep(1) WHERE current_setting('server_version_num')::int < 150000")
        .await;
    db.scalar(&format!(
        "SELECT seq_tup_read + (SELECT sum(idx_tup_read)::bigint FROM pg_stat_user_indexes AS i
                                WHERE i.relid = t.relid)
         FROM pg_stat_user_tables AS t WHERE relname = '{table}'"
    ))
    .await
}

/// Runs a command, and checks that it doesn't scan a queue. If each chunk of a change did, a large
/// one would grow with the square.
async fn assert_scans_no_queue(db: &TestDatabase, table: &str, line: &str) {
    let before = count_reads(db, table).await;
    run(db, line).expect_status(0);
    let reads = count_reads(db, table).await - before;

    // The outbox has a claim window, which is read whole. The inbox is half as large.
    let limit = if table == "wh_outbox" { ROWS } else { ROWS / 4 };
    assert!((1..i64::from(limit)).contains(&reads), "{line}: {reads}");
}

/// Returns the arguments that select three failed messages of a queue.
fn select_failed(db: &TestDatabase, queue: &str) -> String {
    let list = format!("poison list --table {queue} --has-failed --limit 3 -o ids");
    let ids = run(db, &list).expect_status(0).stdout;
    format!("{} --table {queue}", Vec::from_iter(ids.lines()).join(" "))
}

#[suite::test(quick, era(V0_4521))]
async fn a_change_reads_only_its_streams_of_a_drained_outbox(db: TestDatabase) {
    outage::fill(&db, "drained");
    let failed = select_failed(&db, "outbox");
    for command in ["park", "unpark", "promote"] {
        let line = format!("{command} {failed} --reason r --yes");
        assert_scans_no_queue(&db, "wh_outbox", &line).await;
    }
}

#[suite::test(quick, era(V0_4521))]
async fn our_planner_settings_do_not_reach_the_services_triggers(db: TestDatabase) {
    outage::fill(&db, "failing");
    // An error would not do, because a change ignores one while it postpones the rows that it held.
    db.execute(
        "CREATE TABLE public.settings_seen (can_sort boolean);
         CREATE FUNCTION note_setting() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
             INSERT INTO public.settings_seen SELECT current_setting('enable_sort')::boolean;
             RETURN NULL;
         END $$;
         CREATE TRIGGER note_setting AFTER UPDATE ON wh_outbox EXECUTE FUNCTION note_setting()",
    )
    .await;

    let failed = select_failed(&db, "outbox");
    run(&db, &format!("park {failed} --reason r --yes")).expect_status(0);

    let can_sort: bool = db
        .scalar("SELECT bool_and(can_sort) FROM public.settings_seen")
        .await;
    assert!(can_sort);
}

#[suite::test(quick, era(V0_4521))]
async fn a_change_reads_only_its_streams_of_an_inbox_that_looks_empty(db: TestDatabase) {
    outage::fill(&db, "empty");
    let failed = select_failed(&db, "inbox");
    for command in ["park --accept-deletion", "unpark"] {
        let line = format!("{command} {failed} --reason r --yes");
        assert_scans_no_queue(&db, "wh_inbox_state", &line).await;
    }
}

#[suite::test(quick, era(V0_4521))]
async fn a_replay_reads_only_its_streams_of_queues_that_look_empty(db: TestDatabase) {
    outage::fill(&db, "empty");
    let failed = select_failed(&db, "outbox");
    run(&db, &format!("promote {failed} --reason r --yes")).expect_status(0);

    let (id, _) = failed.split_once(' ').unwrap();
    let line = format!("replay {id} --dry-run");
    assert_scans_no_queue(&db, "wh_outbox", &line).await;
    assert_scans_no_queue(&db, "wh_inbox_state", &line).await;

    let promotion = run(&db, "audit list --action promote -o ids").stdout;
    let line = format!("undo {} --reason r --yes", promotion.trim());
    assert_scans_no_queue(&db, "wh_inbox_state", &line).await;
}

#[suite::test(full, era(V0_4521))]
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

#[suite::test(era(V0_4521))]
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
