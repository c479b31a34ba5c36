//! An approver's rejection of a repair, which stops jobs and the plans that were made before it.

use serde::{Deserialize, Serialize};

use super::SagaRepair;
use super::details::is_same_value;
use crate::base::instant::Instant;
use crate::domain::operation::Contributor;
use crate::domain::saga::Saga;

/// How far a saga has got.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct SagaPosition {
    pub state: Option<String>,
    pub version: Option<String>,
    /// Some stored rejections lack this.
    #[serde(default)]
    pub amount: Option<String>,
}

impl SagaPosition {
    pub fn of(saga: &Saga) -> Self {
        Self {
            state: saga.state.clone(),
            version: saga.version.clone(),
            amount: saga.amount.map(|amount| amount.to_string()),
        }
    }

    /// Whether the saga is known to have moved on from here, so that an approver would face another
    /// question. A new version or update time alone is no progress, because any retry sets them.
    fn is_left_by(&self, saga: &Saga) -> bool {
        let now = Self::of(saga);
        let differs = |then: &Option<String>, now: &Option<String>| {
            then.is_some() && !is_same_value(then.as_deref(), now.as_deref())
        };

        differs(&self.state, &now.state)
            || (differs(&self.version, &now.version) && differs(&self.amount, &now.amount))
    }
}

/// A rejection that nobody has overruled by making the same repair.
#[derive(Clone, Debug)]
pub struct RepairRejection {
    pub saga_id: String,
    /// The name of the [`SagaRepair`].
    pub repair: String,
    pub when_planned: SagaPosition,
    /// `None` if the approver could not read the saga, or if the stored rejection lacks it.
    pub when_rejected: Option<SagaPosition>,
    pub rejected_at: Instant,
    pub approver: Contributor,
    pub reason: String,
}

impl RepairRejection {
    /// Whether it is about this repair, and the saga hasn't moved on since the rejection.
    pub fn applies_to(&self, saga: &Saga, repair: SagaRepair) -> bool {
        let has_moved_on = match &self.when_rejected {
            Some(position) => position.is_left_by(saga),
            None => {
                let may_be_later = saga.updated_at.is_none_or(|at| at > self.rejected_at);
                may_be_later && self.when_planned.is_left_by(saga)
            }
        };
        self.saga_id == saga.saga_id && self.repair == repair.name() && !has_moved_on
    }

    pub fn describe(&self, repair: SagaRepair) -> String {
        let (approver, reason) = (&self.approver, &self.reason);
        format!(
            "the {} was rejected by {approver} (\"{reason}\")",
            repair.noun()
        )
    }
}
