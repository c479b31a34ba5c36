//! Checks that the queries used on call get the best plan from each era's own indexes.

use sqlx::postgres::{PgArguments, PgRow};
use sqlx::types::Json;
use sqlx::{Arguments, Row as _};
use uuid::Uuid;
use whizbang::testing::Query;

use crate::catalog::{probed, query};
use crate::on_every_era;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

on_every_era!(
    replay_and_undo_chunks_scan_no_whole_table,
    the_events_of_projection_items_are_read_only_where_a_filter_asks_for_them,
    a_page_of_dead_letters_reads_only_its_own_rows_in_full,
);
on_every_era!(
    always:
    the_first_page_of_poison_candidates_comes_by_the_index_on_attempts,
    a_shape_adds_nothing_to_the_plan_of_a_look_up,
    failed_rows_are_counted_by_the_index_of_failed_rows,
    the_heads_of_outbox_streams_come_by_index,
);

/// Many outbox and inbox rows, of which one in a hundred failed often.
async fn fill(db: &TestDatabase) {
    let state = if db.era() >= Era::D {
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

/// The plan of a statement as whizbang runs it: unnamed, planned with its values.
async fn plan(db: &TestDatabase, query: Query, arguments: PgArguments) -> String {
    explain(db, &query.sql_for(&probed(db).await, None), arguments).await
}

async fn explain(db: &TestDatabase, sql: &str, arguments: PgArguments) -> String {
    let explain = format!("EXPLAIN {sql}");
    let rows: Vec<PgRow> = sqlx::query_with(sqlx::AssertSqlSafe(explain), arguments)
        .persistent(false)
        .fetch_all(&mut db.connect().await)
        .await
        .unwrap_or_else(|error| panic!("{error}: {sql}"));

    rows.iter()
        .map(|row| row.get::<String, _>(0))
        .collect::<Vec<_>>()
        .join("\n")
}

/// The parameters of the first page of blocked streams, where only what indexes find is looked for.
fn first_page() -> PgArguments {
    let mut arguments = PgArguments::default();
    arguments.add(51_i64).unwrap();
    arguments
        .add(None::<chrono::DateTime<chrono::Utc>>)
        .unwrap();
    arguments.add(None::<String>).unwrap();
    arguments.add(None::<Uuid>).unwrap();
    arguments.add(None::<String>).unwrap();
    arguments.add(None::<Uuid>).unwrap();
    arguments.add(false).unwrap();
    arguments.add(None::<Vec<Uuid>>).unwrap();
    arguments.add(false).unwrap();
    arguments
}

/// Parameters of a filter that only asks for `least` attempts. The SQL of each filter describes
/// them.
fn filter(least: Option<i32>, work_rows: bool) -> PgArguments {
    let mut arguments = PgArguments::default();
    arguments.add(None::<Vec<i32>>).unwrap();
    arguments.add(None::<Vec<String>>).unwrap();
    arguments.add(None::<Vec<String>>).unwrap();
    arguments.add(None::<Vec<String>>).unwrap();
    arguments.add(None::<Vec<Uuid>>).unwrap();
    arguments.add(None::<Vec<String>>).unwrap();
    arguments.add(None::<Vec<String>>).unwrap();
    arguments.add(least).unwrap();
    arguments.add(None::<i32>).unwrap();
    arguments.add(false).unwrap();
    arguments
        .add(None::<chrono::DateTime<chrono::Utc>>)
        .unwrap();
    arguments
        .add(None::<chrono::DateTime<chrono::Utc>>)
        .unwrap();
    arguments.add(None::<Json<serde_json::Value>>).unwrap();
    arguments.add(None::<Vec<String>>).unwrap();

    if work_rows {
        arguments.add(None::<Vec<String>>).unwrap();
        arguments.add(false).unwrap();
    } else {
        arguments.add(None::<Vec<i32>>).unwrap();
        arguments.add(None::<Vec<String>>).unwrap();
    }

    arguments.add(None::<Vec<String>>).unwrap();
    if !work_rows {
        arguments.add(false).unwrap();
        arguments.add(vec![3]).unwrap();
    }

    arguments
}

async fn the_first_page_of_poison_candidates_comes_by_the_index_on_attempts(db: TestDatabase) {
    fill(&db).await;
    let inbox_index = if db.era() >= Era::D {
        "idx_inbox_state_stuck_sentinel"
    } else {
        "idx_inbox_stuck_sentinel"
    };

    // By attempts; oldest; newest.
    for newest in [None, Some(false), Some(true)] {
        let list = query(if newest.is_none() {
            "poison::LIST"
        } else {
            "poison::LIST_BY_TIME"
        });
        let mut arguments = filter(Some(10), true);
        arguments
            .add(None::<chrono::DateTime<chrono::Utc>>)
            .unwrap();
        arguments.add(None::<Uuid>).unwrap();
        arguments.add(None::<Vec<String>>).unwrap();
        arguments.add(51_i64).unwrap();
        arguments.add(4_000).unwrap();

        match newest {
            None => arguments.add(None::<i32>).unwrap(),
            Some(newest) => arguments.add(newest).unwrap(),
        }

        let plan = plan(&db, list, arguments).await;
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

    if db.era() >= Era::D {
        // Rows that lack their state were never tried: nobody looks for them.
        for least in [None, Some(10)] {
            let plan = plan(&db, query("judged::WHICH_WORK_ROWS"), filter(least, true)).await;
            assert_eq!(plan.contains("Anti Join"), least.is_none(), "{plan}");
        }
    }
}

async fn the_events_of_projection_items_are_read_only_where_a_filter_asks_for_them(
    db: TestDatabase,
) {
    let plan = plan(&db, query("judged::WHICH_WORK_ROWS"), filter(None, true)).await;
    assert!(
        !plan.contains("event_store") && !plan.contains("event_body"),
        "{plan}"
    );
}

async fn a_shape_adds_nothing_to_the_plan_of_a_look_up(db: TestDatabase) {
    fill(&db).await;
    let ids = || {
        let mut arguments = PgArguments::default();
        arguments.add(vec![Uuid::max()]).unwrap();
        arguments
    };

    for name in [
        "other_ids::MESSAGES",
        "rows::IN_SEVERAL_TABLES",
        "dead_letters::BACK_IN_WORK",
    ] {
        let on_shapes = query(name);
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
        let expected = scans(plan(&db, on_the_table, ids()).await);
        assert!(
            expected.iter().any(|scan| scan.contains("wh_inbox")),
            "{expected:?}"
        );
        assert_eq!(scans(plan(&db, on_shapes, ids()).await), expected, "{name}");
    }
}

async fn a_page_of_dead_letters_reads_only_its_own_rows_in_full(db: TestDatabase) {
    let home = db.era().dead_letter_schema();
    db.execute(&format!(
        "INSERT INTO {home}.wh_dead_letters (dead_letter_id, source_table, source_id, message_type,
           envelope,
                 failure_reason, attempts_when_dlq, generation)
             SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), 'T', '{{}}', 1, 10, 'g'
               FROM generate_series(1, 20000);
         ANALYZE {home}.wh_dead_letters"
    ))
    .await;

    for is_newest_first in [true, false] {
        let mut arguments = filter(None, false);
        arguments
            .add(None::<chrono::DateTime<chrono::Utc>>)
            .unwrap();
        arguments.add(None::<Uuid>).unwrap();
        arguments.add(false).unwrap();
        arguments.add(51_i64).unwrap();
        arguments.add(4_000).unwrap();
        arguments.add(is_newest_first).unwrap();
        arguments.add(false).unwrap();

        let plan = plan(&db, query("dead_letters::LIST"), arguments).await;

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

async fn failed_rows_are_counted_by_the_index_of_failed_rows(db: TestDatabase) {
    fill(&db).await;
    let mut arguments = filter(None, true);
    arguments.add("reason").unwrap();
    arguments
        .add(Vec::<chrono::DateTime<chrono::Utc>>::new())
        .unwrap();
    arguments.add(false).unwrap();
    arguments.add(4_000).unwrap();
    let plan = plan(&db, query("poison::HISTOGRAM"), arguments).await;
    assert!(plan.contains("idx_outbox_failure_reason"), "{plan}");
}

async fn the_heads_of_outbox_streams_come_by_index(db: TestDatabase) {
    fill(&db).await;
    db.execute(
        "UPDATE wh_outbox SET scheduled_for = now() + interval '1h'
             WHERE attempts > 5 AND created_at > now() - interval '2000s';
         ANALYZE wh_outbox",
    )
    .await;

    let mut arguments = first_page();
    arguments.add(false).unwrap();
    arguments.add(false).unwrap();

    let plan = plan(&db, query("BLOCKED_OUTBOX"), arguments).await;
    assert!(!plan.contains("Seq Scan on wh_outbox"), "{plan}");

    // The rows are read once, however many results derive from them.
    assert_eq!(
        plan.matches("on idx_outbox_scheduled_for").count()
            + plan.matches("using idx_outbox_scheduled_for").count(),
        1,
        "{plan}"
    );
}

/// A chunk's queries must cost the same however much is stored or already done, even with stale
/// statistics.
async fn replay_and_undo_chunks_scan_no_whole_table(db: TestDatabase) {
    fill(&db).await;
    let home = db.era().dead_letter_schema();
    db.execute(&format!(
        "INSERT INTO {home}.wh_dead_letters (dead_letter_id, source_table, source_id, stream_id,
           message_type, envelope,
                 failure_reason, error_text, attempts_when_dlq, generation)
             SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), gen_random_uuid(), 'T',
               '{{}}', 1, repeat('x', 1500), 10, 'g'
             FROM generate_series(1, 20000);
         ANALYZE {home}.wh_dead_letters;
         INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type,
           version{bodies})
             SELECT gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), 'A', 'T', 1{empty}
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
        bodies = if db.era() == Era::B {
            ", event_data, metadata"
        } else {
            ""
        },
        empty = if db.era() == Era::B {
            ", '{}', '{}'"
        } else {
            ""
        },
    ))
    .await;

    let operation: Uuid = db
        .scalar("SELECT operation_id FROM whizbang_operator.operations")
        .await;
    let ids: Vec<Uuid> = db
        .scalar(&format!(
            "SELECT array_agg(dead_letter_id) \
             FROM (SELECT * FROM {home}.wh_dead_letters LIMIT 500) AS d"
        ))
        .await;

    // Use few ids: these tables are so small that a full scan would win for many.
    let with_ids = || {
        let mut arguments = PgArguments::default();
        arguments.add(ids[..50].to_vec()).unwrap();
        arguments
    };
    let of_operation = || {
        let mut arguments = PgArguments::default();
        arguments.add(operation).unwrap();
        arguments
    };
    let schema = probed(&db).await;
    let sql = |name: &str| query(name).sql_for(&schema, None);
    let sql_on = |name: &str, table: &str| query(name).sql_for(&schema, Some(table));
    let mut asked = vec![(sql("replay_owners::EVIDENCE"), with_ids())];

    if db.era() != Era::B {
        // There no index finds the dead letters of a message.
        let by_index = || {
            let mut arguments = with_ids();
            arguments.add(true).unwrap();
            arguments
        };
        asked.push((sql("replay::LOCK"), by_index()));
        asked.push((sql("dead_letters::CANDIDATES"), by_index()));
    }

    let mut deaths = with_ids();
    deaths.add("s").unwrap();
    deaths.add(4_000).unwrap();
    asked.push((sql("FORMER_DEATHS"), deaths));

    let mut claim = of_operation();
    claim.add(10_000).unwrap();
    claim.add(500).unwrap();
    claim.add(i32::MAX).unwrap();
    asked.push((sql("CLAIM"), claim));

    let mut take_out = of_operation();
    take_out
        .add((10_000..10_500).collect::<Vec<i32>>())
        .unwrap();
    take_out.add(10_000).unwrap();
    take_out.add(10_499).unwrap();
    asked.push((sql("TAKE_OUT"), take_out));

    let mut unreserve = of_operation();
    unreserve
        .add((10_000..10_500).collect::<Vec<i32>>())
        .unwrap();
    unreserve.add(i64::MAX).unwrap();
    asked.push((sql("UNRESERVE"), unreserve));

    let mut to_reserve = of_operation();
    to_reserve.add(10_000).unwrap();
    to_reserve.add(500_i64).unwrap();
    asked.push((sql("TO_RESERVE"), to_reserve));

    let mut reserve = of_operation();
    reserve.add((10_000..10_500).collect::<Vec<i32>>()).unwrap();
    reserve.add(10_000).unwrap();
    reserve.add(10_499).unwrap();
    reserve.add(ids[..500].to_vec()).unwrap();
    reserve.add("ann").unwrap();
    reserve.add("reserved").unwrap();
    asked.push((sql("RESERVE"), reserve));

    let mut reserved = PgArguments::default();
    reserved.add(ids[..500].to_vec()).unwrap();
    reserved
        .add(vec![
            Json(serde_json::json!({"notes_since": "reserved"}));
            500
        ])
        .unwrap();

    asked.push((sql_on("GIVEN_BACK", "wh_dead_letters"), reserved));
    for table in ["wh_outbox", "wh_dead_letters"] {
        let mut arguments = of_operation();
        arguments
            .add((10_000..10_050).collect::<Vec<i32>>())
            .unwrap();
        arguments
            .add(vec![Json(serde_json::json!({})); 50])
            .unwrap();

        asked.push((sql_on("UPDATE_RECORDED", table), arguments));
    }

    asked.push((sql_on("rows::REMOVE", "wh_inbox"), with_ids()));
    if db.era() >= Era::D {
        let mut neighbours = PgArguments::default();
        neighbours.add(ids[..10].to_vec()).unwrap();
        neighbours.add(Vec::<Uuid>::new()).unwrap();
        neighbours.add(false).unwrap();
        neighbours.add(ids[..10].to_vec()).unwrap();
        asked.push((sql("OUTBOX_NEIGHBOURS"), neighbours));
    }

    for (sql, arguments) in asked {
        let plan = explain(&db, &sql, arguments).await;
        let scans = plan.lines().filter(|line| {
            [
                "items",
                "members",
                "wh_dead_letters",
                "wh_event_store",
                "wh_inbox",
                "wh_outbox",
            ]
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
