//! Plans a replay: reads the facts from the database and applies the rules of `domain::replay`.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use serde_json::{Value, json};
use uuid::Uuid;

use super::options::ReplayOptions;
use super::order::StreamOrder;
use super::placer::Placer;
use super::unknown_ids::UnknownIds;
use crate::base::text::counted;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover::unreadable_rival_objection;
use crate::domain::audit_record::ReplayRecord;
use crate::domain::change::{ItemTarget, PlannedItem};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::effect::Effect;
use crate::domain::judgement::{ErrorCause, Judge};
use crate::domain::objection::{ObjectionCode, Warning};
use crate::domain::recovery_policy::policy_for;
use crate::domain::replay::choice::{DeadLetterChoice, can_be_resent, choose, replay_table};
use crate::domain::replay::earlier::{RequeueBatch, RequeueTime};
use crate::domain::replay::facts::{ReplayDetails, ReplayFacts};
use crate::domain::replay::objections::{
    ReplayRules, late_handover_objection, objections, overtaken_objection, stored_by_id_objection,
};
use crate::domain::replay::order::LaterRan;
use crate::domain::replay::placement::{StreamPlacement, WaitingNeighbours};
use crate::domain::replay::restore::{ColumnRestoration, plan_restoration};
use crate::domain::replay::warnings::warnings;
use crate::domain::rerun::LikelyLoss;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::ReadTx;
use crate::store::service::dead_letters::replay_facts::IdenticalFailures;
use crate::store::service::dead_letters::{
    UnreadableLetter, campaigns, replay_facts, replay_owners,
};
use crate::store::service::health::instances;
use crate::store::service::messages::subjects;
use crate::store::service::messages::{rejections, rerun};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::service_settings;
use crate::store::service::streams::rebuilds;

/// The plan for replaying one dead letter.
#[derive(Clone, Debug)]
pub struct ReplayItem {
    /// Everything that is known about the message and its dead letters.
    pub message: ReplayFacts,
    /// Which columns are restored and which are lost.
    pub restoration: ColumnRestoration,
    /// The other outbox rows of its stream, as the plan saw them.
    pub neighbours: WaitingNeighbours,
    /// Whether later messages of its stream are waiting in its work table.
    pub has_followers: bool,
    /// Whether it shares its queue with another dead letter.
    pub has_dead_neighbours: bool,
}

/// Each id with the dead letter that it refers to, if any.
type Choices = Vec<(Uuid, Option<DeadLetterChoice>)>;

async fn resolve_ids(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: &ReplayOptions,
) -> Result<(replay_owners::ReplayCandidates, Choices)> {
    tx.capabilities().require_work_columns()?;
    let candidates = replay_owners::find(tx, ids).await?;
    let resolve = |id| {
        let choose = |named| choose(named, options.table, candidates.for_message(id));
        let choice = choose(id)?;
        // The replaced dead letter of a message stays unrecovered after the newer one was sent.
        let is_message_id = choice.chosen.letter.dead_letter_id != id;
        match choice.recovered_since {
            Some(sent) if options.overrides.resend && is_message_id => choose(sent),
            _ => Some(choice),
        }
    };
    let choices = ids.iter().map(|&id| (id, resolve(id))).collect();
    Ok((candidates, choices))
}

/// Finds the same dead letters as [`plan`], only to lock them. The objections are incomplete.
pub(super) async fn locate(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: &ReplayOptions,
) -> Result<Vec<PlannedItem<DeadLetterChoice>>> {
    let (candidates, choices) = resolve_ids(tx, ids, options).await?;
    let locate = |(requested_id, choice): (Uuid, Option<DeadLetterChoice>)| {
        if let Some(letter) = find_unreadable(&candidates.unreadable, requested_id) {
            return dead_letters::unreadable_item(requested_id, letter);
        }

        let choice = choice.filter(|choice| choice.ambiguous.is_empty());
        PlannedItem {
            requested_id,
            target: choice
                .as_ref()
                .map(|choice| item_target(&choice.chosen.letter)),
            objections: Vec::new(),
            warnings: Vec::new(),
            effects: Vec::new(),
            facts: choice,
        }
    };

    Ok(choices.into_iter().map(locate).collect())
}

