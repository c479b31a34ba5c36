//! Checks that the queries used on call get the best plan from each era's own indexes.

use std::fs;
use std::path::Path;

use sqlx::postgres::{PgArguments, PgRow};
use sqlx::types::Json;
use sqlx::{Arguments, Row as _};
use uuid::Uuid;
use whizbang::testing::shapes::fit;

use crate::catalog::probed;
use crate::on_every_era;
use crate::support::database::TestDatabase;
use crate::support::era::Era;

on_every_era!(
    the_events_of_projection_items_are_read_only_where_a_filter_asks_for_them,
    dead_letters_come_by_their_primary_key_either_way,
);
on_every_era!(
    always:
    the_first_page_of_poison_candidates_comes_by_the_index_on_attempts,
    a_shape_adds_nothing_to_the_plan_of_a_look_up,
    failed_rows_are_counted_by_the_index_of_failed_rows,
    the_heads_of_outbox_streams_come_by_index,
    replay_and_undo_chunks_scan_no_whole_table,
);

/// Many outbox and inbox rows, of which one in a hundred failed often.
async fn fill(db: &TestDatabase) {
    let state = if db.era() >= Era::D {
        "INSERT INTO wh_inbox_state (message_id, received_at, status, attempts)
             SELECT message_id, received_at, 1, CASE WHEN source_commit_sequence % 100 = 0 THEN 12 ELSE 0 END FROM wh_inbox;"
    } else {
        "UPDATE wh_inbox SET attempts = 12 WHERE source_commit_sequence % 100 = 0;"
    };
    db.execute(&format!(
        "INSERT INTO wh_outbox (message_id, message_type, event_data, metadata, stream_id, status, attempts, created_at)
             SELECT gen_random_uuid(), 'T', '{{}}', '{{}}', gen_random_uuid(),
                    CASE WHEN g % 100 = 0 THEN 32769 ELSE 1 END, CASE WHEN g % 100 = 0 THEN 12 ELSE 0 END,
                    now() - g * interval '1s'
             FROM generate_series(1, 20000) AS g;
         INSERT INTO wh_inbox (message_id, handler_name, message_type, event_data, metadata, source_service_id,
                               source_commit_sequence)
             SELECT gen_random_uuid(), 'H', 'T', '{{}}', '{{}}', gen_random_uuid(), g FROM generate_series(1, 20000) AS g;
         {state}
         ANALYZE"
    ))
    .await;
}

/// The plan of a statement as the program runs it: unnamed, planned with its values.
async fn plan(db: &TestDatabase, sql: &str, arguments: PgArguments) -> String {
    let explain = format!("EXPLAIN {}", fit(sql, &probed(db).await));
    let rows: Vec<PgRow> = sqlx::query_with(sqlx::AssertSqlSafe(explain), arguments)
        .persistent(false)
        .fetch_all(&mut db.connect().await)
        .await
        .unwrap_or_else(|error| panic!("{error}: {sql}"));
    rows.iter().map(|row| row.get::<String, _>(0)).collect::<Vec<_>>().join("\n")
}

/// The parameters of the first page of blocked streams, where only what indexes find is looked for.
fn first_page() -> PgArguments {
    let mut arguments = PgArguments::default();
    arguments.add(51_i64).unwrap();
    arguments.add(None::<chrono::DateTime<chrono::Utc>>).unwrap();
    arguments.add(None::<String>).unwrap();
    arguments.add(None::<Uuid>).unwrap();
    arguments.add(None::<String>).unwrap();
    arguments.add(None::<Uuid>).unwrap();
    arguments.add(false).unwrap();
    arguments.add(None::<Vec<Uuid>>).unwrap();
    arguments.add(false).unwrap();
    arguments
}

/// Parameters of a filter that only asks for `least` attempts. The second to last is "must have failed" for work rows,
/// or the generations for dead letters. The last holds the program's verdicts.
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
    arguments.add(None::<chrono::DateTime<chrono::Utc>>).unwrap();
    arguments.add(None::<chrono::DateTime<chrono::Utc>>).unwrap();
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
    arguments
}

/// A statement of several files.
fn on<const N: usize>(files: [&str; N]) -> String {
    let read = |file: &str| {
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("src/store").join(file)).unwrap()
    };
    files.map(read).concat()
}

