//! The rules of `dlq edit`: a replay with a new body and a new message id.

use serde_json::{Value, json};
use uuid::Uuid;

use super::options::ReplayOptions;
use super::plan::ReplayItem;
use super::verb::{ReplayVerb, to_requeue_message};
use crate::changes::Release;
use crate::changes::{ItemBatch, Locks, OnLocked, RunnableMessage, Verb, done, moved};
use crate::domain::audit_record::{EditRecord, ReplayRecord};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::Postponement;
use crate::domain::release::Rules;
use crate::domain::replay::facts::DeadLetterBody;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::WorkTable;
use crate::error::{Error, Result};
use crate::store::operator::images;
use crate::store::service::work_rows;
use crate::store::service::writes::dispositions::{self, OperatorDecision, OperatorNote};
use crate::store::service::writes::edits::{self, EditOutcome};
use crate::store::service::writes::{replay, result_check, wakeups};
use crate::store::{AuditedTx, ReadTx};

pub struct EditVerb {
    pub replay: ReplayVerb,
    pub options: ReplayOptions,
    pub edit: edits::BodyEdit,
    /// The JSON paths that differ between the old and the new body.
    pub changed_paths: Vec<String>,
    pub actor: String,
}

impl Verb for EditVerb {
    type Facts = ReplayItem;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        ChangeAction::Edit
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.replay.overrides()
    }

    fn parameters(&self) -> Value {
        let mut parameters = self.replay.parameters();
        parameters["message_id"] = json!(self.edit.message_id);
        parameters
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<ReplayItem>>> {
        let mut planned = self.replay.plan_without_waves(tx, batch).await?;
        object_to_uneditable(&mut planned, tx.rules());
        for item in &mut planned {
            let Some(replay) = &item.facts else { continue };
            if replay.message.table == Some(WorkTable::Outbox) {
                item.warnings.push(Warning::general(
                    "Receivers treat the new id as a different message, and will handle it even if \
                     they already handled the original.",
                ));
            }

            if let Some(copy) = replay.message.details.edited_copy {
                let rows = work_rows::fetch_by_id(tx, &[copy]).await?;
                let mut rows = rows.iter().map(|(_, row)| row.as_read());
                if rows.any(|row| row.is_none_or(|it| it.processed_at.is_none())) {
                    let message = format!(
                        "Its earlier copy, {copy}, is still queued. Undo that edit, or \
                         promote the copy and edit it."
                    );
                    item.objections
                        .push(Objection::new(ObjectionCode::AlreadyBack, message));
                }
                item.warnings.push(Warning::general(format!(
                    "It was edited before. Unless that copy, {copy}, was lost, receivers will \
                     handle both copies."
                )));
            }

            let places = match self.changed_paths.len() {
                1 => "1 place".to_owned(),
                count => format!("{count} places"),
            };
            let effects = [
                Effect::risk("The original is given up.", "The originals are given up."),
                Effect::detail(format!(
                    "The copy has a new id, and its body differs in {places}."
                )),
            ];
            item.effects.splice(..0, effects);
        }

        Ok(planned)
    }

    fn makes_runnable<'i>(&self, item: &'i PlannedItem<ReplayItem>) -> Option<RunnableMessage<'i>> {
        Some(
            self.replay
                .makes_runnable(item)?
                .released_as(Release::Copied),
        )
    }

    fn ended_postponements(&self, item: &PlannedItem<ReplayItem>) -> Vec<Postponement> {
        self.replay.ended_postponements(item)
    }

    fn affects_followers(&self, _: &PlannedItem<ReplayItem>) -> bool {
        true
    }

    fn rows_to_lock(&self, item: &PlannedItem<ReplayItem>) -> Vec<Uuid> {
        self.replay.rows_to_lock(item)
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        _: OnLocked,
    ) -> Result<Locks> {
        // An edit always names one id.
        self.replay.lock(tx, batch, OnLocked::Wait).await
    }

    async fn secure_order(
        &self,
        tx: &mut AuditedTx<'_>,
        planned: &mut [PlannedItem<ReplayItem>],
        overrides: &[&'static str],
    ) -> Result<()> {
        self.replay.secure_order(tx, planned, overrides).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ReplayItem>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut outcomes = Vec::with_capacity(items.len());
        for (ordinal, item) in items {
            outcomes.push(self.requeue_edited(tx, *ordinal, item).await?);
        }
        Ok(outcomes)
    }
}

