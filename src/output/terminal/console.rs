//! The console, which prints reports on standard output and notes on standard error.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::io::{self, Read, Write};
use std::sync::Arc;
use std::time::SystemTime;

use anstyle::{AnsiColor, Style};
use uuid::Uuid;

use super::escape::EscapingWriter;
use super::host::{CommandHost, HostMessage};
use super::progress::ProgressIndicator;
use super::status_line::StatusLine;
use super::streams::StandardStreams;
use super::transcript::{RemarkKind, Transcript};
use crate::base::ids::IdSpace;
use crate::base::sentences::as_clause;
use crate::base::text::{escape_lines, escape_terminal};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::short_ids::IdAbbreviations;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{
    Format, Layout, NextStep, PageInfo, RecordedReport, Redact, ReportKind, ReportOutline,
    ReportWriter, Screen, Summary, wrap,
};

pub struct Console {
    stdin: Box<dyn Read>,
    stdout: EscapingWriter<Box<dyn Write>>,
    stderr: Box<dyn Write>,
    stdin_is_terminal: bool,
    stdout_is_terminal: bool,
    stdout_is_pipe: bool,
    stderr_is_terminal: bool,
    /// The wrap width for notes. Notes sent to a pipe are not wrapped.
    stderr_columns: Option<usize>,
    host: Option<CommandHost>,
    layout: Layout,
    quiet: bool,
    colour_notes: bool,
    status_line: StatusLine,
    /// If this is set, all output is kept here instead of being printed.
    transcript: Option<Transcript>,
    /// Whether the next report is kept in `withheld_report` instead of being printed.
    withholds_report: bool,
    withheld_report: Option<RecordedReport>,
    /// The previous remark, if it was a warning. A step that gives the same warning for each of its
    /// parts prints it only once.
    last_warning: Option<String>,
    /// The warnings that a preview has shown, by key, with the number of items that had each.
    shown_warnings: BTreeMap<String, u64>,
    /// The commands to suggest when the command ends, the recommended one first.
    next_steps: Vec<NextStep>,
    /// How many of those are printed.
    step_limit: usize,
    last_printed: LastPrinted,
    shows_times: bool,
}

/// What is directly above the next line, which decides whether a blank line comes first.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LastPrinted {
    Nothing,
    Screen,
    Remark,
}

impl Console {
    /// Creates a console. `quiet` suppresses notes, but not warnings or errors.
    pub fn new(streams: StandardStreams, layout: Layout, quiet: bool, colour_notes: bool) -> Self {
        let status_line = StatusLine::default();
        let stdin = if streams.stdin_is_pipe {
            status_line.hold_back_for(streams.stdin)
        } else {
            streams.stdin
        };

        Self {
            stdin,
            stdout: EscapingWriter::new(streams.stdout, streams.stdout_is_terminal),
            stderr: streams.stderr,
            stdin_is_terminal: streams.stdin_is_terminal,
            stdout_is_terminal: streams.stdout_is_terminal,
            stdout_is_pipe: streams.stdout_is_pipe,
            stderr_is_terminal: streams.stderr_is_terminal,
            stderr_columns: streams.stderr_columns,
            host: streams.host,
            layout,
            quiet,
            colour_notes,
            status_line,
            transcript: None,
            withholds_report: false,
            withheld_report: None,
            last_warning: None,
            shown_warnings: BTreeMap::new(),
            next_steps: Vec::new(),
            step_limit: NextStep::USUAL_LIMIT,
            last_printed: LastPrinted::Nothing,
            shows_times: false,
        }
    }

    /// Creates a non-interactive console that records a transcript instead of printing.
    pub fn recording(layout: Layout, input: Vec<u8>) -> Self {
        let streams = StandardStreams {
            stdin: Box::new(io::Cursor::new(input)),
            stdout: Box::new(io::sink()),
            stderr: Box::new(io::sink()),
            stdin_is_terminal: false,
            stdin_is_pipe: false,
            stdout_is_terminal: false,
            stdout_is_pipe: false,
            stdout_columns: None,
            stdout_rows: None,
            stderr_is_terminal: false,
            stderr_columns: None,
            host: None,
        };

        let quiet = false;
        let colour_notes = false;
        // A transcript is read in another context, where a short id may not be found.
        let layout = Layout {
            ids: IdAbbreviations::default(),
            ..layout
        };
        Self {
            transcript: Some(Transcript::default()),
            ..Self::new(streams, layout, quiet, colour_notes)
        }
    }

