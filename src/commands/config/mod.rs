//! `whizbang config`: subcommands that inspect the settings without connecting to a database.

pub mod check;
pub mod show;

use clap::Subcommand;

use crate::error::{ExitStatus, Result};
use crate::flags::global::GlobalArgs;
use crate::output::terminal::Console;
use crate::settings::Env;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum ConfigCommand {
    /// Show the effective settings
    Show(show::ConfigShowArgs),
    /// Check the configuration file and every profile, without connecting
    Check(check::ConfigCheckArgs),
}

impl ConfigCommand {
    pub fn run(
        &self,
        console: &mut Console,
        globals: &GlobalArgs,
        env: &Env,
    ) -> Result<ExitStatus> {
        match self {
            Self::Show(show) => show.run(console, globals, env),
            Self::Check(check) => check.run(console, globals, env),
        }
    }
}
