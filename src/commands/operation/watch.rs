//! `whizbang operation watch`: polls until an operation has ended and the service is done with its
//! messages.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use uuid::Uuid;

use super::show::fetch_operation;
use super::{outcomes, rebuilds};
use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::base::time_input::parse_duration;
use crate::domain::change::ChangeAction;
use crate::domain::conclusion::Conclusion;
use crate::domain::outcome::{MessageOutcome, Progress};
use crate::domain::runbook::worst_exit_status;
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::session::launch::hint_at_watch;
use crate::store::UnfinishedWork;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::outcomes::fetch_outcomes;

pub const DEFAULT_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Args, Clone, Debug)]
pub struct OperationWatchArgs {
    /// Operation id
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    /// Polling interval
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = parse_duration)]
    every: Duration,
    /// Stop once each message has run or failed again, because the service may keep retrying for a
    /// long time.
    #[arg(skip)]
    first_try: bool,
}

/// Makes a change. With `follow`, it then watches until each item has run or failed again.
///
/// A script reads one report, so in its formats that of the outcomes replaces that of the change.
pub async fn run_and_follow(
    context: &mut Context<'_>,
    follow: bool,
    change: impl AsyncFnOnce(&mut Context<'_>) -> Result<Conclusion>,
) -> Result<Conclusion> {
    if !follow {
        return change(context).await;
    }

    if !context.console.layout().is_human_readable() {
        context.console.withhold_report();
    }
    let result = change(context).await;
    let change_report = context.console.take_withheld_report();
    let Some(id) = result.as_ref().ok().and_then(|it| it.operation_id) else {
        if let Some(report) = change_report {
            context.console.emit_recorded(report)?;
        }
        return result;
    };

    // The messages have run by the time that these would be printed.
    for command in [command!("operation watch {id}"), command!("undo {id}")] {
        context.console.withdraw_suggestion(&command);
    }
    let watch = OperationWatchArgs {
        id,
        every: DEFAULT_INTERVAL,
        first_try: true,
    };
    let watch_status =
        wait_after_change(context, id, async |context| watch.run(context).await).await?;
    result.map(|conclusion| {
        let status = worst_exit_status([conclusion.status, watch_status]);
        conclusion.with_status(status)
    })
}

/// Waits for the outcome of a change. If that fails or is interrupted, the error names the
/// operation, because a script has not yet got its report.
pub async fn wait_after_change<T>(
    context: &mut Context<'_>,
    operation: Uuid,
    wait: impl AsyncFnOnce(&mut Context<'_>) -> Result<T>,
) -> Result<T> {
    let progress = context.store.progress().clone();
    progress.set_unfinished(Some(UnfinishedWork::Watch(operation)));
    let result = wait(context).await;
    progress.set_unfinished(None);
    result.map_err(|error| hint_at_watch(error, operation))
}

impl OperationWatchArgs {
    /// Prints progress on standard error, and the outcomes at the end.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let id = self.id;
        let action = fetch_operation(context, id).await?.action;
        if action.is(ChangeAction::Rebuild) {
            return rebuilds::watch(context, id, self.every).await;
        }

        // Validate `--columns` before polling.
        context.console.layout().select_columns(&outcomes::KIND)?;
        let mut last_progress = String::new();
        let mut reported_failures = BTreeSet::new();
        loop {
            let operation = fetch_operation(context, id).await?;
            context.store.narrow_to_service(&operation.service)?;
            let items = context
                .store
                .read(async |tx| fetch_outcomes(tx, id, None).await)
                .await?;

            let mut progress = items.iter().map(|item| item.outcome.progress());
            if !operation.is_open() && !progress.any(|it| self.should_wait_for(it)) {
                let per_message = false;
                outcomes::print(context, id, &operation, &items, per_message)?;
                let has_returned = super::waves::warn_about_unsent(context, id, &operation).await;
                return Ok(
                    if has_returned || items.iter().any(|item| item.outcome.needs_attention()) {
                        ExitStatus::Partial
                    } else {
                        ExitStatus::Ok
                    },
                );
            }

            if last_progress.is_empty() {
                context.start_demo_service();
            }
            let progress = describe_progress(id, &operation, &items);
            if progress != last_progress {
                context.console.note(&progress);
                last_progress = progress;
            }

            // The first failures are an early warning. The report at the end has them all, grouped
            // by error.
            if reported_failures.len() < outcomes::MAX_LISTED_FAILURES {
                let new_failures: Vec<&MessageOutcome> = items
                    .iter()
                    .filter(|item| item.outcome.has_failed_again())
                    .filter(|item| reported_failures.insert((item.message_id, item.dead_letter_id)))
                    .collect();
                outcomes::warn_about_failures(context.console, id, &new_failures);
            }

            tokio::time::sleep(self.every).await;
        }
    }

    fn should_wait_for(&self, progress: Progress) -> bool {
        progress == Progress::Waiting || (progress == Progress::Retrying && !self.first_try)
    }
}

fn describe_progress(id: Uuid, operation: &OperationProgress, items: &[MessageOutcome]) -> String {
    if !operation.is_open() {
        let mut sentences = vec![outcomes::summarize(items)];
        sentences.extend(outcomes::describe_delay(items.iter()));
        return sentences.join(" ");
    }

    let left = counted(operation.pending, "item", "items");
    let remaining = format!("The operation has {left} left to change.");
    if items.is_empty() {
        return remaining;
    }

    let mut progress = format!("{} {remaining}", outcomes::summarize(items));
    // Nothing tells an operation that has stopped from one that is between two chunks.
    if operation.wait.is_none() && !items.iter().any(|item| item.outcome.is_pending()) {
        let resume = command!("operation resume {id}");
        progress += &format!(" If it has stopped, run {resume}.");
    }
    progress
}
