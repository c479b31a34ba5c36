//! A change applies to only one service. For a fleet, it is tried as a dry run and printed as one
//! command for each service.

use super::{Fleet, heading};
use crate::base::text::escape_terminal;
use crate::domain::conclusion::{Conclusion, Previewed};
use crate::error::{Error, ExitStatus, Result};
use crate::input::limits::{SHARED_INPUT_BYTES, read_bytes};
use crate::invocation::suggest::Command;
use crate::output::format::{Column, Format, Kind, Layout, Shape, Summary, Writer, wrap};
use crate::output::terminal::{Remark, Transcript, output_failure};
use crate::session::context::Context;

/// What a change would do in one service.
pub struct Proposal {
    profile: String,
    items: Option<u64>,
    /// `None` if every item would be skipped.
    command: Option<String>,
    dry_run: Vec<String>,
}

impl Fleet<'_> {
    /// Adds one hint for each profile to a refusal, with the command for that profile.
    pub fn offer_each(&self, refusal: Error, command: &Command) -> Error {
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
        command: impl Fn(Previewed) -> Command + Sync,
        dry_run: impl AsyncFn(&mut Context<'_>) -> Result<Conclusion> + Sync,
    ) -> Result<ExitStatus> {
        self.console.layout().shown(&KIND)?;
        if self
            .launch
            .argv
            .iter()
            .any(|word| word == "-" || word.ends_with("=-"))
        {
            let read = read_bytes(self.console.stdin(), SHARED_INPUT_BYTES);
            self.input =
                read.map_err(|error| Error::usage("could not read standard input").because(error))?;
            self.console
                .note("each command needs the same standard input");
        }

        let for_people = self.layout.is_for_people() && self.layout.columns.is_none();
        let width = self
            .layout
            .width
            .filter(|_| for_people)
            .map(|width| width.saturating_sub(2));
        self.layout = Layout {
            format: Format::Table,
            columns: None,
            colour: false,
            width,
            ..self.layout.clone()
        };

        let answers = self.ask(async |context| {
            let previewed = match dry_run(context).await {
                Ok(conclusion) => conclusion.previewed,
                Err(error) if error.is_not_found() => Some(Previewed::NOT_HERE),
                // A refusal is an answer, not a failure of the database. For example, the operation
                // has ended, or the count differs from `--expect`.
                Err(refusal)
                    if matches!(
                        refusal.status(),
                        ExitStatus::Conflict | ExitStatus::Declined
                    ) =>
                {
                    context.console.warn(&refusal.with_causes());
                    refusal
                        .hints()
                        .iter()
                        .for_each(|hint| context.console.note(&format!("hint: {hint}")));
                    Some(Previewed::SKIPPED)
                }
                Err(error) => return Err(error),
            };

            Ok((previewed, command(previewed.unwrap_or_default()).line()))
        });

        let any_unknown = answers
            .iter()
            .filter_map(|answer| answer.value.0)
            .any(|previewed| previewed.unknown > 0);
        let mut proposals = Vec::new();
        let mut untouched = Vec::new();
        for (member, answer) in self
            .members
            .iter_mut()
            .filter(|member| member.failure.is_none())
            .zip(answers)
        {
            let (previewed, command) = answer.value;
            let transcript = std::mem::take(&mut member.transcript);
            if previewed.is_some_and(|previewed| previewed.ready + previewed.skipped == 0) {
                untouched.push(answer.profile);
                continue;
            }

            let items = previewed.map(|previewed| previewed.ready);
            let command = (items != Some(0)).then_some(command);
            proposals.push(Proposal {
                profile: answer.profile,
                items,
                command,
                dry_run: lines(transcript, &self.layout)?,
            });
        }

        if for_people {
            self.console.print(&text(&proposals))?
        } else {
            self.emit(&KIND, &proposals, Summary::new())?
        }

        if !untouched.is_empty() {
            self.console
                .note(&format!("nothing to change in {}", untouched.join(", ")));
        }

        let (status, why) = if proposals.iter().any(|proposal| proposal.command.is_some()) {
            (
                ExitStatus::Declined,
                "a change applies to one service at a time, so run each command separately",
            )
        } else if !proposals.is_empty() {
            (
                ExitStatus::Conflict,
                "there is nothing to change in any service",
            )
        } else if any_unknown {
            (
                ExitStatus::Conflict,
                "no match in any service that responded",
            )
        } else {
            return Ok(self.status_of_list(0));
        };
        self.console.warn(&format!("nothing was changed: {why}"));
        Ok(status)
    }
}

/// The whole output of a dry run, formatted for people.
fn lines(transcript: Transcript, layout: &Layout) -> Result<Vec<String>> {
    let wrapped = |line: &str| -> Vec<String> {
        let (indent, words) = line.split_at(line.len() - line.trim_start().len());
        let room = layout
            .width
            .unwrap_or(usize::MAX)
            .saturating_sub(indent.len());

        wrap(words, room)
            .iter()
            .map(|part| format!("{indent}{part}"))
            .collect()
    };

    let mut out = Vec::new();
    if let Some(report) = transcript.report {
        let writer = Writer::new(
            &mut out,
            layout.choose(report.outline.clone())?,
            layout.clone(),
        );
        report.write(writer).map_err(output_failure)?;
    }

    let remarks = transcript.remarks.iter().flat_map(|(remark, text)| {
        let label = if *remark == Remark::Warning {
            "warning: "
        } else {
            ""
        };
        wrapped(&format!("{label}{}", escape_terminal(text)))
    });

    let table = String::from_utf8_lossy(&out);
    Ok(transcript
        .text
        .lines()
        .flat_map(wrapped)
        .chain(table.lines().map(str::to_owned))
        .chain(remarks)
        .collect())
}

/// Formats the dry runs, and then all commands together, so that they are easy to copy.
fn text(proposals: &[Proposal]) -> String {
    let mut text = String::new();
    for proposal in proposals {
        text += &heading(&proposal.profile);
        text.extend(proposal.dry_run.iter().map(|line| format!("  {line}\n")));
        text.push('\n');
    }

    text.extend(
        proposals
            .iter()
            .filter_map(|proposal| Some(format!("{}\n", proposal.command.as_ref()?))),
    );
    text
}

pub static KIND: Kind<Proposal> = Kind {
    name: "fleet-commands",
    version: 1,
    doc: "What a change would do in one service of a fleet",
    columns: &[
        Column::new("profile", "the service's profile").shows(|row| row.profile.as_str().into()),
        Column::new(
            "items",
            "maximum number of items that would be changed; null if unknown",
        )
        .right()
        .shows(|row| row.items.map(u64::cast_signed).into()),
        Column::new(
            "command",
            "the command that makes the change in this service; null if every item would be \
             skipped",
        )
        .whole()
        .shows(|row| row.command.clone().into()),
        Column::new("dry_run", "the output lines of the dry run")
            .whole()
            .shows(|row| row.dry_run.clone().into()),
    ],
    id: "command",
    shape: Shape::Advice,
    summary: &[super::SUMMARY],
};
