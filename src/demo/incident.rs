//! Builds the demo incident from SQL files. Never use this on a real service, because it writes
//! without an audit record.

use std::time::Duration;

use sqlx::postgres::{PgConnectOptions, PgConnection, PgSslMode};
use sqlx::{ConnectOptions, Connection, Executor, FromRow};
use uuid::Uuid;

use super::server::LocalServer;
use crate::error::{Error, ExitStatus, Result};
use crate::store::operator::migrate;
use crate::store::service::schema::whizbang_schema::SchemaShape;

pub const DATABASE: &str = "shop";
/// The name of both the service and its schema.
pub const SCHEMA: &str = "orders";
/// The role that gives approvals.
pub const APPROVER: &str = "hana";

/// The scripts that create the incident. They run in order in one transaction, so `now()` is
/// constant.
const INCIDENT_SCRIPTS: [&str; 10] = [
    include_str!("sql/01_words.sql"),
    include_str!("sql/02_service.sql"),
    include_str!("sql/03_orders.sql"),
    include_str!("sql/04_backlog.sql"),
    include_str!("sql/05_blocked.sql"),
    include_str!("sql/06_dead_letters.sql"),
    include_str!("sql/07_operator.sql"),
    include_str!("sql/08_checkouts.sql"),
    include_str!("sql/09_checkout_messages.sql"),
    include_str!("sql/10_library_saga.sql"),
];

/// A loop that renews the instances' heartbeats forever.
const HEARTBEATS: &str = include_str!("sql/heartbeats.sql");

/// The ids that the tour uses.
#[derive(Clone, Debug, FromRow)]
pub struct TourIds {
    /// The outbox row that an operator parked.
    pub parked_message: Uuid,
    pub parked_stream: Uuid,
}

/// Creates a fresh incident. An existing incident is replaced, with all its changes, only once the
/// new one is complete.
pub async fn create(server: &LocalServer) -> Result<()> {
    let mut maintenance = connect(server, "postgres").await?;
    execute(
        &mut maintenance,
        "DROP DATABASE IF EXISTS shop_building WITH (FORCE)",
    )
    .await?;
    execute(
        &mut maintenance,
        "CREATE DATABASE shop_building TEMPLATE template0",
    )
    .await?;

    populate(connect(server, "shop_building").await?).await?;

    // Dropping or renaming a database waits only five seconds for sessions to end, which is too
    // short on a busy machine.
    let end_sessions = "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity \
                        WHERE datname IN ('shop', 'shop_building')";
    execute(&mut maintenance, end_sessions).await?;
    execute(
        &mut maintenance,
        "DROP DATABASE IF EXISTS shop WITH (FORCE)",
    )
    .await?;
    execute(
        &mut maintenance,
        "ALTER DATABASE shop_building RENAME TO shop",
    )
    .await
}

/// Creates the schemas and the incident's rows, and closes the connection.
async fn populate(mut connection: PgConnection) -> Result<()> {
    execute(
        &mut connection,
        "CREATE SCHEMA orders; SET search_path = orders",
    )
    .await?;
    migrate::apply_whizbang(&mut connection, SchemaShape::NEWEST).await?;
    migrate::apply(&mut connection).await?;

    execute(&mut connection, "SET search_path = orders; BEGIN").await?;
    for script in INCIDENT_SCRIPTS {
        execute(&mut connection, script).await?;
    }
    execute(&mut connection, "COMMIT; ANALYZE").await?;

    connection.close().await.map_err(setup_error)
}

/// Keeps renewing the instances' heartbeats, which would otherwise expire in half a minute.
///
/// The loop runs in an abandoned session. The loop sends nothing to the client, so the server never
/// notices that the client is gone. It ends when the server stops or the database is dropped.
pub async fn keep_alive(server: &LocalServer) -> Result<()> {
    let mut observer = connect(server, DATABASE).await?;
    if has_heartbeats(&mut observer).await? {
        return Ok(());
    }

    let mut heartbeats = connect(server, DATABASE).await?;
    execute(&mut heartbeats, "SET application_name = 'heartbeats'").await?;
    let started = async {
        while !has_heartbeats(&mut observer).await? {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        Ok(())
    };

    tokio::select! {
        result = execute(&mut heartbeats, HEARTBEATS) => result,
        started = started => started,
    }
}

/// Whether a session renews the heartbeats.
async fn has_heartbeats(connection: &mut PgConnection) -> Result<bool> {
    sqlx::query_scalar(include_str!("sql/beats.sql"))
        .fetch_one(connection)
        .await
        .map_err(setup_error)
}

/// Whether a complete incident exists.
pub async fn exists(server: &LocalServer) -> Result<bool> {
    let mut maintenance = connect(server, "postgres").await?;
    sqlx::query_scalar("SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1)")
        .bind(DATABASE)
        .fetch_one(&mut maintenance)
        .await
        .map_err(setup_error)
}

/// Looks up the ids that the tour uses. The incident must not have been changed yet.
pub async fn fetch_tour_ids(server: &LocalServer) -> Result<TourIds> {
    let mut connection = connect(server, DATABASE).await?;
    sqlx::query_as(include_str!("sql/tour_ids.sql"))
        .fetch_one(&mut connection)
        .await
        .map_err(setup_error)
}

pub(super) async fn connect(server: &LocalServer, database: &str) -> Result<PgConnection> {
    PgConnectOptions::new_without_pgpass()
        .host("localhost")
        .socket(server.socket_dir())
        .port(server.port())
        .username(super::server::SUPERUSER)
        .database(database)
        .ssl_mode(PgSslMode::Disable)
        .disable_statement_logging()
        .connect()
        .await
        .map_err(setup_error)
}

async fn execute(connection: &mut PgConnection, sql: &'static str) -> Result<()> {
    connection
        .execute(sqlx::raw_sql(sql))
        .await
        .map(drop)
        .map_err(setup_error)
}

fn setup_error(error: sqlx::Error) -> Error {
    Error::new(ExitStatus::Failed, "cannot create the demo database").because(error)
}
