//! Runs the program on a terminal, as a person would.

use std::ffi::OsStr;
use std::fs::File;
use std::process::Child;

use nix::pty::{Winsize, openpty};

use super::data::Bench;

/// Starts `program` at 120x30. Returns it with the terminal, for typing and reading.
pub fn spawn(bench: &Bench, program: impl AsRef<OsStr>, url: &str, line: &str) -> (Child, File) {
    let size = Winsize {
        ws_row: 30,
        ws_col: 120,
        ws_xpixel: 0,
        ws_ypixel: 0,
    };
    let terminal = openpty(Some(&size), None).unwrap();
    let stream = || terminal.slave.try_clone().unwrap();

    // Without a controlling terminal, the program uses the one on its standard streams.
    let child = bench
        .command("setsid")
        .arg(program)
        .args(line.split(' '))
        .env("WHIZBANG_DATABASE_URL", url)
        .env("TERM", "xterm-256color")
        .stdin(stream())
        .stdout(stream())
        .stderr(stream())
        .spawn()
        .unwrap();
    (child, File::from(terminal.master))
}

pub fn stop(mut child: Child) {
    child.kill().unwrap();
    child.wait().unwrap();
}
