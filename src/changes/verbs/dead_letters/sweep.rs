//! The rules of `dlq sweep`, which retries dead letters as the service does for a new generation.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use super::rule::DeadLetterRule;
use super::{NoteAuthor, dead_letter_id};
use crate::changes::Route;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::HandoverGuard;
use crate::changes::verbs::guards::handover::{self, Handover, RecoveryAttempts};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::dead_letter::DeadLetter;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::{dispositions, wakeups};
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct SweepOptions {
    pub generation: String,
}

pub struct SweepVerb {
    pub options: SweepOptions,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
}

impl DeadLetterRule for SweepVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::Sweep;

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        Some(Route::Handover(Handover::at_next_scan(
            RecoveryAttempts::Kept,
        )))
    }

    fn overrides(&self) -> Vec<&'static str> {
        self.handover.override_flags()
    }

    fn parameters(&self) -> Value {
        json!(self.options)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        let dead_letter_ids: Vec<Uuid> = planned.iter().filter_map(dead_letter_id).collect();
        let sweepable =
            dispositions::find_sweepable(tx, &dead_letter_ids, &self.options.generation).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            if item.objections.is_empty() && !sweepable.contains(&letter.dead_letter_id) {
                item.objections.push(self.unsweepable_objection(letter));
            } else if letter.disposition == Disposition::MARK_PERMANENTLY_FAILED {
                // The sweep would make it pending, but the service would still skip it
                // (facts §6.8).
                item.objections.push(Objection::new(
                    ObjectionCode::GivenUp,
                    "it was given up by an operator",
                ));
            }

            let step = RecoveryAttempts::Kept.next_step(tx.rules(), letter);
            item.effects.extend(handover::describe_scan(step));
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let outcomes =
            dead_letters::apply_sweep(tx, items, &self.options.generation, &self.author).await?;
        // An UPDATE does not wake the instances, so notify them (facts §5).
        wakeups::wake_all(tx, wakeups::DEAD_LETTER_PAYLOAD).await?;
        Ok(outcomes)
    }
}

impl SweepVerb {
    /// Explains why the service's sweep would skip a dead letter.
    fn unsweepable_objection(&self, letter: &DeadLetter) -> Objection {
        if letter.recovery_status == RecoveryStatus::GIVEN_UP {
            return Objection::new(
                ObjectionCode::GivenUp,
                "a sweep skips dead letters that were given up",
            );
        }

        if letter.disposition == Disposition::HOLD_INDEFINITELY
            || letter.recovery_status == RecoveryStatus::HELD
        {
            return Objection::new(ObjectionCode::Held, "a sweep skips held dead letters");
        }

        let generation = &self.options.generation;
        let message = format!("it was already swept for generation {generation}");
        Objection::new(ObjectionCode::Swept, message)
    }
}
