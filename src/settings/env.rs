//! The process environment, injected so that tests can supply their own.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use super::origin::{Origin, Sourced};
use crate::platform::UserPath;
use crate::platform::environment::{self, canonical_variable_name};

#[derive(Clone, Debug, Default)]
pub struct Env {
    variables: BTreeMap<OsString, OsString>,
    home: Option<PathBuf>,
    os_user: Option<String>,
    cwd: PathBuf,
    socket_dirs: Vec<PathBuf>,
    has_terminal: bool,
}

impl Env {
    pub fn from_process() -> Self {
        let variables: BTreeMap<_, _> = std::env::vars_os()
            .map(|(name, value)| (canonical_variable_name(&name), value))
            .collect();
        let account = environment::account();
        let home = variables
            .get(OsStr::new("HOME"))
            .filter(|home| !home.is_empty())
            .map(PathBuf::from)
            .or_else(|| account.as_ref().map(|account| account.home.clone()))
            .or_else(std::env::home_dir);

        Self {
            variables,
            home,
            os_user: account.map(|account| account.name),
            cwd: std::env::current_dir().unwrap_or_default(),
            socket_dirs: environment::SOCKET_DIRS.iter().map(PathBuf::from).collect(),
            has_terminal: false,
        }
    }

    pub fn empty() -> Self {
        Self::default()
    }

    #[must_use]
    pub fn with_var(mut self, name: &str, value: impl Into<OsString>) -> Self {
        self.variables
            .insert(canonical_variable_name(name.as_ref()), value.into());
        self
    }

    /// Removes the variables whose names match.
    #[must_use]
    pub(super) fn without_vars(mut self, should_remove: impl Fn(&str) -> bool) -> Self {
        self.variables
            .retain(|name, _| !name.to_str().is_some_and(&should_remove));
        self
    }

    /// Removes the variables that are empty, which other programs may not treat as unset.
    #[must_use]
    pub fn without_empty_vars(mut self) -> Self {
        self.variables.retain(|_, value| !value.is_empty());
        self
    }

    #[must_use]
    pub fn with_home(mut self, home: impl Into<PathBuf>) -> Self {
        self.home = Some(home.into());
        self
    }

    #[must_use]
    pub fn with_os_user(mut self, name: &str) -> Self {
        self.os_user = Some(name.to_owned());
        self
    }

    #[must_use]
    pub fn with_cwd(mut self, dir: impl Into<PathBuf>) -> Self {
        self.cwd = dir.into();
        self
    }

    /// Sets whether a user is at a terminal to answer the prompts of a configured command.
    #[must_use]
    pub fn with_terminal(self, has_terminal: bool) -> Self {
        Self {
            has_terminal,
            ..self
        }
    }

    pub(super) fn has_terminal(&self) -> bool {
        self.has_terminal
    }

    /// Adds a directory to search for a socket when no host is given.
    #[must_use]
    pub fn with_socket_dir(mut self, dir: impl Into<PathBuf>) -> Self {
        self.socket_dirs.push(dir.into());
        self
    }

    /// Returns a variable's value. As in libpq, an empty variable counts as unset. So does invalid
    /// UTF-8, but [`super::resolve()`] rejects that earlier for all documented variables.
    pub fn var(&self, name: &str) -> Option<&str> {
        self.raw_var(name)
            .and_then(|value| value.to_str())
            .filter(|value| !value.is_empty())
    }

    /// Like [`var`](Self::var), with the variable as the origin.
    pub(super) fn sourced_var(&self, name: &'static str) -> Option<Sourced<String>> {
        let value = self.var(name)?;
        Some(Sourced::new(value.to_owned(), Origin::Variable(name)))
    }

    pub(super) fn is_set_but_empty(&self, name: &str) -> bool {
        self.raw_var(name).is_some_and(|value| value.is_empty())
    }

    pub(super) fn is_invalid_utf8(&self, name: &str) -> bool {
        self.raw_var(name)
            .is_some_and(|value| value.to_str().is_none())
    }

    fn raw_var(&self, name: &str) -> Option<&OsString> {
        self.variables.get(&canonical_variable_name(name.as_ref()))
    }

    /// All variables, for a child process.
    pub fn variables(&self) -> &BTreeMap<OsString, OsString> {
        &self.variables
    }

    pub fn home(&self) -> Option<&Path> {
        self.home.as_deref()
    }

    /// The operating system's name of the (effective) user.
    pub fn os_user(&self) -> Option<&str> {
        self.os_user.as_deref()
    }

    pub fn cwd(&self) -> &Path {
        &self.cwd
    }

    pub(super) fn socket_dirs(&self) -> &[PathBuf] {
        &self.socket_dirs
    }

    /// Resolves a relative path against the working directory.
    pub fn absolute_path(&self, path: impl AsRef<Path>) -> PathBuf {
        self.cwd.join(path)
    }

    /// Formats a path for display, which may abbreviate the home directory.
    pub fn display_path(&self, path: &Path) -> String {
        environment::display_path(path, self.home())
    }

    /// Returns `None` if the path's base directory is unknown.
    pub(super) fn user_path(&self, path: UserPath) -> Option<PathBuf> {
        let mut resolved = match path.base_variable {
            Some(variable) => PathBuf::from(self.var(variable)?),
            None => self.home.clone()?,
        };
        resolved.extend(path.components);
        Some(resolved)
    }

    /// Returns an XDG base directory: the variable's value, or else `fallback`. The specification
    /// says to ignore relative paths.
    pub(super) fn xdg_dir(&self, variable: &str, fallback: UserPath) -> Option<PathBuf> {
        self.var(variable)
            .map(PathBuf::from)
            .filter(|path| path.is_absolute())
            .or_else(|| self.user_path(fallback))
    }

    /// The directory for what whizbang keeps between runs, if the user has one.
    pub fn state_dir(&self) -> Option<PathBuf> {
        let base = self.xdg_dir("XDG_STATE_HOME", environment::STATE_DIR)?;
        Some(base.join("whizbang"))
    }

    /// The directory for temporary files.
    pub fn temp_dir(&self) -> PathBuf {
        self.var("TMPDIR")
            .map_or_else(environment::default_temp_dir, PathBuf::from)
    }
}
