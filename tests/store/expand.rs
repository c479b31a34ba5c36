//! Prints a statement as it is sent to a service of some era. `.ci/run sql` calls this.

use sqlx::{AssertSqlSafe, Executor, SqlSafeStr, Statement, TypeInfo};
use whizbang::testing::Query;

use crate::queries::{number_parameters, probe_capabilities, search_path_of};
use crate::support::database::TestDatabase;
use crate::support::era::Era;

/// Writes the script to `WHIZBANG_SQL_FILE`, if that is set, and checks that it runs.
#[suite::test]
async fn a_statement_is_printed_ready_for_explain() {
    let variable = |name, default: &str| std::env::var(name).unwrap_or(default.to_owned());
    let query = find(&variable("WHIZBANG_SQL_NAME", "dead_letters::LIST"));
    let name = variable("WHIZBANG_SQL_ERA", "stand-alone").replace(['.', '-'], "_");
    let era = Era::ALL.into_iter().find(|era| era.name() == name);
    let db = TestDatabase::new(era.expect("an era, such as 0.4521 or stand-alone")).await;

    let mut script = format!("SET search_path = {};\n", search_path_of(&db));
    let mut tables = Vec::from_iter(query.tables.iter().copied().map(Some));
    if tables.is_empty() {
        tables.push(None);
    }
    for table in tables {
        script += &explain(&db, query, table).await;
    }

    if let Ok(file) = std::env::var("WHIZBANG_SQL_FILE") {
        std::fs::write(file, &script).unwrap();
    } else {
        assert!(script.contains("NULL -- $limit"), "{script}");
        db.execute(&script).await;
    }
}

/// Finds the statement whose name ends with `name`, or fails with the names that contain it.
fn find(name: &str) -> Query {
    let mut queries = Query::all();
    queries.retain(|query| query.name.to_lowercase().contains(&name.to_lowercase()));
    let names = Vec::from_iter(queries.iter().map(|query| query.name));

    queries.retain(|query| format!("::{}", query.name).ends_with(&format!("::{name}")));
    match queries[..] {
        [query] => query,
        _ => panic!("{name} must name one statement; these contain it: {names:#?}"),
    }
}

/// Builds a `PREPARE` and an `EXPLAIN`, in which each parameter is a null with its name and type.
async fn explain(db: &TestDatabase, query: Query, table: Option<&str>) -> String {
    let heading = format!("\n-- {} {}\n", query.name, table.unwrap_or_default());
    let sql = query.sql_for(&probe_capabilities(db).await, table);
    let (sql, names) = number_parameters(&sql);
    let lines = Vec::from_iter(sql.lines().filter(|line| !line.trim().is_empty()));
    let sql = lines.join("\n");

    let mut connection = db.connect().await;
    let set_path = format!("SET search_path = {}", search_path_of(db));
    connection.execute(AssertSqlSafe(set_path)).await.unwrap();
    let prepare = format!("PREPARE expanded AS\n{sql};");
    if let Err(error) = connection.execute(AssertSqlSafe(prepare.clone())).await {
        return format!("{heading}-- It can't be explained in this era: {error}\n/*\n{sql}\n*/\n");
    }

    let statement = connection
        .prepare(AssertSqlSafe(sql).into_sql_str())
        .await
        .unwrap();
    let types = statement
        .parameters()
        .and_then(|types| types.left())
        .unwrap_or_default();
    let arguments = Vec::from_iter(names.iter().zip(types).map(|(name, type_info)| {
        format!("NULL -- ${name}, {}\n", type_info.name().to_lowercase())
    }));
    let arguments = if arguments.is_empty() {
        String::new()
    } else {
        format!("(\n    {})", arguments.join("  , "))
    };
    format!("{heading}{prepare}\n\nEXPLAIN EXECUTE expanded{arguments};\nDEALLOCATE expanded;\n")
}
