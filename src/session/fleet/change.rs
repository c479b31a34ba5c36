//! Handles a change for a fleet. A change applies to only one service, so this does a dry run in
//! each service and prints the command that would make the change there.

use super::{Fleet, FleetAnswer, format_heading};
use crate::base::text::escape_terminal;
use crate::domain::conclusion::{Conclusion, PreviewCounts};
use crate::error::{Error, ExitStatus, Result};
use crate::input::limits::{MAX_SHARED_INPUT_BYTES, read_bytes};
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::{Format, Layout, ReportKind, ReportShape, Summary, fields, wrap};
use crate::output::terminal::{RemarkKind, Transcript};
use crate::session::context::Context;

/// The dry run of a change in one service, and the command that would make it.
pub struct FleetProposal {
    profile: String,
    item_count: Option<u64>,
    /// The command that makes the change, or `None` if every item would be skipped.
    command: Option<String>,
    /// The output of the dry run.
    dry_run: Vec<String>,
}

/// The result of the dry run in one service.
struct DryRunResult {
    previewed: Option<PreviewCounts>,
    /// The command line that would make the change.
    command: String,
}

impl Fleet<'_> {
    /// Adds one hint for each profile to a refusal, with the command for that profile.
    pub fn add_profile_hints(&self, refusal: Error, command: &SuggestedCommand) -> Error {
        self.members.iter().fold(refusal, |refusal, member| {
            let profile = member.profile.as_str();
            refusal.hint(format!(
                "for {profile}: {}",
                command.clone().in_profile(profile)
            ))
        })
    }

    /// Runs `dry_run` everywhere, and prints `command` for each service that has something to
    /// change.
    ///
    /// If a command is printed, the exit code is 5, so that a script does not think that the change
    /// was made.
    pub fn propose(
        &mut self,
        command: impl Fn(PreviewCounts) -> SuggestedCommand + Sync,
        dry_run: impl AsyncFn(&mut Context<'_>) -> Result<Conclusion> + Sync,
    ) -> Result<ExitStatus> {
        self.console.layout().select_columns(&KIND)?;
        self.share_standard_input()?;

        let is_human_readable = self.layout.is_default_for_people();
        let width = if is_human_readable {
            self.layout.width
        } else {
            None
        };
        self.layout = Layout {
            format: Format::Table,
            columns: None,
            colour: false,
            // Leave room for the indentation of each dry run's output.
            width: width.map(|width| width.saturating_sub(2)),
            ..self.layout.clone()
        };

        let answers = self.run_on_all(async |context| {
            let previewed = match dry_run(context).await {
                Ok(conclusion) => conclusion.preview_counts,
                Err(error) => Some(preview_from_error(context, error)?),
            };
            Ok(DryRunResult {
                previewed,
                command: command(previewed.unwrap_or_default()).line(),
            })
        });
        let any_unknown = answers
            .iter()
            .filter_map(|answer| answer.value.previewed)
            .any(|previewed| previewed.unknown > 0);
        let (proposals, unmatched_profiles) = self.collect_proposals(answers)?;

        if is_human_readable {
            self.console.print(&format_proposals(&proposals))?;
        } else {
            self.emit(&KIND, &proposals, Summary::new())?;
        }
        if !unmatched_profiles.is_empty() {
            self.console.note(&format!(
                "nothing to change in {}",
                unmatched_profiles.join(", ")
            ));
        }

        let (status, reason) = if proposals.iter().any(|proposal| proposal.command.is_some()) {
            (
                ExitStatus::Declined,
                "a change applies to one service at a time, so run each command separately",
            )
        } else if !proposals.is_empty() {
            (
                ExitStatus::Conflict,
                "every service with matches refused the change. See the dry runs for the reasons",
            )
        } else if any_unknown {
            (
                ExitStatus::Conflict,
                "no match in any service that responded",
            )
        } else {
            return Ok(self.list_exit_status(0));
        };
        self.console.warn(&format!("nothing was changed: {reason}"));
        Ok(status)
    }

    /// Reads standard input once for all databases, if the command line refers to it.
    fn share_standard_input(&mut self) -> Result<()> {
        let is_stdin = |argument: &String| argument == "-" || argument.ends_with("=-");
        if self.launch.argv.iter().any(is_stdin) {
            self.input = read_bytes(self.console.stdin(), MAX_SHARED_INPUT_BYTES)
                .map_err(|error| Error::usage("could not read standard input").because(error))?;
            self.console
                .note("each command needs the same standard input");
        }
        Ok(())
    }

    /// Returns a proposal for each service in which something matched, and the profiles of the
    /// others.
    fn collect_proposals(
        &mut self,
        answers: Vec<FleetAnswer<DryRunResult>>,
    ) -> Result<(Vec<FleetProposal>, Vec<String>)> {
        let mut proposals = Vec::new();
        let mut unmatched_profiles = Vec::new();
        let responders = self
            .members
            .iter_mut()
            .filter(|member| member.failure.is_none());
        for (member, answer) in responders.zip(answers) {
            let DryRunResult { previewed, command } = answer.value;
            let transcript = std::mem::take(&mut member.transcript);
            if previewed.is_some_and(|previewed| previewed.ready + previewed.skipped == 0) {
                unmatched_profiles.push(answer.profile);
                continue;
            }

            let item_count = previewed.map(|previewed| previewed.ready);
            proposals.push(FleetProposal {
                profile: answer.profile,
                item_count,
                command: (item_count != Some(0)).then_some(command),
                dry_run: format_transcript(transcript, &self.layout)?,
            });
        }
        Ok((proposals, unmatched_profiles))
    }
}

