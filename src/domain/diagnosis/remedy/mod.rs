//! Suggests remedies for a lane, each with its command and its effect on the message and its
//! followers.

mod waiting;

use std::cmp::Reverse;

use super::cause::{ClaimObstacle, DeadLease, UnclaimedReason, WaitCause};
use super::circumstances::{RowFacts, ServiceCircumstances};
use super::lane::LaneDiagnosis;
use super::wording::{format_message_count, is_untried};
use crate::base::sentences::as_sentence;
use crate::base::text::counted;
use crate::domain::judgement::Verdict;
use crate::domain::overtaking::PROJECTION_CAVEAT;
use crate::domain::rerun::BREAK_AT_MOST_ONCE;
use crate::domain::tables::WorkTable;
use crate::invocation::suggest::SuggestedCommand;

/// What the service does next with a message that has no attempts left.
const LAST_CLAIM: &str = "the service dead-letters it without running it, unless it allows more \
    attempts";

/// An action that an operator can take.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaneRemedy {
    /// One of `wait`, `retry`, `release`, `park` and `promote`.
    pub name: &'static str,
    /// The effect on the message and its followers, in whole sentences.
    pub effect: String,
    /// What the command is for, as a short imperative. Empty if there is no command.
    pub purpose: &'static str,
    /// How many rows become claimable, or `None` if that is not known.
    pub claimable_count: Option<i64>,
    /// How many rows still block the lane afterwards.
    pub remaining_blocker_count: i64,
    /// The command to run. `None` for waiting, or if no command helps.
    pub command: Option<String>,
}

impl LaneRemedy {
    /// Whether the command makes the row itself claimable sooner than waiting does.
    pub fn is_faster_than_waiting(&self) -> bool {
        self.command.is_some() && self.claimable_count.is_none_or(|rows| rows > 0)
    }

    /// Whether the remedy has any effect. One that has none is not worth suggesting.
    pub fn has_effect(&self) -> bool {
        self.command.is_some() || self.claimable_count != Some(0)
    }
}

/// Describes what waiting, retrying, releasing, parking and promoting would each do. Empty if
/// nothing is wrong.
pub(super) fn suggest_remedies(
    lane: &LaneDiagnosis,
    circumstances: &ServiceCircumstances,
    service: Option<&str>,
) -> Vec<LaneRemedy> {
    let Some((facts, cause)) = &lane.subject else {
        return Vec::new();
    };
    if !lane.is_blocked && !cause.needs_attention() {
        return Vec::new();
    }

    let inputs = RemedyInputs {
        lane,
        facts,
        cause,
        circumstances,
        service,
    };
    // Nobody should end a colleague's park without knowing its reason.
    let is_park_unexplained =
        matches!(cause, WaitCause::Parked) && circumstances.is_audit_log_hidden;
    if facts.row.processed_at.is_some() || is_park_unexplained || inputs.is_only_service_at_fault()
    {
        return vec![inputs.wait()];
    }
    match cause {
        WaitCause::InWave(_) => return vec![inputs.wait()],
        WaitCause::SetAside(_) => return vec![inputs.wait(), inputs.retry()],
        // It is due already, so a retry could only make it run twice.
        WaitCause::LateLease { .. } if !lane.is_blocked => {
            return vec![inputs.wait(), inputs.promote()];
        }
        _ => {}
    }

    vec![
        inputs.wait(),
        inputs.retry(),
        inputs.release(),
        inputs.park(),
        inputs.promote(),
    ]
}

