//! Suggested commands, printed so that they work when pasted.
//!
//! A command formats like any value: `format!("{} shows it", command!("dlq show {id}"))`.

use std::cell::RefCell;
use std::ffi::OsString;
use std::fmt;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use super::catalog::{self, Effect};
use super::shell::CommandLine;
pub use super::shell::quote;

/// The program is installed under both names, because the service's own tool also uses the first.
pub const NAMES: [&str; 2] = ["whizbang", "whizbang-ops"];

/// The name by which this run was started.
static PROGRAM: OnceLock<&'static str> = OnceLock::new();

/// Sets the program name in printed commands from `argv[0]`. An unknown name becomes `whizbang`.
///
/// Only the first call in a process counts, which matters in tests.
pub fn started_as(program: Option<&OsString>) {
    let _ = PROGRAM.set(own_name(program));
}

fn own_name(program: Option<&OsString>) -> &'static str {
    let file = program.and_then(|program| Path::new(program).file_name());
    NAMES
        .into_iter()
        .find(|name| file.is_some_and(|file| file == *name))
        .unwrap_or(NAMES[0])
}

/// The program name to print.
pub fn program() -> &'static str {
    PROGRAM.get().copied().unwrap_or(NAMES[0])
}

/// Whether a missing reason will be asked for, so that printed commands need no `--reason`.
static PROMPTS_FOR_REASON: AtomicBool = AtomicBool::new(false);

/// Declares that the user is at a terminal, where they will paste the printed commands.
pub fn set_interactive(interactive: bool) {
    PROMPTS_FOR_REASON.store(interactive, Ordering::Relaxed);
}

/// Substitutes the program name in a help page. This is safe because `whizbang` means nothing else
/// there.
pub fn named_page(page: &str) -> String {
    page.replace("whizbang ", &format!("{} ", program()))
}

thread_local! {
    /// The connection that printed commands use. It is per thread, because each database of a fleet
    /// runs in its own.
    static CONNECTION: RefCell<Connection> = RefCell::default();
}

/// Which database and services a run is about, as its flags say.
#[derive(Clone, Debug, Default, serde::Deserialize, serde::Serialize)]
#[serde(default)]
pub struct Connection {
    pub profile: Option<String>,
    /// Printed only if there is no profile.
    pub fleet: Option<String>,
    /// The value of `--database-url`, unless it contains a secret.
    pub url: Option<String>,
    /// Whether `--database-url` was given. If `url` is `None` because of a password, a placeholder
    /// is printed instead.
    pub secret_url: bool,
    /// `--schema`.
    pub schemas: Vec<String>,
    pub all_schemas: bool,
    pub partial_view: bool,
}

impl Connection {
    /// Makes the commands that this thread prints use this connection.
    pub fn adopt(self) {
        CONNECTION.set(self);
    }

    /// The connection's flags, each with a leading space. `service` narrows a read of several
    /// services to one.
    fn flags(&self, service: Option<&str>) -> String {
        let schemas = match service {
            Some(service)
                if !service.is_empty() && (self.all_schemas || !self.schemas.is_empty()) =>
            {
                vec![service]
            }
            _ => self.schemas.iter().map(String::as_str).collect(),
        };

        let secret = self.secret_url.then(|| " --database-url '..'".to_owned());
        let url = self
            .url
            .as_ref()
            .map(|url| format!(" --database-url {}", quote(url)))
            .or(secret);
        let fleet = self
            .fleet
            .as_ref()
            .map(|fleet| format!(" --fleet {}", quote(fleet)));
        let profile = self
            .profile
            .as_ref()
            .map(|profile| format!(" --profile {}", quote(profile)))
            .or(fleet);
        let schemas = schemas
            .into_iter()
            .map(|schema| format!(" --schema {}", quote(schema)));
        let partial_view = self.partial_view.then(|| " --partial-view".to_owned());

        url.into_iter()
            .chain(profile)
            .chain(schemas)
            .chain(partial_view)
            .collect()
    }
}

/// A command with its arguments, displayed in backquotes. See `command!`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    words: String,
    service: Option<String>,
    profile: Option<String>,
    whole_fleet: bool,
}