fn find_unreadable(letters: &[UnreadableLetter], requested_id: Uuid) -> Option<&UnreadableLetter> {
    letters
        .iter()
        .find(|letter| letter.dead_letter_id == requested_id || letter.source_id == requested_id)
}

/// Resolves the ids, collects the objections, and places each message. `resent_ids` are the ids
/// of all chunks, if the operation is a resend.
pub async fn plan(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    options: &ReplayOptions,
    resent_ids: &[Uuid],
    judge: Option<&Judge>,
) -> Result<Vec<PlannedItem<ReplayItem>>> {
    let (mut candidates, choices) = resolve_ids(tx, ids, options).await?;
    candidates.awaiting_resend = replay_owners::find_awaiting_resend(tx, resent_ids).await?;
    let letters: Vec<&DeadLetter> = choices
        .iter()
        .filter_map(|(_, choice)| choice.as_ref())
        .map(|choice| choice.chosen.letter.as_ref())
        .collect();
    let chosen_ids: BTreeSet<Uuid> = letters.iter().map(|letter| letter.dead_letter_id).collect();
    let chosen_ids = Vec::from_iter(chosen_ids);

    let unknown = UnknownIds::read(tx, &choices, options).await?;
    if chosen_ids.is_empty() && candidates.unreadable.is_empty() {
        return Ok(choices
            .into_iter()
            .map(|(id, _)| unknown.refused_item(id))
            .collect());
    }

    let mut planner = ReplayPlanner::read(tx, options, &candidates, &letters, &chosen_ids).await?;
    if let Some(judge) = judge {
        planner.find_outage_failures(tx, judge).await?;
    }

    let mut planned = planner.plan_items(choices, &candidates.unreadable, &unknown)?;
    planner.object_to_overtaking(&mut planned);
    planner.placer().place(&mut planned);
    for item in &mut planned {
        planner.finish_item(item);
    }

    warn_about_campaigns(tx, &chosen_ids, &mut planned).await?;
    Ok(planned)
}

async fn warn_about_campaigns(
    tx: &mut ReadTx<'_>,
    dead_letter_ids: &[Uuid],
    planned: &mut [PlannedItem<ReplayItem>],
) -> Result<()> {
    let count_cohort = false;
    let campaigns = campaigns::fetch_by_dead_letter(tx, dead_letter_ids, count_cohort).await?;
    for item in planned {
        if let Some(target) = &item.target
            && let Some(dead_letter_id) = target.dead_letter_id
            && let Some((cohort, is_probe)) = campaigns.get(&dead_letter_id)
        {
            item.warnings.extend(cohort.replay_warning(*is_probe));
        }
    }
    Ok(())
}

/// Builds a refused item for a message id that has dead letters from several tables.
fn ambiguous_item(requested_id: Uuid, letters: &[Rc<DeadLetter>]) -> PlannedItem<ReplayItem> {
    let candidates: Vec<String> = letters
        .iter()
        .map(|letter| {
            format!(
                "{} ({}, {})",
                letter.dead_letter_id,
                letter.source_table.short_name(),
                letter.recovery_status
            )
        })
        .collect();
    let candidates = candidates.join(", ");
    let message = format!(
        "The message has open dead letters from several tables. Use --table, or specify one of \
         {candidates}."
    );

    PlannedItem::ambiguous(requested_id, message)
}

fn item_target(letter: &DeadLetter) -> ItemTarget {
    ItemTarget {
        source_table: letter.source_table.to_item_table(),
        message_id: letter.source_id,
        dead_letter_id: Some(letter.dead_letter_id),
        stream_id: letter.stream(),
    }
}

