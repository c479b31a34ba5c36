//! The statements against the catalogs: every .sql file is prepared on every era that has what it needs, and each
//! fixture has the tables, triggers and functions that the real schema of its era had (tests/fixtures/catalogs).

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;
use sqlx::{AssertSqlSafe, Executor, FromRow, PgConnection, SqlSafeStr};
use uuid::Uuid;
use whizbang::testing::shapes::{Capabilities, fit};

use crate::approvals::store;
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::era::Era;
use crate::support::row::Row;
use crate::{on_every_era, on_every_era_and_e};

on_every_era!(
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

fn statements() -> Vec<(String, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/store");
    let name = |path: &Path| path.strip_prefix(&root).unwrap().to_str().unwrap().to_owned();
    files(&root, "sql").iter().map(|path| (name(path), fs::read_to_string(path).unwrap())).collect()
}

/// A statement as it is sent, with the table that its marks stand for.
struct SentStatement {
    name: String,
    text: String,
    table: Option<String>,
}

/// Assembles the statements as the program sends them.
///
/// `with:` puts a file after each file that it names. `around:` names its wrapper. `then:` names what follows it, on
/// the named table or on each of the statement's tables. A file that others name is not a statement by itself.
fn sent() -> Vec<SentStatement> {
    let files: BTreeMap<String, String> = statements().into_iter().collect();
    let named = |text| {
        let parts = ["-- with:", "-- around:", "-- then:"].map(|label| header(text, label));
        parts.concat().into_iter().map(|part| part.split_once(" on ").map_or(part, |(part, _)| part))
    };
    let parts: BTreeSet<&str> = files
        .values()
        .flat_map(|text| named(text.as_str()))
        .flat_map(|part| files.keys().filter(|file| names(part, file)).map(String::as_str))
        .collect();
    let whole = files.keys().filter(|name| !parts.contains(name.as_str()));
    whole.flat_map(|name| forms(&files, name)).flat_map(|form| on_tables(&files, form)).collect()
}

/// A statement for each of the tables that it is for.
fn on_tables(files: &BTreeMap<String, String>, (name, text): (String, String)) -> Vec<SentStatement> {
    let then = header(&text, "-- then:");
    let mut sent = Vec::new();
    for next in &then {
        let (next, on) = next.split_once(" on ").map_or((*next, None), |(next, on)| (next, Some(on)));
        let tables = header(&files[next], "-- tables:");
        sent.extend(tables.into_iter().filter(|table| on.is_none_or(|on| on == *table)).map(|table| {
            SentStatement {
                name: format!("{name} then {next} on {table}"),
                text: format!("{}{text}{}", needs(&[&text, &files[next]]), files[next]),
                table: Some(table.to_owned()),
            }
        }));
    }
    let tables = header(&text, "-- tables:");
    if then.is_empty() && tables.is_empty() {
        sent.push(SentStatement { name: name.clone(), text: text.clone(), table: None });
    } else if then.is_empty() {
        let on = |table: &&str| SentStatement {
            name: name.clone(),
            text: text.clone(),
            table: Some((*table).to_owned()),
        };
        sent.extend(tables.iter().map(on));
    }
    sent
}

/// Combines a file with each of its prefixes, recursively. It inherits their needs.
fn forms(files: &BTreeMap<String, String>, name: &str) -> Vec<(String, String)> {
    let text = &files[name];
    let with = header(text, "-- with:");
    if with.is_empty() {
        return vec![(name.to_owned(), text.clone())];
    }
    let (begin, end) = match header(text, "-- around:").first() {
        Some(around) => (format!("{}(", files[*around]), ")) AS c"),
        None => (String::new(), ""),
    };
    let mut sent = Vec::new();
    for pattern in with {
        let first: Vec<_> = files.keys().filter(|file| names(pattern, file)).collect();
        assert!(!first.is_empty(), "{name} follows {pattern}, which is not there");
        for (first, before) in first.into_iter().flat_map(|first| forms(files, first)) {
            let whole = format!("{}{begin}{before}{text}{end}", needs(&[text, &before]));
            if first.ends_with("passing_inbox.sql") {
                // `on_work_rows` sends it once for each kind of row in a split inbox.
                for shape in ["stateful_inbox", "stateless_inbox"] {
                    let split = whole.replacen("-- needs: ", "-- needs: wh_inbox_state, ", 1);
                    sent.push((format!("{name} on {shape}"), split.replace("inbox_rows", shape)));
                }
            }
            sent.push((format!("{name} with {first}"), whole));
        }
    }
    sent
}

/// The needs of all these texts, as a header.
fn needs(texts: &[&str]) -> String {
    let needs: Vec<&str> = texts.iter().flat_map(|text| header(text, "-- needs:")).collect();
    format!("-- needs: {}\n", needs.join(", "))
}

/// Whether `name`, which may contain a `*`, matches the file.
fn names(name: &str, file: &str) -> bool {
    match name.split_once('*') {
        Some((begin, end)) => file.starts_with(begin) && file.ends_with(end),
        None => name == file,
    }
}

/// Splits a file into statements, keeping function bodies intact.
fn single_statements(text: &str) -> Vec<String> {
    if text.contains("$$") {
        return vec![text.to_owned()];
    }
    let code: Vec<&str> = text.lines().filter_map(|line| line.split("--").next()).collect();
    let statements = code.join("\n");
    let statements = statements.split(';').filter(|statement| !statement.trim().is_empty());
    statements.map(str::to_owned).collect()
}

fn header<'t>(text: &'t str, label: &str) -> Vec<&'t str> {
    let line = text.lines().find_map(|line| line.strip_prefix(label));
    let list = line.into_iter().flat_map(|list| list.split(','));
    list.map(str::trim).filter(|name| !name.is_empty()).collect()
}

