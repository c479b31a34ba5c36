//! The rules of `dlq unhold`, which returns held dead letters to automatic recovery.
//!
//! If it ends the operator's own hold, the decisions of others still apply.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::NoteAuthor;
use super::rule::DeadLetterRule;
use crate::base::instant::Instant;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::{DispositionGuard, HandoverGuard};
use crate::changes::verbs::guards::handover::{self, Handover, RecoveryAttempts};
use crate::changes::{Route, moved};
use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::dead_letter::NextRecovery;
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::{Postponement, PostponementKind};
use crate::domain::recovery_policy::next_step;
use crate::domain::status::Disposition;
use crate::domain::stop::Releaser;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::{self, OperatorDecision};
use crate::store::{AuditedTx, ReadTx};

pub struct UnholdVerb {
    pub releaser: Releaser,
    pub guard: DispositionGuard,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
}

pub struct HeldLetter {
    resolved: ResolvedLetter,
    /// Its recovery time from before the hold, if that is still in the future.
    next_recovery_at: Option<Instant>,
    ended: Vec<Postponement>,
    /// The decision that it returns to, which is the strongest of those that remain.
    restored: Option<Postponement>,
    /// The others that remain.
    covered: Vec<Postponement>,
}

impl UnholdVerb {
    /// Divides a dead letter's postponements into those that end and those that remain.
    fn release(
        &self,
        resolved: ResolvedLetter,
        next_recovery_at: Option<Instant>,
        role: &str,
    ) -> HeldLetter {
        let all = Vec::from_iter(resolved.postponements().cloned());
        let is_ended = self.releaser.choose_ended(&all, role);

        let (mut ended, mut remaining) = (Vec::new(), Vec::new());
        for (postponement, is_ended) in all.into_iter().zip(is_ended) {
            if is_ended || postponement.kind.restorable_action().is_none() {
                ended.push(postponement);
            } else {
                remaining.push(postponement);
            }
        }
        remaining.sort_by_key(|it| RESULTS.iter().position(|(kind, ..)| *kind == Some(it.kind)));

        HeldLetter {
            resolved,
            next_recovery_at,
            ended,
            restored: remaining.pop(),
            covered: remaining,
        }
    }
}

impl DeadLetterRule for UnholdVerb {
    type Facts = HeldLetter;

    const ACTION: ChangeAction = ChangeAction::Unhold;

    fn hands_over(&self, held: &HeldLetter) -> Option<Route> {
        match &held.restored {
            None => Some(Route::Handover(Handover::at_next_scan(
                RecoveryAttempts::Kept,
            ))),
            Some(restored) if restored.kind.is_stop() => None,
            // A colleague has already accepted the risks.
            Some(_) => Some(Route::LaterRecovery),
        }
    }

    fn ended_postponements(&self, held: &HeldLetter) -> Vec<Postponement> {
        held.ended.clone()
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guard.override_flags(), self.handover.override_flags()].concat()
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        selected
            .without_no_ops(NoOp::closed_states(self.guard.override_disposition))
            .without_no_ops([NoOp::Requeued, NoOp::Edited, NoOp::NotHeld])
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
                self.release(resolved, next_recovery_at, &tx.capabilities().session_role)
            });
            if let Some(held) = &item.facts {
                item.objections
                    .extend(dead_letters::object_if_given_up(&held.resolved.letter));
                item.objections.extend(held.object_if_not_held());
                item.effects.extend(held.describe_effect());
                let role = &tx.capabilities().session_role;
                let name = |it| self.releaser.operator.of_others(it, role);
                let restored = held.restored.as_ref().and_then(name);
                item.warnings
                    .extend(restored.as_ref().map(restoration_warning));
            }
            planned.push(item);
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<HeldLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut note = self.author.to_note(tx);
        for held in items.iter().filter_map(|(_, item)| item.facts.as_ref()) {
            let line = held
                .restored
                .as_ref()
                .and_then(|it| it.to_note_line(tx.now()));
            let id = held.resolved.letter.dead_letter_id;
            note.restored_lines.extend(line.map(|line| (id, line)));
        }

        let mut by_ordinal = BTreeMap::new();
        for (kind, decision, disposition) in RESULTS {
            let mut group = items.to_vec();
            group.retain(|(_, item)| restored_by(item).map(|it| it.kind) == kind);
            if group.is_empty() {
                continue;
            }

            let due_at = |held: &HeldLetter| match &held.restored {
                Some(restored) => Some(restored.until),
                None => held.next_recovery_at,
            };
            let outcomes =
                dead_letters::apply_decision(tx, &group, decision, disposition, &note, due_at)
                    .await?;
            for ((ordinal, item), mut outcome) in group.into_iter().zip(outcomes) {
                if let Some(held) = &item.facts
                    && outcome.result == ItemResult::Done
                {
                    let fields = SharedFields {
                        restored: held.restored.as_ref().map(Into::into),
                        covered: held.covered.iter().map(Into::into).collect(),
                        ..SharedFields::default()
                    };
                    fields.add_to(&mut outcome.after);
                }
                by_ordinal.insert(ordinal, outcome);
            }
        }

        let outcomes = items.iter().map(|(ordinal, item)| {
            let outcome = by_ordinal.remove(ordinal);
            outcome.unwrap_or_else(|| moved(item))
        });
        Ok(outcomes.collect())
    }
}

/// What is written for each kind of decision that is restored, and for none, from the weakest to the strongest.
const RESULTS: [(Option<PostponementKind>, OperatorDecision, Disposition); 5] = {
    use OperatorDecision::{Hold, Recover};
    use PostponementKind::{Held, HeldUntilDeploy, Promoted, Rescheduled};
    [
        (None, Recover, Disposition::NONE),
        (Some(Rescheduled), Recover, Disposition::RETRY_NOW),
        (Some(HeldUntilDeploy), Hold, Disposition::NONE),
        (Some(Promoted), Hold, Disposition::HOLD_INDEFINITELY),
        (Some(Held), Hold, Disposition::HOLD_INDEFINITELY),
    ]
};

fn restored_by(item: &PlannedItem<HeldLetter>) -> Option<&Postponement> {
    item.facts.as_ref()?.restored.as_ref()
}

fn restoration_warning(restored: &Postponement) -> Warning {
    let decision = restored.describe_decision();
    Warning::new(
        format!("It stays {decision}."),
        format!("They stay {decision}."),
    )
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

    fn describe_effect(&self) -> Option<Effect> {
        if let Some(restored) = &self.restored
            && restored.until == Instant::Infinity
        {
            return Some(Effect::risk(
                "Another hold remains, so the service won't retry it now.",
                "Other holds remain, so the service won't retry them now.",
            ));
        }

        let letter = &self.resolved.letter;
        let step = next_step(letter.failure_reason, letter.recovery_attempts);
        match self.next_recovery_at {
            Some(time) if step.is_retry() => Some(Effect::new(
                format!(
                    "The service retries it after {}, as scheduled before the hold.",
                    time.date_and_time()
                ),
                "The service retries them later, as scheduled before the hold.",
            )),
            // The guards describe only a new handover.
            _ if self.restored.is_some() && !step.is_retry() => handover::policy_risk(step),
            _ => handover::describe_scan(step),
        }
    }
}

impl AsRef<ResolvedLetter> for HeldLetter {
    fn as_ref(&self) -> &ResolvedLetter {
        &self.resolved
    }
}
