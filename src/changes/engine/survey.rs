//! Finds out what a filter leaves out, and explains that.

use std::borrow::Cow;

use super::ChangeRun;
use super::any_verb::{AnyVerb, BatchTerms, PreviewState};
use super::bulk::DEFAULT_CHUNK_SIZE;
use super::exclusions::{ExclusionCounter, ExclusionCounts};
use super::selected::SelectedItems;
use crate::domain::change::ChangeAction;
use crate::domain::filter::MessageFilter;
use crate::domain::no_op::{NoOp, NoOpCounts};
use crate::domain::objection::ObjectionCode;
use crate::domain::sort_order::TimeOrder;
use crate::error::Result;
use crate::flags::reason::ChangeArgs;
use crate::output::terminal::Console;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::bulk::{MemberSelection, count_no_ops, find_handed_over};
use crate::store::service::dead_letters;
use crate::store::service::filters::verdict_filter::AdmittedRows;

#[derive(Default)]
pub(super) struct FilterSurvey {
    /// The matches that need no change, or that someone else has postponed.
    pub no_ops: NoOpCounts,
    /// The rows that were admitted for counting those. The preview uses them again.
    pub admitted: Option<AdmittedRows>,
    excluded: ExclusionCounts,
    notes: Vec<String>,
    /// The filter's times are known only after a transaction has resolved them.
    shows_times: bool,
}

impl FilterSurvey {
    /// Counts what `selected` leaves out, and adds to it what a replay takes back from the service.
    pub async fn take(
        context: &mut Context<'_>,
        verb: &dyn AnyVerb,
        selected: &mut Cow<'_, SelectedItems>,
        flags: &ChangeArgs,
        applies_now: bool,
    ) -> Result<Self> {
        let mut survey = Self::count_no_ops(context, &selected.members).await?;
        if verb.action() == ChangeAction::Replay
            && survey.no_ops.count(NoOp::HandedOver) > 0
            && survey.take_back(context, verb, selected.to_mut()).await?
        {
            // What is taken back may be left out for another reason.
            survey = Self::count_no_ops(context, &selected.members).await?;
        }

        if let Some(counter) = ExclusionCounter::new(&selected.members, verb.action()) {
            survey.excluded = context
                .store
                .read(async |tx| counter.count(tx).await)
                .await?;
        }
        if flags.yes {
            // A prompt shows this warning below its preview.
            survey.excluded.warn_about_unmatched(context.console);
        }

        // The triage screen adds a time of its own, which would only crowd its dialog.
        survey.shows_times = (!applies_now || !flags.yes) && context.console.host().is_none();
        survey.notes = survey.no_ops.describe();
        Ok(survey)
    }

    async fn count_no_ops(context: &mut Context<'_>, members: &MemberSelection) -> Result<Self> {
        let mut survey = Self::default();
        if members.ignores_some_matches() {
            let count = async |tx: &mut ReadTx<'_>| {
                let admitted = members.find_admitted(tx).await?;
                Ok((count_no_ops(tx, members, &admitted).await?, Some(admitted)))
            };
            (survey.no_ops, survey.admitted) = context.store.read(count).await?;
        }
        Ok(survey)
    }

    /// Adds the matches that wait for the service, but that a replay would not just hand over
    /// again, for example because no instance is alive. Only a plan can tell which those are.
    /// Returns whether there are any.
    async fn take_back(
        &self,
        context: &mut Context<'_>,
        verb: &dyn AnyVerb,
        selected: &mut SelectedItems,
    ) -> Result<bool> {
        let (MemberSelection::DeadLetters(matching), Some(admitted)) =
            (&mut selected.members, &self.admitted)
        else {
            return Ok(false);
        };

        let find = async |tx: &mut ReadTx<'_>| {
            let terms = BatchTerms::new(&[], None);
            let state = PreviewState::default();
            let waiting = find_handed_over(tx, matching, admitted).await?;
            let mut taken_back = Vec::new();
            for ids in waiting.chunks(DEFAULT_CHUNK_SIZE as usize) {
                let mut items = verb.preview(tx, ids, None, terms, &state).await?.items;
                items.retain(|item| !item.has_objection(ObjectionCode::AlreadyHandedOver));
                taken_back.extend(items.iter().map(|item| item.requested_id));
            }
            Ok(taken_back)
        };
        matching.taken_back = context.store.read(find).await?;
        Ok(!matching.taken_back.is_empty())
    }

    /// Says which matches are ignored. That is done once, below the preview or the result.
    pub fn print_notes(&mut self, console: &mut Console, members: &MemberSelection) {
        if std::mem::take(&mut self.shows_times)
            && let Some(times) = members
                .message_filter()
                .and_then(MessageFilter::describe_times)
        {
            console.note(&times);
        }
        for note in self.notes.drain(..) {
            console.note(&note);
        }
        std::mem::take(&mut self.excluded).print(console);
    }
}

impl ChangeRun<'_> {
    /// Prints the hint that a list with the same filter would, if that list is empty too.
    pub(super) async fn explain_lack_of_matches(&self, context: &mut Context<'_>) {
        let members = &self.selected.members;
        let has_filter = self.selected.selection.get("filter").is_some();
        if !has_filter || self.match_count.get() != Some(0) || self.survey.no_ops.total() > 0 {
            return;
        }

        let filter = members.message_filter();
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
