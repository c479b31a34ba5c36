//! The rules of `replay --redeliver`, which delivers stored events to their receptors again.

use serde_json::json;

use super::guards::flags::RerunGuard;
use crate::base::instant::Instant;
use crate::changes::{ItemBatch, Locks, OnLocked, Route, RunnableMessage, Verb, done};
use crate::domain::change::{ChangeAction, ItemOutcome, ItemTarget, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::rerun::{AGAIN, GuardQuestion, LikelyLoss, MessageSource, RerunEvidence};
use crate::domain::tables::{ItemTable, WorkTable};
use crate::error::{Error, Result};
use crate::invocation::suggest::command;
use crate::store::service::health::instances;
use crate::store::service::messages::rerun::fetch_evidence;
use crate::store::service::messages::stored_events::{self, EventDelivery};
use crate::store::service::writes::recovery::infer_partition_count;
use crate::store::service::writes::{redelivery, result_check, wakeups};
use crate::store::{AuditedTx, ReadTx};

pub struct RedeliverVerb {
    pub guard: RerunGuard,
}

impl Verb for RedeliverVerb {
    type Facts = RerunEvidence;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Redeliver
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.guard.override_flags()
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<RerunEvidence>>> {
        if !tx.rules().follows_message {
            return Err(Error::schema("this service can't deliver an event again")
                .hint("that needs Whizbang 0.2624.0 or later"));
        }

        let deliveries = stored_events::fetch_deliveries(tx, batch.ids).await?;
        let sources = Vec::from_iter(batch.ids.iter().copied().map(MessageSource::StoredEvent));
        let mut evidence = fetch_evidence(tx, &sources).await?;
        let running_since = instances::fetch_running_since(tx).await?;

        let plan = |delivery: &EventDelivery| match evidence.remove(&delivery.id) {
            Some(evidence) => plan_event(delivery, evidence, running_since),
            None => PlannedItem::without_row(delivery.id, explain_missing_event(delivery)),
        };
        Ok(deliveries.iter().map(plan).collect())
    }

    fn makes_runnable<'i>(
        &self,
        item: &'i PlannedItem<RerunEvidence>,
    ) -> Option<RunnableMessage<'i>> {
        let source = MessageSource::StoredEvent(item.requested_id);
        Some(RunnableMessage::new(source, Route::Replay).with_evidence(item.facts.as_ref()?))
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        _: OnLocked,
    ) -> Result<Locks> {
        redelivery::lock(tx).await?;
        Ok(Locks::without_lookup(batch.ids.iter().copied().collect()))
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<RerunEvidence>)],
    ) -> Result<Vec<ItemOutcome>> {
        let items = items.iter().map(|(_, item)| item);
        let ids = Vec::from_iter(items.clone().map(|item| item.requested_id));
        let partition_count = infer_partition_count(tx).await?;
        if redelivery::store(tx, &ids, partition_count).await?.len() != ids.len() {
            return Err(result_check::deviation_error(
                "the service did not put an event into its inbox",
            ));
        }

        let targets = items.clone().filter_map(|item| item.target.as_ref());
        let streams = Vec::from_iter(targets.map(|target| target.stream_id));
        wakeups::wake_for_work(tx, WorkTable::Inbox, &streams).await?;
        Ok(items.map(|item| done(item, json!({}))).collect())
    }
}

fn explain_missing_event(delivery: &EventDelivery) -> Objection {
    if let Some(objection) = object_to_other_copy(delivery) {
        objection
    } else if delivery.was_received {
        let message = "It was received, but isn't in the event store. The service keeps no body \
                       of a command, so only its sender can repeat it.";
        Objection::new(ObjectionCode::NotStored, message)
    } else {
        let message = "The event store has no such event. If it is a command, only its sender \
                       can repeat it.";
        Objection::new(ObjectionCode::NotFound, message)
    }
}

/// Objects if the message is still in the inbox, or has a dead letter.
fn object_to_other_copy(delivery: &EventDelivery) -> Option<Objection> {
    if delivery.is_queued {
        let message = "It is in the inbox, and will run from there.";
        let objection = Objection::new(ObjectionCode::InQueue, message);
        return Some(objection.with_plural("They are in the inbox, and will run from there."));
    }

    let show = command!("dlq show {}", delivery.dead_letter_id?);
    let message = format!("It has a dead letter, which has to be replayed instead. See {show}.");
    let objection = Objection::new(ObjectionCode::OtherIncarnation, message);
    Some(objection.with_plural("They have dead letters, which have to be replayed instead."))
}

fn plan_event(
    delivery: &EventDelivery,
    mut evidence: RerunEvidence,
    running_since: Option<Instant>,
) -> PlannedItem<RerunEvidence> {
    // The service records an event as handled even if a receptor has thrown.
    evidence.completed = None;
    let unchecked = &mut evidence.unchecked;
    unchecked.retain(|guard| guard.question != GuardQuestion::WasHandled);

    // A process gives a message to its receptors only once (facts §18.10).
    let objection = object_to_delivery(delivery);
    let may_be_remembered = running_since.is_some_and(|since| Some(since) < delivery.delivered_at);
    if may_be_remembered && objection.as_ref().is_none_or(|it| it.flag.is_some()) {
        evidence.likely_loss = Some(LikelyLoss::Receptors);
    }

    let mut effects = vec![Effect::new(
        "It returns to the inbox. It isn't stored again, and no projection applies it.",
        "They return to the inbox. They aren't stored again, and no projection applies them.",
    )];
    effects.extend(running_since.is_none().then(Effect::no_instance));

    PlannedItem {
        requested_id: delivery.id,
        target: Some(ItemTarget {
            source_table: ItemTable::from(WorkTable::Inbox).into(),
            message_id: delivery.id,
            dead_letter_id: None,
            stream_id: delivery.stream_id,
        }),
        objections: Vec::from_iter(objection),
        warnings: vec![Warning::general(
            "The receptors that had succeeded run again too, and after newer events. This can't \
             be undone.",
        )],
        effects,
        facts: Some(evidence),
    }
}

fn object_to_delivery(delivery: &EventDelivery) -> Option<Objection> {
    use ObjectionCode as Code;

    Some(if let Some(objection) = object_to_other_copy(delivery) {
        objection
    } else if !delivery.was_received {
        let message = "This service did not receive it, but emitted it itself.";
        Objection::new(Code::NotReceived, message)
    } else if !delivery.has_body {
        Objection::new(Code::BodyMissing, "Its body is no longer stored.")
    } else {
        let time = delivery.redelivered_at?.date_and_time();
        let message = format!("It was already redelivered at {time}.");
        Objection::unless(AGAIN, Code::RanSince, message)
            .with_plural("They were already redelivered.")
    })
}
