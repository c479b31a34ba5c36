//! An approver's rejection of a repair, which keeps jobs from making it.

use super::SagaRepair;
use crate::domain::operation::Contributor;
use crate::domain::saga::Saga;

/// A rejection that nobody has overruled by approving or making the same repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairRejection {
    pub saga_id: String,
    /// The name of the [`SagaRepair`].
    pub repair: String,
    /// The saga's revision in the plan. Earlier versions recorded only its version.
    pub revision: Option<String>,
    pub version: Option<String>,
    pub actor: String,
    pub database_role: String,
    pub reason: String,
}

impl RepairRejection {
    /// Whether it is about this repair of the saga as it is now.
    pub fn applies_to(&self, saga: &Saga, repair: SagaRepair) -> bool {
        let is_unchanged = match &self.revision {
            Some(revision) => *revision == saga.revision(),
            None => self.version == saga.version,
        };
        self.saga_id == saga.saga_id && self.repair == repair.name() && is_unchanged
    }

    pub fn describe(&self, repair: SagaRepair) -> String {
        let approver = Contributor::new(&self.actor, &self.database_role);
        format!(
            "the {} was rejected by {approver} (\"{}\")",
            repair.noun(),
            self.reason
        )
    }
}
