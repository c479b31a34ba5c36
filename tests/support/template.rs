//! Template databases, one for each era and one for each release. They are built once under the lock, then only copied.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::str::FromStr;

use flate2::read::GzDecoder;
use sqlx::postgres::{PgConnectOptions, PgConnection};
use sqlx::{Connection, Executor};
use whizbang::testing::migrate;
use whizbang::testing::whizbang_schema::{Shape, files_between};

use super::cluster::Cluster;
use super::database::SCHEMA;
use super::era::Era;
use super::release::Release;

/// Builds the template of `era` if necessary, and returns its name.
pub async fn ensure(cluster: &Cluster, maintenance: &mut PgConnection, era: Era) -> String {
    built(cluster, maintenance, era.letter(), async |url| {
        let mut connection = connect(url).await;
        fill(&mut connection, era).await;
        connection.close().await.unwrap();
    })
    .await
}

/// Builds the template that holds the database of a release if necessary, and returns its name.
pub async fn released(cluster: &Cluster, maintenance: &mut PgConnection, release: Release) -> String {
    built(cluster, maintenance, release.commit(), async |url| restore(cluster, url, release)).await
}

async fn built(
    cluster: &Cluster,
    maintenance: &mut PgConnection,
    what: &str,
    fill: impl AsyncFnOnce(&str),
) -> String {
    let name = format!("whizbang_{}_{what}", cluster.key());
    if exists(maintenance, &name).await {
        return name;
    }
    let _turn = cluster.lock();
    if exists(maintenance, &name).await {
        return name;
    }
    // Build under a temporary name, and rename when complete.
    let building = format!("{name}_building");
    run(maintenance, &format!("DROP DATABASE IF EXISTS {building} WITH (FORCE)")).await;
    run(maintenance, &format!("CREATE DATABASE {building} TEMPLATE template0")).await;
    fill(&cluster.url(&building)).await;
    run(maintenance, &format!("ALTER DATABASE {building} WITH ALLOW_CONNECTIONS false")).await;
    run(maintenance, &format!("ALTER DATABASE {building} RENAME TO {name}")).await;
    name
}

async fn fill(connection: &mut PgConnection, era: Era) {
    run(connection, &format!("CREATE SCHEMA {SCHEMA}; SET search_path = {SCHEMA}")).await;
    migrate::apply_whizbang(connection, era.shape()).await.unwrap();
    let change = folder("tests/fixtures").join(format!("era_{}.sql", era.letter()));
    if change.exists() {
        run(connection, &format!("SET search_path = {SCHEMA}, public")).await;
        run_file(connection, &change).await;
    }
    migrate::apply(connection).await.unwrap();
    // The default message type is an event that another service's projection follows.
    let follow = "INSERT INTO wh_message_associations (message_type, association_type, target_name, service_name)
        VALUES ('Shop.Orders.Contracts.OrderPlaced, Shop.Orders.Contracts', 'perspective', 'Catalogue', 'catalogue')";
    run(connection, follow).await;
}

/// The SQL that a deploy runs to upgrade a service between two shapes.
pub fn upgrade(from: Shape, to: Shape) -> String {
    files_between(Some(from), to).map(|(_, text)| text).collect()
}

fn restore(cluster: &Cluster, url: &str, release: Release) {
    let dump = release.path("record.sql.gz");
    let mut script = String::new();
    GzDecoder::new(File::open(dump).unwrap()).read_to_string(&mut script).unwrap();
    // Older releases of psql do not know the first two commands, which only guard against what a dump may smuggle in. How
    // values are compressed is the server's business, and some servers are built without lz4.
    let not_everywhere = ["\\restrict ", "\\unrestrict ", "SET COMPRESSION lz4"];
    let lines =
        script.split_inclusive('\n').filter(|line| !not_everywhere.iter().any(|word| line.contains(word)));
    let script: String = lines.collect();
    let mut psql = Command::new(cluster.psql())
        .args(["-X", "-q", "-1", "-v", "ON_ERROR_STOP=1", "-d", url])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    psql.stdin.take().unwrap().write_all(script.as_bytes()).unwrap();
    assert!(psql.wait().unwrap().success(), "the record of {release:?} cannot be restored");
}

/// All files that a template of an era depends on.
pub fn sources() -> Vec<PathBuf> {
    ["migrations/whizbang", "migrations/operator", "tests/fixtures"]
        .into_iter()
        .flat_map(|name| sql_files(&folder(name)))
        .collect()
}

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

fn sql_files(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    let mut files: Vec<PathBuf> = entries
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "sql"))
        .collect();
    files.sort();
    files
}

async fn run_file(connection: &mut PgConnection, file: &Path) {
    let text = fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    if let Err(error) = connection.execute(sqlx::raw_sql(sqlx::AssertSqlSafe(text.as_str()))).await {
        panic!("{}: {error}", file.display());
    }
}

async fn run(connection: &mut PgConnection, sql: &str) {
    connection
        .execute(sqlx::raw_sql(sqlx::AssertSqlSafe(sql)))
        .await
        .unwrap_or_else(|error| panic!("{sql}: {error}"));
}

async fn connect(url: &str) -> PgConnection {
    PgConnection::connect_with(&PgConnectOptions::from_str(url).unwrap()).await.unwrap()
}

async fn exists(connection: &mut PgConnection, name: &str) -> bool {
    sqlx::query_scalar("SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1)")
        .bind(name)
        .fetch_one(connection)
        .await
        .unwrap()
}
