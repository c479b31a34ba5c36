//! Suggested commands, printed so that they work when pasted.
//!
//! A command formats like any value: `format!("{} shows it", command!("dlq show {id}"))`.

use std::cell::RefCell;
use std::ffi::OsString;
use std::fmt;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use super::catalog::CommandEffect;
pub use super::shell::quote;
use super::shell::{CommandLine, split_words};
use super::{Flag, Invocation, TypedCommand};

/// The names under which the program is installed. The second exists because the service's own tool
/// is also called `whizbang`.
pub const PROGRAM_NAMES: [&str; 2] = ["whizbang", "whizbang-ops"];

/// The name that this process was started with.
static PROGRAM: OnceLock<&'static str> = OnceLock::new();

/// Sets the program name in printed commands from `argv[0]`. An unknown name becomes `whizbang`.
///
/// Only the first call in a process counts, which matters in tests.
pub fn set_program_name(program: Option<&OsString>) {
    let _ = PROGRAM.set(canonical_name(program));
}

fn canonical_name(program: Option<&OsString>) -> &'static str {
    let file_name = program.and_then(|program| Path::new(program).file_name());
    let is_called = |name: &&str| {
        file_name.is_some_and(|file_name| {
            file_name.eq_ignore_ascii_case(name)
                || file_name.eq_ignore_ascii_case(format!("{name}.exe"))
        })
    };

    PROGRAM_NAMES
        .into_iter()
        .find(is_called)
        .unwrap_or(PROGRAM_NAMES[0])
}

/// The program name to print.
pub fn program_name() -> &'static str {
    PROGRAM.get().copied().unwrap_or(PROGRAM_NAMES[0])
}

/// Whether commands prompt for a missing reason, in which case printed commands need no `--reason`.
static PROMPTS_FOR_REASON: AtomicBool = AtomicBool::new(false);

/// Records whether the user is at a terminal, where a pasted command can prompt for its reason.
pub fn set_interactive(interactive: bool) {
    PROMPTS_FOR_REASON.store(interactive, Ordering::Relaxed);
}

/// Substitutes the program name in a help page. A plain replacement is safe, because help pages use
/// `whizbang` only as the program name.
pub fn with_program_name(page: &str) -> String {
    page.replace("whizbang ", &format!("{} ", program_name()))
}

thread_local! {
    /// The connection that printed commands use. It is per thread, because each database of a fleet
    /// runs in its own thread.
    static CONNECTION: RefCell<ConnectionFlags> = RefCell::default();
}

/// The flags that select the database and services, which suggested commands repeat.
#[derive(Clone, Debug, Default, serde::Deserialize, serde::Serialize)]
#[serde(default)]
pub struct ConnectionFlags {
    pub profile: Option<String>,
    /// The value of `--fleet`. It is printed only if there is no profile.
    pub fleet: Option<String>,
    /// The value of `--database-url`, unless it contains a secret.
    pub url: Option<String>,
    /// Whether `--database-url` was given. If `url` is `None` because of a password, a placeholder
    /// is printed instead.
    pub secret_url: bool,
    /// The values of `--schema`.
    pub schemas: Vec<String>,
    pub all_schemas: bool,
    pub partial_view: bool,
    /// The value of `--actor`. Without it, a change would take one's own stops for someone else's.
    pub actor: Option<String>,
}

impl ConnectionFlags {
    /// Makes the commands that this thread prints use this connection.
    pub fn set_for_thread(self) {
        CONNECTION.set(self);
    }

    /// Formats the connection's flags, each with a leading space. If the connection selects several
    /// services, `service` narrows it to one. Only a read can cover them all.
    fn format_flags(&self, service: Option<&str>, is_read: bool) -> String {
        let mut flags = Vec::new();
        if let Some(url) = &self.url {
            flags.push(format!(" --database-url {}", quote(url)));
        } else if self.secret_url {
            flags.push(" --database-url '..'".to_owned());
        }

        if let Some(profile) = &self.profile {
            flags.push(format!(" --profile {}", quote(profile)));
        } else if let Some(fleet) = &self.fleet {
            flags.push(format!(" --fleet {}", quote(fleet)));
        }

        // Whizbang 0.962.0 lists dead letters under `public`, which need not be one of the named
        // services.
        let narrows_to = |service: &str| match service {
            "" => false,
            "public" if self.all_schemas => !is_read,
            "public" => self.schemas.iter().any(|name| name == service),
            _ => self.all_schemas || !self.schemas.is_empty(),
        };
        let schemas = match service {
            Some(service) if narrows_to(service) => vec![service],
            _ => self.schemas.iter().map(String::as_str).collect(),
        };
        if self.all_schemas && schemas.is_empty() && is_read {
            flags.push(" --all-schemas".to_owned());
        }
        for schema in schemas {
            flags.push(format!(" --schema {}", quote(schema)));
        }

        if self.partial_view {
            flags.push(" --partial-view".to_owned());
        }
        flags.concat()
    }
}

