//! The rules of `promote`, which moves work rows to the dead letters.

use std::cell::{Cell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::changes::Route;
use crate::changes::verbs::dead_letters::{NoteAuthor, older};
use crate::changes::verbs::guards::handover;
use crate::changes::verbs::work_rows;
use crate::changes::verbs::work_rows::rule::{PlannedRow, WorkRowRule, WorkRowVerb};
use crate::changes::verbs::work_rows::{followers, tails};
use crate::changes::{self, done, not_done};
use crate::domain::attempt_limit::AttemptLimits;
use crate::domain::audit_record::PromoteRecord;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::dead_letter::PLACEHOLDER_GENERATION;
use crate::domain::effect::Effect;
use crate::domain::failure_reason::FailureReason;
use crate::domain::objection::{Objection, ObjectionCode, Warning, WarningKind};
use crate::domain::postponement::{ChangeEffect, Postponement, PostponementKind};
use crate::domain::recovery_policy::next_step;
use crate::domain::release::Rules;
use crate::domain::saga::closed::MessageStop;
use crate::domain::status::Disposition;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::operator::bulk::MemberSelection;
use crate::store::operator::images;
use crate::store::service::dead_letters;
use crate::store::service::work_rows::parks::ScheduleHistory;
use crate::store::service::writes::dispositions::{self, LetterState, OperatorDecision};
use crate::store::service::writes::linked;
use crate::store::service::writes::progress::{self, CollectiveProgress};
use crate::store::service::writes::promotion::{self, RowToMove};
use crate::store::service::writes::schedules;
use crate::store::service::writes::wakeups;
use crate::store::{AuditedTx, ReadTx};

/// What happens to the new dead letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PromotedFate {
    /// Held, even across a deploy.
    Hold,
    GiveUp,
    /// Left to the service's own recovery.
    Service,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(default)]
pub struct PromoteOptions {
    pub failure_reason: Option<FailureReason>,
    pub generation: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_attempts: Option<i32>,
    pub fate: PromotedFate,
    /// The items are whole tails of streams, each listed from its last message to its first.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub with_followers: bool,
}

impl Default for PromoteOptions {
    fn default() -> Self {
        Self {
            failure_reason: None,
            generation: None,
            max_attempts: None,
            fate: PromotedFate::Hold,
            with_followers: false,
        }
    }
}

pub type PromoteVerb = WorkRowVerb<PromoteRule>;

pub struct PromoteRule {
    /// The author of the notes on the new dead letters.
    author: NoteAuthor,
    options: PromoteOptions,
    /// Taken from the options, or looked up on first use.
    generation: OnceCell<String>,
    /// Whether rows were moved on a service whose own retry damages them.
    may_have_moved_damaged: Cell<bool>,
    limits: Cell<AttemptLimits>,
}

impl PromoteVerb {
    pub fn new(
        author: NoteAuthor,
        options: PromoteOptions,
        guards: work_rows::WorkRowGuardArgs,
    ) -> Self {
        let generation = options
            .generation
            .clone()
            .map_or_else(OnceCell::new, OnceCell::from);

        let rule = PromoteRule {
            author,
            options,
            generation,
            limits: Cell::default(),
            may_have_moved_damaged: Cell::new(false),
        };
        Self { rule, guards }
    }

    /// Whether the run has put messages on hold that the service's own retry may have damaged.
    pub fn may_hold_damaged_messages(&self) -> bool {
        self.rule.options.fate == PromotedFate::Hold && self.rule.may_have_moved_damaged.get()
    }
}