/// Builds the command that ends the reader's own park of the lane's subject.
///
/// Returns `None` if unparking could run the message twice or lose it. Other advice covers those.
pub(super) fn suggest_unpark(
    lane: &LaneDiagnosis,
    circumstances: &ServiceCircumstances,
    service: Option<&str>,
) -> Option<String> {
    let (facts, cause) = lane.subject.as_ref()?;
    let is_own = facts.parked_by.as_ref()?.is_own && !facts.wait.is_paused();
    if !is_own || facts.row.at_most_once_schedule.is_some() || facts.row.is_rejected_by_broker() {
        return None;
    }

    let inputs = RemedyInputs {
        lane,
        facts,
        cause,
        circumstances,
        service,
    };
    let reset = inputs.is_out_of_attempts().then_some("--reset-attempts");
    Some(inputs.format_command("unpark", reset.as_slice()))
}

/// Sorts the best remedy first, and those without effect last.
pub(super) fn sort_by_usefulness(
    remedies: &mut [LaneRemedy],
    is_losing_messages: bool,
    cause: &WaitCause,
    verdict: Option<Verdict>,
) {
    let best = if is_losing_messages {
        "park"
    } else {
        best_remedy(cause, verdict)
    };
    let rank = |remedy: &LaneRemedy| {
        let helps = remedy.command.is_some() || remedy.name == "wait";
        // Parking blocks a stream rather than freeing it.
        (
            Reverse(helps && remedy.name == best),
            Reverse(remedy.has_effect()),
            remedy.name == "park",
        )
    };

    remedies.sort_by_key(rank);
}