async fn the_first_page_of_poison_candidates_comes_by_the_index_on_attempts(db: TestDatabase) {
    fill(&db).await;
    let (shape, inbox_index) = if db.era() >= Era::D {
        ("stateful_inbox", "idx_inbox_state_stuck_sentinel")
    } else {
        ("inbox_rows", "idx_inbox_stuck_sentinel")
    };
    let inbox = on(["service/work_rows/passing_inbox.sql"]).replace("inbox_rows", shape);
    let files =
        [(on(["service/work_rows/passing_outbox.sql"]), "idx_outbox_stuck_sentinel"), (inbox, inbox_index)];
    // By attempts; oldest; newest.
    let orders = [None, Some(false), Some(true)];
    for ((passing, index), newest) in files.iter().flat_map(|file| orders.map(|order| (file, order))) {
        let file =
            if newest.is_none() { "service/poison/list.sql" } else { "service/poison/list_by_time.sql" };
        let sql = format!("{passing}{}", on([file]));
        let mut arguments = filter(Some(10), true);
        arguments.add(None::<chrono::DateTime<chrono::Utc>>).unwrap();
        arguments.add(None::<Uuid>).unwrap();
        arguments.add(None::<Vec<String>>).unwrap();
        arguments.add(51_i64).unwrap();
        arguments.add(4_000).unwrap();
        match newest {
            None => arguments.add(None::<i32>).unwrap(),
            Some(newest) => arguments.add(newest).unwrap(),
        }
        let plan = plan(&db, &sql, arguments).await;
        assert!(plan.contains(index), "{newest:?}: {plan}");
        // Unused sort keys must drop out, so that the index can provide the order by attempts.
        let sorted = plan.lines().find(|line| line.contains("Sort Key")).unwrap_or_default();
        assert_eq!(sorted.contains("attempts"), newest.is_none(), "{newest:?}: {plan}");
        assert!(!sorted.contains("CASE"), "{newest:?}: {plan}");
    }
    if db.era() >= Era::D {
        // Rows that lack their state were never tried: nobody looks for them.
        let keys = on(["service/work_rows/passing_inbox.sql", "service/judged/which_work_rows.sql"])
            .replace("inbox_rows", "stateless_inbox");
        let plan = plan(&db, &keys, filter(Some(10), true)).await;
        assert!(plan.contains("One-Time Filter: false") && !plan.contains("Scan"), "{plan}");
    }
}

async fn the_events_of_projection_items_are_read_only_where_a_filter_asks_for_them(db: TestDatabase) {
    let sql = on(["service/work_rows/passing_perspective.sql", "service/judged/which_work_rows.sql"]);
    let plan = plan(&db, &sql, filter(None, true)).await;
    assert!(!plan.contains("event_store") && !plan.contains("event_body"), "{plan}");
}

async fn a_shape_adds_nothing_to_the_plan_of_a_look_up(db: TestDatabase) {
    fill(&db).await;
    let ids = || {
        let mut arguments = PgArguments::default();
        arguments.add(vec![Uuid::max()]).unwrap();
        arguments
    };
    for file in [
        "service/other_ids/messages.sql",
        "service/streams/in_several_tables.sql",
        "service/dead_letters/back_in_work.sql",
    ] {
        let on_shapes = on([file]);
        let on_the_table = on_shapes.replace("inbox_rows", "wh_inbox");
        assert_ne!(on_shapes, on_the_table);
        // Aliases and costs may differ, so compare which relation each scan reads, and how.
        let scans = |plan: String| -> Vec<String> {
            let scans = plan.lines().filter_map(|line| line.split_once("Scan ")?.1.split_once("  (cost"));
            scans.map(|(scan, _)| scan.rsplit_once(' ').unwrap().0.to_owned()).collect()
        };
        let expected = scans(plan(&db, &on_the_table, ids()).await);
        assert!(expected.iter().any(|scan| scan.contains("wh_inbox")), "{expected:?}");
        assert_eq!(scans(plan(&db, &on_shapes, ids()).await), expected, "{file}");
    }
}

async fn dead_letters_come_by_their_primary_key_either_way(db: TestDatabase) {
    let home = db.era().dead_letter_schema();
    db.execute(&format!(
        "INSERT INTO {home}.wh_dead_letters (dead_letter_id, source_table, source_id, message_type, envelope,
                 failure_reason, attempts_when_dlq, generation)
             SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), 'T', '{{}}', 1, 10, 'g' FROM generate_series(1, 20000);
         ANALYZE {home}.wh_dead_letters"
    ))
    .await;
    let sql = on(["service/dead_letters/passing.sql", "service/dead_letters/list.sql"]);
    for (newest, scan) in [(true, "Index Scan Backward using"), (false, "Index Scan using")] {
        for after in [None, Some(Uuid::from_u128(u128::MAX / 2))] {
            let mut arguments = filter(None, false);
            arguments.add(after).unwrap();
            arguments.add(false).unwrap();
            arguments.add(51_i64).unwrap();
            arguments.add(4_000).unwrap();
            arguments.add(newest).unwrap();
            let plan = plan(&db, &sql, arguments).await;
            assert!(plan.contains(scan) && !plan.contains("Sort"), "{plan}");
            assert_eq!(plan.contains("Index Cond"), after.is_some(), "{plan}");
        }
    }
}