impl PromoteRule {
    /// The failure reason of a row's dead letter. It is the row's own, which decides its cause.
    ///
    /// A message that is left to the service gets the reason that the service would record, because
    /// that selects the recovery policy.
    fn failure_reason(&self, row: &WorkRow) -> FailureReason {
        let limit = self.limits.get().of(row.table);
        let max_attempts = limit.overridden_by(self.options.max_attempts).max();

        if let Some(reason) = self.options.failure_reason {
            reason
        } else if self.options.fate == PromotedFate::Service
            && max_attempts.is_some_and(|max| row.tries() >= max)
        {
            FailureReason::MAX_ATTEMPTS_EXCEEDED
        } else {
            row.failure_reason.unwrap_or(FailureReason::UNKNOWN)
        }
    }

    fn is_retried_by_service(&self, row: &WorkRow) -> bool {
        self.options.fate == PromotedFate::Service
            && next_step(self.failure_reason(row), 0).is_retry()
    }

    /// The decision about the new dead letters, unless they are left to the service.
    fn decision(&self) -> Option<(OperatorDecision, Disposition)> {
        match self.options.fate {
            PromotedFate::Hold => Some((OperatorDecision::Hold, Disposition::HOLD_INDEFINITELY)),
            PromotedFate::GiveUp => Some((
                OperatorDecision::GiveUp,
                Disposition::MARK_PERMANENTLY_FAILED,
            )),
            PromotedFate::Service => None,
        }
    }

    fn generation(&self) -> &str {
        self.generation.get().map_or("", String::as_str)
    }

    /// Says what becomes of a row's dead letter. `state` is that of the dead letter, once it exists.
    fn describe_fate(&self, row: &WorkRow, state: Option<&Value>) -> Vec<Effect> {
        match self.options.fate {
            PromotedFate::Hold => vec![Effect::new(
                "It waits for a replay by its id or with `--status promoted`. If it must never run, \
                 use `--give-up` or `dlq give-up`.",
                "They wait for a replay by their ids or with `--status promoted`. If they must never \
                 run, use `--give-up` or `dlq give-up`.",
            )],
            PromotedFate::GiveUp => vec![Effect::risk(
                "The promoted message is given up, so its dead letter will never be retried.",
                "The promoted messages are given up, so their dead letters will never be retried.",
            )],
            PromotedFate::Service => describe_recovery(self.failure_reason(row), state),
        }
    }

    /// Adds the objections and warnings that depend only on the row and the options.
    fn check_row(&self, item: &mut PlannedItem<PlannedRow>, rules: Rules) {
        let Some(PlannedRow {
            row,
            batch,
            new_schedule,
            ..
        }) = &item.facts
        else {
            return;
        };
        let left_to_service = self.options.fate == PromotedFate::Service;

        if row.is_state_missing {
            let retry = work_rows::suggest_command("retry", row.message_id, batch.table);
            let message = format!(
                "Its wh_inbox_state row is missing, so the service's function would destroy the \
                 message. Run {retry} first to create the row."
            );
            item.objections
                .push(Objection::new(ObjectionCode::StateMissing, message));
        }

        if self.generation() == PLACEHOLDER_GENERATION {
            let text = format!(
                "The service's version isn't known yet, so the generation is recorded as \
                 '{PLACEHOLDER_GENERATION}'."
            );
            item.warnings.push(Warning::general(text).minor());
        }

        if item.has_objection(ObjectionCode::Leased) {
            item.warnings.push(Warning::new(
                "An instance may still process it, so a replay could run it twice.",
                "Instances may still process them, so a replay could run them twice.",
            ));
        }

        if row.is_rejected_by_broker() && row.can_have_followers() && !self.options.with_followers {
            item.warnings.push(Warning::general(
                "Until the broker is fixed, the followers can be deleted as sent. Use `park` \
                 instead, which also keeps them waiting.",
            ));
        }

        if left_to_service {
            item.objections
                .extend(work_rows::object_if_at_most_once(row));
        }

        if left_to_service && rules.follows_message {
            if *new_schedule == Some(Instant::Infinity) {
                item.warnings.push(Warning::new(
                    "It is parked, and will stay parked when the service requeues it.",
                    "They are parked, and will stay parked when the service requeues them.",
                ));
            }
        } else {
            item.warnings
                .extend(lost_delay_warning(row, self.options.fate, batch.now));
        }
    }

