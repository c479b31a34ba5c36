//! Service-wide problems that delay messages although no stream is stuck, each described with its
//! remedy.

use std::time::Duration;

use uuid::Uuid;

use super::cause::{UnclaimedReason, WaitCause, diagnose_row};
use super::circumstances::{
    HeldBackMessages, InstanceFacts, OwnedPartitions, RowFacts, ServiceCircumstances,
};
use super::explanation::{describe_takeover, explain_cause};
use super::wording::describe_message;
use crate::base::duration::format_coarse;
use crate::base::instant::Instant;
use crate::domain::work_row::WorkRow;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The advice for messages that are overdue for grouping.
pub(super) const LATE_GROUPING_ADVICE: &str =
    "check the service's log to see why the coalesce worker is late";

/// The grace period for grouping a due message, which is the service's longest pause between two
/// tries. The search for blocked streams uses the same value.
const GROUPING_GRACE_PERIOD: Duration = Duration::from_secs(300);

/// An instance that holds its lock sends a heartbeat every minute, and any other more often.
const LATE_HEARTBEAT: Duration = Duration::from_secs(75);

/// Whether the service should have grouped the message by now. An unscheduled message is due once
/// it is stored.
pub(super) fn is_overdue_for_grouping(row: &WorkRow, now: Instant) -> bool {
    let due_at = row.scheduled_for.unwrap_or(row.created_at);
    row.coalesce_group.is_some()
        && now
            .since(due_at)
            .is_some_and(|delay| delay > GROUPING_GRACE_PERIOD)
}

impl ServiceCircumstances {
    /// Describes the stopped instances whose work will be taken over automatically.
    pub fn stopped_instance_notes(&self) -> Vec<String> {
        self.instances
            .iter()
            .filter_map(|instance| {
                let freed_by = self.upcoming_removal(instance.instance_id)?;
                Some(describe_takeover(instance.instance_id, freed_by, self))
            })
            .collect()
    }

    /// Describes the instances that count as alive, but give reason to doubt that.
    pub fn doubtful_instance_notes(&self) -> Vec<String> {
        let describe = |instance: &InstanceFacts| {
            let name = format!(
                "instance {} at {}",
                instance.instance_id, instance.host_name
            );
            let silence = self.now().since(instance.last_heartbeat_at)?;
            let age = format_coarse(silence);
            if instance.is_probably_dead {
                Some(format!(
                    "{name} is probably dead. It has no connection, and its last heartbeat was \
                     {age} ago"
                ))
            } else {
                (silence > LATE_HEARTBEAT)
                    .then(|| format!("{name} sent its last heartbeat {age} ago"))
            }
        };
        self.live_instances().filter_map(describe).collect()
    }

    /// All notes about the service as a whole.
    pub fn service_notes(&self, service: &str) -> Vec<String> {
        self.stopped_instance_notes()
            .into_iter()
            .chain(self.doubtful_instance_notes())
            .chain(self.service_problems(Some(service)))
            .collect()
    }

    /// Describes the problems that need an operator although no stream shows them. Suggested
    /// commands name `service`, which is set if several services were read.
    pub fn service_problems(&self, service: Option<&str>) -> Vec<String> {
        let problems = [
            self.starved_inbox_note(service),
            self.unstamped_events_note(),
            self.orphaned_partitions_note(),
            self.late_grouping_note(),
        ];
        problems
            .into_iter()
            .flatten()
            .chain(self.overdue_handover_notes())
            .collect()
    }

    /// Explains a wait whose cause is not visible in the message's own row.
    pub fn explain_hidden_wait(&self, facts: &RowFacts) -> Option<String> {
        let cause = diagnose_row(facts, self);
        let is_hidden = matches!(
            cause,
            WaitCause::AwaitsSequence { .. }
                | WaitCause::BrokerDown { .. }
                | WaitCause::HeldByMode
                | WaitCause::Coalescing { .. }
                | WaitCause::IdleWork { .. }
                | WaitCause::Unclaimed(
                    UnclaimedReason::AllIdle
                        | UnclaimedReason::OwnerIdle { .. }
                        | UnclaimedReason::NoValidMap
                        | UnclaimedReason::NoPartitionOwner { .. }
                        | UnclaimedReason::HandoverOverdue { .. }
                )
        );
        if !is_hidden {
            return None;
        }

        let mut sentences = vec![describe_message(facts, &cause, self)];
        sentences.extend(explain_cause(facts, &cause, self));
        Some(sentences.join(" "))
    }

