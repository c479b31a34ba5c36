//! Checks that the queries needed during an incident use the best index that each era has.

use std::fmt::Display;

use sqlx::{AssertSqlSafe, Either, Executor, SqlSafeStr, Statement, TypeInfo};
use uuid::Uuid;
use whizbang::testing::{Query, replace_parameters};

use crate::queries::{find_query, number_parameters, probe_capabilities};
use crate::support::database::TestDatabase;
use crate::support::era::Era;

/// The values of some of a statement's parameters, as text.
pub type Values = Vec<(&'static str, String)>;

macro_rules! values {
    ($($name:literal => $value:expr),* $(,)?) => {
        vec![$(($name, $value.to_string())),*]
    };
}
pub(crate) use values;

fn array(elements: &[impl Display]) -> String {
    let elements: Vec<String> = elements
        .iter()
        .map(|element| format!("{:?}", element.to_string()))
        .collect();
    format!("{{{}}}", elements.join(","))
}

/// Inserts many outbox and inbox rows, of which one in a hundred has failed often.
async fn insert_work_rows(db: &TestDatabase) {
    let state = if db.era() >= Era::V0_2603 {
        "INSERT INTO wh_inbox_state (message_id, received_at, status, attempts)
         SELECT message_id, received_at, 1,
           CASE WHEN source_commit_sequence % 100 = 0 THEN 12 ELSE 0 END FROM wh_inbox;"
    } else {
        "UPDATE wh_inbox SET attempts = 12 WHERE source_commit_sequence % 100 = 0;"
    };

    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, stream_id, status,
           attempts, created_at)
             SELECT gen_random_uuid(), 'T', '{{}}', '{{}}', gen_random_uuid(),
                    CASE WHEN g % 100 = 0 THEN 32769 ELSE 1 END,
                      CASE WHEN g % 100 = 0 THEN 12 ELSE 0 END,
                    now() - g * interval '1s'
             FROM generate_series(1, 20000) AS g;
         INSERT INTO wh_inbox (message_id, handler_name, message_type, event_data, metadata,
           source_service_id,
                               source_commit_sequence)
             SELECT gen_random_uuid(), 'H', 'T', '{{}}', '{{}}', gen_random_uuid(), g
               FROM generate_series(1, 20000) AS g;
         {state}
         ANALYZE"
    ))
    .await;
}

async fn explain_query(db: &TestDatabase, query: Query, values: Values) -> String {
    let sql = query.sql_for(&probe_capabilities(db).await, None);
    explain(db, &sql, values).await
}

/// Writes the values into a statement, because whizbang has it planned with them. A parameter
/// without a value is false or null, which turns a condition of a filter off.
pub async fn with_values(db: &TestDatabase, sql: &str, values: Values) -> String {
    let (numbered, names) = number_parameters(sql);
    for (name, _) in &values {
        assert!(names.iter().any(|known| known == name), "{name}: {sql}");
    }

    let mut connection = db.connect().await;
    let prepared = connection.prepare(AssertSqlSafe(numbered).into_sql_str());
    let prepared = prepared.await.unwrap();
    let Some(Either::Left(types)) = prepared.parameters() else {
        panic!("the parameters have no types: {sql}");
    };

    replace_parameters(sql, |name| {
        let type_name = types[names.iter().position(|known| known == name)?].name();
        Some(match values.iter().find(|(given, _)| *given == name) {
            Some((_, value)) => format!("('{value}'::{type_name})"),
            None if type_name == "BOOL" => "false".to_owned(),
            None => format!("(NULL::{type_name})"),
        })
    })
}

