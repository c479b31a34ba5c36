//! Applies a replay: locks the dead letters, requeues their messages, and wakes the workers.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};
use uuid::Uuid;

use super::live_streams;
use super::options::ReplayOptions;
use super::plan::{ReplayItem, locate, plan};
use super::recording::{ReplayEffects, ReplayRecording, record_recovering, settle_dead_letters};
use super::retried_anyway::RetriedAnyway;
use super::waves::plan::{WaveRules, object_behind_returned};
use super::waves::{WaveSignal, Waves};
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::changes::engine::sequel::Sequel;
use crate::changes::engine::{bulk, guards};
use crate::changes::verbs::dead_letters::save_before_images;
use crate::changes::{
    ConfiguredGuards, ItemBatch, Locks, OnLocked, Route, RunnableMessage, Verb, done,
};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::judgement::Judge;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{ObjectionCode, Warning};
use crate::domain::postponement::{ChangeEffect, Operator, Postponement};
use crate::domain::recovery_policy::longest_wait;
use crate::domain::replay::choice::{DeadLetterChoice, replay_table};
use crate::domain::replay::late_types::{LateTypes, MAY_ARRIVE_LATE};
use crate::domain::rerun::MessageSource;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::session::context::Context;
use crate::settings::Settings;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::writes::recovery::{self, LetterToRecover};
use crate::store::service::writes::replay::{self, MessageToRequeue};
use crate::store::service::writes::stream_locks;
use crate::store::service::writes::wakeups;
use crate::store::{AuditedTx, OperationSpec, ReadTx};

pub struct ReplayVerb {
    options: ReplayOptions,
    /// The ids of all chunks, if this is a resend.
    resent_ids: Vec<Uuid>,
    /// The kinds of saga that are checked, which a plan records.
    saga_names: Vec<String>,
    late_types: LateTypes,
    /// Recognizes the failures of an outage.
    judge: Option<Arc<Judge>>,
    /// The service's number of partitions, cached on first use.
    partition_count: Cell<Option<i32>>,
    pub retried_anyway: RetriedAnyway,
    /// Whether a planned item has shared its queue with another dead letter.
    has_met_other_letters: Cell<bool>,
    wave_signal: RefCell<Option<WaveSignal>>,
}

/// Rebuilds the verb from a recorded plan.
///
/// Fails if the configuration has lost a saga definition that the plan used, because its closed
/// sagas would go unnoticed.
pub fn from_plan(parameters: &Value, settings: &Settings) -> Result<impl Verb + use<>> {
    let list = |key: &str| {
        let values = parameters[key].as_array().into_iter().flatten();
        values.filter_map(Value::as_str)
    };
    let verb = ReplayVerb {
        late_types: LateTypes::from_recorded(parameters),
        resent_ids: list("resent").filter_map(|id| id.parse().ok()).collect(),
        ..ReplayVerb::new(ReplayOptions::from_recorded(parameters)?, settings)?
    };

    for name in list("sagas") {
        if !verb.saga_names.iter().any(|known| known == name) {
            let message = format!(
                "the plan checked {name} sagas, but the current configuration doesn't define them"
            );
            return Err(Error::config(message).hint(format!(
                "add the plan's original [saga.{name}] section to the configuration file"
            )));
        }
    }

    Ok(verb)
}

impl ReplayVerb {
    /// Fails if the saga definitions cannot be read.
    pub fn new(options: ReplayOptions, settings: &Settings) -> Result<Self> {
        let guard = ConfiguredGuards::new(settings, Operator::default());
        let sagas = guard.definitions(&options.overrides.override_flags())?;

        Ok(Self {
            options,
            resent_ids: Vec::new(),
            saga_names: sagas.iter().map(|saga| saga.name.clone()).collect(),
            late_types: settings.late_types.or_default().value.clone(),
            judge: settings.judge.if_known().cloned(),
            partition_count: Cell::new(None),
            retried_anyway: RetriedAnyway::default(),
            has_met_other_letters: Cell::new(false),
            wave_signal: RefCell::default(),
        })
    }

    /// Tells a resend which messages it covers. Otherwise, each would seem to have run before the
    /// others.
    pub fn set_members(&mut self, members: &MemberSelection) {
        if self.options.overrides.resend
            && let MemberSelection::Ids(ids) = members
        {
            self.resent_ids.clone_from(ids);
        }
    }

