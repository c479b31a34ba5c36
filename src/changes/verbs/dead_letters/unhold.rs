//! The rules of `dlq unhold`, which returns held dead letters to automatic recovery.

use uuid::Uuid;

use super::rule::DeadLetterRule;
use super::{DispositionGuard, NoteAuthor};
use crate::base::instant::Instant;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover::{self, HandoverGuard, RecoveryAttempts};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::dead_letter::NextRecovery;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::postponement::ChangeEffect;
use crate::domain::recovery_policy::next_step;
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::status::Disposition;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::{self, OperatorDecision};
use crate::store::{AuditedTx, ReadTx};

pub struct UnholdVerb {
    pub guard: DispositionGuard,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
}

/// A dead letter with its recovery time from before the hold, if that is still in the future.
pub struct HeldLetter {
    resolved: ResolvedLetter,
    next_recovery_at: Option<Instant>,
}

impl DeadLetterRule for UnholdVerb {
    type Facts = HeldLetter;

    const ACTION: ChangeAction = ChangeAction::Unhold;

    fn hands_over(&self) -> bool {
        true
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guard.override_flags(), self.handover.override_flags()].concat()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
            .without_no_ops(NoOp::closed_states(self.guard.override_disposition))
            .without_no_ops([NoOp::Requeued, NoOp::Edited, NoOp::NotHeld])
            .sparing_postponed(ChangeEffect::Release)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        found: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<HeldLetter>>> {
        let now = tx.now();
        let dead_letter_ids: Vec<Uuid> = found
            .iter()
            .filter_map(|item| Some(item.facts.as_ref()?.letter.dead_letter_id))
            .collect();
        let due_before_hold =
            dispositions::fetch_due_times_before_hold(tx, &dead_letter_ids).await?;

        let mut planned = Vec::with_capacity(found.len());
        for item in found {
            let mut item = item.map_facts(|resolved| {
                let due = due_before_hold.get(&resolved.letter.dead_letter_id);
                // Infinity only kept the scan away while a replayed message was waiting.
                let next_recovery_at = due
                    .copied()
                    .flatten()
                    .filter(|time| *time > now && *time != Instant::Infinity);
                HeldLetter {
                    resolved,
                    next_recovery_at,
                }
            });
            if let Some(held) = &item.facts {
                item.objections
                    .extend(dead_letters::object_if_given_up(&held.resolved.letter));
                item.objections.extend(held.object_if_not_held());
                item.effect = held.describe_effect().into();
            }
            planned.push(item);
        }

        self.author.warn_about_postponed(&mut planned);
        handover::check(
            tx,
            &mut planned,
            RequeueTime::AtNextScan,
            RecoveryAttempts::Kept,
        )
        .await?;
        handover::warn_about_consequences(
            tx.capabilities().recovery_rules(),
            &mut planned,
            RecoveryAttempts::Kept,
        );

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<HeldLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        dead_letters::apply_decision(
            tx,
            items,
            OperatorDecision::Recover,
            Disposition::NONE,
            &self.author,
            |facts| facts.next_recovery_at,
        )
        .await
    }
}

impl HeldLetter {
    fn object_if_not_held(&self) -> Option<Objection> {
        let message = match self.resolved.letter.next_recovery {
            NextRecovery::Service(_) if !self.resolved.letter.may_be_requeued() => {
                "It is not held."
            }
            NextRecovery::Service(_) => {
                "It is not held. The service will recover it automatically."
            }
            NextRecovery::Interrupted => {
                "It is not held. The service started to recover it, but did not finish."
            }
            _ => return None,
        };
        Some(Objection::new(ObjectionCode::NotHeld, message))
    }

    fn describe_effect(&self) -> String {
        if let Some(time) = self.next_recovery_at {
            let time = time.date_and_time();
            return format!("The service retries it after {time}, as scheduled before the hold.");
        }

        let letter = &self.resolved.letter;
        handover::describe_scan(next_step(letter.failure_reason, letter.recovery_attempts))
            .to_owned()
    }
}

impl AsRef<ResolvedLetter> for HeldLetter {
    fn as_ref(&self) -> &ResolvedLetter {
        &self.resolved
    }
}
