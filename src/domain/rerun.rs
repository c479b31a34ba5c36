//! Decides whether a message may run again. Every change that makes a message runnable applies
//! these rules.

use std::time::Duration;

use uuid::Uuid;

use super::failure_reason::FailureReason;
use super::rejection::Rejection;
use super::release::Rules;
use super::replay::order::LaterRan;
use super::tables::WorkTable;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::domain::objection::{Objection, ObjectionCode};
use crate::invocation::suggest::command;

/// The flag that allows a message that may have run before.
pub const AGAIN: &str = "--again";
/// The flag that sets how often a message may have failed with the same error.
pub const MAX_INCARNATIONS: &str = "--max-incarnations";
/// The flag that allows a message to run after newer ones of its stream.
pub const ALLOW_OUT_OF_ORDER: &str = "--allow-out-of-order";
/// The flag that allows a replay if nothing shows whether newer messages have run.
pub const ALLOW_UNKNOWN_ORDER: &str = "--allow-unknown-order";
/// The flag that allows a run in which a part of the message or of its handling is lost.
pub const ALLOW_LOSSY: &str = "--allow-lossy";
/// The flag that allows a publish although the broker has rejected others.
pub const ASSUME_BROKER_FIXED: &str = "--assume-broker-fixed";
/// The flag that allows a second run of a message that must run at most once.
pub const BREAK_AT_MOST_ONCE: &str = "--break-at-most-once";

/// The failure reasons of messages that were never stored, so that their events are not in the
/// event store (facts §6.34).
pub const NEVER_STORED_REASONS: [FailureReason; 4] = [
    FailureReason::MIXED_STREAM_REFUSED,
    FailureReason::OUTBOX_STORE_FAILED,
    FailureReason::STREAM_SEALED,
    FailureReason::STREAM_ARCHIVED,
];

/// How the message becomes runnable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RerunRoute {
    /// whizbang replays the message.
    Replay,
    /// The service recovers the message and appends it to its stream.
    Recovery,
    /// The work row is restored or rescheduled, and keeps its position.
    InPlace,
}

/// Where a message is stored before a change makes it runnable.
#[derive(Clone, Copy, Debug)]
pub enum MessageSource<'a> {
    DeadLetter(Uuid),
    WorkRow(WorkTable, Uuid),
    /// A received event that is only in the event store.
    StoredEvent(Uuid),
    /// A dead letter in the JSON of an export, which the service doesn't have yet.
    Exported {
        id: Uuid,
        line: &'a str,
    },
}

impl MessageSource<'_> {
    /// The id of the dead letter, work row or event.
    pub fn id(self) -> Uuid {
        match self {
            Self::DeadLetter(id)
            | Self::WorkRow(_, id)
            | Self::StoredEvent(id)
            | Self::Exported { id, .. } => id,
        }
    }
}

/// The evidence in the service's tables about a message and its stream. The default value has no
/// evidence.
#[derive(Clone, Debug, Default)]
pub struct RerunEvidence {
    /// The message's work table, or `None` if the dead letter's source table is unknown.
    pub table: Option<WorkTable>,
    pub is_event: bool,
    /// The message's event is in the event store.
    pub is_stored: bool,
    /// The message was claimed from the inbox, and is older than all events that its stream has
    /// kept.
    pub may_be_cut_off: bool,
    pub stream: StreamLifecycle,
    /// Whether the service has completed the message. `None` if it keeps no record that would tell
    /// (facts §1.18).
    pub completed: Option<bool>,
    pub successor: Option<SupersedingEvent>,
    /// The message is a projection item whose event has lost its body (facts §6.37).
    pub is_body_missing: bool,
    /// The provider and key of the message's body, if the message has only a claim on it
    /// (facts §15.4). Empty if the claim names neither.
    pub offloaded_to: Option<String>,
    /// The consumer could not keep the body of a broker's message, and stored a description of the
    /// failure instead.
    pub is_body_unavailable: bool,
    /// The event is ephemeral and its stream has permanent ones, or the reverse (facts §17.1).
    pub would_mix_stream: bool,
    /// The message was dead-lettered to wait for its stream to be restored from the archive.
    pub awaits_restore: bool,
    pub likely_loss: Option<LikelyLoss>,
    /// The checks that apply to the message, but whose tables this role can't read.
    pub unchecked: Vec<UncheckedGuard>,
    /// The reason of the message's dead letter, if it has one.
    pub failure_reason: Option<FailureReason>,
    /// The service would give it up instead of sending it, because its id isn't a UUIDv7.
    pub has_refused_id: bool,
}

