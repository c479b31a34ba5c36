//! The rules of `dlq give-up`, which marks dead letters as never to be retried.

use std::collections::BTreeSet;

use serde_json::Value;

use super::NoteAuthor;
use super::rule::DeadLetterRule;
use crate::changes::Route;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::OwnerGuard;
use crate::changes::verbs::guards::handover;
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::ChangeEffect;
use crate::domain::saga::closed::MessageStop;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::domain::status_filter::StatusFilter;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::OperatorDecision;
use crate::store::{AuditedTx, ReadTx};

pub struct GiveUpVerb {
    pub guard: OwnerGuard,
    pub author: NoteAuthor,
    /// Set for a stored plan whose filter has left out what was handed over at the time.
    pub skips_handed_over: bool,
}

/// Whether this recorded selection has left out what a replay had handed to the service.
pub fn excludes_handed_over(selection: &Value) -> bool {
    let filter = &selection["filter"];
    let mut statuses = filter["status"].as_array().into_iter().flatten();
    let parse = |status: &Value| status.as_str()?.parse::<StatusFilter>().ok();
    filter.is_object() && statuses.all(|it| parse(it).is_some_and(StatusFilter::means_undecided))
}

impl DeadLetterRule for GiveUpVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::GiveUp;

    fn stops_messages(&self) -> Option<MessageStop> {
        Some(MessageStop::GiveUp)
    }

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        None
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.guard.override_flags()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        // A replay has decided about these, although they count as undecided until the service acts.
        let handed_over = (!selected.names_state()).then_some(NoOp::HandedOver);
        selected
            .without_no_ops(handed_over)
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
        if tx.capabilities().shares_dead_letters_with.is_empty() {
            // Another service's dead letter is only a copy here, and it still has its own.
            handover::warn_about_ownership(tx, &mut planned).await?;
        } else {
            let objections = handover::ownership_objections(tx, &planned).await?;
            for (item, objection) in planned.iter_mut().zip(objections) {
                item.objections.extend(objection);
            }
        }

        // On an older service, a newer dead letter takes the place of another without marking it.
        let newer = dead_letters::find_uncovered(tx, &mut planned).await?;
        for resolved in planned.iter_mut().filter_map(|item| item.facts.as_mut()) {
            let letter = &mut resolved.letter;
            letter.replaced_by = letter
                .replaced_by
                .or(newer.get(&letter.dead_letter_id).copied());
        }

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;

            if self.skips_handed_over && letter.is_handed_over() {
                item.objections.push(Objection::new(
                    ObjectionCode::AlreadyHandedOver,
                    "it was handed to the service after the plan was stored",
                ));
            } else {
                item.warnings
                    .extend(dead_letters::warn_if_handed_over(letter));
            }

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

            item.effects.push(match letter.replaced_by {
                // That depends on the other items.
                Some(_) => continue,
                None if is_detached => Effect::risk(
                    "This only closes the dead letter. If its message is in a queue, it still \
                     runs.",
                    "This only closes the dead letters. If their messages are in a queue, they \
                     still run.",
                ),
                None => never_retried(),
            });
        }

        Ok(planned)
    }

    fn add_batch_notes(
        &self,
        planned: &mut [PlannedItem<ResolvedLetter>],
        overrides: &[&'static str],
    ) {
        let ready = planned.iter().filter(|item| item.is_ready(overrides));
        let given_up = BTreeSet::from_iter(ready.filter_map(PlannedItem::dead_letter_id));

        for item in planned {
            let Some(successor) = item.facts.as_ref().and_then(|it| it.letter.replaced_by) else {
                continue;
            };
            item.effects.push(if given_up.contains(&successor) {
                never_retried()
            } else {
                // The newer one may still be in another batch of the same change.
                Effect::risk(
                    format!(
                        "Its message is stopped only if its newer dead letter, {successor}, is \
                         given up too."
                    ),
                    "Their messages are stopped only if their newer dead letters are given up too.",
                )
            });
        }
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let decision = OperatorDecision::GiveUp;
        let disposition = Disposition::MARK_PERMANENTLY_FAILED;
        let note = self.author.to_note(tx);
        dead_letters::apply_stop(tx, items, decision, disposition, &note).await
    }
}

fn never_retried() -> Effect {
    Effect::risk(
        "Its message will never be retried.",
        "Their messages will never be retried.",
    )
}
