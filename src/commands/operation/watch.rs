//! `whizbang operation watch`: polls until an operation has ended and its messages have run.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use uuid::Uuid;

use super::outcomes;
use super::show::fetch_operation;
use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::base::time_input::parse_duration;
use crate::domain::outcome::MessageFate;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::operator::bulk::OperationProgress;
use crate::store::operator::outcomes::{ItemFate, fetch_item_fates};

const DEFAULT_INTERVAL: Duration = Duration::from_secs(2);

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

impl OperationWatchArgs {
    /// Watches only until each message has run or failed again.
    pub fn until_first_attempt(id: Uuid) -> Self {
        Self {
            id,
            every: DEFAULT_INTERVAL,
            first_try: true,
        }
    }

    /// Prints progress on standard error, and the outcomes at the end.
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        // Validate `--columns` before polling.
        context.console.layout().select_columns(&outcomes::KIND)?;
        let id = self.id;
        let mut last_progress = String::new();
        let mut reported_failures = BTreeSet::new();
        loop {
            let operation = fetch_operation(context, id).await?;
            context.store.narrow_to_service(&operation.service)?;
            let items = context
                .store
                .read(async |tx| fetch_item_fates(tx, id, None).await)
                .await?;

            if !operation.is_open() && !items.iter().any(|item| self.should_wait_for(item.fate)) {
                let per_message = false;
                outcomes::report(context, &operation, id, per_message).await?;
                let any_failed_again = items.iter().any(|item| item.fate.failed_again());
                return Ok(if any_failed_again {
                    ExitStatus::Partial
                } else {
                    ExitStatus::Ok
                });
            }

            if last_progress.is_empty() {
                context.note_if_demo_is_idle();
            }
            let progress = describe_progress(&operation, &items);
            if progress != last_progress {
                context.console.note(&progress);
                last_progress = progress;
            }

            // The first failures are an early warning. The report at the end has them all, grouped
            // by error.
            if reported_failures.len() < outcomes::MAX_LISTED_FAILURES {
                let new_failures: Vec<&ItemFate> = items
                    .iter()
                    .filter(|item| item.fate.failed_again())
                    .filter(|item| reported_failures.insert((item.message_id, item.dead_letter_id)))
                    .collect();
                outcomes::warn_about_failures(context.console, id, &new_failures);
            }

            tokio::time::sleep(self.every).await;
        }
    }

    fn should_wait_for(&self, fate: MessageFate) -> bool {
        if self.first_try {
            fate == MessageFate::Waiting
        } else {
            fate.is_pending()
        }
    }
}

fn describe_progress(operation: &OperationProgress, items: &[ItemFate]) -> String {
    if !operation.is_open() {
        return outcomes::summarize(items);
    }

    let left = counted(operation.pending, "item", "items");
    let remaining = format!("The operation has {left} left to change.");
    if items.is_empty() {
        remaining
    } else {
        format!("{} {remaining}", outcomes::summarize(items))
    }
}
