//! Skips the items of a stored plan that someone else has postponed or given up since.
//!
//! Whether a message is postponed, and whether the change would override that, is decided by the
//! rule of the filters, on the rows as they are now. The audit log only says what is new, because a
//! plan may have selected a postponed message on purpose.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::changes::verbs::work_rows::park::ParkOptions;
use crate::changes::verbs::work_rows::retry::RetryOptions;
use crate::domain::change::{ChangeAction, ItemTarget};
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::{ChangeEffect, Operator, OperatorRole};
use crate::domain::stop::INCLUDES_OTHERS;
use crate::error::Result;
use crate::flags::recorded::parse_options;
use crate::store::ReadTx;
use crate::store::operator::bulk::{self, OperationProgress, SparedPostponements, SparedRow};
use crate::store::operator::later_changes::LaterChange;

#[derive(Debug)]
pub struct StoredPlan {
    pub(super) id: Uuid,
    /// What it would do to a postponed message. `None` means that it only extends a postponement.
    effect: Option<ChangeEffect>,
    planner: String,
    planner_role: String,
    /// Whether the selection has left out everything that others had postponed.
    excludes_postponed: bool,
}

impl StoredPlan {
    pub fn new(id: Uuid, action: ChangeAction, operation: &OperationProgress) -> Result<Self> {
        use ChangeAction::{GiveUp, Hold, Park, Promote, Retry, RetryByService, Sweep};

        let parameters = &operation.parameters;
        let effect = match action {
            Park => {
                let until = parse_options::<ParkOptions>(parameters)?.into_future_time()?;
                if operation.selection[INCLUDES_OTHERS] == true {
                    until.to_bound().map(ChangeEffect::RunAt)
                } else {
                    until.to_bound().map(ChangeEffect::ParkUntil)
                }
            }
            Retry => {
                let at = parse_options::<RetryOptions>(parameters)?.into_future_time()?;
                let effect = at.to_bound().map(ChangeEffect::RunAt);
                effect.or(Some(ChangeEffect::Override))
            }
            Hold => None,
            _ => Some(ChangeEffect::Override),
        };

        // The guards refuse the stops of a replay or a release by themselves.
        let selection = &operation.selection;
        let excludes_postponed = matches!(
            action,
            GiveUp | Hold | Park | Promote | Retry | RetryByService | Sweep
        ) && selection["filter"].is_object()
            && selection["filter"]["status"].is_null()
            && selection[INCLUDES_OTHERS].is_null();
        Ok(Self {
            id,
            effect,
            planner: operation.actor.clone(),
            planner_role: operation.database_role.clone(),
            excludes_postponed,
        })
    }

    /// Returns the objections to `targets`, by index. `changes` has the same indexes.
    pub(super) async fn find_objections(
        &self,
        tx: &mut ReadTx<'_>,
        targets: &[Option<&ItemTarget>],
        changes: &BTreeMap<usize, LaterChange>,
    ) -> Result<BTreeMap<usize, Objection>> {
        let targets = targets.iter().enumerate();
        let targets = Vec::from_iter(targets.filter_map(|(index, it)| Some((index, (*it)?))));
        let own_id = |target: &ItemTarget| target.dead_letter_id.unwrap_or(target.message_id);
        let was_stopped = |index| {
            changes
                .get(&index)
                .is_some_and(|it| it.was_stopped_by_colleague)
        };

        // An undo names a dead letter, although its message may be queued.
        let stopped = targets.iter().filter(|(index, _)| was_stopped(*index));
        let ids = Vec::from_iter(stopped.flat_map(|(_, it)| [own_id(it), it.message_id]));
        let role = OperatorRole::Named(self.planner_role.clone());
        let mut overridden = self.find_overridden(tx, &ids, role).await?;

        // Only this finds what was postponed with SQL. The planner may have had several roles.
        if self.excludes_postponed {
            let ids = Vec::from_iter(targets.iter().map(|(_, target)| own_id(target)));
            overridden.extend(self.find_overridden(tx, &ids, OperatorRole::Any).await?);
        }

        let mut objections = BTreeMap::new();
        for (index, target) in targets {
            let give_up = changes.get(&index).filter(|it| it.is_given_up_by_colleague);
            let ids = [own_id(target), target.message_id];
            let (how, who) = if let Some(change) = give_up {
                ("given up", change.describe())
            } else if let Some(found) = ids.iter().find_map(|id| overridden.get(id)) {
                let actor = found.actor.as_deref().unwrap_or("someone");
                (found.kind.participle(), actor.to_owned())
            } else {
                continue;
            };
            let message = format!("It was {how} by {who} after the plan was stored.");
            let objection = Objection::new(ObjectionCode::StoppedSincePlan, message);
            objections.insert(index, objection);
        }
        Ok(objections)
    }

    /// Finds the postponements that the plan would override, other than the planner's own.
    async fn find_overridden(
        &self,
        tx: &mut ReadTx<'_>,
        ids: &[Uuid],
        role: OperatorRole,
    ) -> Result<BTreeMap<Uuid, SparedRow>> {
        let name = self.planner.clone();
        let spared = SparedPostponements {
            effect: self.effect.clone(),
            operator: Operator { name, role },
            spares_own: false,
        };
        bulk::find_spared(tx, ids, &spared).await
    }
}
