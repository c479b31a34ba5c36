//! The rules of `dlq retry-by-service`, which makes dead letters due for the service's recovery.

use std::cell::Cell;

use serde_json::{Value, json};

use super::NoteAuthor;
use super::rule::DeadLetterRule;
use crate::base::instant::Instant;
use crate::changes::Route;
use crate::changes::verbs::dead_letters;
use crate::changes::verbs::guards::flags::{DispositionGuard, HandoverGuard};
use crate::changes::verbs::guards::handover::{self, Handover, RecoveryAttempts};
use crate::changes::verbs::work_rows::retry::RetryOptions;
use crate::domain::change::{ChangeAction, ItemOutcome, PlannedItem};
use crate::domain::dead_letter::RECOVERY_IS_BEHIND;
use crate::domain::effect::Effect;
use crate::domain::no_op::NoOp;
use crate::domain::objection::Warning;
use crate::domain::postponement::ChangeEffect;
use crate::domain::recovery_policy::{PolicyStep, policy_for};
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::Result;
use crate::flags::time::FutureTime;
use crate::store::operator::bulk::MemberSelection;
use crate::store::service::dead_letters::ResolvedLetter;
use crate::store::service::health::instances;
use crate::store::service::writes::dispositions::{OperatorDecision, is_generation_known};
use crate::store::service::writes::wakeups;
use crate::store::{AuditedTx, ReadTx};

pub struct RetryByServiceVerb {
    pub at: FutureTime,
    pub guard: DispositionGuard,
    pub handover: HandoverGuard,
    pub author: NoteAuthor,
    /// Whether the service has a retry left for any dead letter that was planned.
    pub will_retry_any: Cell<bool>,
}

impl DeadLetterRule for RetryByServiceVerb {
    type Facts = ResolvedLetter;

    const ACTION: ChangeAction = ChangeAction::RetryByService;

    fn hands_over(&self, _: &ResolvedLetter) -> Option<Route> {
        Some(Route::Handover(Handover::at_next_scan(
            RecoveryAttempts::ResetForInbox,
        )))
    }

    fn overrides(&self) -> Vec<&'static str> {
        [self.guard.override_flags(), self.handover.override_flags()].concat()
    }

    fn parameters(&self) -> Value {
        json!(RetryOptions {
            at: self.at.to_recorded()
        })
    }

    fn adjust_selection(&self, selected: MemberSelection) -> MemberSelection {
        let again = false;
        selected
            .one_per_message(again)
            .without_no_ops(NoOp::closed_states(self.guard.override_disposition))
            .without_no_ops([NoOp::Requeued, NoOp::Edited])
            .sparing_postponed(ChangeEffect::Override)
    }

    fn check_options(&self, now: Instant) -> Result<()> {
        self.at.resolve(now).map(drop)
    }

    async fn plan(
        &self,
        tx: &mut ReadTx<'_>,
        mut planned: Vec<PlannedItem<ResolvedLetter>>,
    ) -> Result<Vec<PlannedItem<ResolvedLetter>>> {
        let at = self.at.at();
        let live_instance_count = instances::fetch_live_ids(tx).await?.len();
        let may_end_at_restart = at.is_some() && !is_generation_known(tx).await?;

        for item in &mut planned {
            let Some(resolved) = &item.facts else {
                continue;
            };
            let letter = &resolved.letter;
            item.objections
                .extend(dead_letters::object_if_given_up(letter));
            item.objections
                .extend(handover::object_if_never_recovered(tx.rules(), letter));

            let reason = letter.failure_reason;
            let rules = tx.rules();
            let step = RecoveryAttempts::ResetForInbox.next_step(rules, letter);
            let has_retry =
                policy_for(reason).max_attempts > 0 && !matches!(step, PolicyStep::End { .. });
            self.will_retry_any.update(|any| any || has_retry);

            item.effects.extend(match at {
                _ if !has_retry => None,
                Some(at) => {
                    let time = at.date_and_time();
                    Some(Effect::new(
                        format!("The service retries it at its first scan after {time}."),
                        format!("The service retries them at its first scan after {time}."),
                    ))
                }
                None if live_instance_count == 0 => Some(Effect::no_instance()),
                None => handover::describe_scan(step),
            });

            if let Some(overdue) = letter.describe_overdue_retry(tx.now()) {
                item.warnings.push(Warning::new(
                    format!("{overdue} A replay doesn't depend on it."),
                    format!("Their retries are overdue, so {RECOVERY_IS_BEHIND}. A replay doesn't depend on it."),
                ));
            }
            if may_end_at_restart {
                item.warnings.push(Warning::general(
                    "The service's generation is unknown, so a restart may cancel that time and \
                     retry at once.",
                ));
            }
            if letter.recovery_status == RecoveryStatus::RECOVERING {
                item.warnings.push(Warning::new(
                    "The service started to recover it earlier, but did not finish.",
                    "The service started to recover them earlier, but did not finish.",
                ));
            }
        }

        Ok(planned)
    }

    async fn apply(
        &self,
        tx: &mut AuditedTx<'_>,
        items: &[(i32, &PlannedItem<ResolvedLetter>)],
    ) -> Result<Vec<ItemOutcome>> {
        let decision = OperatorDecision::Recover;
        let disposition = Disposition::RETRY_NOW;
        let at = self.at.at();
        let note = self.author.to_note(tx);
        let outcomes =
            dead_letters::apply_decision(tx, items, decision, disposition, &note, |_| at).await?;

        // An UPDATE does not wake the instances, so notify them (facts §5). With `--at`, nothing
        // is due yet.
        if at.is_none() {
            wakeups::wake_all(tx, wakeups::DEAD_LETTER_PAYLOAD).await?;
        }
        Ok(outcomes)
    }
}
