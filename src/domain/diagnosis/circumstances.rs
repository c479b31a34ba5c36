//! The context of a row: instances, stream owner, event, cursor, schedule, and who parked it.

use std::collections::BTreeSet;
use std::time::Duration;

use uuid::Uuid;

use super::cause::WaitCause;
use super::outage::{BrokerOutage, OperatingMode, UnsentMessages};
use crate::base::instant::Instant;
use crate::domain::attempt_limit::RetryEnd;
use crate::domain::claim_window::CrowdedQueue;
use crate::domain::judgement::ErrorCause;
use crate::domain::postponement::Operator;
use crate::domain::release::Rules;
use crate::domain::row_wait::RowWait;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;

/// After this long without a heartbeat an instance counts as dead, even if it is connected. Twice
/// its liveness window applies instead if that is longer (facts §1.7).
const MAX_SILENCE: Duration = Duration::from_secs(300);
/// The interval of the service's maintenance, which removes stopped instances (facts §6.11).
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(600);

/// A rewind that has been pending for this long won't finish without help. The SQL queries use the
/// same value.
const REWIND_GRACE_PERIOD: Duration = Duration::from_secs(3600);

/// A snapshot of the state that all rows of a service share.
#[derive(Clone, Debug, Default)]
pub struct ServiceCircumstances {
    /// The server's clock, which the service uses too.
    pub now: Option<Instant>,
    pub instances: Vec<InstanceFacts>,
    pub idle_instances: Vec<IdleInstance>,
    /// False if the service needs a partition map and has no valid one. `None` if that was not
    /// checked.
    pub partition_map_valid: Option<bool>,
    /// Live instances that hold an unexpired stream lease. Only fetched for a split inbox, where
    /// they affect rows without a stream.
    pub stream_holders: BTreeSet<Uuid>,
    /// The earliest few interactive inbox rows without a stream that are due. No instance claims
    /// them, and they can keep ordinary rows from being claimed too (facts §17.2).
    pub starving_rows: Vec<Uuid>,
    /// Outbox messages whose events have no commit sequence yet. Their followers wait too
    /// (facts §4).
    pub unstamped: HeldBackMessages,
    /// Outbox messages that should have been grouped and sent by now. The search for blocked
    /// streams fills this in.
    pub overdue_for_grouping: HeldBackMessages,
    /// Set if the outbox looks as it does while the broker is down or an operating mode holds it, and
    /// that was looked for.
    pub broker_outage: Option<BrokerOutage>,
    /// The operating mode, if it isn't the normal one and a message waits for a capability.
    pub withholding_mode: Option<OperatingMode>,
    /// Set instead if only one of several instances holds late messages.
    pub stuck_instance: Option<UnsentMessages>,
    /// The queues that blocked rows have stopped, or can stop. Empty unless they were looked for.
    pub crowded_queues: Vec<CrowdedQueue>,
    /// The owners of the partitions. Empty if the service has no partition map.
    pub partitions: Vec<OwnedPartitions>,
    pub rules: Rules,
    /// Whether there is an audit log that this role can't read, so that parks are unknown.
    pub is_audit_log_hidden: bool,
}

/// Outbox messages that the service has held back for longer than usual.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeldBackMessages {
    pub count: i64,
    /// The id of the message that has waited longest.
    pub first: Option<Uuid>,
}

/// The partitions that the service's partition map assigns to one instance (facts §4).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnedPartitions {
    /// The owner, or `None` for the partitions without one.
    pub instance_id: Option<Uuid>,
    pub count: i64,
    /// The lowest partition number.
    pub first: i32,
    /// How many of these partitions another instance should have taken over by now.
    pub overdue: i64,
}

/// The owner of a row's partition, according to the service's partition map.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionOwner {
    pub instance_id: Option<Uuid>,
    /// The deadline of a pending handover to another instance.
    pub handover_deadline: Option<Instant>,
}

