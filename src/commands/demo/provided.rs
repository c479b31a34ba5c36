//! Runs the demo in a database that the user provides with `--into`.
//!
//! Nothing outside that database is changed, and nothing in it is ever deleted.

use super::status::{DemoState, DemoStatus};
use crate::demo::config::DemoConfig;
use crate::demo::database::DemoDatabase;
use crate::demo::incident::{self, InstanceLifetime};
use crate::error::Result;
use crate::output::terminal::Console;

/// Loads the incident, which is refused unless the database is empty.
pub(super) async fn load(
    console: &mut Console,
    config: &DemoConfig,
    database: &DemoDatabase,
) -> Result<()> {
    console.note(&format!(
        "Loading the sample incident into {database}. This takes a few seconds."
    ));
    incident::load(database).await?;
    activate(config, database).await
}

/// Loads the incident, unless the database has it from an earlier run.
pub(super) async fn load_or_resume(
    console: &mut Console,
    config: &DemoConfig,
    database: &DemoDatabase,
) -> Result<()> {
    if !incident::is_loaded(database).await? {
        return load(console, config, database).await;
    }

    console.note(&format!(
        "{database} already holds the demo, and your changes to it are kept."
    ));
    activate(config, database).await
}

async fn activate(config: &DemoConfig, database: &DemoDatabase) -> Result<()> {
    // The profile comes first, so that `demo stop` can find every session that was started.
    let approver_url = None;
    config.write(database, approver_url)?;
    incident::keep_alive(database, InstanceLifetime::OneDay).await
}

/// Ends the demo's session. The server may be gone already, so a failure is only a warning.
pub(super) async fn stop(console: &mut Console, database: &DemoDatabase) {
    match incident::stop_instances(database).await {
        Ok(()) => console.note(&format!(
            "Stopped the demo. Its data stays in {database} until you drop that database."
        )),
        Err(error) => console.warn(&format!(
            "could not end the demo's session, which ends by itself within a day: {}",
            error.message_with_causes()
        )),
    }
}

pub(super) async fn status(database: DemoDatabase) -> Result<DemoStatus> {
    let state = if !incident::is_loaded(&database).await? {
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
