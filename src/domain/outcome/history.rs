//! Concludes an outcome from the traces that a message has left in the tables.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::{Doubt, Evidence, Failure, MessageOutcome, Outcome, Place, Run, Withdrawal};
use crate::base::instant::Instant;
use crate::base::message_type::MessageType;
use crate::domain::change::ChangeAction;
use crate::domain::dead_letter_status::DeadLetterStatus;
use crate::domain::incarnation::NEVER_RAN;
use crate::domain::recorded::Recorded;
use crate::domain::release::Rules;
use crate::domain::status::RecoveryStatus;
use crate::domain::tables::WorkTable;

const DAMAGED: &str = "The retry by this version of the service damaged its envelope.";

/// What the audit log says about a done item.
pub struct ChangedMessage {
    pub ordinal: i32,
    pub action: Recorded<ChangeAction>,
    pub started_at: Instant,
    /// The service's name for the work table in which the message runs.
    pub queue: Option<String>,
    pub message_id: Uuid,
    /// The id of its latest edited copy, or else its own. All traces are those of this id.
    pub latest_id: Uuid,
    pub is_copy: bool,
    pub message_type: Option<String>,
    /// The dead letter that was changed.
    pub dead_letter_id: Option<Uuid>,
    /// The same, or else the one from which the changed row had been requeued.
    pub own_letter_id: Option<Uuid>,
    /// The attempt count that the change left.
    pub attempts: i32,
    /// Whether a replay has left it to the service to requeue the message.
    pub is_left_to_service: bool,
    /// Whether a replay was forced, although an instance would skip the receptors.
    pub skips_receptors: bool,
}

/// What its dead letters show, including those that were purged.
#[derive(Default)]
pub struct LetterTraces {
    pub ordinal: i32,
    /// The status of the newest, unless that was purged.
    pub status: Option<String>,
    /// When the service is due to retry it, if that is in the future.
    pub due_at: Option<Instant>,
    /// Whether the newest was purged without having been requeued.
    pub was_discarded: bool,
    /// The number of dead letters since the change.
    pub incarnations: i64,
    /// The newest of those, unless it was purged.
    pub new_letter_id: Option<Uuid>,
    pub is_new_letter_open: bool,
    pub error: Option<String>,
    /// The status of the new dead letter, or else of the item's own.
    pub recovery_status: Option<i32>,
    /// Whether the service has closed that one without running it.
    pub never_ran: bool,
    /// Whether the item's own has not been requeued since the change.
    pub is_still_dead: bool,
    /// Whether the service has requeued the message, whatever its scan did to the dead letter.
    pub was_requeued: bool,
    /// Whether the service has recorded that it dispatched the requeued event (facts §1.18).
    pub is_handled: bool,
    pub is_damaged: bool,
    /// Whether one was purged, and its saved row has been pruned.
    pub lacks_purged_letter: bool,
    /// Set if a later operation took the message back. The value says whether that was a repair.
    pub withdrawn_by_repair: Option<bool>,
}

/// What its work table and the event store show.
#[derive(Default)]
pub struct RowTraces {
    pub ordinal: i32,
    /// Whether it has a row, which may be finished.
    pub exists: bool,
    pub waits: bool,
    pub is_parked: bool,
    pub is_behind_parked: bool,
    pub due_at: Option<Instant>,
    pub has_failed: bool,
    pub is_leased: bool,
    pub attempts: Option<i32>,
    pub error: Option<String>,
    /// Whether its event was stored, or its projection's cursor has passed it, since the change.
    pub has_left_trace: bool,
}

pub struct MessageHistory {
    pub change: ChangedMessage,
    pub letters: LetterTraces,
    pub row: RowTraces,
    /// Whether a receptor has recorded it since the change.
    pub has_receptor_record: bool,
}

/// How the service closes dead letters, and when it deletes unhandled messages (facts §6.11).
pub struct ServiceRules {
    pub release: Rules,
    /// The message types that have a handler, or `None` if unknown.
    pub handled_types: Option<BTreeSet<String>>,
    /// Messages requeued before this time are past the inbox's retention.
    pub expired_before: Instant,
}

impl ChangedMessage {
    pub fn table(&self) -> Option<WorkTable> {
        self.queue.as_deref().and_then(WorkTable::from_wh_name)
    }
}

impl MessageHistory {
    /// Whether neither its row nor its effect says what has become of it.
    pub fn is_untraced(&self) -> bool {
        !self.row.exists && !self.row.has_left_trace
    }

    pub fn conclude(self, rules: &ServiceRules) -> MessageOutcome {
        let lets_run =
            |action: ChangeAction| action.runs_messages() || action == ChangeAction::RetryByService;
        let outcome = Outcome {
            place: self.place(),
            run: self.run(rules),
            was_let_run: self.change.action.is_and(lets_run),
        };

        let never_ran = self.letters.never_ran.then(|| NEVER_RAN.to_owned());
        let error = match outcome.run {
            Run::Failed(Failure::Damaged) => Some(DAMAGED.to_owned()),
            Run::Failed(_) => self.letters.error.or(self.row.error).or(never_ran),
            _ => None,
        };
        MessageOutcome {
            ordinal: self.change.ordinal,
            message_id: self.change.message_id,
            latest_id: self.change.latest_id,
            outcome,
            due_at: self.row.due_at,
            retry_at: self.letters.due_at,
            dead_letter_id: self.letters.new_letter_id,
            incarnations: self.letters.incarnations,
            error,
        }
    }

