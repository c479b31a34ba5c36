//! Starts and stops the demo's server, and reports its state.

use std::path::PathBuf;
use std::time::Duration;

use serde_json::Map;

use crate::demo::incident;
use crate::demo::packages::{self, Installation, Package};
use crate::demo::place::DemoPaths;
use crate::demo::server::{Binaries, Listen, Server, ServerSpec, Status, status};
use crate::domain::printed::program;
use crate::error::{ExitStatus, Result};
use crate::ui::{Console, confirm};
use crate::view::{Column, Kind, Shape};

/// How long the server may take to end its sessions.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

pub struct ServerRow {
    state: Status,
    folder: PathBuf,
    server: Option<Server>,
}

impl ServerRow {
    fn next_command(&self) -> String {
        format!(
            "{} {}",
            program(),
            if self.server.is_some() { "--profile demo overview" } else { "demo start" }
        )
    }
}

pub static KIND: Kind<ServerRow> = Kind {
    name: "demo",
    version: 1,
    doc: "The demo's server.",
    columns: &[
        Column::new("state", "absent, stopped, busy (starting or stopping) or running")
            .shows(|row| name(row.state).into()),
        Column::new("folder", "folder of the server's files")
            .shows(|row| row.folder.display().to_string().into()),
        Column::new("log", "the server's log")
            .shows(|row| row.server.as_ref().map(|server| server.log().display().to_string()).into()),
        Column::new("pid", "process of the server")
            .shows(|row| row.server.as_ref().map(|server| i64::from(server.pid())).into()),
        Column::new("database", "database of the incident")
            .shows(|row| row.server.as_ref().map(|_| incident::DATABASE).into()),
        Column::new("schema", "schema of the service")
            .shows(|row| row.server.as_ref().map(|_| incident::SCHEMA).into()),
        Column::new("url", "URL of the database")
            .shows(|row| row.server.as_ref().map(|server| server.url(incident::DATABASE)).into()),
        Column::new("use", "how to run any command on it").shows(|row| row.next_command().into()),
    ],
    id: "state",
    shape: Shape::Record,
    summary: &[],
};

/// Ensures that PostgreSQL's server programs are installed. If they are not, shows the install commands and asks first.
pub(super) fn programs(console: &mut Console) -> Result<()> {
    let agree = |installation: &Installation| {
        let allowed = packages::allowed_beforehand();
        if !allowed && !console.interactive() {
            return Ok(false);
        }
        console.note("The demo needs a PostgreSQL server of its own, and PostgreSQL is not installed here.");
        console.note(&format!("This installs it: {installation}"));
        if let Some(side_effects) = installation.side_effects {
            console.note(side_effects);
        }
        Ok(allowed || confirm("Install it now?")?)
    };
    packages::ensure(&[Package::Server], Binaries::look, agree).map(drop)
}

/// Returns the running server. Creates a new incident if there is none, the server was just started, or `fresh` is set.
pub(super) async fn start(console: &mut Console, place: &DemoPaths, fresh: bool) -> Result<Server> {
    let (server, started) = match Server::attach(&place.folder)? {
        Some(server) => (server, false),
        None => {
            let folder = place.folder.display();
            console
                .note(&format!("Starting a private PostgreSQL server in {folder}. This takes some seconds."));
            (Server::start(&spec(place))?, true)
        }
    };
    if started || fresh || !incident::exists(&server).await? {
        if !started {
            console.note("The demo's server runs already. It gets a new incident.");
        }
        incident::create(&server).await?;
    } else {
        console.note("The demo's server runs already. For a new incident: whizbang demo start --fresh");
    }
    incident::keep_alive(&server).await?;
    place.write_config(&server)?;
    Ok(server)
}

fn spec(place: &DemoPaths) -> ServerSpec {
    let settings = [("max_connections", "30"), ("shared_buffers", "64MB")];
    ServerSpec {
        folder: place.folder.clone(),
        listen: Listen::SocketOnly,
        settings: settings.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec(),
        // The data can be recreated at any time.
        durable: false,
    }
}

pub(super) fn stop(console: &mut Console, place: &DemoPaths, delete: bool) -> Result<ExitStatus> {
    match Server::attach(&place.folder)? {
        Some(mut server) => {
            server.stop(STOP_TIMEOUT)?;
            console.note("The demo's server is stopped.");
        }
        None => console.note("The demo's server does not run."),
    }
    place.remove_config()?;
    if delete {
        place.delete_data()?;
    }
    Ok(ExitStatus::Ok)
}

pub(super) fn report(console: &mut Console, place: &DemoPaths) -> Result<ExitStatus> {
    let state = status(&place.folder);
    let server = if state == Status::Running { Server::attach(&place.folder)? } else { None };
    console.emit(&KIND, &[ServerRow { state, folder: place.folder.clone(), server }], None, &Map::new())?;
    Ok(ExitStatus::Ok)
}

fn name(state: Status) -> &'static str {
    match state {
        Status::Absent => "absent",
        Status::Stopped => "stopped",
        Status::Busy => "busy",
        Status::Running => "running",
    }
}
