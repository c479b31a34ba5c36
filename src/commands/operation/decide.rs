//! `whizbang operation approve` and `reject`: record an approver's decision on an operation.

use clap::Args;
use uuid::Uuid;

use super::screen;
use super::show::{fetch_open_operation, fetch_operation, repeat_warnings};
use crate::base::ids::parse_uuid;
use crate::base::text::counted;
use crate::changes::engine::bulk;
use crate::changes::{self, OneStepChange, PromptPolicy, report};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeArgs;
use crate::flags::recorded;
use crate::invocation::suggest::command;
use crate::output::format::{Entry, Mark, NextStep, Screen};
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::approvals::ApprovalDecision;
use crate::store::operator::bulk::OperationProgress;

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
        changes::resolve_reason(context, &self.change)?;
        context.console.layout().select_columns(&report::RESULTS)?;
        let operation = fetch_open_operation(context, self.id).await?;
        let change = OneStepChange::for_operation(context, self.id, &operation, &self.change)?;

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

        print_plan(context, self.id, &operation)?;

        let prompt = match decision {
            ApprovalDecision::Approved => PromptPolicy::Always,
            ApprovalDecision::Rejected => PromptPolicy::Never,
        };
        change
            .prompt(prompt)
            .run(context, async |context, spec| {
                record_decision(context, spec, digest, decision).await
            })
            .await
    }
}

fn print_plan(context: &mut Context<'_>, id: Uuid, operation: &OperationProgress) -> Result<()> {
    let plan = screen::draw_plan(id, operation, context.console.layout());
    context.console.show_before_prompt(&plan);

    repeat_warnings(context, &recorded::parse_options(&operation.parameters)?);
    Ok(())
}

async fn record_decision(
    context: &mut Context<'_>,
    spec: &OperationSpec,
    digest: &str,
    decision: ApprovalDecision,
) -> Result<Conclusion> {
    let id = spec.operation_id;
    context
        .store
        .decide(spec, &bulk::attribution(spec), digest, decision)
        .await?;

    let operation = fetch_operation(context, id).await?;
    let is_requested = operation.selection.get("runner").is_some();
    let sentence = match (decision, operation.tally().done) {
        (ApprovalDecision::Approved, _) if is_requested => format!(
            "Approved. Its requester (role {}) can apply it within 24 hours.",
            operation.database_role
        ),
        (ApprovalDecision::Approved, _) => {
            "Approved. It can be applied within 24 hours.".to_owned()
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
        report::report_recorded(context, id, spec.action.name(), operation.tally()).await?;
        context.console.note(&sentence);
    }

    if decision == ApprovalDecision::Approved && !is_requested {
        let apply = NextStep::new(&command!("operation apply {id}"), "apply it");
        context.console.suggest_in_any_format(apply);
    }
    Ok(ExitStatus::Ok.into())
}
