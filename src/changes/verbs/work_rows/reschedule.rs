//! Changes the schedules of work rows, for `park`, `unpark` and `retry`.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use super::rule::PlannedRow;
use super::{is_due, retention, rows_in_table};
use crate::base::instant::Instant;
use crate::changes::{done, moved};
use crate::domain::audit_record::{ResetCounts, ScheduleColumns, ScheduleRecord};
use crate::domain::change::{ItemOutcome, PlannedItem};
use crate::domain::release::Rules;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::operator::images;
use crate::store::service::writes::result_check::{self, AssignedValues};
use crate::store::service::writes::{schedules, stream_holds, wakeups};

/// Saves the rows, then gives them their planned schedules and renewals, and clears their leases.
///
/// Wakes the instances that can claim a row immediately.
pub async fn reschedule(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &PlannedItem<PlannedRow>)],
    reset_attempts: bool,
) -> Result<Vec<ItemOutcome>> {
    let change = ScheduleChange { reset_attempts };

    let mut changed_ids = BTreeSet::new();
    for table in WorkTable::ALL {
        let rows = rows_in_table(items, table);
        if rows.is_empty() {
            continue;
        }
        changed_ids.extend(change.apply(tx, table, &rows).await?);

        let postponed = rows.iter().filter_map(|(_, facts)| {
            let was_due = is_due(facts.row.scheduled_for, facts.batch.now);
            (was_due && !facts.will_be_due()).then_some(facts.row.message_id)
        });
        stream_holds::hold_postponed(tx, table, postponed);

        let claimable_streams: Vec<Option<Uuid>> = rows
            .iter()
            .filter(|(_, facts)| changed_ids.contains(&facts.row.message_id) && facts.will_be_due())
            .map(|(_, facts)| facts.row.stream_id)
            .collect();
        if !claimable_streams.is_empty() {
            wakeups::wake_for_work(tx, table, &claimable_streams).await?;
        }
    }

    let outcome = |item: &PlannedItem<PlannedRow>| match &item.facts {
        Some(facts) if changed_ids.contains(&facts.row.message_id) => {
            done(item, change.audit_after(facts))
        }
        _ => moved(item),
    };
    Ok(items.iter().map(|(_, item)| outcome(item)).collect())
}

/// The `after` value that [`reschedule`] records for a row.
pub(super) fn rescheduled_values(facts: &PlannedRow, reset_attempts: bool) -> Value {
    ScheduleChange { reset_attempts }.audit_after(facts)
}

struct ScheduleChange {
    reset_attempts: bool,
}

impl ScheduleChange {
    /// The new values of the columns that change.
    fn assigned_columns(&self, facts: &PlannedRow) -> ScheduleColumns {
        ScheduleColumns {
            scheduled_for: facts.new_schedule,
            instance_id: (),
            lease_expiry: (),
            reset: self.reset_attempts.then(|| ResetCounts {
                attempts: 0,
                failures: facts.row.failures.map(|_| 0),
            }),
            received_at: facts.is_renewed.then_some(facts.batch.now),
        }
    }

    /// The same in the [form that this release needs](crate::domain::release::hold).
    fn stored_columns(&self, facts: &PlannedRow, rules: Rules) -> Value {
        let mut columns = json!(ScheduleColumns {
            scheduled_for: facts.new_schedule.map(|time| rules.stored_time(time)),
            ..self.assigned_columns(facts)
        });
        if rules.lends_failed_bit && !facts.row.is_state_missing {
            let status = facts.row.status.with_failed_bit(facts.has_failed_bit);
            columns["status"] = status.bits().into();
        }
        columns
    }

    /// Builds a row's `after` value for the audit log.
    fn audit_after(&self, facts: &PlannedRow) -> Value {
        let row = &facts.row;
        json!(ScheduleRecord {
            columns: self.assigned_columns(facts),
            scheduled_for_before: row.scheduled_for,
            at_cap_before: facts.attempt_limit().is_reached_by(row),
            at_most_once: row.at_most_once_schedule.is_some(),
            parked_until: facts.parked_until,
            ended_parks: facts.ended_parks.clone(),
        })
    }

    /// Saves, changes and verifies the rows of one table. Returns the ids of those that changed.
    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        rows: &[(i32, &PlannedRow)],
    ) -> Result<BTreeSet<Uuid>> {
        let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
        let ids: Vec<Uuid> = rows.iter().map(|(_, facts)| facts.row.message_id).collect();
        images::save_work_rows(tx, table, &ordinals, &ids).await?;

        let assigned: Vec<AssignedValues> = rows
            .iter()
            .map(|&(ordinal, facts)| AssignedValues {
                ordinal,
                message_id: facts.row.message_id,
                columns: self.stored_columns(facts, tx.rules()),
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
        rows: &[(i32, &PlannedRow)],
    ) -> Result<BTreeSet<Uuid>> {
        let (without_state, with_state): (Vec<&PlannedRow>, Vec<&PlannedRow>) = rows
            .iter()
            .map(|(_, facts)| *facts)
            .partition(|facts| facts.row.is_state_missing);

        let rules = tx.rules();
        let updates = with_state
            .into_iter()
            .map(|facts| (facts.row.message_id, self.stored_columns(facts, rules)));
        let mut changed_ids = schedules::reschedule(tx, table, updates).await?;

        if !without_state.is_empty() {
            let (ids, times): (Vec<Uuid>, Vec<Option<Instant>>) = without_state
                .iter()
                .map(|facts| (facts.row.message_id, facts.new_schedule))
                .unzip();
            changed_ids.extend(schedules::insert_missing_states(tx, &ids, &times).await?);
        }

        retention::apply_renewals(tx, rows, &changed_ids).await?;
        Ok(changed_ids)
    }
}
