//! `whizbang migrate run`: applies the pending migrations of our own schema.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::changes;
use crate::changes::report::{KIND, PREVIEW, report};
use crate::context::Context;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::error::{Error, ExitStatus, Result};
use crate::flags::reason::ChangeFlags;
use crate::store::record::migrate::{self, StandAlone, Status};
use crate::store::{Request, Settled};

#[derive(Args, Clone, Debug)]
#[command(mut_arg("break_glass", |arg| arg.hide(true)))]
pub struct Run {
    /// Also make a Whizbang schema (--schema, default public) in a database without a service; one that an earlier
    /// version made is brought up to date and keeps its data
    #[arg(long)]
    stand_alone: bool,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Run {
    pub async fn run(self, context: &mut Context<'_>) -> Result<ExitStatus> {
        let settings = &context.settings;
        let fallback =
            |text: &Option<crate::settings::Sourced<String>>| text.as_ref().map(|text| text.value.clone());
        let reason = self.change.action_reason(fallback(&settings.reason), fallback(&settings.ticket))?;
        let (status, stand_alone) = read_status(context, self.stand_alone).await?;
        context.adopt_server_clock();
        status.require_known()?;
        let planned = planned(&status, stand_alone.as_ref());
        let request = Request {
            operation_id: Uuid::now_v7(),
            action: Action::Migrate,
            actor: context.actor()?,
            reason: reason.reason,
            ticket: reason.ticket,
            selection: json!({"migrations": status.pending().map(|migration| migration.version).collect::<Vec<_>>()}),
            parameters: json!({"stand_alone": stand_alone.map(|wanted| wanted.schema)}),
            argv: context.argv.clone(),
            named: planned.iter().map(|item| item.named.clone()).collect(),
        };
        context.console.layout().shown(&KIND)?;
        if planned.is_empty() {
            let kind = if self.change.dry_run { &PREVIEW } else { &KIND };
            let settled = Settled { operation_id: request.operation_id, outcomes: planned };
            report(context, kind, Action::Migrate, &settled, &[], false)?;
            context.console.note("Schema whizbang_operator is up to date.");
            return Ok(ExitStatus::Ok);
        }
        let preconditions = check_preconditions(context, planned.len() as u64, self.change.expect).await;
        let ready = planned.iter().filter(|item| item.result == ItemResult::Pending).count();
        if self.change.dry_run {
            let settled = Settled { operation_id: request.operation_id, outcomes: planned };
            report(context, &PREVIEW, Action::Migrate, &settled, &[], false)?;
            let conclusion = match preconditions {
                Err(refusal) => {
                    format!(
                        "Dry run: nothing was changed. The real run would be refused: {}",
                        refusal.with_causes()
                    )
                }
                // The report already lists the objections.
                Ok(()) if ready == 0 => {
                    "Dry run: nothing was changed. The real run would change nothing.".to_owned()
                }
                Ok(()) if context.console.interactive() => "Dry run: nothing was changed.".to_owned(),
                Ok(()) => "Dry run: nothing was changed. The real run needs --yes.".to_owned(),
            };
            context.console.note(&conclusion);
            return Ok(ExitStatus::Ok);
        }
        preconditions?;
        let count = (ready, planned.len());
        changes::agree(context, Action::Migrate, "whizbang_operator", self.change.yes, count, |console| {
            planned.iter().for_each(|item| console.note(&format!("{}: {}", item.named, item.message)));
        })?;
        let settled = context.store.migrate(&request, self.stand_alone).await?;
        report(context, &KIND, Action::Migrate, &settled, &[], false)?;
        Ok(changes::status(settled.tally()))
    }
}

/// Fails if `pending` differs from `--expect` (6), or if the connection goes through a pooler (78).
async fn check_preconditions(context: &mut Context<'_>, pending: u64, expected: Option<u64>) -> Result<()> {
    if let Some(expected) = expected.filter(|&expected| expected != pending) {
        return Err(Error::conflict(format!(
            "{pending} migrations are pending, not the {expected} of --expect"
        )));
    }
    context.store.require_direct().await
}

fn planned(status: &Status, stand_alone: Option<&StandAlone>) -> Vec<Outcome> {
    let refused = stand_alone.is_some_and(StandAlone::is_refused);
    let pending = |migration| Outcome {
        named: migrate::item_name(migration),
        target: None,
        result: if refused { ItemResult::Skipped } else { ItemResult::Pending },
        code: None,
        message: "would be applied".to_owned(),
        warnings: Vec::new(),
        after: serde_json::Value::Null,
    };
    let schema = stand_alone.and_then(|wanted| wanted.outcome(false));
    schema.into_iter().chain(status.pending().map(pending)).collect()
}

/// Reads the migration status and, if requested, the plan for the stand-alone schema.
pub(super) async fn read_status(
    context: &mut Context<'_>,
    stand_alone: bool,
) -> Result<(Status, Option<StandAlone>)> {
    let schema = match stand_alone {
        true => context.store.scope().single()?.map(str::to_owned),
        false => None,
    };
    context
        .store
        .read_bare(async |tx| {
            let status = migrate::status(tx).await?;
            let wanted = match stand_alone {
                true => Some(migrate::stand_alone(tx, schema.as_deref(), &status).await?),
                false => None,
            };
            Ok((status, wanted))
        })
        .await
}
