//! The context of a database command: console, settings, store, clock and actor.

use uuid::Uuid;

use crate::domain::change::Actor;
use crate::domain::printed::{Command, command};
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::globals::Globals;
use crate::settings::{Env, PARENT_OPERATION, Settings};
use crate::store::Store;
use crate::ui::Console;
use crate::view::{Kind, Summary};

pub struct Context<'a> {
    pub console: &'a mut Console,
    pub settings: Settings,
    pub store: Store,
    pub globals: Globals,
    pub env: Env,
    /// The command line after redaction, for the record.
    pub argv: Vec<String>,
    /// Whether the clock is given (WHIZBANG_NOW) rather than taken from the server.
    pub clock_is_given: bool,
    /// The operation id of the latest change, if it changed anything.
    pub made: Option<Uuid>,
}

impl Context<'_> {
    /// Makes relative times use the server's clock, which also produced the timestamps in the rows.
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
    pub fn emit<R>(&mut self, kind: &Kind<R>, rows: &[R], summary: &Summary) -> Result<ExitStatus> {
        self.adopt_server_clock();
        let count = rows.len() as u64;
        self.console.emit(kind, rows, None, summary)?;
        Ok(self.status_of_list(count))
    }

    /// Suggests a command to run next. Machine formats omit this.
    pub fn next_step(&mut self, what: &str, command: &Command) {
        if self.console.layout().is_for_people() {
            self.console.note(&format!("{what}: {}", command.line()));
        }
    }

    /// 0, or 4 when nothing matched and `--fail-if-empty` was given.
    pub fn status_of_list(&self, count: u64) -> ExitStatus {
        if count == 0 && self.globals.output.fail_if_empty { ExitStatus::Empty } else { ExitStatus::Ok }
    }

    /// Identifies the operator for the audit record.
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
