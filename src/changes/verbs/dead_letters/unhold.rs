//! The rules of `dlq unhold`.

use uuid::Uuid;

use super::{Author, DispositionGuard};
use crate::base::instant::Instant;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::handover::{self, Handover, RecoveryAttempts};
use crate::changes::{Locks, OnLocked, Verb};
use crate::domain::change::{Action, Objection, Outcome, Planned};
use crate::domain::dead_letter::{DeadLetter, Next};
use crate::domain::no_op::NoOp;
use crate::domain::recovery_policy::{PolicyStep, next_step};
use crate::domain::replay::earlier::Requeue;
use crate::domain::status::Disposition;
use crate::error::Result;
use crate::store::operator::bulk::Members;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::writes::dispositions::{self, Decision};
use crate::store::{AuditedTx, ReadTx};

pub struct Unholding {
    pub guard: DispositionGuard,
    pub handover: Handover,
    pub author: Author,
}

/// A dead letter with its recovery time from before the hold, if that is still in the future.
pub struct HeldLetter {
    found: ResolvedLetter,
    next_at: Option<Instant>,
}

impl Verb for Unholding {
    type Facts = HeldLetter;

    fn action(&self) -> Action {
        Action::Unhold
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guard.given(), self.handover.given()].concat()
    }

    fn members(&self, selected: Members) -> Members {
        selected
            .without(NoOp::closed(self.guard.override_disposition))
            .without([NoOp::Requeued, NoOp::NotHeld])
    }

    async fn plan(&self, tx: &mut ReadTx<'_>, ids: &[Uuid]) -> Result<Vec<Planned<HeldLetter>>> {
        let now = tx.now();
        let recovery = tx.capabilities().recovery();
        let planned = dead_letters::find(tx, ids, false).await?;
        let letters: Vec<Uuid> = planned
            .iter()
            .filter_map(|item| Some(item.facts.as_ref()?.letter.dead_letter_id))
            .collect();
        let before = dispositions::due_before_hold(tx, &letters).await?;
        let plan = |item: Planned<ResolvedLetter>| {
            let next_at = |letter: &DeadLetter| {
                before
                    .get(&letter.dead_letter_id)
                    .copied()
                    .flatten()
                    .filter(|time| *time > now)
            };

            let mut item = item.map_facts(|found| HeldLetter {
                next_at: next_at(&found.letter),
                found,
            });
            let Some(HeldLetter { found, next_at }) = &item.facts else {
                return item;
            };

            let letter = &found.letter;
            item.objections.extend(dead_letters::given_up(letter));
            let not_held = match letter.next(recovery) {
                Next::Service(_) => {
                    Some("it is not held; the service will recover it automatically")
                }
                Next::Interrupted => {
                    Some("it is not held; the service started to recover it but did not finish")
                }
                _ => None,
            };

            item.objections
                .extend(not_held.map(|message| Objection::new("not-held", message)));
            let ends = matches!(
                next_step(letter.failure_reason, letter.recovery_attempts),
                PolicyStep::End { .. }
            );
            item.effect = match next_at {
                None if ends => {
                    "no longer held, but it has no retries left; the service will give \
                                 up on it at the next scan"
                        .to_owned()
                }
                None => "due now; the service will recover it at its next scan, within 10 minutes"
                    .to_owned(),
                Some(time) => {
                    format!(
                        "the service will recover it after {}, as scheduled before the hold",
                        time.rfc3339()
                    )
                }
            };

            item
        };
        let mut planned: Vec<_> = planned.into_iter().map(plan).collect();
        self.handover
            .check(tx, &mut planned, Requeue::AtNextScan)
            .await?;
        handover::warn_of_consequences(
            tx.capabilities().recovery(),
            &mut planned,
            RecoveryAttempts::Kept,
        );

        Ok(planned)
    }

    async fn lock(&self, tx: &mut AuditedTx<'_>, ids: &[Uuid], _: OnLocked) -> Result<Locks> {
        dead_letters::lock(tx, ids).await
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &Planned<HeldLetter>)],
    ) -> Result<Vec<Outcome>> {
        dead_letters::decide(
            tx,
            items,
            Decision::Recover,
            Disposition::NONE,
            &self.author,
            |facts| facts.next_at,
        )
        .await
    }
}

impl AsRef<ResolvedLetter> for HeldLetter {
    fn as_ref(&self) -> &ResolvedLetter {
        &self.found
    }
}
