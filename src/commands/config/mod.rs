//! `whizbang config ..`: the settings. Needs no database.

pub mod check;
pub mod show;

use clap::Subcommand;

use crate::error::{ExitStatus, Result};
use crate::flags::global::Globals;
use crate::output::terminal::Console;
use crate::settings::Env;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Show the effective settings
    Show(show::Show),
    /// Check the configuration file and every profile, without connecting
    Check(check::Check),
}

impl Command {
    pub fn run(&self, console: &mut Console, globals: &Globals, env: &Env) -> Result<ExitStatus> {
        match self {
            Self::Show(show) => show.run(console, globals, env),
            Self::Check(check) => check.run(console, globals, env),
        }
    }
}