/// Plans the items of a batch from the facts that were read from the database for all of them.
struct ReplayPlanner<'a> {
    /// Whether the service's recovery rebuilds inbox messages, and one of its instances is alive.
    service_takes_inbox: bool,
    options: &'a ReplayOptions,
    rules: ReplayRules,
    capabilities: Capabilities,
    inbox_retention: Duration,
    details: BTreeMap<Uuid, ReplayDetails>,
    /// Why the details of a dead letter could not be read, by its id.
    unreadable_details: BTreeMap<Uuid, String>,
    order: StreamOrder,
    /// How many times each dead letter's message has failed with the same error.
    identical_failures: BTreeMap<Uuid, IdenticalFailures>,
    /// The dead letters whose repeated failures are due to an outage.
    failed_in_outage: BTreeSet<Uuid>,
    evidence: rerun::EvidenceById,
}

impl<'a> ReplayPlanner<'a> {
    /// Reads the facts about the chosen dead letters. `ids` are their ids, sorted and distinct.
    async fn read(
        tx: &mut ReadTx<'_>,
        options: &'a ReplayOptions,
        candidates: &replay_owners::ReplayCandidates,
        letters: &[&DeadLetter],
        ids: &[Uuid],
    ) -> Result<Self> {
        let mut queries = vec![
            replay_facts::details_query(tx, candidates, ids),
            instances::list_query(tx),
        ];
        queries.extend(instances::never_ran_query(tx));
        if letters
            .iter()
            .any(|it| replay_table(it) == Some(WorkTable::Outbox))
        {
            queries.push(rejections::query(tx));
        }
        tx.prefetch("read the dead letters", queries).await;

        let (details, unreadable_details) =
            replay_facts::fetch_details(tx, candidates, ids).await?;
        let order = StreamOrder::read_with_details(tx, candidates, &details).await?;
        let identical_failures =
            replay_facts::count_identical_failures(tx, candidates, ids).await?;
        let evidence = rerun::fetch_for_dead_letters(tx, ids.to_vec()).await?;
        let inbox_retention = service_settings::fetch_inbox_retention(tx).await?;

        let follows_message = tx.rules().follows_message;
        let has_inbox_letters = letters
            .iter()
            .any(|letter| replay_table(letter) == Some(WorkTable::Inbox));
        let service_takes_inbox = follows_message && has_inbox_letters && order.has_live_instance;

        Ok(Self {
            service_takes_inbox,
            options,
            rules: ReplayRules {
                has_several_services: tx.capabilities().services.len() > 1,
                can_rebuild: rebuilds::are_supported(tx),
                max_incarnations: options.failure_limit(),
                reset_observations: options.reset_observations,
                now: tx.now(),
                release: tx.rules(),
                includes_outage: options.includes_outage,
            },
            capabilities: tx.capabilities().clone(),
            inbox_retention,
            details,
            unreadable_details,
            order,
            identical_failures,
            failed_in_outage: BTreeSet::new(),
            evidence,
        })
    }

