//! One message of an operation, and its state now.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::domain::change::ItemResult;
use crate::domain::outcome::{MessageOutcome, OutcomeLabel};
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::operator::affected::RecordedMessage;
use crate::store::service::dead_letters;
use crate::store::service::messages::contents::{self, MessageContents};

#[derive(Clone)]
pub struct AffectedMessage {
    pub(super) operation: Uuid,
    pub(super) recorded: RecordedMessage,
    /// What has happened since the change, if that is in effect and could be looked up.
    pub(super) since: Option<MessageOutcome>,
    /// Whether the row that the change named still exists.
    pub(super) is_stored: bool,
}

impl AffectedMessage {
    pub(super) fn new(operation: Uuid, recorded: RecordedMessage) -> Self {
        Self {
            operation,
            recorded,
            since: None,
            is_stored: false,
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.recorded.result.is(ItemResult::Done)
    }

    pub(super) fn is_in_effect(&self) -> bool {
        self.is_done() && !self.recorded.was_undone
    }

    pub(super) fn may_be_late(&self) -> bool {
        self.is_in_effect() && self.recorded.may_be_late == Some(true)
    }

    pub(super) fn label(&self) -> Option<OutcomeLabel> {
        self.since.as_ref().map(|since| since.outcome.label())
    }

    /// What has become of the message, in a word or two.
    pub(super) fn outcome(&self) -> &str {
        match self.label() {
            Some(label) => label.words(),
            None if !self.is_done() => self.recorded.result.as_str(),
            None if self.recorded.was_undone => "undone",
            None => "unknown",
        }
    }

    /// Whether `--outcome` selects it with this value.
    pub(super) fn has_outcome(&self, value: &str) -> bool {
        self.outcome() == value
            || (value == OutcomeLabel::FailedAgain.words() && self.has_failed_again())
    }

    pub(super) fn has_failed_again(&self) -> bool {
        let since = self.since.as_ref();
        since.is_some_and(|it| it.outcome.has_failed_again())
    }

    /// The new error, or else whatever explains the outcome.
    pub(super) fn detail(&self) -> Option<&str> {
        if !self.is_done() {
            return self.recorded.message.as_deref();
        }

        let since = self.since.as_ref()?;
        match since.outcome.label() {
            OutcomeLabel::Gone | OutcomeLabel::NotFound => Some("can't tell whether it ran"),
            OutcomeLabel::MaybeDeleted => Some("possibly deleted without being handled"),
            _ if self.has_failed_again() => {
                since.error.as_deref().or(since.outcome.describe_setback())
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

        self.is_stored |= match recorded.dead_letter_id {
            Some(id) => found.id == id,
            None => found.queue.is_some(),
        };
    }
}

/// Adds the types and tenants that the audit log lacks, from any row of the same message.
pub(super) async fn look_up(tx: &mut ReadTx<'_>, messages: &mut [AffectedMessage]) -> Result<()> {
    let ids = Vec::from_iter(messages.iter().map(|message| message.recorded.message_id));
    let letters = dead_letters::resolve_ids(tx, &ids).await?;

    let mut related_ids = Vec::new();
    for message in &*messages {
        let recorded = &message.recorded;
        let own = letters.get(&recorded.message_id).into_iter();
        let newest = own
            .flat_map(|matches| &matches.resolved)
            .map(|resolved| &resolved.letter)
            .find(|letter| recorded.can_be_in(&letter.source_table.to_item_table()));

        related_ids.push([
            Some(recorded.message_id),
            recorded.dead_letter_id,
            recorded.event_id,
            newest.map(|letter| letter.dead_letter_id),
        ]);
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
