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
use crate::changes::OneStep;
use crate::domain::change::{Action, ItemResult, Outcome};
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, Result};
use crate::flags::reason::ChangeFlags;
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::settings::LEAST_RETENTION;
use crate::store::operator::retention::{self, Part, PartKey, PrunedPart};
use crate::store::{AuditedTx, Mode, ReadTx, Request, Settled};

/// Limits per transaction, which keep both the transaction and its audit record short.
const IMAGES: i64 = 10_000;
const PARTS: usize = 100;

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
pub struct Prune {
    /// Delete saved rows for finished changes older than this [default: `items` under [retention]
    /// in the configuration file]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    older_than: Option<Duration>,
    #[command(flatten)]
    change: ChangeFlags,
}

struct Plan {
    service: String,
    /// The parts to prune in chronological order, each with its number of deletable images.
    parts: Vec<(Part, i64)>,
    /// The number of images that must be kept, by reason.
    stay: BTreeMap<String, i64>,
}

impl Prune {
    /// Prunes the service's operations in batches. Each batch is one transaction and is recorded as
    /// its own operation.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let step = OneStep::new(context, Action::Prune, &self.change)?;
        let older_than = match self.older_than {
            None => {
                let set = context
                    .settings
                    .retention_items
                    .known("how long saved rows are kept")?;
                set.as_ref().map(|set| set.value)
            }
            given => given,
        };
        let Some(older_than) = older_than else {
            return Err(Error::usage("no retention period is set").hint(
                "pass `--older-than 180d`, or set items = \"180d\" under [retention] in the \
                 configuration file",
            ));
        };
        if older_than < LEAST_RETENTION {
            return Err(Error::usage("saved rows must be kept for at least one day"));
        }

        let plan = context
            .store
            .read(async |tx| read_plan(tx, older_than).await)
            .await?;

        for (why, images) in &plan.stay {
            context.console.note(&format!(
                "keeping the saved rows of {}: {why}",
                counted(*images, "item", "items")
            ));
        }

        let age = json!({"older_than_seconds": older_than.as_secs()});
        step.service(&plan.service)
            .items(planned(&plan.parts))
            .selection(age.clone())
            .parameters(age)
            .run(context, async |context, request| {
                prune(context, request, &plan, older_than).await
            })
            .await
    }
}

async fn prune(
    context: &mut Context<'_>,
    request: &Request,
    plan: &Plan,
    older_than: Duration,
) -> Result<Conclusion> {
    let mut done: Vec<PrunedPart> = Vec::new();
    let mut operations = Vec::new();
    for batch in batches(&plan.parts) {
        let named = batch
            .iter()
            .map(|(operation, _)| operation.to_string())
            .collect();
        let request = Request {
            operation_id: Uuid::now_v7(),
            named,
            ..request.clone()
        };

        let work = async |tx: &mut AuditedTx<'_>| {
            let pruned = retention::prune(tx, older_than, &batch).await?;
            let outcomes = outcomes_of(&pruned);
            done.extend(pruned);
            Ok(outcomes)
        };

        let settled = context
            .store
            .mutate(&request, Mode::Apply, work)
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

    let operation_id = operations.last().copied().unwrap_or(request.operation_id);
    let conclusion = OneStep::report(
        context,
        Action::Prune,
        &Settled {
            operation_id,
            outcomes: outcomes_of(&done),
        },
    )?;

    if operations.len() > 1 {
        let all = operations
            .iter()
            .map(Uuid::to_string)
            .collect::<Vec<_>>()
            .join(" ");

        context
            .console
            .note(&format!("pruned in {} operations: {all}", operations.len()));
    }

    Ok(if operations.is_empty() {
        context.status_of_list(0).into()
    } else {
        conclusion
    })
}

