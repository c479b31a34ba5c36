//! Works out what a change would do, for a prompt, a dry run or a request.
//!
//! It only reads, and takes no row locks. It can't disturb a worker, and needs no privilege to
//! write.

use uuid::Uuid;

use super::ChangeRun;
use super::any_verb::{BatchTerms, PreviewState};
use super::outcome::refused;
use crate::changes::engine::preview::PreviewDetail;
use crate::changes::engine::preview::{Preview, PreviewOptions};
use crate::changes::engine::trial::Trial;
use crate::domain::change::{ChangeAction, PlannedItem};
use crate::error::{Error, Result};
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{
    MemberClaim, MemberList, MemberSelection, list_members, preview_canary,
};

/// The previewed effect of a change on a service.
pub(super) struct ServicePreview {
    pub service: String,
    pub preview: Preview,
    /// The ordinals of the members that run first.
    pub canary: Vec<i32>,
}

/// The items of a change.
pub(super) enum ListedItems<'a> {
    /// Ids that are changed in one transaction, in the given order.
    Named(&'a [Uuid]),
    Selected(MemberList),
}

impl ListedItems<'_> {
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
    pub(super) async fn list_items(&self, context: &mut Context<'_>) -> Result<ListedItems<'a>> {
        if let Some(ids) = self.named_ids {
            return Ok(ListedItems::Named(ids));
        }

        let _progress = self.start_progress(context);
        let list = async |tx: &mut ReadTx<'_>| {
            let selection = &self.selected.members;
            let admitted = match &self.survey.admitted {
                Some(admitted) => admitted,
                None => &selection.find_admitted(tx).await?,
            };
            list_members(tx, selection, admitted, self.action()).await
        };
        let members = context.store.read(list).await?;

        let count = members.count();
        self.check_match_count(count)?;
        self.require_any_head(count)?;
        self.require_canary_choice(count)?;
        Ok(ListedItems::Selected(members))
    }

    /// Refuses `--with-followers` if a head would be skipped. Heads are changed last, so their
    /// followers would be gone by then.
    pub(super) async fn require_changeable_heads(&self, context: &mut Context<'_>) -> Result<()> {
        let MemberSelection::WithFollowers(tails) = &self.selected.members else {
            return Ok(());
        };

        let overrides = self.verb.overrides();
        let terms = BatchTerms::new(&overrides, Some(&self.guards));
        let state = PreviewState::default();
        let preview = async |tx: &mut ReadTx<'_>| {
            self.verb
                .preview(tx, &tails.heads, tails.table, terms, &state)
                .await
        };
        let heads = context.store.read(preview).await?.items;

        let is_skipped =
            |head: &&PlannedItem<()>| head.target.is_some() && !head.is_ready(&overrides);
        match heads.iter().find(is_skipped) {
            None => Ok(()),
            Some(head) => Err(Error::conflict(format!(
                "nothing was changed, because message {} would stay behind without its followers",
                head.requested_id
            ))
            .hint(refused(head, &overrides).message())),
        }
    }

    /// Whether this is the dry run of a change that would prompt.
    pub(super) fn previews_prompt(&self, context: &Context<'_>) -> bool {
        let console = &context.console;
        console.is_interactive() && console.layout().shows_screen() && !self.flags.yes
    }

    /// What the preview needs to show.
    pub(super) fn choose_detail(&self, context: &Context<'_>) -> PreviewDetail {
        if self.applies_now || context.console.layout().is_default_for_people() {
            PreviewDetail::for_people(self.action(), &context.settings)
        } else if self.lists_items() {
            PreviewDetail::EachItem
        } else {
            PreviewDetail::PlanGroups
        }
    }

    /// Checks every member, instead of a sample.
    pub(super) async fn check_all(
        &self,
        context: &mut Context<'_>,
        members: &MemberList,
        will_prompt: bool,
    ) -> Result<Preview> {
        let options = PreviewOptions {
            overrides: &self.verb.overrides(),
            guards: &self.guards,
            trial: &Trial::default(),
            will_prompt,
            detail: PreviewDetail::Nothing,
        };
        let _progress = self.start_progress(context);
        let check =
            async |tx: &mut ReadTx<'_>| Preview::check_all(tx, self.verb, members, &options).await;
        context.store.read(check).await
    }

    /// Previews the outcomes of the items, or takes them from `trial` if it has them.
    pub(super) async fn read_preview(
        &self,
        context: &mut Context<'_>,
        items: &ListedItems<'_>,
        trial: &Trial,
    ) -> Result<ServicePreview> {
        let options = PreviewOptions {
            overrides: &self.verb.overrides(),
            guards: &self.guards,
            trial,
            will_prompt: self.applies_now || self.previews_prompt(context),
            detail: self.choose_detail(context),
        };
        let will_ask = self.applies_now && context.console.is_interactive();
        let progress = self.start_progress(context);
        let read = async |tx: &mut ReadTx<'_>| {
            if will_ask {
                // Otherwise the operator would learn of this only after confirming.
                tx.capabilities().require_audit_log_for(self.action())?;
            }

            let mut canary = Vec::new();
            let mut preview = match items {
                ListedItems::Named(ids) => Preview::for_ids(tx, self.verb, ids, &options).await?,
                ListedItems::Selected(members) => {
                    if let Some(size) = self.pace.canary {
                        canary = preview_canary(tx, members, size).await?;
                    }
                    let size = canary.len();
                    Preview::for_members(tx, self.verb, members, size, &options, &progress).await?
                }
            };
            preview.offer.is_indivisible = self.action() == ChangeAction::ReleaseCohort;

            Ok(ServicePreview {
                service: tx.capabilities().service.clone(),
                preview,
                canary,
            })
        };

        let service_preview = context.store.read(read).await?;
        drop(progress);
        context.update_layout();
        Ok(service_preview)
    }
}
