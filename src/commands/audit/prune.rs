//! `whizbang audit prune`: deletes the saved rows of old operations.
//!
//! The audit log still says who did what to which message and why. It also proves that it was
//! intact when it was pruned.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use crate::base::text::counted;
use crate::base::time_input::parse_duration;
use crate::changes::OneStepChange;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeArgs;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::settings::MIN_RETENTION;
use crate::store::operator::retention::{self, OperationPart, PartKey, PrunedPart};
use crate::store::{AuditedTx, CommitMode, OperationResult, OperationSpec, ReadTx};

/// Limits per transaction, which keep both the transaction and its audit record short.
const MAX_IMAGES: i64 = 10_000;
const MAX_PARTS: usize = 100;

#[derive(Args, Clone, Debug)]
#[command(
    mut_arg("break_glass", |arg| arg.hide(true)),
    after_long_help = "The audit log saves each changed row as it was before and after the change. \
                       This command deletes old saved rows to limit the size of the log. A pruned \
                       change can no longer be undone, but the log still shows who changed what, \
                       when and why.\n\nSaved rows that may still be needed are kept: rows of \
                       waiting or dead-lettered messages, rows of a purge that is still within its \
                       --keep period, and rows used by an unfinished undo or restore."
)]
pub struct AuditPruneArgs {
    /// Delete saved rows for finished changes older than this [default: `items` under [retention]
    /// in the configuration file]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    older_than: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

struct PrunePlan {
    service: String,
    /// The parts to prune in chronological order, each with its number of deletable images.
    parts: Vec<(OperationPart, i64)>,
    /// The number of images that must be kept, by reason.
    kept: BTreeMap<String, i64>,
}

impl AuditPruneArgs {
    /// Prunes the service's operations in batches. Each batch is one transaction and is recorded as
    /// its own operation.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let step = OneStepChange::new(context, ChangeAction::Prune, &self.change)?;
        let older_than = self.retention_period(context)?;

        let plan = context
            .store
            .read(async |tx| read_plan(tx, older_than).await)
            .await?;

        for (reason, images) in &plan.kept {
            let items = counted(*images, "item", "items");
            context
                .console
                .note(&format!("keeping the saved rows of {items}: {reason}"));
        }

        let age = json!({"older_than_seconds": older_than.as_secs()});
        step.service(&plan.service)
            .items(planned_outcomes(&plan.parts))
            .selection(age.clone())
            .parameters(age)
            .run(context, async |context, request| {
                prune(context, request, &plan, older_than).await
            })
            .await
    }

    fn retention_period(&self, context: &Context<'_>) -> Result<Duration> {
        let period = match self.older_than {
            Some(period) => period,
            None => configured_retention(context)?,
        };
        if period < MIN_RETENTION {
            return Err(Error::usage("saved rows must be kept for at least one day"));
        }
        Ok(period)
    }
}

fn configured_retention(context: &Context<'_>) -> Result<Duration> {
    let setting = context
        .settings
        .retention_items
        .require("how long saved rows are kept")?;
    let Some(setting) = setting.as_ref() else {
        return Err(Error::usage("no retention period is set").hint(
            "pass `--older-than 180d`, or set items = \"180d\" under [retention] in the \
             configuration file",
        ));
    };
    Ok(setting.value)
}

async fn prune(
    context: &mut Context<'_>,
    request: &OperationSpec,
    plan: &PrunePlan,
    older_than: Duration,
) -> Result<Conclusion> {
    let mut done: Vec<PrunedPart> = Vec::new();
    let mut operations = Vec::new();
    for batch in batches(&plan.parts) {
        let named = batch
            .iter()
            .map(|(operation, _)| operation.to_string())
            .collect();
        let request = OperationSpec {
            operation_id: Uuid::now_v7(),
            named,
            ..request.clone()
        };

        let work = async |tx: &mut AuditedTx<'_>| {
            let pruned = retention::prune(tx, older_than, &batch).await?;
            let outcomes = pruned_outcomes(&pruned);
            done.extend(pruned);
            Ok(outcomes)
        };

        let settled = context
            .store
            .mutate(&request, CommitMode::Apply, work)
            .await
            .map_err(|error| {
                if operations.is_empty() {
                    return error;
                }
                error.hint(
                    "some saved rows were already deleted; run the command again to delete the \
                     rest",
                )
            })?;

        operations.push(settled.operation_id);
    }

    let settled = OperationResult {
        operation_id: operations.last().copied().unwrap_or(request.operation_id),
        outcomes: pruned_outcomes(&done),
    };
    let conclusion = OneStepChange::report(context, ChangeAction::Prune, &settled)?;

    if operations.is_empty() {
        return Ok(context.status_of_list(0).into());
    }
    if operations.len() > 1 {
        let ids: Vec<String> = operations.iter().map(Uuid::to_string).collect();
        context.console.note(&format!(
            "pruned in {} operations: {}",
            ids.len(),
            ids.join(" ")
        ));
    }
    Ok(conclusion)
}

