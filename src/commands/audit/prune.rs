//! `whizbang audit prune`: deletes the saved rows of old operations.
//!
//! After pruning, the audit log still records who changed which message and why, and can still be
//! verified. An *image* is the saved rows of one item, and a *part* is the portion of an operation
//! that is pruned as a unit (see [`OperationPart`]).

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
const MAX_IMAGES_PER_BATCH: i64 = 10_000;
const MAX_PARTS_PER_BATCH: usize = 100;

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
    /// Prune the changes of a service that was renamed or removed, instead of the current one's
    #[arg(long, value_name = "SCHEMA")]
    former_service: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

struct PrunePlan {
    service: String,
    /// The parts to prune, in chronological order.
    parts: Vec<PrunablePart>,
    /// The number of images that must be kept, by reason.
    kept_by_reason: BTreeMap<String, i64>,
}

struct PrunablePart {
    part: OperationPart,
    deletable_images: i64,
}

impl AuditPruneArgs {
    /// Prunes the service's operations in batches. Each batch is one transaction and is recorded as
    /// its own operation.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let change = OneStepChange::new(context, ChangeAction::Prune, &self.change)?;
        let older_than = self.retention_period(context)?;

        let plan = context
            .store
            .read(async |tx| read_plan(tx, self.former_service.as_deref(), older_than).await)
            .await?;

        for (reason, images) in &plan.kept_by_reason {
            let items = counted(*images, "item", "items");
            context
                .console
                .note(&format!("keeping the saved rows of {items}: {reason}"));
        }

        let mut terms = json!({"older_than_seconds": older_than.as_secs()});
        if let Some(service) = &self.former_service {
            terms["former_service"] = json!(service);
        }
        change
            .service(&plan.service)
            .items(planned_outcomes(&plan.parts))
            .selection(terms.clone())
            .parameters(terms)
            .run(context, async |context, spec| {
                prune(context, spec, &plan, older_than).await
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
        .item_retention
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
    spec: &OperationSpec,
    plan: &PrunePlan,
    older_than: Duration,
) -> Result<Conclusion> {
    let mut pruned_parts: Vec<PrunedPart> = Vec::new();
    let mut operation_ids = Vec::new();
    for batch in split_into_batches(&plan.parts) {
        let named = batch
            .iter()
            .map(|(operation, _)| operation.to_string())
            .collect();
        let spec = OperationSpec {
            operation_id: Uuid::now_v7(),
            requested_ids: named,
            ..spec.clone()
        };

        let work = async |tx: &mut AuditedTx<'_>| {
            let pruned = retention::prune(tx, older_than, &batch).await?;
            let outcomes = pruned_outcomes(&pruned);
            pruned_parts.extend(pruned);
            Ok(outcomes)
        };

        let result = context
            .store
            .run_operation(&spec, CommitMode::Apply, work)
            .await
            .map_err(|error| {
                if operation_ids.is_empty() {
                    return error;
                }
                error.hint(
                    "some saved rows were already deleted; run the command again to delete the \
                     rest",
                )
            })?;

        operation_ids.push(result.operation_id);
    }

    let result = OperationResult {
        operation_id: operation_ids.last().copied().unwrap_or(spec.operation_id),
        outcomes: pruned_outcomes(&pruned_parts),
    };
    let conclusion = OneStepChange::report(context, ChangeAction::Prune, &result)?;

    if operation_ids.is_empty() {
        return Ok(context.list_exit_status(0).into());
    }
    if operation_ids.len() > 1 {
        let ids: Vec<String> = operation_ids.iter().map(Uuid::to_string).collect();
        context.console.note(&format!(
            "pruned in {} operations: {}",
            ids.len(),
            ids.join(" ")
        ));
    }
    Ok(conclusion)
}

async fn read_plan(
    tx: &mut ReadTx<'_>,
    former_service: Option<&str>,
    older_than: Duration,
) -> Result<PrunePlan> {
    // Only a service's own tables show which of its saved rows are still needed.
    if let Some(name) = former_service
        && tx.capabilities().services.iter().any(|it| it == name)
    {
        return Err(Error::usage(format!("the service '{name}' still exists"))
            .hint("select it with `--schema` instead"));
    }

    let mut plan = PrunePlan {
        service: tx.capabilities().service.clone(),
        parts: Vec::new(),
        kept_by_reason: BTreeMap::new(),
    };

    let mut candidates = Vec::new();
    let service = former_service.unwrap_or(&plan.service);
    for part in retention::list_prunable_parts(tx, service, older_than).await? {
        match part.stays.as_deref() {
            Some(code) => {
                *plan.kept_by_reason.entry(reason_to_keep(code)).or_default() += part.images;
            }
            None => candidates.push(part),
        }
    }

    for batch in candidates.chunks(MAX_PARTS_PER_BATCH) {
        let keys: Vec<PartKey> = batch.iter().map(OperationPart::key).collect();
        let needed_items = retention::find_needed_images(tx, &keys).await?;
        for part in batch {
            let kept_count = needed_items
                .get(&part.key())
                .map_or(0, |items| items.len() as i64);
            if kept_count > 0 {
                let reason = "their messages are waiting or dead-lettered".to_owned();
                *plan.kept_by_reason.entry(reason).or_default() += kept_count;
            }
            if part.images > kept_count {
                plan.parts.push(PrunablePart {
                    part: part.clone(),
                    deletable_images: part.images - kept_count,
                });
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
fn split_into_batches(parts: &[PrunablePart]) -> Vec<Vec<PartKey>> {
    let mut batches: Vec<Vec<PartKey>> = Vec::new();
    let mut remaining_images = 0;
    for PrunablePart {
        part,
        deletable_images,
    } in parts
    {
        match batches.last_mut() {
            Some(batch)
                if batch.len() < MAX_PARTS_PER_BATCH && *deletable_images <= remaining_images =>
            {
                batch.push(part.key());
            }
            _ => {
                batches.push(vec![part.key()]);
                remaining_images = MAX_IMAGES_PER_BATCH;
            }
        }
        remaining_images -= deletable_images;
    }

    batches
}

/// Summarizes the plan as one outcome per operation.
fn planned_outcomes(parts: &[PrunablePart]) -> Vec<ItemOutcome> {
    parts
        .chunk_by(|a, b| a.part.operation_id == b.part.operation_id)
        .map(|parts| {
            let first = &parts[0].part;
            let images: i64 = parts.iter().map(|part| part.deletable_images).sum();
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

    totals.iter().map(PruneTotals::to_outcome).collect()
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
    fn to_outcome(&self) -> ItemOutcome {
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
