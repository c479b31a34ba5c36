//! The statements against the catalogs: every declared query is prepared on every era that has what
//! it needs, and each fixture has the tables, triggers and functions that the real schema of its
//! era had (tests/fixtures/catalogs).

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;
use sqlx::{AssertSqlSafe, Executor, FromRow, PgConnection, SqlSafeStr};
use uuid::Uuid;
use whizbang::testing::{Capabilities, Query};

use crate::approvals::store;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::{on_every_era, on_every_era_and_e};

on_every_era!(
    always:
    a_fixture_has_the_columns_of_its_era,
    a_fixture_has_the_triggers_of_its_era,
    a_fixture_has_the_functions_of_its_era,
);
on_every_era_and_e!(a_second_session_waits_for_a_locked_row);

fn files(folder: &Path, kind: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(files(&path, kind));
        } else if path.extension().is_some_and(|extension| extension == kind) {
            found.push(path);
        }
    }

    found.sort();
    found
}

/// The declared query whose name ends like this, such as `dead_letters::LIST`.
pub fn query(name: &str) -> Query {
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

/// Splits SQL into statements, keeping function bodies intact.
fn single_statements(text: &str) -> Vec<String> {
    if text.contains("$$") {
        return vec![text.to_owned()];
    }

    let code: Vec<&str> = text
        .lines()
        .filter_map(|line| line.split("-- ").next())
        .filter(|line| line.trim() != "--")
        .collect();
    let statements = code.join("\n");
    let statements = statements
        .split(';')
        .filter(|statement| !statement.trim().is_empty());

    statements.map(str::to_owned).collect()
}

/// What a database has: `table`, `table.column`, `function name`, `public.table`,
/// `whizbang_operator`.
async fn capabilities(db: &TestDatabase) -> BTreeSet<String> {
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

/// What whizbang finds in a database.
pub async fn probed(db: &TestDatabase) -> Capabilities {
    store(&db.url())
        .read(async |tx| Ok(tx.capabilities().clone()))
        .await
        .unwrap()
}

/// Prepares each query whose needs the database meets, in all of its forms. Returns those queries,
/// or panics.
async fn prepare_all(db: &TestDatabase) -> BTreeSet<(&'static str, Option<&'static str>)> {
    let has = capabilities(db).await;
    let schema = probed(db).await;
    let unmigrated = Capabilities {
        operator_schema: false,
        ..schema.clone()
    };
    let mut connection = db.connect().await;
    let path = if db.era() == Era::B {
        format!("{SCHEMA}, public")
    } else {
        SCHEMA.to_owned()
    };
    connection
        .execute(AssertSqlSafe(format!(
            "SET search_path = pg_catalog, {path}"
        )))
        .await
        .unwrap();

    let mut prepared = BTreeSet::new();
    let mut wrong = Vec::new();
    for (query, table) in queries_on_tables() {
        if !query
            .needs
            .iter()
            .chain(&table)
            .all(|need| has.contains(*need))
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
            if let Err(error) = connection.prepare(AssertSqlSafe(sql).into_sql_str()).await {
                wrong.push(format!("{} {table:?}: {error}", query.name));
            }
        }
    }

    assert!(
        wrong.is_empty(),
        "on era {}:\n{}",
        db.era().letter(),
        wrong.join("\n")
    );

    prepared
}

#[tokio::test]
async fn every_query_prepares_on_every_era_that_has_what_it_needs() {
    let mut prepared = BTreeSet::new();
    for era in [Era::A, Era::B, Era::C, Era::D, Era::E, Era::EPlus] {
        let db = TestDatabase::new(era).await;
        // No fixture has these, so one database gets them.
        if era == Era::C {
            db.execute(&format!(
                "CREATE FUNCTION {SCHEMA}.wh_instance_is_live(uuid) RETURNS boolean
                   LANGUAGE sql AS 'SELECT true';
                 CREATE TABLE public.wh_dead_letters (LIKE {SCHEMA}.wh_dead_letters)"
            ))
            .await;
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

    let declaring: BTreeSet<String> = files(&root, "rs")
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
    query.sql_for(&Capabilities::default(), None) != sql
}

/// A shape is the bare table on one schema and a join on the next, so a lock on it would take
/// different rows.
#[test]
fn locking_statements_name_the_real_tables() {
    let locks = |query: &Query| {
        ["FOR UPDATE", "FOR SHARE", "FOR NO KEY UPDATE"]
            .iter()
            .any(|lock| query.text().contains(lock))
    };
    let locking: Vec<Query> = Query::all().into_iter().filter(locks).collect();
    assert!(locking.len() > 5 && names_a_shape("SELECT FROM inbox_rows AS w FOR UPDATE"));

    for query in locking {
        assert!(!names_a_shape(&query.text()), "{}", query.name);
    }
}

/// The checks of what changes the service's tables look for their real names.
#[test]
fn no_statement_deletes_from_a_shape() {
    for query in Query::all() {
        for rest in query.text().split("DELETE FROM ").skip(1) {
            let table = rest.split_whitespace().next().unwrap();
            assert!(!names_a_shape(&format!("FROM {table}")), "{}", query.name);
        }
    }
}

async fn a_second_session_waits_for_a_locked_row(db: TestDatabase) {
    let has = capabilities(&db).await;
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
            .filter(|table| has.contains(*table))
            .collect();
        let lock = query(if tables.len() > 1 {
            "rows::LOCK_INBOX"
        } else {
            "rows::LOCK"
        });
        let lock = lock.sql_for(&probed(&db).await, Some(tables[0]));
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

#[derive(Debug, FromRow, PartialEq, Eq, PartialOrd, Ord)]
struct Column {
    name: String,
    r#type: String,
    nullable: bool,
}

/// What the real schema had. Era E has no catalog of its own, and gets that of E+.
fn catalog(era: Era) -> Value {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/catalogs");
    let letter = if era == Era::EPlus { "e" } else { era.letter() };
    let prefix = format!("era-{letter}-");
    let file = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .find(|path| {
            path.file_name()
                .unwrap()
                .to_str()
                .unwrap()
                .starts_with(&prefix)
        });

    serde_json::from_str(&fs::read_to_string(file.unwrap()).unwrap()).unwrap()
}

/// The catalog's tables, each with its qualified name in a test database.
fn catalog_tables(era: Era) -> Vec<(String, Value)> {
    let named = |table: &Value| {
        let schema = if table["schema"] == "public" {
            "public"
        } else {
            SCHEMA
        };

        (
            format!("{schema}.{}", table["table"].as_str().unwrap()),
            table.clone(),
        )
    };

    let tables: Vec<_> = catalog(era)["tables"]
        .as_array()
        .unwrap()
        .iter()
        .map(named)
        .collect();
    assert!(tables.len() > 20);
    tables
}

async fn columns(connection: &mut PgConnection, table: &str) -> BTreeSet<Column> {
    let found = sqlx::query_as(
        "SELECT a.attname::text AS name, format_type(a.atttypid, a.atttypmod) AS type,
           NOT a.attnotnull AS nullable
         FROM pg_attribute a WHERE a.attrelid = to_regclass($1) AND a.attnum > 0
           AND NOT a.attisdropped",
    );

    found
        .bind(table)
        .fetch_all(connection)
        .await
        .unwrap()
        .into_iter()
        .collect()
}

fn catalog_columns(table: &Value) -> BTreeSet<Column> {
    let column = |column: &Value| Column {
        name: column["name"].as_str().unwrap().to_owned(),
        r#type: column["type"].as_str().unwrap().to_owned(),
        nullable: column["nullable"].as_bool().unwrap(),
    };

    table["columns"]
        .as_array()
        .unwrap()
        .iter()
        .map(column)
        .collect()
}

async fn a_fixture_has_the_columns_of_its_era(db: TestDatabase) {
    let mut connection = db.connect().await;
    for (name, table) in catalog_tables(db.era()) {
        assert_eq!(
            columns(&mut connection, &name).await,
            catalog_columns(&table),
            "{name}"
        );
    }
}

#[tokio::test]
async fn era_e_has_only_columns_of_e_plus() {
    let db = TestDatabase::new(Era::E).await;
    let mut connection = db.connect().await;
    let typed = |columns: BTreeSet<Column>| -> BTreeSet<_> {
        columns
            .into_iter()
            .map(|column| (column.name, column.r#type))
            .collect()
    };

    for (name, table) in catalog_tables(Era::E) {
        let found = typed(columns(&mut connection, &name).await);
        assert!(
            found.is_subset(&typed(catalog_columns(&table))),
            "{name}: {found:?}"
        );
    }
}

async fn a_fixture_has_the_triggers_of_its_era(db: TestDatabase) {
    for (name, table) in catalog_tables(db.era()) {
        let triggers = table["triggers"].as_array().into_iter().flatten();
        let expected: BTreeSet<&str> = triggers.map(|trigger| trigger.as_str().unwrap()).collect();
        let found: Vec<String> = db
            .scalar(&format!(
                "SELECT ARRAY(SELECT tgname::text FROM pg_trigger \
                 WHERE tgrelid = '{name}'::regclass AND NOT tgisinternal)"
            ))
            .await;
        assert_eq!(
            found.iter().map(String::as_str).collect::<BTreeSet<_>>(),
            expected,
            "{name}"
        );
    }
}

/// The words of SQL or Rust code, ignoring comment lines.
fn words(code: &str) -> impl Iterator<Item = String> {
    let is_comment = |line: &&str| {
        ["--", "//"]
            .iter()
            .any(|mark| line.trim_start().starts_with(mark))
    };
    let lines = code.lines().filter(move |line| !is_comment(line));

    lines
        .flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric() && c != '_'))
        .map(str::to_owned)
}

/// The words of src/store, and those of every function that they reach in this database.
async fn reached_from_the_store(db: &TestDatabase) -> BTreeSet<String> {
    let bodies: Value = db
        .scalar(&format!(
            "SELECT jsonb_object_agg(proname, prosrc) FROM pg_proc
             WHERE pronamespace IN ('{SCHEMA}'::regnamespace, 'public'::regnamespace)"
        ))
        .await;

    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/store");
    let mut open = Vec::new();
    for file in [files(&root, "sql"), files(&root, "rs")].concat() {
        open.extend(words(&fs::read_to_string(file).unwrap()));
    }

    let mut reached = BTreeSet::new();
    while let Some(word) = open.pop() {
        let body = bodies[&word].as_str().unwrap_or_default();
        if reached.insert(word) {
            open.extend(words(body));
        }
    }

    reached
}

async fn a_fixture_has_the_functions_of_its_era(db: TestDatabase) {
    let reached = reached_from_the_store(&db).await;
    let mut connection = db.connect().await;

    // The catalogs write row types with their schema.
    connection
        .execute("SET search_path = pg_catalog")
        .await
        .unwrap();

    let catalog = catalog(db.era());
    let mut compared = 0;
    for (schema, functions) in catalog["functions"].as_object().unwrap() {
        let schema = if schema == "public" { "public" } else { SCHEMA };
        for function in functions.as_array().unwrap() {
            let text = |key: &str| function[key].as_str().unwrap().to_owned();
            let name = text("name");
            if !reached.contains(&name) {
                continue;
            }

            compared += 1;
            let found: Vec<(String, String)> = sqlx::query_as(
                "SELECT pg_get_function_arguments(p.oid), pg_get_function_result(p.oid)
                 FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
                   WHERE n.nspname = $1 AND p.proname = $2",
            )
            .bind(schema)
            .bind(&name)
            .fetch_all(&mut connection)
            .await
            .unwrap();
            assert_eq!(
                found,
                [(text("arguments"), text("returns"))],
                "{schema}.{name}"
            );
        }
    }

    assert!(compared >= 3, "{compared}");
}
