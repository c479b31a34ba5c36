//! The rules of `unpark`, which returns parked work rows to their earlier schedule.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::guards::rerun::{self, RerunGuard};
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::followers::StreamQueues;
use crate::changes::verbs::work_rows::retention::{self, InboxRenewals, RetentionFlag};
use crate::changes::{ItemSubject, Locks, OnLocked, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, Objection, PlannedItem};
use crate::domain::no_op::NoOp;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::work_rows::parks::{self, RecordedPark};
use crate::store::{AuditedTx, ReadTx};

pub struct UnparkVerb {
    queues: StreamQueues,
    attempt_limit: AttemptLimitArgs,
    retention: RetentionFlag,
    renewals: InboxRenewals,
    guards: work_rows::WorkRowGuardArgs,
    rerun: RerunGuard,
}

/// The schedule that a parked row returns to.
struct RestoredSchedule {
    scheduled_for: Option<Instant>,
    effect: Sentences,
}

/// Finds the schedules that parked rows return to. Rows that are not parked are left out.
async fn fetch_restored_schedules(
    tx: &mut ReadTx<'_>,
    rows: impl Iterator<Item = &WorkRow>,
) -> Result<BTreeMap<Uuid, RestoredSchedule>> {
    let rows: Vec<&WorkRow> = rows.filter(|row| row.scheduled_for.is_some()).collect();
    let ids: Vec<Uuid> = rows.iter().map(|row| row.message_id).collect();
    let parks = parks::fetch_latest(tx, &ids).await?;

    let mut schedules = BTreeMap::new();
    for row in rows {
        let park = parks.iter().find(|park| park.is_in_effect(row));
        if let Some(schedule) = restored_schedule(row, park, tx.now()) {
            schedules.insert(row.message_id, schedule);
        }
    }
    Ok(schedules)
}

/// Returns the schedule that a row returns to, or `None` if it is not parked. `park` is the record
/// of the park, if whizbang parked the row.
fn restored_schedule(
    row: &WorkRow,
    park: Option<&RecordedPark>,
    now: Instant,
) -> Option<RestoredSchedule> {
    match park {
        Some(park) if park.scheduled_before != Some(Instant::Infinity) => {
            let scheduled_for = park.scheduled_before;
            let schedule = match scheduled_for {
                Some(time) if time > now => format!("It is scheduled for {}", time.rfc3339()),
                _ => "It can run now".to_owned(),
            };

            Some(RestoredSchedule {
                scheduled_for,
                effect: format!("{schedule}, as before {} parked it.", park.actor).into(),
            })
        }
        _ if park.is_some() || row.is_parked() => Some(RestoredSchedule {
            scheduled_for: Some(now),
            effect: "It can run now.".into(),
        }),
        _ => None,
    }
}

impl UnparkVerb {
    pub fn new(
        attempt_limit: AttemptLimitArgs,
        retention: RetentionFlag,
        guards: work_rows::WorkRowGuardArgs,
        rerun: RerunGuard,
    ) -> Self {
        Self {
            attempt_limit,
            retention,
            guards,
            rerun,
            renewals: InboxRenewals::default(),
            queues: StreamQueues::default(),
        }
    }
}

impl Verb for UnparkVerb {
    type Facts = WorkRow;

    fn action(&self) -> ChangeAction {
        ChangeAction::Unpark
    }

    fn begin_batch(&self, table: Option<WorkTable>) {
        self.guards.restrict_to(table);
        self.queues.clear();
    }

    fn overrides(&self) -> Vec<&'static str> {
        let mut overrides = self.guards.override_flags();
        overrides.extend(self.rerun.override_flags());
        overrides.extend(self.attempt_limit.override_flags());
        overrides.extend(self.retention.override_flags());
        overrides
    }

    fn parameters(&self) -> Value {
        recorded::merge([json!(self.attempt_limit), self.guards.parameters()])
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected.without_no_ops([NoOp::NotParked])
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<PlannedItem<WorkRow>>> {
        let mut planned = work_rows::find(tx, ids, &self.guards, self.action()).await?;
        self.queues.load(tx, &planned).await?;
        let schedules = fetch_restored_schedules(tx, work_rows::rows(planned.iter())).await?;
        let retention = retention::fetch_inbox_retention(tx, &planned).await?;
        let now = tx.now();

        for item in &mut planned {
            let Some(row) = item.facts.as_ref() else {
                continue;
            };

            item.objections
                .extend(work_rows::object_if_state_missing(row, self.guards.table()));
            let restored = schedules.get(&row.message_id);
            match restored {
                Some(restored) => {
                    item.effect.clone_from(&restored.effect);
                    self.queues
                        .set_due(row, work_rows::is_due(restored.scheduled_for, now));
                }
                None if row.coalesce_group.is_some() => {
                    item.objections
                        .push(Objection::new("not-parked", "it is not parked"));
                }
                None => item.objections.push(Objection::new(
                    "not-parked",
                    format!(
                        "it is not parked; if it is waiting for a retry, use {} to run it now",
                        work_rows::suggest_command("retry", row.message_id, self.guards.table())
                    ),
                )),
            }

            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.objections.extend(work_rows::object_if_coalescing(row));
            item.warnings
                .extend(work_rows::claim_warning(row, tx.capabilities()));

            let due = restored.and_then(|restored| restored.scheduled_for);
            self.renewals
                .check(item, due, retention, now, self.guards.table());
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
        let rows = items.iter().filter_map(|(_, item)| item.facts.as_ref());
        let schedules = fetch_restored_schedules(tx, rows).await?;
        let schedule = |row: &WorkRow| schedules.get(&row.message_id)?.scheduled_for;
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
