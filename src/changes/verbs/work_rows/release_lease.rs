//! The rules of `release`, which clears the leases of work rows.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::work_rows::followers::StreamQueues;
use crate::changes::verbs::work_rows::retention::{self, InboxRenewals, RetentionFlag};
use crate::changes::verbs::work_rows::{self, attempt_limit};
use crate::changes::{ItemSubject, Locks, OnLocked, Verb, done, moved};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::{ChangeAction, ItemOutcome, Objection, PlannedItem};
use crate::domain::no_op::NoOp;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::operator::images;
use crate::store::service::writes::result_check::{self, AssignedValues};
use crate::store::service::writes::{schedules, wakeups};
use crate::store::{AuditedTx, ReadTx};

pub struct ReleaseLeaseVerb {
    queues: StreamQueues,
    retention: RetentionFlag,
    renewals: InboxRenewals,
    guards: work_rows::WorkRowGuardArgs,
}

impl ReleaseLeaseVerb {
    pub fn new(retention: RetentionFlag, guards: work_rows::WorkRowGuardArgs) -> Self {
        Self {
            retention,
            guards,
            renewals: InboxRenewals::default(),
            queues: StreamQueues::default(),
        }
    }

    /// The new values of the columns that a release changes.
    fn assigned_values(&self, row: &WorkRow, now: Instant) -> Value {
        let mut values = json!({"instance_id": null, "lease_expiry": null});
        if self.renewals.contains(row) {
            values["received_at"] = json!(now);
        }
        values
    }

    /// Clears the leases of the rows of one table, and returns the ids of those that were changed.
    async fn release(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        rows: &[(i32, &WorkRow)],
        now: Instant,
    ) -> Result<BTreeSet<Uuid>> {
        let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
        let ids: Vec<Uuid> = rows.iter().map(|(_, row)| row.message_id).collect();
        images::save_work_rows(tx, table, &ordinals, &ids).await?;

        let assigned: Vec<AssignedValues> = rows
            .iter()
            .map(|&(ordinal, row)| AssignedValues {
                ordinal,
                message_id: row.message_id,
                columns: self.assigned_values(row, now),
            })
            .collect();
        let write = async |tx: &mut AuditedTx<'_>| {
            let released = schedules::release_leases(tx, table, &ids).await?;
            self.renewals
                .apply(tx, rows.iter().map(|(_, row)| *row), &released)
                .await?;
            Ok(released)
        };
        let operation = tx.operation_id();
        result_check::change_and_verify(tx, table, operation, assigned, write).await
    }
}

impl Verb for ReleaseLeaseVerb {
    type Facts = WorkRow;

    fn action(&self) -> ChangeAction {
        ChangeAction::Release
    }

    fn begin_batch(&self, table: Option<WorkTable>) {
        self.guards.restrict_to(table);
        self.queues.clear();
    }

    fn overrides(&self) -> Vec<&'static str> {
        [
            self.guards.override_flags(),
            self.retention.override_flags(),
        ]
        .concat()
    }

    fn parameters(&self) -> Value {
        self.guards.parameters()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected.without_no_ops([NoOp::NotLeased])
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<PlannedItem<WorkRow>>> {
        let mut planned = work_rows::find(tx, ids, &self.guards, self.action()).await?;
        self.queues.load(tx, &planned).await?;
        let retention = retention::fetch_inbox_retention(tx, &planned).await?;
        let now = tx.now();

        for item in &mut planned {
            let Some(row) = item.facts.as_ref() else {
                continue;
            };
            let Some(holder) = row.instance_id else {
                item.objections
                    .extend(work_rows::object_if_state_missing(row, self.guards.table()));
                item.objections
                    .push(Objection::new("no-lease", "it is not leased"));
                continue;
            };

            let is_holder_alive = item
                .objections
                .iter()
                .any(|objection| objection.code == "leased");
            let lease_state = match row.lease_expiry {
                _ if is_holder_alive => "The instance is still running.".to_owned(),
                Some(expiry) if expiry < now => {
                    format!("The lease expired {}.", expiry.relative_to(now))
                }
                _ => "The instance is gone.".to_owned(),
            };
            item.effect = Sentences::from_iter([
                format!("Instance {holder} no longer holds it."),
                lease_state,
            ]);
            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.warnings.extend(work_rows::coalescing_note(row));

            let future_schedule = row.scheduled_for.filter(|time| *time > now);
            self.queues.set_due(row, future_schedule.is_none());
            if let Some(time) = future_schedule {
                item.warnings.push(match time {
                    Instant::Infinity => "it stays parked".to_owned(),
                    time => format!("it is still scheduled for {}", time.rfc3339()),
                });
            }

            if row.is_at_cap(DEFAULT_MAX_ATTEMPTS) {
                item.warnings
                    .push(attempt_limit::at_limit_warning(row, DEFAULT_MAX_ATTEMPTS));
            }

            item.warnings
                .extend(work_rows::claim_warning(row, tx.capabilities()));

            let due = row.scheduled_for;
            self.renewals
                .check(item, due, retention, now, self.guards.table());
        }

        Ok(planned)
    }

    fn judge_batch(&self, planned: &mut [PlannedItem<WorkRow>], overrides: &[&'static str]) {
        self.queues.warn_about_blockers(planned, overrides);
    }

    async fn fetch_subjects(
        &self,
        _tx: &mut ReadTx<'_>,
        planned: &[PlannedItem<WorkRow>],
    ) -> Result<BTreeMap<Uuid, ItemSubject>> {
        Ok(work_rows::subjects(planned))
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        let located = work_rows::locate(tx, ids, &self.guards).await?;
        work_rows::lock(tx, located, &self.queues).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<WorkRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut changed_ids = BTreeSet::new();
        let mut woken = BTreeMap::new();
        let now = tx.now();
        for table in WorkTable::ALL {
            let mut rows = work_rows::rows_in_table(items, table);
            rows.retain(|(_, row)| row.instance_id.is_some());
            if rows.is_empty() {
                continue;
            }

            changed_ids.extend(self.release(tx, table, &rows, now).await?);
            let streams: Vec<Option<Uuid>> = rows.iter().map(|(_, row)| row.stream_id).collect();
            woken.insert(table, wakeups::wake_for_work(tx, table, &streams).await?);
        }

        let outcome = |item: &PlannedItem<WorkRow>| match item.facts.as_ref() {
            Some(row) if changed_ids.contains(&row.message_id) => {
                let message = work_rows::append_woken(&item.effect, woken.get(&row.table));
                done(item, message, self.assigned_values(row, now))
            }
            _ => moved(item),
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}