/// A registered instance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstanceFacts {
    pub instance_id: Uuid,
    pub host_name: String,
    /// Whether the service counts the instance as alive, and it hasn't stopped (facts §1.7).
    pub live: bool,
    /// Whether it has shut down in an orderly way, and left its row behind.
    pub has_stopped: bool,
    /// Whether it has lost its lock and its connections. That is no proof, so guards ignore it.
    pub is_probably_dead: bool,
    pub started_at: Instant,
    pub last_heartbeat_at: Instant,
    /// How long the instance may go without a heartbeat.
    pub liveness_window_seconds: i32,
}

/// An instance that may not claim work, even if it is alive (facts §1.7).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdleInstance {
    pub instance_id: Uuid,
    pub phase: Option<String>,
    pub stage: Option<i32>,
}

/// The instance that owns a stream (facts §1.6).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StreamOwner {
    pub instance_id: Uuid,
    /// The end of the stream lease. Versions before September 2026 never set it.
    pub lease_expiry: Option<Instant>,
    /// Whether the instance has a database session, even if it is not registered.
    pub is_connected: bool,
}

/// The event of a projection item.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EventState {
    /// The row is not a projection item, or needs no event.
    #[default]
    None,
    /// Stored and stamped.
    Present,
    /// Stored, not yet stamped, so that projections do not see it (facts §1.8).
    Unstamped,
    /// Not in the event store.
    Missing,
    /// Stored without a body, and the item was claimed more than once (facts §6.37).
    BodyMissing,
}

/// The cursor of a projection on the stream (facts §1.5).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProjectionCursorState {
    pub lock_instance_id: Option<Uuid>,
    pub lock_expiry: Option<Instant>,
    pub lock_reason: Option<String>,
    /// Status bit 32: the projection has to rewind and apply the stream again.
    pub is_rewinding: bool,
    /// When the pending rewind was first requested.
    pub rewind_flagged_at: Option<Instant>,
}

impl ProjectionCursorState {
    pub(super) fn rewind_is_overdue(&self, now: Instant) -> bool {
        self.rewind_flagged_at
            .and_then(|at| now.since(at))
            .is_some_and(|pending| pending > REWIND_GRACE_PERIOD)
    }
}

/// The schedule of an at-most-once occurrence and the run that failed (facts §1.13).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScheduleOccurrence {
    pub schedule_key: Option<String>,
    pub next_fire_at: Option<Instant>,
    pub fired_at: Option<Instant>,
    pub run_error: Option<String>,
    /// How many later occurrences wait in the stream, or `None` if they were not counted.
    pub later_occurrences: Option<i64>,
}

/// The whizbang operation that parked a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParkedBy {
    pub operation_id: Uuid,
    pub actor: String,
    pub role: String,
    pub reason: String,
    pub at: Instant,
    /// Whether the reader parked it. See [`RowFacts::recognize_own_park`].
    pub is_own: bool,
}

impl ParkedBy {
    /// Says that this park of a message has ended early, in whole sentences.
    pub fn describe_loss(&self, message_id: Uuid, now: Instant) -> String {
        format!(
            "Message {message_id} is no longer parked, although {} parked it {} (\"{}\"). The \
             audit log doesn't say why, so the service or a manual SQL change unparked it.",
            self.actor,
            self.at.ago_in_sentence(now),
            self.reason
        )
    }
}

/// A work row with its context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowFacts {
    pub row: WorkRow,
    /// Whether the row's id is in another work table as well (facts §6.24), so that a command has
    /// to name the table.
    pub is_in_several_tables: bool,
    /// What orders a row among those that were stored with it. An inbox row's is only its rank
    /// among the rows that were read together.
    pub position: Option<i64>,
    /// When a projection item was leased. The other tables do not record this.
    pub claimed_at: Option<Instant>,
    /// Whether the service may still postpone the row on purpose, because of its low priority.
    pub is_idle_work: bool,
    pub owner: Option<StreamOwner>,
    /// The owner in the partition map, if there is one. It overrides all other ownership.
    pub partition: Option<PartitionOwner>,
    /// The deadline of an outbox message's wait for its event to be stamped.
    pub stamp_deadline: Option<Instant>,
    pub event: EventState,
    pub cursor: Option<ProjectionCursorState>,
    /// Whether this is a postponed item whose projection has applied its event or a later one.
    pub is_passed: bool,
    /// The row's schedule, if it is an at-most-once occurrence.
    pub occurrence: Option<ScheduleOccurrence>,
    pub wait: RowWait,
    pub retry_end: RetryEnd,
    /// The operation that parked the row, if whizbang did.
    pub parked_by: Option<ParkedBy>,
    /// Other people's parks that still last, the longest first.
    pub earlier_parks: Vec<ParkedBy>,
    /// A park that should still keep the row waiting, but doesn't (facts §18.5).
    pub lost_park: Option<ParkedBy>,
    pub lost_park_end: Option<Instant>,
    /// Whether the row is parked in a form that doesn't hold its stream on this release.
    pub has_weak_park: bool,
}

