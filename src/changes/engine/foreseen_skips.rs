//! Keeps a job from recording the same skips on every run.

use std::collections::BTreeMap;

use super::ChangeRun;
use super::agreement::Consent;
use super::preview::{Preview, PreviewDetail, PreviewOptions};
use super::read_preview::ListedItems;
use super::trial::Trial;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::jobs;
use crate::store::{OperationResult, ReadTx};

impl ChangeRun<'_> {
    /// If this step of a runbook would only skip messages again, each for the reason that is on
    /// record, returns its result under the id of the latest operation that recorded one.
    pub(super) async fn find_repeated_skips(
        &self,
        context: &mut Context<'_>,
        consent: &Consent,
    ) -> Result<Option<OperationResult>> {
        if !context.is_runbook_step() || self.named_ids.is_some() {
            return Ok(None);
        }
        let ListedItems::Selected(members) = self.list_items(context).await? else {
            return Ok(None);
        };
        let ids = Vec::from_iter(members.claims.iter().flat_map(|it| it.ids.iter().copied()));
        if ids.is_empty() {
            return Ok(None);
        }

        let options = PreviewOptions {
            overrides: &consent.overrides,
            sagas: &self.sagas,
            trial: &Trial::default(),
            will_prompt: false,
            detail: PreviewDetail::Nothing,
        };
        let compare = async |tx: &mut ReadTx<'_>| {
            let skips = jobs::find_latest_skips(tx, self.action().name(), &ids).await?;
            let latest = skips.iter().map(|skip| skip.operation_id).max();
            let Some(operation_id) = latest.filter(|_| skips.len() == ids.len()) else {
                return Ok(None);
            };

            let codes =
                BTreeMap::from_iter(skips.into_iter().map(|it| (it.id.to_string(), it.code)));
            let outcomes = Preview::if_all_skipped(tx, self.verb, &members, &options).await?;
            let outcomes = outcomes.filter(|outcomes| {
                let mut outcomes = outcomes.iter();
                outcomes.all(|it| codes.get(&it.requested_id) == Some(&it.code))
            });
            Ok(outcomes.map(|outcomes| OperationResult {
                operation_id,
                outcomes,
            }))
        };
        context.store.read(compare).await
    }
}