async fn read_plan(tx: &mut ReadTx<'_>, older_than: Duration) -> Result<Plan> {
    let mut plan = Plan {
        service: tx.capabilities().service.clone(),
        parts: Vec::new(),
        stay: BTreeMap::new(),
    };
    let mut candidates = Vec::new();
    for part in retention::parts(tx, older_than).await? {
        match why_it_stays(part.stays.as_deref()) {
            Some(why) => *plan.stay.entry(why).or_default() += part.images,
            None => candidates.push((part.images, part)),
        }
    }

    for batch in candidates.chunks(PARTS) {
        let keys: Vec<PartKey> = batch.iter().map(|(_, part)| part.key()).collect();
        let needed = retention::needed(tx, &keys).await?;
        for (images, part) in batch {
            let kept = needed
                .get(&part.key())
                .map_or(0, |items| items.len() as i64);

            if kept > 0 {
                *plan
                    .stay
                    .entry("their messages are waiting or dead-lettered".to_owned())
                    .or_default() += kept;
            }

            if *images > kept {
                plan.parts.push((part.clone(), images - kept));
            }
        }
    }

    Ok(plan)
}

fn why_it_stays(code: Option<&str>) -> Option<String> {
    Some(match code? {
        "kept" => "`dlq restore` may need them".to_owned(),
        "in-use" => "an unfinished undo or restore uses them".to_owned(),
        _ => format!(
            "they don't match the audit log; run {} for details",
            command!("audit verify")
        ),
    })
}

/// Groups the parts into one batch per transaction.
fn batches(parts: &[(Part, i64)]) -> Vec<Vec<PartKey>> {
    let mut batches: Vec<Vec<PartKey>> = Vec::new();
    let mut room = 0;
    for (part, images) in parts {
        match batches
            .last_mut()
            .filter(|batch| batch.len() < PARTS && *images <= room)
        {
            Some(batch) => batch.push(part.key()),
            None => {
                batches.push(vec![part.key()]);
                room = IMAGES;
            }
        }
        room -= images;
    }

    batches
}

/// Summarizes the plan as one outcome per operation.
fn planned(parts: &[(Part, i64)]) -> Vec<Outcome> {
    let mut outcomes: Vec<(Outcome, i64)> = Vec::new();
    for (part, images) in parts {
        let named = part.operation_id.to_string();
        match outcomes.last_mut().filter(|(last, _)| last.named == named) {
            Some((_, sum)) => *sum += images,
            None => outcomes.push((Outcome::new(named, ItemResult::Pending, ""), *images)),
        }
    }

    let describe = |(outcome, images): (Outcome, i64)| Outcome {
        message: format!(
            "would delete the saved rows of {}",
            counted(images, "item", "items")
        ),
        ..outcome
    };

    outcomes.into_iter().map(describe).collect()
}

/// Summarizes the pruned parts as one outcome per operation.
fn outcomes_of(pruned: &[PrunedPart]) -> Vec<Outcome> {
    let mut sums: Vec<(Uuid, i64, i64, Option<&str>)> = Vec::new();
    for part in pruned {
        let refused = part.refused.as_deref();
        match sums
            .iter_mut()
            .find(|(operation, ..)| *operation == part.operation_id)
        {
            Some((_, images, kept, why)) => {
                *images = *images + part.images;
                *kept = *kept + part.kept;
                *why = why.or(refused);
            }
            None => sums.push((part.operation_id, part.images, part.kept, refused)),
        }
    }

    let describe = |(operation, images, kept, refused): (Uuid, i64, i64, Option<&str>)| {
        let stays = match (why_it_stays(refused), kept) {
            (Some(why), _) => format!("; kept the rest: {why}"),
            (None, 0) => String::new(),
            (None, kept) => format!("; kept {kept} for waiting or dead-lettered messages"),
        };
        let result = if images > 0 {
            ItemResult::Done
        } else {
            ItemResult::Skipped
        };

        Outcome {
            code: refused.map(str::to_owned).filter(|_| images == 0),
            after: json!({"images": images, "kept": kept}),
            ..Outcome::new(
                operation,
                result,
                format!(
                    "deleted the saved rows of {}{stays}",
                    counted(images, "item", "items")
                ),
            )
        }
    };

    sums.into_iter().map(describe).collect()
}