    /// Marks where the output of a change begins. If the change was confirmed elsewhere, what comes
    /// before and after it has been printed there.
    pub fn mark_change_start(&mut self) {
        if let Some(transcript) = &mut self.transcript {
            transcript.mark_change_start();
        }
    }

    pub fn mark_change_end(&mut self) {
        if let Some(transcript) = &mut self.transcript {
            transcript.mark_change_end();
        }
    }

    /// Begins each later note, warning and error with the time, as a log does.
    pub fn show_times(&mut self) {
        self.shows_times = true;
    }

    /// Redacts everything that is printed from now on, and escapes invisible characters even in a
    /// pipe.
    pub fn start_redacting(&mut self, redactor: Arc<dyn Redact>) {
        self.layout.redactor = Some(redactor);
        self.stdout.enable();
    }

    /// Refuses something whose output would not be redacted, if the profile asks for redaction.
    pub fn forbid_unredacted(&self, what: &str) -> Result<()> {
        if self.layout.redactor.is_none() {
            return Ok(());
        }

        let message = format!("{what} is not available, because this profile redacts its output");
        Err(Error::new(ExitStatus::Forbidden, message))
    }

    pub fn into_transcript(self) -> Transcript {
        let mut transcript = self.transcript.unwrap_or_default();
        transcript.redactor = self.layout.redactor;
        transcript
    }

    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    /// Lets a command update the layout, for example with the server's clock.
    pub fn layout_mut(&mut self) -> &mut Layout {
        &mut self.layout
    }

    /// Whether the user can be prompted: standard input and standard error are terminals, and the
    /// format is a table.
    pub fn is_interactive(&self) -> bool {
        self.stdin_is_terminal && self.stderr_is_terminal && self.layout.format == Format::Table
    }

    /// Whether both standard input and standard output are terminals.
    pub fn is_on_terminal(&self) -> bool {
        self.stdin_is_terminal && self.stdout_is_terminal
    }

    /// The program that asks this command's questions, if the command runs inside one.
    pub fn host(&self) -> Option<&CommandHost> {
        self.host.as_ref()
    }

    /// Tells the host that the change with this id has the consent that it needs. The id of
    /// a change that is interrupted or left to an approver is known in no other way.
    pub fn announce_change(&self, operation: Uuid) {
        if let Some(host) = &self.host {
            host.send(HostMessage::ChangeBegun(operation));
        }
    }

    /// Shows progress until the result is dropped, if the command has the terminal to itself.
    pub fn start_progress(&mut self, label: &str, total: Option<u64>) -> ProgressIndicator {
        let progress = ProgressIndicator::new(label, total, self.status_line.clone());
        if self.draws_progress() {
            self.status_line.show_progress(progress.reader());
        }

        if let Some(host) = &self.host {
            host.send(HostMessage::Progress(progress.reader()));
        }
        progress
    }

    /// In a pipeline, a pager or the next command may be drawing on the terminal.
    pub fn draws_progress(&self) -> bool {
        self.stderr_is_terminal && !self.stdout_is_pipe && !self.quiet && self.host.is_none()
    }

    /// Shows from now on what the command waits for, if it has the terminal to itself.
    pub fn show_waits(&mut self) {
        if self.draws_progress() {
            self.status_line.show_waits();
        }
    }

    /// Stops showing waits, because something else is about to draw on the terminal.
    pub fn hide_waits(&mut self) {
        self.status_line.hide_waits();
    }

    pub fn status_line(&self) -> StatusLine {
        self.status_line.clone()
    }

