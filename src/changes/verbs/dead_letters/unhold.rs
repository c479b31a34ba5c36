//! The rules of `dlq unhold`, which returns held dead letters to automatic recovery.
//!
//! If a filter ends the operator's own hold, a colleague's decision below that hold applies again.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::rule::DeadLetterRule;
use super::{DispositionGuard, NoteAuthor};
use crate::base::instant::Instant;
use crate::changes::moved;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover::{self, HandoverGuard, RecoveryAttempts};
use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult, PlannedItem};
use crate::domain::dead_letter::NextRecovery;
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::postponement::{ChangeEffect, Operator, Postponement, PostponementKind};
use crate::domain::recovery_policy::next_step;
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::status::Disposition;
use crate::error::Result;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::{self, OperatorDecision};
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct UnholdOptions {
    /// The operator below whose holds the decisions of others are restored. A plan stores this,
    /// because someone else may apply it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restores_below: Option<Operator>,
}

pub struct UnholdVerb {
    pub options: UnholdOptions,
    pub guard: DispositionGuard,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
}

pub struct HeldLetter {
    resolved: ResolvedLetter,
    /// Its recovery time from before the hold, if that is still in the future.
    next_recovery_at: Option<Instant>,
    /// The colleague's decision that it returns to.
    restored: Option<Postponement>,
}

impl UnholdVerb {
    /// Takes the postponement that the hold covers, if it applies again afterwards.
    fn take_restored(&self, tx: &ReadTx<'_>, found: &mut ResolvedLetter) -> Option<Postponement> {
        let role = &tx.capabilities().session_role;
        let hold = found.postponement.as_ref()?;
        let is_below_own_hold = |covered: &Postponement| {
            let operator = self.options.restores_below.as_ref();
            operator.is_some_and(|it| it.has_made(hold, role) && !it.has_made(covered, role))
        };

        // Any unhold keeps a retry time, so that keeps its owner too.
        found.covered.take_if(|covered| {
            covered.kind == PostponementKind::Rescheduled
                || covered.kind.restorable_action().is_some() && is_below_own_hold(covered)
        })
    }

    /// Adds the objections and warnings for the dead letters that go to the service.
    async fn check_handover(
        &self,
        tx: &mut ReadTx<'_>,
        planned: &mut [PlannedItem<HeldLetter>],
    ) -> Result<()> {
        // The checks skip items without facts. Restored items need none, because a colleague has
        // already accepted the risks.
        let take_if_restored =
            |item: &mut PlannedItem<HeldLetter>| item.facts.take_if(|it| it.restored.is_some());
        let restored = Vec::from_iter(planned.iter_mut().map(take_if_restored));

        let attempts = RecoveryAttempts::Kept;
        handover::check(tx, planned, RequeueTime::AtNextScan, attempts).await?;

        // A restored dead letter stays behind, so its followers would still overtake it.
        let staying = restored.iter().flatten();
        let staying = BTreeSet::from_iter(staying.map(|it| it.resolved.letter.dead_letter_id));
        for (item, restored) in planned.iter_mut().zip(restored) {
            for objection in &mut item.objections {
                objection.lapses_with.take_if(|id| staying.contains(id));
            }
            item.facts = item.facts.take().or(restored);
        }
        Ok(())
    }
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

    fn parameters(&self) -> Value {
        json!(self.options)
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
            let mut item = item.map_facts(|mut resolved| {
                let due = due_before_hold.get(&resolved.letter.dead_letter_id);
                // Infinity only kept the scan away while a replayed message was waiting.
                let next_recovery_at = due
                    .copied()
                    .flatten()
                    .filter(|time| *time > now && *time != Instant::Infinity);
                HeldLetter {
                    restored: self.take_restored(tx, &mut resolved),
                    resolved,
                    next_recovery_at,
                }
            });
            if let Some(held) = &item.facts {
                item.objections
                    .extend(dead_letters::object_if_given_up(&held.resolved.letter));
                item.objections.extend(held.object_if_not_held());
                item.effects.extend(held.describe_effect());
                let role = &tx.capabilities().session_role;
                let name = |it| self.author.operator.of_others(it, role);
                let restored = held.restored.as_ref().and_then(name);
                item.warnings
                    .extend(restored.as_ref().map(restoration_warning));
            }
            planned.push(item);
        }

        self.author.warn_about_postponed(tx, &mut planned);
        self.check_handover(tx, &mut planned).await?;
        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<HeldLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let mut note = self.author.to_note(tx);
        for held in items.iter().filter_map(|(_, item)| item.facts.as_ref()) {
            let line = held.restored.as_ref().and_then(Postponement::to_note_line);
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
                if let Some(restored) = restored_by(item)
                    && outcome.result == ItemResult::Done
                {
                    let fields = SharedFields {
                        restored: Some(restored.into()),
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

/// What is written for each kind of decision that is restored, and for none.
const RESULTS: [(Option<PostponementKind>, OperatorDecision, Disposition); 4] = {
    use OperatorDecision::{Hold, Recover};
    use PostponementKind::{HeldUntilDeploy, Promoted, Rescheduled};
    [
        (None, Recover, Disposition::NONE),
        (Some(Rescheduled), Recover, Disposition::RETRY_NOW),
        (Some(HeldUntilDeploy), Hold, Disposition::NONE),
        (Some(Promoted), Hold, Disposition::HOLD_INDEFINITELY),
    ]
};

fn restored_by(item: &PlannedItem<HeldLetter>) -> Option<&Postponement> {
    item.facts.as_ref()?.restored.as_ref()
}

fn restoration_warning(restored: &Postponement) -> Warning {
    let who = restored.actor.as_deref().unwrap_or("someone else");
    let how = restored.kind.participle();
    Warning::new(
        format!("It stays {how}, because {who} decided that before the hold."),
        format!("They stay {how}, because {who} decided that before the hold."),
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
                "An earlier hold remains, so the service won't retry it now.",
                "Earlier holds remain, so the service won't retry them now.",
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
            // `check_handover` leaves these out.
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