async fn explain(db: &TestDatabase, sql: &str, values: Values) -> String {
    let sql = with_values(db, sql, values).await;
    let mut connection = db.connect().await;
    let lines: Vec<String> = sqlx::query_scalar(AssertSqlSafe(format!("EXPLAIN {sql}")))
        .fetch_all(&mut connection)
        .await
        .unwrap_or_else(|error| panic!("{error}: {sql}"));
    lines.join("\n")
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn the_first_page_of_poison_candidates_uses_the_index_on_attempts(db: TestDatabase) {
    insert_work_rows(&db).await;
    let inbox_index = if db.era() >= Era::V0_2603 {
        "idx_inbox_state_stuck_sentinel"
    } else {
        "idx_inbox_stuck_sentinel"
    };

    // Try each sort order: by attempts, oldest first, and newest first.
    for newest in [None, Some(false), Some(true)] {
        let list = find_query(if newest.is_none() {
            "poison::LIST"
        } else {
            "poison::LIST_BY_TIME"
        });
        let mut values = values!["min_attempts" => 10, "limit" => 51];
        values.extend(newest.map(|newest| ("newest_first", newest.to_string())));

        let plan = explain_query(&db, list, values).await;
        assert!(
            plan.contains("idx_outbox_stuck_sentinel") && plan.contains(inbox_index),
            "{newest:?}: {plan}"
        );

        // Unused sort keys must drop out, so that the index can provide the order by attempts.
        // A branch that the planner has emptied names no table in its sort key.
        let sorts: Vec<&str> = plan
            .lines()
            .filter(|line| line.contains("Sort Key") && line.contains('.'))
            .collect();
        assert!(newest.is_some() || sorts.len() >= 3, "{plan}");

        for sorted in sorts {
            assert_eq!(
                sorted.contains("attempts"),
                newest.is_none(),
                "{newest:?}: {plan}"
            );
            assert!(!sorted.contains("CASE"), "{newest:?}: {plan}");
        }
    }

    if db.era() >= Era::V0_2603 {
        // Rows without a state row have no attempts, so a minimum of attempts skips the search for
        // them.
        for min_attempts in [None, Some(10)] {
            let values = Vec::from_iter(min_attempts.map(|min| ("min_attempts", min.to_string())));
            let plan = explain_query(&db, find_query("verdict_filter::WORK_ROWS"), values).await;
            assert_eq!(plan.contains("Anti Join"), min_attempts.is_none(), "{plan}");
        }
    }
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn the_events_of_projection_items_are_only_read_if_a_filter_needs_them(db: TestDatabase) {
    let plan = explain_query(&db, find_query("verdict_filter::WORK_ROWS"), values![]).await;
    assert!(
        !plan.contains("event_store") && !plan.contains("event_body"),
        "{plan}"
    );
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn a_shape_adds_nothing_to_the_plan_of_a_lookup(db: TestDatabase) {
    insert_work_rows(&db).await;

    for (name, ids) in [
        (
            "other_ids::MESSAGES",
            values!["ids" => array(&[Uuid::max()])],
        ),
        (
            "rows::IN_SEVERAL_TABLES",
            values!["ids" => array(&[Uuid::max()])],
        ),
        ("resolve::RESOLVE", values!["id" => Uuid::max()]),
    ] {
        let on_shapes = find_query(name);
        let text = on_shapes.text().replace("inbox_rows", "wh_inbox");
        assert_ne!(on_shapes.text(), text);

        let on_the_table = Query {
            parts: Box::leak(Box::new([&*text.leak()])),
            ..on_shapes
        };

        // Aliases and costs may differ, so compare which relation each scan reads, and how.
        let scans = |plan: String| -> Vec<String> {
            let scans = plan
                .lines()
                .filter_map(|line| line.split_once("Scan ")?.1.split_once("  (cost"));
            scans
                .map(|(scan, _)| scan.rsplit_once(' ').unwrap().0.to_owned())
                .collect()
        };
        let expected = scans(explain_query(&db, on_the_table, ids.clone()).await);
        assert!(
            expected.iter().any(|scan| scan.contains("wh_inbox")),
            "{expected:?}"
        );
        assert_eq!(
            scans(explain_query(&db, on_shapes, ids).await),
            expected,
            "{name}"
        );
    }
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn a_page_of_dead_letters_reads_only_its_own_rows_in_full(db: TestDatabase) {
    let schema_name = db.era().dead_letter_schema();
    db.execute(&format!(
        "INSERT INTO {schema_name}.wh_dead_letters (dead_letter_id, source_table, source_id,
           message_type, envelope, failure_reason, attempts_when_dlq, generation)
             SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), 'T', '{{}}', 1, 10, 'g'
               FROM generate_series(1, 20000);
         ANALYZE {schema_name}.wh_dead_letters"
    ))
    .await;

    for is_newest_first in [true, false] {
        let values = values!["limit" => 51, "newest_first" => is_newest_first];
        let plan = explain_query(&db, find_query("dead_letters::LIST"), values).await;

        assert_eq!(
            plan.matches("Seq Scan on wh_dead_letters d").count(),
            1,
            "{plan}"
        );
        assert!(
            plan.contains("Index Scan using wh_dead_letters_pkey"),
            "{plan}"
        );
    }
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn failed_rows_are_counted_by_the_index_on_their_status(db: TestDatabase) {
    insert_work_rows(&db).await;
    let values = values!["group_by" => "reason"];
    let plan = explain_query(&db, find_query("poison::HISTOGRAM"), values).await;

    assert!(plan.contains("idx_outbox_status_created_at"), "{plan}");
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn the_heads_of_outbox_streams_are_found_by_index(db: TestDatabase) {
    insert_work_rows(&db).await;
    db.execute(
        "UPDATE wh_outbox SET scheduled_for = now() + interval '1h'
             WHERE attempts > 5 AND created_at > now() - interval '2000s';
         ANALYZE wh_outbox",
    )
    .await;

    let plan = explain_query(
        &db,
        find_query("BLOCKED_OUTBOX"),
        values!["limit" => 51, "last_try" => 10],
    )
    .await;
    assert!(!plan.contains("Seq Scan on wh_outbox"), "{plan}");

    // The rows are read once, however many results derive from them.
    let scans = |index| plan.matches(index).count();
    assert_eq!(
        scans("idx_outbox_scheduled_for") + scans("idx_outbox_stream_blocked"),
        1,
        "{plan}"
    );
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn the_oldest_message_is_found_without_reading_every_lease(db: TestDatabase) {
    insert_work_rows(&db).await;
    db.execute(
        "UPDATE wh_outbox SET instance_id = gen_random_uuid(), lease_expiry = now() + interval '1h'
             WHERE attempts > 5;
         ANALYZE wh_outbox",
    )
    .await;

    let plan = explain_query(&db, find_query("oldest::OLDEST_OUTBOX"), values![]).await;
    assert!(!plan.contains("idx_outbox_instance_lease"), "{plan}");

    // Before 0.2350.0, no index has the rows without a lease.
    let scans = usize::from(db.era() < Era::V0_2603);
    assert_eq!(
        plan.matches("Seq Scan on wh_outbox").count(),
        scans,
        "{plan}"
    );
}

/// Fills the tables that a bulk operation reads. Only some of them get fresh statistics.
async fn fill_for_an_operation(db: &TestDatabase) {
    insert_work_rows(db).await;

    let schema_name = db.era().dead_letter_schema();
    db.execute(&format!(
        "INSERT INTO {schema_name}.wh_dead_letters (dead_letter_id, source_table, source_id,
           stream_id, message_type, envelope, failure_reason, error_text,
           attempts_when_dlq, generation)
             SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), gen_random_uuid(), 'T',
               '{{}}', 1, repeat('x', 1500), 10, 'g'
             FROM generate_series(1, 20000);
         ANALYZE {schema_name}.wh_dead_letters;
         INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type,
           version)
             SELECT gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), 'A', 'T', 1
               FROM generate_series(1, 20000);
         ANALYZE wh_event_store;
         INSERT INTO whizbang_operator.operations (operation_id, action, service, actor, os_user,
           host, reason, tool_version, era)
             SELECT gen_random_uuid(), 'replay', 's', 'a', 'a', 'h', 'r', '1', 'C';
         INSERT INTO whizbang_operator.members (operation_id, ordinal, id)
             SELECT o.operation_id, g, gen_random_uuid()
               FROM whizbang_operator.operations AS o, generate_series(1, 20000) AS g;
         INSERT INTO whizbang_operator.items (operation_id, ordinal, named, message_id,
           dead_letter_id, result, before, chunk)
             SELECT o.operation_id, g, '', gen_random_uuid(), gen_random_uuid(), 'done', '{{}}',
               g / 500
             FROM whizbang_operator.operations AS o, generate_series(1, 20000) AS g",
    ))
    .await;
}

/// The statements of a replay chunk and an undo chunk, with their values.
async fn chunk_statements(db: &TestDatabase, operation: Uuid) -> Vec<(String, Values)> {
    let schema_name = db.era().dead_letter_schema();
    let ids: Vec<Uuid> = db
        .scalar(&format!(
            "SELECT array_agg(dead_letter_id) \
             FROM (SELECT * FROM {schema_name}.wh_dead_letters LIMIT 500) AS d"
        ))
        .await;
    let schema = probe_capabilities(db).await;
    let sql = |name: &str| find_query(name).sql_for(&schema, None);
    let sql_on = |name: &str, table: &str| find_query(name).sql_for(&schema, Some(table));

    // Use few ids: these tables are so small that a full scan would win for many.
    let few = array(&ids[..50]);
    let chunk = array(&ids);
    let ordinals: Vec<i32> = (10_000..10_500).collect();
    let saved_states = array(&[r#"{"notes_since": "reserved"}"#; 500]);

    let mut statements = vec![
        (
            sql("replay_owners::EVIDENCE"),
            values!["dead_letters" => few],
        ),
        (
            sql("FORMER_DEATHS"),
            values!["messages" => few, "service" => "s"],
        ),
        (
            sql("CLAIM"),
            values![
                "operation" => operation, "from_ordinal" => 10_000, "ordinal_count" => 500,
                "below_ordinal" => i32::MAX,
            ],
        ),
        (
            sql("REMOVE_MEMBERS"),
            values![
                "operation" => operation, "ordinals" => array(&ordinals),
                "first_ordinal" => 10_000, "last_ordinal" => 10_499,
            ],
        ),
        (
            sql("UNRESERVE"),
            values!["operation" => operation, "ordinals" => array(&ordinals), "limit" => i64::MAX],
        ),
        (
            sql("TO_RESERVE"),
            values!["operation" => operation, "from_ordinal" => 10_000, "limit" => 500],
        ),
        (
            sql("RESERVE"),
            values![
                "operation" => operation, "ordinals" => array(&ordinals),
                "first_ordinal" => 10_000, "last_ordinal" => 10_499,
                "locked_dead_letters" => chunk, "actor" => "ann", "note" => "reserved",
            ],
        ),
        (
            sql_on("GIVEN_BACK", "wh_dead_letters"),
            values!["dead_letters" => chunk, "saved_states" => saved_states],
        ),
        (sql_on("rows::REMOVE", "wh_inbox"), values!["keys" => few]),
    ];

    for table in ["wh_outbox", "wh_dead_letters"] {
        let values = values![
            "operation" => operation, "ordinals" => array(&ordinals[..50]),
            "overrides" => array(&["{}"; 50]),
        ];
        statements.push((sql_on("UPDATE_RECORDED", table), values));
    }

    // On 0.962.0, no index finds the dead letters of a message.
    if db.era() != Era::V0_962 {
        for name in ["replay::LOCK", "dead_letters::CANDIDATES"] {
            statements.push((sql(name), values!["ids" => few, "has_source_index" => true]));
        }
    }

    if db.era() >= Era::V0_2603 {
        let ids = array(&ids[..10]);
        let values = values!["dead_letters" => ids, "live_instances" => "{}", "streams" => ids];
        statements.push((sql("OUTBOX_NEIGHBOURS"), values));
    }

    statements
}

/// A chunk's queries must cost the same however much is stored or already done, even with stale
/// statistics.
#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn replay_and_undo_chunks_scan_no_whole_table(db: TestDatabase) {
    fill_for_an_operation(&db).await;
    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    let tables = [
        "all_items",
        "members",
        "wh_dead_letters",
        "wh_event_store",
        "wh_inbox",
        "wh_outbox",
    ];

    for (sql, values) in chunk_statements(&db, operation).await {
        let plan = explain(&db, &sql, values).await;

        let scans = plan.lines().filter(|line| {
            tables
                .iter()
                .any(|table| line.contains(&format!("Seq Scan on {table}")))
        });
        assert_eq!(
            scans.collect::<Vec<_>>(),
            Vec::<&str>::new(),
            "{sql}\n{plan}"
        );

        let all_members = format!("Index Cond: (operation_id = '{operation}'::uuid)");
        assert!(!plan.contains(&all_members), "{sql}\n{plan}");
    }
}

/// Reading all items of another operation for each message takes quadratic time. The planner likes
/// to do that while it still takes the audit log for empty.
#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_4521, StandAlone, V0_8901)
)]
async fn outcomes_look_up_the_other_changes_of_each_message(db: TestDatabase) {
    db.execute("ANALYZE whizbang_operator.operations, whizbang_operator.all_items")
        .await;
    fill_for_an_operation(&db).await;
    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;

    for name in ["outcomes::ITEMS", "outcomes::LETTERS", "affected::MESSAGES"] {
        let plan = explain_query(&db, find_query(name), values!["operation" => operation]).await;

        let lines = Vec::from_iter(plan.lines());
        let whole_operations = lines.windows(2).filter(|scan| {
            scan[0].contains("items_pkey")
                && scan[1].contains("Index Cond: (operation_id = ")
                && !scan[1].contains(&operation.to_string())
                // An edit has only one item.
                && !scan[1].contains("edit.operation_id")
        });
        assert_eq!(whole_operations.count(), 0, "{name}: {plan}");
    }
}
