//! What a command has at hand: the console, the settings, the store, the clock, the actor.

use uuid::Uuid;

use crate::domain::change::Actor;
use crate::domain::printed::{Command, command};
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::globals::Globals;
use crate::settings::{Env, PARENT_OPERATION, SchemaChoice, Settings};
use crate::store::{Scope, Store};
use crate::ui::Console;
use crate::view::{Cell, Kind, Summary};

/// What a command that works on a database has at hand.
pub struct Context<'a> {
    /// Prints.
    pub console: &'a mut Console,
    /// Every setting with its origin.
    pub settings: Settings,
    /// The database.
    pub store: Store,
    /// The flags that every command takes.
    pub globals: Globals,
    /// The surroundings of the process.
    pub env: Env,
    /// The command line after redaction, for the record.
    pub argv: Vec<String>,
    /// Whether the clock is given (WHIZBANG_NOW) rather than taken from the server.
    pub clock_is_given: bool,
    /// The operation of the change that was made last, where it changed anything.
    pub made: Option<Uuid>,
}

/// Which services a command reads by these settings.
pub fn scope(settings: &Settings) -> Scope {
    match &settings.schemas.value {
        SchemaChoice::Detect => Scope::Only,
        SchemaChoice::One(schema) => Scope::Named(vec![schema.clone()]),
        SchemaChoice::Many(schemas) => Scope::Named(schemas.clone()),
        SchemaChoice::All => Scope::All,
    }
}

impl Context<'_> {
    /// Takes the time of the server, which the times in the rows come from, for what reports say relative to the
    /// present.
    pub fn adopt_server_clock(&mut self) {
        if let (false, Some(now)) = (self.clock_is_given, self.store.server_now()) {
            self.console.layout_mut().now = now;
        }
    }

    /// The time that reports are relative to.
    pub fn now(&self) -> Instant {
        self.console.layout().now
    }

    /// Prints a report whose rows are all in memory, and gives the exit code of a command that only reads.
    ///
    /// # Errors
    /// Usage when `--columns` names an unknown one; output (74).
    pub fn emit(
        &mut self,
        kind: &'static Kind,
        rows: Vec<Vec<Cell>>,
        summary: &Summary,
    ) -> Result<ExitStatus> {
        self.adopt_server_clock();
        let count = rows.len() as u64;
        self.console.emit(kind, rows, None, summary)?;
        Ok(self.status_of_list(count))
    }

    /// Tells a person, but not a script, what to do next, as a command to paste.
    pub fn next_step(&mut self, what: &str, command: &Command) {
        if self.console.layout().is_for_people() {
            self.console.note(&format!("{what}: {}", command.line()));
        }
    }

    /// 0, or 4 when nothing matched and `--fail-if-empty` was given.
    pub fn status_of_list(&self, count: u64) -> ExitStatus {
        if count == 0 && self.globals.output.fail_if_empty { ExitStatus::Empty } else { ExitStatus::Ok }
    }

    /// Who acts.
    ///
    /// # Errors
    /// Configuration when the OS user has no name and no actor is given.
    pub fn actor(&self) -> Result<Actor> {
        let os_user = self.env.os_user().unwrap_or("unknown").to_owned();
        let host =
            nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok()).unwrap_or_default();
        let name = match &self.settings.actor {
            Some(actor)
                if crate::domain::tools::text::contains_control(&actor.value)
                    || actor.value.trim().is_empty() =>
            {
                return Err(Error::usage("the actor is empty or has control characters")
                    .hint("write the actor as one line of plain text"));
            }
            Some(actor) => actor.value.trim().to_owned(),
            None => format!("{os_user}@{host}"),
        };
        let within = match self.env.var(PARENT_OPERATION).map(str::parse) {
            None => None,
            Some(Ok(id)) => Some(id),
            Some(Err(_)) => return Err(Error::config(format!("{PARENT_OPERATION} is no operation's id"))),
        };
        Ok(Actor { name, os_user, host, within, environment: self.settings.environment_name() })
    }

    /// Warns of tables and columns that this program does not know, because what it printed may lack them.
    pub fn warn_of_unknown_schema(&mut self) {
        let unknown: Vec<&str> = self.store.unknown().iter().map(String::as_str).collect();
        if !unknown.is_empty() {
            let unknown = unknown.join(", ");
            self.console.warn(&format!("this version does not know {unknown}: see {}", command!("doctor")));
        }
    }
}