/// What a database has: `table`, `table.column`, `function name`, `public.table`, `whizbang_operator`.
async fn capabilities(db: &TestDatabase) -> BTreeSet<String> {
    let names: Vec<String> = db
        .scalar(&format!(
            "SELECT array_agg(name) FROM (
                SELECT unnest(ARRAY[c.relname::text, c.relname || '.' || a.attname, n.nspname || '.' || c.relname]) AS name
                  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid
                 WHERE c.relname LIKE 'wh\\_%' AND a.attnum > 0 AND NOT a.attisdropped
                UNION SELECT 'function ' || p.proname FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
                 WHERE n.nspname IN ('{SCHEMA}', 'public')
                UNION SELECT nspname::text FROM pg_namespace) AS names"
        ))
        .await;
    names.into_iter().collect()
}

/// What the program finds in a database.
pub async fn probed(db: &TestDatabase) -> Capabilities {
    store(&db.url()).read(async |tx| Ok(tx.capabilities().clone())).await.unwrap()
}

/// The statement with its marks filled as the program does it where all columns of the table are written.
fn written(statement: &SentStatement, has: &BTreeSet<String>) -> String {
    let Some(table) = &statement.table else { return statement.text.clone() };
    let columns = |table: &str| -> Vec<String> {
        let columns = has.iter().filter_map(|name| name.strip_prefix(&format!("{table}.")));
        columns.map(str::to_owned).collect()
    };
    let list = |table: &str, write: fn(&String) -> String| {
        columns(table).iter().map(write).collect::<Vec<_>>().join(", ")
    };
    let value = |column: &String| format!("new.{column}");
    let change = |column: &String| format!("{column} = new.{column}");
    let keys = ["event_work_id", "dead_letter_id", "message_id"];
    let key = keys.into_iter().find(|key| has.contains(&format!("{table}.{key}"))).unwrap_or_default();
    [
        ("{table}", table.clone()),
        ("{key}", key.to_owned()),
        ("{order}", format!("w.{key}")),
        ("{held}", "SKIP LOCKED".to_owned()),
        ("{columns}", list(table, String::clone)),
        ("{values}", list(table, value)),
        ("{changes}", list(table, change)),
        ("{state_columns}", list("wh_inbox_state", String::clone)),
        ("{state_values}", list("wh_inbox_state", value)),
    ]
    .iter()
    .fold(statement.text.clone(), |text, (mark, filled)| text.replace(mark, filled))
}

