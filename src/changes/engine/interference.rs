//! Skips the items that another operation has changed since the operator saw or planned them.
//!
//! A verb's own rules can't do this. Naming a held dead letter is a valid way to replay it, but
//! only for an operator who saw the hold.

use std::collections::BTreeMap;

use futures_util::future::LocalBoxFuture;
use serde_json::Value;
use uuid::Uuid;

use super::any_verb::{AnyVerb, BatchPreview, BatchTerms, PreviewState};
use super::locks::OnLocked;
use super::sequel::Sequel;
use super::stored_plan::StoredPlan;
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::consent::AuditPosition;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::OperationSpec;
use crate::store::operator::bulk::MemberClaim;
use crate::store::operator::later_changes;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::{AuditedTx, ReadTx};

/// When the items of a change were chosen. What others have done to them since can stop it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Baseline<'a> {
    /// When the operator saw the items, if they did.
    pub previewed_at: Option<AuditPosition>,
    /// The operation that stored the items earlier, if one did.
    pub plan: Option<&'a StoredPlan>,
}

impl Baseline<'_> {
    pub(super) fn plan_id(self) -> Option<Uuid> {
        self.plan.map(|plan| plan.id)
    }
}

/// Reads the position of a preview that is about to begin. Reading it afterwards would miss the
/// changes that were made while the preview was worked out.
pub async fn mark_preview(context: &mut Context<'_>) -> Result<Option<AuditPosition>> {
    context
        .store
        .read(async |tx| later_changes::fetch_position(tx).await)
        .await
}

/// Objects to the items that operations other than `own_operation` have changed since the baseline.
/// The answer is final only for rows that are locked.
pub(super) async fn object<F>(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<F>],
    baseline: Baseline<'_>,
    own_operation: Option<Uuid>,
) -> Result<()> {
    let (previewed_at, plan_id) = (baseline.previewed_at, baseline.plan_id());
    if previewed_at.is_none() && plan_id.is_none() {
        return Ok(());
    }

    let targets: Vec<_> = planned.iter().map(|item| item.target.as_ref()).collect();
    let changes = later_changes::find(tx, previewed_at, plan_id, own_operation, &targets).await?;
    let mut objections = match baseline.plan {
        Some(plan) => plan.find_objections(tx, &targets, &changes).await?,
        None => BTreeMap::new(),
    };

    // A stored plan is meant to outlast other work on its items, but any change after a preview is
    // news to the operator.
    for (index, change) in changes.iter().filter(|(_, it)| it.is_after_preview) {
        let message = format!("it was changed after your preview by {}", change.describe());
        let objection = Objection::new(ObjectionCode::ChangedSincePreview, message);
        objections.insert(*index, objection);
    }

    for (index, item) in planned.iter_mut().enumerate() {
        item.objections.extend(objections.remove(&index));
    }
    Ok(())
}

/// A verb that applies one baseline to every batch, such as each chunk of a plan.
pub struct GuardedVerb<'v> {
    pub verb: &'v dyn AnyVerb,
    pub baseline: Baseline<'v>,
}

impl GuardedVerb<'_> {
    fn complete<'t>(&'t self, terms: BatchTerms<'t>) -> BatchTerms<'t> {
        BatchTerms {
            baseline: self.baseline,
            ..terms
        }
    }
}

impl AnyVerb for GuardedVerb<'_> {
    fn action(&self) -> ChangeAction {
        self.verb.action()
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.verb.overrides()
    }

    fn parameters(&self) -> Value {
        self.verb.parameters()
    }

    fn default_chunk_size(&self, capabilities: &Capabilities) -> u32 {
        self.verb.default_chunk_size(capabilities)
    }

    fn take_overtaken(&self) -> Vec<Uuid> {
        self.verb.take_overtaken()
    }

    fn sequel(&self, context: &Context<'_>, spec: &OperationSpec) -> Box<dyn Sequel> {
        self.verb.sequel(context, spec)
    }

    fn supports_concurrency(&self) -> bool {
        self.verb.supports_concurrency()
    }

    fn preview<'a>(
        &'a self,
        tx: &'a mut ReadTx<'_>,
        ids: &'a [Uuid],
        table: Option<WorkTable>,
        terms: BatchTerms<'a>,
        state: &'a PreviewState,
    ) -> LocalBoxFuture<'a, Result<BatchPreview>> {
        self.verb
            .preview(tx, ids, table, self.complete(terms), state)
    }

    fn change<'a>(
        &'a self,
        tx: &'a mut AuditedTx<'_>,
        claim: &'a MemberClaim,
        terms: BatchTerms<'a>,
        on_locked: OnLocked,
    ) -> LocalBoxFuture<'a, Result<Vec<ItemOutcome>>> {
        self.verb.change(tx, claim, self.complete(terms), on_locked)
    }
}