/// A command with its arguments, displayed in backticks. See `command!`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SuggestedCommand {
    words: String,
    service: Option<String>,
    profile: Option<String>,
    targets_whole_fleet: bool,
}

impl SuggestedCommand {
    /// Creates a command from `words`, which excludes the program name, the connection flags and
    /// the reason placeholder.
    pub fn new(words: impl Into<String>) -> Self {
        Self {
            words: words.into(),
            service: None,
            profile: None,
            targets_whole_fleet: false,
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
            targets_whole_fleet: true,
            ..self
        }
    }

    /// Names the command's service, for reads that cover several.
    #[must_use]
    pub fn for_service<'s>(self, service: impl Into<Option<&'s str>>) -> Self {
        Self {
            service: service.into().map(str::to_owned),
            ..self
        }
    }

    /// The command as it was passed to [`Self::new`].
    pub fn words(&self) -> &str {
        &self.words
    }

    /// The command and its flags, as described in `TypedCommand::outline`.
    pub fn outline(&self) -> Option<Invocation> {
        TypedCommand::new(&split_words(&self.words)).outline()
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
        let invocation = self.outline();
        let effect = invocation.as_ref().map(Invocation::effect);
        let connection = self.connection(effect);
        let is_read = matches!(effect, Some(CommandEffect::Reads | CommandEffect::Answers));

        // The reason goes last, where it is easy to edit.
        let mut line = CommandLine::default();
        line.push(&self.words);
        line.insert_before(
            Flag::Reason.name(),
            &connection.format_flags(self.service.as_deref(), is_read),
        );

        if let Some(actor) = &connection.actor
            && matches!(
                effect,
                Some(CommandEffect::Changes | CommandEffect::Previews)
            )
        {
            line.insert_before(Flag::Reason.name(), &format!(" --actor {}", quote(actor)));
        }
        if invocation.is_some_and(needs_placeholder) && !PROMPTS_FOR_REASON.load(Ordering::Relaxed)
        {
            line.push("--reason '..'");
        }

        format!("{} {}", program_name(), line.text())
    }

    /// The connection that this command addresses.
    fn connection(&self, effect: Option<CommandEffect>) -> ConnectionFlags {
        let mut connection = if effect == Some(CommandEffect::Local) {
            ConnectionFlags::default()
        } else {
            CONNECTION.with_borrow(Clone::clone)
        };

        if self.profile.is_some() {
            connection.profile.clone_from(&self.profile);
        } else if self.targets_whole_fleet && connection.fleet.is_some() {
            connection.profile = None;
        }
        connection
    }
}

/// Whether to print a placeholder for the reason. A command that only proposes changes gets one
/// too, so that adding `--apply` is enough to make them.
fn needs_placeholder(mut invocation: Invocation) -> bool {
    invocation.enable(Flag::Apply);
    invocation.lacks_reason()
}

impl fmt::Display for SuggestedCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.line())
    }
}

/// Builds a [`SuggestedCommand`] with the syntax of [`format!`]: `command!("dlq show {id}")`.
macro_rules! command {
    ($($words:tt)*) => { $crate::invocation::suggest::SuggestedCommand::new(format!($($words)*)) };
}
pub(crate) use command;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_change_without_a_reason_gets_a_placeholder() {
        let line = |words: &str| SuggestedCommand::new(words).line();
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
    fn an_unknown_program_name_becomes_whizbang() {
        let name = |path: &str| canonical_name(Some(&OsString::from(path)));
        assert_eq!(name("/usr/bin/whizbang-ops"), "whizbang-ops");
        assert_eq!(name("tools/whizbang-ops.exe"), "whizbang-ops");
        assert_eq!(name("WHIZBANG-OPS.EXE"), "whizbang-ops");
        assert_eq!(name("whizbang"), "whizbang");
        assert_eq!(name("/tmp/whizbang-0.1"), "whizbang");
        assert_eq!(canonical_name(None), "whizbang");
    }

    #[test]
    fn printed_flags_reproduce_the_connection() {
        let one_schema = ConnectionFlags {
            profile: Some("a b".to_owned()),
            schemas: vec!["svc".to_owned()],
            ..ConnectionFlags::default()
        };
        assert_eq!(
            one_schema.format_flags(None, false),
            " --profile 'a b' --schema svc"
        );

        let all_schemas = ConnectionFlags {
            secret_url: true,
            all_schemas: true,
            ..ConnectionFlags::default()
        };
        assert_eq!(
            all_schemas.format_flags(Some("billing"), false),
            " --database-url '..' --schema billing"
        );
        assert_eq!(
            all_schemas.format_flags(None, true),
            " --database-url '..' --all-schemas"
        );
        assert_eq!(
            all_schemas.format_flags(None, false),
            " --database-url '..'"
        );
        assert_eq!(
            all_schemas.format_flags(Some(""), false),
            " --database-url '..'"
        );
        assert_eq!(
            ConnectionFlags::default().format_flags(Some("billing"), false),
            ""
        );
    }
}
