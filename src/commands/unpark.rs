//! `whizbang unpark`: restores the previous schedule of parked rows.

use clap::Args;
use uuid::Uuid;

use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::trial::Trial;
use crate::changes::verbs::work_rows::unpark::UnparkVerb;
use crate::domain::conclusion::Conclusion;
use crate::domain::tables::WorkTable;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::WorkFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::BreakerRows;
use crate::store::service::messages::rejections;

#[derive(Args, Clone, Debug)]
pub struct UnparkArgs {
    // Must come before the flattened flags, whose help heading carries over to later fields.
    /// Resume only what a circuit breaker has paused, and leave other parked messages alone
    #[arg(long, conflicts_with = "ids")]
    paused: bool,
    /// After a rejected publish, send one message for each destination, keep a closed dead letter of
    /// it, and leave the rest of its stream parked
    #[arg(long, conflicts_with = "paused")]
    trial: bool,
    #[command(flatten)]
    selection: SelectionArgs<WorkFilterArgs>,
    #[command(flatten)]
    cap: AttemptLimitArgs,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: work_rows::WorkRowGuardArgs,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl UnparkArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.trial {
            return self.send_trial(context).await;
        }

        let guards = self.guards.with_table(self.selection.table());
        let verb = UnparkVerb::new(
            self.selection.postponed.to_releaser(context)?,
            self.cap,
            self.retention,
            guards.with_rerun(self.rerun),
        );

        if self.paused {
            self.selection
                .run_on_breaker_rows(context, &verb, &self.change, BreakerRows::Paused)
                .await
        } else {
            self.selection.run(context, &verb, &self.change).await
        }
    }

    async fn send_trial(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.selection.has_filter()
            || self
                .selection
                .table()
                .is_some_and(|it| it != WorkTable::Outbox)
        {
            return Err(
                Error::usage("`--trial` takes no filter, and sends only outbox messages")
                    .hint("give no ids to let it choose, or name the first message of each stream"),
            );
        }
        if self.selection.ids.is_empty() {
            self.selection.ids = choose_trial(context).await?;
        }

        // That the broker may still drop messages is what a trial is for.
        self.rerun.assume_broker_fixed = true;
        let guards = self.guards.with_table(Some(WorkTable::Outbox));
        let verb = UnparkVerb::new(
            self.selection.postponed.to_releaser(context)?,
            self.cap,
            self.retention,
            guards.with_rerun(self.rerun),
        )
        .with_trial(Trial::new(context)?);
        let conclusion = self.selection.run(context, &verb, &self.change).await?;

        if let Some(operation) = conclusion.operation_id
            && conclusion.status != ExitStatus::Conflict
            && context.console.layout().is_human_readable()
        {
            // The change has been made, so it must not fail for lack of this advice.
            let _ = suggest_after_trial(context, operation).await;
        }
        Ok(conclusion)
    }
}

async fn choose_trial(context: &mut Context<'_>) -> Result<Vec<String>> {
    let reader = context.reader();
    let read = async |tx: &mut ReadTx<'_>| rejections::fetch_messages(tx, &reader).await;
    let messages = context.store.read(read).await?;
    let trial = messages.choose_trial();
    if trial.is_empty() {
        return Err(
            Error::conflict(messages.explain_lack_of_trial()).hint(format!(
                "{} shows the next steps",
                command!("stream blocked")
            )),
        );
    }
    Ok(trial.iter().map(|row| row.message_id.to_string()).collect())
}

async fn suggest_after_trial(context: &mut Context<'_>, operation: Uuid) -> Result<()> {
    let reader = context.reader();
    let read = async |tx: &mut ReadTx<'_>| {
        rejections::fetch_messages_of_trial(tx, &reader, operation).await
    };
    let mut messages = context.store.read(read).await?;
    // These steps are for the time when it has left.
    for message in &mut messages.tried {
        message.is_queued = false;
    }
    let steps = messages.way_back(None);
    if steps.is_empty() {
        return Ok(());
    }

    // Its rows have been replaced, so there is nothing that these could undo or follow.
    let console = &mut *context.console;
    console.withdraw_suggestion(&command!("undo {operation}"));
    console.withdraw_suggestion(&command!("operation watch {operation}"));
    console.make_room_for_steps(steps.len());
    console.suggest(
        steps
            .iter()
            .map(|(step, purpose)| NextStep::new(step, purpose)),
    );
    Ok(())
}
