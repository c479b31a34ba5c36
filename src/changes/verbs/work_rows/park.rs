//! The rules of `park`, which pauses work rows in their queue.
//!
//! A park never shortens someone else's. It is recorded beside it, so that each outlasts the other.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::base::instant::Instant;
use crate::changes::verbs::work_rows::renew_pauses::renew_pauses;
use crate::changes::verbs::work_rows::reschedule::{reschedule, rescheduled_values};
use crate::changes::verbs::work_rows::retention::{self, RetentionFlag};
use crate::changes::verbs::work_rows::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::changes::verbs::work_rows::{self, attempt_limit};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::{ChangeEffect, Postponement, PostponementKind};
use crate::domain::stop::Releaser;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::overrides;
use crate::flags::time::FutureTime;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::work_rows::parks::ScheduleHistory;
use crate::store::{AuditedTx, ReadTx};

/// The recorded end of a park without `--until`.
const INDEFINITELY: &str = "infinity";
const CANT_STOP_WORKER: &str =
    "A park can't stop a worker that already has a message, or the messages behind it.";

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

pub type ParkVerb = WorkRowVerb<ParkRule>;

pub struct ParkRule {
    releaser: Releaser,
    until: FutureTime,
    retention: RetentionFlag,
    reset: ResetFlag,
    renews_pauses: bool,
}

impl ParkVerb {
    pub fn new(
        releaser: Releaser,
        until: FutureTime,
        retention: RetentionFlag,
        reset: ResetFlag,
        guards: work_rows::WorkRowGuardArgs,
    ) -> Self {
        let rule = ParkRule {
            releaser,
            until,
            retention,
            reset,
            renews_pauses: false,
        };
        Self { rule, guards }
    }

    /// Makes it the park of a circuit breaker. A stored plan doesn't renew pauses, because its
    /// approver has seen only its items.
    pub fn renewing_pauses(mut self) -> Self {
        self.rule.renews_pauses = true;
        self
    }
}

impl ParkRule {
    /// Objects or warns if the service will dead-letter the row when its park ends.
    fn check_attempts(&self, item: &mut PlannedItem<PlannedRow>, until: Instant, tx: &ReadTx<'_>) {
        let Some(PlannedRow { row, batch, .. }) = &item.facts else {
            return;
        };

        let limit = batch.limits.of(row.table);
        if let Some(warning) = attempt_limit::parked_past_limit_warning(row, limit, tx.rules()) {
            let promote = work_rows::suggest_command("promote", row.message_id, batch.table);
            let message = format!(
                "{} Use {promote} to hold it as a dead letter instead.",
                warning.about_one
            );
            item.objections.push(Objection::unless(
                attempt_limit::RESET_ATTEMPTS,
                ObjectionCode::PastCap,
                message,
            ));
        } else if until != Instant::Infinity && !self.reset.reset_attempts {
            item.warnings
                .extend(attempt_limit::at_limit_warning(row, limit));
        }
    }
}

impl WorkRowRule for ParkRule {
    const ACTION: ChangeAction = ChangeAction::Park;

