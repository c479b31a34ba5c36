//! Tracks where each setting came from.

use std::fmt;

/// The source of a setting. It displays as `config show --origin` prints it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A command-line flag, by its long name (`--database-url`).
    Flag(&'static str),
    Variable(&'static str),
    /// The connection string of the demo's database, for which the `PG*` variables are ignored.
    Demo,
    /// A profile, and the file (home shortened to `~`) that holds it.
    Profile {
        name: String,
        file: String,
    },
    /// A section of libpq's service file.
    Service {
        name: String,
        file: String,
    },
    /// A file as a whole, such as the configuration, the password file or a default certificate.
    File(String),
    /// A section of the configuration file, such as `notify.team`.
    Section(String),
    PasswordCommand,
    OsUser,
    Default,
    /// A default that depends on something else, which the text describes.
    Derived(&'static str),
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag(name) | Self::Variable(name) => f.write_str(name),
            Self::Demo => f.write_str("--into"),
            Self::Profile { name, file } => write!(f, "profile {name} in {file}"),
            Self::Service { name, file } => write!(f, "service {name} in {file}"),
            Self::File(file) => f.write_str(file),
            Self::Section(name) => write!(f, "[{name}]"),
            Self::PasswordCommand => f.write_str("password_command"),
            Self::OsUser => f.write_str("operating system user"),
            Self::Default => f.write_str("default"),
            Self::Derived(from) => write!(f, "default ({from})"),
        }
    }
}

/// A value with its origin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sourced<T> {
    pub value: T,
    pub origin: Origin,
}

impl<T> Sourced<T> {
    pub fn new(value: T, origin: Origin) -> Self {
        Self { value, origin }
    }

    pub fn default(value: T) -> Self {
        Self::new(value, Origin::Default)
    }

    pub fn map<U>(self, f: impl FnOnce(T) -> U) -> Sourced<U> {
        Sourced {
            value: f(self.value),
            origin: self.origin,
        }
    }
}