/// A guard that can't judge a message, because this role may not read one of its tables.
#[derive(Clone, Debug)]
pub struct UncheckedGuard {
    pub question: GuardQuestion,
    /// The statement that grants access.
    pub grant: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GuardQuestion {
    IsPurged,
    IsStreamClosed,
    WouldMixStream,
    WasHandled,
    AwaitsLock,
}

impl UncheckedGuard {
    /// The guard's own flag accepts not knowing too.
    pub fn objection(&self) -> Objection {
        let (question, flag) = match self.question {
            GuardQuestion::IsPurged => ("its stream was purged", None),
            GuardQuestion::IsStreamClosed => ("its stream is sealed or archived", None),
            GuardQuestion::WouldMixStream => ("its stream accepts its kind of event", None),
            GuardQuestion::WasHandled => ("it has been handled already", Some(AGAIN)),
            GuardQuestion::AwaitsLock => ("it is already back, and waits for a lock", None),
        };
        let message = format!(
            "This role can't check whether {question}. Ask the schema's owner to run `{}`. \
             `whizbang migrate grants` prints all that a role needs.",
            self.grant
        );
        match flag {
            Some(flag) => Objection::unless(flag, ObjectionCode::GrantMissing, message),
            None => Objection::new(ObjectionCode::GrantMissing, message),
        }
    }
}

/// Objects to leaving a message to the service's own retry, if that damages it (facts §3.1, §3.6).
///
/// `loses_scope` is whether it is an outbox command whose tenant only an older service has stored.
/// `way_out` is the command that avoids the damage.
pub fn damaging_retry_objection(
    rules: Rules,
    table: WorkTable,
    loses_scope: bool,
    way_out: &str,
) -> Option<Objection> {
    let damage = match table {
        _ if rules.follows_message => {
            loses_scope.then_some("send it without its tenant and user")?
        }
        WorkTable::Outbox => "send it in a form that receivers can't read",
        WorkTable::Inbox => "run it as a command, so that an event would never be stored",
        WorkTable::Perspective => return None,
    };
    let message = format!("The service's own retry would {damage}. To avoid that, {way_out}.");
    Some(Objection::unless(
        ALLOW_LOSSY,
        ObjectionCode::LossyRecovery,
        message,
    ))
}

/// What the service would probably lose if the message ran now, but not after a remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LikelyLoss {
    /// Its error shows that an instance had begun to run its receptors, and that instance may still
    /// be running (facts §18.10).
    Receptors,
    /// It returns to the outbox, and RabbitMQ may still reject publishes (facts §18.9).
    Publish(Rejection),
}

impl LikelyLoss {
    /// The flag that accepts the risk.
    pub fn flag(self) -> &'static str {
        match self {
            Self::Receptors => ALLOW_LOSSY,
            Self::Publish(_) => ASSUME_BROKER_FIXED,
        }
    }

    /// Objects to the change, and names the way out. No summary suggests the flag by itself, because
    /// it is rarely right.
    pub fn objection(self, source: MessageSource<'_>) -> Objection {
        match self {
            Self::Receptors if matches!(source, MessageSource::StoredEvent(_)) => {
                let one = "An instance that may have handled it is still running, and would skip \
                           its receptors. Deploy the fix, or restart every instance.";
                let many = "Instances that are still running would skip their receptors, so \
                            deploy the fix or restart the service first.";
                Objection::unless(ALLOW_LOSSY, ObjectionCode::ReceptorsSkipped, one)
                    .with_plural(many)
                    .with_suggestion(None)
            }
            Self::Receptors => {
                let (state, stop) = match source {
                    MessageSource::WorkRow(_, id) => ("parked", command!("park {id}")),
                    _ => ("on hold", command!("dlq hold {}", source.id())),
                };
                let message = format!(
                    "An instance that may have tried it is still running, and would complete it \
                     without running its receptors. It has to be {state} until the service has \
                     been restarted. If it isn't yet, run {stop}. To accept the loss instead, use \
                     {ALLOW_LOSSY}."
                );
                Objection::unless(ALLOW_LOSSY, ObjectionCode::ReceptorsSkipped, message)
                    .with_suggestion(None)
            }
            Self::Publish(rejection) => {
                let message = rejection.explain_refusal();
                Objection::unless(
                    ASSUME_BROKER_FIXED,
                    ObjectionCode::PublishesRejected,
                    message,
                )
                .with_suggestion(None)
            }
        }
    }

    /// The same objection, for an operator who has overridden it and needs no way out.
    pub fn accepted_objection(self) -> Objection {
        let (code, one, many) = match self {
            Self::Receptors => (
                ObjectionCode::ReceptorsSkipped,
                "Its receptors will be skipped if it goes to an instance that has tried it before.",
                "Their receptors will be skipped by any instance that has tried them before.",
            ),
            Self::Publish(rejection) => {
                let warning = rejection.fault.publish_warning();
                (ObjectionCode::PublishesRejected, warning, warning)
            }
        };
        Objection::unless(self.flag(), code, one).with_plural(many)
    }
}