#[tokio::test]
async fn every_statement_prepares_on_every_era_that_has_what_it_needs() {
    let statements = sent();
    assert!(statements.len() > 30);
    let mut prepared: BTreeMap<&str, usize> = BTreeMap::new();
    let mut wrong = Vec::new();
    for era in [Era::A, Era::B, Era::C, Era::D, Era::E, Era::EPlus] {
        let db = TestDatabase::new(era).await;
        if era == Era::C {
            db.execute(&format!(
                "CREATE FUNCTION {SCHEMA}.wh_instance_is_live(uuid) RETURNS boolean LANGUAGE sql AS 'SELECT true'"
            ))
            .await;
        }
        let has = capabilities(&db).await;
        let schema = probed(&db).await;
        let mut connection = db.connect().await;
        let path = if era == Era::B { format!("{SCHEMA}, public") } else { SCHEMA.to_owned() };
        connection.execute(AssertSqlSafe(format!("SET search_path = pg_catalog, {path}"))).await.unwrap();
        for statement in &statements {
            let (name, text) = (&statement.name, &written(statement, &has));
            let needs = header(text, "-- needs:");
            let has_table = statement.table.as_ref().is_none_or(|table| has.contains(table));
            if !has_table || !needs.iter().all(|need| has.contains(*need)) {
                continue;
            }
            *prepared.entry(name).or_default() += 1;
            for statement in single_statements(&fit(text, &schema)) {
                if let Err(error) = connection.prepare(AssertSqlSafe(statement).into_sql_str()).await {
                    wrong.push(format!("{name} on era {}: {error}", era.letter()));
                }
            }
        }
        // Dead letters can live in two schemas, and only one test database has both.
        if era == Era::C {
            db.execute(&format!("CREATE TABLE public.wh_dead_letters (LIKE {SCHEMA}.wh_dead_letters)")).await;
            let of_public = |statement: &&SentStatement| {
                header(&statement.text, "-- needs:").contains(&"public.wh_dead_letters")
            };
            for SentStatement { name, text, .. } in statements.iter().filter(of_public) {
                *prepared.entry(name).or_default() += 1;
                connection
                    .prepare(AssertSqlSafe(text.as_str()).into_sql_str())
                    .await
                    .unwrap_or_else(|error| panic!("{name}: {error}"));
            }
        }
    }
    wrong.extend(
        statements
            .iter()
            .filter(|statement| !prepared.contains_key(statement.name.as_str()))
            .map(|statement| format!("no era has what {} needs", statement.name)),
    );
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn names_a_shape(sql: &str) -> bool {
    fit(sql, &Capabilities::default()) != sql
}

/// A shape is the bare table on one schema and a join on the next, so a lock on it would take different rows.
#[test]
fn locking_statements_name_the_real_tables() {
    let locks = |statement: &SentStatement| {
        ["FOR UPDATE", "FOR SHARE", "FOR NO KEY UPDATE"].iter().any(|lock| statement.text.contains(lock))
    };
    let locking: Vec<SentStatement> = sent().into_iter().filter(locks).collect();
    assert!(locking.len() > 5 && names_a_shape("SELECT FROM inbox_rows AS w FOR UPDATE"));
    for SentStatement { name, text, .. } in locking {
        assert!(!names_a_shape(&text), "{name}");
    }
}

/// The checks of what changes the service's tables look for their real names.
#[test]
fn no_statement_deletes_from_a_shape() {
    for (name, text) in statements() {
        for rest in text.split("DELETE FROM ").skip(1) {
            let table = rest.split_whitespace().next().unwrap();
            assert!(!names_a_shape(&format!("FROM {table}")), "{name}");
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
        let tables: Vec<&str> = tables.iter().copied().filter(|table| has.contains(*table)).collect();
        let file = if tables.len() > 1 {
            "service/writes/rows/lock_inbox.sql"
        } else {
            "service/writes/rows/lock.sql"
        };
        let is_it = |lock: &SentStatement| lock.name == file && lock.table.as_deref() == Some(tables[0]);
        let lock = written(&sent().into_iter().find(is_it).unwrap(), &has);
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
            assert_eq!(refused.into_database_error().unwrap().code().unwrap(), "55P03", "{table}");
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
        .find(|path| path.file_name().unwrap().to_str().unwrap().starts_with(&prefix));
    serde_json::from_str(&fs::read_to_string(file.unwrap()).unwrap()).unwrap()
}

/// The catalog's tables, each with its qualified name in a test database.
fn catalog_tables(era: Era) -> Vec<(String, Value)> {
    let named = |table: &Value| {
        let schema = if table["schema"] == "public" { "public" } else { SCHEMA };
        (format!("{schema}.{}", table["table"].as_str().unwrap()), table.clone())
    };
    let tables: Vec<_> = catalog(era)["tables"].as_array().unwrap().iter().map(named).collect();
    assert!(tables.len() > 20);
    tables
}

async fn columns(connection: &mut PgConnection, table: &str) -> BTreeSet<Column> {
    let found = sqlx::query_as(
        "SELECT a.attname::text AS name, format_type(a.atttypid, a.atttypmod) AS type, NOT a.attnotnull AS nullable
           FROM pg_attribute a WHERE a.attrelid = to_regclass($1) AND a.attnum > 0 AND NOT a.attisdropped",
    );
    found.bind(table).fetch_all(connection).await.unwrap().into_iter().collect()
}

fn catalog_columns(table: &Value) -> BTreeSet<Column> {
    let column = |column: &Value| Column {
        name: column["name"].as_str().unwrap().to_owned(),
        r#type: column["type"].as_str().unwrap().to_owned(),
        nullable: column["nullable"].as_bool().unwrap(),
    };
    table["columns"].as_array().unwrap().iter().map(column).collect()
}

async fn a_fixture_has_the_columns_of_its_era(db: TestDatabase) {
    let mut connection = db.connect().await;
    for (name, table) in catalog_tables(db.era()) {
        assert_eq!(columns(&mut connection, &name).await, catalog_columns(&table), "{name}");
    }
}

#[tokio::test]
async fn era_e_has_only_columns_of_e_plus() {
    let db = TestDatabase::new(Era::E).await;
    let mut connection = db.connect().await;
    let typed = |columns: BTreeSet<Column>| -> BTreeSet<_> {
        columns.into_iter().map(|column| (column.name, column.r#type)).collect()
    };
    for (name, table) in catalog_tables(Era::E) {
        let found = typed(columns(&mut connection, &name).await);
        assert!(found.is_subset(&typed(catalog_columns(&table))), "{name}: {found:?}");
    }
}

async fn a_fixture_has_the_triggers_of_its_era(db: TestDatabase) {
    for (name, table) in catalog_tables(db.era()) {
        let triggers = table["triggers"].as_array().into_iter().flatten();
        let expected: BTreeSet<&str> = triggers.map(|trigger| trigger.as_str().unwrap()).collect();
        let found: Vec<String> = db
            .scalar(&format!(
                "SELECT ARRAY(SELECT tgname::text FROM pg_trigger WHERE tgrelid = '{name}'::regclass AND NOT tgisinternal)"
            ))
            .await;
        assert_eq!(found.iter().map(String::as_str).collect::<BTreeSet<_>>(), expected, "{name}");
    }
}

/// The words of SQL or Rust code, ignoring comment lines.
fn words(code: &str) -> impl Iterator<Item = String> {
    let is_comment = |line: &&str| ["--", "//"].iter().any(|mark| line.trim_start().starts_with(mark));
    let lines = code.lines().filter(move |line| !is_comment(line));
    lines.flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric() && c != '_')).map(str::to_owned)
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
    connection.execute("SET search_path = pg_catalog").await.unwrap();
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
                   FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace WHERE n.nspname = $1 AND p.proname = $2",
            )
            .bind(schema)
            .bind(&name)
            .fetch_all(&mut connection)
            .await
            .unwrap();
            assert_eq!(found, [(text("arguments"), text("returns"))], "{schema}.{name}");
        }
    }
    assert!(compared >= 3, "{compared}");
}
