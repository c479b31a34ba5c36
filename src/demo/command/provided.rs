//! Runs the demo in a database that the user provides with `--into`.
//!
//! Nothing outside that database is changed, and nothing in it is ever deleted.

use super::status::{DemoState, DemoStatus};
use crate::demo::config::DemoConfig;
use crate::demo::database::DemoDatabase;
use crate::demo::incident::{self, InstanceLifetime};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::output::terminal::Console;
use crate::settings::Env;

/// Loads the incident, which is refused unless the database is empty.
pub(super) async fn load(
    console: &mut Console,
    config: &DemoConfig,
    database: &DemoDatabase,
) -> Result<()> {
    // The database can be loaded only once, so find out first if the profile can't be saved.
    config.create_dir()?;

    let progress = console.start_progress("loading the sample incident", None);
    incident::load(database).await?;
    drop(progress);

    console.note(&format!("Loaded the sample incident into {database}."));
    Ok(())
}

/// Fails unless the database still holds the demo. Its address may lead to a real service by now.
pub(super) async fn require_loaded(database: &DemoDatabase) -> Result<()> {
    if holds_demo(database).await? {
        return Ok(());
    }

    let message = format!("{database} no longer holds the demo; nothing was changed");
    let start = command!("demo start --into URL");
    Err(Error::conflict(message).hint(format!("load it into an empty database with {start}")))
}

/// Makes a database that holds the incident the one that `--profile demo` uses.
pub(super) async fn activate(
    console: &mut Console,
    config: &DemoConfig,
    env: &Env,
    database: &DemoDatabase,
) -> Result<()> {
    // `demo stop` can only find the session in the profile's database. So the previous session ends
    // before the profile changes, and the next one starts after it.
    stop(console, config, env).await;
    config.write_provided(database)?;
    incident::keep_alive(database, InstanceLifetime::OneDay).await
}

/// Ends the demo's session if it uses a provided database, and returns that database. Its server
/// may be gone already, so a failure is only a warning.
pub(super) async fn stop(
    console: &mut Console,
    config: &DemoConfig,
    env: &Env,
) -> Option<DemoDatabase> {
    let (database, stopped) = match config.provided_database(env).transpose()? {
        Ok(database) => (
            Some(database.clone()),
            incident::stop_instances(&database).await,
        ),
        Err(error) => (None, Err(error)),
    };

    if let Err(error) = stopped {
        console.warn(&format!(
            "could not end the demo's earlier session, which ends by itself within a day: {}",
            error.message_with_causes()
        ));
    }
    database
}

/// Whether the saved database holds the demo. If it can't be reached, the error offers a way out.
async fn holds_demo(database: &DemoDatabase) -> Result<bool> {
    incident::is_loaded(database).await.map_err(|error| {
        error.hint(format!(
            "to leave that database, run {}",
            command!("demo stop")
        ))
    })
}

pub(super) async fn status(database: DemoDatabase) -> Result<DemoStatus> {
    let state = if !holds_demo(&database).await? {
        DemoState::Absent
    } else if incident::are_instances_alive(&database).await? {
        DemoState::Running
    } else {
        DemoState::Stopped
    };

    Ok(DemoStatus {
        state,
        database: Some(database),
        private_server: None,
    })
}