async fn read_plan(tx: &mut ReadTx<'_>, older_than: Duration) -> Result<PrunePlan> {
    let mut plan = PrunePlan {
        service: tx.capabilities().service.clone(),
        parts: Vec::new(),
        kept: BTreeMap::new(),
    };

    let mut candidates = Vec::new();
    for part in retention::parts(tx, older_than).await? {
        match part.stays.as_deref() {
            Some(code) => *plan.kept.entry(reason_to_keep(code)).or_default() += part.images,
            None => candidates.push(part),
        }
    }

    for batch in candidates.chunks(MAX_PARTS) {
        let keys: Vec<PartKey> = batch.iter().map(OperationPart::key).collect();
        let needed = retention::needed(tx, &keys).await?;
        for part in batch {
            let kept = needed
                .get(&part.key())
                .map_or(0, |items| items.len() as i64);
            if kept > 0 {
                let reason = "their messages are waiting or dead-lettered".to_owned();
                *plan.kept.entry(reason).or_default() += kept;
            }
            if part.images > kept {
                plan.parts.push((part.clone(), part.images - kept));
            }
        }
    }

    Ok(plan)
}

fn reason_to_keep(code: &str) -> String {
    match code {
        "kept" => "`dlq restore` may need them".to_owned(),
        "in-use" => "an unfinished undo or restore uses them".to_owned(),
        _ => format!(
            "they don't match the audit log; run {} for details",
            command!("audit verify")
        ),
    }
}

/// Groups the parts into one batch per transaction.
fn batches(parts: &[(OperationPart, i64)]) -> Vec<Vec<PartKey>> {
    let mut batches: Vec<Vec<PartKey>> = Vec::new();
    let mut room = 0;
    for (part, images) in parts {
        match batches.last_mut() {
            Some(batch) if batch.len() < MAX_PARTS && *images <= room => batch.push(part.key()),
            _ => {
                batches.push(vec![part.key()]);
                room = MAX_IMAGES;
            }
        }
        room -= images;
    }

    batches
}

/// Summarizes the plan as one outcome per operation.
fn planned_outcomes(parts: &[(OperationPart, i64)]) -> Vec<ItemOutcome> {
    parts
        .chunk_by(|(a, _), (b, _)| a.operation_id == b.operation_id)
        .map(|parts| {
            let (first, _) = &parts[0];
            let images: i64 = parts.iter().map(|(_, images)| images).sum();
            let items = counted(images, "item", "items");
            let message = format!("would delete the saved rows of {items}");
            ItemOutcome::new(first.operation_id, ItemResult::Pending, message)
        })
        .collect()
}

/// Summarizes the pruned parts as one outcome per operation.
fn pruned_outcomes(pruned: &[PrunedPart]) -> Vec<ItemOutcome> {
    let mut totals: Vec<PruneTotals<'_>> = Vec::new();
    for part in pruned {
        let refusal = part.refused.as_deref();
        match totals
            .iter_mut()
            .find(|total| total.operation_id == part.operation_id)
        {
            Some(total) => {
                total.deleted += part.images;
                total.kept += part.kept;
                total.refusal = total.refusal.or(refusal);
            }
            None => totals.push(PruneTotals {
                operation_id: part.operation_id,
                deleted: part.images,
                kept: part.kept,
                refusal,
            }),
        }
    }

    totals.iter().map(PruneTotals::outcome).collect()
}

/// The numbers of deleted and kept images, summed over the parts of one operation.
struct PruneTotals<'a> {
    operation_id: Uuid,
    deleted: i64,
    kept: i64,
    /// The code of the first part that could not be pruned.
    refusal: Option<&'a str>,
}

impl PruneTotals<'_> {
    fn outcome(&self) -> ItemOutcome {
        let remainder = match (self.refusal, self.kept) {
            (Some(code), _) => format!("; kept the rest: {}", reason_to_keep(code)),
            (None, 0) => String::new(),
            (None, kept) => format!("; kept {kept} for waiting or dead-lettered messages"),
        };
        let items = counted(self.deleted, "item", "items");
        let message = format!("deleted the saved rows of {items}{remainder}");

        let (result, code) = if self.deleted > 0 {
            (ItemResult::Done, None)
        } else {
            (ItemResult::Skipped, self.refusal.map(str::to_owned))
        };
        ItemOutcome {
            code,
            after: json!({"images": self.deleted, "kept": self.kept}),
            ..ItemOutcome::new(self.operation_id, result, message)
        }
    }
}
