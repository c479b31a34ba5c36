//! The items that a prompt offers to include, although newer messages may have overtaken them.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::change::PlannedItem;

#[derive(Debug, Default)]
pub struct RiskOffer {
    pub count: u64,
    /// How many of them only wait for the others.
    pub follower_count: u64,
    pub ids: Vec<Uuid>,
    /// The override flags that accepting the offer grants.
    pub flags: BTreeSet<&'static str>,
    /// Whether the other items can't be changed without these.
    pub is_indivisible: bool,
    /// The dead letters that the service would retry by itself, with the same risk, by the ids of
    /// their items.
    pub retried_anyway: BTreeMap<Uuid, Uuid>,
    /// When the last of those is due.
    pub last_retry_at: Option<Instant>,
}

impl RiskOffer {
    pub(super) fn add(
        &mut self,
        item: &PlannedItem<()>,
        has_own_risk: bool,
        retry_at: Option<Instant>,
    ) {
        self.count += 1;
        self.follower_count += u64::from(!has_own_risk);
        self.ids.push(item.requested_id);

        if retry_at.is_some()
            && let Some(dead_letter_id) = item.dead_letter_id()
        {
            self.retried_anyway
                .insert(item.requested_id, dead_letter_id);
            self.last_retry_at = self.last_retry_at.max(retry_at);
        }
    }
}
