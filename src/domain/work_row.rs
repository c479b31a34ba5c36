//! A work row without its body, in one form for all tables and eras (facts §1.1 to §1.4).

use std::time::Duration;

use uuid::Uuid;

use super::backoff::{MAX_DELAY, RetryCounter, tries_left};
use super::claim_window::SET_ASIDE_MARK;
use super::error_text::is_lasting_rejection;
use super::failure_reason::FailureReason;
use super::rejection::BrokerFault;
use super::replay::waves::MARK_OFFSET;
use super::status::MessageStatus;
use super::stream_hold::{ASIDE_HOLD_INSTANCE, HOLD_INSTANCE};
use super::tables::WorkTable;
use crate::base::instant::Instant;

/// Received events and projection items with at least this priority are idle work, which the
/// service postpones on purpose (facts §17.2).
pub const MIN_IDLE_PRIORITY: i32 = 400;
/// How long the service postpones idle work at most.
pub const MAX_IDLE_WAIT: Duration = Duration::from_secs(4 * 3600);
/// After this many attempts without an error, chance is no longer a likely explanation.
const MIN_SILENT_ATTEMPTS: i32 = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkRow {
    pub table: WorkTable,
    /// The message id, or `event_work_id` for a projection item.
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// The message type. A projection item has none.
    pub message_type: Option<String>,
    /// The destination of an outbox row.
    pub destination: Option<String>,
    /// The handler of an inbox row.
    pub handler_name: Option<String>,
    /// The projection of a projection item.
    pub perspective_name: Option<String>,
    /// The event that a projection item applies.
    pub event_id: Option<Uuid>,
    pub status: MessageStatus,
    /// The number of claims so far (facts §3.3).
    pub attempts: i32,
    /// The number of reported failures of a projection item, if the schema counts them
    /// (facts §1.4).
    pub failures: Option<i32>,
    /// The last error, truncated to a few kilobytes.
    pub error: Option<String>,
    /// The reason for the last failure, if the row stores one.
    pub failure_reason: Option<FailureReason>,
    /// The lease holder.
    pub instance_id: Option<Uuid>,
    pub lease_expiry: Option<Instant>,
    /// The earliest time for a claim. Infinity when parked.
    pub scheduled_for: Option<Instant>,
    /// The row's `created_at`, or `received_at` for an inbox row.
    pub created_at: Instant,
    /// When the row was processed. Only set in debug mode, which keeps finished rows.
    pub processed_at: Option<Instant>,
    pub partition_number: Option<i32>,
    /// Set while the row waits to be grouped with others (facts §1.1).
    pub coalesce_group: Option<String>,
    /// The schedule's id, if this is a scheduled message that must run only once (facts §6.10).
    pub at_most_once_schedule: Option<String>,
    /// Whether this is an inbox row whose `wh_inbox_state` row is missing (facts §1.3).
    pub is_state_missing: bool,
    /// Whether this is a received event that is not in the event store, so that the later events of
    /// its stream wait for it (facts §4). This is looked up only for rows that are read by id.
    pub is_unstored: bool,
    /// The line of an inbox row. Like the next two fields, it is set only for rows that are read by
    /// id. Use [`Self::inbox_line`].
    pub line: Option<InboxLine>,
    /// The lock for which a message has left the inbox. No command can change it meanwhile.
    pub awaited_lock: Option<String>,
    /// Whether this release runs later rows without this one, although it is postponed. The SQL
    /// macros in `holds.sql` decide that.
    pub lets_followers_pass: bool,
    /// Whether the stored row has an error that [`Self::without_false_error`] has removed.
    pub has_false_error: bool,
}

/// How [`WorkRow::awaited_lock`] begins if the lock stands for a capability.
const CAPABILITY_LOCK: &str = "whizbang.capability/";

/// The inbox rows of a stream that wait for each other (facts §4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum InboxLine {
    Commands,
    /// Before 0.8901.0, only those that aren't stored yet.
    Events,
    /// The messages that have left the inbox to wait for a lock.
    Lock,
}

impl WorkRow {
    /// Whether its error shows that the broker rejects what the service publishes.
    pub fn is_rejected_by_broker(&self) -> bool {
        self.table == WorkTable::Outbox && self.error.as_deref().is_some_and(is_lasting_rejection)
    }