    pub fn has_sent_waves(&self) -> bool {
        let signal = self.wave_signal.borrow();
        signal.as_ref().is_some_and(WaveSignal::is_announced)
    }

    /// Whether later dead letters may remain in the streams. If not, that needs no further query.
    pub fn may_leave_letters_behind(&self) -> bool {
        self.has_met_other_letters.get()
    }
}

pub(super) fn dead_letter_id(item: &ReplayItem) -> Uuid {
    item.message.choice.chosen.letter.dead_letter_id
}

pub(super) fn message_id(item: &ReplayItem) -> Uuid {
    item.message.choice.chosen.letter.source_id
}

/// The dead letters that an item changes.
fn affected_dead_letters(choice: &DeadLetterChoice) -> impl Iterator<Item = Uuid> {
    std::iter::once(&choice.chosen)
        .chain(&choice.other_open)
        .map(|candidate| candidate.letter.dead_letter_id)
}

/// Adds the stops of the other open dead letters of each message, because the replay closes those.
async fn add_stops_of_superseded(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<ReplayItem>],
) -> Result<()> {
    let mut item_of = BTreeMap::new();
    for (index, item) in planned.iter().enumerate() {
        let others = item
            .facts
            .iter()
            .flat_map(|it| &it.message.choice.other_open);
        item_of.extend(others.map(|other| (other.letter.dead_letter_id, index)));
    }
    if item_of.is_empty() {
        return Ok(());
    }

    let ids = Vec::from_iter(item_of.keys().copied());
    for (id, _, postponement) in dead_letters::fetch_postponement_layers(tx, &ids).await? {
        if let Some(replay) = &mut planned[item_of[&id]].facts
            && postponement.kind.is_stop()
        {
            replay.message.details.postponements.push(postponement.0);
        }
    }
    Ok(())
}