    fn placer(&self) -> Placer<'_> {
        Placer::new(self.options, &self.order, self.rules, self.inbox_retention)
    }

    /// Finds the messages that failed too often only because the service retried them while a
    /// transient error lasted.
    async fn find_outage_failures(&mut self, tx: &mut ReadTx<'_>, judge: &Judge) -> Result<()> {
        let limit = self.rules.max_incarnations;
        let retried_by_service: Vec<Uuid> = self
            .identical_failures
            .iter()
            .filter(|(_, failures)| failures.count >= limit.max(2) && !failures.was_replayed)
            .map(|(id, _)| *id)
            .collect();

        self.failed_in_outage = subjects::of_dead_letters(tx, &retried_by_service, Some(judge))
            .await?
            .into_iter()
            .filter(|(_, subject)| subject.cause == Some(ErrorCause::Transient))
            .map(|(id, _)| id)
            .collect();
        Ok(())
    }

    /// Plans each id on its own, in the given order.
    fn plan_items(
        &self,
        choices: Choices,
        unreadable_letters: &[UnreadableLetter],
        unknown: &UnknownIds,
    ) -> Result<Vec<PlannedItem<ReplayItem>>> {
        let mut first_by_message: BTreeMap<(Option<WorkTable>, Uuid), Uuid> = BTreeMap::new();
        let mut planned = Vec::with_capacity(choices.len());
        for (requested_id, choice) in choices {
            if let Some(letter) = find_unreadable(unreadable_letters, requested_id) {
                planned.push(dead_letters::unreadable_item(requested_id, letter));
                continue;
            }
            let Some(choice) = choice else {
                planned.push(unknown.refused_item(requested_id));
                continue;
            };
            if !choice.ambiguous.is_empty() {
                planned.push(ambiguous_item(requested_id, &choice.ambiguous));
                continue;
            }
            let letter = &choice.chosen.letter;
            if let Some(reason) = self.unreadable_details.get(&letter.dead_letter_id) {
                planned.push(PlannedItem::unreadable(
                    requested_id,
                    item_target(letter),
                    reason,
                ));
                continue;
            }

            // An outdated dead letter is refused anyway, so it must not make the newer one count as
            // a duplicate.
            let first_id = if choice.newer_id.is_some() {
                requested_id
            } else {
                let message = (replay_table(letter), letter.source_id);
                *first_by_message.entry(message).or_insert(requested_id)
            };
            let duplicate_of = (first_id != requested_id).then_some(first_id);
            let rival = unreadable_letters
                .iter()
                .find(|other| other.source_id == letter.source_id)
                .map(unreadable_rival_objection);

            let mut item = self.plan_item(requested_id, choice, duplicate_of)?;
            item.objections.extend(rival);
            planned.push(item);
        }
        Ok(planned)
    }

    fn plan_item(
        &self,
        requested_id: Uuid,
        choice: DeadLetterChoice,
        duplicate_of: Option<Uuid>,
    ) -> Result<PlannedItem<ReplayItem>> {
        let letter = &choice.chosen.letter;
        let id = letter.dead_letter_id;
        let Some(details) = self.details.get(&id).cloned() else {
            let message = format!("dead letter {id} disappeared while it was being checked");
            return Err(Error::conflict(message).hint("try again"));
        };

        let table = replay_table(letter);
        let target = item_target(letter);
        let mut facts = ReplayFacts {
            table,
            is_delegated_to_service: false,
            is_resent: self.options.overrides.resend && can_be_resent(letter),
            // The recovery of an older service turns events into commands, which spoils the proof.
            was_dispatched: self.rules.release.follows_message && letter.failed_in_dispatch(),
            stream_id: letter.stream(),
            typical_columns: self.order.typical_columns(&letter.message_type),
            later_ran: self
                .order
                .later_ran(id)
                .unwrap_or_else(|| (LaterRan::Unknown, "its table is unknown".to_owned())),
            placement: self.placer().place_alone(table, &details),
            position: None,
            has_ids_out_of_order: false,
            same_error_incarnations: self
                .identical_failures
                .get(&id)
                .map_or(0, |failures| failures.count),
            failed_in_outage: self.failed_in_outage.contains(&id),
            duplicate_item: duplicate_of,
            details,
            evidence: self.evidence.get(&id).cloned().unwrap_or_default(),
            choice,
        };

        let columns = table.map(|table| self.capabilities.later_columns(table));
        let mut restoration = plan_restoration(&facts, columns.unwrap_or_default());
        if self.hands_over(&facts, &restoration) {
            facts.is_delegated_to_service = true;
            restoration = ColumnRestoration::by_service();
        }

        let later = self.order.later(id);
        let objections = objections(&facts, &restoration, self.rules);
        Ok(PlannedItem {
            requested_id,
            target: Some(target),
            objections,
            warnings: Vec::new(),
            effects: Vec::new(),
            facts: Some(ReplayItem {
                message: facts,
                restoration,
                neighbours: self.order.neighbours(id),
                has_followers: later.is_any_waiting(),
                has_dead_neighbours: self.order.has_dead_neighbours(id),
            }),
        })
    }

    /// Whether to leave an inbox message to the service, which can take hours. That is done only if
    /// `restoration` shows that whizbang can't rebuild it.
    fn hands_over(&self, facts: &ReplayFacts, restoration: &ColumnRestoration) -> bool {
        // If its policy allows no attempts, the service would only hold the message again.
        let has_attempts = policy_for(facts.choice.chosen.letter.failure_reason).max_attempts > 0;
        self.service_takes_inbox
            && facts.table == Some(WorkTable::Inbox)
            && has_attempts
            && restoration.lost_without_default().next().is_some()
    }

    /// Objects to the items that would overtake a dead letter, which depends on how the other items
    /// are requeued.
    fn object_to_overtaking(&self, planned: &mut [PlannedItem<ReplayItem>]) {
        let batch_entry = |item: &PlannedItem<ReplayItem>| {
            let requeue = if item.facts.as_ref()?.message.is_delegated_to_service {
                RequeueTime::AtNextScan
            } else {
                RequeueTime::Now
            };
            Some((item.dead_letter_id()?, requeue))
        };
        let batch: RequeueBatch = planned.iter().filter_map(batch_entry).collect();

        for item in planned.iter_mut().filter(|item| item.facts.is_some()) {
            let objection = item
                .dead_letter_id()
                .and_then(|id| self.order.object_to_earlier_dead_letters(id, &batch));
            item.objections.extend(objection);
        }
    }

    /// Adds the objections, the warnings and the effect, which depend on where an item is placed.
    fn finish_item(&self, item: &mut PlannedItem<ReplayItem>) {
        let Some(replay) = &item.facts else { return };
        let facts = &replay.message;

        let later = self.order.later(facts.choice.chosen.letter.dead_letter_id);
        if later.is_event_waiting() && facts.is_delegated_to_service {
            item.objections.push(late_handover_objection());
        } else {
            item.objections
                .extend(overtaken_objection(facts.placement, &later));
        }

        if facts.table == Some(WorkTable::Inbox) && facts.has_ids_out_of_order {
            item.objections.push(stored_by_id_objection());
        }

        let can_be_overridden = item
            .objections
            .iter()
            .all(|objection| objection.flag.is_some());
        if can_be_overridden {
            item.warnings
                .extend(warnings(facts, &replay.restoration, self.rules));
        }
        if can_be_overridden && facts.is_resent && replay.has_dead_neighbours {
            item.warnings.push(Warning::general(
                "The order of a stream holds only if none of its resent messages had arrived.",
            ));
        }
        // Warn that a message may run twice even if `--again` allows it.
        if can_be_overridden && self.options.overrides.handover.rerun.again {
            for objection in &item.objections {
                if matches!(
                    objection.code,
                    ObjectionCode::RanSince | ObjectionCode::AlreadyHandled
                ) {
                    item.warnings.push(objection.to_warning());
                }
            }
        }

        item.effects = replay.describe_effects();
        if !self.order.has_live_instance {
            item.effects.push(Effect::no_instance());
        }
    }
}

