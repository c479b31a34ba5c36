//! `whizbang operation approve` and `reject`: record an approver's decision on an operation.

use std::time::Duration;

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::show::{fetch_open_operation, fetch_operation};
use super::{remaining, screen};
use crate::base::ids::parse_uuid;
use crate::base::instant::Instant;
use crate::base::text::counted;
use crate::base::time_input::parse_time;
use crate::changes::engine::bulk::{self, PlanOptions};
use crate::changes::report::preview_screen::{PreviewScreen, draw_warnings};
use crate::changes::{self, OneStepChange, PromptPolicy, report};
use crate::domain::change::ChangeAction;
use crate::domain::conclusion::Conclusion;
use crate::domain::operation::ApprovalDecision;
use crate::domain::saga::repair::{SagaPosition, SagaRepair};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Mark, NextStep, Screen};
use crate::sagas::activity;
use crate::sagas::commands::saga::manual_repair::find_planned_saga;
use crate::sagas::commands::saga::sources::SagaWithDefinition;
use crate::sagas::repair::{RepairOptions, hold};
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::{Attribution, OperationProgress, count_reserved};

// Arguments of `operation approve` and `reject`.
#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct OperationDecideArgs {
    /// Operation id
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    change: ChangeArgs,
}

impl OperationDecideArgs {
    /// Shows the plan, and records a decision on exactly that plan. The database role that created
    /// the plan may not decide on it.
    pub async fn run(
        self,
        context: &mut Context<'_>,
        decision: ApprovalDecision,
    ) -> Result<Conclusion> {
        // Validate the reason and `--columns` before connecting.
        changes::reason_before_preview(context, &self.change)?;
        context.console.layout().select_columns(&report::RESULTS)?;
        let operation = fetch_open_operation(context, self.id).await?;
        let mut change = OneStepChange::for_operation(context, self.id, &operation, &self.change)?;

        if operation.is_in_effect {
            let resume = command!("operation resume {}", self.id);
            return Err(Error::conflict("the repair may already have taken effect")
                .hint(format!("ask the participants with {resume}")));
        }

        // An approved plan can still be rejected, which withdraws the approval.
        let can_decide = operation.awaits
            || (decision == ApprovalDecision::Rejected && operation.decision.is_some());
        let digest = match &operation.plan_digest {
            Some(digest) if can_decide => digest,
            _ => {
                let show = command!("operation show {}", self.id);
                return Err(Error::conflict("the operation is not waiting for approval")
                    .hint(format!("check its status with {show}")));
            }
        };

        let prompt = match decision {
            ApprovalDecision::Approved => PromptPolicy::Always,
            ApprovalDecision::Rejected => PromptPolicy::Never,
        };
        let will_prompt = prompt == PromptPolicy::Always
            && context.console.is_interactive()
            && !self.change.yes
            && !self.change.dry_run;

        // Previewing the items takes time, so it is done only for someone who has yet to decide, or
        // who would otherwise approve without seeing any risk, as in a plan that a script has made.
        let options: PlanOptions = recorded::parse_options(&operation.parameters)?;
        let lacks_risks = decision == ApprovalDecision::Approved && options.warnings.is_empty();
        let preview = if will_prompt || self.change.dry_run || lacks_risks {
            let items = remaining::draw(context, self.id, &operation, PreviewScreen::dry_run).await;
            items.map(|items| items.screen)
        } else {
            remaining::draw_repair(&operation, context.console.layout())
        };
        let mut plan = draw_plan(context, self.id, &operation, &options, preview);
        let mut saga = None;
        if let Some(repair) = remaining::repair_to_make(&operation) {
            let found = find_planned_saga(context, &repair).await;
            let warnings = warn_if_outdated(context, &repair, found.as_ref()).await;
            plan.gap().append(draw_warnings(warnings));
            saga = found.map(|found| found.saga);
        }

        if will_prompt {
            change = change.screen(plan);
        } else {
            context.console.show_before_prompt(&plan);
        }

        change
            .prompt(prompt)
            .run(context, async |context, spec| {
                // A rejection holds until the saga moves on from where it is now.
                let mut by = bulk::attribution(spec);
                if let Some(saga) = &saga {
                    by = by.with_field("saga", json!(SagaPosition::of(saga)));
                }
                record_decision(context, spec, &by, digest, decision).await
            })
            .await
    }
}

/// Draws the plan. Without a preview, which has the current warnings, the planner's are added.
fn draw_plan(
    context: &Context<'_>,
    id: Uuid,
    operation: &OperationProgress,
    options: &PlanOptions,
    preview: Option<Screen>,
) -> Screen {
    let has_preview = preview.is_some();

    let mut plan = screen::draw_plan(id, operation, preview, context.console.layout());
    if !has_preview {
        let warnings = options.warnings.iter();
        let warnings = warnings.map(|warning| format!("when planned: {warning}"));
        plan.gap().append(draw_warnings(warnings));
    }
    plan
}

