//! `whizbang operation approve` and `reject`: a second person's decision on an operation.

use clap::Args;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::show::{about, expect, find, find_open};
use crate::changes::{self, bulk, report};
use crate::context::Context;
use crate::domain::change::Action;
use crate::domain::printed::command;
use crate::domain::tools::ids::parse_uuid;
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::store::record::approvals::Decision;

// Arguments of `operation approve` and `reject`.
#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct Decide {
    /// The operation
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Decide {
    /// Shows the plan, and records a decision on exactly that plan. The database role that planned it is refused (9).
    pub async fn run(self, context: &mut Context<'_>, decision: Decision) -> Result<ExitStatus> {
        let why = changes::reason(context, &self.change)?;
        context.console.layout().shown(&report::RESULTS)?;
        let operation = find_open(context, self.id).await?;
        expect(&operation, self.change.expect)?;
        let (id, name, tally) = (self.id, operation.action.as_str(), operation.tally());
        // An approved plan can still be rejected, which withdraws the approval.
        let open = operation.awaits || decision == Decision::Rejected && operation.decision.is_some();
        let Some(digest) = operation.plan_digest.as_deref().filter(|_| open) else {
            return Err(Error::conflict("the operation waits for no approval")
                .hint(format!("look at it with {}", command!("operation show {id}"))));
        };
        let since = operation.started_at.ago(context.now());
        context.console.note(&format!(
            "{name} of {} items, planned {since} by {} (role {}): {}",
            operation.matched, operation.actor, operation.database_role, operation.reason
        ));
        context.console.note(&format!("selected: {}", operation.selection));
        let options = options(&operation.parameters);
        if !options.is_empty() {
            context.console.note(&format!("options: {}", Value::Object(options)));
        }
        context.console.note(&format!("its items: {}", command!("audit show {id}")));
        if self.change.dry_run {
            report::report_recorded(context, id, name, tally).await?;
            context.console.note("Dry run: nothing was decided");
            return Ok(ExitStatus::Ok);
        }
        let action = operation.action().unwrap_or(Action::Replay);
        if decision == Decision::Approved {
            let left = usize::try_from(tally.pending).unwrap_or(usize::MAX);
            let all = usize::try_from(tally.matched()).unwrap_or(usize::MAX);
            changes::agree(context, action, &operation.service, self.change.yes, (left, all), |_| {})?;
        }
        let request = about(context, (id, action, &operation), why)?;
        context.store.decide(&request, &bulk::by(&request), digest, decision).await?;
        let now = find(context, id).await?;
        report::report_recorded(context, id, name, now.tally()).await?;
        context.console.note(&match decision {
            Decision::Approved => {
                format!(
                    "approved: it can be done once, within a day, with {}",
                    command!("operation apply {id}")
                )
            }
            Decision::Rejected => match now.tally().done {
                0 => "rejected: the operation has ended, and nothing was changed".to_owned(),
                done => format!("rejected: the operation has ended; {done} items were changed before"),
            },
        });
        Ok(ExitStatus::Ok)
    }
}

/// The recorded options, without the pace and without empty values.
fn options(parameters: &Value) -> Map<String, Value> {
    let says_nothing = |value: &Value| [json!(null), json!(false), json!([]), json!({})].contains(value);
    let given = parameters.as_object().into_iter().flatten();
    given
        .filter(|(name, value)| *name != "pace" && !says_nothing(value))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}
