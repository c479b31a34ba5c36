//! Lets an item be changed if the earlier message that it has to wait for is changed with it.
//!
//! The objection to such an item is said to *lapse*.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::domain::change::PlannedItem;
use crate::domain::objection::Objection;

/// The objections that have lapsed, by the id of their item. Each applies again if the earlier item
/// fails.
#[derive(Default)]
pub(super) struct LapsedObjections {
    by_item: BTreeMap<Uuid, Objection>,
}

impl LapsedObjections {
    /// Removes the objections that lapse because the awaited dead letter is ready, either in this
    /// batch or in an earlier one (`earlier_ready_ids`).
    pub fn take_from<F>(
        planned: &mut [PlannedItem<F>],
        overrides: &[&'static str],
        earlier_ready_ids: &BTreeSet<Uuid>,
    ) -> Self {
        let mut waiting_by_awaited_id: BTreeMap<Uuid, Vec<usize>> = BTreeMap::new();
        for (index, item) in planned.iter().enumerate() {
            for objection in &item.objections {
                if let Some(awaited) = objection.lapses_with {
                    waiting_by_awaited_id
                        .entry(awaited)
                        .or_default()
                        .push(index);
                }
            }
        }

        let mut ready_ids: Vec<Uuid> = waiting_by_awaited_id
            .keys()
            .copied()
            .filter(|dead_letter_id| earlier_ready_ids.contains(dead_letter_id))
            .collect();
        ready_ids.extend(
            planned
                .iter()
                .filter(|item| item.is_ready(overrides))
                .filter_map(PlannedItem::dead_letter_id),
        );

        let mut lapsed = Self::default();
        while let Some(dead_letter_id) = ready_ids.pop() {
            for index in waiting_by_awaited_id
                .remove(&dead_letter_id)
                .unwrap_or_default()
            {
                let item = &mut planned[index];
                let removed = item.objections.extract_if(.., |objection| {
                    objection.lapses_with == Some(dead_letter_id)
                });
                lapsed
                    .by_item
                    .extend(removed.map(|objection| (item.requested_id, objection)));

                if item.is_ready(overrides) {
                    ready_ids.extend(item.dead_letter_id());
                }
            }
        }

        lapsed
    }

    /// Puts back the objections of the items whose earlier item is no longer ready.
    pub fn reinstate<F>(&self, planned: &mut [PlannedItem<F>], overrides: &[&'static str]) {
        for item in planned.iter_mut() {
            item.objections
                .extend(self.by_item.get(&item.requested_id).cloned());
        }
        // Remove again the objections whose earlier item is still ready.
        Self::take_from(planned, overrides, &BTreeSet::new());
    }

    /// Returns the lapsed objection to an item. It applies again unless the dead letter that it
    /// names is changed first.
    pub fn for_item<F>(
        &self,
        item: &PlannedItem<F>,
        overrides: &[&'static str],
    ) -> Option<&Objection> {
        self.by_item
            .get(&item.requested_id)
            .filter(|objection| objection.applies_despite(overrides))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::change::ItemTarget;
    use crate::domain::objection::ObjectionCode;
    use crate::domain::recorded::Recorded;

    fn item(number: u128, waits_for: Option<u128>) -> PlannedItem<()> {
        let id = Uuid::from_u128(number);
        let objection = |earlier| {
            Objection::unless("--force", ObjectionCode::OutOfOrder, "")
                .with_lapse_on(Uuid::from_u128(earlier))
        };

        PlannedItem {
            requested_id: id,
            target: Some(ItemTarget {
                source_table: Recorded::Unknown(String::new()),
                message_id: id,
                dead_letter_id: Some(id),
                stream_id: None,
            }),
            objections: waits_for.map(objection).into_iter().collect(),
            warnings: Vec::new(),
            effects: Vec::new(),
            facts: Some(()),
        }
    }

    fn readiness<const N: usize>(mut items: [PlannedItem<()>; N], earlier: &[u128]) -> [bool; N] {
        let earlier = earlier.iter().copied().map(Uuid::from_u128).collect();
        LapsedObjections::take_from(&mut items, &[], &earlier);
        items.map(|item| item.is_ready(&[]))
    }

    #[test]
    fn a_whole_stream_is_ready_in_any_order() {
        assert_eq!(
            readiness([item(3, Some(2)), item(1, None), item(2, Some(1))], &[]),
            [true; 3]
        );
    }

    #[test]
    fn everything_behind_a_missing_or_refused_item_stays_refused() {
        assert_eq!(
            readiness([item(2, Some(1)), item(3, Some(2))], &[]),
            [false; 2]
        );

        let mut refused = item(2, Some(1));
        refused
            .objections
            .push(Objection::new(ObjectionCode::TooLong, ""));
        assert_eq!(
            readiness([item(1, None), refused, item(3, Some(2))], &[]),
            [true, false, false]
        );
    }

    #[test]
    fn an_objection_holds_again_if_the_earlier_item_drops_out() {
        let mut items = [
            item(3, Some(2)),
            item(2, Some(1)),
            item(1, None),
            item(5, Some(4)),
            item(4, None),
        ];
        let lapsed = LapsedObjections::take_from(&mut items, &[], &BTreeSet::new());

        items[2]
            .objections
            .push(Objection::new(ObjectionCode::Locked, ""));
        lapsed.reinstate(&mut items, &[]);

        assert_eq!(
            items.map(|item| item.is_ready(&[])),
            [false, false, false, true, true]
        );
    }

    #[test]
    fn an_item_of_an_earlier_batch_counts() {
        assert_eq!(
            readiness([item(2, Some(1)), item(3, Some(2))], &[1]),
            [true; 2]
        );
    }
}
