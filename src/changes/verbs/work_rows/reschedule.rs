//! Changes the schedules of work rows, for `park`, `unpark` and `retry`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use uuid::Uuid;

use super::retention::InboxRenewals;
use super::{append_woken, is_due, rows_in_table};
use crate::base::instant::Instant;
use crate::changes::{done, moved};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::{ItemOutcome, PlannedItem};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::operator::images;
use crate::store::service::writes::result_check::{self, AssignedValues};
use crate::store::service::writes::{schedules, wakeups};

/// Saves the rows, then reschedules them, clears their leases and applies `renewals`.
///
/// Wakes the instances that can claim a row immediately.
pub async fn reschedule(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<WorkRow>)],
    reset_attempts: bool,
    renewals: &InboxRenewals,
    schedule: impl Fn(&WorkRow) -> Option<Instant>,
) -> Result<Vec<ItemOutcome>> {
    let change = ScheduleChange {
        schedule: &schedule,
        reset_attempts,
        renewals,
        now: tx.now(),
    };

    let mut changed_ids = BTreeSet::new();
    let mut woken = BTreeMap::new();
    for table in WorkTable::ALL {
        let rows = rows_in_table(items, table);
        if rows.is_empty() {
            continue;
        }
        changed_ids.extend(change.apply(tx, table, &rows).await?);

        let claimable_streams: Vec<Option<Uuid>> = rows
            .iter()
            .filter(|(_, row)| changed_ids.contains(&row.message_id) && change.makes_due(row))
            .map(|(_, row)| row.stream_id)
            .collect();
        if !claimable_streams.is_empty() {
            woken.insert(
                table,
                wakeups::wake_for_work(tx, table, &claimable_streams).await?,
            );
        }
    }

    let outcome = |item: &PlannedItem<WorkRow>| match &item.facts {
        Some(row) if changed_ids.contains(&row.message_id) => {
            let woken = if change.makes_due(row) {
                woken.get(&row.table)
            } else {
                None
            };
            let message = append_woken(&item.effect, woken);
            done(item, message, change.audit_after(row))
        }
        _ => moved(item),
    };
    Ok(items.iter().map(|(_, item)| outcome(item)).collect())
}

struct ScheduleChange<'a> {
    schedule: &'a dyn Fn(&WorkRow) -> Option<Instant>,
    reset_attempts: bool,
    renewals: &'a InboxRenewals,
    now: Instant,
}

impl ScheduleChange<'_> {
    fn scheduled_for(&self, row: &WorkRow) -> Option<Instant> {
        (self.schedule)(row)
    }

    fn makes_due(&self, row: &WorkRow) -> bool {
        is_due(self.scheduled_for(row), self.now)
    }

    /// The new values of the columns that change.
    fn assigned_values(&self, row: &WorkRow) -> Value {
        let mut values = json!({
            "scheduled_for": self.scheduled_for(row),
            "instance_id": null,
            "lease_expiry": null,
        });
        if self.reset_attempts {
            values["attempts"] = json!(0);
            values["failures"] = json!(row.failures.map(|_| 0));
        }
        if self.renewals.contains(row) {
            values["received_at"] = json!(self.now);
        }
        values
    }

    /// Builds a row's `after` value for the audit log.
    fn audit_after(&self, row: &WorkRow) -> Value {
        let mut after = self.assigned_values(row);
        after["scheduled_for_before"] = json!(row.scheduled_for);
        after["at_cap_before"] = json!(row.is_at_cap(DEFAULT_MAX_ATTEMPTS));
        after["at_most_once"] = json!(row.at_most_once_schedule.is_some());
        after
    }

    /// Saves, changes and verifies the rows of one table. Returns the ids of those that changed.
    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        rows: &[(i32, &WorkRow)],
    ) -> Result<BTreeSet<Uuid>> {
        let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
        let ids: Vec<Uuid> = rows.iter().map(|(_, row)| row.message_id).collect();
        images::save_work_rows(tx, table, &ordinals, &ids).await?;

        let assigned: Vec<AssignedValues> = rows
            .iter()
            .map(|&(ordinal, row)| AssignedValues {
                ordinal,
                message_id: row.message_id,
                columns: self.assigned_values(row),
            })
            .collect();
        let operation = tx.operation_id();
        let write = async |tx: &mut AuditedTx<'_>| self.write(tx, table, rows).await;
        result_check::change_and_verify(tx, table, operation, assigned, write).await
    }

    async fn write(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        rows: &[(i32, &WorkRow)],
    ) -> Result<BTreeSet<Uuid>> {
        let rows = || rows.iter().map(|(_, row)| *row);
        let (without_state, with_state): (Vec<&WorkRow>, Vec<&WorkRow>) =
            rows().partition(|row| row.is_state_missing);

        let updates = with_state
            .into_iter()
            .map(|row| (row.message_id, self.assigned_values(row)));
        let mut changed_ids = schedules::reschedule(tx, table, updates).await?;

        if !without_state.is_empty() {
            let ids: Vec<Uuid> = without_state.iter().map(|row| row.message_id).collect();
            let times: Vec<Option<Instant>> = without_state
                .iter()
                .map(|row| self.scheduled_for(row))
                .collect();
            changed_ids.extend(schedules::insert_missing_states(tx, &ids, &times).await?);
        }

        self.renewals.apply(tx, rows(), &changed_ids).await?;
        Ok(changed_ids)
    }
}
