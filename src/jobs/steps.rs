//! Runs the steps of a runbook and records the operation.

use std::time::Instant;

use serde_json::{Value, json};
use uuid::Uuid;

use super::args::create_launcher;
use super::earlier_runs::{self, WaitingSteps};
use super::process::{FinishedStep, StepLauncher};
use super::report::{KIND, StepReport};
use super::{alert, screen};
use crate::base::ids::IdSpace;
use crate::base::sentences::as_clause;
use crate::base::text::abbreviate;
use crate::changes::consent::prompt;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, ItemTally};
use crate::domain::conclusion::Conclusion;
use crate::domain::job::JobRun;
use crate::domain::redact::Redactor;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::runbook::{
    Runbook, RunbookStep, StepOutput, StepResult, step_exit_status, worst_exit_status,
};
use crate::domain::signature::normalize_error;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::invocation::{Flag, TypedCommand};
use crate::output::format::{NextStep, Summary};
use crate::output::terminal::is_closed_pipe;
use crate::session::context::Context;
use crate::store::postgres::named_lock::NamedLock;
use crate::store::{OperationSpec, UnfinishedWork};

pub(super) const SKIPPED_MESSAGE: &str = "The runbook stopped because the step skipped messages, and \
                               --dry-run says why. To continue anyway, set this in the step: \
                               allow_skipped = true";

const WOULD_STOP_MESSAGE: &str = "This step would stop the job, because it skips messages. To \
                                  continue anyway, set this in the step: allow_skipped = true";

pub(super) const FOUND_MESSAGE: &str =
    "The step failed because --fail-if-found or --fail-if-new found a match";

/// One execution of a runbook.
pub struct RunbookRun<'b> {
    pub runbook: &'b Runbook,
    pub dry_run: bool,
    /// Whether to skip the steps' confirmation prompts.
    pub yes: bool,
    pub redactor: Redactor,
}

/// Whether a step's conditions let it run.
enum ConditionCheck {
    Met {
        /// The assumption that a dry run made about the result of an earlier change.
        assumption: Option<String>,
    },
    NotMet {
        reason: String,
    },
    /// A condition can't be evaluated.
    Unknown {
        reason: String,
    },
}

