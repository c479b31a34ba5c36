//! Everything that differs between Unix and Windows.
//!
//! `unix` and `windows` have the same modules with the same items, so that their callers need no
//! `cfg`. The Unix version of an item documents its purpose, and the Windows version says how it
//! differs. `docs/install.md` lists the differences that users notice.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::fmt;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

#[cfg(unix)]
pub use self::unix::*;
#[cfg(windows)]
pub use self::windows::*;

/// The shell that people paste commands into.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShellSyntax {
    Posix,
    PowerShell,
}

impl ShellSyntax {
    pub const NATIVE: Self = if cfg!(windows) {
        Self::PowerShell
    } else {
        Self::Posix
    };
}

/// Who may read a new file.
#[derive(Clone, Copy, Debug)]
pub enum FileAccess<'p> {
    /// Only the current user.
    Private,
    /// Other users too, such as that of a metrics collector.
    Public,
    /// Whoever may read this existing file.
    SameAs(&'p Path),
}

/// A path that belongs to the current user.
#[derive(Clone, Copy, Debug)]
pub struct UserPath {
    /// The variable that names the base directory, or `None` for the home directory.
    pub base_variable: Option<&'static str>,
    pub components: &'static [&'static str],
}

impl fmt::Display for UserPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.base_variable {
            Some(variable) => write!(f, "%{variable}%")?,
            None => f.write_str("~")?,
        }
        for component in self.components {
            write!(f, "{MAIN_SEPARATOR}{component}")?;
        }
        Ok(())
    }
}

/// A request from the user or the system to stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumCount)]
pub enum StopSignal {
    /// Ctrl-C.
    Interrupt,
    /// SIGTERM, or Ctrl-Break on Windows.
    Terminate,
    /// The terminal was closed.
    Hangup,
}

/// The operating system's account of the effective user.
pub struct OsAccount {
    pub name: String,
    pub home: PathBuf,
}
