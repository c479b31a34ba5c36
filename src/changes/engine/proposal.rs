//! Works out what a change would do, for a prompt, a dry run or a request.
//!
//! It only reads, and takes no row locks. It can't disturb a worker, and needs no privilege to
//! write.

use uuid::Uuid;

use super::ChangeRun;
use crate::changes::engine::assessment::AssessmentDetail;
use crate::changes::engine::assessment::{Assessment, JudgeOptions};
use crate::changes::engine::trial::TrialRun;
use crate::changes::report;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberClaim, MemberList, list_members, predict_canary};

/// The predicted effect of a change on a service.
pub(super) struct ChangeProposal {
    pub service: String,
    pub assessment: Assessment,
    /// The ordinals of the members that run first.
    pub canary: Vec<i32>,
}

/// The items of a change.
pub(super) enum ProposedItems<'a> {
    /// Ids that are changed in one transaction, in the given order.
    Named(&'a [Uuid]),
    Selected(MemberList),
}

impl ProposedItems<'_> {
    pub fn count(&self) -> u64 {
        match self {
            Self::Named(ids) => ids.len() as u64,
            Self::Selected(members) => members.count(),
        }
    }

    pub fn to_claims(&self) -> Vec<MemberClaim> {
        match self {
            Self::Named(ids) => vec![MemberClaim::from_ids(ids)],
            Self::Selected(members) => members.claims.clone(),
        }
    }
}

impl<'a> ChangeRun<'a> {
    /// Lists the items. Refuses a number of matches that the operator does not expect.
    pub(super) async fn list_items(&self, context: &mut Context<'_>) -> Result<ProposedItems<'a>> {
        if let Some(ids) = self.named_ids {
            return Ok(ProposedItems::Named(ids));
        }
        self.require_valid_ids()?;

        let _progress = self.start_progress(context);
        let list = async |tx: &mut ReadTx<'_>| {
            let selection = &self.selected.members;
            let admitted = match &self.admitted {
                Some(admitted) => admitted,
                None => &selection.find_admitted(tx).await?,
            };
            list_members(tx, selection, admitted, self.action()).await
        };
        let members = context.store.read(list).await?;

        let count = members.count();
        self.check_match_count(count, self.count_is_optional)?;
        self.require_any_head(count)?;
        self.require_canary_choice(count)?;
        Ok(ProposedItems::Selected(members))
    }

    /// Whether this is the dry run of a change that would prompt.
    fn previews_prompt(&self, context: &Context<'_>) -> bool {
        let console = &context.console;
        console.is_interactive() && console.layout().shows_screen() && !self.flags.yes
    }

    /// What the preview needs to show.
    pub(super) fn choose_detail(&self, context: &Context<'_>) -> AssessmentDetail {
        if self.applies_now || report::is_default_human_layout(context.console.layout()) {
            AssessmentDetail::for_people(self.action(), &context.settings)
        } else {
            AssessmentDetail::PlanGroups
        }
    }

    /// Predicts the outcomes of the items, or takes them from `trial` if it has them.
    pub(super) async fn propose(
        &self,
        context: &mut Context<'_>,
        items: &ProposedItems<'_>,
        trial: &TrialRun,
    ) -> Result<ChangeProposal> {
        let options = JudgeOptions {
            overrides: &self.verb.overrides(),
            trial,
            will_prompt: self.applies_now || self.previews_prompt(context),
            detail: self.choose_detail(context),
        };
        let progress = self.start_progress(context);
        let assess = async |tx: &mut ReadTx<'_>| {
            let mut canary = Vec::new();
            let assessment = match items {
                ProposedItems::Named(ids) => {
                    let malformed = &self.selected.malformed;
                    let expected = self.flags.expect;
                    Assessment::for_ids(tx, self.verb, ids, malformed, &options, expected).await?
                }
                ProposedItems::Selected(members) => {
                    if let Some(size) = self.pace.canary {
                        canary = predict_canary(tx, members, size).await?;
                    }
                    let size = canary.len();
                    Assessment::for_members(tx, self.verb, members, size, &options, &progress)
                        .await?
                }
            };

            Ok(ChangeProposal {
                service: tx.capabilities().service.clone(),
                assessment,
                canary,
            })
        };

        let proposal = context.store.read(assess).await?;
        drop(progress);
        context.update_layout();
        Ok(proposal)
    }
}
