//! The rules of `unpark`, which returns parked work rows to their earlier schedule.
//!
//! If it ends the operator's own park, the parks of others still apply.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::work_rows::attempt_limit::AttemptLimitArgs;
use crate::changes::verbs::work_rows::reschedule::{reschedule, rescheduled_values};
use crate::changes::verbs::work_rows::retention::{self, RetentionFlag};
use crate::changes::verbs::work_rows::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::changes::verbs::work_rows::trial::Trial;
use crate::changes::verbs::work_rows::{self, followers};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::INCLUDE_POSTPONED;
use crate::domain::rejection::TRIAL;
use crate::domain::stop::Releaser;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::invocation::suggest::command;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::work_rows::parks::ScheduleHistory;
use crate::store::{AuditedTx, ReadTx};

pub type UnparkVerb = WorkRowVerb<UnparkRule>;

pub struct UnparkRule {
    releaser: Releaser,
    attempt_limit: AttemptLimitArgs,
    retention: RetentionFlag,
    trial: Option<Trial>,
}

/// The schedule that a parked row returns to.
struct RestoredSchedule {
    scheduled_for: Option<Instant>,
    has_failed_bit: bool,
    /// The parks that end although the row keeps waiting for someone else's.
    ended_parks: Vec<Uuid>,
    effect: Effect,
}

impl UnparkRule {
    /// Returns the schedule that a row returns to, or `None` if it is not parked.
    fn restore(
        &self,
        row: &WorkRow,
        history: &ScheduleHistory,
        tx: &ReadTx<'_>,
    ) -> Option<RestoredSchedule> {
        if !row.is_parked() && !history.in_effect(row)?.is_park() {
            return None;
        }

        let now = tx.now();
        let (postponements, operations): (Vec<_>, Vec<_>) =
            history.postponements(row, now).into_iter().unzip();
        let is_ended = self
            .releaser
            .choose_ended(&postponements, &tx.capabilities().session_role);
        let layers = postponements.iter().zip(operations).zip(is_ended);
        let (ended, remaining): (Vec<_>, Vec<_>) = layers.partition(|(_, is_ended)| *is_ended);

        let mut before_parks = history.schedule_before_parks(row);
        // It may have been parked with SQL, or brought back parked by the service's recovery. A trial
        // doesn't wait for an old back-off.
        if before_parks == Some(Instant::Infinity) || self.trial.is_some() {
            before_parks = history.application_schedule(row).max(Some(now));
        }
        let remaining = remaining.iter().map(|((it, _), _)| it);
        let other_park = remaining
            .rev()
            .filter(|it| it.kind.is_park() && Some(it.until) >= before_parks)
            .max_by_key(|it| it.until);
        let scheduled_for = other_park.map(|it| it.until).or(before_parks);
        let has_failed_bit = history.had_failed_bit_before_parks(row)
            || other_park.is_some_and(|it| tx.rules().parks_with_failed_bit(row.table, it.until));

        let effect = match (other_park, scheduled_for) {
            (Some(park), _) => {
                let decision = park.describe_decision();
                // There is nobody to ask about a park that was made with SQL.
                let way_out = match park.actor {
                    Some(_) => String::new(),
                    None => {
                        format!(" To end that park too, unpark again with {INCLUDE_POSTPONED}.")
                    }
                };
                Effect::risk(
                    format!("It stays {decision}.{way_out}"),
                    format!("They stay {decision}.{way_out}"),
                )
            }
            (None, Some(time)) if time > now => Effect::risk(
                format!(
                    "It isn't due until {}, as before the park.",
                    time.date_and_time()
                ),
                "They aren't due yet, because they keep their schedules from before the park.",
            ),
            _ => Effect::due_now(),
        };
        let outlasted = ended
            .iter()
            .filter(|((it, _), _)| Some(it.until) <= scheduled_for);
        Some(RestoredSchedule {
            scheduled_for,
            has_failed_bit,
            ended_parks: outlasted
                .filter_map(|((_, operation), _)| *operation)
                .collect(),
            effect,
        })
    }
}

impl UnparkVerb {
    pub fn new(
        releaser: Releaser,
        attempt_limit: AttemptLimitArgs,
        retention: RetentionFlag,
        guards: work_rows::WorkRowGuardArgs,
    ) -> Self {
        let rule = UnparkRule {
            releaser,
            attempt_limit,
            retention,
            trial: None,
        };
        Self { rule, guards }
    }