    fn place(&self) -> Place {
        let status = self.letters.status.as_deref();
        match status.and_then(|name| name.parse().ok()) {
            _ if self.row.waits && self.row.is_parked => Place::Parked,
            _ if self.row.waits && self.row.is_behind_parked => Place::Blocked,
            _ if self.row.waits => Place::Queued,
            _ if self.letters.was_discarded => Place::Purged,
            None | Some(DeadLetterStatus::Requeued) => Place::Gone,
            Some(status) => Place::DeadLetter(status),
        }
    }

    /// A new dead letter outranks everything. A work row outranks other traces, which may be from
    /// an earlier run.
    fn run(&self, rules: &ServiceRules) -> Run {
        let (letters, row) = (&self.letters, &self.row);
        let status = self.linked_status(rules);

        let has_new_letter = letters.incarnations > 0
            && (letters.is_new_letter_open || letters.never_ran)
            && status != Some(RecoveryStatus::RECOVERING);
        if has_new_letter {
            return self.withdrawn_or(Failure::DeadLettered);
        }

        if !row.exists {
            let awaits_service = self.change.is_left_to_service && !letters.was_requeued;
            match status {
                _ if letters.never_ran => return self.withdrawn_or(Failure::Refused),
                Some(RecoveryStatus::PENDING) if awaits_service => return Run::NotYet,
                Some(RecoveryStatus::HELD | RecoveryStatus::GIVEN_UP) if awaits_service => {
                    return self.withdrawn_or(Failure::Refused);
                }
                _ => {}
            }
        }

        let table = self.change.table();
        if row.waits && self.has_failed_in_queue() {
            Run::Failed(Failure::InQueue)
        } else if row.waits {
            Run::NotYet
        } else if letters.is_damaged {
            Run::Failed(Failure::Damaged)
        } else if self.change.skips_receptors && !letters.is_still_dead && letters.incarnations == 0
        {
            Run::Doubtful(Doubt::ReceptorsSkipped)
        } else if let Some((table, evidence)) = table.zip(self.find_evidence(rules)) {
            Run::HandedOver(table, evidence)
        } else if letters.is_still_dead {
            Run::NotRequeued
        } else if let Some(table) = table
            && status == Some(RecoveryStatus::RECOVERED)
        {
            Run::HandedOver(table, Evidence::DeadLetter)
        } else if let Some(doubt) = self.find_doubt(rules) {
            Run::Doubtful(doubt)
        } else if let Some(table @ (WorkTable::Outbox | WorkTable::Inbox)) = table
            && letters.recovery_status == Some(RecoveryStatus::RECOVERED.as_i32())
        {
            Run::HandedOver(table, Evidence::NoNewerLetter)
        } else {
            Run::Untraced
        }
    }

    /// The dead letter's status, if that shows how far the service has got with the message.
    fn linked_status(&self, rules: &ServiceRules) -> Option<RecoveryStatus> {
        let status = self.letters.recovery_status?;
        rules
            .release
            .follows_message
            .then_some(RecoveryStatus::from_i32(status))
    }

    fn withdrawn_or(&self, failure: Failure) -> Run {
        match self.letters.withdrawn_by_repair {
            Some(is_by_repair) => Run::Withdrawn(Withdrawal {
                was_promoted: failure == Failure::DeadLettered,
                is_by_repair,
            }),
            None => Run::Failed(failure),
        }
    }

    /// A new row has no failed bit. Other changes leave it, so it counts only if an attempt has
    /// ended since. A claim raises the count before its attempt has run.
    fn has_failed_in_queue(&self) -> bool {
        let is_new_row = self.change.is_copy || self.change.action.is(ChangeAction::Replay);
        let ended_count = self.row.attempts.unwrap_or_default() - i32::from(self.row.is_leased);
        self.row.has_failed && (is_new_row || ended_count > self.change.attempts)
    }

    fn find_evidence(&self, rules: &ServiceRules) -> Option<Evidence> {
        let table = self.change.table()?;
        // A recovery that links the message stores an outbox event before it is sent.
        let may_be_recovered = self.linked_status(rules).is_some()
            || self.letters.lacks_purged_letter
            || self.change.is_copy;

        match table {
            _ if self.row.exists => Some(Evidence::Row),
            WorkTable::Perspective if self.row.has_left_trace => Some(Evidence::Cursor),
            WorkTable::Inbox if self.row.has_left_trace => Some(Evidence::Event),
            WorkTable::Outbox if self.row.has_left_trace && !may_be_recovered => {
                Some(Evidence::Event)
            }
            WorkTable::Inbox if self.letters.is_handled => Some(Evidence::Receptor),
            _ => self.has_receptor_record.then_some(Evidence::Receptor),
        }
    }

    fn find_doubt(&self, rules: &ServiceRules) -> Option<Doubt> {
        let change = &self.change;
        let may_lack_handler = match (&change.message_type, &rules.handled_types) {
            // The service has dispatched it before.
            _ if change.action.is(ChangeAction::Redeliver) => false,
            (None, _) => true,
            (Some(name), Some(types)) => !types.contains(&MessageType::new(name).without_version()),
            (Some(_), None) => false,
        };
        let is_received = change.table() == Some(WorkTable::Inbox);
        let was_left_dead =
            change.dead_letter_id.is_some() && !change.action.is_and(ChangeAction::runs_messages);

        if self.letters.lacks_purged_letter {
            Some(Doubt::PrunedPurge)
        } else if is_received && change.started_at < rules.expired_before {
            Some(Doubt::PastRetention)
        } else if is_received && may_lack_handler {
            Some(Doubt::NoHandler)
        } else if self.linked_status(rules) == Some(RecoveryStatus::RECOVERING) {
            Some(Doubt::NeverClosed)
        } else if was_left_dead && self.letters.recovery_status.is_none() {
            Some(Doubt::LetterMissing)
        } else {
            None
        }
    }
}
