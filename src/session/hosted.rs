//! A command that runs inside the triage screen instead of on a terminal of its own.

use std::ffi::OsString;

use super::launch::StopSwitch;
use crate::domain::conclusion::Conclusion;
use crate::output::terminal::CommandHost;
use crate::settings::Env;

pub struct HostedCommand {
    /// The command line, beginning with the program's name.
    pub argv: Vec<OsString>,
    pub env: Env,
    pub host: CommandHost,
    /// The number of columns that the output has to fit.
    pub width: usize,
    pub stop_switch: StopSwitch,
}

/// Parses and runs a command, and blocks until it ends. Only the top layer knows all commands.
pub type RunHosted = fn(HostedCommand) -> Conclusion;