/// Warns if the facts in the plan of a repair are not, or may not be, the current ones.
async fn warn_if_outdated(
    context: &mut Context<'_>,
    repair: &RepairOptions,
    found: Option<&SagaWithDefinition>,
) -> Vec<String> {
    let Some(SagaWithDefinition { definition, saga }) = found else {
        let warning = "The saga could not be read, so these facts may be out of date.";
        return vec![warning.to_owned()];
    };

    let mut warnings = Vec::new();
    let mut change = repair.describe_saga_change(saga);
    if repair.repair == SagaRepair::Compensate.name() {
        let planned = repair.facts.clone().unwrap_or_default();
        match activity::fetch_one(context, definition, saga).await {
            Ok(activity) if activity.doubt.is_none() => {
                warnings = activity.warn_before_repair(definition, context.now());
                warnings.retain(|warning| !planned.warnings.contains(warning));
                if let Some(of_messages) = planned.describe_message_change(&activity) {
                    change.get_or_insert(of_messages.to_owned());
                }
            }
            _ => warnings.push("The saga's messages could not be checked again.".to_owned()),
        }
    }

    warnings.extend(
        change.map(|change| {
            format!("This plan can't be applied, because {change} since it was made.")
        }),
    );
    warnings
}

/// Names what a rejected operation leaves on hold, which an approver has no privilege to release.
/// Returns whether there is anything.
async fn warn_about_holds(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    reserved_count: u64,
) -> Result<bool> {
    if spec.action.is_repair() {
        return hold::warn_about_holds(context, spec.operation_id).await;
    }

    if reserved_count > 0 {
        context.console.warn(&format!(
            "up to {} on hold. An operator can find them with {}, and replay or unhold them",
            counted(
                reserved_count,
                "reserved dead letter stays",
                "reserved dead letters stay"
            ),
            command!("dlq list --status on-hold")
        ));
    }
    Ok(reserved_count > 0)
}

/// Says how long an approved plan can be applied. One that postpones messages to a given time can't
/// be applied after it.
fn describe_deadline(spec: &OperationSpec, now: Instant) -> String {
    const VALIDITY: Duration = Duration::from_hours(24);

    let time = spec.parameters["until"].as_str();
    let time = time.or(spec.parameters["at"].as_str());
    match time.and_then(|time| parse_time(time, now).ok()) {
        Some(time) if time < now.saturating_add(VALIDITY) => {
            format!("until {}", time.time_of_day(now))
        }
        _ => "within 24 hours".to_owned(),
    }
}

async fn record_decision(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    by: &Attribution,
    digest: &str,
    decision: ApprovalDecision,
) -> Result<Conclusion> {
    let id = spec.operation_id;

    // A rejection removes the members, and with them the record of what is reserved.
    let reserved_count = match decision {
        ApprovalDecision::Approved => 0,
        ApprovalDecision::Rejected => {
            context
                .store
                .read_without_service(async |tx| count_reserved(tx, id).await)
                .await?
        }
    };
    context.store.decide(spec, by, digest, decision).await?;

    let operation = fetch_operation(context, id).await?;
    let is_requested = operation.is_requested();
    let holds_messages = decision == ApprovalDecision::Rejected
        && warn_about_holds(context, spec, reserved_count).await?;

    let may_apply = context
        .store
        .read_without_service(async |tx| Ok(tx.capabilities().may_record_operations))
        .await?;
    let deadline = describe_deadline(spec, context.now());
    let sentence = match (decision, operation.tally().done) {
        (ApprovalDecision::Approved, _) if is_requested => format!(
            "Approved. Its requester (role {}) can apply it {deadline}.",
            operation.database_role
        ),
        (ApprovalDecision::Approved, _) if spec.action == ChangeAction::Reconcile => format!(
            "Approved. The next `reconcile --apply` of role {} applies it, if that runs {deadline}.",
            operation.database_role
        ),
        (ApprovalDecision::Approved, _) if !may_apply => format!(
            "Approved. {} or another operator can apply it {deadline} with `operation apply`.",
            operation.actor
        ),
        (ApprovalDecision::Approved, _) => format!("Approved. It can be applied {deadline}."),
        (ApprovalDecision::Rejected, 0) if holds_messages => {
            "Rejected. The operation has ended before its effect.".to_owned()
        }
        (ApprovalDecision::Rejected, 0) => {
            "Rejected. The operation has ended, and nothing was changed.".to_owned()
        }
        (ApprovalDecision::Rejected, done) => format!(
            "Rejected. The operation has ended, but {} already changed.",
            counted(done, "item was", "items were")
        ),
    };

    if context.console.layout().shows_screen() {
        let mut screen = Screen::default();
        screen.entries([Entry::marked(Mark::Done, sentence)]);
        context.console.show(&screen)?;
    } else {
        report::report_recorded(context, id, &spec.action.into(), operation.tally()).await?;
        context.console.note(&sentence);
    }

    if decision == ApprovalDecision::Approved && !is_requested && may_apply {
        let apply = NextStep::new(&command!("operation apply {id}"), "apply it");
        context.console.suggest_in_any_format(apply);
    }
    Ok(ExitStatus::Ok.into())
}
