//! A change by a role that can't write: a read-only preview and the usual prompt, then a request to
//! a runner.

use uuid::Uuid;

use super::Change;
use super::confirmation::Member;
use super::plan::Proposal;
use crate::base::text::counted;
use crate::changes::engine::assessment::{Assessment, JudgeOptions};
use crate::changes::engine::trial::Trial;
use crate::changes::requests::{self, Additions};
use crate::domain::conclusion::Conclusion;
use crate::domain::request::Confirmed;
use crate::error::{ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{Members, matches};

impl Change<'_> {
    pub(super) async fn request(&self, context: &mut Context<'_>) -> Result<Conclusion> {
        let mut additions = Additions::default();
        match &self.chosen.members {
            Members::Ids(ids) | Members::Tails(ids, _) => {
                additions.ids = ids
                    .iter()
                    .map(Uuid::to_string)
                    .chain(self.chosen.malformed.iter().cloned())
                    .collect();
            }
            Members::DoneBy { operation, .. } => additions.undoes = Some(*operation),
            _ => {}
        }

        if self.applies_now {
            let (proposal, shown) = if self.flags.yes || !context.console.interactive() {
                (self.unassessed(context).await?, Vec::new())
            } else if let Some(ids) = self.named {
                let proposal = self.assess_ids(context, ids, &Trial::default()).await?;
                (proposal, ids.iter().map(|id| (None, *id)).collect())
            } else {
                self.assess_matches(context).await?
            };

            additions.overrides = self.ask(context, &proposal)?.overrides;
            additions.confirmed = proposal.assessment.map(|assessment| Confirmed {
                shown,
                refused: assessment.refused,
                revision: None,
            });
        }

        requests::submit(context, &self.request, additions).await
    }

    /// Reports the items that stayed out of the plan as if they had been skipped.
    pub(super) fn count_left_out(
        &self,
        context: &mut Context<'_>,
        conclusion: Conclusion,
    ) -> Conclusion {
        let left_out = self.left_out.get();
        if left_out == 0 {
            return conclusion;
        }

        context.console.note(&format!(
            "excluded {} marked as skipped in the preview",
            counted(left_out, "item", "items")
        ));

        match (conclusion.status, conclusion.made) {
            (ExitStatus::Ok, Some(_)) => conclusion.with_status(ExitStatus::Partial),
            (ExitStatus::Ok, None) => conclusion.with_status(ExitStatus::Conflict),
            _ => conclusion,
        }
    }

    /// Assesses the matches of a filter in a read-only transaction, and returns their ids too.
    pub(super) async fn assess_matches(
        &self,
        context: &mut Context<'_>,
    ) -> Result<(Proposal, Vec<Member>)> {
        let overrides = self.verb.overrides();
        let trial = Trial::default();
        let progress = self.progress(context);
        let assess = async |tx: &mut ReadTx<'_>| {
            let members = &self.chosen.members;
            let claims = matches(tx, members, self.action()).await?;
            let ids: Vec<Member> = claims
                .iter()
                .flat_map(|claim| claim.ids.iter().map(|id| (claim.table, *id)))
                .collect();
            self.check_matches(ids.len() as u64, self.count_is_optional)?;
            self.require_canary_choice(ids.len() as u64)?;

            let options = JudgeOptions {
                overrides: &overrides,
                trial: &trial,
                asked: self.applies_now && ids.len() == 1,
            };
            let assessment =
                Assessment::of_matches(tx, self.verb, members, &claims, &options, &progress)
                    .await?;
            let proposal = Proposal {
                service: tx.capabilities().service.clone(),
                assessment: Some(assessment),
            };
            Ok((proposal, ids))
        };

        let assessed = context.store.read(assess).await?;
        context.adopt_server_clock();
        Ok(assessed)
    }
}
