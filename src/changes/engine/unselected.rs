//! Takes a second look at what a filter has not selected.

use super::ChangeRun;
use super::any_verb::{BatchTerms, PreviewState};
use super::bulk::DEFAULT_CHUNK_SIZE;
use super::selected::SelectedItems;
use crate::domain::change::ChangeAction;
use crate::domain::filter::MessageFilter;
use crate::domain::no_op::NoOp;
use crate::domain::objection::ObjectionCode;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberSelection, find_handed_over};
use crate::store::service::dead_letters;

impl ChangeRun<'_> {
    /// Adds the matches that wait for the service, but that a replay would not just hand over
    /// again, for example because no instance is alive. Only a plan can tell which those are.
    /// Returns `None` if there are none.
    pub(super) async fn take_back_from_service(
        &self,
        context: &mut Context<'_>,
    ) -> Result<Option<SelectedItems>> {
        if self.action() != ChangeAction::Replay || self.no_ops.count(NoOp::HandedOver) == 0 {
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

    /// Prints the hint that a list with the same filter would, if that list is empty too.
    pub(super) async fn explain_lack_of_matches(&self, context: &mut Context<'_>) {
        let members = &self.selected.members;
        let is_empty = self.match_count.get() == Some(0) && self.no_ops.total() == 0;
        let filter = members.message_filter().filter(|_| is_empty);
        let Some(hint) = filter.and_then(MessageFilter::note_when_nothing_found) else {
            return;
        };

        // A list also has the dead letters that a change leaves out without counting them.
        let filter = match members {
            // A hint about the text of errors is true either way, so it needs no query.
            _ if filter.is_some_and(|it| !it.error_contains.is_empty()) => {
                return context.console.note(hint);
            }
            MemberSelection::DeadLetters(matching) => &matching.filter,
            MemberSelection::Finished(filter) => filter,
            _ => return context.console.note(hint),
        };
        let list = async |tx: &mut ReadTx<'_>| {
            dead_letters::list(tx, filter, TimeOrder::Newest, None, 1).await
        };
        if context.store.read(list).await.is_ok_and(|it| it.is_empty()) {
            context.console.note(hint);
        }
    }
}