/// The lifecycle of a stream (facts §1.17).
#[derive(Clone, Debug, Default)]
pub struct StreamLifecycle {
    pub purge: Option<StreamPurge>,
    pub sealed_at: Option<Instant>,
    /// Whether the stream is archived, or `None` if the schema or the role's grants don't reveal
    /// that.
    pub archived: Option<bool>,
    pub restore: Option<StreamRestore>,
    /// Events were truncated from the stream, or moved to the archive.
    pub has_lost_events: bool,
}

/// The record that an operator erased a stream with the library's own tool.
#[derive(Clone, Copy, Debug)]
pub struct StreamPurge {
    pub stream_id: Uuid,
    pub at: Instant,
}

/// An unfinished request to restore an archived stream.
#[derive(Clone, Debug)]
pub enum StreamRestore {
    Running,
    Failed { error: Option<String> },
}

/// A newer event that supersedes the message (facts §1.20).
#[derive(Clone, Copy, Debug)]
pub struct SupersedingEvent {
    pub event_id: Uuid,
    /// The event is still waiting in the message's work table.
    pub is_waiting: bool,
}

/// Collects the reasons not to run the message, most serious first.
pub fn objections(evidence: &RerunEvidence, route: RerunRoute) -> Vec<Objection> {
    if let Some(purge) = evidence.stream.purge {
        return vec![purged_objection(purge)];
    }

    // A row that is restored in place doesn't pass through the service's store, and fails no worse
    // than it did before.
    let futility = if route == RerunRoute::InPlace {
        None
    } else {
        offloaded_body_objection(evidence)
            .or_else(|| unavailable_body_objection(evidence))
            .or_else(|| closed_stream_objection(evidence))
            .or_else(|| mixed_stream_objection(evidence))
            .or_else(|| removed_event_objection(evidence))
            .or_else(|| missing_body_objection(evidence))
    };

    let unchecked = evidence
        .unchecked
        .iter()
        .filter(|guard| match guard.question {
            GuardQuestion::IsPurged | GuardQuestion::WasHandled | GuardQuestion::AwaitsLock => true,
            GuardQuestion::WouldMixStream => route != RerunRoute::InPlace,
            GuardQuestion::IsStreamClosed => route != RerunRoute::InPlace && needs_stream(evidence),
        });

    [
        futility,
        completed_objection(evidence),
        superseded_objection(evidence, route),
    ]
    .into_iter()
    .flatten()
    .chain(unchecked.map(UncheckedGuard::objection))
    .collect()
}

/// Objects if the service refuses the message's own id, so that only a copy can run.
pub fn object_to_id(evidence: &RerunEvidence, route: RerunRoute) -> Option<Objection> {
    let problem = match evidence.failure_reason {
        _ if route == RerunRoute::InPlace => return None,
        Some(FailureReason::DERIVED_ID_COLLISION) => "A different message already has its id.",
        _ if evidence.has_refused_id => "Its id isn't a UUIDv7, so the service would give it up.",
        _ => return None,
    };
    let way_out = match evidence.table {
        Some(WorkTable::Outbox) => "Use `dlq edit` to send a copy with a new id.",
        _ => "Its sender has to send it again with a new id.",
    };
    let message = Sentences::from_iter([problem, way_out]);
    Some(Objection::new(ObjectionCode::IdRefused, message))
}

/// Objects to restoring any data of a purged stream, even as a dead letter.
pub fn purged_objection(StreamPurge { stream_id, at }: StreamPurge) -> Objection {
    let message = format!(
        "Its stream was purged at {}. Run {} to delete the remaining data.",
        at.date_and_time(),
        command!("stream erase {stream_id}")
    );
    Objection::new(ObjectionCode::StreamPurged, message)
}

