//! The rules of `dlq edit`: a replay with a new body and a new message id.

use serde_json::{Value, json};
use uuid::Uuid;

use super::options::Options;
use super::plan::Item;
use super::verb::{Replaying, replayed};
use crate::changes::{Locks, OnLocked, Verb, done, moved};
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::dead_letter::RecoveryRules;
use crate::domain::replay::facts::Body;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::tables::{WorkTable, table_name};
use crate::error::{Error, Result};
use crate::store::operator::images;
use crate::store::service::writes::dispositions::{self, Decision, Entry};
use crate::store::service::writes::edits::{self, EditOutcome};
use crate::store::service::writes::{replay, result_check, wakeups};
use crate::store::{AuditedTx, ReadTx};

pub struct Editing {
    pub replay: Replaying,
    pub options: Options,
    pub edit: edits::Edit,
    /// The JSON paths that differ.
    pub changed: Vec<String>,
    pub actor: String,
    /// The line for the notes of the dead letter.
    pub note: String,
}

impl Verb for Editing {
    type Facts = Item;

    fn action(&self) -> Action {
        Action::Edit
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.replay.overrides()
    }

    fn parameters(&self) -> Value {
        let mut parameters = self.replay.parameters();
        parameters["message_id"] = json!(self.edit.message_id);
        parameters
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<Item>>> {
        let mut planned = self.replay.plan(tx, ids).await?;
        object_to_uneditable(&mut planned, tx.capabilities().recovery());
        for item in &mut planned {
            let Some(known) = &item.facts else { continue };
            if known.facts.table == Some(WorkTable::Outbox) {
                item.warnings.push(
                    "receivers treat the new id as a different message and will handle it even if \
                     they already handled the original"
                        .to_owned(),
                );
            }

            if known.facts.details.event.is_some() {
                item.warnings
                    .push("its event in the event store keeps the old body".to_owned());
            }

            let places = self.changed.len();
            let places = if places == 1 {
                "1 place".to_owned()
            } else {
                format!("{places} places")
            };

            item.effect = format!(
                "given up; a copy (new id, body edited in {places}) {}",
                item.effect
            );
        }

        Ok(planned)
    }

    fn rows(&self, item: &Planned<Item>) -> Vec<Uuid> {
        self.replay.rows(item)
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        // An edit always names one id.
        self.replay.lock(tx, ids, OnLocked::Wait).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<Item>)],
    ) -> Result<Vec<Outcome>> {
        let mut outcomes = Vec::with_capacity(items.len());
        for (ordinal, item) in items {
            outcomes.push(self.send(tx, *ordinal, item).await?);
        }
        Ok(outcomes)
    }
}

impl Editing {
    async fn send(
        &self,
        tx: &mut AuditedTx<'_>,
        ordinal: i32,
        item: &Planned<Item>,
    ) -> Result<Outcome> {
        let Some((known, table)) = item
            .facts
            .as_ref()
            .and_then(|known| Some((known, known.facts.table?)))
        else {
            return Ok(moved(item));
        };

        let choice = &known.facts.choice;
        let letter = &choice.chosen.letter;
        let image = (
            ordinal,
            letter.dead_letter_id,
            table_name(&letter.source_table),
        );
        images::of_dead_letters(tx, &[image]).await?;

        match edits::send(
            tx,
            table,
            &replayed(known),
            &self.edit,
            self.options.restore_priority,
        )
        .await?
        {
            EditOutcome::Done => {}
            EditOutcome::Moved => return Ok(moved(item)),
        }

        let entry = Entry {
            actor: &self.actor,
            text: &self.note,
        };
        let disposition = Disposition::MARK_PERMANENTLY_FAILED;
        let given_up =
            dispositions::decide(tx, Decision::GiveUp, &[(letter, None)], disposition, entry)
                .await?;
        let Some(left) = given_up.get(&letter.dead_letter_id) else {
            return Err(Error::bug(
                "could not mark the edited message's dead letter as given up",
            ));
        };

        let operation = tx.operation_id();
        result_check::check_dead_letters(tx, operation, vec![(ordinal, left.state.clone())])
            .await?;
        let others: Vec<Uuid> = choice
            .others
            .iter()
            .map(|other| other.letter.dead_letter_id)
            .collect();
        let instead = vec![letter.dead_letter_id; others.len()];
        let superseded = replay::supersede(tx, &others, &instead).await?;
        let notified = wakeups::work(tx, table, &[known.facts.stream_id]).await?;
        let mut after = known.after(&superseded);
        after["status"] = json!(RecoveryStatus::GIVEN_UP.to_string());
        after["message_id"] = json!(self.edit.message_id);
        after["supersedes_message_id"] = json!(letter.source_id);
        after["left"] = left.state.clone();
        after["changed"] = json!(self.changed);
        after["event_data"] = serde_json::from_str(&self.edit.new_body).unwrap_or_default();

        let message = format!(
            "message {}: {}; {}",
            self.edit.message_id,
            item.effect,
            notified.phrase()
        );
        Ok(done(item, message, after))
    }
}

/// Objects to messages without a body of their own, and to stored events, of which the service
/// would keep both versions.
pub fn object_to_uneditable(planned: &mut [Planned<Item>], recovery: RecoveryRules) {
    for item in planned {
        let Some(known) = &item.facts else { continue };
        if known.facts.table == Some(WorkTable::Perspective) {
            let message = "a projection row only references an event, and events can't be edited";
            item.objections.push(Objection::new("no-body", message));
        } else if recovery.follows_message && known.facts.table == Some(WorkTable::Inbox) {
            let message = "only the service can fully requeue an inbox message, and it doesn't \
                           accept an edited body";
            item.objections
                .push(Objection::new("service-only", message));
        } else if known.facts.details.body == Body::InEventStore {
            let message = "its body exists only in the event store, and events can't be edited";
            item.objections.push(Objection::new("no-body", message));
        } else if recovery.follows_message && known.facts.details.event.is_some() {
            let message = "the service would store the edited event alongside the original, so \
                           projections would apply both";
            item.objections
                .push(Objection::new("event-stored", message));
        }
    }
}
