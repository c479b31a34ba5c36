//! A type-erased verb, so that the engine is compiled once rather than once for each verb.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::LocalBoxFuture;
use serde_json::Value;
use uuid::Uuid;

use super::items;
use super::precedence::LapsedObjections;
use crate::changes::{ItemSubject, OnLocked, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::operator::bulk::MemberClaim;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{AuditedTx, ReadTx};

/// The operator's overrides and expectations for a batch of items.
#[derive(Clone, Copy, Debug, Default)]
pub struct BatchTerms<'a> {
    /// The override flags.
    pub overrides: &'a [&'static str],
    /// The number of ids that must match a row (`--expect`).
    pub expected_count: Option<u64>,
    /// The items that the operator saw as refused before agreeing to the others.
    pub left_out: &'a [ItemOutcome],
}

/// The plan of a batch, for display only. It lacks the facts that are needed to apply it.
pub struct BatchForecast {
    pub items: Vec<PlannedItem<()>>,
    pub subjects: BTreeMap<Uuid, ItemSubject>,
}

/// The dyn-compatible interface of a [`Verb`]. It is implemented for every verb.
pub trait AnyVerb {
    fn action(&self) -> ChangeAction;
    fn begin_batch(&self, table: Option<WorkTable>);
    fn overrides(&self) -> Vec<&'static str>;
    fn parameters(&self) -> Value;
    fn default_chunk_size(&self, capabilities: &Capabilities) -> u32;
    fn supports_concurrency(&self) -> bool;

    /// Plans a batch without taking locks.
    ///
    /// `earlier_ready_ids` holds the dead letters that earlier batches of the same preview would
    /// change. If `with_subjects` is set, the descriptions of the items are fetched too.
    fn forecast<'a>(
        &'a self,
        tx: &'a mut ReadTx<'_>,
        ids: &'a [Uuid],
        terms: BatchTerms<'a>,
        earlier_ready_ids: &'a BTreeSet<Uuid>,
        with_subjects: bool,
    ) -> LocalBoxFuture<'a, Result<BatchForecast>>;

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

    fn begin_batch(&self, table: Option<WorkTable>) {
        Verb::begin_batch(self, table);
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

    fn forecast<'a>(
        &'a self,
        tx: &'a mut ReadTx<'_>,
        ids: &'a [Uuid],
        terms: BatchTerms<'a>,
        earlier_ready_ids: &'a BTreeSet<Uuid>,
        with_subjects: bool,
    ) -> LocalBoxFuture<'a, Result<BatchForecast>> {
        Box::pin(async move {
            let mut planned = self.plan(tx, ids).await?;
            let subjects = if with_subjects {
                self.fetch_subjects(tx, &planned).await?
            } else {
                BTreeMap::new()
            };

            LapsedObjections::take_from(&mut planned, terms.overrides, earlier_ready_ids);
            items::object_to_unexpected_count(&mut planned, terms.expected_count);
            self.judge_batch(&mut planned, terms.overrides);

            let items = planned
                .into_iter()
                .map(|item| item.map_facts(drop))
                .collect();
            Ok(BatchForecast { items, subjects })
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
