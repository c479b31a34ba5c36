//! The rules of `release`, which clears the leases of work rows.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::changes::verbs::work_rows::retention::{self, RetentionFlag};
use crate::changes::verbs::work_rows::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::changes::verbs::work_rows::{self, attempt_limit, followers};
use crate::changes::{done, moved};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::operator::images;
use crate::store::service::writes::result_check::{self, AssignedValues};
use crate::store::service::writes::{schedules, wakeups};
use crate::store::{AuditedTx, ReadTx};

pub type ReleaseLeaseVerb = WorkRowVerb<ReleaseLeaseRule>;

pub struct ReleaseLeaseRule {
    retention: RetentionFlag,
}

impl ReleaseLeaseVerb {
    pub fn new(retention: RetentionFlag, guards: work_rows::WorkRowGuardArgs) -> Self {
        let rule = ReleaseLeaseRule { retention };
        Self { rule, guards }
    }
}

impl WorkRowRule for ReleaseLeaseRule {
    const ACTION: ChangeAction = ChangeAction::Release;

    fn overrides(&self) -> Vec<&'static str> {
        self.retention.override_flags()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected.without_no_ops([NoOp::NotLeased])
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        let retention = retention::fetch_inbox_retention(tx, planned).await?;
        let now = tx.now();

        for item in planned {
            let Some(PlannedRow { row, batch, .. }) = &item.facts else {
                continue;
            };
            let Some(holder) = row.instance_id else {
                item.objections
                    .extend(work_rows::object_if_state_missing(row, batch.table));
                item.objections
                    .push(Objection::new(ObjectionCode::NoLease, "it is not leased"));
                continue;
            };

            let is_holder_alive = item.has_objection(ObjectionCode::Leased);
            let lease_state = match row.lease_expiry {
                _ if is_holder_alive => Effect::new(
                    "The instance is still running.",
                    "Their instances are still running.",
                ),
                Some(expiry) if expiry < now => {
                    Effect::detail(format!("The lease expired {}.", expiry.relative_to(now)))
                }
                _ => Effect::detail("The instance is gone."),
            };
            item.effects = vec![
                Effect::detail(format!("Instance {holder} no longer holds it.")),
                lease_state,
            ];
            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.warnings.extend(work_rows::coalescing_note(row));

            let future_schedule = row.scheduled_for.filter(|time| *time > now);
            if let Some(time) = future_schedule {
                item.warnings.push(match time {
                    Instant::Infinity => Warning::new("It stays parked.", "They stay parked."),
                    time => Warning::new(
                        format!("It is still scheduled for {}.", time.date_and_time()),
                        "They are still scheduled for later.",
                    ),
                });
            }

            item.warnings.extend(attempt_limit::at_limit_warning(
                row,
                batch.limits.of(row.table),
            ));
            item.warnings
                .extend(work_rows::claim_warning(row, tx.rules()));

            retention::renew_or_check(item, retention);
        }

        Ok(())
    }

    fn add_batch_notes(&self, planned: &mut [PlannedItem<PlannedRow>], overrides: &[&'static str]) {
        followers::warn_about_blockers(planned, overrides);
    }

    fn preview_after(&self, facts: &PlannedRow) -> Value {
        assigned_values(facts)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut changed_ids = BTreeSet::new();
        for table in WorkTable::ALL {
            let mut rows = work_rows::rows_in_table(items, table);
            rows.retain(|(_, facts)| facts.row.instance_id.is_some());
            if rows.is_empty() {
                continue;
            }

            changed_ids.extend(release(tx, table, &rows).await?);
            let streams: Vec<Option<Uuid>> =
                rows.iter().map(|(_, facts)| facts.row.stream_id).collect();
            wakeups::wake_for_work(tx, table, &streams).await?;
        }

        let outcome = |item: &PlannedItem<PlannedRow>| match item.facts.as_ref() {
            Some(facts) if changed_ids.contains(&facts.row.message_id) => {
                done(item, assigned_values(facts))
            }
            _ => moved(item),
        };

        Ok(items.iter().map(|(_, item)| outcome(item)).collect())
    }
}

/// The new values of the columns that a release changes.
fn assigned_values(facts: &PlannedRow) -> Value {
    let mut values = json!({"instance_id": null, "lease_expiry": null});
    if facts.is_renewed {
        values["received_at"] = json!(facts.batch.now);
    }
    values
}

/// Clears the leases of the rows of one table, and returns the ids of those that were changed.
async fn release(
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
            columns: assigned_values(facts),
        })
        .collect();
    let write = async |tx: &mut AuditedTx<'_>| {
        let released = schedules::release_leases(tx, table, &ids).await?;
        retention::apply_renewals(tx, rows, &released).await?;
        Ok(released)
    };
    let operation = tx.operation_id();
    result_check::change_and_verify(tx, table, operation, assigned, write).await
}
