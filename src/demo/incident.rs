//! Builds the demo incident from SQL files. It writes without an audit record, so it accepts only an
//! empty database.

use std::time::Duration;

use sqlx::postgres::PgConnection;
use sqlx::{Connection, Executor, FromRow, Row};
use uuid::Uuid;

use super::database::DemoDatabase;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::operator::migrate;
use crate::store::postgres::quoting::quote_identifier;

/// The name of both the service and its schema.
pub const SCHEMA: &str = "orders";

/// Turns the stand-alone schema into that of Whizbang 0.4521.0.
const RELEASE_SCHEMA: &str = include_str!("sql/release_0.4521.sql");

/// The scripts that create the incident. They run in order in one transaction, so `now()` is
/// constant.
const INCIDENT_SCRIPTS: [&str; 12] = [
    include_str!("sql/01_messages.sql"),
    include_str!("sql/02_errors.sql"),
    include_str!("sql/03_service.sql"),
    include_str!("sql/04_orders.sql"),
    include_str!("sql/05_backlog.sql"),
    include_str!("sql/06_blocked.sql"),
    include_str!("sql/07_dead_letters.sql"),
    include_str!("sql/08_outage.sql"),
    include_str!("sql/09_operator.sql"),
    include_str!("sql/10_checkouts.sql"),
    include_str!("sql/11_checkout_messages.sql"),
    include_str!("sql/12_library_saga.sql"),
];

/// A loop that renews the instances' heartbeats forever.
const HEARTBEATS: &str = include_str!("sql/heartbeats.sql");

const LOCK_OUT_OTHER_LOADS: &str = "SELECT pg_advisory_xact_lock(hashtext('whizbang demo'))";

/// Something that a step of the tour names by its id.
#[derive(Clone, Copy, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum TourSubject {
    /// The outbox row that an operator parked.
    ParkedMessage,
    ParkedStream,
}

/// What a database holds.
#[derive(FromRow)]
struct DatabaseContents {
    /// A few of its objects, such as `table customers`.
    examples: Vec<String>,
    is_template: bool,
    has_demo: bool,
}

/// How long the simulated instances stay alive.
#[derive(Clone, Copy)]
pub enum InstanceLifetime {
    UntilServerStops,
    /// For a server that is not ours, where a forgotten session must not stay forever.
    OneDay,
}

/// Loads the incident in one transaction, so that a failure leaves the database empty. Refuses a
/// database that has anything in it.
pub async fn load(database: &DemoDatabase) -> Result<()> {
    let mut connection = database.connect().await?;
    let mut transaction = connection.begin().await.map_err(setup_error)?;
    // A second load waits here, and then finds the first one's result.
    execute(&mut transaction, LOCK_OUT_OTHER_LOADS).await?;
    require_empty(database, &fetch_contents(&mut transaction).await?)?;

    let created = create_contents(&mut transaction).await;
    if let Err(error) = created {
        return Err(error.hint(match transaction.rollback().await {
            Ok(()) => "the database must be writable, use UTF-8, and belong to the role in the URL",
            Err(_) => "the connection was lost, and nothing was changed; try again",
        }));
    }
    transaction.commit().await.map_err(setup_error)?;

    execute(&mut connection, "ANALYZE").await?;
    connection.close().await.map_err(setup_error)
}

async fn create_contents(connection: &mut PgConnection) -> Result<()> {
    execute(connection, include_str!("sql/00_schema.sql")).await?;
    migrate::apply_whizbang(connection).await?;
    execute(connection, RELEASE_SCHEMA).await?;
    migrate::apply(connection).await?;

    execute(connection, "SET search_path = orders").await?;
    for script in INCIDENT_SCRIPTS {
        execute(connection, script).await?;
    }
    Ok(())
}

