//! Commands that are printed for a person to run: each is a value, and works as it is pasted.
//!
//! A sentence has it as any other value: `format!("{} shows it", command!("dlq show {id}"))`. Knows how commands are
//! written, not which one helps.

use std::ffi::OsString;
use std::fmt;
use std::path::Path;
use std::sync::OnceLock;

/// What this program is called. The service's own tool has the first name, too, so that this one is installed by both.
pub const NAMES: [&str; 2] = ["whizbang", "whizbang-ops"];

/// The name by which this run was started.
static PROGRAM: OnceLock<&'static str> = OnceLock::new();

/// From now on commands are printed with the name by which the program was started: the first word of its arguments. Under any
/// other name than its own two it is `whizbang`. In a process that runs several commands (a test) the first one decides.
pub fn started_as(program: Option<&OsString>) {
    let _ = PROGRAM.set(own_name(program));
}

fn own_name(program: Option<&OsString>) -> &'static str {
    let file = program.and_then(|program| Path::new(program).file_name());
    NAMES.into_iter().find(|name| file.is_some_and(|file| file == *name)).unwrap_or(NAMES[0])
}

/// What this program is called in what it prints.
pub fn program() -> &'static str {
    PROGRAM.get().copied().unwrap_or(NAMES[0])
}

/// A page of help with the right name. It is all about this program, and names nothing else.
pub fn named_page(page: &str) -> String {
    page.replace("whizbang ", &format!("{} ", program()))
}

/// The commands that change something, which have to be given a reason; also by the aliases that a runbook may have.
pub const CHANGES: &[&str] = &[
    "promote",
    "park",
    "unpark",
    "retry",
    "release-lease",
    "release",
    "replay",
    "dlq replay",
    "dlq hold",
    "dlq unhold",
    "dlq give-up",
    "dlq retry-by-service",
    "dlq note",
    "dlq sweep",
    "dlq release-cohort",
    "dlq purge",
    "dlq restore",
    "dlq edit",
    "dlq import",
    "stream park",
    "stream quarantine",
    "stream unpark",
    "stream release",
    "finding resolve",
    "saga compensate",
    "saga complete",
    "reconcile",
    "operation apply",
    "operation resume",
    "operation cancel",
    "operation approve",
    "operation reject",
    "operation undo",
    "undo",
    "policy set",
    "audit prune",
    "migrate run",
];

/// Changes that continue an operation. They take its reason where none is given.
const GO_ON: [&str; 3] = ["operation apply", "operation resume", "operation cancel"];

/// The commands that work without a database, so that the flags of a connection mean nothing to them.
const WITHOUT_DATABASE: [&str; 4] = ["completions", "demo", "help", "man"];

/// The connection that printed commands name; nothing where this run has none.
static CONNECTION: OnceLock<Connection> = OnceLock::new();

/// Which database and services a run is about, as its flags say.
#[derive(Clone, Debug, Default)]
pub struct Connection {
    /// `--profile`.
    pub profile: Option<String>,
    /// `--database-url`, where it holds no password.
    pub url: Option<String>,
    /// Whether a URL with a password was given, which a reader has to fill in again.
    pub secret_url: bool,
    /// `--schema`.
    pub schemas: Vec<String>,
    /// `--all-schemas`.
    pub all_schemas: bool,
}

impl Connection {
    /// From now on printed commands mean this connection. In a process that runs several commands (a test) the first
    /// one decides.
    pub fn adopt(self) {
        let _ = CONNECTION.set(self);
    }

    /// The flags that mean it, with a blank before each. `service`: the one that a command is about, where a read
    /// covers several.
    fn flags(&self, service: Option<&str>) -> String {
        let schemas = match service {
            Some(service) if !service.is_empty() && (self.all_schemas || !self.schemas.is_empty()) => {
                vec![service]
            }
            _ => self.schemas.iter().map(String::as_str).collect(),
        };
        let secret = self.secret_url.then(|| " --database-url '..'".to_owned());
        let url = self.url.as_ref().map(|url| format!(" --database-url {}", quote(url))).or(secret);
        let profile = self.profile.iter().map(|profile| format!(" --profile {}", quote(profile)));
        let schemas = schemas.into_iter().map(|schema| format!(" --schema {}", quote(schema)));
        url.into_iter().chain(profile).chain(schemas).collect()
    }
}

/// A word that a shell takes as one.
pub fn quote(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.' | '/');
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

/// A command with its arguments, see `command!`. In a sentence it stands in backquotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    words: String,
    service: Option<String>,
}

impl Command {
    /// `words`: without the program's name, and without what the connection and the reason need.
    pub fn new(words: impl Into<String>) -> Self {
        Self { words: words.into(), service: None }
    }

    /// Says which service it is about, where a read covers several.
    #[must_use]
    pub fn of<'s>(self, service: impl Into<Option<&'s str>>) -> Self {
        Self { service: service.into().map(str::to_owned), ..self }
    }

    /// The whole line for a shell: with the flags by which it means the same database and service, and with a reason to
    /// be filled in where it has to have one.
    pub fn line(&self) -> String {
        // The reason comes last, where it is filled in.
        let words = self.words.as_str();
        let (before, given) = words.find(" --reason ").map_or((words, ""), |at| words.split_at(at));
        let alone = words.split(' ').next().is_some_and(|first| WITHOUT_DATABASE.contains(&first));
        let connection = CONNECTION.get().filter(|_| !alone);
        let connection = connection.map(|it| it.flags(self.service.as_deref())).unwrap_or_default();
        let lacks_reason = change(words).is_some_and(|change| !GO_ON.contains(&change));
        let reason = if given.is_empty() && lacks_reason { " --reason '..'" } else { given };
        format!("{} {before}{connection}{reason}", program())
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.line())
    }
}

/// A [`Command`] to be printed, written as [`format!`] has it: `command!("dlq show {id}")`.
macro_rules! command {
    ($($words:tt)*) => { $crate::domain::printed::Command::new(format!($($words)*)) };
}
pub(crate) use command;

/// Whether a command, without the program's name, changes something.
pub fn is_change(command: &str) -> bool {
    change(command).is_some()
}

/// The change that a command makes.
fn change(command: &str) -> Option<&'static str> {
    CHANGES.iter().copied().find(|change| {
        command.strip_prefix(change).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_has_what_it_needs() {
        let line = |words: &str| Command::new(words).line();
        assert_eq!(line("dlq show 1"), "whizbang dlq show 1");
        assert_eq!(line("retry 1"), "whizbang retry 1 --reason '..'");
        assert_eq!(line("operation apply 1 --reason '..'"), "whizbang operation apply 1 --reason '..'");
        assert_eq!(line("operation resume 1"), "whizbang operation resume 1");
        let id = 1;
        assert_eq!(format!("{} parks it", command!("park {id}")), "`whizbang park 1 --reason '..'` parks it");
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
    fn the_flags_of_a_connection_mean_it_again() {
        let one = Connection {
            profile: Some("a b".to_owned()),
            schemas: vec!["svc".to_owned()],
            ..Connection::default()
        };
        assert_eq!(one.flags(None), " --profile 'a b' --schema svc");
        let all = Connection { secret_url: true, all_schemas: true, ..Connection::default() };
        assert_eq!(all.flags(Some("billing")), " --database-url '..' --schema billing");
        assert_eq!(all.flags(None), " --database-url '..'");
        assert_eq!(all.flags(Some("")), " --database-url '..'");
        assert_eq!(Connection::default().flags(Some("billing")), "");
    }
}
