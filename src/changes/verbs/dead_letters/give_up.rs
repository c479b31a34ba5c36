//! The rules of `dlq give-up`, which marks dead letters as never to be retried.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::NoteAuthor;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::{handover, other_incarnations};
use crate::changes::{ItemSubject, Locks, OnLocked, Verb};
use crate::domain::change::{ChangeAction, ItemOutcome, Objection, PlannedItem};
use crate::domain::no_op::NoOp;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::OperatorDecision;
use crate::store::{AuditedTx, ReadTx};

pub fn give_up_verb(author: NoteAuthor) -> impl Verb {
    GiveUpVerb { author }
}

struct GiveUpVerb {
    author: NoteAuthor,
}

impl Verb for GiveUpVerb {
    type Facts = ResolvedLetter;

    fn action(&self) -> ChangeAction {
        ChangeAction::GiveUp
    }

    fn overrides(&self) -> Vec<&'static str> {
        Vec::new()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected.without_no_ops([NoOp::Recovered, NoOp::GivenUpByOperator])
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        ids: &[Uuid],
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        let mut planned = dead_letters::find_unrecovered(tx, ids).await?;
        handover::warn_about_ownership(tx, &mut planned).await?;
        other_incarnations::warn(tx, &mut planned).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;

            // An operator may still give up a dead letter that the service gave up. Doing so also
            // excludes it from the service's campaigns.
            if letter.recovery_status == RecoveryStatus::GIVEN_UP
                && letter.disposition == Disposition::MARK_PERMANENTLY_FAILED
            {
                item.objections
                    .push(Objection::new("given-up", "it has already been given up"));
            }

            item.effect = "Its message is never retried.".into();
        }

        Ok(planned)
    }

    async fn fetch_subjects(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &[PlannedItem<Self::Facts>],
    ) -> Result<BTreeMap<Uuid, ItemSubject>> {
        super::fetch_subjects(tx, super::planned_letters(planned)).await
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        dead_letters::lock(tx, ids).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let decision = OperatorDecision::GiveUp;
        let disposition = Disposition::MARK_PERMANENTLY_FAILED;
        dead_letters::apply_decision(tx, items, decision, disposition, &self.author, |_| None).await
    }
}
