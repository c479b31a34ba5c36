//! Locates the demo's configuration, which is separate from the user's. The demo ignores variables
//! that point to other databases.

use std::path::PathBuf;

use super::connection_string::ConnectionString;
use super::env::Env;
use super::flags::ConnectionArgs;
use super::lookup::ParameterLookup;
use super::origin::{Origin, Sourced};
use super::problems::ConfigProblems;
use super::target::{self, ConnectTarget};
use crate::error::{Error, Result};

/// The demo's operator and approver. The user's configuration may not use these names.
pub(super) const DEMO_PROFILES: [&str; 2] = ["demo", "demo-approver"];

pub(super) fn is_demo(profile: &str) -> bool {
    DEMO_PROFILES.contains(&profile)
}

/// Returns `$WHIZBANG_DEMO_DIR/config.toml`, or else `$XDG_STATE_HOME/whizbang/demo/config.toml`
/// with the platform's default for that variable. Returns `None` if there is no default either.
pub fn demo_config_path(env: &Env) -> Option<PathBuf> {
    let dir = match env.var("WHIZBANG_DEMO_DIR") {
        Some(dir) => env.absolute_path(dir),
        None => env.state_dir()?.join("demo"),
    };

    Some(dir.join("config.toml"))
}

/// Whether a flag or variable selects a demo profile.
pub(super) fn is_selected(flags: &ConnectionArgs, env: &Env) -> bool {
    match (&flags.database_url, &flags.profile) {
        (_, Some(name)) => is_demo(name),
        (Some(_), None) => false,
        (None, None) => {
            env.var("WHIZBANG_DATABASE_URL").is_none()
                && env.var("WHIZBANG_PROFILE").is_some_and(is_demo)
        }
    }
}

/// Whether a variable configures a server, database or service. The demo ignores these.
pub(super) fn configures_another_database(variable: &str) -> bool {
    variable.starts_with("PG") || ["DATABASE_URL", "WHIZBANG_SCHEMA"].contains(&variable)
}

/// Resolves the connection string of the demo's database, which must name the database itself.
pub fn resolve_demo_target(url: &str, env: &Env) -> Result<ConnectTarget> {
    let origin = Origin::Demo;
    let url = Sourced::new(ConnectionString::parse(url, &origin)?, origin.clone());
    let env = env.clone().without_vars(configures_another_database);

    let mut problems = ConfigProblems::default();
    let lookup = ParameterLookup::open(Some(&url), &env)?;
    let target = target::resolve(&lookup, &env, &mut problems);
    if let Some(problem) = problems.into_first() {
        return Err(problem);
    }

    target
        .filter(|target| target.database.origin == origin)
        .ok_or_else(|| {
            Error::usage("the URL of --into doesn't name a database")
                .hint("add its name, as in `postgresql://USER:PASSWORD@localhost/demo`")
                .hint("quote a connection string that has `;` in it, or the shell will cut it off")
        })
}
