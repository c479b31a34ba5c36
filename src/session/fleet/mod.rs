//! Queries the databases of several profiles at the same time.
//!
//! Each database gets its own thread and [`Context`], so a command runs as usual, except that its
//! console only keeps a transcript. A database that fails is named at the end, and does not affect
//! the answers of the others.

mod change;
mod pending;
mod read;

use std::sync::mpsc;
use std::thread;

use serde_json::{Value, json};

pub use self::change::KIND as COMMANDS;
use crate::base::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::output::format::{Layout, RecordedReport, ReportKind, Summary};
use crate::output::terminal::{Console, Transcript};
use crate::session::context::{Context, add_omissions};
use crate::session::launch::Launch;
use crate::settings::load_fleet_profiles;

/// The name and description of the field that every fleet report has in its summary.
pub const SUMMARY_FIELD: (&str, &str) = (
    "fleet",
    "one object per profile: profile, answered, exit_code, error and its own summary",
);

/// The stack size of a member's thread. It matches the usual main thread, because the same commands
/// run on it.
pub const STACK_SIZE: usize = 8 << 20;

/// The databases of a named group of profiles.
pub struct Fleet<'a> {
    pub console: &'a mut Console,
    launch: Launch,
    members: Vec<FleetMember>,
    /// The layout that the commands in the threads see.
    layout: Layout,
    /// The standard input that each of those commands reads.
    input: Vec<u8>,
}

struct FleetMember {
    profile: String,
    failure: Option<Error>,
    status: ExitStatus,
    summary: Option<Summary>,
    transcript: Transcript,
}

/// The value that a command returned for one profile.
pub struct FleetAnswer<T> {
    pub profile: String,
    /// The server and the database, which several profiles may share.
    pub database: String,
    pub value: T,
}

/// The result of a command that succeeded on one database.
struct MemberResponse<T> {
    value: T,
    database: String,
    /// The time on the server's clock.
    now: Instant,
    summary: Summary,
}

impl<'a> Fleet<'a> {
    pub fn new(name: &str, launch: Launch, console: &'a mut Console) -> Result<Self> {
        let flags = &launch.globals.connection;
        if flags.profile.is_some() || flags.database_url.is_some() {
            return Err(
                Error::usage("--fleet can't be used with --profile or --database-url")
                    .hint("use only one of them"),
            );
        }

        let members = load_fleet_profiles(name, &launch.env)?
            .into_iter()
            .map(FleetMember::new)
            .collect();

        if let Some(schema) = launch.env.var("WHIZBANG_SCHEMA") {
            console.warn(&format!(
                "WHIZBANG_SCHEMA is set, so every profile uses schema {schema}"
            ));
        }

        let mut layout = console.layout().clone();
        if let Some(columns) = &mut layout.columns {
            columns.retain(|key| key != RecordedReport::PROFILE.key);
        }

        Ok(Self {
            console,
            launch,
            members,
            layout,
            input: Vec::new(),
        })
    }

