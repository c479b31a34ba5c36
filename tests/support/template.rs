//! Builds a template database for each era and each release. A template is built once, under the
//! cluster's lock, and tests get copies of it.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::str::FromStr;

use flate2::read::GzDecoder;
use sha2::{Digest, Sha256};
use sqlx::postgres::{PgConnectOptions, PgConnection};
use sqlx::{Connection, Executor};
use whizbang::testing::migrate;

use super::cluster::Cluster;
use super::database::SCHEMA;
use super::era::Era;
use super::operator::{self, OPERATOR};
use super::real_schema;
use super::release::Release;

/// Makes every function need a grant, as in a hardened database.
const REVOKE_EXECUTE: &str = r"DO $$ DECLARE name text; BEGIN
    FOR name IN SELECT nspname FROM pg_namespace
                WHERE nspname NOT LIKE 'pg\_%' AND nspname <> 'information_schema' LOOP
        EXECUTE format('REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA %I FROM PUBLIC', name);
    END LOOP;
END $$";

/// Builds the template of `era`, with the operator's grants, if necessary. Returns its name.
pub async fn ensure(cluster: &Cluster, maintenance: &mut PgConnection, era: Era) -> String {
    if let Some(name) = cluster.template(era).get() {
        return name.clone();
    }

    let schema = ensure_built(cluster, maintenance, era.name(), async |url| {
        let mut connection = connect(url).await;
        match real_schema::script().filter(|_| real_schema::replaces(era)) {
            Some(dump) => create_real_schema(cluster, url, &mut connection, dump).await,
            None => create_era_schema(&mut connection, era).await,
        }
        finish_schema(&mut connection).await;
        connection.close().await.unwrap();
    })
    .await;

    let _lock = cluster.lock();
    if let Some(name) = cluster.template(era).get() {
        return name.clone();
    }

    let name = ensure_copy_with_grants(cluster, maintenance, &schema).await;
    cluster.template(era).get_or_init(|| name).clone()
}

/// Returns the name of a copy of `schema` in which the operator has the printed grants.
///
/// The server outlives a rebuild of whizbang. So each test process prints the grants, and their
/// digest is part of the name.
async fn ensure_copy_with_grants(
    cluster: &Cluster,
    maintenance: &mut PgConnection,
    schema: &str,
) -> String {
    let temp_name = format!("{schema}_granting");
    execute(
        maintenance,
        &format!("DROP DATABASE IF EXISTS {temp_name} WITH (FORCE)"),
    )
    .await;
    execute(
        maintenance,
        &format!("CREATE DATABASE {temp_name} TEMPLATE {schema}"),
    )
    .await;

    let grants = operator::print_grants(cluster, &temp_name, "")
        .expect_status(0)
        .stdout;
    let digest: String = Sha256::digest(&grants)
        .iter()
        .take(6)
        .map(|byte| format!("{byte:02x}"))
        .collect();
    let name = format!("{schema}_{digest}");

    if database_exists(maintenance, &name).await {
        execute(
            maintenance,
            &format!("DROP DATABASE {temp_name} WITH (FORCE)"),
        )
        .await;
    } else {
        operator::psql(cluster, &temp_name, &grants).expect_status(0);
        publish(maintenance, &temp_name, &name).await;
    }

    name
}

/// Creates the operator's role if it doesn't exist.
pub async fn create_operator(cluster: &Cluster, maintenance: &mut PgConnection) {
    let is_missing_sql = format!("SELECT to_regrole('{OPERATOR}') IS NULL");
    if sqlx::query_scalar(sqlx::AssertSqlSafe(is_missing_sql.as_str()))
        .fetch_one(&mut *maintenance)
        .await
        .unwrap()
    {
        let _lock = cluster.lock();
        let create = format!("CREATE ROLE {OPERATOR} LOGIN PASSWORD '{OPERATOR}'");
        execute(
            maintenance,
            &format!("DO $$ BEGIN IF ({is_missing_sql}) THEN {create}; END IF; END $$"),
        )
        .await;
    }
}

/// Builds the template that holds the database of a release if necessary, and returns its name.
pub async fn ensure_for_release(
    cluster: &Cluster,
    maintenance: &mut PgConnection,
    release: Release,
) -> String {
    ensure_built(cluster, maintenance, release.commit(), async |url| {
        restore(cluster, url, release);
    })
    .await
}

async fn ensure_built(
    cluster: &Cluster,
    maintenance: &mut PgConnection,
    suffix: &str,
    fill: impl AsyncFnOnce(&str),
) -> String {
    let name = format!("whizbang_{}_{suffix}", cluster.key());
    if database_exists(maintenance, &name).await {
        return name;
    }

    let _lock = cluster.lock();
    if database_exists(maintenance, &name).await {
        return name;
    }

    // Build under a temporary name, and rename when complete.
    let temp_name = format!("{name}_building");
    execute(
        maintenance,
        &format!("DROP DATABASE IF EXISTS {temp_name} WITH (FORCE)"),
    )
    .await;
    execute(
        maintenance,
        &format!("CREATE DATABASE {temp_name} TEMPLATE template0"),
    )
    .await;
    fill(&cluster.url(&temp_name)).await;
    operator::psql(cluster, &temp_name, REVOKE_EXECUTE).expect_status(0);
    publish(maintenance, &temp_name, &name).await;
    name
}

