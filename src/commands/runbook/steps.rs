//! Runs the steps of a runbook and records the operation.

use std::time::Instant;

use serde_json::{Value, json};
use uuid::Uuid;

use super::args::launcher;
use super::process::StepLauncher;
use super::report::{KIND, StepReport};
use crate::base::text::counted;
use crate::domain::alert::{Alert, AlertProblem};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::check::CheckState;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::Redactor;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::runbook::{
    Runbook, RunbookStep, StepOutput, StepResult, step_exit_status, worst,
};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::SuggestedCommand;
use crate::output::format::Summary;
use crate::session::context::Context;
use crate::store::OperationSpec;

const SKIPPED_MESSAGE: &str = "The runbook stopped because the step skipped messages. \
                       To continue anyway, set this in the step: allow_skipped = true";

const FOUND_MESSAGE: &str =
    "The step failed because --fail-if-found or --fail-if-new found a match";

pub struct RunbookRun<'b> {
    pub book: &'b Runbook,
    pub dry_run: bool,
    /// Whether its changes are made without asking.
    pub yes: bool,
    pub redactor: Redactor,
}

/// Whether a step's conditions let it run.
enum ConditionCheck {
    Met {
        /// What a dry run had to assume about an earlier change.
        assumption: Option<String>,
    },
    NotMet(String),
    /// A condition can't be evaluated, for this reason.
    Unknown(String),
}

