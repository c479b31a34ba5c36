//! The console: reports on standard output, notes on standard error, in the style that fits.

use std::error::Error as _;
use std::io::{self, Read, Write};

use anstyle::{AnsiColor, Style};
use indicatif::ProgressBar;

use super::progress::Progress;
use super::streams::Streams;
use super::visible::Visible;
use crate::domain::printed::command;
use crate::domain::tools::text::escape_terminal;
use crate::error::{Error, ExitStatus, Result};
use crate::view::{Kind, Layout, Page, Summary, Writer, wrap};

/// Prints; nothing else does.
pub struct Console {
    stdin: Box<dyn Read>,
    stdout: Visible<Box<dyn Write>>,
    stderr: Box<dyn Write>,
    stdin_is_terminal: bool,
    stdout_is_terminal: bool,
    stderr_is_terminal: bool,
    /// Notes are wrapped to so many columns; a pipe gets each on one line.
    stderr_columns: Option<usize>,
    layout: Layout,
    quiet: bool,
    colour_notes: bool,
    /// What is drawn below the notes.
    drawn: ProgressBar,
}

impl Console {
    /// A console over `streams`. `quiet` leaves out notes that are not warnings.
    pub fn new(streams: Streams, layout: Layout, quiet: bool, colour_notes: bool) -> Self {
        Self {
            stdin: streams.stdin,
            stdout: Visible::new(streams.stdout, streams.stdout_is_terminal),
            stderr: streams.stderr,
            stdin_is_terminal: streams.stdin_is_terminal,
            stdout_is_terminal: streams.stdout_is_terminal,
            stderr_is_terminal: streams.stderr_is_terminal,
            stderr_columns: streams.stderr_columns,
            layout,
            quiet,
            colour_notes,
            drawn: ProgressBar::hidden(),
        }
    }

    /// The layout of reports.
    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    /// The layout of reports, to be corrected by what a command learns (the server's clock).
    pub fn layout_mut(&mut self) -> &mut Layout {
        &mut self.layout
    }

    /// Whether a person can be asked: both ends are a terminal and the output is for people.
    pub fn interactive(&self) -> bool {
        self.stdin_is_terminal && self.stderr_is_terminal && self.layout.format == crate::view::Format::Table
    }

    /// Whether there is a whole terminal: keyboard and screen.
    pub fn on_terminal(&self) -> bool {
        self.stdin_is_terminal && self.stdout_is_terminal
    }

    /// Shows how far long work is, until what it gives is dropped; nowhere but on a terminal. `total`: how much there is to do,
    /// where that is known.
    pub fn progress(&mut self, what: &str, total: Option<u64>) -> Progress {
        let progress = Progress::new(what, total, self.stderr_is_terminal && !self.quiet);
        self.drawn = progress.bar();
        progress
    }

    /// Begins a report on standard output.
    ///
    /// # Errors
    /// Usage when `--columns` names an unknown one.
    pub fn report(&mut self, kind: &'static Kind) -> Result<Writer<'_>> {
        let layout = self.layout.clone();
        let out: &mut dyn Write =
            if layout.is_for_people() { self.stdout.styled() } else { &mut self.stdout };
        Writer::new(out, kind, layout)
    }

    /// Prints a whole report that is in memory.
    ///
    /// # Errors
    /// As [`report`](Self::report), or output (74).
    pub fn emit(
        &mut self,
        kind: &'static Kind,
        rows: Vec<Vec<crate::view::Cell>>,
        page: Option<&Page>,
        summary: &Summary,
    ) -> Result<()> {
        let mut writer = self.report(kind)?;
        for row in rows {
            writer.row(row).map_err(output_failure)?;
        }
        writer.finish(page, summary).map_err(output_failure)
    }

    /// Text that is no report, on standard output: SQL, completions, help.
    ///
    /// # Errors
    /// Output (74).
    pub fn print(&mut self, text: &str) -> Result<()> {
        let out = &mut self.stdout;
        out.write_all(text.as_bytes()).and_then(|()| out.flush()).map_err(output_failure)
    }

    /// Text of this program alone, which may be styled, on standard output.
    ///
    /// # Errors
    /// Output (74).
    pub fn print_styled(&mut self, text: &str) -> Result<()> {
        self.stdout.write_styled(text).map_err(output_failure)
    }

    /// A note on standard error; left out with `--quiet`.
    pub fn note(&mut self, text: &str) {
        if !self.quiet {
            self.line(Style::new(), "", text);
        }
    }

    /// A warning on standard error.
    pub fn warn(&mut self, text: &str) {
        self.line(AnsiColor::Yellow.on_default().bold(), "warning: ", text);
    }

    /// A warning that the configuration file is left out, if it is: `fault` says what is wrong with it.
    pub fn warn_of_configuration(&mut self, fault: Option<&str>) {
        if let Some(fault) = fault {
            self.warn(&format!("{fault}; this run needs no profile and leaves the file out"));
        }
    }

    /// An error with its causes and hints.
    pub fn error(&mut self, error: &Error) {
        self.line(AnsiColor::Red.on_default().bold(), "error: ", &error.with_causes());
        let report = (error.status() == ExitStatus::Bug)
            .then(|| format!("report this with the command line and the output of {}", command!("doctor")));
        for hint in error.hints().iter().chain(&report) {
            self.line(AnsiColor::Cyan.on_default(), "  hint: ", hint);
        }
    }

    /// One text, wrapped under itself on a terminal; what comes from elsewhere cannot steer that.
    fn line(&mut self, style: Style, label: &str, text: &str) {
        let text = escape_terminal(text);
        let words = text.trim_start();
        let indent = label.len() + text.len() - words.len();
        let room = self.stderr_columns.map_or(usize::MAX, |columns| columns.saturating_sub(indent));
        let lines = wrap(words, room).join(&format!("\n{:indent$}", ""));
        let begin = " ".repeat(text.len() - words.len());
        let (err, colour) = (&mut self.stderr, self.colour_notes && !label.is_empty());
        // A standard error that cannot be written leaves nobody to tell.
        let _ = self.drawn.suspend(|| match colour {
            true => writeln!(err, "{style}{label}{style:#}{begin}{lines}"),
            false => writeln!(err, "{label}{begin}{lines}"),
        });
    }

    /// Standard input, for what is too long to be held.
    pub fn stdin(&mut self) -> &mut dyn Read {
        &mut self.stdin
    }
}

/// A failed write to standard output; a reader that has gone away is not worth a message.
pub fn output_failure(error: io::Error) -> Error {
    Error::new(ExitStatus::Output, "could not write the output").because(error)
}

/// Whether the error is a closed pipe, about which nothing is printed.
pub fn is_closed_pipe(error: &Error) -> bool {
    error.status() == ExitStatus::Output
        && error
            .source()
            .and_then(|source| source.downcast_ref::<io::Error>())
            .is_some_and(|source| source.kind() == io::ErrorKind::BrokenPipe)
}
