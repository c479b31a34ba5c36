//! Checks under the saga's lock that a job compensates only a quiet saga.

use super::attempt::RepairSession;
use super::stop::RepairStop;
use super::task::RepairInitiator;
use crate::domain::saga::need::SagaNeed;
use crate::domain::saga::repair::{MESSAGES_CHANGED, ParticipantAnswer, SagaRepair};
use crate::invocation::suggest::{command, quote};
use crate::sagas::activity;
use crate::sagas::quiet::QuietHistory;
use crate::session::context::Context;
use crate::store::operator::repairs::RepairAttempt;

const NOT_QUIET: &str = "not-quiet";

impl RepairSession<'_> {
    pub(super) async fn check_quiet(
        &self,
        context: &mut Context<'_>,
        attempt: RepairAttempt<'_>,
        answers: &[ParticipantAnswer],
    ) -> Result<(), RepairStop> {
        let task = self.task;
        let RepairInitiator::Job { is_attended, .. } = task.initiator else {
            return Ok(());
        };
        if task.repair != SagaRepair::Compensate {
            return Ok(());
        }

        let saga_id = &task.saga.saga_id;
        let activity = activity::fetch_one(context, task.definition, task.saga).await?;
        if let Some(need) = SagaNeed::unless_quiet(task.definition.status(task.saga), &activity) {
            let show = command!("saga show {}", quote(saga_id));
            let why = format!("the saga needs {}. See {show}", need.summary());
            return Err(RepairStop::refused(NOT_QUIET, why));
        }

        let planned = self.operation.options.facts.as_ref();
        let planned = planned.and_then(|facts| facts.messages.as_ref());
        if planned.is_some_and(|planned| *planned != activity.digest()) {
            let why = format!("{MESSAGES_CHANGED} since the repair was planned");
            return Err(RepairStop::refused("moved", why));
        }

        // An interrupted repair has been decided, and may already hold the saga's messages.
        let is_resumed = attempt
            .previous
            .is_some_and(|previous| previous.was_interrupted_before_any_effect());
        if is_attended || is_resumed {
            return Ok(());
        }

        let history = QuietHistory::fetch(context, task.definition, vec![saga_id.clone()]).await?;
        let digest = activity.digest_with(task.saga, answers);
        match history.and_then(|history| history.describe_wait(saga_id, &digest)) {
            Some(why) => Err(RepairStop::refused(NOT_QUIET, why)),
            None => Ok(()),
        }
    }
}
