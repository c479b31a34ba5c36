//! The rules of `stream set-aside`. Its items are the rows that block their streams. It leaves
//! them as they are, and the engine sets their followers aside as after any other change.

use serde_json::{Value, json};

use super::WorkRowGuardArgs;
use super::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::base::text::counted;
use crate::changes::done;
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::claim_window::set_aside_forecast;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::overtaking;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::{AuditedTx, ReadTx};

pub type SetAsideVerb = WorkRowVerb<SetAsideRule>;

pub struct SetAsideRule;

impl SetAsideVerb {
    pub fn new() -> Self {
        Self {
            rule: SetAsideRule,
            guards: WorkRowGuardArgs::default(),
        }
    }
}

impl WorkRowRule for SetAsideRule {
    const ACTION: ChangeAction = ChangeAction::SetAside;

    async fn plan(
        &self,
        _: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        for item in planned {
            let Some(facts) = &item.facts else { continue };
            if facts.was_set_aside {
                item.effects.push(Effect::new(
                    "It was left behind, and returns with its followers.",
                    "They were left behind, and return with their followers.",
                ));
                continue;
            }
            if facts.will_be_due() {
                let message = "it no longer blocks its stream";
                item.objections
                    .push(Objection::new(ObjectionCode::MovedOn, message));
            }

            if let Some(count) = facts.batch.queues.follower_count(&facts.row) {
                let messages = counted(count, "message", "messages");
                item.effects
                    .push(Effect::detail(format!("It still blocks {messages}.")));
            }
            if facts.row.table == WorkTable::Perspective {
                item.warnings.push(overtaking::set_aside_warning());
            } else {
                item.effects.push(Effect::new(
                    "The stream continues in order once this message is released.",
                    "The streams continue in order once these messages are released.",
                ));
            }
            item.effects.push(set_aside_forecast());
        }
        Ok(())
    }

    fn preview_after(&self, _: &PlannedRow) -> Value {
        json!({})
    }

    async fn apply(
        &self,
        _: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let outcome = |(_, item): &(i32, &PlannedItem<_>)| done(item, json!({}));
        Ok(items.iter().map(outcome).collect())
    }
}
