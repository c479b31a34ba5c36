//! Turns the rule of a change to dead letters into a [`Verb`].

use serde_json::{Value, json};

use super::{find, find_unrecovered, lock};
use crate::base::instant::Instant;
use crate::changes::engine::bulk::DEFAULT_CHUNK_SIZE;
use crate::changes::{ItemBatch, Locks, OnLocked, Route, RunnableMessage, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::postponement::Postponement;
use crate::domain::replay::choice::is_unrecovered;
use crate::domain::rerun::MessageSource;
use crate::domain::saga::closed::MessageStop;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::{ResolvedLetter, add_recorded_decisions};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{AuditedTx, ReadTx};

/// A change to dead letters that exist. Finding, locking and describing them is shared.
///
/// The methods without a comment are those of [`Verb`].
#[allow(
    async_fn_in_trait,
    reason = "only ever called with static dispatch on one thread"
)]
pub trait DeadLetterRule {
    type Facts: AsRef<ResolvedLetter>;

    const ACTION: ChangeAction;
    /// Whether the change also applies to dead letters that were recovered or requeued.
    const ACCEPTS_RECOVERED: bool = false;
    /// The default number of items in one transaction.
    const CHUNK_SIZE: u32 = DEFAULT_CHUNK_SIZE;

    /// How the service may recover the dead letter after the change, if it may.
    fn hands_over(&self, facts: &Self::Facts) -> Option<Route>;

    /// By default, a change replaces every earlier decision.
    fn ended_postponements(&self, facts: &Self::Facts) -> Vec<Postponement> {
        facts.as_ref().postponements().cloned().collect()
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn parameters(&self) -> Value {
        json!({})
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
    }

    fn stops_messages(&self) -> Option<MessageStop> {
        None
    }

    /// Rejects invalid options. This comes first, so that a mistake never waits for a lock.
    fn check_options(&self, _now: Instant) -> Result<()> {
        Ok(())
    }

    /// Adds the effect, objections and warnings to the dead letters that were found.
    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        found: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<Self::Facts>>>;

    fn add_batch_notes(
        &self,
        _planned: &mut [PlannedItem<Self::Facts>],
        _overrides: &[&'static str],
    ) {
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<Self::Facts>)],
    ) -> Result<Vec<ItemOutcome>>;
}

impl<R: DeadLetterRule> Verb for R {
    type Facts = R::Facts;
    type Prefetched = ();

    fn action(&self) -> ChangeAction {
        R::ACTION
    }

    fn overrides(&self) -> Vec<&'static str> {
        DeadLetterRule::overrides(self)
    }

    fn parameters(&self) -> Value {
        DeadLetterRule::parameters(self)
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        DeadLetterRule::adjust_selection(self, selected)
    }

    fn default_chunk_size(&self, _capabilities: &Capabilities) -> u32 {
        R::CHUNK_SIZE
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        batch: ItemBatch<'_>,
    ) -> Result<Vec<PlannedItem<R::Facts>>> {
        self.check_options(tx.now())?;
        let mut found = if R::ACCEPTS_RECOVERED {
            find(tx, batch.ids).await?
        } else {
            find_unrecovered(tx, batch.ids).await?
        };
        let letters = found.iter_mut().filter_map(|item| item.facts.as_mut());
        add_recorded_decisions(tx, letters).await?;
        DeadLetterRule::plan(self, tx, found).await
    }

    fn makes_runnable<'i>(&self, item: &'i PlannedItem<R::Facts>) -> Option<RunnableMessage<'i>> {
        let facts = item.facts.as_ref()?;
        let resolved = facts.as_ref();
        let source = MessageSource::DeadLetter(resolved.letter.dead_letter_id);
        let message = RunnableMessage::new(source, self.hands_over(facts)?).with_letter(resolved);
        is_unrecovered(&resolved.letter).then_some(message)
    }

    fn ended_postponements(&self, item: &PlannedItem<R::Facts>) -> Vec<Postponement> {
        let ended = |facts| DeadLetterRule::ended_postponements(self, facts);
        item.facts.as_ref().map(ended).unwrap_or_default()
    }

    fn add_batch_notes(&self, planned: &mut [PlannedItem<R::Facts>], overrides: &[&'static str]) {
        DeadLetterRule::add_batch_notes(self, planned, overrides);
    }

    fn stops_messages(&self) -> Option<MessageStop> {
        DeadLetterRule::stops_messages(self)
    }

    fn happens_anyway_at(&self, item: &PlannedItem<R::Facts>) -> Option<Instant> {
        item.facts.as_ref()?.as_ref().letter.automatic_retry_at()
    }

    async fn lock(
        &self,
        tx: &mut AuditedTx<'_>,
        batch: &mut ItemBatch<'_>,
        _: OnLocked,
    ) -> Result<Locks> {
        self.check_options(tx.now())?;
        lock(tx, batch.ids).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<R::Facts>)],
    ) -> Result<Vec<ItemOutcome>> {
        DeadLetterRule::apply(self, tx, items).await
    }
}