/// Publishes a finished template under `name`. Connections are disabled, because they would prevent
/// copying it.
async fn publish(maintenance: &mut PgConnection, temp_name: &str, name: &str) {
    execute(
        maintenance,
        &format!("ALTER DATABASE {temp_name} WITH ALLOW_CONNECTIONS false"),
    )
    .await;

    execute(
        maintenance,
        &format!("ALTER DATABASE {temp_name} RENAME TO {name}"),
    )
    .await;
}

async fn create_era_schema(connection: &mut PgConnection, era: Era) {
    execute(
        connection,
        &format!("CREATE SCHEMA {SCHEMA}; SET search_path = {SCHEMA}"),
    )
    .await;
    migrate::apply_whizbang(connection).await.unwrap();

    for script in era.scripts() {
        execute_file(connection, &repo_path(script)).await;
    }
}

async fn create_real_schema(
    cluster: &Cluster,
    url: &str,
    connection: &mut PgConnection,
    dump: &str,
) {
    if !run_dump(cluster, url, dump) {
        real_schema::reject("psql could not restore it");
    }

    execute(connection, &format!("SET search_path = {SCHEMA}")).await;
    let seed = repo_path("tests/fixtures/real_schema_seed.sql");
    execute_file(connection, &seed).await;
}

/// Adds the operator's schema, and the rows that every test expects.
async fn finish_schema(connection: &mut PgConnection) {
    migrate::apply(connection).await.unwrap();

    // The default message type is an event that another service's projection follows.
    let insert_association =
        "INSERT INTO wh_message_associations (message_type, association_type, target_name,
                    service_name)
                  VALUES ('Shop.Orders.Contracts.OrderPlaced, Shop.Orders.Contracts',
                    'perspective', 'Catalogue', 'catalogue')";
    execute(connection, insert_association).await;

    // Without a migration of the service's own, whizbang would know that none has ever run here.
    let insert_migration = "INSERT INTO wh_schema_migrations (file_name, content_hash, version_id)
                            SELECT '001', '', max(id) FROM wh_schema_versions";
    execute(connection, insert_migration).await;
}

fn restore(cluster: &Cluster, url: &str, release: Release) {
    let dump = release.path("record.sql.gz");
    let mut script = String::new();
    GzDecoder::new(File::open(dump).unwrap())
        .read_to_string(&mut script)
        .unwrap();

    assert!(
        run_dump(cluster, url, &script),
        "the record of {release:?} cannot be restored"
    );
}

/// Runs the output of `pg_dump`, and returns whether it succeeded.
fn run_dump(cluster: &Cluster, url: &str, script: &str) -> bool {
    // Older versions don't know `\restrict` and `\unrestrict`, which only guard against untrusted
    // dumps, or `transaction_timeout`. Compression doesn't affect the tests, and some servers are
    // built without lz4.
    let unportable = [
        "\\restrict ",
        "\\unrestrict ",
        "SET transaction_timeout = 0;",
        "SET COMPRESSION lz4",
    ];
    let lines = script
        .split_inclusive('\n')
        .filter(|line| !unportable.iter().any(|word| line.contains(word)));
    let script: String = lines.collect();

    let mut psql = Command::new(cluster.psql())
        .args(["-X", "-q", "-1", "-v", "ON_ERROR_STOP=1", "-d", url])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();

    // psql stops reading at its first error, which it prints.
    let written = psql.stdin.take().unwrap().write_all(script.as_bytes());
    psql.wait().unwrap().success() && written.is_ok()
}

/// All files that a template of an era depends on.
pub fn source_files() -> Vec<PathBuf> {
    [
        "migrations/whizbang",
        "migrations/whizbang/functions",
        "migrations/operator",
        "src/demo/sql",
        "tests/fixtures",
        "tests/fixtures/releases",
    ]
    .into_iter()
    .flat_map(|name| sql_files(&repo_path(name)))
    .collect()
}

fn repo_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

fn sql_files(dir: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(dir) else {
        return Vec::new();
    };

    let mut files: Vec<PathBuf> = entries
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "sql"))
        .collect();
    files.sort();
    files
}

async fn execute_file(connection: &mut PgConnection, file: &Path) {
    let text =
        fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    if let Err(error) = connection
        .execute(sqlx::raw_sql(sqlx::AssertSqlSafe(text.as_str())))
        .await
    {
        panic!("{}: {error}", file.display());
    }
}

async fn execute(connection: &mut PgConnection, sql: &str) {
    connection
        .execute(sqlx::raw_sql(sqlx::AssertSqlSafe(sql)))
        .await
        .unwrap_or_else(|error| panic!("{sql}: {error}"));
}

async fn connect(url: &str) -> PgConnection {
    PgConnection::connect_with(&PgConnectOptions::from_str(url).unwrap())
        .await
        .unwrap()
}

async fn database_exists(connection: &mut PgConnection, name: &str) -> bool {
    sqlx::query_scalar("SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1)")
        .bind(name)
        .fetch_one(connection)
        .await
        .unwrap()
}