impl ReplayItem {
    fn describe_effects(&self) -> Vec<Effect> {
        let facts = &self.message;
        let mut effects = Vec::from_iter(facts.table.map(|table| self.describe_return(table)));
        if let Some(time) = facts.details.application_schedule {
            effects.push(Effect::new(
                format!(
                    "It isn't due until {}, as the application had scheduled. `retry` sends it \
                     sooner.",
                    time.date_and_time()
                ),
                "They aren't due until the times that the application had scheduled. `retry` \
                 sends them sooner.",
            ));
        }

        let superseded_count = facts.choice.other_open.len() as u64;
        if superseded_count > 0 && facts.is_open() {
            let others = counted(
                superseded_count,
                "other dead letter is",
                "other dead letters are",
            );
            effects.push(Effect::new(
                format!("The message's {others} given up."),
                "The messages' other dead letters are given up.",
            ));
        }

        let lost = Vec::from_iter(self.restoration.lost_without_default()).join(", ");
        if !lost.is_empty() {
            effects.push(Effect::risk(
                format!("It is requeued without its {lost}."),
                format!("They are requeued without their {lost}."),
            ));
        }
        effects
    }

    fn describe_return(&self, table: WorkTable) -> Effect {
        let facts = &self.message;
        if facts.is_delegated_to_service {
            return Effect::new(
                "Only the service can rebuild it from its dead letter.",
                "Only the service can rebuild them from their dead letters.",
            );
        }

        let queue = table.name();
        let has_known_place = match table {
            // A warning describes any other place in the outbox.
            WorkTable::Outbox => matches!(facts.placement, StreamPlacement::Between(_)),
            WorkTable::Inbox => self.has_followers,
            WorkTable::Perspective => {
                return Effect::new(
                    "It returns to its projection, at its event's position.",
                    "They return to their projections, at their events' positions.",
                );
            }
        };
        let one = if has_known_place {
            format!(
                "It returns to the {queue}, {}.",
                facts.placement.description()
            )
        } else {
            format!("It returns to the {queue}.")
        };
        Effect::new(one, format!("They return to the {queue}."))
    }