impl RowFacts {
    /// The time until which to park the row again, unless its lost or weak park has no end.
    pub fn end_of_broken_park(&self) -> Option<Instant> {
        let end = match self.lost_park_end {
            None if self.has_weak_park => self.row.scheduled_for,
            end => end,
        };
        end.filter(|time| *time != Instant::Infinity)
    }

    /// Whether the next instance that claims the message dead-letters it without running it.
    pub fn has_no_attempts_left(&self) -> bool {
        self.retry_end.limit.is_reached_by(&self.row) && !self.is_retried_past_limit()
    }

    /// Whether the service may never stop retrying it. The SQL macro of this name has the same rule.
    pub(super) fn is_retried_past_limit(&self) -> bool {
        self.wait.is_backing_off() && self.retry_end.limit.is_passed_by(&self.row)
    }

    /// Notes whether only `operator` has parked the row, and so has nobody to ask before changing
    /// it. Otherwise the other person's park is the one to show.
    pub fn recognize_own_park(&mut self, operator: &Operator, session_role: &str) {
        let Some(last) = &mut self.parked_by else {
            return;
        };

        let is_own = |park: &ParkedBy| operator.is(&park.actor, Some(&park.role), session_role);
        if is_own(last) {
            match self.earlier_parks.iter().find(|park| !is_own(park)) {
                Some(colleagues) => *last = colleagues.clone(),
                None => last.is_own = true,
            }
        }
        self.earlier_parks
            .retain(|park| !is_own(park) && park.actor != last.actor);
    }

    /// The park that keeps the row waiting for this cause, if a person decided on it.
    pub fn deliberate_park(&self, cause: &WaitCause) -> Option<&ParkedBy> {
        let is_scheduled = matches!(cause, WaitCause::Parked | WaitCause::RetryScheduled(_));
        let park = self.parked_by.as_ref();
        park.filter(|_| is_scheduled && !self.wait.is_paused())
    }

    /// Whether only a park keeps the row's followers behind it. Otherwise they overtake it when it
    /// fails again, or when the service dead-letters it.
    ///
    /// The service deletes a parked inbox row, and a park doesn't pause a projection. Other errors
    /// may pass by themselves, and a leased row can't be parked without `--steal`.
    pub fn needs_park_to_keep_order(&self, cause: Option<ErrorCause>, now: Instant) -> bool {
        let row = &self.row;
        let is_parked = row.is_parked() || self.parked_by.is_some() && !self.wait.is_paused();

        cause == Some(ErrorCause::NeedsAFix)
            && row.table == WorkTable::Outbox
            && row.stream_id.is_some()
            && row.coalesce_group.is_none()
            && !is_parked
            && !row.is_leased(now)
    }
}

impl ServiceCircumstances {
    /// The server's time, or `-infinity` if it is not set.
    pub fn now(&self) -> Instant {
        self.now.unwrap_or(Instant::NegInfinity)
    }

    pub fn instance(&self, id: Uuid) -> Option<&InstanceFacts> {
        self.instances
            .iter()
            .find(|instance| instance.instance_id == id)
    }

    pub fn is_live(&self, id: Uuid) -> bool {
        self.instance(id).is_some_and(|instance| instance.live)
    }

