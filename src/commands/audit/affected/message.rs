//! One message of an operation, and its state now.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::changes::engine::bulk::pace::runs_messages;
use crate::domain::change::{ChangeAction, ItemResult};
use crate::domain::dead_letter_state::DeadLetterState;
use crate::domain::outcome::PlainOutcome;
use crate::domain::tables::short_table_name;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::affected::RecordedMessage;
use crate::store::operator::outcomes::ItemFate;
use crate::store::service::dead_letters;
use crate::store::service::messages::contents::{self, MessageContents};

#[derive(Clone)]
pub struct AffectedMessage {
    pub(super) operation: Uuid,
    action: ChangeAction,
    pub(super) recorded: RecordedMessage,
    /// What has happened since the change, if that was looked up.
    pub(super) fate: Option<ItemFate>,
    place: MessagePlace,
    /// Whether the row that the change named still exists.
    pub(super) is_stored: bool,
}

/// Where a message is now.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MessagePlace {
    NotLookedUp,
    Queued,
    Parked,
    /// It isn't queued, and this is the state of its newest dead letter.
    DeadLetter(DeadLetterState),
    /// Its newest dead letter was purged without having been requeued.
    Discarded,
    Gone,
}

impl AffectedMessage {
    pub(super) fn new(operation: Uuid, action: ChangeAction, recorded: RecordedMessage) -> Self {
        Self {
            operation,
            action,
            recorded,
            fate: None,
            place: MessagePlace::NotLookedUp,
            is_stored: false,
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.recorded.result == ItemResult::Done.name()
    }

    pub(super) fn is_in_effect(&self) -> bool {
        self.is_done() && !self.recorded.was_undone
    }

    /// Whether it has moved on so far that an undo would skip it.
    pub(super) fn is_beyond_undo(&self) -> bool {
        match (self.action, self.place) {
            (ChangeAction::Purge, _) | (_, MessagePlace::NotLookedUp) => false,
            (ChangeAction::Park, MessagePlace::DeadLetter(_)) => true,
            (_, place) => matches!(place, MessagePlace::Gone | MessagePlace::Discarded),
        }
    }

    pub(super) fn may_be_late(&self) -> bool {
        self.is_in_effect() && self.recorded.may_be_late == Some(true)
    }

    /// Whether only its fate can tell what has become of it.
    pub(super) fn needs_fate(&self) -> bool {
        let was_let_run = runs_messages(self.action) || self.action == ChangeAction::RetryByService;
        let was_requeued = self.place == MessagePlace::DeadLetter(DeadLetterState::Requeued)
            || self.recorded.was_recovered_and_purged;
        self.is_in_effect() && (was_let_run || was_requeued)
    }

    /// The state of a changed message now. Where it is counts for more than how it got there, so
    /// that all operations on a message agree.
    pub(super) fn plain_outcome(&self) -> Option<PlainOutcome> {
        self.outcome_in(self.place)
    }

    fn outcome_in(&self, place: MessagePlace) -> Option<PlainOutcome> {
        use DeadLetterState as State;
        use MessagePlace::{DeadLetter, Discarded, Gone, NotLookedUp, Parked, Queued};

        let fate = self.fate.as_ref().map(ItemFate::plain_outcome);
        Some(match (place, fate) {
            _ if !self.is_in_effect() => return None,
            (NotLookedUp, _) => return None,
            (Discarded, _) => PlainOutcome::Deleted,
            (Parked, _) => PlainOutcome::Parked,
            (DeadLetter(State::GivenUp), _) => PlainOutcome::GivenUp,
            (DeadLetter(State::OnHold | State::HeldUntilDeploy), _) => PlainOutcome::OnHold,
            (DeadLetter(State::Promoted), _) => PlainOutcome::Promoted,
            (_, Some(PlainOutcome::FailedAgain)) => PlainOutcome::FailedAgain,
            (Queued, _) | (_, Some(PlainOutcome::Waiting)) => PlainOutcome::Waiting,
            (DeadLetter(State::NeedsDecision), _) => PlainOutcome::NeedsDecision,
            (DeadLetter(State::WillBeRetried(_)), _) => PlainOutcome::WillBeRetried,
            (DeadLetter(State::Requeued | State::Replaced) | Gone, fate) => {
                fate.unwrap_or(PlainOutcome::NotFound)
            }
        })
    }

    /// What has become of the message, in a word or two.
    pub(super) fn outcome(&self) -> &str {
        match self.plain_outcome() {
            Some(outcome) => outcome.label(),
            None if !self.is_done() => &self.recorded.result,
            None if self.recorded.was_undone => "undone",
            None => "unknown",
        }
    }

    /// The same as a released field, in which a hold until a deploy is no decision.
    pub(super) fn released_outcome(&self) -> &str {
        let undecided = MessagePlace::DeadLetter(DeadLetterState::NeedsDecision);
        match (self.place, self.outcome_in(undecided)) {
            (MessagePlace::DeadLetter(DeadLetterState::HeldUntilDeploy), Some(it)) => it.label(),
            _ => self.outcome(),
        }
    }

    /// The new error, or else whatever explains the outcome.
    pub(super) fn detail(&self) -> Option<&str> {
        match (self.plain_outcome(), &self.fate) {
            _ if !self.is_done() => self.recorded.message.as_deref(),
            (Some(PlainOutcome::Gone | PlainOutcome::NotFound), _) => {
                Some("can't tell whether it ran")
            }
            (Some(PlainOutcome::MaybeDeleted), Some(fate)) => Some(fate.label()),
            (_, Some(fate)) if fate.has_failed_again() => {
                fate.error.as_deref().or(Some(fate.label()))
            }
            _ => None,
        }
    }

    fn add_contents(&mut self, found: &MessageContents) {
        let recorded = &mut self.recorded;
        if recorded.message_type.is_none() {
            recorded.message_type.clone_from(&found.message_type);
        }
        if recorded.tenant.is_none() {
            recorded.tenant.clone_from(&found.tenant);
        }

        if found
            .queue
            .as_ref()
            .is_some_and(|it| recorded.can_be_in(it))
        {
            self.place = if found.is_parked {
                MessagePlace::Parked
            } else {
                MessagePlace::Queued
            };
        }
        self.is_stored |= match recorded.dead_letter_id {
            Some(id) => found.id == id,
            None => found.queue.is_some(),
        };
    }
}

/// Finds where the messages are now, and adds the types and tenants that they lack.
pub(super) async fn look_up(tx: &mut ReadTx<'_>, messages: &mut [AffectedMessage]) -> Result<()> {
    let mut letters = BTreeMap::new();
    if tx.capabilities().has_dead_letters() {
        let ids = Vec::from_iter(messages.iter().map(|message| message.recorded.message_id));
        letters = dead_letters::resolve_ids(tx, &ids).await?;
    }

    let mut related_ids = Vec::new();
    for message in &mut *messages {
        let recorded = &message.recorded;
        let own = letters.get(&recorded.message_id).into_iter();
        let newest = own
            .flat_map(|matches| &matches.resolved)
            .map(|resolved| &resolved.letter)
            .find(|letter| recorded.can_be_in(&short_table_name(&letter.source_table)));

        related_ids.push([
            Some(recorded.message_id),
            recorded.dead_letter_id,
            recorded.event_id,
            newest.map(|letter| letter.dead_letter_id),
        ]);
        message.place = match newest {
            _ if recorded.discarded_letter_at > newest.map(|it| it.dead_lettered_at) => {
                MessagePlace::Discarded
            }
            Some(letter) => MessagePlace::DeadLetter(letter.state),
            None => MessagePlace::Gone,
        };
    }

    let ids = Vec::from_iter(related_ids.iter().flatten().flatten().copied());
    let with_payloads = false;
    let mut stored = BTreeMap::<Uuid, Vec<MessageContents>>::new();
    for found in contents::fetch(tx, &ids, with_payloads).await? {
        stored.entry(found.id).or_default().push(found);
    }

    for (message, ids) in messages.iter_mut().zip(related_ids) {
        for found in ids
            .iter()
            .flatten()
            .filter_map(|id| stored.get(id))
            .flatten()
        {
            message.add_contents(found);
        }
    }
    Ok(())
}