impl Verb for ReplayVerb {
    type Facts = ReplayItem;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Replay
    }

    fn overrides(&self) -> Vec<&'static str> {
        [
            self.options.overrides.override_flags(),
            self.options.waves.override_flags(),
        ]
        .concat()
    }

    fn parameters(&self) -> Value {
        let mut parameters = json!(self.options);
        parameters["overrides"] = json!(self.overrides());
        if !self.resent_ids.is_empty() {
            parameters["resent"] = json!(self.resent_ids);
        }
        if !self.saga_names.is_empty() {
            parameters["sagas"] = json!(self.saga_names);
        }
        if !self.late_types.0.is_empty() {
            let patterns = self.late_types.0.iter().map(ToString::to_string);
            parameters[MAY_ARRIVE_LATE] = patterns.collect();
        }
        parameters
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        let overrides = self.options.overrides;
        selected
            .one_per_message(overrides.handover.rerun.again)
            .without_no_ops(NoOp::closed_states(
                overrides.disposition.override_disposition,
            ))
            .without_no_ops([NoOp::Requeued, NoOp::HandedOver, NoOp::Edited])
            .sparing_postponed(ChangeEffect::Replay)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<ReplayItem>>> {
        let mut planned = self.plan_without_waves(tx, batch).await?;
        self.wave_rules().check(tx, &mut planned).await?;
        Ok(planned)
    }

    fn makes_runnable<'i>(&self, item: &'i PlannedItem<ReplayItem>) -> Option<RunnableMessage<'i>> {
        let replay = item.facts.as_ref()?;
        let source = MessageSource::DeadLetter(dead_letter_id(replay));
        let message =
            RunnableMessage::new(source, Route::Replay).with_followers(replay.has_followers);
        Some(message.with_evidence(&replay.message.evidence))
    }

    fn ended_postponements(&self, item: &PlannedItem<ReplayItem>) -> Vec<Postponement> {
        let details = item.facts.as_ref().map(|replay| &replay.message.details);
        details
            .map(|it| it.postponements.clone())
            .unwrap_or_default()
    }

    /// Warns how long the service may take to pick up the messages that are handed to it.
    fn add_batch_notes(&self, planned: &mut [PlannedItem<ReplayItem>], overrides: &[&'static str]) {
        self.retried_anyway.update(planned, overrides);

        let handed_over = |item: &PlannedItem<ReplayItem>| {
            item.facts
                .as_ref()
                .is_some_and(|replay| replay.message.is_delegated_to_service)
                && item.is_ready(overrides)
        };
        let count = planned.iter().filter(|item| handed_over(item)).count();
        let wait = format_exact(longest_wait(count as u64));

        for item in planned.iter_mut().filter(|item| handed_over(item)) {
            item.warnings.push(Warning::new(
                format!(
                    "It goes to the end of its stream when the service requeues it, within {wait} \
                     if the service is idle. A busy one can take hours."
                ),
                format!(
                    "They go to the end of their streams when the service requeues them, within \
                     {wait} if the service is idle. A busy one can take hours."
                ),
            ));
        }
    }

    fn take_overtaken(&self) -> Vec<Uuid> {
        self.retried_anyway.take_overtaken()
    }

    fn happens_anyway_at(&self, item: &PlannedItem<ReplayItem>) -> Option<Instant> {
        let letter = &item.facts.as_ref()?.message.choice.chosen.letter;
        letter.automatic_retry_at()
    }

    /// Uses larger chunks if the outbox has no index by stream. Every chunk then scans the outbox,
    /// so fewer chunks are faster.
    ///
    /// Even larger chunks would need too many stream locks ([`stream_locks::lock`]), and two
    /// connections would wait for each other.
    fn default_chunk_size(&self, capabilities: &Capabilities) -> u32 {
        if capabilities.has_outbox_stream_index() {
            bulk::DEFAULT_CHUNK_SIZE
        } else {
            4 * bulk::DEFAULT_CHUNK_SIZE
        }
    }

    fn affects_followers(&self, _: &PlannedItem<ReplayItem>) -> bool {
        true
    }

    fn sequel(&self, context: &Context<'_>, spec: &OperationSpec) -> Box<dyn Sequel> {
        let waves = Waves::new(context, spec, self.late_types.clone());
        self.wave_signal.replace(Some(waves.signal.clone()));
        Box::new(waves)
    }

    fn supports_concurrency(&self) -> bool {
        true
    }

    fn rows_to_lock(&self, item: &PlannedItem<ReplayItem>) -> Vec<Uuid> {
        item.facts
            .iter()
            .flat_map(|item| affected_dead_letters(&item.message.choice))
            .collect()
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        on_locked: OnLocked,
    ) -> Result<Locks> {
        if live_streams::is_trial_through_service(tx) {
            // Check first, so that a trial that stops has locked no dead letters.
            let planned = guards::plan(tx, self, ItemBatch::from_ids(batch.ids), None).await?;
            live_streams::stop_trial_at_waiting_rows(tx, &planned, &self.overrides()).await?;
            // A row may arrive while the trial waits for its locks.
            tx.refresh_reads();
        }

        if on_locked != OnLocked::Wait {
            // A bulk change locks all dead letters of the messages, so that it need not look up
            // their owners first.
            return replay::lock(tx, batch.ids).await.map(Locks::without_lookup);
        }

        self.lock_named(tx, batch.ids).await
    }

    async fn secure_order(
        &self,
        tx: &mut AuditedTx<'_>,
        planned: &mut [PlannedItem<ReplayItem>],
        overrides: &[&'static str],
    ) -> Result<()> {
        object_behind_returned(tx, planned).await?;
        live_streams::hold(tx, planned, overrides).await
    }

    async fn preview_outcomes(
        &self,
        tx: &mut ReadTx<'_>,
        items: &[&PlannedItem<ReplayItem>],
    ) -> Result<Vec<ItemOutcome>> {
        let is_left_to_service = tx.rules().follows_message;
        let mut images = BTreeMap::new();
        if is_left_to_service {
            let replays = items.iter().filter_map(|item| item.facts.as_ref());
            let letters = replays.map(|replay| LetterToRecover {
                dead_letter_id: dead_letter_id(replay),
                stream_id: replay.message.stream_id,
                is_handed_over: replay.message.is_delegated_to_service,
            });
            images = recovery::preview_images(tx, &Vec::from_iter(letters)).await?;
        }

        let effects = ReplayEffects::default();
        let outcome = |item: &&PlannedItem<ReplayItem>| {
            let mut outcome = done(item, Value::Null);
            match &item.facts {
                Some(replay) if is_left_to_service => {
                    let image = images.remove(&dead_letter_id(replay));
                    effects.complete_recovering(replay, image, &mut outcome);
                }
                Some(replay) => outcome.after = json!(effects.audit_record(replay)),
                None => {}
            }
            outcome
        };
        Ok(items.iter().map(outcome).collect())
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ReplayItem>)],
    ) -> Result<Vec<ItemOutcome>> {
        let replays = items.iter().filter_map(|(_, item)| item.facts.as_ref());
        let resent = Vec::from_iter(
            replays
                .filter(|it| it.message.is_resent)
                .map(dead_letter_id),
        );
        let recording = ReplayRecording::choose(tx.capabilities(), !resent.is_empty());
        if recording != ReplayRecording::InOneStatement {
            save_before_images(tx, items).await?;
        }
        replay::reopen(tx, &resent).await?;

        let mut effects = ReplayEffects::default();
        for table in WorkTable::ALL {
            let (to_hand_over, to_requeue): (Vec<&ReplayItem>, Vec<&ReplayItem>) =
                items_in_stream_order(items, table)
                    .into_iter()
                    .partition(|item| item.message.is_delegated_to_service);
            self.hand_to_service(tx, table, &to_hand_over, &mut effects)
                .await?;
            self.requeue(tx, table, &to_requeue, &mut effects).await?;
        }

        let mut in_outbox = items_in_stream_order(items, WorkTable::Outbox);
        in_outbox.retain(|item| {
            effects
                .requeued
                .contains(&(WorkTable::Outbox, message_id(item)))
        });
        let streams = self.wave_rules().begin(tx, &in_outbox).await?;
        if !streams.is_empty()
            && let Some(signal) = &*self.wave_signal.borrow()
        {
            signal.announce();
        }
        effects.in_waves_since = streams
            .into_iter()
            .map(|stream| (stream, tx.now()))
            .collect();

        let (mut outcomes, requeued) = effects.build_outcomes(items);
        if recording == ReplayRecording::LeftToService {
            record_recovering(tx, &requeued, &effects, &mut outcomes).await?;
        } else {
            settle_dead_letters(tx, recording, &requeued, &effects, &mut outcomes).await?;
        }

        live_streams::warn_about_arrivals(tx, items, &mut outcomes).await?;
        Ok(outcomes)
    }
}

