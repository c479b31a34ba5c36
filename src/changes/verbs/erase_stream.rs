//! The rules of `stream erase`, which deletes the dead letters and saved rows of purged streams.
//! The items are streams rather than messages.

use std::collections::BTreeMap;

use serde_json::json;
use uuid::Uuid;

use crate::base::text::counted;
use crate::changes::{ItemBatch, Locks, OnLocked, RunnableMessage, Verb, done};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::tables::ItemTable;
use crate::error::Result;
use crate::store::operator::erasure::{self, StreamLeftovers};
use crate::store::service::writes::purges;
use crate::store::{AuditedTx, Capabilities, ReadTx};

pub struct EraseStreamVerb;

impl Verb for EraseStreamVerb {
    type Facts = StreamLeftovers;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Erase
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<StreamLeftovers>>> {
        tx.capabilities().require_audit_log()?;
        let purged_streams = erasure::count_leftovers(tx, Some(batch.ids)).await?;

        let planned = batch.ids.iter().map(|&stream| {
            let leftovers = purged_streams
                .iter()
                .find(|leftovers| leftovers.stream_id == stream);
            plan_stream(stream, leftovers.copied(), tx.capabilities())
        });
        Ok(planned.collect())
    }

    fn makes_runnable<'i>(
        &self,
        _: &'i PlannedItem<StreamLeftovers>,
    ) -> Option<RunnableMessage<'i>> {
        None
    }

    /// A stream has no row to lock. The delete waits for its dead letters.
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
        items: &[(i32, &PlannedItem<StreamLeftovers>)],
    ) -> Result<Vec<ItemOutcome>> {
        let streams: Vec<Uuid> = items.iter().map(|(_, item)| item.requested_id).collect();
        // Delete the dead letters first. That waits for any change that has locked one of them, so
        // the row that such a change saves is committed in time to be erased too.
        let dead_letter_counts = purges::erase(tx, &streams).await?;
        let with_old_copies: Vec<Uuid> = items
            .iter()
            .filter(|(_, item)| item.facts.is_some_and(|it| it.old_copies > 0))
            .map(|(_, item)| item.requested_id)
            .collect();
        let old_copy_counts = purges::erase_old_copies(tx, &with_old_copies).await?;
        let saved_row_counts = erasure::erase_saved_rows(tx, &streams).await?;

        let outcome = |(_, item): &(i32, &PlannedItem<StreamLeftovers>)| {
            let stream_id = item.requested_id;
            let count = |counts: &BTreeMap<Uuid, i64>| counts.get(&stream_id).copied().unwrap_or(0);
            let erased = StreamLeftovers {
                stream_id,
                dead_letters: count(&dead_letter_counts),
                saved_rows: count(&saved_row_counts),
                old_copies: count(&old_copy_counts),
            };

            let mut after =
                json!({"dead_letters": erased.dead_letters, "saved_rows": erased.saved_rows});
            if erased.old_copies > 0 {
                after["old_copies"] = erased.old_copies.into();
            }
            ItemOutcome {
                effects: describe_effects(erased),
                ..done(item, after)
            }
        };

        Ok(items.iter().map(outcome).collect())
    }
}

/// Plans the erasure of one stream. `leftovers` is `None` if the stream has not been purged.
fn plan_stream(
    stream: Uuid,
    leftovers: Option<StreamLeftovers>,
    capabilities: &Capabilities,
) -> PlannedItem<StreamLeftovers> {
    let mut item = PlannedItem {
        requested_id: stream,
        target: Some(ItemTarget {
            source_table: ItemTable::Stream.into(),
            message_id: stream,
            dead_letter_id: None,
            stream_id: Some(stream),
        }),
        warnings: Vec::new(),
        objections: Vec::new(),
        effects: Vec::new(),
        facts: leftovers,
    };

    let Some(mut leftovers) = leftovers else {
        item.objections.push(Objection::new(
            ObjectionCode::NotPurged,
            "The stream has not been purged. Run `streams purge` in the library's .NET tool first.",
        ));
        return item;
    };

    let keeps_copies = leftovers.old_copies > 0 && !capabilities.has_unused_old_dead_letters();
    if !leftovers.can_be_erased(capabilities) {
        item.objections.push(if keeps_copies {
            let message = "Only old copies are left, in a table that another service uses.";
            Objection::new(ObjectionCode::OldCopiesInUse, message)
        } else {
            Objection::new(
                ObjectionCode::Erased,
                "the stream has nothing left to erase",
            )
        });
        return item;
    }

    item.warnings.push(Warning::general(
        "This can't be undone, and no copy is kept. Ids, reasons, notes and command lines remain \
         in the audit log.",
    ));
    if keeps_copies {
        leftovers.old_copies = 0;
        item.warnings = vec![Warning::general(
            "This can't be undone. Old copies stay in public.wh_dead_letters, because another \
             service uses that table.",
        )];
    }
    item.effects = describe_effects(leftovers);
    item
}

fn describe_effects(erased: StreamLeftovers) -> Vec<Effect> {
    let dead_letters = counted(erased.dead_letters, "dead letter", "dead letters");
    let saved_rows = counted(erased.saved_rows, "saved row", "saved rows");
    let mut effects = vec![Effect::risk(
        format!("This deletes {dead_letters} and {saved_rows}."),
        "This deletes their dead letters and saved rows.",
    )];

    if erased.old_copies > 0 {
        let copies = counted(erased.old_copies, "old copy", "old copies");
        effects.push(Effect::risk(
            format!("This deletes {copies} in public.wh_dead_letters."),
            "This deletes their old copies in public.wh_dead_letters.",
        ));
    }
    effects
}