    /// Why the broker rejects what the service publishes, if its error shows that.
    pub fn broker_fault(&self) -> Option<BrokerFault> {
        let error = self.error.as_deref()?;
        self.is_rejected_by_broker()
            .then(|| BrokerFault::from_error(error))
    }

    /// Whether it was rejected, and isn't parked, so that the service keeps publishing its stream.
    pub fn is_losing_messages(&self, now: Instant) -> bool {
        self.is_rejected_by_broker() && self.scheduled_for <= Some(now.saturating_add(MAX_DELAY))
    }

    /// The message type, or the name of the projection.
    pub fn subject_name(&self) -> Option<&str> {
        self.message_type
            .as_deref()
            .or(self.perspective_name.as_deref())
    }

    /// Whether later messages may have to wait for this one (facts §4).
    pub fn can_have_followers(&self) -> bool {
        self.stream_id.is_some() && (self.table != WorkTable::Inbox || self.inbox_line().is_some())
    }

    /// `None` if the row waits for no other inbox row, and none waits for it.
    pub fn inbox_line(&self) -> Option<InboxLine> {
        self.line.or(self.is_unstored.then_some(InboxLine::Events))
    }

    /// Whether it only waits for the time that the application chose, outside the order of its
    /// stream.
    pub fn is_timer(&self) -> bool {
        let is_scheduled = !self.is_parked() && !self.has_aside_mark() && !self.status.is_failed();
        self.table == WorkTable::Outbox && self.lets_followers_pass && is_scheduled
    }

    /// Whether this is a received event that its stream refused. The row looks processed, but the
    /// message never ran.
    pub fn was_refused(&self) -> bool {
        self.is_unstored && self.processed_at.is_some()
    }

    /// Whether this is a received event that an instance holds but can't run until an earlier event
    /// is stored. A claim stores every other event that it leases (facts §20.3).
    pub fn awaits_stream_head(&self) -> bool {
        let is_worker = |holder| ![HOLD_INSTANCE, ASIDE_HOLD_INSTANCE].contains(&holder);
        self.is_unstored && self.instance_id.is_some_and(is_worker) && self.lease_expiry.is_some()
    }

    /// Removes what the service records as the error of a waiting event: a note about the wait, or
    /// a crash when its lease expires (facts §20.3).
    ///
    /// An event that isn't stored has never run. Once it is stored, the number in the error still
    /// tells this from a real crash whose attempts were reset.
    #[must_use]
    pub fn without_false_error(mut self) -> Self {
        let error = self.error.as_deref().unwrap_or_default();
        let is_untried = self.attempts == 0 && error.starts_with("Attempt 0 ");
        if self.failure_reason == Some(FailureReason::LEASE_EXPIRED)
            && (self.is_unstored || is_untried)
        {
            self.failure_reason = Some(FailureReason::UNKNOWN);
            self.has_false_error = self.error.take().is_some();
        } else if let Some(
            FailureReason::AWAITING_STREAM_HEAD | FailureReason::AWAITING_PREDECESSOR,
        ) = self.failure_reason
        {
            self.has_false_error = self.error.take().is_some();
        }
        self
    }

    /// Whether the message waits for something that an operating mode can withhold.
    pub fn awaits_capability(&self) -> bool {
        let lock = self.awaited_lock.as_deref();
        lock.is_some_and(|lock| lock.starts_with(CAPABILITY_LOCK))
    }

    /// Says which lock the message waits for, in whole sentences.
    pub fn describe_lock_wait(&self, now: Instant) -> Option<String> {
        let lock = self.awaited_lock.as_deref()?;
        let since = self.created_at.ago_in_sentence(now);
        Some(match lock.strip_prefix(CAPABILITY_LOCK) {
            Some(capability) => format!(
                "It left the inbox {since}, because it needs the capability {capability}. It returns \
                 when the service's operating mode allows that."
            ),
            None => format!(
                "It left the inbox {since} to wait for the lock {lock}. It returns when it gets the \
                 lock."
            ),
        })
    }

    /// Whether this is a tick of a saga's watchdog that hasn't been tried yet.
    pub fn is_untried_watchdog_tick(&self) -> bool {
        self.attempts == 0
            && self
                .message_type
                .as_ref()
                .is_some_and(|name| name.contains(super::saga::library::TICK_TYPE_SUFFIX))
    }