    /// Builds the `after` value for the audit log. `superseded` holds the before-images of the
    /// message's other dead letters.
    pub fn audit_record<'a>(&'a self, superseded: &'a BTreeMap<Uuid, Value>) -> ReplayRecord<'a> {
        let facts = &self.message;
        let superseded: Vec<&Value> = facts
            .choice
            .other_open
            .iter()
            .filter_map(|other| superseded.get(&other.letter.dead_letter_id))
            .collect();

        ReplayRecord {
            handed_over: facts.is_delegated_to_service,
            status: RecoveryStatus::RECOVERED.to_string(),
            table: facts.table.map(WorkTable::name),
            message_id: facts.choice.chosen.letter.source_id,
            placed: facts.placement.name(),
            placed_at: facts.placement.created_at(),
            kept_schedule: facts.details.application_schedule,
            in_waves_since: None,
            restored_from: self.restoration.source,
            inferred: &self.restoration.inferred,
            is_event: self.inferred_kind(),
            lost: &self.restoration.lost,
            skips_receptors: facts.evidence.likely_loss == Some(LikelyLoss::Receptors),
            owner: facts.choice.chosen.owner.name(),
            owner_evidence: &facts.choice.chosen.owner_evidence,
            later_ran: facts.later_ran.0.name(),
            later_ran_evidence: &facts.later_ran.1,
            superseded,
            observations: None,
            left: None,
        }
    }

    fn inferred_kind(&self) -> Option<bool> {
        let facts = &self.message;
        let is_event = facts.evidence.is_event || facts.typical_columns.is_event == Some(true);
        let is_inferred = self.restoration.inferred.contains(&"is_event");
        is_inferred.then_some(is_event)
    }

    /// The columns inferred from live rows, by name.
    pub fn inferred_columns(&self) -> Value {
        let mut columns = serde_json::Map::new();
        for &name in &self.restoration.inferred {
            let value = match name {
                "is_event" => json!(self.inferred_kind()),
                "flags" => json!(self.message.typical_columns.flags),
                _ => continue,
            };
            columns.insert(name.to_owned(), value);
        }

        // A row image cannot distinguish a scope of JSON null from SQL NULL.
        let details = &self.message.details;
        if details.before_image.is_none()
            && details.event.is_some_and(|event| event.scope_is_json_null)
        {
            columns.insert("json_nulls".to_owned(), json!(["scope"]));
        }

        Value::Object(columns)
    }
}
