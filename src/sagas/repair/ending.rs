//! Records how an attempt at a repair has ended.

use super::RepairReport;
use super::attempt::RepairSession;
use super::leftovers::INTERRUPTED_REASON;
use super::result::AttemptResult;
use crate::changes::engine::bulk::attribution;
use crate::domain::change::ItemResult;
use crate::domain::saga::repair::RecordedRepair;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::operator::repairs::{RepairAttempt, RepairEnding, RepairRefusal, RepairUpdate};

impl RepairSession<'_> {
    /// Ends an attempt that had no effect, and releases the messages that it holds.
    pub(super) async fn give_up(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        interrupted: Option<&RecordedRepair>,
        mut result: AttemptResult,
        mut refusal: RepairRefusal,
    ) -> Result<RepairReport> {
        let held = std::mem::take(&mut result.held);
        if refusal.is_locked() {
            // The other session may be working on this very operation, with these messages.
            result.refusal = Some(refusal);
            return Ok(self.report_left_open(&result));
        }
        held.release(context, self.spec).await;

        if interrupted.is_some() && !result.has_started {
            refusal.reason = format!(
                "{INTERRUPTED_REASON}, and can't run now: {}",
                refusal.reason
            );
        }
        // The approval stays valid, because the obstacle may go away.
        let stays_open =
            self.operation.has_approver && !result.has_started && !refusal.is_cancelled();
        let why = refusal.reason.clone();
        result.refusal = Some(refusal);

        let why = why.as_str();
        let update = if result.has_started {
            Some(RepairUpdate::Idle { attempt, why })
        } else {
            interrupted.map(|repair| RepairUpdate::Interrupted { repair, why })
        };

        if stays_open {
            let ending = RepairEnding {
                update,
                outcome: None,
                awaits_confirmation: false,
            };
            self.record(context, ending).await?;
            return Ok(self.report_left_open(&result));
        }
        self.finish(context, &result, update).await
    }

    /// Records the outcome. The operation ends, unless its own effect is still unconfirmed.
    pub(super) async fn finish(
        &self,
        context: &mut Context<'_>,
        result: &AttemptResult,
        update: Option<RepairUpdate<'_>>,
    ) -> Result<RepairReport> {
        let mut report = result.to_report(self.task, self.key, self.operation.id);
        report.is_open = report.outcome.result == ItemResult::Pending
            && result.made_by.is_none()
            && !result.is_out_of_time;

        let ending = RepairEnding {
            update,
            outcome: Some(&report.outcome),
            awaits_confirmation: report.is_open,
        };
        self.record(context, ending).await?;
        Ok(report)
    }

    pub(super) async fn record(
        &self,
        context: &mut Context<'_>,
        ending: RepairEnding<'_>,
    ) -> Result<()> {
        context
            .store
            .end_repair_attempt(self.spec, &attribution(self.spec), ending)
            .await
    }

    fn report_left_open(&self, result: &AttemptResult) -> RepairReport {
        RepairReport {
            is_open: true,
            ..result.to_report(self.task, self.key, self.operation.id)
        }
    }
}
