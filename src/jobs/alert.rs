//! Turns the result of a runbook into the alert for `--notify`.

use super::report::StepReport;
use super::steps::{FOUND_MESSAGE, RunbookRun, SKIPPED_MESSAGE, without_fail_if_new};
use crate::base::text::counted;
use crate::domain::alert::{Alert, AlertProblem, EVERY_KEY};
use crate::domain::check::CheckState;
use crate::domain::redact::Redactor;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::runbook::{RunbookStep, StepNews, StepOutput, StepResult};
use crate::error::{Error, ExitStatus};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::session::context::Context;

/// Builds the alert, which names the failed step and a command that shows why it failed.
pub(super) fn build(context: &Context<'_>, run: &RunbookRun<'_>, reports: &[StepReport]) -> Alert {
    let database = &context.settings.target.database.value;
    let mut alert = Alert::new("runbook", format!("{} on {database}", run.runbook.name));
    for (step, report) in run.runbook.steps.iter().zip(reports) {
        let news = report.output.as_ref().map(|output| &output.news);
        alert
            .receipts
            .extend(news.and_then(|it| it.receipt.clone()));

        if report.result == StepResult::Failed {
            let problem = build_problem(step, report, &run.redactor, context.profile_name());
            alert.problems.push(problem);
            // A failure doesn't finish the work that an earlier run has left.
            alert.unchecked.push(unfinished_key(&report.name));
        } else if report.result == StepResult::NotRun {
            alert.unchecked.push(report.name.clone());
        } else if let Some(news) = news.filter(|it| it.has_failures || !it.unfinished.is_empty())
            && step.access.makes_change
        {
            let command = preview_command(step, &run.redactor).in_profile(context.profile_name());
            alert
                .problems
                .push(describe_unfinished(&report.name, news, &command));
        } else if has_acknowledged_checks(report) {
            let name = &report.name;
            alert.acknowledged.push(name.clone());
            alert.notes.push(format!(
                "Step `{name}` passed, but has checks that are only acknowledged."
            ));
        }
    }
    alert
}

/// Turns the alert into that of a run that has ended with an error, and so has proved nothing. An
/// interrupted run is worth a post only if it has paid.
pub(super) fn after_failure(
    mut alert: Alert,
    error: &Error,
    profile: Option<&str>,
) -> Option<Alert> {
    alert.problems.clear();
    if error.status() != ExitStatus::Interrupted {
        return Some(alert.with_failure(error, profile));
    }

    alert.unchecked = vec![EVERY_KEY.to_owned()];
    let note = "The job was stopped before it had finished.";
    alert.notes.push(note.to_owned());
    (!alert.receipts.is_empty()).then_some(alert)
}

fn describe_unfinished(name: &str, news: &StepNews, command: &SuggestedCommand) -> AlertProblem {
    let state = if news.has_failures {
        CheckState::Critical
    } else {
        CheckState::Warning
    };
    let default_text = || format!("Step `{name}` didn't finish its work.");
    let text = news.headline.clone().unwrap_or_else(default_text);

    AlertProblem {
        key: Some(unfinished_key(name)),
        details: news.unfinished.clone(),
        names: news.subjects.clone(),
        count: news.count.cast_signed(),
        ..AlertProblem::new(state, text, Some(command.line()))
    }
}

/// Unfinished work has a key of its own, so that it is news after a failure.
fn unfinished_key(step_name: &str) -> String {
    format!("{step_name} unfinished")
}

fn build_problem(
    step: &RunbookStep,
    report: &StepReport,
    redactor: &Redactor,
    profile: Option<&str>,
) -> AlertProblem {
    let name = &report.name;
    let output = report.output.as_ref();
    if let Some(plan) = output.and_then(StepOutput::awaited_plan) {
        let show = command!("operation show {plan}").in_profile(profile);
        let text = format!("Step `{name}` needs an approver.");
        return AlertProblem {
            key: Some(name.clone()),
            ..AlertProblem::new(CheckState::Warning, text, Some(show.line()))
        };
    }

    let news = output.map(|it| it.news.clone()).unwrap_or_default();
    let count = output.and_then(|output| output.row_count).unwrap_or(0);
    let found_matches = report.message.as_deref() == Some(FOUND_MESSAGE);
    let text = if found_matches {
        let matches = match news.count {
            0 => counted(count, "match", "matches"),
            new_count => counted(new_count, "new match", "new matches"),
        };
        format!("Step `{name}` found {matches}.")
    } else {
        describe_failure(report)
    };

    // Pasting `--fail-if-new` would write its file, or find nothing new.
    let repeatable = without_fail_if_new(step);
    let command = preview_command(&repeatable, redactor).in_profile(profile);

    // New matches are reported only once, so their problem gets no key to track it by.
    let is_only_new = found_matches && repeatable.args != step.args;
    AlertProblem {
        cleared_as: news.headline.map(|_| format!("Step `{name}` failed")),
        details: news.unfinished,
        names: news.subjects,
        key: (!is_only_new).then(|| name.clone()),
        count,
        ..AlertProblem::new(CheckState::Critical, text, Some(command.line()))
    }
}

/// Uses only whizbang's own messages. Any other is the step's output, which may contain a payload.
fn describe_failure(report: &StepReport) -> String {
    let name = &report.name;
    let message = report.message.as_deref();
    let Some(output) = &report.output else {
        return format!("Step `{name}` failed. {}", message.unwrap_or_default());
    };

    let failure = format!("Step `{name}` failed with exit code {}", output.exit_code);
    match &output.error {
        _ if message == Some(SKIPPED_MESSAGE) => format!("{failure}. {SKIPPED_MESSAGE}"),
        Some(error) => format!("{failure}: {error}."),
        None if output.news.unfinished.is_empty() => {
            format!("{failure}. Run its command to see why:")
        }
        None => match &output.news.headline {
            Some(headline) => format!("{headline} {failure}."),
            None => format!("{failure}."),
        },
    }
}

/// The step's command in a form that changes nothing, because someone may paste it.
fn preview_command(step: &RunbookStep, redactor: &Redactor) -> SuggestedCommand {
    let args = redact_argv(&step.args, redactor);
    let mut words = Vec::from_iter(args.iter().map(|arg| quote_argument(arg)));
    if let Some(flag) = step.access.dry_run_flag {
        let end_of_flags = args.iter().position(|arg| arg == "--");
        words.insert(end_of_flags.unwrap_or(args.len()), flag.to_owned());
    }
    SuggestedCommand::new(words.join(" "))
}

/// Whether the step ran `check`, and an acknowledgement silenced part of its result.
fn has_acknowledged_checks(report: &StepReport) -> bool {
    let summary = report.output.as_ref().map(|output| &output.summary);
    let count = summary.and_then(|summary| summary.get("acknowledged")?.as_i64());
    count > Some(0)
}
