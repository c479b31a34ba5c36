//! `whizbang policy set`: sets the thresholds for approvals and for logging payload views.

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use serde_json::json;

use crate::base::text::counted;
use crate::changes::OneStepChange;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::domain::recorded::StoredName;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::input::audit_text::AuditText;
use crate::session::context::Context;
use crate::settings::environment_name;
use crate::store::AuditedTx;
use crate::store::operator::approvals::{self, ApprovalRule, RuleAction};

/// Matches every environment.
const ANY: &str = "any";

#[derive(Args, Clone, Debug)]
#[command(
    mut_arg("break_glass", |arg| arg.hide(true)),
    after_long_help = "All matching rules apply, and the strictest wins. The environment comes \
                       from the profile of the person making the change, and a service that is \
                       marked as production is also in that one. A rule for `replay` also covers \
                       redelivery, and the other commands that let dead letters run, except \
                       `undo`. A rule for `look` doesn't \
                       require approval. Instead, it records in the audit log who viewed message \
                       payloads."
)]
pub struct PolicySetArgs {
    /// Action, such as `replay`; use `any` for all message changes and refunds, `compensate` for
    /// refunds, or `look` for payload views
    #[arg(value_name = "ACTION", value_parser = action_parser())]
    action: RuleAction,
    /// Require approval for changes to more than N items, or log views of more than N messages; 0
    /// means always
    #[arg(
        long,
        value_name = "N",
        required_unless_present = "never",
        value_parser = clap::value_parser!(i64).range(0..)
    )]
    over: Option<i64>,
    /// Delete the rule
    #[arg(long, conflicts_with = "over")]
    never: bool,
    /// Apply the rule only in this environment, as named in profiles
    #[arg(long, value_name = "NAME", default_value = ANY)]
    environment: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Accepts the actions that can have a rule.
fn action_parser() -> impl TypedValueParser<Value = RuleAction> {
    let names = ChangeAction::ALL
        .iter()
        .filter(|action| {
            action.can_be_planned()
                || matches!(action, ChangeAction::Look | ChangeAction::Reconcile)
        })
        .map(|action| action.name())
        .chain([RuleAction::Any.stored_name()]);
    PossibleValuesParser::new(names)
        .try_map(|name| RuleAction::from_stored_name(&name).ok_or("unknown action"))
}

impl PolicySetArgs {
    /// Sets or deletes the rule, and records that. Only the owner of the `whizbang_operator` schema
    /// may do so.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        AuditText::Environment.check_length(&self.environment)?;

        let action = self.action.stored_name();
        let is_repair = matches!(self.action, RuleAction::Only(action) if action.is_repair());
        if is_repair && self.over.is_some_and(|over| over > 0) {
            context.console.warn(
                "each repair is a change of one item, so only `--over 0` makes it need approval",
            );
        }

        let environment = environment_name(&self.environment);
        if self.action == RuleAction::Any && self.over == Some(0) {
            context.console.warn(
                "a freeze also stops your jobs, so a circuit breaker won't pause messages that \
                 keep failing",
            );
        }

        let message = match self.over {
            Some(over) if self.action == ChangeAction::Look.into() => {
                format!(
                    "views of more than {} are logged",
                    counted(over, "message", "messages")
                )
            }
            Some(0) => "every such change needs approval".to_owned(),
            Some(over) => format!(
                "changes to more than {} need approval",
                counted(over, "item", "items")
            ),
            None => "the rule no longer applies".to_owned(),
        };
        let name = if environment == ANY {
            action.to_owned()
        } else {
            format!("{action} in {environment}")
        };

        let rule = json!({"action": action, "environment": environment, "over_items": self.over});
        let item = ItemOutcome {
            after: rule.clone(),
            ..ItemOutcome::new(name, ItemResult::Pending, message)
        };
        let write_rule = async |tx: &mut AuditedTx<'_>| match self.over {
            Some(over_items) => {
                let rule = ApprovalRule {
                    action: self.action.into(),
                    environment: environment.clone(),
                    over_items,
                };
                approvals::set_rule(tx, &rule).await
            }
            None => approvals::drop_rule(tx, self.action, &environment).await,
        };

        OneStepChange::new(context, ChangeAction::Policy, &self.change)?
            .items(vec![item])
            .parameters(rule)
            .write(context, write_rule)
            .await
            .map_err(super::explain_forbidden)
    }
}
