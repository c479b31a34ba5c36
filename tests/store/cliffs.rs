//! On the data of an outage, no statement reads a table once for each row of another.
//!
//! The tests count rows instead of measuring time. `cargo bench -- outage` has the times.

use serde_json::Value;
use sqlx::{AssertSqlSafe, Executor};
use uuid::Uuid;

use crate::plans::{Values, values, with_values};
use crate::queries::{find_query, probe_capabilities};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::outage::{self, HOT_STREAM, ROWS};
use crate::support::row::Row;

/// The most rows that one step of a plan may handle. An index also has the old versions of rows.
const LINEAR: u32 = 3 * ROWS;
const OPEN_OUTBOX_LETTERS: &str =
    "FROM wh_dead_letters WHERE source_table = 'wh_outbox' AND recovery_status < 3";

/// Runs a statement, and checks that no step of its plan handles more than `limit` rows. `name` is
/// that of the query, and of its table if it takes one.
async fn assert_reads_at_most(db: &TestDatabase, limit: u32, name: &str, values: Values) {
    let mut words = name.split(' ');
    let query = find_query(words.next().unwrap());
    let sql = query.sql_for(&probe_capabilities(db).await, words.next());
    let sql = with_values(db, &sql, values).await;

    let mut connection = db.connect().await;
    connection.execute("SET jit = off").await.unwrap();
    let explain = format!("EXPLAIN (ANALYZE, TIMING OFF, FORMAT JSON) {sql}");
    let plan: Value = sqlx::query_scalar(AssertSqlSafe(explain))
        .fetch_one(&mut connection)
        .await
        .unwrap();

    let rows = rows_of_largest_step(&plan[0]["Plan"]);
    assert!(rows > 10.0, "{name} had nothing to do: {plan:#}");
    assert!(rows <= limit.into(), "{name} handled {rows} rows: {plan:#}");
}

fn rows_of_largest_step(step: &Value) -> f64 {
    let number = |key| step[key].as_f64().unwrap_or(0.0);
    let per_loop = number("Actual Rows")
        + number("Rows Removed by Filter")
        + number("Rows Removed by Join Filter");
    let own = per_loop.max(1.0) * number("Actual Loops");

    let inputs = step["Plans"].as_array().into_iter().flatten();
    inputs.map(rows_of_largest_step).fold(own, f64::max)
}

/// Plans the next statements as whizbang plans those that it sends with `in_index_order`.
async fn avoid_sorting(db: &TestDatabase) {
    let name = db.name();
    db.execute(&format!("ALTER DATABASE {name} SET enable_sort = off"))
        .await;
}

async fn select(db: &TestDatabase, values: &str) -> String {
    db.scalar(&format!("SELECT ARRAY(SELECT {values})::text"))
        .await
}

/// Records an operation on the outbox messages that `messages` selects with their streams.
async fn record(db: &TestDatabase, action: &str, messages: &str) -> Uuid {
    let id = Uuid::now_v7();
    db.execute(&format!(
        "ALTER TABLE whizbang_operator.all_items SET (autovacuum_enabled = off);
         INSERT INTO whizbang_operator.operations (operation_id, action, service, actor, os_user,
             host, reason, tool_version, era, selection)
         VALUES ('{id}', '{action}', '{SCHEMA}', 'a', 'a', 'h', 'r', '1', 'E',
             jsonb_build_object('quarantine', '{HOT_STREAM}'));
         INSERT INTO whizbang_operator.items (operation_id, ordinal, named, source_table, result,
             before, message_id, stream_id)
         SELECT '{id}', row_number() OVER (), '', 'outbox', 'done', '{{}}', {messages}"
    ))
    .await;
    id
}

fn in_hot_stream() -> String {
    format!("FROM wh_outbox WHERE stream_id = '{HOT_STREAM}'")
}

fn first_batch() -> Values {
    values!["before_id" => Uuid::max(), "batch_size" => 200]
}

#[suite::test(quick, era(V0_4521))]
async fn the_search_for_rejections_reads_no_healthy_rows(db: TestDatabase) {
    outage::fill(&db, "hot");
    assert_reads_at_most(&db, ROWS / 10, "rejections::FIND", values![]).await;
}

