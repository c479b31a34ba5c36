//! Locates the demo's configuration, which is separate from the user's. The demo ignores variables
//! that point to other databases.

use std::path::PathBuf;

use super::env::Env;
use super::flags::ConnectionArgs;

/// The demo's operator and approver. The user's configuration may not use these names.
pub(super) const DEMO_PROFILES: [&str; 2] = ["demo", "demo-approver"];

pub(super) fn is_demo(profile: &str) -> bool {
    DEMO_PROFILES.contains(&profile)
}

/// Returns `$WHIZBANG_DEMO_DIR/config.toml`, or else `$XDG_STATE_HOME/whizbang/demo/config.toml`
/// (by default under `~/.local/state`). Returns `None` if there is no home directory either.
pub fn demo_config_path(env: &Env) -> Option<PathBuf> {
    let dir = match env.var("WHIZBANG_DEMO_DIR") {
        Some(dir) => env.absolute_path(dir),
        None => env
            .xdg_dir("XDG_STATE_HOME", ".local/state")?
            .join("whizbang")
            .join("demo"),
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