/// Turns the refusal of a dry run into a preview, because it is an answer rather than a failure of
/// the database. For example, the operation has ended, or the count differs from `--expect`.
fn preview_from_error(context: &mut Context<'_>, error: Error) -> Result<PreviewCounts> {
    if error.is_not_found() {
        return Ok(PreviewCounts::NOT_FOUND);
    }
    if !matches!(error.status(), ExitStatus::Conflict | ExitStatus::Declined) {
        return Err(error);
    }

    context.console.warn(&error.message_with_causes());
    for hint in error.hints() {
        context.console.note(&format!("hint: {hint}"));
    }
    Ok(PreviewCounts::SKIPPED)
}

/// Formats the whole output of a dry run as human-readable lines.
fn format_transcript(transcript: Transcript, layout: &Layout) -> Result<Vec<String>> {
    let mut lines = Vec::new();
    lines.extend(transcript.text.lines().map(str::to_owned));

    if let Some(report) = transcript.report {
        lines.extend(report.render(layout)?.lines().map(str::to_owned));
    }

    for (remark, text) in &transcript.remarks {
        let label = if *remark == RemarkKind::Warning {
            "warning: "
        } else {
            ""
        };
        let line = format!("{label}{}", escape_terminal(text));
        lines.extend(wrap_keeping_indent(&line, layout));
    }
    Ok(lines)
}

fn wrap_keeping_indent(line: &str, layout: &Layout) -> Vec<String> {
    let (indent, text) = line.split_at(line.len() - line.trim_start().len());
    let width = layout
        .width
        .unwrap_or(usize::MAX)
        .saturating_sub(indent.len());
    wrap(text, width)
        .iter()
        .map(|part| format!("{indent}{part}"))
        .collect()
}

/// Formats the dry runs, and then all commands together, so that they are easy to copy.
fn format_proposals(proposals: &[FleetProposal]) -> String {
    let mut text = String::new();
    for proposal in proposals {
        text += &format_heading(&proposal.profile);
        text.extend(proposal.dry_run.iter().map(|line| format!("  {line}\n")));
        text.push('\n');
    }

    for command in proposals
        .iter()
        .filter_map(|proposal| proposal.command.as_ref())
    {
        text += command;
        text.push('\n');
    }
    text
}

pub static KIND: ReportKind<FleetProposal> = ReportKind {
    name: "fleet-commands",
    version: 1,
    doc: "What a change would do in one service of a fleet",
    columns: &fields!(|row| {
        /// the service's profile
        profile,
        /// maximum number of items that would be changed; null if unknown
        items: row.item_count.map(u64::cast_signed),
        /// the command that makes the change in this service; null if every item would be skipped
        [no_truncate] command,
        /// the output lines of the dry run
        [no_truncate] dry_run,
    }),
    id: "command",
    shape: ReportShape::List,
    summary: &[super::SUMMARY_FIELD],
};
