//! The standard streams, and whether they are terminals. A recording console replaces them with
//! streams in memory.

use std::io::{self, IsTerminal, Read, Write};

use terminal_size::terminal_size_of;

use super::host::CommandHost;
use crate::platform::terminal::is_pipe;

pub struct StandardStreams {
    pub stdin: Box<dyn Read>,
    /// Standard output: data only.
    pub stdout: Box<dyn Write>,
    /// Standard error: everything else.
    pub stderr: Box<dyn Write>,
    pub stdin_is_terminal: bool,
    pub stdin_is_pipe: bool,
    pub stdout_is_terminal: bool,
    /// Whether another program reads standard output, and so may be drawing on the terminal.
    pub stdout_is_pipe: bool,
    pub stdout_columns: Option<usize>,
    pub stdout_rows: Option<usize>,
    pub stderr_is_terminal: bool,
    pub stderr_columns: Option<usize>,
    /// The program that stands in for the terminal, if the command runs inside one.
    pub host: Option<CommandHost>,
}

impl StandardStreams {
    pub fn from_process() -> Self {
        Self {
            stdin: Box::new(io::stdin()),
            stdout: Box::new(io::BufWriter::new(io::stdout())),
            stderr: Box::new(io::stderr()),
            stdin_is_terminal: io::stdin().is_terminal(),
            stdin_is_pipe: is_pipe(io::stdin()),
            stdout_is_terminal: io::stdout().is_terminal(),
            stdout_is_pipe: is_pipe(io::stdout()),
            stdout_columns: terminal_size_of(io::stdout()).map(|(width, _)| width.0.into()),
            stdout_rows: terminal_size_of(io::stdout()).map(|(_, height)| height.0.into()),
            stderr_is_terminal: io::stderr().is_terminal(),
            stderr_columns: terminal_size_of(io::stderr()).map(|(width, _)| width.0.into()),
            host: None,
        }
    }
}
