//! Advises on a lane. This file says what each remedy would do to the message and its followers,
//! and `advice.rs` says which of them to recommend.

mod advice;
#[cfg(test)]
mod tests;
mod waiting;

use self::RemedyKind::{Park, Promote, Release, Retry};
pub use self::advice::{LaneAction, LaneAdvice, LaneStep, advise_on_lane, advise_on_row};
use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::{RowFacts, ServiceCircumstances};
use super::lane::LaneDiagnosis;
use super::wording::format_message_count;
use crate::base::instant::Instant;
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::domain::overtaking::PROJECTION_CAVEAT;
use crate::domain::rerun::BREAK_AT_MOST_ONCE;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::SuggestedCommand;

/// What the service does next with a message that has no attempts left.
const LAST_CLAIM: &str = "the service dead-letters it without running it, unless it allows more \
    attempts";

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RemedyKind {
    Wait,
    Retry,
    Release,
    Park,
    Promote,
}

impl RemedyKind {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// What one remedy would do, whether or not it is recommended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaneRemedy {
    pub kind: RemedyKind,
    /// The effect on the message and its followers, in whole sentences.
    pub effect: String,
    /// How many rows become claimable, or `None` if that is not known.
    pub claimable_count: Option<i64>,
    /// How many rows still block the lane afterwards.
    pub remaining_blocker_count: i64,
    /// The command to run. `None` for waiting, or if no command helps.
    pub command: Option<String>,
}

impl LaneRemedy {
    /// Whether the remedy has any effect. One that has none is not worth suggesting.
    fn has_effect(&self) -> bool {
        self.command.is_some() || self.claimable_count != Some(0)
    }
}

/// The data from which a lane's remedies are derived.
struct RemedyInputs<'a> {
    lane: &'a LaneDiagnosis,
    facts: &'a RowFacts,
    cause: &'a WaitCause,
    circumstances: &'a ServiceCircumstances,
    service: Option<&'a str>,
}

