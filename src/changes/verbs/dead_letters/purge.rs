//! The rules of `dlq purge`, which deletes recovered and given-up dead letters.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::dead_letter_ids;
use super::rule::DeadLetterRule;
use crate::base::duration::format_exact;
use crate::changes::Route;
use crate::changes::not_done;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::OwnerGuard;
use crate::changes::verbs::guards::handover;
use crate::changes::{done, moved};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::replay::choice::is_unrecovered;
use crate::domain::status::RecoveryStatus;
use crate::error::Result;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::progress::{self, CollectiveProgress};
use crate::store::service::writes::purges;
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct PurgeOptions {
    /// The minimum time, in seconds, that the audit log keeps the deleted rows.
    pub keep_seconds: u64,
}

impl PurgeOptions {
    fn describe_copies(&self) -> Effect {
        let period = match self.keep_seconds {
            0 => String::new(),
            seconds => format!(
                "for {}, and then ",
                format_exact(Duration::from_secs(seconds))
            ),
        };
        Effect::new(
            format!("Its body stays in the audit log {period}until `audit prune` deletes it."),
            format!("Their bodies stay in the audit log {period}until `audit prune` deletes them."),
        )
    }
}

pub struct PurgeVerb {
    pub options: PurgeOptions,
    pub guard: OwnerGuard,
}

impl DeadLetterRule for PurgeVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::Purge;
    const ACCEPTS_RECOVERED: bool = true;

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        None
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.guard.override_flags()
    }

    fn parameters(&self) -> Value {
        json!(self.options)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        handover::check_deletion(tx, &mut planned).await?;
        let (events, progress) = fetch_collective_progress(tx, planned.iter()).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            if events
                .get(&letter.dead_letter_id)
                .is_some_and(|event| progress.is_partial(*event))
            {
                item.warnings.push(Warning::new(
                    "Its collective event was partially applied, and the service will also delete \
                     that progress. `dlq restore` restores both.",
                    "Their collective events were partially applied, and the service will also \
                     delete that progress. `dlq restore` restores both.",
                ));
            }

            if is_unrecovered(letter) && letter.recovery_status != RecoveryStatus::GIVEN_UP {
                let message = format!(
                    "It is {}. Only recovered or given-up dead letters can be purged.",
                    letter.recovery_status
                );
                item.objections
                    .push(Objection::new(ObjectionCode::Unfinished, message));
            }

            let status = letter.recovery_status;
            item.effects
                .push(Effect::detail(format!("Its status was {status}.")));
            item.effects.push(self.options.describe_copies());
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        dead_letters::save_before_images(tx, items).await?;
        let ids = dead_letter_ids(items);
        let (events, progress) =
            fetch_collective_progress(tx, items.iter().map(|(_, item)| *item)).await?;
        let purged = purges::purge(tx, &ids).await?;

        let outcome = |item: &PlannedItem<ResolvedLetter>| {
            let Some(resolved) = &item.facts else {
                return moved(item);
            };

            let letter = &resolved.letter;
            if purged.contains(&letter.dead_letter_id) {
                let mut after =
                    json!({"status": "purged", "was": letter.recovery_status.to_string()});
                progress.record(events.get(&letter.dead_letter_id).copied(), &mut after);
                return done(item, after);
            }

            // The row is locked and finished, so this is the only remaining reason why it was not
            // deleted.
            let message = "Its envelope is a JSON null, which `dlq restore` can't restore.";
            not_done(item, ItemResult::Skipped, ObjectionCode::OddBody, message)
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}

/// Returns the id of each dead letter's collective event, and the progress of those events.
async fn fetch_collective_progress(
    tx: &mut ReadTx<'_>,
    planned: impl Iterator<Item = &PlannedItem<ResolvedLetter>>,
) -> Result<(BTreeMap<Uuid, Uuid>, CollectiveProgress)> {
    let ids = planned
        .filter_map(|item| Some(&item.facts.as_ref()?.letter))
        .filter(|letter| letter.perspective_name.is_some())
        .map(|letter| letter.dead_letter_id)
        .collect();
    let events = progress::fetch_events_by_dead_letter(tx, ids).await?;

    let mut progress = CollectiveProgress::default();
    progress.read(tx, events.values().copied()).await?;
    Ok((events, progress))
}
