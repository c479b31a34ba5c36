//! The rules of `dlq restore`.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::changes::engine::side_effects;
use crate::changes::verbs::guards::rerun;
use crate::changes::{Locks, OnLocked, Verb, done, moved};
use crate::domain::change::{Action, Objection, Outcome, Planned, Target};
use crate::error::Result;
use crate::store::operator::retention::{self, Pruned};
use crate::store::service::writes::purges::{self, Purged};
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct Restoring {
    pub purge: Uuid,
}

impl Verb for Restoring {
    type Facts = Purged;

    fn action(&self) -> Action {
        Action::Restore
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!(self)
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Purged>>> {
        let mut purged = purges::purged(tx, self.purge, ids).await?;
        let pruned = retention::pruned(tx, self.purge).await?;

        let mut planned = Vec::with_capacity(ids.len());
        for &id in ids {
            planned.push(match purged.remove(&id) {
                Some(letter) => plan_item(letter, pruned),
                None => {
                    let message =
                        format!("operation {} did not delete this dead letter", self.purge);
                    Planned::unknown(id, message)
                }
            });
        }

        rerun::refuse_purged(tx, &mut planned).await?;
        Ok(planned)
    }

    /// There is no row to lock yet. If two sessions insert the same one, only one succeeds.
    async fn lock(&self, _: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        Ok(Locks::without_lookup(ids.iter().copied().collect()))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<Purged>)],
    ) -> Result<Vec<Outcome>> {
        let purged: Vec<&Purged> = items
            .iter()
            .filter_map(|(_, item)| item.facts.as_ref())
            .collect();
        let restored = purges::restore(tx, self.purge, &purged).await?;

        let outcome = |item: &Planned<Purged>| {
            if restored.contains(&item.named) {
                let after = json!({"status": "restored", "purge": self.purge});
                done(item, item.effect.clone(), after)
            } else {
                moved(item)
            }
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}

fn plan_item(purged: Purged, pruned: Option<Pruned>) -> Planned<Purged> {
    let mut objections = Vec::new();
    if purged.there {
        objections.push(Objection::new(
            "present",
            "the service already has a dead letter with this id",
        ));
    }
    if !purged.kept {
        let when = pruned
            .map(|pruned| format!(": it was {pruned}"))
            .unwrap_or_default();
        objections.push(Objection::new(
            "pruned",
            format!("its saved row is no longer in the audit log{when}"),
        ));
    }
    if !purged.fields.is_empty() {
        let fields = purged.fields.join(", ");
        let message = format!("the saved row has columns that the table no longer has: {fields}");
        objections.push(Objection::new("columns", message));
    }

    let mut warnings = Vec::new();
    if let Some(recorded) = &purged.side_effects {
        warnings.extend(side_effects::not_undone(recorded));
    }
    if purged.recovered {
        warnings.push(
            "it has been recovered, so the service will eventually delete it again".to_owned(),
        );
    }

    Planned {
        named: purged.dead_letter_id,
        target: Some(Target {
            source_table: purged.source_table.clone(),
            message_id: purged.message_id,
            dead_letter_id: Some(purged.dead_letter_id),
            stream_id: purged.stream_id,
        }),
        objections,
        warnings,
        effect: "restored".to_owned(),
        facts: Some(purged),
    }
}
