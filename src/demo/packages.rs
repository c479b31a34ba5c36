//! Installs PostgreSQL and PgBouncer with the system's package manager. The caller is responsible
//! for getting consent.

use std::env;
use std::ffi::{OsStr, OsString};
use std::fmt;
use std::io::{self, IsTerminal};
use std::os::fd::AsFd;
use std::process::{self, Command, Stdio};

use nix::unistd::Uid;

use crate::error::{Error, ExitStatus, Result};

/// Set this to `1` to allow installation without a prompt.
pub const INSTALL_VARIABLE: &str = "WHIZBANG_INSTALL_POSTGRES";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Package {
    /// PostgreSQL's server programs.
    Server,
    /// PgBouncer, which only tests need.
    Pooler,
}

impl Package {
    fn missing_message(self) -> &'static str {
        match self {
            Self::Server => "the PostgreSQL server binaries (postgres, initdb) are not installed",
            Self::Pooler => "PgBouncer is not installed",
        }
    }
}

struct PackageManager {
    program: &'static str,
    /// Arguments that update the package lists, if that is a separate step.
    refresh_args: &'static [&'static str],
    install_args: &'static [&'static str],
    /// The name of the package that has PostgreSQL's server programs.
    server_package: &'static str,
    /// Whether the package manager must run as root. If not, it must not: Homebrew refuses to.
    requires_root: bool,
    /// A sentence that describes the side effects of installing the packages.
    side_effects: Option<&'static str>,
}

const PACKAGE_MANAGERS: [PackageManager; 4] = [
    PackageManager {
        program: "apt-get",
        refresh_args: &["update"],
        install_args: &["install", "-y", "--no-install-recommends"],
        server_package: "postgresql",
        requires_root: true,
        side_effects: Some(
            "The package also starts its own PostgreSQL service, which the demo doesn't use.",
        ),
    },
    PackageManager {
        program: "dnf",
        refresh_args: &[],
        install_args: &["install", "-y"],
        server_package: "postgresql-server",
        requires_root: true,
        side_effects: None,
    },
    PackageManager {
        program: "apk",
        refresh_args: &[],
        install_args: &["add", "--update-cache"],
        server_package: "postgresql",
        requires_root: true,
        side_effects: None,
    },
    PackageManager {
        program: "brew",
        refresh_args: &[],
        install_args: &["install"],
        server_package: "postgresql@18",
        requires_root: false,
        side_effects: None,
    },
];

/// A sequence of install commands, displayed in shell syntax.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Installation {
    commands: Vec<Vec<&'static str>>,
    /// The value of `PATH` that the commands run with.
    path: OsString,
    /// Whether the commands need root, while this user is not root and there is no `sudo`.
    needs_root: bool,
    /// A sentence that describes the side effects.
    pub side_effects: Option<&'static str>,
}

impl Installation {
    /// Builds the commands for the first package manager on `path` that this user may use, without
    /// running them.
    fn for_packages(path: &OsStr, is_root: bool, packages: &[Package]) -> Option<Self> {
        let is_on_path =
            |program: &str| env::split_paths(path).any(|dir| dir.join(program).is_file());
        let manager = PACKAGE_MANAGERS
            .iter()
            .find(|manager| is_on_path(manager.program) && (manager.requires_root || !is_root))?;

        let lacks_root = manager.requires_root && !is_root;
        let use_sudo = lacks_root && is_on_path("sudo");
        let prefix: &[&str] = if use_sudo {
            &["sudo", manager.program]
        } else {
            &[manager.program]
        };

        let mut commands = Vec::new();
        if !manager.refresh_args.is_empty() {
            commands.push([prefix, manager.refresh_args].concat());
        }

        let mut install = [prefix, manager.install_args].concat();
        install.extend(packages.iter().map(|package| match package {
            Package::Server => manager.server_package,
            Package::Pooler => "pgbouncer",
        }));
        commands.push(install);

        Some(Self {
            commands,
            path: path.to_owned(),
            needs_root: lacks_root && !use_sudo,
            side_effects: manager.side_effects,
        })
    }

    /// Runs the commands, and stops at the first that fails.
    fn run(&self) -> Result<()> {
        for argv in &self.commands {
            let cause = match self.run_command(argv) {
                Ok(status) if status.success() => continue,
                Ok(status) => status.to_string(),
                Err(error) => error.to_string(),
            };
            let message = format!("`{}` failed", argv.join(" "));
            return Err(
                Error::new(ExitStatus::Unavailable, message).because(anyhow::Error::msg(cause))
            );
        }
        Ok(())
    }

    /// Runs one command. Its output goes to standard error, because standard output is for reports.
    #[expect(clippy::disallowed_methods, reason = "the child process prints")]
    fn run_command(&self, argv: &[&str]) -> io::Result<process::ExitStatus> {
        let (program, arguments) = argv.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        let mut command = Command::new(program);
        command.args(arguments).env("PATH", &self.path);

        if !io::stdin().is_terminal() {
            // Without a terminal, a package's prompts could not be answered.
            command
                .env("DEBIAN_FRONTEND", "noninteractive")
                .stdin(Stdio::null());
        }

        command
            .stdout(io::stderr().as_fd().try_clone_to_owned()?)
            .status()
    }
}

impl fmt::Display for Installation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let commands: Vec<String> = self.commands.iter().map(|argv| argv.join(" ")).collect();
        f.write_str(&commands.join(" && "))
    }
}

/// Returns the result of `find`, installing `packages` first if needed and if `confirm` allows it.
/// Errors name the first package as the missing one.
pub fn find_or_install<T>(
    packages: &[Package],
    find: impl Fn() -> Result<Option<T>>,
    confirm: impl FnOnce(&Installation) -> Result<bool>,
) -> Result<T> {
    let path = env::var_os("PATH").unwrap_or_default();
    let installation = Installation::for_packages(&path, Uid::effective().is_root(), packages);
    find_or_install_with(installation, packages, find, confirm)
}

