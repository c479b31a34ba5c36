//! Reports whether the demo runs, and where.

use std::path::PathBuf;

use serde_json::Map;

use crate::demo::database::DemoDatabase;
use crate::demo::incident;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::program_name;
use crate::output::format::{NextStep, ReportKind, ReportShape, Screen, Text, fields};
use crate::output::terminal::Console;

pub struct DemoStatus {
    pub(super) state: DemoState,
    /// The database, if it can be reached.
    pub(super) database: Option<DemoDatabase>,
    /// `None` if the demo uses a database that the user provides.
    pub(super) private_server: Option<PrivateServer>,
}

#[derive(Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub(super) enum DemoState {
    Absent,
    Stopped,
    Busy,
    Running,
}

pub(super) struct PrivateServer {
    pub dir: PathBuf,
    /// These are known while the server runs.
    pub log: Option<PathBuf>,
    pub pid: Option<i64>,
}

impl DemoStatus {
    fn next_command(&self) -> String {
        let arguments = match (self.state, &self.private_server) {
            (DemoState::Running, _) => "--profile demo overview",
            (DemoState::Absent, None) => "demo start --into URL",
            _ => "demo start",
        };
        format!("{} {arguments}", program_name())
    }

    fn dir(&self) -> Option<String> {
        Some(self.private_server.as_ref()?.dir.display().to_string())
    }

    fn log_path(&self) -> Option<String> {
        let log = self.private_server.as_ref()?.log.as_ref()?;
        Some(log.display().to_string())
    }

    fn pid(&self) -> Option<i64> {
        self.private_server.as_ref()?.pid
    }

    fn url(&self) -> Option<String> {
        self.database.as_ref().map(DemoDatabase::redacted_url)
    }

    fn headline(&self) -> &'static str {
        match (self.state, self.private_server.is_some()) {
            (DemoState::Absent, true) => "The demo server has not been created.",
            (DemoState::Absent, false) => "The demo has not been loaded into a database.",
            (DemoState::Stopped, true) => "The demo server is stopped.",
            (DemoState::Stopped, false) => "The demo is loaded, but its instances have stopped.",
            (DemoState::Busy, _) => "The demo server is starting or stopping.",
            (DemoState::Running, true) => "The demo server is running.",
            (DemoState::Running, false) => "The demo is running.",
        }
    }
}

pub static KIND: ReportKind<DemoStatus> = ReportKind {
    name: "demo",
    version: 1,
    doc: "The demo server.",
    columns: &fields!(|row| {
        /// absent, stopped, busy (starting or stopping) or running
        state: <&str>::from(row.state),
        /// the private server's data directory
        folder: row.dir(),
        /// path to the server log
        log: row.log_path(),
        /// server process ID
        pid: row.pid(),
        /// name of the demo database
        database: row.database.as_ref().map(DemoDatabase::name),
        /// service schema
        schema: row.database.as_ref().map(|_| incident::SCHEMA),
        /// database URL, without its password
        url: row.url(),
        /// command to run next
        use: row.next_command(),
    }),
    id: "state",
    shape: ReportShape::Record,
    summary: &[],
};

pub(super) fn print(console: &mut Console, status: DemoStatus) -> Result<ExitStatus> {
    if !console.layout().shows_screen() {
        console.emit(&KIND, &[status], None, &Map::new())?;
        return Ok(ExitStatus::Ok);
    }

    let mut screen = Screen::with_headline(status.headline());
    screen.indented(|details| {
        details.fields([
            ("Folder", status.dir().map(Text::data)),
            match status.private_server {
                Some(_) => ("URL", status.url().map(Text::data)),
                // A connection string with a password is redacted whole.
                None => ("Database", status.database.as_ref().map(Text::data)),
            },
        ]);
    });
    console.show(&screen)?;

    let purpose = match (status.state, &status.private_server) {
        (DemoState::Running, _) => "see what needs attention",
        (DemoState::Stopped, None) => "start them again",
        _ => "start it with a new incident",
    };
    console.suggest([NextStep {
        line: status.next_command(),
        purpose: purpose.to_owned(),
    }]);
    Ok(ExitStatus::Ok)
}
