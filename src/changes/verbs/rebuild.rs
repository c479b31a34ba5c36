//! The rules of `stream rebuild`, whose items are streams.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::sentences::list_in_prose;
use crate::changes::{ItemBatch, Locks, OnLocked, RunnableMessage, Verb, done};
use crate::domain::audit_record::RebuildRecord;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, Warning};
use crate::domain::rebuild::StreamHistory;
use crate::domain::tables::ItemTable;
use crate::error::Result;
use crate::store::service::health::instances;
use crate::store::service::messages::rerun;
use crate::store::service::streams::rebuilds;
use crate::store::service::writes::rebuilds::record_run;
use crate::store::service::writes::recovery::infer_partition_count;
use crate::store::{AuditedTx, ReadTx};

/// The rows show neither the build that is deployed, nor its hooks, nor the kind of a projection.
const WARNINGS: [&str; 4] = [
    "Deploy the fix first. If `Apply` still throws, even a correct read model loses that event. \
     A rebuild can't be undone.",
    "An event that arrives during the rebuild can be applied twice. `--follow` rebuilds such a \
     stream again, and the overview reports any that are left.",
    "Hooks at PrePerspectiveInline, PrePerspectiveDetached and PostPerspectiveDetached run again \
     for every event.",
    "Ordinary, keyed, fan-out and collective projections are safe to rebuild, unless an upcaster \
     moves events between streams.",
];

#[derive(Serialize, Deserialize)]
pub struct RebuildVerb {
    /// The whole names.
    pub projections: Vec<String>,
    /// Whether the same command has already printed the warnings.
    #[serde(skip)]
    pub is_repetition: bool,
}

impl Verb for RebuildVerb {
    type Facts = StreamHistory;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Rebuild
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
    ) -> Result<Vec<PlannedItem<StreamHistory>>> {
        rebuilds::require_support(tx)?;
        let histories = rebuilds::fetch_histories(tx, batch.ids, &self.projections).await?;
        let unchecked = rerun::find_unchecked_lifecycle(tx).map(|guard| guard.objection());
        let has_instance = !instances::fetch_live_ids(tx).await?.is_empty();

        let plan = |history| plan_stream(history, unchecked.clone(), has_instance);
        let mut items = Vec::from_iter(histories.into_iter().map(plan));
        if self.is_repetition {
            for item in &mut items {
                item.warnings.clear();
            }
        }
        Ok(items)
    }

    fn makes_runnable<'i>(&self, _: &'i PlannedItem<StreamHistory>) -> Option<RunnableMessage<'i>> {
        None
    }

    /// The service locks each stream when it rebuilds it.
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
        items: &[(i32, &PlannedItem<StreamHistory>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut streams_by_projection = BTreeMap::<&str, Vec<Uuid>>::new();
        for (_, item) in items {
            for projection in projections_of(item) {
                let streams = streams_by_projection.entry(projection).or_default();
                streams.push(item.requested_id);
            }
        }

        let partition_count = infer_partition_count(tx).await?;
        let mut runs = BTreeMap::new();
        for (projection, streams) in streams_by_projection {
            let run = record_run(tx, projection, &streams, partition_count).await?;
            runs.insert(projection, run);
        }

        let outcome = |(_, item): &(i32, &PlannedItem<StreamHistory>)| {
            let runs = BTreeMap::from_iter(projections_of(item).map(|name| (name, runs[name])));
            done(item, json!(RebuildRecord { runs }))
        };
        Ok(items.iter().map(outcome).collect())
    }
}

fn projections_of(item: &PlannedItem<StreamHistory>) -> impl Iterator<Item = &str> {
    let projections = item.facts.iter().flat_map(|history| &history.projections);
    projections.map(String::as_str)
}

fn plan_stream(
    history: StreamHistory,
    unchecked: Option<Objection>,
    has_instance: bool,
) -> PlannedItem<StreamHistory> {
    let stream = history.stream_id;
    if !history.is_known() {
        return PlannedItem::not_found(stream, "The event store has no such stream or event.");
    }

    let projections = list_in_prose(&history.projections);
    let mut effects = vec![Effect::new(
        format!("Its snapshots of {projections} are deleted, and its events are applied again."),
        format!(
            "Their snapshots of {projections} are deleted, and their events are applied again."
        ),
    )];
    effects.extend((!has_instance).then(Effect::no_instance));

    PlannedItem {
        requested_id: stream,
        target: Some(ItemTarget {
            source_table: ItemTable::Stream.into(),
            message_id: stream,
            dead_letter_id: None,
            stream_id: Some(stream),
        }),
        objections: Vec::from_iter(history.objection().or(unchecked)),
        warnings: WARNINGS.map(Warning::general).into(),
        effects,
        facts: Some(history),
    }
}
