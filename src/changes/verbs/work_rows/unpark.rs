//! The rules of `unpark`, which returns parked work rows to their earlier schedule.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::reschedule::{reschedule, rescheduled_values};
use crate::changes::verbs::work_rows::retention::{self, RetentionFlag};
use crate::changes::verbs::work_rows::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::changes::verbs::work_rows::{self, followers};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::{ChangeEffect, Operator};
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::work_rows::parks::ScheduleHistory;
use crate::store::{AuditedTx, ReadTx};

pub type UnparkVerb = WorkRowVerb<UnparkRule>;

pub struct UnparkRule {
    operator: Operator,
    attempt_limit: AttemptLimitArgs,
    retention: RetentionFlag,
}

/// The schedule that a parked row returns to.
struct RestoredSchedule {
    scheduled_for: Option<Instant>,
    effect: Effect,
}

/// Finds the schedules that parked rows return to. Rows that are not parked are left out.
async fn fetch_restored_schedules(
    tx: &mut ReadTx<'_>,
    rows: impl Iterator<Item = &WorkRow>,
    operator: &Operator,
) -> Result<BTreeMap<Uuid, RestoredSchedule>> {
    let rows: Vec<&WorkRow> = rows.filter(|row| row.scheduled_for.is_some()).collect();
    let ids: Vec<Uuid> = rows.iter().map(|row| row.message_id).collect();
    let history = ScheduleHistory::fetch(tx, &ids).await?;

    let mut schedules = BTreeMap::new();
    for row in rows {
        if let Some(schedule) = restored_schedule(row, &history, operator, tx.now()) {
            schedules.insert(row.message_id, schedule);
        }
    }
    Ok(schedules)
}

/// Returns the schedule that a row returns to, or `None` if it is not parked.
fn restored_schedule(
    row: &WorkRow,
    history: &ScheduleHistory,
    operator: &Operator,
    now: Instant,
) -> Option<RestoredSchedule> {
    let park = history.in_effect(row).filter(|change| change.is_park());
    let scheduled_for = park.and_then(|park| history.schedule_before(row, park, operator));

    match park {
        Some(_) if scheduled_for != Some(Instant::Infinity) => Some(RestoredSchedule {
            scheduled_for,
            effect: match scheduled_for {
                Some(time) if time > now => Effect::risk(
                    format!(
                        "It isn't due until {}, as before the park.",
                        time.date_and_time()
                    ),
                    "They aren't due yet, because they keep their schedules from before the park.",
                ),
                _ => Effect::due_now(),
            },
        }),
        _ if park.is_some() || row.is_parked() => Some(RestoredSchedule {
            scheduled_for: Some(now),
            effect: Effect::due_now(),
        }),
        _ => None,
    }
}

impl UnparkVerb {
    pub fn new(
        operator: Operator,
        attempt_limit: AttemptLimitArgs,
        retention: RetentionFlag,
        guards: work_rows::WorkRowGuardArgs,
    ) -> Self {
        let rule = UnparkRule {
            operator,
            attempt_limit,
            retention,
        };
        Self { rule, guards }
    }
}

impl WorkRowRule for UnparkRule {
    const ACTION: ChangeAction = ChangeAction::Unpark;

    fn overrides(&self) -> Vec<&'static str> {
        [
            self.attempt_limit.override_flags(),
            self.retention.override_flags(),
        ]
        .concat()
    }

    fn parameters(&self) -> Value {
        json!(self.attempt_limit)
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
            .without_no_ops([NoOp::NotParked])
            .sparing_postponed(ChangeEffect::Release)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        let schedules =
            fetch_restored_schedules(tx, work_rows::rows(planned), &self.operator).await?;
        let retention = retention::fetch_inbox_retention(tx, planned).await?;

        for item in &mut *planned {
            let Some(facts) = &mut item.facts else {
                continue;
            };
            let PlannedRow { row, batch, .. } = &*facts;

            item.objections
                .extend(work_rows::object_if_state_missing(row, batch.table));
            let restored = schedules.get(&row.message_id);
            match restored {
                Some(restored) => item.effects.push(restored.effect.clone()),
                None if facts.was_set_aside => item.objections.push(Objection::new(
                    ObjectionCode::NotParked,
                    format!(
                        "It is not parked, but set aside. Run {} to see what it waits for.",
                        command!("stream blocked {}", row.message_id)
                    ),
                )),
                None if row.coalesce_group.is_some() => {
                    item.objections
                        .push(Objection::new(ObjectionCode::NotParked, "it is not parked"));
                }
                None => item.objections.push(Objection::new(
                    ObjectionCode::NotParked,
                    format!(
                        "It is not parked. If it is waiting for a retry, use {} to run it now.",
                        work_rows::suggest_command("retry", row.message_id, batch.table)
                    ),
                )),
            }

            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.objections.extend(work_rows::object_if_coalescing(row));
            item.warnings.extend(work_rows::rejection_warning(row));
            item.warnings
                .extend(batch.queues.overtaking_warning(row, tx));
            item.warnings
                .extend(work_rows::claim_warning(row, tx.capabilities()));

            facts.new_schedule = restored.and_then(|restored| restored.scheduled_for);
            retention::renew_or_check(item, retention);
            self.attempt_limit.check(item, tx.capabilities());
        }

        work_rows::warn_about_unsent_letters(tx, planned).await?;
        work_rows::warn_about_passed(tx, planned).await?;
        work_rows::warn_about_postponed(tx, planned, Some(&self.operator)).await
    }

    fn add_batch_notes(&self, planned: &mut [PlannedItem<PlannedRow>], overrides: &[&'static str]) {
        followers::warn_about_blockers(planned, overrides);
    }

    fn preview_after(&self, facts: &PlannedRow) -> Value {
        rescheduled_values(facts, self.attempt_limit.reset_attempts)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut outcomes = reschedule(tx, items, self.attempt_limit.reset_attempts).await?;

        let mut rejected = Vec::new();
        let mut last_due_at = None;
        for ((_, item), outcome) in items.iter().zip(&mut outcomes) {
            if let Some(facts) = &item.facts
                && facts.row.is_rejected_by_broker()
                && outcome.result == ItemResult::Done
            {
                rejected.push(outcome);
                last_due_at = last_due_at.max(facts.new_schedule);
            }
        }

        let wait = last_due_at.filter(|time| *time > tx.now());
        let wait = wait.map(|time| time.relative_to(tx.now()));
        let list = command!("stream blocked").for_service(tx.capabilities().service.as_str());
        for outcome in rejected {
            outcome.effects.push(describe_trial(wait.as_deref(), &list));
        }
        Ok(outcomes)
    }
}

/// Says what to expect after unparking rows that show a rejected publish. Otherwise, an old back-off
/// or the returning alarm would look like a failed fix.
fn describe_trial(wait: Option<&str>, list: &SuggestedCommand) -> Effect {
    let mut one = Sentences::default();
    let mut many = Sentences::default();
    if let Some(wait) = wait {
        one.push(format!("It is due {wait}."));
        many.push(format!("They will all be due {wait}."));
    }

    let old_error = "One more publish can fail with the old error.";
    one.extend([
        "The alarm returns until it has been sent.",
        old_error,
        &format!("Once it has arrived, run {list} to send any others."),
    ]);
    many.extend([
        "The alarm returns until they have been sent.",
        old_error,
        &format!("Once they have all arrived, run {list} to send any others."),
    ]);
    Effect::new(one, many)
}
