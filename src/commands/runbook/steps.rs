//! Runs the steps of a runbook and records the operation.

use std::collections::BTreeMap;
use std::time::Instant;

use serde_json::{Value, json};
use uuid::Uuid;

use super::args::launcher;
use super::process::Launcher;
use super::report::{KIND, Line};
use crate::base::text::counted;
use crate::domain::alert::{Alert, Problem};
use crate::domain::change::{Action, ItemResult, Outcome, Tally};
use crate::domain::check::State;
use crate::domain::conclusion::Conclusion;
use crate::domain::redact::Redactor;
use crate::domain::redact::command_line::redact_argv;
use crate::domain::runbook::{Runbook, Step, StepOutput, StepResult, exit_of, worst};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::Command;
use crate::output::format::Summary;
use crate::session::context::Context;
use crate::store::Request;

const SKIPPED: &str = "The runbook stopped because the step skipped messages. To continue anyway, \
                       set this in the step: allow_skipped = true";

const FOUND: &str = "The step failed because --fail-if-found or --fail-if-new found a match";

pub struct Steps<'b> {
    pub book: &'b Runbook,
    pub dry_run: bool,
    /// Whether its changes are made without asking.
    pub yes: bool,
    pub redactor: Redactor,
}

impl Steps<'_> {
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

        let launcher = launcher(
            context,
            self.book,
            request.as_ref().map(|request| request.operation_id),
        )?;
        let mut lines: Vec<Line> = Vec::with_capacity(self.book.steps.len());
        let mut exits = Vec::new();

        for (number, step) in (1..).zip(&self.book.steps) {
            let failed = lines.iter().any(|line| line.result == StepResult::Failed);
            let (line, exit) = if failed {
                (
                    self.line(step, StepResult::NotRun, None, None),
                    ExitStatus::Ok,
                )
            } else {
                self.step(context, &launcher, step, number, &lines).await
            };
            exits.push(exit);
            lines.push(line);
        }

        let exit = worst(exits);
        let outcomes: Vec<Outcome> = lines.iter().map(outcome).collect();
        let recorded = match &request {
            Some(request) => context.store.end_operation(request, &outcomes).await,
            None => Ok(()),
        };

        self.report(
            context,
            &lines,
            &Tally::of(&outcomes),
            request.map(|request| request.operation_id),
            exit,
        )?;

        recorded?;
        Ok(Conclusion::from(exit).with_alert(self.alert(context, &lines)))
    }

    /// What `--notify` posts: the step that failed, with its command.
    fn alert(&self, context: &Context<'_>, lines: &[Line]) -> Alert {
        let failed = self
            .book
            .steps
            .iter()
            .zip(lines)
            .filter(|(_, line)| line.result == StepResult::Failed);

        let problems = failed.map(|(step, line)| {
            let exit = line
                .ran
                .as_ref()
                .map(|ran| format!(" with exit code {}", ran.exit))
                .unwrap_or_default();

            // The message of any other step is its output, which may contain a payload.
            let why = line
                .message
                .as_deref()
                .filter(|why| line.ran.is_none() || [SKIPPED, FOUND].contains(why));

            // Pasting `--fail-if-new` would write its file, or find nothing new.
            let repeatable = without_fail_if_new(step);
            let words: Vec<String> = redact_argv(&repeatable.run, &self.redactor)
                .iter()
                .map(|word| quote_argument(word))
                .collect();
            let count = line
                .ran
                .as_ref()
                .and_then(|ran| ran.rows)
                .unwrap_or_default();
            let text = match why {
                Some(FOUND) => format!(
                    "Step `{}` found {}.",
                    line.name,
                    counted(count, "match", "matches")
                ),
                why => format!(
                    "Step `{}` failed{exit}. {}",
                    line.name,
                    why.unwrap_or("Run its command to see why:")
                ),
            };

            let is_only_new = why == Some(FOUND) && repeatable.run != step.run;
            Problem {
                key: (!is_only_new).then(|| line.name.clone()),
                state: State::Critical,
                count,
                text,
                command: Some(Command::new(words.join(" ")).line()),
            }
        });

        let subject = format!(
            "{} on {}",
            self.book.name, context.settings.target.database.value
        );

        Alert {
            problems: problems.collect(),
            ..Alert::new("runbook", subject)
        }
    }

    fn request(&self, context: &Context<'_>) -> Result<Request> {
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

        Ok(Request {
            operation_id: Uuid::now_v7(),
            action: Action::Runbook,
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
    async fn step(
        &self,
        context: &mut Context<'_>,
        launcher: &Launcher,
        step: &Step,
        number: usize,
        before: &[Line],
    ) -> (Line, ExitStatus) {
        let ran: BTreeMap<&str, &StepOutput> = before
            .iter()
            .filter_map(|line| Some((line.name.as_str(), line.ran.as_ref()?)))
            .collect();
        let mut as_if = None;
        for condition in &step.when {
            let effective = if self.dry_run
                && self
                    .book
                    .steps
                    .iter()
                    .any(|one| one.name == condition.step && one.access.changes)
            {
                condition.of_preview()
            } else {
                condition.clone()
            };

            if effective != *condition {
                as_if = Some(format!(
                    "previewed as if its condition on `{}` were met",
                    condition.step
                ));
            }

            match effective.holds(ran.get(condition.step.as_str()).copied()) {
                Ok(true) => {}
                Ok(false) => {
                    let why = format!("its condition on `{}` was not met", condition.step);
                    return (
                        self.line(step, StepResult::Skipped, None, Some(why)),
                        ExitStatus::Ok,
                    );
                }
                Err(unknown) => {
                    return (
                        self.line(step, StepResult::Failed, None, Some(unknown)),
                        ExitStatus::Failed,
                    );
                }
            }
        }

        context.console.note(&format!(
            "step {number}/{}: {}",
            self.book.steps.len(),
            step.name
        ));

        let mut extra_flags = Vec::new();
        extra_flags.extend(step.access.dry_run_flag.filter(|_| self.dry_run));
        extra_flags.extend((self.yes && step.access.lacks_yes).then_some("--yes"));

        let begun = Instant::now();
        let dry_step = self.dry_run.then(|| without_fail_if_new(step));
        match launcher
            .run(dry_step.as_ref().unwrap_or(step), &extra_flags)
            .await
        {
            Ok((ran, message)) => {
                let exit = exit_of(step, &ran);
                let result = if step.allows(&ran) {
                    StepResult::Done
                } else {
                    StepResult::Failed
                };
                let failed = result == StepResult::Failed;
                let message = match () {
                    () if failed && ran.only_skipped() => Some(SKIPPED.to_owned()),
                    () if failed && ran.exit == ExitStatus::Found as u8 => Some(FOUND.to_owned()),
                    () => message.or(as_if),
                };
                let line = Line {
                    took: Some(begun.elapsed()),
                    ..self.line(step, result, Some(ran), message)
                };

                (line, exit)
            }
            Err(error) => (
                self.line(step, StepResult::Failed, None, Some(error.to_string())),
                error.status(),
            ),
        }
    }

    fn line(
        &self,
        step: &Step,
        result: StepResult,
        ran: Option<StepOutput>,
        message: Option<String>,
    ) -> Line {
        let command = redact_argv(&step.run, &self.redactor).join(" ");
        Line {
            name: step.name.clone(),
            result,
            command,
            ran,
            took: None,
            message,
        }
    }

    fn report(
        &self,
        context: &mut Context<'_>,
        lines: &[Line],
        tally: &Tally,
        operation: Option<Uuid>,
        exit: ExitStatus,
    ) -> Result<()> {
        let mut summary = Summary::new();
        summary.insert("runbook".to_owned(), json!(self.book.name));
        summary.insert("dry_run".to_owned(), json!(self.dry_run));
        summary.insert("operation_id".to_owned(), json!(operation));
        summary.insert("exit_code".to_owned(), json!(exit as u8));

        summary.extend(
            tally
                .fields()
                .into_iter()
                .map(|(key, value)| (key.to_owned(), value)),
        );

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

/// Replaces `--fail-if-new` for a dry run, which must not remember its findings as already
/// reported.
fn without_fail_if_new(step: &Step) -> Step {
    let mut run = Vec::with_capacity(step.run.len());
    let mut words = step.run.iter();
    while let Some(word) = words.next() {
        if word == "--fail-if-new" {
            words.next();
        }

        let remembers = word.split('=').next() == Some("--fail-if-new");
        run.push(if remembers {
            "--fail-if-found".to_owned()
        } else {
            word.clone()
        });
    }

    Step {
        run,
        ..step.clone()
    }
}

fn outcome(line: &Line) -> Outcome {
    let (result, code) = match line.result {
        StepResult::Done => (ItemResult::Done, None),
        StepResult::Skipped => (ItemResult::Skipped, Some("condition")),
        StepResult::Failed => (ItemResult::Failed, Some("step-failed")),
        StepResult::NotRun => (ItemResult::Pending, Some("not-run")),
    };

    Outcome {
        named: line.name.clone(),
        target: None,
        result,
        code: code.map(str::to_owned),
        message: line.message.clone().unwrap_or_else(|| line.command.clone()),
        warnings: Vec::new(),
        after: line.after(),
    }
}