impl Command {
    /// `words` excludes the program name, the connection flags and the reason placeholder.
    pub fn new(words: impl Into<String>) -> Self {
        Self {
            words: words.into(),
            service: None,
            profile: None,
            whole_fleet: false,
        }
    }

    /// Narrows a command about a fleet to one of its profiles.
    #[must_use]
    pub fn in_profile<'p>(self, profile: impl Into<Option<&'p str>>) -> Self {
        Self {
            profile: profile.into().map(str::to_owned),
            ..self
        }
    }

    /// Makes the command address the whole fleet, if there is one, rather than the database that
    /// prints it.
    #[must_use]
    pub fn in_whole_fleet(self) -> Self {
        Self {
            whole_fleet: true,
            ..self
        }
    }

    /// Names the command's service, for reads that cover several.
    #[must_use]
    pub fn of<'s>(self, service: impl Into<Option<&'s str>>) -> Self {
        Self {
            service: service.into().map(str::to_owned),
            ..self
        }
    }

    /// The words as they were given.
    pub fn words(&self) -> &str {
        &self.words
    }

    /// The words, arranged so that no value is mistaken for a flag.
    pub fn arguments(&self) -> String {
        let mut line = CommandLine::default();
        line.push(&self.words);
        line.text()
    }

    /// The full shell line, with the connection flags and, if required, a placeholder for the
    /// reason.
    pub fn line(&self) -> String {
        let effect = catalog::effect(&self.words);
        let mut connection = if effect == Effect::Local {
            Connection::default()
        } else {
            CONNECTION.with_borrow(Clone::clone)
        };
        if self.whole_fleet && connection.fleet.is_some() {
            connection.profile = None;
        }

        connection.profile = self.profile.clone().or(connection.profile);
        let mut line = CommandLine::default();
        line.push(&self.words);

        // The reason goes last, where it is easy to edit.
        line.insert_before("--reason", &connection.flags(self.service.as_deref()));
        let needs_reason =
            (effect == Effect::Changes || line.has("--ack")) && !line.has("--dry-run");
        if needs_reason && !line.has("--reason") && !PROMPTS_FOR_REASON.load(Ordering::Relaxed) {
            line.push("--reason '..'");
        }

        format!("{} {}", program(), line.text())
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.line())
    }
}

/// Builds a [`Command`] with the syntax of [`format!`]: `command!("dlq show {id}")`.
macro_rules! command {
    ($($words:tt)*) => { $crate::invocation::suggest::Command::new(format!($($words)*)) };
}
pub(crate) use command;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_has_what_it_needs() {
        let line = |words: &str| Command::new(words).line();
        assert_eq!(line("dlq show 1"), "whizbang dlq show 1");
        assert_eq!(line("retry 1"), "whizbang retry 1 --reason '..'");
        assert_eq!(
            line("operation apply 1 --reason '..'"),
            "whizbang operation apply 1 --reason '..'"
        );
        assert_eq!(line("operation resume 1"), "whizbang operation resume 1");

        let id = 1;
        assert_eq!(
            format!("{} parks it", command!("park {id}")),
            "`whizbang park 1 --reason '..'` parks it"
        );
    }

    #[test]
    fn only_the_two_names_of_the_program_count() {
        let name = |path: &str| own_name(Some(&OsString::from(path)));
        assert_eq!(name("/usr/bin/whizbang-ops"), "whizbang-ops");
        assert_eq!(name("whizbang"), "whizbang");
        assert_eq!(name("/tmp/whizbang-0.1"), "whizbang");
        assert_eq!(own_name(None), "whizbang");
    }

    #[test]
    fn printed_flags_reproduce_the_connection() {
        let one = Connection {
            profile: Some("a b".to_owned()),
            schemas: vec!["svc".to_owned()],
            ..Connection::default()
        };
        assert_eq!(one.flags(None), " --profile 'a b' --schema svc");

        let all = Connection {
            secret_url: true,
            all_schemas: true,
            ..Connection::default()
        };
        assert_eq!(
            all.flags(Some("billing")),
            " --database-url '..' --schema billing"
        );
        assert_eq!(all.flags(None), " --database-url '..'");
        assert_eq!(all.flags(Some("")), " --database-url '..'");
        assert_eq!(Connection::default().flags(Some("billing")), "");
    }
}