/// Objects to running a message after newer ones of its stream. `evidence` says how we know.
pub fn out_of_order_objection(later: LaterRan, evidence: &str) -> Option<Objection> {
    match later {
        LaterRan::Yes => {
            let message = Sentences::from_iter([
                "Newer messages of its stream have already run or been sent.",
                evidence,
            ]);
            Some(
                Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
                    .with_plural("Newer messages of their streams have already run or been sent."),
            )
        }
        LaterRan::Leased => {
            let message = "A worker holds newer messages of its stream, and may run them first.";
            let plural = "Workers hold newer messages of their streams, and may run them first.";
            Some(
                Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OutOfOrder, message)
                    .with_plural(plural),
            )
        }
        LaterRan::Unknown => Some(unknown_order_objection()),
        LaterRan::No | LaterRan::Unordered => None,
    }
}

pub fn unknown_order_objection() -> Objection {
    let message = "Newer messages of its stream may have run already.";
    Objection::unless(ALLOW_OUT_OF_ORDER, ObjectionCode::OrderUnknown, message)
        .or_confirmed_as(ALLOW_UNKNOWN_ORDER)
}

/// Objects to running an occurrence of a schedule that must run at most once (facts §6.10).
pub fn at_most_once_objection(schedule: &str) -> Objection {
    let message = format!(
        "It belongs to schedule {schedule}, and must run at most once. It may already have run, \
         and would run again."
    );
    Objection::unless(BREAK_AT_MOST_ONCE, ObjectionCode::AtMostOnce, message)
}

/// An inbox row that arrived at or before this time is too old to run at `runs_at`. A row needs
/// half of its retention left, so that the service doesn't delete it first (facts §6.11).
pub fn stale_arrival(runs_at: Instant, inbox_retention: Duration) -> Instant {
    runs_at.saturating_sub(inbox_retention / 2)
}

/// Objects to running the original of a message that `dlq edit` has sent as `copy`.
///
/// No override is suggested, neither for this nor for the give-up that the edit has made, because
/// it is hardly ever right.
pub fn object_if_edited(objections: &mut Vec<Objection>, copy: Option<Uuid>) {
    let Some(copy) = copy else { return };
    for objection in objections.iter_mut() {
        if objection.code == ObjectionCode::GivenUp {
            objection.suggested_flag = None;
        }
    }

    let message = format!(
        "It was edited, and message {copy} has replaced it. If you also run the original, \
         receivers will handle both. If the copy has failed too, edit its dead letter. If it was \
         lost, repeat `dlq edit` with --override-disposition --again."
    );
    let edited = Objection::unless(AGAIN, ObjectionCode::Edited, message);
    objections.push(edited.with_suggestion(None));
}

/// Objects to requeuing an event whose stream refused it, while the service still keeps its inbox
/// row (facts §4).
pub fn refused_row_objection() -> Objection {
    let message = "The event never ran, and can't be requeued until maintenance deletes its inbox \
                   row. That usually takes 10 minutes, but never happens in debug mode.";
    Objection::new(ObjectionCode::RefusedRowRemains, message)
}

/// Whether the service would append the message to its stream.
fn is_appended(evidence: &RerunEvidence) -> bool {
    match evidence.table {
        Some(WorkTable::Outbox) => evidence.is_event || evidence.awaits_restore,
        Some(WorkTable::Inbox) => {
            (evidence.is_event && !evidence.is_stored) || evidence.awaits_restore
        }
        Some(WorkTable::Perspective) | None => false,
    }
}

/// Whether the message can run only while its stream is not archived.
fn needs_stream(evidence: &RerunEvidence) -> bool {
    is_appended(evidence) || (evidence.table == Some(WorkTable::Perspective) && !evidence.is_stored)
}

/// Objects if the service would dead-letter the message again, because its stream is sealed or
/// archived.
fn closed_stream_objection(evidence: &RerunEvidence) -> Option<Objection> {
    let stream = &evidence.stream;
    if is_appended(evidence)
        && let Some(sealed_at) = stream.sealed_at
    {
        let message = format!(
            "Its stream was sealed at {}, and accepts no more events.",
            sealed_at.date_and_time()
        );
        return Some(Objection::new(ObjectionCode::StreamSealed, message));
    }

    if !needs_stream(evidence) || !stream.archived.unwrap_or(evidence.awaits_restore) {
        return None;
    }

    Some(archived_stream_objection(stream))
}

