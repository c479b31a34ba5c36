//! The declared queries: each prepares on every era that has what it needs, and locks and deletes
//! name the real tables.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use sqlx::{AssertSqlSafe, Executor, SqlSafeStr};
use uuid::Uuid;
use whizbang::testing::{AuditSchema, Capabilities, Query, replace_parameters};

use crate::approvals::open_store;
use crate::catalog::find_files;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;

/// The declared query whose name ends like this, such as `dead_letters::LIST`.
pub fn find_query(name: &str) -> Query {
    let found: Vec<Query> = Query::all()
        .into_iter()
        .filter(|query| query.name.ends_with(&format!("::{name}")))
        .collect();
    assert_eq!(found.len(), 1, "{name}");
    found[0]
}

/// Each query with each of its tables, if it has any.
fn queries_on_tables() -> Vec<(Query, Option<&'static str>)> {
    let on_tables = |query: Query| match query.tables {
        [] => vec![(query, None)],
        tables => tables.iter().map(|table| (query, Some(*table))).collect(),
    };
    Query::all().into_iter().flat_map(on_tables).collect()
}

/// Numbers the parameters of a statement in the order of their first use, and lists their names.
pub fn number_parameters(sql: &str) -> (String, Vec<String>) {
    let mut names: Vec<String> = Vec::new();
    let numbered = replace_parameters(sql, |name| {
        let index = names.iter().position(|known| known == name);
        let index = index.unwrap_or_else(|| {
            names.push(name.to_owned());
            names.len() - 1
        });
        Some(format!("${}", index + 1))
    });
    (numbered, names)
}

/// Splits SQL into statements, keeping function bodies intact.
fn single_statements(text: &str) -> Vec<String> {
    if text.contains("$$") {
        return vec![text.to_owned()];
    }

    let statements = text
        .split(';')
        .filter(|statement| !statement.trim().is_empty());
    statements.map(str::to_owned).collect()
}

/// Lists the objects in a database, as `table`, `table.column`, `function name`, `public.table` or
/// `whizbang_operator`.
async fn list_objects(db: &TestDatabase) -> BTreeSet<String> {
    let names: Vec<String> = db
        .scalar(&format!(
            "SELECT array_agg(name) FROM (
             SELECT unnest(ARRAY[c.relname::text, c.relname || '.' || a.attname,
               n.nspname || '.' || c.relname]) AS name
               FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a
                 ON a.attrelid = c.oid
              WHERE c.relname LIKE 'wh\\_%' AND a.attnum > 0 AND NOT a.attisdropped
             UNION SELECT 'function ' || p.proname
               FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
              WHERE n.nspname IN ('{SCHEMA}', 'public')
             UNION SELECT nspname::text FROM pg_namespace) AS names"
        ))
        .await;

    names.into_iter().collect()
}

/// Returns the capabilities that whizbang detects in a database.
pub async fn probe_capabilities(db: &TestDatabase) -> Capabilities {
    open_store(&db.url())
        .read(async |tx| Ok(tx.capabilities().clone()))
        .await
        .unwrap()
}

/// The search path with which whizbang sends its statements.
pub fn search_path_of(db: &TestDatabase) -> String {
    if db.era() <= Era::V0_962 {
        format!("pg_catalog, {SCHEMA}, public")
    } else {
        format!("pg_catalog, {SCHEMA}")
    }
}

/// Prepares each query whose needs the database meets, in all of its forms. Returns those queries,
/// or panics.
async fn prepare_all(db: &TestDatabase) -> BTreeSet<(&'static str, Option<&'static str>)> {
    let mut available = list_objects(db).await;
    // These shapes stand in for a table, and every era has them.
    available.extend(
        [
            "outbox_queue",
            "inbox_queue",
            "projection_queue",
            "inbox_states",
        ]
        .map(str::to_owned),
    );
    let schema = probe_capabilities(db).await;
    let unmigrated = Capabilities {
        audit_schema: AuditSchema::Missing,
        ..schema.clone()
    };
    let mut connection = db.connect().await;
    let set_path = format!("SET search_path = {}", search_path_of(db));
    connection.execute(AssertSqlSafe(set_path)).await.unwrap();

    let mut prepared = BTreeSet::new();
    let mut errors = Vec::new();
    for (query, table) in queries_on_tables() {
        if !query
            .needs
            .iter()
            .chain(&table)
            .all(|need| available.contains(*need))
        {
            continue;
        }

        prepared.insert((query.name, table));
        let forms = BTreeSet::from([
            query.sql_for(&schema, table),
            query.bounded_sql_for(&schema, table),
            query.sql_for(&unmigrated, table),
        ]);

        for sql in forms.iter().flat_map(|sql| single_statements(sql)) {
            let (sql, _) = number_parameters(&sql);
            if let Err(error) = connection.prepare(AssertSqlSafe(sql).into_sql_str()).await {
                errors.push(format!("{} {table:?}: {error}", query.name));
            }
        }
    }

    assert!(
        errors.is_empty(),
        "on era {}:\n{}",
        db.era().name(),
        errors.join("\n")
    );

    prepared
}