fn require_empty(database: &DemoDatabase, contents: &DatabaseContents) -> Result<()> {
    let problem = if contents.has_demo {
        "already holds the demo".to_owned()
    } else if !contents.examples.is_empty() {
        format!("is not empty (it has {})", contents.examples.join(", "))
    } else if contents.is_template {
        "is a template for new databases".to_owned()
    } else {
        return Ok(());
    };

    let owner = quote_identifier(database.user());
    let message = format!("{database} {problem}; nothing was changed");
    let mut error = Error::conflict(message).hint(format!(
        "create a new database with `CREATE DATABASE demo OWNER {owner}`, and name that in the URL"
    ));
    if contents.has_demo {
        let resume = command!("demo start --into URL");
        error = error.hint(format!("or continue with this one by running {resume}"));
    }
    Err(error)
}

/// Whether the incident was loaded into this database.
pub async fn is_loaded(database: &DemoDatabase) -> Result<bool> {
    let contents = fetch_contents(&mut database.connect().await?).await?;
    Ok(contents.has_demo)
}

async fn fetch_contents(connection: &mut PgConnection) -> Result<DatabaseContents> {
    sqlx::query_as(include_str!("sql/contents.sql"))
        .fetch_one(connection)
        .await
        .map_err(setup_error)
}

/// Keeps renewing the instances' heartbeats, which would otherwise expire in half a minute.
///
/// The loop runs in an abandoned session. The loop sends nothing to the client, so the server never
/// notices that the client is gone. It ends with [`stop_instances`], with its `lifetime`, or when
/// the server stops.
pub async fn keep_alive(database: &DemoDatabase, lifetime: InstanceLifetime) -> Result<()> {
    let mut observer = database.connect().await?;
    if has_heartbeats(&mut observer).await? {
        return Ok(());
    }

    let mut heartbeats = database.connect().await?;
    let time_limit = match lifetime {
        InstanceLifetime::UntilServerStops => "SET statement_timeout = 0",
        InstanceLifetime::OneDay => "SET statement_timeout = '1d'",
    };
    for setting in [
        time_limit,
        "SET client_connection_check_interval = 0",
        "SET application_name = 'heartbeats'",
    ] {
        execute(&mut heartbeats, setting).await?;
    }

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

pub async fn are_instances_alive(database: &DemoDatabase) -> Result<bool> {
    has_heartbeats(&mut database.connect().await?).await
}

/// Ends the session that [`keep_alive`] left behind.
pub async fn stop_instances(database: &DemoDatabase) -> Result<()> {
    let mut connection = database.connect().await?;
    execute(&mut connection, include_str!("sql/stop_heartbeats.sql")).await
}

/// Whether a session renews the heartbeats.
async fn has_heartbeats(connection: &mut PgConnection) -> Result<bool> {
    sqlx::query_scalar(include_str!("sql/beats.sql"))
        .fetch_one(connection)
        .await
        .map_err(setup_error)
}

pub async fn fetch_id(database: &DemoDatabase, subject: TourSubject) -> Result<Uuid> {
    let mut connection = database.connect().await?;
    let ids = sqlx::query(include_str!("sql/tour_ids.sql"))
        .fetch_optional(&mut connection)
        .await
        .map_err(setup_error)?;

    let column: &str = subject.into();
    ids.and_then(|ids| ids.try_get(column).ok()).ok_or_else(|| {
        Error::conflict("the incident has changed too much for the tour to continue")
    })
}

pub(super) async fn execute(connection: &mut PgConnection, sql: &'static str) -> Result<()> {
    connection
        .execute(sqlx::raw_sql(sql))
        .await
        .map(drop)
        .map_err(setup_error)
}

pub(super) fn setup_error(error: sqlx::Error) -> Error {
    let failure = Error::new(ExitStatus::Failed, "cannot set up the demo's database");
    match error.as_database_error() {
        // sqlx would add a line number of the server's own source code.
        Some(reported) => failure.because(anyhow::Error::msg(reported.message().to_owned())),
        None => failure.because(error),
    }
}