    fn overrides(&self) -> Vec<&'static str> {
        [self.retention.override_flags(), self.reset.override_flags()].concat()
    }

    fn parameters(&self) -> Value {
        let until = self
            .until
            .to_recorded()
            .unwrap_or_else(|| INDEFINITELY.to_owned());
        json!(ParkOptions { until: Some(until) })
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        match self.until.to_bound() {
            // A breaker would add a pause to a parked row at every run.
            Some(until) if self.renews_pauses => {
                selected.sparing_postponed(ChangeEffect::RunAt(until))
            }
            Some(until) => selected.sparing_postponed(ChangeEffect::ParkUntil(until)),
            None => selected.without_no_ops([NoOp::Parked]),
        }
    }

    fn check_options(&self, tx: &ReadTx<'_>) -> Result<()> {
        self.until.resolve(tx.now()).map(drop)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        let requested = self.until.at().unwrap_or(Instant::Infinity);
        let retention = retention::fetch_inbox_retention(tx, planned).await?;

        let role = &tx.capabilities().session_role.clone();
        let is_own_park = |it: &Postponement| {
            it.kind == PostponementKind::Parked && self.releaser.operator.has_made(it, role)
        };
        let waiting = work_rows::rows(planned).filter(|row| row.scheduled_for >= Some(requested));
        let waiting = Vec::from_iter(waiting.map(|row| row.message_id));
        let history = ScheduleHistory::fetch(tx, &waiting).await?;

        for item in &mut *planned {
            let Some(facts) = &mut item.facts else {
                continue;
            };
            let postponements = history.postponements(&facts.row, tx.now());
            // A park must not send a message before the time that the application has chosen.
            let until = postponements
                .iter()
                .filter(|(it, _)| it.kind == PostponementKind::Scheduled)
                .fold(requested, |until, (it, _)| until.max(it.until));

            let longer_park = postponements
                .iter()
                .map(|(it, _)| it)
                .filter(|it| it.until > until && self.releaser.keeps_park(it, role))
                .max_by_key(|it| it.until);
            let schedule = longer_park.map_or(until, |it| it.until);
            facts.new_schedule = Some(schedule);
            // A timer that outlasts the park mustn't hold its stream for all that time.
            if until == requested || longer_park.is_some() {
                facts.has_failed_bit |= tx.rules().parks_with_failed_bit(facts.row.table, schedule);
            }
            if longer_park.is_some() {
                let replaced = postponements
                    .iter()
                    .filter(|(it, _)| is_own_park(it) && it.until > until);
                facts.parked_until = Some(until);
                facts.ended_parks = replaced.filter_map(|(_, operation)| *operation).collect();
            }
            let is_already_parked = facts.new_schedule == facts.row.scheduled_for
                && (until == Instant::Infinity || longer_park.is_some());
            let row = &facts.row;

            let is_stolen = item
                .objections
                .iter()
                .any(|objection| objection.code == ObjectionCode::Leased);
            item.effects.push(match longer_park {
                Some(park) => describe_longer_park(park, until),
                None => describe_wait(row, until, is_stolen),
            });
            if is_stolen {
                item.warnings.push(Warning::general(CANT_STOP_WORKER));
            }

            let (forecast, warnings) = facts.describe_postponing();
            item.effects.extend(forecast);
            item.warnings.extend(warnings);
            // A breaker's job also sets followers aside.
            if !self.renews_pauses && !facts.will_let_followers_pass() {
                item.warnings
                    .extend(facts.batch.queues.later_followers_warning(row));
            }

            // A second park has none of the first one's risks. It repairs one that no longer holds.
            if is_already_parked {
                let is_repeated = |it: &Postponement| is_own_park(it) && it.until == until;
                if !row.lets_followers_pass && postponements.iter().any(|(it, _)| is_repeated(it)) {
                    item.objections.push(Objection::new(
                        ObjectionCode::Parked,
                        "You have already parked it.",
                    ));
                }
                continue;
            }

            object_to_row(item, until);
            self.check_attempts(item, until, tx);
            retention::check(item, retention);
        }
        Ok(())
    }

    fn preview_after(&self, facts: &PlannedRow) -> Value {
        rescheduled_values(facts, self.reset.reset_attempts)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut outcomes = reschedule(tx, items, self.reset.reset_attempts).await?;
        if let Some(until) = self.until.at()
            && self.renews_pauses
            && !tx.is_dry_run()
        {
            let results = items.iter().zip(&outcomes);
            let parked = results.filter(|(_, outcome)| outcome.result == ItemResult::Done);
            let ids = parked.filter_map(|((_, item), _)| Some(item.facts.as_ref()?.row.message_id));
            renew_pauses(tx, &Vec::from_iter(ids), until, &mut outcomes).await?;
        }
        Ok(outcomes)
    }
}

fn object_to_row(item: &mut PlannedItem<PlannedRow>, until: Instant) {
    let Some(PlannedRow { row, batch, .. }) = &item.facts else {
        return;
    };

    // Parking until a time can make a row run sooner: it may be scheduled for later, or be under a
    // lease.
    let may_run_sooner =
        row.instance_id.is_some() || row.scheduled_for.is_some_and(|time| until < time);
    if until != Instant::Infinity && may_run_sooner {
        item.objections
            .extend(work_rows::object_if_at_most_once(row));
    }

    item.objections
        .extend(work_rows::object_if_state_missing(row, batch.table));
    item.objections.extend(work_rows::object_if_coalescing(row));
}

fn describe_longer_park(park: &Postponement, until: Instant) -> Effect {
    let (decision, until) = (park.describe_decision(), until.date_and_time());
    Effect::new(
        format!("It stays {decision}. If that ends first, your park keeps it until {until}."),
        format!("They stay {decision}. If that ends first, your park keeps them until {until}."),
    )
}

/// Says what a park achieves. It stops neither a projection nor a worker that holds the row.
fn describe_wait(row: &WorkRow, until: Instant, is_stolen: bool) -> Effect {
    let (end_of_one, end_of_many) = match until {
        Instant::Infinity => ("you unpark it".to_owned(), "you unpark them".to_owned()),
        time => (time.date_and_time(), time.date_and_time()),
    };
    if row.table == WorkTable::Perspective {
        Effect::new(
            format!("Its retry is postponed until {end_of_one}."),
            format!("Their retries are postponed until {end_of_many}."),
        )
    } else if is_stolen {
        Effect::new(
            format!("It won't be claimed again until {end_of_one}."),
            format!("They won't be claimed again until {end_of_many}."),
        )
    } else {
        work_rows::wait_until(until)
    }
}