    /// Moves the rows of one table, and adds the results to `moved`.
    async fn move_table(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        rows: &[(i32, &PlannedRow)],
        moved: &mut MoveResults,
    ) -> Result<()> {
        let ordinals: Vec<i32> = rows.iter().map(|(ordinal, _)| *ordinal).collect();
        let ids: Vec<Uuid> = rows.iter().map(|(_, facts)| facts.row.message_id).collect();
        let to_move: Vec<RowToMove<'_>> = rows
            .iter()
            .map(|(_, PlannedRow { row, .. })| RowToMove {
                row,
                dead_letter_id: Uuid::now_v7(),
                failure_reason: self.failure_reason(row).as_i32(),
            })
            .collect();
        images::save_work_rows(tx, table, &ordinals, &ids).await?;

        let mut unparked = rows.to_vec();
        unparked.retain(|(_, facts)| facts.new_schedule != facts.row.own_schedule());
        if !unparked.is_empty() {
            let values = unparked.iter().map(|(_, facts)| {
                (
                    facts.row.message_id,
                    json!({"scheduled_for": facts.new_schedule}),
                )
            });
            schedules::reschedule(tx, table, values).await?;
        }

        for other in linked::snapshot(tx, &ids).await? {
            if let Some(message) = message_id_of(&other) {
                moved.other_images.push((message, other));
            }
        }
        let events = rows
            .iter()
            .filter_map(|(_, facts)| progress::collective_event(&facts.row));
        moved.progress.read(tx, events).await?;

        let refused = promotion::move_rows(tx, table, &to_move, self.generation()).await?;
        let mut freed_streams: Vec<Option<Uuid>> = Vec::new();
        for RowToMove {
            row,
            dead_letter_id,
            ..
        } in to_move
        {
            if refused.contains_key(&row.message_id) {
                continue;
            }
            moved.dead_letter_ids.insert(row.message_id, dead_letter_id);
            if !row.has_false_error {
                moved.with_stored_error.push(dead_letter_id);
            }
            if row.can_have_followers() {
                freed_streams.push(row.stream_id);
            }
        }
        moved.refused.extend(refused);

        if !freed_streams.is_empty() {
            wakeups::wake_for_work(tx, table, &freed_streams).await?;
        }
        Ok(())
    }
}

/// Warns if the row is delayed in a way that an older service's recovery would not restore.
///
/// A back-off does not count, because it is short and meant to end.
fn lost_delay_warning(row: &WorkRow, fate: PromotedFate, now: Instant) -> Option<Warning> {
    let is_postponed = Postponement::of_row(row, None, now)
        .is_some_and(|postponement| postponement.kind != PostponementKind::BackingOff);
    if !is_postponed && row.coalesce_group.is_none() {
        return None;
    }

    if row.at_most_once_schedule.is_some() {
        return Some(Warning::new(
            "It must run at most once, and may have taken effect. If the next run could do the \
             same work again, don't move it.",
            "They must run at most once, and may have taken effect. If the next runs could do \
             the same work again, don't move them.",
        ));
    }

    (fate == PromotedFate::Service).then(|| {
        Warning::new(
            "It loses its delay, so it could run too early.",
            "They lose their delays, so they could run too early.",
        )
    })
}

/// Explains why a projection row could never be replayed: it needs a stream and an event.
fn unreplayable_reason(row: &WorkRow, missing_events: &BTreeSet<Uuid>) -> Option<&'static str> {
    if row.table != WorkTable::Perspective {
        return None;
    }

    if row.stream_id.is_none_or(|stream| stream.is_nil()) {
        return Some("its stream id is missing or all zeros");
    }
    match row.event_id {
        None => Some("it has no event id"),
        Some(event) if missing_events.contains(&event) => {
            Some("its event is not in the event store")
        }
        Some(_) => None,
    }
}