/// Returns the items that go to `table`. They are sorted because messages that go to the end of a
/// stream are placed in insertion order.
fn items_in_stream_order<'a>(
    items: &[(i32, &'a PlannedItem<ReplayItem>)],
    table: WorkTable,
) -> Vec<&'a ReplayItem> {
    let mut in_table: Vec<&ReplayItem> = items
        .iter()
        .filter_map(|(_, planned)| planned.facts.as_ref())
        .filter(|item| item.message.table == Some(table))
        .collect();
    in_table.sort_by_key(|item| {
        let message = &item.message;
        let former_position = message.details.before_image.and_then(|row| row.position);
        (
            message.stream_id,
            message.placement.created_at(),
            former_position,
            item.neighbours.emission_rank,
            message.choice.chosen.letter.source_id,
        )
    });
    in_table
}

impl ReplayVerb {
    /// The part of the plan that an edit shares. Its copy has another id.
    pub(super) async fn plan_without_waves(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<ReplayItem>>> {
        let judge = self.judge.as_deref();
        let mut planned = plan(tx, batch.ids, &self.options, &self.resent_ids, judge).await?;
        add_stops_of_superseded(tx, &mut planned).await?;
        for item in &mut planned {
            if item.facts.as_ref().is_some_and(|it| it.has_dead_neighbours) {
                self.has_met_other_letters.set(true);
            }
            if item.has_objection(ObjectionCode::OrderUnknown)
                && let Some(replay) = &item.facts
                && let Some(allowance) = self.late_types.allow(&replay.message.choice.chosen.letter)
            {
                item.objections
                    .retain(|it| it.code != ObjectionCode::OrderUnknown);
                item.warnings.push(allowance);
            }
        }
        Ok(planned)
    }

    fn wave_rules(&self) -> WaveRules<'_> {
        WaveRules {
            is_disabled: self.options.waves.no_waves,
            late_types: &self.late_types,
        }
    }

