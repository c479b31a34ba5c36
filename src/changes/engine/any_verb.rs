//! A type-erased verb, so that the engine is compiled once rather than once for each verb.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::LocalBoxFuture;
use serde_json::Value;
use uuid::Uuid;

use super::guards::{self, ConfiguredGuards};
use super::precedence::LapsedObjections;
use super::sequel::Sequel;
use super::{interference, items};
use crate::base::instant::Instant;
use crate::changes::{ItemBatch, OnLocked, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::replay::earlier::follower_objection;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::bulk::MemberClaim;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{AuditedTx, OperationSpec, ReadTx};

/// The operator's overrides and decisions for a batch of items.
#[derive(Clone, Copy, Debug)]
pub struct BatchTerms<'a> {
    /// The override flags.
    pub overrides: &'a [&'static str],
    /// The items that the operator saw as refused before agreeing to the others.
    pub left_out: &'a [ItemOutcome],
    pub baseline: interference::Baseline<'a>,
    /// `None` skips the check of sagas.
    pub guards: Option<&'a ConfiguredGuards>,
}

impl<'a> BatchTerms<'a> {
    pub fn new(overrides: &'a [&'static str], guards: Option<&'a ConfiguredGuards>) -> Self {
        Self {
            overrides,
            left_out: &[],
            baseline: interference::Baseline::default(),
            guards,
        }
    }
}

/// The plan of a batch, for display only. It lacks the facts that are needed to apply it.
pub struct BatchPreview {
    pub items: Vec<PlannedItem<()>>,
    /// The items that are ready only if the operator accepts a risk at the prompt, each with the
    /// time at which the service would change it anyway.
    pub confirmable: BTreeMap<Uuid, Option<Instant>>,
    /// The flags that accepting the risk grants.
    pub offered_flags: BTreeSet<&'static str>,
    /// The outcomes of the ready items, if [`PreviewState::needs_outcomes`].
    pub outcomes: BTreeMap<Uuid, ItemOutcome>,
}

/// How a preview plans its next batch.
#[derive(Debug, Default)]
pub struct PreviewState {
    /// The dead letters of earlier batches.
    pub checked_ids: BTreeSet<Uuid>,
    /// Those that would be changed.
    pub ready_ids: BTreeSet<Uuid>,
    /// Those that would be changed if the operator accepts the risk, including `ready_ids`.
    pub ready_if_confirmed: BTreeSet<Uuid>,
    /// Whether a prompt follows, at which the operator can accept a risk.
    pub will_prompt: bool,
    /// Whether the preview stands in for a trial, and so has to say how the rows would end up.
    pub needs_outcomes: bool,
}

/// The dyn-compatible interface of a [`Verb`]. It is implemented for every verb.
pub trait AnyVerb {
    fn action(&self) -> ChangeAction;
    fn overrides(&self) -> Vec<&'static str>;
    fn parameters(&self) -> Value;
    fn default_chunk_size(&self, capabilities: &Capabilities) -> u32;
    fn supports_concurrency(&self) -> bool;
    fn take_overtaken(&self) -> Vec<Uuid>;
    fn sequel(&self, context: &Context<'_>, spec: &OperationSpec) -> Box<dyn Sequel>;

    /// Plans a batch without taking locks.
    fn preview<'a>(
        &'a self,
        tx: &'a mut ReadTx<'_>,
        ids: &'a [Uuid],
        table: Option<WorkTable>,
        terms: BatchTerms<'a>,
        state: &'a PreviewState,
    ) -> LocalBoxFuture<'a, Result<BatchPreview>>;

    /// Locks the claimed rows, plans the batch under those locks and applies it.
    fn change<'a>(
        &'a self,
        tx: &'a mut AuditedTx<'_>,
        claim: &'a MemberClaim,
        terms: BatchTerms<'a>,
        on_locked: OnLocked,
    ) -> LocalBoxFuture<'a, Result<Vec<ItemOutcome>>>;
}

impl<V: Verb> AnyVerb for V {
    fn action(&self) -> ChangeAction {
        Verb::action(self)
    }

    fn overrides(&self) -> Vec<&'static str> {
        Verb::overrides(self)
    }

    fn parameters(&self) -> Value {
        Verb::parameters(self)
    }

    fn default_chunk_size(&self, capabilities: &Capabilities) -> u32 {
        Verb::default_chunk_size(self, capabilities)
    }

    fn supports_concurrency(&self) -> bool {
        Verb::supports_concurrency(self)
    }

    fn take_overtaken(&self) -> Vec<Uuid> {
        Verb::take_overtaken(self)
    }

    fn sequel(&self, context: &Context<'_>, spec: &OperationSpec) -> Box<dyn Sequel> {
        Verb::sequel(self, context, spec)
    }

    fn preview<'a>(
        &'a self,
        tx: &'a mut ReadTx<'_>,
        ids: &'a [Uuid],
        table: Option<WorkTable>,
        terms: BatchTerms<'a>,
        state: &'a PreviewState,
    ) -> LocalBoxFuture<'a, Result<BatchPreview>> {
        Box::pin(async move {
            let batch = ItemBatch::new(ids, table);
            let mut planned = guards::plan(tx, self, batch, terms.guards).await?;
            for objection in planned.iter_mut().flat_map(|item| &mut item.objections) {
                // The plan of one batch doesn't know that the others are part of the same change.
                if let Some(earlier) = objection.lapses_with
                    && state.checked_ids.contains(&earlier)
                {
                    *objection = follower_objection(earlier);
                }
            }

            interference::object(tx, &mut planned, terms.baseline, terms.baseline.plan_id())
                .await?;
            LapsedObjections::take_from(&mut planned, terms.overrides, &state.ready_ids);
            let is_ready: Vec<bool> = planned
                .iter()
                .map(|item| item.is_ready(terms.overrides))
                .collect();

            // An item may also become ready because the one that it waits for does.
            let offered_flags: BTreeSet<&str> = planned
                .iter()
                .flat_map(|item| item.remaining_objections(terms.overrides))
                .filter_map(|objection| objection.narrow_flag)
                .filter(|_| state.will_prompt)
                .collect();
            let mut overrides = terms.overrides.to_vec();
            overrides.extend(&offered_flags);
            LapsedObjections::take_from(&mut planned, &overrides, &state.ready_if_confirmed);
            self.add_batch_notes(&mut planned, &overrides);

            let mut confirmable = BTreeMap::new();
            for (item, is_ready) in planned.iter().zip(is_ready) {
                if !is_ready && item.is_ready(&overrides) {
                    let time = self.happens_anyway_at(item);
                    confirmable.insert(item.requested_id, time);
                }
            }

            let mut outcomes = BTreeMap::new();
            if state.needs_outcomes {
                let ready = Vec::from_iter(planned.iter().filter(|item| item.is_ready(&overrides)));
                let ids = ready.iter().map(|item| item.requested_id);
                outcomes.extend(ids.zip(self.preview_outcomes(tx, &ready).await?));
            }

            let items = planned
                .into_iter()
                .map(|item| item.map_facts(drop))
                .collect();
            Ok(BatchPreview {
                items,
                confirmable,
                offered_flags,
                outcomes,
            })
        })
    }

    fn change<'a>(
        &'a self,
        tx: &'a mut AuditedTx<'_>,
        claim: &'a MemberClaim,
        terms: BatchTerms<'a>,
        on_locked: OnLocked,
    ) -> LocalBoxFuture<'a, Result<Vec<ItemOutcome>>> {
        Box::pin(items::change(tx, self, claim, terms, on_locked))
    }
}