#[suite::test(quick, era(V0_4521))]
async fn find_needs_no_hash_of_all_blocked_streams(db: TestDatabase) {
    outage::fill(&db, "failing");
    db.execute(&format!(
        "UPDATE wh_outbox SET scheduled_for = 'infinity'
         WHERE get_byte(uuid_send(message_id), 15) < 160;
         ANALYZE wh_outbox;
         ALTER DATABASE {0} SET work_mem = '64kB'; ALTER DATABASE {0} SET hash_mem_multiplier = 1",
        db.name()
    ))
    .await;

    avoid_sorting(&db).await;
    assert_reads_at_most(&db, LINEAR, "batch::OUTBOX", first_batch()).await;

    // Once the search knows that there are too many, a batch doesn't count them again.
    let mut values = first_batch();
    values.extend(values!["has_many_blocked" => true, "is_scheduled" => true]);
    assert_reads_at_most(&db, ROWS / 10, "batch::OUTBOX", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn find_reads_only_its_batch_of_a_drained_inbox(db: TestDatabase) {
    outage::fill(&db, "drained");
    avoid_sorting(&db).await;
    assert_reads_at_most(&db, ROWS / 5, "batch::INBOX", first_batch()).await;
}

#[suite::test(quick, era(V0_4521))]
async fn a_replay_reads_a_long_stream_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    let values = values![
        "dead_letters" => select(&db, &format!("dead_letter_id {OPEN_OUTBOX_LETTERS}")).await,
        "streams" => select(&db, &format!("DISTINCT stream_id {OPEN_OUTBOX_LETTERS}")).await,
    ];
    avoid_sorting(&db).await;
    assert_reads_at_most(&db, 2 * LINEAR, "replay_facts::OUTBOX_NEIGHBOURS", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn the_progress_of_a_parked_projection_is_looked_up_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    db.execute("UPDATE wh_perspective_events SET scheduled_for = 'infinity'")
        .await;

    let items =
        format!("event_work_id FROM wh_perspective_events WHERE stream_id = '{HOT_STREAM}'");
    let values = values!["ids" => select(&db, &items).await];
    assert_reads_at_most(&db, ROWS, "rows::ROWS_PERSPECTIVE", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn the_heads_of_blocked_streams_are_not_compared_with_all_rows(db: TestDatabase) {
    outage::fill(&db, "empty");
    let heads = select(&db, "message_id FROM wh_outbox WHERE attempts > 0").await;
    let values = values!["heads" => heads];
    assert_reads_at_most(&db, LINEAR, "blocked::OUTBOX_FOLLOWERS", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn a_replay_reads_a_long_projection_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    db.execute(
        "UPDATE wh_dead_letters
         SET source_table = 'wh_perspective_events', perspective_name = 'Shop.Orders.OrderSummary'",
    )
    .await;

    let letters = format!("FROM wh_dead_letters WHERE stream_id = '{HOT_STREAM}'");
    let values = values![
        "dead_letters" => select(&db, &format!("dead_letter_id {letters}")).await,
        "events" => select(&db, &format!("source_id {letters}")).await,
    ];
    assert_reads_at_most(&db, ROWS, "replay_facts::LATER_ITEMS", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn the_claim_window_reads_drained_queues_once(db: TestDatabase) {
    outage::fill(&db, "drained");
    // On larger tables, the planner chooses nested loops by itself.
    db.execute(&format!(
        "ALTER DATABASE {0} SET enable_hashjoin = off; ALTER DATABASE {0} SET enable_mergejoin = off",
        db.name()
    ))
    .await;
    for queue in ["outbox_queue", "projection_queue"] {
        let name = format!("claim_window::CONTENTS {queue}");
        let values = values!["places" => 1000, "smallest_window" => 8];
        assert_reads_at_most(&db, LINEAR, &name, values).await;
    }
}

#[suite::test(quick, each_era(V0_4521, V0_8901))]
async fn the_claim_window_reads_only_the_start_of_the_outbox(db: TestDatabase) {
    outage::fill(&db, "hot");
    let values = values!["places" => 100, "smallest_window" => 8];
    let name = "claim_window::CONTENTS outbox_queue";
    assert_reads_at_most(&db, ROWS / 2, name, values).await;
}

#[suite::test(quick, each_era(StandAlone, V0_8901))]
async fn a_replay_checks_only_the_positions_of_its_own_messages(db: TestDatabase) {
    outage::fill(&db, "empty");
    db.execute(
        "UPDATE wh_dead_letters AS d SET source_id = w.message_id
         FROM wh_outbox AS w WHERE w.stream_id = d.stream_id AND w.attempts > 0",
    )
    .await;

    let letters = select(&db, &format!("dead_letter_id {OPEN_OUTBOX_LETTERS}")).await;
    let values = values!["dead_letters" => letters];
    avoid_sorting(&db).await;
    assert_reads_at_most(&db, ROWS / 5, "recovery::POSITION_TAKEN", values).await;
}

/// A result would make the command go through the same rows again, in search of their history.
#[suite::test(quick, era(V0_4521))]
async fn rows_without_a_back_off_or_a_history_end_the_test_of_the_limit(db: TestDatabase) {
    let row = Row::outbox().failed("boom").attempts(12);
    let id = db.insert(row).await;
    db.execute("UPDATE wh_outbox SET scheduled_for = 'infinity'")
        .await;

    let query = find_query("retry_ends::PAST_LIMIT_OUTBOX");
    let sql = query.sql_for(&probe_capabilities(&db).await, None);
    let sql = with_values(&db, &sql, values!["last_try" => 10]).await;
    let count = format!("SELECT count(*) FROM ({sql}) AS answer");
    assert_eq!(db.scalar::<i64>(&count).await, 0);

    record(&db, "park", &format!("'{id}', NULL")).await;
    assert_eq!(db.scalar::<i64>(&count).await, 1);
}

#[suite::test(quick, era(V0_4521))]
async fn held_rows_are_not_compared_with_each_other(db: TestDatabase) {
    outage::fill(&db, "empty");
    let keys = select(
        &db,
        "message_id FROM wh_outbox WHERE attempts = 0 LIMIT 500",
    )
    .await;
    let values = values!["keys" => keys, "seconds" => 3];
    assert_reads_at_most(&db, LINEAR, "stream_holds::POSTPONE wh_outbox", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn a_promote_needs_no_statistics_about_its_own_items(db: TestDatabase) {
    outage::fill(&db, "failing");
    record(&db, "park", "message_id, stream_id FROM wh_outbox").await;
    db.execute("ANALYZE whizbang_operator.all_items").await;

    let values = values![
        "operation" => record(&db, "promote", "source_id, stream_id FROM wh_dead_letters").await,
        "dead_letters" => select(&db, "dead_letter_id FROM wh_dead_letters").await,
    ];
    assert_reads_at_most(&db, ROWS, "promotion::OTHER_TEXTS", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn a_stream_that_fills_the_audit_log_is_read_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    record(
        &db,
        "park",
        &format!("message_id, stream_id {}", in_hot_stream()),
    )
    .await;
    db.execute("ANALYZE whizbang_operator.all_items").await;

    let ids = select(&db, &format!("message_id {} LIMIT 500", in_hot_stream())).await;
    assert_reads_at_most(&db, ROWS, "waits::RELEASES", values!["ids" => ids]).await;
}

#[suite::test(quick, era(V0_4521))]
async fn the_kind_of_a_long_stream_is_looked_up_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    // The planner chooses a bitmap and a sort by itself once most streams are short enough.
    db.execute(&format!(
        "ALTER DATABASE {} SET enable_indexscan = off",
        db.name()
    ))
    .await;

    let ids = select(&db, &format!("dead_letter_id {OPEN_OUTBOX_LETTERS}")).await;
    assert_reads_at_most(
        &db,
        ROWS / 2,
        "rerun::OF_DEAD_LETTERS",
        values!["ids" => ids],
    )
    .await;
}

#[suite::test(quick, era(V0_4521))]
async fn the_rows_of_a_parked_stream_are_chosen_without_statistics(db: TestDatabase) {
    outage::fill(&db, "hot");
    record(
        &db,
        "park",
        &format!("message_id, stream_id {}", in_hot_stream()),
    )
    .await;
    db.execute(
        "ANALYZE whizbang_operator.operations;
         UPDATE pg_class SET reltuples = 0, relpages = 1
         WHERE oid = 'whizbang_operator.all_items'::regclass",
    )
    .await;

    let values = values!["service" => SCHEMA, "stream" => HOT_STREAM];
    assert_reads_at_most(&db, ROWS, "selection::SELECT_QUARANTINED", values).await;
}

#[suite::test(quick, era(V0_4521))]
async fn a_step_of_the_waves_reads_its_streams_once(db: TestDatabase) {
    outage::fill(&db, "hot");
    record(&db, "replay", "message_id, stream_id FROM wh_outbox").await;
    let streams = select(&db, "DISTINCT stream_id FROM wh_outbox").await;
    let times = select(&db, "now() FROM wh_outbox GROUP BY stream_id").await;
    let ids = select(&db, &format!("message_id {}", in_hot_stream())).await;
    let waits = select(&db, &format!("120::float8 {}", in_hot_stream())).await;

    let values = values!["ids" => ids, "waits" => waits];
    assert_reads_at_most(&db, ROWS, "waves::HOLD", values).await;
    assert_reads_at_most(&db, LINEAR, "waves::WITH_WAVES_LEFT", values![]).await;
    let values = values!["streams" => streams, "times" => times];
    assert_reads_at_most(&db, LINEAR, "waves::DEAD_LETTERED", values).await;
    avoid_sorting(&db).await;
    assert_reads_at_most(&db, LINEAR, "waves::LINES", values!["streams" => streams]).await;
}

#[suite::test(quick, era(V0_4521))]
async fn the_parks_of_many_streams_are_looked_up_by_their_rows(db: TestDatabase) {
    outage::fill(&db, "drained");
    db.execute(
        "UPDATE wh_outbox SET scheduled_for = 'infinity',
             error = 'code=404, text=''NOT_FOUND'', classId=60, methodId=40'
         WHERE attempts > 0",
    )
    .await;
    let heads = "FROM wh_outbox WHERE attempts > 0";
    record(&db, "park", &format!("message_id, stream_id {heads}")).await;

    let streams = select(&db, &format!("stream_id {heads}")).await;
    let values = values!["service" => SCHEMA, "streams" => streams];
    assert_reads_at_most(&db, LINEAR, "parks::IN_STREAMS", values).await;
    let values = values!["service" => SCHEMA];
    assert_reads_at_most(&db, LINEAR, "rejections::PARKED", values).await;
    let values = values!["ids" => select(&db, &format!("message_id {heads}")).await];
    assert_reads_at_most(&db, LINEAR, "rejections::NEXT_TO_PARK", values).await;
}