#[suite::test(quick)]
async fn every_query_prepares_on_every_era_that_has_what_it_needs() {
    let mut prepared = BTreeSet::new();
    for era in Era::ALL {
        let db = TestDatabase::new(era).await;
        // No fixture has these, so one database gets them.
        if era == Era::V0_1024 {
            db.execute(&format!(
                "CREATE FUNCTION {SCHEMA}.fetch_outbox_batch(uuid[], uuid)
                   RETURNS TABLE (message_id uuid) LANGUAGE sql AS 'SELECT NULL::uuid';
                 CREATE TABLE public.wh_dead_letters (LIKE {SCHEMA}.wh_dead_letters)"
            ))
            .await;
            db.execute(include_str!("../fixtures/rebuilds.sql")).await;
        }

        prepared.extend(prepare_all(&db).await);
    }

    let declared = queries_on_tables()
        .into_iter()
        .map(|(query, table)| (query.name, table));
    let unreached: Vec<_> = declared
        .filter(|declared| !prepared.contains(declared))
        .collect();
    assert!(
        unreached.is_empty(),
        "no era has what these need: {unreached:?}"
    );
}

/// The linker collects the queries, so check that it has lost none.
#[test]
fn every_module_that_declares_queries_is_reached() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let declares = |file: &PathBuf| fs::read_to_string(file).unwrap().contains("\nqueries! {");
    let module = |file: PathBuf| {
        let path = file.strip_prefix(&root).unwrap().with_extension("");
        format!(
            "whizbang::{}",
            path.to_str()
                .unwrap()
                .trim_end_matches("/mod")
                .replace('/', "::")
        )
    };

    let declaring: BTreeSet<String> = find_files(&root, "rs")
        .into_iter()
        .filter(declares)
        .map(module)
        .collect();
    let reached = Query::all()
        .into_iter()
        .map(|query| query.name.rsplit_once("::").unwrap().0.to_owned());
    assert_eq!(reached.collect::<BTreeSet<_>>(), declaring);
    assert!(declaring.len() > 30);
}

fn names_a_shape(sql: &str) -> bool {
    let query = Query {
        name: "",
        parts: Box::leak(Box::new([&*sql.to_owned().leak()])),
        needs: &[],
        tables: &[],
    };
    // A macro changes the text too, but a shape adds the name of a table.
    let expanded = query.sql_for(&Capabilities::default(), None);
    expanded.matches("wh_").count() > sql.matches("wh_").count()
}

/// A shape is the bare table on one schema and a join on the next, so a lock on it would take
/// different rows. A lock doesn't reach into a WITH query that another part defines.
#[test]
fn locking_statements_name_the_real_tables() {
    let locks = |part: &&str| {
        ["FOR UPDATE", "FOR SHARE", "FOR NO KEY UPDATE"]
            .iter()
            .any(|lock| part.contains(lock))
    };
    let parts = Query::all().into_iter().flat_map(|query| query.parts);
    let locking: Vec<&str> = parts.copied().filter(locks).collect();
    assert!(locking.len() > 5 && names_a_shape("SELECT FROM inbox_rows AS w FOR UPDATE"));

    for part in locking {
        assert!(!names_a_shape(part), "{part}");
    }
}

/// The checks for writes to the service's tables look for their real names.
#[test]
fn no_statement_deletes_from_a_shape() {
    for query in Query::all() {
        for rest in query.text().split("DELETE FROM ").skip(1) {
            let table = rest.split_whitespace().next().unwrap();
            assert!(!names_a_shape(&format!("FROM {table}")), "{}", query.name);
        }
    }
}

#[suite::test(
    quick,
    each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, StandAlone, V0_8901)
)]
async fn a_second_session_waits_for_a_locked_row(db: TestDatabase) {
    let available = list_objects(&db).await;
    let rows = [
        (Row::outbox(), &["wh_outbox"][..]),
        (Row::inbox(), &["wh_inbox", "wh_inbox_state"]),
        (Row::perspective_event(), &["wh_perspective_events"]),
    ];

    for (row, tables) in rows {
        let id = db.insert(row).await;
        let tables: Vec<&str> = tables
            .iter()
            .copied()
            .filter(|table| available.contains(*table))
            .collect();
        let lock = find_query(if tables.len() > 1 {
            "rows::LOCK_INBOX"
        } else {
            "rows::LOCK"
        });
        let lock = lock.sql_for(&probe_capabilities(&db).await, Some(tables[0]));
        let (lock, _) = number_parameters(&lock);
        let mut holder = db.connect().await;
        holder.execute("BEGIN").await.unwrap();

        let locked: Vec<Uuid> = sqlx::query_scalar(AssertSqlSafe(lock.as_str()))
            .bind(vec![id])
            .fetch_all(&mut holder)
            .await
            .unwrap();
        assert_eq!(locked, [id]);

        for table in tables {
            let other = format!("SELECT FROM {table} FOR UPDATE NOWAIT");
            let refused = sqlx::query(AssertSqlSafe(other.as_str()))
                .fetch_all(&mut db.connect().await)
                .await
                .unwrap_err();
            assert_eq!(
                refused.into_database_error().unwrap().code().unwrap(),
                "55P03",
                "{table}"
            );
        }
    }
}
