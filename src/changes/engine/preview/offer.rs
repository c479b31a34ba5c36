//! The items that a prompt offers to include, although newer messages may have overtaken them.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::base::instant::Instant;

#[derive(Debug, Default)]
pub struct RiskOffer {
    pub count: u64,
    /// How many of them only wait for the others.
    pub follower_count: u64,
    pub ids: Vec<Uuid>,
    /// The override flags that accepting the offer grants.
    pub flags: BTreeSet<&'static str>,
    /// How many of the items the service would change by itself, with the same risk.
    pub automatic_count: u64,
    /// When the last of those is due.
    pub last_automatic_at: Option<Instant>,
}

impl RiskOffer {
    pub(super) fn add(&mut self, id: Uuid, has_own_risk: bool, happens_anyway_at: Option<Instant>) {
        self.count += 1;
        self.follower_count += u64::from(!has_own_risk);
        self.ids.push(id);
        self.automatic_count += u64::from(happens_anyway_at.is_some());
        self.last_automatic_at = self.last_automatic_at.max(happens_anyway_at);
    }
}