async fn failed_rows_are_counted_by_the_index_of_failed_rows(db: TestDatabase) {
    fill(&db).await;
    let mut arguments = filter(None, true);
    arguments.add("reason").unwrap();
    arguments.add(Vec::<chrono::DateTime<chrono::Utc>>::new()).unwrap();
    arguments.add(false).unwrap();
    arguments.add(4_000).unwrap();
    let plan =
        plan(&db, &on(["service/work_rows/passing_outbox.sql", "service/poison/histogram.sql"]), arguments)
            .await;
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
    let sql = &on(["service/streams/blocked_outbox.sql"]);
    let mut arguments = first_page();
    arguments.add(false).unwrap();
    arguments.add(false).unwrap();
    let plan = plan(&db, sql, arguments).await;
    assert!(!plan.contains("Seq Scan on wh_outbox"), "{plan}");
    // The rows are read once, however many results derive from them.
    assert_eq!(
        plan.matches("on idx_outbox_scheduled_for").count()
            + plan.matches("using idx_outbox_scheduled_for").count(),
        1,
        "{plan}"
    );
}

/// Builds a statement over the messages that the ids name.
macro_rules! replayed {
    ($file:literal) => {
        concat!(
            include_str!("../../src/store/service/replay/asked.sql"),
            include_str!(concat!("../../src/store/", $file))
        )
    };
}

