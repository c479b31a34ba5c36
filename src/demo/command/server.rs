//! Starts and stops the demo's private server.

use std::path::Path;
use std::time::Duration;

use super::status::{DemoState, DemoStatus, PrivateServer};
use crate::demo::config::DemoConfig;
use crate::demo::database::DemoDatabase;
use crate::demo::incident::{self, InstanceLifetime};
use crate::demo::packages::{self, Installation, Package};
use crate::demo::private;
use crate::demo::server::{self, Binaries, ListenMode, LocalServer, ServerSpec, ServerStatus};
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::output::terminal::{Console, confirm};
use crate::settings::Env;

/// How long the server may take to end its sessions.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// Starts the server unless it is already running.
///
/// Creates a new incident if the server was just started, has no incident, or `fresh` is set.
pub(super) async fn start(
    console: &mut Console,
    config: &DemoConfig,
    env: &Env,
    fresh: bool,
) -> Result<DemoDatabase> {
    ensure_installed(console)?;

    let dir = private::server_dir(config, env)?;
    let (server, just_started) = match LocalServer::attach(&dir)? {
        Some(server) => (server, false),
        None => {
            console.note(&format!(
                "Starting a private PostgreSQL server in {}. This takes a few seconds.",
                dir.display()
            ));
            (LocalServer::start(&server_spec(&dir))?, true)
        }
    };

    let has_incident = private::has_incident(&server, env).await?;
    if just_started || fresh || !has_incident {
        if has_incident {
            console.note("Resetting the incident. Your earlier changes to the demo are discarded.");
        }
        private::create_incident(&server, env).await?;
    } else {
        console.note(&format!(
            "The demo server is already running. {} resets the incident.",
            command!("demo start --fresh")
        ));
    }

    let database = private::database(&server, env)?;
    incident::keep_alive(&database, InstanceLifetime::UntilServerStops).await?;
    config.write_private(&database, &private::approver_url(&server))?;
    Ok(database)
}

/// Installs the PostgreSQL server programs if they are missing, after asking for confirmation.
fn ensure_installed(console: &mut Console) -> Result<()> {
    let confirm_install = |installation: &Installation| {
        let preapproved = packages::is_preapproved();
        if !preapproved && !console.is_interactive() {
            return Ok(false);
        }

        console.note("The demo runs its own PostgreSQL server, but PostgreSQL is not installed.");
        console.note(&format!("To install it: {installation}"));
        if let Some(side_effects) = installation.side_effects {
            console.note(side_effects);
        }

        Ok(preapproved || confirm("Install it now?")?)
    };

    let found = packages::find_or_install(&[Package::Server], Binaries::search, confirm_install);
    found.map(drop).map_err(|error| {
        let into = command!("demo --into URL");
        error.hint(packages::ANY_SERVER_HINT).hint(format!(
            "or load the demo into an empty database with {into}"
        ))
    })
}

fn server_spec(dir: &Path) -> ServerSpec {
    let settings = [("max_connections", "30"), ("shared_buffers", "64MB")];
    ServerSpec {
        dir: dir.to_owned(),
        listen: ListenMode::SocketOnly,
        settings: settings
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .to_vec(),
        // The data can be recreated at any time.
        is_durable: false,
    }
}

/// Stops the server, and returns whether it was running.
pub(super) fn stop(config: &DemoConfig, env: &Env) -> Result<bool> {
    let Some(mut server) = LocalServer::attach(&private::server_dir(config, env)?)? else {
        return Ok(false);
    };
    server.stop(STOP_TIMEOUT)?;
    Ok(true)
}

pub(super) fn delete(config: &DemoConfig, env: &Env) -> Result<()> {
    private::delete_data(&private::server_dir(config, env)?)
}

/// The server's database, if the server is running.
pub(super) fn find_database(config: &DemoConfig, env: &Env) -> Result<Option<DemoDatabase>> {
    let server = LocalServer::attach(&private::server_dir(config, env)?)?;
    server
        .map(|server| private::database(&server, env))
        .transpose()
}

pub(super) fn status(config: &DemoConfig, env: &Env) -> Result<DemoStatus> {
    let dir = private::server_dir(config, env)?;
    let (state, server) = match server::status(&dir) {
        ServerStatus::Absent => (DemoState::Absent, None),
        ServerStatus::Stopped => (DemoState::Stopped, None),
        ServerStatus::Busy => (DemoState::Busy, None),
        ServerStatus::Running => (DemoState::Running, LocalServer::attach(&dir)?),
    };
    let server = server.as_ref();

    Ok(DemoStatus {
        state,
        database: server
            .map(|server| private::database(server, env))
            .transpose()?,
        private_server: Some(PrivateServer {
            log: server.map(LocalServer::log_path),
            pid: server.map(|server| server.pid().into()),
            dir,
        }),
    })
}
