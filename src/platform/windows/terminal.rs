//! What the console can do, and who has it.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::time::Duration;
use std::{panic, thread};

use crossterm::ansi_support::supports_ansi;
use crossterm::event;
use tokio::signal::windows::ctrl_c;

/// Text reaches a console as UTF-16, whatever its code page.
pub const IS_UNICODE_BY_DEFAULT: bool = true;
pub const END_OF_INPUT_KEYS: &str = "Ctrl-Z and Enter";

/// A console has had escape sequences since Windows 10, but they may be off.
pub fn enable_escape_sequences() -> bool {
    supports_ansi()
}

/// `TERM` is usually not set.
pub fn can_move_cursor(term: Option<&str>) -> bool {
    term != Some("dumb") && supports_ansi()
}

pub fn open_keyboard() -> io::Result<File> {
    // A program needs write access to turn off the echo.
    File::options().read(true).write(true).open("CONIN$")
}

pub fn discard_typeahead() -> io::Result<()> {
    while event::poll(Duration::ZERO)? {
        event::read()?;
    }
    Ok(())
}

/// A console has no job control.
pub fn is_background_job(_terminal: impl IsTerminal) -> bool {
    false
}

/// PowerShell uses a pipe even to write a file, so any redirection counts.
pub fn is_pipe(stream: impl IsTerminal) -> bool {
    !stream.is_terminal()
}

/// Ctrl-C doesn't end a read from the console, so the prompt gets a thread that can be abandoned.
/// Waiting takes another, because the caller's may be running a runtime already.
pub fn read_answer<T: Send + 'static>(
    prompt: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let waiting = thread::Builder::new().spawn(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().build()?;
        let answer = runtime.block_on(async {
            let mut interrupts = ctrl_c()?;
            tokio::select! {
                answer = tokio::task::spawn_blocking(prompt) => answer?,
                _ = interrupts.recv() => Err(io::ErrorKind::Interrupted.into()),
            }
        });
        runtime.shutdown_background();
        answer
    })?;

    waiting
        .join()
        .unwrap_or_else(|cause| panic::resume_unwind(cause))
}