    /// Locks the dead letters of a few ids, and their outbox streams.
    async fn lock_named(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<Locks> {
        let located = locate(tx, ids, &self.options).await?;
        let choices = || located.iter().filter_map(|item| item.facts.as_ref());
        let dead_letter_ids: BTreeSet<Uuid> = choices().flat_map(affected_dead_letters).collect();
        let dead_letter_ids = Vec::from_iter(dead_letter_ids);
        let wait_for_lock = ids.len() == 1;
        let locked = dead_letters::lock(tx, &dead_letter_ids, wait_for_lock).await?;

        let streams: Vec<Uuid> = choices()
            .filter(|choice| replay_table(&choice.chosen.letter) == Some(WorkTable::Outbox))
            .filter_map(|choice| choice.chosen.letter.stream())
            .collect();
        stream_locks::lock(tx, &streams).await?;

        Ok(Locks::new(locked, located))
    }

    /// Hands the messages to the service's recovery, and wakes the service.
    async fn hand_to_service(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[&ReplayItem],
        effects: &mut ReplayEffects,
    ) -> Result<()> {
        if items.is_empty() {
            return Ok(());
        }

        let letters: Vec<_> = items
            .iter()
            .map(|item| (dead_letter_id(item), item.message.stream_id))
            .collect();
        recovery::hand_over(tx, &letters).await?;
        self.update_related_rows_and_wake(tx, table, items, effects)
            .await?;

        wakeups::wake_all(tx, wakeups::DEAD_LETTER_PAYLOAD).await?;
        let ids = items.iter().map(|item| (table, message_id(item)));
        effects.requeued.extend(ids);
        Ok(())
    }

    /// Inserts the messages into `table`, through the service's own function if its recovery
    /// follows messages.
    async fn requeue(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[&ReplayItem],
        effects: &mut ReplayEffects,
    ) -> Result<()> {
        if items.is_empty() {
            return Ok(());
        }

        let replays: Vec<MessageToRequeue> =
            items.iter().map(|item| to_requeue_message(item)).collect();
        let inserted_ids = if tx.rules().follows_message {
            self.recover(tx, table, &replays).await?;
            replays.iter().map(|replay| replay.message_id).collect()
        } else {
            replay::requeue(tx, table, &replays, self.options.restore_priority).await?
        };

        let inserted: Vec<&ReplayItem> = items
            .iter()
            .copied()
            .filter(|item| inserted_ids.contains(&message_id(item)))
            .collect();
        if inserted.is_empty() {
            return Ok(());
        }

        let ids = inserted_ids.into_iter().map(|id| (table, id));
        effects.requeued.extend(ids);
        self.update_related_rows_and_wake(tx, table, &inserted, effects)
            .await
    }

    /// Requeues the messages through the service's own function.
    async fn recover(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        replays: &[MessageToRequeue],
    ) -> Result<()> {
        let partition_count = match self.partition_count.get() {
            Some(cached) => cached,
            None => recovery::infer_partition_count(tx).await?,
        };
        self.partition_count.set(Some(partition_count));
        recovery::recover(tx, table, replays, partition_count).await
    }

    /// Updates observation counts as the service's recovery would, supersedes other dead letters so
    /// that nothing runs twice, and wakes the workers.
    async fn update_related_rows_and_wake(
        &self,
        tx: &mut AuditedTx<'_>,
        table: WorkTable,
        items: &[&ReplayItem],
        effects: &mut ReplayEffects,
    ) -> Result<()> {
        // If the service's own function requeues the messages, it also updates their observation
        // counts.
        let service_updates_counts = tx.rules().follows_message;
        let reset = self.options.reset_observations;
        if table == WorkTable::Inbox && (!service_updates_counts || reset) {
            let messages: Vec<Uuid> = items.iter().map(|item| message_id(item)).collect();
            let observed = replay::update_observation_counts(tx, &messages, reset).await?;
            effects.observed.extend(observed);
        }

        let mut given_up = Vec::new();
        let mut replaced_by = Vec::new();
        for item in items {
            for other in &item.message.choice.other_open {
                given_up.push(other.letter.dead_letter_id);
                replaced_by.push(dead_letter_id(item));
            }
        }
        let superseded = replay::supersede(tx, &given_up, &replaced_by).await?;
        effects.superseded.extend(superseded);

        let streams: Vec<Option<Uuid>> = items.iter().map(|item| item.message.stream_id).collect();
        wakeups::wake_for_work(tx, table, &streams).await
    }
}

pub(super) fn to_requeue_message(item: &ReplayItem) -> MessageToRequeue {
    let letter = &item.message.choice.chosen.letter;
    let details = &item.message.details;
    MessageToRequeue {
        dead_letter_id: letter.dead_letter_id,
        message_id: letter.source_id,
        placed_at: item.message.placement.created_at(),
        position: item.message.position,
        scheduled_for: details.application_schedule,
        image: details
            .before_image
            .map(|before| (before.operation_id, before.ordinal)),
        inferred_columns: item.inferred_columns(),
    }
}