/// The remedy for the cause if one is known, else the one that the error's verdict calls for.
fn best_remedy(cause: &WaitCause, verdict: Option<Verdict>) -> &'static str {
    match cause {
        WaitCause::Obstructed(ClaimObstacle::StateMissing) | WaitCause::SetAside(_) => "retry",
        WaitCause::Obstructed(ClaimObstacle::LeaseWithoutEnd { .. })
        | WaitCause::DeadLease(DeadLease::InstanceGone { .. }) => "release",
        WaitCause::Obstructed(
            ClaimObstacle::EventMissing | ClaimObstacle::EventBodyMissing | ClaimObstacle::NoStream,
        ) => "promote",
        // Another retry is on its way, so an operator can only fix the cause or move it aside.
        WaitCause::RetriedPastLimit(_) => "promote",
        WaitCause::Parked
        | WaitCause::AtMostOnce { .. }
        | WaitCause::RetryScheduled(_)
        | WaitCause::Unknown => {
            match verdict {
                // The message would fail again, or it is unknown whether it took effect.
                Some(Verdict::Quarantine | Verdict::Compensate | Verdict::Probe) => "promote",
                _ if !cause.is_stalled() => "wait",
                Some(Verdict::Page) => "promote",
                _ if matches!(cause, WaitCause::AtMostOnce { .. }) => "promote",
                _ => "retry",
            }
        }
        _ => "wait",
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
    /// Whether only the service is at fault: the message never failed and was tried at most once.
    ///
    /// A message with more attempts may be what crashes the instances.
    fn is_only_service_at_fault(&self) -> bool {
        let row = &self.facts.row;
        let is_instance_at_fault = match self.cause {
            // Attempts mean nothing here: the row is leased repeatedly until its event is stamped.
            WaitCause::AwaitsSequence { .. } => return !row.status.is_failed(),
            WaitCause::AwaitsStreamHead
            | WaitCause::BrokerDown { .. }
            | WaitCause::Unclaimed(UnclaimedReason::QueueStopped(_)) => return true,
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

    fn keeps_failing(&self) -> bool {
        self.facts
            .wait
            .lasting_failure(self.circumstances.now())
            .is_some()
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
    fn ineffective_remedy(&self, name: &'static str, effect: &str) -> LaneRemedy {
        let still_blocked_by = if self.lane.is_blocked {
            self.lane.counts.blockers
        } else {
            0
        };

        LaneRemedy {
            name,
            effect: as_sentence(effect),
            purpose: "",
            claimable_count: Some(0),
            remaining_blocker_count: still_blocked_by,
            command: None,
        }
    }

    fn retry(&self) -> LaneRemedy {
        if self.facts.row.is_rejected_by_broker() {
            return self.ineffective_remedy(
                "retry",
                "until the broker is fixed, this could delete it and its followers as sent",
            );
        }
        if self.facts.wait.is_paused() {
            return self.ineffective_remedy(
                "retry",
                "this would use up an attempt while its type is paused",
            );
        }
        if self.facts.wait.is_scheduled_by_application() {
            return self.ineffective_remedy(
                "retry",
                "this would send it before the time that the application chose",
            );
        }
        if self.has_other_obstacle() {
            return self.ineffective_remedy(
                "retry",
                "this has no effect, because it isn't blocked by its schedule or its lease",
            );
        }
        if self.is_already_claimable() && !self.is_out_of_attempts() {
            return self
                .ineffective_remedy("retry", "this has no effect, because it is ready to run");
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
            name: "retry",
            effect: self.with_followers(self.describe_effect_of_retry()),
            purpose: self.retry_purpose(),
            claimable_count: self.freed_count_with_head(),
            remaining_blocker_count: self.remaining_blocker_count(),
            command: Some(self.format_command("retry", &flags)),
        }
    }

    fn describe_effect_of_retry(&self) -> &'static str {
        enum Start {
            Now,
            OnceClaiming,
            OnceRunning,
        }

        let start = match self.circumstances.standstill_reason() {
            None => Start::Now,
            Some(_) if self.circumstances.has_live_instance() => Start::OnceClaiming,
            Some(_) => Start::OnceRunning,
        };
        let row = &self.facts.row;
        let is_at_most_once = row.at_most_once_schedule.is_some();

        match self.cause {
            WaitCause::Obstructed(ClaimObstacle::StateMissing) => match start {
                Start::Now => "Its missing row is created and it runs now.",
                Start::OnceClaiming => {
                    "Its missing row is created and it runs once the service claims work."
                }
                Start::OnceRunning => {
                    "Its missing row is created and it runs once an instance is running."
                }
            },
            _ if is_at_most_once && row.status.is_failed() => {
                "It runs a second time, which breaks its at-most-once guarantee."
            }
            _ if is_at_most_once => match start {
                Start::Now => "It runs now, which may break its at-most-once guarantee.",
                Start::OnceClaiming => {
                    "It runs once the service claims work, which may break its at-most-once \
                     guarantee."
                }
                Start::OnceRunning => {
                    "It runs once an instance is running, which may break its at-most-once \
                     guarantee."
                }
            },
            _ => match start {
                Start::Now => "It runs now.",
                Start::OnceClaiming => "It runs once the service claims work.",
                Start::OnceRunning => "It runs once an instance is running.",
            },
        }
    }

    fn retry_purpose(&self) -> &'static str {
        match self.cause {
            WaitCause::Obstructed(ClaimObstacle::StateMissing) => "create its missing row",
            WaitCause::SetAside(_) => "bring it back, with those behind it",
            _ if self.facts.row.at_most_once_schedule.is_some() => "risk running it twice",
            _ if self.is_leased_to_live_instance() => "take it from its instance",
            _ if self.lane.standstill.is_some() => "run it as soon as the service works again",
            _ if is_untried(self.facts) => "run it now",
            _ if self.keeps_failing() || self.facts.row.is_rejected_by_broker() => {
                "retry it once the problem is fixed"
            }
            _ => "run it again now",
        }
    }

    fn release(&self) -> LaneRemedy {
        let row = &self.facts.row;
        if row.instance_id.is_none() {
            return self
                .ineffective_remedy("release", "this has no effect, because it has no lease");
        }
        if self.is_leased_to_live_instance() && row.lease_expiry.is_some() {
            return self.ineffective_remedy(
                "release",
                "this is refused, because it is leased to a live instance",
            );
        }

        let is_scheduled_later = row
            .scheduled_for
            .is_some_and(|time| time > self.circumstances.now());
        if is_scheduled_later || self.has_other_obstacle() {
            return self.ineffective_remedy(
                "release",
                "its lease would be cleared, but that isn't what blocks it",
            );
        }

        if self.is_already_claimable() {
            return self.ineffective_remedy(
                "release",
                "this has no effect, because its lease has already expired",
            );
        }

        let (next, claimable) = if self.is_out_of_attempts() {
            (LAST_CLAIM, self.freed_count())
        } else {
            ("it can run now", self.freed_count_with_head())
        };

        LaneRemedy {
            name: "release",
            effect: self.with_followers(&format!("its lease is cleared, and {next}")),
            purpose: "clear its lease without waiting",
            claimable_count: claimable,
            remaining_blocker_count: self.remaining_blocker_count(),
            command: Some(self.format_command("release-lease", &[])),
        }
    }

    fn park(&self) -> LaneRemedy {
        let row = &self.facts.row;
        if matches!(self.cause, WaitCause::Coalescing { .. }) {
            return self.ineffective_remedy(
                "park",
                "this is refused, because it is scheduled as part of a group",
            );
        }
        if row.is_parked() {
            return self
                .ineffective_remedy("park", "this has no effect, because it is already parked");
        }

        let effect = if row.table == WorkTable::Inbox && !row.is_unstored {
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
            command: Some(self.format_command("park", &[])),
            purpose: match row.table {
                WorkTable::Perspective => "postpone its retry",
                _ if row.is_rejected_by_broker() => "keep it and its followers from being lost",
                _ if self.facts.lost_park.is_some() => "park it again",
                WorkTable::Outbox if self.lane.may_have_followers => {
                    "keep the order until there is a fix"
                }
                _ => "keep it from running for now",
            },
            ..self.ineffective_remedy("park", &effect)
        }
    }

    fn promote(&self) -> LaneRemedy {
        if self.facts.row.is_rejected_by_broker() {
            return self.ineffective_remedy(
                "promote",
                "later messages of its stream would then be published, and could be lost",
            );
        }
        if self.facts.wait.is_paused() {
            return self.ineffective_remedy(
                "promote",
                "it is paused, and would lose its place in its stream",
            );
        }
        if matches!(
            self.cause,
            WaitCause::Obstructed(ClaimObstacle::StateMissing)
        ) {
            return self.ineffective_remedy(
                "promote",
                "this is refused, because the service's dead-letter function would destroy it. \
                 Retry it first",
            );
        }

        if !self.circumstances.has_dead_letters() {
            return self.ineffective_remedy(
                "promote",
                "this is not available, because the service doesn't store dead letters",
            );
        }

        let mut flags = Vec::new();
        let can_never_run = matches!(
            self.cause,
            WaitCause::Obstructed(ClaimObstacle::EventBodyMissing)
        );
        // These are promoted because they must not run, so no later replay may include them.
        let is_given_up = can_never_run
            || self.facts.parked_by.is_none()
                && (matches!(self.cause, WaitCause::AtMostOnce { .. })
                    || self.facts.wait.is_scheduled_by_application());
        if is_given_up {
            flags.push("--give-up");
        }

        let frees_others = self.freed_count() != Some(0);
        let purpose = match (is_given_up, frees_others) {
            (true, true) => "give it up, and let the others run",
            (true, false) => "give it up",
            _ if self.keeps_failing() => "dead-letter it if only this stream fails",
            (false, true) => "dead-letter it, and let the others run",
            (false, false) => "move it to the dead letters",
        };

        let fate = if is_given_up {
            "given up"
        } else {
            "put on hold"
        };
        LaneRemedy {
            name: "promote",
            effect: self.with_followers(&format!("it is dead-lettered and {fate}")),
            purpose,
            claimable_count: self.freed_count(),
            remaining_blocker_count: self.remaining_blocker_count(),
            command: Some(self.format_command("promote", &flags)),
        }
    }
}