    /// Begins a report on standard output.
    pub fn begin_report<R>(&mut self, kind: &ReportKind<R>) -> Result<ReportWriter<'_>> {
        self.writer(kind.outline())
    }

    fn writer(&mut self, outline: ReportOutline) -> Result<ReportWriter<'_>> {
        let selection = self.layout.select_outline_columns(outline)?;
        // Such a report may pause in the middle of a line, which a wait would overwrite.
        if self.stdout_is_terminal && !self.layout.is_human_readable() {
            self.hide_waits();
        }

        let out: &mut dyn Write = if self.layout.is_human_readable() {
            if !self.withholds_report {
                self.last_printed = LastPrinted::Screen;
            }
            self.stdout.unescaped()
        } else {
            &mut self.stdout
        };
        let writer = ReportWriter::new(out, selection, &mut self.layout);

        Ok(match &mut self.transcript {
            _ if self.withholds_report => writer.record_into(&mut self.withheld_report),
            Some(transcript) => writer.record_into(&mut transcript.report),
            None => writer,
        })
    }

    /// Keeps the command's report back, so that the caller can add to it.
    pub fn withhold_report(&mut self) {
        self.withholds_report = true;
    }

    /// Returns the report that was kept back, if the command had one.
    pub fn take_withheld_report(&mut self) -> Option<RecordedReport> {
        self.withholds_report = false;
        let report = self.withheld_report.take()?;
        // A headline comes first, and may name one of the rows.
        report.add_ids(&mut self.layout);
        Some(report)
    }

    pub fn emit_recorded(&mut self, report: RecordedReport) -> Result<()> {
        let writer = self.writer(report.outline.clone())?;
        report.write(writer).map_err(output_error)
    }

    /// Tells the user how to get the next page, if there is one. A recording console prints
    /// nothing, because the cursor changes when the pages are merged.
    pub fn offer_next_page(&mut self, page: &PageInfo) {
        let Some(cursor) = &page.next else {
            return;
        };
        if self.transcript.is_some() || self.withholds_report {
            return;
        }

        // A cursor is for scripts. It is longer than a line, and a person just reads on.
        if self.stdout_is_terminal && self.layout.shows_screen() {
            return self.note(&page.describe_limit());
        }

        // The next command of a pipe can't tell that rows are missing, and scripts often hide notes.
        let incomplete = page.describe_limit();
        if self.layout.format == Format::Ids || !page.is_requested {
            self.warn(&as_clause(&incomplete));
        } else {
            self.note(&incomplete);
        }
        self.note(&format!("next page: --after '{cursor}'"));
    }

    /// Prints the sentence that sums up a list, above that list.
    pub fn introduce_list(&mut self, summary: &str) {
        self.note(summary);
        if !self.quiet {
            self.write_gap();
        }
    }

    /// Says that a report without pages has only some of its groups, if that is so.
    pub fn note_omitted_groups(&mut self, shown: usize, total: u64) {
        if shown as u64 >= total {
            return;
        }

        let incomplete = format!(
            "Showing only {shown} of {total} groups. Use --limit {total} to list them all."
        );
        if self.layout.is_human_readable() {
            self.note(&incomplete);
        } else {
            self.warn(&as_clause(&incomplete));
        }
    }

    /// Prints a whole report from memory.
    pub fn emit<R>(
        &mut self,
        kind: &ReportKind<R>,
        rows: &[R],
        page: Option<&PageInfo>,
        summary: &Summary,
    ) -> Result<()> {
        let mut writer = self.begin_report(kind)?;
        for row in rows {
            writer.write_row(kind, row).map_err(output_error)?;
        }
        writer.finish(page, summary).map_err(output_error)
    }

    /// Lets a terminal abbreviate these ids from now on. A search of `space` must find them.
    pub fn abbreviate(&mut self, space: IdSpace, ids: impl IntoIterator<Item = Uuid>) {
        for id in ids {
            self.layout.ids.add(space, id);
        }
    }

    /// Prints a screen on standard output.
    pub fn show(&mut self, screen: &Screen) -> Result<()> {
        screen.add_ids(&mut self.layout);
        let lines = screen.render(&self.layout);
        if lines.is_empty() {
            return Ok(());
        }

        match std::mem::replace(&mut self.last_printed, LastPrinted::Screen) {
            LastPrinted::Nothing => {}
            LastPrinted::Screen => self.print_styled("\n")?,
            LastPrinted::Remark => self.write_gap(),
        }
        self.print_styled(&(lines.join("\n") + "\n"))
    }

    /// Prints a screen on standard error, even with `--quiet`. Use this for what a prompt asks
    /// about.
    pub fn show_before_prompt(&mut self, screen: &Screen) {
        screen.add_ids(&mut self.layout);
        let lines = screen.render(&self.stderr_layout());
        if let Some(transcript) = &mut self.transcript {
            let notes = lines.into_iter().map(|line| (RemarkKind::Note, line));
            transcript.remarks.extend(notes);
            return;
        }

        self.separate();
        for line in lines {
            self.write_line(&line);
        }
        self.last_printed = LastPrinted::Screen;
    }

    pub fn mark_as_shown(&mut self, warning_counts: impl IntoIterator<Item = (String, u64)>) {
        self.shown_warnings.extend(warning_counts);
    }

    /// Whether a preview has shown a warning for this many items, so that a result needn't.
    pub fn has_shown(&self, warning_key: &str, count: u64) -> bool {
        self.shown_warnings.get(warning_key) >= Some(&count)
    }

    /// Separates a question from what was printed before it.
    pub fn prepare_prompt(&mut self) {
        self.separate();
        self.last_printed = LastPrinted::Nothing;
    }

    fn separate(&mut self) {
        if self.last_printed != LastPrinted::Nothing {
            self.write_gap();
        }
    }

    fn stderr_layout(&self) -> Layout {
        Layout {
            width: self.stderr_columns,
            colour: self.colour_notes,
            ..self.layout.clone()
        }
    }

    /// Prints text other than a report on standard output.
    pub fn print(&mut self, text: &str) -> Result<()> {
        let text = self.layout.redact_formatted(text);
        self.print_script(&text)
    }

    /// Like [`print`](Self::print), for SQL of our own, which redaction could break.
    pub fn print_script(&mut self, text: &str) -> Result<()> {
        if self.transcript.is_some() {
            return self.print_styled(&escape_lines(text));
        }

        self.stdout
            .write_all(text.as_bytes())
            .map_err(output_error)?;
        self.stdout.flush().map_err(output_error)
    }

    /// Prints styled text without escaping it. Use this only for whizbang's own text.
    pub fn print_styled(&mut self, text: &str) -> Result<()> {
        if let Some(transcript) = &mut self.transcript {
            transcript.text.push_str(text);
        }
        self.stdout.write_styled(text).map_err(output_error)
    }

    /// Prints a note on standard error, unless `--quiet` is set.
    pub fn note(&mut self, text: &str) {
        self.remark(RemarkKind::Note, text);
    }

    /// Suggests commands to people. The first three suggestions are printed when the command ends.
    pub fn suggest(&mut self, steps: impl IntoIterator<Item = NextStep>) {
        if self.layout.is_human_readable() {
            for step in steps {
                self.suggest_in_any_format(step);
            }
        }
    }

    /// Like [`suggest`](Self::suggest), for a command that belongs in the log of a script too.
    pub fn suggest_in_any_format(&mut self, step: NextStep) {
        let steps = match &mut self.transcript {
            Some(transcript) => &mut transcript.next_steps,
            None => &mut self.next_steps,
        };
        if steps.iter().all(|earlier| earlier.line != step.line) {
            steps.push(step);
        }
    }

    /// Raises the limit on suggestions, for steps that all have to be taken.
    pub fn make_room_for_steps(&mut self, count: usize) {
        self.step_limit = self.step_limit.max(count);
    }

    /// Recommends a command over those that have been suggested so far.
    pub fn suggest_first(&mut self, step: NextStep) {
        match &mut self.transcript {
            Some(transcript) => transcript.next_steps.insert(0, step),
            None => self.next_steps.insert(0, step),
        }
    }

    /// Drops the suggestion of a command that has now been run.
    pub fn withdraw_suggestion(&mut self, command: &SuggestedCommand) {
        let line = command.line();
        self.next_steps.retain(|step| step.line != line);
    }

    /// Prints the suggestions so far on standard error, unless `--quiet` is set.
    pub fn print_next_steps(&mut self) {
        let mut steps = std::mem::take(&mut self.next_steps);
        steps.truncate(self.step_limit);
        if steps.is_empty() || self.quiet {
            return;
        }

        self.separate();
        for line in NextStep::render_all(&steps, &self.stderr_layout()) {
            self.write_line(&line);
        }
        self.last_printed = LastPrinted::Screen;
    }

    /// Prints a blank line, if both streams go to a terminal.
    pub fn write_gap(&mut self) {
        if self.stdout_is_terminal && self.stderr_is_terminal {
            self.write_line("");
        }
    }

    pub fn warn(&mut self, text: &str) {
        self.remark(RemarkKind::Warning, text);
    }

    /// Prints a note or a warning on standard error, or adds it to the transcript.
    pub fn remark(&mut self, kind: RemarkKind, text: &str) {
        let is_repeat = self.last_warning.as_deref() == Some(text);
        self.last_warning = (kind == RemarkKind::Warning).then(|| text.to_owned());
        if is_repeat {
            return;
        }

        if let Some(transcript) = &mut self.transcript {
            transcript.remarks.push((kind, text.to_owned()));
            return;
        }

        match kind {
            RemarkKind::Warning => {
                self.write_message(AnsiColor::Yellow.on_default().bold(), "warning: ", text);
            }
            RemarkKind::Note if self.quiet => {}
            RemarkKind::Note => self.write_message(Style::new(), "", text),
        }
    }

    /// Warns that the configuration file is being ignored, if there is a `fault`.
    pub fn warn_if_config_ignored(&mut self, fault: Option<&str>) {
        if let Some(fault) = fault {
            self.warn(&format!(
                "{fault}; ignoring the file because no profile is needed"
            ));
        }
    }

    /// Prints an error with its causes and hints.
    pub fn error(&mut self, error: &Error) {
        self.print_next_steps();
        if let Some(host) = &self.host {
            host.send(HostMessage::Failure(error.message_with_causes()));
        }

        let error_style = AnsiColor::Red.on_default().bold();
        self.write_message(error_style, "error: ", &error.message_with_causes());

        let mut hints = error.hints().to_vec();
        if error.status() == ExitStatus::Bug {
            hints.push(format!(
                "report this bug, and include the command line and the output of {}",
                command!("doctor")
            ));
        }
        for hint in &hints {
            self.write_message(AnsiColor::Cyan.on_default(), "  hint: ", hint);
        }
    }

    /// Prints a message with control characters escaped. On a terminal, it wraps with a hanging
    /// indent.
    fn write_message(&mut self, style: Style, label: &str, text: &str) {
        if self.last_printed == LastPrinted::Screen {
            self.write_gap();
        }
        self.last_printed = LastPrinted::Remark;

        let text = self.layout.redact(text);
        let text = self.layout.ids.in_sentence(&escape_terminal(&text));
        let trimmed = text.trim_start();
        let padding = " ".repeat(text.len() - trimmed.len());

        let time = if self.shows_times {
            format!("{} ", humantime::format_rfc3339_seconds(SystemTime::now()))
        } else {
            String::new()
        };

        let indent = time.len() + label.len() + padding.len();
        let width = self
            .stderr_columns
            .map_or(usize::MAX, |columns| columns.saturating_sub(indent));
        let lines = wrap(trimmed, width).join(&format!("\n{:indent$}", ""));

        let style = if self.colour_notes && !label.is_empty() {
            style
        } else {
            Style::new()
        };
        self.write_line(&format!("{time}{style}{label}{style:#}{padding}{lines}"));
    }

    fn write_line(&mut self, line: &str) {
        // There is nowhere to report a failure to write to standard error.
        let _ = self
            .status_line
            .make_room_for(|| writeln!(self.stderr, "{line}"));
    }

    /// Standard input as a stream, because it may not fit in memory.
    pub fn stdin(&mut self) -> &mut dyn Read {
        &mut self.stdin
    }
}

/// Wraps a failed write to standard output. See also [`is_closed_pipe`].
pub fn output_error(error: io::Error) -> Error {
    Error::new(ExitStatus::Output, "could not write the output").because(error)
}

/// Whether the error is a closed pipe, which is not reported.
pub fn is_closed_pipe(error: &Error) -> bool {
    error.status() == ExitStatus::Output
        && error
            .source()
            .and_then(|source| source.downcast_ref::<io::Error>())
            .is_some_and(|source| source.kind() == io::ErrorKind::BrokenPipe)
}