    /// The count that decides dead-lettering: failures if the schema has them, else attempts
    /// (facts §1.4).
    pub fn tries(&self) -> i32 {
        self.failures.unwrap_or(self.attempts)
    }

    /// The column that [`tries`](Self::tries) comes from.
    pub fn retry_counter(&self) -> RetryCounter {
        if self.failures.is_some() {
            RetryCounter::Failures
        } else {
            RetryCounter::Attempts
        }
    }

    /// Whether the next claim moves the row to the dead letters without running it, if the service
    /// allows `cap` tries.
    pub fn is_at_cap(&self, cap: i32) -> bool {
        tries_left(self.retry_counter(), self.tries(), cap) == 0
    }

    /// Whether it has had several attempts, and none of them reported an error.
    pub fn fails_silently(&self) -> bool {
        self.error.is_none() && !self.status.is_failed() && self.tries() >= MIN_SILENT_ATTEMPTS
    }

    /// Whether this is a due outbox row that was claimed, and has reported no error (facts §18.2).
    pub fn may_await_broker(&self, now: Instant) -> bool {
        let is_due = self.scheduled_for <= Some(now);
        self.table == WorkTable::Outbox && is_due && self.error.is_none() && self.attempts > 0
    }

    /// The id of its stream, or its own if it has none.
    pub fn stream_or_own_id(&self) -> Uuid {
        self.stream_id.unwrap_or(self.message_id)
    }

    /// Whether the row is parked without an end time.
    pub fn is_parked(&self) -> bool {
        self.own_schedule() == Some(Instant::Infinity)
    }

    /// Whether the row was [set aside](super::claim_window), and hasn't been claimed since.
    pub fn has_aside_mark(&self) -> bool {
        match self.instance_id {
            None => self.lease_expiry == Some(SET_ASIDE_MARK) || self.is_in_wave(),
            Some(holder) => holder == ASIDE_HOLD_INSTANCE,
        }
    }

    /// Whether it was set aside as a later [wave](super::replay::waves) of a replay.
    pub fn is_in_wave(&self) -> bool {
        let mark = self
            .scheduled_for
            .map(|time| time.saturating_sub(MARK_OFFSET));
        self.instance_id.is_none() && mark.is_some() && self.lease_expiry == mark
    }

    /// The schedule, unless the row only has that of the message it waits for.
    pub fn own_schedule(&self) -> Option<Instant> {
        self.scheduled_for.filter(|_| !self.has_aside_mark())
    }

    /// The row as it is once it has returned, if it was set aside.
    #[must_use]
    pub fn brought_back(self) -> Self {
        if !self.has_aside_mark() {
            return self;
        }
        Self {
            scheduled_for: None,
            instance_id: None,
            lease_expiry: None,
            ..self
        }
    }

    pub fn state(&self, now: Instant) -> WorkState {
        match self.own_schedule() {
            _ if self.processed_at.is_some() => WorkState::Done,
            _ if self.coalesce_group.is_some() => WorkState::Coalescing,
            _ if self.is_leased(now) => WorkState::Leased,
            Some(Instant::Infinity) => WorkState::Parked,
            Some(time) if time > now && self.status.is_failed() => WorkState::Retrying,
            Some(time) if time > now => WorkState::Scheduled,
            _ => WorkState::Waiting,
        }
    }

    /// Whether the row has an unexpired lease. A lease without an expiry lasts indefinitely
    /// (facts §4).
    pub fn is_leased(&self, now: Instant) -> bool {
        self.instance_id.is_some() && self.lease_expiry.is_none_or(|expiry| expiry >= now)
    }
}

/// The state of a work row. The first variant that applies wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum WorkState {
    /// Finished, and kept in debug mode.
    Done,
    /// Waits for the coalesce worker; nothing claims it (facts §1.1).
    Coalescing,
    /// Held by an instance whose lease has not expired. A holder without an expiry holds
    /// indefinitely (facts §4).
    Leased,
    /// Waits indefinitely.
    Parked,
    /// Failed, and waits for its next try.
    Retrying,
    /// Never failed, and waits for its time.
    Scheduled,
    /// Nothing about the row itself stops a claim.
    Waiting,
}

impl WorkState {
    pub fn name(self) -> &'static str {
        self.into()
    }
}
