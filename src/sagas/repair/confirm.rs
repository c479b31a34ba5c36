//! Asks the participants whether a repair has taken effect.

use std::time::Duration;

use super::RepairReport;
use super::attempt::RepairSession;
use super::hold;
use super::result::AttemptResult;
use crate::base::instant::Instant;
use crate::domain::saga::SagaStatus;
use crate::domain::saga::repair::{RecordedRepair, RepairEffect, RepairState, is_late, judge};
use crate::error::{ExitStatus, Result};
use crate::sagas::probe::Prober;
use crate::session::context::Context;
use crate::store::operator::repairs::RepairUpdate;
use crate::store::service::sagas;

/// How long after its settle time an unconfirmed repair keeps its operation open. A participant
/// may be gone for good, and the operation must still reach an end.
const CONFIRMATION_LIMIT: Duration = Duration::from_secs(24 * 3600);

impl RepairSession<'_> {
    /// Asks the participants whether an earlier try took effect, without repeating it.
    pub(super) async fn verify(
        &self,
        context: &mut Context<'_>,
        earlier: &RecordedRepair,
        prober: &mut Prober,
    ) -> Result<RepairReport> {
        let why = earlier.why.as_deref();
        let why = why.unwrap_or("can't tell how far the last attempt got");
        let effect = match earlier.state {
            RepairState::Done => {
                let result = AttemptResult::judged(earlier.final_result());
                return self.finish(context, &result, None).await;
            }
            RepairState::Made => RepairEffect::Made,
            RepairState::CompensationFailed | RepairState::Failed => {
                RepairEffect::Failed(why.to_owned())
            }
            _ => RepairEffect::Unknown(why.to_owned()),
        };

        let mut result = AttemptResult::default();
        if earlier.operation_id == self.operation.id {
            result.held = hold::load_held(context, earlier.operation_id).await?;
            let facts = self.operation.options.facts.clone();
            result.planned = facts.unwrap_or_default().steps;
        } else {
            result.made_by = Some((earlier.actor.clone(), earlier.operation_id));
        }
        self.judge_effect(context, &effect, earlier.started_at, &mut result, prober)
            .await?;

        let update = result
            .judgement
            .as_ref()
            .map(|judged| RepairUpdate::Judged {
                key: earlier.key,
                try_number: earlier.tries,
                result: judged,
            });
        self.finish(context, &result, update).await
    }

    /// Judges a repair by the participants' answers and the saga's current state.
    pub(super) async fn judge_effect(
        &self,
        context: &mut Context<'_>,
        effect: &RepairEffect,
        started_at: Instant,
        result: &mut AttemptResult,
        prober: &mut Prober,
    ) -> Result<()> {
        let definition = self.task.definition;
        result.after = self.task.probe(context, prober).await?;

        let ids = [self.key.saga_id.clone()];
        let lookup = context
            .store
            .read(async |tx| sagas::find(tx, definition, &ids).await)
            .await;
        let now = context.store.server_now().unwrap_or_else(|| context.now());
        let lookup = match lookup {
            Err(error) if error.status() == ExitStatus::Unavailable => return Err(error),
            lookup => lookup.ok(),
        };

        let status = match lookup.as_deref() {
            Some([saga, ..]) => {
                result.version.clone_from(&saga.version);
                Some(definition.status(saga))
            }
            // A saga that no longer exists has ended.
            Some([]) => Some(SagaStatus::Ended),
            None => None,
        };

        // Nobody saw the command end, so it is given its whole timeout before the wait begins.
        let run_time = match effect {
            RepairEffect::Unknown(_) => self.task.command_timeout(),
            RepairEffect::Made | RepairEffect::Failed(_) => Duration::ZERO,
        };
        let allowed_time = run_time.saturating_add(definition.settle_time);
        let is_overdue = is_late(started_at, allowed_time, now);
        let patience = allowed_time.saturating_add(CONFIRMATION_LIMIT);
        result.is_out_of_time = is_late(started_at, patience, now);
        let repair = self.task.repair;
        result.judgement = Some(judge(repair, effect, status, &result.after, is_overdue));
        Ok(())
    }
}
