//! `whizbang policy show`: lists the rules for approvals and payload view logging.

mod replay_gap;
mod screen;

use clap::Args;

use self::replay_gap::ReplayGap;
use crate::domain::change::ChangeAction;
use crate::error::{ExitStatus, Result};
use crate::invocation::shell::quote_argument;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::output::format::{Column, ReportKind, ReportShape, Summary};
use crate::session::context::Context;
use crate::store::operator::approvals::{self, ApprovalRule};

/// Matches every environment.
const ANY: &str = "any";

#[derive(Args, Clone, Debug)]
pub struct PolicyShowArgs {}

impl PolicyShowArgs {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let rules = context
            .store
            .read_without_service(async |tx| approvals::list_rules(tx).await)
            .await?;
        let gap = ReplayGap::find(&rules);
        let job_gap = find_job_gap(&rules);
        let status = context.show_or_emit(&KIND, &rules, &Summary::new(), |_| {
            screen::draw(&rules, gap.as_ref(), job_gap)
        })?;

        context.suggest(&command!("operation list"), "see what is waiting");
        if let Some(rule) = job_gap {
            let command = rule_command(ChangeAction::Reconcile, rule);
            context.suggest(&command, "require approval for the job too");
        }
        match gap.as_ref().and_then(ReplayGap::closing_command) {
            Some(command) => context.suggest(&command, "use the same rule as for replay"),
            None => context.suggest(&command!("policy set replay --over 1000"), "change a rule"),
        }
        Ok(status)
    }
}

/// Finds a rule for `saga compensate` that has no counterpart for the compensations of a job.
fn find_job_gap(rules: &[ApprovalRule]) -> Option<&ApprovalRule> {
    let always = |action: ChangeAction| {
        let rules = rules.iter();
        rules.filter(move |rule| rule.action.is(action) && rule.over_items == 0)
    };
    always(ChangeAction::Compensate).find(|manual| {
        !always(ChangeAction::Reconcile)
            .any(|job| job.environment == ANY || job.environment == manual.environment)
    })
}

/// The command that gives `action` the same limit and environment as `model`.
fn rule_command(action: ChangeAction, model: &ApprovalRule) -> SuggestedCommand {
    let action = action.name();
    let limit = model.over_items;
    match model.environment.as_str() {
        ANY => command!("policy set {action} --over {limit}"),
        environment => command!(
            "policy set {action} --over {limit} --environment {}",
            quote_argument(environment)
        ),
    }
}

pub static KIND: ReportKind<ApprovalRule> = ReportKind {
    name: "policy",
    version: 1,
    doc: "One rule that requires approval for changes or logs payload views",
    columns: &[
        Column::new(
            "action",
            "the action; any means all message changes, compensate means `saga compensate`, and \
             reconcile means the repairs of `reconcile --apply`",
        )
        .with_cell(|rule| rule.action.as_str().into()),
        Column::new(
            "environment",
            "the profile's environment; any means all environments",
        )
        .with_cell(|rule| rule.environment.as_str().into()),
        Column::new(
            "over_items",
            "changes to more items than this need approval; views of more messages than this are \
             logged",
        )
        .align_right()
        .with_cell(|rule| rule.over_items.into()),
    ],
    id: "action",
    shape: ReportShape::List,
    summary: &[],
};