impl EditVerb {
    /// Inserts the edited message, gives up its dead letters, and wakes the workers.
    async fn requeue_edited(
        &self,
        tx: &mut AuditedTx<'_>,
        ordinal: i32,
        planned: &PlannedItem<ReplayItem>,
    ) -> Result<ItemOutcome> {
        let Some(item) = &planned.facts else {
            return Ok(moved(planned));
        };
        let Some(table) = item.message.table else {
            return Ok(moved(planned));
        };
        let choice = &item.message.choice;
        let letter = &choice.chosen.letter;

        let image = (
            ordinal,
            letter.dead_letter_id,
            letter.source_table.to_item_table(),
        );
        images::save_dead_letters(tx, &[image]).await?;

        let restore_priority = self.options.restore_priority;
        match edits::send(
            tx,
            table,
            &to_requeue_message(item),
            &self.edit,
            restore_priority,
        )
        .await?
        {
            EditOutcome::Sent => {}
            EditOutcome::Outdated => return Ok(moved(planned)),
        }

        let letter_state = self.give_up_original(tx, ordinal, letter).await?;
        let other_ids: Vec<Uuid> = choice
            .other_open
            .iter()
            .map(|other| other.letter.dead_letter_id)
            .collect();
        let replaced_by = vec![letter.dead_letter_id; other_ids.len()];
        let superseded = replay::supersede(tx, &other_ids, &replaced_by).await?;
        wakeups::wake_for_work(tx, table, &[item.message.stream_id]).await?;

        let after = json!(EditRecord {
            copy: ReplayRecord {
                status: RecoveryStatus::GIVEN_UP.to_string(),
                message_id: self.edit.message_id,
                left: Some(letter_state),
                ..item.audit_record(&superseded)
            },
            supersedes_message_id: letter.source_id,
            changed: &self.changed_paths,
            event_data: serde_json::from_str(&self.edit.new_body).unwrap_or_default(),
        });

        let mut outcome = done(planned, after);
        let copy = format!("The copy is message {}.", self.edit.message_id);
        outcome.effects.push(Effect::detail(copy));
        Ok(outcome)
    }

    /// Gives up the dead letter of the original message, and returns its new state.
    async fn give_up_original(
        &self,
        tx: &mut AuditedTx<'_>,
        ordinal: i32,
        letter: &DeadLetter,
    ) -> Result<Value> {
        let note = &OperatorNote {
            actor: self.actor.clone(),
            text: format!(
                "edit: superseded by message {}: {}",
                self.edit.message_id,
                tx.reason_with_ticket()
            ),
            ..OperatorNote::default()
        };
        let disposition = Disposition::MARK_PERMANENTLY_FAILED;
        let given_up = dispositions::decide(
            tx,
            OperatorDecision::GiveUp,
            &[(letter, None)],
            disposition,
            note,
        )
        .await?;
        let Some(written) = given_up.get(&letter.dead_letter_id) else {
            return Err(Error::bug(
                "could not mark the edited message's dead letter as given up",
            ));
        };

        let operation = tx.operation_id();
        result_check::check_dead_letters(tx, operation, vec![(ordinal, written.state.clone())])
            .await?;
        Ok(written.state.clone())
    }
}

/// Objects to messages without a body of their own, and to stored events (facts §18.10).
pub fn object_to_uneditable(planned: &mut [PlannedItem<ReplayItem>], rules: Rules) {
    for item in planned {
        let Some(replay) = &item.facts else { continue };
        if replay.message.table == Some(WorkTable::Perspective) {
            let message = "a projection row only references an event, and events can't be edited";
            item.objections
                .push(Objection::new(ObjectionCode::NoBody, message));
        } else if rules.follows_message && replay.message.table == Some(WorkTable::Inbox) {
            let message = "only the service can fully requeue an inbox message, and it doesn't \
                           accept an edited body";
            item.objections
                .push(Objection::new(ObjectionCode::ServiceOnly, message));
        } else if replay.message.details.body == DeadLetterBody::InEventStore {
            let message = "its body exists only in the event store, and events can't be edited";
            item.objections
                .push(Objection::new(ObjectionCode::NoBody, message));
        } else if replay.message.details.event.is_some() {
            let message = "It is a stored event, and an edit can't change the event store. Have the \
                           application send a correction.";
            item.objections
                .push(Objection::new(ObjectionCode::EventStored, message));
        }
    }
}
