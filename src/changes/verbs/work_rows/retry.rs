//! The rules of `retry`, which makes work rows due now or at a given time.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::changes::verbs::guards::rerun::{self, RerunGuard};
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::followers::StreamQueues;
use crate::changes::verbs::work_rows::retention::{self, InboxRenewals, RetentionFlag};
use crate::changes::{ItemSubject, Locks, OnLocked, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded;
use crate::flags::time::FutureTime;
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

pub struct RetryVerb {
    at: FutureTime,
    retention: RetentionFlag,
    renewals: InboxRenewals,
    attempt_limit: AttemptLimitArgs,
    guards: work_rows::WorkRowGuardArgs,
    rerun: RerunGuard,
    queues: StreamQueues,
}

impl RetryVerb {
    pub fn new(
        at: FutureTime,
        attempt_limit: AttemptLimitArgs,
        retention: RetentionFlag,
        guards: work_rows::WorkRowGuardArgs,
        rerun: RerunGuard,
    ) -> Self {
        Self {
            at,
            attempt_limit,
            retention,
            guards,
            rerun,
            renewals: InboxRenewals::default(),
            queues: StreamQueues::default(),
        }
    }
}

impl Verb for RetryVerb {
    type Facts = WorkRow;

    fn action(&self) -> ChangeAction {
        ChangeAction::Retry
    }

    fn begin_batch(&self, table: Option<WorkTable>) {
        self.guards.restrict_to(table);
        self.queues.clear();
    }

    fn overrides(&self) -> Vec<&'static str> {
        let mut overrides = self.guards.override_flags();
        overrides.extend(self.rerun.override_flags());
        overrides.extend(self.retention.override_flags());
        overrides.extend(self.attempt_limit.override_flags());
        overrides
    }

    fn parameters(&self) -> Value {
        recorded::merge([
            json!(self.attempt_limit),
            json!(RetryOptions {
                at: self.at.to_recorded()
            }),
            self.guards.parameters(),
        ])
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<PlannedItem<WorkRow>>> {
        let now = tx.now();
        let at = self.at.resolve(now)?;
        let mut planned = work_rows::find(tx, ids, &self.guards, self.action()).await?;
        self.queues.load(tx, &planned).await?;
        let retention = retention::fetch_inbox_retention(tx, &planned).await?;

        for item in &mut planned {
            let Some(row) = item.facts.as_ref() else {
                continue;
            };

            item.effect = match at {
                Some(time) => format!("It can run from {}.", time.rfc3339()).into(),
                None => "It can run now.".into(),
            };
            if row.is_state_missing {
                item.effect
                    .push("Its missing row in wh_inbox_state is created.");
            }

            self.queues.set_due(row, at.is_none());
            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.objections.extend(work_rows::object_if_coalescing(row));
            if at.is_some() {
                item.warnings.extend(self.queues.blocking_warning(row));
            }

            item.warnings
                .extend(work_rows::claim_warning(row, tx.capabilities()));
            self.renewals
                .check(item, at, retention, now, self.guards.table());
            self.attempt_limit.check(item);
        }

        rerun::check_work_rows(tx, &mut planned, |row| {
            row.is_parked().then_some((row.table, row.message_id))
        })
        .await?;
        work_rows::warn_about_parked(tx, &mut planned).await?;
        Ok(planned)
    }

    fn judge_batch(&self, planned: &mut [PlannedItem<WorkRow>], overrides: &[&'static str]) {
        if self.at.at().is_none() {
            self.queues.warn_about_blockers(planned, overrides);
        }
    }

    async fn fetch_subjects(
        &self,
        _tx: &mut ReadTx<'_>,
        planned: &[PlannedItem<WorkRow>],
    ) -> Result<BTreeMap<Uuid, ItemSubject>> {
        Ok(work_rows::subjects(planned))
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        // Reject a time in the past before waiting for a lock.
        self.at.resolve(tx.now())?;
        let located = work_rows::locate(tx, ids, &self.guards).await?;
        work_rows::lock(tx, located, &self.queues).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<WorkRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        // Without `--at` the schedule is cleared, so the row is due even for a worker whose clock
        // is behind.
        let schedule = |_: &WorkRow| self.at.at();
        work_rows::reschedule(
            tx,
            items,
            self.attempt_limit.reset_attempts,
            &self.renewals,
            schedule,
        )
        .await
    }
}