    /// Whether the service still counts the instance as alive, although it probably isn't.
    pub fn is_probably_dead(&self, id: Uuid) -> bool {
        self.instance(id)
            .is_some_and(|instance| instance.live && instance.is_probably_dead)
    }

    pub fn are_all_probably_dead(&self) -> bool {
        self.has_live_instance() && self.live_instances().all(|it| it.is_probably_dead)
    }

    pub fn count_probably_dead(&self) -> usize {
        let instances = self.live_instances();
        instances.filter(|it| it.is_probably_dead).count()
    }

    pub(super) fn idle_instance(&self, id: Uuid) -> Option<&IdleInstance> {
        self.idle_instances
            .iter()
            .find(|instance| instance.instance_id == id)
    }

    fn may_claim(&self, id: Uuid) -> bool {
        self.is_live(id) && self.idle_instance(id).is_none()
    }

    /// Whether blocked rows have stopped this queue, or may have.
    pub fn is_crowded(&self, table: WorkTable) -> bool {
        self.crowded_queues.iter().any(|queue| queue.table == table)
    }

    /// The state of this queue, if blocked rows have stopped it.
    pub fn stopped_queue(&self, table: WorkTable) -> Option<CrowdedQueue> {
        let mut queues = self.crowded_queues.iter().copied();
        queues.find(|queue| queue.table == table && queue.has_stopped)
    }

    /// The outage that keeps the rows of this table from finishing.
    pub fn outage_of(&self, table: WorkTable) -> Option<&BrokerOutage> {
        match table {
            WorkTable::Outbox => self.broker_outage.as_ref(),
            WorkTable::Inbox | WorkTable::Perspective => None,
        }
    }

    /// The operating mode, if that is why the outbox isn't sent.
    pub fn holding_mode(&self) -> Option<&OperatingMode> {
        self.broker_outage.as_ref()?.mode.as_ref()
    }

    /// Whether any instance is alive. Otherwise nothing is claimed at all.
    pub fn has_live_instance(&self) -> bool {
        self.instances.iter().any(|instance| instance.live)
    }

    /// The latest time at which the service removes a stopped instance and frees its leases and
    /// streams.
    ///
    /// Any live instance does this, usually at its next heartbeat and otherwise during maintenance.
    /// Returns `None` if the instance is alive or unregistered, or if none is alive to remove it.
    pub fn removal_deadline(&self, id: Uuid) -> Option<Instant> {
        let stopped = self.instance(id).filter(|instance| !instance.live)?;
        let first_live_started_at = self
            .live_instances()
            .map(|instance| instance.started_at)
            .min()?;
        let window_seconds = u64::try_from(stopped.liveness_window_seconds).unwrap_or_default();
        let allowed_silence =
            MAX_SILENCE.max(Duration::from_secs(window_seconds.saturating_mul(2)));

        let counts_as_dead_at = stopped.last_heartbeat_at.saturating_add(allowed_silence);
        Some(
            counts_as_dead_at
                .max(first_live_started_at)
                .saturating_add(MAINTENANCE_INTERVAL),
        )
    }

    /// The [`removal_deadline`](Self::removal_deadline), if it is still in the future.
    pub fn upcoming_removal(&self, id: Uuid) -> Option<Instant> {
        self.removal_deadline(id)
            .filter(|removal| *removal > self.now())
    }

    /// The instances that need no operator: live ones, and stopped ones whose work the service will
    /// free. If none is alive, all count, because the service frees their work once it runs again.
    pub fn instances_needing_no_operator(&self) -> Vec<Uuid> {
        let any_instance_alive = self.has_live_instance();
        self.instances
            .iter()
            .filter(|instance| {
                instance.live
                    || !any_instance_alive
                    || self.upcoming_removal(instance.instance_id).is_some()
            })
            .map(|instance| instance.instance_id)
            .collect()
    }

