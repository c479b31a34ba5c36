//! The rules of `retry`, which makes work rows due now or at a given time.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::reschedule::{reschedule, rescheduled_values};
use crate::changes::verbs::work_rows::retention::{self, RetentionFlag};
use crate::changes::verbs::work_rows::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::changes::verbs::work_rows::{self, followers};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::postponement::ChangeEffect;
use crate::error::Result;
use crate::flags::recorded;
use crate::flags::time::FutureTime;
use crate::store::operator::bulk::MemberSelection;
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct RetryOptions {
    pub at: Option<String>,
}

impl RetryOptions {
    pub fn into_future_time(self) -> Result<FutureTime> {
        FutureTime::new("the plan's --at", self.at, work_rows::REPLAN_HINT)
    }
}

pub type RetryVerb = WorkRowVerb<RetryRule>;

pub struct RetryRule {
    at: FutureTime,
    retention: RetentionFlag,
    attempt_limit: AttemptLimitArgs,
}

impl RetryVerb {
    pub fn new(
        at: FutureTime,
        attempt_limit: AttemptLimitArgs,
        retention: RetentionFlag,
        guards: work_rows::WorkRowGuardArgs,
    ) -> Self {
        let rule = RetryRule {
            at,
            retention,
            attempt_limit,
        };
        Self { rule, guards }
    }
}

impl WorkRowRule for RetryRule {
    const ACTION: ChangeAction = ChangeAction::Retry;

    fn overrides(&self) -> Vec<&'static str> {
        [
            self.retention.override_flags(),
            self.attempt_limit.override_flags(),
        ]
        .concat()
    }

    fn parameters(&self) -> Value {
        recorded::merge([
            json!(self.attempt_limit),
            json!(RetryOptions {
                at: self.at.to_recorded()
            }),
        ])
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        let at = self.at.to_bound();
        selected
            .without_no_ops([NoOp::InWave])
            .sparing_postponed(at.map_or(ChangeEffect::Override, ChangeEffect::RunAt))
    }

    fn check_options(&self, tx: &ReadTx<'_>) -> Result<()> {
        self.at.resolve(tx.now()).map(drop)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        let at = self.at.at();
        let retention = retention::fetch_inbox_retention(tx, planned).await?;

        for item in &mut *planned {
            let Some(facts) = &mut item.facts else {
                continue;
            };

            // Without `--at` the schedule is cleared, so the row is due even for a worker whose
            // clock is behind.
            facts.new_schedule = at;
            facts.has_failed_bit |= at.is_some()
                && tx.rules().needs_failed_bit(facts.row.table)
                && !facts.row.is_timer();
            let PlannedRow { row, batch, .. } = &*facts;

            item.effects
                .push(at.map_or_else(Effect::due_now, work_rows::wait_until));
            if row.is_state_missing {
                item.effects.push(Effect::new(
                    "Its missing row in wh_inbox_state is created.",
                    "Their missing rows in wh_inbox_state are created.",
                ));
            }

            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.objections.extend(work_rows::object_if_coalescing(row));
            if at.is_some() {
                let (forecast, warnings) = facts.describe_postponing();
                item.effects.extend(forecast);
                item.warnings.extend(warnings);
            }

            item.warnings
                .extend(batch.queues.overtaking_warning(row, tx));
            item.warnings
                .extend(work_rows::claim_warning(row, tx.rules()));
            retention::renew_or_check(item, retention);
            self.attempt_limit.check(item);
        }

        work_rows::warn_about_passed(tx, planned).await
    }

    fn hastens(&self, facts: &PlannedRow) -> bool {
        facts.will_be_due() || facts.was_in_wave || facts.new_schedule < facts.row.scheduled_for
    }

    fn add_batch_notes(&self, planned: &mut [PlannedItem<PlannedRow>], overrides: &[&'static str]) {
        if self.at.at().is_none() {
            followers::warn_about_blockers(planned, overrides);
        }
    }

    fn preview_after(&self, facts: &PlannedRow) -> Value {
        rescheduled_values(facts, self.attempt_limit.reset_attempts)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        reschedule(tx, items, self.attempt_limit.reset_attempts).await
    }
}
