//! Each era has the tables, triggers, indexes and functions of its release, as far as
//! `tests/fixtures/catalogs` lists them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;
use sqlx::{Executor, FromRow, PgConnection};

use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::real_schema;

pub fn find_files(dir: &Path, kind: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(find_files(&path, kind));
        } else if path.extension().is_some_and(|extension| extension == kind) {
            found.push(path);
        }
    }

    found.sort();
    found
}

#[derive(Debug, FromRow, PartialEq, Eq, PartialOrd, Ord)]
struct Column {
    name: String,
    r#type: String,
    nullable: bool,
}

/// What the release has. The catalogs of 0.2603 and 0.2624 are from a few releases later.
fn load_catalog(era: Era) -> Value {
    let release = match era {
        Era::V0_962 => "0.962.0",
        Era::V0_1024 => "0.1024.0",
        Era::V0_2603 => "0.2606.0",
        Era::V0_2624 => "0.2626.0",
        Era::V0_4521 => "0.4521.0",
        Era::V0_8901 => "0.8901.0",
        Era::V0_502 | Era::StandAlone => panic!("{era:?} was never released"),
    };
    let file = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join(format!("tests/fixtures/catalogs/{release}.json"));

    serde_json::from_str(&fs::read_to_string(file).unwrap()).unwrap()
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

    let tables: Vec<_> = load_catalog(era)["tables"]
        .as_array()
        .unwrap()
        .iter()
        .map(named)
        .collect();
    assert!(tables.len() >= 20);
    tables
}

async fn fetch_columns(connection: &mut PgConnection, table: &str) -> BTreeSet<Column> {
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

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, V0_8901))]
async fn a_fixture_has_the_columns_of_its_era(db: TestDatabase) {
    if real_schema::skip_stand_alone_test() {
        return;
    }

    let mut connection = db.connect().await;
    for (name, table) in catalog_tables(db.era()) {
        assert_eq!(
            fetch_columns(&mut connection, &name).await,
            catalog_columns(&table),
            "{name}"
        );
    }
}

#[suite::test(quick, era(StandAlone))]
async fn the_stand_alone_schema_has_only_columns_of_the_next_release(db: TestDatabase) {
    let mut connection = db.connect().await;
    let names = |columns: BTreeSet<Column>| -> BTreeSet<_> {
        columns.into_iter().map(|column| column.name).collect()
    };

    for (name, table) in catalog_tables(Era::V0_8901) {
        let found = names(fetch_columns(&mut connection, &name).await);
        let released = names(catalog_columns(&table));
        assert!(found.is_subset(&released), "{name}: {found:?}");
    }
}

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, V0_8901))]
async fn a_fixture_has_the_triggers_of_its_era(db: TestDatabase) {
    if real_schema::skip_stand_alone_test() {
        return;
    }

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

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, V0_8901))]
async fn the_large_tables_have_the_indexes_of_their_era(db: TestDatabase) {
    if real_schema::skip_stand_alone_test() {
        return;
    }

    let mut tables = catalog_tables(db.era());
    tables.retain(|(_, table)| table["indexes"].is_array());
    assert!(tables.len() >= 5);

    for (name, table) in tables {
        let to_entry = |index: &Value| {
            (
                index["name"].as_str().unwrap().to_owned(),
                index["definition"].clone(),
            )
        };
        let expected: Value = table["indexes"]
            .as_array()
            .unwrap()
            .iter()
            .map(to_entry)
            .collect();
        let found: Value = db
            .scalar(&format!(
                "SELECT jsonb_object_agg(indexname, split_part(indexdef, ' USING ', 2))
                 FROM pg_indexes WHERE schemaname || '.' || tablename = '{name}'"
            ))
            .await;
        assert_eq!(found, expected, "{name}");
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
async fn words_reachable_from_store(db: &TestDatabase) -> BTreeSet<String> {
    let bodies: Value = db
        .scalar(&format!(
            "SELECT jsonb_object_agg(proname, prosrc) FROM pg_proc
             WHERE pronamespace IN ('{SCHEMA}'::regnamespace, 'public'::regnamespace)"
        ))
        .await;

    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/store");
    let mut open = Vec::new();
    for file in [find_files(&root, "sql"), find_files(&root, "rs")].concat() {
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

#[suite::test(quick, each_era(V0_962, V0_1024, V0_2603, V0_2624, V0_4521, V0_8901))]
async fn a_fixture_has_the_functions_of_its_era(db: TestDatabase) {
    if real_schema::skip_stand_alone_test() {
        return;
    }

    let reached = words_reachable_from_store(&db).await;
    let mut connection = db.connect().await;

    // The catalogs write row types with their schema.
    connection
        .execute("SET search_path = pg_catalog")
        .await
        .unwrap();

    let catalog = load_catalog(db.era());
    let mut compared = 0;
    for (schema, functions) in catalog["functions"].as_object().unwrap() {
        let schema = if schema == "public" { "public" } else { SCHEMA };
        for function in functions.as_array().unwrap() {
            let text = |key: &str| function[key].as_str().unwrap().to_owned();
            let name = text("name");
            // whizbang only looks at the claims, and never calls one.
            if !reached.contains(&name) || name.starts_with("claim_") {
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
