//! `whizbang policy set`: says how many items of an action one person may do alone, and which looks are recorded.

use clap::Args;
use clap::builder::PossibleValuesParser;
use serde_json::json;

use crate::changes::OneStep;
use crate::context::Context;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::settings::environment_name;
use crate::store::AuditedTx;
use crate::store::record::approvals::{self, Rule};

/// Matches every action or every environment.
const ANY: &str = "any";

#[derive(Args, Clone, Debug)]
#[command(
    mut_arg("break_glass", |arg| arg.hide(true)),
    after_long_help = "Every rule counts, and the strictest one decides. The environment comes from the profile of the person who makes \
                       the change; a rule for any environment does not depend on it. A rule for `look` asks for no second person, but for a \
                       record of who saw what is in the messages."
)]
pub struct Set {
    /// What is done, such as `replay`; `any`: every change of messages; `look`: seeing what is in them
    #[arg(value_name = "ACTION", value_parser = PossibleValuesParser::new(actions_with_rules()))]
    action: String,
    /// A change of more items than this needs a second person, a look at more is recorded; 0: every one
    #[arg(long, value_name = "N", required_unless_present = "never", value_parser = clap::value_parser!(i64).range(0..))]
    over: Option<i64>,
    /// Delete the rule
    #[arg(long, conflicts_with = "over")]
    never: bool,
    /// Only in this environment, as the profiles name it
    #[arg(long, value_name = "NAME", default_value = ANY)]
    environment: String,
    #[command(flatten)]
    change: ChangeFlags,
}

/// The actions that can have a rule.
fn actions_with_rules() -> impl Iterator<Item = &'static str> {
    let ruled = Action::ALL.iter().filter(|action| action.can_be_planned() || **action == Action::Look);
    ruled.map(|action| action.name()).chain([ANY])
}

impl Set {
    /// Sets or deletes the rule, and records that. Only the owner of our schema may do so.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let (action, environment) = (self.action, environment_name(&self.environment));
        let message = match self.over {
            Some(over) if action == Action::Look.name() => {
                format!("a look at more than {over} messages is recorded")
            }
            Some(over) => format!("more than {over} items need a second person"),
            None => "the rule is deleted".to_owned(),
        };
        let name = if environment == ANY { action.clone() } else { format!("{action} in {environment}") };
        let rule = json!({"action": action, "environment": environment, "over_items": self.over});
        let set = async |tx: &mut AuditedTx<'_>| match self.over {
            Some(over_items) => {
                let rule = Rule { action: action.clone(), environment: environment.clone(), over_items };
                approvals::set_rule(tx, &rule).await
            }
            None => approvals::drop_rule(tx, &action, &environment).await,
        };
        OneStep::new(context, Action::Policy, &self.change)?
            .items(vec![Outcome { after: rule.clone(), ..Outcome::new(name, ItemResult::Pending, message) }])
            .parameters(rule)
            .write(context, set)
            .await
            .map_err(explain_forbidden)
    }
}

/// Replaces the usual hint, because no grant would help.
fn explain_forbidden(error: Error) -> Error {
    if error.status() != ExitStatus::Forbidden {
        return error;
    }
    Error::new(
        ExitStatus::Forbidden,
        "the policy can only be changed by the owner of the schema whizbang_operator",
    )
    .hint("connect as the database role that ran `migrate run`")
    .because(error)
}
