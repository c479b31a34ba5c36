//! Handles a change by a role that can't write: shows a read-only preview and the usual prompt,
//! then submits a request to a runner.

use uuid::Uuid;

use super::ChangeRun;
use super::confirmation::MemberKey;
use super::plan::ChangeProposal;
use crate::base::text::counted;
use crate::changes::engine::assessment::{Assessment, JudgeOptions};
use crate::changes::engine::trial::TrialRun;
use crate::changes::requests::{self, RequestAdditions};
use crate::domain::conclusion::Conclusion;
use crate::domain::request::ConfirmedPreview;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberSelection, preview_members};

impl ChangeRun<'_> {
    /// Obtains the operator's confirmation, and submits the change to a runner.
    pub(super) async fn submit_to_runner(
        &mut self,
        context: &mut Context<'_>,
    ) -> Result<Conclusion> {
        let mut additions = RequestAdditions::default();
        match &self.selected.members {
            MemberSelection::Ids(ids) | MemberSelection::WithFollowers(ids, _) => {
                additions.ids = ids
                    .iter()
                    .map(Uuid::to_string)
                    .chain(self.selected.malformed.iter().cloned())
                    .collect();
            }
            MemberSelection::DoneBy { operation, .. } => additions.undoes = Some(*operation),
            _ => {}
        }

        if self.applies_now {
            let (proposal, shown) = if self.flags.yes || !context.console.is_interactive() {
                (self.propose_without_assessment(context).await?, Vec::new())
            } else if let Some(ids) = self.named_ids {
                let proposal = self.assess_ids(context, ids, &TrialRun::default()).await?;
                (proposal, ids.iter().map(|id| (None, *id)).collect())
            } else {
                self.assess_matches(context).await?
            };

            let Some(consent) = self.obtain_consent(context, &proposal)? else {
                return Ok(Self::conclude_unchanged(context, &proposal));
            };
            additions.overrides = consent.overrides;
            additions.confirmed = proposal.assessment.map(|assessment| ConfirmedPreview {
                shown,
                refused: assessment.refused_ids,
                revision: None,
            });
        }

        requests::submit(context, &self.spec, additions).await
    }

    /// Reports the items that stayed out of the plan as if they had been skipped.
    pub(super) fn report_left_out(
        &self,
        context: &mut Context<'_>,
        conclusion: Conclusion,
    ) -> Conclusion {
        let left_out_count = self.left_out_count.get();
        let vanished_count = self.vanished_count.get();
        if left_out_count + vanished_count == 0 {
            return conclusion;
        }

        if left_out_count > 0 {
            context.console.note(&format!(
                "Left out {} that the preview showed as skipped.",
                counted(left_out_count, "item", "items")
            ));
        }
        if vanished_count > 0 {
            context.console.warn(&format!(
                "skipped {} since the preview",
                counted(
                    vanished_count,
                    "item that has changed",
                    "items that have changed"
                )
            ));
        }

        match (conclusion.status, conclusion.operation_id) {
            (ExitStatus::Ok, Some(_)) => conclusion.with_status(ExitStatus::Partial),
            (ExitStatus::Ok, None) => conclusion.with_status(ExitStatus::Conflict),
            _ => conclusion,
        }
    }

    /// Assesses the matches of a filter in a read-only transaction, and returns their ids too.
    pub(super) async fn assess_matches(
        &self,
        context: &mut Context<'_>,
    ) -> Result<(ChangeProposal, Vec<MemberKey>)> {
        let overrides = self.verb.overrides();
        let trial = TrialRun::default();
        let progress = self.start_progress(context);
        let assess = async |tx: &mut ReadTx<'_>| {
            let members = &self.selected.members;
            let claims = preview_members(tx, members, self.action()).await?;
            let ids: Vec<MemberKey> = claims
                .iter()
                .flat_map(|claim| claim.ids.iter().map(|id| (claim.table, *id)))
                .collect();
            self.check_match_count(ids.len() as u64, self.count_is_optional)?;
            self.require_canary_choice(ids.len() as u64)?;

            let options = JudgeOptions {
                overrides: &overrides,
                trial: &trial,
                will_prompt: self.applies_now,
            };
            let assessment =
                Assessment::for_matches(tx, self.verb, members, &claims, &options, &progress)
                    .await?;
            let proposal = ChangeProposal {
                service: tx.capabilities().service.clone(),
                assessment: Some(assessment),
            };
            Ok((proposal, ids))
        };

        let assessed = context.store.read(assess).await?;
        context.update_layout();
        Ok(assessed)
    }
}