impl RunbookRun<'_> {
    pub async fn run(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let changes = self.book.steps.iter().any(|step| step.access.changes);
        let request = if changes && !self.dry_run {
            Some(self.request(context)?)
        } else {
            None
        };
        if let Some(request) = &request {
            context.store.begin_operation(request).await?;
        }

        let operation = request.as_ref().map(|request| request.operation_id);
        let launcher = launcher(context, self.book, operation)?;
        let (lines, exit) = self.run_steps(context, &launcher).await;

        // Print the report even if the result can't be recorded.
        let outcomes: Vec<ItemOutcome> = lines.iter().map(outcome).collect();
        let recorded = match &request {
            Some(request) => context.store.end_operation(request, &outcomes).await,
            None => Ok(()),
        };
        self.report(
            context,
            &lines,
            &ItemTally::from_outcomes(&outcomes),
            operation,
            exit,
        )?;
        recorded?;

        Ok(Conclusion::from(exit).with_alert(self.alert(context, &lines)))
    }

    /// Runs the steps until one fails. Returns a line for each step, and the worst exit code.
    async fn run_steps(
        &self,
        context: &mut Context<'_>,
        launcher: &StepLauncher,
    ) -> (Vec<StepReport>, ExitStatus) {
        let mut lines: Vec<StepReport> = Vec::with_capacity(self.book.steps.len());
        let mut exits = Vec::new();
        for (number, step) in (1..).zip(&self.book.steps) {
            let has_failed = lines.iter().any(|line| line.result == StepResult::Failed);
            let (line, exit) = if has_failed {
                (self.line(step, StepResult::NotRun, None), ExitStatus::Ok)
            } else {
                self.run_step(context, launcher, step, number, &lines).await
            };
            lines.push(line);
            exits.push(exit);
        }
        (lines, worst(exits))
    }

    /// What `--notify` posts: the step that failed, with its command.
    fn alert(&self, context: &Context<'_>, lines: &[StepReport]) -> Alert {
        let database = &context.settings.target.database.value;
        let mut alert = Alert::new("runbook", format!("{} on {database}", self.book.name));
        for (step, line) in self.book.steps.iter().zip(lines) {
            if line.result == StepResult::Failed {
                alert.problems.push(self.problem(step, line));
            }
        }
        alert
    }

    fn problem(&self, step: &RunbookStep, line: &StepReport) -> AlertProblem {
        let name = &line.name;
        let output = line.output.as_ref();
        let count = output.and_then(|output| output.rows).unwrap_or_default();

        // The message of any other step is its output, which may contain a payload.
        let why = line
            .message
            .as_deref()
            .filter(|why| output.is_none() || [SKIPPED_MESSAGE, FOUND_MESSAGE].contains(why));
        let found_matches = why == Some(FOUND_MESSAGE);
        let why = why.unwrap_or("Run its command to see why:");
        let text = if found_matches {
            format!(
                "Step `{name}` found {}.",
                counted(count, "match", "matches")
            )
        } else if let Some(output) = output {
            format!("Step `{name}` failed with exit code {}. {why}", output.exit)
        } else {
            format!("Step `{name}` failed. {why}")
        };

        // Pasting `--fail-if-new` would write its file, or find nothing new.
        let repeatable = without_fail_if_new(step);
        let words: Vec<String> = redact_argv(&repeatable.run, &self.redactor)
            .iter()
            .map(|word| quote_argument(word))
            .collect();

        let is_only_new = found_matches && repeatable.run != step.run;
        AlertProblem {
            key: (!is_only_new).then(|| name.clone()),
            state: CheckState::Critical,
            count,
            text,
            command: Some(SuggestedCommand::new(words.join(" ")).line()),
        }
    }

    fn request(&self, context: &Context<'_>) -> Result<OperationSpec> {
        let Some(reason) = self.book.reason.clone() else {
            return Err(
                Error::usage("the runbook makes changes, so it needs a reason")
                    .hint("set `reason` in the file, pass `--reason TEXT`, or set WHIZBANG_REASON"),
            );
        };

        let steps: Vec<Value> = self
            .book
            .steps
            .iter()
            .map(|step| json!({"step": step.name, "run": redact_argv(&step.run, &self.redactor)}))
            .collect();

        Ok(OperationSpec {
            operation_id: Uuid::now_v7(),
            action: ChangeAction::Runbook,
            actor: context.actor()?,
            reason,
            ticket: self.book.ticket.clone(),
            selection: json!({"runbook": self.book.name}),
            parameters: json!({"steps": steps}),
            argv: context.argv.clone(),
            named: self
                .book
                .steps
                .iter()
                .map(|step| step.name.clone())
                .collect(),
        })
    }

    /// Runs a step if its conditions hold. Also returns what it contributes to the runbook's exit
    /// code.
    async fn run_step(
        &self,
        context: &mut Context<'_>,
        launcher: &StepLauncher,
        step: &RunbookStep,
        number: usize,
        earlier: &[StepReport],
    ) -> (StepReport, ExitStatus) {
        let assumption = match self.check_conditions(step, earlier) {
            ConditionCheck::Met { assumption } => assumption,
            ConditionCheck::NotMet(why) => {
                return (
                    self.line(step, StepResult::Skipped, Some(why)),
                    ExitStatus::Ok,
                );
            }
            ConditionCheck::Unknown(why) => {
                return (
                    self.line(step, StepResult::Failed, Some(why)),
                    ExitStatus::Failed,
                );
            }
        };

        let total = self.book.steps.len();
        context
            .console
            .note(&format!("step {number}/{total}: {}", step.name));

        let started = Instant::now();
        let (output, printed) = match self.launch(launcher, step).await {
            Ok(ended) => ended,
            Err(error) => {
                let line = self.line(step, StepResult::Failed, Some(error.to_string()));
                return (line, error.status());
            }
        };

        let exit = step_exit_status(step, &output);
        let (result, explanation) = if step.allows(&output) {
            (StepResult::Done, None)
        } else {
            (StepResult::Failed, explain_failure(&output))
        };
        let message = explanation.map(str::to_owned).or(printed).or(assumption);
        let line = StepReport {
            output: Some(output),
            took: Some(started.elapsed()),
            ..self.line(step, result, message)
        };
        (line, exit)
    }

    fn check_conditions(&self, step: &RunbookStep, earlier: &[StepReport]) -> ConditionCheck {
        let mut assumption = None;
        for condition in &step.when {
            let name = &condition.step;
            let was_previewed = self.dry_run
                && self
                    .book
                    .steps
                    .iter()
                    .any(|step| step.name == *name && step.access.changes);
            let effective = if was_previewed {
                condition.for_preview()
            } else {
                condition.clone()
            };
            if effective != *condition {
                assumption = Some(format!(
                    "previewed as if its condition on `{name}` were met"
                ));
            }

            let output = earlier
                .iter()
                .find(|line| line.name == *name)
                .and_then(|line| line.output.as_ref());
            match effective.holds(output) {
                Ok(true) => {}
                Ok(false) => {
                    return ConditionCheck::NotMet(format!(
                        "its condition on `{name}` was not met"
                    ));
                }
                Err(why) => return ConditionCheck::Unknown(why),
            }
        }
        ConditionCheck::Met { assumption }
    }

    /// Runs a step with the flags that `--dry-run` and `--yes` call for.
    async fn launch(
        &self,
        launcher: &StepLauncher,
        step: &RunbookStep,
    ) -> Result<(StepOutput, Option<String>)> {
        let mut extra_flags = Vec::new();
        if self.dry_run {
            extra_flags.extend(step.access.dry_run_flag);
        }
        if self.yes && step.access.lacks_yes {
            extra_flags.push("--yes");
        }

        if self.dry_run {
            launcher.run(&without_fail_if_new(step), &extra_flags).await
        } else {
            launcher.run(step, &extra_flags).await
        }
    }

    /// The line of a step that has no output.
    fn line(&self, step: &RunbookStep, result: StepResult, message: Option<String>) -> StepReport {
        StepReport {
            name: step.name.clone(),
            result,
            command: redact_argv(&step.run, &self.redactor).join(" "),
            output: None,
            took: None,
            message,
        }
    }

    fn report(
        &self,
        context: &mut Context<'_>,
        lines: &[StepReport],
        tally: &ItemTally,
        operation: Option<Uuid>,
        exit: ExitStatus,
    ) -> Result<()> {
        let mut summary = Summary::new();
        summary.insert("runbook".to_owned(), json!(self.book.name));
        summary.insert("dry_run".to_owned(), json!(self.dry_run));
        summary.insert("operation_id".to_owned(), json!(operation));
        summary.insert("exit_code".to_owned(), json!(exit as u8));
        for (key, value) in tally.fields() {
            summary.insert(key.to_owned(), value);
        }

        // Cron mails whatever is printed, so a quiet run that succeeds prints no report.
        let nothing_to_say = context.globals.output.quiet && exit == ExitStatus::Ok;
        if nothing_to_say && context.console.layout().is_for_people() {
            return Ok(());
        }

        context.emit(&KIND, lines, &summary)?;

        let mut totals = format!(
            "runbook {}: {} steps, {} done, {} skipped, {} failed, {} not run",
            self.book.name,
            tally.matched(),
            tally.done,
            tally.skipped,
            tally.failed,
            tally.pending
        );
        if let Some(operation) = operation {
            totals.push_str(&format!("; operation {operation}"));
        }
        if self.dry_run {
            totals.push_str("; dry run: nothing was changed");
        }

        context.console.note(&totals);
        Ok(())
    }
}

