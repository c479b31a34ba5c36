//! The rules of `dlq restore`, which reinserts purged dead letters from the audit log.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::changes::engine::side_effects;
use crate::changes::verbs::guards::purged;
use crate::changes::{ItemBatch, Locks, OnLocked, RunnableMessage, Verb, done, moved};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::error::Result;
use crate::store::operator::retention::{self, PruneSummary};
use crate::store::service::writes::purges::{self, PurgedLetter};
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct RestoreVerb {
    /// The id of the purge operation.
    pub purge: Uuid,
}

impl Verb for RestoreVerb {
    type Facts = PurgedLetter;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Restore
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!(self)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<PurgedLetter>>> {
        let mut purged = purges::fetch_purged(tx, self.purge, batch.ids).await?;
        let pruned = retention::fetch_prune_summary(tx, self.purge).await?;

        let mut planned = Vec::with_capacity(batch.ids.len());
        for &id in batch.ids {
            planned.push(match purged.remove(&id) {
                Some(letter) => plan_item(letter, pruned),
                None => {
                    let message =
                        format!("operation {} did not delete this dead letter", self.purge);
                    PlannedItem::not_found(id, message)
                }
            });
        }

        purged::refuse_unless_unpurged(tx, &mut planned).await?;
        Ok(planned)
    }

    /// A purge deletes only dead letters that were recovered or given up.
    fn makes_runnable<'i>(&self, _: &'i PlannedItem<PurgedLetter>) -> Option<RunnableMessage<'i>> {
        None
    }

    /// There is no row to lock yet. If two sessions insert the same one, only one succeeds.
    async fn lock(
        &self,
        _: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        _: OnLocked,
    ) -> Result<Locks> {
        Ok(Locks::without_lookup(batch.ids.iter().copied().collect()))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PurgedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let purged: Vec<&PurgedLetter> = items
            .iter()
            .filter_map(|(_, item)| item.facts.as_ref())
            .collect();
        let restored = purges::restore(tx, self.purge, &purged).await?;

        let outcome = |item: &PlannedItem<PurgedLetter>| {
            if restored.contains(&item.requested_id) {
                let after = json!({"status": "restored", "purge": self.purge});
                done(item, after)
            } else {
                moved(item)
            }
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}

fn plan_item(purged: PurgedLetter, pruned: Option<PruneSummary>) -> PlannedItem<PurgedLetter> {
    let mut objections = Vec::new();
    if purged.there {
        objections.push(Objection::new(
            ObjectionCode::Present,
            "the service already has a dead letter with this id",
        ));
    }
    if !purged.kept {
        let pruned_note = pruned
            .map(|pruned| format!(" It was {pruned}."))
            .unwrap_or_default();
        objections.push(Objection::new(
            ObjectionCode::Pruned,
            format!("Its saved row is no longer in the audit log.{pruned_note}"),
        ));
    }
    if !purged.fields.is_empty() {
        let fields = purged.fields.join(", ");
        let message = format!("The saved row has columns that the table no longer has ({fields}).");
        objections.push(Objection::new(ObjectionCode::Columns, message));
    }

    let mut warnings = Vec::new();
    if let Some(recorded) = &purged.side_effects {
        warnings.extend(side_effects::undo_warning(recorded));
    }
    if purged.recovered {
        warnings.push(Warning::new(
            "It has been recovered, so the service will eventually delete it again.",
            "They have been recovered, so the service will eventually delete them again.",
        ));
    }

    PlannedItem {
        requested_id: purged.dead_letter_id,
        target: Some(ItemTarget {
            source_table: purged.source_table.clone(),
            message_id: purged.message_id,
            dead_letter_id: Some(purged.dead_letter_id),
            stream_id: purged.stream_id,
        }),
        objections,
        warnings,
        effects: vec![Effect::detail("It is as it was before the purge.")],
        facts: Some(purged),
    }
}
