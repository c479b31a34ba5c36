//! The rules of `dlq hold`, which excludes dead letters from automatic recovery.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::rule::DeadLetterRule;
use super::{DispositionGuard, NoteAuthor};
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover::{self, HandoverGuard, RecoveryAttempts};
use crate::changes::verbs::guards::other_incarnations;
use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::{ChangeEffect, PostponementKind};
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::saga::closed::MessageStop;
use crate::domain::status::{Disposition, RecoveryStatus};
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

    /// Whether an operator has already held the dead letter in the requested way.
    fn is_held(&self, resolved: &ResolvedLetter) -> bool {
        let ResolvedLetter {
            letter,
            postponement,
            ..
        } = resolved;
        let kind = postponement.as_ref().map(|hold| hold.kind);
        if self.options.until_deploy {
            // The service's own hold has the same status and disposition.
            return kind == Some(PostponementKind::HeldUntilDeploy);
        }

        // A reservation ends with its operation, and a promotion doesn't keep a dead letter out of
        // a replay by filter, so a hold adds something to either.
        letter.recovery_status == RecoveryStatus::HELD
            && letter.disposition == Disposition::HOLD_INDEFINITELY
            && !kind.is_some_and(PostponementKind::awaits_replay)
    }
}

impl DeadLetterRule for HoldVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::Hold;

    fn stops_messages(&self) -> Option<MessageStop> {
        Some(MessageStop::Hold)
    }

    fn hands_over(&self) -> bool {
        self.options.until_deploy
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
                .sparing_postponed(ChangeEffect::Override)
        } else {
            open.without_no_ops([NoOp::HeldByOperator])
        }
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        let stays_held = tx.capabilities().recovery_rules().sweep_keeps_held;
        other_incarnations::warn(tx, &mut planned).await?;

        let may_end_at_restart =
            self.options.until_deploy && !stays_held && !is_generation_known(tx).await?;
        let effect = if !self.options.until_deploy {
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
        };

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            item.objections
                .extend(dead_letters::object_if_given_up(letter));
            if self.is_held(resolved) {
                item.objections.push(already_held_objection(resolved));
            }

            item.effects.push(effect.clone());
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

        self.author.warn_about_postponed(tx, &mut planned);

        // A deploy or a campaign ends such a hold without any checks, so run them now.
        let requeue = RequeueTime::AtNextScan;
        if self.options.until_deploy && stays_held {
            handover::object(tx, &mut planned, requeue, RecoveryAttempts::Kept).await?;
        } else if self.options.until_deploy {
            handover::check(tx, &mut planned, requeue, RecoveryAttempts::Kept).await?;
        } else {
            handover::warn_about_ownership(tx, &mut planned).await?;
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
        let note = self.author.to_note(tx);
        let mut outcomes =
            dead_letters::apply_decision(tx, items, decision, disposition, &note, |_| None).await?;

        for ((_, item), outcome) in items.iter().zip(&mut outcomes) {
            let earlier = item.facts.as_ref().and_then(|it| it.postponement.as_ref());
            if let Some(covered) = earlier
                && !self.options.until_deploy
                && outcome.result == ItemResult::Done
            {
                let fields = SharedFields {
                    covered: Some(covered.into()),
                    ..SharedFields::default()
                };
                fields.add_to(&mut outcome.after);
            }
        }
        Ok(outcomes)
    }
}

/// Names the holder, because a second hold would not outlast theirs.
fn already_held_objection(resolved: &ResolvedLetter) -> Objection {
    const GIVE_UP: &str = "If it must never run, give it up.";

    let holder = resolved.postponement.as_ref();
    let holder = holder.and_then(|hold| hold.actor.as_ref());
    if let Some(successor) = resolved.letter.replaced_by {
        let message = format!("Dead letter {successor} has replaced it.");
        return Objection::new(ObjectionCode::Held, message)
            .with_plural("Newer dead letters have replaced them.");
    }

    let message = match holder {
        Some(who) => format!("{who} already holds it, and can end that hold. {GIVE_UP}"),
        None => format!("It is already on hold. {GIVE_UP}"),
    };
    Objection::new(ObjectionCode::Held, message)
        .with_plural("They are already on hold, so give them up if they must never run.")
}
