//! Starts and stops the demo's server, and reports its state.

use std::path::PathBuf;
use std::time::Duration;

use serde_json::Map;

use crate::demo::files::DemoPaths;
use crate::demo::incident;
use crate::demo::packages::{self, Installation, Package};
use crate::demo::server::{Binaries, ListenMode, LocalServer, ServerSpec, ServerStatus, status};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::{command, program_name};
use crate::output::format::{Column, NextStep, ReportKind, ReportShape, Screen, Text};
use crate::output::terminal::{Console, confirm};

/// How long the server may take to end its sessions.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

pub struct ServerRow {
    state: ServerStatus,
    data_dir: PathBuf,
    server: Option<LocalServer>,
}

impl ServerRow {
    fn next_command(&self) -> String {
        let arguments = match self.server {
            Some(_) => "--profile demo overview",
            None => "demo start",
        };
        format!("{} {arguments}", program_name())
    }

    fn log_path(&self) -> Option<String> {
        Some(self.server.as_ref()?.log_path().display().to_string())
    }

    fn pid(&self) -> Option<i64> {
        Some(self.server.as_ref()?.pid().into())
    }

    fn url(&self) -> Option<String> {
        Some(self.server.as_ref()?.url(incident::DATABASE))
    }
}

pub static KIND: ReportKind<ServerRow> = ReportKind {
    name: "demo",
    version: 1,
    doc: "The demo server.",
    columns: &[
        Column::new(
            "state",
            "absent, stopped, busy (starting or stopping) or running",
        )
        .with_cell(|row| status_name(row.state).into()),
        Column::new("folder", "the server's data directory")
            .with_cell(|row| row.data_dir.display().to_string().into()),
        Column::new("log", "path to the server log").with_cell(|row| row.log_path().into()),
        Column::new("pid", "server process ID").with_cell(|row| row.pid().into()),
        Column::new("database", "name of the demo database")
            .with_cell(|row| row.server.as_ref().map(|_| incident::DATABASE).into()),
        Column::new("schema", "service schema")
            .with_cell(|row| row.server.as_ref().map(|_| incident::SCHEMA).into()),
        Column::new("url", "database URL").with_cell(|row| row.url().into()),
        Column::new("use", "command to run next").with_cell(|row| row.next_command().into()),
    ],
    id: "state",
    shape: ReportShape::Record,
    summary: &[],
};

/// Installs the PostgreSQL server programs if they are missing, after asking for confirmation.
pub(super) fn ensure_installed(console: &mut Console) -> Result<()> {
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

    packages::find_or_install(&[Package::Server], Binaries::search, confirm_install).map(drop)
}

/// Starts the server unless it is already running.
///
/// Creates a new incident if the server was just started, has no incident, or `fresh` is set.
pub(super) async fn start(
    console: &mut Console,
    paths: &DemoPaths,
    fresh: bool,
) -> Result<LocalServer> {
    let (server, just_started) = match LocalServer::attach(&paths.server_dir)? {
        Some(server) => (server, false),
        None => {
            let dir = paths.server_dir.display();
            console.note(&format!(
                "Starting a private PostgreSQL server in {dir}. This takes a few seconds."
            ));
            (LocalServer::start(&server_spec(paths))?, true)
        }
    };

    let has_incident = incident::exists(&server).await?;
    if just_started || fresh || !has_incident {
        if has_incident {
            console.note("Resetting the incident. Your earlier changes to the demo are discarded.");
        }
        incident::create(&server).await?;
    } else {
        console.note(&format!(
            "The demo server is already running. {} resets the incident.",
            command!("demo start --fresh")
        ));
    }

    incident::keep_alive(&server).await?;
    paths.write_config(&server)?;
    Ok(server)
}

fn server_spec(paths: &DemoPaths) -> ServerSpec {
    let settings = [("max_connections", "30"), ("shared_buffers", "64MB")];
    ServerSpec {
        dir: paths.server_dir.clone(),
        listen: ListenMode::SocketOnly,
        settings: settings
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .to_vec(),
        // The data can be recreated at any time.
        is_durable: false,
    }
}

pub(super) fn stop(console: &mut Console, paths: &DemoPaths, delete: bool) -> Result<ExitStatus> {
    match LocalServer::attach(&paths.server_dir)? {
        Some(mut server) => {
            server.stop(STOP_TIMEOUT)?;
            console.note("Stopped the demo server.");
        }
        None => console.note("The demo server is not running."),
    }

    paths.remove_config()?;
    if delete {
        paths.delete_data()?;
    }
    Ok(ExitStatus::Ok)
}

pub(super) fn print_status(console: &mut Console, paths: &DemoPaths) -> Result<ExitStatus> {
    let state = status(&paths.server_dir);
    let server = if state == ServerStatus::Running {
        LocalServer::attach(&paths.server_dir)?
    } else {
        None
    };

    let row = ServerRow {
        state,
        data_dir: paths.server_dir.clone(),
        server,
    };
    if !console.layout().shows_screen() {
        console.emit(&KIND, &[row], None, &Map::new())?;
        return Ok(ExitStatus::Ok);
    }

    console.show(&draw_status(&row))?;
    console.suggest([NextStep {
        line: row.next_command(),
        purpose: match row.server {
            Some(_) => "see what needs attention".to_owned(),
            None => "start it with a new incident".to_owned(),
        },
    }]);
    Ok(ExitStatus::Ok)
}

fn draw_status(row: &ServerRow) -> Screen {
    let mut screen = Screen::with_headline(match row.state {
        ServerStatus::Absent => "The demo server has not been created.",
        ServerStatus::Stopped => "The demo server is stopped.",
        ServerStatus::Busy => "The demo server is starting or stopping.",
        ServerStatus::Running => "The demo server is running.",
    });

    screen.indented(|details| {
        details.fields([
            ("Folder", Some(Text::data(row.data_dir.display()))),
            ("URL", row.url().map(Text::data)),
        ]);
    });
    screen
}

fn status_name(state: ServerStatus) -> &'static str {
    match state {
        ServerStatus::Absent => "absent",
        ServerStatus::Stopped => "stopped",
        ServerStatus::Busy => "busy",
        ServerStatus::Running => "running",
    }
}