fn find_or_install_with<T>(
    installation: Option<Installation>,
    packages: &[Package],
    find: impl Fn() -> Result<Option<T>>,
    confirm: impl FnOnce(&Installation) -> Result<bool>,
) -> Result<T> {
    if let Some(value) = find()? {
        return Ok(value);
    }

    let missing = packages
        .first()
        .map_or("", |package| package.missing_message());
    let error = Error::new(ExitStatus::Unavailable, missing);
    let Some(installation) = installation else {
        return Err(error.hint("install PostgreSQL 14 or later with your system's package manager"));
    };
    if installation.needs_root {
        return Err(error.hint(format!("install them as root: {installation}")));
    }

    if !confirm(&installation)? {
        return Err(error
            .hint(format!("install them: {installation}"))
            .hint(format!(
                "set {INSTALL_VARIABLE}=1 to let whizbang run these commands"
            )));
    }

    installation.run()?;
    find()?.ok_or_else(|| {
        Error::new(
            ExitStatus::Unavailable,
            format!("{missing}, although `{installation}` succeeded"),
        )
    })
}

/// What people without root can do about missing server programs.
pub const ANY_SERVER_HINT: &str =
    "or put any PostgreSQL 14 or later on PATH, such as the one from conda-forge";

/// Whether [`INSTALL_VARIABLE`] allows every installation.
pub fn is_preapproved() -> bool {
    env::var_os(INSTALL_VARIABLE).is_some_and(|value| value == "1")
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use tempfile::TempDir;

    use super::*;

    /// A directory of fake programs that log their calls. Installing creates `initdb` in it.
    struct FakeSystem(TempDir);

    impl FakeSystem {
        fn with_programs(programs: &[&str]) -> Self {
            let system = Self(tempfile::tempdir().unwrap());
            for name in programs {
                let script = match *name {
                    "sudo" => r#"exec "$@""#,
                    _ => r#"case " $* " in *postgresql*) : > "${0%/*}/initdb";; esac"#,
                };
                system.add_program(name, script);
            }
            system
        }

        fn add_program(&self, name: &str, script: &str) {
            let file = self.0.path().join(name);
            fs::write(
                &file,
                format!("#!/bin/sh\necho \"{name} $*\" >> \"${{0%/*}}/called\"\n{script}\n"),
            )
            .unwrap();
            fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
        }

        /// Calls `find_or_install_with` on a `PATH` that excludes the real package manager.
        fn install_server(&self, is_root: bool, confirm: bool) -> Result<()> {
            let packages = [Package::Server];
            let installation =
                Installation::for_packages(self.0.path().as_os_str(), is_root, &packages);
            let find = || Ok(self.0.path().join("initdb").is_file().then_some(()));
            find_or_install_with(installation, &packages, find, |_| Ok(confirm))
        }

        fn calls(&self) -> String {
            fs::read_to_string(self.0.path().join("called")).unwrap_or_default()
        }
    }

    #[test]
    fn each_package_manager_is_run_with_the_privileges_it_needs() {
        for (manager, is_root, calls) in [
            (
                "apt-get",
                true,
                "apt-get update\napt-get install -y --no-install-recommends postgresql\n",
            ),
            ("dnf", true, "dnf install -y postgresql-server\n"),
            (
                "dnf",
                false,
                "sudo dnf install -y postgresql-server\ndnf install -y postgresql-server\n",
            ),
            ("apk", true, "apk add --update-cache postgresql\n"),
            ("brew", false, "brew install postgresql@18\n"),
        ] {
            let system = FakeSystem::with_programs(&["sudo", manager]);
            system.install_server(is_root, true).unwrap();
            assert_eq!(system.calls(), calls);
            // A second call installs nothing.
            system.install_server(is_root, true).unwrap();
            assert_eq!(system.calls(), calls);
        }
    }

    #[test]
    fn nothing_runs_without_consent_and_the_error_shows_the_command() {
        let system = FakeSystem::with_programs(&["sudo", "apt-get"]);
        let error = system.install_server(false, false).unwrap_err();
        assert_eq!(
            (error.status(), system.calls().as_str()),
            (ExitStatus::Unavailable, "")
        );

        let command =
            "sudo apt-get update && sudo apt-get install -y --no-install-recommends postgresql";
        assert!(error.hints()[0].ends_with(command), "{:?}", error.hints());
        assert!(error.hints()[1].contains("WHIZBANG_INSTALL_POSTGRES=1"));
    }

    #[test]
    fn a_package_manager_that_this_user_cannot_run_is_left_alone() {
        for (manager, is_root, hint) in [
            ("apk", false, "as root: apk add"),
            ("brew", true, "PostgreSQL 14"),
        ] {
            let system = FakeSystem::with_programs(&[manager]);
            let error = system.install_server(is_root, true).unwrap_err();
            assert!(error.hints()[0].contains(hint), "{:?}", error.hints());
            assert_eq!(system.calls(), "");
        }
    }

    #[test]
    fn a_failed_installation_ends_at_the_command_that_failed() {
        let system = FakeSystem::with_programs(&[]);
        system.add_program("apt-get", "exit 100");
        let error = system.install_server(true, true).unwrap_err();
        assert!(
            error
                .message_with_causes()
                .starts_with("`apt-get update` failed"),
            "{error}"
        );
        assert_eq!(system.calls(), "apt-get update\n");

        let system = FakeSystem::with_programs(&[]);
        system.add_program("apk", "");
        let error = system.install_server(true, true).unwrap_err();
        assert!(error.to_string().contains("although"), "{error}");
    }
}