impl RunbookRun<'_> {
    pub async fn run(&self, context: &mut Context<'_>, lock: &mut NamedLock) -> Result<Conclusion> {
        let makes_changes = self
            .runbook
            .steps
            .iter()
            .any(|step| step.access.makes_change);
        // Its steps would refuse too, but only after the job had been recorded as one of production.
        let mut accesses = self.runbook.steps.iter().map(|step| step.access);
        let is_unattended = self.yes || !context.console.is_interactive();
        if is_unattended
            && !self.dry_run
            && accesses.any(|it| it.makes_change && it.dry_run_flag.is_some())
        {
            prompt::refuse_ambiguous_target(context)?;
        }

        let spec = if makes_changes && !self.dry_run {
            Some(self.operation_spec(context)?)
        } else {
            None
        };
        let progress = context.store.progress();
        let mut waiting = WaitingSteps::new();
        if let Some(spec) = &spec {
            waiting = earlier_runs::settle(context, self.runbook, spec).await?;
            progress.set_unfinished(Some(UnfinishedWork::Runbook(spec.operation_id)));
            context.load_session_facts().await?;
            context.store.begin_run(spec).await?;
            context.announce_production_mark().await;
        }

        let operation_id = spec.as_ref().map(|spec| spec.operation_id);
        let launcher = create_launcher(context, self.runbook, operation_id);
        let (reports, status) = self.run_steps(context, &launcher, &waiting, lock).await;

        // Print the report even if the result can't be recorded.
        let outcomes: Vec<ItemOutcome> = reports.iter().map(to_item_outcome).collect();
        let run = self.summarize(&reports, progress.is_stop_postponed());
        let record_result = self.record(context, spec.as_ref(), &outcomes, &run).await;
        progress.set_unfinished(None);

        let failure = find_failure(progress.postponed_stop(), record_result, lock, &reports).await;
        let status = failure.as_ref().map_or(status, Error::status);
        let tally = ItemTally::from_outcomes(&outcomes);
        let print_result = self.print_report(context, &reports, &tally, operation_id, status);

        // Returning an error would lose the alert, which says what the steps have paid.
        let alert = alert::build(context, self, &reports);
        let (mut error, alert) = match (failure, print_result) {
            (None, Ok(())) => return Ok(Conclusion::from(status).with_alert(alert)),
            (None, Err(error)) => (error, Some(alert)),
            (Some(error), _) => {
                let alert = alert::after_failure(alert, &error, context.profile_name());
                (error, alert)
            }
        };
        for receipt in alert.iter().flat_map(|it| &it.receipts) {
            error = error.hint(format!("this run has {}", as_clause(receipt)));
        }
        if !is_closed_pipe(&error) {
            context.console.error(&error);
        }

        let conclusion = Conclusion::from(error.status());
        Ok(match alert {
            Some(alert) => conclusion.with_alert(alert),
            None => conclusion,
        })
    }

    fn summarize(&self, reports: &[StepReport], was_stopped: bool) -> JobRun {
        let mut steps = self.runbook.steps.iter().zip(reports);
        let (step, failed) = steps
            .find(|(_, it)| it.result == StepResult::Failed)
            .unzip();
        let output = failed.and_then(|report| report.output.as_ref());
        let has_found_problem = step
            .zip(output)
            .is_some_and(|(step, output)| step.has_found_problem(output));
        let describe = |report: &StepReport| {
            let name = abbreviate(&report.name);
            let Some(output) = output else {
                return format!("step `{name}` can't run");
            };
            // Masking the values keeps the text the same for runs that fail in the same way.
            let error = output.error.as_ref();
            let error = error.map(|error| normalize_error(&self.redactor.redact_text(error)));
            let why = error.map(|error| format!(" ({error})")).unwrap_or_default();
            format!("step `{name}` exits with {}{why}", output.exit_code)
        };

        let mut outputs = reports.iter().filter_map(|report| report.output.as_ref());
        let has_given_up = outputs.any(|output| output.news.has_failures);

        JobRun {
            name: self.runbook.name.clone(),
            expected_every: self.runbook.expect_every,
            failure: failed.map(describe),
            has_worked: !was_stopped && !has_given_up && (failed.is_none() || has_found_problem),
            was_stopped: was_stopped || output.is_some_and(|output| output.was_killed),
        }
    }

    /// Ends the run's operation, if it has one, and notes that its job has run.
    async fn record(
        &self,
        context: &mut Context<'_>,
        spec: Option<&OperationSpec>,
        outcomes: &[ItemOutcome],
        run: &JobRun,
    ) -> Result<()> {
        if let Some(spec) = spec {
            return context.store.end_run(spec, outcomes, run).await;
        }

        let is_watched = run.expected_every.is_some() && !self.dry_run;
        if is_watched && let Err(error) = context.store.record_reading_run(run).await {
            let problem = error.message_with_causes();
            let warning = format!("nobody will notice if this job stops: {problem}");
            context.console.warn(&warning);
        }
        Ok(())
    }

    /// Runs the steps until one fails, the runbook is stopped, or it loses its lock. Returns a report for each step,
    /// and the worst exit status.
    async fn run_steps(
        &self,
        context: &mut Context<'_>,
        launcher: &StepLauncher,
        waiting: &WaitingSteps,
        lock: &mut NamedLock,
    ) -> (Vec<StepReport>, ExitStatus) {
        let mut reports: Vec<StepReport> = Vec::with_capacity(self.runbook.steps.len());
        let mut statuses = Vec::new();
        for (number, step) in (1..).zip(&self.runbook.steps) {
            let has_failed = reports
                .iter()
                .any(|report| report.result == StepResult::Failed);
            let is_stopping = context.store.progress().is_stop_postponed();
            let (report, status) =
                if has_failed || is_stopping || (number > 1 && lock.ensure_held().await.is_err()) {
                    (
                        self.step_report(step, StepResult::NotRun, None),
                        ExitStatus::Ok,
                    )
                } else {
                    self.run_step(context, launcher, waiting, step, number, &reports)
                        .await
                };
            reports.push(report);
            statuses.push(status);
        }
        (reports, worst_exit_status(statuses))
    }

    fn operation_spec(&self, context: &Context<'_>) -> Result<OperationSpec> {
        let Some(reason) = self.runbook.reason.clone() else {
            return Err(
                Error::usage("the runbook makes changes, so it needs a reason")
                    .hint("set `reason` in the file, pass `--reason TEXT`, or set WHIZBANG_REASON"),
            );
        };

        let steps: Vec<Value> = self
            .runbook
            .steps
            .iter()
            .map(|step| json!({"step": step.name, "run": redact_argv(&step.args, &self.redactor)}))
            .collect();

        Ok(OperationSpec {
            operation_id: Uuid::now_v7(),
            action: ChangeAction::Runbook,
            actor: context.actor()?,
            reason,
            ticket: self.runbook.ticket.clone(),
            selection: json!({"runbook": self.runbook.name}),
            parameters: json!({"steps": steps, "is_attended": context.console.is_interactive()}),
            argv: context.recorded_argv(),
            requested_ids: self
                .runbook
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
        waiting: &WaitingSteps,
        step: &RunbookStep,
        number: usize,
        earlier_reports: &[StepReport],
    ) -> (StepReport, ExitStatus) {
        let assumption = match self.check_conditions(step, earlier_reports) {
            ConditionCheck::Met { assumption } => assumption,
            ConditionCheck::NotMet { reason } => {
                return (
                    self.step_report(step, StepResult::Skipped, Some(reason)),
                    ExitStatus::Ok,
                );
            }
            ConditionCheck::Unknown { reason } => {
                return (
                    self.step_report(step, StepResult::Failed, Some(reason)),
                    ExitStatus::Failed,
                );
            }
        };

        let total = self.runbook.steps.len();
        context
            .console
            .note(&format!("Step {number}/{total}: {}", step.name));

        let started_at = Instant::now();
        let finished = match waiting.get(&step.name) {
            Some(plan) => Ok(still_awaiting_approval(*plan)),
            None => self.launch(launcher, step).await,
        };
        let FinishedStep {
            output,
            message: printed,
        } = match finished {
            Ok(finished) => finished,
            Err(error) => {
                let report = self.step_report(step, StepResult::Failed, Some(error.to_string()));
                return (report, error.status());
            }
        };

        let status = step_exit_status(step, &output);
        let is_success = step.is_success(&output);
        let would_stop = is_success && self.dry_run && step.would_fail_for_skips(&output);
        let (result, explanation) = if is_success {
            (StepResult::Done, would_stop.then_some(WOULD_STOP_MESSAGE))
        } else {
            (StepResult::Failed, explain_failure(&output))
        };
        let message = explanation.map(str::to_owned).or(printed).or(assumption);
        let report = StepReport {
            output: Some(output),
            elapsed: Some(started_at.elapsed()),
            would_stop,
            ..self.step_report(step, result, message)
        };
        (report, status)
    }

    fn check_conditions(
        &self,
        step: &RunbookStep,
        earlier_reports: &[StepReport],
    ) -> ConditionCheck {
        let mut assumption = None;
        for condition in &step.conditions {
            let name = &condition.step;
            let was_previewed = self.dry_run
                && self
                    .runbook
                    .steps
                    .iter()
                    .any(|step| step.name == *name && step.access.makes_change);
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

            let output = earlier_reports
                .iter()
                .find(|report| report.name == *name)
                .and_then(|report| report.output.as_ref());
            match effective.holds(output) {
                Ok(true) => {}
                Ok(false) => {
                    return ConditionCheck::NotMet {
                        reason: format!("its condition on `{name}` was not met"),
                    };
                }
                Err(reason) => return ConditionCheck::Unknown { reason },
            }
        }
        ConditionCheck::Met { assumption }
    }

    /// Runs a step with the flags that `--dry-run` and `--yes` call for.
    async fn launch(&self, launcher: &StepLauncher, step: &RunbookStep) -> Result<FinishedStep> {
        let mut extra_flags = Vec::new();
        if self.dry_run {
            extra_flags.extend(step.access.dry_run_flag);
        }
        if self.yes && step.access.lacks_yes {
            extra_flags.push(Flag::Yes.name());
        }

        if self.dry_run {
            let mut step = without_fail_if_new(step);
            let mut command = TypedCommand::new(&step.args);
            command.remove(Flag::PlanOnly);
            step.args = command.into_words();
            launcher.run(&step, &extra_flags).await
        } else {
            launcher.run(step, &extra_flags).await
        }
    }

    /// Builds a step's report, without output or duration.
    fn step_report(
        &self,
        step: &RunbookStep,
        result: StepResult,
        message: Option<String>,
    ) -> StepReport {
        StepReport {
            name: step.name.clone(),
            result,
            command: redact_argv(&step.args, &self.redactor).join(" "),
            output: None,
            elapsed: None,
            message,
            would_stop: false,
        }
    }

    fn print_report(
        &self,
        context: &mut Context<'_>,
        reports: &[StepReport],
        tally: &ItemTally,
        operation_id: Option<Uuid>,
        status: ExitStatus,
    ) -> Result<()> {
        let mut summary = Summary::new();
        summary.insert("runbook".to_owned(), json!(self.runbook.name));
        summary.insert("dry_run".to_owned(), json!(self.dry_run));
        summary.insert("operation_id".to_owned(), json!(operation_id));
        summary.insert("exit_code".to_owned(), json!(status as u8));
        for (key, value) in tally.summary_fields() {
            summary.insert(key.to_owned(), value);
        }

        if self.dry_run {
            summary.insert("ready".to_owned(), json!(tally.done));
        }

        // Cron mails whatever is printed, so a quiet run that succeeds prints no report.
        let is_quiet_success = context.globals.output.quiet
            && status == ExitStatus::Ok
            && !reports.iter().any(|report| report.would_stop);
        if is_quiet_success && context.console.layout().is_human_readable() {
            return Ok(());
        }

        let outcome = screen::describe_outcome(&self.runbook.name, reports, self.dry_run);
        context.show_or_emit(&KIND, reports, &summary, |_| {
            screen::draw(&outcome, reports)
        })?;
        if !context.console.layout().shows_screen() {
            context.console.note(&outcome);
        }

        if let Some(id) = operation_id {
            let step = NextStep::new(&command!("audit show {id}"), "see its audit record");
            context.console.abbreviate(IdSpace::Operations, [id]);
            context.console.suggest_in_any_format(step);
        }
        Ok(())
    }
}

/// Finds what has ended a run, or kept it from being recorded, apart from a failed step.
async fn find_failure(
    stop: Option<ExitStatus>,
    record_result: Result<()>,
    lock: &mut NamedLock,
    reports: &[StepReport],
) -> Option<Error> {
    let has_step = |result| reports.iter().any(|report| report.result == result);
    let was_cut_short = has_step(StepResult::NotRun) && !has_step(StepResult::Failed);

    match (record_result, stop) {
        // The next run cancels the operation of one that has no lock.
        (Err(error), _)
            if error.status() == ExitStatus::Forbidden && lock.ensure_held().await.is_err() =>
        {
            let message = "this run has lost its lock, and another run has taken over";
            Some(Error::new(ExitStatus::Unavailable, message))
        }
        (Err(error), _) => Some(error),
        (_, Some(status @ ExitStatus::Timeout)) => {
            Some(Error::new(status, "the runbook timed out"))
        }
        (_, Some(status)) => Some(Error::new(status, "the runbook was interrupted")),
        (_, None) if was_cut_short => lock.ensure_held().await.err(),
        (_, None) => None,
    }
}

/// The result that a step would have if it asked for approval again.
fn still_awaiting_approval(plan: Uuid) -> FinishedStep {
    let show = command!("operation show {plan}");
    FinishedStep {
        output: StepOutput {
            exit_code: ExitStatus::Declined as u8,
            summary: Summary::from_iter([("operation_id".to_owned(), json!(plan))]),
            ..StepOutput::default()
        },
        message: Some(format!("Its last request has not been applied yet: {show}")),
    }
}

/// Explains an exit code that the step's own output doesn't.
fn explain_failure(output: &StepOutput) -> Option<&'static str> {
    if output.has_only_skipped_items() {
        Some(SKIPPED_MESSAGE)
    } else if output.exit_code == ExitStatus::Found as u8 {
        Some(FOUND_MESSAGE)
    } else {
        None
    }
}

/// Replaces `--fail-if-new` with `--fail-if-found`, which doesn't record its matches as reported.
pub(super) fn without_fail_if_new(step: &RunbookStep) -> RunbookStep {
    let mut command = TypedCommand::new(&step.args);
    command.replace(Flag::FailIfNew, Flag::FailIfFound);

    RunbookStep {
        args: command.into_words(),
        ..step.clone()
    }
}

fn to_item_outcome(report: &StepReport) -> ItemOutcome {
    let (result, code) = match report.result {
        StepResult::Done => (ItemResult::Done, None),
        StepResult::Skipped => (ItemResult::Skipped, Some("condition")),
        StepResult::Failed => (ItemResult::Failed, Some("step-failed")),
        StepResult::NotRun => (ItemResult::Pending, Some("not-run")),
    };

    let explanation = report.message.as_ref().unwrap_or(&report.command);
    ItemOutcome {
        code: code.map(str::to_owned),
        after: report.to_audit_json(),
        ..ItemOutcome::new(&report.name, result, explanation)
    }
}
