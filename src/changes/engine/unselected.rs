//! Takes a second look at what a filter has not selected.

use super::ChangeRun;
use super::any_verb::{BatchTerms, PreviewState};
use super::bulk::DEFAULT_CHUNK_SIZE;
use super::selected::SelectedItems;
use crate::domain::no_op::NoOp;
use crate::domain::objection::ObjectionCode;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberSelection, find_handed_over};

impl ChangeRun<'_> {
    /// Adds the matches that wait for the service, but that the change would not just hand over
    /// again, for example because no instance is alive. Only a plan can tell which those are.
    /// Returns `None` if there are none.
    pub(super) async fn take_back_from_service(
        &self,
        context: &mut Context<'_>,
    ) -> Result<Option<SelectedItems>> {
        if self.no_ops.count(NoOp::HandedOver) == 0 {
            return Ok(None);
        }
        let mut selected = self.selected.clone();
        let (MemberSelection::DeadLetters(matching), Some(admitted)) =
            (&mut selected.members, &self.admitted)
        else {
            return Ok(None);
        };

        let find = async |tx: &mut ReadTx<'_>| {
            let (terms, state) = (BatchTerms::new(&[], None), PreviewState::default());
            let waiting = find_handed_over(tx, matching, admitted).await?;
            let mut taken_back = Vec::new();
            for ids in waiting.chunks(DEFAULT_CHUNK_SIZE as usize) {
                let mut items = self.verb.preview(tx, ids, None, terms, &state).await?.items;
                items.retain(|item| !item.has_objection(ObjectionCode::AlreadyHandedOver));
                taken_back.extend(items.iter().map(|item| item.requested_id));
            }
            Ok(taken_back)
        };
        matching.taken_back = context.store.read(find).await?;
        Ok((!matching.taken_back.is_empty()).then_some(selected))
    }
}
