//! The rules of `dlq give-up`, which marks dead letters as never to be retried.

use super::NoteAuthor;
use super::purge::OwnerGuard;
use super::rule::DeadLetterRule;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::{handover, other_incarnations};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::ChangeEffect;
use crate::domain::saga::closed::MessageStop;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::OperatorDecision;
use crate::store::{AuditedTx, ReadTx};

pub struct GiveUpVerb {
    pub guard: OwnerGuard,
    pub author: NoteAuthor,
}

impl DeadLetterRule for GiveUpVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::GiveUp;

    fn stops_messages(&self) -> Option<MessageStop> {
        Some(MessageStop::GiveUp)
    }

    fn hands_over(&self) -> bool {
        false
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.guard.override_flags()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
            .without_no_ops([
                NoOp::Recovered,
                NoOp::GivenUpByOperator,
                NoOp::GivenUpByService,
            ])
            .sparing_postponed(ChangeEffect::Override)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        self.author.warn_about_postponed(tx, &mut planned);
        if tx.capabilities().shares_dead_letters_with.is_empty() {
            // Another service's dead letter is only a copy here, and it still has its own.
            handover::warn_about_ownership(tx, &mut planned).await?;
        } else {
            let objections = handover::ownership_objections(tx, &planned).await?;
            for (item, objection) in planned.iter_mut().zip(objections) {
                item.objections.extend(objection);
            }
        }
        other_incarnations::warn(tx, &mut planned).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;

            // An operator may still give up a dead letter that the service gave up, by its id or
            // its status. Doing so also excludes it from the service's campaigns.
            if letter.recovery_status == RecoveryStatus::GIVEN_UP
                && letter.disposition == Disposition::MARK_PERMANENTLY_FAILED
            {
                item.objections.push(Objection::new(
                    ObjectionCode::GivenUp,
                    "it has already been given up",
                ));
            }

            // The service no longer follows its message, so there is no link to lose.
            let is_in_queue = item.has_objection(ObjectionCode::InQueue);
            let is_detached = letter.is_detached
                || (is_in_queue && letter.recovery_status == RecoveryStatus::PENDING);
            if is_detached {
                item.objections
                    .retain(|objection| objection.code != ObjectionCode::InQueue);
            }

            item.effect = match letter.replaced_by {
                Some(_) => "This doesn't stop its message, which has a newer dead letter.".into(),
                None if is_detached => {
                    "This only closes the dead letter. If its message is in a queue, it still \
                     runs."
                        .into()
                }
                None => "Its message will never be retried.".into(),
            };
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let decision = OperatorDecision::GiveUp;
        let disposition = Disposition::MARK_PERMANENTLY_FAILED;
        let note = self.author.to_note(tx);
        dead_letters::apply_decision(tx, items, decision, disposition, &note, |_| None).await
    }
}
