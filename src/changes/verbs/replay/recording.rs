//! Records what a replay has done, and settles its dead letters.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use super::plan::ReplayItem;
use super::verb::{dead_letter_id, message_id};
use super::waves::plan::outbox_stream;
use crate::base::instant::Instant;
use crate::changes::{HANDED_OVER, done, moved};
use crate::domain::audit_record::ReplayRecord;
use crate::domain::change::{ItemOutcome, PlannedItem};
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::operator::operations;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::writes::recovery;
use crate::store::service::writes::replay::{self, ObservationChange};

/// How many items are recorded at once. Their audit values are large.
const RECORD_BATCH_SIZE: usize = 1_000;

/// How the dead letters of a replay are settled and recorded.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplayRecording {
    /// The service's recovery follows each message and settles its dead letter itself. The rows are
    /// saved first, and the engine records the outcomes.
    LeftToService,
    /// The rows are saved first, and the engine records the outcomes with the side effects of
    /// unknown triggers.
    BeforeAndAfter,
    /// A row and its outcome are recorded in one statement. This is faster, but leaves no way to
    /// add the side effects of unknown triggers, or the followers that are set aside.
    InOneStatement,
}

impl ReplayRecording {
    pub fn choose(capabilities: &Capabilities, reopens_letters: bool) -> Self {
        if capabilities.rules.follows_message {
            Self::LeftToService
        } else if !reopens_letters
            && capabilities.unknown_objects.is_empty()
            && !capabilities.rules.has_claim_window(WorkTable::Perspective)
        {
            Self::InOneStatement
        } else {
            Self::BeforeAndAfter
        }
    }
}

/// An item whose message was requeued or handed to the service.
pub(super) struct RequeuedItem<'a> {
    ordinal: i32,
    item: &'a ReplayItem,
    /// The position of its outcome among those of the batch.
    outcome_index: usize,
}

/// The side effects of a replay so far, besides the changes to its rows and their dead letters.
#[derive(Default)]
pub(super) struct ReplayEffects {
    /// The messages that were requeued or handed to the service.
    pub requeued: BTreeSet<(WorkTable, Uuid)>,
    /// The earlier state of the dead letters that were given up.
    pub superseded: BTreeMap<Uuid, Value>,
    /// The earlier observation counts, by message.
    pub observed: BTreeMap<Uuid, ObservationChange>,
    /// When the later waves of each outbox stream began to wait.
    pub in_waves_since: BTreeMap<Uuid, Instant>,
}

impl ReplayEffects {
    /// Returns an outcome for each item, still without its `after` value, and the items that were
    /// requeued.
    pub fn build_outcomes<'a>(
        &self,
        items: &[(i32, &'a PlannedItem<ReplayItem>)],
    ) -> (Vec<ItemOutcome>, Vec<RequeuedItem<'a>>) {
        let mut outcomes = Vec::with_capacity(items.len());
        let mut requeued = Vec::with_capacity(items.len());
        for &(ordinal, planned) in items {
            if let Some(item) = &planned.facts
                && let Some(table) = item.message.table
                && self.requeued.contains(&(table, message_id(item)))
            {
                requeued.push(RequeuedItem {
                    ordinal,
                    item,
                    outcome_index: outcomes.len(),
                });
                outcomes.push(done(planned, Value::Null));
            } else {
                outcomes.push(moved(planned));
            }
        }
        (outcomes, requeued)
    }

    /// Completes the outcome of an item whose dead letter is left to the service as `image`.
    pub fn complete_recovering(
        &self,
        item: &ReplayItem,
        image: Option<Value>,
        outcome: &mut ItemOutcome,
    ) {
        let handed_over = item.message.is_delegated_to_service;
        let status = if handed_over {
            RecoveryStatus::PENDING
        } else {
            RecoveryStatus::RECOVERING
        };

        outcome.code = handed_over.then(|| HANDED_OVER.to_owned());
        outcome.after = json!(ReplayRecord {
            status: status.to_string(),
            left: Some(image.unwrap_or_default()),
            ..self.audit_record(item)
        });
    }

    /// A message that keeps the application's time belongs to no wave.
    fn in_waves_since(&self, item: &ReplayItem) -> Option<Instant> {
        if item.message.details.application_schedule.is_some() {
            return None;
        }
        self.in_waves_since.get(&outbox_stream(item)?).copied()
    }

    pub fn audit_record<'a>(&'a self, item: &'a ReplayItem) -> ReplayRecord<'a> {
        let observed = self.observed.get(&message_id(item));
        ReplayRecord {
            observations: observed.map(|observed| observed.counts()),
            in_waves_since: self.in_waves_since(item),
            ..item.audit_record(&self.superseded)
        }
    }
}

/// Completes the outcomes with the state in which the dead letters are left to the service.
pub(super) async fn record_recovering(
    tx: &mut AuditedTx<'_>,
    requeued: &[RequeuedItem<'_>],
    effects: &ReplayEffects,
    outcomes: &mut [ItemOutcome],
) -> Result<()> {
    let dead_letter_ids: Vec<Uuid> = requeued
        .iter()
        .map(|entry| dead_letter_id(entry.item))
        .collect();
    let mut images = recovery::fetch_current_images(tx, &dead_letter_ids).await?;

    for entry in requeued {
        let image = images.remove(&dead_letter_id(entry.item));
        effects.complete_recovering(entry.item, image, &mut outcomes[entry.outcome_index]);
    }
    Ok(())
}

/// Completes the outcomes and marks the dead letters as recovered.
pub(super) async fn settle_dead_letters(
    tx: &mut AuditedTx<'_>,
    recording: ReplayRecording,
    requeued: &[RequeuedItem<'_>],
    effects: &ReplayEffects,
    outcomes: &mut [ItemOutcome],
) -> Result<()> {
    let records_outcomes = recording == ReplayRecording::InOneStatement;
    for batch in requeued.chunks(RECORD_BATCH_SIZE) {
        for entry in batch {
            outcomes[entry.outcome_index].after = json!(effects.audit_record(entry.item));
        }

        if records_outcomes {
            let records: Vec<(i32, Uuid, &ItemOutcome)> = batch
                .iter()
                .map(|entry| {
                    let outcome = &outcomes[entry.outcome_index];
                    (entry.ordinal, dead_letter_id(entry.item), outcome)
                })
                .collect();
            operations::record_done(tx, &records).await?;
        }

        let dead_letter_ids: Vec<Uuid> = batch
            .iter()
            .map(|entry| dead_letter_id(entry.item))
            .collect();
        replay::settle(tx, &dead_letter_ids).await?;

        // These values are already recorded, and a bulk run doesn't need them.
        if records_outcomes && tx.chunk().is_some() {
            for entry in batch {
                outcomes[entry.outcome_index].after = Value::Null;
            }
        }
    }
    Ok(())
}