    /// The message that keeps the rest of the inbox from being claimed, if there is one.
    pub fn starving_row(&self) -> Option<Uuid> {
        // Without a partition map, an instance ignores such a row while another holds a stream.
        let is_ignored = self.partitions.is_empty() && self.stream_holders.len() > 1;
        if is_ignored {
            return None;
        }
        self.starving_rows.first().copied()
    }

    /// The command that gets the [`starving_row`](Self::starving_row) out of the way.
    pub fn unblock_inbox(&self, starving_row: Uuid) -> SuggestedCommand {
        if self.rules.can_dead_letter {
            command!("promote {starving_row} --table inbox")
        } else {
            command!("park {starving_row} --table inbox")
        }
    }

    /// Reports a message that keeps the inbox from being claimed.
    pub fn starved_inbox_note(&self, service: Option<&str>) -> Option<String> {
        let starving_row = self.starving_row()?;
        Some(format!(
            "the inbox is stuck: message {starving_row} can't be claimed because it has \
             interactive priority but no stream. It blocks all ordinary messages. Run {} to \
             unblock them",
            self.unblock_inbox(starving_row).for_service(service)
        ))
    }

    /// Reports messages that wait for their events' commit sequence.
    pub fn unstamped_events_note(&self) -> Option<String> {
        let HeldBackMessages { count, first } = self.unstamped;
        let first = first?;

        let messages = match count {
            1 => format!("outbox message {first} is waiting for its event to get"),
            count => {
                format!(
                    "{count} outbox messages (starting with {first}) are waiting for their events \
                     to get"
                )
            }
        };

        Some(format!(
            "{messages} a commit sequence, blocking later messages in the stream. The messages are \
             fine. Check the service's log to see why the commit stamper is delayed"
        ))
    }

    /// Reports messages that should have been grouped by now.
    pub fn late_grouping_note(&self) -> Option<String> {
        let HeldBackMessages { count, first } = self.overdue_for_grouping;
        let first = first?;

        let (messages, subject) = match count {
            1 => (format!("outbox message {first}"), "the message is"),
            count => (
                format!("{count} outbox messages (starting with {first})"),
                "the messages are",
            ),
        };

        Some(format!(
            "{messages} should have been grouped and sent by now; {subject} fine, so \
             {LATE_GROUPING_ADVICE}"
        ))
    }

    /// Reports partitions that have no live owner to claim their messages.
    pub fn orphaned_partitions_note(&self) -> Option<String> {
        // If no instance is alive, that is the problem to report.
        if !self.has_live_instance() {
            return None;
        }

        let is_gone = |owner: Uuid| !self.is_live(owner) && self.upcoming_removal(owner).is_none();
        let orphans: Vec<&OwnedPartitions> = self
            .partitions
            .iter()
            .filter(|owned| owned.instance_id.is_none_or(is_gone))
            .collect();
        let first = orphans.iter().map(|owned| owned.first).min()?;

        let partitions = match orphans.iter().map(|owned| owned.count).sum::<i64>() {
            1 => {
                format!("partition {first} has no live owner, so its messages aren't being claimed")
            }
            count => {
                format!(
                    "{count} partitions (starting with {first}) have no live owner, so their \
                     messages aren't being claimed"
                )
            }
        };

        Some(format!(
            "{partitions}; check the service's logs to see why no instance has taken over, and \
             restart an instance"
        ))
    }

    /// Reports the partitions that should have been handed over by now.
    pub fn overdue_handover_notes(&self) -> impl Iterator<Item = String> {
        self.partitions
            .iter()
            .filter(|owned| owned.overdue > 0)
            .map(describe_overdue_handover)
    }
}

fn describe_overdue_handover(owned: &OwnedPartitions) -> String {
    let partitions = if owned.overdue == 1 {
        "1 partition".to_owned()
    } else {
        format!("{} partitions", owned.overdue)
    };

    match owned.instance_id {
        Some(owner) => format!(
            "instance {owner} is late handing over {partitions}, which may delay messages; check \
             its log, and restart it if it is hung"
        ),
        None => format!(
            "{partitions} without an owner should have been taken over by now; check the service's \
             logs"
        ),
    }
}
