//! The rules of `dlq hold`, which excludes dead letters from automatic recovery.
//!
//! A hold records the decisions that it covers, so that each person's outlasts the others'.

use serde_json::{Value, json};

use super::NoteAuthor;
use super::rule::DeadLetterRule;
use crate::changes::Route;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::DispositionGuard;
use crate::changes::verbs::guards::handover;
use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::failure_reason::FailureReason;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::saga::closed::MessageStop;
use crate::domain::status::Disposition;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::OperatorDecision;
use crate::store::{AuditedTx, ReadTx};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum HoldKind {
    /// It is the operator's stop.
    Personal,
    /// It only keeps the service from sending a message after newer ones. The dead letter still
    /// needs a decision, and anyone may make that.
    Overtaken,
}

pub struct HoldVerb {
    pub kind: HoldKind,
    pub guard: DispositionGuard,
    pub author: NoteAuthor,
}

impl HoldVerb {
    /// An operator's hold, without any override.
    pub fn new(author: NoteAuthor) -> Self {
        Self {
            kind: HoldKind::Personal,
            guard: DispositionGuard::default(),
            author,
        }
    }

    /// Objects if the hold would add nothing.
    fn object_if_held(&self, resolved: &ResolvedLetter, role: &str) -> Option<Objection> {
        if let Some(successor) = resolved.letter.replaced_by {
            let message = format!("Dead letter {successor} has replaced it.");
            let objection = Objection::new(ObjectionCode::Held, message);
            return Some(objection.with_plural("Newer dead letters have replaced them."));
        }

        if self.kind == HoldKind::Overtaken && resolved.letter.automatic_retry_at().is_none() {
            let message = "The service no longer retries it.";
            return Some(Objection::new(ObjectionCode::Held, message));
        }

        let is_same = |it: &Postponement| {
            it.kind == PostponementKind::Held && self.author.operator.has_made(it, role)
        };
        let is_repeated = !resolved.lacks_hold_mark && resolved.postponements().any(is_same);
        let objection = Objection::new(ObjectionCode::Held, "You already hold it.");
        is_repeated.then(|| objection.with_plural("You already hold them."))
    }
}

impl DeadLetterRule for HoldVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::Hold;

    fn stops_messages(&self) -> Option<MessageStop> {
        Some(MessageStop::Hold)
    }

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        None
    }

    fn ended_postponements(&self, _: &ResolvedLetter) -> Vec<Postponement> {
        Vec::new()
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.guard.override_flags()
    }

    fn parameters(&self) -> Value {
        match self.kind {
            HoldKind::Personal => json!({}),
            HoldKind::Overtaken => json!({"overtaken": true}),
        }
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
            .without_no_ops(NoOp::closed_states(self.guard.override_disposition))
            .without_no_ops([NoOp::HeldByOperator])
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        let newer = dead_letters::find_uncovered(tx, &mut planned).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            item.objections
                .extend(dead_letters::object_if_given_up(letter));
            item.objections
                .extend(self.object_if_held(resolved, &tx.capabilities().session_role));

            if letter.failure_reason == FailureReason::AWAITING_RESTORE && !tx.rules().marks_holds {
                // A restore releases these whatever their disposition (facts §1.17).
                item.warnings.push(Warning::new(
                    "The service ends this hold if its stream's archive is restored. Give it up if \
                     it must never run.",
                    "The service ends these holds if their streams' archives are restored. Give \
                     them up if they must never run.",
                ));
            } else if self.kind == HoldKind::Overtaken {
                item.effects.push(Effect::new(
                    "Newer messages have overtaken it, so it needs a decision.",
                    "Newer messages have overtaken them, so they need a decision.",
                ));
            } else {
                item.effects.push(Effect::new(
                    "It stays on hold until an operator decides, even after a deploy.",
                    "They stay on hold until an operator decides, even after a deploy.",
                ));
            }
            if let Some(newer) = newer.get(&letter.dead_letter_id) {
                item.effects.push(Effect::risk(
                    format!("Its message is stopped only if its newer dead letter, {newer}, is held too."),
                    "Their messages are stopped only if their newer dead letters are held too.",
                ));
            }
            item.warnings
                .extend(dead_letters::warn_if_handed_over(letter));
        }

        handover::warn_about_ownership(tx, &mut planned).await?;
        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut note = self.author.to_note(tx);
        if self.kind == HoldKind::Overtaken {
            note.text = format!("overtaken: {}", tx.reason_with_ticket());
        }
        let disposition = Disposition::HOLD_INDEFINITELY;
        let decision = OperatorDecision::Hold;
        let mut outcomes =
            dead_letters::apply_stop(tx, items, decision, disposition, &note).await?;

        for ((_, item), outcome) in items.iter().zip(&mut outcomes) {
            if let Some(resolved) = &item.facts
                && outcome.result == ItemResult::Done
            {
                // The operator's earlier hold is replaced, or ending this one would leave it.
                let role = &tx.capabilities().session_role;
                let is_replaced = |it: &Postponement| {
                    matches!(
                        it.kind,
                        PostponementKind::Held | PostponementKind::HeldUntilDeploy
                    ) && self.author.operator.has_made(it, role)
                };
                let covered = resolved.postponements().filter(|it| !is_replaced(it));
                let fields = SharedFields {
                    covered: covered.map(Into::into).collect(),
                    ..SharedFields::default()
                };
                fields.add_to(&mut outcome.after);
            }
        }
        Ok(outcomes)
    }
}
