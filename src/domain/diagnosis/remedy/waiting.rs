//! Says what happens to a lane if nobody acts.

use super::RemedyKind::Wait;
use super::{LAST_CLAIM, LaneRemedy, RemedyInputs};
use crate::base::instant::Instant;
use crate::domain::diagnosis::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use crate::domain::diagnosis::health::{
    FINISH_REWIND_ADVICE, RESTORE_MAP_ADVICE, RESUME_INSTANCE_ADVICE,
};
use crate::domain::diagnosis::wording::describe_expiry;

impl RemedyInputs<'_> {
    pub(super) fn wait(&self) -> LaneRemedy {
        let Some(effect) = self.describe_effect_of_waiting() else {
            return self.ineffective_remedy(Wait, &self.explain_futile_wait());
        };

        // A row that is finished or out of attempts never becomes claimable for another run.
        let runs_again = self.facts.row.processed_at.is_none() && !self.is_out_of_attempts();
        let claimable = match self.cause {
            WaitCause::InstanceStopped { .. } => self.lane.counts.waiting,
            _ if runs_again => self.freed_count_with_head(),
            _ => self.freed_count(),
        };

        LaneRemedy {
            kind: Wait,
            effect,
            claimable_count: claimable,
            remaining_blocker_count: self.remaining_blocker_count(),
            command: None,
        }
    }

    /// Describes how waiting resolves the cause, or returns `None` if it doesn't.
    fn describe_effect_of_waiting(&self) -> Option<String> {
        let now = self.circumstances.now();

        let effect = match self.cause {
            WaitCause::RetryScheduled(at) => self.describe_scheduled_run(*at),
            WaitCause::RetriedPastLimit(at) => describe_retry(&at.relative_to(now)),
            WaitCause::FinishedButScheduled(Instant::Infinity)
            | WaitCause::SetAside(Instant::Infinity)
            | WaitCause::DeadLease(DeadLease::InstanceGone {
                expires: Instant::Infinity,
                ..
            }) => return None,
            WaitCause::InWave(_) => "it runs once the wave before it has left".to_owned(),
            WaitCause::SetAside(at) => format!("it runs {}", at.relative_to(now)),
            WaitCause::FinishedButScheduled(at) => format!(
                "it stops blocking {}, or when the service's maintenance deletes it",
                at.relative_to(now)
            ),
            WaitCause::BrokerDown { .. } => {
                let outage = self.circumstances.broker_outage.as_ref()?;
                return Some(format!("Check the broker. {}", outage.forecast()));
            }
            WaitCause::HeldByMode => {
                return Some("It is sent once the service has left that mode.".to_owned());
            }
            WaitCause::AwaitsLock => {
                return Some("No command can change it until it is back in the inbox.".to_owned());
            }
            WaitCause::LateLease { .. } => {
                return Some("If that doesn't change soon, check the instance's log.".to_owned());
            }
            WaitCause::LiveLease { expires, .. } => format!(
                "the instance finishes it, or its lease {}",
                describe_expiry(*expires, now)
            ),
            WaitCause::DeadLease(DeadLease::InstanceGone { expires, .. }) => {
                let next = if self.is_out_of_attempts() {
                    LAST_CLAIM
                } else {
                    "another instance can run it"
                };
                format!("its lease {}, and {next}", describe_expiry(*expires, now))
            }
            WaitCause::AwaitsStreamHead => {
                return Some("It runs once the earlier event is stored.".to_owned());
            }
            WaitCause::AwaitsSequence { until } => {
                let publication = self.with_followers(&format!(
                    "it is published when its event is stamped, {} at the latest",
                    until.relative_to(now)
                ));
                return Some(format!(
                    "{publication} Check the service's log to see why the commit stamper is late."
                ));
            }
            WaitCause::Coalescing { .. } => {
                "the service groups it with other messages and sends them".to_owned()
            }
            WaitCause::IdleWork { until } => {
                format!("the service stops postponing it {}", until.relative_to(now))
            }
            WaitCause::InstanceStopped { freed_by, .. } => {
                return Some(format!(
                    "Another instance takes over the stream {} at the latest.",
                    freed_by.relative_to(now)
                ));
            }
            cause if cause.is_claimable() && self.is_out_of_attempts() => LAST_CLAIM.to_owned(),
            _ => return None,
        };
        Some(self.with_followers(&effect))
    }

    fn describe_scheduled_run(&self, at: Instant) -> String {
        let when = at.relative_to(self.circumstances.now());
        if self.is_out_of_attempts() {
            format!("{when}, {LAST_CLAIM}")
        } else if self.facts.wait.is_paused() {
            format!("it runs {when}, unless its pause is renewed")
        } else if self.facts.row.status.is_failed() {
            describe_retry(&when)
        } else {
            format!("it runs {when}")
        }
    }

    /// Describes what to expect or do if waiting doesn't resolve the cause.
    fn explain_futile_wait(&self) -> String {
        let reason = match self.cause {
            WaitCause::FinishedButScheduled(_) => {
                "it has finished and can't be changed. The service's maintenance deletes it \
                 within 10 minutes unless debug_mode is on"
            }
            WaitCause::DeadLease(DeadLease::InstanceGone { .. }) => {
                "waiting won't help, because its lease never expires"
            }
            WaitCause::Obstructed(ClaimObstacle::CursorLocked { until }) => {
                let expiry = describe_expiry(*until, self.circumstances.now());
                return format!("the lock on the cursor {expiry}");
            }
            WaitCause::Obstructed(ClaimObstacle::CursorRewinding) => {
                "the projection replays the stream, then continues"
            }
            WaitCause::Obstructed(ClaimObstacle::RewindOverdue) => FINISH_REWIND_ADVICE,
            WaitCause::Unclaimed(UnclaimedReason::AllIdle) => RESUME_INSTANCE_ADVICE,
            WaitCause::Unclaimed(UnclaimedReason::OwnerIdle { .. }) => {
                "if no other instance takes over, resume or stop the owner"
            }
            WaitCause::Unclaimed(UnclaimedReason::QueueStopped(_)) => {
                "it runs once those messages are set aside, or their streams continue"
            }
            WaitCause::Unclaimed(UnclaimedReason::NoValidMap) => RESTORE_MAP_ADVICE,
            WaitCause::Unclaimed(UnclaimedReason::NoInstance) => {
                "nothing will run until you start an instance of the service"
            }
            WaitCause::Unclaimed(UnclaimedReason::Owned { is_live: false, .. }) => {
                "stop the owner's process, or check the other instances' logs to see \
                 why they haven't removed it"
            }
            WaitCause::Unclaimed(UnclaimedReason::NoPartitionOwner { .. }) => {
                "another instance must take over the partition. If none does, check the service's \
                 logs and restart an instance"
            }
            WaitCause::Unclaimed(UnclaimedReason::HandoverOverdue { .. }) => {
                "the partition must be handed over. Check the current owner's log, and restart it \
                 if it is hung"
            }
            WaitCause::Unclaimed(_) | WaitCause::DeadLease(_) => {
                "it is ready to run, and an instance may still claim it"
            }
            _ => "waiting won't help",
        };
        reason.to_owned()
    }
}

fn describe_retry(when: &str) -> String {
    format!("it is retried {when}, and may fail again")
}