    /// Runs `work` on every database that has not failed yet, and returns the answers in the order
    /// of the configuration.
    pub fn run_on_all<T: Send>(
        &mut self,
        work: impl AsyncFn(&mut Context<'_>) -> Result<T> + Sync,
    ) -> Vec<FleetAnswer<T>> {
        let members: Vec<&mut FleetMember> = self
            .members
            .iter_mut()
            .filter(|member| member.failure.is_none())
            .collect();
        let profiles: Vec<String> = members
            .iter()
            .map(|member| member.profile.clone())
            .collect();
        let run = |profile: String, answered: mpsc::Sender<String>| {
            let result = run_on_profile(
                self.launch.clone(),
                profile.clone(),
                self.layout.clone(),
                self.input.clone(),
                &work,
            );
            // This only updates the display.
            let _ = answered.send(profile);
            result
        };

        let mut answers = Vec::new();
        let mut latest_now: Option<Instant> = None;
        thread::scope(|scope| {
            let (sender, answered) = mpsc::channel();
            let mut threads = Vec::new();
            for profile in profiles.iter().cloned() {
                let sender = sender.clone();
                let builder = thread::Builder::new().stack_size(STACK_SIZE);
                threads.push(builder.spawn_scoped(scope, || run(profile, sender)));
            }
            drop(sender);
            pending::show_until_answered(&self.console.status_line(), profiles, &answered);

            for (member, thread) in members.into_iter().zip(threads) {
                let joined = thread.ok().and_then(|thread| thread.join().ok());
                let (result, mut transcript) = joined.unwrap_or_else(|| {
                    let error = Error::bug("its thread ended without a result");
                    (Err(error), Transcript::default())
                });
                if let Some(redactor) = transcript.redactor.take() {
                    self.console.start_redacting(redactor);
                }

                // Keep the remarks of earlier runs, ahead of the new ones.
                transcript
                    .remarks
                    .splice(..0, member.transcript.remarks.drain(..));

                match result {
                    Ok(response) => {
                        member.summary = Some(response.summary);
                        member.transcript = transcript;
                        latest_now = latest_now.max(Some(response.now));
                        answers.push(FleetAnswer {
                            profile: member.profile.clone(),
                            database: response.database,
                            value: response.value,
                        });
                    }
                    Err(error) => {
                        member.status = error.status();
                        member.failure = Some(error);
                    }
                }
            }
        });

        // Use the latest of the servers' clocks, so that no past time appears to be in the future.
        self.console.layout_mut().now = latest_now.unwrap_or(self.layout.now);
        answers
    }

    pub fn name(&self) -> &str {
        self.launch
            .globals
            .connection
            .fleet
            .as_deref()
            .unwrap_or_default()
    }

    /// The profiles that did not answer, each with its error.
    pub fn failures(&self) -> impl Iterator<Item = (&str, &Error)> {
        self.members
            .iter()
            .filter_map(|member| Some((member.profile.as_str(), member.failure.as_ref()?)))
    }

    /// The error for a command that supports only one database.
    pub fn unsupported_error(&self, command: &str) -> Error {
        let profiles: Vec<&str> = self
            .members
            .iter()
            .map(|member| member.profile.as_str())
            .collect();

        Error::usage(format!("`{command}` doesn't support --fleet")).hint(format!(
            "use `--profile` instead of `--fleet`, with one of: {}",
            profiles.join(", ")
        ))
    }

    /// Whether every database has answered.
    pub fn is_complete(&self) -> bool {
        self.failures().next().is_none()
    }

    fn all_failed(&self) -> bool {
        self.failures().count() == self.members.len()
    }

    /// The exit code for a report of this many rows.
    pub fn list_exit_status(&self, count: usize) -> ExitStatus {
        if count == 0 && self.launch.globals.output.fail_if_empty {
            ExitStatus::Empty
        } else {
            ExitStatus::Ok
        }
    }

    /// Prints a report about the whole fleet.
    pub fn emit<R>(&mut self, kind: &ReportKind<R>, rows: &[R], summary: Summary) -> Result<()> {
        self.emit_recorded(RecordedReport::from_rows(kind, rows), summary)
    }

    pub fn emit_recorded(&mut self, mut report: RecordedReport, summary: Summary) -> Result<()> {
        // If no database answered, "Nothing found" would be misleading.
        if self.all_failed() && self.console.layout().is_human_readable() {
            return Ok(());
        }

        report.summary = summary;
        report.summary.insert(
            SUMMARY_FIELD.0.to_owned(),
            self.members.iter().map(FleetMember::to_json).collect(),
        );
        self.console.emit_recorded(report)
    }

    /// Prints the notes and warnings of the databases. A text that several of them have is printed
    /// once.
    pub fn print_remarks(&mut self) {
        let mut remarks = Vec::new();
        for member in &mut self.members {
            for remark in member.transcript.remarks.drain(..) {
                remarks.push((member.profile.as_str(), remark));
            }
        }

        for (profiles, (remark, text)) in group_profiles_by_value(remarks.into_iter()) {
            let each = if profiles.len() > 1 { "each of " } else { "" };
            self.console
                .remark(remark, &format!("{each}{}: {text}", profiles.join(", ")));
        }
    }

    /// Prints the remaining remarks and the failed databases, and returns the exit status of the
    /// run. The failures come last, so that the user sees them.
    pub fn conclude(mut self, status: ExitStatus) -> ExitStatus {
        self.print_remarks();
        let errors = self.distinct_errors();
        for error in &errors {
            self.console.error(error);
        }

        let Some(first) = errors.first() else {
            return status;
        };
        if errors
            .iter()
            .any(|error| error.status() == ExitStatus::Interrupted)
        {
            return ExitStatus::Interrupted;
        }
        if self.all_failed() {
            return first.status();
        }

        let failed_profiles: Vec<&str> = self.failures().map(|(profile, _)| profile).collect();
        let warning = format!(
            "results are incomplete: {} did not respond",
            failed_profiles.join(", ")
        );
        self.console.warn(&warning);
        ExitStatus::Partial
    }

    /// One error for each distinct failure, prefixed with the profiles that had it.
    fn distinct_errors(&self) -> Vec<Error> {
        let failures = self.failures().map(|(profile, error)| {
            let key = (error.status(), error.message_with_causes(), error.hints());
            (profile, key)
        });

        let mut errors = Vec::new();
        for (profiles, (status, text, hints)) in group_profiles_by_value(failures) {
            let error = Error::new(status, format!("{}: {text}", profiles.join(", ")));
            errors.push(hints.iter().fold(error, Error::hint));
        }
        errors
    }
}

/// Runs `work` on one database, with a console that only keeps a transcript. This needs a thread
/// of its own.
fn run_on_profile<T>(
    mut launch: Launch,
    profile: String,
    layout: Layout,
    input: Vec<u8>,
    work: &impl AsyncFn(&mut Context<'_>) -> Result<T>,
) -> (Result<MemberResponse<T>>, Transcript) {
    launch.globals.connection.profile = Some(profile);
    launch.globals.connection.for_suggestions().set_for_thread();

    let mut console = Console::recording(layout, input);
    let result = launch.run(&mut console, async |context| {
        let value = work(context).await?;
        context.warn_about_schema();
        context.update_layout();
        let target = context.store.target();
        Ok(MemberResponse {
            value,
            database: format!(
                "{}:{}/{}",
                target.server.host.value, target.server.port.value, target.database.value
            ),
            now: context.now(),
            summary: add_omissions(Summary::new(), &context.store),
        })
    });
    (result, console.into_transcript())
}

impl FleetMember {
    fn new(profile: String) -> Self {
        Self {
            profile,
            failure: None,
            status: ExitStatus::Ok,
            summary: None,
            transcript: Transcript::default(),
        }
    }

    fn to_json(&self) -> Value {
        json!({
            "profile": self.profile,
            "answered": self.failure.is_none(),
            "exit_code": self.status as u8,
            "error": self.failure.as_ref().map(Error::message_with_causes),
            "summary": self.summary,
        })
    }
}

/// Each distinct value with the profiles that have it, in the order of first appearance.
fn group_profiles_by_value<'p, T: PartialEq>(
    values: impl Iterator<Item = (&'p str, T)>,
) -> Vec<(Vec<&'p str>, T)> {
    let mut groups: Vec<(Vec<&str>, T)> = Vec::new();
    for (profile, value) in values {
        match groups.iter_mut().find(|(_, existing)| *existing == value) {
            Some((profiles, _)) if profiles.contains(&profile) => {}
            Some((profiles, _)) => profiles.push(profile),
            None => groups.push((vec![profile], value)),
        }
    }
    groups
}

/// The heading above the output of one database.
fn format_heading(profile: &str) -> String {
    format!("[{}]\n", crate::base::text::escape_terminal(profile))
}
