//! `whizbang policy show`: lists the rules for approvals and payload view logging.

mod screen;

use clap::Args;

use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::output::format::{ReportKind, ReportShape, Summary, fields};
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
        let facts = context.load_session_facts().await?;
        let marked_services = facts.marked_services.clone().unwrap_or_default();
        let status = context.show_or_emit(&KIND, &rules, &Summary::new(), |_| {
            screen::draw(&rules, &marked_services)
        })?;

        context.suggest(&command!("operation list"), "see what is waiting");
        context.suggest(&command!("policy set replay --over 1000"), "change a rule");
        Ok(status)
    }
}

pub static KIND: ReportKind<ApprovalRule> = ReportKind {
    name: "policy",
    version: 1,
    doc: "One rule that requires approval for changes or logs payload views",
    columns: &fields!(|rule| {
        /// the action; any means all message changes and refunds, replay also the other ways to let
        /// dead letters run, compensate every refund, and reconcile the repairs of `reconcile
        /// --apply`
        action: rule.action.as_str(),
        /// the profile's environment; any means all environments
        environment: rule.environment.as_str(),
        /// changes to more items than this need approval; views of more messages than this are
        /// logged
        over_items,
    }),
    id: "action",
    shape: ReportShape::List,
    summary: &[],
};