/// The results of the move, across all tables.
#[derive(Default)]
struct MoveResults {
    /// The id of each message's new dead letter.
    dead_letter_ids: BTreeMap<Uuid, Uuid>,
    /// The new dead letters that must have the same error as their stored rows.
    with_stored_error: Vec<Uuid>,
    /// The reason for each message that was not moved.
    refused: BTreeMap<Uuid, String>,
    /// Message ids and before-images of other dead letters, which the service settles when their
    /// message is moved.
    other_images: Vec<(Uuid, Value)>,
    /// The progress of collective events before the move marked it as abandoned.
    progress: CollectiveProgress,
}

/// Reads the message id from the image of a dead letter.
fn message_id_of(letter: &Value) -> Option<Uuid> {
    letter["source_id"].as_str()?.parse().ok()
}

impl WorkRowRule for PromoteRule {
    const ACTION: ChangeAction = ChangeAction::Promote;

    fn parameters(&self) -> Value {
        let options = PromoteOptions {
            generation: self.generation.get().cloned(),
            ..self.options.clone()
        };
        json!(options)
    }

    fn stops_messages(&self) -> Option<MessageStop> {
        match self.options.fate {
            PromotedFate::Hold => Some(MessageStop::Hold),
            PromotedFate::GiveUp => Some(MessageStop::GiveUp),
            PromotedFate::Service => None,
        }
    }

    fn warn_about_match(&self, item: &mut PlannedItem<PlannedRow>) {
        let Some(PlannedRow { row, .. }) = &item.facts else {
            return;
        };

        if let Some(reason) = self.options.failure_reason
            && row.failure_reason != Some(reason)
        {
            let text = format!(
                "This overwrites the failure reasons of the selected messages with {reason}. To \
                 select by reason, use --failed-with instead of --failure-reason."
            );
            item.warnings.push(Warning {
                kind: WarningKind::Foremost,
                ..Warning::general(text)
            });
        }

        // A message that crashes its worker has attempts, but no error.
        if !row.status.is_failed() && row.error.is_none() && row.tries() <= 1 {
            let warning = Warning::new("It has never failed.", "They have never failed.");
            item.warnings.push(warning);
        }
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
            .only_attempted()
            .sparing_postponed(ChangeEffect::Override)
    }

    fn check_options(&self, tx: &ReadTx<'_>) -> Result<()> {
        tx.capabilities().require_dead_lettering()
    }

    async fn resolve_options(&self, tx: &mut ReadTx<'_>) -> Result<()> {
        self.limits.set(tx.capabilities().attempt_limits());
        if self.generation.get().is_none() {
            let generation = promotion::find_generation(tx).await?;
            self.generation
                .get_or_init(|| generation.unwrap_or_else(|| PLACEHOLDER_GENERATION.to_owned()));
        }
        Ok(())
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        let events: Vec<Uuid> = work_rows::rows(planned)
            .filter_map(|row| row.event_id)
            .collect();
        let missing_events = promotion::find_missing_events(tx, &events).await?;

        let now = tx.now();
        let waiting = work_rows::rows(planned).filter(|row| row.scheduled_for > Some(now));
        let history =
            ScheduleHistory::fetch(tx, &Vec::from_iter(waiting.map(|row| row.message_id))).await?;

        let rules = tx.rules();
        for item in planned {
            let Some(PlannedRow {
                row, new_schedule, ..
            }) = &mut item.facts
            else {
                continue;
            };
            // The promotion ends our parks, so the service's recovery must not bring them back.
            if rules.follows_message && history.in_effect(row).is_some() {
                *new_schedule = history.schedule_before_parks(row);
            }
            let unreplayable = unreplayable_reason(row, &missing_events);
            self.check_row(item, rules);
            if let Some(reason) = unreplayable {
                item.warnings.push(Warning::new(
                    format!("It can't be replayed after it is promoted, because {reason}."),
                    "They can't be replayed after they are promoted, because their streams or \
                     events are missing.",
                ));
            }
        }

        Ok(())
    }

