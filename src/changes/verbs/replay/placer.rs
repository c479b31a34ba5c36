//! Chooses where in its stream each replayed message goes.

use std::collections::BTreeMap;
use std::time::Duration;

use uuid::Uuid;

use super::options::ReplayOptions;
use super::order::StreamOrder;
use super::plan::ReplayItem;
use crate::domain::change::PlannedItem;
use crate::domain::replay::arrival::{ArrivalLimits, place_arrivals};
use crate::domain::replay::facts::{BeforeImage, ReplayDetails};
use crate::domain::replay::objections::ReplayRules;
use crate::domain::replay::placement::{
    StreamPlacement, TailReason, UnplacedMessage, do_ids_contradict_order, place_messages,
};
use crate::domain::rerun::stale_arrival;
use crate::domain::tables::WorkTable;

pub(super) struct Placer<'a> {
    options: &'a ReplayOptions,
    order: &'a StreamOrder,
    rules: ReplayRules,
    limits: ArrivalLimits,
}

impl<'a> Placer<'a> {
    pub fn new(
        options: &'a ReplayOptions,
        order: &'a StreamOrder,
        rules: ReplayRules,
        inbox_retention: Duration,
    ) -> Self {
        let limits = ArrivalLimits {
            now: rules.now,
            too_old_at: stale_arrival(rules.now, inbox_retention),
        };
        Self {
            options,
            order,
            rules,
            limits,
        }
    }

    /// Places a row as if it had no neighbours.
    pub fn place_alone(
        &self,
        table: Option<WorkTable>,
        details: &ReplayDetails,
    ) -> StreamPlacement {
        let ArrivalLimits { now, too_old_at } = self.limits;
        let original = details.before_image.and_then(|before| before.created_at);
        let kept = match table {
            // The service's function uses the current time.
            Some(WorkTable::Inbox) if self.rules.release.follows_message => None,
            Some(WorkTable::Inbox) => original.filter(|&original| original > too_old_at),
            _ => original,
        };

        StreamPlacement::Alone(kept.unwrap_or(now).min(now))
    }

    /// Places the items that may be replayed among the waiting rows of their streams.
    pub fn place(&self, planned: &mut [PlannedItem<ReplayItem>]) {
        let overrides = self.options.overrides.override_flags();
        let mut lanes: BTreeMap<(WorkTable, Uuid), Vec<&mut ReplayItem>> = BTreeMap::new();
        for item in planned {
            let may_be_replayed = item.objections.iter().all(|objection| {
                objection.can_be_confirmed()
                    || objection.lapses_with.is_some()
                    || objection.flag.is_some_and(|flag| overrides.contains(&flag))
            });
            if may_be_replayed
                && let Some(replay) = &mut item.facts
                && let Some(lane) = replay.message.table.zip(replay.message.stream_id)
            {
                lanes.entry(lane).or_default().push(replay);
            }
        }

        for ((table, _), items) in lanes {
            match table {
                WorkTable::Outbox => self.place_outbox_rows(items),
                WorkTable::Inbox => self.place_received_events(items),
                // A projection item's place is that of its event.
                WorkTable::Perspective => {}
            }
        }
    }

    fn place_outbox_rows(&self, mut items: Vec<&mut ReplayItem>) {
        items.sort_by_key(|item| item.neighbours.emission_rank);
        let unplaced = Vec::from_iter(items.iter().map(|item| to_unplaced(item)));
        let places = place_messages(&unplaced, self.limits.now, self.options.at_tail);
        let has_ids_out_of_order =
            self.rules.release.sorts_by_id && do_ids_contradict_order(&unplaced);

        for (item, (placement, position)) in items.into_iter().zip(places) {
            item.message.placement = placement;
            item.message.position = position;
            item.message.has_ids_out_of_order = has_ids_out_of_order;
        }
    }

    /// Places the received events. Commands in the inbox have no order.
    fn place_received_events(&self, mut items: Vec<&mut ReplayItem>) {
        let id = |item: &ReplayItem| item.message.choice.chosen.letter.dead_letter_id;
        let gap = |item: &ReplayItem| self.order.later(id(item)).events?.gap;
        items.retain(|item| gap(item).is_some() || self.order.rank(id(item)).is_some());
        items.sort_by_key(|item| self.order.rank(id(item)));

        // The inbox can't have waves, because an event with a lower id passes a postponed one.
        let mut highest_ahead = None;
        let mut is_out_of_place = false;
        for item in items.iter_mut().filter(|item| gap(item).is_some()) {
            let message_id = Some(item.message.choice.chosen.letter.source_id);
            is_out_of_place |=
                highest_ahead > message_id || self.order.has_waiting_id_out_of_order(id(item));
            highest_ahead = highest_ahead.max(message_id);
            item.message.has_ids_out_of_order = self.rules.release.sorts_by_id && is_out_of_place;
        }

        // An older inbox has no places, and the service chooses those of its own recoveries.
        items.retain(|item| {
            self.rules.release.follows_message && !item.message.is_delegated_to_service
        });
        let gaps = Vec::from_iter(items.iter().filter_map(|item| gap(item)));
        let mut placements = place_arrivals(&gaps, self.limits);

        // A stored event has no gap, but a claim still takes it by its arrival time. So it goes
        // just before the next event. An unstored event can't get ahead of a stored one any more.
        let mut latest_free = self.limits.now;
        for item in items.into_iter().rev() {
            let in_gap = gap(item).and_then(|_| placements.pop());
            item.message.placement = match in_gap {
                Some(_) if self.options.at_tail && item.has_followers => {
                    StreamPlacement::Tail(self.limits.now, TailReason::Requested)
                }
                Some(placement) => placement,
                None => StreamPlacement::Alone(latest_free),
            };
            let arrival = item.message.placement.created_at();
            latest_free = latest_free.min(arrival.saturating_sub(Duration::from_micros(1)));
        }
    }
}

fn to_unplaced(item: &ReplayItem) -> UnplacedMessage {
    let letter = &item.message.choice.chosen.letter;
    let details = &item.message.details;

    let former = details.before_image.and_then(BeforeImage::former_place);
    // The service's recovery appends a row to its stream, which is not where its event belongs.
    let may_be_misplaced = details.event.is_some()
        && details
            .before_image
            .is_some_and(|before| before.was_requeued);
    let saved = if may_be_misplaced { None } else { former };

    UnplacedMessage {
        message_id: letter.source_id,
        former_place: saved,
        // Without a before-image, guess the time from the event or the emission. The neighbours
        // limit the guess.
        first_stored_at: former
            .map(|former| former.at)
            .or(details.event.map(|event| event.created_at))
            .or(item.neighbours.emitted_at),
        neighbours: item.neighbours,
    }
}
