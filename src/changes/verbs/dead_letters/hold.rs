//! The rules of `dlq hold`, which excludes dead letters from automatic recovery.
//!
//! A hold records the decisions that it covers, so that each person's outlasts the others'.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::rule::DeadLetterRule;
use super::{DispositionGuard, NoteAuthor};
use crate::changes::Release;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover::{self, HandoverGuard, RecoveryAttempts};
use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::effect::Effect;
use crate::domain::failure_reason::FailureReason;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::{ChangeEffect, Postponement, PostponementKind};
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::saga::closed::MessageStop;
use crate::domain::status::Disposition;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::{OperatorDecision, is_generation_known};
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct HoldOptions {
    #[serde(default)]
    pub until_deploy: bool,
}

pub struct HoldVerb {
    pub options: HoldOptions,
    pub guard: DispositionGuard,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
}

impl HoldVerb {
    /// A hold without an end, and without any override.
    pub fn indefinite(author: NoteAuthor) -> Self {
        Self {
            options: HoldOptions {
                until_deploy: false,
            },
            guard: DispositionGuard::default(),
            handover: HandoverGuard::default(),
            author,
        }
    }

    fn disposition(&self) -> Disposition {
        if self.options.until_deploy {
            Disposition::NONE
        } else {
            Disposition::HOLD_INDEFINITELY
        }
    }

    /// Whether the hold covers an earlier decision, instead of replacing it.
    fn covers(&self, earlier: &Postponement) -> bool {
        !self.options.until_deploy || earlier.kind == PostponementKind::HeldUntilDeploy
    }

    /// Objects if the hold would add nothing.
    fn object_if_held(&self, resolved: &ResolvedLetter, role: &str) -> Option<Objection> {
        if let Some(successor) = resolved.letter.replaced_by {
            let message = format!("Dead letter {successor} has replaced it.");
            let objection = Objection::new(ObjectionCode::Held, message);
            return Some(objection.with_plural("Newer dead letters have replaced them."));
        }

        let kind = if self.options.until_deploy {
            PostponementKind::HeldUntilDeploy
        } else {
            PostponementKind::Held
        };
        let is_same =
            |it: &Postponement| it.kind == kind && self.author.operator.has_made(it, role);
        let objection = Objection::new(ObjectionCode::Held, "You already hold it.");
        resolved
            .postponements()
            .any(is_same)
            .then(|| objection.with_plural("You already hold them."))
    }
}

impl DeadLetterRule for HoldVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::Hold;

    fn stops_messages(&self) -> Option<MessageStop> {
        Some(MessageStop::Hold)
    }

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Release> {
        self.options.until_deploy.then_some(Release::AfterDeploy)
    }

    fn ended_postponements(&self, resolved: &ResolvedLetter) -> Vec<Postponement> {
        resolved
            .postponements()
            .filter(|it| !self.covers(it))
            .cloned()
            .collect()
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guard.override_flags(), self.handover.override_flags()].concat()
    }

    fn parameters(&self) -> Value {
        json!(self.options)
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        let open = selected.without_no_ops(NoOp::closed_states(self.guard.override_disposition));
        if self.options.until_deploy {
            open.without_no_ops([NoOp::Edited, NoOp::HeldUntilDeploy])
                .sparing_postponed(ChangeEffect::HoldUntilDeploy)
        } else {
            open.without_no_ops([NoOp::HeldByOperator])
        }
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        let stays_held = tx.rules().sweep_keeps_held;
        let newer = dead_letters::find_uncovered(tx, &mut planned).await?;

        let may_end_at_restart =
            self.options.until_deploy && !stays_held && !is_generation_known(tx).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            item.objections
                .extend(dead_letters::object_if_given_up(letter));
            item.objections
                .extend(self.object_if_held(resolved, &tx.capabilities().session_role));

            item.effects
                .push(describe_hold(letter, self.options.until_deploy, stays_held));
            if let Some(newer) = newer.get(&letter.dead_letter_id) {
                item.effects.push(Effect::risk(
                    format!("Its message is stopped only if its newer dead letter, {newer}, is held too."),
                    "Their messages are stopped only if their newer dead letters are held too.",
                ));
            }
            item.warnings
                .extend(dead_letters::warn_if_handed_over(letter));
            if may_end_at_restart {
                item.warnings.push(Warning::general(
                    "The service's generation is unknown, so a restart may end the hold before the \
                     deploy. A hold without `--until-deploy` lasts.",
                ));
            } else if self.options.until_deploy && !stays_held && letter.shows_default_generation()
            {
                item.warnings.push(Warning::new(
                    "An ordinary deploy won't release it, because this service counts only an \
                     upgrade of Whizbang as a new version.",
                    "An ordinary deploy won't release them, because this service counts only an \
                     upgrade of Whizbang as a new version.",
                ));
            }
        }

        // A deploy or a campaign ends such a hold without any checks, so run them now.
        let requeue = RequeueTime::AtNextScan;
        if self.options.until_deploy && stays_held {
            handover::object(tx, &mut planned, requeue, RecoveryAttempts::Kept).await?;
        } else if self.options.until_deploy {
            handover::check(tx, &mut planned, requeue, RecoveryAttempts::Kept).await?;
        } else {
            handover::warn_about_ownership(tx, &mut planned).await?;
        }

        // The retry's own hazards are no reason to refuse a hold that puts that retry off.
        for item in &mut planned {
            if stays_held
                || item
                    .facts
                    .as_ref()
                    .is_some_and(|it| it.letter.may_be_requeued())
            {
                let hazards = item.objections.extract_if(.., |it| it.is_about_retry());
                let remaining =
                    hazards.filter(|it| it.code == ObjectionCode::LossyRecovery && !stays_held);
                item.warnings.extend(remaining.map(|it| it.to_warning()));
            }
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let disposition = self.disposition();
        let decision = OperatorDecision::Hold;
        let mut outcomes =
            dead_letters::apply_stop(tx, items, decision, disposition, &self.author).await?;

        for ((_, item), outcome) in items.iter().zip(&mut outcomes) {
            if let Some(resolved) = &item.facts
                && outcome.result == ItemResult::Done
            {
                let covered = resolved.postponements().filter(|it| self.covers(it));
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

/// Says how long a hold lasts. `stays_held` is whether the service's sweep skips held dead letters.
fn describe_hold(letter: &DeadLetter, until_deploy: bool, stays_held: bool) -> Effect {
    if letter.failure_reason == FailureReason::AWAITING_RESTORE {
        // A restore releases these whatever their disposition (facts §1.17).
        Effect::risk(
            "It is on hold, but the service releases it if its stream's archive is restored.",
            "They are on hold, but the service releases them if their streams' archives are \
             restored.",
        )
    } else if !until_deploy {
        Effect::new(
            "It stays on hold until an operator decides, even after a deploy.",
            "They stay on hold until an operator decides, even after a deploy.",
        )
    } else if stays_held {
        Effect::risk(
            "This service doesn't release held dead letters on deploy, so it stays held until \
             an operator or a canary campaign releases it.",
            "This service doesn't release held dead letters on deploy, so they stay held \
             until an operator or a canary campaign releases them.",
        )
    } else {
        Effect::new(
            "It stays on hold until a new version of the service starts, which releases it.",
            "They stay on hold until a new version of the service starts, which releases them.",
        )
    }
}