    fn ends_park(&self, _: &PlannedRow) -> bool {
        self.options.fate == PromotedFate::Service
    }

    fn route(&self, facts: &PlannedRow) -> Route {
        if !self.is_retried_by_service(&facts.row) {
            return Route::LaterRecovery;
        }
        Route::NewDeadLetter {
            table: facts.row.table,
            way_out: "promote it without --let-service-recover, and then use `replay`",
        }
    }

    fn hastens(&self, facts: &PlannedRow) -> bool {
        self.is_retried_by_service(&facts.row)
    }

    async fn secure_order(
        &self,
        tx: &mut AuditedTx<'_>,
        planned: &mut [PlannedItem<PlannedRow>],
    ) -> Result<()> {
        if self.options.with_followers {
            tails::object_to_followers_of_earlier_chunks(tx, planned).await?;
        }
        Ok(())
    }

    fn add_batch_notes(&self, planned: &mut [PlannedItem<PlannedRow>], overrides: &[&'static str]) {
        if self.options.with_followers {
            tails::object_to_skipped_followers(planned, overrides);
        }

        let removed = followers::ready_rows(planned, overrides)
            .map(|facts| facts.row.message_id)
            .collect();

        for item in planned {
            let Some(PlannedRow { row, batch, .. }) = &item.facts else {
                continue;
            };
            item.effects = self.describe_fate(row, None);

            // The followers may be in another batch of the preview, so `removed` can lack them.
            if !self.options.with_followers {
                item.effects
                    .extend(batch.queues.describe_unblocked(row, &removed));
                item.warnings
                    .extend(batch.queues.id_order_warning(row, &removed));
            }
        }
    }

    fn preview_after(&self, facts: &PlannedRow) -> Value {
        json!(self.planned_record(&facts.row))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<PlannedRow>)],
    ) -> Result<Vec<ItemOutcome>> {
        let rules = tx.rules();
        self.may_have_moved_damaged.set(!rules.follows_message);

        let mut moved = MoveResults::default();
        for table in WorkTable::ALL {
            let rows = work_rows::rows_in_table(items, table);
            if !rows.is_empty() {
                self.move_table(tx, table, &rows, &mut moved).await?;
            }
        }

        let dead_letter_ids: Vec<Uuid> = moved.dead_letter_ids.values().copied().collect();
        promotion::correct_texts(tx, &moved.with_stored_error).await?;
        let states = self.apply_fate(tx, &dead_letter_ids).await?;
        promotion::verify(tx, &dead_letter_ids).await?;

        // A dry run is rolled back, so its dead letter ids would refer to nothing.
        let show_id = !tx.is_dry_run();
        let removed = moved.dead_letter_ids.keys().copied().collect();
        let outcomes = items
            .iter()
            .map(|(_, item)| self.build_outcome(item, &moved, &removed, &states, show_id));
        let mut outcomes = Vec::from_iter(outcomes);

        if let Some((decision, disposition)) = self.decision() {
            let promoted = outcomes.iter_mut().filter_map(|outcome| {
                let id = moved
                    .dead_letter_ids
                    .get(&outcome.target.as_ref()?.message_id)?;
                Some((*id, outcome))
            });
            let note = self.author.to_note(tx);
            older::decide_too(tx, promoted.collect(), decision, disposition, &note).await?;
        }
        Ok(outcomes)
    }
}

