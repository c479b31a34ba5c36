//! Shows a change to the operator, and remembers exactly what they agreed to.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::ChangeRun;
use super::plan::{ChangeProposal, StoredPlan};
use crate::changes::consent::prompt::{ConfirmationQuestion, confirm_change};
use crate::changes::engine::assessment::{Assessment, JudgeOptions};
use crate::changes::engine::trial::TrialRun;
use crate::changes::report;
use crate::domain::change::{ItemOutcome, ItemResult};
use crate::domain::request::ConfirmedPreview;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::bulk::take_all;
use crate::store::{AuditedTx, CommitMode, ReadTx, TxDecision, TxResult};

/// An id with its work table, if known, because an id can be in two tables.
pub(super) type MemberKey = (Option<WorkTable>, Uuid);

/// The exact change that the operator agreed to.
#[derive(Default)]
pub(super) struct Consent {
    /// The override flags that were given, or granted at the prompt.
    pub overrides: Vec<&'static str>,
    /// The matches of a filter that were shown. No others may change.
    pub shown: Option<BTreeSet<MemberKey>>,
    /// The items that were shown as refused. A change in one transaction skips them even if their
    /// objections have since gone away.
    pub left_out: Vec<ItemOutcome>,
    pub was_prompted: bool,
}

pub(super) enum Confirmation {
    Given(Consent),
    /// The matches don't fit into one transaction, so they are frozen as a plan before the prompt.
    Deferred(Box<StoredPlan>),
}

impl ChangeRun<'_> {
    pub(super) async fn confirm(&self, context: &mut Context<'_>) -> Result<Confirmation> {
        let proposal = if self.flags.yes {
            self.propose_without_assessment(context).await?
        } else if let Some(ids) = self.named_ids {
            self.assess_ids(context, ids, &TrialRun::default()).await?
        } else {
            return self.confirm_matches(context).await;
        };
        self.obtain_consent(context, &proposal)
            .map(Confirmation::Given)
    }

    /// Builds a proposal without an assessment, for `--yes`. The name of the service is fetched
    /// only in production, where a warning shows it.
    pub(super) async fn propose_without_assessment(
        &self,
        context: &mut Context<'_>,
    ) -> Result<ChangeProposal> {
        let service = if self.is_production {
            context
                .store
                .read(async |tx| Ok(tx.capabilities().service.clone()))
                .await?
        } else {
            String::new()
        };

        Ok(ChangeProposal {
            service,
            assessment: None,
        })
    }

    /// Assesses the given ids in a read-only transaction.
    pub(super) async fn assess_ids(
        &self,
        context: &mut Context<'_>,
        ids: &[Uuid],
        trial: &TrialRun,
    ) -> Result<ChangeProposal> {
        let overrides = self.verb.overrides();
        let options = JudgeOptions {
            overrides: &overrides,
            trial,
            prompts_for_one_item: self.applies_now && ids.len() == 1,
        };
        let assess = async |tx: &mut ReadTx<'_>| {
            let malformed = &self.selected.malformed;
            let expected = self.flags.expect;
            let assessment =
                Assessment::for_ids(tx, self.verb, ids, malformed, &options, expected).await?;
            Ok(ChangeProposal {
                service: tx.capabilities().service.clone(),
                assessment: Some(assessment),
            })
        };

        let proposal = context.store.read(assess).await?;
        context.update_layout();
        Ok(proposal)
    }

    /// Assesses the matches of a filter, and prompts if they fit into one transaction.
    async fn confirm_matches(&self, context: &mut Context<'_>) -> Result<Confirmation> {
        let overrides = self.verb.overrides();
        let trial = TrialRun::default();
        let progress = self.start_progress(context);
        let mut shown = BTreeSet::new();
        let assess = async |tx: &mut AuditedTx<'_>| {
            let count = self.select_expected(tx).await?;
            let options = JudgeOptions {
                overrides: &overrides,
                trial: &trial,
                prompts_for_one_item: count == 1,
            };
            let proposal = self.propose(tx, count, &options, &progress).await?;
            if count == 0 || !self.fits_one_transaction(count) {
                return Ok(TxDecision::SavePlan(proposal));
            }

            for claim in take_all(tx).await? {
                shown.extend(claim.ids.iter().map(|id| (claim.table, *id)));
            }
            Ok(TxDecision::RollBack(proposal))
        };

        let tx_result = context
            .store
            .start_operation(&self.spec, CommitMode::Apply, assess)
            .await?;
        drop(progress);
        context.update_layout();

        let TxResult::RolledBack(proposal) = tx_result else {
            return Ok(Confirmation::Deferred(Box::new(
                StoredPlan::from_tx_result(tx_result)?,
            )));
        };

        Ok(Confirmation::Given(Consent {
            shown: Some(shown),
            ..self.obtain_consent(context, &proposal)?
        }))
    }

    /// Prompts if necessary, and records the granted overrides and the excluded items.
    pub(super) fn obtain_consent(
        &self,
        context: &mut Context<'_>,
        proposal: &ChangeProposal,
    ) -> Result<Consent> {
        let action = self.action();
        let assessment = proposal.assessment.as_ref();
        let question = ConfirmationQuestion {
            action,
            service: &proposal.service,
            ready_count: assessment.map_or(1, Assessment::ready_if_confirmed),
            matched_count: assessment.map_or(1, |assessment| assessment.member_count),
        };
        let prompted = confirm_change(context, &question, self.flags.yes, |console| {
            if let Some(assessment) = assessment {
                report::describe_before_prompt(console, action, assessment);
            }
        })?;

        let mut consent = Consent {
            overrides: self.verb.overrides(),
            was_prompted: prompted,
            ..Consent::default()
        };
        if let Some(assessment) = assessment {
            if prompted {
                consent.overrides.extend(&assessment.granted_at_prompt);
            }
            consent.left_out = assessment
                .items
                .iter()
                .filter(|item| item.result != ItemResult::Done)
                .cloned()
                .collect();
        }
        if let Some(confirmed) = &self.confirmed {
            consent.left_out = self.left_out_by_requester(confirmed);
            consent.was_prompted = true;
        }
        Ok(consent)
    }

    /// The items that the requester saw as refused, and the named ids that they did not see at all.
    fn left_out_by_requester(&self, confirmed: &ConfirmedPreview) -> Vec<ItemOutcome> {
        let shown: BTreeSet<&Uuid> = confirmed.shown.iter().map(|(_, id)| id).collect();
        let unseen = self
            .named_ids
            .unwrap_or_default()
            .iter()
            .filter(|id| !shown.contains(id));

        confirmed
            .refused
            .iter()
            .chain(unseen)
            .map(|id| {
                ItemOutcome::new(
                    id.to_string(),
                    ItemResult::Skipped,
                    "it would not be changed",
                )
            })
            .collect()
    }
}
