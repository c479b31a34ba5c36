//! Applies a change in one transaction.

use super::Change;
use super::confirmation::Consent;
use super::plan::{Proposal, StoredPlan};
use crate::changes::engine::any_verb::Terms;
use crate::changes::engine::assessment::JudgeOptions;
use crate::changes::engine::locks::OnLocked;
use crate::changes::engine::outcome::malformed;
use crate::changes::engine::trial::Trial;
use crate::domain::change::{ItemResult, Outcome};
use crate::error::Result;
use crate::output::terminal::Progress;
use crate::session::context::Context;
use crate::store::operator::approvals;
use crate::store::operator::bulk::{Claim, take_all};
use crate::store::{AuditedTx, Begun, Mode, Next, Settled};

/// The result of trying to apply a change in one transaction.
pub(super) enum Direct {
    Applied(Settled),
    /// The matches were stored as a plan instead, so that they need not be selected again.
    TooLarge(Box<StoredPlan>),
    /// Other sessions have locked some of the rows.
    RowsLocked,
    /// Triggers in the `whizbang_operator` schema decide this, once they see the size of the
    /// change.
    NeedsApprover,
}

/// Whether a transaction skips a required approval. That is recorded permanently.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Glass {
    Intact,
    Broken,
}

impl Change<'_> {
    /// `--break-glass` is used only after a first attempt has shown that the change needs it.
    pub(super) async fn apply_directly(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<Direct> {
        match self.attempt(context, consent, Glass::Intact).await? {
            Direct::NeedsApprover if self.flags.break_glass => {
                self.attempt(context, consent, Glass::Broken).await
            }
            direct => Ok(direct),
        }
    }

    async fn attempt(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
        glass: Glass,
    ) -> Result<Direct> {
        let progress = self.progress(context);
        let work =
            async |tx: &mut AuditedTx<'_>| self.change_or_plan(tx, consent, glass, &progress).await;
        let result = context
            .store
            .operate(&self.request, Mode::Apply, work)
            .await?;

        Ok(match result {
            Begun::Done(settled) => Direct::Applied(settled),
            Begun::Planned(plan, proposal) => {
                Direct::TooLarge(Box::new(StoredPlan { plan, proposal }))
            }
            Begun::Left(_) => Direct::RowsLocked,
            Begun::NeedsApprover(_) => Direct::NeedsApprover,
        })
    }

    async fn change_or_plan(
        &self,
        tx: &mut AuditedTx<'_>,
        consent: &Consent,
        glass: Glass,
        progress: &Progress,
    ) -> Result<Next<Proposal>> {
        if let Some(ids) = self.named {
            return self
                .change_claims(tx, vec![Claim::named(ids)], OnLocked::Wait, consent, glass)
                .await;
        }

        if let Some(shown) = &consent.shown {
            self.select(tx).await?;
            let mut claims = take_all(tx).await?;
            for claim in &mut claims {
                let table = claim.table;
                claim.retain(|id| shown.contains(&(table, id)));
            }
            return self
                .change_claims(tx, claims, OnLocked::Refuse, consent, glass)
                .await;
        }

        let count = self.select_expected(tx).await?;
        if !self.fits_one_transaction(count) {
            let options = JudgeOptions {
                overrides: &consent.overrides,
                trial: &Trial::default(),
                asked: false,
            };
            let proposal = self.propose(tx, count, &options, progress).await?;
            return Ok(Next::Keep(proposal));
        }

        let claims = take_all(tx).await?;
        self.change_claims(tx, claims, OnLocked::Defer, consent, glass)
            .await
    }

    /// Applies all claims in this transaction, or leaves them all if a locked row has to be
    /// deferred.
    pub(super) async fn change_claims<T: Default>(
        &self,
        tx: &mut AuditedTx<'_>,
        claims: Vec<Claim>,
        on_locked: OnLocked,
        consent: &Consent,
        glass: Glass,
    ) -> Result<Next<T>> {
        if glass == Glass::Broken {
            approvals::break_glass(tx).await?;
        }

        // The number of a filter's matches is checked when they are selected.
        let expected = if self.named.is_some() {
            self.flags.expect
        } else {
            None
        };
        let terms = Terms {
            overrides: &consent.overrides,
            expected,
            left_out: &consent.left_out,
        };
        let mut ordinals: Vec<i32> = Vec::new();
        let mut outcomes: Vec<Outcome> = Vec::new();

        for claim in claims {
            outcomes.extend(self.verb.change(tx, &claim, terms, on_locked).await?);
            ordinals.extend(claim.ordinals);
        }

        if outcomes
            .iter()
            .any(|outcome| outcome.result == ItemResult::Pending)
        {
            return Ok(Next::Leave(T::default()));
        }

        outcomes.extend(self.chosen.malformed.iter().map(|word| malformed(word)));
        let first_malformed = ordinals.len();
        ordinals.extend((0..).take(outcomes.len()).skip(first_malformed));
        Ok(Next::Done(ordinals, outcomes))
    }
}