impl PromoteRule {
    /// Applies the fate to the new dead letters, and returns their final state.
    ///
    /// A new dead letter is otherwise due for the service's own recovery at once (facts §6.21).
    async fn apply_fate(
        &self,
        tx: &mut AuditedTx<'_>,
        ids: &[Uuid],
    ) -> Result<BTreeMap<Uuid, LetterState>> {
        let matches_by_id = dead_letters::resolve_ids(tx, ids).await?;
        let letters: Vec<_> = matches_by_id
            .values()
            .flat_map(|matches| &matches.resolved)
            .map(|resolved| (&resolved.letter, None))
            .collect();

        let note = &self.author.to_note(tx);
        let settled = match self.decision() {
            Some((decision, disposition)) => {
                dispositions::decide(tx, decision, &letters, disposition, note).await?
            }
            None => dispositions::add_note(tx, ids, note).await?,
        };

        if settled.len() != ids.len() {
            let message = format!(
                "could not set the status of every new dead letter; {}",
                tx.rollback_summary()
            );
            return Err(Error::new(ExitStatus::Failed, message).hint(format!(
                "the service's functions don't behave as this command expects; run {}",
                command!("doctor")
            )));
        }

        Ok(settled)
    }

    /// A row's `after` value, without what only its dead letter can tell.
    fn planned_record(&self, row: &WorkRow) -> PromoteRecord<'static> {
        PromoteRecord {
            dead_letter_id: None,
            failure_reason: self.failure_reason(row),
            generation: self.generation().to_owned(),
            at_most_once: row.at_most_once_schedule.is_some(),
            left: None,
            others: Vec::new(),
            followers: Vec::new(),
        }
    }

    /// Builds the outcome of a row. It includes the dead letter's id only if `show_id` is set.
    fn build_outcome(
        &self,
        item: &PlannedItem<PlannedRow>,
        moved: &MoveResults,
        removed: &BTreeSet<Uuid>,
        states: &BTreeMap<Uuid, LetterState>,
        show_id: bool,
    ) -> ItemOutcome {
        let Some(PlannedRow { row, batch, .. }) = &item.facts else {
            return changes::moved(item);
        };
        let Some(&dead_letter_id) = moved.dead_letter_ids.get(&row.message_id) else {
            let reason = moved
                .refused
                .get(&row.message_id)
                .map_or("", String::as_str);
            return not_done(item, ItemResult::Failed, ObjectionCode::NotMoved, reason);
        };
        let state = states.get(&dead_letter_id).map(|written| &written.state);
        let shown_id = show_id.then_some(dead_letter_id);

        let mut effects = self.describe_fate(row, state);
        effects.extend(batch.queues.describe_unblocked(row, removed));
        effects.extend(shown_id.map(|id| Effect::detail(format!("Its dead letter is {id}."))));

        let other_images = moved.other_images.iter();
        let other_images = other_images.filter(|(message_id, _)| *message_id == row.message_id);
        let mut after = json!(PromoteRecord {
            dead_letter_id: shown_id,
            left: state,
            others: other_images.map(|(_, image)| image).collect(),
            followers: batch.queues.followers_to_record(row, removed),
            ..self.planned_record(row)
        });
        moved
            .progress
            .record(progress::collective_event(row), &mut after);

        let mut outcome = ItemOutcome {
            effects,
            ..done(item, after)
        };
        if let Some(target) = &mut outcome.target {
            target.dead_letter_id = shown_id;
        }
        outcome
    }
}

/// Describes what the service does with a new dead letter. Only its `state` shows the retries that
/// the message has already had.
fn describe_recovery(reason: FailureReason, state: Option<&Value>) -> Vec<Effect> {
    let used_count = state.and_then(|state| state["recovery_attempts"].as_i64());
    let step = next_step(
        reason,
        used_count.map_or(0, |it| it.try_into().unwrap_or(i32::MAX)),
    );

    let mut effects = vec![Effect::new(
        format!("It is left to the service, with the failure reason {reason}."),
        "They are left to the service.",
    )];
    effects.extend(handover::describe_scan(step));
    effects.extend(handover::policy_risk(step));
    effects
}