    /// The instances that would claim the row if it were free and due.
    ///
    /// The partition map decides first, then the stream's owner, then each instance's share by rank
    /// (facts §4).
    pub fn claimers(&self, facts: &RowFacts) -> Vec<Uuid> {
        if let Some(partition) = facts.partition {
            return match partition.instance_id {
                Some(owner) if self.may_claim(owner) => vec![owner],
                _ => Vec::new(),
            };
        }

        let ranked = self.ranked_claimers();
        let claimer_count = i32::try_from(ranked.len()).unwrap_or(i32::MAX).max(1);
        let owner = self.effective_owner(facts).map(|owner| owner.instance_id);

        let mut claimers = Vec::new();
        for (rank, instance) in ranked.into_iter().enumerate() {
            let is_its_share = match facts.row.partition_number {
                None => facts.row.table != WorkTable::Perspective,
                Some(partition) => {
                    i32::try_from(rank).is_ok_and(|rank| partition % claimer_count == rank)
                }
            };
            if owner == Some(instance)
                || (is_its_share && !self.is_excluded_by_owner(facts, instance))
            {
                claimers.push(instance);
            }
        }
        claimers
    }

    /// The stream's recorded owner, unless the claims ignore it.
    pub(super) fn effective_owner(&self, facts: &RowFacts) -> Option<StreamOwner> {
        let owner = facts.owner?;
        let has_lease = facts.row.table == WorkTable::Perspective
            || owner.lease_expiry.is_some_and(|expiry| expiry > self.now());
        let has_lapsed = !(self.is_live(owner.instance_id) && has_lease);

        if has_lapsed && self.rules.ignores_lapsed_owners {
            None
        } else {
            Some(owner)
        }
    }

    /// The number of instances that may claim work.
    pub fn claimer_count(&self) -> i32 {
        i32::try_from(self.ranked_claimers().len()).unwrap_or(i32::MAX)
    }

    /// Whether the service works, but may never run an inbox row without a stream (facts §18.3).
    pub fn may_skip_streamless_rows(&self) -> bool {
        self.rules.skips_streamless_rows && self.standstill_reason().is_none()
    }

    /// Checks whether claims of inbox rows without a stream are restricted (facts §4).
    ///
    /// Returns `None` if they are not, and `Some(None)` if no instance can claim such rows. If only
    /// one instance owns streams, it still claims its share, and the result is `Some(Some(rank))`.
    pub fn streamless_claim_limit(&self) -> Option<Option<usize>> {
        if !self.rules.skips_streamless_rows || self.stream_holders.is_empty() {
            return None;
        }

        if self.stream_holders.len() > 1 {
            return Some(None);
        }

        let sole_holder = self.stream_holders.first()?;
        Some(self.ranked_claimers().binary_search(sole_holder).ok())
    }

    pub(super) fn live_instances(&self) -> impl Iterator<Item = &InstanceFacts> {
        self.instances.iter().filter(|instance| instance.live)
    }

    pub fn live_instance_ids(&self) -> Vec<Uuid> {
        let instances = self.live_instances();
        instances.map(|instance| instance.instance_id).collect()
    }

    /// The instances that may claim work, ordered by rank.
    fn ranked_claimers(&self) -> Vec<Uuid> {
        let mut claimers = self.live_instance_ids();
        claimers.retain(|id| self.may_claim(*id));
        claimers.sort_unstable();
        claimers
    }

    /// Whether another instance's stream ownership keeps `instance` from claiming the row.
    fn is_excluded_by_owner(&self, facts: &RowFacts, instance: Uuid) -> bool {
        let Some(owner) = self.effective_owner(facts) else {
            // The ownership test uses NOT IN, which for a NULL stream is true only if the list is
            // empty (facts §4).
            return self.rules.skips_streamless_rows
                && facts.row.table == WorkTable::Inbox
                && facts.row.stream_id.is_none()
                && self.stream_holders.iter().any(|holder| *holder != instance);
        };

        match facts.row.table {
            WorkTable::Perspective => {
                owner.is_connected || self.instance(owner.instance_id).is_some()
            }
            WorkTable::Outbox | WorkTable::Inbox => {
                self.is_live(owner.instance_id)
                    && owner.lease_expiry.is_some_and(|expiry| expiry > self.now())
            }
        }
    }
}