impl RemedyInputs<'_> {
    /// Describes the remedies that apply to the lane. Empty if nothing is wrong.
    fn list_remedies(&self) -> Vec<LaneRemedy> {
        if !self.lane.is_blocked && !self.cause.needs_attention() {
            return Vec::new();
        }

        match self.cause {
            _ if self.facts.row.processed_at.is_some() || self.is_only_service_at_fault() => {
                vec![self.wait()]
            }
            // Nobody should end a colleague's park without knowing its reason.
            WaitCause::Parked if self.circumstances.is_audit_log_hidden => vec![self.wait()],
            WaitCause::InWave(_) => vec![self.wait()],
            WaitCause::SetAside(_) => vec![self.wait(), self.retry()],
            // It is due already, so a retry could only make it run twice.
            WaitCause::LateLease { .. } if !self.lane.is_blocked => {
                vec![self.wait(), self.promote()]
            }
            _ => vec![
                self.wait(),
                self.retry(),
                self.release(),
                self.promote(),
                self.park(),
            ],
        }
    }

    /// Whether only the service is at fault: the message never failed and was tried at most once.
    ///
    /// A message with more attempts may be what crashes the instances.
    fn is_only_service_at_fault(&self) -> bool {
        let row = &self.facts.row;
        let is_instance_at_fault = match self.cause {
            // Attempts mean nothing here: the row is leased repeatedly until its event is stamped.
            WaitCause::AwaitsSequence { .. } => return !row.status.is_failed(),
            WaitCause::AwaitsStreamHead
            | WaitCause::AwaitsLock
            | WaitCause::BrokerDown { .. }
            | WaitCause::HeldByMode
            | WaitCause::Unclaimed(UnclaimedReason::QueueStopped(_)) => return true,
            WaitCause::LateLease { instance_id, .. }
                if self.circumstances.is_probably_dead(*instance_id) =>
            {
                true
            }
            WaitCause::LateLease { .. } => return !row.status.is_failed() && !row.fails_silently(),
            WaitCause::InstanceStopped { .. }
            | WaitCause::Unclaimed(
                UnclaimedReason::NoInstance
                | UnclaimedReason::AllIdle
                | UnclaimedReason::OwnerIdle { .. }
                | UnclaimedReason::NoValidMap
                | UnclaimedReason::Owned { is_live: false, .. }
                | UnclaimedReason::NoPartitionOwner { .. }
                | UnclaimedReason::HandoverOverdue { .. },
            ) => true,
            WaitCause::DeadLease(DeadLease::InstanceGone { instance_id, .. }) => {
                self.circumstances.upcoming_removal(*instance_id).is_some()
            }
            _ => false,
        };

        is_instance_at_fault && row.attempts <= 1 && !row.status.is_failed()
    }

    /// Counts the blocking rows that remain once the head is gone.
    fn remaining_blocker_count(&self) -> i64 {
        if self.lane.is_blocked {
            (self.lane.counts.blockers - 1).max(0)
        } else {
            0
        }
    }

    /// Counts the followers that become claimable once the head stops blocking.
    fn freed_count(&self) -> Option<i64> {
        if self.lane.is_blocked {
            self.lane.counts.freed
        } else {
            Some(0)
        }
    }

    /// Counts the rows that become claimable if the head does too.
    fn freed_count_with_head(&self) -> Option<i64> {
        self.freed_count().map(|followers| followers + 1)
    }

    /// Describes the effect on followers: `3 messages behind it can then run, but 2 more are still
    /// blocking.`
    fn describe_followers(&self) -> String {
        if !self.lane.is_blocked {
            return "It isn't blocking other messages.".to_owned();
        }

        let freed = match self.freed_count() {
            None => "The messages behind it (not counted) can then run".to_owned(),
            Some(0) if self.lane.follower_count() == (0, true) => {
                return "Nothing is waiting behind it.".to_owned();
            }
            Some(0) => "The messages behind it still can't run".to_owned(),
            Some(count) => format!("{} behind it can then run", format_message_count(count)),
        };

        match self.remaining_blocker_count() {
            0 => format!("{freed}."),
            remaining => format!(
                "{freed}, but {} still blocking.",
                counted(remaining, "more is", "more are")
            ),
        }
    }

    /// Describes an effect on the message, followed by the effect on its followers.
    fn with_followers(&self, effect: &str) -> String {
        format!("{} {}", as_sentence(effect), self.describe_followers())
    }

    /// Whether the row is delayed by something other than its lease or schedule, so that changing
    /// those can't help.
    fn has_other_obstacle(&self) -> bool {
        match self.cause {
            WaitCause::Obstructed(obstacle) => !matches!(
                obstacle,
                ClaimObstacle::StateMissing | ClaimObstacle::LeaseWithoutEnd { .. }
            ),
            WaitCause::InstanceStopped { .. }
            | WaitCause::AwaitsSequence { .. }
            | WaitCause::AwaitsStreamHead
            | WaitCause::Coalescing { .. }
            | WaitCause::IdleWork { .. }
            | WaitCause::Unclaimed(
                UnclaimedReason::Owned { is_live: false, .. }
                | UnclaimedReason::AllIdle
                | UnclaimedReason::OwnerIdle { .. }
                | UnclaimedReason::NoValidMap
                | UnclaimedReason::NoPartitionOwner { .. }
                | UnclaimedReason::HandoverOverdue { .. },
            ) => true,
            _ => false,
        }
    }

    /// Whether the next claim dead-letters the row without running it.
    fn is_out_of_attempts(&self) -> bool {
        self.facts.has_no_attempts_left()
    }

    /// Whether the row's lease and schedule allow a claim now.
    fn is_already_claimable(&self) -> bool {
        matches!(
            self.cause,
            WaitCause::Unclaimed(_)
                | WaitCause::DeadLease(
                    DeadLease::NotReclaimed { .. } | DeadLease::InstanceAlive { .. }
                )
        )
    }

    /// Whether a live instance holds the row. Every command then needs `--steal`, whatever the
    /// cause.
    fn is_leased_to_live_instance(&self) -> bool {
        let row = &self.facts.row;
        row.is_leased(self.circumstances.now())
            && row
                .instance_id
                .is_some_and(|holder| self.circumstances.is_live(holder))
    }

    fn format_command(&self, verb: &str, flags: &[&str]) -> String {
        let mut command = format!("{verb} {}", self.facts.row.message_id);
        for flag in flags {
            command.push(' ');
            command.push_str(flag);
        }
        if self.is_leased_to_live_instance() {
            command.push_str(" --steal");
        }
        if self.facts.is_in_several_tables {
            command.push_str(" --table ");
            command.push_str(self.facts.row.table.name());
        }

        SuggestedCommand::new(command)
            .for_service(self.service)
            .line()
    }

    /// Builds a remedy that makes no row claimable.
    fn ineffective_remedy(&self, kind: RemedyKind, effect: &str) -> LaneRemedy {
        let still_blocked_by = if self.lane.is_blocked {
            self.lane.counts.blockers
        } else {
            0
        };

        LaneRemedy {
            kind,
            effect: as_sentence(effect),
            claimable_count: Some(0),
            remaining_blocker_count: still_blocked_by,
            command: None,
        }
    }

    fn retry(&self) -> LaneRemedy {
        if self.facts.row.is_rejected_by_broker() {
            return self.ineffective_remedy(
                Retry,
                "until the broker is fixed, this could delete it and its followers as sent",
            );
        }
        if self.facts.wait.is_paused() {
            return self.ineffective_remedy(
                Retry,
                "this would use up an attempt while its type is paused",
            );
        }
        if self.facts.wait.is_scheduled_by_application() {
            return self.ineffective_remedy(
                Retry,
                "this would send it before the time that the application chose",
            );
        }
        if self.has_other_obstacle() {
            return self.ineffective_remedy(
                Retry,
                "this has no effect, because it isn't blocked by its schedule or its lease",
            );
        }
        if self.is_already_claimable() && !self.is_out_of_attempts() {
            return self
                .ineffective_remedy(Retry, "this has no effect, because it is ready to run");
        }

        let row = &self.facts.row;
        let mut flags = Vec::new();
        if self.is_out_of_attempts() {
            flags.push("--reset-attempts");
        }
        if row.at_most_once_schedule.is_some() {
            flags.push(BREAK_AT_MOST_ONCE);
        }

        LaneRemedy {
            kind: Retry,
            effect: self.with_followers(&self.describe_effect_of_retry()),
            claimable_count: self.freed_count_with_head(),
            remaining_blocker_count: self.remaining_blocker_count(),
            command: Some(self.format_command("retry", &flags)),
        }
    }

    fn describe_effect_of_retry(&self) -> String {
        let start = match self.circumstances.standstill_reason() {
            None => "now",
            Some(_) if self.circumstances.has_live_instance() => "once the service claims work",
            Some(_) => "once an instance is running",
        };
        let row = &self.facts.row;

        match row.at_most_once_schedule {
            _ if row.is_state_missing => format!("Its missing row is created and it runs {start}."),
            Some(_) if row.status.is_failed() => {
                "It runs a second time, which breaks its at-most-once guarantee.".to_owned()
            }
            Some(_) => format!("It runs {start}, which may break its at-most-once guarantee."),
            None => format!("It runs {start}."),
        }
    }

    fn release(&self) -> LaneRemedy {
        let row = &self.facts.row;
        if row.instance_id.is_none() {
            return self.ineffective_remedy(Release, "this has no effect, because it has no lease");
        }
        if self.is_leased_to_live_instance() && row.lease_expiry.is_some() {
            return self.ineffective_remedy(
                Release,
                "this is refused, because it is leased to a live instance",
            );
        }

        let is_scheduled_later = row
            .scheduled_for
            .is_some_and(|time| time > self.circumstances.now());
        if is_scheduled_later || self.has_other_obstacle() {
            return self.ineffective_remedy(
                Release,
                "its lease would be cleared, but that isn't what blocks it",
            );
        }

        if self.is_already_claimable() {
            return self.ineffective_remedy(
                Release,
                "this has no effect, because its lease has already expired",
            );
        }

        let (next, claimable) = if self.is_out_of_attempts() {
            (LAST_CLAIM, self.freed_count())
        } else {
            ("it can run now", self.freed_count_with_head())
        };

        LaneRemedy {
            kind: Release,
            effect: self.with_followers(&format!("its lease is cleared, and {next}")),
            claimable_count: claimable,
            remaining_blocker_count: self.remaining_blocker_count(),
            command: Some(self.format_command("release-lease", &[])),
        }
    }

    fn park(&self) -> LaneRemedy {
        let row = &self.facts.row;
        if matches!(self.cause, WaitCause::Coalescing { .. }) {
            return self.ineffective_remedy(
                Park,
                "this is refused, because it is scheduled as part of a group",
            );
        }
        if row.is_parked() && !self.facts.has_weak_park {
            return self
                .ineffective_remedy(Park, "this has no effect, because it is already parked");
        }

        let until = self.facts.end_of_broken_park().map(Instant::rfc3339);
        let flags = Vec::from_iter(until.iter().flat_map(|time| ["--until", time]));

        let effect = if until.is_some() {
            "it waits until its park was meant to end".to_owned()
        } else if row.table == WorkTable::Inbox && row.inbox_line().is_none() {
            "it waits until you unpark it, and other messages bypass it. The service deletes inbox \
             messages after several days"
                .to_owned()
        } else if row.table == WorkTable::Perspective {
            format!("its retry waits until you unpark it. {PROJECTION_CAVEAT}")
        } else if row.stream_id.is_none() {
            // A row without a stream has no followers.
            "it waits until you unpark it, and blocks no other messages".to_owned()
        } else {
            let blocked = match self.lane.follower_count() {
                (0, true) => "all later messages in the stream".to_owned(),
                (count, true) => format!(
                    "{} behind it and any that arrive later",
                    format_message_count(count)
                ),
                (_, false) => "the messages behind it and any that arrive later".to_owned(),
            };
            format!("it waits until you unpark it, and blocks {blocked}")
        };

        LaneRemedy {
            command: Some(self.format_command("park", &flags)),
            ..self.ineffective_remedy(Park, &effect)
        }
    }

    /// Whether the only reason to promote the row is that it can't run, so that no later replay
    /// may include it. Only a person can know that about a parked message.
    fn must_never_run(&self) -> bool {
        *self.cause == WaitCause::Obstructed(ClaimObstacle::EventBodyMissing)
    }

    fn promote(&self) -> LaneRemedy {
        if self.facts.row.is_rejected_by_broker() {
            return self.ineffective_remedy(
                Promote,
                "later messages of its stream would then be published, and could be lost",
            );
        }
        if self.facts.wait.is_paused() {
            return self.ineffective_remedy(
                Promote,
                "it is paused, and would lose its place in its stream",
            );
        }
        if self.facts.wait.is_scheduled_by_application() {
            return self
                .ineffective_remedy(Promote, "the application expects it at its scheduled time");
        }
        if matches!(
            self.cause,
            WaitCause::Obstructed(ClaimObstacle::StateMissing)
        ) {
            return self.ineffective_remedy(
                Promote,
                "this is refused, because the service's dead-letter function would destroy it. \
                 Retry it first",
            );
        }

        if !self.circumstances.rules.can_dead_letter {
            return self.ineffective_remedy(
                Promote,
                "this is not available, because the service can't dead-letter anything before \
                 Whizbang 0.2624.0",
            );
        }

        let (flags, fate): (&[&str], _) = if self.must_never_run() {
            (&["--give-up"], "given up")
        } else {
            (&[], "put on hold")
        };
        LaneRemedy {
            kind: Promote,
            effect: self.with_followers(&format!("it is dead-lettered and {fate}")),
            claimable_count: self.freed_count(),
            remaining_blocker_count: self.remaining_blocker_count(),
            command: Some(self.format_command("promote", flags)),
        }
    }
}