    #[must_use]
    pub fn with_trial(mut self, trial: Trial) -> Self {
        self.rule.trial = Some(trial);
        self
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
        let mut parameters = json!(self.attempt_limit);
        if self.trial.is_some() {
            parameters[TRIAL] = true.into();
        }
        parameters
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected.without_no_ops([NoOp::NotParked])
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        let waiting = work_rows::rows(planned).filter(|row| row.scheduled_for.is_some());
        let history =
            ScheduleHistory::fetch(tx, &Vec::from_iter(waiting.map(|row| row.message_id))).await?;
        let retention = retention::fetch_inbox_retention(tx, planned).await?;

        for item in &mut *planned {
            let Some(facts) = &mut item.facts else {
                continue;
            };
            let (row, batch) = (&facts.row, &facts.batch);

            item.objections
                .extend(work_rows::object_if_state_missing(row, batch.table));
            let restored = self.restore(row, &history, tx);
            match &restored {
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

            facts.new_schedule = restored.as_ref().and_then(|it| it.scheduled_for);
            facts.has_failed_bit = restored.as_ref().is_some_and(|it| it.has_failed_bit);
            facts.ended_parks = restored.map(|it| it.ended_parks).unwrap_or_default();
            if facts.new_schedule == Some(Instant::Infinity) {
                continue;
            }

            item.objections
                .extend(work_rows::object_if_at_most_once(row));
            item.objections.extend(work_rows::object_if_coalescing(row));
            if self.trial.is_none() {
                item.warnings
                    .extend(batch.queues.overtaking_warning(row, tx));
            }
            item.warnings
                .extend(work_rows::claim_warning(row, tx.rules()));

            retention::renew_or_check(item, retention);
            if self.trial.is_some() {
                let is_alone = item
                    .facts
                    .as_ref()
                    .is_some_and(|it| !it.batch.queues.may_have_followers(&it.row));
                item.effects.push(describe_trial(is_alone));
            } else {
                self.attempt_limit.check(item);
            }
        }

        work_rows::warn_about_passed(tx, planned).await
    }

    fn hastens(&self, facts: &PlannedRow) -> bool {
        facts.new_schedule < facts.row.scheduled_for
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
        if let Some(trial) = &self.trial {
            let done = items
                .iter()
                .zip(&outcomes)
                .filter(|(_, it)| it.result == ItemResult::Done);
            let rows = done.filter_map(|((_, item), _)| item.facts.as_ref());
            let unparked = rows.filter(|facts| facts.ended_parks.is_empty());
            trial
                .send(
                    tx,
                    &Vec::from_iter(unparked.map(|facts| facts.row.message_id)),
                )
                .await?;
            return Ok(outcomes);
        }

        let mut rejected = Vec::new();
        let mut last_due_at = None;
        for ((_, item), outcome) in items.iter().zip(&mut outcomes) {
            if let Some(facts) = &item.facts
                && facts.row.is_rejected_by_broker()
                && facts.ended_parks.is_empty()
                && outcome.result == ItemResult::Done
            {
                rejected.push(outcome);
                last_due_at = last_due_at.max(facts.new_schedule);
            }
        }

        let wait = last_due_at.filter(|time| *time > tx.now());
        let wait = wait.map(|time| time.relative_to(tx.now()));
        for outcome in rejected {
            outcome
                .effects
                .push(describe_after_rejection(wait.as_deref()));
        }
        Ok(outcomes)
    }
}

fn describe_trial(is_alone: bool) -> Effect {
    if is_alone {
        Effect::risk(
            "A copy is kept as a closed dead letter. Its stream has no other message to park, so \
             new ones won't wait for the trial.",
            "Copies are kept as closed dead letters. Their streams have no other messages to \
             park, so new ones won't wait for the trial.",
        )
    } else {
        Effect::new(
            "A copy is kept as a closed dead letter, and the rest of its stream stays parked.",
            "Copies are kept as closed dead letters, and the rest of their streams stay parked.",
        )
    }
}

/// Says what to expect after unparking rows that show a rejected publish. Otherwise, an old back-off
/// or the returning alarm would look like a failed fix.
fn describe_after_rejection(wait: Option<&str>) -> Effect {
    let mut one = Sentences::default();
    let mut many = Sentences::default();
    if let Some(wait) = wait {
        one.push(format!("It is due {wait}."));
        many.push(format!("They will all be due {wait}."));
    }

    let old_error = "One more publish can fail with the old error.";
    one.extend(["The alarm returns until it has been sent.", old_error]);
    many.extend(["The alarm returns until they have been sent.", old_error]);
    Effect::new(one, many)
}
