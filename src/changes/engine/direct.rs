//! Applies a change in one transaction.

use super::ChangeRun;
use super::agreement::Consent;
use super::plan::PlanDraft;
use crate::changes::engine::any_verb::{AnyVerb, BatchTerms};
use crate::changes::engine::locks::OnLocked;
use crate::changes::engine::preview::PreviewDetail;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::error::Result;
use crate::output::terminal::ProgressIndicator;
use crate::session::context::Context;
use crate::store::operator::approvals;
use crate::store::operator::bulk::{MemberClaim, SavedPlan, take_all};
use crate::store::{AuditedTx, CommitMode, OperationResult, TxDecision, TxResult};

/// The result of trying to apply a change in one transaction.
pub(super) enum DirectResult {
    Applied(OperationResult),
    /// The matches were stored as a plan instead, so that they need not be selected again.
    TooLarge(SavedPlan),
    /// Other sessions have locked some of the rows.
    RowsLocked,
    /// The change needs approval. Triggers in the `whizbang_operator` schema decide this once the
    /// size of the change is known.
    NeedsApprover,
}

/// Whether a transaction skips a required approval. A bypass is recorded permanently.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ApprovalMode {
    Enforced,
    Bypassed,
}

impl ChangeRun<'_> {
    /// Tries to apply the change in one transaction.
    ///
    /// `--break-glass` is used only after a first attempt has shown that the change needs it.
    pub(super) async fn apply_directly(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<DirectResult> {
        match self
            .try_apply(context, consent, ApprovalMode::Enforced)
            .await?
        {
            DirectResult::NeedsApprover if self.flags.break_glass => {
                self.try_apply(context, consent, ApprovalMode::Bypassed)
                    .await
            }
            result => Ok(result),
        }
    }

    async fn try_apply(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
        approval_mode: ApprovalMode,
    ) -> Result<DirectResult> {
        let progress = self.start_progress(context);
        let work = async |tx: &mut AuditedTx<'_>| {
            self.change_or_plan(tx, consent, approval_mode, &progress)
                .await
        };
        let result = context
            .store
            .start_operation(&self.spec, CommitMode::Apply, work)
            .await?;

        Ok(match result {
            TxResult::Done(result) => DirectResult::Applied(result),
            TxResult::Planned(plan, _) => DirectResult::TooLarge(plan),
            TxResult::RolledBack(_) => DirectResult::RowsLocked,
            TxResult::NeedsApprover(_) => {
                context.store.progress().set_unfinished(None);
                DirectResult::NeedsApprover
            }
        })
    }

    /// Changes the items, or saves them as a plan if they don't fit into one transaction.
    async fn change_or_plan(
        &self,
        tx: &mut AuditedTx<'_>,
        consent: &Consent,
        approval_mode: ApprovalMode,
        progress: &ProgressIndicator,
    ) -> Result<TxDecision<PlanDraft>> {
        if let Some(ids) = self.named_ids {
            return self
                .change_claims(
                    tx,
                    vec![MemberClaim::from_ids(ids)],
                    OnLocked::Wait,
                    consent,
                    approval_mode,
                )
                .await;
        }

        let count = self.select(tx, consent).await?;
        if consent.preview.is_some() {
            let claims = take_all(tx).await?;
            return self
                .change_claims(tx, claims, OnLocked::Refuse, consent, approval_mode)
                .await;
        }

        if !self.fits_one_transaction(count) {
            let draft = self
                .draft_plan(tx, count, consent, &PreviewDetail::Nothing, progress)
                .await?;
            return Ok(TxDecision::SavePlan(draft));
        }

        let claims = take_all(tx).await?;
        self.change_claims(tx, claims, OnLocked::Defer, consent, approval_mode)
            .await
    }

    /// Applies all claims in this transaction, or rolls back if a locked row has to be deferred.
    pub(super) async fn change_claims<T: Default>(
        &self,
        tx: &mut AuditedTx<'_>,
        claims: Vec<MemberClaim>,
        on_locked: OnLocked,
        consent: &Consent,
        approval_mode: ApprovalMode,
    ) -> Result<TxDecision<T>> {
        if approval_mode == ApprovalMode::Bypassed {
            approvals::break_glass(tx).await?;
        }

        let terms = BatchTerms {
            left_out: &consent.left_out,
            ..BatchTerms::new(&consent.overrides, Some(&self.guards))
        };
        let verb = consent.restrict(self.verb);
        let mut ordinals: Vec<i32> = Vec::new();
        let mut outcomes: Vec<ItemOutcome> = Vec::new();

        for claim in claims {
            outcomes.extend(verb.change(tx, &claim, terms, on_locked).await?);
            ordinals.extend(claim.ordinals);
        }

        consent.record_granted_flags(tx, self.verb.parameters());

        if outcomes
            .iter()
            .any(|outcome| outcome.result == ItemResult::Pending)
        {
            return Ok(TxDecision::RollBack(T::default()));
        }

        Ok(TxDecision::Done(ordinals, outcomes))
    }
}
