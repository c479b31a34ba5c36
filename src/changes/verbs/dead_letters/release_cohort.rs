//! The rules of `dlq release-cohort`, which releases the dead letters that the service holds for
//! one error.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::NoteAuthor;
use super::rule::DeadLetterRule;
use crate::base::duration::format_exact;
use crate::changes::Route;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::HandoverGuard;
use crate::changes::verbs::guards::handover::{self, Handover, RecoveryAttempts};
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::domain::replay::earlier::RequeueTime;
use crate::domain::status::RecoveryStatus;
use crate::error::Result;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::wakeups;
use crate::store::{AuditedTx, ReadTx};

#[derive(Deserialize, Serialize)]
pub struct CohortOptions {
    pub fingerprint: String,
    /// The number of seconds over which the service spreads the recoveries.
    pub stagger_seconds: i32,
}

pub struct ReleaseCohortVerb {
    pub options: CohortOptions,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
}

impl DeadLetterRule for ReleaseCohortVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::ReleaseCohort;
    /// There is a single chunk, because the service releases a cohort completely or not at all.
    const CHUNK_SIZE: u32 = i32::MAX.unsigned_abs();

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        let requeue = if self.options.stagger_seconds > 0 {
            RequeueTime::AtRandom
        } else {
            RequeueTime::AtNextScan
        };
        let attempts = RecoveryAttempts::Reset;
        Some(Route::Handover(Handover { requeue, attempts }))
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
        let seconds = u64::try_from(self.options.stagger_seconds).unwrap_or_default();
        let rules = tx.rules();
        let when = match seconds {
            0 => "now".to_owned(),
            _ => format!("within {}", format_exact(Duration::from_secs(seconds))),
        };
        let effect = Effect::new(
            format!("It becomes due {when}, with a new retry count."),
            format!("They become due {when}, with new retry counts."),
        );

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            let is_in_cohort =
                letter.error_fingerprint.as_deref() == Some(self.options.fingerprint.as_str());
            if letter.recovery_status != RecoveryStatus::HELD || !is_in_cohort {
                item.objections.push(Objection::new(
                    ObjectionCode::NotHeld,
                    "the service no longer holds it for this error",
                ));
            }

            let step = RecoveryAttempts::Reset.next_step(rules, letter);
            item.effects.push(effect.clone());
            item.effects.extend(handover::describe_scan(step));
        }

        Ok(planned)
    }

    fn add_batch_notes(
        &self,
        planned: &mut [PlannedItem<ResolvedLetter>],
        overrides: &[&'static str],
    ) {
        if planned.iter().all(|item| item.is_ready(overrides)) {
            return;
        }

        let message = "The service releases the whole cohort at once, but some of its dead letters \
                       can't be released. Hold those first.";
        for item in planned.iter_mut().filter(|item| item.is_ready(overrides)) {
            item.objections
                .push(Objection::new(ObjectionCode::WholeCohort, message));
        }
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let outcomes =
            dead_letters::apply_cohort_release(tx, items, &self.options, &self.author).await?;
        // An UPDATE does not wake the instances, so notify them (facts §5).
        wakeups::wake_all(tx, wakeups::DEAD_LETTER_PAYLOAD).await?;
        Ok(outcomes)
    }
}
