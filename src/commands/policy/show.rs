//! `whizbang policy show`: which changes need the approval of a second person.

use clap::Args;

use crate::context::Context;
use crate::domain::printed::command;
use crate::error::{ExitStatus, Result};
use crate::store::record::approvals::{self, Rule};
use crate::view::{Column, Kind, Shape, Summary};

#[derive(Args, Clone, Debug)]
pub struct Show {}

impl Show {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let rules = context.store.read_bare(async |tx| approvals::rules(tx).await).await?;
        let status = context.emit(&KIND, &rules, &Summary::new())?;
        context.console.note(
            "Every rule counts. To complete a saga, or to settle a finding with money at risk, always takes a second person.",
        );
        context.console.note(
            "A rule for `look` needs no second person: the record keeps who saw what is in more messages than that.",
        );
        context.next_step("to see what waits for approval", &command!("operation list"));
        context.next_step("to change a rule", &command!("policy set replay --over 1000"));
        Ok(status)
    }
}

pub static KIND: Kind<Rule> = Kind {
    name: "policy",
    version: 1,
    doc: "One rule: changes that need the approval of a second person, or looks that are recorded",
    columns: &[
        Column::new("action", "what is done; any: every change of messages").shows(|rule| rule.action.as_str().into()),
        Column::new("environment", "the environment that the profile names; any: all of them").shows(|rule| rule.environment.as_str().into()),
        Column::new(
            "over_items",
            "a change of more items than this needs a second person; a look at more messages than this is recorded",
        )
        .right().shows(|rule| rule.over_items.into()),
    ],
    id: "action",
    shape: Shape::List,
    summary: &[],
};
