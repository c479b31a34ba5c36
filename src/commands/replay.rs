//! `whizbang replay`: requeues dead letters in their work tables, or delivers stored events again.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use uuid::Uuid;

use crate::changes::engine::declined::MAX_SUGGESTED_IDS;
use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::redeliver::RedeliverVerb;
use crate::changes::verbs::replay::{ReplayOptions, ReplayVerb, WavesFlag, warn_about_left_behind};
use crate::changes::{self, Verb};
use crate::commands::operation::watch::run_and_follow;
use crate::commands::operation::waves::{note_all_left, send_abandoned};
use crate::domain::conclusion::Conclusion;
use crate::domain::status_filter::StatusFilter;
use crate::domain::tables::SourceTable;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::filters::DeadLetterFilterArgs;
use crate::flags::reason::ChangeArgs;
use crate::flags::suggested_filter::{FilterFlag, SuggestedFilter};
use crate::invocation::suggest::command;
use crate::session::context::Context;

/// The flags that only make sense for dead letters.
const NOT_FOR_EVENTS: [&str; 8] = [
    "reserve",
    "resend",
    "supersede_older",
    "max_incarnations",
    "at_tail",
    "restore_priority",
    "reset_observations",
    "no_waves",
];

// The ids may be those of dead letters or of their messages.
#[derive(Args, Clone, Debug)]
pub struct ReplayArgs {
    #[command(flatten)]
    selection: SelectionArgs<DeadLetterFilterArgs>,
    /// Hold a plan's dead letters until they are replayed, so the service doesn't requeue them
    /// first
    #[arg(long, help_heading = "Replay")]
    reserve: bool,
    /// Wait until each message has left its queue or failed again, then report the results
    #[arg(long, help_heading = "Replay", conflicts_with_all = ["plan_only", "dry_run"])]
    follow: bool,
    /// Deliver stored events to all their receptors again, instead of replaying dead letters (only
    /// by id)
    #[arg(long, help_heading = "Replay", conflicts_with_all = NOT_FOR_EVENTS)]
    redeliver: bool,
    #[command(flatten)]
    options: ReplayOptions,
    #[command(flatten)]
    waves: WavesFlag,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ReplayArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        run_and_follow(context, self.follow, async |context| {
            if self.redeliver {
                self.redeliver_events(context).await
            } else {
                self.replay_dead_letters(context).await
            }
        })
        .await
    }

    async fn redeliver_events(self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.selection.ids.is_empty() || self.selection.has_filter() {
            return Err(Error::usage("`--redeliver` works only with ids").hint(
                "the receptors that had succeeded run again too, so take the ids from the \
                 service's log",
            ));
        }

        let guard = self.options.overrides.handover.rerun;
        let verb = RedeliverVerb { guard };
        self.selection.run(context, &verb, &self.change).await
    }

    async fn replay_dead_letters(mut self, context: &mut Context<'_>) -> Result<Conclusion> {
        if self.options.overrides.resend && self.selection.ids.is_empty() {
            return Err(Error::usage("`--resend` works only with ids")
                .hint("find out from the receiver which messages are missing, and name those"));
        }
        if self.reserve {
            self.selection.enable_reservation();
        }

        let options = ReplayOptions {
            table: self.selection.table(),
            waves: self.waves,
            ..self.options.including_outage()
        };
        let mut replay = ReplayVerb::new(options, &context.settings)?;

        let filter = self.selection.suggested_filter();
        let bulk = self.selection.bulk.clone();
        let items = self.selection.resolve(context, &replay)?;
        replay.set_members(&items.members);
        let result = changes::run(context, &replay, &items, &self.change, &bulk).await;
        // `--expect` refuses the repetition of a replay that was killed during its waves.
        if self.change.expect.is_some()
            && result
                .as_ref()
                .is_err_and(|error| error.status() == ExitStatus::Conflict)
        {
            note_all_left(context).await;
        }
        let mut conclusion = result?;
        if replay.may_leave_letters_behind() {
            warn_about_left_behind(context, &conclusion).await;
        }

        // Whoever repeats a replay that was killed finds little or nothing to do.
        let is_preview = self.change.dry_run || bulk.plan_only;
        let is_idle = conclusion.operation_id.is_none() && conclusion.status == ExitStatus::Ok;
        let may_be_repeated = is_idle
            || conclusion.status == ExitStatus::Conflict
            || conclusion.status == ExitStatus::Ok && replay.has_sent_waves();
        if may_be_repeated && !is_preview && !context.is_requester() {
            conclusion = send_abandoned(context, &items, &self.change, conclusion).await?;
        }
        if is_idle {
            note_all_left(context).await;
        }
        if is_preview && !replay.take_overtaken().is_empty() {
            context.console.note(
                "The real run also keeps the service from retrying the skipped dead letters that \
                 newer messages have overtaken.",
            );
        }
        let is_sample = conclusion.preview_counts.is_some_and(|it| it.is_estimated);
        warn_about_retries(context, &replay.retried_anyway.take(), is_sample, filter);
        Ok(conclusion)
    }
}

/// Says that skipping these dead letters doesn't protect them, and how to hold them.
fn warn_about_retries(
    context: &mut Context<'_>,
    letters: &BTreeMap<Uuid, SourceTable>,
    is_sample: bool,
    filter: Option<SuggestedFilter>,
) {
    if letters.is_empty() {
        return;
    }

    let advice = match filter {
        Some(filter) if is_sample || letters.len() > MAX_SUGGESTED_IDS => {
            let tables = BTreeSet::from_iter(letters.values().map(|table| table.queue_name()));
            let filter = filter
                .with(FilterFlag::Table, tables)
                .with(FilterFlag::Status, [StatusFilter::WILL_BE_RETRIED]);
            // Until the replay, this filter also matches those that are in order.
            let hold = command!("dlq hold{filter}");
            format!("To prevent that, run {hold} after the replay.")
        }
        _ => {
            let ids = Vec::from_iter(letters.keys().map(Uuid::to_string)).join(" ");
            format!("To prevent that, run {}.", command!("dlq hold {ids}"))
        }
    };
    let count = format!(
        "{}{}",
        if is_sample { "at least " } else { "" },
        letters.len()
    );
    let text = format!(
        "The service will retry {count} of the skipped dead letters by itself, with the same \
         risk. {advice}"
    );
    context.warn_unless_in_job(&text);
}
