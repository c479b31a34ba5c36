//! Decides which streams a replay sends in [waves](crate::domain::replay::waves), and makes the
//! later waves wait.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use uuid::Uuid;

use crate::changes::verbs::replay::plan::ReplayItem;
use crate::changes::verbs::replay::verb::message_id;
use crate::domain::change::PlannedItem;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::replay::late_types::LateTypes;
use crate::domain::replay::waves::{LineEntry, LineState, NO_WAVES, later_waves, schedule_stream};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::operator::waves::count_returned;
use crate::store::service::streams::delays::may_any_instance_claim;
use crate::store::service::writes::waves;
use crate::store::{AuditedTx, ReadTx};

pub(in crate::changes::verbs::replay) struct WaveRules<'a> {
    pub is_disabled: bool,
    pub late_types: &'a LateTypes,
}

impl WaveRules<'_> {
    /// Says which items are sent in waves, or objects to them if they can't be.
    pub async fn check(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<ReplayItem>],
    ) -> Result<()> {
        let items = planned.iter().filter_map(|item| item.facts.as_ref());
        let (mut streams, meeting) = self.find_streams(items);
        // Nothing can overtake a message from behind a parked one.
        let lines = waves::fetch_lines(tx, &meeting, self.late_types).await?;
        streams.extend(meeting.into_iter().filter(|stream| {
            let first = lines.get(stream).and_then(|line| line.first());
            first.is_some_and(|it| it.state != LineState::Postponed)
        }));
        if streams.is_empty() {
            return Ok(());
        }

        let objection = self.object(tx).await?;
        for item in planned {
            let stream = item.facts.as_ref().and_then(outbox_stream);
            if !stream.is_some_and(|stream| streams.contains(&stream)) {
                continue;
            }
            match &objection {
                Some(objection) => item.objections.push(objection.clone()),
                None => item.effects.push(Effect::new(
                    "Its stream is sent in waves, which keeps its order.",
                    "Their streams are sent in waves, which keeps their order.",
                )),
            }
        }
        Ok(())
    }

    async fn object(&self, tx: &mut ReadTx<'_>) -> Result<Option<Objection>> {
        let (one, many) = if self.is_disabled {
            (
                "Without waves, the service may send its stream out of order.",
                "Without waves, the service may send their streams out of order.",
            )
        } else if may_any_instance_claim(tx).await? {
            return Ok(None);
        } else {
            (
                "Its stream needs waves to stay in order, so wait until an instance claims work.",
                ObjectionCode::NeedsWaves.about_many(),
            )
        };
        Ok(Some(
            Objection::unless(NO_WAVES, ObjectionCode::NeedsWaves, one).with_plural(many),
        ))
    }

    /// The streams in which the service would reorder these items, and the others in which it could
    /// swap one with a waiting row.
    fn find_streams<'i>(
        &self,
        items: impl Iterator<Item = &'i ReplayItem>,
    ) -> (BTreeSet<Uuid>, Vec<Uuid>) {
        let mut by_stream: BTreeMap<Uuid, Vec<&ReplayItem>> = BTreeMap::new();
        for item in items.filter(|item| item.message.has_ids_out_of_order) {
            if let Some(stream) = outbox_stream(item) {
                by_stream.entry(stream).or_default().push(item);
            }
        }

        let (mut reordered, mut meeting) = (BTreeSet::new(), Vec::new());
        for (stream, mut items) in by_stream {
            items.sort_by_key(|item| item.neighbours.emission_rank);
            let line = Vec::from_iter(items.iter().map(|item| self.to_entry(item)));
            if !later_waves(&line).is_empty() {
                reordered.insert(stream);
            } else if items.iter().any(|it| it.neighbours.has_id_out_of_order) {
                meeting.push(stream);
            }
        }
        (reordered, meeting)
    }

    fn to_entry(&self, item: &ReplayItem) -> LineEntry {
        let letter = &item.message.choice.chosen.letter;
        LineEntry {
            id: message_id(item),
            state: LineState::Due,
            has_failed: false,
            may_be_late: self.late_types.includes(&letter.message_type),
            is_replayed: true,
            due_in: Duration::ZERO,
        }
    }

    /// Makes the later waves of messages that were just requeued wait, and returns their streams.
    pub async fn begin(
        &self,
        tx: &mut AuditedTx<'_>,
        requeued: &[&ReplayItem],
    ) -> Result<BTreeSet<Uuid>> {
        if self.is_disabled || tx.is_dry_run() || !tx.rules().sorts_by_id {
            return Ok(BTreeSet::new());
        }

        let (mut needing_waves, meeting) = self.find_streams(requeued.iter().copied());
        needing_waves.extend(meeting);
        let requeued_ids = BTreeSet::from_iter(requeued.iter().map(|item| message_id(item)));
        // The waves of an earlier chunk may be waiting there.
        let joining = requeued.iter().filter(|it| it.neighbours.latest.is_some());
        let mut streams = BTreeSet::from_iter(joining.filter_map(|item| outbox_stream(item)));
        streams.extend(&needing_waves);

        let mut lines = waves::fetch_lines(tx, &Vec::from_iter(streams), self.late_types).await?;
        lines.retain(|stream, line| {
            // What follows a postponed message waits for that one instead.
            let last_requeued = line.iter().rposition(|it| requeued_ids.contains(&it.id));
            let mut following = last_requeued.unwrap_or(0)..line.len();
            let blocker = following.find(|&index| line[index].state == LineState::Postponed);
            line.truncate(blocker.unwrap_or(line.len()));

            let has_waves =
                needing_waves.contains(stream) || line.iter().any(LineEntry::is_in_wave);
            has_waves && !later_waves(line).is_empty()
        });
        let times = lines.values().flat_map(|line| schedule_stream(line));
        waves::hold(tx, &Vec::from_iter(times)).await?;
        Ok(lines.into_keys().collect())
    }
}

/// Keeps a later chunk from overtaking the messages that have returned, whatever its overrides.
pub(in crate::changes::verbs::replay) async fn object_behind_returned(
    tx: &mut AuditedTx<'_>,
    planned: &mut [PlannedItem<ReplayItem>],
) -> Result<()> {
    let has_earlier_chunks = tx.chunk().is_some_and(|first_ordinal| first_ordinal > 0);
    if !has_earlier_chunks || !tx.rules().sorts_by_id {
        return Ok(());
    }

    let operation = tx.operation_id();
    let returned = count_returned(tx, operation).await?;
    for item in planned {
        let stream = item.facts.as_ref().and_then(outbox_stream);
        if stream.is_some_and(|stream| returned.contains_key(&stream)) {
            let objection = Objection::new(
                ObjectionCode::OutOfOrder,
                "Earlier messages of its stream have returned. Repeat the replay to send them all.",
            );
            let many = "Earlier messages of their streams have returned. Repeat the replay to send them all.";
            item.objections = vec![objection.with_plural(many)];
        }
    }
    Ok(())
}

pub(in crate::changes::verbs::replay) fn outbox_stream(item: &ReplayItem) -> Option<Uuid> {
    match item.message.table {
        Some(WorkTable::Outbox) => item.message.stream_id,
        _ => None,
    }
}