/// A chunk's queries must cost the same however much is stored or already done, even with stale statistics.
async fn replay_and_undo_chunks_scan_no_whole_table(db: TestDatabase) {
    fill(&db).await;
    let home = db.era().dead_letter_schema();
    db.execute(&format!(
        "INSERT INTO {home}.wh_dead_letters (dead_letter_id, source_table, source_id, stream_id, message_type, envelope,
                 failure_reason, error_text, attempts_when_dlq, generation)
             SELECT gen_random_uuid(), 'wh_outbox', gen_random_uuid(), gen_random_uuid(), 'T', '{{}}', 1, repeat('x', 1500), 10, 'g'
             FROM generate_series(1, 20000);
         ANALYZE {home}.wh_dead_letters;
         INSERT INTO wh_event_store (event_id, stream_id, aggregate_id, aggregate_type, event_type, version{bodies})
             SELECT gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), 'A', 'T', 1{empty} FROM generate_series(1, 20000);
         ANALYZE wh_event_store;
         INSERT INTO whizbang_operator.operations (operation_id, action, service, actor, os_user, host, reason, tool_version, era)
             SELECT gen_random_uuid(), 'replay', 's', 'a', 'a', 'h', 'r', '1', 'C';
         INSERT INTO whizbang_operator.members (operation_id, ordinal, id)
             SELECT o.operation_id, g, gen_random_uuid() FROM whizbang_operator.operations AS o, generate_series(1, 20000) AS g;
         INSERT INTO whizbang_operator.items (operation_id, ordinal, named, message_id, dead_letter_id, result, before, chunk)
             SELECT o.operation_id, g, '', gen_random_uuid(), gen_random_uuid(), 'done', '{{}}', g / 500
             FROM whizbang_operator.operations AS o, generate_series(1, 20000) AS g",
        bodies = if db.era() == Era::B { ", event_data, metadata" } else { "" },
        empty = if db.era() == Era::B { ", '{}', '{}'" } else { "" },
    ))
    .await;
    let operation: Uuid = db.scalar("SELECT operation_id FROM whizbang_operator.operations").await;
    let ids: Vec<Uuid> = db
        .scalar(&format!(
            "SELECT array_agg(dead_letter_id) FROM (SELECT * FROM {home}.wh_dead_letters LIMIT 500) AS d"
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
    let evidence = concat!(
        include_str!("../../src/store/service/replay/records.sql"),
        include_str!("../../src/store/service/replay/evidence.sql")
    );
    let mut asked = vec![(evidence, with_ids())];
    if db.era() != Era::B {
        // There no index finds the dead letters of a message.
        let by_index = || {
            let mut arguments = with_ids();
            arguments.add(true).unwrap();
            arguments
        };
        asked.push((replayed!("service/writes/replay/lock.sql"), by_index()));
        asked.push((replayed!("service/replay/candidates.sql"), by_index()));
    }
    let mut deaths = with_ids();
    deaths.add("s").unwrap();
    deaths.add(4_000).unwrap();
    asked.push((include_str!("../../src/store/service/replay/former_deaths.sql"), deaths));
    let mut claim = of_operation();
    claim.add(10_000).unwrap();
    claim.add(500).unwrap();
    claim.add(i32::MAX).unwrap();
    asked.push((include_str!("../../src/store/record/bulk/claim.sql"), claim));
    let mut take_out = of_operation();
    take_out.add((10_000..10_500).collect::<Vec<i32>>()).unwrap();
    take_out.add(10_000).unwrap();
    take_out.add(10_499).unwrap();
    asked.push((include_str!("../../src/store/record/bulk/take_out.sql"), take_out));
    let mut unreserve = of_operation();
    unreserve.add((10_000..10_500).collect::<Vec<i32>>()).unwrap();
    unreserve.add(i64::MAX).unwrap();
    asked.push((include_str!("../../src/store/service/writes/bulk/unreserve.sql"), unreserve));
    let mut to_reserve = of_operation();
    to_reserve.add(10_000).unwrap();
    to_reserve.add(500_i64).unwrap();
    asked.push((include_str!("../../src/store/service/writes/bulk/to_reserve.sql"), to_reserve));
    let mut reserve = of_operation();
    reserve.add((10_000..10_500).collect::<Vec<i32>>()).unwrap();
    reserve.add(10_000).unwrap();
    reserve.add(10_499).unwrap();
    reserve.add(ids[..500].to_vec()).unwrap();
    reserve.add("ann").unwrap();
    reserve.add("reserved").unwrap();
    asked.push((include_str!("../../src/store/service/writes/bulk/reserve.sql"), reserve));
    let given_back = [
        include_str!("../../src/store/service/writes/dispositions/given_back.sql"),
        include_str!("../../src/store/service/writes/rows/give.sql"),
    ]
    .concat();
    let given_back = given_back.replace("{table}", "wh_dead_letters").replace("{key}", "dead_letter_id");
    let given_back = given_back.replace("{changes}", "recovery_status = new.recovery_status");
    let mut reserved = PgArguments::default();
    reserved.add(ids[..500].to_vec()).unwrap();
    reserved.add(vec![Json(serde_json::json!({"notes_since": "reserved"})); 500]).unwrap();
    asked.push((&given_back, reserved));
    let recorded = include_str!("../../src/store/service/writes/rows/recorded.sql");
    let give = [recorded, include_str!("../../src/store/service/writes/rows/give.sql")].concat();
    let changes = [
        ("wh_outbox", "message_id", "attempts = new.attempts"),
        ("wh_dead_letters", "dead_letter_id", "recovery_status = new.recovery_status"),
    ];
    let changes = changes.map(|(table, key, change)| {
        give.replace("{table}", table).replace("{key}", key).replace("{changes}", change)
    });
    for change in &changes {
        let mut arguments = of_operation();
        arguments.add((10_000..10_050).collect::<Vec<i32>>()).unwrap();
        arguments.add(vec![Json(serde_json::json!({})); 50]).unwrap();
        asked.push((change, arguments));
    }
    let remove = include_str!("../../src/store/service/writes/rows/remove.sql");
    let remove = remove.replace("{table}", "wh_inbox").replace("{key}", "message_id");
    asked.push((&remove, with_ids()));
    let find_neighbours = on(["service/replay/outbox_neighbours.sql"]);
    if db.era() >= Era::D {
        let mut neighbours = PgArguments::default();
        neighbours.add(ids[..10].to_vec()).unwrap();
        neighbours.add(Vec::<Uuid>::new()).unwrap();
        neighbours.add(false).unwrap();
        neighbours.add(ids[..10].to_vec()).unwrap();
        asked.push((&find_neighbours, neighbours));
    }
    for (sql, arguments) in asked {
        let plan = plan(&db, sql, arguments).await;
        let scans = plan.lines().filter(|line| {
            ["items", "members", "wh_dead_letters", "wh_event_store", "wh_inbox", "wh_outbox"]
                .iter()
                .any(|table| line.contains(&format!("Seq Scan on {table}")))
        });
        assert_eq!(scans.collect::<Vec<_>>(), Vec::<&str>::new(), "{sql}\n{plan}");
        let all_members = format!("Index Cond: (operation_id = '{operation}'::uuid)");
        assert!(!plan.contains(&all_members), "{sql}\n{plan}");
    }
}
