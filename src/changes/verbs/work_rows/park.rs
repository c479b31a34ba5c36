//! The rules of `park`, which pauses work rows in their queue.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::changes::verbs::work_rows::followers::StreamQueues;
use crate::changes::verbs::work_rows::retention::{self, InboxRenewals, RetentionFlag};
use crate::changes::verbs::work_rows::{self, attempt_limit};
use crate::changes::{ItemSubject, Locks, OnLocked, Verb};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::{ChangeAction, ItemOutcome, Objection, PlannedItem};
use crate::domain::no_op::NoOp;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::{self, overrides};
use crate::flags::time::FutureTime;
use crate::store::operator::bulk::MemberSelection;
use crate::store::{AuditedTx, ReadTx};

/// The recorded end of a park without `--until`.
const INDEFINITELY: &str = "infinity";

#[derive(Deserialize, Serialize)]
pub struct ParkOptions {
    until: Option<String>,
}

impl ParkOptions {
    pub fn into_future_time(self) -> Result<FutureTime> {
        FutureTime::new(
            "the plan's --until",
            self.until.filter(|until| until != INDEFINITELY),
            work_rows::REPLAN_HINT,
        )
    }
}

overrides! {
    #[command(next_help_heading = "Guards")]
    pub struct ResetFlag {
        /// Reset the number of attempts, so that the service's maintenance doesn't dead-letter the
        /// message
        reset_attempts = "reset-attempts",
    }
}

pub struct ParkVerb {
    until: FutureTime,
    retention: RetentionFlag,
    reset: ResetFlag,
    guards: work_rows::WorkRowGuardArgs,
    queues: StreamQueues,
}

impl ParkVerb {
    pub fn new(
        until: FutureTime,
        retention: RetentionFlag,
        reset: ResetFlag,
        guards: work_rows::WorkRowGuardArgs,
    ) -> Self {
        Self {
            until,
            retention,
            reset,
            guards,
            queues: StreamQueues::default(),
        }
    }

    fn until(&self) -> Instant {
        self.until.at().unwrap_or(Instant::Infinity)
    }
}

impl Verb for ParkVerb {
    type Facts = WorkRow;

    fn action(&self) -> ChangeAction {
        ChangeAction::Park
    }

    fn begin_batch(&self, table: Option<WorkTable>) {
        self.guards.restrict_to(table);
        self.queues.clear();
    }

    fn overrides(&self) -> Vec<&'static str> {
        let mut overrides = self.guards.override_flags();
        overrides.extend(self.retention.override_flags());
        overrides.extend(self.reset.override_flags());
        overrides
    }

    fn parameters(&self) -> Value {
        let until = self
            .until
            .to_recorded()
            .unwrap_or_else(|| INDEFINITELY.to_owned());
        recorded::merge([
            json!(ParkOptions { until: Some(until) }),
            self.guards.parameters(),
        ])
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        // Parking until a time changes the schedule of a parked row too.
        if self.until.to_recorded().is_some() {
            selected
        } else {
            selected.without_no_ops([NoOp::Parked])
        }
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<PlannedItem<WorkRow>>> {
        self.until.resolve(tx.now())?;
        let until = self.until();
        let mut planned = work_rows::find(tx, ids, &self.guards, self.action()).await?;
        self.queues.load(tx, &planned).await?;

        let retention = retention::fetch_inbox_retention(tx, &planned).await?;

        let now = tx.now();
        for item in &mut planned {
            let Some(row) = item.facts.as_ref() else {
                continue;
            };

            item.effect = match until {
                Instant::Infinity => "It doesn't run until you unpark it.".into(),
                time => format!("It doesn't run until {}.", time.rfc3339()).into(),
            };

            if row.is_parked() && until == Instant::Infinity {
                item.objections
                    .push(Objection::new("parked", "it is already parked"));
            }

            // Parking until a time can make a row run sooner: it may be scheduled for later, or be
            // under a lease.
            let may_run_sooner =
                row.instance_id.is_some() || row.scheduled_for.is_some_and(|time| until < time);
            if until != Instant::Infinity && may_run_sooner {
                item.objections
                    .extend(work_rows::object_if_at_most_once(row));
            }

            item.objections
                .extend(work_rows::object_if_state_missing(row, self.guards.table()));
            item.objections.extend(work_rows::object_if_coalescing(row));
            item.warnings.extend(self.queues.blocking_warning(row));

            if let Some(warning) = attempt_limit::parked_past_limit_warning(row, tx.capabilities())
            {
                let promote =
                    work_rows::suggest_command("promote", row.message_id, self.guards.table());
                let message =
                    format!("{warning}; use {promote} to hold it as a dead letter instead");
                item.objections.push(Objection::unless(
                    attempt_limit::RESET_ATTEMPTS,
                    "past-cap",
                    message,
                ));
            } else if until != Instant::Infinity
                && row.is_at_cap(DEFAULT_MAX_ATTEMPTS)
                && !self.reset.reset_attempts
            {
                item.warnings
                    .push(attempt_limit::at_limit_warning(row, DEFAULT_MAX_ATTEMPTS));
            }

            retention::check(item, Some(until), retention, now, self.guards.table());
        }

        Ok(planned)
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
        self.until.resolve(tx.now())?;
        let located = work_rows::locate(tx, ids, &self.guards).await?;
        work_rows::lock(tx, located, &self.queues).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<WorkRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let reset_attempts = self.reset.reset_attempts;
        let schedule = |_: &WorkRow| Some(self.until());
        work_rows::reschedule(
            tx,
            items,
            reset_attempts,
            &InboxRenewals::default(),
            schedule,
        )
        .await
    }
}
