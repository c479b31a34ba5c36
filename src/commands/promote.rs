//! `whizbang promote`: moves work rows to the dead letters, which unblocks their streams without
//! losing the messages.

use clap::Args;
use uuid::Uuid;

use crate::base::text::contains_control;
use crate::changes::selection::SelectionArgs;
use crate::changes::verbs::dead_letters::NoteAuthor;
use crate::changes::verbs::guards::flags::RerunGuard;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::promote::{PromoteOptions, PromoteVerb, PromotedFate};
use crate::commands::message::report::MessageReportArgs;
use crate::domain::conclusion::Conclusion;
use crate::domain::damage::{REPAIR_PAGE, REPLAY_DAMAGED};
use crate::domain::failure_reason::FailureReason;
use crate::error::{Error, Result};
use crate::flags::at_least::at_least;
use crate::flags::filters::WorkFilterArgs;
use crate::flags::named_value::NamedValueParser;
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::invocation::suggest::command;
use crate::output::format::NextStep;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::dead_letters::damage;

#[derive(Args, Clone, Debug)]
#[command(mut_arg("min_attempts", |arg| arg.help(
    "Minimum number of attempts (failures for projections); 0 also selects the messages that \
     haven't been attempted yet"
)))]
pub struct PromoteArgs {
    /// Failure reason to record [default: the message's own reason]
    #[arg(
        long,
        value_name = "REASON",
        value_parser = NamedValueParser::<FailureReason>::new(FailureReason::names()),
        hide_possible_values = true
    )]
    failure_reason: Option<FailureReason>,
    /// Generation to record [default: that of the newest dead letter, or else the library's
    /// version, or else `unknown`]
    #[arg(long, value_name = "TEXT")]
    generation: Option<String>,
    /// The service's maximum number of attempts; with --let-service-recover, a message that has
    /// reached it is recorded as max-attempts-exceeded [default: the profile's `max_attempts`, or 10]
    #[arg(long, value_name = "N", value_parser = at_least(1_i32))]
    max_attempts: Option<i32>,
    /// Give up on the messages so they are never retried, instead of holding them for a decision
    #[arg(long, conflicts_with = "let_service_recover")]
    give_up: bool,
    /// Let the service requeue the messages automatically, at the end of their streams
    #[arg(long)]
    let_service_recover: bool,
    /// Also move later messages in their streams, except those that others have postponed
    #[arg(long)]
    with_followers: bool,
    /// Print a bug report for the messages afterwards
    #[arg(long, conflicts_with_all = ["plan_only", "dry_run"])]
    report: bool,
    #[command(flatten)]
    selection: SelectionArgs<WorkFilterArgs>,
    #[command(flatten)]
    guards: work_rows::WorkRowGuardArgs,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    change: ChangeArgs,
}

impl PromoteArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let options = self.to_options()?;

        // A preview for people has its own warning.
        let has_preview = !self.change.yes && context.console.layout().shows_screen();
        if self.failure_reason.is_some() && self.selection.ids.is_empty() && !has_preview {
            context.console.warn(
                "`--failure-reason` overwrites the reason of the selected messages; to select by \
                 reason, use `--failed-with`",
            );
        }

        let author = NoteAuthor::with_reason(context)?;
        let guards = self.guards.with_table(self.selection.table());
        let verb = PromoteVerb::new(author, options, guards.with_rerun(self.rerun));

        if self.report && !context.console.layout().is_human_readable() {
            return Err(
                Error::usage("`--report` has no machine-readable output").hint(format!(
                    "in scripts, use {}",
                    command!("message show ID --payload -o json")
                )),
            );
        }

        let conclusion = if self.with_followers {
            self.selection
                .run_with_followers(context, &verb, &self.change)
                .await?
        } else {
            self.selection.run(context, &verb, &self.change).await?
        };

        if verb.may_hold_damaged_messages()
            && context.console.layout().is_human_readable()
            && let Some(operation) = conclusion.operation_id
        {
            // The change has been made, so it must not fail for lack of this advice.
            let _ = suggest_repair(context, operation).await;
        }

        if self.report
            && let Some(operation) = conclusion.operation_id
        {
            let report = MessageReportArgs::for_operation(operation, &self.change)
                .run(context)
                .await;
            report.map_err(|error| {
                let message = format!(
                    "the messages were moved, but the report could not be created: {error}"
                );
                error.with_message(message)
            })?;
        }

        Ok(conclusion)
    }

    fn to_options(&self) -> Result<PromoteOptions> {
        let generation = self.generation.as_deref().map(str::trim);
        AuditText::Generation.check_length(generation.unwrap_or_default())?;
        if generation.is_some_and(|text| text.is_empty() || contains_control(text)) {
            let hint = format!(
                "use the value that the service records; {} lists the generations in use",
                command!("dlq histogram --by generation")
            );
            return Err(
                Error::usage("the generation is empty or contains control characters").hint(hint),
            );
        }

        let fate = if self.give_up {
            PromotedFate::GiveUp
        } else if self.let_service_recover {
            PromotedFate::Service
        } else {
            PromotedFate::Hold
        };
        Ok(PromoteOptions {
            failure_reason: self.failure_reason,
            generation: generation.map(str::to_owned),
            max_attempts: self.max_attempts,
            fate,
            with_followers: self.with_followers,
        })
    }
}

/// Names the next step if the operation has promoted damaged messages.
async fn suggest_repair(context: &mut Context<'_>, operation: Uuid) -> Result<()> {
    let read = async |tx: &mut ReadTx<'_>| damage::has_changed_damaged_rows(tx, operation).await;
    if context.store.read(read).await? {
        let purpose = "finish the repair now, even if the broker is still down";
        let console = &mut *context.console;
        console.suggest_first(NextStep::new(&command!("{REPLAY_DAMAGED}"), purpose));
        console.note(&format!(
            "If the replay asks about order, answer \"all\", unless it lists messages from before the \
             outage. The manual's page {REPAIR_PAGE} has all the steps."
        ));
    }
    Ok(())
}
