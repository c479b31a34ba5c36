//! What the terminal can do, and who has it.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::FileTypeExt;

use nix::sys::termios::{FlushArg, tcflush};
use nix::unistd::{getpgrp, tcgetpgrp};

/// Whether a terminal shows Unicode if no locale is set.
pub const IS_UNICODE_BY_DEFAULT: bool = false;
/// The keys that end standard input.
pub const END_OF_INPUT_KEYS: &str = "Ctrl-D";

/// Turns on the terminal's escape sequences, and returns whether it has any.
pub fn enable_escape_sequences() -> bool {
    true
}

/// Whether the terminal can show a full-screen program, given the value of `TERM`.
pub fn can_move_cursor(term: Option<&str>) -> bool {
    term.is_some_and(|term| term != "dumb")
}

/// Opens the keyboard, even if standard input is redirected.
pub fn open_keyboard() -> io::Result<File> {
    File::open("/dev/tty")
}

/// Discards the keys that were typed but not yet read.
pub fn discard_typeahead() -> io::Result<()> {
    Ok(tcflush(io::stdin(), FlushArg::TCIFLUSH)?)
}

/// Whether another job, such as the shell's prompt, has the terminal.
pub fn is_background_job(terminal: impl AsFd) -> bool {
    tcgetpgrp(terminal).is_ok_and(|foreground| foreground != getpgrp())
}

/// Whether a stream is a pipe, or a socket, which some shells use instead.
pub fn is_pipe(stream: impl AsFd) -> bool {
    let file = stream.as_fd().try_clone_to_owned().map(File::from);
    let kind = file.and_then(|file| Ok(file.metadata()?.file_type()));
    kind.is_ok_and(|kind| kind.is_fifo() || kind.is_socket())
}

/// Runs a prompt, which fails with [`io::ErrorKind::Interrupted`] on Ctrl-C.
pub fn read_answer<T: Send + 'static>(
    prompt: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    prompt()
}