/// Explains an exit code that the step's own output doesn't.
fn explain_failure(output: &StepOutput) -> Option<&'static str> {
    if output.only_skipped() {
        Some(SKIPPED_MESSAGE)
    } else if output.exit == ExitStatus::Found as u8 {
        Some(FOUND_MESSAGE)
    } else {
        None
    }
}

/// Replaces `--fail-if-new` for a dry run, which must not remember its findings as already
/// reported.
fn without_fail_if_new(step: &RunbookStep) -> RunbookStep {
    let mut run = Vec::with_capacity(step.run.len());
    let mut words = step.run.iter();
    while let Some(word) = words.next() {
        if word == "--fail-if-new" {
            words.next(); // Its file.
        }
        if word == "--fail-if-new" || word.starts_with("--fail-if-new=") {
            run.push("--fail-if-found".to_owned());
        } else {
            run.push(word.clone());
        }
    }

    RunbookStep {
        run,
        ..step.clone()
    }
}

fn outcome(line: &StepReport) -> ItemOutcome {
    let (result, code) = match line.result {
        StepResult::Done => (ItemResult::Done, None),
        StepResult::Skipped => (ItemResult::Skipped, Some("condition")),
        StepResult::Failed => (ItemResult::Failed, Some("step-failed")),
        StepResult::NotRun => (ItemResult::Pending, Some("not-run")),
    };

    ItemOutcome {
        requested_id: line.name.clone(),
        target: None,
        result,
        code: code.map(str::to_owned),
        message: line.message.clone().unwrap_or_else(|| line.command.clone()),
        warnings: Vec::new(),
        after: line.after(),
    }
}
