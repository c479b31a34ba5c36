//! The rules of `stream erase`, which deletes the dead letters and saved rows of purged streams.
//! The items are streams rather than messages.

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
use crate::store::{AuditedTx, ReadTx};

pub struct EraseStreamVerb;

impl Verb for EraseStreamVerb {
    type Facts = ();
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
    ) -> Result<Vec<PlannedItem<()>>> {
        tx.capabilities().require_erasure()?;
        let purged_streams = erasure::count_leftovers(tx, Some(batch.ids)).await?;

        let mut warnings = vec![Warning::general(
            "This can't be undone, and no copy is kept. Ids, reasons and command lines remain in \
             the audit log.",
        )];
        if tx.capabilities().dead_letters_left_in_public {
            warnings.push(Warning::general(
                "Old copies of dead letters in public.wh_dead_letters are not deleted.",
            ));
        }

        let planned = batch.ids.iter().map(|&stream| {
            let leftovers = purged_streams
                .iter()
                .find(|leftovers| leftovers.stream_id == stream);
            plan_stream(stream, leftovers, &warnings)
        });
        Ok(planned.collect())
    }

    fn makes_runnable<'i>(&self, _: &'i PlannedItem<()>) -> Option<RunnableMessage<'i>> {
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
        items: &[(i32, &PlannedItem<()>)],
    ) -> Result<Vec<ItemOutcome>> {
        let streams: Vec<Uuid> = items.iter().map(|(_, item)| item.requested_id).collect();
        // Delete the dead letters first. That waits for any change that has locked one of them, so
        // the row that such a change saves is committed in time to be erased too.
        let dead_letter_counts = purges::erase(tx, &streams).await?;
        let saved_row_counts = erasure::erase_saved_rows(tx, &streams).await?;

        let outcome = |(_, item): &(i32, &PlannedItem<()>)| {
            let stream = &item.requested_id;
            let dead_letters = dead_letter_counts.get(stream).copied().unwrap_or_default();
            let saved_rows = saved_row_counts.get(stream).copied().unwrap_or_default();
            let after = json!({"dead_letters": dead_letters, "saved_rows": saved_rows});
            ItemOutcome {
                effects: vec![describe_effect(dead_letters, saved_rows)],
                ..done(item, after)
            }
        };

        Ok(items.iter().map(outcome).collect())
    }
}

/// Plans the erasure of one stream. `leftovers` is `None` if the stream has not been purged.
fn plan_stream(
    stream: Uuid,
    leftovers: Option<&StreamLeftovers>,
    warnings: &[Warning],
) -> PlannedItem<()> {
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
        facts: Some(()),
    };

    let Some(leftovers) = leftovers else {
        item.objections.push(Objection::new(
            ObjectionCode::NotPurged,
            "The stream has not been purged. Run `streams purge` in the library's .NET tool first.",
        ));
        return item;
    };

    item.effects = vec![describe_effect(
        leftovers.dead_letters,
        leftovers.saved_rows,
    )];
    if leftovers.dead_letters == 0 && leftovers.saved_rows == 0 {
        let message = "the stream has nothing left to erase";
        item.objections
            .push(Objection::new(ObjectionCode::Erased, message));
    } else {
        item.warnings = warnings.to_vec();
    }
    item
}

fn describe_effect(dead_letters: i64, saved_rows: i64) -> Effect {
    let dead_letters = counted(dead_letters, "dead letter", "dead letters");
    let saved_rows = counted(saved_rows, "saved row", "saved rows");
    Effect::risk(
        format!("This deletes {dead_letters} and {saved_rows}."),
        "This deletes their dead letters and saved rows.",
    )
}
