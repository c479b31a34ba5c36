//! Checks under the saga's lock that a job compensates only a quiet saga, and that nobody
//! compensates one whose messages were requeued after the plan.

use super::attempt::RepairSession;
use super::stop::RepairStop;
use super::task::RepairInitiator;
use crate::domain::saga::activity::SagaActivity;
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::repair::{ParticipantAnswer, SagaRepair};
use crate::invocation::suggest::{command, quote};
use crate::sagas::activity;
use crate::sagas::quiet::{self, QuietHistory};
use crate::session::context::Context;
use crate::store::operator::repairs::RepairAttempt;

const NOT_QUIET: &str = "not-quiet";

impl RepairSession<'_> {
    /// Returns what the saga's messages are doing, if the repair depends on that.
    pub(super) async fn check_quiet(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        answers: &[ParticipantAnswer],
    ) -> Result<SagaActivity, RepairStop> {
        let task = self.task;
        if matches!(task.initiator, RepairInitiator::Job { .. })
            && quiet::find_working_since(context).await?.is_none()
        {
            return Err(RepairStop::refused(NOT_QUIET, quiet::SERVICE_IS_DOWN));
        }
        if task.repair != SagaRepair::Compensate {
            return Ok(SagaActivity::default());
        }

        let saga_id = &task.saga.saga_id;
        let activity = activity::fetch_one(context, task.definition, task.saga).await?;
        let RepairInitiator::Job { is_attended, .. } = task.initiator else {
            self.check_planned_messages(&activity)?;
            return Ok(activity);
        };

        let status = task.definition.status(task.saga);
        if let Some(need) = SagaNeed::before_refund(status, &activity, is_attended) {
            // The message may be gone by the next attempt, but its receiver needs the full period.
            quiet::restart(context, task.definition, self.key).await?;

            let show = command!("saga show {}", quote(saga_id));
            let why = format!("the saga needs {}. See {show}", need.summary());
            return Err(RepairStop::refused(NOT_QUIET, why));
        }
        self.check_planned_messages(&activity)?;

        // An interrupted repair has been decided, and may already hold the saga's messages.
        let is_resumed = attempt
            .previous
            .is_some_and(|previous| previous.was_interrupted_before_any_effect());
        if is_attended || is_resumed {
            return Ok(activity);
        }

        let history = QuietHistory::fetch(context, task.definition, vec![saga_id.clone()]).await?;
        let digest = activity.digest_with(task.saga, answers);
        match history.and_then(|history| history.describe_wait(saga_id, &digest)) {
            Some(why) => Err(RepairStop::refused(NOT_QUIET, why)),
            None => Ok(activity),
        }
    }

    fn check_planned_messages(&self, activity: &SagaActivity) -> Result<(), RepairStop> {
        let planned = self.operation.options.facts.as_ref();
        match planned.and_then(|facts| facts.describe_message_change(activity)) {
            Some(change) => {
                let why = format!("{change} since the repair was planned");
                Err(RepairStop::refused("moved", why))
            }
            None => Ok(()),
        }
    }
}