/// Objects if the event was stored, and has since been truncated or archived. The service knows an
/// event only from the event store, so it would append this one again (facts §16.4).
fn removed_event_objection(evidence: &RerunEvidence) -> Option<Objection> {
    let was_refused =
        evidence.awaits_restore || NEVER_STORED_REASONS.contains(&evidence.failure_reason?);
    if was_refused || evidence.is_stored || !evidence.stream.has_lost_events {
        return None;
    }

    match evidence.table? {
        WorkTable::Outbox if evidence.is_event => Some(Objection::new(
            ObjectionCode::EventRemoved,
            "Its event was truncated or archived from its stream, and the service would append it \
             a second time.",
        )),
        // An inbox dead letter doesn't say whether its message is an event.
        WorkTable::Inbox if evidence.may_be_cut_off => Some(Objection::unless(
            AGAIN,
            ObjectionCode::EventRemoved,
            "If it is an event, it was truncated or archived from its stream, and the service \
             would append it a second time.",
        )),
        _ => None,
    }
}

fn archived_stream_objection(stream: &StreamLifecycle) -> Objection {
    let advice = "Restore the stream from the service's C# code first.";
    match &stream.restore {
        Some(StreamRestore::Running) => Objection::new(
            ObjectionCode::AwaitsRestore,
            "Its stream is being restored from the archive. The service will recover the message \
             afterwards.",
        ),
        Some(StreamRestore::Failed { error }) => {
            let error = error.as_deref().unwrap_or("no error was recorded");
            let message =
                format!("Its stream could not be restored from the archive ({error}). {advice}");
            Objection::new(ObjectionCode::RestoreFailed, message)
        }
        None if stream.archived.is_none() => Objection::new(
            ObjectionCode::AwaitsRestore,
            "its stream was archived, and whizbang can't tell whether it has been restored",
        ),
        None => Objection::new(
            ObjectionCode::StreamArchived,
            format!("Its stream is archived. {advice}"),
        ),
    }
}

/// Only the broker's consumer fetches an offloaded body. In the inbox, the claim would complete
/// without reaching a handler, and the message would be lost.
fn offloaded_body_objection(evidence: &RerunEvidence) -> Option<Objection> {
    let place = match evidence.offloaded_to.as_deref()? {
        "" => String::new(),
        place => format!(" ({place})"),
    };

    let message = format!(
        "Its body is offloaded{place}, and no handler would receive it from the inbox. Resend it \
         through the broker."
    );
    Some(Objection::new(ObjectionCode::BodyOffloaded, message))
}

fn unavailable_body_objection(evidence: &RerunEvidence) -> Option<Objection> {
    let message = "Its body was not saved, so there is nothing to run. Resend it from its source.";
    evidence
        .is_body_unavailable
        .then(|| Objection::new(ObjectionCode::BodyMissing, message))
}

fn mixed_stream_objection(evidence: &RerunEvidence) -> Option<Objection> {
    let message = "Its stream would refuse it, because a stream can't have both ephemeral and \
                   permanent events. Resend it on another stream, or give it up.";
    evidence
        .would_mix_stream
        .then(|| Objection::new(ObjectionCode::StreamMixed, message))
}

fn missing_body_objection(evidence: &RerunEvidence) -> Option<Objection> {
    if !evidence.is_body_missing {
        return None;
    }

    let message =
        "Its event no longer has a body, so the projection can never apply it. Give it up instead.";
    Some(Objection::new(ObjectionCode::EventBodyMissing, message))
}

fn completed_objection(evidence: &RerunEvidence) -> Option<Objection> {
    if evidence.completed != Some(true) {
        return None;
    }

    let message = match evidence.table? {
        WorkTable::Perspective => "the projection has already applied this event",
        _ => "the service has already handled this event, so its receptors would run twice",
    };
    Some(Objection::unless(
        AGAIN,
        ObjectionCode::AlreadyHandled,
        message,
    ))
}

fn superseded_objection(evidence: &RerunEvidence, route: RerunRoute) -> Option<Objection> {
    let SupersedingEvent {
        event_id,
        is_waiting: waits,
    } = evidence.successor?;
    let keeps_position = match route {
        RerunRoute::InPlace => true,
        RerunRoute::Replay => evidence.table == Some(WorkTable::Outbox) && evidence.is_stored,
        RerunRoute::Recovery => false,
    };
    if waits && keeps_position {
        return None;
    }

    let message = format!(
        "the newer event {event_id} supersedes it, and running it would bring back the old state"
    );
    Some(Objection::unless(
        ALLOW_OUT_OF_ORDER,
        ObjectionCode::Superseded,
        message,
    ))
}
